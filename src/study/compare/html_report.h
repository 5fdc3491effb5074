/* SPDX-License-Identifier: MIT */
/* The HTML report of a comparison of two results. The embedded data is documented in gossipnet-view(7),
 * section COMPARISONS. */
#pragma once

#include "study/compare/costs.h"

/**
 * gn_comparison_html() - write the HTML report of a comparison.
 * @changes: the result of gn_cost_changes().
 * @limits: the allowed regressions; all zeros for no limits.
 * @out: the output file, or "-" for standard output.
 *
 * Return: 0; -ENOTSUP if gossipnet was built without HTML reports; or another -Exxx.
 */
int gn_comparison_html(const struct gn_comparison *c, const struct gn_cost_changes *changes,
		       const struct gn_cost_limits *limits, const char *out, struct gn_err *err);
