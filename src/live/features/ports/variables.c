/* SPDX-License-Identifier: MIT */
#include "live/features/ports/variables.h"

#include <string.h>

#include "util/log.h"

/* A command in a node gets the addresses within the network, so that one suite works in both places. */
static void export_port(const struct gn_test_command *c, const char *node, const struct gn_published_port *p)
{
	GN_CLEANUP(gn_free_p)
	char *host = gn_strdup(c->node ? node : p->address.family ? GN_IP(&p->address) : "127.0.0.1");
	GN_CLEANUP(gn_free_p) char *port = gn_format("%u", c->node ? p->port : p->host_port);
	GN_CLEANUP(gn_free_p) char *address = gn_format(strchr(host, ':') ? "[%s]:%s" : "%s:%s", host, port);
	const char *const parts[][2] = { { "HOST", host }, { "PORT", port }, { "ADDR", address } };

	for (size_t i = 0; i < GN_ARRAY_LEN(parts); i++) {
		GN_CLEANUP(gn_free_p)
		char *name =
			gn_format("GOSSIPNET_%s_%s_%u%s", parts[i][0], node, p->port, p->udp ? "_UDP" : "");

		gn_test_command_export(c, name, parts[i][1]);
	}
}

static bool share_variables(const char *a, const char *b)
{
	while (*a && *b && gn_variable_char(*a) == gn_variable_char(*b))
		a++, b++;
	return !*a && !*b;
}

void gn_ports_export(const struct gn_test_command *c, const struct gn_topology *t,
		     const struct gn_published_ports *ports)
{
	for (uint32_t i = 0; i < ports->n; i++) {
		const struct gn_published_port *p = &ports->all[i];
		const char *name = t->nodes[p->node].name;

		export_port(c, name, p);
		for (const struct gn_published_port *q = ports->all; q < p; q++)
			if (q->port == p->port && q->udp == p->udp && q->node != p->node &&
			    share_variables(name, t->nodes[q->node].name))
				gn_log(GN_LOG_WARNING,
				       "the variables for port %u of %s replace those of %s; rename one of the nodes",
				       p->port, name, t->nodes[q->node].name);
	}
}
