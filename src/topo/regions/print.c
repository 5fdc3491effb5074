/* SPDX-License-Identifier: MIT */
/* Prints where the hosts were placed, and the delays between the regions. */
#include <string.h>

#include "topo/regions/regions.h"

enum { HOSTS_PRINTED = 20, CELL_WIDTH = 9 };

void gn_regions_print_placement(const struct gn_topology *t, FILE *f)
{
	for (uint32_t i = 0; t->regions && i < t->regions->n; i++) {
		const struct gn_region *r = &t->regions->all[i];
		uint32_t hosts = 0;

		fprintf(f, "region %s:", r->name);
		for (const uint32_t *v = r->nodes; v < r->nodes + r->n_nodes; v++)
			if (gn_is_end_host(t->nodes[*v].kind) && hosts++ < HOSTS_PRINTED)
				fprintf(f, " %s", t->nodes[*v].name);
		if (hosts > HOSTS_PRINTED)
			fprintf(f, " and %u more", hosts - HOSTS_PRINTED);
		fputs(hosts ? "\n" : " no hosts\n", f);
	}
}

static int column_width(const struct gn_region *r)
{
	return GN_MAX((int)strlen(r->name), CELL_WIDTH);
}

static void print_cell(const struct gn_topology *t, uint32_t a, uint32_t b, FILE *f)
{
	const struct gn_region *from = &t->regions->all[a], *to = &t->regions->all[b];
	const struct gn_region_path *path = &t->regions->paths[a * t->regions->n + b];
	gn_dur delay = from->access.delay + to->access.delay;
	char cell[32];

	if (a != b)
		delay += t->links[path->link].shape[t->links[path->link].node[0] != from->router].delay;
	snprintf(cell, sizeof(cell), "%s%.10gms", path->estimated ? "~" : "", (double)delay / GN_MSEC);
	fprintf(f, " %*s", column_width(to), cell);
}

void gn_regions_print_delays(const struct gn_topology *t, FILE *f)
{
	static const char corner[] = "one way to";
	const uint32_t n = t->regions ? t->regions->n : 0;
	int width = sizeof(corner) - 1;
	bool estimates = false;

	if (!n)
		return;
	for (uint32_t a = 0; a < n; a++)
		width = GN_MAX(width, (int)strlen(t->regions->all[a].name));
	fprintf(f, "delays %-*s", width, corner);
	for (uint32_t b = 0; b < n; b++)
		fprintf(f, " %*s", column_width(&t->regions->all[b]), t->regions->all[b].name);
	for (uint32_t a = 0; a < n; a++) {
		fprintf(f, "\ndelays %-*s", width, t->regions->all[a].name);
		for (uint32_t b = 0; b < n; b++) {
			print_cell(t, a, b, f);
			estimates |= t->regions->paths[a * n + b].estimated;
		}
	}
	fputs(estimates
		      ? "\ndelays marked ~ are estimates from the distance; \"regions.matrix\" sets measured ones\n"
		      : "\n",
	      f);
}
