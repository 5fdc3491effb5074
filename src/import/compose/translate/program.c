/* SPDX-License-Identifier: MIT */
/* Translates the keys of a service that describe its container, its mounts and how it is supervised. */
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "config/units.h"
#include "import/compose/translate/internal.h"
#include "util/time.h"

/* Translates the volumes, tmpfs mounts, configs and secrets of a service. */

/* Add a mount to the service's node. It replaces an inherited mount that has the same target. */
static struct gn_yaml *add_mount(struct gn_translation *t, struct gn_compose_service *s,
				 struct gn_yaml *mount)
{
	struct gn_yaml *list = gn_tree_open(t, s->out, "volumes", GN_YAML_LIST, mount);

	GN_EACH (old, gn_tree_get(s->in, "volumes_from") ? list : NULL)
		if (gn_tree_is(old, "target", gn_tree_text(mount, "target")))
			gn_yaml_remove(list, old);
	list->block = true;
	return gn_tree_attach(list, NULL, mount);
}

static struct gn_yaml *new_mount(struct gn_translation *t, struct gn_compose_service *s, const char *type,
				 const char *target, const struct gn_yaml *from)
{
	struct gn_yaml *mount = gn_tree_new(t, GN_YAML_MAP, from);

	gn_tree_set(t, mount, "type", type, from);
	/* Docker takes a relative target from the root. */
	gn_tree_set(t, mount, "target", GN_TREE_FORMAT(t, "%s%s", *target == '/' ? "" : "/", target), from);
	return add_mount(t, s, mount);
}

/* Give @mount the source of the top-level volume that @source names. */
static void put_named_volume(struct gn_translation *t, struct gn_yaml *mount, const struct gn_yaml *source)
{
	const struct gn_yaml *all = gn_tree_get(t->model.root, "volumes");
	const struct gn_yaml *volume = gn_tree_child(all, source->text);
	const struct gn_yaml *options = gn_tree_get(volume, "driver_opts"),
			     *device = gn_tree_get(options, "device");

	if (device && strstr(gn_tree_text(options, "o"), "bind")) {
		gn_tree_set(t, mount, "type", "bind", device);
		gn_tree_put(t, mount, "source", gn_tree_copy(t, device));
		return;
	}
	if (gn_model_first(options))
		gn_compose_warn(
			t, options->key_loc,
			"the key \"driver_opts\" is ignored: the volume is a directory that starts empty");
	GN_EACH (y, all) { /* several keys may name the same volume */
		if (gn_tree_is(y, "name", gn_tree_text(volume, "name"))) {
			gn_tree_set(t, mount, "source", y->key, source);
			return;
		}
	}
}

static void put_volume(struct gn_translation *t, struct gn_compose_service *s, const struct gn_yaml *y)
{
	const struct gn_yaml *source = *gn_tree_text(y, "source") ? gn_tree_get(y, "source") : NULL;
	const struct gn_yaml *mode = gn_tree_get(y, "tmpfs.mode");
	const char *type = gn_tree_text(y, "type");

	if (!gn_has_word("volume bind tmpfs", type)) {
		gn_diag_error(t->reader->diag, y->loc,
			      "a mount of the type \"%s\" is not supported; use volume, bind or tmpfs", type);
		return;
	}
	struct gn_yaml *mount = new_mount(t, s, type, gn_tree_text(y, "target"), y);

	if (!strcmp(type, "bind"))
		gn_tree_put(t, mount, "source", gn_tree_copy(t, source));
	else if (!strcmp(type, "volume") && source)
		put_named_volume(t, mount, source);
	else if (!strcmp(type, "volume") && s->shares_volumes)
		gn_tree_set(t, mount, "source",
			    GN_TREE_FORMAT(t, "anonymous.%td.%u", s - t->services,
					   gn_tree_get(s->out, "volumes") ? gn_tree_get(s->out, "volumes")->n
									  : 0),
			    y);
	if (gn_tree_is(y, "read_only", "true"))
		gn_tree_set(t, mount, "read_only", "true", y);
	if (gn_tree_is(y, "bind.create_host_path", "true"))
		gn_tree_set(t, mount, "create", "true", y);
	if (gn_tree_is(y, "volume.nocopy", "true") && gn_tree_is(mount, "type", "volume"))
		gn_tree_set(t, mount, "copy", "false", y);
	gn_tree_put(t, mount, "subpath", gn_tree_copy(t, gn_tree_get(y, "volume.subpath")));
	if (!gn_tree_is(y, "tmpfs.size", "0"))
		gn_tree_put(t, mount, "size", gn_tree_copy(t, gn_tree_get(y, "tmpfs.size")));
	if (mode)
		gn_tree_set(t, mount, "mode", GN_TREE_FORMAT(t, "%lo", strtoul(mode->text, NULL, 10)), mode);
}

/* Convert the size of a tmpfs in the syntax of mount(8) to bytes. */
static const char *tmpfs_size(struct gn_translation *t, const char *text)
{
	static const char units[] = "kKmMgG";
	char *end;
	const uint64_t n = strtoull(text, &end, 10);
	const char *unit = *end ? strchr(units, *end) : NULL;

	return unit && n <= UINT32_MAX ? GN_TREE_FORMAT(t, "%" PRIu64, n << (10 + (unit - units) / 2 * 10))
				       : text;
}

/* Translate "TARGET[:OPTION,...]". */
static void put_tmpfs(struct gn_translation *t, struct gn_compose_service *s, const struct gn_yaml *y)
{
	const char *rest = y->text + strcspn(y->text, ":");
	struct gn_yaml *mount =
		new_mount(t, s, "tmpfs", GN_TREE_FORMAT(t, "%.*s", (int)(rest - y->text), y->text), y);

	while (*rest++) {
		const char *option = GN_TREE_FORMAT(t, "%.*s", (int)strcspn(rest, ","), rest);

		rest += strcspn(rest, ",");
		if (!strncmp(option, "size=", 5) && !strchr(option, '%'))
			gn_tree_set(t, mount, "size", tmpfs_size(t, option + 5), y);
		else if (!strncmp(option, "mode=", 5))
			gn_tree_set(t, mount, "mode", option + 5, y);
		else if (!strncmp(option, "uid=", 4) || !strncmp(option, "gid=", 4))
			gn_tree_set(t, mount, *option == 'u' ? "uid" : "gid", option + 4, y);
		else if (!strcmp(option, "ro"))
			gn_tree_set(t, mount, "read_only", "true", y);
		else if (*option && !gn_has_word("rw exec nosuid nodev", option))
			gn_compose_warn(t, y->loc,
					GN_TREE_FORMAT(t,
						       "the option \"%s\" of \"tmpfs\" is ignored: only "
						       "a size in bytes, mode, uid, gid and ro are applied",
						       option));
	}
}

/* Mount the entries of the service's key @kind, "configs" or "secrets", by default in @directory. */
static void put_files(struct gn_translation *t, struct gn_compose_service *s, const char *kind,
		      const char *directory)
{
	GN_EACH (y, gn_tree_get(s->in, kind)) {
		const char *name = gn_tree_text(y, "source"), *target = gn_tree_text(y, "target");
		const struct gn_yaml *from = gn_tree_child(gn_tree_get(t->model.root, kind), name);
		const struct gn_yaml *file = gn_tree_get(from, "file"),
				     *variable = gn_tree_get(from, "environment");
		const struct gn_yaml *text = variable ? gn_tree_child(t->model.variables, variable->text)
						      : gn_tree_get(from, "content");

		if (*target != '/')
			target = GN_TREE_FORMAT(t, "%s/%s", directory, *target ? target : name);
		struct gn_yaml *mount = new_mount(t, s, file ? "bind" : "text", target, y);

		GN_EACH (key, y) {
			if (!gn_has_word("mode uid gid", key->key))
				continue;
			if (!file)
				gn_tree_put(t, mount, key->key, gn_tree_copy(t, key));
			else if (key->text && strcmp(key->text, "0"))
				gn_compose_warn(
					t, key->key_loc,
					GN_TREE_FORMAT(
						t,
						"the key \"%s\" is ignored: the file keeps its owner and mode",
						key->key));
		}
		if (file) {
			gn_tree_put(t, mount, "source", gn_tree_copy(t, file));
			gn_tree_set(t, mount, "read_only", "true", y);
		} else if (text) {
			gn_tree_set(t, mount, "text", text->text, y);
		} else if (variable) {
			gn_diag_error(t->reader->diag, variable->loc,
				      "the variable %s, which has the contents of \"%s\", is not set",
				      variable->text, name);
		} else if (!gn_tree_is(from, "external", "true")) {
			gn_diag_error(
				t->reader->diag, from ? from->key_loc : y->loc,
				"\"%s\" needs one of the keys \"file\", \"content\" and \"environment\"",
				name);
		}
	}
}

/* Translate "SERVICE[:ro]". */
static void inherit_mounts(struct gn_translation *t, struct gn_compose_service *s, const struct gn_yaml *y)
{
	struct gn_compose_service *other = gn_compose_find(t, y->text, strcspn(y->text, ":"));

	if (!other) {
		gn_diag_error(t->reader->diag, y->loc, "\"volumes_from\" must name a service of the project");
		return;
	}
	gn_compose_put_mounts(t, other);
	gn_compose_warn(t, y->loc,
			"\"volumes_from\" shares the volumes that the Compose file lists, but not those "
			"that only an image declares");
	GN_EACH (mount, other == s ? NULL : gn_tree_get(other->out, "volumes")) {
		if (!gn_has_word("volume bind", gn_tree_text(mount, "type")))
			continue;
		struct gn_yaml *copy = add_mount(t, s, gn_tree_copy(t, mount));

		if (gn_ends_with(y->text, ":ro"))
			gn_tree_set(t, copy, "read_only", "true", y);
	}
}

void gn_compose_put_mounts(struct gn_translation *t, struct gn_compose_service *s)
{
	if (s->has_mounts)
		return;
	s->has_mounts = true;
	GN_EACH (y, gn_tree_get(s->in, "volumes_from"))
		inherit_mounts(t, s, y);
	GN_EACH (y, gn_tree_get(s->in, "volumes"))
		put_volume(t, s, y);
	GN_EACH (y, gn_tree_get(s->in, "tmpfs"))
		put_tmpfs(t, s, y);
	put_files(t, s, "configs", "");
	put_files(t, s, "secrets", "/run/secrets");
}

/* Return the first of two paths that exists in the service and is not zero, which means no limit. */
static const struct gn_yaml *limit_of(const struct gn_compose_service *s, const char *path, const char *other)
{
	if (strtod(gn_tree_text(s->in, path), NULL) > 0)
		return gn_tree_get(s->in, path);
	return other ? limit_of(s, other, NULL) : NULL;
}

/* Copy the duration or size @y in its largest unit. */
static void put_quantity(struct gn_translation *t, struct gn_compose_service *s, const char *path,
			 enum gn_quantity q, const struct gn_yaml *y)
{
	char text[GN_UNIT_TEXT];

	if (y)
		gn_tree_set(t, s->out, path,
			    GN_TREE_FORMAT(t, "%s", gn_unit_format(q, strtoull(y->text, NULL, 10), text)), y);
}

static void put_limits(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *cpus = limit_of(s, "deploy.resources.limits.cpus", "cpus");
	const struct gn_yaml *quota = limit_of(s, "cpu_quota", NULL),
			     *period = limit_of(s, "cpu_period", NULL);
	const double share =
		cpus	? strtod(cpus->text, NULL)
		: quota ? strtod(quota->text, NULL) / (period ? strtod(period->text, NULL) : 100000)
			: 0;

	gn_tree_set(t, s->out, "cpu", GN_TREE_FORMAT(t, "%g%%", GN_MAX(round(share * 10000) / 100, 1)),
		    cpus ? cpus : quota);
	put_quantity(t, s, "memory", GN_QUANTITY_SIZE,
		     limit_of(s, "deploy.resources.limits.memory", "mem_limit"));
	put_quantity(t, s, "container.shm_size", GN_QUANTITY_SIZE, limit_of(s, "shm_size", NULL));
	GN_EACH (y, gn_tree_get(s->in, "ulimits")) {
		const char *text = y->kind == GN_YAML_SCALAR
					   ? y->text
					   : GN_TREE_FORMAT(t, "%s:%s", gn_tree_text(y, "soft"),
							    gn_tree_text(y, "hard"));

		gn_tree_attach(gn_tree_open(t, s->out, "container.ulimits", GN_YAML_MAP, y), y->key,
			       gn_tree_scalar(t, text, y));
	}
}

static void put_pull_policy(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *y = gn_tree_get(s->in, "pull_policy");

	if (!y || gn_has_word("missing if_not_present", y->text))
		return;
	if (!strcmp(y->text, "build"))
		gn_compose_warn(
			t, y->loc,
			"\"pull_policy: build\" is ignored: an image is built again only if its files have changed");
	else if (gn_has_word("daily weekly refresh", y->text) || !strncmp(y->text, "every_", 6))
		gn_compose_warn(
			t, y->loc,
			"a periodic \"pull_policy\" is ignored: an image is fetched only if it is missing");
	else
		gn_tree_set(t, s->out, "container.pull", y->text, y);
}

static void put_security(struct gn_translation *t, struct gn_compose_service *s)
{
	GN_EACH (y, gn_tree_get(s->in, "security_opt")) {
		const size_t n = strcspn(y->text, ":=");
		const char *name = GN_TREE_FORMAT(t, "%.*s", (int)n, y->text);
		const char *value = y->text[n] ? y->text + n + 1 : "true";

		if (!strcmp(name, "no-new-privileges"))
			gn_tree_set(t, s->out, "container.no_new_privileges", value, y);
		else if (!strcmp(name, "seccomp") && !strcmp(value, "unconfined"))
			gn_tree_set(t, s->out, "container.seccomp", "false", y);
		else if (!gn_has_word("apparmor label", name) || !gn_has_word("unconfined disable", value))
			gn_compose_warn(t, y->loc,
					GN_TREE_FORMAT(t,
						       "the option \"%s\" of \"security_opt\" is ignored: "
						       "the container has gossipnet's default confinement",
						       name));
	}
	GN_EACH (y, gn_tree_get(s->in, "devices")) {
		const char *source = gn_tree_text(y, "source"), *target = gn_tree_text(y, "target");

		gn_tree_add(t, s->out, "container.devices",
			    GN_TREE_FORMAT(t, "%s:%s", source, *target ? target : source), y);
	}
}

static void put_healthcheck(struct gn_translation *t, struct gn_compose_service *s)
{
	static const char *const times[] = { "healthcheck.interval", "healthcheck.timeout",
					     "healthcheck.start_period", "healthcheck.start_interval" };
	const struct gn_yaml *check = gn_tree_get(s->in, "healthcheck"), *test = gn_tree_get(check, "test");
	const struct gn_yaml *form = gn_model_first(test);

	if (gn_tree_is(check, "disable", "true") || (form && !strcmp(form->text, "NONE"))) {
		gn_tree_set(t, s->out, "healthcheck", "false", check);
		return;
	}
	if (form) {
		struct gn_yaml *command = gn_tree_open(t, s->out, "healthcheck.command", GN_YAML_LIST, test);

		if (!strcmp(form->text, "CMD-SHELL")) {
			gn_tree_attach(command, NULL, gn_tree_scalar(t, "/bin/sh", form));
			gn_tree_attach(command, NULL, gn_tree_scalar(t, "-c", form));
		}
		for (const struct gn_yaml *y = form->next; y; y = y->next)
			gn_tree_attach(command, NULL, gn_tree_copy(t, y));
	}
	for (size_t i = 0; i < GN_ARRAY_LEN(times); i++) /* zero means the default */
		put_quantity(t, s, times[i], GN_QUANTITY_DURATION, limit_of(s, times[i], NULL));
	gn_tree_put(t, s->out, "healthcheck.retries",
		    gn_tree_copy(t, limit_of(s, "healthcheck.retries", NULL)));
}

static void put_restart(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *policy = gn_tree_get(s->in, "deploy.restart_policy");
	const struct gn_yaml *y = policy ? gn_tree_get(policy, "condition") : gn_tree_get(s->in, "restart");
	const char *written = y ? y->text : policy ? "any" : "no", *colon = strchr(written, ':');
	const char *name = GN_TREE_FORMAT(t, "%.*s", (int)strcspn(written, ":"), written);
	const char *limit = colon ? colon + 1 : gn_tree_text(policy, "max_attempts");

	y = y ? y : policy;
	if (gn_has_word("always unless-stopped any", name))
		gn_tree_set(t, s->out, "restart", "always", y);
	else if (!strcmp(name, "on-failure"))
		gn_tree_set(t, s->out, "restart", name, y);
	else if (*name && !gn_has_word("no none false", name))
		gn_diag_error(t->reader->diag, y->loc,
			      "unknown restart policy \"%s\"; use no, always, on-failure or unless-stopped",
			      written);
	if (*limit && strcmp(limit, "0") != 0 && gn_tree_get(s->out, "restart"))
		gn_tree_set(t, s->out, "max_restarts", limit, y);
}

static void put_dependencies(struct gn_translation *t, struct gn_compose_service *s)
{
	GN_EACH (y, gn_tree_get(s->in, "depends_on")) {
		const struct gn_compose_service *other = gn_compose_find(t, y->key, strlen(y->key));
		const char *condition = gn_tree_is(y, "condition", "service_healthy") ? "healthy"
					: gn_tree_is(y, "condition", "service_completed_successfully")
						? "completed"
						: "started";
		struct gn_yaml *value = gn_tree_scalar(t, condition, y);

		if (!other || !other->replicas)
			continue;
		if (gn_tree_is(y, "required", "false")) {
			value = gn_tree_new(t, GN_YAML_MAP, y);
			gn_tree_set(t, value, "condition", condition, y);
			gn_tree_set(t, value, "required", "false", y);
		}
		gn_tree_attach(gn_tree_open(t, s->out, "depends_on", GN_YAML_MAP, y), other->node, value);
	}
}

void gn_compose_put_program(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *grace = gn_tree_get(s->in, "stop_grace_period");

	if (!gn_tree_get(s->out, "image") && !gn_tree_get(s->out, "build"))
		gn_diag_error(t->reader->diag, s->in->key_loc,
			      "the service \"%s\" needs the key \"image\" or \"build\"", s->in->key);
	gn_tree_set(t, s->out, "container.variables", "false", s->in);
	put_pull_policy(t, s);
	put_security(t, s);
	put_limits(t, s);
	put_healthcheck(t, s);
	put_dependencies(t, s);
	put_restart(t, s);
	if (!grace)
		gn_tree_set(t, s->out, "stop.patience", "10s", s->in);
	else if (strtod(grace->text, NULL) < (double)GN_MSEC)
		gn_tree_set(t, s->out, "stop.patience", "1ms", grace);
	else
		put_quantity(t, s, "stop.patience", GN_QUANTITY_DURATION, grace);
	gn_tree_set(t, s->out, "expect", "no failure", s->in);
}
