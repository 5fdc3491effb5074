/* SPDX-License-Identifier: MIT */
/*
 * Examines what a client missed, by the probes that its audit sent to every target on new connections. A
 * deviation is a series of probes that one target answered worse than it did at first. It is a violation only
 * as a lockout: no target served a new connection, while the client's old one still worked. Otherwise a new
 * client could have failed over, so the deviation is a doubt, unless a fault or a change of roles explains
 * it.
 */
#include <signal.h>
#include <string.h>

#include "judge/observation.h"
#include "store/gaps.h"
#include "store/service/audit.h"
#include "topo/client.h"

enum { SLOW_FACTOR = 3 }; /* by which a slow probe exceeds the latency of the first one */

struct probe {
	int64_t sent, ended, row;
	enum gn_answer answer;
	bool is_final, has_timed_out, has_reply, was_refused;
	bool names_role; /* the server says that the request belongs elsewhere */
};

/* The probes of one target. */
struct target {
	int64_t node; /* or 0 if it is unknown */
	struct probe *probes;
	size_t n, cap;
	enum gn_answer usual;
};

/* The probes of one operation of one client. */
struct audit {
	const struct gn_observation *o;
	struct target *targets;
	size_t n, cap;
	bool takes_two_connections; /* a target has served a probe beside the client */
};

/* The time from the first to the last of several probes. */
struct span {
	const struct probe *first;
	int64_t length;
};

struct deviation {
	struct span unexplained, lockout;
	bool is_intermittent;
	bool is_lasting; /* it never ended, and no fault in force explains that */
	bool was_seen;	 /* the client itself failed at that target, and no fault explains that */
};

/* ---- reading ---- */

static void audit_done(struct audit *a)
{
	for (size_t i = 0; i < a->n; i++)
		free(a->targets[i].probes);
	free(a->targets);
}

/* Return the client's first request from @t on, or else its last one. */
static const struct gn_past_request *request_at(const struct gn_past_client *c, int64_t t)
{
	return &c->requests[GN_BISECT(i, 0, c->n - 1, c->requests[i].sent < t)];
}

/* Return whether the target served the client just before and just after the probe @p was sent. */
static bool serves_client(const struct gn_past_client *c, const struct target *t, const struct probe *p)
{
	const struct gn_past_request *next = request_at(c, p->sent);

	return next > c->requests && next->sent >= p->sent && next->target == t->node &&
	       next[-1].target == t->node && gn_is_served(next) && gn_is_served(next - 1) &&
	       !(p->has_timed_out && next->ended > p->ended - GN_FAULT_SLACK);
}

static void read_probes(struct audit *a, bool reads)
{
	static const char sql[] =
		"SELECT target, t_ns, latency_ns, connect_ns, outcome, detail, stage = 'after', rowid"
		" FROM audit WHERE client = ? AND (operation IS 'read') = ? ORDER BY target, rowid";
	const struct gn_observation *o = a->o;

	GN_EACH_OPTIONAL_ROW (q, o->db, sql, GN_ROW(gn_integer(o->c->id), gn_integer(reads))) {
		const char *outcome = gn_db_string(q, 4), *detail = gn_db_string(q, 5);
		const int64_t latency = gn_time_column(q, 2) - gn_time_column(q, 3);

		if (!a->n || a->targets[a->n - 1].node != sqlite3_column_int64(q, 0))
			*GN_APPEND(a->targets, a->n, a->cap) =
				(struct target){ .node = sqlite3_column_int64(q, 0) };
		struct target *t = &a->targets[a->n - 1];
		struct probe *p = GN_APPEND(t->probes, t->n, t->cap);
		const bool is_slow = o->check->percentile && t->n > 1 && (double)latency > o->check->bound &&
				     latency > SLOW_FACTOR * (t->probes->ended - t->probes->sent);

		*p = (struct probe){ .sent = gn_time_column(q, 1),
				     .ended = gn_time_column(q, 1) + gn_time_column(q, 2),
				     .row = sqlite3_column_int64(q, 7),
				     .answer = is_slow ? GN_SILENT : gn_answer_of(outcome),
				     .is_final = sqlite3_column_int(q, 6),
				     .has_timed_out = is_slow || !strcmp(outcome, "timeout"),
				     .was_refused = !strcmp(outcome, "refused"),
				     .has_reply = !strcmp(outcome, "unexpected"),
				     .names_role = strstr(detail, "READONLY") || strstr(detail, "MOVED") ||
						   strstr(detail, "read-only transaction") };
		t->usual = t->probes->answer;
		a->takes_two_connections |= p->answer == GN_SERVES && serves_client(o->c, t, p);
	}
}

/* A target may become ready a moment after the others. Its second answer is then the usual one, unless it has
 * taken over from another target. */
static void admit_latecomer(const struct audit *a, struct target *late)
{
	if (late->n < 2 || late->probes[1].answer <= late->usual ||
	    gn_faults_begun(&a->o->faults, late->probes[1].ended))
		return;
	for (const struct target *t = a->targets; t < a->targets + a->n; t++)
		if (t->probes[GN_BISECT(i, 0, t->n - 1, t->probes[i].sent < late->probes[1].sent)].answer <
		    t->usual)
			return;
	late->usual = late->probes[1].answer;
}

/* ---- explanations ---- */

/* Return the better of the target's answers just before and just after @time. */
static enum gn_answer answer_around(const struct target *t, int64_t time)
{
	const size_t next = GN_BISECT(i, 0, t->n, t->probes[i].sent < time);

	return GN_MAX(t->probes[next ? next - 1 : 0].answer, t->probes[GN_MIN(next, t->n - 1)].answer);
}

/* Return how many targets other than @own answered better than @answer around @time. */
static size_t count_better(const struct audit *a, const struct target *own, enum gn_answer answer,
			   int64_t time)
{
	size_t n = 0;

	for (const struct target *t = a->targets; t < a->targets + a->n; t++)
		n += t != own && answer_around(t, time) > answer;
	return n;
}

/* After a failover, as many targets serve as before, but other ones. */
static bool has_changed_role(const struct audit *a, const struct target *t, const struct probe *p)
{
	size_t usually_better = 0;

	for (size_t i = 0; i < a->n; i++)
		usually_better += a->targets[i].usual > p->answer;
	return p->names_role || count_better(a, t, p->answer, p->sent) >= usually_better;
}

/* Return whether the fault @x lasted, or may have taken effect, between @from and @until. */
static bool overlaps(const struct gn_recorded_fault *x, int64_t from, int64_t until)
{
	return x->end >= from && x->begin <= until + GN_FAULT_SLACK;
}

/* A slow or lossy link explains no clear answer if it never ends, because it would then excuse everything. */
static bool is_network_to_blame(const struct gn_recorded_faults *f, int64_t from, const struct probe *p)
{
	const bool is_clear = p->has_reply || p->was_refused;

	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++)
		if (overlaps(x, from, p->ended) &&
		    (gn_fault_is_separating(f, x) ||
		     (!gn_verb_is_on_nodes(x->what) && (!is_clear || x->end != INT64_MAX))))
			return true;
	return false;
}

/* A signal is a request, such as one to reload, so it excuses nothing. */
static bool harms_nodes(const struct gn_recorded_fault *x)
{
	return gn_verb_is_on_nodes(x->what) && x->what != GN_ACTION_SIGNAL;
}

/* Return whether a fault harmed @node, or any node if that is 0, between @from and @until. */
static bool was_hit(const struct gn_recorded_faults *f, int64_t node, int64_t from, int64_t until)
{
	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++)
		if (overlaps(x, from, until) && harms_nodes(x) && (!node || gn_fault_sides(f, x, node)))
			return true;
	return false;
}

/* Return until when a fault lasted that harmed a node behind the targets when the probe @p failed, or -1. */
static int64_t end_of_backend_fault(const struct audit *a, const struct probe *p)
{
	const struct gn_recorded_faults *f = &a->o->faults;
	int64_t end = -1;

	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++) {
		bool is_behind = overlaps(x, p->sent, p->ended) && harms_nodes(x);

		for (size_t i = 0; is_behind && i < a->n; i++)
			is_behind = !gn_fault_sides(f, x, a->targets[i].node);
		end = is_behind ? GN_MAX(end, x->end) : end;
	}
	return end;
}

/* Return whether a program may have stopped without a lasting fault: by SIGSTOP, by an exit that the topology
 * allows, or by a crash, which has a report of its own. */
static bool may_have_stopped(const struct gn_observation *o, int64_t node)
{
	const struct gn_program *p =
		node > 0 && node <= o->topology->n_nodes ? o->topology->nodes[node - 1].program : NULL;

	for (const struct gn_action *x = o->topology->actions;
	     x < o->topology->actions + o->topology->n_actions; x++)
		for (uint32_t i = 0; x->what == GN_ACTION_SIGNAL && x->value == SIGSTOP && i < x->n_targets;
		     i++)
			if (x->targets[i] + 1 == node)
				return true;
	return (p && p->expect != GN_EXPECT_RUNNING) ||
	       gn_db_number(o->db, "SELECT 1 FROM crash WHERE node = ?", GN_ROW(gn_integer(node)));
}

/* ---- deviations ---- */

static void extend(struct span *s, const struct probe *p)
{
	s->first = s->first ?: p;
	s->length = p->sent - s->first->sent;
}

/* A server that handles one connection at a time lets every probe wait for as long as the client is
 * connected. */
static bool waits_its_turn(const struct audit *a, const struct probe *p)
{
	return p->has_timed_out && !a->takes_two_connections;
}

/* A server that has never had room for a probe may only be at its limit of connections. */
static bool is_locked_out(const struct audit *a, const struct target *t, const struct probe *p)
{
	return a->takes_two_connections && serves_client(a->o->c, t, p) &&
	       !count_better(a, t, GN_REFUSES, p->sent);
}

/* Describe the series of probes from @first to @last. Once a fault explains a probe, it also explains the
 * rest, provided that the target recovers. So does a failure that the client has seen itself. */
static struct deviation describe(const struct audit *a, const struct target *t, const struct probe *first,
				 const struct probe *last)
{
	const struct gn_recorded_faults *f = &a->o->faults;
	const struct gn_past_client *c = a->o->c;
	const struct gn_past_request *r = request_at(c, first[-1].sent);
	const bool may_be_gone = may_have_stopped(a->o, t->node);
	const bool may_end_now = gn_run_meta_int(a->o->db, "end_is_proposed", 0); /* a hunt asks that */
	/* The target may depend on that node. As that is a guess, the deviation still gets its warning. */
	const int64_t backend_down = a->o->evidence ? end_of_backend_fault(a, first) : -1;
	struct deviation d = { 0 };
	struct span lockout = { 0 };
	bool is_recovering = false;

	for (const struct probe *p = first; p <= last; p++) {
		const bool is_cut_off = is_network_to_blame(f, p->sent, p) || waits_its_turn(a, p);
		const bool is_expected = is_cut_off || p->sent <= backend_down ||
					 was_hit(f, t->node, p->sent, p->ended) ||
					 (may_be_gone && !p->has_reply) || has_changed_role(a, t, p);

		for (; r < c->requests + c->n && r->sent <= p->ended; r++) {
			is_recovering |= gn_has_failed(r);
			d.was_seen |= gn_has_failed(r) && r->target == t->node &&
				      !was_hit(f, t->node, r->sent - c->interval, r->ended);
		}
		is_recovering |= is_expected || is_network_to_blame(f, p[-1].sent, p) ||
				 was_hit(f, t->node, p[-1].sent, p->ended);
		if (!is_recovering)
			extend(&d.unexplained, p);
		if ((p->has_reply || !is_cut_off) && !d.was_seen && is_locked_out(a, t, p))
			extend(&lockout, p);
		else
			lockout.first = NULL;
		d.lockout = lockout.length > d.lockout.length ? lockout : d.lockout;
		d.is_lasting = p > first && p == &t->probes[t->n - 1] && (p->is_final || may_end_now) &&
			       !is_expected;
	}
	if (d.was_seen && gn_has_failed(&c->requests[c->n - 1])) /* that is an ordinary outage */
		d.is_lasting = false;
	return d;
}

/* Return the longest deviation that the check allows. */
static double tolerance_of(const struct gn_observation *o)
{
	const struct gn_check *c = o->check;

	if (c->kind->claim == GN_CLAIM_EVENTUALLY)
		return INFINITY;
	if (c->percentile)
		return (double)o->end * (1 - c->percentile / 1e6);
	return gn_check_limits(c, GN_METRIC_ERROR_RATE) ? c->bound * (double)o->end : c->bound;
}

/* @what is the text of the deviation. */
static void weigh(const struct gn_observation *o, const struct deviation *d, const char *what)
{
	const bool needs_recovery = o->check->kind->claim == GN_CLAIM_EVENTUALLY;
	const double tolerance = tolerance_of(o), excess = (double)d->lockout.length - tolerance;

	if (!o->check->percentile && (excess > 0 || (needs_recovery && d->is_lasting && d->lockout.length))) {
		gn_note(&o->evidence->violation, "no target served a new connection for at least %.3f s: %s",
			gn_in_seconds(d->lockout.length), what);
		o->evidence->margin = fmax(o->evidence->margin, excess);
	}
	if ((double)d->unexplained.length > tolerance || (d->is_lasting && (needs_recovery || !d->was_seen)))
		gn_note(&o->evidence->doubt, "%s; " GN_AUDIT_REMEDY, what);
}

/* Weigh a deviation as evidence or, without o->evidence, record it as a gap. */
static void report(const struct gn_observation *o, const struct target *t, const struct probe *first,
		   const struct probe *last, struct deviation d)
{
	if (!d.unexplained.length && !d.lockout.length && !d.is_lasting)
		return;
	GN_EACH_OPTIONAL_ROW (q, o->db,
			      "SELECT ifnull(name, 'the server'), ifnull(detail, 'slow replies')"
			      " FROM audit LEFT JOIN node ON id = target WHERE audit.rowid = ?",
			      GN_ROW(gn_integer(last->row))) {
		GN_CLEANUP(gn_free_p) char *until = gn_format("%.2f s", gn_in_seconds(last->sent));
		GN_CLEANUP(gn_free_p)
		char *problem =
			gn_format("failed the probes of the client %s%s from %.2f s to %s (%s)", o->c->name,
				  d.is_intermittent ? " now and then" : "", gn_in_seconds(first->sent),
				  d.is_lasting ? "the end" : until, gn_db_string(q, 1));
		GN_CLEANUP(gn_free_p) char *text = gn_format("%s %s", gn_db_string(q, 0), problem);

		if (o->evidence)
			weigh(o, &d, text);
		else
			gn_db_add_gap(o->db,
				      (struct gn_gap){ GN_GAP_FAILED_AUDIT, GN_GAP_UNTIMED,
						       (uint32_t)t->node - 1, gn_db_string(q, 0),
						       .problem = problem },
				      NULL);
	}
}

/* Behind a load balancer, a broken server gets only some of the new connections. Short series therefore add
 * up, unless the client itself fails nearly as often. */
static void examine_target(const struct audit *a, const struct target *t)
{
	enum { SERIES_MIN = 3 };
	const struct gn_past_client *c = a->o->c;
	struct deviation sum = { .is_intermittent = true };
	const struct probe *const end = t->probes + t->n, *latest = NULL;
	size_t series = 0, own = 0;

	for (const struct probe *first = t->probes + 1, *last; first < end; first = last + 1) {
		if ((last = first)->answer >= t->usual)
			continue;
		while (last + 1 < end && last[1].answer < t->usual)
			last++;
		const struct deviation d = describe(a, t, first, last);

		report(a->o, t, first, last, d);
		if (d.unexplained.first && !first->has_timed_out &&
		    gn_last_change(&a->o->faults, first->ended) <= first[-1].sent) {
			extend(&sum.unexplained, latest = last);
			series++;
		}
	}
	if (series < SERIES_MIN)
		return;
	const size_t spacing = (size_t)(latest - sum.unexplained.first) / (series - 1);

	for (size_t i = 0; i < c->n; i++)
		own += gn_has_failed(&c->requests[i]);
	sum.is_lasting = (size_t)(end - latest) <= 2 * spacing;
	if (series * c->n > SERIES_MIN * (own + 1) * t->n)
		report(a->o, t, sum.unexplained.first, latest, sum);
}

static void examine_targets(const struct gn_observation *o)
{
	for (int reads = 0; reads < 2; reads++) {
		GN_CLEANUP(audit_done) struct audit a = { .o = o };

		read_probes(&a, reads);
		for (size_t i = 0; i < a.n; i++)
			admit_latecomer(&a, &a.targets[i]);
		for (size_t i = 0; i < a.n; i++)
			examine_target(&a, &a.targets[i]);
	}
}

/* ---- the checks ---- */

/* The target that has the values may be an old primary, which has yet to discard them. */
static void doubt_replicas(sqlite3 *db, const struct gn_check *c, struct gn_evidence *e)
{
	static const char sql[] =
		"SELECT (SELECT name FROM node WHERE id = target), missing, name FROM read_back JOIN client ON id = client"
		" WHERE " GN_NAMED " ORDER BY missing DESC";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_ROW(gn_text(c->subject)))
		if (sqlite3_column_double(q, 1) > c->bound)
			gn_note(&e->doubt,
				"%s lacks %d acknowledged values of the client %s, so it may have diverged;"
				" raise \"timeout\" in verify if it only lags,"
				" or set \"audit: false\" if the targets are not replicas",
				gn_db_string(q, 0), sqlite3_column_int(q, 1), gn_db_string(q, 2));
}

/* A command can hide its failure, as in a pipeline, or may not use its target at all. */
static void doubt_commands(sqlite3 *db, const struct gn_check *c, struct gn_evidence *e)
{
	static const char sql[] =
		"SELECT name, title FROM client AS c CROSS JOIN request AS r ON client = c.id"
		" JOIN fault_node AS n ON n.node = target JOIN fault AS f ON f.id = n.fault"
		" WHERE kind = 'command' AND " GN_NAMED
		" AND what IN ('kill', 'power-off', 'pause') AND r.t_ns > f.t_ns"
		" AND r.t_ns + latency_ns < ifnull(until_ns, 9e18)"
		" GROUP BY c.id, f.id HAVING min(outcome = 'ok') AND count(*) > 2";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_ROW(gn_text(c->subject)))
		gn_note(&e->doubt,
			"the command of the client %s succeeded although \"%s\" had stopped its target;"
			" add the key \"expect\", or remove \"target\" if the command chooses its server",
			gn_db_string(q, 0), gn_db_string(q, 1));
}

/* Most audits find nothing, and the requests of a large run take long to read. */
static bool has_failed_probe(sqlite3 *db)
{
	return gn_db_number(db, "SELECT 1 FROM audit WHERE outcome != 'ok'", GN_NO_ARGS);
}

int gn_examine_audit(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
		     struct gn_evidence *e, struct gn_err *err)
{
	GN_CLEANUP(gn_observation_done)
	struct gn_observation o = { .topology = t, .db = db, .check = c, .evidence = e };

	if (gn_check_limits(c, GN_METRIC_LOST_WRITES))
		doubt_replicas(db, c, e);
	if (!gn_check_concerns_requests(c))
		return 0;
	if (gn_clients_use(t, GN_EXCHANGE_COMMAND))
		doubt_commands(db, c, e);
	return c->percentile || has_failed_probe(db) ? gn_observe(&o, INT64_MAX, examine_targets, err) : 0;
}

int gn_record_failed_audits(sqlite3 *db, const struct gn_topology *t, struct gn_err *err)
{
	static const struct gn_check of_all_clients;
	GN_CLEANUP(gn_observation_done)
	struct gn_observation o = { .topology = t, .db = db, .check = &of_all_clients };

	return has_failed_probe(db) ? gn_observe(&o, INT64_MAX, examine_targets, err) : 0;
}
