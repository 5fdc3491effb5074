/* SPDX-License-Identifier: MIT */
/* Reaches running networks through their control sockets: connects to a socket, checks its owner and queries
 * it, in order to list all networks or to find one by its name or path. */
#include "live/control/client.h"

#include <string.h>
#include <sys/socket.h>

#include "live/control/privileged_helper.h"
#include "store/directory.h"
#include "store/reader.h"
#include "util/printable.h"

/* ---- connecting and listing ---- */

enum { QUEUE_MAX = 2 * GN_EXEC_WINDOW + GN_MESSAGE_MAX };

#define INFO_TIMEOUT GN_SEC

int gn_running_connect(const char *name, struct gn_channel **ret, struct gn_running_server *ret_server,
		       struct gn_err *err)
{
	const bool via_helper = gn_privileged_helper_running();
	GN_CLEANUP(gn_close_p) int fd = gn_privileged_helper_connect(name);
	struct ucred peer;
	socklen_t size = sizeof(peer);

	if (fd < 0)
		return gn_fail(err, fd, "cannot connect to the control socket @%s: %s", name, strerror(-fd));
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0)
		return gn_fail(err, -errno, "cannot identify the owner of the control socket @%s: %m", name);
	/* A server of another user would reject this client, and cannot be trusted either. */
	const char *own = getenv(GN_CONTROL_VARIABLE);
	const bool is_under_sudo = own && !strcmp(own, name) && !peer.uid && geteuid();
	const bool ours = peer.uid == geteuid() || is_under_sudo || (via_helper && peer.uid == 0);

	if (!ours && geteuid() != 0 && !via_helper)
		return gn_fail(err, -EPERM, "the network with the control socket @%s belongs to %s", name,
			       peer.uid == 0 ? "root; use sudo"
					     : "another user; run this command as that user");
	int r = gn_channel_new(gn_steal_fd(&fd), QUEUE_MAX, ret, err);

	if (r == 0)
		*ret_server = (struct gn_running_server){ peer.pid, !ours, is_under_sudo };
	return r;
}

static int parse_info(const struct gn_channel_message *m, struct gn_running *r)
{
	struct gn_unpack u = gn_message_payload(m);

	r->name = gn_unpack_string(&u);
	r->dir = gn_unpack_string(&u);
	r->phase = gn_unpack_string(&u);
	r->guest = gn_unpack_u32(&u);
	r->nodes = gn_unpack_u32(&u);
	r->elapsed = gn_unpack_u64(&u);
	r->ports = u.left ? gn_unpack_string(&u) : NULL; /* older versions do not send it */
	r->machines = u.left ? gn_unpack_u32(&u) : 0;
	return u.bad || m->type != GN_MESSAGE_INFO ? -EBADMSG : 0;
}

static void free_strings(struct gn_running *r)
{
	free(r->name);
	free(r->dir);
	free(r->phase);
	free(r->ports);
	r->name = r->dir = r->phase = r->ports = NULL;
}

/* Fill in placeholders for a network that gives no information. */
static int describe(struct gn_running *r, const char *phase)
{
	r->name = gn_strdup("?");
	r->dir = gn_strdup("?");
	r->phase = gn_strdup(phase);
	return 0;
}

static int query(struct gn_channel *c, gn_dur timeout, struct gn_running *r)
{
	struct gn_channel_message m;
	int result = gn_channel_send(c, GN_MESSAGE_INFO, NULL, 0, NULL);

	if (result == 0)
		result = gn_channel_wait(c, timeout, &m, NULL);
	if (result > 0)
		result = parse_info(&m, r);
	if (result < 0)
		free_strings(r);
	return result;
}

/* All servers of other users share one timeout, so that many unresponsive sockets cannot stall root. */
static int query_untrusted(struct gn_channel *c, gn_dur *timeout, struct gn_running *r)
{
	gn_time begin = gn_now();
	int result = query(c, *timeout, r);
	gn_dur taken = gn_now() - begin;

	*timeout -= GN_MIN(*timeout, taken);
	if (result == 0) {
		gn_make_printable(r->name);
		gn_make_printable(r->dir);
		gn_make_printable(r->phase);
	}
	return result;
}

/* Fill in the remaining fields of @r. Return: 0, or a negative errno if the socket is gone or is not
 * gossipnet's. */
static int inquire(struct gn_running *r, gn_dur timeout, gn_dur *untrusted_timeout)
{
	struct gn_running_server server;
	struct gn_channel *c;
	int result = gn_running_connect(r->socket, &c, &server, NULL);

	if (result == -EPERM)
		return describe(r, "foreign");
	if (result == -EAGAIN)
		return describe(r, "busy");
	if (result < 0)
		return result;
	r->untrusted = server.untrusted;
	result = r->untrusted ? query_untrusted(c, untrusted_timeout, r) : query(c, timeout, r);
	gn_channel_free(c);
	return result == -ETIMEDOUT ? describe(r, "busy") : result;
}

static int by_age(const void *a, const void *b)
{
	const struct gn_running *x = a, *y = b;

	return (x->elapsed < y->elapsed) - (x->elapsed > y->elapsed);
}

/* Return whether a line of /proc/net/unix describes a listening socket with the name of a control socket. */
static bool parse_listener(const char *line, struct gn_running *ret)
{
	unsigned flags;
	int pid, name = 0, suffix = 0, end = 0;

	if (sscanf(line, "%*s %*s %*s %x %*s %*s %*s @%ngossipnet-%d-%n%*8[0-9a-f]%n", &flags, &name, &pid,
		   &suffix, &end) < 2)
		return false;
	/* Accepted connections have the listener's name too; 0x10000 is __SO_ACCEPTCON. */
	if (!(flags & 0x10000) || end - suffix != 8 || line[end] != '\n' || pid <= 0)
		return false;
	*ret = (struct gn_running){ .pid = pid };
	return (size_t)snprintf(ret->socket, sizeof(ret->socket), "%.*s", end - name, line + name) <
	       sizeof(ret->socket);
}

int gn_running_list(struct gn_running **ret, size_t *ret_n, struct gn_err *err)
{
	struct gn_running *runs = NULL;
	gn_dur untrusted_timeout = INFO_TIMEOUT;
	size_t n = 0, cap = 0;
	char line[512];
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen("/proc/net/unix", "re");

	if (!f)
		return gn_fail(err, -errno, "cannot open /proc/net/unix: %m");
	while (fgets(line, sizeof(line), f)) {
		struct gn_running r;

		if (parse_listener(line, &r) && inquire(&r, INFO_TIMEOUT, &untrusted_timeout) == 0)
			*GN_APPEND(runs, n, cap) = r;
	}
	if (n)
		qsort(runs, n, sizeof(*runs), by_age);
	*ret = runs;
	*ret_n = n;
	return 0;
}

void gn_running_free(struct gn_running *runs, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free_strings(&runs[i]);
	free(runs);
}

/* ---- finding a run by its name or path ---- */

struct names {
	const struct gn_running *runs;
	size_t n;
};

static const char *run_name(const void *context, size_t i)
{
	const struct names *names = context;

	return i < names->n ? names->runs[i].name : NULL;
}

/* Return the canonical result directory if @run is the path of a directory or of its run.db, or NULL. */
static char *directory_of(const char *run)
{
	static const char file[] = "/run.db";
	char *path = realpath(run, NULL);
	size_t len = path ? strlen(path) : 0, tail = strlen(file);

	if (len > tail && strcmp(path + len - tail, file) == 0)
		path[len - tail] = 0;
	return path;
}

/* A finished run has a verdict. */
static bool has_ended(const char *dir)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char verdict[16];

	return gn_run_open(path, &db, NULL) == 0 && gn_run_meta(db, "verdict", verdict, sizeof(verdict));
}

static int no_such_run(const char *run, const struct names *names, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	const bool is_result = gn_result_dir_find(run, &dir, NULL) == 0;
	const char *near;

	for (size_t i = 0; geteuid() != 0 && i < names->n; i++)
		if (!strcmp(names->runs[i].phase, "foreign") && !(is_result && has_ended(dir)))
			return gn_fail(err, is_result ? -ESRCH : -ENOENT,
				       "you have no running network called \"%s\", but another user has a "
				       "running network; use sudo if that user is root",
				       run);
	if (is_result)
		return gn_fail(err, -ESRCH,
			       "network %s is not running; start it with gossipnet run "
			       "%s/topology.yaml, or list the running networks with gossipnet ls",
			       run, dir);
	near = gn_nearest(run, run_name, names);
	return gn_fail(err, -ENOENT, "no network called \"%s\" is running%s%s%s; see gossipnet ls", run,
		       near ? " (did you mean " : "", near ? near : "", near ? "?)" : "");
}

/* Match by result directory first, then choose the newest run with that name. */
static const struct gn_running *choose(const struct names *names, const char *run, const char *dir,
				       bool untrusted)
{
	const struct gn_running *runs = names->runs;

	for (size_t i = 0; dir && i < names->n; i++)
		if (runs[i].untrusted == untrusted && strcmp(runs[i].dir, dir) == 0)
			return &runs[i];
	for (size_t i = names->n; i-- > 0;)
		if (runs[i].untrusted == untrusted && strcmp(runs[i].name, run) == 0)
			return &runs[i];
	return NULL;
}

/* List only the run of this test command, if @run names it, so that other runs cannot delay the test. */
static bool list_own_run(const char *run, struct gn_running **ret, size_t *ret_n)
{
	const char *dir = getenv(GN_RUN_VARIABLE), *socket = getenv(GN_CONTROL_VARIABLE);
	struct gn_running own = { 0 };

	if (!dir || !socket || strcmp(run, dir))
		return false;
	snprintf(own.socket, sizeof(own.socket), "%s", socket);
	if (inquire(&own, GN_CONTROL_REPLY_TIMEOUT, &(gn_dur){ INFO_TIMEOUT }) < 0 || strcmp(own.dir, dir)) {
		free_strings(&own);
		return false;
	}
	*ret = gn_memdup(&own, sizeof(own));
	*ret_n = 1;
	return true;
}

/* Networks of other users come last, because they can claim any name. */
int gn_running_find(const char *run, struct gn_running_found *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = directory_of(run);
	struct gn_running *runs;
	size_t n;
	int r = list_own_run(run, &runs, &n) ? 0 : gn_running_list(&runs, &n, err);

	if (r < 0)
		return r;
	const struct names names = { runs, n };

	const struct gn_running *found = choose(&names, run, dir, false) ?: choose(&names, run, dir, true);

	if (found) {
		ret->guest = found->guest;
		ret->distributed = found->machines;
		ret->untrusted = found->untrusted;
		memcpy(ret->socket, found->socket, sizeof(ret->socket));
		snprintf(ret->dir, sizeof(ret->dir), "%s", found->dir);
	} else {
		r = no_such_run(run, &names, err);
	}
	gn_running_free(runs, n);
	return r;
}
