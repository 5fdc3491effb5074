/* SPDX-License-Identifier: MIT */
/* The planning steps for LANs, addresses and routes; see plan/planning.h. */
#pragma once

#include "topo/plan/planning.h"

void gn_planning_lan_kind(struct gn_planning *p); /* `lan:` */
void gn_planning_access(struct gn_planning *p);	  /* `shared:` on switches; skipped after an error */
void gn_planning_lans(struct gn_planning *p);	  /* LANs and their spanning trees */
void gn_planning_addresses(struct gn_planning *p);
int gn_planning_routes(struct gn_planning *p);
