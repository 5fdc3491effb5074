/* SPDX-License-Identifier: MIT */
#include "topo/clients/exchange.h"

#include <ctype.h>
#include <string.h>

#include "config/exchange_keys.h"
#include "topo/planning.h"
#include "topo/variables.h"
#include "util/buffer.h"
#include "util/ip.h"
#include "util/pattern.h"
#include "util/printable.h"

#define UPPER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define WORD	   UPPER_CASE "abcdefghijklmnopqrstuvwxyz0123456789_"
#define TOKEN	   WORD "!#$%&'*+-.^`|~" /* RFC 9110, 5.6.2 */

#define NODE_VARIABLES "NAME IP INDEX"

const char *gn_exchange_kind_name(enum gn_transport_kind kind)
{
	static const char *const names[] = { "", "http", "tcp", "udp", "command" };

	return names[kind];
}

/* ---- templates ---- */

static bool is_variable(const char *dollar, const char *name)
{
	const size_t n = strlen(name);

	return !strncmp(dollar + 1, name, n) && !isalnum((unsigned char)dollar[1 + n]) &&
	       dollar[1 + n] != '_';
}

bool gn_template_uses(const char *text, const char *name)
{
	for (; text && (text = strchr(text, '$')); text++)
		if (is_variable(text, name))
			return true;
	return false;
}

char *gn_template_expand(const char *text, const struct gn_named_text *variables)
{
	struct gn_buffer b = { 0 };
	bool fits = true;

	for (const char *dollar; fits && (dollar = strchr(text, '$'));) {
		const struct gn_named_text *v = variables;

		while (v->name && !is_variable(dollar, v->name))
			v++;
		const char *value = v->name ? v->text : "$";

		fits = gn_buffer_add(&b, text, (size_t)(dollar - text), SIZE_MAX) &&
		       gn_buffer_add(&b, value, strlen(value), SIZE_MAX);
		text = dollar + 1 + (v->name ? strlen(v->name) : 0);
	}
	if (!fits || !gn_buffer_add(&b, text, strlen(text) + 1, SIZE_MAX))
		gn_buffer_done(&b);
	return b.text;
}

static bool any_uses(gn_strv texts, const char *name)
{
	for (; texts && *texts; texts++)
		if (gn_template_uses(*texts, name))
			return true;
	return false;
}

bool gn_exchange_uses(const struct gn_exchange_plan *plan, const char *name)
{
	const char *const texts[] = { plan->send, plan->expect, plan->url, plan->host, plan->end };

	for (size_t i = 0; i < GN_ARRAY_LEN(texts); i++)
		if (gn_template_uses(texts[i], name))
			return true;
	return any_uses(plan->headers, name) || any_uses(plan->command, name);
}

/* ---- addresses ---- */

/* In an address, a word in capitals after "$" can only be meant as a variable. */
static bool check_variables(struct gn_planning *p, const struct gn_field *f, const char *variables)
{
	for (const char *at = f->text; (at = strchr(at, '$')); at++) {
		char name[64];

		snprintf(name, sizeof(name), "%.*s", (int)strspn(at + 1, WORD), at + 1);
		if (at[1] != '{' && (!isupper((unsigned char)*name) || gn_has_word(variables, name) ||
				     gn_has_word(NODE_VARIABLES, name)))
			continue;
		gn_diag_error(p->diag, f->at->loc,
			      "unknown variable \"$%s\" in %s; write $ and, without braces, one of: %s%s%s",
			      *name ? name : "{", f->at->key, variables, *variables ? " " : "",
			      NODE_VARIABLES);
		return false;
	}
	return true;
}

/* Only an Ethernet topology can have name servers, which may know other names than those of the nodes. */
static void check_host(struct gn_planning *p, const struct gn_field *f, const char *host,
		       struct gn_exchange_plan *ret)
{
	const uint32_t node = ret->server = gn_topology_find(&p->t, host);
	struct gn_ip ip;

	if (node != GN_NONE && gn_bridges(p->nodes[node].kind))
		gn_diag_error(p->diag, f->at->loc, "%s has no address; name a host or router", host);
	if (node != GN_NONE || strchr(host, '$') || !strcmp(host, "localhost") || p->nodes_missing ||
	    (!strchr(host, '/') && gn_ip_parse(host, &ip)))
		return;
	if (gn_names_find(&p->names, host))
		gn_diag_error(p->diag, f->at->loc, "%s is a group; name one of its members", host);
	else if (!p->ethernet || host[strspn(host, WORD "-.")])
		gn_diag_error(p->diag, f->at->loc,
			      "unknown host \"%s\" in %s; use the name of a node, an IP address or localhost",
			      host, f->at->key);
}

static bool is_port(const char *text)
{
	uint64_t port;

	return strchr(text, '$') || (gn_parse_u64(text, &port) && port && port <= UINT16_MAX);
}

const char *gn_url_parse(const char *url, char ret[GN_URL_HOST_SIZE])
{
	char authority[256];

	if (strncmp(url, "http://", strlen("http://")) && strncmp(url, "https://", strlen("https://")))
		return "it must begin with http:// or https://";
	if (strchr(url, ' ') || gn_has_control(url))
		return "it contains white space; write %20 for a space";
	url = strchr(url, '/') + 2;
	if (snprintf(authority, sizeof(authority), "%.*s", (int)strcspn(url, "/?#"), url) >= 256)
		return "its host is too long";
	const char *at = strrchr(authority, '@'), *host = at ? at + 1 : authority;
	const bool bracket = *host == '[';
	const size_t n = strcspn(host += bracket, bracket ? "]" : ":");

	if (!n || (bracket && !host[n]))
		return "it has no valid host";
	const char *port = host + n + bracket;

	if (*port && (*port != ':' || !is_port(port + 1)))
		return "its port must be a number from 1 to 65535";
	snprintf(ret, GN_URL_HOST_SIZE, "%.*s", (int)n, host);
	return NULL;
}

char *gn_url_expand(const char *url, const struct gn_named_text *variables)
{
	const char *host = strchr(url, '/') + 2, *at = memrchr(host, '@', strcspn(host, "/?#"));

	host = at ? at + 1 : host;
	for (const struct gn_named_text *v = variables; *host == '$' && v->name; v++) {
		if (!is_variable(host, v->name) || !strchr(v->text, ':'))
			continue;
		GN_CLEANUP(gn_free_p)
		char *bracketed =
			gn_format("%.*s[%s]%s", (int)(host - url), url, v->text, host + 1 + strlen(v->name));

		return bracketed ? gn_template_expand(bracketed, variables) : NULL;
	}
	return gn_template_expand(url, variables);
}

/* ---- kinds ---- */

const char *gn_planning_reply_pattern(struct gn_planning *p, const struct gn_field *written)
{
	static const struct gn_named_text samples[] = { { "VALUE", "x" },     { "TARGET", "x" },
							{ "TARGET_IP", "x" }, { "NAME", "x" },
							{ "IP", "x" },	      { "INDEX", "1" },
							{ NULL, NULL } };
	struct gn_pattern *pattern = NULL;
	struct gn_err err;

	if (!written->at || written->bad)
		return NULL;
	GN_CLEANUP(gn_free_p) char *text = gn_template_expand(written->text, samples);

	if (gn_diag_oom(p->diag, text))
		return NULL;
	if (gn_pattern_new(text, &pattern, &err) < 0) {
		gn_diag_error(p->diag, written->at->loc, "%s is not a valid regular expression: %s",
			      written->at->key, err.text);
		return NULL;
	}
	gn_pattern_free(pattern);
	return written->text;
}

static void plan_url(struct gn_planning *p, const struct gn_field *url, const char *variables,
		     struct gn_exchange_plan *ret)
{
	char host[GN_URL_HOST_SIZE];
	const char *why = gn_url_parse(url->text, host);

	ret->text = ret->url = url->text;
	if (why)
		gn_diag_error(p->diag, url->at->loc, "invalid URL \"%.200s\": %s", url->text, why);
	else if (check_variables(p, url, variables))
		check_host(p, url, host, ret);
}

static bool is_token(const char *text)
{
	return *text && !text[strspn(text, TOKEN)];
}

static int plan_headers(struct gn_planning *p, const struct gn_field *written, struct gn_exchange_plan *ret)
{
	const char **lines = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*lines));
	const struct gn_field *items = written->items;
	const struct gn_named_text *fields;
	uint32_t n;

	gn_planning_texts(p, written, &fields, &n);
	if (!lines || p->diag->no_memory)
		return -ENOMEM;
	for (uint32_t i = 0; i < n; i++) {
		if (!is_token(fields[i].name) || gn_has_control(fields[i].text))
			gn_diag_error(
				p->diag, items[i].at->loc,
				"invalid header field; write a name without spaces and a value of one line");
		lines[i] = gn_arena_format(&p->arena, "%s: %s", fields[i].name, fields[i].text);
		if (!lines[i])
			return -ENOMEM;
	}
	ret->headers = lines;
	return 0;
}

static int plan_statuses(struct gn_planning *p, const struct gn_field *written, struct gn_exchange_plan *ret)
{
	const struct gn_field *items = written->items;
	uint16_t *codes = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*codes));
	uint64_t code = 0;

	if (!written->n)
		gn_diag_error(p->diag, written->at->loc, "status is empty; write a code such as 200");
	for (uint32_t i = 0; codes && i < written->n; i++) {
		if (!gn_parse_u64(items[i].text, &code) || code < 200 || code > 599)
			gn_diag_error(p->diag, items[i].at->loc,
				      "status must be a code from 200 to 599 or a list of codes, not \"%s\"",
				      items[i].text);
		codes[i] = (uint16_t)code;
	}
	ret->statuses = codes;
	return codes ? 0 : -ENOMEM;
}

static int plan_http(struct gn_planning *p, const struct gn_field *written, const char *variables,
		     struct gn_exchange_plan *ret)
{
	const struct gn_raw_http *h = written->items;

	if (h && h->raw.bad)
		return 0;
	plan_url(p, h ? &h->url : written, variables, ret);
	if (!h)
		return 0;
	ret->send = h->body.text;
	ret->method = h->method.text;
	if (ret->method && (!*ret->method || ret->method[strspn(ret->method, UPPER_CASE "-")]))
		gn_diag_error(p->diag, h->method.at->loc, "method must be a word in capitals, such as PUT");
	else if (ret->method && ret->send && !strcmp(ret->method, "HEAD"))
		gn_diag_error(p->diag, h->body.at->key_loc,
			      "a HEAD request has no body; remove the key \"body\"");
	const int r = h->status.at ? plan_statuses(p, &h->status, ret) : 0;

	return r ? r : plan_headers(p, &h->headers, ret);
}

/* The reply to a second command would be taken for that of the connection's next request. */
static void check_resp_request(struct gn_planning *p, const struct gn_field *send)
{
	const char *rest = strchr(send->text, '\n');

	if (!gn_ends_with(send->text, "\n"))
		gn_diag_error(
			p->diag, send->at->loc,
			"a Redis command ends with a line break; write \\r\\n at its end, within double quotes");
	else if (*send->text != '*' && rest[strspn(rest, "\r\n")])
		gn_diag_error(p->diag, send->at->loc,
			      "\"end: " GN_END_RESP "\" reads one reply, but send has several commands; "
			      "set \"end\" to a regular expression that covers all replies");
}

static int plan_socket(struct gn_planning *p, const struct gn_raw_socket *s, const char *variables,
		       struct gn_exchange_plan *ret)
{
	if (s->raw.bad)
		return 0;
	ret->host = s->host.at ? s->host.text : gn_has_word(variables, "TARGET") ? "$TARGET" : "localhost";
	ret->port = (uint16_t)s->port.number;
	ret->send = s->send.at && (*s->send.text || ret->kind == GN_EXCHANGE_UDP) ? s->send.text : NULL;
	ret->resp = s->end.at && !strcmp(s->end.text, GN_END_RESP);
	ret->end = ret->resp ? NULL : gn_planning_reply_pattern(p, &s->end);
	if (ret->resp && ret->send)
		check_resp_request(p, &s->send);
	if (s->host.at && !*ret->host)
		gn_diag_error(p->diag, s->host.at->loc, "host is empty; name a node");
	else if (s->host.at && check_variables(p, &s->host, variables))
		check_host(p, &s->host, ret->host, ret);
	ret->text = gn_arena_format(&p->arena, "%s:%u", ret->host, ret->port);
	return ret->text ? 0 : -ENOMEM;
}

int gn_planning_exchange(struct gn_planning *p, const struct gn_raw_exchange *raw, const char *variables,
			 struct gn_exchange_plan *ret)
{
	static const char *const no_headers[] = { NULL };
	const struct gn_field *const kinds[] = { NULL, &raw->http, &raw->tcp, &raw->udp, &raw->command };

	*ret = (struct gn_exchange_plan){ .expect = gn_planning_reply_pattern(p, &raw->expect),
					  .headers = no_headers,
					  .server = GN_NONE };
	for (enum gn_transport_kind kind = GN_EXCHANGE_HTTP; kind <= GN_EXCHANGE_COMMAND; kind++) {
		if (kinds[kind]->at && ret->kind)
			gn_diag_error(p->diag, kinds[kind]->at->key_loc,
				      "the keys \"%s\" and \"%s\" exclude each other; remove one of them",
				      gn_exchange_kind_name(ret->kind), gn_exchange_kind_name(kind));
		else if (kinds[kind]->at)
			ret->kind = kind;
	}
	if (!ret->kind || kinds[ret->kind]->bad)
		return 0;
	if (ret->kind != GN_EXCHANGE_COMMAND) /* a shell has these in its environment */
		gn_planning_warn_of_braces(p, kinds[ret->kind]->at);
	if (ret->kind == GN_EXCHANGE_HTTP)
		return plan_http(p, &raw->http, variables, ret);
	if (ret->kind != GN_EXCHANGE_COMMAND)
		return plan_socket(p, kinds[ret->kind]->items, variables, ret);
	const int r = gn_planning_command(p, &raw->command, &ret->command);

	if (r || !ret->command)
		return r;
	ret->text = gn_planning_command_text(p, &raw->command);
	return ret->text ? 0 : -ENOMEM;
}
