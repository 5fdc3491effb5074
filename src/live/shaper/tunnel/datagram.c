/* SPDX-License-Identifier: MIT */
#include "live/shaper/tunnel/datagram.h"

#include <endian.h>
#include <string.h>

enum { LANE_MASK = 0x0f, USES_AES = 0x10, SEQUENCE_SHIFT = 5, WINDOW_WORDS = 32 };

struct datagram_header {
	uint16_t from, size;
	uint64_t nonce;
} __attribute__((packed));

_Static_assert(sizeof(struct datagram_header) == GN_DATAGRAM_HEADER, "the header has no padding");

/* The recent sequence numbers of a lane, as a ring of words: RFC 6479. */
struct replay_window {
	uint64_t newest_word;
	uint64_t seen[WINDOW_WORDS];
};

struct gn_opener_peer {
	struct gn_aead_key key;
	struct gn_aes_gcm *aes;
	struct replay_window windows[GN_PROBE_LANE + 1];
};

static struct gn_aead_key key_between(const struct gn_tunnels *t, uint32_t from, uint32_t to,
				      const char *cipher)
{
	const uint32_t pair[] = { htole32(from), htole32(to) };

	return gn_aead_derive(&t->key, cipher, pair, sizeof(pair));
}

static struct gn_aes_gcm *aes_between(const struct gn_tunnels *t, uint32_t from, uint32_t to)
{
	const struct gn_aead_key key = key_between(t, from, to, "tunnel with AES");

	return gn_aes_gcm_new(&key);
}

void gn_sealer_init(struct gn_sealer *s, const struct gn_tunnels *t, uint32_t to, uint32_t lane, gn_time now)
{
	s->key = key_between(t, t->here, to, "tunnel");
	s->aes = lane != GN_PROBE_LANE && t->peers[to].uses_aes ? aes_between(t, t->here, to) : NULL;
	s->nonce = now << SEQUENCE_SHIFT | (s->aes ? USES_AES : 0) | lane;
	s->from = (uint16_t)t->here;
}

void gn_sealer_done(struct gn_sealer *s)
{
	s->aes = gn_aes_gcm_free(s->aes);
}

void gn_datagram_seal(struct gn_sealer *s, uint8_t *datagram, size_t size)
{
	const struct datagram_header h = { htole16(s->from), htole16((uint16_t)size), htole64(s->nonce) };

	memcpy(datagram, &h, sizeof(h));
	if (s->aes)
		gn_aes_gcm_seal(s->aes, s->nonce, datagram + sizeof(h), size - GN_DATAGRAM_OVERHEAD);
	else
		gn_aead_seal(&s->key, s->nonce, datagram + sizeof(h), size - GN_DATAGRAM_OVERHEAD);
	s->nonce += 1 << SEQUENCE_SHIFT;
}

void gn_opener_init(struct gn_opener *o, const struct gn_tunnels *t, struct gn_tunnel_counters *counters)
{
	*o = (struct gn_opener){ t, counters, gn_alloc(t->n_machines, sizeof(*o->peers)) };
	for (uint32_t m = 0; m < t->n_machines; m++) {
		o->peers[m].key = key_between(t, m, t->here, "tunnel");
		if (t->peers[m].uses_aes && !(o->peers[m].aes = aes_between(t, m, t->here)))
			gn_out_of_memory();
	}
}

void gn_opener_done(struct gn_opener *o)
{
	for (uint32_t m = 0; o->peers && m < o->tunnels->n_machines; m++)
		gn_aes_gcm_free(o->peers[m].aes);
	free(gn_steal_ptr(&o->peers));
}

/* Record a sequence number. Return: false if it has been seen, or is too old to tell. */
static bool is_fresh(struct replay_window *w, uint64_t sequence)
{
	const uint64_t word = sequence / 64, bit = UINT64_C(1) << sequence % 64;

	if (word + WINDOW_WORDS <= w->newest_word)
		return false;
	for (uint64_t i = 1; i <= WINDOW_WORDS && w->newest_word + i <= word; i++)
		w->seen[(w->newest_word + i) % WINDOW_WORDS] = 0;
	w->newest_word = GN_MAX(w->newest_word, word);
	const bool fresh = !(w->seen[word % WINDOW_WORDS] & bit);

	w->seen[word % WINDOW_WORDS] |= bit;
	return fresh;
}

static bool decrypt(const struct gn_opener_peer *peer, uint64_t nonce, uint8_t *data, size_t n)
{
	if (nonce & USES_AES)
		return peer->aes && gn_aes_gcm_open(peer->aes, nonce, data, n);
	return gn_aead_open(&peer->key, nonce, data, n);
}

bool gn_datagram_open(struct gn_opener *o, uint8_t *datagram, size_t size, struct gn_tunnel_payload *ret)
{
	const struct gn_tunnels *t = o->tunnels;
	struct datagram_header h = { .from = UINT16_MAX };

	if (size >= sizeof(h))
		memcpy(&h, datagram, sizeof(h));
	const uint64_t nonce = le64toh(h.nonce);
	const uint32_t from = le16toh(h.from) < t->n_machines ? le16toh(h.from) : t->here;
	const uint32_t lane = nonce & LANE_MASK;
	struct gn_opener_peer *peer = &o->peers[from];

	if (size < GN_DATAGRAM_OVERHEAD || (from != t->here && size < le16toh(h.size))) {
		o->counters[from].truncated++;
	} else if (from == t->here || size != le16toh(h.size) || lane > GN_PROBE_LANE ||
		   !decrypt(peer, nonce, datagram + sizeof(h), size - sizeof(h))) {
		o->counters[from].forged++;
	} else if (!is_fresh(&peer->windows[lane], nonce >> SEQUENCE_SHIFT)) {
		o->counters[from].replayed++;
	} else {
		*ret = (struct gn_tunnel_payload){ from, lane, datagram + sizeof(h),
						   size - GN_DATAGRAM_OVERHEAD };
		return true;
	}
	return false;
}
