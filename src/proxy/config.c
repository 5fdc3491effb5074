/* SPDX-License-Identifier: MIT */
#include "proxy/config.h"

#include <ctype.h>
#include <string.h>

#include "config/keys.h"
#include "proxy/methods.h"
#include "topo/load.h"
#include "topo/load_text.h"

#define FIELD(type, member) .offset = offsetof(struct type, member)
#define DAY_MS		    86400000

enum { VHOST_MAX = 255 };

struct raw_amqp {
	struct gn_raw raw;
	struct gn_field hostname, port, vhost, username, password, password_file, tls, ca_file;
};

struct raw_machine {
	struct gn_raw raw;
	struct gn_field type, hostname, port, username, key, known_hosts, ssh_config, folder, setup;
	struct gn_field scheduler, account, partition, min_wait, max_wait, timeout;
};

struct raw_file {
	struct gn_raw raw;
	struct gn_field amqp, machines;
};

static const char *const types[] = { "dummy", "ssh", "fabricssh", "openssh", NULL };

/* clang-format off */
static const struct gn_key amqp_keys[] = {
	{ "hostname", "of the broker", GN_TYPE_TEXT, FIELD(raw_amqp, hostname), .required = true },
	{ "port", "of the broker", GN_TYPE_WHOLE, FIELD(raw_amqp, port), .min = 1, .max = UINT16_MAX },
	{ "vhost", "the virtual host", GN_TYPE_TEXT, FIELD(raw_amqp, vhost), .max = VHOST_MAX },
	{ "username", "at the broker", GN_TYPE_TEXT, FIELD(raw_amqp, username) },
	{ "password", "of that user", GN_TYPE_TEXT, FIELD(raw_amqp, password) },
	{ "password_file", "has the password", GN_TYPE_TEXT, FIELD(raw_amqp, password_file) },
	{ "tls", "encrypt the connection", GN_TYPE_SWITCH, FIELD(raw_amqp, tls) },
	{ "ca_file", "has the authority of the broker's certificate", GN_TYPE_TEXT, FIELD(raw_amqp, ca_file) },
};
static const struct gn_schema amqp_schema = {
	"amqp", amqp_keys, GN_ARRAY_LEN(amqp_keys), sizeof(struct raw_amqp), "{hostname: localhost}"
};

static const struct gn_key machine_keys[] = {
	{ "type", "dummy or ssh", GN_TYPE_CHOICE, FIELD(raw_machine, type), .choices = types, .required = true },
	{ "hostname", "as ssh takes it", GN_TYPE_TEXT, FIELD(raw_machine, hostname) },
	{ "port", "of its sshd", GN_TYPE_WHOLE, FIELD(raw_machine, port), .min = 1, .max = UINT16_MAX },
	{ "username", "the account there", GN_TYPE_TEXT, FIELD(raw_machine, username) },
	{ "SSHkey", "has the private key", GN_TYPE_TEXT, FIELD(raw_machine, key) },
	{ "known_hosts", "has the host's key", GN_TYPE_TEXT, FIELD(raw_machine, known_hosts) },
	{ "ssh_config", "is read instead of ~/.ssh/config", GN_TYPE_TEXT, FIELD(raw_machine, ssh_config) },
	{ "remote_base_dir", "the first working directory", GN_TYPE_TEXT, FIELD(raw_machine, folder) },
	{ "setup", "runs before each command", GN_TYPE_TEXT, FIELD(raw_machine, setup) },
	{ "scheduler", "takes the jobs", GN_TYPE_CHOICE, FIELD(raw_machine, scheduler),
	  .choices = gn_scheduler_names, .value = "slurm" },
	{ "account", "pays for the jobs", GN_TYPE_TEXT, FIELD(raw_machine, account) },
	{ "partition", "in which jobs wait", GN_TYPE_TEXT, FIELD(raw_machine, partition) },
	{ "min_wait_ms", "the smallest interval between connections", GN_TYPE_WHOLE,
	  FIELD(raw_machine, min_wait), .min = 1, .max = DAY_MS, .value = "1" },
	{ "max_wait_ms", "the largest", GN_TYPE_WHOLE, FIELD(raw_machine, max_wait), .min = 1, .max = DAY_MS,
	  .value = "32768" },
	{ "timeout", "of a request", GN_TYPE_DURATION, FIELD(raw_machine, timeout), .min = GN_MSEC,
	  .max = 7 * GN_MSEC * DAY_MS, .value = "60m" },
};
static const struct gn_schema machine_schema = {
	"a machine", machine_keys, GN_ARRAY_LEN(machine_keys), sizeof(struct raw_machine), "{type: dummy}"
};

static const struct gn_key file_keys[] = {
	{ "amqp", "the broker", GN_TYPE_MAP, FIELD(raw_file, amqp), .inner = &amqp_schema },
	{ "machines", "by their names", GN_TYPE_TREE, FIELD(raw_file, machines) },
};
static const struct gn_schema file_schema = {
	"the file", file_keys, GN_ARRAY_LEN(file_keys), sizeof(struct raw_file), "{machines: {a: {type: dummy}}}"
};
/* clang-format on */

static const char *key_at(const void *schema, size_t i)
{
	const struct gn_schema *s = schema;

	return i < s->n ? s->keys[i].name : NULL;
}

/* Other programs keep their keys in the same file. None is quoted: a comma makes a key of half a password. */
static void drop_unknown_keys(struct gn_yaml_reader *r, const struct gn_schema *s, struct gn_yaml *map)
{
	for (struct gn_yaml *y = map->kind == GN_YAML_MAP ? map->first : NULL, *next; y; y = next) {
		const struct gn_key *k = gn_key_find(s, y->key);

		next = y->next;
		if (!k)
			gn_yaml_warn(r, y->key_place, "this key is unknown, and is ignored%s",
				     gn_report_nearest(r->report, y->key, key_at, s, s->n));
		if (!k || gn_yaml_is_null(y))
			gn_yaml_remove(map, y);
		else if (k->inner)
			drop_unknown_keys(r, k->inner, y);
	}
}

static const char *kept(struct gn_yaml_reader *r, const char *text)
{
	r->report->no_memory |= !text;
	return text;
}

/* ---- the broker ---- */

static const char *address_of(struct gn_yaml_reader *r, const struct raw_amqp *a)
{
	const char *host = a->hostname.text;
	const bool ipv6 = strchr(host, ':') != strrchr(host, ':');
	char port[8] = "", vhost[3 * VHOST_MAX + 1] = "", *to = vhost;

	if (!*host || strpbrk(host, ipv6 ? "/@,[ " : "/@,[ :"))
		gn_mistake_at(
			r->report, a->hostname.at->place,
			"hostname must be a name or an address alone: port and username are other keys");
	if (a->port.at)
		snprintf(port, sizeof(port), ":%u", (uint16_t)a->port.number);
	for (const unsigned char *c = (const unsigned char *)a->vhost.text; c && *c; c++)
		to += sprintf(to, isalnum(*c) ? "%c" : "%%%02X", *c);
	return kept(r, gn_arena_format(r->arena, ipv6 ? "%s://[%s]%s/%s" : "%s://%s%s/%s",
				       a->tls.number ? "amqps" : "amqp", host, port, vhost));
}

static void take_broker(struct gn_yaml_reader *r, const struct raw_amqp *a, struct gn_broker_options *o)
{
	if (a->password.at && a->password_file.at)
		gn_mistake_at(r->report, a->password_file.at->key_place,
			      "give password or password_file, not both");
	if (a->ca_file.at && !a->tls.number)
		gn_mistake_at(r->report, a->ca_file.at->key_place, "ca_file needs tls: true");
	o->user = a->username.text;
	if (!o->addresses)
		o->addresses = address_of(r, a);
	if (!o->ca_file)
		o->ca_file = gn_machine_file(r, &a->ca_file);
	if (!o->password_file) {
		o->password = a->password.text;
		o->password_file = gn_machine_file(r, &a->password_file);
	}
}

/* ---- machines ---- */

static const char *word_of(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *mistake = f->text ? gn_machine_word_mistake(f->text) : NULL;

	if (mistake)
		gn_mistake_at(r->report, f->at->place, "%s %s", f->at->key, mistake);
	return f->text;
}

/* Some files name the public half, which ssh can use only with an agent. */
static const char *key_of(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *named = gn_machine_file(r, f);

	if (!named || !gn_ends_in(named, ".pub"))
		return named;
	const char *other = kept(r, gn_arena_copy(r->arena, named, strlen(named) - strlen(".pub")));

	return other && access(other, R_OK) == 0 ? other : named;
}

static void take_machine(struct gn_yaml_reader *r, struct gn_yaml *y, struct gn_proxy_machine *ret)
{
	struct raw_machine m = { 0 };

	drop_unknown_keys(r, &machine_schema, y);
	gn_schema_walk_as(&machine_schema, y, &m, r->arena, r->report);
	if (m.type.number != GN_PROXY_DUMMY && !m.hostname.at)
		gn_mistake_at(r->report, y->key_place, "machine %s needs a hostname", y->key);
	if (m.min_wait.number > m.max_wait.number)
		gn_mistake_at(r->report, gn_place_of(&m.min_wait, &m.raw),
			      "min_wait_ms is above max_wait_ms");
	ret->type = (enum gn_proxy_type)m.type.number;
	ret->timeout = m.timeout.number;
	ret->machine = (struct gn_machine){
		.name = y->key,
		.type = GN_MACHINE_SSH,
		.host = word_of(r, &m.hostname),
		.user = word_of(r, &m.username),
		.port = (uint16_t)m.port.number,
		.key = key_of(r, &m.key),
		.known_hosts = gn_machine_file(r, &m.known_hosts),
		.ssh_config = gn_machine_file(r, &m.ssh_config),
		.folder = m.folder.text && *m.folder.text ? m.folder.text : "~",
		.setup = m.setup.text,
		.scheduler = (enum gn_scheduler_kind)m.scheduler.number,
		.account = m.account.text,
		.partition = m.partition.text,
		.throttle.smallest = m.min_wait.number * GN_MSEC,
		.throttle.largest = m.max_wait.number * GN_MSEC,
	};
}

static void take_machines(struct gn_yaml_reader *r, const struct gn_yaml *map, struct gn_proxy_config *c)
{
	if (map->kind != GN_YAML_MAP) {
		gn_mistake_at(r->report, map->place, "machines must be a map, such as {test: {type: dummy}}");
		return;
	}
	c->machines = gn_arena_alloc(r->arena, (map->n + 1) * sizeof(*c->machines));
	r->report->no_memory |= !c->machines;
	for (struct gn_yaml *y = map->first; y && c->machines; y = y->next) {
		const char *mistake = gn_rpc_machine_mistake(y->key);

		if (mistake)
			gn_mistake_at(r->report, y->key_place, "a machine's name %s", mistake);
		else if (y->kind != GN_YAML_MAP)
			gn_mistake_at(r->report, y->key_place,
				      "a machine must be a map, such as {type: dummy}");
		else
			take_machine(r, y, &c->machines[c->n++]);
	}
}

/* ---- the file ---- */

int gn_proxy_config_read(struct gn_proxy_config *c, const char *file, struct gn_mistakes *mistakes)
{
	GN_CLEANUP(gn_report_done) struct gn_report report = { .suggestions_left = 10000 };
	struct gn_yaml_reader r = {
		.arena = &c->arena,
		.report = &report,
		.limits = gn_limits_default(),
		.if_empty = "the file is empty: a proxy needs amqp and machines",
		.if_no_map = "the file must be a map, with the keys amqp and machines",
	};
	struct gn_yaml *root = gn_yaml_read_file(&r, file);
	struct raw_file raw = { 0 };

	if (root) {
		drop_unknown_keys(&r, &file_schema, root);
		gn_schema_walk_as(&file_schema, root, &raw, r.arena, &report);
	}
	if (raw.amqp.at && !gn_report_has_mistakes(&report))
		take_broker(&r, raw.amqp.items, &c->broker);
	if (raw.machines.at)
		take_machines(&r, raw.machines.at, c);
	c->warnings = r.warnings;
	c->n_warnings = r.n_warnings;
	return gn_report_give(&report, mistakes);
}

int gn_proxy_config_choose(struct gn_proxy_config *c, char *const *names, size_t n, struct gn_err *err)
{
	struct gn_list all = { .n = 0 };
	size_t n_chosen = 0;

	if (!c->n)
		return gn_fail(err, -EINVAL, "there is no machine: write machines: {test: {type: dummy}}");
	for (size_t i = 0; i < c->n; i++)
		gn_list_add(&all, c->machines[i].machine.name);
	for (size_t k = 0; k < n; k++) {
		size_t i = 0;

		while (i < c->n && strcmp(c->machines[i].machine.name, names[k]))
			i++;
		if (i == c->n)
			return gn_fail(err, -EINVAL, "there is no machine \"%s\", only %s", names[k],
				       all.text);
		if (i < n_chosen)
			continue;
		const struct gn_proxy_machine chosen = c->machines[i];

		c->machines[i] = c->machines[n_chosen];
		c->machines[n_chosen++] = chosen;
	}
	c->n = n ? n_chosen : c->n;
	return 0;
}

void gn_proxy_config_done(struct gn_proxy_config *c)
{
	gn_arena_done(&c->arena);
}
