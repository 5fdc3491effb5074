/* SPDX-License-Identifier: MIT */
#include "live/control/entry.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "config/keys.h"

/* The arguments that a verb takes. */
enum form { LINK, PARTS, SETS, NOTHING, NODES, AMOUNT, SIGNAL };

static const struct verb {
	const char *name;
	enum form form;
	const char *example, *help;
} verbs[] = {
	{ "down", LINK, "n1-lan for=2s", "take a link down; carrier=true unplugs it" },
	{ "up", LINK, "n1-lan", "bring a link back up" },
	{ "flap", LINK, "n1-lan every=1s down_for=200ms", "take a link down repeatedly" },
	{ "partition", PARTS, "n1,n2 n3,n4 for=5s", "block traffic between groups, which may overlap" },
	{ "cut", SETS, "n1 n2,n3 one_way=true", "also block traffic between two sets of nodes" },
	{ "heal", NOTHING, "", "remove all partitions and cuts" },
	{ "kill", NODES, "n1 n2 for=3s", "kill the processes of nodes" },
	{ "leave", NODES, "n1", "make nodes leave gracefully" },
	{ "restart", NODES, "n1 wipe=true", "restart nodes; wipe deletes their files" },
	{ "pause", NODES, "n1 for=500ms", "suspend the processes of nodes" },
	{ "resume", NODES, "n1", "resume paused nodes" },
	{ "power-off", NODES, "n1 for=3s", "cut the power of nodes: no FIN, no RST" },
	{ "power-on", NODES, "n1", "restore the power of nodes" },
	{ "reset-connections", NODES, "n1 peer=n2 port=80", "reset the TCP connections of nodes" },
	{ "signal", SIGNAL, "HUP n1", "send a signal to the programs of nodes" },
	{ "churn", NODES, "n every=1s down_for=5s", "kill and restart nodes one at a time" },
	{ "drop-next", AMOUNT, "3 n1", "make nodes drop their next datagrams" },
	{ "cpu", AMOUNT, "10% n1", "limit the CPU time of nodes" },
	{ "memory", AMOUNT, "64m n1", "limit the memory of nodes" },
	{ "clock", AMOUNT, "+5s n1 drift=10% for=5s", "step the clock of nodes, or let it drift" },
	{ "disk", AMOUNT, "full n1 for=5s", "make the disk of nodes full, slow or normal" },
};

void gn_entry_print_verbs(FILE *f)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(verbs); i++)
		fprintf(f, "  %-9s %-*s %s\n", verbs[i].name, 40 - GN_MAX((int)strlen(verbs[i].name), 9),
			verbs[i].example, verbs[i].help);
	fputs("\nA selector can stand for a node: state:leader, random:n, random:n+count:2, majority:n or\n"
	      "minority:n+state:follower.\n",
	      f);
}

void gn_entry_print_words(FILE *f, const char *verb)
{
	for (size_t i = 0; !verb && i < GN_ARRAY_LEN(verbs); i++)
		fprintf(f, "%s\n", verbs[i].name);
	const struct gn_key *k = verb ? gn_key_find(gn_schema_action(), verb) : NULL;

	for (size_t i = 0; k && k->choices && k->choices[i]; i++)
		fprintf(f, "%s\n", k->choices[i]);
}

static const char *verb_name(const void *context, size_t i)
{
	(void)context;
	return i < GN_ARRAY_LEN(verbs) ? verbs[i].name : NULL;
}

static const struct verb *find_verb(const char *name, struct gn_err *err)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(verbs); i++)
		if (!strcmp(verbs[i].name, name))
			return &verbs[i];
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
	const char *at = find_separator(link, ',');

	if (!at)
		at = find_separator(link, '-');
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

static int write_arguments(FILE *f, const struct verb *v, char **arguments, int n, struct gn_err *err)
{
	const int needed = v->form == NOTHING					       ? 0
			   : v->form == AMOUNT || v->form == SIGNAL || v->form == SETS ? 2
										       : 1;

	if (n < needed || (n > needed && (v->form == NOTHING || v->form == LINK || v->form == SETS)))
		return gn_fail(err, -EINVAL, "fault: %s takes %s; see gossipnet fault --help", v->name,
			       v->form == NOTHING  ? "no arguments"
			       : v->form == LINK   ? "one link"
			       : v->form == SETS   ? "two comma-separated sets of nodes"
			       : v->form == SIGNAL ? "a signal and at least one node"
			       : v->form == AMOUNT ? "an amount and at least one node"
						   : "at least one node");
	fprintf(f, "%s: ", v->name);
	switch (v->form) {
	case LINK:
		return gn_entry_write_link(f, arguments[0], err);
	case NOTHING:
		fprintf(f, "true");
		return 0;
	case AMOUNT:
	case SIGNAL:
		fprintf(f, "%s, node: ", arguments[0]);
		arguments++;
		n--;
		break;
	case PARTS:
	case SETS:
	case NODES:
		break;
	}
	fprintf(f, "[");
	write_lists(f, arguments, n, v->form == PARTS || v->form == SETS);
	fprintf(f, "]");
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
		fprintf(f, ", %.*s: %s", (int)(equals - arguments[i]), arguments[i], equals + 1);
	}
	return 0;
}

static int write_fault(FILE *f, char **args, int n, struct gn_err *err)
{
	const struct verb *v = find_verb(args[0], err);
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
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t size;
	FILE *f = c ? open_memstream(&text, &size) : NULL;

	if (!f)
		return c ? gn_fail(err, -ENOMEM, "out of memory") : -EINVAL;
	int r = c->write(f, args + 1, n - 1, err);

	if (fclose(f) && r == 0)
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (r == 0)
		*ret = gn_steal_ptr(&text);
	return r;
}
