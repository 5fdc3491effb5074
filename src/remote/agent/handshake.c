/* SPDX-License-Identifier: MIT */
/* The handshake in which the coordinator and an agent authenticate each other and derive their keys. */
#include "remote/agent/handshake.h"

#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include "live/channel/dispatcher.h"
#include "util/version.h"

/* These sizes must never change, so that different builds can name each other. */
static const char magic[16] = "gossipnet agent";
enum { GREETING = sizeof(magic) + GN_AEAD_KEY_BYTES, BUILD = 112, PROOF = BUILD + GN_AEAD_TAG_BYTES };

/* What an end waits for. An agent begins with AWAIT_GREETING and never reaches AWAIT_ADMISSION. */
enum { BEGIN, AWAIT_GREETING, AWAIT_PROOF, AWAIT_ADMISSION, DONE };

void gn_handshake_init(struct gn_handshake *h, int fd, bool is_agent, const struct gn_aead_key *secret)
{
	*h = (struct gn_handshake){
		.fd = fd, .is_agent = is_agent, .stage = is_agent ? AWAIT_GREETING : BEGIN, .secret = secret
	};
	h->nonces[is_agent] = gn_aead_random_key();
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
}

struct gn_key_pair gn_handshake_keys(const struct gn_handshake *h, const char *purpose)
{
	const struct gn_aead_key both = gn_aead_derive(h->secret, purpose, h->nonces, sizeof(h->nonces));
	const struct gn_aead_key up = gn_aead_derive(&both, "from the agent", NULL, 0);
	const struct gn_aead_key down = gn_aead_derive(&both, "from the coordinator", NULL, 0);

	return h->is_agent ? (struct gn_key_pair){ up, down } : (struct gn_key_pair){ down, up };
}

/* The messages are so small that the socket's buffer takes them whole. */
static int put(const struct gn_handshake *h, const void *data, size_t n, struct gn_err *err)
{
	return send(h->fd, data, n, MSG_NOSIGNAL) == (ssize_t)n ? 0 : gn_fail(err, -ECONNRESET, "%m");
}

static int put_greeting(const struct gn_handshake *h, struct gn_err *err)
{
	uint8_t greeting[GREETING];

	memcpy(mempcpy(greeting, magic, sizeof(magic)), h->nonces[h->is_agent].bytes, GN_AEAD_KEY_BYTES);
	return put(h, greeting, sizeof(greeting), err);
}

static void describe_build(char ret[BUILD])
{
	struct utsname system;

	uname(&system);
	snprintf(ret, BUILD, "%.48s for %.32s (%zu bits)", gn_exact_version, system.machine,
		 sizeof(long) * CHAR_BIT);
}

/* Send the first @n bytes of the build's description, which also serves as the nonce. */
static int put_sealed(const struct gn_handshake *h, size_t n, struct gn_err *err)
{
	const struct gn_key_pair keys = gn_handshake_keys(h, "handshake");
	uint8_t message[PROOF] = { 0 };

	describe_build((char *)message);
	gn_aead_seal(&keys.send, n, message, n);
	return put(h, message, n + GN_AEAD_TAG_BYTES, err);
}

static int open_sealed(struct gn_handshake *h, size_t n, struct gn_err *err)
{
	const struct gn_key_pair keys = gn_handshake_keys(h, "handshake");

	return gn_aead_open(&keys.receive, n, h->input, n + GN_AEAD_TAG_BYTES)
		       ? 0
		       : gn_fail(err, -EACCES, "its secret differs; give both ends the same --secret-file");
}

static int take_greeting(struct gn_handshake *h, struct gn_err *err)
{
	memcpy(h->nonces[!h->is_agent].bytes, h->input + sizeof(magic), GN_AEAD_KEY_BYTES);
	if (!h->is_agent)
		return 0;
	const int r = put_greeting(h, err);

	return r < 0 ? r : put_sealed(h, BUILD, err);
}

/* The coordinator answers before it compares the builds, so that the agent can report a difference too. */
static int take_proof(struct gn_handshake *h, struct gn_err *err)
{
	char own[BUILD];
	int r = open_sealed(h, BUILD, err);

	if (r == 0 && !h->is_agent)
		r = put_sealed(h, BUILD, err);
	describe_build(own);
	if (r == 0 && strncmp(own, (const char *)h->input, BUILD))
		return gn_fail(err, -ENOEXEC,
			       "it runs gossipnet %.*s, but this is %s; use the same build on all machines",
			       BUILD, (const char *)h->input, own);
	if (r < 0 || !h->is_agent)
		return r;
	h->stage++;
	return put_sealed(h, 0, err);
}

/* Read no further than the current message, because the channel's frames follow. Return: 1 if it is whole. */
static int receive(struct gn_handshake *h, struct gn_err *err)
{
	static const size_t sizes[] = {
		[AWAIT_GREETING] = GREETING, [AWAIT_PROOF] = PROOF, [AWAIT_ADMISSION] = GN_AEAD_TAG_BYTES
	};
	const ssize_t got = recv(h->fd, h->input + h->n_input, sizes[h->stage] - h->n_input, 0);

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (got <= 0)
		return gn_fail(err, -ECONNRESET, "it closed the connection");
	h->n_input += (size_t)got;
	if (h->stage == AWAIT_GREETING && memcmp(h->input, magic, GN_MIN(h->n_input, sizeof(magic))))
		return gn_fail(err, -EPROTO,
			       "a program other than gossipnet uses this port; choose a different port");
	return h->n_input == sizes[h->stage];
}

int gn_handshake_step(struct gn_handshake *h, struct gn_err *err)
{
	for (; h->stage != DONE; h->stage++, h->n_input = 0) {
		int r = h->stage == BEGIN ? 1 : receive(h, err);

		if (r <= 0)
			return r;
		r = h->stage == BEGIN		 ? put_greeting(h, err)
		    : h->stage == AWAIT_GREETING ? take_greeting(h, err)
		    : h->stage == AWAIT_PROOF	 ? take_proof(h, err)
						 : open_sealed(h, 0, err);
		if (r < 0)
			return r;
	}
	return 1;
}

int gn_handshake_channel(struct gn_handshake *h, struct gn_channel **ret, struct gn_err *err)
{
	const struct gn_key_pair keys = gn_handshake_keys(h, "channel");
	const int r = gn_channel_new(gn_steal_fd(&h->fd), GN_CONNECTION_QUEUE, ret, err);

	if (r == 0)
		gn_channel_encrypt(*ret, &keys.send, &keys.receive);
	return r;
}
