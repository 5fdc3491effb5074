/* SPDX-License-Identifier: MIT */
/* Recognizes the failures that an earlier finding explains, by the shapes of their schedules. */
#include "hunt/hunter.h"

static struct gn_fault_counts shape_of(const struct gn_faults *f)
{
	struct gn_fault_counts counts = { .operations = 0 };

	for (uint32_t i = 0; i < f->n; i++) {
		counts.of[f->all[i].kind]++;
		if (f->all[i].kind == GN_DRAWN_OPERATION)
			counts.operations |= UINT64_C(1) << f->all[i].operation;
	}
	return counts;
}

const struct gn_known_shape *gn_hunter_known_shape_in(const struct gn_hunter *h, uint32_t property,
						      const struct gn_faults *f)
{
	const struct gn_fault_counts counts = shape_of(f);

	for (size_t i = 0; i < h->n_shapes; i++) {
		bool is_contained = gn_finding_breaks(h->shapes[i].finding, property) &&
				    !(h->shapes[i].counts.operations & ~counts.operations);

		for (int kind = 0; is_contained && kind < GN_DRAWN_KINDS; kind++)
			is_contained = h->shapes[i].counts.of[kind] <= counts.of[kind];
		if (is_contained)
			return &h->shapes[i];
	}
	return NULL;
}

void gn_hunter_add_shape(struct gn_hunter *h, const struct gn_faults *faults, struct gn_finding *f)
{
	const struct gn_fault_counts counts = shape_of(faults);
	uint32_t n = 0, kinds = 0;

	*GN_APPEND(h->shapes, h->n_shapes, h->cap_shapes) = (struct gn_known_shape){ counts, f };
	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		n += counts.of[kind];
		kinds |= (uint32_t)(counts.of[kind] > 0) << kind;
	}
	if (n == f->shrunk.faults.n) /* a larger shape may contain faults that play no part */
		f->other_kinds |= kinds & ~gn_faults_kinds(&f->shrunk.faults);
}

/* Use @choice to pick a kind in @shape, and remove that kind from @f. Return: false if @shape is empty. */
static bool remove_kind_of(struct gn_faults *f, const struct gn_fault_counts *shape, uint64_t choice)
{
	enum gn_drawn_kind kinds[GN_DRAWN_KINDS] = { 0 };
	uint32_t n = 0;

	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		if (shape->of[kind])
			kinds[n++] = kind;
	for (uint32_t i = f->n; n && i--;)
		if (f->all[i].kind == kinds[choice % n] &&
		    (f->all[i].kind != GN_DRAWN_OPERATION || shape->operations >> f->all[i].operation & 1))
			gn_faults_remove(f, i, 1);
	return n;
}

/* Shrinking every failure would cost dozens of runs each. A failure is new only if it persists without the
 * faults that form a known shape, and one run decides that. */
bool gn_hunter_follow_up(const struct gn_hunter *h, const struct gn_candidate *c,
			 const struct gn_trial_outcome *o, uint32_t property, struct gn_candidate *ret)
{
	const struct gn_known_shape *known;

	*ret = *c;
	if (h->o->subject->properties[property].is_eventual &&
	    !(h->live && gn_hunter_has_waited(h, c, o, property))) {
		ret->duration = h->o->space->patient_duration;
		ret->extension = 0;
	}
	while ((known = gn_hunter_known_shape_in(h, property, &ret->faults)))
		if (!remove_kind_of(&ret->faults, &known->counts,
				    c->faults.n ? c->faults.all[0].at / GN_MSEC : 0) ||
		    !ret->faults.n)
			return false;
	return true;
}
