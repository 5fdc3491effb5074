/* SPDX-License-Identifier: MIT */
/*
 * The read-back of a client's acknowledged writes. Only a valid and complete reply can show that a value is
 * missing. Any other reply moves the client to the next target, and the read is repeated. A value is lost
 * only if it is still missing in a second pass after a pause, because a replica may be catching up.
 */
#include <string.h>

#include "live/node/client/client.h"
#include "util/pattern.h"

#define RETRY_DELAY   (100 * GN_MSEC)
#define CONFIRM_DELAY GN_SEC

enum {
	READS_MAX = 32, /* concurrent reads of single values */
	COMMAND_READS_MAX = 8,
	REPLY_MAX = 256 << 20,
	NUMBER_DIGITS = 9, /* at the end of a value */
	NOT_FOUND = 404,
};

struct gn_read_back {
	struct gn_client *c;
	const struct gn_verify_plan *plan;
	struct gn_exchanger *x;
	struct gn_timer pause, give_up;
	gn_dur read_timeout;	   /* for one read; doubles after a timeout */
	size_t next, end;	   /* the reads of this pass: one, or one for each write */
	uint32_t again[READS_MAX]; /* failed reads */
	uint32_t n_again, timeouts;
	bool confirming, over;
	char failure[GN_DETAIL_TEXT + 16]; /* of the latest read that failed */
};

/* ---- replies ---- */

static int compare_numbers(const void *a, const void *b)
{
	const struct gn_acknowledgment *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

/* Mark the writes whose values occur in @reply. Return: whether it has any value of this client. */
static bool mark_found(struct gn_client *c, const struct gn_exchange_result *reply)
{
	const size_t prefix = GN_VALUE_TEXT_SIZE - 1 - NUMBER_DIGITS;
	const char *const end = reply->reply + reply->n;
	char value[GN_VALUE_TEXT_SIZE];
	bool any = false;

	gn_client_value(c->o->instance, 0, value);
	for (const char *at = reply->reply; (at = memmem(at, (size_t)(end - at), value, prefix));) {
		struct gn_acknowledgment key = { .number = 0 }, *write;
		int digits = 0;

		for (at += prefix; digits < NUMBER_DIGITS && *at >= '0' && *at <= '9'; digits++)
			key.number = 10 * key.number + (uint32_t)(*at++ - '0');
		if (digits < NUMBER_DIGITS)
			continue;
		any = true;
		write = bsearch(&key, c->writes, c->n_writes, sizeof(key), compare_numbers);
		if (write)
			write->state = GN_WRITE_FOUND;
	}
	return any;
}

/* Return 1 if the reply to the read of a single write has its value, 0 if not, or -Exxx. */
static int has_value(const struct gn_read_back *b, uint32_t number, const struct gn_exchange_result *reply)
{
	struct gn_request_variables v;
	struct gn_pattern *pattern;

	gn_client_variables(b->c, number, &v);
	if (!b->plan->found)
		return memmem(reply->reply, reply->n, v.value, strlen(v.value)) != NULL;
	GN_CLEANUP(gn_free_p) char *text = gn_template_expand(b->plan->found, v.all);
	int r = text ? gn_pattern_new(text, &pattern, NULL) : -ENOMEM;

	if (r < 0)
		return r;
	r = gn_pattern_find(pattern, &(struct gn_pattern_subject){ .text = reply->reply, .n = reply->n });
	gn_pattern_free(pattern);
	return r;
}

/* Some commands, such as redis-cli, print an error and exit with status 0. */
static bool may_be_error(const struct gn_read_back *b, const struct gn_exchange_result *reply)
{
	return b->plan->exchange.kind == GN_EXCHANGE_COMMAND && !b->plan->exchange.expect &&
	       strspn(reply->reply, " \t\r\n") < reply->n;
}

/* Judge the writes that the read @index covers. Return: false, with the cause in b->failure, if the reply
 * is not fit for that. */
static bool judge(struct gn_read_back *b, uint32_t index, const struct gn_exchange_result *reply)
{
	struct gn_client *c = b->c;
	const bool absent = b->plan->per_value && reply->status == NOT_FOUND && !b->plan->exchange.statuses &&
			    reply->outcome == GN_REPLY_UNEXPECTED;

	if (!absent && (reply->outcome || reply->truncated)) {
		snprintf(b->failure, sizeof(b->failure), "%s: %s",
			 reply->outcome ? gn_exchange_outcome_name(reply->outcome) : "truncated",
			 reply->outcome ? reply->detail : "the reply is longer than 256 MiB");
		return false;
	}
	const int found = absent	       ? 0
			  : b->plan->per_value ? has_value(b, c->writes[index].number, reply)
					       : mark_found(c, reply);

	if (found < 0 || (!found && may_be_error(b, reply))) {
		snprintf(b->failure, sizeof(b->failure), "%s%.40s",
			 found ? "out of memory"
			       : "output without a value, and no \"expect\" that accepts it: ",
			 found ? "" : reply->reply);
		return false;
	}
	if (b->plan->per_value && (found || b->confirming))
		c->writes[index].state = found ? GN_WRITE_FOUND : GN_WRITE_LOST;
	for (size_t i = 0; !b->plan->per_value && b->confirming && i < c->n_writes; i++)
		if (c->writes[i].state == GN_WRITE_UNVERIFIED)
			c->writes[i].state = GN_WRITE_LOST;
	return true;
}

/* ---- passes ---- */

static void conclude(struct gn_read_back *b)
{
	struct gn_client *c = b->c;
	struct gn_client_record verdict = { .type = GN_CLIENT_VERDICT };

	b->over = true;
	gn_exchanger_cancel(b->x);
	gn_timer_set(&c->loop, &b->pause, GN_NEVER);
	gn_timer_set(&c->loop, &b->give_up, GN_NEVER);
	for (size_t i = 0; i < c->n_writes; i++) {
		const struct gn_acknowledgment *w = &c->writes[i];

		verdict.number += w->state == GN_WRITE_UNVERIFIED;
		if (w->state == GN_WRITE_LOST)
			gn_client_report(c, &(struct gn_client_record){ .type = GN_CLIENT_LOST,
									.number = w->number,
									.target = w->target,
									.latency = w->latency });
	}
	if (verdict.number)
		snprintf(verdict.text, sizeof(verdict.text), "the read-back failed (%s)", b->failure);
	gn_client_report(c, &verdict);
}

static void on_give_up(struct gn_timer *timer)
{
	conclude(timer->context);
}

static void begin_pass(struct gn_read_back *b, gn_dur delay)
{
	b->next = 0;
	b->end = b->plan->per_value ? b->c->n_writes : 1;
	gn_timer_set(&b->c->loop, &b->pause, gn_now() + delay);
	gn_timer_set(&b->c->loop, &b->give_up, gn_now() + delay + b->plan->timeout);
}

static void end_pass(struct gn_read_back *b)
{
	size_t found = 0;

	while (found < b->c->n_writes && b->c->writes[found].state == GN_WRITE_FOUND)
		found++;
	if (found == b->c->n_writes || b->confirming) {
		conclude(b);
		return;
	}
	b->confirming = true;
	begin_pass(b, CONFIRM_DELAY);
}

/* Start as many reads as may be in flight. */
static void read_more(struct gn_read_back *b)
{
	struct gn_client *c = b->c;
	const uint32_t most = b->plan->exchange.kind == GN_EXCHANGE_COMMAND ? COMMAND_READS_MAX : READS_MAX;

	while (gn_exchanger_in_flight(b->x) < most && (b->n_again || b->next < b->end)) {
		const uint32_t index = b->n_again ? b->again[--b->n_again] : (uint32_t)b->next++;

		if (b->plan->per_value && c->writes[index].state == GN_WRITE_FOUND)
			continue;
		if (gn_client_start(c, b->x, c->writes[index].number, index, gn_now() + b->read_timeout) <
		    0) {
			snprintf(b->failure, sizeof(b->failure), "out of memory");
			conclude(b);
			return;
		}
	}
	if (!gn_exchanger_in_flight(b->x))
		end_pass(b);
}

static void on_pause_over(struct gn_timer *timer)
{
	read_more(timer->context);
}

static void on_done(void *context, uint64_t tag, const struct gn_exchange_result *reply)
{
	struct gn_read_back *b = context;
	struct gn_client *c = b->c;

	if (b->over)
		return;
	if (judge(b, (uint32_t)tag, reply)) {
		gn_timer_set(&c->loop, &b->give_up, gn_now() + b->plan->timeout);
		if (!b->pause.serial)
			read_more(b);
		return;
	}
	/* Wait longer only after trying every target, so that silent targets do not use up the time. */
	if (reply->outcome == GN_REPLY_TIMEOUT && gn_failovers_of(tag) == c->failovers &&
	    (reply->n || ++b->timeouts % GN_MAX(c->plan->n_targets, 1u) == 0))
		b->read_timeout = GN_MIN(2 * b->read_timeout, b->plan->timeout);
	gn_client_fail_over(c, tag);
	b->again[b->n_again++] = (uint32_t)tag;
	if (!b->pause.serial)
		gn_timer_set(&c->loop, &b->pause, gn_now() + RETRY_DELAY);
}

void gn_read_back_begin(struct gn_read_back *b)
{
	if (!b->c->n_writes) {
		conclude(b);
		return;
	}
	qsort(b->c->writes, b->c->n_writes, sizeof(*b->c->writes), compare_numbers);
	begin_pass(b, 0);
}

bool gn_read_back_is_over(const struct gn_read_back *b)
{
	return b->over;
}

void gn_read_back_reaped(struct gn_read_back *b, pid_t pid, int status)
{
	if (b)
		gn_exchanger_reaped(b->x, pid, status);
}

int gn_read_back_open(struct gn_client *c, struct gn_err *err)
{
	struct gn_read_back *b = c->read_back = malloc(sizeof(*b));
	const struct gn_exchanger_options o = { .loop = &c->loop,
						.topology = c->o->topology,
						.node = c->o->node,
						.plan = &c->plan->verify.exchange,
						.reply_max = REPLY_MAX,
						.on_done = on_done,
						.context = b };

	if (!b)
		return gn_fail(err, -ENOMEM, "out of memory");
	*b = (struct gn_read_back){ .c = c,
				    .plan = &c->plan->verify,
				    .pause = { .on_expire = on_pause_over, .context = b },
				    .give_up = { .on_expire = on_give_up, .context = b },
				    .read_timeout =
					    GN_MIN(GN_MAX(c->plan->timeout, GN_SEC), c->plan->verify.timeout),
				    .failure = "timeout: no reply" };
	return gn_exchanger_new(&o, &b->x, err);
}
