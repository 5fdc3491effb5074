/* SPDX-License-Identifier: MIT */
/* Client requests that execute a schedule entry in a running network. */
#include <time.h>

#include "live/control/client.h"
#include "live/control/entry.h"
#include "util/printable.h"

int gn_act_over(struct gn_channel *c, const char *entry, struct gn_acted *ret, struct gn_err *err)
{
	struct gn_unpack u;
	int r = gn_channel_send_text(c, GN_MESSAGE_ACT, GN_CLIENT_SESSION, entry, err);

	if (r < 0)
		return gn_wrap(err, r, "cannot send the request to the running network");
	r = gn_control_wait_reply(c, GN_MESSAGE_ACTED, &u, err);
	if (r < 0)
		return r;
	ret->t = (int64_t)gn_unpack_u64(&u);
	GN_CLEANUP(gn_free_p) char *chosen = gn_unpack_string(&u); /* NULL from an older version */

	snprintf(ret->chosen, sizeof(ret->chosen), "%s", chosen ? chosen : "");
	gn_make_printable(ret->chosen);
	return 0;
}

int gn_act_entry(const char *run, const char *entry, struct gn_acted *ret, struct gn_err *err)
{
	struct gn_running_found found;
	struct gn_running_server server;
	struct gn_channel *c;
	int r = gn_running_find(run, &found, err);

	if (r == 0)
		r = gn_running_connect(found.socket, &c, &server, err);
	if (r < 0)
		return r;
	while ((r = gn_act_over(c, entry, ret, err)) == -EINPROGRESS)
		nanosleep(&(struct timespec){ .tv_nsec = 20 * GN_MSEC }, NULL);
	gn_channel_free(c);
	return r;
}

int gn_act(const char *run, char **words, int n, struct gn_acted *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *entry = NULL;
	int r = gn_entry_from_args(words, n, &entry, err);

	return r < 0 ? r : gn_act_entry(run, entry, ret, err);
}
