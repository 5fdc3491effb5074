/* SPDX-License-Identifier: MIT */
#include "config/shape.h"

#include <stdarg.h>
#include <string.h>

#include "config/keys.h"

/* SMALLEST_PACKET is an empty UDP datagram on a veth: 14 bytes of Ethernet, 20 of IPv4 and 8 of UDP, with
 * no padding. */
enum { SMALLEST_PACKET = 42, QUEUE_PACKETS = 1000 };
#define LARGEST_BITS	   (1514 * 8)
#define PACKETS_PER_SECOND UINT64_C(1000000)
#define DISTRIBUTION_ONE   8192	 /* the table value that equals one jitter */
#define TABLES_MAX	   32000 /* both tables must fit in one 64 KB netlink attribute */

/* ---- access by key ---- */

uint64_t gn_shape_number(const struct gn_shape *s, const struct gn_key *k)
{
	const void *at = (const char *)s + k->at;

	if (k->size == sizeof(uint64_t))
		return *(const uint64_t *)at;
	if (k->size == sizeof(bool))
		return *(const bool *)at;
	if (k->type == GN_TYPE_INT)
		return (uint64_t)(int64_t)(*(const int32_t *)at);
	return *(const uint32_t *)at;
}

void gn_shape_copy(struct gn_shape *to, const struct gn_shape *from, uint32_t fields)
{
	const struct gn_schema *keys = &gn_shape_schema;

	for (const struct gn_key *k = keys->keys; k < keys->keys + keys->n; k++) {
		if (fields & k->field)
			memcpy((char *)to + k->at, (const char *)from + k->at, k->end - k->at);
	}
}

bool gn_shape_equal(const struct gn_shape *a, const struct gn_shape *b, uint32_t fields)
{
	const struct gn_schema *keys = &gn_shape_schema;

	for (const struct gn_key *k = keys->keys; k < keys->keys + keys->n; k++) {
		if (fields & k->field &&
		    memcmp((const char *)a + k->at, (const char *)b + k->at, k->end - k->at))
			return false;
	}
	return true;
}

/* ---- derived values ---- */

/* Return the largest amount by which distribution @d, scaled by @jitter, can exceed its mean. */
static gn_dur max_deviation(const struct gn_distribution *d, gn_dur jitter)
{
	int most = 0;

	if (!d)
		return jitter;
	for (uint32_t i = 0; i < d->n; i++)
		most = GN_MAX(most, d->values[i]);
	return (gn_dur)(((unsigned __int128)jitter * (unsigned)most + DISTRIBUTION_ONE - 1) /
			DISTRIBUTION_ONE);
}

/* Return the size in bits of the smallest packet, as counted for rate limiting. */
static uint64_t smallest_bits(const struct gn_shape *s)
{
	int64_t bytes = SMALLEST_PACKET + (int64_t)s->packet_overhead;

	if (s->cell_size)
		bytes = (bytes + s->cell_size - 1) / s->cell_size *
			((int64_t)s->cell_size + s->cell_overhead);
	return (uint64_t)bytes * 8;
}

static gn_dur longest_slot(const struct gn_slot *slot)
{
	return slot->distribution ? slot->mean + max_deviation(slot->distribution, slot->jitter)
				  : slot->max_delay;
}

/* Return the number of full-size packets in a full burst, or 0 if bursts are unlimited. */
static uint64_t packets_per_slot(const struct gn_slot *slot)
{
	const uint64_t by_bytes = ((uint64_t)slot->bytes * 8 + LARGEST_BITS - 1) / LARGEST_BITS;

	return by_bytes && (!slot->packets || by_bytes < slot->packets) ? by_bytes : slot->packets;
}

/* Return the maximum delay of a packet that finds the queue empty, without the wait for a trace. */
static unsigned __int128 max_delay_unqueued(const struct gn_shape *s)
{
	return (unsigned __int128)s->delay + max_deviation(s->distribution, s->jitter) +
	       longest_slot(&s->slot);
}

gn_dur gn_shape_max_delay(const struct gn_shape *s, bool queue)
{
	unsigned __int128 longest = max_delay_unqueued(s);

	if (queue && s->rate_bps)
		longest += (unsigned __int128)s->limit * LARGEST_BITS * GN_SEC / s->rate_bps;
	if (queue && packets_per_slot(&s->slot))
		longest +=
			(unsigned __int128)(s->limit / packets_per_slot(&s->slot)) * longest_slot(&s->slot);
	if (s->trace)
		longest += gn_trace_max_wait(s->trace, queue ? s->limit : 1);
	return (gn_dur)GN_MIN(longest, (unsigned __int128)INT64_MAX);
}

/*
 * netem silently drops packets beyond its limit, which counts delayed packets as well as queued ones. The
 * default limit is therefore the number of packets that can be in flight (at the link's rate, at the mean
 * rate of its trace, or at a rate that no veth reaches) plus tc's default queue length.
 */
static unsigned __int128 packet_limit(const struct gn_shape *s)
{
	unsigned __int128 in_flight = max_delay_unqueued(s);

	if (gn_shape_has_bottleneck(s))
		in_flight = in_flight * (s->trace ? gn_trace_mean_rate(s->trace) : s->rate_bps) /
			    smallest_bits(s);
	else
		in_flight *= PACKETS_PER_SECOND;
	return (in_flight + GN_SEC - 1) / GN_SEC + QUEUE_PACKETS;
}

void gn_shape_set_limit(struct gn_shape *s)
{
	if (!s->limit_given)
		s->limit = gn_shape_is_set(s) ? (uint32_t)packet_limit(s) : 0;
}

gn_dur gn_shape_correlated_above(const struct gn_shape *s)
{
	return (UINT64_C(1) << 31) * (1000000 - s->correlation_ppm) / 1000000;
}

bool gn_shape_is_correlated(const struct gn_shape *s)
{
	return s->correlation_ppm && !s->distribution && s->jitter > gn_shape_correlated_above(s);
}

/* ---- validation ---- */

struct check {
	const struct gn_shape *s;
	gn_shape_conflict_fn *on_conflict;
	void *context;
};

static GN_PRINTF(3, 4) void report_conflict(const struct check *c, enum gn_shape_field field, const char *fmt,
					    ...)
{
	char text[256];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	c->on_conflict(c->context, field, text);
}

/* Return the mask of the fields that have an effect. */
static uint32_t effective(const struct gn_shape *s)
{
	const bool loses = s->loss_model != GN_LOSS_RANDOM || s->loss_ppm;

	return (s->delay ? GN_SHAPE_DELAY : 0) | (s->jitter ? GN_SHAPE_JITTER : 0) |
	       (s->distribution ? GN_SHAPE_DISTRIBUTION : 0) |
	       (s->correlation_ppm ? GN_SHAPE_CORRELATION : 0) | (loses ? GN_SHAPE_LOSS : 0) |
	       (s->reorder_ppm ? GN_SHAPE_REORDER : 0) | (s->ecn ? GN_SHAPE_ECN : 0) |
	       (s->rate_bps ? GN_SHAPE_RATE : 0) | (s->trace ? GN_SHAPE_TRACE : 0) |
	       (s->queue.kind == GN_QUEUE_CODEL ? GN_SHAPE_QUEUE : 0);
}

/* Report keys that have no effect without another key. Setting the other key explicitly, even to zero,
 * suppresses the error. */
static void check_dependencies(const struct check *c, uint32_t written)
{
	static const struct {
		enum gn_shape_field field;
		uint32_t needed; /* any one of these */
		const char *message;
	} rules[] = {
		{ GN_SHAPE_DISTRIBUTION, GN_SHAPE_JITTER,
		  "the link key \"distribution\" requires \"jitter\", which scales the delay distribution" },
		{ GN_SHAPE_CORRELATION, GN_SHAPE_JITTER,
		  "the link key \"correlation\" requires \"jitter\", because "
		  "it correlates the delay variation of consecutive packets" },
		{ GN_SHAPE_REORDER, GN_SHAPE_DELAY,
		  "the link key \"reorder\" requires a delay, because "
		  "reordered packets overtake the delayed ones" },
		{ GN_SHAPE_ECN, GN_SHAPE_LOSS | GN_SHAPE_QUEUE,
		  "the link key \"ecn\" requires \"loss\" or \"queue: codel\", because "
		  "it marks the packets that would otherwise be lost" },
		{ GN_SHAPE_QUEUE, GN_SHAPE_RATE | GN_SHAPE_TRACE,
		  "\"queue: codel\" requires \"rate\" or \"trace\" in the same direction, because "
		  "no queue forms without them" },
	};
	const uint32_t fields = effective(c->s);

	for (size_t i = 0; i < GN_ARRAY_LEN(rules); i++) {
		if (fields & written & rules[i].field && !((fields | written) & rules[i].needed))
			report_conflict(c, rules[i].field, "%s", rules[i].message);
	}
}

static void check_times(const struct check *c)
{
	const struct gn_shape *s = c->s;

	if (s->jitter > s->delay)
		report_conflict(
			c, GN_SHAPE_JITTER,
			"jitter %s exceeds the delay of %s, so a packet could arrive before it is sent",
			GN_AS_DURATION(s->jitter), GN_AS_DURATION(s->delay));
	if (s->keep_order && s->reorder_ppm)
		report_conflict(c, GN_SHAPE_REORDER,
				"\"reorder\" cannot be combined with \"order: kept\", "
				"which makes the link deliver packets in order");
	if (s->distribution && s->slot.distribution &&
	    s->distribution->n + s->slot.distribution->n > TABLES_MAX)
		report_conflict(c, GN_SHAPE_SLOT,
				"the delay and slot distribution tables have more than %d "
				"entries in total, which is netem's limit",
				TABLES_MAX);
}

static void check_rate(const struct check *c)
{
	const struct gn_shape *s = c->s;

	if (s->rate_bps % 8)
		report_conflict(
			c, GN_SHAPE_RATE,
			"rate %s is not a whole number of bytes per second; netem requires a multiple of 8bit",
			GN_AS_RATE(s->rate_bps));
	if (s->limit_given || !gn_shape_is_set(s) || packet_limit(s) <= UINT32_MAX)
		return;
	if (s->trace)
		report_conflict(c, GN_SHAPE_TRACE,
				"the trace with a delay of %s keeps more packets in flight than "
				"the 32-bit queue limit allows; set the key \"limit\" explicitly",
				GN_AS_DURATION(s->delay));
	else if (s->rate_bps)
		report_conflict(c, GN_SHAPE_RATE,
				"rate %s with a delay of %s keeps more packets in flight "
				"than netem's 32-bit queue limit allows",
				GN_AS_RATE(s->rate_bps), GN_AS_DURATION(s->delay));
	else
		report_conflict(c, GN_SHAPE_SLOT,
				"slotting with a delay of %s keeps more packets in flight than "
				"netem's 32-bit queue limit allows; set the key \"limit\" explicitly",
				GN_AS_DURATION(s->delay));
}

static void check_queue(const struct check *c)
{
	const struct gn_shape *s = c->s;

	if (s->trace && s->rate_bps)
		report_conflict(c, GN_SHAPE_TRACE,
				"\"trace\" cannot be combined with \"rate\", because "
				"the trace determines the rate; remove one of them");
	if (s->trace && gn_shape_has_slots(s))
		report_conflict(c, GN_SHAPE_TRACE,
				"\"trace\" cannot be combined with \"slot\", because "
				"the trace determines when packets are sent; remove one of them");
	if (s->queue.kind == GN_QUEUE_CODEL && gn_shape_has_slots(s))
		report_conflict(c, GN_SHAPE_QUEUE,
				"\"queue: codel\" cannot be combined with \"slot\", because "
				"CoDel does not control the wait for a slot; remove one of them");
}

void gn_shape_check(const struct gn_shape *s, uint32_t written, gn_shape_conflict_fn *on_conflict,
		    void *context)
{
	const struct check c = { .s = s, .on_conflict = on_conflict, .context = context };

	check_times(&c);
	check_rate(&c);
	check_queue(&c);
	check_dependencies(&c, written);
}

static void keep_first(void *context, enum gn_shape_field field, const char *message)
{
	struct gn_err *first = context;

	(void)field;
	if (!*first->text)
		gn_fail(first, -EINVAL, "%s", message);
}

int gn_shape_revalidate(struct gn_shape *s, uint32_t fields, struct gn_err *err)
{
	struct gn_err first = { "" };

	gn_shape_check(s, fields, keep_first, &first);
	if (*first.text)
		return gn_fail(err, -EINVAL, "%s", first.text);
	gn_shape_set_limit(s);
	return 0;
}
