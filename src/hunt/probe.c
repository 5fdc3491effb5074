/* SPDX-License-Identifier: MIT */
#include "hunt/probe.h"

#include <poll.h>
#include <string.h>

#include "hunt/kinds.h"
#include "live/control/client.h"
#include "live/control/entry.h"
#include "store/reader.h"
#include "topo/client.h"
#include "topo/schedule/actions.h"

/* Without a known leader, the probe removes up to this many nodes, one after the other. */
enum { VICTIMS_MAX = 7, POLL_MS = 200 };
/* A shorter pause in a client's replies is no sign of a failover. */
#define PAUSE_MIN (500 * GN_MSEC)

struct probe {
	const struct gn_space *s;
	const char *dir;
	gn_dur limit;
	bool is_stepped;
	struct gn_channel *channel;
	struct gn_acted status; /* the time of the run, and the status of each node */
	sqlite3 *db;
	uint32_t victim; /* the node that is removed, or GN_NONE */
	gn_time since;	 /* when the victim was removed or brought back */
	int error;	 /* once it is set, the remaining steps do nothing */
	struct gn_err *err;
};

/* Return the time that the cluster took after p->since to meet a condition, or GN_NEVER if it has not yet. */
typedef gn_dur condition(const struct probe *p);

static bool has_states(const struct gn_space *s)
{
	for (uint32_t i = 0; i < s->n_targets; i++) {
		const struct gn_program *program = gn_target_program(s->topology, s->targets[i]);

		if (program && program->n_states)
			return true;
	}
	return false;
}

/*
 * Return the kind of fault with which the probe removes a node, or GN_DRAWN_KINDS if no allowed kind does
 * so or if nothing would show a failover. A power loss comes first: the others have to time out, and the
 * victim has to restart.
 */
static enum gn_drawn_kind probe_kind(const struct gn_space *s)
{
	static const enum gn_drawn_kind kinds[] = { GN_DRAWN_POWER_OFF, GN_DRAWN_PARTITION, GN_DRAWN_CUT,
						    GN_DRAWN_PAUSE, GN_DRAWN_KILL };

	if (s->n_targets < 2 || (!s->topology->n_clients && !has_states(s)))
		return GN_DRAWN_KINDS;
	for (size_t i = 0; i < GN_ARRAY_LEN(kinds); i++)
		if (s->kinds & 1u << kinds[i])
			return kinds[i];
	return GN_DRAWN_KINDS;
}

gn_dur gn_probe_duration(const struct gn_space *s, gn_dur limit)
{
	return s->duration + 8 * limit;
}

/* ---- conditions ---- */

#define LATEST_STATES "(SELECT node, name, value, max(rowid) FROM state GROUP BY node, name)"
#define AS_LEADER     " JOIN state_source USING (node, name) WHERE value = leader"

/* @sql gets p->since, the victim and @name as ?1 to ?3. Return: its value, or GN_NEVER for NULL. */
static gn_dur ask(const struct probe *p, const char *sql, const char *name)
{
	GN_EACH_OPTIONAL_ROW (q, p->db, sql,
			      GN_ROW(gn_integer((int64_t)p->since), gn_id(p->victim), gn_text(name)))
		if (!gn_db_is_null(q, 0))
			return (gn_dur)GN_MAX(sqlite3_column_int64(q, 0), 0);
	return GN_NEVER;
}

static gn_dur noticed(const struct probe *p)
{
	return ask(p, "SELECT min(t_ns) - ?1 FROM state WHERE t_ns > ?1 AND node <> ?2", NULL);
}

static gn_dur elected(const struct probe *p)
{
	return ask(p,
		   "SELECT min(t_ns) - ?1 FROM state" AS_LEADER
		   " AND (?2 IS NULL OR t_ns > ?1 AND node <> ?2)",
		   NULL);
}

/* The longest pause between the replies to a client, once a request that began 500 ms after ?1 has succeeded.
 * A replica may answer reads, so only the writes of a client that has any count. */
static const char longest_pause[] =
	"WITH sent AS (SELECT request.* FROM request JOIN client ON id = client WHERE name = ?3 AND node IS NOT ?2),"
	" reply AS (SELECT t_ns, t_ns + latency_ns AS at FROM sent WHERE outcome = 'ok' AND t_ns >= ?1 AND"
	"  (operation IS NOT 'read' OR NOT EXISTS (SELECT 1 FROM sent WHERE operation <> 'read')))"
	" SELECT max(pause) FROM (SELECT t_ns, at - lag(at, 1, ?1) OVER (ORDER BY at) AS pause FROM reply)"
	" GROUP BY NULL HAVING max(t_ns) >= ?1 + 5e8";

/* A client shows nothing if it has stopped, if it runs in the victim, or if the victim is its only server. */
static bool is_witness(const struct probe *p, const struct gn_client_plan *c)
{
	static const char other_server[] =
		"SELECT 1 FROM request JOIN client ON id = client WHERE name = ?3 AND target IS NOT ?2 AND t_ns < ?1";

	if (c->until <= (gn_time)p->status.t || (c->n_nodes == 1 && c->nodes[0] == p->victim))
		return false;
	return p->victim == GN_NONE || c->n_targets > 1 || ask(p, other_server, c->name) != GN_NEVER;
}

static gn_dur served(const struct probe *p)
{
	const struct gn_topology *t = p->s->topology;
	gn_dur longest = 0;

	for (const struct gn_client_plan *c = t->clients; c < t->clients + t->n_clients; c++) {
		const gn_dur pause = is_witness(p, c) ? ask(p, longest_pause, c->name) : 0;

		if (pause >= 2 * c->interval * gn_client_burst(c) + PAUSE_MIN)
			longest = GN_MAX(longest, pause);
	}
	return longest;
}

static gn_dur started(const struct probe *p)
{
	return GN_MAX(served(p), p->s->roles[0] ? elected(p) : 0);
}

static gn_dur undisturbed(const struct probe *p)
{
	return (gn_time)p->status.t > GN_MAX(p->s->from, p->s->last_activity) ? 0 : GN_NEVER;
}

/* Every program is ready, the clients are served, and the nodes have stopped changing their roles. */
static gn_dur recovered(const struct probe *p)
{
	static const char unsettled[] =
		"SELECT 1 FROM " LATEST_STATES " JOIN state_source USING (node, name) GROUP BY name"
		" HAVING count(value) < count(*) OR sum(value = leader) > ifnull(max(leaders), 1)";

	if (strchr(p->status.chosen, '0' + GN_STATUS_UNREADY) || ask(p, unsettled, NULL) != GN_NEVER ||
	    served(p) == GN_NEVER)
		return GN_NEVER;
	return (gn_time)p->status.t - p->since;
}

/* ---- steps ---- */

static void act(struct probe *p, const char *entry)
{
	p->error = p->error ?: gn_act_over(p->channel, entry, &p->status, p->err);
}

/* Return the result of @is_met, or GN_NEVER if the condition is not met within @limit after p->since. A
 * reader of a run in the guest kernel sees new rows only after it has opened run.db again. */
static gn_dur await(struct probe *p, condition *is_met, gn_dur limit)
{
	gn_dur took = GN_NEVER;

	do {
		if (p->is_stepped)
			act(p, GN_ADVANCE_VERB);
		else
			poll(NULL, 0, POLL_MS);
		act(p, GN_INSPECT_VERB "0");
		sqlite3_close(gn_steal_ptr(&p->db));
		p->error = p->error ?: gn_result_open(p->dir, &p->db, p->err);
	} while (!p->error && (took = is_met(p)) == GN_NEVER && (gn_time)p->status.t < p->since + limit);
	return took;
}

/* Remove the node @victim, or bring the last one back for GN_NONE. */
static void set_victim(struct probe *p, uint32_t victim)
{
	const struct gn_drawn_fault f = { probe_kind(p->s), .duration = 2 * p->limit,
					  .targets = { 1, { victim } } };
	GN_CLEANUP(gn_free_p) char *entry = victim == GN_NONE ? NULL : gn_fault_entry(p->s, &f);

	act(p, entry ?: GN_CLEAR_ENTRY);
	p->victim = victim;
	p->since = (gn_time)p->status.t;
}

/* Return the time within which a client has tried other servers, even if none has to be elected. */
static gn_dur switching_time(const struct gn_topology *t)
{
	gn_dur timeout = 0;

	for (uint32_t i = 0; i < t->n_clients; i++)
		timeout = GN_MAX(timeout, t->clients[i].timeout);
	return GN_MIN(2 * timeout + GN_SEC, 10 * GN_SEC);
}

/* Some clients are never served without the victim, so the wait for them is short after an election. */
static gn_dur await_election(struct probe *p)
{
	const gn_dur election = await(p, elected, p->limit);

	if (election == GN_NEVER)
		return GN_NEVER;
	const gn_dur pause = await(p, served, election + switching_time(p->s->topology));

	return pause == GN_NEVER ? election : GN_MAX(election, pause);
}

/* Remove @victim until the cluster has failed over, and raise the times in @pace to those that this took. */
static void try_victim(struct probe *p, uint32_t victim, bool is_leader, bool is_last, struct gn_pace *pace)
{
	set_victim(p, victim);
	gn_dur failover = is_leader ? await_election(p) : await(p, served, p->limit);

	if (is_last && !failover && !pace->failover && has_states(p->s))
		failover = await(p, noticed, p->limit);
	if (p->error)
		return;
	pace->failover = GN_MAX(pace->failover, failover);
	pace->notice = GN_MAX(pace->notice, gn_pace_known(noticed(p)));
	set_victim(p, GN_NONE);
	const gn_dur recovery = await(p, recovered, GN_MIN(gn_pace_patience(pace), p->limit));

	pace->recovery = GN_MAX(pace->recovery, recovery);
}

static bool can_remove(const struct gn_space *s, gn_dur node)
{
	return node < s->topology->n_nodes && s->traits[node] & 1u << probe_kind(s);
}

/* A node that is not one of a group, such as a proxy, is tried only if there are no groups. */
static struct gn_targets list_victims(const struct gn_space *s)
{
	struct gn_targets victims = { 0 };

	for (uint32_t least = 2; least && !victims.n; least--)
		for (uint32_t i = 0; i < s->n_targets && victims.n < VICTIMS_MAX; i++)
			if (can_remove(s, s->targets[i]) &&
			    gn_group_of(s->topology, s->targets[i])->count >= least)
				gn_targets_add(&victims, s->targets[i]);
	return victims;
}

static void measure_failover(struct probe *p, struct gn_pace *pace)
{
	const gn_dur leader = ask(p, "SELECT node - 1 FROM " LATEST_STATES AS_LEADER, NULL);
	const bool has_leader = can_remove(p->s, leader);
	const struct gn_targets victims =
		has_leader ? (struct gn_targets){ 1, { (uint32_t)leader } } : list_victims(p->s);

	for (uint32_t i = 0; !p->error && i < victims.n && pace->recovery != GN_NEVER &&
			     pace->failover <= switching_time(p->s->topology);
	     i++)
		try_victim(p, victims.all[i], has_leader, i == victims.n - 1, pace);
}

/* If the value that the topology names for a leader never occurs, a leader's value is one that a single node
 * had, and that has passed to another node during the probe. A follower has the most common other value. */
static void observe_roles(const struct probe *p, struct gn_pace *pace)
{
	static const char roles[] =
		"WITH now AS (SELECT name, value, node, count(*) AS n FROM " LATEST_STATES
		" GROUP BY name, value),"
		" early AS (SELECT name, value, node, count(*) AS n FROM (SELECT node, name, value, max(rowid) FROM state"
		"  WHERE t_ns < (SELECT min(t_ns) FROM fault) GROUP BY node, name) GROUP BY name, value),"
		" top AS (SELECT 0 AS place, name, value FROM state" AS_LEADER
		"  UNION SELECT 1, name, value FROM early JOIN now USING (name, value) JOIN state USING (name, value)"
		"  WHERE early.n = 1 AND now.n = 1 AND state.node <> early.node AND value NOT GLOB '*[0-9]*'"
		"  AND t_ns > (SELECT min(t_ns) FROM fault)"
		"  AND EXISTS (SELECT 1 FROM early AS rest WHERE rest.name = early.name AND rest.n > 1))"
		" SELECT value, (SELECT value FROM (SELECT * FROM early UNION ALL SELECT * FROM now)"
		"  WHERE name = top.name AND value <> top.value GROUP BY value ORDER BY sum(n) DESC, value)"
		" FROM top ORDER BY place, name, value LIMIT 1";

	GN_EACH_OPTIONAL_ROW (q, p->db, roles, GN_NO_ARGS)
		for (int i = 0; i < GN_ROLES; i++)
			gn_pace_set_role(pace, i, gn_db_string(q, i));
}

static void probe_done(struct probe *p)
{
	gn_channel_free(p->channel);
	sqlite3_close(p->db);
}

int gn_probe(const struct gn_space *s, const char *dir, gn_dur limit, bool is_stepped, struct gn_pace *ret,
	     struct gn_err *err)
{
	GN_CLEANUP(probe_done) struct probe p = { s, dir, limit, is_stepped, .victim = GN_NONE, .err = err };
	struct gn_running_found run;
	struct gn_running_server server;

	if (gn_running_find(dir, &run, err) || gn_running_connect(run.socket, &p.channel, &server, err) ||
	    gn_act_over(p.channel, GN_INSPECT_VERB "0", &p.status, err) || p.status.t < 0)
		return -EAGAIN;
	const gn_dur first_service = await(&p, started, s->from + limit);

	if (p.error)
		return p.error;
	if (first_service == GN_NEVER)
		return gn_fail(err, -ETIMEDOUT,
			       served(&p) == GN_NEVER ? "a client was not served even without faults"
						      : "no node became a leader");
	ret->warm_up = first_service;
	ret->start = (gn_dur)gn_run_meta_int(p.db, "ready_ns", 1) + first_service;
	if (probe_kind(s) != GN_DRAWN_KINDS && !await(&p, undisturbed, s->duration))
		measure_failover(&p, ret);
	if (!p.error)
		observe_roles(&p, ret);
	return p.error;
}
