/* SPDX-License-Identifier: MIT */
/* Warns of variables that stay as they are written, where the user probably expects a value. */
#include <ctype.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include "topo/programs/programs.h"

#define NODE_VARIABLES "NAME IP INDEX"
#define VARIABLE_TEXT  64

/* Return whether @text has one of the variables @names as ${X} or, if @any_form, as $X. @ret receives X. */
static bool find_variable(const char *text, const char *names, bool any_form, char ret[VARIABLE_TEXT])
{
	while ((text = strchr(text, '$'))) {
		const bool braces = *++text == '{';
		int n = 0;

		for (text += braces; isalnum((unsigned char)text[n]) || text[n] == '_';)
			n++;
		snprintf(ret, VARIABLE_TEXT, "%.*s", n, text);
		if (n && (braces || any_form) && gn_has_word(names, ret))
			return true;
	}
	return false;
}

static void warn_of_braces(struct gn_planning *p, struct gn_location at, const char *where, const char *text)
{
	static const char *const names[] = { "NAME", "IP", "INDEX" };
	char name[VARIABLE_TEXT];

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		if (find_variable(text, names[i], false, name))
			gn_yaml_warn(p->reader, at, "${%s} in %s is not replaced; write $%s, without braces",
				     name, where, name);
}

void gn_planning_warn_of_braces(struct gn_planning *p, const struct gn_yaml *y)
{
	if (y->kind == GN_YAML_SCALAR)
		warn_of_braces(p, y->loc, y->key ? y->key : "this text", y->text);
	for (const struct gn_yaml *child = y->first; child; child = child->next)
		gn_planning_warn_of_braces(p, child);
}

/* A script finds all variables in its environment, and a file larger than 1 MiB is no template. */
static void check_file(struct gn_planning *p, const struct gn_program *program, const struct gn_yaml *y,
		       const char *path)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	char name[VARIABLE_TEXT];

	if (fd < 0 || fstat(fd, &st) || !S_ISREG(st.st_mode) || st.st_size > 1 << 20)
		return;
	GN_CLEANUP(gn_free_p) char *text = gn_alloc(1, (size_t)st.st_size + 1);

	if (read(fd, text, (size_t)st.st_size) < 0 || !strncmp(text, "#!", 2))
		return;
	warn_of_braces(p, y->loc, y->text, text);
	bool found = find_variable(text, "GROUP_SIZE GROUP_NAMES GROUP_IPS", true, name);

	for (uint32_t i = 0; !found && i < program->n_environment; i++)
		found = find_variable(text, program->environment[i].name, true, name);
	if (found)
		gn_yaml_warn(
			p->reader, y->loc,
			"$%s in %s is not replaced, because \"files\" replaces only $NAME, $IP and $INDEX; unless "
			"the program expands it, let the command write the file",
			name, y->text);
}

/* A word with spaces may be the script of a shell. */
static void check_words(struct gn_planning *p, const struct gn_field *written, gn_strv words, bool expands)
{
	char name[VARIABLE_TEXT];

	for (; written->at && words && *words; words++)
		if (strpbrk(*words, " \n"))
			continue;
		else if (expands)
			warn_of_braces(p, written->at->loc, written->at->key, *words);
		else if (written->at->kind == GN_YAML_LIST &&
			 find_variable(*words, NODE_VARIABLES, true, name))
			gn_yaml_warn(p->reader, written->at->loc,
				     "$%s is not replaced in a list of arguments; write %s as one string",
				     name, written->at->key);
}

void gn_planning_warn_of_values(struct gn_planning *p, const struct gn_field *written,
				const struct gn_program *program)
{
	const struct gn_field *variables = written->items;
	char name[VARIABLE_TEXT];

	for (uint32_t i = 0; variables && i < program->n_environment; i++)
		if (!(program->is_from_group && program->is_from_group[i]) &&
		    find_variable(program->environment[i].text, NODE_VARIABLES, true, name))
			gn_yaml_warn(
				p->reader, variables[i].at->loc,
				"$%s is not replaced in the value of %s; set that variable in a shell command",
				name, program->environment[i].name);
}

void gn_planning_warn_of_literals(struct gn_planning *p, const struct gn_raw_node *n,
				  const struct gn_program *program)
{
	const struct gn_field *files = n->files.items;
	const struct gn_container *c = program->container;

	for (uint32_t i = 0; files && i < program->n_files; i++)
		check_file(p, program, files[i].at, program->files[i].text);
	gn_planning_warn_of_values(p, &n->environment, program);
	check_words(p, &n->command, c ? c->arguments : program->command, c && c->expands_arguments);
	if (c)
		check_words(p, &n->entrypoint, c->entrypoint, c->expands_entrypoint);
}
