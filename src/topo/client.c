/* SPDX-License-Identifier: MIT */
#include "topo/client.h"

bool gn_has_variable_load(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_clients; i++)
		if (t->clients[i].exchange.kind)
			return true;
	return false;
}

bool gn_has_sized_values(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_clients; i++)
		if (gn_client_pads(&t->clients[i]))
			return true;
	return false;
}
