/* SPDX-License-Identifier: MIT */
/* The built-in list of cities, and the model that estimates delays from distances. */
#pragma once

#include "config/diagnostics.h"
#include "util/time.h"

/* Light in fiber travels at two thirds of its speed in vacuum. */
#define GN_FIBER_KM_PER_MS 200.0

struct gn_position {
	double latitude, longitude; /* degrees north and east */
};

struct gn_city {
	const char *name;
	struct gn_position position;
	unsigned basins;     /* mask of the cable systems that serve the city; see cities.c */
	const char *aliases; /* space-separated: other names, and the cloud regions in or near the city */
};

/* Return the @i-th city, or NULL after the last one. */
const struct gn_city *gn_city_at(size_t i);
/* Return the city that has the name or alias @name, in any case, or NULL. */
const struct gn_city *gn_city_find(const char *name);
/* Like gn_diag_suggest(), for the names and aliases of the cities. */
const char *gn_city_suggest(struct gn_diagnostics *diag, struct gn_arena *arena, const char *name);
/* Describe a place that is not in the list. It uses the cables of the nearest city. */
struct gn_city gn_city_of_position(const char *name, struct gn_position position);

/* Return the great-circle distance on a sphere of the Earth's mean radius. */
double gn_distance_km(struct gn_position a, struct gn_position b);
/* Estimate the one-way delay between data centers in two cities, rounded to 0.1 ms. */
gn_dur gn_estimate_delay(const struct gn_city *a, const struct gn_city *b);
