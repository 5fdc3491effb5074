/* SPDX-License-Identifier: MIT */
/* The built-in map of the world: a catalog of cities, which are found by name or position, with the delays
 * between them. Cables do not always follow the great circle: for example, traffic between Europe and East
 * Asia goes around Asia or across America. Each city therefore belongs to basins, which are areas that
 * cables cross directly. A route consists of great circles within basins, and changes basins at hubs. */
#include "topo/cities.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "config/enums.h"
#include "util/arena.h"
#include "util/transliterate.h"
#include "util/util.h"

/* The ratio of a cable's length to that of its route, and the delay that does not depend on the distance.
 * Both are fitted to measurements by tests/bench/regions.py. */
static const double stretch = 1.43, base_ms = 2.4;
/* Traffic within a metropolitan area enters no long-haul network. These values are assumptions. */
static const double metro_km = 100, metro_base_ms = 1;

enum {
	ATLANTIC = 1, /* North America, Europe and the Mediterranean */
	PACIFIC = 2,  /* North America, East Asia and Oceania */
	AMERICAS = 4,
	INDIAN = 8,
	RED_SEA = 16,
	WEST_AFRICA = 32,
	NORTH_AMERICA = ATLANTIC | PACIFIC | AMERICAS,
};

/* clang-format off */
static const struct gn_city hubs[] = {
	{ "new-york", { 40.71, -74.01 }, NORTH_AMERICA, "" },
	{ "miami", { 25.76, -80.19 }, NORTH_AMERICA, "" },
	{ "los-angeles", { 34.05, -118.24 }, NORTH_AMERICA, "" },
	{ "lisbon", { 38.72, -9.14 }, ATLANTIC | WEST_AFRICA, "" },
	{ "suez", { 29.97, 32.55 }, ATLANTIC | RED_SEA, "" },
	{ "djibouti", { 11.59, 43.15 }, RED_SEA | INDIAN, "" },
	{ "singapore", { 1.35, 103.82 }, INDIAN | PACIFIC, "" },
};

/* The aliases are in the order: other names, AWS, Google Cloud, Azure, IBM Cloud. */
static const struct gn_city cities[] = {
	{ "atlanta", { 33.75, -84.39 }, NORTH_AMERICA, "" },
	{ "calgary", { 51.05, -114.07 }, NORTH_AMERICA, "ca-west-1" },
	{ "charleston", { 32.78, -79.93 }, NORTH_AMERICA, "us-east1" },
	{ "chicago", { 41.88, -87.63 }, NORTH_AMERICA, "northcentralus" },
	{ "columbus", { 39.96, -83.00 }, NORTH_AMERICA, "ohio us-east-2 us-east5" },
	{ "dallas", { 32.78, -96.80 }, NORTH_AMERICA, "us-south1 us-south" },
	{ "des-moines", { 41.59, -93.62 }, NORTH_AMERICA, "iowa us-central1 centralus" },
	{ "las-vegas", { 36.17, -115.14 }, NORTH_AMERICA, "us-west4" },
	{ "los-angeles", { 34.05, -118.24 }, NORTH_AMERICA, "us-west2" },
	{ "miami", { 25.76, -80.19 }, NORTH_AMERICA, "" },
	{ "montreal", { 45.50, -73.57 }, NORTH_AMERICA, "ca-central-1 northamerica-northeast1 canadaeast ca-mon" },
	{ "new-york", { 40.71, -74.01 }, NORTH_AMERICA, "" },
	{ "phoenix", { 33.45, -112.07 }, NORTH_AMERICA, "westus3" },
	{ "portland", { 45.52, -122.68 }, NORTH_AMERICA, "oregon us-west-2 us-west1" },
	{ "queretaro", { 20.59, -100.39 }, AMERICAS, "mx-central-1 northamerica-south1 mexicocentral" },
	{ "salt-lake-city", { 40.76, -111.89 }, NORTH_AMERICA, "us-west3 westcentralus" },
	{ "san-antonio", { 29.42, -98.49 }, NORTH_AMERICA, "southcentralus" },
	{ "san-francisco", { 37.77, -122.42 }, NORTH_AMERICA, "california san-jose us-west-1 westus" },
	{ "seattle", { 47.61, -122.33 }, NORTH_AMERICA, "westus2" },
	{ "toronto", { 43.65, -79.38 }, NORTH_AMERICA, "northamerica-northeast2 canadacentral ca-tor" },
	{ "washington", { 38.91, -77.04 }, NORTH_AMERICA, "virginia ashburn us-east-1 us-east4 eastus eastus2 us-east" },

	{ "bogota", { 4.71, -74.07 }, AMERICAS, "" },
	{ "buenos-aires", { -34.60, -58.38 }, AMERICAS, "" },
	{ "santiago", { -33.45, -70.67 }, AMERICAS, "southamerica-west1 chilecentral" },
	{ "sao-paulo", { -23.55, -46.63 }, AMERICAS, "sa-east-1 southamerica-east1 brazilsouth br-sao" },

	{ "amsterdam", { 52.37, 4.90 }, ATLANTIC, "europe-west4 westeurope" },
	{ "berlin", { 52.52, 13.40 }, ATLANTIC, "europe-west10 germanynorth" },
	{ "brussels", { 50.85, 4.35 }, ATLANTIC, "europe-west1 belgiumcentral" },
	{ "dublin", { 53.35, -6.26 }, ATLANTIC, "ireland eu-west-1 northeurope" },
	{ "frankfurt", { 50.11, 8.68 }, ATLANTIC, "eu-central-1 europe-west3 germanywestcentral eu-de" },
	{ "helsinki", { 60.17, 24.94 }, ATLANTIC, "europe-north1" },
	{ "istanbul", { 41.01, 28.98 }, ATLANTIC, "" },
	{ "lisbon", { 38.72, -9.14 }, ATLANTIC | WEST_AFRICA, "" },
	{ "london", { 51.51, -0.13 }, ATLANTIC, "eu-west-2 europe-west2 uksouth ukwest eu-gb" },
	{ "madrid", { 40.42, -3.70 }, ATLANTIC, "eu-south-2 europe-southwest1 spaincentral eu-es" },
	{ "marseille", { 43.30, 5.37 }, ATLANTIC, "francesouth" },
	{ "milan", { 45.46, 9.19 }, ATLANTIC, "eu-south-1 europe-west8 europe-west12 italynorth" },
	{ "moscow", { 55.76, 37.62 }, ATLANTIC, "" },
	{ "oslo", { 59.91, 10.75 }, ATLANTIC, "norwayeast norwaywest" },
	{ "paris", { 48.86, 2.35 }, ATLANTIC, "eu-west-3 europe-west9 francecentral" },
	{ "stockholm", { 59.33, 18.07 }, ATLANTIC, "eu-north-1 europe-north2 swedencentral" },
	{ "vienna", { 48.21, 16.37 }, ATLANTIC, "austriaeast" },
	{ "warsaw", { 52.23, 21.01 }, ATLANTIC, "europe-central2 polandcentral" },
	{ "zurich", { 47.38, 8.54 }, ATLANTIC, "eu-central-2 europe-west6 switzerlandnorth switzerlandwest" },

	{ "bahrain", { 26.23, 50.59 }, INDIAN, "me-south-1 me-central2" },
	{ "cape-town", { -33.92, 18.42 }, WEST_AFRICA | INDIAN, "af-south-1 southafricawest" },
	{ "doha", { 25.29, 51.53 }, INDIAN, "me-central1 qatarcentral" },
	{ "dubai", { 25.20, 55.27 }, INDIAN, "me-central-1 uaenorth uaecentral" },
	{ "johannesburg", { -26.20, 28.05 }, WEST_AFRICA | INDIAN, "africa-south1 southafricanorth" },
	{ "lagos", { 6.52, 3.38 }, WEST_AFRICA, "" },
	{ "nairobi", { -1.29, 36.82 }, INDIAN, "" },
	{ "tel-aviv", { 32.09, 34.78 }, ATLANTIC, "il-central-1 me-west1 israelcentral" },

	{ "bangkok", { 13.76, 100.50 }, PACIFIC, "ap-southeast-7" },
	{ "beijing", { 39.90, 116.41 }, PACIFIC, "cn-north-1" },
	{ "chennai", { 13.08, 80.27 }, INDIAN, "southindia" },
	{ "delhi", { 28.61, 77.21 }, INDIAN, "asia-south2" },
	{ "hong-kong", { 22.32, 114.17 }, PACIFIC, "ap-east-1 asia-east2 eastasia" },
	{ "hyderabad", { 17.39, 78.49 }, INDIAN, "ap-south-2" },
	{ "jakarta", { -6.21, 106.85 }, PACIFIC, "ap-southeast-3 asia-southeast2 indonesiacentral" },
	{ "kuala-lumpur", { 3.14, 101.69 }, INDIAN | PACIFIC, "ap-southeast-5 malaysiawest" },
	{ "mumbai", { 19.08, 72.88 }, INDIAN, "ap-south-1 asia-south1 centralindia westindia" },
	{ "osaka", { 34.69, 135.50 }, PACIFIC, "ap-northeast-3 asia-northeast2 japanwest jp-osa" },
	{ "seoul", { 37.57, 126.98 }, PACIFIC, "ap-northeast-2 asia-northeast3 koreacentral koreasouth" },
	{ "singapore", { 1.35, 103.82 }, INDIAN | PACIFIC, "ap-southeast-1 asia-southeast1 southeastasia" },
	{ "taipei", { 25.03, 121.57 }, PACIFIC, "ap-east-2 asia-east1" },
	{ "tokyo", { 35.68, 139.69 }, PACIFIC, "ap-northeast-1 asia-northeast1 japaneast jp-tok" },

	{ "auckland", { -36.85, 174.76 }, PACIFIC, "ap-southeast-6 newzealandnorth" },
	{ "melbourne", { -37.81, 144.96 }, PACIFIC, "ap-southeast-4 australia-southeast2 australiasoutheast" },
	{ "sydney", { -33.87, 151.21 }, PACIFIC, "ap-southeast-2 australia-southeast1 australiaeast australiacentral au-syd" },
};
/* clang-format on */

const struct gn_city *gn_city_at(size_t i)
{
	return i < GN_ARRAY_LEN(cities) ? &cities[i] : NULL;
}

/* Compare a city's name with @text, which may omit the hyphens or have underscores instead. */
static bool is_spelling_of(const char *name, const char *text)
{
	for (; *name; name++)
		if (*name == *text || (*name == '-' && *text == '_'))
			text++;
		else if (*name != '-')
			return false;
	return !*text;
}

const struct gn_city *gn_city_find(const char *name)
{
	char lower[GN_NODE_NAME_MAX + 1], plain[sizeof(lower)];

	snprintf(lower, sizeof(lower), "%s", gn_place_name(name, plain, sizeof(plain)));
	for (char *c = lower; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	for (const struct gn_city *c = cities; *lower && c < cities + GN_ARRAY_LEN(cities); c++)
		if (is_spelling_of(c->name, lower) || gn_has_word(c->aliases, lower))
			return c;
	return NULL;
}

const char *gn_city_suggest(struct gn_diagnostics *diag, struct gn_arena *arena, const char *name)
{
	const char *words[8 * GN_ARRAY_LEN(cities) + 1];
	size_t n = 0;

	for (const struct gn_city *c = cities; c < cities + GN_ARRAY_LEN(cities); c++) {
		char *rest = gn_arena_format(arena, "%s %s", c->name, c->aliases);

		while (rest && *rest && n < GN_ARRAY_LEN(words) - 1)
			words[n++] = strsep(&rest, " ");
	}
	return gn_diag_suggest_among(diag, name, words, n, sizeof(*words));
}

struct gn_city gn_city_of_position(const char *name, struct gn_position position)
{
	const struct gn_city *nearest = cities;

	for (const struct gn_city *c = cities; c < cities + GN_ARRAY_LEN(cities); c++)
		if (gn_distance_km(c->position, position) < gn_distance_km(nearest->position, position))
			nearest = c;
	return (struct gn_city){ name, position, nearest->basins, "" };
}

/* The haversine formula is accurate for short distances too. */
double gn_distance_km(struct gn_position a, struct gn_position b)
{
	static const double earth_km = 6371.0088, degree = M_PI / 180;
	const double up = sin((b.latitude - a.latitude) * degree / 2);
	const double along = sin((b.longitude - a.longitude) * degree / 2);
	const double h = up * up + cos(a.latitude * degree) * cos(b.latitude * degree) * along * along;

	return 2 * earth_km * asin(sqrt(fmin(h, 1)));
}

static double leg_km(const struct gn_city *a, const struct gn_city *b)
{
	return (a->basins & b->basins) ? gn_distance_km(a->position, b->position) : HUGE_VAL;
}

/* Return the length of the shortest route (Bellman-Ford over the hubs). */
static double route_km(const struct gn_city *a, const struct gn_city *b)
{
	enum { N = GN_ARRAY_LEN(hubs) };
	double to_hub[N], best = leg_km(a, b);

	for (size_t i = 0; i < N; i++)
		to_hub[i] = leg_km(a, &hubs[i]);
	for (size_t pass = 1; best == HUGE_VAL && pass < N; pass++)
		for (size_t i = 0; i < N; i++)
			for (size_t k = 0; k < N; k++)
				to_hub[i] = fmin(to_hub[i], to_hub[k] + leg_km(&hubs[k], &hubs[i]));
	for (size_t i = 0; i < N; i++)
		best = fmin(best, to_hub[i] + leg_km(&hubs[i], b));
	return best;
}

gn_dur gn_estimate_delay(const struct gn_city *a, const struct gn_city *b)
{
	const double km = route_km(a, b);
	const double ms = (km < metro_km ? metro_base_ms : base_ms) + stretch * km / GN_FIBER_KM_PER_MS;

	return (gn_dur)llround(10 * ms) * 100 * GN_USEC;
}
