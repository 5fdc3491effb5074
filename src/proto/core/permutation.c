/* SPDX-License-Identifier: MIT */
/* Pseudorandom permutations, declared in gossipnet/protocol.h: a Feistel network on side * side numbers, with
 * addition modulo side in place of XOR. */
#include "gossipnet/protocol.h"

/* Six rounds suffice for thousands of elements, but a dozen elements need ten rounds to be uniform. */
#define FEISTEL_ROUNDS 10

struct gn_permutation gn_permutation(uint32_t n, uint64_t key)
{
	uint32_t root = 0;

	/* Find the largest root with root * root < n, bit by bit. */
	for (uint32_t bit = UINT32_C(1) << 15; bit; bit >>= 1) {
		if ((uint64_t)(root + bit) * (root + bit) < n)
			root += bit;
	}
	return (struct gn_permutation){ .key = key, .n = n, .side = root + 1 };
}

static uint32_t shift(const struct gn_permutation *p, uint32_t round, uint32_t half)
{
	uint64_t draw = gn_mix(p->key ^ ((uint64_t)round << 32 | half)) >> 32;

	return (uint32_t)(draw * p->side >> 32);
}

/* Cycle walking: a result outside [0, n) is permuted again until it is in range. */
uint32_t gn_permute(const struct gn_permutation *p, uint32_t i)
{
	const uint32_t side = p->side;
	uint64_t x = i;

	do {
		uint32_t left = (uint32_t)(x / side), right = (uint32_t)(x % side);

		for (uint32_t round = 1; round <= FEISTEL_ROUNDS; round++) {
			uint32_t sum = left + shift(p, round, right);

			left = right;
			right = sum < side ? sum : sum - side;
		}
		x = (uint64_t)left * side + right;
	} while (x >= p->n);
	return (uint32_t)x;
}

uint32_t gn_permute_back(const struct gn_permutation *p, uint32_t i)
{
	const uint32_t side = p->side;
	uint64_t x = i;

	do {
		uint32_t left = (uint32_t)(x / side), right = (uint32_t)(x % side);

		for (uint32_t round = FEISTEL_ROUNDS; round; round--) {
			uint32_t sum = right + side - shift(p, round, left);

			right = left;
			left = sum < side ? sum : sum - side;
		}
		x = (uint64_t)left * side + right;
	} while (x >= p->n);
	return (uint32_t)x;
}
