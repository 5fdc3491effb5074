/* SPDX-License-Identifier: MIT */
/* The schema of a client's key `postgres`. */
#include "config/client_keys.h"
#include "util/time.h"

#define POSTGRES(member) .offset = offsetof(struct gn_raw_database, member)

/* clang-format off */
static const struct gn_key postgres_keys[] = {
	{ "host", "name or address of the server", GN_TYPE_STRING, POSTGRES(host), .max = 255, .default_note = "$TARGET",
	  .synonyms = "address server" },
	{ "port", "port of the server", GN_TYPE_UINT, POSTGRES(port), .min = 1, .max = 65535, .value = "5432" },
	{ "user", "name of the database user", GN_TYPE_STRING, POSTGRES(user), .max = 255, .value = "postgres",
	  .synonyms = "username role" },
	{ "database", "name of the database", GN_TYPE_STRING, POSTGRES(database), .max = 255, .value = "postgres",
	  .synonyms = "dbname db" },
	{ "password", "password of the database user", GN_TYPE_STRING, POSTGRES(password), .max = 1023 },
	{ "connect", "further connection options of libpq, such as {sslmode: require}", GN_TYPE_STRING_MAP,
	  POSTGRES(connect), .synonyms = "options sslmode" },
	{ "connections", "the most connections from each of the client's nodes to one server", GN_TYPE_UINT,
	  POSTGRES(connections), .min = 1, .max = 1000, .default_note = "an equal share of 80", .synonyms = "pool" },
	{ "setup", "statements to run once before the run begins, such as CREATE TABLE", GN_TYPE_VALUES, POSTGRES(setup),
	  .multiline = true, .synonyms = "init schema" },
	{ "setup_timeout", "how long to try the targets until one accepts the setup", GN_TYPE_DURATION,
	  POSTGRES(setup_timeout), .min = GN_MSEC, .max = 600 * GN_SEC, .value = "60s" },
};
const struct gn_schema gn_postgres_schema = GN_SCHEMA("postgres", postgres_keys, gn_raw_database, "{user: app}");
/* clang-format on */
