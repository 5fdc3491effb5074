/* SPDX-License-Identifier: MIT */
/* Computes the median of counts, or of times that may be infinite. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Sort the @n > 0 @values and return their median; for an even @n, the mean of the two middle values. */
double gn_median(int64_t *values, size_t n);

/* Sort the @n > 0 time @values, in which INT64_MAX stands for "never", and return their median. The result
 * is INT64_MAX if either of the middle values is INT64_MAX. */
int64_t gn_median_time(int64_t *values, size_t n);
