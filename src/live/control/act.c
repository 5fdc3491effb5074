/* SPDX-License-Identifier: MIT */
/* Makes a running network execute a schedule entry, for `gossipnet fault`, `set` and `publish`. */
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
	GN_CLEANUP(gn_free_p) char *no_effect = gn_unpack_string(&u);

	ret->is_futile = no_effect && gn_unpack_u32(&u);
	ret->pending = u.left ? gn_unpack_u32(&u) : 0;
	snprintf(ret->no_effect, sizeof(ret->no_effect), "%s", no_effect ? no_effect : "");
	gn_make_printable(ret->no_effect);
	snprintf(ret->chosen, sizeof(ret->chosen), "%s", chosen ? chosen : "");
	gn_make_printable(ret->chosen);
	return 0;
}

/* The client waits for processes to exit or start, because the run must keep to its schedule. */
static void await_effect(struct gn_channel *c, struct gn_acted acted)
{
	GN_CLEANUP(gn_free_p) char *request = gn_format(GN_SETTLE_VERB "%u", acted.pending);

	for (unsigned tries = 0; acted.pending; tries++) {
		nanosleep(&(struct timespec){ .tv_nsec = tries < 100 ? GN_MSEC : 20 * GN_MSEC }, NULL);
		if (gn_act_over(c, request, &acted, NULL) < 0) /* the run is ending */
			return;
	}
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
	if (r == 0)
		await_effect(c, *ret);
	gn_channel_free(c);
	return r;
}

int gn_act(const char *run, char **words, int n, struct gn_acted *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *entry = NULL;
	int r = gn_entry_from_args(words, n, &entry, err);

	return r < 0 ? r : gn_act_entry(run, entry, ret, err);
}
