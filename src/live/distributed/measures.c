/* SPDX-License-Identifier: MIT */
/* Carries the agents' fidelity measures to the coordinator, which keeps the worst of each. */
#include "live/distributed/rows.h"

void gn_measures_pack(const struct gn_measures *measures, struct gn_pack *p)
{
	for (uint32_t i = 0; i < GN_N_MEASURES; i++) {
		const struct gn_measure *m = &measures->of[i];

		if (isnan(m->value))
			continue;
		gn_pack_u32(p, i);
		gn_pack_bytes(p, (double[]){ m->value, m->allowance }, 2 * sizeof(double));
		gn_pack_string(p, m->detail);
		gn_pack_string(p, m->remedy);
	}
}

int gn_measures_merge(struct gn_measures *worst, struct gn_unpack *u, const struct gn_topology *t,
		      uint32_t machine, struct gn_arena *texts, struct gn_store *store)
{
	if (!store)
		return -EBADMSG;
	while (u->left) {
		const uint32_t i = gn_unpack_u32(u);
		double values[2];

		gn_unpack_bytes(u, values, sizeof(values));
		GN_CLEANUP(gn_free_p) char *detail = gn_unpack_string(u);
		GN_CLEANUP(gn_free_p) char *remedy = gn_unpack_string(u);

		if (u->bad || i >= GN_N_MEASURES)
			return -EBADMSG;
		struct gn_measure *m = &worst->of[i];

		if (gn_measure_keep_worst(m, values[0], values[1], NULL)) {
			m->detail =
				gn_arena_format(texts, "machine %s%s%s", t->placement->machines[machine].name,
						*detail ? ": " : "", detail);
			m->remedy = *remedy ? gn_arena_format(texts, "%s", remedy) : NULL;
		}
		gn_store_row(store, GN_TABLE_MACHINE_STAT,
			     GN_ROW(gn_id(machine), gn_text(gn_measure_name(i)), gn_real(values[0])));
	}
	return 0;
}
