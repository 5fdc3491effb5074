/* SPDX-License-Identifier: MIT */
/*
 * Runs a path probe and prints its result. Both ends of a probe are gossipnet processes started inside the
 * nodes. Their protocol is described below.
 */
#include "live/control/path_probe.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "config/units.h"
#include "live/control/client.h"
#include "report/format.h"
#include "util/printable.h"
#include "util/spawn.h"

/*
 * One end of a path probe. The client starts it inside a node, and communicates with it over its
 * standard streams:
 *
 *	probe-node receive ID
 *		writes "ADDRESS PORT\n" when it is ready; shortly after the end of its input, it
 *		writes "N REFUSED\n" followed by N struct gn_probe_arrival
 *	probe-node send ADDRESS PORT ID COUNT INTERVAL DURATION SIZE
 *		sends the flow, then writes "START FIRST LAST N UNSENT\n"
 */

static int receive(uint64_t id, const struct gn_machine_clock *clock, struct gn_probe_arrivals *a,
		   struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	struct sockaddr_in bound;
	struct in_addr local;
	char text[INET_ADDRSTRLEN];
	int r = gn_probe_own_address(&local, err);

	if (r == 0)
		r = gn_probe_open(&local, &bound, &fd, err);
	if (r < 0)
		return r;
	printf("%s %u\n", inet_ntop(AF_INET, &bound.sin_addr, text, sizeof(text)), ntohs(bound.sin_port));
	fflush(stdout);
	r = gn_probe_receive(fd, STDIN_FILENO, id, clock, a, err);
	if (r < 0)
		return r;
	printf("%zu %" PRIu64 "\n", a->n, a->refused);
	fwrite(a->list, sizeof(*a->list), a->n, stdout);
	return 0;
}

static int send_flow(const char *address, const uint64_t numbers[6], const struct gn_machine_clock *clock,
		     struct gn_err *err)
{
	const struct gn_probe_flow flow = {
		.id = numbers[1],
		.count = numbers[2],
		.interval = numbers[3],
		.duration = numbers[4],
		.size = (uint32_t)GN_MIN(numbers[5], (uint64_t)GN_PROBE_SIZE_MAX),
	};
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons((uint16_t)numbers[0]) };
	struct gn_probe_sent sent;
	struct in_addr local;
	int r = gn_probe_own_address(&local, err);

	if (r == 0 && inet_pton(AF_INET, address, &to.sin_addr) != 1)
		r = gn_fail(err, -EINVAL, "expected an IPv4 address, found %s", address);
	if (r == 0)
		r = gn_probe_send(&to, &flow, clock, &sent, err);
	if (r == 0)
		printf("%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", sent.start,
		       sent.first, sent.last, sent.n, sent.n_refused);
	return r;
}

int gn_probe_end(int n, char **args, const struct gn_machine_clock *clock, struct gn_err *err)
{
	struct gn_probe_arrivals arrivals = { 0 };
	uint64_t numbers[6] = { 0 };
	const bool sends = n > 0 && !strcmp(args[0], "send");
	const int first = sends ? 2 : 1;

	if (n - first != (sends ? 6 : 1))
		return gn_fail(err, -EINVAL,
			       "probe-node: wrong number of arguments (%d); this "
			       "command is internal to gossipnet probe",
			       n);
	for (int i = first; i < n; i++)
		if (!gn_parse_u64(args[i], &numbers[i - first]))
			return gn_fail(err, -EINVAL, "probe-node: expected a number, found %s", args[i]);
	if (sends)
		return send_flow(args[1], numbers, clock, err);
	int r = receive(numbers[0], clock, &arrivals, err);

	free(arrivals.list);
	return r;
}

/* Prints the result of `gossipnet probe` as text or JSON. */

static const char *percent(char out[GN_NUMBER_MAX], double part)
{
	snprintf(out, GN_NUMBER_MAX, "%.3g %%", 100 * part);
	return out;
}

static void print_delay(FILE *f, const struct gn_path_delays *d)
{
	const struct {
		const char *name;
		gn_dur value;
	} quantiles[] = { { "min", d->min },
			  { "median", d->median },
			  { "p90", d->p90 },
			  { "p99", d->p99 },
			  { "max", d->max } };

	fprintf(f, "one-way delay  ms");
	for (size_t i = 0; i < GN_ARRAY_LEN(quantiles); i++)
		fprintf(f, "  %s %.3f", quantiles[i].name, (double)quantiles[i].value / 1e6);
	fprintf(f, "\n               ms  mean %.3f +- %.3f  standard deviation %.3f\n", d->mean / 1e6,
		1.96 * d->mean_error / 1e6, d->deviation / 1e6);
}

static void print_loss(FILE *f, const struct gn_path *p)
{
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX], c[GN_NUMBER_MAX];

	fprintf(f, "lost           %" PRIu64 " of %" PRIu64 ", %s (95 %%: %s to %s)\n", p->sent - p->received,
		p->sent, percent(a, p->loss), percent(b, p->loss_low), percent(c, p->loss_high));
	if (p->bursts)
		fprintf(f, "lost in a row  %.3g on average, at most %" PRIu64 "\n", p->burst_mean,
			p->burst_longest);
}

void gn_probe_print(FILE *f, const struct gn_probe_report *r)
{
	const struct gn_path *p = &r->path;
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX];

	fprintf(f, "%s to %s: %" PRIu64 " datagrams of %u bytes, ", r->from, r->to, p->sent, r->size);
	if (r->interval)
		fprintf(f, "one every %s\n", gn_duration_short(a, (int64_t)r->interval));
	else
		fprintf(f, "as fast as possible\n");
	if (p->received)
		print_delay(f, &p->delay);
	print_loss(f, p);
	if (p->received) {
		fprintf(f, "reordered      %" PRIu64 " of %" PRIu64 ", %s\n", p->reordered, p->received,
			percent(a, p->reordering));
		fprintf(f, "duplicates     %" PRIu64 " of %" PRIu64 ", %s\n", p->duplicates, p->received,
			percent(a, p->duplication));
	}
	fprintf(f, "rate           %s sent, %s received, in whole Ethernet frames\n",
		gn_bit_rate(a, p->sent_bps), gn_bit_rate(b, p->received_bps));
	if (r->interval && p->received)
		fprintf(f, "the sender     sent 99 %% of the datagrams at most %s late, all at most %s\n",
			gn_duration_short(a, (int64_t)p->late_p99),
			gn_duration_short(b, (int64_t)p->late_max));
}

static void print_burst_lengths(FILE *f, const struct gn_path *p)
{
	const char *separator = "";

	fprintf(f, "\"lengths\": {");
	for (int k = 1; k <= GN_LOSS_BURST_MAX; k++) {
		if (!p->burst_lengths[k])
			continue;
		fprintf(f, "%s\"%d\": %" PRIu64, separator, k, p->burst_lengths[k]);
		separator = ", ";
	}
	fprintf(f, "}");
}

static void print_json_delay(FILE *f, const struct gn_path_delays *d)
{
	if (!d) {
		fprintf(f, "  \"delay_ns\": null,\n");
		return;
	}
	fprintf(f, "  \"delay_ns\": {\"min\": %" PRIu64 ", \"median\": %" PRIu64 ", \"p90\": %" PRIu64,
		d->min, d->median, d->p90);
	fprintf(f, ", \"p99\": %" PRIu64 ", \"max\": %" PRIu64 ",\n", d->p99, d->max);
	fprintf(f,
		"    \"median_interval\": [%" PRIu64 ", %" PRIu64 "], \"p99_interval\": [%" PRIu64
		", %" PRIu64 "],\n",
		d->median_interval.low, d->median_interval.high, d->p99_interval.low, d->p99_interval.high);
	fprintf(f, "    \"mean\": %.1f, \"mean_error\": %.1f, \"deviation\": %.1f},\n", d->mean,
		d->mean_error, d->deviation);
}

/* Node names need no escaping: they contain only letters, digits, '.', '_' and '-'. */
void gn_probe_print_json(FILE *f, const struct gn_probe_report *r)
{
	const struct gn_path *p = &r->path;

	fprintf(f, "{\n  \"from\": \"%s\", \"to\": \"%s\", \"size\": %u, \"interval_ns\": %" PRIu64 ",\n",
		r->from, r->to, r->size, r->interval);
	fprintf(f, "  \"sent\": %" PRIu64 ", \"unsent\": %" PRIu64 ", \"received\": %" PRIu64, p->sent,
		r->unsent, p->received);
	fprintf(f, ", \"refused\": %" PRIu64 ",\n", r->refused);
	print_json_delay(f, p->received ? &p->delay : NULL);
	fprintf(f, "  \"loss\": %.9g, \"loss_error\": %.9g, \"loss_interval\": [%.9g, %.9g],\n", p->loss,
		p->loss_error, p->loss_low, p->loss_high);
	fprintf(f,
		"  \"bursts\": {\"n\": %" PRIu64
		", \"mean\": %.9g, \"mean_error\": %.9g, \"longest\": %" PRIu64 ", ",
		p->bursts, p->burst_mean, p->burst_error, p->burst_longest);
	print_burst_lengths(f, p);
	fprintf(f, "},\n  \"reordered\": %" PRIu64 ", \"reordering\": %.9g,\n", p->reordered, p->reordering);
	fprintf(f, "  \"duplicates\": %" PRIu64 ", \"duplication\": %.9g,\n", p->duplicates, p->duplication);
	fprintf(f, "  \"sent_bps\": %.9g, \"received_bps\": %.9g,\n", p->sent_bps, p->received_bps);
	fprintf(f, "  \"late_ns\": {\"p99\": %" PRIu64 ", \"max\": %" PRIu64 "}\n}\n", p->late_p99,
		p->late_max);
}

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

/* Parse the next output line of an end as @n numbers. */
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

static int report(const struct probe *p, const struct gn_probe_sent *sent,
		  const struct gn_probe_arrivals *arrivals, struct gn_probe_report *ret, struct gn_err *err)
{
	struct gn_path path;
	int r = gn_path_measure(sent, arrivals->list, arrivals->n, &path, err);

	if (r == 0)
		*ret = (struct gn_probe_report){ .from = p->from,
						 .to = p->to,
						 .size = p->flow.size,
						 .interval = p->flow.interval,
						 .refused = arrivals->refused,
						 .unsent = sent->n_refused,
						 .path = path };
	return r;
}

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
	if (r == 0)
		r = report(&p, &sent, &arrivals, ret, err);
	free(arrivals.list);
	return r;
}
