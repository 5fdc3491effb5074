/* SPDX-License-Identifier: MIT */
/* A full-screen terminal with unbuffered keyboard input. */
#pragma once

#include <stdbool.h>
#include <termios.h>

#include "util/time.h"

struct gn_terminal {
	struct termios before;
	int width, height;
};

enum gn_terminal_key {
	GN_KEY_NONE = -1, /* timeout, or the window was resized */
	GN_KEY_QUIT = -2, /* Ctrl-C, a termination signal or end of input */
	GN_KEY_ESCAPE = 27,
	GN_KEY_UP = 1000,
	GN_KEY_DOWN,
	GN_KEY_PAGE_UP,
	GN_KEY_PAGE_DOWN,
};

/* Test whether standard input and output are a terminal that supports cursor movement. */
bool gn_terminal_is_interactive(void);

void gn_terminal_enter(struct gn_terminal *t);

void gn_terminal_leave(struct gn_terminal *t);

/* Wait for a key press until the time @until, and update the terminal size in @t. Return: the byte that
 * was typed, or a value of enum gn_terminal_key. */
int gn_terminal_read_key(struct gn_terminal *t, gn_time until);
