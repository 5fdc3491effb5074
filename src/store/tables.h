/* SPDX-License-Identifier: MIT */
/*
 * The tables of run.db and their columns; gossipnet-results(5) documents their meaning.
 *
 * To add a table or a column, declare it here, pass its values to gn_store_row(), and document it. The code
 * that creates and fills the file, and that converts the times of other machines, follows from the
 * declaration, and tests/cli/results-man.sh checks it against the manual.
 */
#pragma once

/*
 * Each entry is TABLE(constant, name, SQLite's resolution of duplicate keys, primary key, columns...). A
 * table with such a primary key has no row IDs. Each column is KIND(name) or KIND(name, constraint); see enum
 * gn_column_kind. Existing result files are never migrated, so add new columns only at the end of a table. A
 * table that an older file lacks reads as empty. The table `link` continues with one column for each link key
 * that names a new column (see src/config/keys.c).
 */
/* clang-format off */
#define GN_TABLES(TABLE) \
	TABLE(META, "meta", REPLACE, "key", TEXT(key), ANY(value)) \
	TABLE(NODE, "node", IGNORE, NULL, INTEGER(id, PRIMARY KEY), TEXT(name, UNIQUE), TEXT(kind), \
	      TEXT(grp), TEXT(ip), INTEGER(member), INTEGER(counted), TEXT(region), TEXT(class), \
	      INTEGER(machine)) \
	TABLE(LINK, "link", ABORT, NULL, INTEGER(id, PRIMARY KEY), INTEGER(src), INTEGER(dst), \
	      DURATION(delay_ns), DURATION(jitter_ns), REAL(loss), INTEGER(rate_bps), \
	      INTEGER(limit_packets), INTEGER(src_port), INTEGER(dst_port), INTEGER(blocked), \
	      TEXT(distribution), REAL(correlation), INTEGER(keep_order), TEXT(loss_model), \
	      REAL(loss_correlation), TEXT(loss_states), INTEGER(ecn), REAL(duplicate), \
	      REAL(duplicate_correlation), REAL(corrupt), REAL(corrupt_correlation), REAL(reorder), \
	      REAL(reorder_correlation), INTEGER(reorder_gap), INTEGER(packet_overhead), INTEGER(cell_size), \
	      INTEGER(cell_overhead), DURATION(slot_ns), DURATION(slot_jitter_ns), TEXT(slot_distribution), \
	      INTEGER(slot_packets), INTEGER(slot_bytes)) \
	TABLE(EVENT, "event", ABORT, NULL, INTEGER(id, PRIMARY KEY), INTEGER(node), TIME(t_ns), TEXT(label), \
	      INTEGER(size)) \
	TABLE(ARRIVAL, "arrival", ABORT, NULL, INTEGER(event), INTEGER(node), TIME(t_ns), INTEGER(via), \
	      TIME(sent_ns), INTEGER(hop), INTEGER(first)) \
	TABLE(ACTION, "action", ABORT, NULL, TIME(t_ns), TEXT(what), TEXT(target), TEXT(detail)) \
	TABLE(ACTION_OUTCOME, "action_outcome", ABORT, NULL, INTEGER(action, PRIMARY KEY), TEXT(outcome)) \
	TABLE(MANUAL_ENTRY, "manual_entry", ABORT, NULL, TIME(t_ns), TIME(planned_ns), TEXT(text)) \
	TABLE(NODE_STAT, "node_stat", REPLACE, "node, key", INTEGER(node), TEXT(key), ANY(value)) \
	TABLE(LINK_STAT, "link_stat", REPLACE, "link, key", INTEGER(link), TEXT(key), ANY(value)) \
	TABLE(FIDELITY, "fidelity", REPLACE, NULL, TEXT(what, PRIMARY KEY), REAL(value), TEXT(unit), \
	      REAL(threshold_suspect), REAL(threshold_invalid), TEXT(verdict), TEXT(detail)) \
	TABLE(CALL, "call", ABORT, NULL, INTEGER(node), INTEGER(round), TIME(t_ns), INTEGER(peer)) \
	TABLE(COVERAGE_POINT, "coverage_point", ABORT, NULL, INTEGER(event), INTEGER(informed), \
	      DURATION(t_ns)) \
	TABLE(FORGOTTEN, "forgotten", ABORT, NULL, INTEGER(event), TIME(t_ns), INTEGER(nodes)) \
	TABLE(OUTPUT, "output", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(stream), TEXT(line)) \
	TABLE(SAMPLE, "sample", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(name), REAL(value)) \
	TABLE(BELIEF, "belief", ABORT, NULL, INTEGER(observer), INTEGER(subject), TIME(t_ns), TEXT(state), \
	      INTEGER(incarnation), TEXT(why)) \
	TABLE(PRESENCE, "presence", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(state), INTEGER(part)) \
	TABLE(DETECTION, "detection", ABORT, NULL, TEXT(what), INTEGER(node), TIME(t_ns), TIME(until_ns), \
	      INTEGER(beliefs), INTEGER(changed), DURATION(suspected_ns), DURATION(first_ns), \
	      DURATION(t50_ns), DURATION(t90_ns), DURATION(t100_ns), DURATION(back_ns)) \
	TABLE(FALSE_ALARM, "false_alarm", ABORT, NULL, INTEGER(node), TIME(t_ns), TIME(until_ns), \
	      INTEGER(suspecting), INTEGER(believing), DURATION(first_ns), DURATION(t50_ns), \
	      DURATION(t90_ns), DURATION(t100_ns)) \
	TABLE(PARAMETER, "parameter", REPLACE, "key", TEXT(key), TEXT(value), INTEGER(written)) \
	TABLE(PACKET, "packet", ABORT, NULL, INTEGER(link), TIME(t_ns), TIME(arrived_ns), INTEGER(size), \
	      INTEGER(src), INTEGER(dst), TEXT(what)) \
	TABLE(ADDRESS, "address", ABORT, NULL, INTEGER(node), TEXT(interface), TEXT(ip), INTEGER(bits), \
	      TEXT(source)) \
	TABLE(GRADE, "grade", ABORT, NULL, INTEGER(id, PRIMARY KEY), TEXT(title), INTEGER(passed), \
	      REAL(points), REAL(possible), TEXT(reason), TEXT(hint), TEXT(outcome)) \
	TABLE(COMMAND, "command", ABORT, NULL, INTEGER(id), INTEGER(node), TIME(t_ns), TIME(ready_ns), \
	      TIME(ended_ns), TEXT(text), TEXT(expect), INTEGER(status), TEXT(outcome), TEXT(reason), \
	      INTEGER(tries), TEXT(output)) \
	TABLE(PUBLICATION, "publication", ABORT, NULL, INTEGER(event, PRIMARY KEY), DURATION(exited_ns), \
	      DURATION(reported_ns), DURATION(startup_ns)) \
	TABLE(MENTION, "mention", ABORT, NULL, INTEGER(event), INTEGER(node), TEXT(reason)) \
	TABLE(FAULT, "fault", REPLACE, NULL, INTEGER(id, PRIMARY KEY), TIME(t_ns), TIME(until_ns), \
	      TEXT(what), TEXT(title)) \
	TABLE(MARK, "mark", REPLACE, NULL, INTEGER(id, PRIMARY KEY), TIME(t_ns), TIME(until_ns), TEXT(name)) \
	TABLE(FAULT_NODE, "fault_node", ABORT, NULL, INTEGER(fault), INTEGER(node), INTEGER(side), \
	      TEXT(chosen), INTEGER(link_end)) \
	TABLE(CHOICE, "choice", ABORT, NULL, TIME(t_ns), INTEGER(entry), TEXT(text), TEXT(nodes), \
	      TEXT(failure)) \
	TABLE(NO_EFFECT, "no_effect", ABORT, NULL, TIME(t_ns), INTEGER(entry), TEXT(what), TEXT(target), \
	      TEXT(reason), INTEGER(missed)) \
	TABLE(CLIENT, "client", ABORT, NULL, INTEGER(id, PRIMARY KEY), TEXT(name), INTEGER(node), \
	      TEXT(kind), DURATION(interval_ns), DURATION(timeout_ns), DURATION(stall_ns), TEXT(history), \
	      TEXT(model)) \
	TABLE(REQUEST, "request", ABORT, NULL, INTEGER(client), TIME(t_ns), DURATION(latency_ns), \
	      INTEGER(target), TEXT(outcome), TEXT(detail), DURATION(connect_ns), TEXT(operation)) \
	TABLE(DURABILITY, "durability", REPLACE, NULL, INTEGER(client, PRIMARY KEY), INTEGER(acknowledged), \
	      INTEGER(lost), INTEGER(unverified), TEXT(reason)) \
	TABLE(LOST_WRITE, "lost_write", ABORT, NULL, INTEGER(client), TIME(t_ns), TIME(acknowledged_ns), \
	      INTEGER(target), TEXT(value)) \
	TABLE(OPERATION, "operation", ABORT, NULL, INTEGER(client), TIME(t_ns), TIME(until_ns), \
	      INTEGER(target), TEXT(function), INTEGER(key), TEXT(value), TEXT(expected), TEXT(outcome), \
	      INTEGER(final)) \
	TABLE(WORKLOAD, "workload", REPLACE, NULL, INTEGER(client, PRIMARY KEY), INTEGER(keys), \
	      INTEGER(instances), INTEGER(complete), TEXT(doubt), INTEGER(replicas), TEXT(unread)) \
	TABLE(CLIENT_TOTAL, "client_total", ABORT, NULL, INTEGER(client), INTEGER(requests), \
	      INTEGER(errors), DURATION(p50_ns), DURATION(p99_ns)) \
	TABLE(OUTAGE, "outage", ABORT, NULL, INTEGER(client), TIME(t_ns), TIME(until_ns), \
	      INTEGER(recovered), INTEGER(errors), INTEGER(fault)) \
	TABLE(IMPACT, "impact", ABORT, NULL, INTEGER(fault), INTEGER(client), DURATION(outage_ns), \
	      INTEGER(requests), INTEGER(errors), DURATION(p99_before_ns), DURATION(p99_after_ns)) \
	TABLE(STATE, "state", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(name), TEXT(value), \
	      TIME(earliest_ns), TEXT(reason)) \
	TABLE(STATE_SOURCE, "state_source", ABORT, NULL, INTEGER(node), TEXT(name), TEXT(kind), \
	      DURATION(interval_ns), TEXT(leader), INTEGER(leaders)) \
	TABLE(AGREEMENT, "agreement", ABORT, NULL, INTEGER(fault), TEXT(name), TEXT(outcome), \
	      DURATION(after_ns), TEXT(value)) \
	TABLE(CONVERGENCE, "convergence", ABORT, NULL, INTEGER(fault), TEXT(name), TEXT(moment), \
	      TEXT(outcome), DURATION(after_ns)) \
	TABLE(LEADERSHIP, "leadership", ABORT, NULL, TEXT(name), TIME(t_ns), TIME(until_ns), \
	      INTEGER(leaders), TEXT(nodes), INTEGER(certain), INTEGER(expected)) \
	TABLE(RESOURCE, "resource", ABORT, NULL, INTEGER(node), TIME(t_ns), DURATION(cpu_ns), \
	      INTEGER(memory_bytes), INTEGER(sent_bytes), INTEGER(received_bytes)) \
	TABLE(CONTAINER, "container", ABORT, NULL, INTEGER(node, PRIMARY KEY), TEXT(image), TEXT(image_id), \
	      TEXT(digest), TEXT(origin), TEXT(command)) \
	TABLE(LAYER, "layer", IGNORE, "image_id, position", TEXT(image_id), INTEGER(position), TEXT(digest)) \
	TABLE(TRAFFIC, "traffic", ABORT, NULL, TIME(t_ns), INTEGER(src), INTEGER(dst), TEXT(protocol), \
	      INTEGER(port), TEXT(service), INTEGER(packets), INTEGER(bytes), DURATION(interval_ns)) \
	TABLE(TRANSFER, "transfer", ABORT, NULL, INTEGER(event), INTEGER(node), TIME(t_ns), INTEGER(via), \
	      DURATION(wait_ns), INTEGER(first)) \
	TABLE(MESSAGE_STAT, "message_stat", REPLACE, "node, kind", INTEGER(node), TEXT(kind), INTEGER(sent), \
	      INTEGER(sent_bytes), INTEGER(received), INTEGER(received_bytes), INTEGER(duplicates), \
	      INTEGER(duplicate_bytes), INTEGER(canceled)) \
	TABLE(MACHINE, "machine", REPLACE, NULL, INTEGER(id, PRIMARY KEY), TEXT(name), INTEGER(cores), \
	      INTEGER(memory_bytes), TEXT(kernel)) \
	TABLE(MACHINE_STAT, "machine_stat", REPLACE, "machine, key", INTEGER(machine), TEXT(key), \
	      ANY(value)) \
	TABLE(CLOCK, "clock", ABORT, NULL, INTEGER(machine), TIME(t_ns), DURATION(offset_ns), \
	      INTEGER(drift_ppb), DURATION(error_ns)) \
	TABLE(TUNNEL, "tunnel", REPLACE, "src, dst", INTEGER(src), INTEGER(dst), DURATION(transit_ns), \
	      DURATION(allowed_ns), INTEGER(datagram_bytes), INTEGER(frames), INTEGER(lost), INTEGER(late), \
	      DURATION(lateness_max_ns)) \
	TABLE(FAULT_DELAY, "fault_delay", ABORT, NULL, INTEGER(fault, PRIMARY KEY), DURATION(delay_ns), \
	      DURATION(jitter_ns)) \
	TABLE(ROUTE, "route", IGNORE, "src, dst, hop", INTEGER(src), INTEGER(dst), INTEGER(hop), \
	      INTEGER(node), \
	      INTEGER(link)) \
	TABLE(CANDIDATE, "candidate", ABORT, NULL, INTEGER(client), TIME(t_ns), INTEGER(fault)) \
	TABLE(CONSISTENCY, "consistency", ABORT, NULL, TEXT(history), TEXT(property), TEXT(outcome), \
	      INTEGER(count), TEXT(text), TEXT(doubt)) \
	TABLE(ANOMALY, "anomaly", ABORT, NULL, INTEGER(id, PRIMARY KEY), TEXT(history), TEXT(kind), \
	      INTEGER(key), TIME(t_ns), INTEGER(client), INTEGER(target), TEXT(value), \
	      DURATION(staleness_ns), INTEGER(fault), TEXT(text)) \
	TABLE(WITNESS, "witness", ABORT, NULL, INTEGER(anomaly), INTEGER(operation)) \
	TABLE(READ_IMPACT, "read_impact", ABORT, NULL, INTEGER(fault), INTEGER(client), INTEGER(reads), \
	      INTEGER(stale_reads), DURATION(staleness_ns)) \
	TABLE(DISK_DAMAGE, "disk_damage", ABORT, NULL, TIME(t_ns), INTEGER(node), TEXT(what), TEXT(path), \
	      INTEGER(amount)) \
	TABLE(FIRING, "firing", ABORT, NULL, TIME(t_ns), INTEGER(entry), TEXT(text), INTEGER(node), \
	      TIME(armed_ns)) \
	TABLE(SEPARATION, "separation", ABORT, NULL, TIME(t_ns), INTEGER(src), INTEGER(first_dst), \
	      INTEGER(last_dst), INTEGER(blocked), INTEGER(fault)) \
	TABLE(SLOW_POLL, "slow_poll", REPLACE, "node, name, t_ns", INTEGER(node), TEXT(name), TIME(t_ns), \
	      TIME(until_ns)) \
	TABLE(GAP, "gap", ABORT, NULL, TIME(t_ns), INTEGER(node), INTEGER(entry), TEXT(kind), TEXT(subject), \
	      TEXT(problem), TEXT(remedy), TEXT(hides), TEXT(causes)) \
	TABLE(CRASH, "crash", ABORT, NULL, TIME(t_ns), INTEGER(node), TEXT(kind), TEXT(status), TEXT(output)) \
	TABLE(FAULT_PACKETS, "fault_packets", ABORT, NULL, INTEGER(fault, PRIMARY KEY), INTEGER(met), \
	      INTEGER(dropped), INTEGER(shared)) \
	TABLE(CLAIM, "claim", REPLACE, NULL, INTEGER(grade, PRIMARY KEY), TEXT(metric), TEXT(subject), \
	      INTEGER(wrong_data)) \
	TABLE(SYNC, "sync", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(path), INTEGER(failed)) \
	TABLE(CONNECTION, "connection", ABORT, NULL, TIME(t_ns), INTEGER(src), INTEGER(dst), INTEGER(port), \
	      TEXT(event)) \
	TABLE(EXTRA_WRITE, "extra_write", ABORT, NULL, INTEGER(client), TIME(t_ns), DURATION(latency_ns), \
	      INTEGER(target), TEXT(outcome)) \
	TABLE(AUDIT, "audit", ABORT, NULL, INTEGER(client), TEXT(stage), TIME(t_ns), DURATION(latency_ns), \
	      INTEGER(target), TEXT(outcome), TEXT(detail), DURATION(connect_ns), TEXT(operation)) \
	TABLE(READ_BACK, "read_back", ABORT, NULL, INTEGER(client), INTEGER(target), INTEGER(missing)) \
	TABLE(ASSERTION, "assertion", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(kind), TEXT(message), \
	      INTEGER(hit), INTEGER(condition), TEXT(location), TEXT(details)) \
	TABLE(FILE_OPERATION, "file_operation", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(what), \
	      TEXT(path)) \
	TABLE(CODE_COVERAGE, "code_coverage", ABORT, NULL, INTEGER(node), TIME(t_ns), TEXT(executable), \
	      INTEGER(total), TEXT(reached)) \
	TABLE(WITNESS_TRANSACTION, "witness_transaction", ABORT, NULL, INTEGER(anomaly), INTEGER(number), \
	      INTEGER(operation), TEXT(dependency), TEXT(text))
/* clang-format on */

/* The condition for the rows of the table `assertion` that fail a run. */
#define GN_VIOLATED_SQL "(hit AND (kind = 'unreachable' OR (kind GLOB 'always*' AND NOT condition)))"

#define GN_TABLE_CONSTANT(constant, ...) GN_TABLE_##constant,
enum gn_db_table { GN_TABLES(GN_TABLE_CONSTANT) GN_N_TABLES };

enum gn_column_kind {
	GN_COLUMN_ANY,
	GN_COLUMN_INTEGER, /* not a number of ns; the tests refuse a name that ends in _ns */
	GN_COLUMN_REAL,
	GN_COLUMN_TEXT,
	GN_COLUMN_TIME,	    /* ns since the start of the run, which an agent measures with its own clock */
	GN_COLUMN_DURATION, /* ns between any other two moments */
};

struct gn_column {
	const char *name;
	enum gn_column_kind kind;
	const char *constraint;
};
