/* SPDX-License-Identifier: MIT */
/* Results as files for other programs. */
#ifndef GN_VIEW_EXPORT_H
#define GN_VIEW_EXPORT_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>

#include "util/err.h"

/**
 * gn_export_tables() - write each table and view of a run.db or study.db as a file, all as of one moment.
 * @folder: exists. Files of the same names are replaced, one by one.
 * @json: TABLE.jsonl with an object for each row, instead of TABLE.csv.
 * @ret_n: how many files there are.
 *
 * Return: 0 or -Exxx.
 */
int gn_export_tables(sqlite3 *db, const char *folder, bool json, size_t *ret_n, struct gn_err *err);

/* Write how the events of a run.db spread as a trace that netviz plays, https://github.com/ethp2p/netviz.
 * @path: "-": standard output. Return: 0; -ENODATA: no arrival was logged; or another -Exxx. */
int gn_export_netviz(sqlite3 *db, const char *path, struct gn_err *err);

/* Write the packets that the run in @folder captured as an answer of Miminet. @path: likewise. Return: 0;
 * -ENODATA: it had no capture; or another -Exxx. */
int gn_export_miminet(const char *folder, const char *path, struct gn_err *err);

#endif
