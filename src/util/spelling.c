/* SPDX-License-Identifier: MIT */
/* Finds the word that a user has probably misspelled. */
#include <ctype.h>
#include <string.h>
#include "util/util.h"

enum { WORD_MAX = 64 };

/* Return the optimal string alignment distance, which counts insertions, deletions, substitutions and
 * swaps of adjacent characters. */
static unsigned edit_distance(const char *a, const char *b)
{
	size_t na = strlen(a), nb = strlen(b);
	unsigned char d[WORD_MAX + 1][WORD_MAX + 1];

	if (na > WORD_MAX || nb > WORD_MAX)
		return WORD_MAX;
	for (size_t i = 0; i <= na; i++) {
		d[i][0] = (unsigned char)i;
		for (size_t j = 1; j <= nb; j++) {
			if (i == 0) {
				d[i][j] = (unsigned char)j;
				continue;
			}
			int ca = tolower((unsigned char)a[i - 1]), cb = tolower((unsigned char)b[j - 1]);
			unsigned best = d[i - 1][j - 1] + (ca != cb);

			best = GN_MIN(best, d[i - 1][j] + 1u);
			best = GN_MIN(best, d[i][j - 1] + 1u);
			if (i > 1 && j > 1 && ca == tolower((unsigned char)b[j - 2]) &&
			    cb == tolower((unsigned char)a[i - 2]))
				best = GN_MIN(best, d[i - 2][j - 2] + 1u);
			d[i][j] = (unsigned char)best;
		}
	}
	return d[na][nb];
}

const char *gn_nearest(const char *word, const char *(*next)(const void *ctx, size_t i), const void *ctx)
{
	const char *best = NULL;
	unsigned limit = (unsigned)(strlen(word) + 2) / 3, best_distance = limit + 1;

	for (size_t i = 0;; i++) {
		const char *candidate = next(ctx, i);

		if (!candidate)
			return best;
		unsigned distance = edit_distance(word, candidate);

		if (distance < best_distance) {
			best_distance = distance;
			best = candidate;
		}
	}
}
