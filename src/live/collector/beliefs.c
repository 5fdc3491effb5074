/* SPDX-License-Identifier: MIT */
#include "live/collector/beliefs.h"

#include "store/membership/belief_rows.h"

enum kind { BELIEF, MEMBER, PARTITION };

struct gn_belief_entry {
	gn_time t;
	uint32_t order; /* arrival order, which breaks ties in time */
	/* observer, or member whose presence changed; for a partition, its index in .parts */
	uint32_t member;
	uint32_t subject, incarnation;
	uint8_t kind, value; /* value: enum gn_state or enum gn_member_status */
	uint8_t why;	     /* enum gn_reason */
};

/* The log grows with the square of the number of members, so a lack of memory is reported at the end. */
static void add(struct gn_belief_log *o, struct gn_belief_entry entry)
{
	entry.order = (uint32_t)o->n;
	if (o->is_incomplete || gn_grow(&o->all, o->n, &o->cap, sizeof(*o->all)))
		o->is_incomplete = true;
	else
		o->all[o->n++] = entry;
}

static bool is_gone(const struct gn_belief_log *o, uint32_t member)
{
	return o->presence.absence[member] == GN_KILLED || o->presence.absence[member] == GN_DEPARTED;
}

static void on_member(void *context, gn_time t, uint32_t member, enum gn_member_status now)
{
	struct gn_belief_log *o = context;

	if (is_gone(o, member))
		o->born[member] = t;
	add(o, (struct gn_belief_entry){ .t = t, .kind = MEMBER, .member = member, .value = (uint8_t)now });
}

static void on_partition(void *context, gn_time t, const uint32_t *part)
{
	struct gn_belief_log *o = context;
	const size_t size = o->presence.topology->gossip.n_members * sizeof(*part);

	*GN_APPEND(o->parts, o->n_parts, o->cap_parts) = gn_memdup(part, size);
	add(o, (struct gn_belief_entry){ .t = t, .kind = PARTITION, .member = (uint32_t)o->n_parts - 1 });
}

int gn_belief_log_new(const struct gn_topology *t, struct gn_store *s, struct gn_belief_log **ret)
{
	struct gn_belief_log *o = gn_alloc(1, sizeof(*o));

	o->presence = (struct gn_presence){
		.topology = t, .store = s, .on_member = on_member, .on_partition = on_partition, .context = o
	};
	o->born = gn_alloc(t->gossip.n_members + 1, sizeof(*o->born));
	const int r = gn_presence_init(&o->presence, NULL);

	if (r) {
		gn_belief_log_free(o);
		return r;
	}
	*ret = o;
	return 0;
}

struct gn_belief_log *gn_belief_log_free(struct gn_belief_log *o)
{
	if (!o)
		return NULL;
	for (size_t i = 0; i < o->n_parts; i++)
		free(o->parts[i]);
	free(o->parts);
	free(o->born);
	free(o->all);
	gn_presence_done(&o->presence);
	free(o);
	return NULL;
}

void gn_belief_log_add(struct gn_belief_log *o, gn_time t, uint32_t observer, const struct gn_belief *b)
{
	const uint32_t *members = o->presence.topology->gossip.members;

	t = GN_MAX(t, o->born[observer]); /* a scheduled restart may run later than planned */
	const struct gn_belief_entry entry = { .t = t,
					       .kind = BELIEF,
					       .member = observer,
					       .subject = b->subject,
					       .incarnation = b->incarnation,
					       .value = (uint8_t)b->state,
					       .why = (uint8_t)b->why };

	add(o, entry);
	gn_store_belief(o->presence.store, members[observer], members[b->subject], t, b);
}

void gn_belief_log_exited(struct gn_belief_log *o, gn_time t, uint32_t member)
{
	if (!o || member == GN_NONE || is_gone(o, member))
		return;
	gn_presence_set(&o->presence, t, member, GN_KILLED);
	gn_presence_repartition(&o->presence, NULL, t);
}

static int by_time(const void *a, const void *b)
{
	const struct gn_belief_entry *x = a, *y = b;

	if (x->t != y->t)
		return x->t < y->t ? -1 : 1;
	if ((x->kind == BELIEF) != (y->kind == BELIEF)) /* the ground truth of an instant comes first */
		return x->kind == BELIEF ? 1 : -1;
	return x->order < y->order ? -1 : x->order > y->order;
}

static void replay(const struct gn_belief_log *o, const struct gn_belief_entry *x, struct gn_beliefs *b)
{
	const struct gn_belief belief = { .subject = x->subject,
					  .state = (enum gn_state)x->value,
					  .why = (enum gn_reason)x->why,
					  .incarnation = x->incarnation };

	switch ((enum kind)x->kind) {
	case BELIEF:
		gn_beliefs_change(b, x->t, x->member, &belief);
		break;
	case MEMBER:
		gn_beliefs_presence(b, x->t, x->member, (enum gn_member_status)x->value);
		break;
	case PARTITION:
		gn_beliefs_partition(b, x->t, o->parts[x->member]);
		break;
	}
}

int gn_belief_log_replay(struct gn_belief_log *o, gn_time until, struct gn_beliefs **ret, struct gn_err *err)
{
	const struct gn_cluster c = gn_live_cluster_of(o->presence.topology);
	int r = o->is_incomplete ? -ENOMEM : gn_beliefs_new(c.members, c.n_seeds, ret);

	if (o->n)
		qsort(o->all, o->n, sizeof(*o->all), by_time);
	for (size_t i = 0; r == 0 && i < o->n && o->all[i].t <= until; i++)
		replay(o, &o->all[i], *ret);
	if (r == 0)
		gn_beliefs_settle(*ret);
	if (r < 0)
		gn_fail(err, r,
			"out of memory for membership beliefs (each member's view of the other members)");
	return r;
}

int gn_belief_log_write(struct gn_belief_log *o, struct gn_err *err)
{
	struct gn_beliefs *b = NULL;
	int r = gn_belief_log_replay(o, GN_NEVER, &b, err);

	if (r == 0)
		gn_store_detections(o->presence.store, o->presence.topology, b);
	gn_beliefs_free(b);
	return r;
}
