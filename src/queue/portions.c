/* SPDX-License-Identifier: MIT */
#include "queue/portions.h"

#define LENGTH GN_SEC

enum { OUT = 1, ALONE = 2 };

static uint64_t work_of(const struct gn_portions *p, uint32_t run)
{
	return gn_study_is_live(p->work->plan, run) ? 0 : gn_study_work_of(p->work->plan, run);
}

int gn_portions_init(struct gn_portions *p, const struct gn_study_work *w)
{
	*p = (struct gn_portions){ .work = w, .flags = calloc(w->plan->n_runs, 1) };
	for (uint32_t i = 0; i < w->order.n; i++)
		p->left += work_of(p, w->order.runs[i]);
	return p->flags ? 0 : -ENOMEM;
}

void gn_portions_done(struct gn_portions *p)
{
	free(p->flags);
}

uint32_t gn_portions_next(struct gn_portions *p)
{
	for (; p->next < p->work->order.n; p->next++) {
		const uint32_t run = p->work->order.runs[p->next];

		if (!p->work->has[run] && !(p->flags[run] & OUT))
			return run;
	}
	return GN_NONE;
}

void gn_portions_take(struct gn_portions *p, gn_dur each, uint32_t workers, struct gn_portion *ret)
{
	const uint32_t first = gn_portions_next(p);
	const struct gn_study_point *point = &p->work->plan->points[gn_study_point_of(p->work->plan, first)];
	const uint64_t work = work_of(p, first);
	const uint64_t share = work && !p->flags[first] ? p->left / work / 2 / GN_MAX(workers, 1u) : 1;
	const uint64_t most = GN_MIN(share, LENGTH / GN_MAX(each, LENGTH / GN_JOB_RUNS_MAX));

	ret->runs[0] = first;
	ret->n = 1;
	for (uint32_t i = 1; i < point->n_runs && ret->n < most; i++) {
		const uint32_t run = point->first_run + (first - point->first_run + i) % point->n_runs;

		if (!p->work->has[run] && !p->flags[run])
			ret->runs[ret->n++] = run;
	}
	for (uint32_t i = 0; i < ret->n; i++)
		p->flags[ret->runs[i]] |= OUT;
	p->left -= ret->n * work;
}

void gn_portions_return(struct gn_portions *p, const struct gn_portion *portion, bool alone)
{
	for (uint32_t i = 0; i < portion->n; i++) {
		const uint32_t run = portion->runs[i];

		if (p->work->has[run])
			continue;
		p->flags[run] = alone ? ALONE : p->flags[run] & ALONE;
		p->left += work_of(p, run);
		p->next = 0;
	}
}
