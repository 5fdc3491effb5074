/* SPDX-License-Identifier: MIT */
/* Plans the command line, the user and the options of a container. */
#include <string.h>

#include "topo/containers/planning.h"
#include "util/words.h"

void gn_planning_no_container(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_yaml *keys[] = { n->entrypoint.at, n->working_dir.at, n->volumes.at,
					 n->container.at };
	static const char *const instead[] = { "command", "folder", "files\" or \"writable", NULL };

	for (size_t i = 0; i < GN_ARRAY_LEN(keys); i++)
		if (keys[i])
			gn_diag_error(
				p->diag, keys[i]->key_loc,
				"the key \"%s\" applies only to a container; add the key \"image\"%s%s%s",
				keys[i]->key, instead[i] ? ", or use \"" : "", instead[i] ? instead[i] : "",
				instead[i] ? "\"" : "");
}

static void reject_host_key(struct gn_planning *p, const struct gn_field *f, const char *instead)
{
	if (f->at)
		gn_diag_error(p->diag, f->at->key_loc,
			      "the key \"%s\" does not apply to a container; use \"%s\"", f->at->key,
			      instead);
}

/* Return the items of a list as a string vector, or NULL if out of memory. */
static gn_strv vector_of(struct gn_planning *p, const struct gn_field *list)
{
	const struct gn_field *items = list->items;
	const char **words = gn_arena_alloc(&p->arena, (list->n + 1) * sizeof(*words));

	for (uint32_t i = 0; words && i < list->n; i++)
		words[i] = items[i].text;
	gn_diag_oom(p->diag, words);
	return words;
}

static gn_strv plan_words(struct gn_planning *p, const struct gn_field *written, bool *ret_expands)
{
	const char *rest = "";
	gn_strv words = NULL;

	if (!written->at)
		return NULL;
	*ret_expands = written->at->kind == GN_YAML_SCALAR;
	if (!*ret_expands)
		return vector_of(p, written);
	const int r = gn_split_words(&p->arena, written->at->text, &words, &rest);

	p->diag->no_memory |= r == -ENOMEM;
	if (r == -EINVAL)
		gn_diag_error(p->diag, written->at->loc, "%s has an unclosed quote or ends with a backslash",
			      written->at->key);
	else if (*rest)
		gn_diag_error(
			p->diag, written->at->loc,
			"no shell interprets the \"%c\" in the %s of a container; write [sh, -c, \"...\"]",
			*rest, written->at->key);
	return r ? NULL : words;
}

static const char *append_words(struct gn_planning *p, const char *text, gn_strv words)
{
	size_t length = text ? strlen(text) : 0;

	for (gn_strv w = words; w && *w; w++)
		length += 1 + strlen(*w);
	char *all = text ? gn_arena_alloc(&p->arena, length + 1) : NULL;
	char *end = all ? stpcpy(all, text) : NULL;

	for (; end && words && *words; words++)
		end = stpcpy(stpcpy(end, " "), *words);
	return all;
}

static void plan_options(struct gn_planning *p, const struct gn_raw_container *c, struct gn_container *ret)
{
	ret->image.pull = (enum gn_image_pull)c->pull.number;
	ret->image.platform = c->platform.text;
	ret->has_variables = c->variables.number;
	ret->init = c->init.number;
	ret->read_only = c->read_only.number;
	ret->tty = c->tty.number;
	ret->stdin_open = c->stdin_open.number;
	ret->shm_size = c->shm_size.number;
	ret->groups = vector_of(p, &c->group_add);
	gn_planning_privileges(p, c, ret);
}

int gn_planning_container(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *program)
{
	struct gn_container *c = gn_arena_alloc(&p->arena, sizeof(*c));
	struct gn_raw_container defaults = { 0 };

	if (!c)
		return -ENOMEM;
	reject_host_key(p, &n->folder, "working_dir");
	reject_host_key(p, &n->writable, "volumes");
	gn_planning_image(p, n, c);
	c->entrypoint = plan_words(p, &n->entrypoint, &c->expands_entrypoint);
	c->arguments = plan_words(p, &n->command, &c->expands_arguments);
	c->user = n->user.text;
	c->working_dir = n->working_dir.text;
	if (c->working_dir && *c->working_dir != '/')
		gn_diag_error(p->diag, n->working_dir.at->loc,
			      "working_dir must be an absolute path in the container");
	if (n->volumes.at)
		gn_planning_volumes(p, n->volumes.at, c);
	if (!n->container.at)
		gn_schema_walk_as(&gn_container_schema, NULL, &defaults, &p->arena, p->diag);
	plan_options(p, n->container.at ? n->container.items : &defaults, c);
	program->container = c;
	program->command_text = append_words(p, append_words(p, c->image.text, c->entrypoint), c->arguments);
	return p->diag->no_memory || !program->command_text ? -ENOMEM : 0;
}
