/* SPDX-License-Identifier: MIT */
#include "live/checks/pings.h"

#include <string.h>

#include "live/checks/remote.h"
#include "live/process/command_supervisors.h"

#define RETRY_DELAY  (500 * GN_MSEC)
#define HANG_TIMEOUT (60 * GN_SEC) /* added to ping's own timeout */

enum { STORM = 100 }; /* broadcasts per second and link that indicate a storm */

struct ping_command {
	char pattern[GN_TRAIL_PATTERN], seconds[24], ip[GN_IP_TEXT];
	const char *words[16];
	gn_time due, until; /* next attempt (GN_NEVER: none); deadline for all attempts (0: not known yet) */
};

/* The pings that run concurrently. */
struct batch {
	const struct gn_checks_options *o;
	struct gn_tap_reader reader; /* not open in an agent */
	struct gn_ping *pings;
	uint32_t first, n; /* range within all pings */
	uint32_t ended;	   /* number of finished pings */
	uint64_t broadcasts;
	struct ping_command commands[GN_CONCURRENT_PINGS];
	struct gn_command_plan plans[GN_CONCURRENT_PINGS];
	struct gn_trail trails[GN_CONCURRENT_PINGS];
};

/* With -w, ping continues until the first reply or error. Unlike `within`, this timeout excludes the time
 * that a slow machine needs to start ping. */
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
					 .argv = c->words,
					 .command_text = "ping",
					 .expected = GN_EXPECTED_OK,
					 .timeout = p->timeout + HANG_TIMEOUT };
}

/* Distinguish a broken ping program from a broken network. */
static int handle_report(struct batch *b, const struct gn_command_report *report, struct gn_err *err)
{
	struct gn_ping *p = &b->pings[report->command];
	struct ping_command *c = &b->commands[report->command];

	if (report->status < 0 || !strstr(report->output, c->pattern) || strstr(report->output, "socket:"))
		return gn_fail(err, -EIO,
			       "node %s: cannot run ping for the checks (they need "
			       "the package iputils-ping): %s",
			       b->o->topology->nodes[p->from].name, report->reason.text);
	p->got_answer = report->outcome == GN_COMMAND_PASSED;
	if (!c->until)
		c->until = report->began + p->timeout;
	if (!p->got_answer && report->ended + RETRY_DELAY < c->until) /* a route may still appear */
		c->due = report->ended + RETRY_DELAY;
	else
		b->ended++;
	return 0;
}

static int on_packet(void *context, const struct gn_tap_record *r)
{
	struct batch *b = context;

	/* IPv6 neighbor solicitations go to 33:33:ff (RFC 2464, section 7). */
	b->broadcasts +=
		r->size >= 3 && (!memcmp(r->data, "\xff\xff\xff", 3) || !memcmp(r->data, "\x33\x33\xff", 3));
	gn_trails_add(b->o->topology, b->trails, b->first, b->n, r);
	return 0;
}

/* The cancel callback while pings run. */
static bool read_packets(void *context)
{
	struct batch *b = context;

	if (b->reader.control)
		gn_tap_read(&b->reader, on_packet, b);
	return gn_keep_waiting(b->o->cancel);
}

static int watch(struct batch *b, struct gn_supervisors *supervisors, struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;
	int r = 0;

	while (r == 0 && b->ended < b->n) {
		for (uint32_t i = 0; i < b->n; i++)
			if (b->commands[i].due <= gn_now() &&
			    gn_supervisors_run(supervisors, b->pings[i].from, i))
				b->commands[i].due = GN_NEVER;
		r = gn_supervisors_read(supervisors, &node, &report, err);
		if (r > 0)
			r = handle_report(b, &report, err);
		else if (r == 0 && !read_packets(b))
			r = -EINTR;
	}
	return r;
}

/* Return a copy of the nodes without their containers, because an image need not have the program ping. */
static struct gn_node *without_containers(const struct gn_topology *t)
{
	struct gn_node *nodes = calloc(t->n_nodes, sizeof(*nodes));

	for (uint32_t v = 0; nodes && v < t->n_nodes; v++) {
		nodes[v] = t->nodes[v];
		if (nodes[v].program && nodes[v].program->container) {
			nodes[v].program = NULL;
			nodes[v].prepared = 0;
		}
	}
	return nodes;
}

/* Command supervisors read their commands from a topology, so give them a copy in which the pings replace
 * the schedule's commands. */
static int send_local(struct batch *b, struct gn_err *err)
{
	static const char *const nothing[] = { NULL };
	static const struct gn_program none = { .directory = "/", .writable = nothing };
	struct gn_topology t = *b->o->topology;
	GN_CLEANUP(gn_free_p) struct gn_node *nodes = without_containers(&t);
	struct gn_supervisors *supervisors = NULL;

	if (!nodes)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < b->n; i++) {
		b->plans[i] = plan(&b->pings[i], b->first + i, &b->commands[i]);
		if (gn_is_local(&t, b->pings[i].from))
			continue;
		b->commands[i].due = GN_NEVER;
		b->ended++;
	}
	t.nodes = nodes;
	t.commands = b->plans;
	t.n_commands = b->n;
	t.default_program = &none;
	int r = gn_supervisors_new(&t, b->o->network, b->o->dir, NULL, false, b->o->cancel, &supervisors,
				   err);

	if (r == 0)
		r = watch(b, supervisors, err);
	gn_supervisors_free(supervisors);
	return r;
}

int gn_pings_send(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t first, uint32_t n,
		  struct gn_err *err)
{
	return send_local(&(struct batch){ .o = o, .pings = pings, .first = first, .n = n }, err);
}

static int run_batch(struct batch *b, struct gn_err *err)
{
	const struct gn_cancel_check while_waiting = { read_packets, b };

	for (uint32_t i = 0; i < b->n; i++)
		b->trails[i] = (struct gn_trail){ .from = b->pings[i].from, .to = b->pings[i].to };
	gn_tap_read(&b->reader, on_packet, b); /* consume the backlog */
	const uint64_t missed = b->reader.control->missed;
	const gn_time began = gn_now();

	b->broadcasts = b->ended = 0;
	const int r = b->o->dispatcher
			      ? gn_remote_pings_send(b->o, b->pings, b->first, b->n, &while_waiting, err)
			      : send_local(b, err);

	gn_tap_read(&b->reader, on_packet, b);
	const bool storm =
		b->broadcasts / b->o->topology->n_links > STORM * (1 + (gn_now() - began) / GN_SEC);

	for (uint32_t i = 0; i < b->n; i++) {
		struct gn_ping *p = &b->pings[i];

		p->answered = b->trails[i].answered;
		p->inconclusive = storm || b->trails[i].overrun || b->reader.control->missed != missed;
		p->end = gn_trail_end(&b->trails[i]);
		p->n_hops = gn_trail_path(&b->trails[i], p->hops);
		free(b->trails[i].hops);
	}
	return r;
}

int gn_pings_run(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) bool *all = malloc(o->topology->n_links);
	struct batch b = { .o = o };
	struct gn_tap *tap = NULL;

	if (!all)
		return gn_fail(err, -ENOMEM, "out of memory");
	memset(all, true, o->topology->n_links);
	int r = gn_network_capture(o->network, all, GN_TRAIL_BYTES, 0, &tap, err);

	if (r == 0)
		r = gn_tap_open(&b.reader, tap->maps, err);
	for (; r == 0 && b.first < n; b.first += b.n) {
		b.pings = pings + b.first;
		b.n = GN_MIN(n - b.first, (uint32_t)GN_CONCURRENT_PINGS);
		r = run_batch(&b, err);
	}
	if (b.reader.control)
		gn_tap_close(&b.reader);
	gn_tap_free(tap);
	return r;
}
