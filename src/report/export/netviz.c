/* SPDX-License-Identifier: MIT */
/*
 * Export of the spread of events as a JSON Lines trace for netviz (https://github.com/ethp2p/netviz,
 * decoder "gossipsub"). The first line is an object that describes the network. Each further line is an
 * array of the time in microseconds, the node's index in `nodes`, a record type and its arguments:
 *
 *	pb	published: topic, message, bytes
 *	ms	sent: receiver, topic, message, bytes
 *	dl, du	delivered for the first time, or duplicate: sender, topic, message
 *
 * netviz counts informed nodes and draws messages along links. The trace therefore lists only nodes that
 * can be informed, and has a link for each pair of nodes with a first delivery, whatever switches lie
 * between them.
 */
#include <stdio_ext.h>

#include "report/export/export.h"
#include "report/json.h"
#include "store/reader.h"
#include "util/save.h"

static const char peers[] = "BEGIN; CREATE TEMP TABLE peer(id INTEGER PRIMARY KEY, place INTEGER, name TEXT);"
			    "INSERT INTO peer SELECT id, row_number() OVER (ORDER BY id) - 1, name FROM node"
			    "  WHERE member IS NOT NULL OR id IN (SELECT node FROM arrival)";

/* NULL columns are omitted from a row's array. */
static const char steps[] =
	"WITH step(t_ns, node, kind, peer, event, size) AS"
	"  (SELECT t_ns, node, 'pb', NULL, id, size FROM event"
	"   UNION ALL SELECT a.sent_ns, a.via, 'ms', a.node, a.event, e.size"
	"     FROM arrival AS a JOIN event AS e ON e.id = a.event WHERE a.via IS NOT NULL"
	"   UNION ALL SELECT t_ns, node, CASE first WHEN 1 THEN 'dl' ELSE 'du' END, via, event, NULL"
	"     FROM arrival WHERE hop IS NOT 0)"
	" SELECT s.t_ns / 1000, p.place, s.kind, CASE WHEN s.kind <> 'pb' THEN coalesce(o.name, '') END,"
	"   (SELECT value FROM meta WHERE key = 'name'), e.id || coalesce(' ' || nullif(e.label, ''), ''), s.size"
	" FROM step AS s JOIN peer AS p ON p.id = s.node JOIN event AS e ON e.id = s.event"
	"   LEFT JOIN peer AS o ON o.id = s.peer ORDER BY s.t_ns, s.kind <> 'pb'";

static int write_network(sqlite3 *db, FILE *f, struct gn_err *err)
{
	struct gn_json j = { .f = f };
	char started[32];

	gn_json_open(&j, NULL, '{');
	gn_json_integer(&j, "v", 1);
	gn_json_text(&j, "decoderName", "gossipsub");
	if (gn_run_meta(db, "started_utc", started, sizeof(started)))
		gn_json_text(&j, "t0", started);
	int r = gn_json_list(&j, "nodes", db, "SELECT name FROM peer ORDER BY place", err);

	if (!r)
		r = gn_json_list(&j, "peer_ids", db, "SELECT name FROM peer ORDER BY place", err);
	gn_json_open(&j, "topology", '{');
	if (!r)
		r = gn_json_list(
			&j, "nodes", db,
			"SELECT place AS num, total(o.rate_bps) / 1e6 AS upload_bw_mbps,"
			" (SELECT total(rate_bps) / 1e6 FROM link WHERE dst = p.id) AS download_bw_mbps"
			" FROM peer AS p LEFT JOIN link AS o ON o.src = p.id GROUP BY place",
			err);
	if (!r)
		r = gn_json_list(&j, "edges", db,
				 "SELECT min(a.place, b.place) AS source, max(a.place, b.place) AS target,"
				 " min(x.t_ns - x.sent_ns) / 1e6 AS latency_ms FROM arrival AS x"
				 " JOIN peer AS a ON a.id = x.via JOIN peer AS b ON b.id = x.node"
				 " WHERE x.first = 1 GROUP BY 1, 2",
				 err);
	gn_json_close(&j, '}');
	gn_json_close(&j, '}');
	putc('\n', f);
	return r;
}

static int write_trace(const void *context, FILE *f, struct gn_err *err)
{
	sqlite3 *db = (sqlite3 *)context;
	int r = write_network(db, f, err);

	__fsetlocking(f, FSETLOCKING_BYCALLER);
	GN_EACH_ROW (q, db, steps, GN_NO_ARGS, r, err) {
		struct gn_json j = { .f = f };

		gn_json_open(&j, NULL, '[');
		for (int i = 0; i < sqlite3_column_count(q); i++)
			if (!gn_db_is_null(q, i))
				gn_json_column(&j, NULL, q, i);
		gn_json_close(&j, ']');
		putc('\n', f);
	}
	return r;
}

int gn_export_netviz(sqlite3 *db, const char *path, struct gn_err *err)
{
	int r = gn_db_script(db, peers, err);

	if (!r && !gn_db_number(db, "SELECT 1 FROM arrival", GN_NO_ARGS))
		r = gn_fail(err, -ENODATA,
			    "nothing to export: the run recorded no event arrivals, because "
			    "it has no gossip or uses \"log: coverage\"");
	return r ? r : gn_save(path, write_trace, db, err);
}
