/* SPDX-License-Identifier: MIT */
/* Translates Miminet jobs, with validated arguments and in the order in which Miminet runs them.
 * Configuration jobs become node and port keys, and the other jobs become schedule entries. */
#include <string.h>

#include "config/keys.h"
#include "config/network_keys.h"
#include "import/miminet/internal.h"
#include "topo/ethernet.h"

#define TIMEOUT "2m" /* command timeout; enough for ten pings at 10 s intervals */

enum { ARGUMENTS = 5, DATA_BYTES_MAX = 1 << 24, SLEEP_SECONDS_MAX = 60 };
enum argument {
	UNUSED,
	ADDRESS,
	ADDRESS_OR_NONE,
	MASK,
	PORT,
	SIZE,
	SECONDS,
	VLAN,
	MAC,
	INTERFACE,
	NAME,
	OPTIONS
};

/* A job with validated arguments. */
struct job {
	const struct job_type *type;
	struct mimi_node *node;
	struct mimi_interface *interface; /* the interface that an argument names */
	const struct gn_yaml *options;
	struct value {
		char text[GN_IP_TEXT];
		uint32_t number;
		struct gn_ip ip;
	} arg[ARGUMENTS];
};

struct job_type {
	uint32_t id;
	void (*write)(struct mimi *m, const struct job *j);
	const char *word; /* distinguishes the job types that share a write function */
	enum argument arguments[ARGUMENTS];
};

/* ---- the schedule ---- */

static void put_sleep(struct mimi *m, const char *seconds)
{
	gn_mimi_put(m, gn_mimi_entry(m, m->out, "schedule"), "sleep", "%ss", seconds);
}

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* Add a `run` entry with the extra key @key: @value. Any exit status is accepted, because an exercise may
 * demonstrate a failing command. Return: the argument list. */
static struct gn_yaml *put_command(struct mimi *m, const struct job *j, const char *const *first,
				   const char *key, const char *value)
{
	struct gn_yaml *entry = gn_mimi_entry(m, m->out, "schedule");
	struct gn_yaml *words = gn_mimi_open(m, entry, "run", GN_YAML_LIST);

	for (const char *const *word = first; *word; word++)
		gn_mimi_put(m, words, NULL, "%s", *word);
	gn_mimi_put(m, entry, "node", "%s", j->node->id);
	gn_mimi_put(m, entry, "expect", "any");
	gn_mimi_put(m, entry, key, "%s", value);
	gn_mimi_append_options(m, *first, j->options, words);
	return words;
}

static void ping(struct mimi *m, const struct job *j)
{
	const struct value *target = &j->arg[j->type->arguments[0] == OPTIONS ? 1 : 0];

	gn_mimi_put(m, put_command(m, j, WORDS("ping", "-c", "1"), "timeout", TIMEOUT), NULL, "%s",
		    target->text);
}

static void traceroute(struct mimi *m, const struct job *j)
{
	gn_mimi_put(m, put_command(m, j, WORDS("traceroute", "-n"), "timeout", TIMEOUT), NULL, "%s",
		    j->arg[1].text);
}

static bool is_broadcast(const struct mimi_node *n, const struct gn_ip *ip)
{
	const struct mimi_prefix *near = gn_mimi_find_subnet(n, ip);
	const struct gn_ip last =
		near && near->ip.bits < 31 ? gn_ip_last(&near->ip) : gn_ip_from_u32(UINT32_MAX, 32);

	return !gn_ip_compare(ip, &last);
}

static void send_data(struct mimi *m, const struct job *j)
{
	if (is_broadcast(j->node, &j->arg[1].ip)) {
		MIMI_WARNING(m, "job skipped: Miminet does not send data to a "
				"broadcast address; use ping -b");
		return;
	}
	struct gn_yaml *words = put_command(
		m, j, WORDS("gossipnet", "app", "send", j->type->word, j->arg[1].text), "timeout", TIMEOUT);

	gn_mimi_put(m, words, NULL, "port=%u", j->arg[2].number);
	gn_mimi_put(m, words, NULL, "size=%u", j->arg[0].number);
	if (!strcmp(j->type->word, "udp")) /* Miminet's netcat lingers for one second */
		put_sleep(m, "1");
}

static void serve(struct mimi *m, const struct job *j)
{
	struct gn_yaml *words =
		put_command(m, j, WORDS("gossipnet", "app", "listen", j->type->word), "background", "true");

	gn_mimi_put(m, words, NULL, "address=%s", j->arg[0].text);
	gn_mimi_put(m, words, NULL, "port=%u", j->arg[1].number);
	if (!strcmp(j->type->word, "udp"))
		gn_mimi_put(m, words, NULL, "senders=first");
}

static void link_down(struct mimi *m, const struct job *j)
{
	const struct gn_yaml *between = gn_mimi_get(j->interface->link, "between");

	if (!between) {
		MIMI_ERROR(m, "interface %s is not connected to an edge; choose a connected interface",
			   j->interface->name);
		return;
	}
	struct gn_yaml *entry = gn_mimi_entry(m, m->out, "schedule");

	for (const struct gn_yaml *end = between->first; end; end = end->next)
		gn_mimi_put(m, gn_mimi_open(m, entry, "down", GN_YAML_LIST), NULL, "%s", end->text);
	gn_mimi_put(m, entry, "label", "%s", gn_mimi_get_text(j->interface->link, "label"));
	gn_mimi_put(m, entry, "carrier", "true");
}

static void sleep_job(struct mimi *m, const struct job *j)
{
	if (j->arg[0].number)
		put_sleep(m, j->arg[0].text);
}

/* ---- configuration ---- */

static void address(struct mimi *m, const struct job *j)
{
	gn_mimi_add_address(m, j->node, j->interface, j->arg[1].ip, j->arg[2].number);
}

static void enable(struct mimi *m, const struct job *j)
{
	gn_mimi_put(m, j->interface->out, j->type->word, "true");
}

static void route(struct mimi *m, const struct job *j)
{
	struct gn_ip to = j->arg[0].ip;

	to.bits = (uint8_t)j->arg[1].number;
	gn_mimi_add_route(m, j->node, &to, &j->arg[2].ip);
}

static void static_arp(struct mimi *m, const struct job *j)
{
	if (gn_mimi_get(gn_mimi_get(j->node->out, "arp"), j->arg[0].text))
		MIMI_WARNING(m, "this job replaces the earlier ARP entry of %s for %s; remove one of them",
			     j->node->id, j->arg[0].text);
	gn_mimi_put(m, gn_mimi_open(m, j->node->out, "arp", GN_YAML_MAP), j->arg[0].text, "%s",
		    j->arg[1].text);
}

/* VLAN 10 on iface_123 is called 123.10. */
static void sub_interface(struct mimi *m, const struct job *j)
{
	const char *parent = j->interface->name;
	char name[2 * GN_INTERFACE_NAME_MAX];

	snprintf(name, sizeof(name), "%.10s.%u", strncmp(parent, "iface_", 6) ? parent : parent + 6,
		 j->arg[3].number);
	struct mimi_interface *i = gn_mimi_interface(j->node, name);

	if (!i)
		i = gn_mimi_add_interface(m, j->node, name, NULL);
	gn_mimi_put(m, i->out, "parent", "%s", parent);
	gn_mimi_put(m, i->out, "vlan", "%s", j->arg[3].text);
	gn_mimi_add_address(m, j->node, i, j->arg[1].ip, j->arg[2].number);
}

/* The job has no netmask. Miminet uses /24 for GRE endpoints and /32 for IPIP endpoints. */
static void tunnel(struct mimi *m, const struct job *j)
{
	if (gn_mimi_interface(j->node, j->arg[3].text)) {
		MIMI_WARNING(m, "job skipped: %s already has an interface %s; choose another name",
			     j->node->id, j->arg[3].text);
		return;
	}
	const struct mimi_interface *i = gn_mimi_add_interface(m, j->node, j->arg[3].text, NULL);

	gn_mimi_put(m, i->out, "tunnel", "%s", j->type->word);
	gn_mimi_put(m, i->out, "local", "%s", j->arg[0].text);
	gn_mimi_put(m, i->out, "remote", "%s", j->arg[1].text);
	gn_mimi_add_address(m, j->node, i, j->arg[2].ip, strcmp(j->type->word, "gre") ? 32 : 24);
}

static void dhcp_client(struct mimi *m, const struct job *j)
{
	gn_mimi_use_dhcp(m, j->node, j->interface);
}

static void forward(struct mimi *m, const struct job *j)
{
	struct gn_yaml *entry = gn_mimi_entry(m, j->interface->out, "forward");

	gn_mimi_put(m, entry, "port", "%s/%s", j->arg[1].text, j->type->word);
	gn_mimi_put(m, entry, "to", "%s:%s", j->arg[2].text, j->arg[3].text);
}

static void drop(struct mimi *m, const struct job *j)
{
	gn_mimi_add(m, j->node->out, "drop", j->arg[0].text);
}

/* Miminet's DHCP server announces the netmask of its own address, regardless of the job's netmask. */
static void dhcp_server(struct mimi *m, const struct job *j)
{
	const struct mimi_prefix *own = gn_mimi_find_subnet(j->node, &j->arg[0].ip);

	if (gn_mimi_get(j->interface->out, "dhcp"))
		MIMI_WARNING(m, "this job replaces the earlier DHCP server on %s of %s; remove one of them",
			     j->interface->name, j->node->id);
	if (own && own->ip.bits != j->arg[2].number)
		MIMI_WARNING(
			m, "ignored the netmask /%u: the DHCP server announces that of its own address, /%u",
			j->arg[2].number, own->ip.bits);
	struct gn_yaml *dhcp = gn_mimi_open(m, j->interface->out, "dhcp", GN_YAML_MAP);

	gn_mimi_put(m, dhcp, "first", "%s/%u", j->arg[0].text, own ? own->ip.bits : j->arg[2].number);
	gn_mimi_put(m, dhcp, "last", "%s", j->arg[1].text);
	gn_mimi_put(m, dhcp, "gateway", "%s", j->arg[3].ip.family ? j->arg[3].text : "none");
	gn_mimi_put(m, dhcp, "dns", "none");
}

static const struct job_type types[] = {
	{ 1, ping, NULL, { ADDRESS } },
	{ 2, ping, NULL, { OPTIONS, ADDRESS } },
	{ 3, send_data, "udp", { SIZE, ADDRESS, PORT } },
	{ 4, send_data, "tcp", { SIZE, ADDRESS, PORT } },
	{ 5, traceroute, NULL, { OPTIONS, ADDRESS } },
	{ 6, link_down, NULL, { INTERFACE } },
	{ 7, sleep_job, NULL, { SECONDS } },
	{ 100, address, NULL, { INTERFACE, ADDRESS, MASK } },
	{ 101, enable, "masquerade", { INTERFACE } },
	{ 102, route, NULL, { ADDRESS, MASK, ADDRESS } },
	{ 103, static_arp, NULL, { ADDRESS, MAC } },
	{ 104, sub_interface, NULL, { INTERFACE, ADDRESS, MASK, VLAN } },
	{ 105, tunnel, "ipip", { ADDRESS, ADDRESS, ADDRESS, NAME } },
	{ 106, tunnel, "gre", { ADDRESS, ADDRESS, ADDRESS, NAME } },
	{ 107, enable, "proxy_arp", { INTERFACE } },
	{ 108, dhcp_client, NULL, { INTERFACE } },
	{ 109, forward, "tcp", { INTERFACE, PORT, ADDRESS, PORT } },
	{ 110, forward, "udp", { INTERFACE, PORT, ADDRESS, PORT } },
	{ 200, serve, "udp", { ADDRESS, PORT } },
	{ 201, serve, "tcp", { ADDRESS, PORT } },
	{ 202, drop, NULL, { PORT } },
	{ 203, dhcp_server, NULL, { ADDRESS, ADDRESS, MASK, ADDRESS_OR_NONE, INTERFACE } },
};

/* ---- arguments ---- */

static bool read_number(struct mimi *m, const struct gn_yaml *y, uint32_t min, uint32_t max, struct value *v)
{
	return gn_mimi_number(m, y, min, max, &v->number) && sprintf(v->text, "%u", v->number);
}

static bool read_mac(struct mimi *m, const struct gn_yaml *y, struct value *v)
{
	uint8_t mac[6];

	if (!gn_mimi_text(m, y))
		return false;
	if (gn_mac_parse(y->text, mac))
		return gn_mac_text(mac, v->text);
	MIMI_ERROR(m, "%s is \"%.60s\"; expected a MAC address, such as 00:00:00:00:00:01", y->key, y->text);
	return false;
}

/* Miminet keeps a job after the edge of its interface is deleted, so a missing interface is only a
 * warning. */
static bool read_interface(struct mimi *m, const struct gn_yaml *y, struct job *j)
{
	if (!gn_mimi_interface_name(m, y))
		return false;
	j->interface = gn_mimi_interface(j->node, y->text);
	if (!j->interface)
		MIMI_WARNING(m,
			     "job skipped: %s has no interface %s; choose an "
			     "interface that is connected to an edge",
			     j->node->id, y->text);
	return j->interface;
}

static bool read_argument(struct mimi *m, const struct gn_yaml *json, struct job *j, int i)
{
	static const char *const keys[ARGUMENTS] = { "arg_1", "arg_2", "arg_3", "arg_4", "arg_5" };
	const enum argument kind = j->type->arguments[i];
	const bool optional = kind == UNUSED || kind == OPTIONS || kind == ADDRESS_OR_NONE;
	const struct gn_yaml *y = optional ? gn_mimi_get(json, keys[i]) : gn_mimi_require(m, json, keys[i]);
	struct value *v = &j->arg[i];

	switch (y ? kind : UNUSED) {
	case ADDRESS:
	case ADDRESS_OR_NONE:
		return gn_mimi_address(m, y, &v->ip) && gn_ip_text(&v->ip, v->text);
	case MASK:
		return gn_mimi_mask(m, y, &v->number) && sprintf(v->text, "%u", v->number);
	case PORT:
		return read_number(m, y, 1, UINT16_MAX, v);
	case SIZE:
		return read_number(m, y, 0, DATA_BYTES_MAX, v);
	case SECONDS:
		return read_number(m, y, 0, SLEEP_SECONDS_MAX, v);
	case VLAN:
		return read_number(m, y, 1, GN_VLAN_MAX, v);
	case MAC:
		return read_mac(m, y, v);
	case INTERFACE:
		return read_interface(m, y, j);
	case NAME:
		return gn_mimi_interface_name(m, y) && strcpy(v->text, y->text);
	case OPTIONS:
		j->options = y;
		break;
	case UNUSED:
		break;
	}
	return optional;
}

static void translate(struct mimi *m, const struct gn_yaml *json, const struct job_type *type)
{
	struct job j = { .type = type, .node = gn_mimi_node(m, gn_mimi_require(m, json, "host_id")) };
	bool good = true;

	if (!j.node)
		return;
	if (gn_bridges(j.node->kind) && type->write != link_down && type->write != sleep_job) {
		MIMI_ERROR(m,
			   "%s is a switch or hub and cannot run job %u; assign "
			   "the job to a host, server or router",
			   j.node->id, type->id);
		return;
	}
	for (int i = 0; i < ARGUMENTS; i++)
		good &= read_argument(m, json, &j, i);
	m->at = json->loc;
	if (good)
		type->write(m, &j);
}

/* ---- job order: servers, then configuration (both in file order), then traffic by level ---- */

enum stage { TRAFFIC, CONFIGURATION, SERVERS }; /* the job id divided by 100 */

struct queued_job {
	const struct gn_yaml *json;
	const struct job_type *type;
	uint32_t stage, level, number;
};

static int compare_jobs(const void *pa, const void *pb)
{
	const struct queued_job *a = pa, *b = pb;

	if (a->stage != b->stage)
		return a->stage > b->stage ? -1 : 1;
	if (a->stage == TRAFFIC && a->level != b->level)
		return a->level < b->level ? -1 : 1;
	return (a->number > b->number) - (a->number < b->number);
}

static const struct job_type *type_of(struct mimi *m, const struct gn_yaml *json)
{
	uint32_t id;

	if (!gn_mimi_number(m, gn_mimi_require(m, json, "job_id"), 0, UINT16_MAX, &id))
		return NULL;
	for (size_t i = 0; i < GN_ARRAY_LEN(types); i++) {
		if (types[i].id == id)
			return &types[i];
	}
	MIMI_ERROR(m, "unknown Miminet job_id %u; expected 1 to 7, 100 to 110 or 200 to 203", id);
	return NULL;
}

void gn_mimi_jobs(struct mimi *m, const struct gn_yaml *jobs)
{
	const struct gn_yaml *first = gn_mimi_first(m, jobs);
	struct queued_job *queue = gn_arena_alloc(m->reader->arena, (first ? jobs->n : 1) * sizeof(*queue));
	uint32_t n = 0, i = 0;

	for (const struct gn_yaml *y = first; y; y = y->next) {
		const struct job_type *type = type_of(m, y);

		if (!type)
			continue;
		queue[n] =
			(struct queued_job){ .json = y, .type = type, .stage = type->id / 100, .number = n };
		gn_mimi_number(m, gn_mimi_get(y, "level"), 0, UINT32_MAX, &queue[n++].level);
	}
	qsort(queue, n, sizeof(*queue), compare_jobs);
	for (; i < n && queue[i].stage != TRAFFIC; i++)
		translate(m, queue[i].json, queue[i].type);
	if (gn_mimi_get(m->out, "schedule")) /* wait until the servers listen */
		put_sleep(m, "1");
	for (; i < n; i++)
		translate(m, queue[i].json, queue[i].type);
	put_sleep(m, "1.2"); /* Miminet keeps capturing for this long */
}
