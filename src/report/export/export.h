/* SPDX-License-Identifier: MIT */
/* Exporting results in the formats of other tools: CSV, JSON Lines, netviz, Miminet and Jepsen. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

/*
 * Write untrusted text as a CSV field (RFC 4180). To prevent formula injection in spreadsheets, an apostrophe
 * is prepended if the text starts with =, +, -, @, a control character or an apostrophe; removing it restores
 * the text. An empty string is written as "" to distinguish it from NULL, as sqlite3 does.
 */
void gn_csv_text(FILE *f, const char *text, size_t n);

/**
 * gn_export_tables() - export each table and view of a run.db or study.db to a file, from one consistent
 * snapshot.
 * @directory: must exist. Files with the same names are replaced one at a time.
 * @json: write TABLE.jsonl, with one object per row, instead of TABLE.csv.
 * @ret_n: receives the number of files.
 *
 * Return: 0 or -Exxx.
 */
int gn_export_tables(sqlite3 *db, const char *directory, bool json, size_t *ret_n, struct gn_err *err);

/*
 * Export how a run's gossip events spread from node to node, as a trace file for the visualizer netviz
 * (https://github.com/ethp2p/netviz). A @path of "-" means standard output. Return: 0, -ENODATA if the run
 * did not log when nodes received events, or another -Exxx.
 */
int gn_export_netviz(sqlite3 *db, const char *path, struct gn_err *err);

/* Export the packet capture of the run in @directory in the animation format of the Miminet emulator. A
 * @path of "-" means standard output. Return: 0, -ENODATA if the run has no capture, or another -Exxx. */
int gn_export_miminet(const char *directory, const char *path, struct gn_err *err);

/* Export the history @name of a run in the @form "edn", "json" or "elle". A @path of "-" means standard
 * output. Return: 0 or -Exxx. */
int gn_export_history(sqlite3 *db, const char *name, const char *form, const char *path, struct gn_err *err);
