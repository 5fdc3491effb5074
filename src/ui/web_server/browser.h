/* SPDX-License-Identifier: MIT */
/* Opens a URL in the web browser of the desktop user, also under sudo. */
#pragma once

/*
 * Start a helper process that waits for a URL and opens it in the user's web browser, never as root. Call
 * this before dropping privileges. Return: the pipe to write the URL to, or -1 if there is no graphical
 * display.
 */
int gn_browser_launcher_start(void);
