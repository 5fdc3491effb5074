/* SPDX-License-Identifier: MIT */
/* Keeps characters that no font covers out of plots. It asks fc-list, which gnuplot's libraries install. */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "report/plot/plot.h"
#include "util/log.h"
#include "util/spawn.h"
#include "util/utf8.h"

enum { CHARACTERS = 0x110000, END_OF_LATIN = 0x250 };

/* A bitmap of the code points that some font covers; NULL if unknown. */
static uint8_t *characters;

/* Parse a list of hexadecimal ranges, such as "20-7e a0-17f 192". */
static void add_ranges(const char *line)
{
	char *end;

	for (unsigned long from, to;; line = end) {
		from = to = strtoul(line, &end, 16);
		if (end == line)
			return;
		if (*end == '-')
			to = strtoul(end + 1, &end, 16);
		for (; from <= to && from < CHARACTERS; from++)
			characters[from / 8] |= (uint8_t)(1 << from % 8);
	}
}

static void load_charsets(void)
{
	GN_CLEANUP(gn_close_p) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	GN_CLEANUP(gn_fclose_p) FILE *list = fdopen(memfd_create("fc-list", MFD_CLOEXEC), "r");
	GN_CLEANUP(gn_free_p) char *line = NULL;
	size_t cap = 0;

	if (!list)
		return;
	const struct gn_spawn_options o = { .name = "fc-list", .stdio = (int[]){ -1, fileno(list), null } };
	const pid_t child =
		gn_spawn_program(&o, (const char *[]){ "fc-list", "--format", "%{charset}\\n", NULL }, NULL);

	if (child > 0)
		gn_reap(child);
	rewind(list);
	while (getline(&line, &cap, list) > 0 && (characters || (characters = gn_alloc(CHARACTERS / 8, 1))))
		add_ranges(line);
}

static bool has_glyph(uint32_t c)
{
	static bool loaded;

	if (c < END_OF_LATIN)
		return true;
	if (!loaded)
		load_charsets();
	loaded = true;
	return !characters || characters[c / 8] >> c % 8 & 1;
}

void gn_plot_replace_missing_glyphs(char *text)
{
	static bool warned;
	char *to = text;

	for (size_t n; *text; text += n) {
		uint32_t c = 0;

		n = GN_MAX(gn_utf8_read((const unsigned char *)text, 4, &c), 1u);
		if (has_glyph(c)) {
			memmove(to, text, n);
			to += n;
			continue;
		}
		if (!warned)
			gn_log(GN_LOG_WARNING,
			       "no installed font has the character %.*s; install "
			       "such a font or plot to an SVG file",
			       (int)n, text);
		warned = true;
		*to++ = '?';
	}
	*to = '\0';
}
