/* SPDX-License-Identifier: MIT */
/* The shaping parameters of one link direction (delay, loss, rate and the other netem settings), their
 * validation, and the values derived from them. */
#pragma once

#include "config/trace.h"

/* A netem delay distribution table, from iproute2 (normal, pareto, ...) or from the user. Entry i is the
 * deviation from the mean delay at quantile (i + 1/2) / n, in units of 1/8192 of the jitter. */
struct gn_distribution {
	const char *name; /* as in the topology file: "normal", or a file path */
	const int16_t *values;
	uint32_t n;
};

enum gn_loss_model {
	GN_LOSS_RANDOM,		 /* probability loss_ppm per packet, with correlation loss_correlation_ppm */
	GN_LOSS_GILBERT_ELLIOTT, /* loss_states: p, r, 1 - h, 1 - k; tc-netem(8) "loss gemodel" */
	GN_LOSS_STATES,		 /* loss_states: p13, p31, p32, p23, p14; tc-netem(8) "loss state" */
};

/* netem's slotting ("slot" in tc-netem(8)): packets are held and released in bursts at the end of each
 * time slot. All zero disables slotting. */
struct gn_slot {
	gn_dur min_delay, max_delay; /* bounds of the uniform slot length, if there is no distribution */
	const struct gn_distribution *distribution; /* slot length table, scaled by mean and jitter */
	gn_dur mean, jitter;
	uint32_t packets, bytes; /* maximum per slot; 0: unlimited */
};

enum gn_discipline_kind { GN_QUEUE_TAIL_DROP, GN_QUEUE_CODEL };

/* The discipline of the queue in which packets wait for the rate or the trace. */
struct gn_discipline {
	uint64_t kind; /* enum gn_discipline_kind; 64 bits avoid padding, which gn_shape_equal() compares */
	gn_dur target, interval; /* CoDel's parameters (RFC 8289); otherwise 0 */
};

/*
 * The requested shaping of one link direction: the features of netem in Linux 6.1, traces and CoDel. All zero
 * means an unshaped veth. Probabilities and correlations (*_ppm) range from 0 to 1000000. The table in keys.c
 * maps each topology key to its members, which must be adjacent.
 */
struct gn_shape {
	gn_dur delay;  /* one-way delay, ns */
	gn_dur jitter; /* ns: half width of a uniform distribution, otherwise the table's scale */
	const struct gn_distribution *distribution; /* delay distribution; NULL: uniform in delay +- jitter */
	/* correlation between the delays of consecutive packets */
	uint32_t correlation_ppm;
	bool keep_order; /* `order: kept`: jitter does not reorder packets */

	uint32_t loss_ppm, loss_correlation_ppm; /* parameters of GN_LOSS_RANDOM */
	enum gn_loss_model loss_model;
	uint32_t loss_states[5]; /* parameters of the other loss models, ppm */

	/*
	 * The probability that a packet is duplicated. As in netem, duplication is independent of loss, so
	 * the copy may arrive although the original is lost. The copy may also be lost, but is never
	 * duplicated again.
	 */
	uint32_t duplicate_ppm, duplicate_correlation_ppm;
	uint32_t corrupt_ppm, corrupt_correlation_ppm; /* corruption flips one random bit */
	/* A reordered packet is sent immediately, ahead of the delayed packets. The next reorder_gap - 1
	 * packets are never reordered. If reorder_ppm is set, a gap of 0 means 1. */
	uint32_t reorder_ppm, reorder_correlation_ppm, reorder_gap;

	uint64_t rate_bps;	 /* bits per second; 0: unlimited */
	int32_t packet_overhead; /* bytes added to each packet's size for rate limiting; may be negative */
	uint32_t cell_size;	 /* link-layer cell size in bytes, to which packets are rounded up; 0: none */
	int32_t cell_overhead;	 /* bytes added to each cell */
	const struct gn_trace *trace; /* limits the throughput instead of a rate; NULL: none */
	struct gn_discipline queue;
	struct gn_slot slot;

	/* netem queue limit in packets; by default derived from rate and delay; 0 if unshaped */
	uint32_t limit;
	bool limit_given; /* the user set `limit:` */
	bool ecn;	  /* mark ECN-capable packets instead of dropping them in the loss model or CoDel */
};

/* One bit for each link shaping key of a topology file (delay, jitter, loss and so on). A mask of these
 * bits selects a subset of a link's settings, such as those that a scheduled action changes. */
enum gn_shape_field {
	GN_SHAPE_DELAY = 1 << 0,
	GN_SHAPE_JITTER = 1 << 1,
	GN_SHAPE_DISTRIBUTION = 1 << 2,
	GN_SHAPE_CORRELATION = 1 << 3,
	GN_SHAPE_ORDER = 1 << 4,
	GN_SHAPE_LOSS = 1 << 5, /* loss model, probability, correlation and state parameters */
	GN_SHAPE_DUPLICATE = 1 << 6,
	GN_SHAPE_CORRUPT = 1 << 7,
	GN_SHAPE_REORDER = 1 << 8,
	GN_SHAPE_RATE = 1 << 9, /* rate, overheads and cell size */
	GN_SHAPE_SLOT = 1 << 10,
	GN_SHAPE_LIMIT = 1 << 11,
	GN_SHAPE_ECN = 1 << 12,
	GN_SHAPE_TRACE = 1 << 13,
	GN_SHAPE_QUEUE = 1 << 14,
	GN_SHAPE_ALL = (1 << 15) - 1,
};

/* Return true if packets queue for a rate or a trace. */
static inline bool gn_shape_has_bottleneck(const struct gn_shape *s)
{
	return s->rate_bps || s->trace;
}

static inline bool gn_shape_has_slots(const struct gn_shape *s)
{
	return s->slot.max_delay || s->slot.mean;
}

/* Name a setting of @s that netem lacks, for a message. Return NULL if there is none. */
static inline const char *gn_shape_beyond_netem(const struct gn_shape *s)
{
	return s->trace				 ? "the link key \"trace\""
	       : s->queue.kind == GN_QUEUE_CODEL ? "\"queue: codel\""
						 : NULL;
}

/* The printf format of the error for such a setting on a member link of a shared switch. Its arguments are
 * the setting and the switch's name. */
#define GN_UNSHAREABLE_FORMAT \
	"%s cannot be used on a link that shares the rate of switch %s; remove \"shared\", and use it on the switch's uplink"

static inline bool gn_shape_adds_delay(const struct gn_shape *s)
{
	return s->delay || s->jitter || gn_shape_has_bottleneck(s) || gn_shape_has_slots(s);
}

/* Return true if the link direction has any shaping and therefore needs a netem qdisc. */
static inline bool gn_shape_is_set(const struct gn_shape *s)
{
	return gn_shape_adds_delay(s) || s->loss_model != GN_LOSS_RANDOM || s->loss_ppm || s->duplicate_ppm ||
	       s->corrupt_ppm || s->reorder_ppm || s->limit_given;
}

struct gn_key;

/*
 * Return the numeric value that the link shaping settings @s have for the topology key @k, such as `delay`
 * or `rate`. @k must not name a delay distribution or a trace. The value is in the key's base unit (such as
 * ns or bit/s), and a negative value is cast to uint64_t.
 */
uint64_t gn_shape_number(const struct gn_shape *s, const struct gn_key *k);

/* Copy the link shaping settings that the mask @fields (enum gn_shape_field) selects from @from to @to. */
void gn_shape_copy(struct gn_shape *to, const struct gn_shape *from, uint32_t fields);
/* Return true if @a and @b agree in the link shaping settings that the mask @fields (enum gn_shape_field)
 * selects. */
bool gn_shape_equal(const struct gn_shape *a, const struct gn_shape *b, uint32_t fields);

/*
 * Callback that gn_shape_check() calls for each invalid combination of link shaping settings, such as a
 * delay distribution without jitter. @field identifies the offending setting. @message is the error
 * message, which is valid only during the call.
 */
typedef void gn_shape_conflict_fn(void *context, enum gn_shape_field field, const char *message);

/**
 * gn_shape_check() - find invalid combinations in the shaping settings @s of a link direction, such as a
 * delay distribution without jitter, and call @on_conflict for each.
 * @written: mask (enum gn_shape_field) of the settings that the user gave explicitly.
 */
void gn_shape_check(const struct gn_shape *s, uint32_t written, gn_shape_conflict_fn *on_conflict,
		    void *context);

/* Return the maximum time that a packet can spend on a link direction. If @queue is true, include the wait
 * in a full queue. */
gn_dur gn_shape_max_delay(const struct gn_shape *s, bool queue);

/* Set @s->limit, the length of the netem queue in packets, from the link's rate and delay, unless the user
 * gave a limit. @s must have passed gn_shape_check(). */
void gn_shape_set_limit(struct gn_shape *s);

/**
 * gn_shape_revalidate() - check that the shaping settings of a link direction are still compatible with
 * each other after a change, and recompute the netem queue limit.
 * @fields: mask (enum gn_shape_field) of the settings that changed.
 *
 * Return: 0, or -EINVAL with a message in @err if the settings conflict.
 */
int gn_shape_revalidate(struct gn_shape *s, uint32_t fields, struct gn_err *err);

/*
 * Return the jitter that a link must exceed for netem's delay correlation to have an effect. netem
 * computes each delay from a correlated random number modulo twice the jitter, so a small jitter discards
 * the correlated high bits. This applies to uniform jitter; with a distribution table, correlation never
 * has an effect.
 */
gn_dur gn_shape_correlated_above(const struct gn_shape *s);
bool gn_shape_is_correlated(const struct gn_shape *s);

/**
 * gn_shape_mean_loss() - return the long-term fraction of packets, from 0 to 1, that a link direction with
 * the shaping settings @s loses.
 *
 * The result is exact for independent random loss and for netem's Gilbert-Elliott and 4-state models. With
 * correlated random loss, netem's real loss rate differs from the configured one, and the result estimates
 * the real rate to about 0.001. Corruption, queue overflow and duplicates are ignored.
 */
double gn_shape_mean_loss(const struct gn_shape *s);
