/* SPDX-License-Identifier: MIT */
/* The command-line syntax of `gossipnet fault`, `set` and `publish`: converts their arguments into a schedule
 * entry in YAML, and lists the accepted verbs for help and completion. */
#include "live/control/entry.h"

#include <limits.h>
#include <string.h>

#include "config/keys.h"

void gn_entry_print_verbs(FILE *f)
{
	for (const struct gn_verb *v = gn_verbs; v < gn_verbs + GN_N_VERBS; v++)
		if (v->summary)
			fprintf(f, "  %-9s %-*s %s\n", v->name, 45 - GN_MAX((int)strlen(v->name), 9),
				v->example, v->summary);
	fputs("\nA selector can stand for a node: state:leader, random:n, random:n+count:2, majority:n or\n"
	      "minority:n+state:follower. With +scope:region, it stands for the region of that node.\n",
	      f);
}

/* Return the name of the @i-th verb of `gossipnet fault`, or NULL after the last. */
static const char *verb_name(const void *context GN_UNUSED, size_t i)
{
	for (const struct gn_verb *v = gn_verbs; v < gn_verbs + GN_N_VERBS; v++)
		if (v->summary && !i--)
			return v->name;
	return NULL;
}

void gn_entry_print_words(FILE *f, const char *verb)
{
	for (size_t i = 0; !verb && verb_name(NULL, i); i++)
		fprintf(f, "%s\n", verb_name(NULL, i));
	const struct gn_key *k = verb ? gn_key_find(&gn_action_schema, verb) : NULL;

	for (size_t i = 0; k && k->choices && k->choices[i]; i++)
		fprintf(f, "%s\n", k->choices[i]);
}

static const struct gn_verb *find_verb(const char *name, struct gn_err *err)
{
	const enum gn_action_what what = gn_verb_named(name);

	if (what < GN_N_VERBS && gn_verbs[what].summary)
		return &gn_verbs[what];
	const char *near = gn_nearest(name, verb_name, NULL);

	gn_fail(err, -EINVAL, "fault: unknown verb \"%s\"%s%s%s; see gossipnet fault --help", name,
		near ? " (did you mean " : "", near ? near : "", near ? "?)" : "");
	return NULL;
}

/* Return the first @separator in @text that is outside braces, or NULL. */
static const char *find_separator(const char *text, char separator)
{
	for (int depth = 0; *text; text++) {
		depth += (*text == '{') - (*text == '}');
		if (*text == separator && !depth)
			return text;
	}
	return NULL;
}

/* Write the @n bytes of a name or a selector. The short form "minority:etcd+state:follower" becomes
 * "{minority: 'etcd', state: 'follower'}". */
static void write_name(FILE *f, const char *text, size_t n)
{
	bool in_value = false;

	if (!memchr(text, ':', n) || memchr(text, '{', n)) {
		fwrite(text, 1, n, f);
		return;
	}
	fputc('{', f);
	for (const char *c = text; c < text + n; c++) {
		if (*c == (in_value ? '+' : ':')) {
			fputs(in_value ? "', " : ": '", f);
			in_value = !in_value;
		} else {
			fprintf(f, "%s%c", *c == '\'' ? "'" : "", *c);
		}
	}
	fputs(in_value ? "'}" : "}", f);
}

int gn_entry_write_link(FILE *f, const char *link, struct gn_err *err)
{
	const char *at = find_separator(link, ',') ?: find_separator(link, '-');

	if (!at || at == link || !at[1] || (*at == '-' && find_separator(at + 1, '-')))
		return gn_fail(err, -EINVAL,
			       "invalid link \"%s\": write its two ends as A-B, or as "
			       "A,B if a node name contains a hyphen",
			       link);
	fputc('[', f);
	write_name(f, link, (size_t)(at - link));
	fputs(", ", f);
	write_name(f, at + 1, strlen(at + 1));
	fputc(']', f);
	return 0;
}

static void write_names(FILE *f, const char *names)
{
	for (const char *comma; (comma = find_separator(names, ',')); names = comma + 1) {
		write_name(f, names, (size_t)(comma - names));
		fputc(',', f);
	}
	write_name(f, names, strlen(names));
}

/* Write the positional arguments as "[a], [b,c]", or without the brackets. */
static void write_lists(FILE *f, char **arguments, int n, bool brackets)
{
	for (int i = 0; i < n; i++) {
		fprintf(f, "%s%s", i ? ", " : "", brackets ? "[" : "");
		write_names(f, arguments[i]);
		fputs(brackets ? "]" : "", f);
	}
}

static int write_arguments(FILE *f, const struct gn_verb *v, char **arguments, int n, struct gn_err *err)
{
	const bool nothing = v->targets == GN_ACTS_ON_NOTHING, link = v->targets == GN_ACTS_ON_LINKS;
	const bool sets = v->targets == GN_ACTS_ON_SETS;
	const int needed = nothing ? 0 : v->operand || sets ? 2 : 1, skipped = v->operand != NULL;

	if (n < needed || (n > needed && (nothing || link || sets)))
		return gn_fail(err, -EINVAL, "fault: %s takes %s%s%s; see gossipnet fault --help", v->name,
			       v->operand ? v->operand : "", v->operand ? " and " : "",
			       nothing ? "no arguments"
			       : link  ? "one link"
			       : sets  ? "two comma-separated sets of nodes"
				       : "at least one node");
	fprintf(f, "%s: %s", v->name, nothing ? "true" : "");
	if (nothing || link)
		return link ? gn_entry_write_link(f, arguments[0], err) : 0;
	if (v->operand)
		fprintf(f, "%s, node: ", arguments[0]);
	fputc('[', f);
	write_lists(f, arguments + skipped, n - skipped, sets || v->targets == GN_ACTS_ON_PARTS);
	fputc(']', f);
	return 0;
}

/* Return the number of arguments before the first KEY=VALUE. */
static int count_plain(char **arguments, int n)
{
	int plain = 0;

	while (plain < n && !strchr(arguments[plain], '='))
		plain++;
	return plain;
}

static int write_values(FILE *f, char **arguments, int n, struct gn_err *err)
{
	for (int i = 0; i < n; i++) {
		const char *equals = strchr(arguments[i], '=');

		if (!equals || equals == arguments[i])
			return gn_fail(err, -EINVAL, "expected KEY=VALUE, such as loss=5%%, found \"%s\"",
				       arguments[i]);
		GN_CLEANUP(gn_free_p) char *key = gn_strndup(arguments[i], (size_t)(equals - arguments[i]));
		const bool is_text = gn_has_word("process command image", key) && !strchr("[\"'", equals[1]);

		fprintf(f, ", %s: %s", key, is_text ? "'" : "");
		for (const char *c = equals + 1; *c; c++)
			fprintf(f, "%s%c", is_text && *c == '\'' ? "'" : "", *c);
		fputs(is_text ? "'" : "", f);
	}
	return 0;
}

static int write_fault(FILE *f, char **args, int n, struct gn_err *err)
{
	const struct gn_verb *v = find_verb(args[0], err);
	const int plain = count_plain(args + 1, n - 1);

	if (!v)
		return -EINVAL;
	int r = write_arguments(f, v, args + 1, plain, err);

	return r < 0 ? r : write_values(f, args + 1 + plain, n - 1 - plain, err);
}

static int write_set(FILE *f, char **args, int n, struct gn_err *err)
{
	const bool all = !strcmp(args[0], "network");

	fprintf(f, "set: %s", all ? args[0] : "");
	int r = all ? 0 : gn_entry_write_link(f, args[0], err);

	return r < 0 ? r : write_values(f, args + 1, n - 1, err);
}

static int write_publish(FILE *f, char **args, int n GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	fprintf(f, GN_PUBLISH_VERB "%s %s", args[0], args[1]);
	return 0;
}

static const struct command {
	const char *name, *takes;
	int min, max; /* number of arguments */
	int (*write)(FILE *f, char **args, int n, struct gn_err *err);
} commands[] = {
	{ "fault", "VERB ARGS...", 1, INT_MAX, write_fault },
	{ "set", "LINK KEY=VALUE...", 2, INT_MAX, write_set },
	{ "publish", "NODE TEXT", 2, 2, write_publish },
};

static const struct command *find_command(char **args, int n, struct gn_err *err)
{
	for (size_t i = 0; n && i < GN_ARRAY_LEN(commands); i++) {
		const struct command *c = &commands[i];

		if (strcmp(c->name, args[0]))
			continue;
		if (n - 1 >= c->min && n - 1 <= c->max)
			return c;
		gn_fail(err, -EINVAL, "%s expects the arguments %s", c->name, c->takes);
		return NULL;
	}
	gn_fail(err, -EINVAL, "expected one of the commands fault, set and publish");
	return NULL;
}

int gn_entry_from_args(char **args, int n, char **ret, struct gn_err *err)
{
	const struct command *c = find_command(args, n, err);
	struct gn_string string;

	if (!c)
		return -EINVAL;
	const int r = c->write(gn_string_begin(&string), args + 1, n - 1, err);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&string);

	if (r == 0)
		*ret = gn_steal_ptr(&text);
	return r;
}
