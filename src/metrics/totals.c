/* SPDX-License-Identifier: MIT */
#include "metrics/totals.h"

#include <string.h>

struct gn_totals gn_totals_none(void)
{
	struct gn_totals t;

	for (int id = 0; id < GN_METRICS; id++)
		t.of[id] = NAN;
	return t;
}

/* ---- failure detection ---- */

static gn_dur duration_at(sqlite3_stmt *q, int column)
{
	return gn_db_is_null(q, column) ? GN_NEVER : (gn_dur)sqlite3_column_int64(q, column);
}

int gn_detections_read(sqlite3 *db, struct gn_detections *ret, struct gn_err *err)
{
	static const char outages_sql[] =
		"SELECT what = 'partition', t_ns, until_ns, beliefs, changed, suspected_ns, first_ns, t100_ns, back_ns"
		" FROM detection WHERE what IN ('kill', 'leave', 'partition') ORDER BY t_ns";
	static const char alarms_sql[] =
		"SELECT believing, node NOT IN (SELECT node FROM detection WHERE node IS NOT NULL) FROM false_alarm";
	struct gn_detection *outages = NULL;
	struct gn_false_alarm *alarms = NULL;
	size_t n_outages = 0, cap_outages = 0, n_alarms = 0, cap_alarms = 0;
	int r = 0;

	GN_EACH_ROW (q, db, outages_sql, GN_NO_ARGS, r, err)
		*GN_APPEND(outages, n_outages, cap_outages) = (struct gn_detection){
			.what = sqlite3_column_int(q, 0) ? GN_PARTITIONED : GN_KILLED,
			.t = duration_at(q, 1),
			.until = duration_at(q, 2),
			.beliefs = (uint64_t)sqlite3_column_int64(q, 3),
			.changed = (uint64_t)sqlite3_column_int64(q, 4),
			.suspected = duration_at(q, 5),
			.dead = { .first = duration_at(q, 6), .all = duration_at(q, 7) },
			.back = duration_at(q, 8),
		};
	GN_EACH_ROW (q, db, alarms_sql, GN_NO_ARGS, r, err)
		*GN_APPEND(alarms, n_alarms, cap_alarms) = (struct gn_false_alarm){
			.believing = (uint32_t)sqlite3_column_int(q, 0),
			.healthy = sqlite3_column_int(q, 1),
		};
	*ret = (struct gn_detections){ outages, alarms, n_outages, n_alarms };
	return r;
}

void gn_detections_done(struct gn_detections *d)
{
	free((void *)d->outages);
	free((void *)d->alarms);
}

gn_dur gn_departure_time(const struct gn_detection *d, enum gn_metric_id id)
{
	return id == GN_METRIC_SUSPECTED  ? d->suspected
	       : id == GN_METRIC_DETECTED ? d->dead.first
					  : d->dead.all;
}

static double real(gn_dur time)
{
	return time == GN_NEVER ? INFINITY : (double)time;
}

static double ratio(double a, double b)
{
	return b ? a / b : NAN;
}

void gn_totals_add_detections(struct gn_totals *t, const struct gn_detections *d)
{
	double times[GN_METRICS] = { 0 }, departures = 0, returns = 0, partitions = 0;
	double back = 0, gone = 0, healed = 0, deaths = 0, healthy = 0;

	for (size_t i = 0; i < d->n_outages; i++) {
		const struct gn_detection *o = &d->outages[i];

		if (o->what == GN_PARTITIONED && o->beliefs) {
			partitions++;
			gone += (double)o->changed / (double)o->beliefs;
			healed += real(o->back);
		} else if (gn_is_departure(o)) {
			departures++;
			for (int id = 0; id < GN_METRICS; id++)
				if (gn_metrics[id].source == GN_FROM_DEPARTURES)
					times[id] += real(gn_departure_time(o, id));
			returns += o->until != GN_NEVER;
			back += o->until != GN_NEVER ? real(o->back) : 0;
		}
	}
	for (size_t i = 0; i < d->n_alarms; i++) {
		deaths += d->alarms[i].believing;
		healthy += d->alarms[i].healthy ? d->alarms[i].believing : 0;
	}
	for (int id = 0; id < GN_METRICS; id++)
		if (gn_metrics[id].source == GN_FROM_DEPARTURES)
			t->of[id] = ratio(times[id], departures);
	t->of[GN_METRIC_DEPARTURES] = departures;
	t->of[GN_METRIC_RETURNS] = returns;
	t->of[GN_METRIC_BACK] = ratio(back, returns);
	t->of[GN_METRIC_PARTITIONS] = partitions ? partitions : NAN;
	t->of[GN_METRIC_GONE_ACROSS] = ratio(gone, partitions);
	t->of[GN_METRIC_HEALED] = ratio(healed, partitions);
	t->of[GN_METRIC_FALSE_ALARMS] = (double)d->n_alarms;
	t->of[GN_METRIC_FALSE_DEATHS] = deaths;
	t->of[GN_METRIC_FALSE_DEATHS_HEALTHY] = healthy;
}

/* ---- traffic ---- */

void gn_totals_add_messages(struct gn_totals *t, const struct gn_message_totals *m)
{
	if (!m->n_kinds)
		return;
	const struct gn_message_counts all = gn_messages_sum(m, 0), control = gn_messages_sum(m, 1);

	t->of[GN_METRIC_STREAM_BYTES] = ratio((double)all.sent_bytes, (double)m->members);
	t->of[GN_METRIC_DUPLICATES] = gn_messages_per_delivery(m, all.duplicates);
	t->of[GN_METRIC_UNRECEIVED] = gn_messages_per_delivery(m, gn_messages_unreceived(m));
	t->of[GN_METRIC_CANCELED] = gn_messages_per_delivery(m, all.canceled);
	t->of[GN_METRIC_QUEUE_WAIT] = ratio((double)m->first_wait, (double)m->first_arrivals);
	t->of[GN_METRIC_CONTROL] = ratio((double)control.sent, (double)m->members);
	t->of[GN_METRIC_CONTROL_BYTES] = ratio((double)control.sent_bytes, (double)m->members);
}

int gn_totals_read(sqlite3 *db, struct gn_totals *ret, struct gn_message_totals *ret_messages,
		   struct gn_err *err)
{
	GN_CLEANUP(gn_detections_done) struct gn_detections d = { 0 };
	char text[16];
	int r = gn_run_messages(db, ret_messages, err);

	*ret = gn_totals_none();
	if (r)
		return r;
	gn_totals_add_messages(ret, ret_messages);
	ret->of[GN_METRIC_ENDED] = (double)gn_run_meta_int(db, "ended_ns", 0);
	gn_run_meta(db, "verdict", text, sizeof(text));
	ret->of[GN_METRIC_SUSPECT] = !strcmp(text, "suspect");
	if (gn_run_meta(db, "beliefs", text, sizeof(text))) {
		r = gn_detections_read(db, &d, err);
		gn_totals_add_detections(ret, &d);
	}
	if (!r && !gn_run_has_streams(db)) /* otherwise the counter includes the stream messages */
		r = gn_run_per_member(db, "datagrams_sent", "datagrams", &ret->of[GN_METRIC_DATAGRAMS], err);
	return r ? r : gn_run_per_member(db, "bytes_sent", "bytes", &ret->of[GN_METRIC_BYTES], err);
}
