/* SPDX-License-Identifier: MIT */
/* Prints a planned topology for `gossipnet plan`: one element per line, with the element's type as the first
 * word. The lines for regions and published ports can also be printed on their own. */
#include <inttypes.h>
#include <string.h>

#include "config/network_keys.h"
#include "config/program_keys.h"
#include "topo/check.h"
#include "topo/client.h"
#include "topo/load/load.h"
#include "topo/hosts.h"
#include "topo/networks.h"
#include "topo/plan/planning.h"
#include "topo/published_ports.h"
#include "topo/load/warnings.h"
#include "topo/schedule/selectors.h"
#include "topo/trigger.h"
#include "util/ip.h"
#include "util/printable.h"

/* The members of an ideal network are listed individually only up to this count. */
enum { MEMBERS_PRINTED = 1000 };

/* Print @text, which may have several lines, on the current line. */
static void print_escaped(FILE *f, const char *before, const char *text)
{
	GN_CLEANUP(gn_free_p) char *line = gn_escape(text, "");

	fprintf(f, "%s%s", before, line);
}

static void print_peer_counts(const struct gn_gossip *g, FILE *f)
{
	uint32_t min = UINT32_MAX, max = 0;

	for (uint32_t m = 0; m < g->n_members; m++) {
		uint32_t n = g->first_peer[m + 1] - g->first_peer[m];

		min = GN_MIN(min, n);
		max = GN_MAX(max, n);
	}
	if (min == max)
		fprintf(f, ", partners %u", min);
	else
		fprintf(f, ", partners %u to %u", min, max);
	if (g->counted)
		fprintf(f, ", counted %u", g->n_counted);
}

static void print_seeds(const struct gn_topology *t, FILE *f)
{
	for (uint32_t i = 0; i < t->gossip.n_seeds; i++)
		fprintf(f, "%s%s", i ? " " : ", join ", GN_NODE_NAME(t, gn_node_of(t, t->gossip.seeds[i])));
}

/* Print the defaults that affect the result although the file does not mention them. */
static void print_defaults(const struct gn_gossip *g, FILE *f)
{
	const char *before = "defaults ";

	for (uint32_t i = 0; i < g->n_configured; i++) {
		if (g->configured[i].written)
			continue;
		fprintf(f, "%s%s %s", before, g->configured[i].key, g->configured[i].value);
		before = ", ";
	}
	if (*before == ',')
		fputc('\n', f);
}

static void print_gossip(const struct gn_topology *t, FILE *f)
{
	const struct gn_gossip *g = &t->gossip;
	char text[GN_PARAMETER_TEXT];

	if (g->n_runners > g->n_members || g->by_programs)
		fprintf(f, "programs %u, informed %u\n", g->n_runners - (g->by_programs ? 0 : g->n_members),
			g->by_programs ? g->n_members : 0);
	if (g->protocol == &gn_programs_protocol)
		return;
	fprintf(f, "gossip %s: members %u", g->protocol->name, g->n_members);
	if (g->protocol->fans_out)
		fprintf(f, ", fanout %u", g->fanout);
	fprintf(f, ", period %s, clock %s", GN_AS_DURATION(g->period), gn_clock_names[g->clock]);
	if (g->forget_after)
		fprintf(f, ", forget after %u rounds", g->forget_after);
	if (g->lost_interest_ppm)
		fprintf(f, ", forget with probability %s", GN_AS_DECIMAL(g->lost_interest_ppm));
	fprintf(f, ", overlay %s", gn_overlay_names[g->overlay]);
	if (g->first_peer)
		print_peer_counts(g, f);
	if (g->avoid_last)
		fprintf(f, ", memory");
	if (gn_cluster_of(t).streams)
		fprintf(f, ", streams %s", gn_congestion_control_names[g->congestion_control]);
	if (g->shares_processes)
		fprintf(f, ", shared processes");
	print_seeds(t, f);
	fprintf(f, "\n");
	for (uint32_t i = 0; i < g->protocol->n_parameters; i++) {
		const struct gn_parameter *k = &g->protocol->parameters[i];

		fprintf(f, "parameter %s %s\n", k->name, gn_parameter_text(k, g->parameters[i], text));
	}
	print_defaults(g, f);
}

static void print_header(const struct gn_topology *t, FILE *f)
{
	uint32_t kinds[GN_N_KINDS] = { 0 }, routes = t->n_routes;
	char origin[GN_ORIGIN_TEXT];

	for (uint32_t i = 0; i < t->n_groups; i++)
		kinds[t->groups[i].kind] += t->groups[i].count;
	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		routes += t->ethernet->setups[v].n_routes;
	fprintf(f, "topology %s\n", t->name);
	fprintf(f, "nodes %u", t->n_nodes);
	for (enum gn_kind k = 0; k < GN_N_KINDS; k++)
		if (k != GN_HUB || kinds[k])
			fprintf(f, "%s %s %u", k ? "," : ":", gn_kind_plural(k), kinds[k]);
	fputc('\n', f);
	fprintf(f, "links %u, lans %u, routes %u\n", t->n_links, t->n_lans, routes);
	fprintf(f, "seed %" PRIu64 ", duration %s%s, log %s\n", t->seed, GN_AS_DURATION(t->duration),
		t->until_informed ? ", until informed"
		: t->stays_up	  ? ", until exited"
		: t->until_done	  ? ", until done"
				  : "",
		gn_log_names[t->log]);
	print_gossip(t, f);
	gn_origin_text(t, origin);
	fprintf(f, "events %u%s%s\n", t->n_events, *origin ? ", from " : "", origin);
}

static void print_node(const struct gn_topology *t, uint32_t v, FILE *f)
{
	const struct gn_node *n = &t->nodes[v];
	const struct gn_ip ip = gn_ip_from_u32(n->ip, 32);

	fprintf(f, "node %s %s", n->name, gn_kind_name(n->kind));
	if (n->sidecar_of)
		fprintf(f, " sidecar of %s", t->nodes[gn_network_owner(t, v)].name);
	else if (n->ip)
		fprintf(f, " %s", GN_IP(&ip));
	if (gn_bridges(n->kind))
		fprintf(f, " lan %u", n->lan);
	if (n->class_name)
		fprintf(f, " class %s", n->class_name);
	if (n->region && n->region->router != v)
		fprintf(f, " region %s", n->region->name);
	if (n->shared)
		fprintf(f, " shared");
	if (gn_bridges(n->kind) && n->uplink == GN_NONE && !t->ethernet)
		fprintf(f, " root");
	else if (n->uplink != GN_NONE)
		fprintf(f, " uplink %u", n->uplink);
	fprintf(f, " ports %u", n->n_ports);
	for (const struct gn_sysctl *s = n->sysctls; s && s->name; s++)
		fprintf(f, " sysctl %s=\"%s\"", s->name, s->value);
	if (n->program)
		print_escaped(f, " runs ", n->program->command_text);
	fputc('\n', f);
}

static void print_end(const struct gn_topology *t, uint32_t link, int end, FILE *f)
{
	char name[GN_INTERFACE_NAME_MAX + 1];

	fprintf(f, " %s:%s", t->nodes[t->links[link].node[end]].name, gn_port_name(t, link, end, name));
}

static void print_times(const struct gn_shape *s, FILE *f)
{
	if (s->delay)
		fprintf(f, " delay %s", GN_AS_DURATION(s->delay));
	if (s->jitter)
		fprintf(f, " jitter %s", GN_AS_DURATION(s->jitter));
	if (s->jitter && s->distribution)
		fprintf(f, " distribution %s", s->distribution->name);
	if (s->jitter && s->correlation_ppm)
		fprintf(f, " correlation %s%s", GN_AS_PERCENT(s->correlation_ppm),
			gn_shape_is_correlated(s) ? "" : " (no effect)");
	if (s->keep_order)
		fprintf(f, " order kept");
	else if (s->jitter && !gn_shape_has_bottleneck(s))
		fprintf(f, " (may reorder)");
}

/* Print netem's long-run loss rate if it can differ from the configured value. */
static void print_mean_loss(const struct gn_shape *s, FILE *f)
{
	if (s->loss_model != GN_LOSS_RANDOM || s->loss_correlation_ppm)
		fprintf(f, " (%.4g%% in the long run)", 100 * gn_shape_mean_loss(s));
}

static void print_loss(const struct gn_shape *s, FILE *f)
{
	static const char *const gilbert_elliott[] = { "p", "r", "loss_in_bad", "loss_in_good", NULL };
	static const char *const states[] = { "p13", "p31", "p32", "p23", "p14", NULL };
	const bool two = s->loss_model == GN_LOSS_GILBERT_ELLIOTT;
	const char *const *names = two ? gilbert_elliott : states;

	if (s->loss_model != GN_LOSS_RANDOM)
		fprintf(f, " loss %s", two ? "gilbert-elliott" : "states");
	else if (s->loss_ppm)
		fprintf(f, " loss %s", GN_AS_PERCENT(s->loss_ppm));
	if (s->loss_ppm && s->loss_correlation_ppm)
		fprintf(f, " correlation %s", GN_AS_PERCENT(s->loss_correlation_ppm));
	for (size_t i = 0; s->loss_model != GN_LOSS_RANDOM && names[i]; i++)
		fprintf(f, " %s %s", names[i], GN_AS_PERCENT(s->loss_states[i]));
	print_mean_loss(s, f);
	if (s->ecn)
		fprintf(f, " ecn");
}

static void print_slot(const struct gn_slot *slot, FILE *f)
{
	if (slot->distribution) {
		fprintf(f, " slot %s jitter %s distribution %s", GN_AS_DURATION(slot->mean),
			GN_AS_DURATION(slot->jitter), slot->distribution->name);
	} else if (slot->max_delay) {
		fprintf(f, " slot %s", GN_AS_DURATION(slot->min_delay));
		if (slot->max_delay != slot->min_delay)
			fprintf(f, " to %s", GN_AS_DURATION(slot->max_delay));
	}
	if (slot->packets)
		fprintf(f, " packets %u", slot->packets);
	if (slot->bytes)
		fprintf(f, " bytes %u", slot->bytes);
}

static void print_trace(const struct gn_trace *trace, FILE *f)
{
	fprintf(f, " trace %s (mean %.4gmbit, repeats after %s)", trace->name,
		(double)gn_trace_mean_rate(trace) / 1e6, GN_AS_DURATION(gn_trace_period(trace)));
}

/* Print a key with its sub-keys, such as " duplicate 1% correlation 25%". Omit default values. */
static void print_key(const struct gn_key *k, const struct gn_shape *s, FILE *f)
{
	const uint64_t number = gn_shape_number(s, k);
	char buf[GN_UNIT_TEXT];
	const char *text = gn_key_text(k, number, buf);

	if (!number || (k->value && !strcmp(text, k->value)))
		return;
	fprintf(f, " %s %s", k->name, text);
	for (size_t i = 1; k->inner && i < k->inner->n; i++) /* keys[0] is the value printed above */
		print_key(&k->inner->keys[i], s, f);
}

/* Print the settings that have a special format, and every other shaping key in the generic format. */
static void print_shape(const struct gn_shape *s, FILE *f)
{
	const uint32_t special = GN_SHAPE_DELAY | GN_SHAPE_JITTER | GN_SHAPE_DISTRIBUTION |
				 GN_SHAPE_CORRELATION | GN_SHAPE_ORDER | GN_SHAPE_LOSS | GN_SHAPE_ECN |
				 GN_SHAPE_SLOT | GN_SHAPE_LIMIT | GN_SHAPE_TRACE;
	const struct gn_schema *keys = &gn_shape_schema;

	print_times(s, f);
	print_loss(s, f);
	if (s->trace)
		print_trace(s->trace, f);
	for (size_t i = 0; i < keys->n; i++) {
		if (!(keys->keys[i].field & special))
			print_key(&keys->keys[i], s, f);
	}
	print_slot(&s->slot, f);
}

/* Print one line per link direction. */
static void print_link(const struct gn_topology *t, uint32_t number, FILE *f)
{
	const struct gn_link *l = &t->links[number];

	for (int d = 0; d < 2; d++) {
		fprintf(f, "link %u", number);
		print_end(t, number, d, f);
		fprintf(f, " ->");
		print_end(t, number, !d, f);
		if (l->blocked)
			fprintf(f, " blocked");
		print_shape(&l->shape[d], f);
		if (gn_shape_is_set(&l->shape[d]))
			fprintf(f, " limit %u\n", l->shape[d].limit);
		else
			fprintf(f, " unshaped\n");
	}
}

static void print_routes(const struct gn_topology *t, uint32_t v, FILE *f)
{
	const struct gn_node *n = &t->nodes[v];

	for (uint32_t i = 0; i < n->n_routes; i++) {
		const struct gn_route *r = &t->routes[n->first_route + i];
		const struct gn_ip to = gn_ip_from_u32(r->prefix, r->bits);

		fprintf(f, "route %s %s eth%u", n->name, GN_PREFIX(&to), r->port);
		if (r->via == GN_NONE)
			fprintf(f, " on its LAN\n");
		else
			fprintf(f, " via %s\n", t->nodes[r->via].name);
	}
}

static void print_range(const struct gn_topology *t, const uint32_t range[2], FILE *f)
{
	fputs(GN_NODE_NAME(t, range[0]), f);
	if (range[1] - range[0] > 1)
		fprintf(f, "..%s", GN_NODE_NAME(t, range[1] - 1));
}

/* Print the paths that differ from the default. */
static void print_matrix(const struct gn_topology *t, FILE *f)
{
	const struct gn_matrix *m = t->matrix;

	for (uint32_t i = 0; i < m->n_ranges * m->n_ranges; i++) {
		const uint32_t *from = &m->ranges[i / m->n_ranges], *to = &m->ranges[i % m->n_ranges];
		const struct gn_shape s = gn_pair_shape_at(t, gn_pair_index(t, from[0], to[1] - 1));

		if (from[0] == to[1] - 1 || gn_shape_equal(&s, &t->network, GN_PAIR_FIELDS))
			continue;
		fputs("path ", f);
		print_range(t, from, f);
		fputs(" -> ", f);
		print_range(t, to, f);
		print_shape(&s, f);
		fputs(gn_shape_is_set(&s) ? "\n" : " ideal\n", f);
	}
}

/* Print the paths of an ideal network, and its hosts if they have no addresses or ports. */
static void print_ideal(const struct gn_topology *t, FILE *f)
{
	fprintf(f, "network");
	print_shape(&t->network, f);
	if (t->call_loss_ppm)
		fprintf(f, " call_loss %s", GN_AS_PERCENT(t->call_loss_ppm));
	if (!gn_shape_is_set(&t->network) && !t->call_loss_ppm)
		fprintf(f, " ideal");
	fprintf(f, "\n");
	if (t->matrix)
		print_matrix(t, f);
	for (uint32_t i = 0; t->ideal && i < t->n_groups; i++) {
		const struct gn_group *g = &t->groups[i];

		if (g->single)
			fprintf(f, "node %s host\n", g->name);
		else
			fprintf(f, "nodes %s%d to %s%u host\n", g->name, !g->from_zero, g->name,
				g->count - g->from_zero);
	}
}

static void print_member(const struct gn_topology *t, uint32_t m, FILE *f)
{
	const struct gn_gossip *g = &t->gossip;

	fprintf(f, "member %u %s partners", m, GN_NODE_NAME(t, gn_node_of(t, m)));
	if (!g->first_peer)
		fprintf(f, " all");
	for (uint32_t i = g->first_peer ? g->first_peer[m] : 0; g->first_peer && i < g->first_peer[m + 1];
	     i++)
		fprintf(f, " %s", GN_NODE_NAME(t, gn_node_of(t, g->peers[i])));
	fprintf(f, "\n");
}

static void print_event(const struct gn_topology *t, uint32_t number, FILE *f)
{
	const struct gn_event_plan *e = &t->events[number];

	fprintf(f, "event %u at %s from %s size %u", number + 1, GN_AS_DURATION(e->at),
		GN_NODE_NAME(t, e->node), e->size);
	if (e->scripted)
		fprintf(f, " scripted");
	if (*e->label)
		fprintf(f, " label %s", e->label);
	fprintf(f, "\n");
}

static void print_moment(uint32_t after, gn_time at, FILE *f)
{
	if (at || !after)
		fprintf(f, " at %s", GN_AS_DURATION(at));
	if (after)
		fprintf(f, " after command %u", after);
}

static void print_command(const struct gn_topology *t, uint32_t i, FILE *f)
{
	const struct gn_command_plan *c = &t->commands[i];

	fprintf(f, "command %u", i + 1);
	print_moment(c->after, c->at, f);
	fprintf(f, " in %s", c->selection ? "" : c->target);
	for (uint32_t k = 0; c->selection && k < c->selection->n; k++)
		print_escaped(f, k ? ", " : "", c->selection->selectors[k].text);
	fputs(c->background ? " background" : "", f);
	if (c->ready.port)
		fprintf(f, " ready port %u", c->ready.port);
	if (c->ready.output)
		fprintf(f, " ready output %s", c->ready.output);
	if (c->timeout)
		fprintf(f, " timeout %s", GN_AS_DURATION(c->timeout));
	if (c->within)
		fprintf(f, " within %s", GN_AS_DURATION(c->within));
	print_escaped(f, " expect ", c->expectation);
	print_escaped(f, ": ", c->command_text);
	fputc('\n', f);
}

static void print_action(const struct gn_action *a, FILE *f)
{
	if (a->selection && !a->chooses)
		return;
	fprintf(f, "action");
	print_moment(a->after, a->at, f);
	if (a->selection) {
		if (a->selection->trigger)
			print_escaped(f, " when ", a->selection->trigger->text);
		print_escaped(f, a->selection->n ? " chosen at run time: " : ": ", a->selection->text);
		fputc('\n', f);
		return;
	}
	fprintf(f, " %s", gn_action_name(a->what));
	if (*a->target)
		fprintf(f, " %s", a->target);
	if (a->n_targets > 1)
		fprintf(f, " (%u)", a->n_targets);
	if (*a->detail)
		fprintf(f, ": %s", a->detail);
	fprintf(f, "\n");
}

static void print_capture(const struct gn_topology *t, FILE *f)
{
	const struct gn_capture_plan *c = t->capture;
	uint32_t links = 0;

	for (uint32_t l = 0; c && l < t->n_links; l++)
		links += c->links[l];
	if (!c)
		return;
	fprintf(f, "capture links %u, packets %" PRIu64 ", bytes %u", links, c->packets, c->bytes);
	if (c->filter)
		print_escaped(f, ", filter ", c->filter);
	fputc('\n', f);
}

static void print_check(const struct gn_topology *t, uint32_t i, FILE *f)
{
	char title[1024];

	snprintf(title, sizeof(title), "%s", t->checks[i].title);
	gn_make_printable(title);
	fprintf(f, "check %u points %g: %s\n", i + 1, t->checks[i].points, title);
}

static void print_text(FILE *f, const char *label, const char *text)
{
	GN_CLEANUP(gn_free_p) char *line = text ? gn_escape(text, "\"") : NULL;

	if (text)
		fprintf(f, " %s \"%s\"", label, line);
}

static void print_duration(FILE *f, const char *label, gn_dur d)
{
	if (d && d != GN_NEVER)
		fprintf(f, " %s %s", label, GN_AS_DURATION(d));
}

static void print_nodes(const struct gn_topology *t, const char *label, const uint32_t *nodes, uint32_t n,
			FILE *f)
{
	for (uint32_t i = 0; i < n; i++)
		fprintf(f, "%s%s", i ? "," : label, t->nodes[nodes[i]].name);
}

static void print_exchange(const struct gn_exchange_plan *x, FILE *f)
{
	print_text(f, gn_client_kinds[x->kind].name, x->text);
	if (x->database)
		fprintf(f, " at %s:%u connections %u", x->host, x->database->port, x->database->connections);
	print_text(f, "isolation", x->isolation);
	print_text(f, "method", x->method);
	for (gn_strv header = x->headers; *header; header++)
		print_text(f, "header", *header);
	print_text(f, x->kind == GN_EXCHANGE_HTTP ? "body" : "send", x->send);
	for (const uint16_t *status = x->statuses; status && *status; status++)
		fprintf(f, "%s%u", status == x->statuses ? " status " : ",", *status);
	print_text(f, "end", x->resp ? GN_END_RESP : x->end);
	print_text(f, "expect", x->expect);
}

static void print_reply_test(FILE *f, const char *label, struct gn_reply_test test)
{
	print_text(f, label, test.pattern);
	if (test.status)
		fprintf(f, " %s %u", label, test.status);
}

static void print_workload(const struct gn_topology *t, const struct gn_client_plan *c, FILE *f)
{
	const struct gn_workload_plan *w = &c->workload;

	fprintf(f, " %s history %s keys %u", w->model->name, w->history, w->keys);
	for (enum gn_op_function i = 0; i < GN_WORKLOAD_FUNCTIONS; i++) {
		const struct gn_operation_plan *op = &w->operations[i];

		if (!op->weight)
			continue;
		fprintf(f, "\n%s %s weight %u:", gn_op_function_name(i), c->name, op->weight);
		print_exchange(&op->exchange, f);
		print_reply_test(f, "failed", op->failed);
		print_reply_test(f, "rejected", op->rejected);
		print_text(f, "json", op->pointer);
		print_text(f, "pattern", op->pattern);
		fputs(op->base64 ? " decode base64" : "", f);
	}
	if (!w->n_replicas)
		return;
	fprintf(f, "\nfinal %s in %s", c->name, t->nodes[*c->nodes].name);
	print_nodes(t, " reads ", w->replicas, *w->replicas == GN_NONE ? 0 : w->n_replicas, f);
	print_duration(f, "timeout", w->final_timeout);
}

static void print_clients(const struct gn_topology *t, FILE *f)
{
	for (uint32_t i = 0; i < t->n_clients; i++) {
		const struct gn_client_plan *c = &t->clients[i];

		fprintf(f, "client %s", c->name);
		print_nodes(t, " in ", c->nodes, c->n_nodes, f);
		print_nodes(t, " to ", c->targets, c->n_targets, f);
		fputs(c->spread ? " spread" : c->nearest ? " nearest" : "", f);
		fputs(c->exchange.kind && gn_client_is_audited(t, c) ? " audit" : "", f);
		print_text(f, "state", c->state);
		print_duration(f, "every", c->interval);
		print_duration(f, "timeout", c->timeout);
		print_duration(f, "start", c->start);
		print_duration(f, "until", c->until);
		print_duration(f, "stall", c->stall);
		fputs(c->exchange.kind ? ":" : ": api", f);
		if (c->workload.model)
			print_workload(t, c, f);
		else
			print_exchange(&c->exchange, f);
		if (c->verify.exchange.kind) {
			fprintf(f, "\nverify %s %s", c->name,
				c->verify.per_value ? "each value" : "all values");
			print_duration(f, "timeout", c->verify.timeout);
			fputc(':', f);
			print_exchange(&c->verify.exchange, f);
			print_text(f, "found", c->verify.found);
		}
		fputc('\n', f);
	}
}

static void print_dependencies(const struct gn_topology *t, FILE *f)
{
	for (const struct gn_group *g = t->groups; g < t->groups + t->n_groups; g++) {
		const struct gn_program *program = gn_group_program(t, g);

		for (uint32_t i = 0; program && i < program->n_dependencies; i++) {
			const struct gn_dependency *d = &program->dependencies[i];

			fprintf(f, "dependency %s on %s: %s%s\n", g->name, d->name,
				gn_dependency_schema.keys->choices[d->condition],
				d->required ? "" : ", not required");
		}
	}
}

static void print_ips(const char *before, const struct gn_ip ips[2], bool prefixes, FILE *f)
{
	fputs(before, f);
	for (int v6 = 0; v6 < 2 && ips[v6].family; v6++)
		fprintf(f, " %s", prefixes ? GN_PREFIX(&ips[v6]) : GN_IP(&ips[v6]));
}

static void print_networks(const struct gn_topology *t, FILE *f)
{
	const struct gn_nets *nets = t->nets;

	for (const struct gn_net *net = nets->all; net < nets->all + nets->n; net++) {
		fprintf(f, "network %s", net->name);
		print_ips("", net->subnet, true, f);
		print_ips(" gateway", net->gateway, false, f);
		fputs(net->internal ? " internal\n" : "\n", f);
	}
	for (uint32_t k = 0; k < nets->n_ports; k++) {
		const struct gn_net_port *port = &nets->ports[k];

		fprintf(f, "attach %s eth%u to %s", t->nodes[port->node].name,
			k - nets->first_port[port->node], nets->all[port->net].name);
		print_ips("", port->ip, false, f);
		for (uint32_t a = 0; a < port->n_aliases; a++)
			fprintf(f, "%s %s", a ? "" : " aliases", port->aliases[a]);
		fputc('\n', f);
	}
}

static bool continues(const struct gn_published_port *a, const struct gn_published_port *b)
{
	return a->node == b->node && a->udp == b->udp && !gn_ip_compare(&a->address, &b->address) &&
	       a->port + 1 == b->port && a->host_port + (a->host_port != 0) == b->host_port;
}

static void print_port_range(unsigned first, unsigned last, FILE *f)
{
	if (first)
		fprintf(f, ":%u", first);
	else
		fputs(":any", f);
	if (last != first)
		fprintf(f, "-%u", last);
}

void gn_published_ports_print(const struct gn_topology *t, const struct gn_published_ports *ports,
			      const char *prefix, FILE *f)
{
	for (uint32_t i = 0; ports && i < ports->n; i++) {
		const struct gn_published_port *first = &ports->all[i];
		const struct gn_ip *ip = &first->address;

		while (i + 1 < ports->n && continues(&ports->all[i], &ports->all[i + 1]))
			i++;
		fprintf(f, "%s%s", prefix,
			ip->family == AF_INET6 ? "[::1]"
			: ip->family	       ? GN_IP(ip)
					       : "127.0.0.1");
		print_port_range(first->host_port, ports->all[i].host_port, f);
		fprintf(f, " -> %s", GN_NODE_NAME(t, first->node));
		print_port_range(first->port, ports->all[i].port, f);
		fputs(first->udp ? "/udp" : "/tcp", f);
		if (first->from != first->node)
			fprintf(f, " from %s", GN_NODE_NAME(t, first->from));
		fputc('\n', f);
	}
}

/* ---- regions: where the hosts were placed, and the delays between the regions ---- */

enum { HOSTS_PRINTED = 20, CELL_WIDTH = 9 };

void gn_regions_print_placement(const struct gn_topology *t, FILE *f)
{
	for (uint32_t i = 0; t->regions && i < t->regions->n; i++) {
		const struct gn_region *r = &t->regions->all[i];
		uint32_t hosts = 0;

		fprintf(f, "region %s:", r->name);
		for (const uint32_t *v = r->nodes; v < r->nodes + r->n_nodes; v++)
			if (gn_is_end_host(t->nodes[*v].kind) && hosts++ < HOSTS_PRINTED)
				fprintf(f, " %s", t->nodes[*v].name);
		if (hosts > HOSTS_PRINTED)
			fprintf(f, " and %u more", hosts - HOSTS_PRINTED);
		fputs(hosts ? "\n" : " no hosts\n", f);
	}
}

static int column_width(const struct gn_region *r)
{
	return GN_MAX((int)strlen(r->name), CELL_WIDTH);
}

static void print_cell(const struct gn_topology *t, uint32_t a, uint32_t b, FILE *f)
{
	const struct gn_region *from = &t->regions->all[a], *to = &t->regions->all[b];
	const struct gn_region_path *path = &t->regions->paths[a * t->regions->n + b];
	gn_dur delay = from->access.delay + to->access.delay;
	char cell[32];

	if (a != b)
		delay += t->links[path->link].shape[t->links[path->link].node[0] != from->router].delay;
	snprintf(cell, sizeof(cell), "%s%.10gms", path->estimated ? "~" : "", (double)delay / GN_MSEC);
	fprintf(f, " %*s", column_width(to), cell);
}

/* Print the matrix of the one-way delays between the regions' hosts. */
static void print_delays(const struct gn_topology *t, FILE *f)
{
	static const char corner[] = "one way to";
	const uint32_t n = t->regions ? t->regions->n : 0;
	int width = sizeof(corner) - 1;
	bool estimates = false;

	if (!n)
		return;
	for (uint32_t a = 0; a < n; a++)
		width = GN_MAX(width, (int)strlen(t->regions->all[a].name));
	fprintf(f, "delays %-*s", width, corner);
	for (uint32_t b = 0; b < n; b++)
		fprintf(f, " %*s", column_width(&t->regions->all[b]), t->regions->all[b].name);
	for (uint32_t a = 0; a < n; a++) {
		fprintf(f, "\ndelays %-*s", width, t->regions->all[a].name);
		for (uint32_t b = 0; b < n; b++) {
			print_cell(t, a, b, f);
			estimates |= t->regions->paths[a * n + b].estimated;
		}
	}
	fputs(estimates
		      ? "\ndelays marked ~ are estimates from the distance; \"regions.matrix\" sets measured ones\n"
		      : "\n",
	      f);
}

/* ---- Ethernet networks ---- */

static void print_port(const struct gn_service_port *p, FILE *f)
{
	fprintf(f, " %u%s", p->number, !p->udp ? "/tcp" : !p->tcp ? "/udp" : "");
}

static void print_ip(const char *word, const struct gn_ip *ip, FILE *f)
{
	if (ip->family)
		fprintf(f, " %s %s", word, GN_IP(ip));
}

static void print_device(const struct gn_interface *i, FILE *f)
{
	if (i->type != GN_INTERFACE_PORT)
		fprintf(f, " %s", gn_interface_type_name(i->type));
	if (i->type == GN_INTERFACE_VLAN || i->type == GN_INTERFACE_VXLAN)
		fprintf(f, " %u", i->vlan ? i->vlan : i->vni);
	if (i->parent)
		fprintf(f, " on %s", i->parent->name);
	print_ip("local", &i->local, f);
	for (uint32_t k = 0; k < i->n_remotes; k++)
		print_ip("remote", &i->remotes[k], f);
	if (i->bridge)
		fprintf(f, " in %s", i->bridge->name);
}

static void print_interface(const char *node, const struct gn_interface *i, FILE *f)
{
	char mac[GN_MAC_TEXT];

	fprintf(f, "interface %s %s", node, i->name);
	for (uint32_t k = 0; k < i->n_ips; k++)
		fprintf(f, " %s", GN_PREFIX(&i->ips[k]));
	fputs(i->dhcp_client ? " dhcp" : "", f);
	print_device(i, f);
	if (gn_carries_frames(i))
		fprintf(f, " mac %s", gn_mac_text(i->mac, mac));
	if (i->mtu && i->mtu != 1500)
		fprintf(f, " mtu %u", i->mtu);
	fprintf(f, " segment %u%s%s\n", i->segment, i->masquerade ? " masquerade" : "",
		i->proxy_arp ? " proxy_arp" : "");
	if (i->nat)
		fprintf(f, "nat %s %s mapping %s filtering %s timeout %gs%s\n", node, i->name,
			gn_nat_behaviors[i->nat->mapping], gn_nat_behaviors[i->nat->filtering],
			(double)i->nat->timeout / GN_SEC, i->nat->hairpin ? " hairpin" : "");
	for (uint32_t k = 0; k < i->n_forwards; k++) {
		fprintf(f, "forward %s %s", node, i->name);
		print_port(&i->forwards[k].port, f);
		fprintf(f, " to %s:%u\n", GN_IP(&i->forwards[k].to), i->forwards[k].to_port);
	}
	if (!i->dhcp)
		return;
	fprintf(f, "dhcp %s %s %s to %s", node, i->name, GN_PREFIX(&i->dhcp->first), GN_IP(&i->dhcp->last));
	print_ip("gateway", &i->dhcp->gateway, f);
	print_ip("dns", &i->dhcp->dns, f);
	fputc('\n', f);
}

static void print_host(const char *node, const struct gn_setup *s, bool verbose, FILE *f)
{
	const struct gn_ip embedded = gn_ip_from_u32(GN_EMBEDDED_DNS, 32);
	char mac[GN_MAC_TEXT];

	for (uint32_t k = 0; k < s->n_interfaces; k++)
		if (verbose || !s->interfaces[k].on_network)
			print_interface(node, &s->interfaces[k], f);
	for (const struct gn_ip_route *r = s->routes; r < s->routes + s->n_routes; r++) {
		if (!verbose && r->for_network)
			continue;
		fprintf(f, "route %s %s %s", node, GN_PREFIX(&r->to),
			r->unreachable ? "unreachable" : r->interface->name);
		print_ip("via", &r->via, f);
		if (r->table)
			fprintf(f, " from %s table %u", GN_PREFIX(gn_route_from(s, r)), r->table);
		if (r->src)
			print_ip("src", r->src, f);
		if (r->metric)
			fprintf(f, " metric %u", r->metric);
		fputs(r->written ? " as written\n" : "\n", f);
	}
	for (const struct gn_neighbor *n = s->neighbors; n < s->neighbors + s->n_neighbors; n++)
		if (verbose || !n->interface->on_network)
			fprintf(f, "arp %s %s %s\n", node, GN_IP(&n->ip), gn_mac_text(n->mac, mac));
	for (uint32_t k = 0; k < s->n_drops; k++) {
		fprintf(f, "drop %s", node);
		print_port(&s->drops[k], f);
		fputc('\n', f);
	}
	if (s->dns)
		fprintf(f, "dns %s\n", node);
	if (s->nameserver.family && (verbose || gn_ip_compare(&s->nameserver, &embedded)))
		fprintf(f, "nameserver %s %s\n", node, GN_IP(&s->nameserver));
}

static void print_switch(const char *node, const struct gn_setup *s, FILE *f)
{
	if (s->stp)
		fprintf(f, "%s %s priority %u\n", s->stp == GN_STP_RAPID ? "rstp" : "stp", node, s->priority);
	for (const struct gn_interface *i = s->interfaces; s->vlans && i < s->interfaces + s->n_interfaces;
	     i++) {
		fprintf(f, "vlan %s %s", node, i->name);
		if (i->vlan)
			fprintf(f, " %u", i->vlan);
		for (uint32_t k = 0; k < i->n_trunk; k++)
			fprintf(f, "%s %u", k ? "" : " trunk", i->trunk[k]);
		fputc('\n', f);
	}
}

static void print_ethernet(const struct gn_topology *t, bool verbose, FILE *f)
{
	verbose |= !t->nets;
	fprintf(f, "routing %s\n",
		gn_key_find(&gn_topology_schema, "routing")->choices[t->ethernet->routing]);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_node *n = &t->nodes[v];

		if (gn_bridges(n->kind))
			print_switch(n->name, &t->ethernet->setups[v], f);
		else if (verbose || !n->region || n->region->router != v)
			print_host(n->name, &t->ethernet->setups[v], verbose, f);
	}
}

/* ---- the whole plan ---- */

/* The line "attach" says everything about such a link. */
static bool is_plain_attachment(const struct gn_topology *t, uint32_t link)
{
	const struct gn_shape *shape = t->links[link].shape;

	return gn_nets_has_link(t->nets, link) && !gn_shape_is_set(&shape[0]) && !gn_shape_is_set(&shape[1]);
}

void gn_topology_print(const struct gn_topology *t, bool verbose, FILE *f)
{
	print_header(t, f);
	if (!t->ideal)
		fprintf(f, "lan %s: %s\n", t->ethernet ? "ethernet" : "direct", t->lan_reason);
	gn_regions_print_placement(t, f);
	print_delays(t, f);
	for (uint32_t v = 0; !t->ideal && v < t->n_nodes; v++)
		print_node(t, v, f);
	for (uint32_t l = 0; l < t->n_links; l++)
		if (verbose || !is_plain_attachment(t, l))
			print_link(t, l, f);
	for (uint32_t v = 0; !t->ideal && v < t->n_nodes; v++)
		print_routes(t, v, f);
	if (t->nets)
		print_networks(t, f);
	if (t->ethernet)
		print_ethernet(t, verbose, f);
	if (gn_is_pairwise(t))
		print_ideal(t, f);
	for (uint32_t m = 0; !t->gossip.by_programs && m < t->gossip.n_members &&
			     (!t->ideal || t->gossip.n_members <= MEMBERS_PRINTED);
	     m++)
		print_member(t, m, f);
	for (uint32_t e = 0; e < t->n_events; e++)
		print_event(t, e, f);
	print_dependencies(t, f);
	print_clients(t, f);
	for (uint32_t i = 0; i < t->n_commands; i++)
		print_command(t, i, f);
	for (uint32_t i = 0; i < t->n_actions; i++)
		print_action(&t->actions[i], f);
	for (uint32_t i = 0; i < t->n_checks; i++)
		print_check(t, i, f);
	gn_published_ports_print(t, t->published, "published ", f);
	print_capture(t, f);
}
