/* SPDX-License-Identifier: MIT */
#include "live/checks/probes.h"

#include <string.h>

#include "live/process/command_runners.h"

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
 * that a slow machine needs to start ping. The command is isolated, because the supervisor of the node's
 * program would take its number for that of a scheduled command. */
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
					 .is_isolated = true,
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

static void on_packet(void *context, const struct gn_tap_record *r)
{
	struct batch *b = context;

	/* IPv6 neighbor solicitations go to 33:33:ff (RFC 2464, section 7). */
	b->broadcasts +=
		r->size >= 3 && (!memcmp(r->data, "\xff\xff\xff", 3) || !memcmp(r->data, "\x33\x33\xff", 3));
	gn_trails_add(b->o->topology, b->trails, b->first, b->n, r);
}

/* The cancel callback while pings run. */
static bool read_packets(void *context)
{
	struct batch *b = context;

	if (b->reader.control)
		gn_tap_read(&b->reader, on_packet, b);
	return gn_keep_waiting(b->o->cancel);
}

static int watch(struct batch *b, struct gn_command_runners *runners, struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;
	int r = 0;

	while (r == 0 && b->ended < b->n) {
		for (uint32_t i = 0; i < b->n; i++)
			if (b->commands[i].due <= gn_now() &&
			    gn_command_runners_run(runners, b->pings[i].from, i))
				b->commands[i].due = GN_NEVER;
		r = gn_command_runners_read(runners, &node, &report, err);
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
	struct gn_node *nodes = gn_memdup(t->nodes, t->n_nodes * sizeof(*nodes));

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		if (nodes[v].program && nodes[v].program->container) {
			nodes[v].program = NULL;
			nodes[v].prepared = 0;
		}
	}
	return nodes;
}

/* Command runners read their commands from a topology, so give them a copy in which the pings replace
 * the schedule's commands. */
static int send_local(struct batch *b, struct gn_err *err)
{
	static const char *const nothing[] = { NULL };
	static const struct gn_program none = { .directory = "/", .writable = nothing };
	struct gn_topology t = *b->o->topology;
	GN_CLEANUP(gn_free_p) struct gn_node *nodes = without_containers(&t);
	struct gn_command_runners *runners = NULL;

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
	t.n_operations = 0;
	t.default_program = &none;
	int r = gn_command_runners_new(&t, b->o->network, b->o->dir, NULL, b->o->cancel, &runners, err);

	if (r == 0)
		r = watch(b, runners, err);
	gn_command_runners_free(runners);
	return r;
}

/* ---- asking the agents ---- */

#define TAP_LAG (100 * GN_MSEC) /* an agent reports the records of its taps at least this often */

struct exchange {
	uint32_t replies;
	struct gn_held_addresses *addresses;
	bool has_answered[GN_MACHINES_MAX];
};

/* An answer has a u32 mask of the pings that got a reply, and then a series of struct gn_held_address. */
static int on_answer(void *context, uint32_t from, const struct gn_channel_message *m,
		     struct gn_err *err GN_UNUSED)
{
	struct exchange *x = context;
	struct gn_held_addresses *h = x->addresses;
	struct gn_unpack u = gn_message_payload(m);

	x->has_answered[from] = true;
	x->replies |= gn_unpack_u32(&u);
	while (h && u.left && !u.bad)
		gn_unpack_bytes(&u, GN_APPEND(h->all, h->n, h->cap), sizeof(*h->all));
	return u.bad ? -EBADMSG : 0;
}

static int ask(const struct gn_checks_options *o, const struct gn_check_request *request, struct exchange *x,
	       const struct gn_cancel_check *cancel, struct gn_err *err)
{
	int r = 0;

	gn_dispatcher_on(o->dispatcher, GN_MESSAGE_CHECK, on_answer, x);
	gn_dispatcher_send(o->dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_CHECK, request, sizeof(*request));
	for (uint32_t i = 0; i < gn_dispatcher_count(o->dispatcher); i++)
		while (r == 0 && !x->has_answered[i])
			r = gn_keep_waiting(cancel) ? gn_dispatcher_check(o->dispatcher, err) : -EINTR;
	gn_dispatcher_on(o->dispatcher, GN_MESSAGE_CHECK, NULL, NULL);
	return r;
}

int gn_probes_read_addresses(const struct gn_checks_options *o, uint32_t node, struct gn_held_addresses *ret,
			     struct gn_err *err)
{
	if (!o->dispatcher)
		return gn_held_addresses_read(o->topology, o->network, node, ret, err);
	return ask(o, &(struct gn_check_request){ .node = node }, &(struct exchange){ .addresses = ret },
		   o->cancel, err);
}

/* Have the agents call send_local(), and call @while_waiting until all of them have finished. When this
 * function returns, the packets of the pings have reached the coordinator's taps. */
static int remote_pings_send(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t first,
			     uint32_t n, const struct gn_cancel_check *while_waiting, struct gn_err *err)
{
	struct gn_check_request request = { .node = GN_NONE, .first = first, .n = n };
	struct exchange x = { .replies = 0 };

	memcpy(request.pings, pings, n * sizeof(*pings));
	int r = ask(o, &request, &x, while_waiting, err);

	for (uint32_t i = 0; i < n; i++)
		pings[i].got_answer = x.replies >> i & 1;
	for (const gn_time until = gn_now() + TAP_LAG; r == 0 && gn_now() < until;)
		r = gn_keep_waiting(while_waiting) ? 0 : -EINTR;
	/* The answers to an empty request follow the reports that the agents have sent by now. */
	request.n = 0;
	return r < 0 ? r : ask(o, &request, &(struct exchange){ .replies = 0 }, while_waiting, err);
}

/* ---- batches ---- */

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
			      ? remote_pings_send(b->o, b->pings, b->first, b->n, &while_waiting, err)
			      : send_local(b, err);

	gn_tap_read(&b->reader, on_packet, b);
	const bool storm =
		b->broadcasts / b->o->topology->n_links > STORM * (1 + (gn_now() - began) / GN_SEC);

	for (uint32_t i = 0; i < b->n; i++) {
		struct gn_ping *p = &b->pings[i];

		p->inconclusive = storm || b->trails[i].overrun || b->reader.control->missed != missed;
		gn_trail_summarize(&b->trails[i], p);
		free(b->trails[i].hops);
	}
	return r;
}

int gn_probes_ping(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) bool *all = gn_alloc(o->topology->n_links, 1);
	struct batch b = { .o = o };
	struct gn_tap *tap = NULL;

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

int gn_check_request_answer(const struct gn_checks_options *o, struct gn_check_request *request,
			    struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct gn_held_addresses held = { .n = 0 };
	uint32_t replies = 0;
	struct gn_pack p;
	int r = request->n ? send_local(&(struct batch){ .o = o,
							 .pings = request->pings,
							 .first = request->first,
							 .n = request->n },
					err)
			   : 0;

	if (r == 0 && request->node < t->n_nodes && gn_is_local(t, request->node))
		r = gn_held_addresses_read(t, o->network, request->node, &held, err);
	for (uint32_t i = 0; i < request->n; i++)
		replies |= (uint32_t)request->pings[i].got_answer << i;
	gn_pack_init(&p);
	gn_pack_u32(&p, replies);
	for (size_t i = 0; i < held.n; i++)
		gn_pack_bytes(&p, &held.all[i], sizeof(*held.all));
	free(held.all);
	if (r == 0)
		gn_dispatcher_send_pack(o->dispatcher, 0, GN_MESSAGE_CHECK, &p);
	return r;
}
