/* SPDX-License-Identifier: MIT */
/* Expands the key `compose` of a topology: reads the project's model, which --model shows, makes a node of
 * each service, and merges the result with the user's own keys and `x-gossipnet`. */
#include "import/compose/translate/translate.h"

#include <string.h>

#include "config/units.h"
#include "import/compose/translate/internal.h"

enum { SERVICES_MAX = 2000 };

#define EXTENSION "x-gossipnet"

/* The file's text is kept in the map `compose`, because a pipe cannot be read again. */
bool gn_compose_translate(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
			  struct gn_yaml **ret)
{
	const struct gn_yaml start = { .loc = { .source = source, .line = 1, .col = 1 } };
	struct gn_translation t = { .reader = r };

	if (memchr(text, '\0', n) ||
	    !gn_is_compose(text, n, r->limits->include && !r->diag->root ? r->diag->sources[source] : NULL))
		return false;
	*ret = gn_tree_new(&t, GN_YAML_MAP, &start);
	gn_tree_open(&t, *ret, "compose", GN_YAML_MAP, &start)->text = gn_arena_copy(r->arena, text, n);
	return true;
}

/* Return whether the value @key of `compose` comes from gn_compose_translate(). */
static bool has_text(const struct gn_yaml *key)
{
	return key->kind == GN_YAML_MAP && key->text && *key->text;
}

/* ---- reading the project ---- */

/* Return a list of the entries of @written, if any, followed by the values of the option @option. */
static const struct gn_yaml *with_option(struct gn_translation *t, const struct gn_yaml *written,
					 const char *option, gn_strv values)
{
	if (!values || !*values)
		return written;
	const struct gn_yaml at = { .loc.source = gn_diag_add_source(t->reader->diag, option) };
	struct gn_yaml *list = written && written->kind == GN_YAML_LIST ? gn_tree_copy(t, written)
									: gn_tree_new(t, GN_YAML_LIST, &at);

	if (written && written->kind != GN_YAML_LIST)
		gn_tree_attach(list, NULL, gn_tree_copy(t, written));
	for (; *values; values++)
		gn_tree_attach(list, NULL, gn_tree_scalar(t, *values, &at));
	return list;
}

static void check_names(struct gn_translation *t, const struct gn_yaml *y)
{
	bool good = y->kind == GN_YAML_LIST ? y->n || !strcmp(y->key, "profiles")
					    : y->kind == GN_YAML_SCALAR && !gn_yaml_is_null(y);

	GN_EACH (item, y)
		good &= item->kind == GN_YAML_SCALAR;
	if (!good)
		gn_diag_error(t->reader->diag, y->loc, "\"%s\" must be a name or a list of names", y->key);
}

static bool check_key(struct gn_translation *t, const struct gn_yaml *key)
{
	const size_t errors = gn_diag_count(t->reader->diag);

	if (key->kind != GN_YAML_MAP)
		check_names(t, key);
	else if (!has_text(key) && !gn_tree_get(key, "files"))
		gn_diag_error(t->reader->diag, key->loc, "\"compose\" needs the key \"files\"");
	GN_EACH (y, key->kind == GN_YAML_MAP ? key : NULL) {
		if (gn_has_word("files profiles env_file", y->key))
			check_names(t, y);
		else
			gn_diag_error(
				t->reader->diag, y->key_loc,
				"unknown key \"%s\"; the valid keys of compose are files, profiles, env_file",
				y->key);
	}
	return errors == gn_diag_count(t->reader->diag);
}

static bool read_project(struct gn_translation *t, const struct gn_yaml *key,
			 const struct gn_compose_choice *c)
{
	const struct gn_yaml *files = key->kind == GN_YAML_MAP ? gn_tree_get(key, "files") : key;

	if (!check_key(t, key))
		return false;
	if (!files && c->files && *c->files) {
		const char *path = t->reader->diag->sources[key->loc.source], *slash = strrchr(path, '/');

		files = gn_tree_scalar(t, slash ? slash + 1 : path, key);
	}
	const struct gn_compose_options o = {
		.files = with_option(t, files, "--file", c->files),
		.text = has_text(key) ? key->text : NULL,
		.n = has_text(key) ? strlen(key->text) : 0,
		.source = key->loc.source,
		.profiles = with_option(t, gn_tree_get(key, "profiles"), "--profile", c->profiles),
		.env_files = with_option(t, gn_tree_get(key, "env_file"), "--env-file", c->env_files),
		.trust = c->trust,
	};

	return gn_compose_read(t->reader, &o, &t->model);
}

char *gn_compose_model_text(struct gn_yaml_reader *r, const struct gn_yaml *tree,
			    const struct gn_compose_choice *c)
{
	const struct gn_yaml *key = gn_yaml_get(tree, "compose");
	struct gn_translation t = { .reader = r };

	if (!key)
		gn_diag_error(r->diag, tree->loc,
			      "--model needs a Compose file or a topology with the key \"compose\"");
	if (!key || !read_project(&t, key, c))
		return NULL;
	char *text = gn_compose_json(t.model.root);

	gn_diag_oom(r->diag, text);
	return text;
}

/* ---- the user's own keys ---- */

/* Move the keys of @over into @base. Maps are merged, and the lists with the keys @joined are concatenated.
 */
static void merge(struct gn_yaml *base, struct gn_yaml *over, const char *joined)
{
	GN_EACH_SAFE (y, over) {
		struct gn_yaml *old = gn_yaml_get(base, y->key);
		const bool same_kind = old && old->kind == y->kind;

		if (same_kind && y->kind == GN_YAML_MAP) {
			merge(old, y, joined);
		} else if (same_kind && y->kind == GN_YAML_LIST && gn_has_word(joined, y->key)) {
			GN_EACH_SAFE (item, y)
				gn_yaml_append(old, item);
		} else {
			gn_yaml_put(base, y);
		}
	}
}

/* Return the map x-gossipnet of @map without the keys @refused, or NULL. */
static struct gn_yaml *extension_of(struct gn_translation *t, const struct gn_yaml *map, const char *refused)
{
	struct gn_yaml *own = gn_tree_get(map, EXTENSION);

	if (own && own->kind != GN_YAML_MAP && !gn_yaml_is_null(own))
		gn_diag_error(t->reader->diag, own->loc, EXTENSION " must be a map (key: value)");
	if (!own || own->kind != GN_YAML_MAP)
		return NULL;
	GN_EACH (y, own) {
		if (!gn_has_word(refused, y->key))
			continue;
		gn_diag_error(t->reader->diag, y->key_loc, "the key \"%s\" cannot be used in this " EXTENSION,
			      y->key);
		gn_yaml_remove(own, y);
	}
	return own;
}

/* Return whether the topology or an override has one of the top-level @keys. */
static bool has_any(const struct gn_translation *t, const struct gn_load_options *o, const char *keys)
{
	GN_EACH (y, t->out)
		if (gn_has_word(keys, y->key))
			return true;
	for (size_t i = 0; i < o->n_sets; i++)
		if (gn_override_has_key(o->sets[i], keys))
			return true;
	return false;
}

/* Merge t->out into @base, and make the result the topology. */
static void put_below(struct gn_translation *t, struct gn_yaml *base)
{
	merge(base, t->out, "nodes links schedule clients checks events");
	t->out->first = base->first;
	t->out->last = base->last;
	t->out->n = base->n;
}

static void merge_extension(struct gn_translation *t)
{
	struct gn_yaml *own = extension_of(t, t->model.root, "compose include");
	struct gn_yaml *regions = gn_tree_get(t->out, "regions");

	/* A list of regions replaces the names, and keeps their delays. */
	if (regions && regions->kind != GN_YAML_MAP && gn_tree_get(own, "regions.names")) {
		gn_yaml_remove(t->out, regions);
		gn_tree_put(t, own, "regions.names", regions);
	}
	if (own)
		put_below(t, own);
}

/* The user's own network takes the place of a default network that has no settings. */
static void merge_networks(struct gn_translation *t, const struct gn_load_options *o)
{
	struct gn_yaml *base = gn_tree_new(t, GN_YAML_MAP, t->out);

	gn_compose_put_networks(t, base);
	const struct gn_yaml *all = gn_tree_get(base, "networks"), *only = gn_tree_get(all, "default");
	const bool has_own =
		has_any(t, o, "network generate") || (has_any(t, o, "links") && !has_any(t, o, "regions"));

	if (!(has_own && only && all->n == 1 && only->n == !!gn_tree_get(only, "domain")))
		put_below(t, base);
}

/* Move the entries of the user's `nodes:` that have the name of a service to that service. */
static void take_entries(struct gn_translation *t, struct gn_yaml *nodes)
{
	GN_EACH (y, nodes) {
		const char *name = gn_tree_text(y, "name");
		struct gn_compose_service *s = gn_compose_find(t, name, strlen(name));

		if (!s)
			continue;
		gn_yaml_remove(nodes, y);
		gn_yaml_remove(y, gn_yaml_get(y, "name"));
		if (s->added)
			merge(s->added, y, GN_JOINED_NODE_KEYS);
		else
			s->added = y;
	}
}

/* ---- services ---- */

static void count_replicas(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *count = gn_tree_get(s->added, "count"), *scale = gn_tree_get(s->in, "scale");
	const struct gn_yaml *replicas = gn_tree_get(s->in, "deploy.replicas");
	const struct gn_yaml *y = count ? count : scale ? scale : replicas;

	s->replicas = 1;
	if (y && (y->kind != GN_YAML_SCALAR || !gn_parse_u64(y->text, &s->replicas)))
		gn_diag_error(t->reader->diag, y->loc, "\"%s\" must be a number from 0", y->key);
	s->is_group = s->replicas > 1 || count;
	if (s->is_group)
		gn_tree_put(t, s->out, "count", gn_tree_copy(t, y));
	if (s->replicas > 1 && gn_tree_get(s->in, "container_name"))
		gn_diag_error(t->reader->diag, gn_tree_get(s->in, "container_name")->key_loc,
			      "replicas cannot share a \"container_name\"; remove the key");
}

static bool list_services(struct gn_translation *t)
{
	const struct gn_yaml *all = gn_tree_get(t->model.root, "services");

	if (all->n > SERVICES_MAX) {
		gn_diag_error(t->reader->diag, all->key_loc, "the project has more than %d services",
			      SERVICES_MAX);
		return false;
	}
	t->services = gn_arena_alloc(t->reader->arena, (all->n + 1) * sizeof(*t->services));
	GN_EACH (y, all) {
		struct gn_compose_service *s = &t->services[t->n_services++];
		const struct gn_yaml at = { .loc = y->key_loc };

		*s = (struct gn_compose_service){ .in = y,
						  .out = gn_tree_new(t, GN_YAML_MAP, &at),
						  .added = extension_of(t, y, "name") };
		gn_tree_set(t, s->out, "name", y->key, &at);
	}
	return true;
}

static void translate_service(struct gn_translation *t, struct gn_compose_service *s)
{
	gn_compose_check_keys(t, "services.*", s->in, s->out);
	gn_compose_put_mounts(t, s);
	gn_compose_put_network(t, s);
	gn_compose_put_program(t, s);
	struct gn_yaml *environment = gn_tree_get(s->out, "environment");

	s->out->block = true;
	if (environment)
		environment->block = true;
}

/* Put the services' nodes before the user's own. */
static void translate_services(struct gn_translation *t, const struct gn_yaml *key)
{
	struct gn_compose_service *const end = t->services + t->n_services;
	struct gn_yaml *own = gn_tree_get(t->out, "nodes"), *nodes = gn_tree_new(t, GN_YAML_LIST, key);

	if (own && own->kind != GN_YAML_LIST) {
		gn_diag_error(t->reader->diag, own->loc, "\"nodes\" must be a list of maps");
		return;
	}
	take_entries(t, own);
	for (struct gn_compose_service *s = t->services; s < end; s++) {
		count_replicas(t, s);
		GN_EACH (y, gn_tree_get(s->in, "volumes_from")) {
			struct gn_compose_service *other = gn_compose_find(t, y->text, strcspn(y->text, ":"));

			if (other)
				other->shares_volumes = true;
		}
	}
	for (struct gn_compose_service *s = t->services; s < end; s++)
		if (s->replicas)
			gn_compose_name_node(t, s);
	for (struct gn_compose_service *s = t->services; s < end; s++)
		if (s->replicas)
			translate_service(t, s);
	for (struct gn_compose_service *s = t->services; s < end; s++) {
		merge(s->out, s->added, GN_JOINED_NODE_KEYS);
		gn_tree_attach(s->replicas ? nodes : NULL, NULL, s->out);
	}
	GN_EACH_SAFE (y, own)
		gn_tree_attach(nodes, NULL, y);
	if (!gn_model_first(nodes))
		gn_diag_error(
			t->reader->diag, key->loc,
			"the project has no service to run; if all have \"profiles\", choose one with --profile");
	gn_tree_put(t, t->out, "nodes", nodes);
}

static void put_defaults(struct gn_translation *t, const struct gn_yaml *key, const struct gn_load_options *o)
{
	char name[GN_NODE_NAME_MAX + 1];

	gn_name_of_file(t->project, name);
	if (has_text(key) && !has_any(t, o, "name"))
		gn_tree_set(t, t->out, "name", GN_TREE_FORMAT(t, "%s", name), key);
	if (!o->compose.stays_up || has_any(t, o, "until schedule clients checks gossip events"))
		return;
	if (!o->compose.needs_end)
		gn_tree_set(t, t->out, "until", "exited", key);
	else if (!has_any(t, o, "duration"))
		gn_compose_warn(
			t, key->loc,
			"a run in virtual time cannot stay up, so it ends 10 s after the services have "
			"started; for another length, add --set duration=TIME");
}

void gn_compose_expand(struct gn_yaml_reader *r, struct gn_yaml *tree, const struct gn_load_options *o)
{
	struct gn_yaml *key = gn_yaml_get(tree, "compose");
	struct gn_translation t = { .reader = r, .out = tree };

	gn_yaml_remove(tree, key);
	t.warned = gn_tree_new(&t, GN_YAML_MAP, key);
	if (!read_project(&t, key, &o->compose) || !list_services(&t))
		return;
	t.project = gn_tree_text(t.model.root, "name");
	merge_extension(&t);
	gn_compose_check_keys(&t, "", t.model.root, NULL);
	merge_networks(&t, o);
	translate_services(&t, key);
	put_defaults(&t, key, o);
}
