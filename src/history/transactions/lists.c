/* SPDX-License-Identifier: MIT */
/* Finds the versions of a list. Its longest read shows their order, and every other read must be a prefix of
 * that one. The committed appends that no read shows come after it, in an unknown order. */
#include "history/transactions/key.h"

static uint32_t length_of(const struct gn_key_analysis *k, uint32_t read)
{
	return read == GN_NO_ACCESS ? 0 : gn_step_of(k, read)->n_elements;
}

static uint32_t element_of(const struct gn_key_analysis *k, uint32_t read, uint32_t i)
{
	return k->h->elements[gn_step_of(k, read)->first_element + i];
}

static uint32_t find_longest(const struct gn_key_analysis *k)
{
	uint32_t longest = GN_NO_ACCESS;

	for (uint32_t i = 0; i < k->n; i++)
		if (k->accesses[i].is_read && length_of(k, i) > length_of(k, longest))
			longest = i;
	return longest;
}

static void find_commits(struct gn_key_analysis *k)
{
	const uint32_t longest = find_longest(k);

	for (uint32_t i = 0; i < length_of(k, longest); i++)
		gn_key_note_commit(k, element_of(k, longest, i));
}

/* Store in @ret the version that ends with each element of the @longest read, or GN_NO_ACCESS. */
static void explain_longest(struct gn_key_analysis *k, uint32_t longest, uint32_t *ret)
{
	for (uint32_t i = 0; i < length_of(k, longest); i++) {
		const uint32_t value = element_of(k, longest, i);

		ret[i] = gn_key_explain_value(k, longest, value);
		if (ret[i] == GN_NO_ACCESS)
			continue;
		struct gn_key_access *w = &k->accesses[ret[i]];

		if (w->is_observed) {
			GN_KEY_REPORT(k, GN_TXN_DUPLICATED, value, longest);
			ret[i] = GN_NO_ACCESS;
		} else if (w->earlier_write != GN_NO_ACCESS && !k->accesses[w->earlier_write].is_observed) {
			GN_KEY_REPORT(k, GN_TXN_INCOMPATIBLE_ORDER, value, longest, w->earlier_write, ret[i]);
		}
		w->is_observed = true;
	}
}

/* Return whether the elements of @read from @i on are all committed, after reporting the first that is not.
 */
static bool has_committed_rest(struct gn_key_analysis *k, uint32_t read, uint32_t i)
{
	for (; i < length_of(k, read); i++)
		if (gn_key_explain_value(k, read, element_of(k, read, i)) == GN_NO_ACCESS)
			return false;
	return true;
}

/* A key has at most one incompatible order of two reads, because all later reads would repeat it. */
static void match_reads(struct gn_key_analysis *k, uint32_t longest, const uint32_t *versions)
{
	bool has_diverged = false;

	for (uint32_t read = 0; read < k->n; read++) {
		const uint32_t n = length_of(k, read);
		uint32_t i = 0;

		if (!k->accesses[read].is_read)
			continue;
		while (i < n && element_of(k, read, i) == element_of(k, longest, i))
			i++;
		k->accesses[read].version = i < n ? GN_NO_ACCESS : n ? versions[n - 1] : k->n;
		if (i < n && !has_diverged && versions[i] != GN_NO_ACCESS && has_committed_rest(k, read, i)) {
			GN_KEY_REPORT(k, GN_TXN_INCOMPATIBLE_ORDER, element_of(k, read, i), read, longest);
			has_diverged = true;
		}
	}
}

static void analyze(struct gn_key_analysis *k)
{
	const uint32_t longest = find_longest(k), length = length_of(k, longest);
	GN_CLEANUP(gn_free_p) uint32_t *versions = gn_alloc(length, sizeof(*versions));
	uint32_t last = k->n, n_unobserved = 0;

	explain_longest(k, longest, versions);
	match_reads(k, longest, versions);
	gn_key_add_reads(k);
	for (const uint32_t *v = versions; v < versions + length; v++) {
		if (*v == GN_NO_ACCESS)
			continue;
		gn_key_add_successors(k, last, v, 1, GN_ANY_ORDER);
		last = *v;
	}
	for (uint32_t i = 0; i < k->n; i++) {
		const struct gn_key_access *w = &k->accesses[i];

		if (!w->is_read && !w->is_observed && k->is_committed[w->op] &&
		    (w->earlier_write == GN_NO_ACCESS || k->accesses[w->earlier_write].is_observed))
			k->scratch[n_unobserved++] = i;
	}
	gn_key_add_successors(k, last, k->scratch, n_unobserved, GN_ANY_ORDER);
}

const struct gn_key_model gn_list_model = { find_commits, analyze };
