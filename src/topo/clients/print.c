/* SPDX-License-Identifier: MIT */
#include "config/units.h"
#include "topo/clients/client.h"
#include "util/printable.h"

static void print_text(FILE *f, const char *label, const char *text)
{
	GN_CLEANUP(gn_free_p) char *line = text ? gn_escape(text, "\"") : NULL;

	if (text)
		fprintf(f, " %s \"%s\"", label, line ? line : "?");
}

static void print_duration(FILE *f, const char *label, gn_dur d)
{
	char text[GN_UNIT_TEXT];

	if (d && d != GN_NEVER)
		fprintf(f, " %s %s", label, gn_unit_format(GN_QUANTITY_DURATION, d, text));
}

static void print_nodes(const struct gn_topology *t, const char *label, const uint32_t *nodes, uint32_t n,
			FILE *f)
{
	for (uint32_t i = 0; i < n; i++)
		fprintf(f, "%s%s", i ? "," : label, t->nodes[nodes[i]].name);
}

static void print_exchange(const struct gn_exchange_plan *x, FILE *f)
{
	print_text(f, gn_exchange_kind_name(x->kind), x->text);
	print_text(f, "method", x->method);
	for (gn_strv header = x->headers; *header; header++)
		print_text(f, "header", *header);
	print_text(f, x->kind == GN_EXCHANGE_HTTP ? "body" : "send", x->send);
	for (const uint16_t *status = x->statuses; status && *status; status++)
		fprintf(f, "%s%u", status == x->statuses ? " status " : ",", *status);
	print_text(f, "end", x->resp ? GN_END_RESP : x->end);
	print_text(f, "expect", x->expect);
}

void gn_clients_print(const struct gn_topology *t, FILE *f)
{
	for (uint32_t i = 0; i < t->n_clients; i++) {
		const struct gn_client_plan *c = &t->clients[i];

		fprintf(f, "client %s", c->name);
		print_nodes(t, " in ", c->nodes, c->n_nodes, f);
		print_nodes(t, " to ", c->targets, c->n_targets, f);
		print_duration(f, "every", c->interval);
		print_duration(f, "timeout", c->timeout);
		print_duration(f, "start", c->start);
		print_duration(f, "until", c->until);
		print_duration(f, "stall", c->stall);
		fputs(c->exchange.kind ? ":" : ": api", f);
		print_exchange(&c->exchange, f);
		if (c->verify.exchange.kind) {
			fprintf(f, "\nverify %s %s", c->name,
				c->verify.per_value ? "each value" : "all values");
			print_duration(f, "timeout", c->verify.timeout);
			fputc(':', f);
			print_exchange(&c->verify.exchange, f);
			print_text(f, "found", c->verify.found);
		}
		fputc('\n', f);
	}
}
