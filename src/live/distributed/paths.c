/* SPDX-License-Identifier: MIT */
#include "live/distributed/paths.h"

#include <inttypes.h>

#include "report/format.h"

static uint32_t machines(const struct gn_machine_paths *p)
{
	return p->t->placement->n_machines;
}

static uint32_t pairs(const struct gn_machine_paths *p)
{
	return machines(p) * machines(p);
}

static const char *source(const struct gn_machine_paths *p, uint32_t pair)
{
	return p->t->placement->machines[pair / machines(p)].name;
}

static const char *destination(const struct gn_machine_paths *p, uint32_t pair)
{
	return p->t->placement->machines[pair % machines(p)].name;
}

/* Return the counters that the receiving machine of @pair has for it. */
static const struct gn_tunnel_counters *at_receiver(const struct gn_machine_paths *p, uint32_t pair)
{
	return &p->counters[pair % machines(p) * machines(p) + pair / machines(p)];
}

static uint64_t lost_frames(const struct gn_machine_paths *p, uint32_t pair)
{
	return p->counters[pair].sent - GN_MIN(p->counters[pair].sent, at_receiver(p, pair)->received);
}

/* Return how much of the real transit the emulated delays cannot absorb. */
static uint64_t excess(const struct gn_machine_paths *p, uint32_t pair)
{
	const gn_dur transit = p->measured[pair].transit;

	return p->crossings[pair].links ? transit - GN_MIN(transit, p->crossings[pair].allowed) : 0;
}

static uint64_t lost_probes(const struct gn_machine_paths *p, uint32_t pair)
{
	return p->crossings[pair].links ? p->measured[pair].lost : 0;
}

static uint32_t worst_by(const struct gn_machine_paths *p,
			 uint64_t (*value)(const struct gn_machine_paths *p, uint32_t pair))
{
	uint32_t worst = 0;

	for (uint32_t pair = 1; pair < pairs(p); pair++)
		worst = value(p, pair) > value(p, worst) ? pair : worst;
	return worst;
}

void gn_machine_paths_init(struct gn_machine_paths *p, const struct gn_topology *t)
{
	*p = (struct gn_machine_paths){ .t = t };
	p->crossings = gn_alloc(pairs(p), sizeof(*p->crossings));
	p->measured = gn_alloc(pairs(p), sizeof(*p->measured));
	p->counters = gn_alloc(pairs(p), sizeof(*p->counters));
	gn_placement_crossings(t, p->crossings);
}

void gn_machine_paths_done(struct gn_machine_paths *p)
{
	free(p->crossings);
	free(p->measured);
	free(p->counters);
}

int gn_machine_paths_set_measured(struct gn_machine_paths *p, uint32_t machine,
				  const struct gn_channel_message *m)
{
	return gn_message_copy(m, &p->measured[machine * machines(p)], machines(p) * sizeof(*p->measured));
}

int gn_machine_paths_set_counters(struct gn_machine_paths *p, uint32_t machine,
				  const struct gn_channel_message *m)
{
	p->n_counted++;
	return gn_message_copy(m, &p->counters[machine * machines(p)], machines(p) * sizeof(*p->counters));
}

int gn_machine_paths_check(struct gn_machine_paths *p, void (*warn)(void *context, const char *text),
			   void *context, struct gn_err *err)
{
	const uint32_t slow = worst_by(p, excess), lossy = worst_by(p, lost_probes);
	char transit[GN_NUMBER_MAX], allowed[GN_NUMBER_MAX];
	struct gn_err warning;

	if (excess(p, slow) && p->measured[slow].transit == GN_NEVER)
		return gn_fail(err, -EHOSTUNREACH,
			       "machine %s gets no answer from machine %s over UDP; allow UDP between the "
			       "machines, or set agent_address in machines.yaml",
			       source(p, slow), destination(p, slow));
	if (excess(p, slow)) {
		gn_fail(&p->slowest, 0,
			"the path from machine %s to %s takes %s, but %s has a delay of only %s",
			source(p, slow), destination(p, slow),
			gn_duration(transit, (int64_t)p->measured[slow].transit), p->crossings[slow].name,
			gn_duration_short(allowed, (int64_t)p->crossings[slow].allowed));
		gn_fail(&warning, 0,
			"%s; increase that delay, use fewer machines, or keep the nodes together with \"machine\"",
			p->slowest.text);
		warn(context, warning.text);
	}
	if (lost_probes(p, lossy)) {
		gn_fail(&warning, 0,
			"the path between the machines %s and %s lost %u of %u probes, which adds to the loss of the links",
			source(p, lossy), destination(p, lossy), p->measured[lossy].lost,
			p->measured[lossy].probes);
		warn(context, warning.text);
	}
	return 0;
}

static bool is_counted(const struct gn_machine_paths *p)
{
	return p->n_counted == machines(p);
}

void gn_machine_paths_measure(struct gn_machine_paths *p, struct gn_measures *measures)
{
	const uint32_t lossy = worst_by(p, lost_frames);
	uint64_t sent = 0, lost = 0;

	measures->of[GN_MEASURE_TUNNEL_EXCESS] =
		(struct gn_measure){ .value = (double)excess(p, worst_by(p, excess)),
				     .detail = *p->slowest.text ? p->slowest.text : NULL };
	if (!is_counted(p))
		return;
	for (uint32_t pair = 0; pair < pairs(p); pair++) {
		sent += p->counters[pair].sent;
		lost += lost_frames(p, pair);
	}
	gn_fail(&p->lossiest, 0, "%" PRIu64 " of %" PRIu64 " from machine %s to %s", lost_frames(p, lossy),
		p->counters[lossy].sent, source(p, lossy), destination(p, lossy));
	measures->of[GN_MEASURE_TUNNEL_LOST] =
		(struct gn_measure){ .value = lost ? (double)lost / (double)sent : 0,
				     .detail = lost ? p->lossiest.text : NULL };
}

static void write_pair(const struct gn_machine_paths *p, uint32_t pair, struct gn_store *store)
{
	const struct gn_tunnel_path *path = &p->measured[pair];
	const bool counted = is_counted(p), works = path->transit != GN_NEVER;

	gn_store_row(store, GN_TABLE_TUNNEL,
		     GN_ROW(gn_id(pair / machines(p)), gn_id(pair % machines(p)),
			    gn_if_known(works, path->transit),
			    gn_if_known(p->crossings[pair].links, p->crossings[pair].allowed),
			    gn_if_known(works, path->datagram_bytes),
			    gn_if_known(counted, p->counters[pair].sent),
			    gn_if_known(counted, lost_frames(p, pair)),
			    gn_if_known(counted, at_receiver(p, pair)->late),
			    gn_if_known(counted, at_receiver(p, pair)->lateness_max)));
}

static void write_rejected(const struct gn_machine_paths *p, uint32_t machine, struct gn_store *store)
{
	static const char *const keys[] = { "datagrams_forged", "datagrams_replayed", "datagrams_truncated" };
	uint64_t sums[GN_ARRAY_LEN(keys)] = { 0 };

	for (uint32_t other = 0; other < machines(p); other++) {
		const struct gn_tunnel_counters *c = &p->counters[machine * machines(p) + other];

		sums[0] += c->forged;
		sums[1] += c->replayed;
		sums[2] += c->truncated;
	}
	for (size_t i = 0; i < GN_ARRAY_LEN(keys); i++)
		gn_store_row(store, GN_TABLE_MACHINE_STAT,
			     GN_ROW(gn_id(machine), gn_text(keys[i]), gn_integer((int64_t)sums[i])));
}

void gn_machine_paths_write(const struct gn_machine_paths *p, struct gn_store *store)
{
	for (uint32_t pair = 0; pair < pairs(p); pair++)
		if (pair / machines(p) != pair % machines(p))
			write_pair(p, pair, store);
	for (uint32_t machine = 0; is_counted(p) && machine < machines(p); machine++)
		write_rejected(p, machine, store);
}
