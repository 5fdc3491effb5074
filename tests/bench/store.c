/* SPDX-License-Identifier: MIT */
/*
 * Benchmark of the result store. It measures how many arrivals per second reach run.db on the path of a
 * live run: through the writer process, until the file is indexed and closed. The baseline is a loop that
 * only inserts the rows one by one. It also measures the time to finish a run, which consists of storing
 * the node counters and closing the file.
 *
 * Usage: store DIR [ARRIVALS]
 */
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "store/store.h"

#define NODES	 1000
#define COUNTERS 14 /* per node */
#define AT_ONCE	 10 /* events that spread concurrently */

static uint32_t node_of(uint32_t i)
{
	return i * 2654435761u % NODES;
}

static void die(const char *what)
{
	fprintf(stderr, "store: %s\n", what);
	exit(1);
}

static double rate(uint32_t rows, gn_time start)
{
	return rows / ((double)(gn_now() - start) / 1e9);
}

static bool wait_a_moment(void *context GN_UNUSED)
{
	return gn_keep_waiting(NULL);
}

static struct gn_store *create(const char *path)
{
	static const struct gn_protocol protocol = { .name = "push" };
	static const struct gn_cancel_check patience = { .wait = wait_a_moment };
	const struct gn_topology t = { .name = "bench", .gossip.protocol = &protocol };
	const struct gn_store_options o = { .path = path, .cancel = &patience };
	struct gn_store *s = NULL;
	struct gn_err err;

	remove(path);
	if (gn_store_create(&o, &t, &s, &err))
		die(err.text);
	return s;
}

/* Store @rows arrivals. Each node receives @copies copies of each event. */
static void give_arrivals(struct gn_store *s, uint32_t rows, uint32_t copies)
{
	for (uint32_t i = 0; i < rows; i++) {
		const struct gn_arrival a = { .event = i / (NODES * copies) + i / copies % AT_ONCE,
					      .node = node_of(i),
					      .via = node_of(i + 1),
					      .hop = i % 12,
					      .t = (int64_t)i * 1000 + 20000000,
					      .sent = (int64_t)i * 1000,
					      .first = i % copies == 0 };

		while (i % 1024 == 0 && gn_store_has_backlog(s) && !gn_store_commit(s, NULL))
			wait_a_moment(NULL);
		gn_store_arrival(s, &a);
	}
}

static void end_run(struct gn_store *s)
{
	struct gn_err err;
	char key[32];

	for (uint32_t i = 0; i < NODES * COUNTERS; i++) {
		snprintf(key, sizeof(key), "counter_%u", i % COUNTERS);
		gn_store_node_stat(s, i / COUNTERS, key, i);
	}
	if (gn_store_close(s, &err))
		die(err.text);
}

static double bench_store(const char *path, uint32_t rows, uint32_t copies)
{
	struct gn_store *s = create(path);
	const gn_time start = gn_now();

	give_arrivals(s, rows, copies);
	end_run(s);
	return rate(rows, start);
}

/* Return the time in ms to finish a run whose writer has no backlog. */
static double bench_end(const char *path, uint32_t rows)
{
	struct gn_store *s = create(path);

	give_arrivals(s, rows, 4);
	sleep(1);
	const gn_time start = gn_now();

	end_run(s);
	return (double)(gn_now() - start) / GN_MSEC;
}

static void bind_row(sqlite3_stmt *q, uint32_t i)
{
	sqlite3_bind_int64(q, 1, i / 100000 + 1);
	sqlite3_bind_int64(q, 2, node_of(i) + 1);
	sqlite3_bind_int64(q, 3, (int64_t)i * 1000 + 20000000);
	sqlite3_bind_int64(q, 4, node_of(i + 1) + 1);
	sqlite3_bind_int64(q, 5, (int64_t)i * 1000);
	sqlite3_bind_int64(q, 6, i % 12);
	sqlite3_bind_int64(q, 7, i % 4 == 0);
}

/* Return the rows per second of plain inserts in one transaction, without a journal or an index. */
static double bench_loop(const char *path, uint32_t rows)
{
	sqlite3 *db = NULL;
	sqlite3_stmt *q = NULL;

	if (sqlite3_open(path, &db) ||
	    sqlite3_exec(db,
			 "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF;"
			 "CREATE TABLE arrival(event INTEGER, node INTEGER, t_ns INTEGER, via INTEGER,"
			 " sent_ns INTEGER, hop INTEGER, first INTEGER); BEGIN",
			 NULL, NULL, NULL) ||
	    sqlite3_prepare_v2(db, "INSERT INTO arrival VALUES(?, ?, ?, ?, ?, ?, ?)", -1, &q, NULL))
		die(sqlite3_errmsg(db));
	gn_time start = gn_now();

	for (uint32_t i = 0; i < rows; i++) {
		bind_row(q, i);
		if (sqlite3_step(q) != SQLITE_DONE)
			die(sqlite3_errmsg(db));
		sqlite3_reset(q);
	}
	if (sqlite3_exec(db, "COMMIT", NULL, NULL, NULL))
		die(sqlite3_errmsg(db));
	double result = rate(rows, start);

	sqlite3_finalize(q);
	sqlite3_close(db);
	return result;
}

int main(int argc, char **argv)
{
	uint32_t rows = argc > 2 ? (uint32_t)atoi(argv[2]) : 2000000;
	char path[2][512];

	if (argc < 2 || !rows || strlen(argv[1]) > 480)
		die("usage: store DIR [ARRIVALS]");
	snprintf(path[0], sizeof(path[0]), "%s/store.db", argv[1]);
	snprintf(path[1], sizeof(path[1]), "%s/loop.db", argv[1]);
	printf("loop %.0f arrivals/s, bare inserts\n", bench_loop(path[1], rows));
	printf("store %.0f arrivals/s, each fourth a first one\n", bench_store(path[0], rows, 4));
	printf("first %.0f arrivals/s, all of them first ones\n", bench_store(path[0], rows, 1));
	printf("end %.0f ms\n", bench_end(path[0], rows));
	return 0;
}
