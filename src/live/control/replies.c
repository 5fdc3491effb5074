/* SPDX-License-Identifier: MIT */
/* Reads the replies that a client gets from a run's control socket. */
#include "live/control/client.h"
#include "util/printable.h"

int gn_control_parse_error(struct gn_unpack *u, struct gn_err *err)
{
	int code = (int)gn_unpack_u32(u);
	GN_CLEANUP(gn_free_p) char *message = gn_unpack_string(u);

	if (message)
		gn_make_printable(message);
	return gn_fail(err, code > 0 ? -code : -EIO, "%s",
		       message ? message : "the running network refused the request");
}

int gn_control_wait_reply(struct gn_channel *c, enum gn_message_type wanted, struct gn_unpack *ret,
			  struct gn_err *err)
{
	struct gn_channel_message m;
	int r = gn_channel_wait(c, GN_CONTROL_REPLY_TIMEOUT, &m, err);

	if (r < 0)
		return gn_wrap(err, r, "no reply from the running network");
	gn_unpack_init(ret, m.data, m.len);
	gn_unpack_u32(ret);
	if (m.type == GN_MESSAGE_EXEC_FAILED)
		return gn_control_parse_error(ret, err);
	if (m.type != wanted)
		return gn_fail(err, -EBADMSG,
			       "unexpected reply from the running network; it may be "
			       "run by another version of gossipnet");
	return 0;
}
