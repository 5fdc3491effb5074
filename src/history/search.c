/* SPDX-License-Identifier: MIT */
/*
 * The search for a linearization: depth first, remembering the positions that failed (Wing and Gong, 1993;
 * Lowe, "Testing for linearizability", 2017). An access is *available* if it starts no later than the first
 * pending access ends. These rules prune the search without losing a solution:
 *
 * - An available read or rejection that fits the register's state is taken at once.
 * - All values that nothing compares with are one state, UNSEEN.
 * - Of available accesses with the same effect, only the one that ends first is tried.
 * - A value is not overwritten while an access needs it and no other access can restore it.
 * - An access with an unknown outcome is tried last, and only if the next access depends on it.
 * - A position fails if it has failed before with fewer of the unknown accesses used up.
 */
#include <string.h>

#include "history/key.h"

#define UNSEEN UINT64_MAX
#define NONE   GN_NO_OP

enum {
	FREE_STEPS = 256,    /* for each access, so that no history is unjudged only because it is long */
	MEMO_STEPS = 100,    /* the price of remembering a position, which takes up to 48 bytes */
	BYTES_PER_STEP = 32, /* in comparisons of texts */
	MASK_BITS = 32,
};

/* Accesses are renumbered by their ends. The *open* ones, which never end, come last. */
struct node {
	uint32_t access;
	uint32_t previous, next; /* the pending accesses that are not open, by start */
	uint32_t twin;		 /* the previous access with the same effect; for an open one, the next */
};

struct usage {
	uint32_t compared, needed, supplied; /* by pending accesses */
};

/* A set of taken accesses and a state, as a hash of 96 bits. The first open accesses are in the mask
 * instead. */
struct position {
	uint64_t hash;
	uint32_t check, mask;
};

struct frame {
	uint64_t state;
	uint32_t n_taken, first; /* first: the pending access that ends first */
	uint32_t move;		 /* the next one to try; see next_move() */
	bool must_depend;	 /* the state comes from an unknown access that nothing has yet made use of */
};

struct text {
	const char *bytes;
	size_t n;
};

struct search {
	const struct gn_register *r;
	const struct gn_access *accesses;
	uint32_t n, n_closed;
	struct node *nodes; /* nodes[n] is the head of the list */
	bool *is_taken;
	uint32_t *taken, n_taken;
	/* Open accesses with the same effect form a pool, and are taken in the order of their starts. */
	struct pool {
		int64_t start;
		uint32_t next;
	} * pools;
	uint32_t n_pools;
	struct usage *usage; /* by value */
	/* Without appends, a state is the index of a value. With appends, it is a prefix of the sorted
	 * @compared texts: the index of the first text with that prefix << 32 | its length. */
	uint64_t *states; /* by value */
	struct text *compared;
	uint32_t n_compared;
	struct position at, *failed;
	size_t n_failed, failed_cap;
	uint64_t steps;
};

static const struct gn_access *access_of(const struct search *s, uint32_t i)
{
	return &s->accesses[s->nodes[i].access];
}

/* The finalizer of splitmix64. */
static uint64_t mix(uint64_t x)
{
	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	return x ^ x >> 31;
}

static void toggle(struct position *p, uint64_t x)
{
	p->hash ^= mix(x + UINT64_C(0x9e3779b97f4a7c15));
	p->check ^= (uint32_t)mix(x + UINT64_C(0x3c6ef372fe94f82a));
}

static struct text text_of(const struct search *s, uint32_t value)
{
	const uint32_t id = s->r->values[value].text;

	return (struct text){ gn_history_text(s->r->c->h, id), gn_history_text_length(s->r->c->h, id) };
}

static int compare_texts(const void *a, const void *b)
{
	const struct text *x = a, *y = b;

	return memcmp(x->bytes, y->bytes, GN_MIN(x->n, y->n)) ?: (x->n > y->n) - (x->n < y->n);
}

static uint64_t append(struct search *s, uint64_t state, struct text suffix)
{
	if (state == UNSEEN || !s->n_compared)
		return UNSEEN;
	const size_t length = (uint32_t)state;
	uint32_t low = (uint32_t)(state >> 32), high = s->n_compared;
	const char *prefix = s->compared[low].bytes;
	uint64_t found = UNSEEN;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;
		const struct text *t = &s->compared[middle];
		int order = 1;

		s->steps += 1 + (length + suffix.n) / BYTES_PER_STEP;
		if (t->n >= length && !memcmp(t->bytes, prefix, length))
			order = compare_texts(
				&(struct text){ t->bytes + length, GN_MIN(t->n - length, suffix.n) },
				&suffix);
		if (!order)
			found = (uint64_t)middle << 32 | (length + suffix.n);
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return found;
}

static void count_usage(struct search *s, const struct gn_access *a, int change)
{
	struct usage *seen = &s->usage[a->function == GN_OP_CAS ? a->expected : a->value];

	if (a->function == GN_OP_READ || a->function == GN_OP_CAS) {
		seen->compared += change;
		seen->needed += a->outcome == GN_OP_OK ? change : 0;
	}
	if (gn_access_writes(a))
		s->usage[a->value].supplied += change;
}

static void number_states(struct search *s)
{
	const uint32_t n_values = s->r->n_values;

	for (uint32_t i = 0; i < s->n; i++)
		count_usage(s, &s->accesses[i], 1);
	if (!s->r->appends)
		return;
	s->states = gn_alloc(n_values, sizeof(*s->states));
	s->compared = gn_alloc(n_values, sizeof(*s->compared));
	for (uint32_t v = 0; v < n_values; v++)
		if (s->usage[v].compared)
			s->compared[s->n_compared++] = text_of(s, v);
	qsort(s->compared, s->n_compared, sizeof(*s->compared), compare_texts);
	for (uint32_t v = 0; v < n_values; v++)
		s->states[v] = append(s, 0, text_of(s, v));
}

static uint64_t state_of(const struct search *s, uint32_t value)
{
	return s->states ? s->states[value] : s->usage[value].compared ? value : UNSEEN;
}

/* Return a number that is equal for two writing accesses only if they are interchangeable. */
static uint64_t effect_of(const struct search *s, const struct gn_access *a)
{
	const uint64_t value = s->states || s->usage[a->value].compared ? a->value : INT32_MAX;

	return value << 32 | (a->function == GN_OP_CAS ? a->expected : UINT32_MAX - a->function);
}

/* A collision in the table of recent effects only costs pruning. */
static void find_twins(struct search *s)
{
	GN_CLEANUP(gn_free_p) uint32_t *recent = gn_alloc(s->n, sizeof(*recent));

	for (uint32_t i = 1; i < s->n; i++) {
		const struct gn_access *a = access_of(s, i);

		if (!gn_access_writes(a))
			continue;
		uint32_t *slot = &recent[(mix(effect_of(s, a)) + a->outcome) % s->n];
		const struct gn_access *b = access_of(s, *slot);
		const bool same = effect_of(s, a) == effect_of(s, b) && a->outcome == b->outcome;

		if (i < s->n_closed)
			s->nodes[i].twin = same ? *slot : NONE;
		else if (same && *slot >= s->n_closed)
			s->nodes[*slot].twin = i;
		else
			s->pools[s->n_pools++] = (struct pool){ a->start, i };
		*slot = i;
	}
}

static void link_nodes(struct search *s)
{
	GN_CLEANUP(gn_free_p) uint32_t *by_end = gn_accesses_by_end(s->accesses, s->n);
	GN_CLEANUP(gn_free_p) uint32_t *number = gn_alloc(s->n, sizeof(*number));
	uint32_t last = s->n;

	s->nodes = gn_alloc(s->n + 1, sizeof(*s->nodes));
	for (uint32_t i = 0; i < s->n; i++) {
		s->nodes[i] = (struct node){ .access = by_end[i], .twin = NONE };
		number[by_end[i]] = i;
	}
	for (uint32_t i = 0; i < s->n; i++) {
		if (s->accesses[i].end == GN_FOREVER)
			continue;
		s->nodes[last].next = number[i];
		s->nodes[number[i]].previous = last;
		last = number[i];
		s->n_closed++;
	}
	s->nodes[last].next = s->n;
	s->nodes[s->n].previous = last;
}

/* Take the access @i, or put it back. Accesses are put back in reverse order. */
static void set_taken(struct search *s, uint32_t i, bool taken)
{
	const struct node *node = &s->nodes[i];

	s->is_taken[i] = taken;
	count_usage(s, access_of(s, i), taken ? -1 : 1);
	if (taken)
		s->taken[s->n_taken++] = i;
	if (i < s->n_closed) {
		s->nodes[node->previous].next = taken ? node->next : i;
		s->nodes[node->next].previous = taken ? node->previous : i;
	}
	if (i >= s->n_closed && i - s->n_closed < MASK_BITS)
		s->at.mask ^= 1u << (i - s->n_closed);
	else
		toggle(&s->at, i);
}

/* Return the time up to which accesses are available in @f. */
static int64_t horizon(const struct search *s, struct frame *f)
{
	while (f->first < s->n_closed && s->is_taken[f->first])
		f->first++;
	return f->first < s->n_closed ? access_of(s, f->first)->end : GN_FOREVER;
}

static void take_observers(struct search *s, struct frame *f)
{
	for (uint32_t i = s->nodes[s->n].next; i != s->n && access_of(s, i)->start <= horizon(s, f);
	     i = s->nodes[i].next) {
		const struct gn_access *a = access_of(s, i);

		s->steps++;
		if (a->function == GN_OP_READ
			    ? state_of(s, a->value) == f->state
			    : a->outcome == GN_OP_REJECTED && state_of(s, a->expected) != f->state) {
			set_taken(s, i, true);
			f->must_depend = false;
		}
	}
	horizon(s, f);
	if (!s->states && f->state != UNSEEN)
		f->state = state_of(s, (uint32_t)f->state);
	f->n_taken = s->n_taken;
}

/* Return the state after the writing access @a in @ret. Return: false if @a is impossible or useless. */
static bool apply(struct search *s, const struct frame *f, const struct gn_access *a, uint64_t *ret)
{
	if (a->function == GN_OP_CAS ? state_of(s, a->expected) != f->state
				     : a->function == GN_OP_WRITE && f->must_depend)
		return false;
	*ret = a->function == GN_OP_APPEND ? append(s, f->state, text_of(s, a->value))
					   : state_of(s, a->value);
	if (*ret == f->state)
		return a->outcome == GN_OP_OK;
	if (s->states || f->state == UNSEEN)
		return true;
	const struct usage *old = &s->usage[f->state];

	return old->supplied || old->needed == (a->function == GN_OP_CAS && a->outcome == GN_OP_OK);
}

/* Return the available access, not open, with the lowest number from @from on that is worth trying. */
static uint32_t next_closed(struct search *s, struct frame *f, uint32_t from, uint64_t *ret_state)
{
	const int64_t until = horizon(s, f);
	uint32_t best = NONE;
	uint64_t state;

	for (uint32_t i = s->nodes[s->n].next; i != s->n && access_of(s, i)->start <= until;
	     i = s->nodes[i].next) {
		const uint32_t twin = s->nodes[i].twin;

		s->steps++;
		if (i < from || i > best || !gn_access_writes(access_of(s, i)) ||
		    (twin != NONE && !s->is_taken[twin] && access_of(s, twin)->start <= until))
			continue;
		if (apply(s, f, access_of(s, i), &state)) {
			best = i;
			*ret_state = state;
		}
	}
	return best;
}

/*
 * Take the next move from @f, and describe the result in @next. Move 0 lets the first access pass without
 * effect, if its outcome is unknown. The moves up to n_closed take the access with the number move - 1, and
 * the others take from a pool. Return: false if no move is left.
 */
static bool next_move(struct search *s, struct frame *f, struct frame *next)
{
	uint32_t i = NONE;

	*next = (struct frame){ .state = f->state, .first = f->first, .must_depend = f->must_depend };
	if (!f->move) {
		f->move++;
		if (access_of(s, f->first)->outcome == GN_OP_UNKNOWN) {
			set_taken(s, f->first, true);
			return true;
		}
	}
	if (f->move <= s->n_closed) {
		i = next_closed(s, f, f->move - 1, &next->state);
		f->move = i == NONE ? s->n_closed + 1 : i + 2;
	}
	for (; i == NONE; f->move++, s->steps++) {
		struct pool *p = &s->pools[f->move - s->n_closed - 1];

		if (p == s->pools + s->n_pools || p->start > horizon(s, f))
			return false;
		if (p->next != NONE && access_of(s, p->next)->start <= horizon(s, f) &&
		    apply(s, f, access_of(s, p->next), &next->state)) {
			i = p->next;
			p->next = s->nodes[i].twin;
		}
	}
	next->must_depend = access_of(s, i)->outcome == GN_OP_UNKNOWN;
	set_taken(s, i, true);
	return true;
}

static void undo_move(struct search *s, const struct frame *f)
{
	if (s->taken[f->n_taken] >= s->n_closed)
		s->pools[f->move - s->n_closed - 2].next = s->taken[f->n_taken];
	while (s->n_taken > f->n_taken)
		set_taken(s, s->taken[--s->n_taken], false);
}

static struct position position_of(const struct search *s, const struct frame *f)
{
	struct position p = s->at;

	toggle(&p, mix(f->state + UINT64_C(0xdaa66d2c7ddf743f)) + f->must_depend);
	p.check |= 1; /* an empty slot has 0 */
	return p;
}

/* Return the slot of a failure that implies the failure of @p, or else the empty slot for @p. */
static struct position *find_failure(struct search *s, struct position p)
{
	for (size_t at = p.hash;; at++, s->steps++) {
		struct position *slot = &s->failed[at & (s->failed_cap - 1)];

		if (!slot->check ||
		    (slot->hash == p.hash && slot->check == p.check && !(slot->mask & ~p.mask)))
			return slot;
	}
}

static void remember_failure(struct search *s, struct position p)
{
	if (2 * ++s->n_failed > s->failed_cap) {
		GN_CLEANUP(gn_free_p) struct position *old = s->failed;

		s->failed_cap *= 2;
		s->failed = gn_alloc(s->failed_cap, sizeof(*s->failed));
		for (size_t i = 0; i < s->failed_cap / 2; i++)
			if (old[i].check && !find_failure(s, old[i])->check)
				*find_failure(s, old[i]) = old[i];
	}
	*find_failure(s, p) = p;
	s->steps += MEMO_STEPS;
}

static enum gn_finding_outcome explore(struct search *s, uint64_t limit)
{
	GN_CLEANUP(gn_free_p) struct frame *path = gn_alloc(s->n + 2, sizeof(*path));
	struct frame *f = path;

	for (f->state = UNSEEN; f->first < s->n_closed;) {
		if (s->steps > limit)
			return GN_FINDING_UNJUDGED;
		if (next_move(s, f, f + 1)) {
			take_observers(s, ++f);
			if (!find_failure(s, position_of(s, f))->check)
				continue;
		} else if (f == path) {
			return GN_FINDING_VIOLATED;
		} else {
			remember_failure(s, position_of(s, f));
		}
		undo_move(s, --f);
	}
	return GN_FINDING_HOLDS;
}

enum gn_finding_outcome gn_search_order(const struct gn_register *r, const struct gn_access *accesses,
					uint32_t n, uint64_t limit)
{
	struct search s = {
		.r = r, .accesses = accesses, .n = n, .failed_cap = 64, .steps = n + r->n_values
	};

	link_nodes(&s);
	s.usage = gn_alloc(r->n_values, sizeof(*s.usage));
	s.pools = gn_alloc(n - s.n_closed, sizeof(*s.pools));
	number_states(&s);
	find_twins(&s);
	s.is_taken = gn_alloc(n, sizeof(*s.is_taken));
	s.taken = gn_alloc(n, sizeof(*s.taken));
	s.failed = gn_alloc(s.failed_cap, sizeof(*s.failed));
	const uint64_t free_steps = (uint64_t)FREE_STEPS * n;
	const enum gn_finding_outcome outcome = explore(&s, limit + free_steps);

	r->c->budget -= GN_MIN(r->c->budget, s.steps - GN_MIN(s.steps, free_steps));
	r->c->f->search_steps += s.steps;
	void *arrays[] = { s.nodes, s.usage, s.pools, s.states, s.compared, s.is_taken, s.taken, s.failed };

	for (size_t i = 0; i < GN_ARRAY_LEN(arrays); i++)
		free(arrays[i]);
	return outcome;
}
