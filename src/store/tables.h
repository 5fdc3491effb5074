/* SPDX-License-Identifier: MIT */
/*
 * The definitions of all tables in run.db; gossipnet-results(5) documents their meaning.
 *
 * To add a table, add a line here, call gn_store_row() where its values are known, and document it. The
 * code that creates, fills and reads the file follows from that line, and tests/cli/results-man.sh checks
 * it against the manual.
 */
#ifndef GN_STORE_TABLES_H
#define GN_STORE_TABLES_H

/*
 * The list of all tables in run.db, as an X macro. Each entry is TABLE(constant, name, SQLite conflict
 * resolution for duplicate keys, column definitions). Existing result files are never migrated, so add new
 * columns only at the end of a table. A table that an older file lacks reads as empty.
 */
#define GN_TABLES(TABLE)                                                                                        \
	TABLE(META, "meta", "REPLACE", "(key TEXT PRIMARY KEY, value) WITHOUT ROWID")                           \
	TABLE(NODE, "node", "IGNORE",                                                                           \
	      "(id INTEGER PRIMARY KEY, name TEXT UNIQUE, kind TEXT, grp TEXT, ip TEXT,"                        \
	      "  member INTEGER, counted INTEGER, region TEXT, class TEXT, machine INTEGER)")                   \
	TABLE(LINK, "link", "ABORT",                                                                            \
	      "(id INTEGER PRIMARY KEY, src INTEGER, dst INTEGER, delay_ns INTEGER,"                            \
	      "  jitter_ns INTEGER, loss REAL, rate_bps INTEGER, limit_packets INTEGER, src_port INTEGER,"      \
	      "  dst_port INTEGER, blocked INTEGER, distribution TEXT, correlation REAL, keep_order INTEGER,"   \
	      "  loss_model TEXT, loss_correlation REAL, loss_states TEXT, ecn INTEGER, duplicate REAL,"        \
	      "  duplicate_correlation REAL, corrupt REAL, corrupt_correlation REAL, reorder REAL,"             \
	      "  reorder_correlation REAL, reorder_gap INTEGER, packet_overhead INTEGER, cell_size INTEGER,"    \
	      "  cell_overhead INTEGER, slot_ns INTEGER, slot_jitter_ns INTEGER, slot_distribution TEXT,"       \
	      "  slot_packets INTEGER, slot_bytes INTEGER)")                                                    \
	TABLE(EVENT, "event", "ABORT",                                                                          \
	      "(id INTEGER PRIMARY KEY, node INTEGER, t_ns INTEGER, label TEXT, size INTEGER)")                 \
	TABLE(ARRIVAL, "arrival", "ABORT",                                                                      \
	      "(event INTEGER, node INTEGER, t_ns INTEGER, via INTEGER, sent_ns INTEGER,"                       \
	      "  hop INTEGER, first INTEGER)")                                                                  \
	TABLE(ACTION, "action", "ABORT", "(t_ns INTEGER, what TEXT, target TEXT, detail TEXT)")                 \
	TABLE(NODE_STAT, "node_stat", "REPLACE",                                                                \
	      "(node INTEGER, key TEXT, value, PRIMARY KEY (node, key)) WITHOUT ROWID")                         \
	TABLE(LINK_STAT, "link_stat", "REPLACE",                                                                \
	      "(link INTEGER, key TEXT, value, PRIMARY KEY (link, key)) WITHOUT ROWID")                         \
	TABLE(FIDELITY, "fidelity", "REPLACE",                                                                  \
	      "(what TEXT PRIMARY KEY, value REAL, unit TEXT, threshold_suspect REAL,"                          \
	      "  threshold_invalid REAL, verdict TEXT, detail TEXT)")                                           \
	TABLE(CALL, "call", "ABORT", "(node INTEGER, round INTEGER, t_ns INTEGER, peer INTEGER)")               \
	TABLE(COVERAGE_POINT, "coverage_point", "ABORT", "(event INTEGER, informed INTEGER, t_ns INTEGER)")     \
	TABLE(FORGOTTEN, "forgotten", "ABORT", "(event INTEGER, t_ns INTEGER, nodes INTEGER)")                  \
	TABLE(OUTPUT, "output", "ABORT", "(node INTEGER, t_ns INTEGER, stream TEXT, line TEXT)")                \
	TABLE(SAMPLE, "sample", "ABORT", "(node INTEGER, t_ns INTEGER, name TEXT, value REAL)")                 \
	TABLE(BELIEF, "belief", "ABORT",                                                                        \
	      "(observer INTEGER, subject INTEGER, t_ns INTEGER, state TEXT, incarnation INTEGER, why TEXT)")   \
	TABLE(PRESENCE, "presence", "ABORT", "(node INTEGER, t_ns INTEGER, state TEXT, part INTEGER)")          \
	TABLE(DETECTION, "detection", "ABORT",                                                                  \
	      "(what TEXT, node INTEGER, t_ns INTEGER, until_ns INTEGER, beliefs INTEGER, changed INTEGER,"     \
	      "  suspected_ns INTEGER, first_ns INTEGER, t50_ns INTEGER, t90_ns INTEGER, t100_ns INTEGER,"      \
	      "  back_ns INTEGER)")                                                                             \
	TABLE(FALSE_ALARM, "false_alarm", "ABORT",                                                              \
	      "(node INTEGER, t_ns INTEGER, until_ns INTEGER, suspecting INTEGER, believing INTEGER,"           \
	      "  first_ns INTEGER, t50_ns INTEGER, t90_ns INTEGER, t100_ns INTEGER)")                           \
	TABLE(PARAMETER, "parameter", "REPLACE",                                                                \
	      "(key TEXT PRIMARY KEY, value TEXT, written INTEGER) WITHOUT ROWID")                              \
	TABLE(PACKET, "packet", "ABORT",                                                                        \
	      "(link INTEGER, t_ns INTEGER, arrived_ns INTEGER, size INTEGER, src INTEGER, dst INTEGER,"        \
	      "  what TEXT)")                                                                                   \
	TABLE(ADDRESS, "address", "ABORT",                                                                      \
	      "(node INTEGER, interface TEXT, ip TEXT, bits INTEGER, source TEXT)")                             \
	TABLE(GRADE, "grade", "ABORT",                                                                          \
	      "(id INTEGER PRIMARY KEY, title TEXT, passed INTEGER, points REAL, possible REAL,"                \
	      "  reason TEXT, hint TEXT, outcome TEXT)")                                                        \
	TABLE(COMMAND, "command", "ABORT",                                                                      \
	      "(id INTEGER, node INTEGER, t_ns INTEGER, ready_ns INTEGER, ended_ns INTEGER, text TEXT,"         \
	      "  expect TEXT, status INTEGER, outcome TEXT, reason TEXT, tries INTEGER, output TEXT)")          \
	TABLE(PUBLICATION, "publication", "ABORT",                                                              \
	      "(event INTEGER PRIMARY KEY, exited_ns INTEGER, reported_ns INTEGER, startup_ns INTEGER)")        \
	TABLE(MENTION, "mention", "ABORT", "(event INTEGER, node INTEGER, reason TEXT)")                        \
	TABLE(FAULT, "fault", "REPLACE",                                                                        \
	      "(id INTEGER PRIMARY KEY, t_ns INTEGER, until_ns INTEGER, what TEXT, title TEXT)")                \
	TABLE(FAULT_NODE, "fault_node", "ABORT", "(fault INTEGER, node INTEGER, side INTEGER, chosen TEXT)")    \
	TABLE(CHOICE, "choice", "ABORT",                                                                        \
	      "(t_ns INTEGER, entry INTEGER, text TEXT, nodes TEXT, failure TEXT)")                             \
	TABLE(NO_EFFECT, "no_effect", "ABORT",                                                                  \
	      "(t_ns INTEGER, entry INTEGER, what TEXT, target TEXT, reason TEXT, missed INTEGER)")             \
	TABLE(CLIENT, "client", "ABORT",                                                                        \
	      "(id INTEGER PRIMARY KEY, name TEXT, node INTEGER, kind TEXT, interval_ns INTEGER,"               \
	      "  timeout_ns INTEGER, stall_ns INTEGER)")                                                        \
	TABLE(REQUEST, "request", "ABORT",                                                                      \
	      "(client INTEGER, t_ns INTEGER, latency_ns INTEGER, target INTEGER, outcome TEXT, detail TEXT)")  \
	TABLE(DURABILITY, "durability", "REPLACE",                                                              \
	      "(client INTEGER PRIMARY KEY, acknowledged INTEGER, lost INTEGER, unverified INTEGER,"            \
	      "  reason TEXT)")                                                                                 \
	TABLE(LOST_WRITE, "lost_write", "ABORT",                                                                \
	      "(client INTEGER, t_ns INTEGER, acknowledged_ns INTEGER, target INTEGER, value TEXT)")            \
	TABLE(CLIENT_TOTAL, "client_total", "ABORT",                                                            \
	      "(client INTEGER, requests INTEGER, errors INTEGER, p50_ns INTEGER, p99_ns INTEGER)")             \
	TABLE(OUTAGE, "outage", "ABORT",                                                                        \
	      "(client INTEGER, t_ns INTEGER, until_ns INTEGER, recovered INTEGER, errors INTEGER,"             \
	      "  fault INTEGER)")                                                                               \
	TABLE(IMPACT, "impact", "ABORT",                                                                        \
	      "(fault INTEGER, client INTEGER, outage_ns INTEGER, requests INTEGER, errors INTEGER,"            \
	      "  p99_before_ns INTEGER, p99_after_ns INTEGER)")                                                 \
	TABLE(STATE, "state", "ABORT",                                                                          \
	      "(node INTEGER, t_ns INTEGER, name TEXT, value TEXT, earliest_ns INTEGER, reason TEXT)")          \
	TABLE(STATE_SOURCE, "state_source", "ABORT",                                                            \
	      "(node INTEGER, name TEXT, kind TEXT, interval_ns INTEGER, leader TEXT, leaders INTEGER)")        \
	TABLE(AGREEMENT, "agreement", "ABORT",                                                                  \
	      "(fault INTEGER, name TEXT, outcome TEXT, after_ns INTEGER, value TEXT)")                         \
	TABLE(CONVERGENCE, "convergence", "ABORT",                                                              \
	      "(fault INTEGER, name TEXT, moment TEXT, outcome TEXT, after_ns INTEGER)")                        \
	TABLE(LEADERSHIP, "leadership", "ABORT",                                                                \
	      "(name TEXT, t_ns INTEGER, until_ns INTEGER, leaders INTEGER, nodes TEXT, certain INTEGER,"       \
	      "  expected INTEGER)")                                                                            \
	TABLE(RESOURCE, "resource", "ABORT",                                                                    \
	      "(node INTEGER, t_ns INTEGER, cpu_ns INTEGER, memory_bytes INTEGER, sent_bytes INTEGER,"          \
	      "  received_bytes INTEGER)")                                                                      \
	TABLE(CONTAINER, "container", "ABORT",                                                                  \
	      "(node INTEGER PRIMARY KEY, image TEXT, image_id TEXT, digest TEXT, origin TEXT, command TEXT)")  \
	TABLE(LAYER, "layer", "IGNORE",                                                                         \
	      "(image_id TEXT, position INTEGER, digest TEXT, PRIMARY KEY (image_id, position)) WITHOUT ROWID") \
	TABLE(TRAFFIC, "traffic", "ABORT",                                                                      \
	      "(t_ns INTEGER, src INTEGER, dst INTEGER, protocol TEXT, port INTEGER, service TEXT,"             \
	      "  packets INTEGER, bytes INTEGER, interval_ns INTEGER)")                                         \
	TABLE(TRANSFER, "transfer", "ABORT",                                                                    \
	      "(event INTEGER, node INTEGER, t_ns INTEGER, via INTEGER, wait_ns INTEGER, first INTEGER)")       \
	TABLE(MESSAGE_STAT, "message_stat", "REPLACE",                                                          \
	      "(node INTEGER, kind TEXT, sent INTEGER, sent_bytes INTEGER, received INTEGER,"                   \
	      "  received_bytes INTEGER, duplicates INTEGER, duplicate_bytes INTEGER, canceled INTEGER,"        \
	      "  PRIMARY KEY (node, kind)) WITHOUT ROWID")                                                      \
	TABLE(MACHINE, "machine", "REPLACE",                                                                    \
	      "(id INTEGER PRIMARY KEY, name TEXT, cores INTEGER, memory_bytes INTEGER, kernel TEXT)")          \
	TABLE(MACHINE_STAT, "machine_stat", "REPLACE",                                                          \
	      "(machine INTEGER, key TEXT, value, PRIMARY KEY (machine, key)) WITHOUT ROWID")                   \
	TABLE(CLOCK, "clock", "ABORT",                                                                          \
	      "(machine INTEGER, t_ns INTEGER, offset_ns INTEGER, drift_ppb INTEGER, error_ns INTEGER)")        \
	TABLE(TUNNEL, "tunnel", "REPLACE",                                                                      \
	      "(src INTEGER, dst INTEGER, transit_ns INTEGER, allowed_ns INTEGER, datagram_bytes INTEGER,"      \
	      "  frames INTEGER, lost INTEGER, late INTEGER, lateness_max_ns INTEGER,"                          \
	      "  PRIMARY KEY (src, dst)) WITHOUT ROWID")                                                        \
	TABLE(FAULT_DELAY, "fault_delay", "ABORT",                                                              \
	      "(fault INTEGER PRIMARY KEY, delay_ns INTEGER, jitter_ns INTEGER)")                               \
	TABLE(ROUTE, "route", "IGNORE",                                                                         \
	      "(src INTEGER, dst INTEGER, hop INTEGER, node INTEGER,"                                           \
	      "  PRIMARY KEY (src, dst, hop)) WITHOUT ROWID")                                                   \
	TABLE(CANDIDATE, "candidate", "ABORT", "(client INTEGER, t_ns INTEGER, fault INTEGER)")

#define GN_TABLE_CONSTANT(constant, ...) GN_TABLE_##constant,
enum gn_db_table { GN_TABLES(GN_TABLE_CONSTANT) GN_N_TABLES };

/* Number of columns that GN_TABLES defines for the table `link`. The real table has one more column for
 * each link parameter that was added later (see src/config/keys.c). */
#define GN_LINK_COLUMNS 33

#endif
