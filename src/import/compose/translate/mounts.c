/* SPDX-License-Identifier: MIT */
/* Translates the volumes, tmpfs mounts, configs and secrets of a service. */
#include <inttypes.h>
#include <string.h>

#include "import/compose/translate/internal.h"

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
					   gn_tree_get(s->out, "volumes")->n),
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
