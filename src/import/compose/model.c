/* SPDX-License-Identifier: MIT */
/* Builds the model of a Compose project from the files, variables, name and profiles that `docker compose`
 * would choose. */
#include "import/compose/model.h"

#include <ctype.h>
#include <limits.h>
#include <pwd.h>
#include <string.h>

#include "import/compose/loader.h"
#include "util/privileges.h"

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
	gn_model_resolve(&s, root,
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
