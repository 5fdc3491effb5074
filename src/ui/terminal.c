/* SPDX-License-Identifier: MIT */
#include "ui/terminal.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>

#include "util/util.h"

/* ENTER switches to the alternate screen, hides the cursor and disables line wrapping. LEAVE undoes that. */
#define ENTER "\033[?1049h\033[?25l\033[?7l"
#define LEAVE "\033[?7h\033[?25h\033[?1049l"

enum { ESCAPE_MS = 30 }; /* timeout for the rest of an escape sequence on a slow connection */

static volatile sig_atomic_t ended;

static void on_signal(int signal)
{
	ended |= signal != SIGWINCH; /* SIGWINCH only interrupts poll() */
}

bool gn_terminal_is_interactive(void)
{
	const char *term = getenv("TERM");

	return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) && term && *term && strcmp(term, "dumb") != 0;
}

static void update_size(struct gn_terminal *t)
{
	struct winsize w;
	const bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) == 0 && w.ws_col && w.ws_row;

	t->width = known ? w.ws_col : 80;
	t->height = known ? w.ws_row : 24;
}

void gn_terminal_enter(struct gn_terminal *t)
{
	static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGWINCH };
	const struct sigaction act = { .sa_handler = on_signal }; /* without SA_RESTART */
	struct termios raw;

	for (size_t i = 0; i < GN_ARRAY_LEN(signals); i++)
		sigaction(signals[i], &act, NULL);
	tcgetattr(STDIN_FILENO, &t->before);
	raw = t->before;
	raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ISIG);
	raw.c_iflag &= ~(tcflag_t)IXON;
	raw.c_cc[VMIN] = 1;
	raw.c_cc[VTIME] = 0;
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &raw);
	fputs(ENTER, stdout);
	update_size(t);
}

void gn_terminal_leave(struct gn_terminal *t)
{
	fputs(LEAVE, stdout);
	fflush(stdout);
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &t->before);
}

/* Handle Ctrl-Z: restore the terminal while this process is suspended. */
static void suspend(struct gn_terminal *t)
{
	gn_terminal_leave(t);
	raise(SIGSTOP);
	gn_terminal_enter(t);
}

/* Read the rest of an escape sequence, which special keys such as the arrows send. */
static int read_escape_sequence(struct pollfd *p)
{
	static const struct {
		const char *bytes;
		int key;
	} keys[] = { { "[A", GN_KEY_UP },   { "OA", GN_KEY_UP },       { "[B", GN_KEY_DOWN },
		     { "OB", GN_KEY_DOWN }, { "[5~", GN_KEY_PAGE_UP }, { "[6~", GN_KEY_PAGE_DOWN } };
	char bytes[8] = "";

	if (poll(p, 1, ESCAPE_MS) <= 0)
		return GN_KEY_ESCAPE;
	if (read(STDIN_FILENO, bytes, sizeof(bytes) - 1) <= 0)
		return GN_KEY_QUIT;
	for (size_t i = 0; i < GN_ARRAY_LEN(keys); i++)
		if (!strcmp(bytes, keys[i].bytes))
			return keys[i].key;
	return GN_KEY_NONE;
}

int gn_terminal_read_key(struct gn_terminal *t, gn_time until)
{
	struct pollfd p = { .fd = STDIN_FILENO, .events = POLLIN };
	const gn_time now = gn_now();
	unsigned char byte;

	fflush(stdout);
	const int ready =
		ended ? 0 : poll(&p, 1, until > now ? (int)((until - now + GN_MSEC - 1) / GN_MSEC) : 0);

	update_size(t);
	if (ended)
		return GN_KEY_QUIT;
	if (ready <= 0)
		return GN_KEY_NONE;
	if (read(STDIN_FILENO, &byte, 1) != 1 || byte == 3) /* Ctrl-C */
		return GN_KEY_QUIT;
	if (byte == 26)
		suspend(t);
	return byte == GN_KEY_ESCAPE ? read_escape_sequence(&p) : byte;
}
