/* SPDX-License-Identifier: MIT */
/*
 * Searches for the faults that caused a symptom. Time alone cannot tell which fault caused an outage, so the
 * search also uses the targets of the requests, and which nodes a fault stopped or separated. Faults that
 * this evidence cannot tell apart are all returned.
 */
#include "store/service/causes.h"

/* The end of a fault can cause an outage too, for example when a returning member forces an election. */
#define AFTERMATH ((int64_t)(10 * GN_SEC))

/* Return whether the fault @x by itself keeps the client from getting replies from the node @target. */
static bool blocks(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x,
		   const struct gn_past_client *c, int64_t target)
{
	const enum gn_fault_kind kind = gn_verbs[x->what].kind;
	const bool stops_client = c->reported || gn_verbs[x->what].switches_power;

	if (gn_fault_separates(f, x, c->node, target))
		return true;
	return (kind == GN_FAULT_STOPPED || kind == GN_FAULT_PAUSE) &&
	       (gn_fault_sides(f, x, target) || (stops_client && gn_fault_sides(f, x, c->node)));
}

enum reach { NO_REQUEST, SOME_REQUESTS, ALL_REQUESTS };

static enum reach reach_of(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x,
			   const struct gn_past_client *c, const struct gn_symptom *s)
{
	/* If no request is left, as after the last report of a program, the one before stands in. */
	const size_t first = GN_MIN(s->first, c->n - 1);
	bool some = false, all = true;

	for (size_t i = first; i < GN_MAX(s->after, first + 1) && (all || !some); i++) {
		if (i > first && c->requests[i].target == c->requests[i - 1].target)
			continue;
		const bool blocked = blocks(f, x, c, c->requests[i].target);

		some |= blocked;
		all &= blocked;
	}
	return all ? ALL_REQUESTS : some ? SOME_REQUESTS : NO_REQUEST;
}

/* Add a cause; as the first one if it @is_likeliest so far. */
static void add(struct gn_causes *causes, size_t fault, bool is_likeliest)
{
	causes->all[causes->n++] = fault;
	if (is_likeliest) {
		causes->all[causes->n - 1] = causes->all[0];
		causes->all[0] = fault;
	}
}

/* A loaded server answers old requests, so a fault can be over although it began after the last of them. */
static bool is_new(const struct gn_recorded_fault *x, const struct gn_symptom *s)
{
	return x->begin > s->healthy - GN_RECORDING_DELAY && x->end > s->replied - GN_RECORDING_DELAY;
}

/* Add the new faults before @after, or only those among them that block all of the requests. */
static void add_new(const struct gn_recorded_faults *f, size_t after, const struct gn_past_client *c,
		    const struct gn_symptom *s, struct gn_causes *ret)
{
	enum reach widest = NO_REQUEST;

	for (size_t i = 0; i < after; i++) {
		if (!is_new(&f->all[i], s))
			continue;
		const enum reach reach = reach_of(f, &f->all[i], c, s);

		if (widest == ALL_REQUESTS && reach < widest)
			continue;
		if (reach == ALL_REQUESTS && widest < reach)
			ret->n = 0;
		add(ret, i, reach > widest);
		widest = GN_MAX(widest, reach);
	}
	ret->direct = widest > NO_REQUEST;
}

/* Add the other faults before @after that are still in effect. Without a new fault, also add the one that
 * began or ended last. If one fault ends as another begins, the one that begins is the later. */
static void add_older(const struct gn_recorded_faults *f, size_t after, const struct gn_symptom *s,
		      struct gn_causes *ret)
{
	const bool has_new = ret->n;
	size_t last = SIZE_MAX;
	int64_t latest = INT64_MIN;

	for (size_t i = 0; !has_new && i < after; i++) {
		const struct gn_recorded_fault *x = &f->all[i];
		const int64_t changed =
			x->end <= s->noticed ? GN_MAX(x->begin, x->end - GN_RECORDING_DELAY) : x->begin;

		if (x->end >= s->healthy - AFTERMATH && changed >= latest) {
			latest = changed;
			last = i;
		}
	}
	for (size_t i = 0; i < after; i++)
		if (i == last || (f->all[i].end > s->noticed && !is_new(&f->all[i], s)))
			add(ret, i, i == last);
}

void gn_causes_find(const struct gn_recorded_faults *f, const struct gn_past_client *c,
		    const struct gn_symptom *s, struct gn_causes *ret)
{
	const size_t begun = gn_faults_begun(f, s->noticed + GN_RECORDING_DELAY);

	ret->n = 0;
	add_new(f, begun, c, s, ret);
	if (!ret->direct)
		add_older(f, begun, s, ret);
}
