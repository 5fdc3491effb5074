/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/links.h"

/* What a netem qdisc is in the kernel: the queue of a link direction, or of a switch's shared rate. */
struct gn_link_queue {
	pthread_mutex_t lock;
	struct gn_link_model model;
	struct gn_rand random;
	gn_time latest; /* the latest arrival; the model's time must not decrease */
	struct gn_qdisc_counters counters;
	/* For a link direction: the queue of the shared rate before or after it, or NULL. */
	struct gn_link_queue *before, *after;
};

/* The queue that holds a frame. */
enum stage { BEFORE_LINK, ON_LINK, AFTER_LINK };

static struct gn_link_queue *queue_of(const struct gn_links *l, const struct gn_frame *f)
{
	struct gn_link_queue *link = &l->queues[f->direction];

	return f->stage == BEFORE_LINK ? link->before : f->stage == AFTER_LINK ? link->after : link;
}

/* ---- the nodes that a frame is from and for; the rules are those of live/shaper/cut.c ---- */

/* Find the sender and the receiver of a frame; either may be GN_NONE. A host that owns the interface at the
 * sending or receiving end of the link takes precedence over the frame's source or destination address. */
static void find_ends(const struct gn_links *l, const struct gn_frame *f, bool arriving, uint32_t ret[2])
{
	const uint32_t end = f->direction ^ arriving;
	const struct gn_address_key here = { .interface = gn_link_ifindex(end / 2, (int)(end % 2)) };
	struct gn_address_key addresses[2];

	ret[0] = ret[1] = GN_NONE;
	if (!gn_frame_addresses(f, &addresses[0], &addresses[1]))
		return;
	ret[arriving] = gn_address_map_get(&l->nodes, here);
	if (ret[arriving] == GN_NONE)
		ret[arriving] = gn_address_map_get(&l->nodes, addresses[arriving]);
	ret[!arriving] = gn_address_map_get(&l->nodes, addresses[!arriving]);
}

/* Return the delay and loss of a frame's pair of hosts. @ret_is_last: whether the frame's link ends at the
 * receiver. A broadcast has a receiver only on such a link. */
static struct gn_pair_effect find_pair(const struct gn_links *l, const struct gn_frame *f, bool *ret_is_last)
{
	uint32_t ends[2];

	*ret_is_last = false;
	if (!l->rules.n || f->stage != ON_LINK)
		return (struct gn_pair_effect){ .delay = NULL };
	const uint32_t next = gn_sender_of(l->t, f->direction ^ 1);

	find_ends(l, f, true, ends);
	if (ends[1] == GN_NONE && gn_is_end_host(l->t->nodes[next].kind))
		ends[1] = next;
	*ret_is_last = ends[1] == next;
	return gn_pair_rules_find(&l->rules, ends[0], ends[1]);
}

/* ---- queues ---- */

/* Decide whether the loss model drops a frame. Like netem, count a frame that ECN saves as a drop. */
static bool is_lost(struct gn_link_queue *q, struct gn_frame *f)
{
	if (!gn_link_model_loses(&q->model, &q->random))
		return false;
	if (!q->model.shape.ecn || !gn_frame_is_ecn_capable(f))
		return true;
	gn_frame_mark_congestion(f);
	q->counters.dropped++;
	return false;
}

static void drop(struct gn_link_queue *q, struct gn_frame *f)
{
	q->counters.dropped++;
	free(f);
}

static struct gn_departures *departures_for(struct gn_forwarder *fw, const struct gn_link_queue *q,
					    struct gn_frame *f)
{
	const bool passes = f->stage == ON_LINK && !q->after &&
			    gn_user_switches_will_forward(&fw->links->switches, f, q->latest);

	return passes ? &fw->passing : &fw->waiting;
}

/* Schedule the departure of a frame that was not lost, unless the queue is full or congested. */
static void admit(struct gn_forwarder *fw, struct gn_link_queue *q, struct gn_frame *f)
{
	bool is_last;
	const struct gn_pair_effect pair = find_pair(fw->links, f, &is_last);
	gn_time due;

	if (gn_link_model_corrupts(&q->model, &q->random))
		gn_frame_corrupt(f, gn_rand_next(&q->random));
	if (gn_link_model_is_full(&q->model, q->latest)) {
		drop(q, f);
		return;
	}
	q->model.ecn_capable = q->model.shape.ecn && gn_frame_is_ecn_capable(f);
	const int r = pair.delay ? gn_pair_enqueue(&q->model, &q->random, f->size, q->latest, pair.delay,
						   is_last, &due)
				 : gn_link_model_enqueue(&q->model, &q->random, f->size, q->latest, &due);

	if (r == GN_LINK_MARKED)
		gn_frame_mark_congestion(f);
	if (r == GN_LINK_CONGESTED) {
		drop(q, f);
	} else if (r < 0 || gn_departures_add(departures_for(fw, q, f), f, due)) {
		fw->missed++;
		free(f);
	} else {
		q->counters.queued++;
	}
}

static void admit_copy(struct gn_forwarder *fw, struct gn_link_queue *q, const struct gn_frame *f)
{
	struct gn_frame *copy = gn_frame_copy(f);

	if (!copy)
		fw->missed++;
	else if (is_lost(q, copy))
		drop(q, copy);
	else
		admit(fw, q, copy);
}

static bool is_lost_by_pair(const struct gn_links *l, struct gn_link_queue *q, const struct gn_frame *f)
{
	bool is_last;
	const struct gn_pair_effect pair = find_pair(l, f, &is_last);

	return is_last && gn_rand_chance(&q->random, pair.loss_ppm);
}

/* The kernel's netem_enqueue(). A frame that is both duplicated and lost is sent once. */
static void enqueue(struct gn_forwarder *fw, struct gn_frame *f, enum stage stage, gn_time t)
{
	f->stage = stage;
	struct gn_link_queue *q = queue_of(fw->links, f);

	pthread_mutex_lock(&q->lock);
	if (is_lost_by_pair(fw->links, q, f)) {
		q->counters.pair_dropped++;
		pthread_mutex_unlock(&q->lock);
		free(f);
		return;
	}
	q->latest = GN_MAX(q->latest, t);
	const bool twice = gn_link_model_duplicates(&q->model, &q->random), lost = is_lost(q, f);

	if (twice && !lost)
		admit_copy(fw, q, f);
	if (lost && !twice)
		drop(q, f);
	else
		admit(fw, q, f);
	pthread_mutex_unlock(&q->lock);
}

/* Like enqueue(), for a frame that the hidden switch sends to a host. */
static void enqueue_on_path(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	struct gn_link_queue *q = &fw->links->queues[f->direction];
	gn_dur delays[2];

	f->stage = ON_LINK;
	pthread_mutex_lock(&q->lock);
	unsigned copies = gn_user_paths_draw(&fw->links->paths, f, &q->random, delays);

	if (!copies)
		drop(q, f);
	while (copies--) {
		struct gn_frame *copy = copies ? gn_frame_copy(f) : f;

		if (copy && !gn_departures_add(&fw->waiting, copy, t + delays[copies])) {
			q->counters.queued++;
		} else {
			fw->missed++;
			free(copy);
		}
	}
	pthread_mutex_unlock(&q->lock);
}

/* ---- cuts ---- */

static bool crosses_partition(const struct gn_links *l, const struct gn_frame *f, bool arriving)
{
	uint32_t ends[2];

	if (!l->partitioned)
		return false;
	find_ends(l, f, arriving, ends);
	return ends[0] != GN_NONE && ends[1] != GN_NONE && gn_is_blocked(&l->cuts.reach, ends[0], ends[1]);
}

/* Drop a frame if its link is down or went down under it, or if a partition or cut blocks it. */
static bool is_cut(struct gn_links *l, struct gn_frame *f, bool arriving)
{
	if (f->changes % 2 || f->changes != l->changes[f->direction / 2])
		l->down_drops++;
	else if (crosses_partition(l, f, arriving))
		l->partition_drops++;
	else
		return false;
	free(f);
	return true;
}

/* ---- the path of a frame ---- */

static void enter(struct gn_forwarder *fw, struct gn_frame *f, gn_time t);

/* Hand a frame to the node at the end of its link. */
static void deliver(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	const uint32_t next = gn_user_switches_forward(&fw->links->switches, f, t);

	if (f->stage == ON_LINK)
		gn_user_taps_arrived(&fw->links->taps, f, next == GN_NONE ? GN_MAX(fw->now, t) : t);
	if (next == GN_NONE) {
		fw->transmit(fw, f, t);
		return;
	}
	f->direction = next;
	enter(fw, f, t);
}

static void arrive(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	f->stage = ON_LINK;
	if (is_cut(fw->links, f, true))
		return;
	if (!fw->links->queues[f->direction].after) {
		deliver(fw, f, t);
		return;
	}
	gn_user_taps_arrived(&fw->links->taps, f, t);
	enqueue(fw, f, AFTER_LINK, t);
}

static void cross(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	if (fw->links->paths.shapes && f->direction % 2)
		enqueue_on_path(fw, f, t);
	else if (fw->links->queues[f->direction].counters.present)
		enqueue(fw, f, ON_LINK, t);
	else
		arrive(fw, f, t);
}

static void enter(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	struct gn_links *l = fw->links;

	gn_user_taps_sent(&l->taps, f, t);
	f->changes = l->changes[f->direction / 2];
	if (is_cut(l, f, false))
		return;
	if (l->queues[f->direction].before)
		enqueue(fw, f, BEFORE_LINK, t);
	else
		cross(fw, f, t);
}

void gn_forwarder_enter(struct gn_forwarder *fw, struct gn_frame *f, gn_time sent)
{
	const struct gn_topology *t = fw->links->t;
	const struct gn_node *sender = &t->nodes[gn_sender_of(t, f->direction)];

	if (!gn_bridges(sender->kind))
		gn_frame_stamp(f, sender->ip, t->gossip.port, sent);
	enter(fw, f, sent);
}

gn_time gn_forwarder_deadline(const struct gn_forwarder *fw, gn_dur min_delay)
{
	if (!fw->passing.n || fw->links->diversions->exposes_switches)
		return gn_forwarder_next(fw);
	return GN_MIN(gn_departures_next(&fw->waiting), gn_departures_next(&fw->passing) + min_delay);
}

void gn_forwarder_depart(struct gn_forwarder *fw)
{
	const gn_time t = gn_forwarder_next(fw);
	struct gn_frame *f =
		gn_departures_take(t == gn_departures_next(&fw->waiting) ? &fw->waiting : &fw->passing);
	struct gn_link_queue *q = queue_of(fw->links, f);

	pthread_mutex_lock(&q->lock);
	q->counters.queued--;
	q->counters.sent++;
	pthread_mutex_unlock(&q->lock);
	if (f->stage == BEFORE_LINK)
		cross(fw, f, t);
	else if (f->stage == ON_LINK)
		arrive(fw, f, t);
	else
		deliver(fw, f, t);
}

/* ---- the state of the links ---- */

void gn_links_shape(struct gn_links *l, uint32_t queue, const struct gn_shape *shape, uint32_t changes)
{
	struct gn_link_queue *q = &l->queues[queue];

	gn_rand_init(&q->random, l->t->seed, GN_RAND_NETEM, gn_rand_generation_index(queue, changes));
	gn_link_model_set(&q->model, shape, &q->random);
	q->counters.present = true;
}

/* A frame waits for its pair's delay in the queue of its last link, so that link needs a queue. */
void gn_links_set_pair_rules(struct gn_links *l, struct gn_pair_rules rules)
{
	free(l->rules.all);
	l->rules = rules;
	for (uint32_t d = 0; d < 2 * l->t->n_links; d++)
		if (!l->queues[d].counters.present &&
		    gn_is_end_host(l->t->nodes[gn_sender_of(l->t, d ^ 1)].kind))
			gn_links_shape(l, d, &(struct gn_shape){ .delay = 0 }, 0);
}

void gn_links_set_origin(struct gn_links *l, gn_time origin)
{
	for (uint32_t i = 0; i < gn_shapes_queues(l->t); i++)
		l->queues[i].model.origin = origin;
}

struct gn_qdisc_counters gn_links_counters(const struct gn_links *l, uint32_t queue)
{
	return l->queues[queue].counters;
}

gn_dur gn_links_min_delay(const struct gn_links *l)
{
	gn_dur least = GN_NEVER;

	if (l->paths.shapes)
		return l->paths.min_delay;
	for (size_t i = 0; i < l->rules.n; i++)
		if (l->rules.all[i].sets_delay)
			return 0;
	for (uint32_t d = 0; d < 2 * l->t->n_links; d++) {
		const struct gn_shape *s = &l->queues[d].model.shape;
		const bool unbounded = s->reorder_ppm || s->distribution || s->jitter > s->delay;

		if (l->diversions->since[d] != GN_BYPASSED)
			least = GN_MIN(least, unbounded ? 0 : s->delay - s->jitter);
	}
	return least;
}

static int map_nodes(struct gn_links *l, struct gn_err *err)
{
	GN_CLEANUP(gn_address_keys_done) struct gn_address_keys all = { .n = 0 };
	const int r = gn_address_keys_list(&all, l->t, err);

	if (r)
		return r;
	if (gn_address_map_init(&l->nodes, all.n))
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < all.n; i++)
		gn_address_map_put(&l->nodes, all.keys[i], all.nodes[i]);
	return 0;
}

static int shape_queues(struct gn_links *l, const struct gn_shapes *shapes, struct gn_err *err)
{
	for (uint32_t i = 0; i < gn_shapes_queues(l->t); i++) {
		struct gn_link_queue *q = &l->queues[i];
		struct gn_shape shape;

		pthread_mutex_init(&q->lock, NULL);
		if (!gn_shapes_has_queue(shapes, i))
			continue;
		const int r = gn_shapes_of_queue(shapes, i, &shape, err);

		if (r)
			return r;
		gn_links_shape(l, i, &shape, 0);
	}
	for (uint32_t d = 0; d < 2 * l->t->n_links; d++) {
		enum gn_shared_dir way;
		const uint32_t node = gn_shapes_shared_at(l->t, d, &way);

		if (node != GN_NONE)
			*(way == GN_TO_SWITCH ? &l->queues[d].after : &l->queues[d].before) =
				&l->queues[gn_shapes_shared_queue(l->t, node, way)];
	}
	return 0;
}

int gn_links_init(struct gn_links *l, const struct gn_shapes *shapes, const struct gn_diversions *diversions,
		  struct gn_err *err)
{
	const struct gn_topology *t = shapes->t;

	*l = (struct gn_links){ .t = t,
				.diversions = diversions,
				.queues = calloc(gn_shapes_queues(t), sizeof(*l->queues)),
				.changes = calloc(t->n_links + 1, sizeof(*l->changes)),
				.taps.lock = PTHREAD_MUTEX_INITIALIZER };
	if (!l->queues || !l->changes || gn_reach_copy_init(&l->cuts, t->n_nodes) ||
	    gn_user_switches_init(&l->switches, t, diversions))
		return gn_fail(err, -ENOMEM, "out of memory for the state of %u links", t->n_links);
	const int r = map_nodes(l, err);

	return r ? r : shape_queues(l, shapes, err);
}

void gn_links_done(struct gn_links *l)
{
	for (uint32_t i = 0; l->queues && i < gn_shapes_queues(l->t); i++)
		gn_link_model_done(&l->queues[i].model);
	free(l->queues);
	free(l->changes);
	free(l->rules.all);
	gn_reach_copy_done(&l->cuts);
	gn_address_map_done(&l->nodes);
	gn_user_switches_done(&l->switches);
	gn_user_paths_done(&l->paths);
}
