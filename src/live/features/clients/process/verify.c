/* SPDX-License-Identifier: MIT */
/*
 * The read-back of a client's acknowledged writes. A reply is evidence only if controls show that the read
 * can tell a stored value from a missing one:
 *
 * - A value is found only if the same read does not find a value that was never written. The service may
 *   answer that read with an error, or not at all.
 * - A value is lost only if the passes lack it until the timeout, because a replica may catch up, and the
 * last pass shows a control value. That is a value which was found before or, if there is none or the reply
 * is a listing, one that is written for this purpose. A listing must also have grown, which a page of fixed
 * size does not.
 *
 * A read that fails and a pass that proves nothing move the client to the next target, and are repeated.
 * With an audit, every target is then read on its own.
 */
#include <stdarg.h>
#include <string.h>

#include "live/features/clients/process/client.h"
#include "util/pattern.h"

#define RETRY_DELAY   (100 * GN_MSEC)
#define CONFIRM_DELAY GN_SEC
#define DIGITS	      "0123456789"

enum {
	REPLY_MAX = 256 << 20,
	NEVER_WRITTEN = 999999999, /* more than a client can send */
	CONTROL_WRITES = 4,	   /* before a pass */
	CONTROL_ERRORS = 5,	   /* after which an error is the service's answer for a missing value */
	NOT_FOUND = 404,
};

struct gn_read_back {
	struct gn_client *c;
	const struct gn_verify_plan *plan;
	struct gn_exchanger *reader, *writer, *surveyor;
	struct survey {
		size_t missing;
		bool has_answered, is_silent;
	} survey; /* of one target */
	struct gn_timer pause, silence;
	gn_dur hedge_delay; /* of silence, after which a read is also sent to the next target */
	gn_time give_up;    /* from then on, no read starts */
	gn_time last_pass;  /* likewise for passes; 0 during the first */
	/* c->writes has the acknowledged writes, then NEVER_WRITTEN if values are read singly, then the
	 * control values. */
	size_t n_acknowledged;
	size_t next, end; /* the reads of this pass: one, or one for each write */
	struct read {
		uint32_t index;
		bool is_due;
	} open[GN_READS_MAX]; /* the reads that have no valid reply yet */
	uint32_t n_open;
	uint64_t listing_from; /* the targets that are being asked for the listing; see target_bit() */
	uint32_t write_attempts, control_errors;
	bool control_written, control_failed, over, is_proven;
	bool is_confirming;  /* this pass only shows whether reading the listing has removed the controls */
	bool failed_locally; /* the latest read says nothing about the service */
	size_t listed, listed_first; /* values of all clients in the latest listing, and in the first */
	/* About the valid replies that had no value. */
	uint64_t hash;
	bool differ, unrecognized;
	char sample[32];
	char reason[sizeof((struct gn_client_record){ 0 }.text)]; /* why there is no verdict so far */
};

/* ---- replies ---- */

static int compare_numbers(const void *a, const void *b)
{
	const struct gn_acknowledgment *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

/* Mark the writes whose values occur in the listing @reply. Return: whether it has any of this client. */
static bool mark_found(struct gn_read_back *b, const struct gn_exchange_result *reply)
{
	const char *const end = reply->reply + reply->n;
	struct gn_client *c = b->c;
	char own[GN_VALUE_TEXT_SIZE], value[GN_VALUE_TEXT_SIZE] = "";
	bool any = false;

	gn_client_value(c->o->instance, 0, own);
	const size_t letters = strcspn(own, DIGITS), x = letters + strspn(own + letters, DIGITS);

	b->listed = 0;
	for (const char *at = reply->reply;
	     (at = memmem(at, (size_t)(end - at), own, letters)) && (size_t)(end - at) >= sizeof(value) - 1;
	     at += letters) {
		memcpy(value, at, sizeof(value) - 1);
		if (value[x] != own[x] || value[x + 1 + strspn(value + x + 1, DIGITS)])
			continue;
		b->listed++;
		if (memcmp(value, own, x))
			continue;
		const struct gn_acknowledgment key = { .number = (uint32_t)atoi(value + x + 1) };
		struct gn_acknowledgment *write =
			bsearch(&key, c->writes, c->n_writes, sizeof(key), compare_numbers);

		any = true;
		if (write)
			write->found = true;
	}
	return any;
}

/* Return 1 if the reply to the read of a single write has its value, 0 if not, or -Exxx. */
static int has_value(const struct gn_read_back *b, uint32_t number, const struct gn_exchange_result *reply)
{
	struct gn_request_variables v;

	gn_client_variables(b->c, number, &v);
	if (!b->plan->found)
		return memmem(reply->reply, reply->n, v.value, strlen(v.value)) != NULL;
	struct gn_pattern *pattern = gn_reply_pattern(b->plan->found, v.all);

	if (!pattern)
		return -ENOMEM;
	const bool found =
		gn_pattern_find(pattern, &(struct gn_pattern_subject){ .text = reply->reply, .n = reply->n });

	gn_pattern_free(pattern);
	return found;
}

/* Some commands, such as redis-cli, print an error and exit with status 0. */
static bool may_be_error(const struct gn_read_back *b, const struct gn_exchange_result *reply)
{
	return b->plan->exchange.kind == GN_EXCHANGE_COMMAND && !b->plan->exchange.expect &&
	       strspn(reply->reply, " \t\r\n") < reply->n;
}

/* Note whether a reply without a value is what an empty store would send. */
static void note_empty(struct gn_read_back *b, const struct gn_exchange_result *reply)
{
	const uint64_t hash = gn_hash_bytes(GN_HASH_START, reply->reply, reply->n);
	const bool is_empty_json =
		strspn(reply->reply, "[]{} \r\n") == reply->n && strpbrk(reply->reply, "[{");

	b->differ |= b->hash && hash != b->hash && !b->plan->found;
	b->hash = hash;
	b->unrecognized |= !b->plan->exchange.expect && !b->plan->exchange.resp && !is_empty_json &&
			   (reply->n || !gn_client_kinds[b->plan->exchange.kind].interprets_replies);
	snprintf(b->sample, sizeof(b->sample), "%.*s", (int)strcspn(reply->reply, "\r\n"), reply->reply);
}

static GN_PRINTF(2, 3) bool explain(struct gn_read_back *b, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(b->reason, sizeof(b->reason), fmt, args);
	va_end(args);
	return false;
}

/* Judge the writes that the read @index covers. Return: false, with the cause in b->reason, if the reply
 * is not fit for that. */
static bool judge(struct gn_read_back *b, uint32_t index, const struct gn_exchange_result *reply)
{
	struct gn_acknowledgment *write = &b->c->writes[index];
	const bool per_value = b->plan->per_value;
	const bool absent = per_value && reply->status == NOT_FOUND && !b->plan->exchange.statuses &&
			    reply->outcome == GN_REPLY_UNEXPECTED;

	if (!absent && reply->outcome)
		return explain(b, "the read-back failed (%s: %s)", gn_exchange_outcome_name(reply->outcome),
			       reply->detail);
	if (!absent && reply->truncated)
		return explain(b, "the read-back failed (truncated: the reply is longer than 256 MiB)");
	const int found = absent ? 0 : per_value ? has_value(b, write->number, reply) : mark_found(b, reply);

	if (found < 0)
		return explain(b, "the read-back failed (out of memory)");
	if (!found && may_be_error(b, reply))
		return explain(
			b,
			"the read-back failed (output without a value, and no \"expect\" that accepts it: %.40s)",
			reply->reply);
	if (!found && !absent)
		note_empty(b, reply);
	if (per_value && found)
		write->found = true;
	return true;
}

/* ---- the verdict ---- */

/* Return the number of found values among c->writes[@from] to c->writes[@to - 1]. */
static size_t count_found(const struct gn_read_back *b, size_t from, size_t to)
{
	size_t n = 0;

	while (from < to)
		n += b->c->writes[from++].found;
	return n;
}

/* Return whether a pass after the first proves the @missing values lost; if not, say why in b->reason. */
static bool proves_loss(struct gn_read_back *b, size_t missing)
{
	const bool per_value = b->plan->per_value, all = missing == b->n_acknowledged;
	const bool shows_control = count_found(b, b->n_acknowledged + per_value, b->c->n_writes);

	if (shows_control && (per_value || b->listed > b->listed_first))
		return true;
	if (per_value && !all)
		return explain(b,
			       "the read-back no longer finds a value that it had found (reply: \"%s\"); "
			       "let \"expect\" in verify reject such replies",
			       b->sample);
	/* A service that accepts no more writes must be taken at its word. */
	if (!b->control_written && !shows_control && (!all || !b->unrecognized))
		return true;
	if (!all || b->listed)
		return explain(
			b,
			"the listing lacks %zu values and does not grow with new writes, so it may be one page; "
			"list all values, or put $VALUE into verify to read each",
			missing);
	if (!b->unrecognized && !b->differ) /* the store is empty, and discards writes */
		return true;
	return explain(b,
		       "no value is read back, not even a new one (reply: \"%s\"); return them unencoded, "
		       "or set \"found\", and let \"expect\" match valid replies",
		       b->sample);
}

static void stop_reading(struct gn_read_back *b)
{
	b->n_open = 0;
	gn_exchanger_cancel(b->reader);
	gn_timer_set(&b->c->loop, &b->pause, GN_NEVER);
	gn_timer_set(&b->c->loop, &b->silence, GN_NEVER);
}

static void conclude(struct gn_read_back *b, bool is_proven)
{
	b->over = true;
	b->is_proven = is_proven;
	stop_reading(b);
}

/* Report the values that were not found as lost if that is proven, and otherwise as unverified. */
static void report_verdict(struct gn_read_back *b)
{
	struct gn_client *c = b->c;
	struct gn_client_record verdict = { .type = GN_CLIENT_VERDICT,
					    .acknowledged = (uint32_t)b->n_acknowledged };
	const size_t n = b->n_acknowledged, missing = n - count_found(b, 0, n);

	for (size_t i = 0; b->is_proven && i < n; i++) {
		const struct gn_acknowledgment *w = &c->writes[i];
		const struct gn_client_record lost = { .type = GN_CLIENT_LOST,
						       .number = w->number,
						       .target = w->target,
						       .latency = w->latency,
						       .operation.t = gn_client_due(c, w->number) };

		if (!w->found)
			gn_client_report(c, &lost);
	}
	if (!b->is_proven) {
		verdict.number =
			(uint32_t)(missing ? missing : n); /* without the control, "found" means nothing */
		strcpy(verdict.text, b->reason);
	}
	gn_client_report(c, &verdict);
}

/* ---- passes ---- */

static void add_control(struct gn_client *c, uint32_t number)
{
	GN_APPEND(c->writes, c->n_writes, c->cap_writes)->number = number;
}

static void begin_pass(struct gn_read_back *b, gn_dur delay)
{
	struct gn_client *c = b->c;

	for (size_t i = b->n_acknowledged; i < c->n_writes; i++)
		c->writes[i].found = false;
	b->next = 0;
	b->end = !b->plan->per_value ? 1 : b->last_pass ? c->n_writes : b->n_acknowledged;
	b->control_failed = false;
	b->give_up = gn_now() + delay + b->plan->timeout;
	explain(b, "the read-back failed (timeout: no reply)");
	gn_timer_set(&c->loop, &b->pause, gn_now() + delay);
}

/* These writes continue the client's sequence of values, which keeps c->writes sorted. They are not requests
 * of the run. */
static void write_controls(struct gn_read_back *b)
{
	struct gn_client *c = b->c;
	const gn_time deadline = gn_now() + GN_MIN(c->plan->timeout, b->plan->timeout);
	const uint32_t first =
		c->extra.n || c->load.n ? GN_FIRST_EXTRA_WRITE + (uint32_t)c->extra.n : c->sent;

	b->write_attempts++;
	for (uint32_t i = 0; i < CONTROL_WRITES; i++) {
		const size_t n = c->n_writes - b->n_acknowledged;
		const uint32_t number = first + (uint32_t)n;

		add_control(c, number);
		gn_client_start(c, b->writer, number, 0, deadline);
	}
}

static void on_written(void *context, uint64_t tag, const struct gn_exchange_result *reply)
{
	struct gn_read_back *b = context;

	b->control_written |= !reply->outcome;
	if (!reply->outcome)
		b->write_attempts = 0;
	if (gn_exchanger_in_flight(b->writer))
		return;
	if (b->write_attempts)
		gn_client_fail_over(b->c, tag);
	if (b->write_attempts && b->write_attempts < b->c->plan->n_targets && gn_now() < b->last_pass)
		write_controls(b);
	else
		begin_pass(b, CONFIRM_DELAY);
}

static void repeat_pass(struct gn_read_back *b, size_t missing, gn_dur delay)
{
	struct gn_client *c = b->c;
	size_t found = b->n_acknowledged - 1;

	if (!b->plan->per_value || missing == b->n_acknowledged) {
		b->write_attempts = 0;
		write_controls(b);
		return;
	}
	while (!c->writes[found].found)
		found--;
	if (missing) /* only a loss needs this control, which fails if reading removes a value */
		add_control(c, c->writes[found].number);
	begin_pass(b, missing ? CONFIRM_DELAY : delay);
}

static void end_pass(struct gn_read_back *b)
{
	const size_t n = b->n_acknowledged, missing = n - count_found(b, 0, n);
	const bool shows_control = count_found(b, n, b->c->n_writes);

	stop_reading(b);
	if (!b->plan->per_value && !missing) {
		conclude(b, true);
	} else if (b->is_confirming) {
		explain(b,
			"the listing lacks %zu values, but reading removes them, so another client may have read them; let verify only read",
			missing);
		conclude(b, shows_control);
	} else if (!b->last_pass) {
		b->last_pass = gn_now() + b->plan->timeout;
		b->listed_first = b->listed;
		if (missing)
			gn_client_report_wait(b->c, b->last_pass,
					      "the read-back lacks %zu of the acknowledged values", missing);
		repeat_pass(b, missing, 0);
	} else if (b->plan->per_value && count_found(b, n, n + 1)) {
		explain(b,
			"the read-back also finds a value that was never written, as if the reply echoed the "
			"request; set \"found\" in verify to a pattern for stored values only");
		conclude(b, false);
	} else if (b->control_failed && ++b->control_errors < CONTROL_ERRORS) {
		repeat_pass(b, missing, 0);
	} else if (missing && gn_now() < b->last_pass) {
		b->c->failovers += !proves_loss(b, missing);
		repeat_pass(b, missing, RETRY_DELAY);
	} else if (!missing || proves_loss(b, missing)) {
		b->is_confirming =
			!b->plan->per_value && shows_control && gn_client_instances(b->c->o->topology) > 1;
		if (b->is_confirming)
			begin_pass(b, 0);
		else
			conclude(b, true);
	} else {
		conclude(b, false);
	}
}

/* ---- reads ---- */

/* A server is asked for one listing at a time, because a second one would slow down the first. Single values
 * and datagrams may be requested again, and have no bit. */
static uint64_t target_bit(const struct gn_read_back *b, uint32_t failovers)
{
	const struct gn_exchange_plan *x = &b->plan->exchange;

	if (b->plan->per_value || x->kind == GN_EXCHANGE_UDP)
		return 0;
	return UINT64_C(1) << (gn_exchange_uses_target(x) ? failovers % b->c->plan->n_targets % 64 : 0);
}

static void start_read(struct gn_read_back *b, struct read *r)
{
	struct gn_client *c = b->c;
	const uint64_t bit = target_bit(b, c->failovers);

	r->is_due = false;
	if (b->listing_from & bit)
		return;
	b->listing_from |= bit;
	gn_client_start(c, b->reader, c->writes[r->index].number, r->index, gn_now() + b->plan->timeout);
}

/* Start the reads that are due, or end the pass. A listing that is in flight gets its whole timeout. */
static void advance(struct gn_read_back *b)
{
	const uint32_t most = gn_exchange_limits(b->plan->exchange.kind).reads;
	const gn_time now = gn_now(), hedge = now + b->hedge_delay;

	for (; b->n_open < most && b->next < b->end; b->next++)
		if (!b->plan->per_value || !b->c->writes[b->next].found)
			b->open[b->n_open++] = (struct read){ (uint32_t)b->next, true };
	if (!b->n_open) {
		end_pass(b);
	} else if (now < b->give_up) {
		for (struct read *r = b->open; r < b->open + b->n_open; r++)
			if (r->is_due)
				start_read(b, r);
		gn_timer_set(&b->c->loop, &b->silence, GN_MIN(hedge, b->give_up));
	} else if (!b->listing_from) {
		const size_t n = b->n_acknowledged;

		/* If only controls are unanswered, the service is silent about what it does not have. */
		if (b->plan->per_value && count_found(b, 0, n) == n && !b->failed_locally) {
			b->control_failed = false;
			end_pass(b);
		} else {
			conclude(b, false);
		}
	}
}

static void on_pause_over(struct gn_timer *timer)
{
	advance(timer->context);
}

/* A silent target may be dead or slow, so ask the next one without giving up on it. */
static void on_silence(struct gn_timer *timer)
{
	struct gn_read_back *b = timer->context;
	const uint64_t bit = target_bit(b, b->c->failovers);

	if (gn_now() >= gn_exchanger_last_received(b->reader) + b->hedge_delay) {
		b->c->failovers += !bit || b->listing_from & bit;
		for (uint32_t i = 0; i < b->n_open; i++)
			b->open[i].is_due = true;
	}
	advance(b);
}

/* Some services answer the read of a missing value with an error, or close the connection. */
static bool rejects_unwritten(const struct gn_read_back *b, uint32_t index,
			      const struct gn_exchange_result *reply)
{
	return b->plan->per_value && index == b->n_acknowledged && !reply->local &&
	       (!reply->outcome || reply->outcome == GN_REPLY_UNEXPECTED ||
		reply->outcome == GN_REPLY_ERROR || reply->outcome == GN_REPLY_RESET);
}

static void on_read(void *context, uint64_t tag, const struct gn_exchange_result *reply)
{
	struct gn_read_back *b = context;
	struct gn_client *c = b->c;
	struct read *r = b->open;

	b->listing_from &= ~target_bit(b, gn_failovers_of(tag));
	while (r < b->open + b->n_open && r->index != (uint32_t)tag)
		r++;
	if (r == b->open + b->n_open) /* another target has answered */
		return;
	const bool is_valid = judge(b, r->index, reply);

	b->failed_locally = reply->local;
	if (is_valid || rejects_unwritten(b, r->index, reply)) {
		b->control_failed |= !is_valid;
		*r = b->open[--b->n_open];
		c->failovers = gn_failovers_of(tag);
		b->give_up = gn_now() + b->plan->timeout;
		if (!b->pause.serial)
			advance(b);
		return;
	}
	gn_client_fail_over(c, tag);
	r->is_due = true;
	if (!b->pause.serial)
		gn_timer_set(&c->loop, &b->pause, gn_now() + RETRY_DELAY);
}

/* ---- every target ---- */

static void on_surveyed(void *context, uint64_t index, const struct gn_exchange_result *reply)
{
	struct gn_read_back *b = context;

	b->survey.is_silent |= reply->outcome == GN_REPLY_TIMEOUT;
	if (!judge(b, (uint32_t)index, reply))
		return;
	b->survey.has_answered = true;
	b->survey.missing += b->plan->per_value ? !b->c->writes[index].found
						: b->n_acknowledged - count_found(b, 0, b->n_acknowledged);
}

/* Ask @target once for the values that have not been found. */
static struct survey survey_target(struct gn_read_back *b, uint32_t target)
{
	const size_t reads = b->plan->per_value ? b->n_acknowledged : 1;
	struct gn_request_variables v;
	struct gn_client *c = b->c;
	size_t i = 0;

	b->survey = (struct survey){ 0 };
	do {
		for (; i < reads && !b->survey.is_silent &&
		       gn_exchanger_in_flight(b->surveyor) < gn_exchange_limits(b->plan->exchange.kind).reads;
		     i++) {
			gn_client_variables_for(c, c->writes[i].number, target, &v);
			if (!b->plan->per_value || !c->writes[i].found)
				gn_exchange_start(b->surveyor, v.all, gn_now() + b->plan->timeout, i);
		}
	} while (gn_exchanger_in_flight(b->surveyor) && gn_client_wait(c, GN_NEVER));
	return b->survey;
}

/* Report how many values each target still lacks at the timeout. The client did not choose where the audit
 * wrote, so such a value is lost only if no target has it. */
static void survey_targets(struct gn_read_back *b)
{
	struct gn_client *c = b->c;
	const size_t n = b->n_acknowledged, lost = n - count_found(b, 0, n);
	GN_CLEANUP(gn_free_p) struct gn_acknowledgment *result = gn_memdup(c->writes, n * sizeof(*result));
	const gn_time deadline = gn_now() + b->plan->timeout;

	for (uint32_t k = 0; k < c->plan->n_targets; k++) {
		const uint32_t position = c->order[(c->failovers + k) % c->plan->n_targets],
			       target = c->plan->targets[position];

		if (k && gn_audit_is_silent(c->audit, position))
			continue;
		for (size_t i = 0; i < n; i++)
			c->writes[i].found = false;
		struct survey s = survey_target(b, target);

		if (!k && !count_found(b, 0, n) &&
		    lost < n) /* the first pass has removed what it read there */
			break;
		while (s.missing > lost && gn_now() < deadline && gn_client_goes_on(c)) {
			gn_client_report_wait(c, deadline, "%s lacks %zu of the acknowledged values",
					      c->o->topology->nodes[target].name, s.missing);
			for (const gn_time next = gn_now() + CONFIRM_DELAY / 4; gn_client_wait(c, next);)
				;
			s = survey_target(b, target).has_answered ? b->survey : s;
		}
		if (s.has_answered)
			gn_client_report(c, &(struct gn_client_record){ .type = GN_CLIENT_READ_BACK,
									.number = (uint32_t)s.missing,
									.target = target });
		for (size_t i = 0; i < n; i++)
			result[i].found |=
				result[i].is_audit && (c->writes[i].found || !gn_client_goes_on(c));
	}
	memcpy(c->writes, result, n * sizeof(*result));
}

void gn_read_back_run(struct gn_read_back *b)
{
	struct gn_client *c = b->c;

	if (!gn_client_goes_on(c))
		return;
	b->n_acknowledged = c->n_writes;
	b->over = b->is_proven = !c->n_writes;
	if (!b->over) {
		qsort(c->writes, c->n_writes, sizeof(*c->writes), compare_numbers);
		if (b->plan->per_value)
			add_control(c, NEVER_WRITTEN);
		begin_pass(b, 0);
	}
	while (!b->over && gn_client_wait(c, GN_NEVER))
		;
	if (b->is_proven && c->n_writes && c->audit && c->plan->n_targets > 1 &&
	    gn_exchange_uses_target(&b->plan->exchange))
		survey_targets(b);
	if (b->over)
		report_verdict(b);
}

int gn_read_back_open(struct gn_client *c, struct gn_err *err)
{
	struct gn_read_back *b = c->read_back = gn_alloc(1, sizeof(*b));
	struct gn_exchanger_options o = {
		.plan = &c->plan->verify.exchange, .reply_max = REPLY_MAX, .on_done = on_read, .context = b
	};

	*b = (struct gn_read_back){ .c = c,
				    .plan = &c->plan->verify,
				    .pause = { .on_expire = on_pause_over, .context = b },
				    .silence = { .on_expire = on_silence, .context = b },
				    .hedge_delay = GN_MIN(GN_MAX(c->plan->timeout, GN_SEC),
							  c->plan->verify.timeout /
								  GN_MAX(c->plan->n_targets, 2u)) };
	int r = gn_client_exchanger(c, o, &b->reader, err);

	o.on_done = on_surveyed;
	r = r ?: gn_client_exchanger(c, o, &b->surveyor, err);
	o.plan = &c->plan->exchange;
	o.on_done = on_written;
	return r < 0 ? r : gn_client_exchanger(c, o, &b->writer, err);
}
