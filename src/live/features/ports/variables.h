/* SPDX-License-Identifier: MIT */
/* Gives the test command the addresses of the published ports, in environment variables. */
#pragma once

#include "live/control/test_command.h"
#include "topo/published_ports.h"

void gn_ports_export(const struct gn_test_command *c, const struct gn_topology *t,
		     const struct gn_published_ports *ports);
