/* SPDX-License-Identifier: MIT */
#include "run/pings.h"

#include <string.h>

#include "run/command_keepers.h"

#define AGAIN (500 * GN_MSEC)
#define STUCK (60 * GN_SEC) /* after its own time */

enum { STORM = 100 }; /* broadcasts a second, on each link */

struct ping_command {
	char pattern[GN_TRAIL_PATTERN], seconds[24], ip[GN_IP_TEXT];
	const char *words[16];
	gn_time due, until; /* of the next try, GN_NEVER: none; of all, 0: not known yet */
};

/* Those that run at the same time. */
struct batch {
	const struct gn_checks_options *o;
	struct gn_tap *tap;
	struct gn_ping *pings;
	uint32_t first, n; /* among all */
	uint32_t ended;	   /* of all */
	uint64_t broadcasts;
	struct ping_command commands[GN_PINGS_AT_ONCE];
	struct gn_command_plan plans[GN_PINGS_AT_ONCE];
	struct gn_trail trails[GN_PINGS_AT_ONCE];
};

/* With -w ping goes on until the first answer or error. Unlike `within` that does not count the time that a
 * slow machine takes to start it. */
static struct gn_command_plan plan(const struct gn_ping *p, uint32_t number, struct ping_command *c)
{
	*c = (struct ping_command){ .words = { "ping", "-nc1", "-i0.2", "-s" GN_TRAIL_SIZE, "-p", c->pattern,
					       "-w", c->seconds, c->ip } };
	gn_trail_pattern(number, c->pattern);
	gn_ip_text(&p->ip, c->ip);
	snprintf(c->seconds, sizeof(c->seconds), "%llu",
		 (unsigned long long)((p->timeout + GN_SEC - 1) / GN_SEC));
	return (struct gn_command_plan){ .nodes = &p->from,
					 .n_nodes = 1,
					 .words = c->words,
					 .written = "ping",
					 .wanted = GN_WANTED_OK,
					 .timeout = p->timeout + STUCK };
}

/* A ping that does not work must not pass for a network that does not. */
static int take_report(struct batch *b, const struct gn_command_report *report, struct gn_err *err)
{
	struct gn_ping *p = &b->pings[report->command];
	struct ping_command *c = &b->commands[report->command];

	if (report->status < 0 || !strstr(report->output, c->pattern) || strstr(report->output, "socket:"))
		return gn_fail(err, -EIO, "node %s: checks need the ping of the package iputils-ping: %s",
			       b->o->topology->nodes[p->from].name, report->reason.text);
	p->got_answer = report->outcome == GN_COMMAND_PASSED;
	if (!c->until)
		c->until = report->began + p->timeout;
	if (!p->got_answer && report->ended + AGAIN < c->until) /* a route may still come */
		c->due = report->ended + AGAIN;
	else
		b->ended++;
	return 0;
}

static int on_packet(void *context, const struct gn_tap_record *r)
{
	struct batch *b = context;

	/* IPv6 asks for its neighbours at 33:33:ff (RFC 2464, 7). */
	b->broadcasts +=
		r->size >= 3 && (!memcmp(r->data, "\xff\xff\xff", 3) || !memcmp(r->data, "\x33\x33\xff", 3));
	gn_trails_take(b->o->topology, b->trails, b->first, b->n, r);
	return 0;
}

static int watch(struct batch *b, struct gn_command_keepers *keepers, struct gn_tap_reader *reader,
		 struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;
	int r = 0;

	while (r == 0 && b->ended < b->first + b->n) {
		for (uint32_t i = 0; i < b->n; i++)
			if (b->commands[i].due <= gn_now() &&
			    gn_command_keepers_order(keepers, b->pings[i].from, i))
				b->commands[i].due = GN_NEVER;
		r = gn_command_keepers_read(keepers, &node, &report, err);
		if (r > 0)
			r = take_report(b, &report, err);
		else if (r == 0 && !gn_go_on_waiting(b->o->patience))
			r = -EINTR;
		gn_tap_read(reader, on_packet, b);
	}
	return r;
}

static int follow(struct batch *b, struct gn_command_keepers *keepers, struct gn_err *err)
{
	struct gn_tap_reader reader;
	int r = gn_tap_open(&reader, gn_tap_ends(b->tap), err);

	if (r < 0)
		return r;
	gn_tap_read(&reader, on_packet, b); /* what has piled up */
	const uint64_t missed = reader.control->missed;
	const gn_time began = gn_now();

	b->broadcasts = 0;
	r = watch(b, keepers, &reader, err);
	const bool storm =
		b->broadcasts / b->o->topology->n_links > STORM * (1 + (gn_now() - began) / GN_SEC);

	for (uint32_t i = 0; i < b->n; i++) {
		struct gn_ping *p = &b->pings[i];

		p->answered = b->trails[i].answered;
		p->obscure = storm || b->trails[i].overrun || reader.control->missed != missed;
		p->end = gn_trail_end(&b->trails[i]);
		p->n_way = gn_trail_way(&b->trails[i], p->way);
		free(b->trails[i].hops);
	}
	gn_tap_close(&reader);
	return r;
}

/* Keepers take their commands from a topology: they get one with these in place of the schedule's. */
static int try_batch(struct batch *b, struct gn_err *err)
{
	static const char *const nothing[] = { NULL };
	static const struct gn_program none = { .folder = "/", .writable = nothing };
	struct gn_topology t = *b->o->topology;
	struct gn_command_keepers *keepers = NULL;

	for (uint32_t i = 0; i < b->n; i++) {
		b->plans[i] = plan(&b->pings[i], b->first + i, &b->commands[i]);
		b->trails[i] = (struct gn_trail){ .from = b->pings[i].from, .to = b->pings[i].to };
	}
	t.commands = b->plans;
	t.n_commands = b->n;
	t.no_program = &none;
	int r = gn_command_keepers_new(&t, b->o->network, b->o->folder, b->o->patience, &keepers, err);

	if (r == 0)
		r = follow(b, keepers, err);
	gn_command_keepers_free(keepers);
	return r;
}

int gn_pings_try(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) bool *all = malloc(o->topology->n_links);
	struct batch b = { .o = o };

	if (!all)
		return gn_fail(err, -ENOMEM, "out of memory");
	memset(all, true, o->topology->n_links);
	int r = gn_tap_new(o->network, all, GN_TRAIL_BYTES, 0, &b.tap, err);

	for (; r == 0 && b.first < n; b.first += b.n) {
		b.pings = pings + b.first;
		b.n = GN_MIN(n - b.first, (uint32_t)GN_PINGS_AT_ONCE);
		r = try_batch(&b, err);
	}
	gn_tap_free(b.tap);
	return r;
}
