/* SPDX-License-Identifier: MIT */
#include "ui/web_server/browser.h"

#include "util/privileges.h"
#include "util/spawn.h"

/* Read a URL from standard input and open it with xdg-open. If the server fails to start, no URL arrives. */
static void open_url(void)
{
	const struct gn_spawn_options o = { .name = "xdg-open",
					    .new_session = true,
					    .stdio = GN_STDIO_ALL_NULL };
	char url[512] = "";

	if (read(STDIN_FILENO, url, sizeof(url) - 1) > 0 && !gn_switch_to_sudo_user(NULL) && geteuid())
		gn_spawn_program(&o, (const char *[]){ "xdg-open", url, NULL }, NULL);
}

int gn_browser_launcher_start(void)
{
	int pipes[] = { -1, -1, -1 };
	const struct gn_spawn_options o = { .name = "the browser launcher",
					    .stdio = (int[]){ GN_STDIO_PIPE, GN_STDIO_INHERIT,
							      GN_STDIO_INHERIT },
					    .ret_pipes = pipes };

	/* a text-mode browser would take over the terminal */
	if (!getenv("DISPLAY") && !getenv("WAYLAND_DISPLAY"))
		return -1;
	const pid_t child = gn_spawn(&o, NULL);

	if (!child) {
		/* a double fork, so that the server has no child to reap */
		if (!gn_spawn(&(struct gn_spawn_options){ .name = o.name }, NULL))
			open_url();
		_exit(0);
	}
	if (child > 0)
		gn_reap(child);
	return pipes[STDIN_FILENO];
}
