/* SPDX-License-Identifier: MIT */
/* The pseudoterminal of a process in a container. A container never gets the user's own terminal. */
#include <sys/signalfd.h>
#include <termios.h>

#include "live/node/container/launch.h"
#include "util/spawn.h"

int gn_terminal_open(int *ret_slave, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int root = open("/root", O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_close_p)
	int master = gn_root_open(root, "/dev/pts/ptmx", O_RDWR | O_NOCTTY | O_NONBLOCK);
	struct winsize size;

	if (master < 0 || ioctl(master, TIOCSPTLCK, &(int){ 0 }) < 0 ||
	    (*ret_slave = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC)) < 0)
		return gn_fail(err, -errno, "cannot create a terminal in the container: %m");
	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
		ioctl(master, TIOCSWINSZ, &size);
	return gn_steal_fd(&master);
}

/* Return: as read(). */
static ssize_t copy_output(int master)
{
	char bytes[4096];
	const ssize_t n = read(master, bytes, sizeof(bytes));

	return n > 0 && gn_write_all(STDOUT_FILENO, bytes, (size_t)n) < 0 ? 0 : n;
}

/* Return: whether the relay goes on. */
static bool handle_signal(int signals, int master)
{
	enum { READS_MAX = 64 }; /* more than a terminal holds; a background process may never stop writing */
	struct signalfd_siginfo info;
	struct winsize size;

	if (read(signals, &info, sizeof(info)) == sizeof(info) && info.ssi_signo == SIGTERM) {
		for (int i = 0; i < READS_MAX && copy_output(master) > 0; i++)
			;
		return false;
	}
	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
		ioctl(master, TIOCSWINSZ, &size);
	return true;
}

static void relay(int master, bool is_interactive)
{
	struct pollfd fds[] = { { .fd = master },
				{ .fd = signalfd(-1, GN_SIGSET(SIGTERM, SIGWINCH), 0), .events = POLLIN },
				{ .events = POLLIN } };
	char key;
	bool has_key = false; /* the terminal has no room for @key yet */

	for (;;) {
		fds[0].events = has_key ? POLLIN | POLLOUT : POLLIN;
		fds[2].fd = is_interactive && !has_key ? STDIN_FILENO : -1;
		if (TEMP_FAILURE_RETRY(poll(fds, GN_ARRAY_LEN(fds), -1)) < 0)
			return;
		if (fds[1].revents && !handle_signal(fds[1].fd, master))
			return;
		const ssize_t n = fds[0].revents & ~POLLOUT ? copy_output(master) : 1;

		if (n == 0 || (n < 0 && errno != EAGAIN) ||
		    (fds[2].revents && read(STDIN_FILENO, &key, 1) != 1))
			return;
		has_key = (has_key || fds[2].revents) && write(master, &key, 1) != 1;
	}
}

_Noreturn void gn_terminal_relay(int master, bool is_interactive)
{
	struct termios before, raw;

	is_interactive = is_interactive && tcgetattr(STDIN_FILENO, &before) == 0;
	if (is_interactive) {
		raw = before;
		cfmakeraw(&raw);
		tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
	}
	relay(master, is_interactive);
	if (is_interactive)
		tcsetattr(STDIN_FILENO, TCSADRAIN, &before);
	_exit(EXIT_SUCCESS);
}
