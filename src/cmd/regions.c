/* SPDX-License-Identifier: MIT */
/* `gossipnet regions`: list the cities that a topology can name as regions. */
#include "cmd/cmd.h"
#include "topo/cities.h"

int cmd_regions(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv GN_UNUSED,
		struct gn_err *err GN_UNUSED)
{
	const struct gn_city *c;

	printf("%-14s %8s %9s  %s\n", "city", "latitude", "longitude", "aliases");
	for (size_t i = 0; (c = gn_city_at(i)); i++)
		printf("%-14s %8.2f %9.2f%s%s\n", c->name, c->position.latitude, c->position.longitude,
		       *c->aliases ? "  " : "", c->aliases);
	return 0;
}
