/* SPDX-License-Identifier: MIT */
/* Encodes and decodes the payloads that several users of a channel share. */
#include <string.h>

#include "live/channel/channel.h"
#include "util/printable.h"

int gn_message_copy(const struct gn_channel_message *m, void *ret, size_t size)
{
	if (m->len != size)
		return -EBADMSG;
	memcpy(ret, m->data, size);
	return 0;
}

int gn_channel_send_u32s(struct gn_channel *c, enum gn_message_type type, const uint32_t *values, size_t n,
			 struct gn_err *err)
{
	struct gn_pack p;

	gn_pack_init(&p);
	for (size_t i = 0; i < n; i++)
		gn_pack_u32(&p, values[i]);
	return gn_channel_send_pack(c, type, &p, err);
}

int gn_channel_send_text(struct gn_channel *c, enum gn_message_type type, uint32_t number, const char *text,
			 struct gn_err *err)
{
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_u32(&p, number);
	gn_pack_string(&p, text);
	return gn_channel_send_pack(c, type, &p, err);
}

int gn_message_text(const struct gn_channel_message *m, uint32_t *ret_number, struct gn_err *ret)
{
	struct gn_unpack u = gn_message_payload(m);

	*ret_number = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(&u);

	if (!text)
		return -EBADMSG;
	gn_make_printable(text);
	return gn_fail(ret, 0, "%s", text);
}

void gn_channel_send_failure(struct gn_channel *c, uint32_t session, int code, const char *text)
{
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_u32(&p, session);
	gn_pack_u32(&p, (uint32_t)-code);
	gn_pack_string(&p, text);
	gn_channel_send_pack(c, GN_MESSAGE_EXEC_FAILED, &p, NULL);
}

void gn_channel_send_acted(struct gn_channel *c, uint32_t session, int code, const struct gn_acted *acted,
			   const char *text)
{
	struct gn_pack p;

	if (code < 0) {
		gn_channel_send_failure(c, session, code, text);
		return;
	}
	gn_pack_init(&p);
	gn_pack_u32(&p, session);
	gn_pack_u64(&p, (uint64_t)acted->t);
	gn_pack_string(&p, acted->chosen);
	gn_pack_string(&p, acted->no_effect);
	gn_pack_u32(&p, acted->is_futile);
	gn_pack_u32(&p, acted->pending);
	gn_channel_send_pack(c, GN_MESSAGE_ACTED, &p, NULL);
}
