/* SPDX-License-Identifier: MIT */
#include "remote/agent/clock_filter.h"

#include <math.h>

#include "util/util.h"

/* NTP changes the rate of each of the two clocks by at most 500 ppm; see adjtimex(2). */
#define DRIFT_MAX 1000e-6
/* The drift that the fit expects before the samples span enough time. */
#define DRIFT_TYPICAL 200e-6
#define NOISE_NS      20e3  /* of the offset that the fastest round trip measures */
#define SLEW_TIME_NS  500e6 /* the time constant with which a published clock follows the estimate */

enum { GROUP = 8 /* round trips */ };

static double difference(gn_time a, gn_time b)
{
	return (double)(int64_t)(a - b);
}

static double clamp(double value, double low, double high)
{
	return fmax(low, fmin(value, high));
}

void gn_clock_filter_add(struct gn_clock_filter *f, const struct gn_round_trip *trip)
{
	if (!f->n)
		f->origin = trip->arrived - trip->sent;
	const double high = difference(trip->arrived - f->origin, trip->sent);
	const double low = difference(trip->answered - f->origin, trip->returned);
	const double took = difference(trip->returned, trip->sent);
	const double aged = DRIFT_MAX * fabs(difference(trip->returned, f->at));
	struct gn_clock_sample *best = &f->best[f->n / GROUP % GN_ARRAY_LEN(f->best)];

	if (f->n % GROUP == 0 || high - low < best->round_trip)
		*best = (struct gn_clock_sample){ trip->sent + (gn_dur)(int64_t)(took / 2), (low + high) / 2,
						  high - low };
	f->low = fmax(f->low - aged, low - DRIFT_MAX * took);
	f->high = fmin(f->high + aged, high + DRIFT_MAX * took);
	/* An empty interval means that a clock has jumped, as when a virtual machine is migrated. */
	if (!f->n || f->low > f->high) {
		f->low = low - DRIFT_MAX * took;
		f->high = high + DRIFT_MAX * took;
	}
	f->at = trip->returned;
	f->n++;
}

/* Weighted least squares. Queueing can shift a sample by half of what it adds to the round trip. */
struct gn_clock_estimate gn_clock_filter_estimate(const struct gn_clock_filter *f)
{
	const size_t n = GN_MIN((f->n + GROUP - 1) / GROUP, GN_ARRAY_LEN(f->best));
	double fastest = INFINITY, sum = 0, x = 0, y = 0, xx = 0, xy = 0;

	for (size_t i = 0; i < n; i++)
		fastest = fmin(fastest, f->best[i].round_trip);
	for (const struct gn_clock_sample *s = f->best; s < f->best + n; s++) {
		const double deviation = NOISE_NS + (s->round_trip - fastest) / 2;
		const double weight = 1 / (deviation * deviation), t = difference(s->at, f->at);

		sum += weight;
		x += weight * t;
		y += weight * s->offset;
		xx += weight * t * t;
		xy += weight * t * s->offset;
	}
	const double slope = (xy - x * y / sum) / (xx - x * x / sum + 1 / (DRIFT_TYPICAL * DRIFT_TYPICAL));
	const double drift = clamp(slope, -DRIFT_MAX, DRIFT_MAX);
	const double offset = clamp((y - drift * x) / sum, f->low, f->high);

	return (struct gn_clock_estimate){ .at = f->at,
					   .offset = (int64_t)(f->origin + (gn_dur)llround(offset)),
					   .drift_ppb = llround(drift * 1e9),
					   .error = (gn_dur)fmax(offset - f->low, f->high - offset) + 1 };
}

void gn_clock_steer(struct gn_machine_clock *c, const struct gn_clock_estimate *target, gn_time now)
{
	const struct gn_clock_estimate old = c->version ? gn_machine_clock_get(c) : *target;
	const gn_time shown = gn_clock_to_agent(&old, now);
	const double behind = difference(gn_clock_to_agent(target, now), shown);
	const double rate =
		(double)target->drift_ppb / 1e9 + clamp(behind / SLEW_TIME_NS, -DRIFT_MAX, DRIFT_MAX);
	/* The true offset is known only relative to the target's, whatever the estimated drift. */
	const double error = (double)target->error + fabs(difference(shown - now, (gn_dur)target->offset)) +
			     DRIFT_MAX * fabs(difference(now, target->at)) +
			     (DRIFT_MAX + fabs(rate)) * 2 * GN_PROBE_INTERVAL;

	gn_machine_clock_set(c, &(struct gn_clock_estimate){ .at = now,
							     .offset = (int64_t)(shown - now),
							     .drift_ppb = llround(rate * 1e9),
							     .error = (gn_dur)error });
}

void gn_clock_steer_on_agent(struct gn_machine_clock *c, const struct gn_clock_estimate *target, gn_time now)
{
	const struct gn_clock_estimate old = c->version ? gn_machine_clock_get(c) : *target;

	gn_clock_steer(c, target, gn_clock_to_coordinator(&old, now));
}
