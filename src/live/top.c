/* SPDX-License-Identifier: MIT */
#include "live/top.h"

#include <string.h>
#include <time.h>

#include "control/entry.h"
#include "control/running.h"
#include "live/terminal.h"
#include "live/top_table.h"
#include "view/commands.h"
#include "view/numbers.h"

enum { EVENTS = 3, PLAIN_EVENTS = 10, PLAIN_WIDTH = 100 };

#define EVERY GN_SEC

#define HINT "s sort  r reverse  / filter  p pause  k kill  ? help  q quit"

static const char *const help[] = {
	"up, down   choose a node             s   sort by the next column, marked *",
	"p          pause it, or resume it    r   the other way round",
	"k          kill it, or restart it    /   show nodes whose name has this text",
	"?          this, and away again      q   quit",
	"",
	"KNOWS      events that the node knows",
	"DOUBTED    members that take it for suspect, dead or gone",
	"SENT, RECV datagrams a second; OUT, IN: their bytes",
	"LATE       how late its timers were, 99th percentile since the start",
};

struct top {
	struct gn_top_data data;
	struct gn_terminal terminal;
	struct gn_top_order order;
	char filter[64];
	const struct gn_top_node **shown; /* room for all */
	size_t n_shown, first;		  /* first: on the screen */
	const struct gn_top_node *chosen; /* wherever it stands now; or NULL */
	bool helps, filters;		  /* the filter is being typed */
	const char *question;		  /* what y would do to the chosen node: a verb; or NULL */
	struct gn_err said;
};

/* ---- the screen ---- */

static void end_line(void)
{
	fputs("\033[K\r\n", stdout);
}

/* The latest events that not all know. Return: how many lines. */
static int draw_events(const struct top *t)
{
	const struct gn_top_data *d = &t->data;
	int n = 0;

	for (size_t i = d->n_events; i-- > 0 && n < EVENTS;) {
		if (!d->events[i].published || d->events[i].informed >= d->counted)
			continue;
		gn_top_event(stdout, d, i, t->terminal.width);
		end_line();
		n++;
	}
	return n;
}

/* Where the chosen node stands; one that is not shown any more gives way to the first. */
static size_t place_of_chosen(struct top *t)
{
	size_t i = 0;

	while (i < t->n_shown && t->shown[i] != t->chosen)
		i++;
	if (i == t->n_shown)
		i = 0;
	t->chosen = t->n_shown ? t->shown[i] : NULL;
	return i;
}

static void draw_nodes(struct top *t, int lines)
{
	const size_t room = (size_t)GN_MAX(lines, 1), at = place_of_chosen(t);

	if (at < t->first)
		t->first = at;
	if (at >= t->first + room)
		t->first = at - room + 1;
	for (size_t i = t->first; i < t->n_shown && i < t->first + room; i++) {
		fputs(i == at ? "\033[7m" : "", stdout);
		gn_top_line(stdout, t->shown[i], t->terminal.width);
		fputs(i == at ? "\033[0m" : "", stdout);
		end_line();
	}
}

static void draw_foot(const struct top *t)
{
	if (t->filters)
		printf("names with: %s_", t->filter);
	else if (t->question)
		printf("%s %s? y, or any other key", t->question, t->chosen->name);
	else
		fputs(*t->said.text ? t->said.text : HINT, stdout);
}

/* Where there are no nodes to show: the titles, and the last ones that have ended. */
static void draw_commands(const struct top *t)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);
	int left = 0;

	if (!f)
		return;
	gn_commands_print(t->data.look.db, f);
	fclose(f);
	for (const char *c = text; c && *c; c++)
		left += *c == '\n';
	for (char *rest = text; left > 0; left--) {
		const bool fits = rest == text || left <= t->terminal.height - 3;
		GN_CLEANUP(gn_free_p)
		char *line = gn_printable(strsep(&rest, "\n"), (size_t)GN_MAX(t->terminal.width - 1, 1));

		if (!fits || !line)
			continue;
		fputs(line, stdout);
		end_line();
	}
	fputs("q quit\033[J", stdout);
}

static void draw(struct top *t)
{
	t->n_shown = gn_top_choose(&t->data, &t->order, t->shown);
	fputs("\033[H", stdout);
	gn_top_summary(stdout, &t->data);
	end_line();
	if (!t->data.any_runs) {
		draw_commands(t);
		return;
	}
	const int above = 2 + draw_events(t);

	fputs("\033[1m", stdout);
	gn_top_header(stdout, &t->order, t->terminal.width);
	fputs("\033[0m", stdout);
	end_line();
	if (t->helps)
		for (size_t i = 0; i < GN_ARRAY_LEN(help); i++) {
			fputs(help[i], stdout);
			end_line();
		}
	else
		draw_nodes(t, t->terminal.height - above - 1);
	draw_foot(t);
	fputs("\033[J", stdout);
}

/* ---- keys ---- */

static void act(struct top *t)
{
	char *words[] = { (char *)(uintptr_t) "fault", (char *)(uintptr_t)t->question, t->chosen->name };
	GN_CLEANUP(gn_free_p) char *entry = NULL;
	int64_t when;
	int r = gn_entry_of_words(words, GN_ARRAY_LEN(words), &entry, &t->said);

	if (r == 0)
		r = gn_act_over(t->data.look.run, entry, &when, &t->said);
	if (r == 0)
		gn_fail(&t->said, 0, "%s %s: done, %.3f s after the run's start", words[1], words[2],
			(double)when / GN_SEC);
}

/* The opposite, if that is what is there to do. */
static void ask(struct top *t, enum gn_top_state other, const char *verb, const char *back)
{
	if (t->chosen)
		t->question = t->chosen->value[GN_TOP_STATE] == other ? back : verb;
}

static void type_filter(struct top *t, int key)
{
	const size_t n = strlen(t->filter);

	if (key == '\r' || key == '\n' || key == GN_KEY_ESCAPE)
		t->filters = false;
	if (key == GN_KEY_ESCAPE)
		*t->filter = '\0';
	else if ((key == 127 || key == '\b') && n)
		t->filter[n - 1] = '\0';
	else if (key > ' ' && key < 127 && n + 1 < sizeof(t->filter))
		t->filter[n] = (char)key;
}

static void move(struct top *t, long by)
{
	const long to = (long)place_of_chosen(t) + by, last = (long)t->n_shown - 1;

	if (last >= 0)
		t->chosen = t->shown[GN_MAX(0, GN_MIN(to, last))];
}

/* Return: whether to go on. */
static bool take_key(struct top *t, int key)
{
	const int page = GN_MAX(t->terminal.height - 8, 1);

	if (t->filters) {
		type_filter(t, key);
		return true;
	}
	if (t->question) {
		if (key == 'y')
			act(t);
		t->question = NULL;
		return true;
	}
	*t->said.text = '\0';
	switch (key) {
	case 'q':
		return false;
	case 's':
		t->order.by = (t->order.by + 1) % (GN_TOP_VALUES + 1);
		break;
	case 'r':
		t->order.reverse = !t->order.reverse;
		break;
	case '/':
		t->filters = true;
		break;
	case '?':
	case 'h':
		t->helps = !t->helps;
		break;
	case 'p':
		ask(t, GN_TOP_PAUSED, "pause", "resume");
		break;
	case 'k':
		ask(t, GN_TOP_GONE, "kill", "restart");
		break;
	case GN_KEY_UP:
	case GN_KEY_DOWN:
		move(t, key == GN_KEY_UP ? -1 : 1);
		break;
	case GN_KEY_PAGE_UP:
	case GN_KEY_PAGE_DOWN:
		move(t, key == GN_KEY_PAGE_UP ? -page : page);
		break;
	}
	return true;
}

/* ---- the command ---- */

/* Return: 0; -EPIPE: the run has ended; -Exxx. */
static int watch(struct top *t, struct gn_err *err)
{
	int key = GN_KEY_NONE;

	for (gn_time next = gn_now() + EVERY;; next = GN_MAX(next + EVERY, gn_now())) {
		do {
			draw(t);
			key = gn_terminal_key(&t->terminal, next);
			if (key == GN_KEY_END || (key != GN_KEY_NONE && !take_key(t, key)))
				return 0;
		} while (gn_now() < next);
		const int r = gn_top_data_renew(&t->data, err);

		if (r < 0)
			return r;
	}
}

/* What a second has is known after one. */
static int print_once(struct top *t, struct gn_err *err)
{
	nanosleep(&(struct timespec){ .tv_sec = 1 }, NULL);
	const int r = gn_top_data_renew(&t->data, err);

	if (r < 0)
		return r;
	t->n_shown = gn_top_choose(&t->data, &t->order, t->shown);
	gn_top_summary(stdout, &t->data);
	putchar('\n');
	if (!t->data.any_runs) {
		gn_commands_print(t->data.look.db, stdout);
		return 0;
	}
	for (size_t i = 0; i < t->data.n_events; i++)
		if (t->data.events[i].published && i + PLAIN_EVENTS >= t->data.n_events) {
			gn_top_event(stdout, &t->data, i, PLAIN_WIDTH);
			putchar('\n');
		}
	gn_top_header(stdout, &t->order, PLAIN_WIDTH);
	for (size_t i = 0; i < t->n_shown; i++) {
		putchar('\n');
		gn_top_line(stdout, t->shown[i], PLAIN_WIDTH);
	}
	putchar('\n');
	return 0;
}

int gn_top(const char *run, struct gn_err *err)
{
	struct top t = { .order = { .by = GN_TOP_VALUES, .filter = t.filter } };
	int r = gn_top_data_open(run, &t.data, err);

	if (r == 0)
		r = gn_top_data_renew(&t.data, err);
	t.shown = r < 0 ? NULL : calloc(t.data.n_nodes, sizeof(*t.shown));
	if (r == 0 && !t.shown)
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (r == 0 && gn_terminal_is_there()) {
		gn_terminal_enter(&t.terminal);
		r = watch(&t, err);
		gn_terminal_leave(&t.terminal);
	} else if (r == 0) {
		r = print_once(&t, err);
	}
	if (r == -EPIPE) { /* that is an end, and no failure */
		puts(err->text);
		r = 0;
	}
	free(t.shown);
	gn_top_data_done(&t.data);
	return r;
}
