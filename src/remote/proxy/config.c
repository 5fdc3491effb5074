/* SPDX-License-Identifier: MIT */
/* Reads and validates the proxy's configuration: its broker, and the machines that it is to serve. */
#include "remote/proxy/proxy.h"

#include <ctype.h>
#include <string.h>

#include "config/keys.h"
#include "remote/proxy/methods.h"
#include "topo/load/load.h"

#define FIELD(type, member) .offset = offsetof(struct type, member)
#define DAY_MS		    86400000

enum { VHOST_MAX = 255 };

struct raw_amqp {
	struct gn_raw raw;
	struct gn_field hostname, port, vhost, username, password, password_file, tls, ca_file;
};

struct raw_machine {
	struct gn_raw_machine common;
	struct gn_field type, min_wait, max_wait, timeout, local_directory;
};

struct raw_file {
	struct gn_raw raw;
	struct gn_field amqp, machines;
};

static const char *const types[] = { "dummy", "ssh", "fabricssh", "openssh", NULL };

/* clang-format off */
static const struct gn_key amqp_keys[] = {
	{ "hostname", "host name of the broker", GN_TYPE_STRING, FIELD(raw_amqp, hostname), .required = true },
	{ "port", "port of the broker", GN_TYPE_UINT, FIELD(raw_amqp, port), .min = 1, .max = UINT16_MAX },
	{ "vhost", "virtual host on the broker", GN_TYPE_STRING, FIELD(raw_amqp, vhost), .max = VHOST_MAX },
	{ "username", "user name for the broker", GN_TYPE_STRING, FIELD(raw_amqp, username) },
	{ "password", "password for the broker", GN_TYPE_STRING, FIELD(raw_amqp, password) },
	{ "password_file", "file that contains the password", GN_TYPE_STRING, FIELD(raw_amqp, password_file) },
	{ "tls", "encrypt the connection", GN_TYPE_BOOL, FIELD(raw_amqp, tls) },
	{ "ca_file", "CA certificate for verifying the broker", GN_TYPE_STRING, FIELD(raw_amqp, ca_file) },
};
static const struct gn_schema amqp_schema = {
	"amqp", amqp_keys, GN_ARRAY_LEN(amqp_keys), sizeof(struct raw_amqp), "{hostname: localhost}"
};

static const struct gn_key machine_keys[] = {
	{ "type", "kind of machine: dummy or ssh", GN_TYPE_CHOICE, FIELD(raw_machine, type), .choices = types, .required = true },
	GN_MACHINE_KEYS("hostname", "username", "SSHkey", "remote_base_dir", "slurm"),
	{ "min_wait_ms", "minimum interval between ssh connections", GN_TYPE_UINT,
	  FIELD(raw_machine, min_wait), .min = 1, .max = DAY_MS, .value = "1" },
	{ "max_wait_ms", "maximum interval between ssh connections", GN_TYPE_UINT, FIELD(raw_machine, max_wait), .min = 1, .max = DAY_MS,
	  .value = "32768" },
	{ "timeout", "time limit of a request", GN_TYPE_DURATION, FIELD(raw_machine, timeout), .min = GN_MSEC,
	  .max = 7 * GN_MSEC * DAY_MS, .value = "60m" },
	{ "local_dir", "local directory for the methods upload and download", GN_TYPE_STRING, FIELD(raw_machine, local_directory) },
};
static const struct gn_schema machine_schema = {
	"a machine", machine_keys, GN_ARRAY_LEN(machine_keys), sizeof(struct raw_machine), "{type: dummy}"
};

static const struct gn_key file_keys[] = {
	{ "amqp", "connection to the broker", GN_TYPE_MAP, FIELD(raw_file, amqp), .inner = &amqp_schema },
	{ "machines", "map from machine names to their settings", GN_TYPE_TREE, FIELD(raw_file, machines) },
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

/* Other programs keep their own keys in the same file. The warning does not quote the key, because a comma
 * in a password turns the rest of the password into a key. */
static void drop_unknown_keys(struct gn_yaml_reader *r, const struct gn_schema *s, struct gn_yaml *map)
{
	for (struct gn_yaml *y = map->kind == GN_YAML_MAP ? map->first : NULL, *next; y; y = next) {
		const struct gn_key *k = gn_key_find(s, y->key);

		next = y->next;
		if (!k)
			gn_yaml_warn(r, y->key_loc, "ignoring an unknown key%s",
				     gn_diag_suggest(r->diag, y->key, key_at, s, s->n));
		if (!k || gn_yaml_is_null(y))
			gn_yaml_remove(map, y);
		else if (k->inner)
			drop_unknown_keys(r, k->inner, y);
	}
}

/* ---- the broker ---- */

static const char *address_of(struct gn_yaml_reader *r, const struct raw_amqp *a)
{
	const char *host = a->hostname.text;
	const bool ipv6 = strchr(host, ':') != strrchr(host, ':');
	char port[8] = "", vhost[3 * VHOST_MAX + 1] = "", *to = vhost;

	if (!*host || strpbrk(host, ipv6 ? "/@,[ " : "/@,[ :"))
		gn_diag_error(r->diag, a->hostname.at->loc,
			      "\"hostname\" must be only a host name or IP address; "
			      "use the keys \"port\" and \"username\" for the rest");
	if (a->port.at)
		snprintf(port, sizeof(port), ":%u", (uint16_t)a->port.number);
	for (const unsigned char *c = (const unsigned char *)a->vhost.text; c && *c; c++)
		to += sprintf(to, isalnum(*c) ? "%c" : "%%%02X", *c);
	return gn_arena_format(r->arena, ipv6 ? "%s://[%s]%s/%s" : "%s://%s%s/%s",
			       a->tls.number ? "amqps" : "amqp", host, port, vhost);
}

static void read_broker(struct gn_yaml_reader *r, const struct raw_amqp *a, struct gn_broker_options *o)
{
	if (a->password.at && a->password_file.at)
		gn_diag_error(r->diag, a->password_file.at->key_loc,
			      "specify either \"password\" or \"password_file\", not both");
	if (a->ca_file.at && !a->tls.number)
		gn_diag_error(r->diag, a->ca_file.at->key_loc, "the key \"ca_file\" requires \"tls: true\"");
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

const char *gn_rpc_machine_error(const char *name)
{
	return strchr(name, '.') ? "must not contain a dot" : gn_name_error(name);
}

/* Some configurations name the public key, which ssh can use only with an agent. Prefer the private key
 * next to it. */
static const char *prefer_private_key(struct gn_yaml_reader *r, const char *named)
{
	if (!named || !gn_ends_with(named, ".pub"))
		return named;
	const char *other = gn_arena_copy(r->arena, named, strlen(named) - strlen(".pub"));

	return access(other, R_OK) == 0 ? other : named;
}

static void read_machine(struct gn_yaml_reader *r, struct gn_yaml *y, struct gn_proxy_machine *ret)
{
	struct raw_machine m = { 0 };

	drop_unknown_keys(r, &machine_schema, y);
	gn_schema_walk_as(&machine_schema, y, &m, r->arena, r->diag);
	if (m.type.number != GN_PROXY_DUMMY && !m.common.host.at)
		gn_diag_error(r->diag, y->key_loc, "machine %s needs a hostname", y->key);
	if (m.min_wait.number > m.max_wait.number)
		gn_diag_error(r->diag, gn_location_of(&m.min_wait, &m.common.raw),
			      "\"min_wait_ms\" must not exceed \"max_wait_ms\"");
	ret->type = (enum gn_proxy_type)m.type.number;
	ret->timeout = m.timeout.number;
	if (m.local_directory.text && *m.local_directory.text)
		ret->local_directory = gn_machine_file(r, &m.local_directory);
	ret->machine = gn_machine_read(r, y->key, &m.common);
	ret->machine.key = prefer_private_key(r, ret->machine.key);
	ret->machine.directory =
		m.common.directory.text && *m.common.directory.text ? m.common.directory.text : "~";
	ret->machine.throttle.min_interval = m.min_wait.number * GN_MSEC;
	ret->machine.throttle.max_interval = m.max_wait.number * GN_MSEC;
}

static void read_machines(struct gn_yaml_reader *r, const struct gn_yaml *map, struct gn_proxy_config *c)
{
	if (map->kind != GN_YAML_MAP) {
		gn_diag_error(r->diag, map->loc, "\"machines\" must be a map, such as {test: {type: dummy}}");
		return;
	}
	c->machines = gn_arena_alloc(r->arena, (map->n + 1) * sizeof(*c->machines));
	for (struct gn_yaml *y = map->first; y; y = y->next) {
		const char *error = gn_rpc_machine_error(y->key);

		if (error)
			gn_diag_error(r->diag, y->key_loc, "a machine name %s", error);
		else if (y->kind != GN_YAML_MAP)
			gn_diag_error(r->diag, y->key_loc, "a machine must be a map, such as {type: dummy}");
		else
			read_machine(r, y, &c->machines[c->n++]);
	}
}

/* ---- the file ---- */

int gn_proxy_config_read(struct gn_proxy_config *c, const char *file, struct gn_diag_lines *errors)
{
	GN_CLEANUP(gn_diag_done) struct gn_diagnostics diag = { .suggestions_left = 10000 };
	struct gn_yaml_reader r = {
		.arena = &c->arena,
		.diag = &diag,
		.limits = gn_limits_default(),
		.empty_error = "the file is empty; a proxy configuration needs "
			       "the keys amqp and machines",
		.not_map_error = "the file must be a map, with the keys amqp and machines",
	};
	struct gn_yaml *root = gn_yaml_read_file(&r, file);
	struct raw_file raw = { 0 };

	if (root) {
		drop_unknown_keys(&r, &file_schema, root);
		gn_schema_walk_as(&file_schema, root, &raw, r.arena, &diag);
	}
	if (raw.amqp.at && !gn_diag_has_errors(&diag))
		read_broker(&r, raw.amqp.items, &c->broker);
	if (raw.machines.at)
		read_machines(&r, raw.machines.at, c);
	c->warnings = r.warnings;
	c->n_warnings = r.n_warnings;
	return gn_diag_format(&diag, errors);
}

int gn_proxy_config_choose(struct gn_proxy_config *c, char *const *names, size_t n, struct gn_err *err)
{
	struct gn_word_list all = { .n = 0 };
	size_t n_chosen = 0;

	if (!c->n)
		return gn_fail(err, -EINVAL,
			       "the configuration defines no machines; add, for "
			       "example, machines: {test: {type: dummy}}");
	for (size_t i = 0; i < c->n; i++)
		gn_word_list_add(&all, c->machines[i].machine.name);
	for (size_t k = 0; k < n; k++) {
		size_t i = 0;

		while (i < c->n && strcmp(c->machines[i].machine.name, names[k]))
			i++;
		if (i == c->n)
			return gn_fail(err, -EINVAL, "unknown machine \"%s\"; the file defines %s", names[k],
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
