/* SPDX-License-Identifier: MIT */
/* Writes the JSON data of a run for the HTML report. gossipnet-view(7) specifies the format. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

/* Per-node counters polled from a network that is still running. The HTML report uses them in place of the
 * database table node_stat, which is written only when the run ends. */
struct gn_html_counters {
	const char *const *keys; /* counter names, as in the table node_stat */
	size_t n_keys;
	const uint32_t *nodes; /* IDs in the table "node" */
	const int64_t *values; /* @n_keys values per node; negative if unknown */
	size_t n;
};

struct gn_html_options {
	const char *directory; /* result directory */
	const char *after;     /* the `next` cursor of an earlier response, to get only newer rows; or NULL */
	bool live;	       /* the run is in progress */
	unsigned wait_ms;      /* polling interval that the browser should use during the run */
	int64_t t_ns;	       /* during the run, the time since its start; 0 if unknown */
	/* With @after, write only the new rows and the counters, which is cheap. Omit the headline, the
	 * paths, the spread of the events and the tables that are written at the end of the run. */
	bool brief;
	const struct gn_html_counters *counters; /* if not NULL, replaces the table node_stat */
};

/**
 * gn_html_write_data() - write the data of a run for the HTML report as one JSON object.
 * @db: the run's database from gn_run_open(); it can be reused for many calls.
 *
 * Return: 0, -EINVAL if @o->after is not a valid cursor, or another -Exxx. After an error, discard the
 * output.
 */
int gn_html_write_data(sqlite3 *db, const struct gn_html_options *o, FILE *f, struct gn_err *err);
