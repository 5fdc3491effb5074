/* SPDX-License-Identifier: MIT */
/* Converts the decoded shaping keys of a link into a struct gn_shape for each direction. */
#include "config/decode.h"
#include "config/shape.h"

#define ALL 1000000 /* ppm */

/* RFC 8289, sections 4.2 and 4.3. */
#define CODEL_TARGET   (5 * GN_MSEC)
#define CODEL_INTERVAL (100 * GN_MSEC)

/* One link direction. Its own keys override the keys given for both directions. */
struct direction {
	struct gn_yaml_reader *reader;
	const struct gn_raw_shape *both, *own; /* own may be NULL */
	struct gn_shape *s;
};

/* Return the direction's own field for key @k if it is set, otherwise the link's field. */
static const struct gn_field *effective_field(const struct direction *d, const struct gn_key *k)
{
	const struct gn_field *own = d->own ? gn_field_of(d->own, k) : NULL;

	return own && own->at ? own : gn_field_of(d->both, k);
}

static uint32_t written_in(const struct gn_raw_shape *raw)
{
	const struct gn_schema *keys = &gn_shape_schema;
	uint32_t fields = 0;

	for (size_t i = 0; raw && i < keys->n; i++)
		fields |= gn_field_of(raw, &keys->keys[i])->at ? (uint32_t)keys->keys[i].field : 0;
	return fields;
}

/* Report a conflict at the most specific location where the offending key is set. */
static void report_conflict(void *context, enum gn_shape_field field, const char *message)
{
	const struct direction *d = context;
	const struct gn_raw *within = d->own && d->own->raw.loc.line ? &d->own->raw : &d->both->raw;
	const struct gn_key *k = gn_shape_schema.keys;

	while (k->field != field)
		k++;
	gn_diag_error(d->reader->diag, gn_location_of(effective_field(d, k), within), "%s", message);
}

/* ---- keys that need extra processing ---- */

/* Return the probability in @f, which defaults to the complement of @other. */
static uint32_t or_complement(const struct gn_field *f, const struct gn_field *other)
{
	return (uint32_t)(f->at ? f->number : ALL - other->number);
}

static bool check_sum(struct gn_yaml_reader *r, const struct gn_field *a, const struct gn_field *b,
		      const char *what)
{
	if (a->number + b->number <= ALL)
		return true;
	gn_diag_error(r->diag, (b->at ? b : a)->at->loc, "%s add up to more than 100%%", what);
	return false;
}

static bool decode_states(struct gn_yaml_reader *r, const struct gn_raw_states *raw, struct gn_shape *s)
{
	bool good = check_sum(r, &raw->p13, &raw->p14, "the transition probabilities p13 and p14");

	if (raw->p31.at)
		good &= check_sum(r, &raw->p31, &raw->p32, "the transition probabilities p31 and p32");
	else if (raw->p32.number > raw->p13.number) {
		gn_diag_error(r->diag, raw->p32.at->loc,
			      "the transition probabilities p31 and p32 add up to more "
			      "than 100%%; p31 defaults to 100%% - p13");
		good = false;
	}
	s->loss_model = GN_LOSS_STATES;
	s->loss_states[0] = (uint32_t)raw->p13.number;
	s->loss_states[1] = or_complement(&raw->p31, &raw->p13);
	s->loss_states[2] = (uint32_t)raw->p32.number;
	s->loss_states[3] = (uint32_t)raw->p23.number;
	s->loss_states[4] = (uint32_t)raw->p14.number;
	return good;
}

static void decode_gilbert_elliott(const struct gn_raw_gilbert_elliott *raw, struct gn_shape *s)
{
	s->loss_model = GN_LOSS_GILBERT_ELLIOTT;
	s->loss_states[0] = (uint32_t)raw->p.number;
	s->loss_states[1] = or_complement(&raw->r, &raw->p);
	s->loss_states[2] = (uint32_t)raw->loss_in_bad.number;
	s->loss_states[3] = (uint32_t)raw->loss_in_good.number;
}

/* Select the loss model. The parameters of random loss are already stored. */
static bool decode_loss_model(struct gn_yaml_reader *r, const struct gn_field *f, struct gn_shape *s)
{
	const struct gn_raw_loss *raw = f->items;

	if (!raw)
		return true;
	if (!raw->random.at + !raw->gilbert_elliott.at + !raw->states.at != 2) {
		gn_diag_error(r->diag, f->at->loc,
			      "\"loss\" needs exactly one of the keys "
			      "\"random\", \"gilbert-elliott\" and \"states\"");
		return false;
	}
	if (raw->correlation.at && !raw->random.at) {
		gn_diag_error(r->diag, raw->correlation.at->key_loc,
			      "the key \"correlation\" applies only to "
			      "random loss, not to a burst loss model");
		return false;
	}
	if (raw->gilbert_elliott.at)
		decode_gilbert_elliott(raw->gilbert_elliott.items, s);
	return !raw->states.at || decode_states(r, raw->states.items, s);
}

static bool check_cells(struct gn_yaml_reader *r, const struct gn_field *f, const struct gn_shape *s)
{
	const struct gn_raw_rate *raw = f->items;

	if (s->cell_overhead && !s->cell_size)
		gn_diag_error(r->diag, raw->cell_overhead.at->key_loc,
			      "the link key \"cell_overhead\" requires \"cell_size\", "
			      "the size of the link-layer cells that carry a packet");
	else if (s->cell_size && (int64_t)s->cell_size + s->cell_overhead <= 0)
		gn_diag_error(r->diag, raw->cell_overhead.at->loc,
			      "cell_overhead %d makes the size of a %u-byte cell zero or negative",
			      s->cell_overhead, s->cell_size);
	else
		return true;
	return false;
}

/* The kernel takes a minimum and a maximum for uniform slots, but a mean and a jitter with a distribution
 * table. */
static bool decode_slot(struct gn_yaml_reader *r, const struct gn_field *f, struct gn_shape *s)
{
	const struct gn_raw_slot *raw = f->items;
	struct gn_slot *slot = &s->slot;

	if (!raw) {
		slot->min_delay = slot->max_delay = f->number;
		return true;
	}
	const uint64_t delay = raw->delay.number, jitter = raw->jitter.number;

	if (jitter > delay)
		gn_diag_error(r->diag, raw->jitter.at->loc, "\"slot.jitter\" must not exceed \"slot.delay\"");
	else if (slot->distribution && !jitter)
		gn_diag_error(r->diag, raw->distribution.at->key_loc,
			      "\"slot.distribution\" requires \"slot.jitter\"; "
			      "without jitter, netem disables slotting");
	else if (!delay && (raw->packets.at || raw->bytes.at))
		gn_diag_error(r->diag, raw->delay.at->loc,
			      "\"slot.delay\" must be greater than zero to "
			      "limit the packets or bytes per netem time slot");
	else {
		slot->mean = slot->distribution ? delay : 0;
		slot->jitter = slot->distribution ? jitter : 0;
		slot->min_delay = slot->distribution ? 0 : delay - jitter;
		slot->max_delay = slot->distribution ? 0 : delay + jitter;
		return true;
	}
	return false;
}

static bool decode_queue(struct gn_yaml_reader *r, const struct gn_field *f, struct gn_discipline *q)
{
	const struct gn_raw_queue *raw = f->items;

	if (q->kind == GN_QUEUE_TAIL_DROP) {
		if (!q->target && !q->interval)
			return true;
		gn_diag_error(r->diag, (q->target ? &raw->target : &raw->interval)->at->key_loc,
			      "\"target\" and \"interval\" are parameters of CoDel; "
			      "use \"kind: codel\" or remove them");
		return false;
	}
	q->target = q->target ? q->target : CODEL_TARGET;
	q->interval = q->interval ? q->interval : CODEL_INTERVAL;
	if (q->target < q->interval)
		return true;
	gn_diag_error(r->diag, f->at->loc,
		      "CoDel's target of %s is not below its interval of %s; "
		      "use a target of 5%% to 10%% of the interval",
		      GN_AS_DURATION(q->target), GN_AS_DURATION(q->interval));
	return false;
}

/* ---- all keys ---- */

static void set_number(struct gn_shape *s, const struct gn_key *k, uint64_t number)
{
	void *at = (char *)s + k->at;

	if (k->size == sizeof(uint64_t))
		*(uint64_t *)at = number;
	else if (k->size == sizeof(bool))
		*(bool *)at = number;
	else if (k->size)
		*(uint32_t *)at = (uint32_t)number;
}

/* Store the value of key @k, or all values of its map form. Return: false after reporting an error. */
static bool store_values(struct gn_yaml_reader *r, const struct gn_key *k, const struct gn_field *f,
			 struct gn_shape *s)
{
	const struct gn_schema *map = f->items ? k->inner : NULL;
	bool good = true;

	if (k->type == GN_TYPE_DISTRIBUTION)
		return gn_distribution_decode(r, f, (void *)((char *)s + k->at));
	if (k->type == GN_TYPE_TRACE)
		return gn_trace_decode(r, f, &s->trace);
	if (!map)
		set_number(s, k, f->number);
	for (size_t i = 0; map && i < map->n; i++)
		good &= store_values(r, &map->keys[i], gn_field_of(f->items, &map->keys[i]), s);
	return good;
}

/* Apply the processing that is specific to @key. Return: false after reporting an error. */
static bool finish_key(struct gn_yaml_reader *r, enum gn_shape_field key, const struct gn_field *f,
		       struct gn_shape *s)
{
	if (key == GN_SHAPE_LOSS)
		return decode_loss_model(r, f, s);
	if (key == GN_SHAPE_RATE)
		return check_cells(r, f, s);
	if (key == GN_SHAPE_SLOT)
		return decode_slot(r, f, s);
	if (key == GN_SHAPE_QUEUE)
		return decode_queue(r, f, &s->queue);
	if (key == GN_SHAPE_REORDER)
		s->reorder_gap = s->reorder_ppm ? GN_MAX(s->reorder_gap, 1u) : 0;
	if (key == GN_SHAPE_LIMIT)
		s->limit_given = f->at;
	return true;
}

/* A direction's own rate replaces the trace for both directions, and its own trace replaces their rate. */
static void choose_bottleneck(const struct direction *d)
{
	static const struct gn_shape none;
	const uint32_t both = GN_SHAPE_RATE | GN_SHAPE_TRACE, own = written_in(d->own) & both;

	if (own && d->s->rate_bps && d->s->trace)
		gn_shape_copy(d->s, &none, both & ~own);
}

/* Decode all keys without checking their combination. Return: false after reporting an error. */
static bool decode_direction(const struct direction *d)
{
	const struct gn_schema *keys = &gn_shape_schema;
	bool good = true;

	*d->s = (struct gn_shape){ 0 };
	for (const struct gn_key *k = keys->keys; k < keys->keys + keys->n; k++) {
		const struct gn_field *f = effective_field(d, k);

		good &= store_values(d->reader, k, f, d->s) && finish_key(d->reader, k->field, f, d->s);
	}
	choose_bottleneck(d);
	return good;
}

bool gn_shape_decode_change(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
			    const struct gn_raw_shape *own, struct gn_shape *ret, uint32_t *ret_fields)
{
	const struct direction d = { .reader = r, .both = both, .own = own, .s = ret };

	*ret_fields = written_in(both) | written_in(own);
	return decode_direction(&d);
}

bool gn_shape_decode(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
		     const struct gn_raw_shape *a_to_b, const struct gn_raw_shape *b_to_a,
		     struct gn_shape ret[2])
{
	const struct gn_raw_shape *const own[2] = { a_to_b, b_to_a };
	const bool symmetric = !a_to_b && !b_to_a;

	for (int i = 0; i < 2; i++) {
		struct direction d = { .reader = r, .both = both, .own = own[i], .s = &ret[i] };
		const size_t before = gn_diag_count(r->diag);

		if (i == 1 && symmetric) { /* avoid reporting each error twice */
			ret[1] = ret[0];
			return true;
		}
		if (!decode_direction(&d))
			return false;
		gn_shape_check(d.s, written_in(both) | written_in(own[i]), report_conflict, &d);
		if (gn_diag_count(r->diag) != before)
			return false;
		gn_shape_set_limit(d.s);
	}
	return true;
}
