/* SPDX-License-Identifier: MIT */
/* Builds and validates the gossip overlay, which defines each member's peers. */
#include <inttypes.h>
#include <string.h>

#include "topo/graph.h"
#include "topo/gossip/gossip.h"

/* ---- `overlay: file`: two node names per line, as graph libraries and spreadsheets export them ---- */

struct pairs_reader {
	struct gn_planning *p;
	struct gn_edges *edges;
	struct gn_location at; /* position of the current line */
};

/* Return the member named @name, or GN_NONE after reporting an error. */
static uint32_t find_member(struct pairs_reader *r, const char *name, uint32_t col)
{
	const struct gn_yaml written = { .text = name, .loc = { r->at.source, r->at.line, col } };
	const struct gn_field field = { .at = &written, .text = name };
	struct gn_name found;

	if (!gn_planning_resolve(r->p, &field, &found))
		return GN_NONE;
	if (found.group) {
		gn_diag_error(r->p->diag, written.loc,
			      "%s is a group, but an overlay edge connects two single nodes", name);
		return GN_NONE;
	}
	uint32_t member = gn_member_of(&r->p->t, found.first);

	if (member == GN_NONE)
		gn_diag_error(r->p->diag, written.loc, "%s does not gossip, so it cannot be in the overlay",
			      name);
	return member;
}

/* Split a line into words in place. Store the first @max words in @word, and return the total number. */
static uint32_t split(char *line, char **word, uint32_t max)
{
	static const char blanks[] = " \t\r\n,;\"";
	uint32_t n = 0;

	line[strcspn(line, "#")] = '\0';
	for (char *rest = line; *(rest += strspn(rest, blanks)); n++) {
		char *end = rest + strcspn(rest, blanks);

		if (n < max)
			word[n] = rest;
		rest = *end ? end + 1 : end;
		*end = '\0';
	}
	return n;
}

/* Return whether a line before the first edge is a column header. */
static bool is_header(const struct pairs_reader *r, char *const word[2])
{
	static const char *const heads[][2] = { { "source", "target" }, { "from", "to" } };
	bool head = false;

	for (size_t i = 0; i < GN_ARRAY_LEN(heads); i++)
		head |= !strcasecmp(word[0], heads[i][0]) && !strcasecmp(word[1], heads[i][1]);
	return head && !r->edges->n && !gn_names_find(&r->p->names, word[0]);
}

/* Parse one line. Return 0 (even after reporting an error), -ENOMEM or -E2BIG. */
static int read_line(struct pairs_reader *r, char *line, size_t length)
{
	char *word[3];

	if (strlen(line) != length) {
		gn_diag_error(r->p->diag, r->at, "the overlay file contains a NUL byte; expected text");
		return 0;
	}
	uint32_t n = split(line, word, 3);

	if (!n)
		return 0;
	if (n == 3 && !strcmp(word[2], "{}")) /* networkx writes {} for an edge without attributes */
		n = 2;
	if (n != 2) {
		gn_diag_error(r->p->diag, r->at, "expected two node names per line, found %u%s", n,
			      n > 2 ? "; remove all other columns and lines" : "");
		return 0;
	}
	if (is_header(r, word))
		return 0;
	uint32_t a = find_member(r, word[0], (uint32_t)(word[0] - line) + 1);
	uint32_t b = find_member(r, word[1], (uint32_t)(word[1] - line) + 1);

	if (a == GN_NONE || b == GN_NONE)
		return 0;
	if (a == b) {
		gn_diag_error(r->p->diag, r->at, "%s cannot be its own peer", word[0]);
		return 0;
	}
	return gn_edges_add(r->edges, a, b);
}

static int read_lines(struct pairs_reader *r, FILE *f)
{
	GN_CLEANUP(gn_free_p) char *line = NULL;
	size_t cap = 0;
	ssize_t n;
	int result = 0;

	while (!result && (n = getline(&line, &cap, f)) >= 0) {
		r->at.line++;
		result = read_line(r, line, (size_t)n);
	}
	if (!result && ferror(f))
		gn_diag_error(r->p->diag, r->at, "cannot read the overlay file: %s", strerror(errno));
	return result;
}

/* Order edges by their endpoints. Among equal edges, those written with the lower endpoint first come
 * first. */
static int compare_pairs(const void *pa, const void *pb)
{
	const struct gn_edge *a = pa, *b = pb;
	const uint32_t lower[] = { GN_MIN(a->a, a->b), GN_MIN(b->a, b->b) };
	const uint32_t upper[] = { GN_MAX(a->a, a->b), GN_MAX(b->a, b->b) };

	if (lower[0] != lower[1])
		return lower[0] < lower[1] ? -1 : 1;
	if (upper[0] != upper[1])
		return upper[0] < upper[1] ? -1 : 1;
	return (a->a > a->b) - (b->a > b->b);
}

/* Merge "a b" with "b a", because many files list each edge in both directions. An edge repeated in the
 * same direction stays repeated, and is chosen proportionally more often. */
static void merge_reverse_edges(struct gn_edges *g)
{
	size_t n = 0;

	qsort(g->e, g->n, sizeof(*g->e), compare_pairs);
	for (size_t i = 0, from_lower, all; i < g->n; i += all) {
		const struct gn_edge pair = g->e[i];

		for (from_lower = all = 0; i + all < g->n; all++) {
			const struct gn_edge *e = &g->e[i + all];

			if (GN_MIN(e->a, e->b) != GN_MIN(pair.a, pair.b) ||
			    GN_MAX(e->a, e->b) != GN_MAX(pair.a, pair.b))
				break;
			from_lower += e->a < e->b;
		}
		for (size_t times = GN_MAX(from_lower, all - from_lower); times; times--)
			g->e[n++] = pair;
	}
	g->n = n;
}

/*
 * Read the edges of the gossip overlay, pairs of nodes that may exchange messages, from the file that the
 * topology value @file names. @ret is an empty edge list that receives the pairs as gossip member numbers;
 * the caller frees ret->e even on failure.
 */
static int overlay_read_pairs(struct gn_planning *p, const struct gn_field *file, struct gn_edges *ret)
{
	const char *path = gn_yaml_path(p->reader, file->at);
	GN_CLEANUP(gn_free_p) char *text = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = NULL;

	if (p->limits->include)
		f = gn_yaml_open_named(p->reader, file->at, path, p->limits->file_bytes, &text);
	else
		gn_key_error(p, file->at,
			     "reading an overlay file is not allowed here because file access is disabled");
	if (!f)
		return 0;
	struct pairs_reader r = { .p = p,
				  .edges = ret,
				  .at = { .source = gn_diag_add_source(p->diag, path), .col = 1 } };
	int result = read_lines(&r, f);

	if (ret->n)
		merge_reverse_edges(ret);
	else if (!result && !gn_diag_has_errors(p->diag))
		gn_value_error(p, file->at, "the overlay file \"%s\" has no edges", path);
	return result;
}

/* ---- whether the members can reach each other over IP ---- */

/* Linked switches and routers form a domain, and all nodes with a port in a domain can reach each other.
 * Hosts do not connect domains, but a host can reach the other end of a direct link. */
struct reach {
	struct gn_planning *p;
	uint32_t *parent;	/* by node: union-find over switches and routers */
	uint32_t *first, *list; /* by domain (the node ID of its root): members with a port in it */
	uint32_t *seen;		/* by member */
};

static void find_domains(struct reach *c)
{
	const struct gn_topology *t = &c->p->t;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		c->parent[v] = v;
	for (uint32_t l = 0; l < t->n_links; l++) {
		const uint32_t *end = t->links[l].node;

		if (!gn_is_end_host(t->nodes[end[0]].kind) && !gn_is_end_host(t->nodes[end[1]].kind))
			c->parent[gn_find_root(c->parent, end[0])] = gn_find_root(c->parent, end[1]);
	}
}

/* Return the domain behind a host's k-th port (GN_NONE for a direct link), or a router's own domain. */
static uint32_t domain_of(struct reach *c, const struct gn_node *n, uint32_t k)
{
	const struct gn_topology *t = &c->p->t;

	if (gn_forwards(n->kind))
		return gn_find_root(c->parent, (uint32_t)(n - t->nodes));
	uint32_t other = gn_peer_of(t, &t->ports[n->first_port + k]);

	return gn_is_end_host(t->nodes[other].kind) ? GN_NONE : gn_find_root(c->parent, other);
}

/* A router is in exactly one domain, regardless of its ports. */
static uint32_t n_domains(const struct gn_node *n)
{
	return gn_forwards(n->kind) ? 1 : n->n_ports;
}

/* List the members by domain. A member with several ports in a domain appears several times in a row. */
static void list_domains(struct reach *c)
{
	const struct gn_topology *t = &c->p->t;
	uint32_t sum = 0;

	for (int fill = 0; fill < 2; fill++) {
		for (uint32_t m = 0; m < t->gossip.n_members; m++) {
			const struct gn_node *n = &t->nodes[t->gossip.members[m]];

			for (uint32_t k = 0; k < n_domains(n); k++) {
				uint32_t d = domain_of(c, n, k);

				if (d != GN_NONE && fill)
					c->list[--c->first[d]] = m;
				else if (d != GN_NONE)
					c->first[d]++;
			}
		}
		if (fill)
			return;
		for (uint32_t v = 0; v <= t->n_nodes; v++)
			sum = c->first[v] += sum;
		c->list = gn_alloc(sum, sizeof(*c->list));
	}
}

/* Mark the members that member @m can reach, and return their number, including @m. */
static uint32_t mark_reached(struct reach *c, uint32_t m)
{
	const struct gn_topology *t = &c->p->t;
	const struct gn_node *n = &t->nodes[t->gossip.members[m]];
	uint32_t reached = 1;

	c->seen[m] = m + 1;
	for (uint32_t k = 0; k < n->n_ports; k++) {
		uint32_t other = t->nodes[gn_peer_of(t, &t->ports[n->first_port + k])].member;

		if (other != GN_NONE && c->seen[other] != m + 1) {
			c->seen[other] = m + 1;
			reached++;
		}
	}
	for (uint32_t k = 0; k < n_domains(n); k++) {
		uint32_t d = domain_of(c, n, k);

		for (uint32_t i = d == GN_NONE ? 0 : c->first[d]; d != GN_NONE && i < c->first[d + 1]; i++) {
			reached += c->seen[c->list[i]] != m + 1;
			c->seen[c->list[i]] = m + 1;
		}
	}
	return reached;
}

static void report_unreachable(struct reach *c, struct gn_location at, uint32_t m)
{
	const struct gn_topology *t = &c->p->t;
	uint32_t other = 0;

	while (c->seen[other] == m + 1)
		other++;
	gn_diag_error(c->p->diag, at,
		      "%s cannot reach its gossip peer %s (hosts do not forward); connect "
		      "them through routers or switches, or use \"overlay: neighbours\"",
		      t->nodes[t->gossip.members[m]].name, t->nodes[t->gossip.members[other]].name);
}

/* Return the domain with the most member ports, or GN_NONE. */
static uint32_t largest_domain(const struct reach *c)
{
	uint32_t best = GN_NONE, size = 0;

	for (uint32_t v = 0; v < c->p->t.n_nodes; v++) {
		if (c->first[v + 1] - c->first[v] > size) {
			best = v;
			size = c->first[v + 1] - c->first[v];
		}
	}
	return best;
}

static bool is_in_domain(struct reach *c, uint32_t m, uint32_t domain)
{
	const struct gn_node *n = &c->p->nodes[c->p->members[m]];

	for (uint32_t k = 0; k < n_domains(n); k++) {
		if (domain != GN_NONE && domain_of(c, n, k) == domain)
			return true;
	}
	return false;
}

/* The members of the largest domain reach each other, so only the remaining members need an individual
 * check. */
static void check_all_pairs(struct reach *c, struct gn_location at)
{
	uint32_t n = c->p->t.gossip.n_members, largest = largest_domain(c);

	for (uint32_t m = 0; m < n; m++) {
		if (is_in_domain(c, m, largest) || mark_reached(c, m) == n)
			continue;
		report_unreachable(c, at, m);
		return;
	}
}

/* Check that all gossiping nodes can reach each other over IP. If two cannot, report an error at the file
 * position @at. */
static void overlay_check_reachable(struct gn_planning *p, struct gn_location at)
{
	size_t n = p->t.n_nodes + 1u;
	GN_CLEANUP(gn_free_p) uint32_t *parent = gn_alloc(n, sizeof(*parent));
	GN_CLEANUP(gn_free_p) uint32_t *first = gn_alloc(n, sizeof(*first));
	GN_CLEANUP(gn_free_p) uint32_t *seen = gn_alloc(n, sizeof(*seen));
	struct reach c = { .p = p, .parent = parent, .first = first, .seen = seen };

	find_domains(&c);
	list_domains(&c);
	check_all_pairs(&c, at);
	free(c.list);
}

/* ---- `overlay: neighbours`: the members at the other end of a member's links, or on its LANs ---- */

/* Collects the neighbors of one member, without duplicates. */
struct neighbors {
	struct gn_planning *p;
	uint32_t *seen; /* by member: 1 + the last member that collected it */
	uint32_t *out;	/* NULL to count only */
	uint32_t n;
	uint32_t self;
};

static void add_neighbor(struct neighbors *c, uint32_t node)
{
	uint32_t m = c->p->nodes[node].member;

	if (m == GN_NONE || m == c->self || c->seen[m] == c->self + 1)
		return;
	c->seen[m] = c->self + 1;
	if (c->out)
		c->out[c->n] = m;
	c->n++;
}

/* Collect the members at the other end of a link or on the same LAN, and return their number. */
static uint32_t collect_neighbors(struct neighbors *c, uint32_t member)
{
	const struct gn_topology *t = &c->p->t;
	const struct gn_node *n = &t->nodes[t->gossip.members[member]];

	c->self = member;
	c->n = 0;
	for (uint32_t k = 0; k < n->n_ports; k++) {
		uint32_t other = gn_peer_of(t, &t->ports[n->first_port + k]);

		if (!gn_bridges(t->nodes[other].kind)) {
			add_neighbor(c, other);
			continue;
		}
		const struct gn_lan *lan = &c->p->lans[t->nodes[other].lan];

		for (uint32_t i = 0; i < lan->n_members; i++)
			add_neighbor(c, c->p->lan_members[lan->first_member + i]);
	}
	return c->n;
}

static void report_isolated(struct gn_planning *p, const struct gn_location at, uint32_t member,
			    uint32_t count)
{
	const char *name = p->nodes[p->members[member]].name;

	if (count == 1)
		gn_diag_error(p->diag, at,
			      "%s has no neighbor that gossips; link it to one, or choose another overlay",
			      name);
	else
		gn_diag_error(p->diag, at,
			      "%s and %u other nodes have no neighbor that gossips; "
			      "link them, or choose another overlay",
			      name, count - 1);
}

/* Return a cheap upper bound on the number of peer entries: the ports plus the squared size of each LAN. */
static uint64_t most_pairs(const struct gn_planning *p)
{
	uint64_t n = p->t.n_ports;

	for (uint32_t i = 0; i < p->t.n_lans; i++)
		n += (uint64_t)p->lans[i].n_members * p->lans[i].n_members;
	return n;
}

static void too_many(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;

	gn_diag_error(p->diag, gn_location_of(&g->overlay, &g->raw),
		      "the overlay has more than %" PRIu64 " edges; choose a sparser one",
		      p->limits->peers / 2);
}

/* Allocate the adjacency lists of the gossip overlay (the peers that each node may contact), with @n
 * entries in total. Return 0, -ENOMEM, or -E2BIG after reporting that @n exceeds the size limit. */
static int overlay_allocate(struct gn_planning *p, uint64_t n)
{
	if (n > p->limits->peers) {
		too_many(p);
		return -E2BIG;
	}
	p->first_peer = calloc(p->t.gossip.n_members + 1u, sizeof(*p->first_peer));
	p->peers = malloc((n + 1) * sizeof(*p->peers));
	if (!p->first_peer || !p->peers)
		return -ENOMEM;
	p->t.gossip.first_peer = p->first_peer;
	p->t.gossip.peers = p->peers;
	return 0;
}

/* Build the gossip overlay in which the peers of each gossiping node are its neighbors in the network. If
 * a node has no neighbor, report an error at the file position @at. */
static int overlay_plan_neighbors(struct gn_planning *p, struct gn_location at)
{
	uint32_t n = p->t.gossip.n_members, isolated = 0, example = 0;
	GN_CLEANUP(gn_free_p) uint32_t *seen = gn_alloc(n, sizeof(*seen));
	struct neighbors c = { .p = p, .seen = seen };
	uint64_t bound = most_pairs(p), total = 0;
	int r;

	for (uint32_t m = 0; bound <= p->limits->peers && m < n; m++) {
		uint32_t found = collect_neighbors(&c, m);

		total += found;
		if (!found && !isolated++)
			example = m;
	}
	r = overlay_allocate(p, bound <= p->limits->peers ? total : bound);
	if (r)
		return r;
	if (isolated)
		report_isolated(p, at, example, isolated);
	memset(seen, 0, n * sizeof(*seen));
	for (uint32_t m = 0; m < n; m++) {
		c.out = p->peers + p->first_peer[m];
		p->first_peer[m + 1] = p->first_peer[m] + collect_neighbors(&c, m);
		qsort(c.out, c.n, sizeof(*c.out), gn_compare_ids);
	}
	return 0;
}

enum { DEFAULT_DEGREE = 4, DEFAULT_EDGES = 2 };
#define DEFAULT_CHUNG_LU_DEGREE (3 * GN_DECIMAL_ONE)

static uint64_t value_or(const struct gn_field *f, uint64_t otherwise)
{
	return f->at ? f->number : otherwise;
}

/* ---- parameter validation ---- */

static bool is_good(const struct gn_field *f)
{
	return f->at && !f->bad;
}

/* Return the degree if it is an integer below the member count. Otherwise report an error and return 0. */
static uint64_t check_degree(struct gn_planning *p, const struct gn_field *field)
{
	uint32_t n = p->t.gossip.n_members;
	uint64_t degree = field->number / GN_DECIMAL_ONE;

	if (field->number % GN_DECIMAL_ONE)
		gn_value_error(p, field->at,
			       "the key \"degree\" (peers per node) must be an integer for this overlay");
	else if (degree >= n)
		gn_value_error(p, field->at, "degree %" PRIu64 " needs more than %u gossiping nodes", degree,
			       n);
	else
		return degree;
	return 0;
}

static void check_k_regular(struct gn_planning *p, const struct gn_field *field)
{
	uint32_t n = p->t.gossip.n_members;
	uint64_t degree = is_good(field) ? check_degree(p, field) : 0;

	if (degree * n % 2)
		gn_value_error(p, field->at,
			       "degree %" PRIu64
			       " and the node count %u are both odd; their product must be even",
			       degree, n);
	else if (degree == 1 && n > 2)
		gn_value_error(p, field->at, "a k-regular overlay of degree 1 can connect only two nodes");
}

static void check_watts_strogatz(struct gn_planning *p, const struct gn_field *field, struct gn_location at)
{
	if (p->t.gossip.n_members < 3)
		gn_diag_error(p->diag, at, "a watts-strogatz overlay needs at least three gossiping nodes");
	else if (is_good(field) && check_degree(p, field) % 2)
		gn_value_error(p, field->at, "degree must be even in a watts-strogatz overlay");
}

static void check_erdos_renyi(struct gn_planning *p, const struct gn_raw_gossip *g, struct gn_location at)
{
	uint64_t n = p->t.gossip.n_members, pairs = n * (n - 1) / 2;

	if (!g->probability.at == !g->edges.at)
		gn_diag_error(p->diag, g->edges.at ? g->edges.at->key_loc : at,
			      "an erdos-renyi overlay needs one of the "
			      "keys \"probability\" and \"edges\"%s",
			      g->edges.at ? ", not both" : "");
	else if (g->edges.number > pairs)
		gn_value_error(p, g->edges.at,
			       "too many edges: %" PRIu64 " gossiping nodes have only %" PRIu64 " pairs", n,
			       pairs);
}

static void check_rows(struct gn_planning *p, const struct gn_field *rows)
{
	uint32_t n = p->t.gossip.n_members;

	if (is_good(rows) && n % rows->number)
		gn_value_error(p, rows->at,
			       "%u gossiping nodes cannot form %" PRIu64 " grid rows of equal length", n,
			       rows->number);
}

void gn_overlay_check_values(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_location at = gn_location_of(&g->overlay, &g->raw);

	switch (p->t.gossip.overlay) {
	case GN_OVERLAY_GRID:
		check_rows(p, &g->rows);
		return;
	case GN_OVERLAY_K_REGULAR:
		check_k_regular(p, &g->degree);
		return;
	case GN_OVERLAY_K_OUT:
		if (is_good(&g->degree))
			check_degree(p, &g->degree);
		return;
	case GN_OVERLAY_ERDOS_RENYI:
		check_erdos_renyi(p, g, at);
		return;
	case GN_OVERLAY_WATTS_STROGATZ:
		check_watts_strogatz(p, &g->degree, at);
		return;
	case GN_OVERLAY_NEIGHBOURS:
		if (gn_is_pairwise(&p->t))
			gn_diag_error(p->diag, at, "\"overlay: neighbours\" requires a topology with links");
		return;
	case GN_OVERLAY_FULL:
	case GN_OVERLAY_RING:
	case GN_OVERLAY_BARABASI_ALBERT:
	case GN_OVERLAY_CHUNG_LU:
	case GN_OVERLAY_FILE:
		return;
	}
}

/* ---- peer lists ---- */

/* Build sorted peer lists from edges between members. Parallel edges give repeated peers. */
static int peers_from_edges(struct gn_planning *p, const struct gn_edges *g, bool directed)
{
	uint32_t n = p->t.gossip.n_members, *first;
	int r = overlay_allocate(p, (directed ? 1 : 2) * (uint64_t)g->n);

	if (r)
		return r;
	first = p->first_peer;
	for (size_t i = 0; i < g->n; i++) {
		first[g->e[i].a]++;
		first[g->e[i].b] += !directed;
	}
	for (uint32_t m = 0, sum = 0; m <= n; m++)
		sum = first[m] += sum;
	/* first[m] is now the end of m's slice, and moves down to its start as the slice is filled. */
	for (size_t i = 0; i < g->n; i++) {
		p->peers[--first[g->e[i].a]] = g->e[i].b;
		if (!directed)
			p->peers[--first[g->e[i].b]] = g->e[i].a;
	}
	for (uint32_t m = 0; m < n; m++)
		qsort(p->peers + first[m], first[m + 1] - first[m], sizeof(*p->peers), gn_compare_ids);
	return 0;
}

static void remove_repeated_peers(struct gn_planning *p)
{
	uint32_t *first = p->first_peer, kept = 0;

	for (uint32_t m = 0; m < p->t.gossip.n_members; m++) {
		uint32_t *peers = p->peers + first[m];
		const uint32_t n = gn_sort_unique_ids(peers, first[m + 1] - first[m]);

		memmove(p->peers + kept, peers, n * sizeof(*peers));
		first[m] = kept;
		kept += n;
	}
	first[p->t.gossip.n_members] = kept;
}

/* ---- models ---- */

static uint32_t near_square_columns(uint32_t n)
{
	uint32_t rows = 1;

	while ((rows + 1ull) * (rows + 1ull) <= n)
		rows++;
	return (n + rows - 1) / rows;
}

uint64_t gn_overlay_default(const struct gn_planning *p, const char *key)
{
	const uint32_t n = p->t.gossip.n_members;
	const bool degree = !strcmp(key, "degree");

	switch (p->t.gossip.overlay) {
	case GN_OVERLAY_GRID:
		return n / near_square_columns(n);
	case GN_OVERLAY_K_REGULAR:
	case GN_OVERLAY_K_OUT:
		return degree ? GN_MIN(n - 1, (uint32_t)DEFAULT_DEGREE) * GN_DECIMAL_ONE : 0;
	case GN_OVERLAY_WATTS_STROGATZ:
		return degree ? (n > DEFAULT_DEGREE ? DEFAULT_DEGREE : 2) * GN_DECIMAL_ONE : 0;
	case GN_OVERLAY_CHUNG_LU:
		return degree ? DEFAULT_CHUNG_LU_DEGREE : 0;
	case GN_OVERLAY_BARABASI_ALBERT:
		return DEFAULT_EDGES;
	default:
		return 0;
	}
}

static uint32_t whole_degree(const struct gn_planning *p, const struct gn_raw_gossip *g)
{
	return (uint32_t)(value_or(&g->degree, gn_overlay_default(p, "degree")) / GN_DECIMAL_ONE);
}

static struct gn_graph_spec spec_of(const struct gn_planning *p, const struct gn_raw_gossip *g)
{
	static const enum gn_graph graph_of[GN_OVERLAY_K_OUT + 1] = {
		[GN_OVERLAY_RING] = GN_GRAPH_RING,
		[GN_OVERLAY_GRID] = GN_GRAPH_GRID,
		[GN_OVERLAY_K_REGULAR] = GN_GRAPH_K_REGULAR,
		[GN_OVERLAY_ERDOS_RENYI] = GN_GRAPH_ERDOS_RENYI,
		[GN_OVERLAY_BARABASI_ALBERT] = GN_GRAPH_BARABASI_ALBERT,
		[GN_OVERLAY_WATTS_STROGATZ] = GN_GRAPH_WATTS_STROGATZ,
	};
	const uint32_t n = p->t.gossip.n_members;
	const enum gn_graph graph = graph_of[p->t.gossip.overlay];

	return (struct gn_graph_spec){
		.graph = graph == GN_GRAPH_RING && n == 2 ? GN_GRAPH_LINE : graph,
		.nodes = n,
		.columns = g->rows.at ? n / (uint32_t)g->rows.number : near_square_columns(n),
		.degree = whole_degree(p, g),
		.by_edges = g->edges.at,
		.edges = value_or(&g->edges, DEFAULT_EDGES),
		.parallel = true,
		.probability = g->probability.number,
		.rewire = g->rewire.number,
	};
}

static int make_edges(struct gn_planning *p, const struct gn_raw_gossip *g, struct gn_edges *ret)
{
	const struct gn_chung_lu chung_lu = {
		.nodes = p->t.gossip.n_members,
		.degree = value_or(&g->degree, DEFAULT_CHUNG_LU_DEGREE),
		.exponent = g->exponent.number,
	};
	const struct gn_graph_spec spec = spec_of(p, g);
	struct gn_rand rand;

	gn_rand_init(&rand, p->t.seed, GN_RAND_OVERLAY, 0);
	if (p->t.gossip.overlay == GN_OVERLAY_FILE)
		return overlay_read_pairs(p, &g->file, ret);
	if (p->t.gossip.overlay == GN_OVERLAY_K_OUT)
		return gn_graph_make_k_out(spec.nodes, spec.degree, &rand, ret);
	if (p->t.gossip.overlay == GN_OVERLAY_CHUNG_LU)
		return gn_graph_make_chung_lu(&chung_lu, &rand, ret);
	return gn_graph_make(&spec, &rand, ret);
}

/* In a k-out overlay, a protocol that is built on connections gets the peers that each member dials, and
 * learns of the others when they dial. Any other protocol would never contact those others, and so miss the
 * members that nobody dials. It gets both kinds of peers instead. */
static int plan_graph(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	const bool k_out = p->t.gossip.overlay == GN_OVERLAY_K_OUT;
	const bool dials = gn_stream_use_of(p->t.gossip.protocol) == GN_STREAMS_ALWAYS;
	struct gn_edges edges = { .max = p->limits->peers / 2 };
	int r = make_edges(p, g, &edges);

	if (r == -E2BIG)
		too_many(p);
	if (!r)
		r = peers_from_edges(p, &edges, k_out && dials);
	if (!r && k_out) /* two members may dial each other */
		remove_repeated_peers(p);
	free(edges.e);
	return r;
}

/* ---- largest component ---- */

/* Set parent[m] to the lowest-numbered member of m's connected component. */
static void find_components(const struct gn_gossip *g, uint32_t *parent)
{
	for (uint32_t m = 0; m < g->n_members; m++)
		parent[m] = m;
	for (uint32_t m = 0; m < g->n_members; m++) {
		for (uint32_t i = g->first_peer[m]; i < g->first_peer[m + 1]; i++) {
			uint32_t a = gn_find_root(parent, m), b = gn_find_root(parent, g->peers[i]);

			parent[GN_MAX(a, b)] = GN_MIN(a, b);
		}
	}
	for (uint32_t m = 0; m < g->n_members; m++)
		parent[m] = gn_find_root(parent, m);
}

/* If the overlay is disconnected, mark the members of its largest component. */
static int count_largest(struct gn_planning *p)
{
	struct gn_gossip *g = &p->t.gossip;
	uint32_t n = g->n_members, best = 0;
	GN_CLEANUP(gn_free_p) uint32_t *component = malloc(n * sizeof(*component));
	GN_CLEANUP(gn_free_p) uint32_t *size = calloc(n, sizeof(*size));

	if (!component || !size)
		return -ENOMEM;
	find_components(g, component);
	for (uint32_t m = 0; m < n; m++)
		size[component[m]]++;
	for (uint32_t m = 0; m < n; m++)
		best = size[m] > size[best] ? m : best;
	if (size[best] == n)
		return 0;
	uint8_t *counted = gn_arena_alloc(&p->arena, n);

	for (uint32_t m = 0; m < n; m++)
		counted[m] = component[m] == best;
	g->counted = counted;
	g->n_counted = size[best];
	return 0;
}

/* Return whether an overlay type can be disconnected. The other types are connected by construction. */
static bool may_be_disconnected(enum gn_overlay overlay)
{
	return overlay == GN_OVERLAY_ERDOS_RENYI || overlay == GN_OVERLAY_WATTS_STROGATZ ||
	       overlay == GN_OVERLAY_CHUNG_LU || overlay == GN_OVERLAY_FILE || overlay == GN_OVERLAY_K_OUT;
}

int gn_planning_overlay(struct gn_planning *p)
{
	const struct gn_raw_gossip *raw = p->raw->gossip.items;
	enum gn_overlay overlay = p->t.gossip.overlay;
	const struct gn_location at = raw->overlay.at ? raw->overlay.at->loc
				      : raw->on.at    ? raw->on.at->loc
						      : gn_planning_start(p);
	int r = 0;

	if (overlay == GN_OVERLAY_NEIGHBOURS)
		return overlay_plan_neighbors(p, at);
	if (overlay != GN_OVERLAY_FULL)
		r = plan_graph(p, raw);
	if (!r && may_be_disconnected(overlay) && !gn_diag_has_errors(p->diag))
		r = count_largest(p);
	if (!r && !p->t.ideal && !gn_diag_has_errors(p->diag))
		overlay_check_reachable(p, at);
	return r;
}
