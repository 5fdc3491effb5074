/* SPDX-License-Identifier: MIT */
#include "store/membership/belief_rows.h"

const char *gn_state_name(enum gn_state state)
{
	static const char *const names[] = {
		[GN_ALIVE] = "alive", [GN_SUSPECTED] = "suspect", [GN_DEAD] = "dead", [GN_LEFT] = "left"
	};

	return names[state];
}

const char *gn_reason_name(enum gn_reason why)
{
	static const char *const names[] = { [GN_BY_PROBE] = "probe",
					     [GN_BY_HEARSAY] = "hearsay",
					     [GN_BY_TIMEOUT] = "timeout",
					     [GN_BY_EXCHANGE] = "exchange" };

	return names[why];
}

const char *gn_presence_name(enum gn_member_status now)
{
	static const char *const names[] = {
		[GN_PRESENT] = "up", [GN_PAUSED] = "paused", [GN_KILLED] = "killed", [GN_DEPARTED] = "left"
	};

	return names[now];
}

const char *gn_absence_name(enum gn_member_status what)
{
	static const char *const names[] = { [GN_PAUSED] = "pause",
					     [GN_KILLED] = "kill",
					     [GN_DEPARTED] = "leave",
					     [GN_PARTITIONED] = "partition" };

	return names[what];
}

void gn_store_belief(struct gn_store *s, uint32_t observer, uint32_t subject, gn_time t,
		     const struct gn_belief *belief)
{
	gn_store_row(s, GN_TABLE_BELIEF,
		     GN_ROW(gn_id(observer), gn_id(subject), gn_integer((int64_t)t),
			    gn_text(gn_state_name(belief->state)), gn_integer(belief->incarnation),
			    gn_text(gn_reason_name(belief->why))));
}

void gn_store_presence(struct gn_store *s, uint32_t node, gn_time t, enum gn_member_status now, uint32_t part)
{
	gn_store_row(s, GN_TABLE_PRESENCE,
		     GN_ROW(gn_id(node), gn_integer((int64_t)t), gn_text(gn_presence_name(now)),
			    gn_integer(part)));
}

static void write_detection(struct gn_store *s, const struct gn_topology *t, const struct gn_detection *d)
{
	const uint32_t node = d->subject == GN_NO_MEMBER ? GN_NONE : gn_node_of(t, d->subject);

	gn_store_row(s, GN_TABLE_DETECTION,
		     GN_ROW(gn_text(gn_absence_name(d->what)), gn_id(node), gn_ns(d->t), gn_ns(d->until),
			    gn_integer((int64_t)d->beliefs), gn_integer((int64_t)d->changed),
			    gn_ns(d->suspected), gn_ns(d->dead.first), gn_ns(d->dead.half),
			    gn_ns(d->dead.most), gn_ns(d->dead.all), gn_ns(d->back)));
}

static void write_false_alarm(struct gn_store *s, const struct gn_topology *t, const struct gn_false_alarm *a)
{
	gn_store_row(s, GN_TABLE_FALSE_ALARM,
		     GN_ROW(gn_id(gn_node_of(t, a->subject)), gn_ns(a->t), gn_ns(a->until),
			    gn_integer(a->suspecting), gn_integer(a->believing), gn_ns(a->dead.first),
			    gn_ns(a->dead.half), gn_ns(a->dead.most), gn_ns(a->dead.all)));
}

void gn_store_detections(struct gn_store *s, const struct gn_topology *t, const struct gn_beliefs *b)
{
	size_t n_detections, n_alarms;
	const struct gn_detection *detections = gn_beliefs_detections(b, &n_detections);
	const struct gn_false_alarm *alarms = gn_beliefs_false_alarms(b, &n_alarms);

	for (size_t i = 0; i < n_detections; i++)
		write_detection(s, t, &detections[i]);
	for (size_t i = 0; i < n_alarms; i++)
		write_false_alarm(s, t, &alarms[i]);
	for (uint32_t m = 0; m < t->gossip.n_members; m++)
		gn_store_node_stat(s, gn_node_of(t, m), "alive_to", (int64_t)gn_beliefs_count(b, m).alive);
	if (t->gossip.n_seeds && gn_beliefs_converged(b) != GN_NEVER)
		gn_store_meta_int(s, "acquainted_ns", (int64_t)gn_beliefs_converged(b));
}
