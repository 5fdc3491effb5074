/* SPDX-License-Identifier: MIT */
/* Starting a program in a node, and finding out when it is ready. */
#include <stdio.h>
#include <string.h>

#include "node/program_api.h"
#include "node/surroundings.h"

#define PROBE_EVERY (20 * GN_MSEC) /* is it ready? */

/* In the new process: does not come back. */
static _Noreturn void become(const struct gn_program_keeper *k, gn_words words, const char *event)
{
	const bool is_quiet = words == k->program->ready.command; /* it only answers */
	const int streams[] = { words == k->program->command && k->input ? k->input : -1,
				is_quiet ? -1 : k->ends[0], is_quiet ? -1 : k->ends[1] };

	gn_surroundings_exec(k->t, k->job->node, words, streams, event);
}

pid_t gn_program_keeper_start(struct gn_program_keeper *k, gn_words words, const char *event)
{
	const pid_t pid = fork();

	if (pid == 0)
		become(k, words, event);
	if (pid < 0)
		gn_program_keeper_note(k, "cannot start a process: %s", strerror(errno));
	return GN_MAX(pid, 0);
}

/* ---- ready ---- */

void gn_program_keeper_say_ready(struct gn_program_keeper *k)
{
	if (k->ready_fd >= 0 && write(k->ready_fd, "", 1) != 1)
		gn_program_keeper_note(k, "nobody heard that it is ready");
	gn_close_p(&k->ready_fd);
	k->ready_fd = -1;
	gn_timer_set(&k->loop, &k->probe, GN_NEVER);
	gn_timer_set(&k->loop, &k->timeout, GN_NEVER);
}

/* Does one of the namespace's sockets listen on @port, or, of UDP, is it bound to it? */
static bool has_port(const char *table, unsigned port, const char *state)
{
	FILE *f = fopen(table, "re");
	char line[512], seen[8];
	unsigned here;
	bool found = false;

	while (f && !found && fgets(line, sizeof(line), f))
		found = sscanf(line, "%*d: %*[0-9A-F]:%x %*[0-9A-F]:%*x %7s", &here, seen) == 2 &&
			here == port && !strcmp(seen, state);
	if (f)
		fclose(f);
	return found;
}

bool gn_program_port_is_open(unsigned port)
{
	return has_port("/proc/net/tcp", port, "0A") || has_port("/proc/net/tcp6", port, "0A") ||
	       has_port("/proc/net/udp", port, "07") || has_port("/proc/net/udp6", port, "07");
}

static void on_probe(struct gn_timer *timer)
{
	struct gn_program_keeper *k = timer->context;
	const unsigned port = k->program->ready.port;

	if (gn_program_keeper_waits(k, timer))
		return;
	if (port && gn_program_port_is_open(port)) {
		gn_program_keeper_say_ready(k);
		return;
	}
	if (k->program->ready.command && !k->prober)
		k->prober = gn_program_keeper_start(k, k->program->ready.command, NULL);
	gn_timer_set(&k->loop, timer, gn_now() + PROBE_EVERY);
}

static void on_timeout(struct gn_timer *timer)
{
	struct gn_program_keeper *k = timer->context;
	GN_CLEANUP(gn_free_p)
	char *why = gn_format("it was not ready in time (ready.timeout)%s%s",
			      *k->output.last ? "; it said last: " : "", k->output.last);

	gn_program_keeper_fail(k, why ? why : "it was not ready in time");
	k->over = true;
}

void gn_program_keeper_await_ready(struct gn_program_keeper *k)
{
	const struct gn_program *p = k->program;

	if (k->job->ready_fd < 0)
		return;
	const bool says = p->ready.output || p->speaks; /* by what it writes */

	if (!says && !p->ready.port && !p->ready.command) {
		gn_program_keeper_say_ready(k);
		return;
	}
	k->probe = (struct gn_timer){ .on_time = on_probe, .context = k };
	k->timeout = (struct gn_timer){ .on_time = on_timeout, .context = k };
	gn_timer_set(&k->loop, &k->timeout, gn_now() + p->ready.timeout);
	if (!says)
		gn_timer_set(&k->loop, &k->probe, gn_now());
}
