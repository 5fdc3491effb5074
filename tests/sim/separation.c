/* SPDX-License-Identifier: MIT */
/*
 * The table `separation` against a plain walk of the graph. Each scenario has a random network and one
 * separation, which several faults with different verbs express at random, overlapping times. Every tenth
 * scenario also simulates overlapping faults on a node.
 *
 *	separation	3000 scenarios
 *	separation long	100000 scenarios
 */
#include "models.h"
#include "store/fault_log.h"

enum { HOSTS_MAX = 7, NODES_MAX = HOSTS_MAX + 4, LINKS_MAX = 32, FAULTS_MAX = 3, TICKS = 8 };
enum kind { IDEAL, MESH, LAN, ROUTED, REGIONS, SPANNING_TREE, ETHERNET_ROUTED, OSPF, NETWORKS, KINDS };
enum verb { CUT, PAIR_LOSS, PARTITION, LINK_LOSS, DOWN, FLAP, POWER_OFF, VERBS };

/* The nodes below .hosts are the hosts, and the others are switches or routers. */
struct scenario {
	struct gn_rand random;
	enum kind kind;
	unsigned hosts, nodes, n_links, n_faults;
	unsigned links[LINKS_MAX][2], parent[NODES_MAX];
	unsigned top;	      /* the node at which the separated side begins */
	bool side[NODES_MAX]; /* the separated side */
	bool idle[HOSTS_MAX]; /* the host has no program */
	bool one_way;	      /* only the packets that leave the side are lost */
	struct fault {
		enum verb verb;
		unsigned from, until; /* in seconds */
	} faults[FAULTS_MAX];
};

static unsigned below(struct scenario *s, unsigned n)
{
	return (unsigned)gn_rand_below(&s->random, n);
}

static bool has_regions(const struct scenario *s)
{
	return s->kind == REGIONS || s->kind == NETWORKS;
}

static void add_link(struct scenario *s, unsigned a, unsigned b)
{
	s->links[s->n_links][0] = a;
	s->links[s->n_links++][1] = b;
}

/* Each host has one link, except in a mesh. Only networks that can find a detour have a cycle. */
static void draw_network(struct scenario *s)
{
	for (unsigned v = 0; v < s->nodes; v++) {
		s->parent[v] = s->kind <= MESH || v == s->hosts || (v > s->hosts && has_regions(s))
				       ? v
				       : s->hosts + below(s, (v < s->hosts ? s->nodes : v) - s->hosts);
		if (s->parent[v] != v)
			add_link(s, v, s->parent[v]);
		for (unsigned u = 0; s->kind == MESH && u < v; u++)
			if (u + 1 == v || below(s, 3))
				add_link(s, v, u);
		for (unsigned u = s->hosts; has_regions(s) && u < v; u++)
			add_link(s, v, u);
	}
	if ((s->kind == SPANNING_TREE || s->kind == OSPF) && s->parent[s->nodes - 1] != s->hosts)
		add_link(s, s->nodes - 1, s->hosts);
}

/* The router of a region and a router that runs OSPF cannot lose power. */
static bool is_possible(const struct scenario *s, enum verb verb)
{
	if (verb == POWER_OFF)
		return s->top >= s->hosts && (s->kind == ROUTED || s->kind == ETHERNET_ROUTED);
	return (verb < LINK_LOSS || s->kind != IDEAL) &&
	       (!s->one_way || verb < PARTITION || verb == LINK_LOSS);
}

static void draw(struct scenario *s, uint64_t seed)
{
	unsigned inside;

	*s = (struct scenario){ .kind = (enum kind)(seed % KINDS) };
	gn_rand_init(&s->random, seed, 0, 0);
	s->hosts = 3 + below(s, HOSTS_MAX - 2);
	s->nodes = s->hosts + (s->kind <= MESH ? 0 : 2 + below(s, 3));
	draw_network(s);
	do {
		s->top = below(s, s->nodes);
		inside = 0;
		for (unsigned v = 0; v < s->nodes; v++) {
			unsigned u = v;

			while (u != s->top && s->parent[u] != u)
				u = s->parent[u];
			s->side[v] = s->kind <= MESH ? below(s, 2) : u == s->top;
			inside += v < s->hosts && s->side[v];
		}
	} while (!inside || inside == s->hosts);
	for (unsigned v = 1; v < s->hosts; v++)
		s->idle[v] = !below(s, 5);
	s->one_way = !below(s, 3);
	s->n_faults = 1 + below(s, FAULTS_MAX);
	for (struct fault *f = s->faults; f < s->faults + s->n_faults; f++) {
		do
			f->verb = (enum verb)below(s, VERBS);
		while (!is_possible(s, f->verb));
		f->from = 1 + below(s, TICKS - 2);
		f->until = f->from + 1 + below(s, TICKS - 1 - f->from);
	}
}

/* ---- the topology file ---- */

static void put_side(const struct scenario *s, bool side, FILE *f)
{
	const char *separator = "[";

	for (unsigned v = 0; v < s->hosts; v++) {
		if (s->side[v] == side) {
			fprintf(f, "%sn%c", separator, 'a' + v);
			separator = ", ";
		}
	}
	fputc(']', f);
}

static bool has_link(const struct scenario *s, unsigned a, unsigned b)
{
	for (unsigned l = 0; l < s->n_links; l++)
		if ((s->links[l][0] == a && s->links[l][1] == b) ||
		    (s->links[l][0] == b && s->links[l][1] == a))
			return true;
	return false;
}

static void put_fault(const struct scenario *s, const struct fault *x, FILE *f)
{
	const unsigned length = x->until - x->from;

	if (x->verb == CUT || x->verb == PARTITION) {
		fprintf(f, "- {at: %us, for: %us, %s: [", x->from, length,
			x->verb == CUT ? "cut" : "partition");
		put_side(s, true, f);
		fputs(", ", f);
		put_side(s, false, f);
		fputs(s->one_way ? "], one_way: true}\n" : "]}\n", f);
		return;
	}
	if (x->verb == POWER_OFF) {
		fprintf(f, "- {at: %us, for: %us, power-off: n%c}\n", x->from, length, 'a' + s->top);
		return;
	}
	for (unsigned i = 0; i < s->nodes * s->nodes; i++) {
		const unsigned a = i / s->nodes, b = i % s->nodes;

		if (!s->side[a] || s->side[b] ||
		    !(x->verb == PAIR_LOSS ? GN_MAX(a, b) < s->hosts : has_link(s, a, b)))
			continue;
		fprintf(f, "- {at: %us, %s: %us, %s: [n%c, n%c]%s}\n", x->from,
			x->verb == FLAP ? "down_for" : "for", length,
			x->verb == FLAP	  ? "flap"
			: x->verb == DOWN ? "down"
					  : "set",
			'a' + a, 'a' + b,
			x->verb == FLAP	  ? ", every: 20s, repeat: 1"
			: x->verb == DOWN ? ""
			: s->one_way	  ? ", a_to_b: {loss: 100%}"
					  : ", loss: 100%");
	}
}

static void put_nodes(const struct scenario *s, FILE *f)
{
	fputs("nodes:\n", f);
	for (unsigned v = 0; v < (has_regions(s) ? s->hosts : s->nodes); v++) {
		fprintf(f, "- {name: n%c", 'a' + v);
		if (v >= s->hosts)
			fputs(s->kind == LAN || s->kind == SPANNING_TREE ? ", kind: switch"
									 : ", kind: router",
			      f);
		else if (!s->idle[v])
			fputs(v ? ", command: x" : ", command: x, state: {output: x}", f);
		if (has_regions(s))
			fprintf(f, ", region: n%c", 'a' + s->parent[v]);
		fputs(s->kind == NETWORKS ? ", networks: [net]}\n" : "}\n", f);
	}
}

static char *text_of(const struct scenario *s)
{
	static const char *const heads[KINDS] = {
		[IDEAL] = "network: {delay: 1ms}",
		[MESH] = "checks: [{node: na, has_address: private}]", /* no gossip, which needs all routes */
		[SPANNING_TREE] = "lan: ethernet",
		[ETHERNET_ROUTED] = "lan: ethernet",
		[OSPF] = "routing: ospf",
		[NETWORKS] = "networks: {net: {}}"
	};
	struct gn_string text;
	FILE *f = gn_string_begin(&text);

	fprintf(f, "duration: 10s\n%s\n", heads[s->kind] ?: "");
	put_nodes(s, f);
	for (unsigned v = s->hosts; has_regions(s) && v < s->nodes; v++)
		fprintf(f, "%sn%c%s", v == s->hosts ? "regions: {links: {delay: 1ms}, names: [" : ", ",
			'a' + v, v + 1 == s->nodes ? "]}\n" : "");
	for (unsigned l = 0; !has_regions(s) && l < s->n_links; l++)
		fprintf(f, "%s- {between: [n%c, n%c]}\n", l ? "" : "links:\n", 'a' + s->links[l][0],
			'a' + s->links[l][1]);
	fputs("schedule:\n", f);
	for (unsigned i = 0; i < s->n_faults; i++)
		put_fault(s, &s->faults[i], f);
	return gn_string_finish(&text);
}

static struct gn_topology *load(const char *text)
{
	const struct gn_load_options o = { .file = "t.yaml",
					   .find_protocol = gn_plugin_find,
					   .protocol_at = gn_protocol_at };
	struct gn_diag_lines errors = { 0 };
	struct gn_topology *t;

	if (!gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), &t, &errors))
		return t;
	printf("not ok - %s\n%s", errors.n ? errors.lines[0] : "out of memory", text);
	exit(1);
}

/* ---- the model ---- */

static bool is_active(const struct scenario *s, unsigned tick, bool power)
{
	for (const struct fault *f = s->faults; f < s->faults + s->n_faults; f++)
		if (f->from <= tick && tick < f->until && (f->verb == POWER_OFF) == power)
			return true;
	return false;
}

/* Return whether a path of at most @hops links leads from @a to @b without the node @off. */
static bool has_path(const struct scenario *s, unsigned a, unsigned b, unsigned off, unsigned hops)
{
	if (s->kind == IDEAL || has_link(s, a, b))
		return true;
	for (unsigned v = s->hosts; hops > 1 && v < s->nodes; v++)
		if (v != off && has_link(s, a, v) && has_path(s, v, b, off, hops - 1))
			return true;
	return false;
}

/* The verb of a fault does not matter, except that a router without power also divides its own side. */
static bool is_blocked(const struct scenario *s, unsigned tick, unsigned a, unsigned b)
{
	const unsigned hops = has_regions(s) ? 3 : 5;

	if (a == b || s->idle[a] || s->idle[b] || !has_path(s, a, b, NODES_MAX, hops))
		return false;
	if (is_active(s, tick, false) && s->side[a] != s->side[b] && (s->side[a] || !s->one_way))
		return true;
	return is_active(s, tick, true) && !has_path(s, a, b, s->top, hops);
}

/* ---- the rows ---- */

struct rows {
	struct gn_store_sink sink;
	bool blocked[NODES_MAX][NODES_MAX];
	int64_t now, last[4]; /* the src, first_dst, last_dst and blocked of the action's last row */
	int64_t began;	      /* the ID of the action's row in `fault`, or 0 */
	int64_t spans[2 * FAULTS_MAX][2];
	unsigned n_rows, n_malformed, n_futile;
};

static void add_separation(struct rows *r, const struct gn_value *v)
{
	const int64_t src = v[1].integer, first = v[2].integer, last = v[3].integer, blocked = v[4].integer;

	r->n_rows++;
	r->n_malformed += v[0].integer != r->now || first > last || (blocked && v[5].integer != r->began);
	r->n_malformed += r->last[0] == src && r->last[2] + 1 == first && r->last[3] == blocked;
	memcpy(r->last, (int64_t[]){ src, first, last, blocked }, sizeof(r->last));
	for (int64_t dst = first; dst <= last; dst++) {
		r->n_malformed += r->blocked[src - 1][dst - 1] == blocked;
		r->blocked[src - 1][dst - 1] = blocked;
	}
}

static void add_row(struct gn_store_sink *sink, enum gn_db_table table, struct gn_row row)
{
	struct rows *r = (struct rows *)sink;
	const struct gn_value *v = row.values;

	if (table == GN_TABLE_SEPARATION)
		add_separation(r, v);
	r->n_futile += table == GN_TABLE_NO_EFFECT;
	if (table == GN_TABLE_FAULT && v[2].type == GN_VALUE_NULL)
		r->began = v[0].integer;
	else if (table == GN_TABLE_FAULT && v[0].integer <= 2 * FAULTS_MAX)
		memcpy(r->spans[v[0].integer - 1], (int64_t[]){ v[1].integer, v[2].integer },
		       sizeof(*r->spans));
}

static void commit(struct gn_store_sink *sink GN_UNUSED)
{
}

struct tally {
	unsigned rows, wrong, malformed, futile, uncovered;
};

/* Apply an action and record it, as a live run does. Return whether it counts as having no effect. */
static bool execute(const struct gn_action *a, struct gn_active_faults *active, struct gn_fault_log *log,
		    struct rows *r)
{
	const struct gn_executed_action e = { a, (int64_t)a->at, a->targets,
					      .n_nodes = gn_switches_power(a) };
	const char *futile = NULL, *note;

	if (gn_switches_power(a)) {
		gn_active_faults_apply_node(active, a, 0, &note);
	} else {
		futile = gn_active_faults_why_futile(active, a);
		gn_active_faults_apply(active, a, &note);
	}
	r->now = e.t;
	r->began = r->last[0] = 0;
	gn_fault_log_add(log, &e);
	return !a->ends && (futile || *note);
}

static void try_separation(const struct scenario *s, struct tally *n)
{
	GN_CLEANUP(gn_free_p) char *text = text_of(s);
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = load(text);
	struct rows r = { .sink = { add_row, commit, NULL } };
	struct gn_store *store = gn_store_create_forwarding(&r.sink);
	struct gn_active_faults *active = gn_active_faults_new(t);
	struct gn_fault_log *log = gn_fault_log_new(t, active, store);
	const struct gn_action *a = t->actions;
	uint32_t id[HOSTS_MAX];
	bool is_wrong = false;

	for (unsigned v = 0; v < s->hosts; v++)
		id[v] = gn_topology_find(t, (char[]){ 'n', (char)('a' + v), '\0' });
	for (unsigned tick = 0; tick < TICKS; tick++) {
		for (; a < t->actions + t->n_actions && a->at <= tick * GN_SEC; a++)
			n->futile += execute(a, active, log, &r);
		for (unsigned i = 0; i < s->hosts * s->hosts; i++)
			is_wrong |= r.blocked[id[i / s->hosts]][id[i % s->hosts]] !=
				    is_blocked(s, tick, i / s->hosts, i % s->hosts);
	}
	if ((is_wrong || r.n_malformed) && n->wrong + n->malformed < 3)
		printf("# wrong rows for\n%s", text);
	n->wrong += is_wrong;
	n->malformed += r.n_malformed > 0;
	n->rows += r.n_rows;
	gn_fault_log_free(log);
	gn_active_faults_free(active);
	gn_store_close(store, NULL);
}

/* Simulate the times of the scenario's faults with verbs that stop or pause one node. */
static void try_overlap(struct scenario *s, struct tally *n)
{
	static const char *const verbs[] = { "kill", "leave", "pause", "power-off" };
	struct rows r = { .sink = { add_row, commit, NULL } };
	struct gn_string string;
	FILE *f = gn_string_begin(&string);

	fputs("duration: 10s\nuntil: duration\nnodes: [{name: n, count: 2}]\ngossip: {period: 5s}\nschedule:\n",
	      f);
	for (const struct fault *x = s->faults; x < s->faults + s->n_faults; x++)
		fprintf(f, "- {at: %us, for: %us, %s: n1}\n", x->from, x->until - x->from,
			verbs[below(s, 4)]);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&string);
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = load(text);
	const struct gn_sim_options o = { .topology = t, .store = gn_store_create_forwarding(&r.sink) };
	GN_CLEANUP(gn_sim_result_done) struct gn_sim_result result = { 0 };

	if (gn_sim_run(&o, &result, NULL))
		exit(1);
	n->futile += r.n_futile;
	for (unsigned tick = 0; tick < TICKS; tick++) {
		bool is_covered = false;

		for (size_t i = 0; i < GN_ARRAY_LEN(r.spans); i++)
			is_covered |= r.spans[i][0] <= (int64_t)(tick * GN_SEC) &&
				      (int64_t)(tick * GN_SEC) < r.spans[i][1];
		n->uncovered += is_covered != (is_active(s, tick, true) || is_active(s, tick, false));
	}
	gn_store_close(o.store, NULL);
}

int main(int argc, char **argv)
{
	struct tally n = { 0 };
	struct scenario s;
	struct test t;

	test_begin(&t, argc, argv);
	const unsigned scenarios = t.is_long ? 100000 : 3000;

	for (unsigned seed = 1; seed <= scenarios; seed++) {
		draw(&s, seed);
		try_separation(&s, &n);
		if (seed % 10 == 0)
			try_overlap(&s, &n);
	}
	check(&t, !n.wrong && n.rows > scenarios, "%u of %u scenarios with %u rows differ from the model",
	      n.wrong, scenarios, n.rows);
	check(&t, !n.malformed, "%u have a row that is no change, is split or has a wrong time or fault",
	      n.malformed);
	check(&t, !n.futile, "%u overlapping faults count as having no effect", n.futile);
	check(&t, !n.uncovered, "in %u seconds, the rows of faults on a node differ from their union",
	      n.uncovered);
	return test_end(&t);
}
