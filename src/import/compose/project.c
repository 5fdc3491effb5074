/* SPDX-License-Identifier: MIT */
/*
 * Loads the files of a project, converts and merges their values, and follows their `extends` and `include`
 * keys.
 */
#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "import/compose/loader.h"

/* Converts values to the types of their rules. A string is accepted for every type of scalar, because the
 * value of a variable is always a string. */

enum { VALUE_TEXT = 40 };

/* Read a decimal number without sign and exponent, and advance *@s. */
static bool read_decimal(const char **s, long double *ret)
{
	const size_t n = strspn(*s, "0123456789.");
	char digits[VALUE_TEXT], *end;

	if (!n || n >= sizeof(digits))
		return false;
	snprintf(digits, sizeof(digits), "%.*s", (int)n, *s);
	*ret = strtold(digits, &end);
	*s += n;
	return !*end;
}

static bool convert_boolean(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	static const char *const words[] = { "false", "true", "no", "yes", "off", "on", "n", "y" };

	for (size_t i = 0; i < GN_ARRAY_LEN(words); i++) {
		if (!strcasecmp(y->text, words[i]))
			return snprintf(ret, VALUE_TEXT, "%s", words[i % 2]);
	}
	return false;
}

static bool parse_integer(const char *text, int base, long long *ret)
{
	char *end;

	errno = 0;
	*ret = strtoll(text, &end, base);
	return end > text && !*end && !errno && !isspace((unsigned char)*text);
}

static bool convert_integer(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	long long value;

	return parse_integer(y->text, 10, &value) && snprintf(ret, VALUE_TEXT, "%lld", value);
}

static bool convert_number(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	char *end;
	const double value = strtod(y->text, &end);

	return end > y->text && !*end && isfinite(value) && snprintf(ret, VALUE_TEXT, "%.9g", value);
}

/* A string is octal. A number was octal only if it had a leading zero. */
static bool convert_mode(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	long long value;

	return parse_integer(y->text, y->quoted ? 8 : 10, &value) && value >= 0 &&
	       snprintf(ret, VALUE_TEXT, "0%llo", (unsigned long long)value);
}

static bool convert_duration(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	static const struct {
		const char *name;
		double ns;
	} units[] = { { "ns", 1 },	{ "us", 1e3 },	  { "\xc2\xb5s", 1e3 }, { "\xce\xbcs", 1e3 },
		      { "ms", 1e6 },	{ "s", 1e9 },	  { "m", 60e9 },	{ "h", 3600e9 },
		      { "d", 86400e9 }, { "w", 604800e9 } };
	long double sum = 0, value;

	for (const char *s = strcmp(y->text, "0") ? y->text : "0s"; *s;) {
		size_t i = 0;

		if (!read_decimal(&s, &value))
			return false;
		while (i < GN_ARRAY_LEN(units) && strncmp(s, units[i].name, strlen(units[i].name)))
			i++;
		if (i == GN_ARRAY_LEN(units))
			return false;
		s += strlen(units[i].name);
		sum += value * units[i].ns;
	}
	return *y->text && sum < 9e18L && snprintf(ret, VALUE_TEXT, "%.0Lfns", sum);
}

/* All units are powers of 1024, whether they are written k, kb or kib. */
static bool convert_bytes(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	static const char prefixes[] = "kmgtp";
	const char *s = y->text;
	long double value;

	if (convert_integer(y, ret))
		return true;
	if (!read_decimal(&s, &value))
		return false;
	s += *s == ' ';
	const char *prefix = *s ? strchr(prefixes, tolower((unsigned char)*s)) : NULL;

	if (prefix) {
		value *= (long double)(UINT64_C(1024) << 10 * (prefix - prefixes));
		s += strcasecmp(s + 1, "ib") ? 1 : 2;
	}
	return (!*s || !strcasecmp(s, "b")) && value < 9e18L &&
	       snprintf(ret, VALUE_TEXT, "%" PRId64, (int64_t)value);
}

static const struct type {
	const char *description;
	bool (*convert)(const struct gn_yaml *y, char ret[VALUE_TEXT]);
	enum gn_yaml_kind kind;
	bool is_string;
} types[] = {
	[GN_MODEL_STRING] = { "a string", NULL, GN_YAML_SCALAR, true },
	[GN_MODEL_BOOLEAN] = { "true or false", convert_boolean, GN_YAML_SCALAR, false },
	[GN_MODEL_INTEGER] = { "an integer", convert_integer, GN_YAML_SCALAR, false },
	[GN_MODEL_NUMBER] = { "a number", convert_number, GN_YAML_SCALAR, false },
	[GN_MODEL_DURATION] = { "a duration such as 1m30s", convert_duration, GN_YAML_SCALAR, true },
	[GN_MODEL_BYTES] = { "a size such as 512m", convert_bytes, GN_YAML_SCALAR, false },
	[GN_MODEL_MODE] = { "an octal mode such as 0440", convert_mode, GN_YAML_SCALAR, true },
	[GN_MODEL_PATH] = { "a path", NULL, GN_YAML_SCALAR, true },
	[GN_MODEL_LIST] = { "a list", NULL, GN_YAML_LIST, false },
	[GN_MODEL_MAP] = { "a map", NULL, GN_YAML_MAP, false },
	[GN_MODEL_LIMIT] = { "an integer or a map of soft and hard", convert_integer, GN_YAML_SCALAR, false },
};

static bool is_url(const char *path)
{
	return strstr(path, "://") || !strncmp(path, "service:", 8) || !strncmp(path, "git@", 4) ||
	       !strncmp(path, "github.com/", 11);
}

static void convert_scalar(const struct gn_model_scope *s, const struct gn_model_rule *rule,
			   struct gn_yaml *y, const char *name)
{
	const struct type *type = &types[rule->type];
	char text[VALUE_TEXT];

	if (type->convert && !type->convert(y, text))
		gn_model_fail(s->loader, y->loc, "\"%s\" must be %s, not \"%.60s\"", name, type->description,
			      y->text);
	if (rule->choices && (strchr(y->text, ' ') || !gn_has_word(rule->choices, y->text)))
		gn_model_fail(s->loader, y->loc, "\"%s\" cannot be \"%.60s\"; the choices are: %s", name,
			      y->text, rule->choices);
	if (type->convert)
		y->text = gn_model_slice(s->loader, y->loc, text, strlen(text));
	if (rule->type == GN_MODEL_PATH && !is_url(y->text))
		y->text = gn_model_path(s, y->loc, y->text);
	y->quoted = type->is_string;
}

/* Convert @y to the long syntax and check the types of its values. @name is the key for messages. */
static void convert(const struct gn_model_scope *s, const struct gn_model_rule *rule, struct gn_yaml *y,
		    const char *name)
{
	if (!rule || y->tag == GN_YAML_RESET ||
	    (gn_yaml_is_null(y) && y->key && (*rule->keys != '*' || rule->type != GN_MODEL_MAP)))
		return;
	if (gn_yaml_is_null(y) && !y->key)
		gn_model_fail(s->loader, y->loc, "an entry of \"%s\" is empty", name);
	if (gn_yaml_is_null(y)) /* a name without settings, such as that of a volume */
		gn_model_become(s->loader, y, GN_YAML_MAP);
	if (rule->short_key && y->text)
		gn_model_put(s->loader, y, rule->short_key, gn_model_become(s->loader, y, GN_YAML_MAP));
	if (rule->rewrite)
		rule->rewrite(s, y);
	if (y->kind != types[rule->type].kind && (rule->type != GN_MODEL_LIMIT || y->kind != GN_YAML_MAP))
		gn_model_fail(s->loader, y->loc, "%s\"%s\" must be %s", y->key ? "" : "an entry of ", name,
			      types[rule->type].description);
	if (y->kind == GN_YAML_SCALAR)
		convert_scalar(s, rule, y, name);
	GN_EACH (child, y)
		convert(s, gn_model_rule_of(rule, child->key), child, child->key ? child->key : name);
}

/* Merges values in the long syntax (Compose specification, "Merge and override"), and completes the result.
 * A value with the tag !reset stays in the tree as a null until then, because it applies both to the service
 * that is extended and to the earlier files. */

/* Merge the map @over into the map @base. @over is consumed. */
static void merge_maps(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
		       struct gn_yaml *over);

static bool changes_driver(struct gn_model_loader *l, const struct gn_yaml *base, const struct gn_yaml *over)
{
	const char *before = gn_model_text(l, base, "driver", NULL);

	return before && strcmp(before, gn_model_text(l, over, "driver", before));
}

static void merge_subnets(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
			  struct gn_yaml *over)
{
	const struct gn_yaml *earlier = gn_model_become(l, base, GN_YAML_LIST);

	GN_EACH (subnet, over) {
		const char *prefix = gn_model_text(l, subnet, "subnet", "");
		const struct gn_yaml *same = earlier->first;

		gn_model_spend(l, subnet->loc, 0, earlier->n);
		while (same && strcmp(gn_model_text(l, same, "subnet", ""), prefix))
			same = same->next;
		struct gn_yaml *merged =
			same ? gn_model_copy(l, same) : gn_model_node(l, GN_YAML_MAP, subnet->loc);

		merge_maps(l, rule->children, gn_model_put(l, base, NULL, merged), subnet);
	}
}

/* Merge @over into @base. Return: false if @over replaces @base instead. */
static bool merge_value(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
			struct gn_yaml *over)
{
	const enum gn_model_merge how = rule ? rule->merge : GN_MERGE_DEFAULT;

	if (over->tag || how == GN_MERGE_REPLACE || how == GN_MERGE_VARIABLE)
		return false;
	if (gn_yaml_is_null(over))
		return true;
	if (base->kind != over->kind || base->kind == GN_YAML_SCALAR ||
	    (how == GN_MERGE_LOGGING && changes_driver(l, base, over)))
		return false;
	if (base->kind == GN_YAML_MAP) {
		merge_maps(l, rule, base, over);
	} else if (how == GN_MERGE_SUBNETS) {
		merge_subnets(l, rule, base, over);
	} else {
		GN_EACH_SAFE (y, over)
			gn_yaml_append(base, y);
	}
	return true;
}

static void merge_maps(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
		       struct gn_yaml *over)
{
	GN_EACH_SAFE (y, over) {
		struct gn_yaml *old = gn_model_get(l, base, y->key);

		if (!old || !merge_value(l, gn_model_rule_of(rule, y->key), old, y))
			gn_model_put(l, base, y->key, y);
	}
}

static const char *identity(struct gn_model_loader *l, const struct gn_model_rule *rule,
			    const struct gn_yaml *item)
{
	if (item->text)
		return item->text;
	const char *source = gn_model_text(l, item, "source", ""); /* the default target of a config */
	const char *text =
		gn_model_text(l, item, rule->identity[0], gn_model_format(l, item->loc, "/%s", source));

	for (size_t i = 1; i < GN_ARRAY_LEN(rule->identity) && rule->identity[i]; i++) {
		const char *part = gn_model_text(l, item, rule->identity[i], "");

		text = gn_model_format(l, item->loc, "%s %s", text, strcmp(part, "0.0.0.0") ? part : "");
	}
	return text;
}

/* Of the items with the same identity, keep the last one, at the position of the first. */
static void remove_duplicates(struct gn_model_loader *l, const struct gn_model_rule *rule,
			      struct gn_yaml *list)
{
	const size_t size = 2 * (size_t)list->n + 1;
	struct slot {
		const char *identity;
		struct gn_yaml *item;
	} *table = gn_model_alloc(l, list->loc, size * sizeof(*table));

	GN_EACH_SAFE (y, gn_model_become(l, list, GN_YAML_LIST)) {
		const char *text = identity(l, rule, y);
		size_t i = gn_hash_bytes(GN_HASH_START, text, strlen(text)) % size;

		for (; table[i].item && strcmp(table[i].identity, text); i = (i + 1) % size)
			gn_model_spend(l, y->loc, 0, 1);
		if (table[i].item) {
			y->next = table[i].item->next;
			*table[i].item = *y;
		} else {
			table[i] = (struct slot){ text, y };
			gn_yaml_append(list, y);
		}
	}
}

/* Remove nulls, duplicates and tags from a merged value, and add the defaults. */
static void complete(const struct gn_model_scope *s, const struct gn_model_rule *rule, struct gn_yaml *y)
{
	struct gn_model_loader *l = s->loader;
	struct gn_yaml *child = y->first;

	y->tag = GN_YAML_UNTAGGED;
	y->first = y->last = NULL;
	y->n = 0;
	for (struct gn_yaml *next; child; child = next) {
		const struct gn_model_rule *r = gn_model_rule_of(rule, child->key);

		next = child->next;
		if (child->tag == GN_YAML_RESET ||
		    (r && r->merge != GN_MERGE_VARIABLE && gn_yaml_is_null(child)))
			continue;
		complete(s, r, child);
		gn_yaml_append(y, child);
	}
	if (rule && rule->merge == GN_MERGE_UNIQUE)
		remove_duplicates(l, rule, y);
	for (const struct gn_model_rule *r = rule && y->kind == GN_YAML_MAP ? rule->children : NULL;
	     r && r->keys; r++) {
		if (r->fallback && !gn_model_get(l, y, r->keys))
			convert(s, r, gn_model_set(l, y, r->keys, r->fallback), r->keys);
	}
}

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

	convert(s, &gn_model_project, y, "");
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
		merge_maps(l, &gn_model_project, root, long_form(&f.scope, document));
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

	merge_maps(l, gn_model_rule_of(gn_model_rule_of(&gn_model_project, "services"), name), merged,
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

struct gn_yaml *gn_model_read_environment(const struct gn_model_scope *s, const struct gn_yaml *files,
					  struct gn_location at)
{
	struct gn_model_loader *l = s->loader;
	struct gn_yaml *all = gn_model_node(l, GN_YAML_MAP, at);
	const char *standard = gn_model_path(s, at, ".env");

	GN_EACH (file, files)
		gn_model_read_dotenv(s, file->loc, file->text, false, all);
	if (!files && gn_model_exists(l, standard))
		gn_model_read_dotenv(s, at, standard, false, all);
	GN_EACH (y, s->variables)
		gn_model_set(l, all, y->key, y->text);
	return all;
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
			merge_maps(l, &gn_model_project, root, y);
		}
	}
	gn_model_take(l, root, "version");
	complete(s, &gn_model_project, root);
	GN_EACH (service, gn_model_get(l, root, "services")) {
		inherit_variables(s, gn_model_get(l, service, "environment"), true);
		inherit_variables(s, gn_model_get(l, gn_model_get(l, service, "build"), "args"), false);
	}
	keep_secret_variables(s, gn_model_get(l, root, "secrets"));
	keep_secret_variables(s, gn_model_get(l, root, "configs"));
	return root;
}
