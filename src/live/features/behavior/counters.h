/* SPDX-License-Identifier: MIT */
/* Finds the coverage counters of Go or of SanitizerCoverage in an untrusted 64-bit ELF file. */
#pragma once

#include "util/util.h"

enum { GN_ARRAY_COUNTERS_MAX = 1 << 22 };

struct gn_counter_array {
	uint64_t offset; /* from the entry point, modulo 2^64 */
	size_t n;	 /* 0 if the counters cannot be found, or are too many */
	size_t width;	 /* bytes per counter; 0 if the program is not instrumented */
};

struct gn_counter_array gn_counter_array_find(int fd);
