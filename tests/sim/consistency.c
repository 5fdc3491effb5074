/* SPDX-License-Identifier: MIT */
/*
 * Compares the checkers of src/history with brute force on small random histories. The brute force tries
 * all orders for linearizability, and spells out the other definitions as nested loops. A history comes from
 * a correct store, and then gets some of its results falsified. Timestamps are small, so many are equal.
 *
 *	consistency		30,000 histories
 *	consistency long	1,000,000 histories
 */
#include "history/check.h"
#include "models.h"
#include "util/rand.h"

#define EACH_OP(t, x) for (const struct op *x = (t)->ops; x < (t)->ops + (t)->n; x++)
#define NEVER	      1000
#define ALL	      UINT32_MAX

enum { OPS_MAX = 20, VALUES = 16, TEXT_MAX = 48, REPLICAS = 3 };

struct op {
	int start, end, session, replica, key, final;
	enum gn_op_function function;
	enum gn_op_outcome outcome;
	char value[TEXT_MAX], expected[TEXT_MAX]; /* a read of a set has one letter for each member */
};

struct trial {
	bool is_set, appends, incomplete, is_healthy;
	int clock_error, n;
	char initial[2];
	struct op ops[OPS_MAX];
};

struct verdict {
	size_t count[GN_N_GUARANTEES];
	int staleness[OPS_MAX];
};

static struct gn_rand generator;

static int below(int n)
{
	return (int)gn_rand_below(&generator, (uint64_t)n);
}

static bool same(const char *a, const char *b)
{
	return !strcmp(a, b);
}

/* Execute @op on a correct store. Return: whether the comparison of a cas, if any, succeeded. */
static bool execute(const struct op *op, char *state)
{
	if (op->function == GN_OP_CAS && !same(state, op->expected))
		return false;
	if (op->function == GN_OP_APPEND || (op->function == GN_OP_ADD && !strstr(state, op->value)))
		strcat(state, op->value);
	else if (op->function == GN_OP_WRITE || op->function == GN_OP_CAS)
		strcpy(state, op->value);
	return true;
}

/* Return the current value of the key of @op, or one of any operation so far. */
static const char *some_value(const struct trial *t, const char *state)
{
	const struct op *other = &t->ops[below(t->n)];

	return !below(3) ? state : below(8) ? other->value : t->initial;
}

static void falsify(struct trial *t, struct op *op)
{
	char copy[TEXT_MAX];
	const size_t n = strlen(op->value);

	t->is_healthy = false;
	strcpy(copy, some_value(t, ""));
	if (op->function == GN_OP_CAS && below(2))
		strcpy(op->expected, copy);
	else if (op->function != GN_OP_READ)
		op->outcome = op->function == GN_OP_CAS ? below(4) : below(2) ? GN_OP_FAILED : GN_OP_OK;
	else if (!t->is_set)
		strcpy(op->value, copy);
	else if (n && below(4))
		op->value[below((int)n)] = op->value[n - 1], op->value[n - 1] = '\0';
	else
		op->value[n] = (char)('a' + below(6));
}

static void draw_final_reads(struct trial *t, char state[2][TEXT_MAX], int now)
{
	const int key = t->ops[0].key, replicas = 1 + below(REPLICAS), rounds = 1 + below(2);

	for (int i = 0; i < rounds * replicas; i++) {
		struct op *op = &t->ops[t->n++];

		*op = (struct op){ now,	       now + below(3),
				   1,	       1 + i % replicas,
				   key,	       1 + i / replicas,
				   GN_OP_READ, below(8) ? GN_OP_OK : GN_OP_FAILED,
				   "",	       "" };
		strcpy(op->value, state[key]);
		now += below(3);
	}
}

static void draw(struct trial *t)
{
	const int n = 2 + below(10), width = 1 + below(6), keys = below(6) ? 1 : 2, unknown = below(4);
	const int alphabet = below(2) ? 0 : 2 + below(3), reads = 1 + below(4), cas = below(4),
		  pace = 2 + below(3);
	char state[2][TEXT_MAX];
	int now = 0;

	*t = (struct trial){ .is_set = !below(4), .is_healthy = true, .clock_error = !below(8) };
	t->appends = !t->is_set && !below(8);
	t->initial[0] = t->is_set || below(4) ? '\0' : 'a';
	strcpy(state[0], t->initial);
	strcpy(state[1], t->initial);
	for (; t->n < n; now += below(pace)) {
		struct op *op = &t->ops[t->n++];

		*op = (struct op){ now - below(width),
				   now + below(width),
				   1 + below(2),
				   1 + !below(4),
				   t->is_set ? 0 : below(keys),
				   0,
				   GN_OP_READ,
				   GN_OP_OK,
				   "",
				   "" };
		if (below(6) < reads) {
			strcpy(op->value, state[op->key]);
			op->outcome = below(12) ? GN_OP_OK : GN_OP_UNKNOWN;
			continue;
		}
		op->function = t->is_set		? GN_OP_ADD
			       : t->appends && below(2) ? GN_OP_APPEND
			       : below(4) < cas		? GN_OP_CAS
							: GN_OP_WRITE;
		strcpy(op->expected, some_value(t, state[op->key]));
		op->value[0] = (char)('a' + (alphabet ? below(alphabet) : t->n));
		op->outcome = below(8) < unknown ? GN_OP_UNKNOWN : below(12) ? GN_OP_OK : GN_OP_FAILED;
		if (op->outcome == GN_OP_UNKNOWN)
			op->end = op->start + below(width);
		if (op->outcome == GN_OP_FAILED || (op->outcome == GN_OP_UNKNOWN && below(2)))
			continue;
		if (!execute(op, state[op->key]) && op->outcome == GN_OP_OK)
			op->outcome = GN_OP_REJECTED;
	}
	if (t->is_set || !below(4))
		draw_final_reads(t, state, now + below(2 * width));
	for (int lies = below(4); lies--;)
		falsify(t, &t->ops[below(t->n)]);
	/* A store that forgets a value. */
	for (int i = below(t->n), letter = 'a' + below(6);
	     t->is_set && !t->is_healthy && letter % 2 && i < t->n; i++) {
		char *at = t->ops[i].function == GN_OP_READ ? strchr(t->ops[i].value, letter) : NULL;

		if (at)
			memmove(at, at + 1, strlen(at));
	}
	if (t->is_healthy && !alphabet && !below(4)) {
		t->incomplete = true;
		t->n--;
		t->ops[below(t->n)] = t->ops[t->n];
	}
	for (int i = 1; i < t->n; i++) {
		struct op *other = &t->ops[below(i + 1)], op = *other;

		*other = t->ops[i];
		t->ops[i] = op;
	}
}

static int start_of(const struct trial *t, const struct op *op)
{
	return op->start - t->clock_error;
}

static int end_of(const struct trial *t, const struct op *op)
{
	return op->outcome == GN_OP_UNKNOWN ? NEVER : op->end + t->clock_error;
}

static bool precedes(const struct trial *t, const struct op *a, const struct op *b)
{
	return end_of(t, a) < start_of(t, b);
}

static bool is_read(const struct op *op)
{
	return op->function == GN_OP_READ && op->outcome == GN_OP_OK;
}

static bool may_write(const struct op *op)
{
	return op->function != GN_OP_READ && (op->outcome == GN_OP_OK || op->outcome == GN_OP_UNKNOWN);
}

static uint32_t bit(const struct trial *t, const struct op *op)
{
	return 1u << (op - t->ops);
}

/* Return whether some of the operations @left, among them all @required, can follow one another. */
static bool has_order(const struct trial *t, uint32_t left, uint32_t required, const char *state)
{
	if (!(left & required))
		return true;
	EACH_OP (t, op) {
		uint32_t before = 0;
		char next[TEXT_MAX];

		if (!(left & bit(t, op)))
			continue;
		EACH_OP (t, other)
			before |= precedes(t, other, op) ? bit(t, other) : 0;
		if (before & left & required)
			continue;
		strcpy(next, state);
		const bool fits = op->function == GN_OP_READ	  ? same(state, op->value)
				  : op->outcome == GN_OP_REJECTED ? !same(state, op->expected)
								  : execute(op, next);

		if (fits && has_order(t, left & ~before & ~bit(t, op), required, next))
			return true;
	}
	return false;
}

/* Operations outside @trusted need not have taken place. */
static bool is_linearizable(const struct trial *t, int key, uint32_t trusted)
{
	uint32_t possible = 0, required = 0;

	EACH_OP (t, op) {
		if (op->key == key && (op->outcome == GN_OP_OK || op->outcome == GN_OP_REJECTED))
			required |= bit(t, op) & trusted;
		if (op->key == key && may_write(op))
			possible |= bit(t, op);
	}
	return has_order(t, possible | required, required, t->initial);
}

static bool matches(const struct op *a, const struct op *b)
{
	return a->key == b->key && same(a->value, b->value);
}

static int complete_at(const struct trial *t, const struct op *write)
{
	int end = end_of(t, write), writers = same(write->value, t->initial);

	EACH_OP (t, op) {
		writers += may_write(op) && matches(op, write);
		if (is_read(op) && matches(op, write) && !precedes(t, op, write))
			end = GN_MIN(end, end_of(t, op));
	}
	return writers == 1 ? end : end_of(t, write);
}

static bool supplies(const struct trial *t, const struct op *write, const struct op *read)
{
	return may_write(write) && matches(write, read) && !precedes(t, read, write);
}

static bool has_source(const struct trial *t, const struct op *read)
{
	EACH_OP (t, op)
		if (supplies(t, op, read))
			return true;
	return same(read->value, t->initial);
}

static bool is_newer(const struct trial *t, const struct op *write, const struct op *read)
{
	EACH_OP (t, op)
		if (supplies(t, op, read) && complete_at(t, op) >= start_of(t, write))
			return false;
	return may_write(write) && write->key == read->key;
}

static bool saw_newer(const struct trial *t, const struct op *earlier, const struct op *read)
{
	EACH_OP (t, op)
		if (may_write(op) && matches(op, earlier) && !is_newer(t, op, read))
			return false;
	return is_read(earlier) && earlier->key == read->key && has_source(t, earlier) &&
	       !same(earlier->value, t->initial);
}

/* Count the value of @read, unless another read without a source had it earlier. */
static void judge_unwritten(const struct trial *t, const struct op *read, struct verdict *v)
{
	bool refused = false;

	EACH_OP (t, op) {
		if (is_read(op) && matches(op, read) &&
		    (op->end < read->end || (op->end == read->end && op < read)))
			return;
		refused |= op->function != GN_OP_READ && matches(op, read) && !precedes(t, read, op);
	}
	v->count[refused ? GN_GUARANTEE_NO_REFUSED : GN_GUARANTEE_NO_INVENTED]++;
}

static void judge_register_read(const struct trial *t, const struct op *read, struct verdict *v)
{
	int *staleness = &v->staleness[read - t->ops];
	bool missed_own = false, went_back = false;

	EACH_OP (t, op) {
		const bool follows =
			op->session == read->session && !op->final && !read->final && precedes(t, op, read);

		if (is_newer(t, op, read))
			*staleness = GN_MAX(*staleness, start_of(t, read) - complete_at(t, op));
		missed_own |= follows && is_newer(t, op, read);
		went_back |= follows && saw_newer(t, op, read);
	}
	v->count[GN_GUARANTEE_READ_YOUR_WRITES] += missed_own;
	v->count[GN_GUARANTEE_MONOTONIC_READS] += went_back;
}

static bool holds(const struct op *read, char letter)
{
	return is_read(read) && strchr(read->value, letter);
}

static bool flickers(const struct trial *t, char letter, int replica)
{
	EACH_OP (t, a)
		EACH_OP (t, b)
			if (holds(a, letter) && is_read(b) && !holds(b, letter) && precedes(t, a, b))
				EACH_OP (t, c)
					if (holds(c, letter) && precedes(t, b, c) && a->replica == replica &&
					    b->replica == replica && c->replica == replica)
						return true;
	return false;
}

/* Return whether the value, which @proof shows to have been in the set, is certainly gone at the end. */
static bool is_gone(const struct trial *t, const struct op *proof, char letter)
{
	bool answered = false, silent = false, has_later = false;

	for (int replica = 1; replica <= REPLICAS; replica++) {
		const struct op *last = NULL;
		bool asked = false;

		EACH_OP (t, op) {
			asked |= op->final && op->replica == replica;
			if (op->final && op->replica == replica && is_read(op) &&
			    (!last || op->final > last->final))
				last = op;
		}
		silent |= asked && !last;
		answered |= last != NULL;
		if (last && (holds(last, letter) || !precedes(t, proof, last)))
			return false;
		for (const char *p = last ? last->value : ""; *p; p++) {
			int adds = 0, later = 0;

			EACH_OP (t, op) {
				adds += may_write(op) && op->value[0] == *p;
				later += may_write(op) && op->value[0] == *p && precedes(t, proof, op);
			}
			has_later |= adds && adds == later;
		}
	}
	return answered && (!silent || has_later);
}

static void judge_member(const struct trial *t, char letter, struct verdict *v)
{
	const struct op *seen = NULL;
	bool twice = false, acknowledged = false, lost = false, written = false, refused = false;
	int adds = 0;

	EACH_OP (t, op) {
		if (holds(op, letter) && (!seen || op->end < seen->end))
			seen = op;
		twice |= holds(op, letter) && strchr(op->value, letter) != strrchr(op->value, letter);
	}
	EACH_OP (t, add) {
		if (add->function != GN_OP_ADD || add->value[0] != letter)
			continue;
		adds += may_write(add);
		*(may_write(add) ? &written : &refused) |= seen && !precedes(t, seen, add);
		if (add->outcome != GN_OP_OK)
			continue;
		acknowledged = true;
		lost |= is_gone(t, add, letter);
		EACH_OP (t, op)
			if (is_read(op) && !holds(op, letter))
				v->staleness[op - t->ops] =
					GN_MAX(v->staleness[op - t->ops], start_of(t, op) - end_of(t, add));
	}
	v->count[refused ? GN_GUARANTEE_NO_REFUSED : GN_GUARANTEE_NO_INVENTED] += seen && !written;
	v->count[GN_GUARANTEE_NO_DUPLICATES] += twice && adds <= 1;
	v->count[GN_GUARANTEE_NO_LOST] += lost;
	v->count[GN_GUARANTEE_NO_REVOKED] += !acknowledged && seen && is_gone(t, seen, letter);
	for (int replica = 1; replica <= REPLICAS; replica++)
		v->count[GN_GUARANTEE_NO_FLICKER] += flickers(t, letter, replica);
}

static bool is_conclusive(const struct trial *t, const struct op *read)
{
	EACH_OP (t, op)
		if (op->final > read->final ||
		    (may_write(op) && op->key == read->key && op->end + t->clock_error >= start_of(t, read)))
			return false;
	return is_read(read) && read->final;
}

/* Return whether a write with an unknown outcome can explain that @read lacks the @value of another read. */
static bool may_come_late(const struct trial *t, const struct op *read, const char *value)
{
	bool is_pending = false;

	EACH_OP (t, op) {
		const bool has_value = t->is_set ? strstr(op->value, value) != NULL : same(op->value, value);

		if (op->key != read->key)
			continue;
		if (has_value && op->outcome == GN_OP_OK && (t->is_set || op->final) && precedes(t, op, read))
			return false;
		is_pending |= may_write(op) && op->outcome == GN_OP_UNKNOWN &&
			      (has_value || op->function == GN_OP_APPEND);
	}
	return is_pending && read->final == 1;
}

static bool contradicts(const struct trial *t, const struct op *a, const struct op *b)
{
	if (!t->is_set)
		return !matches(a, b) && !may_come_late(t, a, b->value) && !may_come_late(t, b, a->value);
	for (const char *v = a->value; *v; v++)
		if (!strchr(b->value, *v) && !may_come_late(t, b, (char[]){ *v, '\0' }))
			return true;
	return false;
}

static bool diverges(const struct trial *t)
{
	EACH_OP (t, a)
		EACH_OP (t, b)
			if (a->final && is_conclusive(t, a) && is_conclusive(t, b) && contradicts(t, a, b))
				return true;
	return false;
}

static struct verdict judge(const struct trial *t)
{
	struct verdict v = { 0 };

	for (int i = 0; t->is_set && i < VALUES; i++)
		judge_member(t, (char)('a' + i), &v);
	for (int key = 0; !t->is_set && key < 2; key++)
		v.count[GN_GUARANTEE_LINEARIZABLE] += !is_linearizable(t, key, ALL);
	EACH_OP (t, read) {
		bool appends = false;

		EACH_OP (t, op)
			appends |= op->key == read->key && op->function == GN_OP_APPEND && may_write(op);
		if (!t->is_set && !appends && is_read(read))
			(has_source(t, read) ? judge_register_read : judge_unwritten)(t, read, &v);
		v.count[GN_GUARANTEE_NO_STALE_READS] += v.staleness[read - t->ops] > 0;
	}
	v.count[GN_GUARANTEE_CONVERGED] = diverges(t);
	return v;
}

static uint32_t intern(struct gn_history *h, const char *text, size_t n)
{
	uint32_t id;

	if (gn_history_intern(h, text, n, &id))
		abort();
	return id;
}

static void convert(const struct trial *t, struct gn_history *h)
{
	*h = (struct gn_history){ .model = t->is_set ? GN_HISTORY_SET : GN_HISTORY_REGISTER,
				  .incomplete = t->incomplete,
				  .clock_error = t->clock_error,
				  .unit = "line" };
	h->initial = intern(h, t->initial, strlen(t->initial));
	EACH_OP (t, op) {
		struct gn_op o = { .start = op->start,
				   .end = op->end,
				   .session = intern(h, &"OPQ"[op->session], 1),
				   .replica = intern(h, &"QRST"[op->replica], 1),
				   .key = intern(h, &"01"[op->key], 1),
				   .final = (uint16_t)op->final,
				   .function = op->function,
				   .outcome = op->outcome };
		struct gn_text_range ranges[TEXT_MAX];
		const size_t n = strlen(op->value);

		if (t->is_set && op->function == GN_OP_READ) {
			for (size_t i = 0; i < n; i++)
				ranges[i].first = ranges[i].last = intern(h, op->value + i, 1);
			if (gn_history_set_members(h, &o, ranges, n))
				abort();
		} else {
			o.value = intern(h, op->value, n);
			o.expected = intern(h, op->expected, strlen(op->expected));
		}
		if (gn_history_add(h, &o))
			abort();
	}
}

/* The witness must violate the property by itself. It must also disprove linearizability whatever the other
 * operations did, since a read without its write would be a cheap violation. */
static bool is_proof(const struct trial *t, const struct gn_findings *f, const struct gn_anomaly *a)
{
	struct trial part = *t;
	uint32_t trusted = 0;

	part.n = (int)a->n_witness;
	for (int i = 0; i < part.n; i++) {
		part.ops[i] = t->ops[f->witnesses[a->witness + i]];
		trusted |= 1u << f->witnesses[a->witness + i];
	}
	if (__builtin_popcount(trusted) != part.n || !judge(&part).count[a->property])
		return false;
	return t->is_set || a->property == GN_GUARANTEE_CONVERGED ||
	       !is_linearizable(t, t->ops[a->op].key, trusted);
}

struct tally {
	unsigned wrong[GN_N_GUARANTEES], outcomes[GN_N_GUARANTEES][3];
	unsigned witnesses, false_witnesses, searched, unjudged, blamed, healthy;
};

static void describe(const struct trial *t, const char *why, const char *text)
{
	static const char *const outcomes[] = { "ok", "failed", "rejected", "unknown" };
	static int n_described;

	if (n_described++ >= 5)
		return;
	printf("# %s (initial '%s', clock error %d, incomplete %d): %s\n", why, t->initial, t->clock_error,
	       t->incomplete, text ?: "");
	EACH_OP (t, op)
		printf("#   %d..%d session %d replica %d key %d final %d: %s '%s' (expected '%s') %s\n",
		       op->start, op->end, op->session, op->replica, op->key, op->final,
		       gn_op_function_name(op->function), op->value, op->expected, outcomes[op->outcome]);
}

static void compare(const struct trial *t, struct tally *n)
{
	const struct verdict expected = t->incomplete ? (struct verdict){ 0 } : judge(t);
	bool has_evidence = false;
	struct gn_history h;
	struct gn_findings f;

	convert(t, &h);
	gn_history_check(&h, GN_SEARCH_BUDGET, &f);
	EACH_OP (t, op)
		EACH_OP (t, read)
			has_evidence |=
				!t->incomplete && op->key == read->key && op->function != GN_OP_READ &&
				read->function == GN_OP_READ && op->outcome == GN_OP_OK &&
				read->outcome == GN_OP_OK &&
				(op->end < read->start || strcmp(read->value, t->is_set ? "" : t->initial));
	for (size_t p = 0; p < GN_N_GUARANTEES; p++) {
		n->outcomes[p][f.of[p].outcome]++;
		if (f.of[p].count == expected.count[p] &&
		    (has_evidence || f.of[p].outcome != GN_FINDING_HOLDS))
			continue;
		n->wrong[p]++;
		describe(t, gn_guarantees[p].name, f.of[p].text);
	}
	for (const struct gn_anomaly *a = f.anomalies; a < f.anomalies + f.n_anomalies; a++) {
		GN_CLEANUP(gn_free_p) char *text = gn_anomaly_text(&h, &f, a);

		n->witnesses++;
		if (a->property == GN_GUARANTEE_NO_STALE_READS)
			n->wrong[a->property] += a->staleness != expected.staleness[a->op];
		if (!is_proof(t, &f, a)) {
			n->false_witnesses++;
			describe(t, "a false witness", text);
		}
	}
	n->searched += f.search_steps > 0;
	n->unjudged +=
		!t->is_set && has_evidence && f.of[GN_GUARANTEE_LINEARIZABLE].outcome == GN_FINDING_UNJUDGED;
	n->healthy += t->is_healthy;
	n->blamed += t->is_healthy && f.n_anomalies;
	gn_findings_done(&f);
	gn_history_done(&h);
}

int main(int argc, char **argv)
{
	struct tally n = { 0 };
	struct trial trial;
	struct test t;

	test_begin(&t, argc, argv);
	const unsigned histories = t.is_long ? 1000000 : 30000;

	for (unsigned seed = 1; seed <= histories; seed++) {
		gn_rand_init(&generator, seed, GN_RAND_SCHEDULE, 0);
		draw(&trial);
		compare(&trial, &n);
	}
	for (size_t p = 0; p < gn_guarantee_of_level(0); p++) { /* isolation.c tests the levels */
		const unsigned *seen = n.outcomes[p];

		check(&t, !n.wrong[p] && seen[GN_FINDING_HOLDS] > 100 && seen[GN_FINDING_VIOLATED] > 20,
		      "%s: %u disagreements; it holds in %u histories and is violated in %u",
		      gn_guarantees[p].name, n.wrong[p], seen[GN_FINDING_HOLDS], seen[GN_FINDING_VIOLATED]);
	}
	check(&t, !n.false_witnesses, "%u of %u witnesses are no violation", n.false_witnesses, n.witnesses);
	check(&t, !n.unjudged, "%u of %u histories needed the search, which gave up on %u", n.searched,
	      histories, n.unjudged);
	check(&t, !n.blamed, "%u of %u histories of a correct store were blamed", n.blamed, n.healthy);
	return test_end(&t);
}
