/* SPDX-License-Identifier: MIT */
/* Determines the limit of each metric from the arguments of `gossipnet compare --worse-than`. */
#include <math.h>
#include <string.h>

#include "study/compare/costs.h"

/* Convert a percentage such as "10%" to the ratio 1.1. Return 0 if the text is invalid. */
static double read_limit(const char *text, size_t n)
{
	char *end;
	const double percent = strtod(text, &end);

	return end == text || end != text + n - 1 || *end != '%' || !(percent >= 0) || !isfinite(percent)
		       ? 0
		       : 1 + percent / 100;
}

static double *find_limit(struct gn_cost_limits *l, const char *name, size_t n)
{
	for (size_t i = 0; i < GN_METRICS; i++)
		if (gn_metrics[i].uses & GN_FOR_GATE && strlen(gn_metrics[i].option) == n &&
		    !strncasecmp(gn_metrics[i].option, name, n))
			return &l->of[i];
	return NULL;
}

int gn_cost_limits_add(struct gn_cost_limits *l, const char *text, struct gn_err *err)
{
	for (const char *item = text, *end; item; item = *end ? end + 1 : NULL) {
		end = item + strcspn(item, ",");
		const char *equals = memchr(item, '=', (size_t)(end - item));
		const char *percent = equals ? equals + 1 : item;
		double *place = equals ? find_limit(l, item, (size_t)(equals - item)) : &l->all;
		const double limit = percent < end ? read_limit(percent, (size_t)(end - percent)) : 0;

		if (!place || !limit)
			return gn_fail(
				err, -EINVAL,
				"--worse-than %s: expected a percentage such as 10%%, or a list "
				"such as t50=10%%,t99=10%%,t100=10%%,datagrams=10%%,bytes=10%%,"
				"duplicates=10%%,coverage=10%%,detected=10%%; the metrics of a service are outage, downtime, "
				"errors, p50, p99, agreement, lost, elections, crashes and checks; for those of a workload, see gossipnet-consistency(7)",
				text);
		*place = limit;
	}
	return 0;
}

size_t gn_cost_namesake(size_t cost)
{
	size_t i = 0;

	while (!(gn_metrics[i].uses & GN_FOR_GATE) || strcmp(gn_metrics[i].option, gn_metrics[cost].option))
		i++;
	return i;
}

double gn_cost_limit(const struct gn_cost_limits *l, enum gn_metric_id cost)
{
	const size_t first = gn_cost_namesake(cost);
	double limit = l->of[first] ? l->of[first] : l->all;

	/* A run that crashed has no other metric, so no choice of metrics may hide it. */
	if (cost == GN_METRIC_CRASHES && !l->of[cost])
		return gn_cost_limits_given(l);
	if (limit || first != GN_METRIC_COVERAGE)
		return limit;
	/* Times say nothing about events that were never published or delivered, so the strictest limit
	 * on a time also applies to the coverage. */
	for (size_t i = 0; i < GN_METRICS; i++)
		if (gn_metrics[i].source == GN_FROM_EVENTS && l->of[i] && (!limit || l->of[i] < limit))
			limit = l->of[i];
	return limit;
}

bool gn_cost_limits_given(const struct gn_cost_limits *l)
{
	bool given = l->all != 0;

	for (size_t i = 0; i < GN_METRICS; i++)
		given |= l->of[i] != 0;
	return given;
}
