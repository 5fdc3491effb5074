/* SPDX-License-Identifier: MIT */
/*
 * Seeded pseudorandom numbers: xoshiro256++ (Blackman and Vigna, "Scrambled linear pseudorandom number
 * generators", ACM TOMS 47, 2021), initialized with splitmix64. There is no global generator; each module
 * keeps its own generator state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct gn_rand {
	uint64_t s[4];
};

/* Independent random streams, one per purpose, so that drawing from one never changes another. Never
 * renumber them: the results for a given seed depend on these values. */
enum gn_rand_stream {
	GN_RAND_TOPOLOGY = 1, /* graph generators */
	GN_RAND_OVERLAY = 2,
	GN_RAND_PROTOCOL =
		3,	   /* the gossip protocol's timer phase and peer choices; one per node and restart */
	GN_RAND_NETEM = 4, /* one per link direction */
	GN_RAND_SCHEDULE = 5,
	GN_RAND_RESAMPLE = 6,	/* bootstrap resampling in a study */
	GN_RAND_ORIGIN = 7,	/* choice of the nodes that publish events */
	GN_RAND_SELECTOR = 8,	/* choice of the nodes that a selector in the schedule stands for */
	GN_RAND_CLASS = 12,	/* division of a group into classes; one per entry of `nodes:` */
	GN_RAND_HUNT = 20,	/* the faults of a hunt; one per run */
	GN_RAND_MUTATION = 21,	/* the search for a worst case; one per run */
	GN_RAND_WORKLOAD = 22,	/* the operation and key of a client's request; one per request */
	GN_RAND_DISK = 23,	/* the errors of a disk, and the damage to its files */
	GN_RAND_START = 24,	/* the delay of a program in virtual time; one per node and restart */
	GN_RAND_VARIATION = 30, /* the times of a finding's schedule; one per variation */
};

/* Initialize the generator for (@seed, @stream, @index). Different triples give unrelated sequences. */
void gn_rand_init(struct gn_rand *r, uint64_t seed, enum gn_rand_stream stream, uint64_t index);

/* Derive a seed from (@seed, @stream, @index) for another kind of generator, such as struct gn_random of
 * gossipnet/protocol.h. Different triples give unrelated seeds. */
uint64_t gn_rand_seed(uint64_t seed, enum gn_rand_stream stream, uint64_t index);

/* Return the @index argument of gn_rand_init() or gn_rand_seed() for a @member that has been restarted
 * @generation times. Each restart gets a different index, so a restarted process draws new random numbers. */
static inline uint64_t gn_rand_generation_index(uint32_t member, uint32_t generation)
{
	return member + ((uint64_t)generation << 32);
}

/* Return 64 uniformly random bits. */
uint64_t gn_rand_next(struct gn_rand *r);

/* Return an unbiased uniform number in [0, @n), for @n > 0 (Lemire, ACM TOMACS 29(1), 2019). */
uint64_t gn_rand_below(struct gn_rand *r, uint64_t n);

/* Return true with a probability of @ppm parts per million. Nothing is drawn if @ppm is 0. */
static inline bool gn_rand_chance(struct gn_rand *r, uint32_t ppm)
{
	return ppm && gn_rand_below(r, 1000000) < ppm;
}
