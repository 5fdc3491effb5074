/* SPDX-License-Identifier: MIT */
/*
 * Framed messages over a stream: a socket, or the serial line of the guest kernel. A frame consists of the
 * payload length (u32, little-endian), the message type (u8) and the payload. On an encrypted channel, the
 * type and the payload are sealed, with the number of the frame as the nonce, and a tag follows them.
 *
 * Only gn_channel_drain() and gn_channel_wait() block. Input that is not a valid frame fails with
 * -EBADMSG.
 */
#pragma once

#include "live/channel/channel_message.h"
#include "live/channel/pack.h"
#include "util/aead.h"
#include "util/time.h"

struct gn_channel;

struct gn_channel_message {
	enum gn_message_type type;
	const uint8_t *data; /* borrowed until the next call on the channel */
	uint32_t len;
};

static inline struct gn_unpack gn_message_payload(const struct gn_channel_message *m)
{
	return (struct gn_unpack){ .at = m->data, .left = m->len };
}

/* Read a payload of a number and a text, and make the text printable. Return: 0 or -EBADMSG. */
int gn_message_text(const struct gn_channel_message *m, uint32_t *ret_number, struct gn_err *ret);

/* Copy a payload of exactly @size bytes. Return: 0 or -EBADMSG. */
int gn_message_copy(const struct gn_channel_message *m, void *ret, size_t size);

/**
 * gn_channel_new() - create a channel on a connected file descriptor.
 * @fd: the channel takes ownership, even on failure, and makes it non-blocking.
 * @queue_max: maximum bytes queued for a slow reader; beyond that, gn_channel_send() fails.
 */
int gn_channel_new(int fd, size_t queue_max, struct gn_channel **ret, struct gn_err *err);
struct gn_channel *gn_channel_free(struct gn_channel *c);

/* Encrypt and authenticate all frames of a new channel, with one key for each direction. The keys must be
 * used for nothing else. A frame that was altered, repeated or left out then fails with -EBADMSG. */
void gn_channel_encrypt(struct gn_channel *c, const struct gn_aead_key *send,
			const struct gn_aead_key *receive);

/* The two ends of the serial line between the host and the guest kernel. */
enum gn_serial_end { GN_SERIAL_HOST = 1, GN_SERIAL_GUEST };

/*
 * Mark the channel as one end of the guest kernel's serial line, which needs two workarounds. First, data
 * that the host writes while the guest boots is lost, so the host holds its messages until the guest has
 * sent one. Second, the line stops forever if the guest's 4 KiB terminal buffer fills up (line_throttle()
 * in UML 6.1), so the guest acknowledges what it reads and the host limits the unacknowledged bytes.
 */
void gn_channel_set_serial(struct gn_channel *c, enum gn_serial_end end);

/* Return whether the host's end of a serial line has received a message from the guest. */
bool gn_channel_guest_started(const struct gn_channel *c);

int gn_channel_fd(const struct gn_channel *c);

/* Return the poll() events to wait for on the channel: POLLIN, plus POLLOUT while there is data to send. */
short gn_channel_events(const struct gn_channel *c);

/* Return the number of bytes in the send queue. */
size_t gn_channel_queued(const struct gn_channel *c);

/* Queue a message and write as much as possible without blocking. Return: 0; -EMSGSIZE; -ENOBUFS if the
 * queue is full and the message was not queued; -EPIPE if the peer has closed the channel. */
int gn_channel_send(struct gn_channel *c, enum gn_message_type type, const void *data, size_t len,
		    struct gn_err *err);
/* Send a message whose payload has been serialized in @p. Return: the same as gn_channel_send(); -EMSGSIZE
 * if @p overflowed. */
int gn_channel_send_pack(struct gn_channel *c, enum gn_message_type type, const struct gn_pack *p,
			 struct gn_err *err);

/* Send a message whose payload is the @n 32-bit integers in @values. The macro GN_U32S() builds both
 * arguments from a list. Return: the same as gn_channel_send(). */
int gn_channel_send_u32s(struct gn_channel *c, enum gn_message_type type, const uint32_t *values, size_t n,
			 struct gn_err *err);
#define GN_U32S(...) (const uint32_t[]){ __VA_ARGS__ }, GN_ARRAY_LEN(((uint32_t[]){ __VA_ARGS__ }))

/* Send a message whose payload is the 32-bit @number followed by the string @text. Return: the same as
 * gn_channel_send(). */
int gn_channel_send_text(struct gn_channel *c, enum gn_message_type type, uint32_t number, const char *text,
			 struct gn_err *err);

/* Send an error reply to the client's request in @session, with the negative errno @code and the message
 * @text. */
void gn_channel_send_failure(struct gn_channel *c, uint32_t session, int code, const char *text);

/* Reply to a client's request for an action such as a fault (GN_MESSAGE_ACT). If @code is 0, send
 * @acted. Otherwise send the negative errno @code and the message @text. */
void gn_channel_send_acted(struct gn_channel *c, uint32_t session, int code, const struct gn_acted *acted,
			   const char *text);

/* Write as much of the channel's send queue as possible without blocking. Return: 0, or -EPIPE if the peer
 * has closed the channel. */
int gn_channel_flush(struct gn_channel *c, struct gn_err *err);

/* Write the whole send queue. Do not call this on the host's end of the serial line, which must also read the
 * guest's acknowledgments to keep writing. Return: 0, -ETIMEDOUT or -EPIPE. */
int gn_channel_drain(struct gn_channel *c, gn_dur timeout, struct gn_err *err);

/* Get the next complete message. Return: 1; 0 if there is none yet; -EPIPE if the peer has closed the
 * channel; -EBADMSG for invalid input. */
int gn_channel_next(struct gn_channel *c, struct gn_channel_message *ret, struct gn_err *err);

/* Like gn_channel_next(), but block for at most @timeout. Return: 1, -ETIMEDOUT, -EPIPE or -EBADMSG. */
int gn_channel_wait(struct gn_channel *c, gn_dur timeout, struct gn_channel_message *ret, struct gn_err *err);

/* Number of file descriptors that one channel message can carry. */
enum { GN_CHANNEL_FDS = 2 };

/* Send a message together with the borrowed file descriptors @fds, bypassing the send queue. The channel
 * must be a socket. Return: 0, or -EAGAIN if the peer must read first. */
int gn_channel_send_fds(struct gn_channel *c, enum gn_message_type type, const struct gn_pack *p,
			const int fds[GN_CHANNEL_FDS], struct gn_err *err);

/* Store in @ret the file descriptors most recently received on the channel, which the caller then owns.
 * Entries for which none was received are -1. */
void gn_channel_take_fds(struct gn_channel *c, int ret[GN_CHANNEL_FDS]);
