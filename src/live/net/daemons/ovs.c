/* SPDX-License-Identifier: MIT */
#include "live/net/daemons/ovs.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define OVS_ARGV(...) ((const char *const[]){ __VA_ARGS__, "-vsyslog:off", "-vconsole:err", NULL })

enum { TIMEOUT_S = 60 };

struct gn_ovs {
	int database, control; /* connections to ovsdb-server and ovs-vswitchd */
	int monitor;	       /* second connection to ovsdb-server, for port change notifications */
};

/* ---- JSON-RPC ---- */

struct call {
	int fd;
	const struct gn_cancel_check *waiter;
	gn_time deadline;
	int failed;
};

static bool should_retry(struct call *c)
{
	if (errno != EAGAIN)
		c->failed = -errno;
	else if (gn_now() > c->deadline)
		c->failed = -ETIMEDOUT;
	else if (!gn_keep_waiting(c->waiter))
		c->failed = -EINTR;
	return !c->failed;
}

static void send_text(struct call *c, const char *text)
{
	for (ssize_t n = 0; *text && (n >= 0 || should_retry(c)); text += GN_MAX(n, 0))
		n = send(c->fd, text, strlen(text), MSG_NOSIGNAL);
}

static size_t receive(void *buffer, size_t size, void *context)
{
	struct call *c = context;
	ssize_t n;

	while ((n = read(c->fd, buffer, size)) < 0 && should_retry(c))
		;
	return (size_t)n;
}

/* Report an error of the call itself, or of any operation in its transaction. */
static int check_reply(const json_t *reply, const char *method, struct gn_err *err)
{
	const json_t *results = json_object_get(reply, "result");
	const json_t *failed = json_is_null(json_object_get(reply, "error")) ? NULL : reply;

	for (size_t i = 0; !failed && i < json_array_size(results); i++)
		if (json_object_get(json_array_get(results, i), "error"))
			failed = json_array_get(results, i);
	if (!failed)
		return 0;
	GN_CLEANUP(gn_free_p) char *text = json_dumps(failed, 0);

	return gn_fail(err, -EPROTO, "Open vSwitch rejected the request %s: %s", method, text ? text : "?");
}

/* Take ownership of @params, where NULL means out of memory. The caller owns *@ret; @ret may be NULL. */
static int call(int fd, const char *method, json_t *params, const struct gn_cancel_check *waiter,
		json_t **ret, struct gn_err *err)
{
	struct call c = { .fd = fd, .waiter = waiter, .deadline = gn_now() + TIMEOUT_S * GN_SEC };
	json_auto_t *request = json_pack("{si ss so}", "id", 0, "method", method, "params", params);
	GN_CLEANUP(gn_free_p) char *text = json_dumps(request, JSON_COMPACT);

	send_text(&c, text);
	json_auto_t *reply = c.failed ? NULL : json_load_callback(receive, &c, JSON_DISABLE_EOF_CHECK, NULL);
	int r = c.failed ? c.failed : -EPIPE;

	if (!reply)
		return gn_fail(err, r, "no reply from Open vSwitch to the request %s: %s", method,
			       strerror(-r));
	r = check_reply(reply, method, err);
	if (!r && ret)
		*ret = json_incref(json_object_get(reply, "result"));
	return r;
}

/* The socket file exists shortly before the daemon listens on it. */
static int connect_to(struct gn_daemon *d, const char *name, const struct gn_cancel_check *waiter, int *ret,
		      struct gn_err *err)
{
	int r;

	do {
		r = gn_daemon_await(d, name, waiter, err);
		if (r)
			return r;
		r = gn_daemon_connect(d, name);
	} while (r == -ECONNREFUSED && gn_keep_waiting(waiter));
	if (r < 0)
		return gn_fail(err, r, "Open vSwitch: cannot connect to %s: %s", name, strerror(-r));
	*ret = r;
	return 0;
}

/* ---- the daemons ---- */

static const char *const environment[] = { "OVS_RUNDIR=/run", "OVS_SYSCONFDIR=/run", NULL };

/* Start the server before creating its database, because the server provides the /run that holds the file. */
static int start_database(struct gn_daemons *daemons, int netns, const struct gn_cancel_check *waiter,
			  struct gn_daemon **ret, struct gn_err *err)
{
	struct gn_daemon_options o = {
		.argv = OVS_ARGV("ovsdb-server", "--no-dbs", "--remote=punix:db.sock", "--unixctl=db.ctl"),
		.environment = environment,
		.netns = netns,
	};
	GN_CLEANUP(gn_close_p) int control = -1;
	int r = gn_daemon_start(daemons, &o, ret, err);

	if (r)
		return r;
	o.argv = OVS_ARGV("ovsdb-tool", "create", "conf.db");
	o.beside = *ret;
	r = gn_daemon_run(&o, waiter, NULL, err);
	if (!r)
		r = connect_to(*ret, "db.ctl", waiter, &control, err);
	return r ? r : call(control, "ovsdb-server/add-db", json_pack("[s]", "conf.db"), waiter, NULL, err);
}

/* Each bridge needs a tap device, and only udev makes /dev/net/tun world-writable. */
static uint64_t capabilities_of_switch(void)
{
	struct stat tun;
	const bool public = stat("/dev/net/tun", &tun) == 0 && tun.st_mode & S_IWOTH;

	return GN_CAP(NET_ADMIN) | GN_CAP(NET_RAW) | (public ? 0 : GN_CAP(DAC_OVERRIDE));
}

static int start_switch(struct gn_daemons *daemons, int netns, const struct gn_daemon *database,
			struct gn_daemon **ret, struct gn_err *err)
{
	const struct gn_daemon_options o = {
		.argv = OVS_ARGV("ovs-vswitchd", "--disable-system", "--unixctl=switch.ctl"),
		.environment = environment,
		.netns = netns,
		.capabilities = capabilities_of_switch(),
		.beside = database,
	};

	return gn_daemon_start(daemons, &o, ret, err);
}

int gn_ovs_start(struct gn_daemons *daemons, int netns, json_t *transaction,
		 const struct gn_cancel_check *waiter, struct gn_ovs **ret, struct gn_err *err)
{
	struct gn_ovs *o = *ret = gn_alloc(1, sizeof(*o));
	struct gn_daemon *database = NULL, *vswitch = NULL;

	*o = (struct gn_ovs){ .database = -1, .monitor = -1, .control = -1 };
	int r = start_database(daemons, netns, waiter, &database, err);

	if (!r)
		r = connect_to(database, "db.sock", waiter, &o->database, err);
	if (!r)
		r = connect_to(database, "db.sock", waiter, &o->monitor, err);
	if (!r)
		r = call(o->monitor, "monitor",
			 json_pack("[s n {s{s[s]}}]", GN_OVS_DATABASE, "Port", "columns", "rstp_status"),
			 waiter, NULL, err);
	if (!r)
		r = call(o->database, "transact", json_incref(transaction), waiter, NULL, err);
	if (!r)
		r = start_switch(daemons, netns, database, &vswitch, err);
	return r ? r : connect_to(vswitch, "switch.ctl", waiter, &o->control, err);
}

struct gn_ovs *gn_ovs_free(struct gn_ovs *o)
{
	if (!o)
		return NULL;
	gn_close_p(&o->database);
	gn_close_p(&o->monitor);
	gn_close_p(&o->control);
	free(o);
	return NULL;
}

/* ---- spanning trees ---- */

static json_t *is_not(const char *column, const char *key, const char *value)
{
	return json_pack("[s s [s [[ss]]]]", column, "excludes", "map", key, value);
}

int gn_ovs_unsettled(struct gn_ovs *o, const struct gn_cancel_check *waiter, struct gn_err *err)
{
	if (gn_wait_for(o->control, POLLRDHUP, 0))
		return gn_fail(err, -ECHILD, "ovs-vswitchd exited before its switches were ready");
	json_t *where = json_pack("[oooo]", is_not("other_config", "rstp-enable", "false"),
				  is_not("rstp_status", "rstp_port_state", "Forwarding"),
				  is_not("rstp_status", "rstp_port_role", "Alternate"),
				  is_not("rstp_status", "rstp_port_role", "Backup"));
	json_t *query = json_pack("[s {ss ss so s[s]}]", GN_OVS_DATABASE, "op", "select", "table", "Port",
				  "where", where, "columns", "name");
	json_auto_t *result = NULL;
	const int r = call(o->database, "transact", query, waiter, &result, err);

	return r ? r : (int)json_array_size(json_object_get(json_array_get(result, 0), "rows"));
}

/* Read and drop all pending data. Return: whether there was any. */
static bool discard(int fd)
{
	char buffer[4096];
	bool any = false;

	while (read(fd, buffer, sizeof(buffer)) > 0)
		any = true;
	return any;
}

bool gn_ovs_has_changed(const struct gn_ovs *o)
{
	return discard(o->monitor);
}

int gn_ovs_fd(const struct gn_ovs *o)
{
	return o->monitor;
}

void gn_ovs_flush_fdb(const struct gn_ovs *o)
{
	static const char flush[] = "{\"id\":0,\"method\":\"fdb/flush\",\"params\":[]}";

	discard(o->control); /* replies to earlier requests */
	send(o->control, flush, strlen(flush), MSG_NOSIGNAL);
}
