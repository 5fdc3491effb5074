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

enum network_fault_kind { HAS_SIDES, LINK_DOWN, POWER_OFF };

struct network_fault {
	int64_t t, until;
	enum network_fault_kind kind;
	struct pair_list nodes; /* side and node, in that order */
};

struct gn_largest_part {
	const struct gn_state_history *h;
	struct network_fault *faults;
	size_t n, cap;
	struct pair_list links; /* read only if a link goes down */
	size_t n_ids;
	/* Work space. */
	bool *link_is_down;
	bool *selected, *marked; /* by node ID, like the next two */
	int64_t *parent, *size;	 /* a union-find forest, and the selected nodes of each tree */
};

/* ---- partitions and cuts ---- */

struct side {
	size_t from, until;  /* rows of the fault */
	int64_t size, first; /* number of selected nodes, and the ID of the first */
};

static struct side side_at(const struct gn_largest_part *p, const struct pair_list *rows, size_t from)
{
	struct side s = { .from = from, .until = from, .first = INT64_MAX };

	for (; s.until < rows->n && rows->items[s.until].a == rows->items[from].a; s.until++) {
		if (p->selected[rows->items[s.until].b] && !s.size++)
			s.first = rows->items[s.until].b;
	}
	return s;
}

/* Keep the largest side. A partition lists all nodes; the nodes that a cut omits reach both its sides. */
static void apply_sides(struct gn_largest_part *p, const struct network_fault *f)
{
	struct side best = { .first = INT64_MAX };

	for (size_t i = 0; i < f->nodes.n;) {
		const struct side s = side_at(p, &f->nodes, i);

		if (s.size > best.size || (s.size == best.size && s.first < best.first))
			best = s;
		i = s.until;
	}
	for (size_t i = 0; i < f->nodes.n; i++)
		p->marked[f->nodes.items[i].b] = false;
	for (size_t i = best.from; i < best.until; i++)
		p->marked[f->nodes.items[i].b] = true;
	for (size_t i = 0; i < f->nodes.n; i++)
		p->selected[f->nodes.items[i].b] &= p->marked[f->nodes.items[i].b];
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

static void keep_largest_component(struct gn_largest_part *p)
{
	const struct gn_state_history *h = p->h;
	int64_t best = 0; /* no node has this ID */

	for (size_t id = 0; id < p->n_ids; id++) {
		p->parent[id] = (int64_t)id;
		p->size[id] = 0;
	}
	for (size_t i = 0; i < p->links.n; i++) {
		const int64_t a = root_of(p, p->links.items[i].a), b = root_of(p, p->links.items[i].b);

		if (!p->link_is_down[i])
			p->parent[a] = b;
	}
	for (size_t i = 0; i < h->n; i++)
		p->size[root_of(p, h->nodes[i].id)] += p->selected[h->nodes[i].id];
	for (size_t i = 0; i < h->n; i++)
		if (p->selected[h->nodes[i].id] && p->size[root_of(p, h->nodes[i].id)] > p->size[best])
			best = root_of(p, h->nodes[i].id);
	for (size_t i = 0; i < h->n; i++)
		p->selected[h->nodes[i].id] &= root_of(p, h->nodes[i].id) == best;
}

void gn_largest_part_before(struct gn_largest_part *p, int64_t t, bool *ret)
{
	const struct gn_state_history *h = p->h;
	bool any_down = false;

	memset(p->link_is_down, 0, p->links.n);
	for (size_t i = 0; i < h->n; i++)
		p->selected[h->nodes[i].id] = gn_state_before(&h->nodes[i], t)->is_running;
	for (size_t i = 0; i < p->n && p->faults[i].t < t; i++) {
		const struct network_fault *f = &p->faults[i];

		if (f->until < t)
			continue;
		any_down |= f->kind != HAS_SIDES;
		if (f->kind == HAS_SIDES)
			apply_sides(p, f);
		else
			mark_links(p, f);
	}
	if (any_down)
		keep_largest_component(p);
	for (size_t i = 0; i < h->n; i++)
		ret[i] = p->selected[h->nodes[i].id];
}

/* ---- reading ---- */

static int add_pair(struct pair_list *l, int64_t a, int64_t b, struct gn_err *err)
{
	if (gn_grow(&l->items, l->n, &l->cap, sizeof(*l->items)))
		return gn_fail(err, -ENOMEM, "out of memory");
	l->items[l->n++] = (struct pair){ a, b };
	return 0;
}

/* The fourth column is an enum network_fault_kind. A power loss divides the network only if the node has
 * several links. */
static const char faults_sql[] =
	"SELECT id, t_ns, ifnull(until_ns, ?2), CASE what WHEN 'down' THEN 1 WHEN 'power-off' THEN 2 ELSE 0 END,"
	" side, CAST(node AS INTEGER) AS v FROM fault_node JOIN fault ON id = fault"
	" WHERE (what = 'down' OR (what IN ('partition', 'cut') AND side IS NOT NULL)"
	" OR (what = 'power-off' AND v IN (SELECT src FROM link GROUP BY src HAVING count(*) > 1)))"
	" AND v BETWEEN 1 AND ?1 ORDER BY t_ns, id, side, v";

static int read_faults(sqlite3 *db, struct gn_largest_part *p, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step = SQLITE_DONE;
	int r = gn_db_select(db, faults_sql, GN_ROW(gn_integer((int64_t)p->n_ids - 1), gn_integer(INT64_MAX)),
			     &q, err);

	for (int64_t id = 0; !r && (step = sqlite3_step(q)) == SQLITE_ROW; id = sqlite3_column_int64(q, 0)) {
		if (gn_grow(&p->faults, p->n, &p->cap, sizeof(*p->faults)))
			return gn_fail(err, -ENOMEM, "out of memory");
		if (!p->n || id != sqlite3_column_int64(q, 0))
			p->faults[p->n++] = (struct network_fault){ .t = sqlite3_column_int64(q, 1),
								    .until = sqlite3_column_int64(q, 2),
								    .kind = sqlite3_column_int(q, 3) };
		r = add_pair(&p->faults[p->n - 1].nodes, sqlite3_column_int64(q, 4),
			     sqlite3_column_int64(q, 5), err);
	}
	return r ? r : gn_run_end(db, step, err);
}

static int read_links(sqlite3 *db, struct gn_largest_part *p, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step = SQLITE_DONE;
	int r = gn_db_select(
		db,
		"SELECT src, dst FROM link WHERE 1 <= src AND src < dst AND dst <= ? AND blocked IS NOT 1"
		" AND EXISTS (SELECT 1 FROM fault WHERE what IN ('down', 'power-off'))",
		GN_ROW(gn_integer((int64_t)p->n_ids - 1)), &q, err);

	while (!r && (step = sqlite3_step(q)) == SQLITE_ROW)
		r = add_pair(&p->links, sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1), err);
	return r ? r : gn_run_end(db, step, err);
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
	struct gn_largest_part *p = *ret = calloc(1, sizeof(*p));
	int r = p ? count_ids(db, &p->n_ids, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (!r)
		r = read_faults(db, p, err);
	if (!r)
		r = read_links(db, p, err);
	if (r)
		return r;
	p->h = h;
	p->link_is_down = calloc(p->links.n + 1, sizeof(*p->link_is_down));
	p->selected = calloc(p->n_ids, sizeof(*p->selected));
	p->marked = calloc(p->n_ids, sizeof(*p->marked));
	p->parent = calloc(p->n_ids, sizeof(*p->parent));
	p->size = calloc(p->n_ids, sizeof(*p->size));
	return p->link_is_down && p->selected && p->marked && p->parent && p->size
		       ? 0
		       : gn_fail(err, -ENOMEM, "out of memory");
}

struct gn_largest_part *gn_largest_part_free(struct gn_largest_part *p)
{
	if (!p)
		return NULL;
	for (size_t i = 0; i < p->n; i++)
		free(p->faults[i].nodes.items);
	free(p->faults);
	free(p->links.items);
	free(p->link_is_down);
	free(p->selected);
	free(p->marked);
	free(p->parent);
	free(p->size);
	free(p);
	return NULL;
}
