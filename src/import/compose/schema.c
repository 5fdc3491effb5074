/* SPDX-License-Identifier: MIT */
/* The schema of Compose files: the type, short form and merge rule of each key. A short form is rewritten in
 * the long syntax; a value of an unexpected kind is left as it is, and convert.c reports it. */
#include <ctype.h>
#include <string.h>

#include "import/compose/loader.h"
#include "util/ip.h"
#include "util/words.h"

/* ---- short forms ---- */

/* Return a modifiable copy of the text of the list's entry @item. */
static char *entry_text(struct gn_model_loader *l, const struct gn_yaml *item, const char *form)
{
	if (!item->text || gn_yaml_is_null(item))
		gn_model_fail(l, item->loc,
			      "this entry must be a string of the form %s; quote it if it contains \": \"",
			      form);
	return gn_model_slice(l, item->loc, item->text, strlen(item->text));
}

static struct gn_yaml *set_from(struct gn_model_loader *l, struct gn_yaml *parent, const char *key,
				const char *text, const struct gn_yaml *origin)
{
	struct gn_yaml *y = gn_model_set(l, parent, key, text);

	y->loc = y->key_loc = origin->loc;
	return y;
}

static void rewrite_list(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->text)
		gn_model_put(s->loader, y, NULL, gn_model_become(s->loader, y, GN_YAML_LIST));
}

/* An empty name server, as from an unset variable, is dropped. */
static void rewrite_servers(const struct gn_model_scope *s, struct gn_yaml *y)
{
	rewrite_list(s, y);
	GN_EACH (server, y) {
		if (server->quoted && server->text && !*server->text)
			server->tag = GN_YAML_RESET;
	}
}

static void rewrite_secret(const struct gn_model_scope *s, struct gn_yaml *y)
{
	const char *source = gn_model_text(s->loader, y, "source", NULL);

	if (source && !gn_model_text(s->loader, y, "target", NULL))
		gn_model_set(s->loader, y, "target",
			     gn_model_format(s->loader, y->loc, "/run/secrets/%s", source));
}

static void rewrite_assignments(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	GN_EACH (item, gn_model_become(s->loader, y, GN_YAML_MAP)) {
		char *value = entry_text(s->loader, item, "NAME=value");
		const char *name = strsep(&value, "=");

		set_from(s->loader, y, name, value, item);
	}
}

static void rewrite_labels(const struct gn_model_scope *s, struct gn_yaml *y)
{
	rewrite_assignments(s, y);
	GN_EACH (label, y) {
		if (gn_yaml_is_null(label)) {
			label->text = "";
			label->quoted = true;
		}
	}
}

static void rewrite_names(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	GN_EACH (item, gn_model_become(s->loader, y, GN_YAML_MAP))
		gn_model_put(s->loader, y, entry_text(s->loader, item, "NAME"),
			     gn_model_node(s->loader, GN_YAML_MAP, item->loc));
}

/* The short form states the defaults, so it overrides the condition of an earlier file. */
static void rewrite_dependencies(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	rewrite_names(s, y);
	GN_EACH (dependency, y) {
		gn_model_set(s->loader, dependency, "condition", "service_started");
		gn_model_set(s->loader, dependency, "required", "true");
	}
}

static void rewrite_command(const struct gn_model_scope *s, struct gn_yaml *y)
{
	struct gn_model_loader *l = s->loader;
	const char *const *words, *rest;

	if (!y->text)
		return;
	const int r = gn_split_words(l->reader->arena, y->text, &words, &rest);

	if (r)
		gn_model_fail(l, y->loc, "\"%s\" has an unclosed quote or ends with a backslash", y->key);
	if (*rest)
		gn_yaml_warn(
			l->reader, y->loc,
			"\"%s\" is not run by a shell, so it ends before the \"%c\", as in Docker Compose; use sh -c",
			y->key, *rest);
	gn_model_become(l, y, GN_YAML_LIST);
	for (; *words; words++)
		gn_model_set(l, y, NULL, *words);
}

static void rewrite_test(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (!y->text)
		return;
	struct gn_yaml *script = gn_model_become(s->loader, y, GN_YAML_LIST);

	gn_model_set(s->loader, y, NULL, "CMD-SHELL");
	gn_model_put(s->loader, y, NULL, script);
}

static char *without_brackets(char *address)
{
	const size_t n = strlen(address);

	if (n < 3 || *address != '[' || address[n - 1] != ']')
		return address;
	address[n - 1] = '\0';
	return address + 1;
}

/* Add the addresses in @item to @hosts. The entry starts with the host's name unless that is given. */
static void add_host(struct gn_model_loader *l, struct gn_yaml *hosts, const char *name,
		     const struct gn_yaml *item)
{
	char *addresses = entry_text(l, item, name ? "ADDRESS" : "NAME=ADDRESS");

	if (!name)
		name = strsep(&addresses, strchr(addresses, '=') ? "=" : ":");
	if (!addresses || !*name || strpbrk(name, ":="))
		gn_model_fail(l, item->loc, "an entry of \"extra_hosts\" must have the form NAME=ADDRESS");
	while (addresses)
		set_from(l, hosts, NULL,
			 gn_model_format(l, item->loc, "%s=%s", name,
					 without_brackets(strsep(&addresses, ","))),
			 item);
}

static void rewrite_hosts(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->text)
		return;
	GN_EACH (host, gn_model_become(s->loader, y, GN_YAML_LIST)) {
		if (host->key && host->kind == GN_YAML_LIST) {
			GN_EACH (address, host)
				add_host(s->loader, y, host->key, address);
		} else if (host->tag != GN_YAML_RESET) {
			add_host(s->loader, y, host->key, host);
		}
	}
}

struct port_range {
	unsigned long first, last;
};

static bool parse_range(const char *text, struct port_range *ret)
{
	char *end;

	ret->first = ret->last = strtoul(text, &end, 10);
	if (*end == '-' && isdigit((unsigned char)end[1]))
		ret->last = strtoul(end + 1, &end, 10);
	return isdigit((unsigned char)*text) && !*end && ret->first <= ret->last && ret->last <= UINT16_MAX;
}

/* Cut @text at its last colon. Return: the part after the colon. *@text becomes NULL if there is none. */
static char *last_field(char **text)
{
	char *colon = *text ? strrchr(*text, ':') : NULL;

	if (!colon)
		return gn_steal_ptr(text);
	*colon = '\0';
	return colon + 1;
}

/* Add an entry to @ports for each container port of the short form @item. */
static void add_ports(struct gn_model_loader *l, struct gn_yaml *ports, const struct gn_yaml *item)
{
	static const char form[] = "[[ADDRESS:]HOST_PORTS:]PORTS[/tcp|/udp]";
	char *address = entry_text(l, item, form), *protocol = last_field(&address);
	const char *published = last_field(&address), *target = strsep(&protocol, "/");
	struct port_range inner, outer = { 0, 0 };
	struct gn_ip ip;

	for (char *c = protocol; c && *c; c++)
		*c = (char)tolower((unsigned char)*c);
	address = address && *address ? without_brackets(address) : NULL;
	published = published && *published ? published : NULL;
	if (!parse_range(target, &inner) || (published && !parse_range(published, &outer)) ||
	    (address && (strchr(address, '/') || !gn_ip_parse(address, &ip))) ||
	    (protocol && *protocol && !gn_has_word("tcp udp sctp", protocol)))
		gn_model_fail(l, item->loc, "\"%.60s\" in \"ports\" must have the form %s", item->text, form);
	const unsigned long more = inner.last - inner.first;

	if (published && more && more != outer.last - outer.first)
		gn_model_fail(l, item->loc,
			      "the two ranges of \"%.60s\" in \"ports\" must have the same length",
			      item->text);
	for (unsigned long i = 0; i <= more; i++) {
		struct gn_yaml *port = gn_model_put(l, ports, NULL, gn_model_node(l, GN_YAML_MAP, item->loc));

		gn_model_set(l, port, "target", gn_model_format(l, item->loc, "%lu", inner.first + i));
		if (address)
			gn_model_set(l, port, "host_ip", address);
		if (published)
			gn_model_set(l, port, "published",
				     more || outer.first == outer.last
					     ? gn_model_format(l, item->loc, "%lu", outer.first + i)
					     : published);
		if (protocol && *protocol)
			gn_model_set(l, port, "protocol", protocol);
	}
}

static void rewrite_ports(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	GN_EACH_SAFE (item, gn_model_become(s->loader, y, GN_YAML_LIST)) {
		if (item->kind != GN_YAML_MAP)
			add_ports(s->loader, y, item);
		else if (gn_model_text(s->loader, item, "target", NULL))
			gn_yaml_append(y, item);
		else
			gn_model_fail(s->loader, item->loc, "an entry of \"ports\" needs the key \"target\"");
	}
}

static void add_mount_option(struct gn_model_loader *l, struct gn_yaml *mount, const char *option)
{
	if (!strcmp(option, "ro"))
		gn_model_set(l, mount, "read_only", "true");
	else if (!strcmp(option, "rw"))
		gn_model_take(l, mount, "read_only");
	else if (!strcmp(option, "nocopy"))
		gn_model_set(l, gn_model_open(l, mount, "volume"), "nocopy", "true");
	else if (gn_has_word("z Z", option))
		gn_model_set(l, gn_model_open(l, mount, "bind"), "selinux", option);
	else if (gn_has_word("private rprivate shared rshared slave rslave", option))
		gn_model_set(l, gn_model_open(l, mount, "bind"), "propagation", option);
	else if (!gn_has_word("cached delegated consistent", option)) /* these have no effect on Linux */
		gn_yaml_warn(l->reader, mount->loc,
			     "the unknown option \"%.60s\" of this volume is ignored, as in Docker Compose",
			     option);
}

/* Turn the scalar @y into an empty map, and split its text into one to three fields that are not empty. */
static void split_mapping(struct gn_model_loader *l, struct gn_yaml *y, const char *key, const char *form,
			  char *ret[3])
{
	char *rest = entry_text(l, y, form);
	bool valid = true;

	for (size_t i = 0; i < 3; i++) {
		ret[i] = strsep(&rest, ":");
		valid &= !ret[i] || *ret[i];
	}
	if (rest || !valid)
		gn_model_fail(l, y->loc, "\"%.200s\" in \"%s\" must have the form %s", y->text, key, form);
	gn_model_become(l, y, GN_YAML_MAP);
}

static void expand_mount(struct gn_model_loader *l, struct gn_yaml *y)
{
	char *fields[3];

	split_mapping(l, y, "volumes", "[SOURCE:]TARGET[:OPTIONS]", fields);
	const bool bind = fields[1] && strchr("./~", *fields[0]);

	gn_model_set(l, y, "type", bind ? "bind" : "volume");
	if (fields[1])
		gn_model_set(l, y, "source", fields[0]);
	gn_model_set(l, y, "target", fields[1] ? fields[1] : fields[0]);
	while (fields[2])
		add_mount_option(l, y, strsep(&fields[2], ","));
	if (bind)
		gn_model_set(l, gn_model_open(l, y, "bind"), "create_host_path", "true");
}

static void rewrite_mount(const struct gn_model_scope *s, struct gn_yaml *y)
{
	struct gn_model_loader *l = s->loader;

	if (y->text)
		expand_mount(l, y);
	const char *type = gn_model_text(l, y, "type", NULL), *path = gn_model_text(l, y, "target", NULL);
	struct gn_yaml *source = gn_model_get(l, y, "source"), *target = gn_model_get(l, y, "target");

	if (!type || !path)
		gn_model_fail(l, y->loc, "an entry of \"volumes\" needs the keys \"type\" and \"target\"");
	if (*path == '/')
		target->text = gn_model_clean(l, target->loc, path);
	if (strcmp(type, "bind"))
		return;
	if (!*gn_model_text(l, y, "source", ""))
		gn_model_fail(l, y->loc, "a bind mount in \"volumes\" needs the key \"source\"");
	source->text = gn_model_path(s, source->loc, source->text);
}

static void rewrite_device(const struct gn_model_scope *s, struct gn_yaml *y)
{
	char *fields[3];

	if (!y->text)
		return;
	split_mapping(s->loader, y, "devices", "SOURCE[:TARGET[:PERMISSIONS]]", fields);
	gn_model_set(s->loader, y, "source", fields[0]);
	gn_model_set(s->loader, y, "target", fields[1] ? fields[1] : fields[0]);
	gn_model_set(s->loader, y, "permissions", fields[2] ? fields[2] : "rwm");
}

/* `external: {name: NAME}` is the old form of `external: true` with `name: NAME`. The device of a local
 * volume that binds a directory is a path. */
static void rewrite_resource(const struct gn_model_scope *s, struct gn_yaml *y)
{
	struct gn_model_loader *l = s->loader;
	const struct gn_yaml *external = gn_model_get(l, y, "external");
	const char *name = gn_model_text(l, external, "name", NULL);

	if (name && strcmp(name, gn_model_text(l, y, "name", name)))
		gn_model_fail(l, external->loc, "\"name\" and \"external.name\" differ; use only \"name\"");
	if (name)
		set_from(l, y, "name", name, external);
	if (external && external->kind == GN_YAML_MAP)
		set_from(l, y, "external", "true", external);
	const struct gn_yaml *options = gn_model_get(l, y, "driver_opts");
	struct gn_yaml *device = gn_model_get(l, options, "device");

	if (!strcmp(gn_model_text(l, y, "driver", ""), "local") &&
	    !strcmp(gn_model_text(l, options, "o", ""), "bind") && gn_model_text(l, options, "device", NULL))
		device->text = gn_model_path(s, device->loc, device->text);
}

/* ---- the rules ---- */

#define RULES(name, ...) static const struct gn_model_rule name[] = { __VA_ARGS__, { .keys = NULL } }
#define KEY(names, kind, ...)                                         \
	{                                                             \
		.keys = (names), .type = GN_MODEL_##kind, __VA_ARGS__ \
	}
#define SCALAR(names, kind) KEY(names, kind, .children = NULL)
#define STRINGS(names, ...) KEY(names, LIST, .children = strings, __VA_ARGS__)
#define VARIABLES(names)    KEY(names, MAP, .children = variables, .rewrite = rewrite_assignments)
#define LABELS(names)	    KEY(names, MAP, .children = strings, .rewrite = rewrite_labels)
#define OPTIONS(names)	    KEY(names, MAP, .children = strings)
#define COMMAND(names)	    STRINGS(names, .rewrite = rewrite_command, .merge = GN_MERGE_REPLACE)
#define HOSTS		    STRINGS("extra_hosts", .rewrite = rewrite_hosts, .merge = GN_MERGE_UNIQUE)

/* clang-format off */
RULES(strings, SCALAR("*", STRING));
RULES(paths, SCALAR("*", PATH));
RULES(variables, KEY("*", STRING, .merge = GN_MERGE_VARIABLE));

RULES(limit, SCALAR("soft hard", INTEGER));
RULES(ulimits, KEY("*", LIMIT, .children = limit, .merge = GN_MERGE_REPLACE));

RULES(grant, SCALAR("source target uid gid", STRING), SCALAR("mode", MODE));
RULES(secrets, KEY("*", MAP, .children = grant, .short_key = "source", .rewrite = rewrite_secret));
RULES(grants, KEY("*", MAP, .children = grant, .short_key = "source"));

RULES(build,
	KEY("context", PATH, .fallback = "."),
	SCALAR("dockerfile dockerfile_inline target network isolation", STRING),
	SCALAR("no_cache pull privileged", BOOLEAN),
	SCALAR("shm_size", BYTES),
	VARIABLES("args"),
	LABELS("labels"),
	KEY("additional_contexts", MAP, .children = paths, .rewrite = rewrite_labels),
	HOSTS,
	STRINGS("tags", .merge = GN_MERGE_UNIQUE),
	KEY("cache_from cache_to platforms entitlements", LIST, .children = strings),
	KEY("secrets", LIST, .children = grants),
	KEY("ulimits", MAP, .children = ulimits));

RULES(dependency,
	KEY("condition", STRING, .fallback = "service_started",
	    .choices = "service_started service_healthy service_completed_successfully"),
	KEY("required", BOOLEAN, .fallback = "true"),
	SCALAR("restart", BOOLEAN));
RULES(dependencies, KEY("*", MAP, .children = dependency));

RULES(amounts, SCALAR("cpus", NUMBER), SCALAR("memory", BYTES), SCALAR("pids", INTEGER));
RULES(resources, KEY("limits reservations", MAP, .children = amounts));
RULES(policy,
	SCALAR("condition failure_action order", STRING),
	SCALAR("delay window monitor", DURATION),
	SCALAR("max_attempts parallelism max_replicas_per_node", INTEGER),
	SCALAR("max_failure_ratio", NUMBER));
RULES(deploy,
	SCALAR("mode endpoint_mode", STRING),
	SCALAR("replicas", INTEGER),
	LABELS("labels"),
	KEY("resources", MAP, .children = resources),
	KEY("restart_policy update_config rollback_config placement", MAP, .children = policy));

RULES(device, SCALAR("source target permissions", STRING));
RULES(devices, KEY("*", MAP, .children = device, .rewrite = rewrite_device));

RULES(env_file,
	SCALAR("path", PATH),
	KEY("format", STRING, .choices = "raw"),
	KEY("required", BOOLEAN, .fallback = "true"));
RULES(env_files, KEY("*", MAP, .children = env_file, .short_key = "path"));
RULES(extends, SCALAR("file", PATH), SCALAR("service", STRING));

RULES(healthcheck,
	STRINGS("test", .rewrite = rewrite_test, .merge = GN_MERGE_REPLACE),
	SCALAR("interval timeout start_period start_interval", DURATION),
	SCALAR("retries", INTEGER),
	SCALAR("disable", BOOLEAN));

RULES(hook,
	COMMAND("command"),
	VARIABLES("environment"),
	SCALAR("user working_dir", STRING),
	SCALAR("privileged", BOOLEAN));
RULES(hooks, KEY("*", MAP, .children = hook));
RULES(logging, SCALAR("driver", STRING), OPTIONS("options"));

RULES(attachment,
	STRINGS("aliases link_local_ips", .merge = GN_MERGE_UNIQUE),
	SCALAR("ipv4_address ipv6_address mac_address interface_name", STRING),
	SCALAR("priority gw_priority", INTEGER),
	OPTIONS("driver_opts"));
RULES(attachments, KEY("*", MAP, .children = attachment));

RULES(port,
	KEY("mode", STRING, .fallback = "ingress"),
	KEY("protocol", STRING, .fallback = "tcp"),
	SCALAR("name host_ip published app_protocol", STRING),
	SCALAR("target", INTEGER));
RULES(ports, KEY("*", MAP, .children = port));

RULES(mount_options,
	SCALAR("propagation recursive selinux subpath", STRING),
	SCALAR("create_host_path nocopy", BOOLEAN),
	SCALAR("size", BYTES),
	SCALAR("mode", INTEGER),
	LABELS("labels"));
RULES(mount,
	KEY("type", STRING, .choices = "bind volume tmpfs cluster npipe image"),
	SCALAR("source target consistency", STRING),
	SCALAR("read_only", BOOLEAN),
	KEY("bind volume tmpfs image", MAP, .children = mount_options));
RULES(mounts, KEY("*", MAP, .children = mount, .rewrite = rewrite_mount));

RULES(service,
	SCALAR("cgroup cgroup_parent container_name cpuset domainname hostname image ipc isolation "
	       "mac_address network_mode pid platform pull_policy restart runtime stop_signal user "
	       "userns_mode uts working_dir", STRING),
	SCALAR("attach init oom_kill_disable privileged read_only stdin_open tty use_api_socket", BOOLEAN),
	SCALAR("cpu_count cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares oom_score_adj "
	       "pids_limit scale", INTEGER),
	SCALAR("cpus cpu_percent", NUMBER),
	SCALAR("mem_limit mem_reservation mem_swappiness memswap_limit shm_size", BYTES),
	SCALAR("stop_grace_period", DURATION),
	COMMAND("command entrypoint"),
	VARIABLES("environment"),
	LABELS("annotations labels sysctls"),
	OPTIONS("storage_opt"),
	HOSTS,
	STRINGS("cap_add cap_drop device_cgroup_rules dns_opt expose external_links group_add links "
		"profiles security_opt volumes_from", .merge = GN_MERGE_UNIQUE),
	STRINGS("dns_search tmpfs", .rewrite = rewrite_list, .merge = GN_MERGE_UNIQUE),
	STRINGS("dns", .rewrite = rewrite_servers, .merge = GN_MERGE_UNIQUE),
	KEY("build", MAP, .children = build, .short_key = "context"),
	KEY("configs", LIST, .children = grants, .merge = GN_MERGE_UNIQUE, .identity = { "target" }),
	KEY("depends_on", MAP, .children = dependencies, .rewrite = rewrite_dependencies),
	KEY("deploy", MAP, .children = deploy),
	KEY("devices", LIST, .children = devices, .merge = GN_MERGE_UNIQUE, .identity = { "target" }),
	KEY("env_file", LIST, .children = env_files, .rewrite = rewrite_list, .merge = GN_MERGE_UNIQUE,
	    .identity = { "path" }),
	KEY("extends", MAP, .children = extends, .short_key = "service"),
	KEY("healthcheck", MAP, .children = healthcheck),
	KEY("label_file", LIST, .children = paths, .rewrite = rewrite_list),
	KEY("logging", MAP, .children = logging, .merge = GN_MERGE_LOGGING),
	KEY("networks", MAP, .children = attachments, .rewrite = rewrite_names),
	KEY("ports", LIST, .children = ports, .rewrite = rewrite_ports, .merge = GN_MERGE_UNIQUE,
	    .identity = { "target", "host_ip", "published", "protocol" }),
	KEY("post_start pre_stop", LIST, .children = hooks),
	KEY("secrets", LIST, .children = secrets, .merge = GN_MERGE_UNIQUE, .identity = { "target" }),
	KEY("ulimits", MAP, .children = ulimits),
	KEY("volumes", LIST, .children = mounts, .merge = GN_MERGE_UNIQUE, .identity = { "target" }));
RULES(services, KEY("*", MAP, .children = service));

RULES(subnet, SCALAR("subnet ip_range gateway", STRING), OPTIONS("aux_addresses"));
RULES(subnets, KEY("*", MAP, .children = subnet));
RULES(ipam,
	SCALAR("driver", STRING),
	KEY("config", LIST, .children = subnets, .merge = GN_MERGE_SUBNETS),
	OPTIONS("options"));

/* A network, volume, secret or config. */
RULES(resource,
	SCALAR("name driver template_driver environment content", STRING),
	SCALAR("external internal attachable enable_ipv4 enable_ipv6", BOOLEAN),
	SCALAR("file", PATH),
	LABELS("labels"),
	OPTIONS("driver_opts"),
	KEY("ipam", MAP, .children = ipam));
RULES(definitions, KEY("*", MAP, .children = resource, .rewrite = rewrite_resource));

RULES(include,
	KEY("path env_file", LIST, .children = paths, .rewrite = rewrite_list),
	SCALAR("project_directory", PATH));
RULES(includes, KEY("*", MAP, .children = include, .short_key = "path"));

RULES(project,
	SCALAR("name version", STRING),
	KEY("include", LIST, .children = includes),
	KEY("services", MAP, .children = services),
	KEY("networks volumes secrets configs", MAP, .children = definitions));
/* clang-format on */

const struct gn_model_rule gn_model_project = KEY("", MAP, .children = project);

const struct gn_model_rule *gn_model_rule_of(const struct gn_model_rule *rule, const char *key)
{
	for (const struct gn_model_rule *r = rule ? rule->children : NULL; r && r->keys; r++) {
		if (*r->keys == '*' || (key && !strchr(key, ' ') && gn_has_word(r->keys, key)))
			return r;
	}
	return NULL;
}
