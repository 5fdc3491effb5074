/* SPDX-License-Identifier: MIT */
/* `gossipnet probe`: measure the path between two nodes of a running network. */
#include <inttypes.h>
#include <string.h>

#include "cmd/cmd.h"
#include "config/scalar.h"
#include "config/units.h"
#include "live/control/path_probe.h"
#include "util/log.h"

enum { SIZE_DEFAULT = 64 };

#define DURATION_DEFAULT (5 * GN_SEC)
#define INTERVAL_DEFAULT (20 * GN_MSEC)

static int parse_quantity(const char *option, const char *text, enum gn_quantity q, const char *what,
			  uint64_t *ret, struct gn_err *err)
{
	const char *unit;
	struct gn_err warning;

	if (gn_unit_parse(q, text, ret, &unit) != GN_UNIT_OK || *ret == 0)
		return gn_fail(err, -EINVAL, "--%s %s: expected %s", option, text, what);
	if (gn_rate_warning(text, &warning))
		gn_log(GN_LOG_WARNING, "--%s: %s", option, warning.text);
	return 0;
}

static int choose_interval(const struct gn_options *o, struct gn_probe_flow *flow, struct gn_err *err)
{
	uint64_t rate;

	if (!!o->interval + !!o->rate + o->flood > 1)
		return gn_fail(err, -EINVAL,
			       "probe: only one of --interval, --rate and --flood can be given");
	if (o->flood)
		return 0;
	flow->interval = INTERVAL_DEFAULT;
	if (o->interval)
		return parse_quantity("interval", o->interval, GN_QUANTITY_DURATION, "a time such as 10ms",
				      &flow->interval, err);
	if (!o->rate)
		return 0;
	int r = parse_quantity("rate", o->rate, GN_QUANTITY_RATE, "a rate such as 5mbit", &rate, err);

	if (r == 0)
		flow->interval = (flow->size + GN_PROBE_HEADERS) * 8 * GN_SEC / rate;
	if (r == 0 && flow->interval == 0)
		r = gn_fail(err, -EINVAL,
			    "--rate %s: more than one datagram per nanosecond; use "
			    "--flood to send as fast as possible",
			    o->rate);
	return r;
}

static int choose_length(const struct gn_options *o, struct gn_probe_flow *flow, struct gn_err *err)
{
	int r = 0;

	flow->count = GN_PROBE_COUNT_MAX;
	flow->duration = o->count ? GN_NEVER : DURATION_DEFAULT;
	if (o->count && o->duration)
		return gn_fail(err, -EINVAL, "probe: only one of --count and --duration can be given");
	if (o->count)
		return gn_option_count("count", o->count, 1, GN_PROBE_COUNT_MAX, &flow->count, err);
	if (o->duration)
		r = parse_quantity("duration", o->duration, GN_QUANTITY_DURATION, "a time such as 10s",
				   &flow->duration, err);
	if (r == 0 && flow->interval && flow->duration / flow->interval > GN_PROBE_COUNT_MAX)
		r = gn_fail(err, -EINVAL,
			    "probe: cannot send more than %d datagrams; use --count, a "
			    "shorter --duration or a longer --interval",
			    GN_PROBE_COUNT_MAX);
	return r;
}

static int choose_flow(const struct gn_options *o, struct gn_probe_flow *flow, struct gn_err *err)
{
	uint64_t size = SIZE_DEFAULT;
	int r = gn_option_count("size", o->size, GN_PROBE_SIZE_MIN, GN_PROBE_SIZE_MAX, &size, err);

	flow->size = (uint32_t)size;
	if (r == 0)
		r = choose_interval(o, flow, err);
	if (r == 0)
		r = choose_length(o, flow, err);
	return r;
}

int cmd_probe(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	const char *run = argv[1], *from = argv[2], *to = argv[3];
	struct gn_probe_flow flow = { 0 };
	struct gn_probe_report report;
	int r = choose_flow(o, &flow, err);

	if (r == 0 && !strcmp(from, to))
		r = gn_fail(err, -EINVAL,
			    "probe: source %s and destination %s are the same "
			    "node; name two different nodes",
			    from, to);
	if (r == 0)
		r = gn_probe_path(run, from, to, &flow, &report, err);
	if (r < 0)
		return r;
	if (report.refused)
		gn_log(GN_LOG_WARNING,
		       "%" PRIu64 " probe datagrams that reached %s were corrupted, or "
		       "dropped because the receiver was too slow",
		       report.refused, to);
	if (o->json)
		gn_probe_print_json(stdout, &report);
	else
		gn_probe_print(stdout, &report);
	return 0;
}
