/* SPDX-License-Identifier: MIT */
/* Sorts operations by a rank, such as their start, and keeps the order of equal ones. */
#include <string.h>

#include "history/checker.h"

/* Histories are nearly in order, and then this merge sort takes little more than linear time. */
static void merge_sort(struct gn_ranked *pairs, size_t n, struct gn_ranked *spare)
{
	if (n < 2)
		return;
	size_t right = n / 2, to = right, n_left = 0;

	merge_sort(pairs, right, spare);
	merge_sort(pairs + right, n - right, spare);
	for (; to && pairs[to - 1].rank > pairs[right].rank; to--)
		n_left++;
	memcpy(spare, pairs + to, n_left * sizeof(*pairs));
	for (size_t left = 0; left < n_left; to++)
		pairs[to] =
			right < n && pairs[right].rank < spare[left].rank ? pairs[right++] : spare[left++];
}

uint32_t *gn_sort_ranked(struct gn_ranked *pairs, size_t n)
{
	struct gn_ranked *spare = gn_alloc(n / 2, sizeof(*spare));

	merge_sort(pairs, n, spare);
	free(spare);
	uint32_t *items = gn_alloc(n, sizeof(*items));

	for (size_t i = 0; i < n; i++)
		items[i] = pairs[i].item;
	free(pairs);
	return items;
}
