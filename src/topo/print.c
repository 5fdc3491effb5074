/* SPDX-License-Identifier: MIT */
/* Prints the output of `gossipnet plan`: one element per line, with the element's type as the first word. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "topo/networks/networks.h"
#include "topo/schedule/selectors.h"
#include "topo/warnings/event_origin.h"
#include "topo/check.h"
#include "topo/clients/client.h"
#include "topo/planning.h"
#include "topo/regions/regions.h"
#include "topo/published_ports.h"
#include "topo/lifecycle.h"
#include "config/shape.h"
#include "util/printable.h"
#include "util/ip.h"

/* The members of an ideal network are listed individually only up to this count. */
enum { MEMBERS_PRINTED = 1000 };

static const char *duration_text(gn_dur d, char buf[GN_UNIT_TEXT])
{
	return gn_unit_format(GN_QUANTITY_DURATION, d, buf);
}

/* Print @text, which may have several lines, on the current line. */
static void print_escaped(FILE *f, const char *before, const char *text)
{
	GN_CLEANUP(gn_free_p) char *line = gn_escape(text, "");

	fprintf(f, "%s%s", before, line ? line : "?");
}

/* Print the range of the members' peer counts. */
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

/* Print the seed members, which the other members contact to join. */
static void print_seeds(const struct gn_topology *t, FILE *f)
{
	char text[GN_NODE_NAME_MAX + 1];

	for (uint32_t i = 0; i < t->gossip.n_seeds; i++)
		fprintf(f, "%s%s", i ? " " : ", join ",
			gn_node_name(t, gn_node_of(t, t->gossip.seeds[i]), text));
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
	fprintf(f, ", period %s, clock %s", duration_text(g->period, text), gn_clock_name(g->clock));
	if (g->forget_after)
		fprintf(f, ", forget after %u rounds", g->forget_after);
	if (g->lost_interest_ppm)
		fprintf(f, ", forget with probability %s",
			gn_unit_format(GN_QUANTITY_DECIMAL, g->lost_interest_ppm, text));
	fprintf(f, ", overlay %s", gn_overlay_name(g->overlay));
	if (g->first_peer)
		print_peer_counts(g, f);
	if (g->avoid_last)
		fprintf(f, ", memory");
	if (gn_cluster_of(t).streams)
		fprintf(f, ", streams %s", gn_congestion_control_name(g->congestion_control));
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
	char text[GN_UNIT_TEXT], origin[GN_ORIGIN_TEXT];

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
	fprintf(f, "seed %" PRIu64 ", duration %s%s, log %s\n", t->seed, duration_text(t->duration, text),
		t->until_informed ? ", until informed"
		: t->stays_up	  ? ", until exited"
		: t->until_done	  ? ", until done"
				  : "",
		gn_log_name(t->log));
	print_gossip(t, f);
	gn_origin_text(t, origin);
	fprintf(f, "events %u%s%s\n", t->n_events, *origin ? ", from " : "", origin);
}

static void print_node(const struct gn_topology *t, uint32_t v, FILE *f)
{
	const struct gn_node *n = &t->nodes[v];
	const struct gn_ip ip = gn_ip_from_u32(n->ip, 32);

	fprintf(f, "node %s %s", n->name, gn_kind_name(n->kind));
	if (n->ip)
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

static const char *percent_text(uint32_t ppm, char buf[GN_UNIT_TEXT])
{
	return gn_unit_format(GN_QUANTITY_PERCENT, ppm, buf);
}

static void print_times(const struct gn_shape *s, FILE *f)
{
	char text[GN_UNIT_TEXT];

	if (s->delay)
		fprintf(f, " delay %s", duration_text(s->delay, text));
	if (s->jitter)
		fprintf(f, " jitter %s", duration_text(s->jitter, text));
	if (s->jitter && s->distribution)
		fprintf(f, " distribution %s", s->distribution->name);
	if (s->jitter && s->correlation_ppm)
		fprintf(f, " correlation %s%s", percent_text(s->correlation_ppm, text),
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
	char text[GN_UNIT_TEXT];

	if (s->loss_model != GN_LOSS_RANDOM)
		fprintf(f, " loss %s", two ? "gilbert-elliott" : "states");
	else if (s->loss_ppm)
		fprintf(f, " loss %s", percent_text(s->loss_ppm, text));
	if (s->loss_ppm && s->loss_correlation_ppm)
		fprintf(f, " correlation %s", percent_text(s->loss_correlation_ppm, text));
	for (size_t i = 0; s->loss_model != GN_LOSS_RANDOM && names[i]; i++)
		fprintf(f, " %s %s", names[i], percent_text(s->loss_states[i], text));
	print_mean_loss(s, f);
	if (s->ecn)
		fprintf(f, " ecn");
}

static void print_slot(const struct gn_slot *slot, FILE *f)
{
	char text[GN_UNIT_TEXT];

	if (slot->distribution) {
		fprintf(f, " slot %s", duration_text(slot->mean, text));
		fprintf(f, " jitter %s distribution %s", duration_text(slot->jitter, text),
			slot->distribution->name);
	} else if (slot->max_delay) {
		fprintf(f, " slot %s", duration_text(slot->min_delay, text));
		if (slot->max_delay != slot->min_delay)
			fprintf(f, " to %s", duration_text(slot->max_delay, text));
	}
	if (slot->packets)
		fprintf(f, " packets %u", slot->packets);
	if (slot->bytes)
		fprintf(f, " bytes %u", slot->bytes);
}

static void print_trace(const struct gn_trace *trace, FILE *f)
{
	char text[GN_UNIT_TEXT];

	fprintf(f, " trace %s (mean %.4gmbit, repeats after %s)", trace->name,
		(double)gn_trace_mean_rate(trace) / 1e6, duration_text(gn_trace_period(trace), text));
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
	const struct gn_schema *keys = gn_schema_shape();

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
	char name[GN_NODE_NAME_MAX + 1];

	fputs(gn_node_name(t, range[0], name), f);
	if (range[1] - range[0] > 1)
		fprintf(f, "..%s", gn_node_name(t, range[1] - 1, name));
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
	char text[GN_NODE_NAME_MAX + 1];

	fprintf(f, "network");
	print_shape(&t->network, f);
	if (t->call_loss_ppm)
		fprintf(f, " call_loss %s", gn_unit_format(GN_QUANTITY_PERCENT, t->call_loss_ppm, text));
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
	char text[GN_NODE_NAME_MAX + 1];

	fprintf(f, "member %u %s partners", m, gn_node_name(t, gn_node_of(t, m), text));
	if (!g->first_peer)
		fprintf(f, " all");
	for (uint32_t i = g->first_peer ? g->first_peer[m] : 0; g->first_peer && i < g->first_peer[m + 1];
	     i++)
		fprintf(f, " %s", gn_node_name(t, gn_node_of(t, g->peers[i]), text));
	fprintf(f, "\n");
}

static void print_event(const struct gn_topology *t, uint32_t number, FILE *f)
{
	const struct gn_event_plan *e = &t->events[number];
	char text[GN_UNIT_TEXT], name[GN_NODE_NAME_MAX + 1];

	fprintf(f, "event %u at %s from %s size %u", number + 1, duration_text(e->at, text),
		gn_node_name(t, e->node, name), e->size);
	if (e->scripted)
		fprintf(f, " scripted");
	if (*e->label)
		fprintf(f, " label %s", e->label);
	fprintf(f, "\n");
}

static void print_moment(uint32_t after, gn_time at, FILE *f)
{
	char text[GN_UNIT_TEXT];

	if (at || !after)
		fprintf(f, " at %s", duration_text(at, text));
	if (after)
		fprintf(f, " after command %u", after);
}

static void print_command(const struct gn_topology *t, uint32_t i, FILE *f)
{
	const struct gn_command_plan *c = &t->commands[i];
	char text[GN_UNIT_TEXT];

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
		fprintf(f, " timeout %s", duration_text(c->timeout, text));
	if (c->within)
		fprintf(f, " within %s", duration_text(c->within, text));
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
		print_escaped(f, " chosen at run time: ", a->selection->text);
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
	gn_regions_print_delays(t, f);
	for (uint32_t v = 0; !t->ideal && v < t->n_nodes; v++)
		print_node(t, v, f);
	for (uint32_t l = 0; l < t->n_links; l++)
		if (verbose || !is_plain_attachment(t, l))
			print_link(t, l, f);
	for (uint32_t v = 0; !t->ideal && v < t->n_nodes; v++)
		print_routes(t, v, f);
	if (t->nets)
		gn_nets_print(t, f);
	if (t->ethernet)
		gn_ethernet_print(t, verbose, f);
	if (gn_is_pairwise(t))
		print_ideal(t, f);
	for (uint32_t m = 0; !t->gossip.by_programs && m < t->gossip.n_members &&
			     (!t->ideal || t->gossip.n_members <= MEMBERS_PRINTED);
	     m++)
		print_member(t, m, f);
	for (uint32_t e = 0; e < t->n_events; e++)
		print_event(t, e, f);
	gn_lifecycle_print(t, f);
	gn_clients_print(t, f);
	for (uint32_t i = 0; i < t->n_commands; i++)
		print_command(t, i, f);
	for (uint32_t i = 0; i < t->n_actions; i++)
		print_action(&t->actions[i], f);
	for (uint32_t i = 0; i < t->n_checks; i++)
		print_check(t, i, f);
	gn_published_ports_print(t, t->published, "published ", f);
	print_capture(t, f);
}
