/* SPDX-License-Identifier: MIT */
/* Fuzz the name server of `networks:`. Any query must yield no answer or a well-formed one that fits the
 * transport. The first byte of the input chooses the transport and the asking node. */
#include <assert.h>
#include <string.h>

#include "topo/load/load.h"
#include "topo/dns.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char topology[] = "networks: {a: {ipv6: true}, b.example: {}}\n"
			       "nodes:\n"
			       "  - {name: web, count: 300, networks: [a, b.example]}\n"
			       "  - {name: db..x., hostname: DB.example, networks: {a: {aliases: pg}}}\n"
			       "  - {name: lone, networks: []}\n"
			       "gossip: {on: web}\n";

static struct gn_dns_zone *zone(void)
{
	static struct gn_dns_zone z;
	struct gn_diag_lines errors = { 0 };
	struct gn_topology *t;

	if (z.t)
		return &z;
	if (gn_topology_load_text(&(struct gn_load_options){ .file = "fuzz.yaml" }, topology,
				  strlen(topology), gn_limits_default(), &t, &errors))
		abort();
	gn_dns_zone_init(&z, t);
	return &z;
}

static size_t get16(const uint8_t *p)
{
	return (size_t)p[0] << 8 | p[1];
}

/* Return the length that the answer must have according to its own counts. */
static size_t walk(const uint8_t *answer)
{
	size_t at = 12;

	if (get16(answer + 4)) {
		while (answer[at])
			at += 1u + answer[at];
		at += 5;
	}
	for (size_t i = 0; i < get16(answer + 6); i++)
		at += 12 + get16(answer + at + 10);
	return at + 11 * get16(answer + 10);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t answer[GN_DNS_MESSAGE_MAX];

	if (!size)
		return 0;
	const bool stream = data[0] & 1;
	const size_t n = gn_dns_answer(zone(), 299u + (data[0] >> 1 & 3), data + 1, size - 1, stream, answer);

	if (!n)
		return 0;
	assert(!memcmp(answer, data + 1, 2) && answer[2] & 0x80 && walk(answer) == n);
	assert(stream || n <= (get16(answer + 10) ? 4096 : 512));
	assert(!gn_dns_answer(zone(), 0, answer, n, stream, answer)); /* an answer is never answered */
	return 0;
}
