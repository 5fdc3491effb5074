/* SPDX-License-Identifier: MIT */
/* Loads the files of a Compose project into one tree, following their `extends` and `include` keys. Values
 * that come from the environment are filled in here, because an included project has its own variables. */
#include <string.h>

#include "import/compose/loader.h"

enum { NESTING_MAX = 32 };

/* The services of a document, or of a file that `extends` names. */
struct service_file {
	struct gn_model_scope scope;
	struct gn_yaml *services;
	struct gn_yaml *loaded; /* shared map from the path of each extended file to its services */
};

struct gn_yaml *gn_model_parse(struct gn_model_loader *l, const char *text, size_t n, uint32_t source)
{
	const struct gn_location start = { source, 1, 1 };

	if (n > l->file_bytes)
		gn_model_fail(l, start, "the file is larger than the limit of %zu bytes", l->file_bytes);
	gn_model_spend(l, start, 8 * n, 0);
	struct gn_yaml *documents = gn_yaml_parse_stream(l->reader, text, n, source);

	if (!documents)
		longjmp(l->abort, 1);
	GN_EACH (y, documents) {
		if (y->kind != GN_YAML_MAP && !gn_yaml_is_null(y))
			gn_model_fail(l, y->loc,
				      "a Compose file must be a YAML map with the key \"services\"");
	}
	return documents;
}

struct gn_yaml *gn_model_parse_file(struct gn_model_loader *l, struct gn_location at, const char *path)
{
	uint32_t source;
	const char *text = gn_model_read(l, at, path, &source);

	return gn_model_parse(l, text, strlen(text), source);
}

static struct gn_yaml *long_form(const struct gn_model_scope *s, const struct gn_yaml *document)
{
	if (document->kind != GN_YAML_MAP)
		return gn_model_node(s->loader, GN_YAML_MAP, document->loc);
	struct gn_yaml *y = gn_model_expand(s, document);

	gn_model_convert(s, &gn_model_project, y, "");
	return y;
}

static struct service_file extended_file(const struct service_file *from, const struct gn_yaml *path)
{
	struct gn_model_loader *l = from->scope.loader;
	struct service_file f = *from;

	f.scope.directory = gn_model_directory(l, path->loc, path->text);
	f.services = gn_model_get(l, f.loaded, path->text);
	if (f.services)
		return f;
	struct gn_yaml *root = gn_model_node(l, GN_YAML_MAP, path->loc);

	GN_EACH (document, gn_model_parse_file(l, path->loc, path->text))
		gn_model_merge(l, &gn_model_project, root, long_form(&f.scope, document));
	f.services = gn_model_put(l, f.loaded, path->text, gn_model_open(l, root, "services"));
	return f;
}

/* Merge @service into a copy of the service that it extends, and replace it with the result. */
static void apply_extends(const struct service_file *f, struct gn_yaml *service, unsigned depth)
{
	struct gn_model_loader *l = f->scope.loader;
	struct gn_yaml *extends = gn_model_get(l, service, "extends");

	if (!extends || extends->text)
		return;
	const char *name = gn_model_text(l, extends, "service", NULL),
		   *path = gn_model_text(l, extends, "file", NULL);

	if (!name)
		gn_model_fail(l, extends->loc, "\"extends\" needs the key \"service\"");
	if (depth > NESTING_MAX)
		gn_model_fail(l, extends->loc,
			      "\"extends\" forms a cycle, or is nested more than %d levels deep",
			      NESTING_MAX);
	const struct service_file other = path ? extended_file(f, gn_model_get(l, extends, "file")) : *f;
	struct gn_yaml *base = gn_model_get(l, other.services, name);

	if (!base || base->kind != GN_YAML_MAP)
		gn_model_fail(l, extends->loc, "\"extends\" names the service \"%s\", which is not in %s",
			      name, path ? path : "this file");
	apply_extends(&other, base, depth + 1);
	gn_model_take(l, service, "extends");
	struct gn_yaml *merged = gn_model_copy(l, base);

	gn_model_merge(l, gn_model_rule_of(gn_model_rule_of(&gn_model_project, "services"), name), merged,
		       service);
	service->first = merged->first;
	service->last = merged->last;
	service->n = merged->n;
}

/* Move the services and resources of the @included project into the including document @root. */
static void import_project(struct gn_model_loader *l, struct gn_yaml *root, const struct gn_yaml *included)
{
	char place[GN_LOCATION_TEXT];

	GN_EACH (section, included) {
		if (!gn_has_word("services networks volumes secrets configs", section->key) ||
		    section->kind != GN_YAML_MAP) {
			if (!strcmp(section->key, "x-gossipnet") ||
			    (strncmp(section->key, "x-", 2) && strcmp(section->key, "name")))
				gn_yaml_warn(l->reader, section->key_loc,
					     "the key \"%s\" is ignored in an included file", section->key);
			continue;
		}
		struct gn_yaml *into = gn_model_open(l, root, section->key);

		GN_EACH_SAFE (y, section) {
			const struct gn_yaml *same = gn_model_get(l, into, y->key);

			if (!same)
				gn_yaml_append(into, y);
			else if (!gn_model_equal(l, y, same))
				gn_model_fail(
					l, same->key_loc,
					"\"%s\" is also defined at %s, which \"include\" adds; rename one, or change it in an override file",
					y->key, gn_location_text(l->reader->diag, y->key_loc, place));
		}
	}
}

static void apply_include(const struct gn_model_scope *outer, struct gn_yaml *root,
			  const struct gn_yaml *entry, unsigned depth)
{
	struct gn_model_loader *l = outer->loader;
	const struct gn_yaml *paths = gn_model_get(l, entry, "path"), *first = gn_model_first(paths);
	const struct gn_yaml *env_files = gn_model_get(l, entry, "env_file");

	if (!first)
		gn_model_fail(l, entry->loc, "an entry of \"include\" needs the key \"path\"");
	if (depth > NESTING_MAX)
		gn_model_fail(l, entry->loc,
			      "\"include\" forms a cycle, or is nested more than %d levels deep",
			      NESTING_MAX);
	struct gn_model_scope s = *outer;
	struct gn_yaml *files = gn_model_node(l, GN_YAML_LIST, entry->loc);

	s.directory =
		gn_model_text(l, entry, "project_directory", gn_model_directory(l, first->loc, first->text));
	s.variables = gn_model_read_environment(&s, gn_model_first(env_files) ? env_files : NULL, entry->loc);
	GN_EACH (path, paths)
		gn_yaml_append(files, gn_model_parse_file(l, path->loc, path->text));
	import_project(l, root, gn_model_load(&s, files, depth + 1));
}

/* Give the variables without a value in @map the values that the project has for them. A variable that has
 * none there either stays in @map only if @keep_unset is true. */
static void inherit_variables(const struct gn_model_scope *s, struct gn_yaml *map, bool keep_unset)
{
	GN_EACH (y, map) {
		const char *value = gn_yaml_is_null(y) ? gn_model_lookup(s, y->key) : NULL;

		if (value) {
			y->text = value;
			y->quoted = true;
		} else if (!keep_unset && gn_yaml_is_null(y)) {
			gn_model_take(s->loader, map, y->key);
		}
	}
}

static void keep_secret_variables(const struct gn_model_scope *s, const struct gn_yaml *section)
{
	GN_EACH (y, section) {
		const char *name = gn_model_text(s->loader, y, "environment", NULL),
			   *value = name ? gn_model_lookup(s, name) : NULL;

		if (value)
			gn_model_set(s->loader, s->loader->secret_variables, name, value);
	}
}

struct gn_yaml *gn_model_load(const struct gn_model_scope *s, const struct gn_yaml *files, unsigned depth)
{
	struct gn_model_loader *l = s->loader;
	struct gn_yaml *root = gn_model_node(l, GN_YAML_MAP, files->first->loc);
	struct service_file f = { .scope = *s, .loaded = gn_model_node(l, GN_YAML_MAP, root->loc) };

	GN_EACH (file, files) {
		GN_EACH (document, file) {
			struct gn_yaml *y = long_form(s, document);

			f.services = gn_model_get(l, y, "services");
			GN_EACH (service, f.services)
				apply_extends(&f, service, 0);
			GN_EACH (entry, gn_model_take(l, y, "include"))
				apply_include(s, y, entry, depth);
			gn_model_merge(l, &gn_model_project, root, y);
		}
	}
	gn_model_take(l, root, "version");
	gn_model_complete(s, &gn_model_project, root);
	GN_EACH (service, gn_model_get(l, root, "services")) {
		inherit_variables(s, gn_model_get(l, service, "environment"), true);
		inherit_variables(s, gn_model_get(l, gn_model_get(l, service, "build"), "args"), false);
	}
	keep_secret_variables(s, gn_model_get(l, root, "secrets"));
	keep_secret_variables(s, gn_model_get(l, root, "configs"));
	return root;
}
