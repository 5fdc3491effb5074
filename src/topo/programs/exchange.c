/* SPDX-License-Identifier: MIT */
/* Plans an exchange of a client or a state: the key that selects its kind, such as `http`, and `expect`. */
#include <ctype.h>
#include <string.h>

#include "topo/programs/programs.h"
#include "util/ip.h"
#include "util/printable.h"

#define UPPER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define WORD	   UPPER_CASE "abcdefghijklmnopqrstuvwxyz0123456789_"
#define TOKEN	   WORD "!#$%&'*+-.^`|~" /* RFC 9110, 5.6.2 */

#define NODE_VARIABLES "NAME IP INDEX"

/* ---- addresses ---- */

/* In an address or among bytes, a word in capitals after "$" can only be meant as a variable. */
static bool check_variables(struct gn_planning *p, const struct gn_field *f, const char *variables)
{
	for (const char *at = f->text; (at = strchr(at, '$')); at++) {
		char name[64];

		snprintf(name, sizeof(name), "%.*s", (int)strspn(at + 1, WORD), at + 1);
		if (at[1] != '{' && (!isupper((unsigned char)*name) || gn_has_word(variables, name) ||
				     gn_has_word(NODE_VARIABLES, name)))
			continue;
		gn_value_error(p, f->at,
			       "unknown variable \"$%s\" in %s; write $ and, without braces, one of: %s%s%s",
			       *name ? name : "{", f->at->key, variables, *variables ? " " : "",
			       NODE_VARIABLES);
		return false;
	}
	return true;
}

/* Variables in names are expanded later, so they match anything here. */
static bool may_expand_to(const char *name, const char *host)
{
	return name &&
	       (strchr(name, '$') ? !strncasecmp(name, host, strcspn(name, "$")) : !strcasecmp(name, host));
}

/* Return whether the keys `aliases`, `hostname`, `domainname` or `hosts` of any node define @host. */
static bool is_further_name(const struct gn_planning *p, const char *host)
{
	const struct gn_raw_node *n = p->raw->nodes.items;
	const char *dot = strchr(host, '.');
	bool found = false;

	for (uint32_t i = 0; !found && i < p->raw->nodes.n; i++, n++) {
		const struct gn_field *aliases = n->aliases.items;

		found = may_expand_to(n->hostname.text, host) ||
			(dot && may_expand_to(n->domainname.text, dot + 1));
		for (uint32_t k = 0; k < n->aliases.n; k++)
			found |= may_expand_to(aliases[k].text, host);
		for (const struct gn_yaml *y = n->hosts.at ? n->hosts.at->first : NULL; y; y = y->next)
			found |= may_expand_to(y->key, host);
	}
	return found;
}

/* Only an Ethernet topology can have name servers, which may know other names than those of the nodes. A
 * client, which has $TARGET among its @variables, may address a whole group; a state belongs to one node. */
static void check_host(struct gn_planning *p, const struct gn_field *f, const char *host,
		       const char *variables, uint32_t *ret_node)
{
	const uint32_t node = *ret_node = gn_topology_find(&p->t, host);
	struct gn_ip ip;

	if (node != GN_NONE && gn_bridges(p->nodes[node].kind))
		gn_value_error(p, f->at, "%s has no address; name a host or router", host);
	if (node != GN_NONE || strchr(host, '$') || !strcmp(host, "localhost") || p->nodes_missing ||
	    (!strchr(host, '/') && gn_ip_parse(host, &ip)))
		return;
	const struct gn_name *group = gn_names_find(&p->names, host);

	if (group && !group->only && gn_has_word(variables, "TARGET") && group->count &&
	    !gn_bridges(p->nodes[group->first].kind))
		return;
	if (group)
		gn_value_error(p, f->at, "%s is a group; name one of its members", host);
	else if ((!p->ethernet && !is_further_name(p, host)) || host[strspn(host, WORD "-.")])
		gn_value_error(
			p, f->at,
			"unknown host \"%s\" in %s; use the name or an alias of a node, an IP address or localhost",
			host, f->at->key);
}

const char *gn_planning_host(struct gn_planning *p, const struct gn_field *written, const char *variables,
			     uint32_t *ret_node)
{
	*ret_node = GN_NONE;
	if (!written->at || written->bad)
		return gn_has_word(variables, "TARGET") ? "$TARGET" : "localhost";
	if (!*written->text)
		gn_value_error(p, written->at, "host is empty; name a node");
	else if (check_variables(p, written, variables))
		check_host(p, written, written->text, variables, ret_node);
	return written->text;
}

/* ---- kinds ---- */

const char *gn_planning_reply_pattern(struct gn_planning *p, const struct gn_field *written)
{
	static const struct gn_named_text samples[] = {
		{ "KEY", "x" },	 { "OLD", "x" }, { "VALUE", "x" }, { "TARGET", "x" },  { "TARGET_IP", "x" },
		{ "NAME", "x" }, { "IP", "x" },	 { "INDEX", "1" }, { "PADDING", "x" }, { NULL, NULL }
	};

	if (!written->at || written->bad)
		return NULL;
	GN_CLEANUP(gn_free_p) char *text = gn_template_expand(written->text, samples);

	return gn_planning_pattern(p, text, written->at->key, written->at->loc) < 0 ? NULL : written->text;
}

static void plan_payload(struct gn_planning *p, const struct gn_field *written, const char *variables,
			 struct gn_exchange_plan *ret)
{
	ret->send = written->text;
	ret->sends_bytes = written->items;
	if (ret->sends_bytes)
		check_variables(p, written, variables);
}

static void plan_url(struct gn_planning *p, const struct gn_field *url, const char *variables,
		     struct gn_exchange_plan *ret)
{
	char host[GN_URL_HOST_SIZE];
	const char *why = gn_url_parse(url->text, host);

	ret->text = ret->url = url->text;
	if (why)
		gn_value_error(p, url->at, "invalid URL \"%.200s\": %s", url->text, why);
	else if (check_variables(p, url, variables))
		check_host(p, url, host, variables, &ret->server);
}

static bool is_token(const char *text)
{
	return *text && !text[strspn(text, TOKEN)];
}

static void plan_headers(struct gn_planning *p, const struct gn_field *written, struct gn_exchange_plan *ret)
{
	const char **lines = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*lines));
	const struct gn_field *items = written->items;
	const struct gn_named_text *fields;
	uint32_t n;

	gn_planning_texts(p, written, &fields, &n);
	for (uint32_t i = 0; i < n; i++) {
		if (!is_token(fields[i].name) || gn_has_control(fields[i].text))
			gn_value_error(
				p, items[i].at,
				"invalid header field; write a name without spaces and a value of one line");
		lines[i] = gn_arena_format(&p->arena, "%s: %s", fields[i].name, fields[i].text);
	}
	ret->headers = lines;
}

static void plan_statuses(struct gn_planning *p, const struct gn_field *written, struct gn_exchange_plan *ret)
{
	const struct gn_field *items = written->items;
	uint16_t *codes = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*codes));
	uint64_t code = 0;

	if (!written->n)
		gn_value_error(p, written->at, "status is empty; write a code such as 200");
	for (uint32_t i = 0; i < written->n; i++) {
		if (!gn_parse_u64(items[i].text, &code) || code < 200 || code > 599)
			gn_value_error(p, items[i].at,
				       "status must be a code from 200 to 599 or a list of codes, not \"%s\"",
				       items[i].text);
		codes[i] = (uint16_t)code;
	}
	ret->statuses = codes;
}

static void plan_http(struct gn_planning *p, const struct gn_field *written, const char *variables,
		      struct gn_exchange_plan *ret)
{
	const struct gn_raw_http *h = written->items;

	if (h && h->raw.bad)
		return;
	plan_url(p, h ? &h->url : written, variables, ret);
	if (!h)
		return;
	plan_payload(p, &h->body, variables, ret);
	ret->method = h->method.text;
	if (ret->method && (!*ret->method || ret->method[strspn(ret->method, UPPER_CASE "-")]))
		gn_value_error(p, h->method.at, "method must be a word in capitals, such as PUT");
	else if (ret->method && ret->send && !strcmp(ret->method, "HEAD"))
		gn_key_error(p, h->body.at, "a HEAD request has no body; remove the key \"body\"");
	if (h->status.at)
		plan_statuses(p, &h->status, ret);

	plan_headers(p, &h->headers, ret);
}

/* The reply to a second command would be taken for that of the connection's next request. */
static void check_resp_request(struct gn_planning *p, const struct gn_field *send)
{
	const char *rest = strchr(send->text, '\n');

	if (!gn_ends_with(send->text, "\n"))
		gn_value_error(
			p, send->at,
			"a Redis command ends with a line break; write \\r\\n at its end, within double quotes");
	else if (*send->text != '*' && rest[strspn(rest, "\r\n")])
		gn_value_error(p, send->at,
			       "\"end: " GN_END_RESP "\" reads one reply, but send has several commands; "
			       "set \"end\" to a regular expression that covers all replies");
}

static void plan_socket(struct gn_planning *p, const struct gn_field *written, const char *variables,
			struct gn_exchange_plan *ret)
{
	const struct gn_raw_socket *s = written->items;
	if (s->raw.bad)
		return;
	ret->host = gn_planning_host(p, &s->host, variables, &ret->server);
	ret->port = (uint16_t)s->port.number;
	if (s->send.at && (*s->send.text || ret->kind == GN_EXCHANGE_UDP))
		plan_payload(p, &s->send, variables, ret);
	ret->resp = s->end.at && !strcmp(s->end.text, GN_END_RESP);
	ret->end = ret->resp ? NULL : gn_planning_reply_pattern(p, &s->end);
	if (ret->resp && ret->send && !ret->sends_bytes)
		check_resp_request(p, &s->send);
	ret->text = gn_arena_format(&p->arena, "%s:%u", ret->host, ret->port);
}

static void plan_command(struct gn_planning *p, const struct gn_field *written,
			 const char *variables GN_UNUSED, struct gn_exchange_plan *ret)
{
	gn_planning_command(p, written, &ret->command);
	if (ret->command)
		ret->text = gn_planning_command_text(p, written);
}

static const struct gn_exchange_planner http = { .plan = plan_http }, sockets = { .plan = plan_socket },
					command = { .plan = plan_command };

const struct gn_exchange_planner *const gn_exchange_planners[GN_TRANSPORT_KINDS] = {
	[GN_EXCHANGE_HTTP] = &http,
	[GN_EXCHANGE_TCP] = &sockets,
	[GN_EXCHANGE_UDP] = &sockets,
	[GN_EXCHANGE_COMMAND] = &command,
	[GN_EXCHANGE_SQL] = &gn_postgres_planner,
};

void gn_planning_exchange(struct gn_planning *p, const struct gn_raw_exchange *raw, const char *variables,
			  struct gn_exchange_plan *ret)
{
	static const char *const no_headers[] = { NULL };

	*ret = (struct gn_exchange_plan){ .expect = gn_planning_reply_pattern(p, &raw->expect),
					  .headers = no_headers,
					  .server = GN_NONE };
	for (enum gn_transport_kind kind = 0; kind < GN_TRANSPORT_KINDS; kind++) {
		const struct gn_yaml *at = raw->of[kind].at;

		if (at && ret->kind)
			gn_key_error(p, at,
				     "the keys \"%s\" and \"%s\" exclude each other; remove one of them",
				     gn_client_kinds[ret->kind].name, gn_client_kinds[kind].name);
		else if (at)
			ret->kind = kind;
	}
	const struct gn_field *key = &raw->of[ret->kind];

	if (!gn_exchange_planners[ret->kind] || key->bad)
		return;
	if (gn_client_kinds[ret->kind].sends_templates)
		gn_planning_warn_of_braces(p, key->at);
	gn_exchange_planners[ret->kind]->plan(p, key, variables, ret);
}
