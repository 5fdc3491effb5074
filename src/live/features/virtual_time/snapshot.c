/* SPDX-License-Identifier: MIT */
#include "live/features/virtual_time/snapshot.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/stat.h>

#include "live/phases/emulation.h"
#include "live/uml/virtual_kernel.h"
#include "store/directory.h"
#include "topo/new_addresses.h"
#include "util/printable.h"
#include "util/proc.h"
#include "util/save.h"
#include "live/features/virtual_time/stacks.h"
#include "util/observer.h"
#include "live/node/container/container.h"

enum { COMMAND_MAX = 100, ENDPOINT_MAX = 160 };

/* Turn an address of /proc/net/tcp or tcp6, which has 32-bit words, into NODE:PORT or ADDRESS:PORT. */
static const char *endpoint(const struct gn_topology *t, const char *hex, unsigned port, char *out)
{
	struct in6_addr a = { 0 };
	char text[INET6_ADDRSTRLEN];
	uint32_t *words = a.s6_addr32;
	const bool is_short = sscanf(hex, "%8x%8x%8x%8x", words, words + 1, words + 2, words + 3) == 1;
	const bool is_v4 = is_short || IN6_IS_ADDR_V4MAPPED(&a);
	const uint32_t v4 = words[is_short ? 0 : 3];
	const char *name =
		inet_ntop(is_v4 ? AF_INET : AF_INET6, is_v4 ? (const void *)&v4 : &a, text, sizeof(text));

	for (uint32_t v = 0; is_v4 && v4 && v < t->n_nodes; v++)
		if (gn_may_have_address(t, v, ntohl(v4)))
			name = t->nodes[v].name;
	snprintf(out, ENDPOINT_MAX, is_v4 ? "%s:%u" : "[%s]:%u", name, port);
	return out;
}

static bool has_socket(pid_t pid, unsigned long inode)
{
	char path[64];
	struct stat st;

	/* The directory's entries are numbers, like those of processes. */
	GN_EACH_PID (fd, "/proc/%d/fd", pid) {
		snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, fd.pid);
		if (stat(path, &st) == 0 && S_ISSOCK(st.st_mode) && st.st_ino == inode)
			return true;
	}
	return false;
}

static void print_sockets(const struct gn_topology *t, pid_t pid, const char *table, FILE *out)
{
	static const char *const states[] = {
		[TCP_ESTABLISHED] = "established", [TCP_SYN_SENT] = "syn-sent",
		[TCP_SYN_RECV] = "syn-received",   [TCP_FIN_WAIT1] = "fin-wait-1",
		[TCP_FIN_WAIT2] = "fin-wait-2",	   [TCP_TIME_WAIT] = "time-wait",
		[TCP_CLOSE] = "unconnected",	   [TCP_CLOSE_WAIT] = "close-wait",
		[TCP_LAST_ACK] = "last-ack",	   [TCP_LISTEN] = "listening",
		[TCP_CLOSING] = "closing",
	};
	GN_CLEANUP(gn_free_p) char *path = gn_format("/proc/%d/net/%s", pid, table);
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	char line[256], local[33], remote[33], text[ENDPOINT_MAX];
	unsigned local_port, remote_port, state, unsent, unread, retransmissions;
	unsigned long inode;

	while (f && fgets(line, sizeof(line), f)) {
		if (sscanf(line, "%*d: %32[0-9A-F]:%x %32[0-9A-F]:%x %x %x:%x %*x:%*x %x %*u %*u %lu", local,
			   &local_port, remote, &remote_port, &state, &unsent, &unread, &retransmissions,
			   &inode) != 9 ||
		    !state || state >= GN_ARRAY_LEN(states) || !has_socket(pid, inode))
			continue;
		fprintf(out, "    %.3s %s", table, endpoint(t, local, local_port, text));
		if (remote_port)
			fprintf(out, " to %s", endpoint(t, remote, remote_port, text));
		fprintf(out, ": %s", states[state]);
		if (unread)
			fprintf(out, ", %u %s", unread,
				state == TCP_LISTEN ? "not accepted" : "bytes unread");
		if (unsent)
			fprintf(out, ", %u bytes unacknowledged", unsent);
		if (retransmissions)
			fprintf(out, ", %u retransmissions", retransmissions);
		fputc('\n', out);
	}
}

/* Print what the threads of a process are doing, such as "3 in futex(), 1 stopped". */
static void print_threads(pid_t pid, FILE *out)
{
	struct activity {
		char text[64];
		unsigned threads;
	};
	GN_CLEANUP(gn_free_p) struct activity *all = NULL;
	size_t n = 0, cap = 0;

	GN_EACH_PID (thread, "/proc/%d/task", pid) {
		struct activity a = { "running", 1 };
		struct gn_proc_stat st;
		char wait[48];
		size_t i = 0;

		gn_proc_stat(thread.pid, &st);
		gn_proc_read(wait, sizeof(wait), AT_FDCWD, "/proc/%d/wchan", thread.pid);
		if (st.state == 'S' || st.state == 'D')
			snprintf(a.text, sizeof(a.text), "in %s()", gn_system_call_name(wait));
		else if (st.state != 'R' && st.state != 'I')
			strcpy(a.text, st.state == 'Z' ? "exited" : "stopped");
		while (i < n && strcmp(all[i].text, a.text))
			i++;
		if (i < n)
			all[i].threads++;
		else
			*GN_APPEND(all, n, cap) = a;
	}
	for (size_t i = 0; i < n; i++)
		fprintf(out, "%s%u %s", i ? ", " : "    threads: ", all[i].threads, all[i].text);
	fputc('\n', out);
}

/* A process that has executed nothing is one of gossipnet's own, and its name says which. Return: whether the
 * process is a program. */
static bool print_command(pid_t pid, bool is_in_container, FILE *out)
{
	char own[COMMAND_MAX], text[COMMAND_MAX];

	gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/%d/cmdline", pid);
	const bool is_own =
		!*text || !strcmp(text, gn_proc_read(own, sizeof(own), AT_FDCWD, "/proc/self/cmdline"));

	if (is_own) {
		gn_proc_read(own, sizeof(own), AT_FDCWD, "/proc/%d/comm", pid);
		snprintf(text, sizeof(text), "[%.*s]", (int)GN_MIN(strcspn(own, "\n"), (size_t)32), own);
	} else {
		for (size_t i = 1; i + 1 < sizeof(text) && (text[i] || text[i + 1]); i++)
			text[i] = text[i] && text[i] != '\n' ? text[i] : ' ';
	}
	gn_make_printable(text);
	if (is_own)
		fprintf(out, "  %s\n", text);
	else if (is_in_container)
		fprintf(out, "  %s (PID %d, or %d with --outside)\n", text, gn_id_in_node(pid), pid);
	else
		fprintf(out, "  %s (PID %d)\n", text, gn_id_in_node(pid));
	return !is_own;
}

/* Return a living thread of @pid if it is in the network namespace @netns, or 0. The main one may have
 * exited. */
static pid_t thread_in(pid_t pid, ino_t netns)
{
	char path[64];
	struct stat st;

	GN_EACH_PID (thread, "/proc/%d/task", pid) {
		snprintf(path, sizeof(path), "/proc/%d/ns/net", thread.pid);
		if (stat(path, &st) == 0)
			return st.st_ino == netns ? thread.pid : 0;
	}
	return 0;
}

static void print_node(struct emulation *e, uint32_t v, pid_t failing, FILE *out)
{
	static const char *const tables[] = { "tcp", "tcp6", "udp", "udp6" };
	const char *name = e->t->nodes[v].name;
	const bool is_container = gn_container_of(e->t, v);
	struct stat node;
	bool is_first = true;

	if (fstat(gn_emulation_netns(e, name, NULL), &node) < 0)
		return;
	GN_EACH_PID (process, "/proc") {
		const pid_t pid = thread_in(process.pid, node.st_ino);

		if (!pid)
			continue;
		if (is_first)
			fprintf(out, "%s\n", name);
		is_first = false;
		const bool is_program = print_command(pid, is_container, out);

		print_threads(pid, out);
		for (size_t i = 0; i < GN_ARRAY_LEN(tables); i++)
			print_sockets(e->t, pid, tables[i], out);
		if (is_program && !e->o->replay.command)
			gn_stacks_print(pid, is_container, failing, out);
	}
	if (is_first)
		fprintf(out, "%s\n  no process\n", name);
}

static int print_nodes(const void *emulation, FILE *out, struct gn_err *err GN_UNUSED)
{
	struct emulation *e = (struct emulation *)emulation;
	const struct gn_replay_options *o = &e->o->replay;
	const pid_t failing = o->is_before_crash ? (pid_t)gn_observer_ask(GN_OBSERVER_NEXT_THREAD, 0) : 0;

	for (uint32_t v = 0; v < e->t->n_nodes; v++)
		if (o->node != GN_NONE ? v == o->node
				       : e->t->nodes[v].kind == GN_HOST || e->t->nodes[v].program)
			print_node(e, v, failing, out);
	return 0;
}

int gn_snapshot_save(struct emulation *e, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_SNAPSHOT_FILE, e->o->dir);

	return gn_save(path, print_nodes, e, err);
}
