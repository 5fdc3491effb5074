/* SPDX-License-Identifier: MIT */
/* Filters the options that a job passes to ping and traceroute. No text from the file reaches a command:
 * option names come from a table, and numbers are reformatted. */
#include <string.h>

#include "config/keys.h"
#include "import/miminet/internal.h"

static const struct option {
	const char *program, *name;
	enum { FLAG, NUMBER, WORD } takes;
	uint32_t min, max;
	bool ignored; /* harmless, but Miminet drops it */
} options[] = {
	{ "ping", "-b", .takes = FLAG },
	{ "ping", "-c", NUMBER, .min = 1, .max = 10 },
	{ "ping", "-i", NUMBER, .min = 1, .max = 10 },
	{ "ping", "-l", NUMBER, .min = 1, .max = 3 }, /* higher values require root */
	{ "ping", "-s", NUMBER, .max = 65507 },
	{ "ping", "-t", NUMBER, .max = 255 },
	{ "ping", "-n", FLAG, .ignored = true },
	{ "ping", "-R", FLAG, .ignored = true },
	{ "ping", "-M", WORD, .ignored = true },
	{ "ping", "-W", WORD, .ignored = true },
	{ "ping", "-w", WORD, .ignored = true },
	{ "traceroute", "-F", .takes = FLAG },
	{ "traceroute", "-n", .takes = FLAG },
	{ "traceroute", "-f", NUMBER, .min = 1, .max = 255 },
	{ "traceroute", "-m", NUMBER, .min = 1, .max = 255 },
	{ "traceroute", "-p", NUMBER, .min = 1, .max = 65535 },
	{ "traceroute", "-I", FLAG, .ignored = true },
	{ "traceroute", "-g", WORD, .ignored = true },
	{ "traceroute", "-i", WORD, .ignored = true },
	{ "traceroute", "-q", WORD, .ignored = true },
	{ "traceroute", "-w", WORD, .ignored = true },
};

/* Look up an option, whose value may be attached, as in -c3. Return: NULL after reporting an error. */
static const struct option *find(struct mimi *m, const char *program, const char *word)
{
	struct gn_word_list allowed = { .n = 0 };

	for (const struct option *o = options; o < options + GN_ARRAY_LEN(options); o++) {
		if (strcmp(o->program, program) != 0)
			continue;
		if (!strncmp(word, o->name, 2) && (!word[2] || o->takes != FLAG))
			return o;
		if (!o->ignored)
			gn_word_list_add(&allowed, o->name);
	}
	MIMI_ERROR(m, "option \"%.60s\" is not allowed in a %s job; the allowed options are %s", word,
		   program, allowed.text);
	return NULL;
}

static bool append_option(struct mimi *m, const struct option *o, const char *value, struct gn_yaml *words)
{
	const struct gn_yaml y = { .key = o->name, .text = value ? value : "", .loc = m->at };
	uint32_t number = 0;

	if (o->takes == NUMBER && !gn_mimi_number(m, &y, o->min, o->max, &number))
		return false;
	if (o->takes == WORD && gn_name_error(y.text)) {
		MIMI_ERROR(m, "the value \"%.60s\" of %s %s", y.text, o->name, gn_name_error(y.text));
		return false;
	}
	if (o->ignored) {
		MIMI_WARNING(m, "%s runs without the option %s, which Miminet also ignores", o->program,
			     o->name);
		return true;
	}
	gn_mimi_put(m, words, NULL, "%s", o->name);
	if (o->takes == NUMBER)
		gn_mimi_put(m, words, NULL, "%u", number);
	return true;
}

void gn_mimi_append_options(struct mimi *m, const char *program, const struct gn_yaml *y,
			    struct gn_yaml *words)
{
	const char *text = gn_mimi_text(m, y);
	char *rest;

	if (!text)
		return;
	for (char *word = strtok_r(gn_arena_copy(m->reader->arena, text, strlen(text)), " ", &rest); word;
	     word = strtok_r(NULL, " ", &rest)) {
		const struct option *o = find(m, program, word);

		if (!o ||
		    !append_option(m, o, o->takes == FLAG || word[2] ? word + 2 : strtok_r(NULL, " ", &rest),
				   words))
			return;
	}
}
