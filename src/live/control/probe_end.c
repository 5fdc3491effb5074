/* SPDX-License-Identifier: MIT */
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
#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>

#include "config/units.h"
#include "live/control/path_probe.h"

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
