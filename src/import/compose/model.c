/* SPDX-License-Identifier: MIT */
/* Recognizes Compose files, builds the model of a project, and resolves and checks its services. */
#include "import/compose/model.h"

#include <ctype.h>
#include <jansson.h>
#include <limits.h>
#include <pwd.h>
#include <string.h>
#include <yaml.h>

#include "import/compose/loader.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/utf8.h"

/* Resolves the references of the merged project's services, and checks that they are consistent. */

struct resolver {
	const struct gn_model_scope *scope;
	struct gn_model_loader *l;
	struct gn_diagnostics *diag;
	struct gn_yaml *root, *services;
	struct gn_yaml *disabled; /* the services that no profile enables */
	struct gn_yaml *defined;  /* the sections with the resources that no service has used yet */
};

static bool is_enabled(struct resolver *r, const struct gn_yaml *service, const struct gn_yaml *active)
{
	const struct gn_yaml *profiles = gn_model_get(r->l, service, "profiles");

	GN_EACH (profile, profiles) {
		gn_model_spend(r->l, profile->loc, 0, active->n);
		GN_EACH (y, active) {
			if (!strcmp(y->text, "*") || !strcmp(y->text, profile->text))
				return true;
		}
	}
	return !gn_model_first(profiles);
}

/* Add the variables of the files at @files_key to the map at @key, whose own entries take precedence. */
static void read_variable_files(struct resolver *r, struct gn_yaml *service, const char *files_key,
				const char *key, bool sees_project)
{
	const struct gn_yaml *files = gn_model_take(r->l, service, files_key);
	const struct gn_yaml *own = gn_model_get(r->l, service, key);
	const struct gn_model_scope scope = { .loader = r->l,
					      .variables = sees_project ? r->scope->variables : NULL,
					      .service_variables = sees_project ? own : NULL };

	if (!files)
		return;
	struct gn_yaml *all = gn_model_put(r->l, service, key, gn_model_node(r->l, GN_YAML_MAP, files->loc));

	GN_EACH (file, files) {
		const char *path = gn_model_text(r->l, file, "path", file->text);

		if (!path)
			gn_model_fail(r->l, file->loc, "an entry of \"env_file\" needs the key \"path\"");
		if (*gn_model_text(r->l, file, "required", "true") == 't' || gn_model_exists(r->l, path))
			gn_model_read_dotenv(&scope, file->loc, path, gn_model_get(r->l, file, "format"),
					     all);
	}
	GN_EACH (y, own)
		gn_model_put(r->l, all, y->key, gn_model_copy(r->l, y));
}

/* Add a dependency on the service that @reference names after @prefix, up to a colon. */
static void imply_dependency(struct resolver *r, struct gn_yaml *service, const struct gn_yaml *reference,
			     const char *prefix, bool restart)
{
	if (!reference || strncmp(reference->text, prefix, strlen(prefix)) ||
	    !strncmp(reference->text, "container:", 10))
		return;
	const char *start = reference->text + strlen(prefix);
	const char *name = gn_model_slice(r->l, reference->loc, start, strcspn(start, ":"));
	struct gn_yaml *dependencies = gn_model_open(r->l, service, "depends_on");

	if (gn_model_get(r->l, dependencies, name))
		return;
	struct gn_yaml *y =
		gn_model_put(r->l, dependencies, name, gn_model_node(r->l, GN_YAML_MAP, reference->loc));

	gn_model_set(r->l, y, "condition", "service_started");
	gn_model_set(r->l, y, "required", "true")->quoted = false;
	if (restart)
		gn_model_set(r->l, y, "restart", "true")->quoted = false;
}

static void resolve_dependencies(struct resolver *r, struct gn_yaml *service)
{
	static const char *const namespaces[] = { "network_mode", "ipc", "pid", "uts", "cgroup" };

	GN_EACH (link, gn_model_get(r->l, service, "links"))
		imply_dependency(r, service, link, "", true);
	for (size_t i = 0; i < GN_ARRAY_LEN(namespaces); i++)
		imply_dependency(r, service, gn_model_get(r->l, service, namespaces[i]), "service:", true);
	GN_EACH (from, gn_model_get(r->l, service, "volumes_from"))
		imply_dependency(r, service, from, "", false);
	GN_EACH (y, gn_model_get(r->l, service, "depends_on")) {
		if (gn_model_get(r->l, r->services, y->key))
			continue;
		if (!gn_model_get(r->l, r->disabled, y->key))
			gn_diag_error(
				r->diag, y->key_loc,
				"service \"%s\" depends on \"%s\", which is not defined in \"services\"",
				service->key, y->key);
		else if (*gn_model_text(r->l, y, "required", "true") == 't')
			gn_diag_error(r->diag, y->key_loc,
				      "service \"%s\" depends on \"%s\", whose \"profiles\" are not active; "
				      "add one of them to COMPOSE_PROFILES",
				      service->key, y->key);
	}
}

static void check_resource(struct resolver *r, const char *section, const struct gn_yaml *y)
{
	const bool external = *gn_model_text(r->l, y, "external", "false") == 't';
	unsigned sources = 0;

	GN_EACH (setting, y) {
		sources += gn_has_word("file environment content", setting->key);
		if (external && !gn_has_word("name external", setting->key) && strncmp(setting->key, "x-", 2))
			gn_diag_error(r->diag, setting->key_loc,
				      "\"%s\" cannot be combined with \"external\"", setting->key);
	}
	if (!external && sources != 1 && gn_has_word("secrets configs", section))
		gn_diag_error(r->diag, y->key_loc, "\"%s\" in \"%s\" needs exactly one of the keys %s",
			      y->key, section,
			      *section == 's' ? "\"file\" and \"environment\""
					      : "\"file\", \"environment\" and \"content\"");
}

/* Move the resource @name of @section into the model, for the reference at @at. */
static void use(struct resolver *r, const char *section, const char *name, struct gn_location at)
{
	struct gn_yaml *used = gn_model_open(r->l, r->root, section);

	if (gn_model_get(r->l, used, name))
		return;
	struct gn_yaml *y = gn_model_take(r->l, gn_model_get(r->l, r->defined, section), name);

	if (!y && !strcmp(section, "networks") && !strcmp(name, "default"))
		y = gn_model_node(r->l, GN_YAML_MAP, at);
	if (!y) {
		gn_diag_error(r->diag, at, "\"%s\" is not defined; add it to \"%s\" at the top level", name,
			      section);
		return;
	}
	check_resource(r, section, gn_model_put(r->l, used, name, y));
	if (*gn_model_text(r->l, y, "external", "false") == 'f')
		name = gn_model_format(r->l, at, "%s_%s", gn_model_text(r->l, r->root, "name", ""), name);
	if (!gn_model_get(r->l, y, "name"))
		gn_model_set(r->l, y, "name", name);
}

static void use_sources(struct resolver *r, const struct gn_yaml *owner, const char *section)
{
	GN_EACH (y, gn_model_get(r->l, owner, section)) {
		const char *source = gn_model_text(r->l, y, "source", "");

		if (strcmp(section, "volumes") ||
		    (*source && !strcmp(gn_model_text(r->l, y, "type", ""), "volume")))
			use(r, section, source, y->loc);
	}
}

static void resolve_resources(struct resolver *r, struct gn_yaml *service)
{
	const struct gn_yaml *mode = gn_model_get(r->l, service, "network_mode");
	const bool has_networks = gn_model_first(gn_model_get(r->l, service, "networks"));

	if (mode && *mode->text && has_networks)
		gn_diag_error(r->diag, mode->key_loc,
			      "\"network_mode\" cannot be combined with \"networks\"");
	if (!mode && !has_networks)
		gn_model_open(r->l, gn_model_open(r->l, service, "networks"), "default");
	GN_EACH (y, gn_model_get(r->l, service, "networks"))
		use(r, "networks", y->key, y->key_loc);
	use_sources(r, service, "volumes");
	use_sources(r, service, "configs");
	use_sources(r, service, "secrets");
	use_sources(r, gn_model_get(r->l, service, "build"), "secrets");
}

/* Check that the service's @key agrees with @other in its section `deploy`. */
static void check_same(struct resolver *r, const struct gn_yaml *service, const char *key,
		       const struct gn_yaml *section, const char *other)
{
	const struct gn_yaml *y = gn_model_get(r->l, service, key);

	if (y && strcmp(y->text, gn_model_text(r->l, section, other, y->text)))
		gn_diag_error(r->diag, y->key_loc,
			      "\"%s\" differs from \"%s\" in \"deploy\"; remove one of them", key, other);
}

static void check_service(struct resolver *r, const struct gn_yaml *service)
{
	struct gn_model_loader *l = r->l;
	const struct gn_yaml *deploy = gn_model_get(l, service, "deploy"),
			     *resources = gn_model_get(l, deploy, "resources");
	const struct gn_yaml *limits = gn_model_get(l, resources, "limits"),
			     *name = gn_model_get(l, service, "container_name");
	const struct gn_yaml *test =
		gn_model_first(gn_model_get(l, gn_model_get(l, service, "healthcheck"), "test"));
	const long replicas = strtol(
		gn_model_text(l, service, "scale", gn_model_text(l, deploy, "replicas", "1")), NULL, 10);

	if (!*gn_model_text(l, service, "image", "") && !gn_model_get(l, service, "build") &&
	    !gn_model_get(l, service, "provider"))
		gn_diag_error(r->diag, service->key_loc,
			      "service \"%s\" needs the key \"image\" or \"build\"", service->key);
	if (test && (strchr(test->text, ' ') || !gn_has_word("CMD CMD-SHELL NONE", test->text)))
		gn_diag_error(r->diag, test->loc, "the list \"test\" must start with CMD, CMD-SHELL or NONE");
	if (replicas < 0)
		gn_diag_error(r->diag, service->key_loc, "\"scale\" and \"replicas\" must not be negative");
	if (replicas > 1 && name && *name->text)
		gn_diag_error(
			r->diag, name->key_loc,
			"\"container_name\" must be unique, but the service has %ld replicas; remove the key",
			replicas);
	check_same(r, service, "scale", deploy, "replicas");
	check_same(r, service, "cpus", limits, "cpus");
	check_same(r, service, "mem_limit", limits, "memory");
	check_same(r, service, "pids_limit", limits, "pids");
	check_same(r, service, "mem_reservation", gn_model_get(l, resources, "reservations"), "memory");
}

static void resolve_service(struct resolver *r, struct gn_yaml *service)
{
	struct gn_yaml *build = gn_model_get(r->l, service, "build"),
		       *policy = gn_model_get(r->l, service, "pull_policy");
	const struct gn_yaml *inlined = gn_model_get(r->l, build, "dockerfile_inline");
	const struct gn_yaml *scale = gn_model_get(r->l, service, "scale");
	struct gn_yaml *deploy = gn_model_get(r->l, service, "deploy");

	if (inlined && gn_model_get(r->l, build, "dockerfile"))
		gn_diag_error(r->diag, inlined->key_loc,
			      "\"dockerfile_inline\" cannot be combined with \"dockerfile\"");
	else if (build && !inlined && !gn_model_get(r->l, build, "dockerfile"))
		gn_model_set(r->l, build, "dockerfile", "Dockerfile");
	if (scale && deploy && !gn_model_get(r->l, deploy, "replicas"))
		gn_model_put(r->l, deploy, "replicas", gn_model_copy(r->l, scale));
	if (policy && !strcmp(policy->text, "if_not_present"))
		policy->text = "missing";
	read_variable_files(r, service, "env_file", "environment", true);
	read_variable_files(r, service, "label_file", "labels", false);
	resolve_dependencies(r, service);
	resolve_resources(r, service);
	check_service(r, service);
}

/* Search the dependencies of @service depth first. @states maps the visited services to "open" or "done". */
static void check_cycles(struct resolver *r, const struct gn_yaml *service, struct gn_yaml *states)
{
	if (!service || gn_model_get(r->l, states, service->key))
		return;
	struct gn_yaml *state = gn_model_set(r->l, states, service->key, "open");

	GN_EACH (y, gn_model_get(r->l, service, "depends_on")) {
		if (*gn_model_text(r->l, states, y->key, "") == 'o')
			gn_model_fail(
				r->l, y->key_loc,
				"the dependency of \"%s\" on \"%s\" closes a cycle; remove it from \"depends_on\" or \"links\"",
				service->key, y->key);
		check_cycles(r, gn_model_get(r->l, r->services, y->key), states);
	}
	state->text = "done";
}

static bool is_utf8(const char *text)
{
	uint32_t c;

	for (size_t n = strlen(text), length; n; text += length, n -= length) {
		length = gn_utf8_read((const unsigned char *)text, n, &c);
		if (!length)
			return false;
	}
	return true;
}

/* Variables bypass the checks of the YAML parser. */
static void check_characters(struct resolver *r, const struct gn_yaml *y)
{
	if (y->key && (gn_has_control(y->key) || !is_utf8(y->key)))
		gn_diag_error(r->diag, y->key_loc, "a name must be UTF-8 text without control characters");
	else if (y->text && !is_utf8(y->text))
		gn_diag_error(r->diag, y->loc, "this value is not valid UTF-8 text");
	GN_EACH (child, y)
		check_characters(r, child);
}

/* Apply the @profiles (a list), read the services' files, add what is implied, and report inconsistencies. */
static void resolve_project(const struct gn_model_scope *s, struct gn_yaml *root,
			    const struct gn_yaml *profiles)
{
	static const char *const sections[] = { "networks", "volumes", "secrets", "configs" };
	struct gn_model_loader *l = s->loader;
	struct resolver r = {
		.scope = s,
		.l = l,
		.diag = l->reader->diag,
		.root = root,
		.services = gn_model_open(l, root, "services"),
		.disabled = gn_model_node(l, GN_YAML_MAP, root->loc),
		.defined = gn_model_node(l, GN_YAML_MAP, root->loc),
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(sections); i++) {
		struct gn_yaml *section = gn_model_take(l, root, sections[i]);

		if (section)
			gn_yaml_append(r.defined, section);
	}
	GN_EACH_SAFE (y, gn_model_become(l, r.services, GN_YAML_MAP))
		gn_yaml_append(is_enabled(&r, y, profiles) ? r.services : r.disabled, y);
	GN_EACH (service, r.services)
		resolve_service(&r, service);
	struct gn_yaml *states = gn_model_node(l, GN_YAML_MAP, root->loc);

	GN_EACH (service, r.services)
		check_cycles(&r, service, states);
	check_characters(&r, root);
}

/* Recognizes a Compose file by its top-level keys, without building a tree or reporting errors. */

struct survey {
	unsigned depth;
	bool expects_key, in_include; /* the state of the top-level map */
	bool has_services, has_long_include, has_other_key, is_other_format;
	char first_include[1024];
};

static void on_top_key(struct survey *v, const char *key)
{
	v->in_include = !strcmp(key, "include");
	v->has_services |= !strcmp(key, "services");
	v->is_other_format |= gn_has_word("nodes generate links compose topology", key);
	v->has_other_key |= !gn_has_word("include name version networks volumes secrets configs", key) &&
			    strncmp(key, "x-", 2);
}

static void on_event(struct survey *v, const yaml_event_t *e)
{
	const bool starts = e->type == YAML_MAPPING_START_EVENT || e->type == YAML_SEQUENCE_START_EVENT;
	const char *text = e->type == YAML_SCALAR_EVENT ? (const char *)e->data.scalar.value : NULL;

	if (e->type == YAML_MAPPING_END_EVENT || e->type == YAML_SEQUENCE_END_EVENT) {
		v->depth--;
		return;
	}
	v->is_other_format |= !v->depth && e->type == YAML_SEQUENCE_START_EVENT;
	if (v->depth == 1 && v->expects_key)
		on_top_key(v, text ? text : "");
	if (v->depth <= 1)
		v->expects_key = !v->depth || !v->expects_key;
	if (v->depth == 2 && v->in_include) {
		v->has_long_include |= e->type == YAML_MAPPING_START_EVENT;
		if (text && !*v->first_include)
			snprintf(v->first_include, sizeof(v->first_include), "%s", text);
	}
	v->depth += starts;
}

static void survey_text(struct survey *v, const char *text, size_t n)
{
	yaml_parser_t parser;
	yaml_event_t e;

	if (!yaml_parser_initialize(&parser))
		return;
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, n);
	for (bool more = true; more && !v->is_other_format && v->depth < GN_MODEL_DEPTH;) {
		if (!yaml_parser_parse(&parser, &e)) {
			/* The reader of the file's format will report the syntax error. */
			v->has_services |= memmem(text, n, "\nservices:", 10) ||
					   (n > 9 && !memcmp(text, "services:", 9));
			v->is_other_format |= memmem(text, n, "\nnodes:", 7) != NULL;
			break;
		}
		on_event(v, &e);
		more = e.type != YAML_STREAM_END_EVENT;
		yaml_event_delete(&e);
	}
	yaml_parser_delete(&parser);
}

/* A file that only includes other files can also be a topology, so its first included file decides. */
static bool recognize(const char *text, size_t n, const char *path, unsigned depth)
{
	struct survey v = { .depth = 0 };

	if (!memmem(text, n, "services", 8) && !memmem(text, n, "include", 7))
		return false;
	survey_text(&v, text, n);
	if (v.is_other_format || v.has_services || v.has_other_key || v.has_long_include)
		return !v.is_other_format && (v.has_services || !v.has_other_key);
	if (!path || !*v.first_include || depth > 16)
		return false;
	const char *slash = *v.first_include == '/' ? NULL : strrchr(path, '/');
	GN_CLEANUP(gn_free_p)
	char *included = gn_format("%.*s%s", slash ? (int)(slash + 1 - path) : 0, path, v.first_include);
	GN_CLEANUP(gn_free_p) char *contents = NULL;

	if (gn_model_read_regular(included, GN_MODEL_FILE_BYTES, &contents, &n))
		return strstr(v.first_include, "${"); /* topologies have no variables in paths */
	return recognize(contents, n, included, depth + 1);
}

bool gn_is_compose(const char *text, size_t n, const char *path)
{
	return recognize(text, n, path, 0);
}

/* Determines the files, variables, name and profiles of a project as the Compose command line does. */

/* Return the option @given as a list of strings. If @s is not NULL, they are paths, and are made absolute. */
static struct gn_yaml *option_list(struct gn_model_loader *l, const struct gn_model_scope *s,
				   const struct gn_yaml *given)
{
	struct gn_yaml *list = gn_model_node(l, GN_YAML_LIST, given ? given->loc : GN_FILE_START);

	for (const struct gn_yaml *y = given && given->kind == GN_YAML_LIST ? given->first : given; y;
	     y = y == given ? NULL : y->next) {
		if (y->kind != GN_YAML_SCALAR || gn_yaml_is_null(y))
			gn_model_fail(l, y->loc, "expected a name or a list of names");
		gn_model_set(l, list, NULL,
			     s ? gn_model_path(s, y->loc, gn_yaml_path(l->reader, y)) : y->text)
			->loc = y->loc;
	}
	return list;
}

static struct gn_yaml *process_variables(struct gn_model_loader *l, struct gn_location at, const char *cwd)
{
	struct gn_yaml *map = gn_model_node(l, GN_YAML_MAP, at);

	gn_model_set(l, map, "PWD", cwd); /* sudo removes it */
	for (char **e = environ; l->reads_files && *e; e++) {
		const char *equals = strchr(*e, '=');

		if (equals)
			gn_model_set(l, map, gn_model_slice(l, at, *e, (size_t)(equals - *e)), equals + 1);
	}
	return map;
}

/* Add the override file of the main file @path, if `docker compose` would find both without options. */
static void add_override_file(const struct gn_model_scope *s, struct gn_yaml *files, const char *path)
{
	static const char *const names[] = { "compose.override.yml", "compose.override.yaml",
					     "docker-compose.override.yml", "docker-compose.override.yaml" };
	struct gn_model_loader *l = s->loader;

	if (!gn_has_word("compose.yaml compose.yml docker-compose.yaml docker-compose.yml",
			 strrchr(path, '/') + 1))
		return;
	if (*gn_model_text(l, s->variables, "COMPOSE_FILE", ""))
		gn_yaml_warn(
			l->reader, files->loc,
			"the variable COMPOSE_FILE is ignored; list several files under the key \"compose\" of a topology");
	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++) {
		const char *override = gn_model_path(s, files->loc, names[i]);

		if (gn_model_exists(l, override)) {
			gn_yaml_append(files, gn_model_parse_file(l, files->loc, override));
			return;
		}
	}
}

static const char *normalize_name(struct gn_model_loader *l, struct gn_location at, const char *text)
{
	char *name = gn_model_alloc(l, at, strlen(text) + 1), *end = name;

	for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
		if ((*c < 0x80 && isalnum(*c)) || (end > name && strchr("_-", *c)))
			*end++ = (char)tolower(*c);
	}
	return name;
}

static const char *project_name(const struct gn_model_scope *s, const struct gn_yaml *files)
{
	struct gn_model_loader *l = s->loader;
	const struct gn_yaml *variable = gn_model_get(l, s->variables, "COMPOSE_PROJECT_NAME"),
			     *written = NULL;

	if (variable && strcmp(variable->text, normalize_name(l, variable->loc, variable->text)))
		gn_model_fail(
			l, variable->loc,
			"COMPOSE_PROJECT_NAME must consist of lowercase ASCII letters, digits, - and _, and start with a letter or digit");
	if (variable && *variable->text)
		return variable->text;
	GN_EACH (file, files) {
		GN_EACH (document, file) {
			if (*gn_model_text(l, document, "name", ""))
				written = gn_model_get(l, document, "name");
		}
	}
	const char *name =
		written ? normalize_name(l, written->loc,
					 gn_model_interpolate(s, written->loc, written->text, false))
			: "";

	if (!*name)
		name = normalize_name(l, files->loc, strrchr(s->directory, '/'));
	return *name ? name : "default";
}

/* Return the list of the parts of the variable @name between the @separators. */
static struct gn_yaml *variable_list(const struct gn_model_scope *s, const char *name, const char *separators)
{
	struct gn_model_loader *l = s->loader;
	struct gn_yaml *list = gn_model_node(l, GN_YAML_LIST, s->variables->loc);
	char *rest = gn_model_format(l, list->loc, "%s", gn_model_text(l, s->variables, name, ""));

	while (rest) {
		const char *part = strsep(&rest, separators);

		if (*part)
			gn_model_set(l, list, NULL, part);
	}
	return list;
}

/* Return the paths of the files that replace .env, which may be none, or NULL if .env applies. */
static const struct gn_yaml *choose_env_files(const struct gn_model_scope *s, const struct gn_yaml *given)
{
	struct gn_model_loader *l = s->loader;
	const struct gn_yaml *files = option_list(l, s, given);
	const char *disable = gn_model_text(l, s->variables, "COMPOSE_DISABLE_ENV_FILE", "0");

	if (files->first)
		return files;
	files = variable_list(s, "COMPOSE_ENV_FILES", ",");
	GN_EACH (y, files)
		y->text = gn_model_path(s, y->loc, y->text);
	if (files->first || gn_has_word("1 t T true True TRUE", disable))
		return files;
	if (*disable && !gn_has_word("0 f F false False FALSE", disable))
		gn_model_fail(l, files->loc, "COMPOSE_DISABLE_ENV_FILE must be true or false");
	return NULL;
}

static void read_project(struct gn_model_loader *l, const struct gn_compose_options *o,
			 struct gn_compose_model *ret)
{
	const struct gn_location at = o->files ? o->files->loc : (struct gn_location){ o->source, 1, 1 };
	char *buffer = gn_model_alloc(l, at, PATH_MAX);
	const char *cwd = getcwd(buffer, PATH_MAX) ? buffer : "/";
	struct gn_model_scope s = { .loader = l,
				    .directory = cwd,
				    .variables = process_variables(l, at, cwd) };
	const struct gn_yaml *paths = option_list(l, &s, o->files),
			     *env_files = choose_env_files(&s, o->env_files);
	struct gn_yaml *files = gn_model_node(l, GN_YAML_LIST, at);

	if (o->files && !paths->first)
		gn_model_fail(l, at, "the list of Compose files is empty");
	const char *main_file = gn_model_clean(
		l, at,
		o->files ? paths->first->text : gn_model_path(&s, at, l->reader->diag->sources[o->source]));

	l->warned = gn_model_node(l, GN_YAML_MAP, at);
	l->secret_variables = gn_model_node(l, GN_YAML_MAP, at);
	s.directory = gn_model_directory(l, at, main_file);
	struct gn_yaml *environment = gn_model_read_environment(&s, env_files, at);

	s.variables = environment;
	GN_EACH (path, paths)
		gn_yaml_append(files, gn_model_parse_file(l, path->loc, path->text));
	if (!o->files) {
		gn_yaml_append(files, gn_model_parse(l, o->text, o->n, o->source));
		add_override_file(&s, files, main_file);
	}
	const char *name =
		gn_model_set(l, environment, "COMPOSE_PROJECT_NAME", project_name(&s, files))->text;
	struct gn_yaml *root = gn_model_load(&s, files, 0);

	gn_model_set(l, root, "name", name);
	resolve_project(&s, root,
			o->profiles ? option_list(l, NULL, o->profiles)
				    : variable_list(&s, "COMPOSE_PROFILES", ", \t"));
	*ret = (struct gn_compose_model){ root, s.directory, l->secret_variables };
}

static bool try_project(struct gn_model_loader *l, const struct gn_compose_options *o,
			struct gn_compose_model *ret)
{
	if (setjmp(l->abort))
		return false;
	read_project(l, o, ret);
	return true;
}

bool gn_compose_read(struct gn_yaml_reader *r, const struct gn_compose_options *o,
		     struct gn_compose_model *ret)
{
	const size_t errors = gn_diag_count(r->diag),
		     max = GN_MIN(r->limits->file_bytes, GN_MODEL_FILE_BYTES);
	const uid_t uid = gn_sudo_uid();
	const struct passwd *user = uid ? getpwuid(uid) : NULL;
	struct gn_model_loader l = {
		.reader = r,
		.file_bytes = max,
		.bytes_left = 32 * max,
		.steps_left = 32 * max,
		/* A topology from another machine must not see this machine's files and variables. */
		.reads_files = r->limits->include && !r->diag->root,
		.under_sudo = uid && !o->trust,
		.home = user ? gn_arena_format(r->arena, "%s", user->pw_dir) : getenv("HOME"),
	};

	if (l.under_sudo)
		gn_act_as_sudo_user();
	const bool complete = try_project(&l, o, ret);

	if (l.under_sudo)
		gn_restore_root();
	return complete && !r->diag->no_memory && gn_diag_count(r->diag) == errors;
}

static json_t *to_json(const struct gn_yaml *y)
{
	if (y->text) {
		json_t *value = gn_yaml_is_null(y) ? json_null()
				: y->quoted	   ? NULL
						   : json_loads(y->text, JSON_DECODE_ANY, NULL);

		return value ? value : json_string(y->text);
	}
	json_t *json = y->kind == GN_YAML_MAP ? json_object() : json_array();

	GN_EACH (child, y) {
		if (y->kind == GN_YAML_MAP ? json_object_set_new(json, child->key, to_json(child))
					   : json_array_append_new(json, to_json(child))) {
			json_decref(json);
			return NULL;
		}
	}
	return json;
}

char *gn_compose_json(const struct gn_yaml *root)
{
	json_t *json = to_json(root);
	char *text = json ? json_dumps(json, JSON_INDENT(2) | JSON_REAL_PRECISION(15)) : NULL;

	json_decref(json);
	return text;
}
