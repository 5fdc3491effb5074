/* SPDX-License-Identifier: MIT */
#include "store/service/largest_part.h"

#include <string.h>

/* Rows of two integers. Node IDs in them are less than gn_largest_part.n_ids. */
struct pair_list {
	struct pair {
		int64_t a, b;
	} * items;
	size_t n, cap;
};

enum network_fault_kind { PARTITION, CUT, LINK_DOWN, POWER_OFF };

struct network_fault {
	int64_t t, until;
	enum network_fault_kind kind;
	struct pair_list nodes; /* side and node, in that order */
	bool is_active;
};

enum standing { ABSENT, RUNNING, LEADING };

struct gn_largest_part {
	const struct gn_state_history *h;
	struct network_fault *faults;
	size_t n, cap;
	struct pair_list links; /* read only if a link goes down */
	size_t n_ids;
	/* The last result and what it followed from, by position in the history. */
	bool *apart; /* a square matrix: the active faults separate the two nodes; NULL without faults */
	uint8_t *standing;
	bool *chosen;
	/* Work space. */
	bool *undecided;
	size_t *conflicts; /* the undecided nodes from which a node is apart */
	bool *link_is_down;
	bool *marked;	 /* by node ID, like the next one */
	int64_t *parent; /* a union-find forest */
};

/* ---- partitions and cuts ---- */

/* A partition separates the nodes that share no side, and a cut those on opposite sides. Sides can overlap.
 */
static void apply_sides(struct gn_largest_part *p, const struct network_fault *f)
{
	const struct gn_state_history *h = p->h;
	const struct pair *rows = f->nodes.items, *end = rows + f->nodes.n;

	for (size_t i = 0; i < h->n; i++) {
		memset(p->marked, 0, p->n_ids);
		for (const struct pair *own = rows; own < end; own++)
			for (const struct pair *other = rows; own->b == h->nodes[i].id && other < end;
			     other++)
				p->marked[other->b] |= (other->a == own->a) == (f->kind == PARTITION);
		for (size_t k = 0; k < h->n; k++)
			p->apart[i * h->n + k] |= k != i && p->marked[h->nodes[k].id] == (f->kind == CUT);
	}
}

/* ---- links that are down ---- */

static void mark_links(struct gn_largest_part *p, const struct network_fault *f)
{
	memset(p->marked, 0, p->n_ids);
	for (size_t i = 0; i < f->nodes.n; i++)
		p->marked[f->nodes.items[i].b] = true;
	for (size_t i = 0; i < p->links.n; i++) {
		const bool a = p->marked[p->links.items[i].a], b = p->marked[p->links.items[i].b];

		p->link_is_down[i] |= f->kind == POWER_OFF ? a || b : a && b;
	}
}

static int64_t root_of(struct gn_largest_part *p, int64_t id)
{
	while (p->parent[id] != id)
		id = p->parent[id] = p->parent[p->parent[id]];
	return id;
}

static void apply_links(struct gn_largest_part *p)
{
	const struct gn_state_history *h = p->h;

	for (size_t id = 0; id < p->n_ids; id++)
		p->parent[id] = (int64_t)id;
	for (size_t i = 0; i < p->links.n; i++) {
		const int64_t a = root_of(p, p->links.items[i].a), b = root_of(p, p->links.items[i].b);

		if (!p->link_is_down[i])
			p->parent[a] = b;
	}
	for (size_t i = 0; i < h->n; i++)
		for (size_t k = 0; k < h->n; k++)
			p->apart[i * h->n + k] |= root_of(p, h->nodes[i].id) != root_of(p, h->nodes[k].id);
}

/* ---- the part ---- */

static void separate(struct gn_largest_part *p)
{
	bool any_down = false;

	memset(p->apart, 0, p->h->n * p->h->n);
	memset(p->link_is_down, 0, p->links.n);
	for (const struct network_fault *f = p->faults; f < p->faults + p->n; f++) {
		if (!f->is_active)
			continue;
		const bool of_links = f->kind == LINK_DOWN || f->kind == POWER_OFF;

		any_down |= of_links;
		(of_links ? mark_links : apply_sides)(p, f);
	}
	if (any_down)
		apply_links(p);
}

/* Return the undecided node with the fewest conflicts, preferably a leader, or SIZE_MAX if there is none. */
static size_t best_connected(const struct gn_largest_part *p)
{
	size_t best = SIZE_MAX;

	for (size_t i = 0; i < p->h->n; i++)
		if (p->undecided[i] &&
		    (best == SIZE_MAX || p->conflicts[i] < p->conflicts[best] ||
		     (p->conflicts[i] == p->conflicts[best] && p->standing[i] > p->standing[best])))
			best = i;
	return best;
}

/* Choose nodes that all reach each other. This greedy search finds the largest of disjoint parts. With
 * overlapping cuts, the problem is that of the maximum clique, and the result may be smaller. */
static void choose(struct gn_largest_part *p)
{
	const size_t n = p->h->n;

	for (size_t i = 0; i < n; i++) {
		p->chosen[i] = p->undecided[i] = p->standing[i] != ABSENT;
		p->conflicts[i] = 0;
		for (size_t k = 0; p->apart && k < n; k++)
			p->conflicts[i] += p->apart[i * n + k] && p->standing[k] != ABSENT;
	}
	for (size_t best; p->apart && (best = best_connected(p)) != SIZE_MAX;) {
		p->undecided[best] = false;
		for (size_t i = 0; i < n; i++) {
			if (!p->undecided[i] || !p->apart[best * n + i])
				continue;
			p->chosen[i] = p->undecided[i] = false;
			for (size_t k = 0; k < n; k++)
				p->conflicts[k] -= p->apart[i * n + k];
		}
	}
}

const bool *gn_largest_part_before(struct gn_largest_part *p, int64_t t)
{
	bool changed = false;

	for (size_t i = 0; i < p->n; i++) {
		struct network_fault *f = &p->faults[i];
		const bool is_active = f->t < t && t <= f->until;

		changed |= is_active != f->is_active;
		f->is_active = is_active;
	}
	if (changed)
		separate(p);
	for (size_t i = 0; i < p->h->n; i++) {
		const struct gn_state_change *c = gn_state_before(&p->h->nodes[i], t);
		const enum standing standing = c->is_leader ? LEADING : c->is_running ? RUNNING : ABSENT;

		changed |= standing != p->standing[i];
		p->standing[i] = (uint8_t)standing;
	}
	if (changed)
		choose(p);
	return p->chosen;
}

/* ---- reading ---- */

static void add_pair(struct pair_list *l, sqlite3_stmt *q, int column)
{
	*GN_APPEND(l->items, l->n, l->cap) =
		(struct pair){ sqlite3_column_int64(q, column), sqlite3_column_int64(q, column + 1) };
}

/* The fourth column is an enum network_fault_kind. A link that loses every packet is down. A power loss
 * divides the network only if the node has several links. */
static const char faults_sql[] =
	"SELECT id, t_ns, ifnull(until_ns, ?2),"
	" CASE what WHEN 'partition' THEN 0 WHEN 'cut' THEN 1 WHEN 'power-off' THEN 3 ELSE 2 END,"
	" side, CAST(node AS INTEGER) AS v FROM fault_node JOIN fault ON id = fault"
	" WHERE (what = 'down' OR (what = 'set' AND title GLOB '*loss 100%*')"
	" OR (what IN ('partition', 'cut') AND side IS NOT NULL)"
	" OR (what = 'power-off' AND v IN (SELECT src FROM link GROUP BY src HAVING count(*) > 1)))"
	" AND v BETWEEN 1 AND ?1 ORDER BY t_ns, id, side, v";

static int read_faults(sqlite3 *db, struct gn_largest_part *p, struct gn_err *err)
{
	static const char links_sql[] =
		"SELECT src, dst FROM link WHERE 1 <= src AND src < dst AND dst <= ? AND blocked IS NOT 1"
		" AND EXISTS (SELECT 1 FROM fault WHERE what IN ('down', 'power-off', 'set'))";
	const struct gn_value last = gn_integer((int64_t)p->n_ids - 1);
	int64_t id = 0;
	int r = 0;

	GN_EACH_ROW (q, db, faults_sql, GN_ROW(last, gn_integer(INT64_MAX)), r, err) {
		if (!p->n || id != sqlite3_column_int64(q, 0))
			*GN_APPEND(p->faults, p->n, p->cap) =
				(struct network_fault){ .t = sqlite3_column_int64(q, 1),
							.until = sqlite3_column_int64(q, 2),
							.kind = sqlite3_column_int(q, 3) };
		id = sqlite3_column_int64(q, 0);
		add_pair(&p->faults[p->n - 1].nodes, q, 4);
	}
	GN_EACH_ROW (q, db, links_sql, GN_ROW(last), r, err)
		add_pair(&p->links, q, 0);
	return r;
}

static int count_ids(sqlite3 *db, size_t *ret, struct gn_err *err)
{
	enum { ID_MAX = 1 << 24 };
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	const int r = gn_db_select_one(db, "SELECT min(id), max(id) FROM node", GN_NO_ARGS, &q, err);

	if (r)
		return r;
	if (sqlite3_column_int64(q, 0) < 1 || sqlite3_column_int64(q, 1) > ID_MAX)
		return gn_fail(err, -EINVAL, "%s: the table node has an invalid ID",
			       sqlite3_db_filename(db, "main"));
	*ret = (size_t)sqlite3_column_int64(q, 1) + 1;
	return 0;
}

int gn_largest_part_new(sqlite3 *db, const struct gn_state_history *h, struct gn_largest_part **ret,
			struct gn_err *err)
{
	struct gn_largest_part *p = *ret = gn_alloc(1, sizeof(*p));
	int r = count_ids(db, &p->n_ids, err);

	if (!r)
		r = read_faults(db, p, err);
	if (r)
		return r;
	p->h = h;
	p->apart = p->n ? calloc(h->n, h->n) : NULL;
	p->standing = gn_alloc(h->n, sizeof(*p->standing));
	p->chosen = gn_alloc(h->n, sizeof(*p->chosen));
	p->undecided = gn_alloc(h->n, sizeof(*p->undecided));
	p->conflicts = gn_alloc(h->n, sizeof(*p->conflicts));
	p->link_is_down = gn_alloc(p->links.n + 1, sizeof(*p->link_is_down));
	p->marked = gn_alloc(p->n_ids, sizeof(*p->marked));
	p->parent = gn_alloc(p->n_ids, sizeof(*p->parent));
	return p->n && !p->apart ? gn_fail(err, -ENOMEM, "out of memory") : 0;
}

struct gn_largest_part *gn_largest_part_free(struct gn_largest_part *p)
{
	if (!p)
		return NULL;
	for (size_t i = 0; i < p->n; i++)
		free(p->faults[i].nodes.items);
	free(p->faults);
	free(p->links.items);
	free(p->apart);
	free(p->standing);
	free(p->chosen);
	free(p->undecided);
	free(p->conflicts);
	free(p->link_is_down);
	free(p->marked);
	free(p->parent);
	free(p);
	return NULL;
}
