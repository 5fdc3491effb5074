/* SPDX-License-Identifier: MIT */
#include "store/gaps.h"

#include <string.h>

static const char *const scopes[GN_SCOPES] = {
	NULL, "all", "records", "progress", "timing", "latency", "test"
};
static const char use_real_disk[] = GN_USE_REAL_DISK;
static const char add_expect[] = "add the key \"expect\" with a pattern that only successful replies match";

/* clang-format off */
static const struct kind {
	const char *name, *problem, *remedy;
	enum gn_gap_scope hides, causes;
} kinds[] = {
	[GN_GAP_MISSED_FAULT] = { "missed fault", NULL, "correct that entry, or raise the duration", .hides = GN_SCOPE_ALL },
	[GN_GAP_MASKED_FAULT] = { "masked fault", "was overridden at once by a later entry",
		"swap the two, or give them different times", .hides = GN_SCOPE_ALL },
	[GN_GAP_FAILED_OPERATION] = { "failed operation", NULL, "see the table \"output\"", .hides = GN_SCOPE_ALL },
	[GN_GAP_IDLE_DISK_FAULT] = { "idle disk fault", NULL, "check its node and path, or let it last longer", .hides = GN_SCOPE_ALL },
	[GN_GAP_IDLE_PORT_FAULT] = { "idle port fault", NULL, "check the port, or let the fault last longer", .hides = GN_SCOPE_ALL },
	[GN_GAP_IDLE_NETWORK_FAULT] = { .name = "idle network fault", "met no packet", "check its nodes, or let it last longer" },
	[GN_GAP_UNRELATED_FAULT] = { .name = "unrelated fault", "is related to no client, state or member, so no check covers it",
		"check its nodes" },
	[GN_GAP_FUTILE_ACTION] = { .name = "futile action" },
	[GN_GAP_BYPASSED_FAULT] = { "bypassed fault", "met no packet, while requests bypassed the links through published ports",
		"check its nodes, and name the client's node in the key \"ports_from\"", .hides = GN_SCOPE_TEST },
	[GN_GAP_BYPASSING_REQUESTS] = { .name = "bypassing requests", "did not affect the requests through published ports",
		"if it should, name the client's node in the key \"ports_from\"" },
	[GN_GAP_MAPPED_FILE] = { "mapped file", "was not rolled back, because it is unreadable, or its mapping could not be followed",
		use_real_disk, .hides = GN_SCOPE_ALL },
	[GN_GAP_SPARED_FILE] = { "spared file", "was not rolled back, because it is not the node's own",
		"name it in the node's key \"expendable\"", .hides = GN_SCOPE_ALL },
	[GN_GAP_UNREACHABLE_FILE] = { "unreachable file", "could not be rolled back with the rights of the program's user",
		use_real_disk, .hides = GN_SCOPE_ALL },
	[GN_GAP_REPEATED_SYNC] = { "repeated sync", "may have kept the data of a failed sync, which Linux may discard",
		use_real_disk, .hides = GN_SCOPE_ALL },
	[GN_GAP_UNSAVED_CHANGE] = { "unsaved change", "kept an unsynced removal of more than 64 MiB, or a shift of a file's data",
		use_real_disk, .hides = GN_SCOPE_ALL },
	[GN_GAP_UNCOUNTED_MEMORY] = { "uncounted memory", "is below what the node had allocated before, which does not count",
		"restart the node after the limit is set", .hides = GN_SCOPE_ALL },
	[GN_GAP_PERIODIC_TIMER] = { "periodic timer", "has used a periodic timer or an alarm, which does not follow a change of its drift",
		"step its clock instead", .hides = GN_SCOPE_ALL },
	[GN_GAP_MISSED_WAIT] = { "missed wait", "had a wait or a timer in progress that a change of its clock did not reach",
		"give the node \"faults: preload\" if its program uses glibc", .hides = GN_SCOPE_ALL },
	[GN_GAP_FILE_TIMES] = { .name = "file times", "does not apply to the times of files",
		"a program that checks the age of a new file may fail for that reason alone" },
	[GN_GAP_NETEM_BACKLOG] = { "netem backlog", "comes late, because netem sends a backlog at the old rate",
		"use --shaper user", .causes = GN_SCOPE_TIMING },
	[GN_GAP_UNSEEN_TARGET] = { "unseen target", NULL, "compare that value with the table \"state\"",
		.hides = GN_SCOPE_RECORDS, .causes = GN_SCOPE_ALL },
	[GN_GAP_LOST_RECORDS] = { "lost records", "lost records", "log less, or use fewer nodes", .hides = GN_SCOPE_RECORDS },
	[GN_GAP_UNSENT_REQUESTS] = { "unsent requests", "was unable to send some of its requests",
		"see the verdict for the cause", .hides = GN_SCOPE_RECORDS },
	[GN_GAP_INVALID_RUN] = { "invalid run", "is invalid", "see the verdict for the cause", .causes = GN_SCOPE_PROGRESS },
	[GN_GAP_UNWIPED_FILE] = { "unwiped file", "was not wiped, because it is in a bind mount or a writable path",
		"keep the node's files in a volume or in /var/lib", .hides = GN_SCOPE_ALL },
	[GN_GAP_UNENFORCED_LIMIT] = { "unenforced limit", "was exceeded, because " GN_NO_CGROUPS,
		"use sudo or a login session", .hides = GN_SCOPE_ALL },
	[GN_GAP_UNPROBED_ROLL] = { "unprobed roll", "took a node as ready once it had started",
		"give it \"ready\" or \"healthcheck\"", .causes = GN_SCOPE_TIMING },
	[GN_GAP_NAME_SERVER] = { "dead name server", "has exited, so nodes could no longer resolve names",
		"repeat the run", .causes = GN_SCOPE_PROGRESS },
	[GN_GAP_DEAD_FORWARDER] = { "dead port forwarder", "closed early, because their forwarder died",
		"repeat the run", .hides = GN_SCOPE_TEST, .causes = GN_SCOPE_TEST },
	[GN_GAP_FULL_FORWARDER] = { "full port forwarder", "reset the connections above their limit",
		"open fewer at once, or run the client in a node", .causes = GN_SCOPE_TEST },
	[GN_GAP_MISSING_MULTICAST] = { .name = "missing multicast", "did not reach all nodes",
		"if your programs need it or broadcast, run `modprobe -a bridge vxlan`" },
	[GN_GAP_UNRESTORED_ROUTES] = { "unrestored routes", "did not get its routes back with its interface",
		"see the run's log for the cause", .causes = GN_SCOPE_PROGRESS },
	[GN_GAP_FULL_NAT] = { "full NAT", "dropped packets, because it ran out of ports or memory",
		"shorten its \"timeout\", or use fewer UDP flows", .causes = GN_SCOPE_PROGRESS },
	[GN_GAP_REPLACED_FAULT] = { .name = "replaced fault", "was cut short by a later one",
		"if that is not intended, let it end first" },
	[GN_GAP_UNRECORDED_TRAFFIC] = { .name = "unrecorded traffic", "is incomplete, so every fault counts as related" },
	[GN_GAP_FILE_OFF_DISK] = { "file off the disk", "was spared by the power loss, because it is not on the real disk",
		"keep the node's files in a volume of its own", .hides = GN_SCOPE_ALL },
	[GN_GAP_IO_URING] = { .name = "io_uring", GN_WANTED_IO_URING, use_real_disk },
	[GN_GAP_FAILED_DISK] = { "failed disk", "failed through no fault of its program", "see the run's error for the cause",
		.hides = GN_SCOPE_ALL, .causes = GN_SCOPE_ALL },
	[GN_GAP_FOREIGN_SYNC] = { "foreign sync", "came after a sync outside the node had saved its data",
		"use \"sync -f\" in the other nodes, or repeat the run", .hides = GN_SCOPE_ALL },
	[GN_GAP_VIRTUAL_TIME] = { "virtual time", "lacks the time of computation and disks, which virtual time omits",
		"check it without --virtual-time", .hides = GN_SCOPE_LATENCY },
	[GN_GAP_REPLACED_FILE] = { "replaced file",
		"was replaced or deleted on the machine, which takes it away from the nodes",
		"change it in place, or repeat the run", .hides = GN_SCOPE_ALL, .causes = GN_SCOPE_ALL },
	[GN_GAP_SEPARATE_STORES] = { .name = "separate stores", GN_UNCONNECTED ", so each store is checked alone",
		GN_HISTORY_REMEDY },
	[GN_GAP_FAILED_AUDIT] = { .name = "failed audit", .remedy = GN_AUDIT_REMEDY },
	[GN_GAP_UNREAD_ASSERTION] = { .name = "unread assertion", .remedy = "see gossipnet-behavior(7)" },
	[GN_GAP_UNOBSERVED] = { .name = "unobserved behavior", .remedy = "see gossipnet-behavior(7)" },
	[GN_GAP_UNREADY_SERVICE] = { "unready service", NULL,
		"give the servers the key \"ready\", or the client the key \"start\"", .causes = GN_SCOPE_TIMING },
	[GN_GAP_PRESUMED_ERROR] = { "presumed error", NULL, add_expect, .causes = GN_SCOPE_PROGRESS },
	[GN_GAP_UNUSUAL_REPLY] = { "unusual reply", NULL, add_expect, .hides = GN_SCOPE_RECORDS },
	[GN_GAP_BARE_HANDSHAKE] = { "bare handshake", NULL, "add the key \"send\" to \"tcp\"", .hides = GN_SCOPE_PROGRESS },
	[GN_GAP_RATE_LIMIT] = { "rate limit", NULL, "give the client \"audit: false\"", .causes = GN_SCOPE_TIMING },
	[GN_GAP_REDUCED_LOAD] = { .name = "reduced load" },
};
/* clang-format on */

/* The row lasts until the end of the enclosing block. */
#define ROW_OF(gap, k)                                                                                     \
	GN_ROW((gap).t == GN_GAP_UNTIMED ? GN_NULL : gn_integer((gap).t), gn_id((gap).node),               \
	       (gap).entry ? gn_integer((gap).entry) : GN_NULL, gn_text((k).name), gn_text((gap).subject), \
	       gn_text((gap).problem ?: (k).problem), gn_text((k).remedy), gn_text(scopes[(k).hides]),     \
	       gn_text(scopes[(k).causes]))

void gn_store_gap(struct gn_store *s, struct gn_gap gap)
{
	gn_store_row(s, GN_TABLE_GAP, ROW_OF(gap, kinds[gap.kind]));
}

void gn_store_untimed_gap(struct gn_store *s, enum gn_gap_kind kind, uint32_t node, const char *subject)
{
	gn_store_gap(s, (struct gn_gap){ kind, GN_GAP_UNTIMED, node, .subject = subject });
}

int gn_db_add_gap(sqlite3 *db, struct gn_gap gap, struct gn_err *err)
{
	return gn_db_execute(db, "INSERT INTO gap VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?)",
			     ROW_OF(gap, kinds[gap.kind]), err);
}

static enum gn_gap_scope scope_named(const char *name)
{
	enum gn_gap_scope scope = GN_SCOPES - 1;

	while (scope && strcmp(scopes[scope], name))
		scope--;
	return scope;
}

static enum gn_gap_kind kind_named(const char *name)
{
	enum gn_gap_kind kind = 0;

	while (kind < GN_GAP_UNKNOWN && strcmp(kinds[kind].name, name))
		kind++;
	return kind;
}

int gn_recorded_gaps_read(sqlite3 *db, struct gn_recorded_gaps *ret, struct gn_err *err)
{
	static const char sql[] =
		"SELECT gap.kind, hides, causes, t_ns, n.id, entry, gap.rowid, " GN_GAP_TEXT_SQL
		" FROM gap LEFT JOIN node AS n ON id = node AND n.kind = 'host' ORDER BY gap.rowid";
	size_t cap = 0;
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err)
		*GN_APPEND(ret->all, ret->n, cap) = (struct gn_recorded_gap){
			.kind = kind_named(gn_db_string(q, 0)),
			.hides = scope_named(gn_db_string(q, 1)),
			.causes = scope_named(gn_db_string(q, 2)),
			.t = sqlite3_column_int64(q, 3),
			.host = sqlite3_column_int64(q, 4),
			.entry = sqlite3_column_int64(q, 5),
			.row = sqlite3_column_int64(q, 6),
			.text = gn_strdup(gn_db_string(q, 7)),
		};
	return r;
}

void gn_recorded_gaps_done(struct gn_recorded_gaps *gaps)
{
	for (size_t i = 0; i < gaps->n; i++)
		free(gaps->all[i].text);
	free(gaps->all);
}

bool gn_gap_needs_real_disk(enum gn_gap_kind kind)
{
	return kind < GN_GAP_UNKNOWN && kinds[kind].remedy == use_real_disk;
}
