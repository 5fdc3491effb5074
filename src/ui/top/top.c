/* SPDX-License-Identifier: MIT */
#include "ui/top/top.h"

#include <string.h>
#include <time.h>

#include "live/control/entry.h"
#include "live/control/running.h"
#include "report/commands.h"
#include "report/numbers.h"
#include "ui/top/table.h"
#include "ui/top/terminal.h"
#include "util/text.h"

enum { EVENTS = 3, PLAIN_EVENTS = 10, PLAIN_WIDTH = 100 };

#define REFRESH_INTERVAL GN_SEC

#define HINT "s sort  r reverse  / filter  p pause  k kill  ? help  q quit"

static const char *const help[] = {
	"up, down   select a node           s   sort by the next column (marked *)",
	"p          pause or resume it      r   reverse the sort order",
	"k          kill or restart it      /   filter nodes by name",
	"?          toggle this help        q   quit",
	"",
	"KNOWS      number of events that the node has received",
	"DOUBTED    number of members that consider the node suspect, dead or departed",
	"SENT, RECV datagrams and stream messages per second",
	"OUT, IN    bytes per second",
	"LATE       timer lateness, 99th percentile since the start",
};

struct top {
	struct gn_top_data data;
	struct gn_terminal terminal;
	struct gn_top_order order;
	char filter[64];
	const struct gn_top_node **shown;   /* has room for all nodes */
	size_t n_shown, first;		    /* first: index of the top row on the screen */
	const struct gn_top_node *selected; /* follows the node when the order changes; or NULL */
	bool show_help, editing_filter;	    /* editing_filter: the user is typing the filter */
	const char *pending_fault;	    /* the fault that awaits confirmation, such as "kill"; or NULL */
	struct gn_err message;
};

/* ---- the screen ---- */

static void end_line(void)
{
	fputs("\033[K\r\n", stdout);
}

/* Draw the latest events that have not reached all nodes. Return: the number of lines. */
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

/* Return the row of the selected node. If that node is no longer displayed, select the first row. */
static size_t selected_row(struct top *t)
{
	size_t i = 0;

	while (i < t->n_shown && t->shown[i] != t->selected)
		i++;
	if (i == t->n_shown)
		i = 0;
	t->selected = t->n_shown ? t->shown[i] : NULL;
	return i;
}

static void draw_nodes(struct top *t, int lines)
{
	const size_t room = (size_t)GN_MAX(lines, 1), at = selected_row(t);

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

static void draw_status_line(const struct top *t)
{
	if (t->editing_filter)
		printf("filter: %s_", t->filter);
	else if (t->pending_fault)
		printf("%s %s? (y/N)", t->pending_fault, t->selected->name);
	else
		fputs(*t->message.text ? t->message.text : HINT, stdout);
}

/* If no node is displayed, draw the table of commands instead: its header and as many of its last lines as
 * fit. */
static void draw_commands(const struct top *t)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);
	int left = 0;

	if (!f)
		return;
	gn_commands_print(t->data.observed.db, f);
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

static void write_summary(const void *data, FILE *f)
{
	gn_top_summary(f, data);
}

static void draw(struct top *t)
{
	GN_CLEANUP(gn_free_p) char *summary = gn_write_to_string(write_summary, &t->data);
	GN_CLEANUP(gn_free_p) char *clipped = NULL;

	if (summary)
		clipped = gn_printable(summary, (size_t)GN_MAX(t->terminal.width - 1, 1));
	t->n_shown = gn_top_select_nodes(&t->data, &t->order, t->shown);
	printf("\033[H%s", clipped ? clipped : "");
	end_line();
	if (!t->data.any_runs) {
		draw_commands(t);
		return;
	}
	const int above = 2 + draw_events(t);

	fputs("\033[1m", stdout);
	gn_top_header(stdout, &t->data, &t->order, t->terminal.width);
	fputs("\033[0m", stdout);
	end_line();
	if (t->show_help)
		for (size_t i = 0; i < GN_ARRAY_LEN(help); i++) {
			fputs(help[i], stdout);
			end_line();
		}
	else
		draw_nodes(t, t->terminal.height - above - 1);
	draw_status_line(t);
	fputs("\033[J", stdout);
}

/* ---- keys ---- */

static void inject_fault(struct top *t)
{
	char *words[] = { (char *)(uintptr_t) "fault", (char *)(uintptr_t)t->pending_fault,
			  t->selected->name };
	GN_CLEANUP(gn_free_p) char *entry = NULL;
	struct gn_acted acted;
	int r = gn_entry_from_args(words, GN_ARRAY_LEN(words), &entry, &t->message);

	if (r == 0)
		r = gn_act_over(t->data.observed.run, entry, &acted, &t->message);
	if (r == 0)
		gn_fail(&t->message, 0, "%s %s: done, %.3f s after the run's start", words[1], words[2],
			(double)acted.t / GN_SEC);
}

/* Ask for confirmation of @verb, or of its inverse @undo if the selected node is already in @state. */
static void confirm(struct top *t, enum gn_top_state state, const char *verb, const char *undo)
{
	if (t->selected)
		t->pending_fault = t->selected->value[GN_TOP_STATE] == state ? undo : verb;
}

static void type_filter(struct top *t, int key)
{
	const size_t n = strlen(t->filter);

	if (key == '\r' || key == '\n' || key == GN_KEY_ESCAPE)
		t->editing_filter = false;
	if (key == GN_KEY_ESCAPE)
		*t->filter = '\0';
	else if ((key == 127 || key == '\b') && n)
		t->filter[n - 1] = '\0';
	else if (key > ' ' && key < 127 && n + 1 < sizeof(t->filter))
		t->filter[n] = (char)key;
}

static void move(struct top *t, long by)
{
	const long to = (long)selected_row(t) + by, last = (long)t->n_shown - 1;

	if (last >= 0)
		t->selected = t->shown[GN_MAX(0, GN_MIN(to, last))];
}

/* Return: false if the user quits. */
static bool handle_key(struct top *t, int key)
{
	const int page = GN_MAX(t->terminal.height - 8, 1);

	if (t->editing_filter) {
		type_filter(t, key);
		return true;
	}
	if (t->pending_fault) {
		if (key == 'y')
			inject_fault(t);
		t->pending_fault = NULL;
		return true;
	}
	*t->message.text = '\0';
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
		t->editing_filter = true;
		break;
	case '?':
	case 'h':
		t->show_help = !t->show_help;
		break;
	case 'p':
		confirm(t, GN_TOP_PAUSED, "pause", "resume");
		break;
	case 'k':
		confirm(t, GN_TOP_GONE, "kill", "restart");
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

/* Return: 0, -EPIPE if the run has ended, or -Exxx. */
static int watch(struct top *t, struct gn_err *err)
{
	int key = GN_KEY_NONE;

	for (gn_time next = gn_now() + REFRESH_INTERVAL;; next = GN_MAX(next + REFRESH_INTERVAL, gn_now())) {
		do {
			draw(t);
			key = gn_terminal_read_key(&t->terminal, next);
			if (key == GN_KEY_QUIT || (key != GN_KEY_NONE && !handle_key(t, key)))
				return 0;
		} while (gn_now() < next);
		const int r = gn_top_data_refresh(&t->data, err);

		if (r < 0)
			return r;
	}
}

/* Print the table once. Computing the rates takes two polls, one second apart. */
static int print_once(struct top *t, struct gn_err *err)
{
	nanosleep(&(struct timespec){ .tv_sec = 1 }, NULL);
	const int r = gn_top_data_refresh(&t->data, err);

	if (r < 0)
		return r;
	t->n_shown = gn_top_select_nodes(&t->data, &t->order, t->shown);
	gn_top_summary(stdout, &t->data);
	putchar('\n');
	if (!t->data.any_runs) {
		gn_commands_print(t->data.observed.db, stdout);
		return 0;
	}
	for (size_t i = 0; i < t->data.n_events; i++)
		if (t->data.events[i].published && i + PLAIN_EVENTS >= t->data.n_events) {
			gn_top_event(stdout, &t->data, i, PLAIN_WIDTH);
			putchar('\n');
		}
	gn_top_header(stdout, &t->data, &t->order, PLAIN_WIDTH);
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
		r = gn_top_data_refresh(&t.data, err);
	t.shown = r < 0 ? NULL : calloc(t.data.n_nodes, sizeof(*t.shown));
	if (r == 0 && !t.shown)
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (r == 0 && gn_terminal_is_interactive()) {
		gn_terminal_enter(&t.terminal);
		r = watch(&t, err);
		gn_terminal_leave(&t.terminal);
	} else if (r == 0) {
		r = print_once(&t, err);
	}
	if (r == -EPIPE) { /* the run has ended, which is not an error */
		puts(err->text);
		r = 0;
	}
	free(t.shown);
	gn_top_data_done(&t.data);
	return r;
}
