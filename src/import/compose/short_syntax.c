/* SPDX-License-Identifier: MIT */
/* Rewrites the short forms of values in the long syntax. A value of an unexpected kind is left as it is, and
 * gn_model_convert() reports it. */
#include <ctype.h>
#include <string.h>

#include "import/compose/loader.h"
#include "util/ip.h"
#include "util/words.h"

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

void gn_rewrite_list(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->text)
		gn_model_put(s->loader, y, NULL, gn_model_become(s->loader, y, GN_YAML_LIST));
}

/* An empty name server, as from an unset variable, is dropped. */
void gn_rewrite_servers(const struct gn_model_scope *s, struct gn_yaml *y)
{
	gn_rewrite_list(s, y);
	GN_MODEL_EACH (server, y) {
		if (server->quoted && server->text && !*server->text)
			server->tag = GN_YAML_RESET;
	}
}

void gn_rewrite_secret(const struct gn_model_scope *s, struct gn_yaml *y)
{
	const char *source = gn_model_text(s->loader, y, "source", NULL);

	if (source && !gn_model_text(s->loader, y, "target", NULL))
		gn_model_set(s->loader, y, "target",
			     gn_model_format(s->loader, y->loc, "/run/secrets/%s", source));
}

void gn_rewrite_assignments(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	GN_MODEL_EACH (item, gn_model_become(s->loader, y, GN_YAML_MAP)) {
		char *value = entry_text(s->loader, item, "NAME=value");
		const char *name = strsep(&value, "=");

		set_from(s->loader, y, name, value, item);
	}
}

void gn_rewrite_labels(const struct gn_model_scope *s, struct gn_yaml *y)
{
	gn_rewrite_assignments(s, y);
	GN_MODEL_EACH (label, y) {
		if (gn_yaml_is_null(label)) {
			label->text = "";
			label->quoted = true;
		}
	}
}

void gn_rewrite_names(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	GN_MODEL_EACH (item, gn_model_become(s->loader, y, GN_YAML_MAP))
		gn_model_put(s->loader, y, entry_text(s->loader, item, "NAME"),
			     gn_model_node(s->loader, GN_YAML_MAP, item->loc));
}

/* The short form states the defaults, so it overrides the condition of an earlier file. */
void gn_rewrite_dependencies(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	gn_rewrite_names(s, y);
	GN_MODEL_EACH (dependency, y) {
		gn_model_set(s->loader, dependency, "condition", "service_started");
		gn_model_set(s->loader, dependency, "required", "true");
	}
}

void gn_rewrite_command(const struct gn_model_scope *s, struct gn_yaml *y)
{
	struct gn_model_loader *l = s->loader;
	const char *const *words, *rest;

	if (!y->text)
		return;
	const int r = gn_split_words(l->reader->arena, y->text, &words, &rest);

	if (gn_diag_oom(l->reader->diag, r != -ENOMEM))
		longjmp(l->abort, 1);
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

void gn_rewrite_test(const struct gn_model_scope *s, struct gn_yaml *y)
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

void gn_rewrite_hosts(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->text)
		return;
	GN_MODEL_EACH (host, gn_model_become(s->loader, y, GN_YAML_LIST)) {
		if (host->key && host->kind == GN_YAML_LIST) {
			GN_MODEL_EACH (address, host)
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

void gn_rewrite_ports(const struct gn_model_scope *s, struct gn_yaml *y)
{
	if (y->kind != GN_YAML_LIST)
		return;
	for (struct gn_yaml *item = gn_model_become(s->loader, y, GN_YAML_LIST)->first, *next; item;
	     item = next) {
		next = item->next;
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

void gn_rewrite_mount(const struct gn_model_scope *s, struct gn_yaml *y)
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

void gn_rewrite_device(const struct gn_model_scope *s, struct gn_yaml *y)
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
void gn_rewrite_resource(const struct gn_model_scope *s, struct gn_yaml *y)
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
