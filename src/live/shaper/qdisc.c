/* SPDX-License-Identifier: MIT */
#include "live/shaper/qdisc.h"

#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <string.h>

#define ROOT_HANDLE	0x10000 /* 1: */
#define NETEM_PRNG_SEED 14	/* TCA_NETEM_PRNG_SEED, Linux 6.6; older kernels ignore it */
/*
 * Maximum difference in ns between a slot's minimum and maximum delay. netem multiplies the difference by
 * 32 random bits in a signed 64-bit number; beyond this limit the product can be negative, and the slot
 * ends at once (get_slot_next(); fixed in 2026). With a distribution table netem computes differently.
 */
#define SLOT_RANGE_MAX (UINT64_C(1) << 31)
#define UNIFORM_STEPS  4096
#define IDLE_LIMIT     1000  /* packets; queue limit of a netem that shapes nothing */
#define OPTIONS_MAX    65528 /* bytes; maximum size of a netlink attribute */

static uint32_t probability_of(uint32_t ppm)
{
	if (ppm >= 1000000)
		return UINT32_MAX;
	return (uint32_t)(((uint64_t)ppm << 32) / 1000000 + ((((uint64_t)ppm << 32) % 1000000) >= 500000));
}

static struct gn_netem_probability correlated(uint32_t ppm, uint32_t correlation_ppm)
{
	return (struct gn_netem_probability){ probability_of(ppm), probability_of(correlation_ppm) };
}

/* The kernel adds the two probabilities of leaving a state in 32 bits, so their rounded sum must not
 * overflow. */
static void limit_sum(uint32_t *a, uint32_t b)
{
	*a = GN_MIN(*a, UINT32_MAX - b);
}

static void states_of(const struct gn_shape *shape, struct gn_netem *n)
{
	n->loss_model = shape->loss_model;
	for (size_t i = 0; i < GN_ARRAY_LEN(n->loss_states); i++)
		n->loss_states[i] = probability_of(shape->loss_states[i]);
	if (n->loss_model != GN_LOSS_STATES)
		return;
	limit_sum(&n->loss_states[0], n->loss_states[4]); /* p13 and p14 */
	limit_sum(&n->loss_states[1], n->loss_states[2]); /* p31 and p32 */
}

static void rate_of(const struct gn_shape *shape, struct gn_netem *n)
{
	if (!shape->rate_bps) {
		n->rate = shape->keep_order ? GN_NETEM_ORDER_RATE : 0;
		return;
	}
	n->rate = GN_MAX(1, shape->rate_bps / 8 + (shape->rate_bps % 8 >= 4));
	n->packet_overhead = shape->packet_overhead;
	n->cell_size = shape->cell_size;
	n->cell_overhead = shape->cell_overhead;
}

void gn_netem_of(const struct gn_shape *shape, uint64_t seed, uint32_t direction, uint32_t changes,
		 struct gn_netem *ret)
{
	struct gn_rand r;

	gn_rand_init(&r, seed, GN_RAND_NETEM, direction + ((uint64_t)changes << 32));
	*ret = (struct gn_netem){
		.latency = (int64_t)shape->delay,
		.jitter = (int64_t)shape->jitter,
		.correlation = probability_of(shape->correlation_ppm),
		.distribution = shape->distribution,
		.loss = correlated(shape->loss_ppm, shape->loss_correlation_ppm),
		.duplicate = correlated(shape->duplicate_ppm, shape->duplicate_correlation_ppm),
		.corrupt = correlated(shape->corrupt_ppm, shape->corrupt_correlation_ppm),
		.reorder = correlated(shape->reorder_ppm, shape->reorder_correlation_ppm),
		.gap = shape->reorder_ppm ? GN_MAX(1, shape->reorder_gap) : 0,
		.slot = shape->slot,
		.limit = gn_shape_is_set(shape) ? shape->limit : IDLE_LIMIT,
		.ecn = shape->ecn,
		.seed = gn_rand_next(&r),
	};
	states_of(shape, ret);
	rate_of(shape, ret);
}

/* ---- requests ---- */

static void put_loss_model(struct nlmsghdr *m, const struct gn_netem *n)
{
	const uint32_t *p = n->loss_states;
	const struct tc_netem_gemodel two = { .p = p[0], .r = p[1], .h = UINT32_MAX - p[2], .k1 = p[3] };
	const struct tc_netem_gimodel four = {
		.p13 = p[0], .p31 = p[1], .p32 = p[2], .p23 = p[3], .p14 = p[4]
	};

	if (n->loss_model == GN_LOSS_RANDOM) /* the default without a model */
		return;
	struct nlattr *nest = mnl_attr_nest_start(m, TCA_NETEM_LOSS);

	if (n->loss_model == GN_LOSS_GILBERT_ELLIOTT)
		mnl_attr_put(m, NETEM_LOSS_GE, sizeof(two), &two);
	else
		mnl_attr_put(m, NETEM_LOSS_GI, sizeof(four), &four);
	mnl_attr_nest_end(m, nest);
}

static void put_rate(struct nlmsghdr *m, const struct gn_netem *n)
{
	/* A rate of 2^32 or more goes into RATE64, with all ones in this field. */
	const struct tc_netem_rate rate = {
		.rate = (uint32_t)GN_MIN(n->rate, UINT32_MAX),
		.packet_overhead = n->packet_overhead,
		.cell_size = n->cell_size,
		.cell_overhead = n->cell_overhead,
	};

	if (n->rate > UINT32_MAX)
		mnl_attr_put(m, TCA_NETEM_RATE64, sizeof(n->rate), &n->rate);
	mnl_attr_put(m, TCA_NETEM_RATE, sizeof(rate), &rate);
}

static bool is_wide(const struct gn_slot *s)
{
	return s->max_delay - s->min_delay > SLOT_RANGE_MAX;
}

bool gn_netem_needs_table(const struct gn_shape *shape)
{
	return shape->distribution || shape->slot.distribution || is_wide(&shape->slot);
}

/* Give the slot both as bounds and as mean and jitter; netem uses the latter as soon as it has a table. */
static struct tc_netem_slot slot_of(const struct gn_slot *s, enum gn_netem_mode mode)
{
	struct tc_netem_slot slot = {
		.min_delay = (int64_t)s->min_delay,
		.max_delay = (int64_t)s->max_delay,
		.max_packets = (int32_t)s->packets,
		.max_bytes = (int32_t)s->bytes,
		.dist_delay = (int64_t)s->mean,
		.dist_jitter = (int64_t)s->jitter,
	};

	if ((mode == GN_NETEM_REPLACE || is_wide(s)) && !s->distribution) {
		slot.dist_delay = (slot.min_delay + slot.max_delay) / 2;
		slot.dist_jitter = (slot.max_delay - slot.min_delay) / 2;
	}
	return slot;
}

/* Return whether a table is needed: the shape's own, or a uniform one to overwrite an earlier table. */
static bool has_delay_table(const struct gn_netem *n, enum gn_netem_mode mode)
{
	return n->distribution || (mode == GN_NETEM_REPLACE && n->jitter);
}

static bool has_slot_table(const struct gn_netem *n, enum gn_netem_mode mode)
{
	return n->slot.distribution || is_wide(&n->slot) ||
	       (mode == GN_NETEM_REPLACE && n->slot.max_delay > n->slot.min_delay);
}

static size_t table_bytes(const struct gn_distribution *d)
{
	return MNL_ALIGN(MNL_ATTR_HDRLEN + (d ? d->n : UNIFORM_STEPS) * sizeof(int16_t));
}

/* Add a distribution table; a uniform one if @d is NULL. */
static void put_table(struct nlmsghdr *m, uint16_t type, const struct gn_distribution *d)
{
	int16_t uniform[UNIFORM_STEPS];

	if (d) {
		mnl_attr_put(m, type, d->n * sizeof(*d->values), d->values);
		return;
	}
	for (int i = 0; i < UNIFORM_STEPS; i++) /* midpoints of equal steps from -8192 to 8192 */
		uniform[i] = (int16_t)(((2 * i + 1) * NETEM_DIST_SCALE) / UNIFORM_STEPS - NETEM_DIST_SCALE);
	mnl_attr_put(m, type, sizeof(uniform), uniform);
}

/* Send every option, even if it is 0, because the kernel keeps the old value of an absent option. */
static void put_options(struct nlmsghdr *m, const struct gn_netem *n, enum gn_netem_mode mode)
{
	const struct tc_netem_qopt head = { .loss = n->loss.probability,
					    .duplicate = n->duplicate.probability,
					    .limit = n->limit,
					    .gap = n->gap };
	const struct tc_netem_corr correlation = { .delay_corr = n->correlation,
						   .loss_corr = n->loss.correlation,
						   .dup_corr = n->duplicate.correlation };
	const struct tc_netem_reorder reorder = { n->reorder.probability, n->reorder.correlation };
	const struct tc_netem_corrupt corrupt = { n->corrupt.probability, n->corrupt.correlation };
	const struct tc_netem_slot slot = slot_of(&n->slot, mode);
	struct nlattr *options = mnl_nlmsg_get_payload_tail(m);

	/* netem's attributes follow the structure inside TCA_OPTIONS. */
	mnl_attr_put(m, TCA_OPTIONS, sizeof(head), &head);
	mnl_attr_put_u64(m, TCA_NETEM_LATENCY64, (uint64_t)n->latency);
	mnl_attr_put_u64(m, TCA_NETEM_JITTER64, (uint64_t)n->jitter);
	mnl_attr_put(m, TCA_NETEM_CORR, sizeof(correlation), &correlation);
	mnl_attr_put(m, TCA_NETEM_REORDER, sizeof(reorder), &reorder);
	mnl_attr_put(m, TCA_NETEM_CORRUPT, sizeof(corrupt), &corrupt);
	mnl_attr_put(m, TCA_NETEM_SLOT, sizeof(slot), &slot);
	mnl_attr_put_u32(m, TCA_NETEM_ECN, n->ecn);
	mnl_attr_put_u64(m, NETEM_PRNG_SEED, n->seed);
	put_rate(m, n);
	put_loss_model(m, n);
	if (has_delay_table(n, mode))
		put_table(m, TCA_NETEM_DELAY_DIST, n->distribution);
	if (has_slot_table(n, mode))
		put_table(m, TCA_NETEM_SLOT_DIST, n->slot.distribution);
	options->nla_len = (uint16_t)((char *)mnl_nlmsg_get_payload_tail(m) - (char *)options);
}

int gn_netem_queue(struct gn_nl_batch *b, uint32_t index, const struct gn_netem *n, enum gn_netem_mode mode,
		   const char *what, struct gn_err *err)
{
	const size_t capacity = GN_NL_REQUEST_MAX +
				(has_delay_table(n, mode) ? table_bytes(n->distribution) : 0) +
				(has_slot_table(n, mode) ? table_bytes(n->slot.distribution) : 0);

	if (capacity > OPTIONS_MAX)
		return gn_fail(err, -EMSGSIZE,
			       "%s: the distribution tables for delay and slot are too "
			       "large together; use a smaller table",
			       what);
	struct nlmsghdr *m = gn_nl_request_large(b, capacity, "%s", what);
	struct tcmsg *t = mnl_nlmsg_put_extra_header(m, sizeof(*t));

	m->nlmsg_type = RTM_NEWQDISC;
	m->nlmsg_flags = NLM_F_CREATE | (mode == GN_NETEM_NEW ? NLM_F_EXCL : NLM_F_REPLACE);
	t->tcm_ifindex = (int)index;
	t->tcm_parent = TC_H_ROOT;
	t->tcm_handle = ROOT_HANDLE;
	mnl_attr_put_strz(m, TCA_KIND, "netem");
	put_options(m, n, mode);
	return 0;
}

/* ---- replies ---- */

/* Copy an attribute if it exists and has exactly @size bytes; otherwise leave @value unchanged. */
static void copy_payload(const struct nlattr *attr, void *value, size_t size)
{
	if (attr && mnl_attr_get_payload_len(attr) == size)
		memcpy(value, mnl_attr_get_payload(attr), size);
}

static void parse_rate(const struct nlattr *const *options, struct gn_netem *n)
{
	struct tc_netem_rate rate = { 0 };

	copy_payload(options[TCA_NETEM_RATE], &rate, sizeof(rate));
	n->rate = rate.rate;
	n->packet_overhead = rate.packet_overhead;
	n->cell_size = rate.cell_size;
	n->cell_overhead = rate.cell_overhead;
	copy_payload(options[TCA_NETEM_RATE64], &n->rate, sizeof(n->rate)); /* it takes precedence */
}

static struct gn_slot parse_slot(const struct nlattr *attr)
{
	struct tc_netem_slot slot = { 0 };

	copy_payload(attr, &slot, sizeof(slot));
	return (struct gn_slot){
		.min_delay = (gn_dur)slot.min_delay,
		.max_delay = (gn_dur)slot.max_delay,
		.mean = (gn_dur)slot.dist_delay,
		.jitter = (gn_dur)slot.dist_jitter,
		.packets = (uint32_t)slot.max_packets,
		.bytes = (uint32_t)slot.max_bytes,
	};
}

static int parse_loss_model(const struct nlattr *attr, void *netem)
{
	struct gn_netem *n = netem;
	struct tc_netem_gemodel two = { 0 };
	struct tc_netem_gimodel four = { 0 };

	if (mnl_attr_get_type(attr) == NETEM_LOSS_GE) {
		copy_payload(attr, &two, sizeof(two));
		n->loss_model = GN_LOSS_GILBERT_ELLIOTT;
		memcpy(n->loss_states, (uint32_t[5]){ two.p, two.r, UINT32_MAX - two.h, two.k1 },
		       sizeof(n->loss_states));
	} else if (mnl_attr_get_type(attr) == NETEM_LOSS_GI) {
		copy_payload(attr, &four, sizeof(four));
		n->loss_model = GN_LOSS_STATES;
		memcpy(n->loss_states, (uint32_t[5]){ four.p13, four.p31, four.p32, four.p23, four.p14 },
		       sizeof(n->loss_states));
	}
	return MNL_CB_OK;
}

static int index_option(const struct nlattr *attr, void *by_type)
{
	const struct nlattr **options = by_type;

	if (mnl_attr_get_type(attr) <= NETEM_PRNG_SEED)
		options[mnl_attr_get_type(attr)] = attr;
	return MNL_CB_OK;
}

static bool parse_options(const struct nlattr *all, struct gn_netem *n)
{
	const size_t len = mnl_attr_get_payload_len(all);
	const char *payload = mnl_attr_get_payload(all);
	const struct nlattr *options[NETEM_PRNG_SEED + 1] = { NULL };
	struct tc_netem_corr correlation = { 0 };
	struct tc_netem_qopt head;
	uint32_t ecn = 0;

	if (len < sizeof(head))
		return false;
	memcpy(&head, payload, sizeof(head));
	mnl_attr_parse_payload(payload + sizeof(head), len - sizeof(head), index_option, options);
	copy_payload(options[TCA_NETEM_CORR], &correlation, sizeof(correlation));
	copy_payload(options[TCA_NETEM_ECN], &ecn, sizeof(ecn));
	*n = (struct gn_netem){ .correlation = correlation.delay_corr,
				.loss = { head.loss, correlation.loss_corr },
				.duplicate = { head.duplicate, correlation.dup_corr },
				.gap = head.gap,
				.slot = parse_slot(options[TCA_NETEM_SLOT]),
				.limit = head.limit,
				.ecn = ecn,
				.seeded = options[NETEM_PRNG_SEED] != NULL };
	copy_payload(options[TCA_NETEM_LATENCY64], &n->latency, sizeof(n->latency));
	copy_payload(options[TCA_NETEM_JITTER64], &n->jitter, sizeof(n->jitter));
	copy_payload(options[NETEM_PRNG_SEED], &n->seed, sizeof(n->seed));
	/* These two have the layout of struct tc_netem_reorder and struct tc_netem_corrupt. */
	copy_payload(options[TCA_NETEM_REORDER], &n->reorder, sizeof(n->reorder));
	copy_payload(options[TCA_NETEM_CORRUPT], &n->corrupt, sizeof(n->corrupt));
	parse_rate(options, n);
	if (options[TCA_NETEM_LOSS])
		mnl_attr_parse_nested(options[TCA_NETEM_LOSS], parse_loss_model, n);
	return true;
}

const struct nlattr *gn_netem_attribute(const struct nlmsghdr *m, uint16_t type, uint32_t *ret_index)
{
	const struct tcmsg *t = mnl_nlmsg_get_payload(m);
	const struct nlattr *attr, *found = NULL;
	bool is_netem = false;

	if (m->nlmsg_type != RTM_NEWQDISC || m->nlmsg_len < mnl_nlmsg_size(sizeof(*t)) ||
	    t->tcm_parent != TC_H_ROOT)
		return NULL;
	mnl_attr_for_each(attr, m, sizeof(*t))
	{
		if (mnl_attr_get_type(attr) == type)
			found = attr;
		if (mnl_attr_get_type(attr) == TCA_KIND && mnl_attr_validate(attr, MNL_TYPE_NUL_STRING) == 0)
			is_netem = strcmp(mnl_attr_get_str(attr), "netem") == 0;
	}
	if (!is_netem)
		return NULL;
	*ret_index = (uint32_t)t->tcm_ifindex;
	return found;
}

bool gn_netem_parse(const struct nlmsghdr *m, uint32_t *ret_index, struct gn_netem *ret)
{
	const struct nlattr *options = gn_netem_attribute(m, TCA_OPTIONS, ret_index);

	return options && parse_options(options, ret);
}

/* One netem parameter, as requested and as read back. */
struct value {
	const char *what, *unit;
	uint64_t expected, actual;
};

static int first_difference(const struct value *v, size_t n, struct gn_err *err)
{
	for (size_t i = 0; i < n; i++) {
		if (v[i].expected != v[i].actual)
			return gn_fail(err, -EIO, "%s: expected %" PRIu64 "%s, the kernel has %" PRIu64 "%s",
				       v[i].what, v[i].expected, v[i].unit, v[i].actual, v[i].unit);
	}
	return 0;
}

static int compare_loss_model(const struct gn_netem *expected, const struct gn_netem *actual,
			      struct gn_err *err)
{
	static const char *const models[] = { [GN_LOSS_RANDOM] = "random",
					      [GN_LOSS_GILBERT_ELLIOTT] = "gilbert-elliott",
					      [GN_LOSS_STATES] = "states" };
	static const char *const names[][5] = {
		[GN_LOSS_GILBERT_ELLIOTT] = { "loss p", "loss r", "loss_in_bad", "loss_in_good" },
		[GN_LOSS_STATES] = { "loss p13", "loss p31", "loss p32", "loss p23", "loss p14" },
	};
	int r = 0;

	if (expected->loss_model != actual->loss_model)
		return gn_fail(err, -EIO, "loss: expected %s, the kernel has %s",
			       models[expected->loss_model], models[actual->loss_model]);
	for (size_t i = 0; !r && expected->loss_model != GN_LOSS_RANDOM && i < GN_ARRAY_LEN(names[0]); i++) {
		const struct value v = { names[expected->loss_model][i], "/2^32", expected->loss_states[i],
					 actual->loss_states[i] };

		r = v.what ? first_difference(&v, 1, err) : 0;
	}
	return r;
}

/* Compare only the requested form of the slot, bounds or mean, because gn_netem_queue() may send both. */
static int compare_slot(const struct gn_slot *expected, const struct gn_slot *actual, struct gn_err *err)
{
	const bool bounds = expected->max_delay;
	const struct value values[] = {
		{ "minimum slot delay", " ns", expected->min_delay, actual->min_delay },
		{ "maximum slot delay", " ns", expected->max_delay, actual->max_delay },
		{ "slot delay", " ns", expected->mean, bounds ? expected->mean : actual->mean },
		{ "slot jitter", " ns", expected->jitter, bounds ? expected->jitter : actual->jitter },
		{ "slot packets", "", expected->packets, actual->packets },
		{ "slot bytes", "", expected->bytes, actual->bytes },
	};

	return first_difference(values, GN_ARRAY_LEN(values), err);
}

/* The overheads are signed, so they do not fit struct value. */
static int compare_overheads(const struct gn_netem *expected, const struct gn_netem *actual,
			     struct gn_err *err)
{
	if (expected->packet_overhead != actual->packet_overhead)
		return gn_fail(err, -EIO, "packet_overhead: expected %d bytes, the kernel has %d bytes",
			       expected->packet_overhead, actual->packet_overhead);
	if (expected->cell_overhead != actual->cell_overhead)
		return gn_fail(err, -EIO, "cell_overhead: expected %d bytes, the kernel has %d bytes",
			       expected->cell_overhead, actual->cell_overhead);
	return 0;
}

int gn_netem_compare(const struct gn_netem *expected, const struct gn_netem *actual, struct gn_err *err)
{
	const struct value values[] = {
		{ "delay", " ns", (uint64_t)expected->latency, (uint64_t)actual->latency },
		{ "jitter", " ns", (uint64_t)expected->jitter, (uint64_t)actual->jitter },
		{ "correlation", "/2^32", expected->correlation, actual->correlation },
		{ "loss", "/2^32", expected->loss.probability, actual->loss.probability },
		{ "loss correlation", "/2^32", expected->loss.correlation, actual->loss.correlation },
		{ "duplicate", "/2^32", expected->duplicate.probability, actual->duplicate.probability },
		{ "duplicate correlation", "/2^32", expected->duplicate.correlation,
		  actual->duplicate.correlation },
		{ "corrupt", "/2^32", expected->corrupt.probability, actual->corrupt.probability },
		{ "corrupt correlation", "/2^32", expected->corrupt.correlation,
		  actual->corrupt.correlation },
		{ "reorder", "/2^32", expected->reorder.probability, actual->reorder.probability },
		{ "reorder correlation", "/2^32", expected->reorder.correlation,
		  actual->reorder.correlation },
		{ "reorder gap", " packets", expected->gap, actual->gap },
		{ "rate", " bytes/s", expected->rate, actual->rate },
		{ "cell_size", " bytes", expected->cell_size, actual->cell_size },
		{ "queue limit", " packets", expected->limit, actual->limit },
		{ "ecn", "", expected->ecn, actual->ecn },
		{ "seed", "", expected->seed, actual->seeded ? actual->seed : expected->seed },
	};
	int r = first_difference(values, GN_ARRAY_LEN(values), err);

	if (!r)
		r = compare_overheads(expected, actual, err);
	if (!r)
		r = compare_loss_model(expected, actual, err);
	return r ? r : compare_slot(&expected->slot, &actual->slot, err);
}
