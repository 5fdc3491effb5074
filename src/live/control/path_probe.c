/* SPDX-License-Identifier: MIT */
/* Runs a path probe: starts its two ends (probe_end.c) inside the nodes, and evaluates what they report. */
#include "live/control/path_probe.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/random.h>

#include "live/control/client.h"
#include "util/printable.h"
#include "util/spawn.h"

enum { ARGUMENTS_MAX = 16, NUMBER = 24 };

/* Links may duplicate datagrams, but more copies than this indicate a corrupt report. */
enum { COPIES_MAX = 64 };

/* ---- the two ends ---- */

struct probe {
	const char *run, *from, *to;
	char program[PATH_MAX];
	struct gn_probe_flow flow;
};

/* One end of the probe: the exec client of a command inside a node. */
struct end {
	const char *node;
	pid_t pid; /* 0 if not running */
	int input; /* closing it tells the process to finish */
	FILE *output;
	FILE *errors;
};

/* @arguments: NULL-terminated arguments of probe-node. The caller cleans up, even after a failure. */
static int start_end(const struct probe *p, struct end *e, const char *const arguments[], struct gn_err *err)
{
	const char *command[ARGUMENTS_MAX] = { p->program, "probe-node" };
	int pipes[3];

	for (int n = 2; *arguments; arguments++)
		command[n++] = *arguments;
	e->pid = gn_exec_spawn(p->run, e->node, (char **)command, GN_STDIO_PIPE, pipes, err);
	if (e->pid < 0)
		return e->pid;
	e->input = pipes[STDIN_FILENO];
	e->output = fdopen(pipes[STDOUT_FILENO], "r");
	e->errors = fdopen(pipes[STDERR_FILENO], "r");
	return e->output && e->errors ? 0 : gn_fail(err, -ENOMEM, "out of memory");
}

static void close_end(struct end *e)
{
	if (e->pid > 0) {
		/* The exec client forwards the signal to the command, if that is still running. */
		kill(e->pid, SIGTERM);
		gn_reap(e->pid);
	}
	gn_close_p(&e->input);
	gn_fclose_p(&e->output);
	gn_fclose_p(&e->errors);
}

/* Report the failure of an end with its first line of error output, without the program name. */
static int explain(struct end *e, struct gn_err *err)
{
	static const char own[] = "gossipnet: ";
	char line[sizeof(err->text)] = "";

	gn_close_p(&e->input);
	e->input = -1;
	bool has_line = fgets(line, sizeof(line), e->errors) != NULL;

	gn_reap(e->pid);
	e->pid = 0;
	line[strcspn(line, "\n")] = 0;
	if (!has_line)
		return gn_fail(err, -EIO, "the probe process in node %s exited prematurely", e->node);
	gn_make_printable(line);
	return gn_fail(err, -EIO, "%s", strncmp(line, own, strlen(own)) ? line : line + strlen(own));
}

static int fail_protocol(const struct end *e, struct gn_err *err)
{
	return gn_fail(err, -EBADMSG,
		       "unexpected output from the probe process in node %s; it "
		       "may be another version of gossipnet",
		       e->node);
}

static int read_numbers(struct end *e, uint64_t *numbers, size_t n, struct gn_err *err)
{
	char line[256];

	if (!fgets(line, sizeof(line), e->output))
		return explain(e, err);
	for (char *at = line; n; n--, numbers++) {
		char *end;

		*numbers = strtoull(at, &end, 10);
		if (end == at)
			return fail_protocol(e, err);
		at = end;
	}
	return 0;
}

/* @n_sent: number of datagrams that the other end sent. */
static int read_arrivals(struct end *e, uint64_t n_sent, struct gn_probe_arrivals *a, struct gn_err *err)
{
	uint64_t numbers[2] = { 0 };
	int r = read_numbers(e, numbers, GN_ARRAY_LEN(numbers), err);

	if (r < 0)
		return r;
	if (numbers[0] > n_sent * COPIES_MAX)
		return fail_protocol(e, err);
	a->refused = numbers[1];
	a->list = calloc(numbers[0] + 1, sizeof(*a->list));
	if (!a->list)
		return gn_fail(err, -ENOMEM, "out of memory");
	a->n = fread(a->list, sizeof(*a->list), numbers[0], e->output);
	return a->n == numbers[0] ? 0 : explain(e, err);
}

static int receive_at(const struct probe *p, struct end *e, char address[64], char port[NUMBER],
		      struct gn_err *err)
{
	char id[NUMBER], line[128];
	const char *const arguments[] = { "receive", id, NULL };

	snprintf(id, sizeof(id), "%" PRIu64, p->flow.id);
	int r = start_end(p, e, arguments, err);

	if (r < 0)
		return r;
	if (!fgets(line, sizeof(line), e->output))
		return explain(e, err);
	if (sscanf(line, "%63s %23s", address, port) != 2)
		return fail_protocol(e, err);
	return 0;
}

static int send_from(const struct probe *p, struct end *e, const char *address, const char *port,
		     struct gn_probe_sent *ret, struct gn_err *err)
{
	const uint64_t values[] = { p->flow.id, p->flow.count, p->flow.interval, p->flow.duration,
				    p->flow.size };
	char texts[GN_ARRAY_LEN(values)][NUMBER];
	const char *const arguments[] = { "send",   address,  port,	texts[0], texts[1],
					  texts[2], texts[3], texts[4], NULL };
	uint64_t n[5] = { 0 };

	for (size_t i = 0; i < GN_ARRAY_LEN(values); i++)
		snprintf(texts[i], NUMBER, "%" PRIu64, values[i]);
	int r = start_end(p, e, arguments, err);

	if (r == 0)
		r = read_numbers(e, n, GN_ARRAY_LEN(n), err);
	if (r == 0 && (n[3] > p->flow.count || n[4] > n[3]))
		r = fail_protocol(e, err);
	if (r == 0)
		*ret = (struct gn_probe_sent){ .start = n[0],
					       .first = n[1],
					       .last = n[2],
					       .interval = p->flow.interval,
					       .n = n[3],
					       .n_refused = n[4],
					       .frame_bytes = p->flow.size + GN_PROBE_HEADERS };
	return r;
}

static int measure(const struct probe *p, struct gn_probe_sent *sent, struct gn_probe_arrivals *arrivals,
		   struct gn_err *err)
{
	struct end receiver = { .node = p->to, .input = -1 }, sender = { .node = p->from, .input = -1 };
	char address[64], port[NUMBER];
	int r = receive_at(p, &receiver, address, port, err);

	if (r == 0)
		r = send_from(p, &sender, address, port, sent, err);
	if (r == 0) {
		gn_close_p(&receiver.input);
		receiver.input = -1;
		r = read_arrivals(&receiver, sent->n, arrivals, err);
	}
	close_end(&sender);
	close_end(&receiver);
	return r;
}

/* ---- the measurement ---- */

int gn_probe_path(const char *run, const char *from, const char *to, const struct gn_probe_flow *flow,
		  struct gn_probe_report *ret, struct gn_err *err)
{
	struct probe p = { .run = run, .from = from, .to = to, .flow = *flow };
	struct gn_probe_arrivals arrivals = { 0 };
	struct gn_probe_sent sent;
	struct gn_running_found found;
	int r = gn_running_find(run, &found, err);

	if (r < 0)
		return r;
	if (found.distributed)
		strcpy(p.program, GN_PROBE_BUILT_IN);
	else if (readlink("/proc/self/exe", p.program, sizeof(p.program) - 1) < 0)
		return gn_fail(err, -errno, "cannot read /proc/self/exe: %m");
	if (getrandom(&p.flow.id, sizeof(p.flow.id), 0) != sizeof(p.flow.id))
		return gn_fail(err, -errno, "cannot get random numbers for the probe: %m");
	r = measure(&p, &sent, &arrivals, err);
	if (r == 0) {
		*ret = (struct gn_probe_report){ .from = from,
						 .to = to,
						 .size = flow->size,
						 .interval = flow->interval,
						 .refused = arrivals.refused,
						 .unsent = sent.n_refused };
		r = gn_path_measure(&sent, arrivals.list, arrivals.n, &ret->path, err);
	}
	free(arrivals.list);
	return r;
}
