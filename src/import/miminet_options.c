/* SPDX-License-Identifier: MIT */
/* The options that a job may give to ping and traceroute. No text of the file reaches a command: the letter
 * is the table's, and the number is written anew. */
#include <string.h>

#include "config/keys.h"
#include "import/miminet_parts.h"

static const struct option {
	const char *program, *name;
	enum { ALONE, NUMBER, WORD } takes;
	uint32_t min, max;
	bool ignored; /* harmless, but Miminet leaves it out */
} options[] = {
	{ "ping", "-b", .takes = ALONE },
	{ "ping", "-c", NUMBER, .min = 1, .max = 10 },
	{ "ping", "-i", NUMBER, .min = 1, .max = 10 },
	{ "ping", "-l", NUMBER, .min = 1, .max = 3 }, /* more is for root */
	{ "ping", "-s", NUMBER, .max = 65507 },
	{ "ping", "-t", NUMBER, .max = 255 },
	{ "ping", "-n", ALONE, .ignored = true },
	{ "ping", "-R", ALONE, .ignored = true },
	{ "ping", "-M", WORD, .ignored = true },
	{ "ping", "-W", WORD, .ignored = true },
	{ "ping", "-w", WORD, .ignored = true },
	{ "traceroute", "-F", .takes = ALONE },
	{ "traceroute", "-n", .takes = ALONE },
	{ "traceroute", "-f", NUMBER, .min = 1, .max = 255 },
	{ "traceroute", "-m", NUMBER, .min = 1, .max = 255 },
	{ "traceroute", "-p", NUMBER, .min = 1, .max = 65535 },
	{ "traceroute", "-I", ALONE, .ignored = true },
	{ "traceroute", "-g", WORD, .ignored = true },
	{ "traceroute", "-i", WORD, .ignored = true },
	{ "traceroute", "-q", WORD, .ignored = true },
	{ "traceroute", "-w", WORD, .ignored = true },
};

/* A value may follow its letter at once: -c3. NULL after a mistake. */
static const struct option *find(struct mimi *m, const char *program, const char *word)
{
	struct gn_list allowed = { .n = 0 };

	for (const struct option *o = options; o < options + GN_ARRAY_LEN(options); o++) {
		if (strcmp(o->program, program) != 0)
			continue;
		if (!strncmp(word, o->name, 2) && (!word[2] || o->takes != ALONE))
			return o;
		if (!o->ignored)
			gn_list_add(&allowed, o->name);
	}
	MIMI_MISTAKE(m, "\"%.60s\" is no option that a job may give to %s: use %s", word, program,
		     allowed.text);
	return NULL;
}

static bool take(struct mimi *m, const struct option *o, const char *value, struct gn_yaml *words)
{
	const struct gn_yaml y = { .key = o->name, .text = value ? value : "", .place = m->at };
	uint32_t number = 0;

	if (o->takes == NUMBER && !gn_mimi_number(m, &y, o->min, o->max, &number))
		return false;
	if (o->takes == WORD && gn_name_mistake(y.text)) {
		MIMI_MISTAKE(m, "the value \"%.60s\" of %s %s", y.text, o->name, gn_name_mistake(y.text));
		return false;
	}
	if (o->ignored) {
		MIMI_WARNING(m, "%s runs without %s, as in Miminet", o->program, o->name);
		return true;
	}
	gn_mimi_put(m, words, NULL, "%s", o->name);
	if (o->takes == NUMBER)
		gn_mimi_put(m, words, NULL, "%u", number);
	return true;
}

void gn_mimi_options(struct mimi *m, const char *program, const struct gn_yaml *y, struct gn_yaml *words)
{
	const char *text = gn_mimi_text(m, y);
	char *copy = text ? gn_mimi_alloc(m, strlen(text) + 1) : NULL, *rest;

	if (!copy)
		return;
	for (char *word = strtok_r(strcpy(copy, text), " ", &rest); word; word = strtok_r(NULL, " ", &rest)) {
		const struct option *o = find(m, program, word);

		if (!o ||
		    !take(m, o, o->takes == ALONE || word[2] ? word + 2 : strtok_r(NULL, " ", &rest), words))
			return;
	}
}
