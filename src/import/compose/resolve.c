/* SPDX-License-Identifier: MIT */
/* Resolves a merged project to the services that its profiles enable, with their defaults, variable files,
 * dependencies and resources. A project that is inconsistent or has invalid text is rejected. */
#include <string.h>

#include "import/compose/loader.h"
#include "util/printable.h"
#include "util/utf8.h"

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

void gn_model_resolve(const struct gn_model_scope *s, struct gn_yaml *root, const struct gn_yaml *profiles)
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
