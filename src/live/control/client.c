/* SPDX-License-Identifier: MIT */
/* Lists the running networks and connects to their control sockets. */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "live/control/client.h"
#include "live/control/privileged_helper.h"
#include "util/printable.h"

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
	const bool ours = peer.uid == geteuid() || (via_helper && peer.uid == 0);

	if (!ours && geteuid() != 0 && !via_helper)
		return gn_fail(err, -EPERM, "the network with the control socket @%s belongs to %s", name,
			       peer.uid == 0 ? "root; use sudo"
					     : "another user; run this command as that user");
	int r = gn_channel_new(gn_steal_fd(&fd), QUEUE_MAX, ret, err);

	if (r == 0)
		*ret_server = (struct gn_running_server){ peer.pid, !ours };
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
	if (r->name && r->dir && r->phase)
		return 0;
	free_strings(r);
	return -ENOMEM;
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
static int inquire(struct gn_running *r, gn_dur *untrusted_timeout)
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
	result = r->untrusted ? query_untrusted(c, untrusted_timeout, r) : query(c, INFO_TIMEOUT, r);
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

		if (!parse_listener(line, &r))
			continue;
		if (gn_grow(&runs, n, &cap, sizeof(*runs)) < 0) {
			gn_running_free(runs, n);
			return gn_fail(err, -ENOMEM, "out of memory");
		}
		if (inquire(&r, &untrusted_timeout) == 0)
			runs[n++] = r;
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
