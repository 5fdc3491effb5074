/* SPDX-License-Identifier: MIT */
/* Plans `capture:`: selects the links to capture, and resolves node names in the packet filter. */
#include <ctype.h>
#include <string.h>

#include "topo/evaluation/capture.h"
#include "topo/evaluation/evaluation.h"
#include "topo/networks.h"
#include "topo/new_addresses.h"
#include "topo/packet_filter.h"

/* ---- links ---- */

static void select_by_nodes(struct gn_planning *p, const struct gn_field *nodes, bool *links)
{
	const struct gn_field *written = nodes->items;
	struct gn_name name;

	for (uint32_t i = 0; i < nodes->n; i++) {
		if (!gn_planning_resolve_ends(p, &written[i], &name))
			continue;
		for (uint32_t l = 0; l < p->t.n_links; l++)
			links[l] |= gn_name_includes(&name, p->t.links[l].node[0]) ||
				    gn_name_includes(&name, p->t.links[l].node[1]);
	}
}

static void select_between(struct gn_planning *p, const struct gn_field *a, const struct gn_field *b,
			   bool *links)
{
	struct gn_name ends[2];
	bool found = gn_planning_resolve_ends(p, a, &ends[0]), any = false;

	found &= gn_planning_resolve_ends(p, b, &ends[1]);
	for (uint32_t l = 0; found && l < p->t.n_links; l++) {
		const uint32_t *node = p->t.links[l].node;

		if ((gn_name_includes(&ends[0], node[0]) && gn_name_includes(&ends[1], node[1])) ||
		    (gn_name_includes(&ends[0], node[1]) && gn_name_includes(&ends[1], node[0])))
			links[l] = any = true;
	}
	if (found && !any)
		gn_value_error(p, a->at, "there is no link between %s and %s", a->text, b->text);
}

/* Select links from a list of [a, b] pairs. A single pair may be given without the outer list. */
static void select_by_pairs(struct gn_planning *p, const struct gn_field *pairs, bool *links)
{
	const struct gn_field *pair = pairs->items;

	if (pairs->n == 2 && pair[0].at->kind == GN_YAML_SCALAR && pair[1].at->kind == GN_YAML_SCALAR) {
		select_between(p, pair[0].items, pair[1].items, links);
		return;
	}
	for (uint32_t i = 0; i < pairs->n; i++) {
		const struct gn_field *ends = pair[i].items;

		if (pair[i].n == 2)
			select_between(p, &ends[0], &ends[1], links);
		else
			gn_value_error(p, pair[i].at,
				       "links: expected a pair of node names, such as [n1, lan]");
	}
}

/* ---- packet filter ---- */

static bool is_name_char(char c)
{
	return isalnum((unsigned char)c) || strchr("-_.", c);
}

/* Return whether pcap-filter(7) expects a host name after this keyword. */
static bool expects_host(const char *word, size_t n)
{
	static const char *const words[] = { "host", "src", "dst" };
	bool found = false;

	for (size_t i = 0; i < GN_ARRAY_LEN(words); i++)
		found |= n == strlen(words[i]) && !strncmp(word, words[i], n);
	return found;
}

/* Return the node named @word if it has an IPv4 address, or else GN_NONE. */
static uint32_t node_of(const struct gn_planning *p, const char *word, size_t n)
{
	char name[GN_NODE_NAME_MAX + 1] = "";

	if (n > GN_NODE_NAME_MAX)
		return GN_NONE;
	memcpy(name, word, n);
	const uint32_t found = gn_topology_find(&p->t, name);

	if (found == GN_NONE)
		return GN_NONE;
	const uint32_t node = gn_network_owner(&p->t, found);

	return p->t.nodes[node].ip ? node : GN_NONE;
}

/* A node stands for its IPv4 addresses on all its networks, and for its new addresses. */
static void write_addresses(const struct gn_topology *t, uint32_t node, FILE *f)
{
	const uint32_t first = t->nets ? t->nets->first_port[node] : 0,
		       end = t->nets ? t->nets->first_port[node + 1] : 0;
	const struct gn_ip ip = gn_ip_from_u32(t->nodes[node].ip, 32);
	const bool has_several = end - first > 1 || gn_changes_address(t, node);

	fprintf(f, has_several ? "(%s" : "%s", GN_IP(&ip));
	for (uint32_t k = first + 1; k < end; k++)
		fprintf(f, " or %s", GN_IP(t->nets->ports[k].ip));
	GN_EACH_NEW_ADDRESS (o, t)
		if (o->node == node)
			fprintf(f, " or %s", GN_IP(&o->ip));
	fputs(has_several ? ")" : "", f);
}

/* Return a copy of the filter with node names replaced by addresses. */
static const char *with_addresses(struct gn_planning *p, const char *text)
{
	struct gn_string s;
	FILE *f = gn_string_begin(&s);
	bool host = false;

	while (*text) {
		const char *word = text;

		while (*text && is_name_char(*text))
			text++;
		const size_t n = (size_t)(text - word);
		const uint32_t node = host ? node_of(p, word, n) : GN_NONE;

		if (node != GN_NONE)
			write_addresses(&p->t, node, f);
		else
			fwrite(word, 1, n, f);
		host = n ? expects_host(word, n) : host && isspace((unsigned char)*text);
		if (*text && !is_name_char(*text))
			fputc(*text++, f);
	}
	GN_CLEANUP(gn_free_p) char *result = gn_string_finish(&s);

	return gn_arena_copy(&p->arena, result, s.n);
}

static void plan_filter(struct gn_planning *p, const struct gn_field *written, const char **ret)
{
	struct gn_packet_filter *filter = NULL;
	struct gn_err err;

	*ret = with_addresses(p, written->text);
	if (gn_packet_filter_new(*ret, &filter, &err))
		gn_value_error(p, written->at, "filter: %s; see pcap-filter(7)", err.text);
	gn_packet_filter_free(filter);
}

/* ---- capture plan ---- */

static void plan(struct gn_planning *p, const struct gn_raw_capture *raw, struct gn_capture_plan *ret)
{
	bool *links = gn_arena_alloc(&p->arena, p->t.n_links + 1);

	select_by_nodes(p, &raw->nodes, links);
	select_by_pairs(p, &raw->links, links);
	for (uint32_t l = 0; !raw->nodes.at && !raw->links.at && l < p->t.n_links; l++)
		links[l] = true;
	*ret = (struct gn_capture_plan){ .links = links,
					 .packets = raw->packets.number,
					 .bytes = (uint32_t)raw->bytes.number };
	/* A plan of the network alone skips the filter, so that libpcap is not needed. */
	if (raw->filter.text && !(p->options && p->options->network_only))
		plan_filter(p, &raw->filter, &ret->filter);
}

/* Plan a capture from the YAML map @y. If @y is NULL, capture all links with the default settings. */
static void plan_map(struct gn_planning *p, const struct gn_yaml *y, struct gn_capture_plan *ret)
{
	struct gn_raw_capture raw = { .raw = { .bad = false } };

	gn_schema_walk_as(&gn_capture_schema, y, &raw, &p->arena, p->diag);
	if (!raw.raw.bad)
		plan(p, &raw, ret);
}

void gn_planning_capture(struct gn_planning *p)
{
	const struct gn_field *f = &p->raw->capture;
	struct gn_capture_plan *result;

	if (!f->items && !f->number)
		return;
	if (p->t.ideal) {
		gn_value_error(
			p, f->at,
			"cannot capture packets in a topology without links; add links, or a \"network\" section for a live run");
		return;
	}
	result = gn_arena_alloc(&p->arena, sizeof(*result));
	p->t.capture = result;
	if (f->items)
		plan(p, f->items, result);
	else
		plan_map(p, NULL, result);
}

int gn_topology_plan_capture(const struct gn_topology *t, const char *text, struct gn_owned_capture_plan *ret,
			     struct gn_err *err)
{
	struct gn_diagnostics diag = { .suggestions_left = 100000 };
	struct gn_planning p = { .t = *t,
				 .names = ((const struct gn_planning *)t)->names,
				 .diag = &diag,
				 .limits = gn_limits_default() };
	struct gn_yaml_reader reader = { .arena = &p.arena, .diag = &diag, .limits = p.limits };
	const uint32_t source = gn_diag_add_source(&diag, "capture");
	const struct gn_yaml *y = gn_yaml_parse(&reader, text, strlen(text), source, true);
	struct gn_capture_plan result = { .links = NULL };

	if (y)
		plan_map(&p, y, &result);
	const int r = gn_diag_first_error(&diag, err);

	gn_diag_done(&diag);
	if (r)
		gn_arena_done(&p.arena);
	else
		*ret = (struct gn_owned_capture_plan){ .plan = result, .arena = p.arena };
	return r;
}
