/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/taps.h"

struct gn_user_tap {
	struct gn_user_tap *next;
	uint32_t id, bytes;
	bool *links;
	struct gn_tap_writer ring;
};

int gn_user_taps_add(struct gn_user_taps *all, uint32_t id, int fd, bool *links, uint32_t bytes)
{
	struct gn_tap_writer ring;
	const int r = gn_tap_writer_open(&ring, fd);

	if (r) {
		free(links);
		return r;
	}
	all->first =
		gn_memdup(&(struct gn_user_tap){ all->first, id, bytes, links, ring }, sizeof(*all->first));
	return 0;
}

void gn_user_taps_remove(struct gn_user_taps *all, uint32_t id)
{
	struct gn_user_tap **at = &all->first;

	while (*at && (*at)->id != id)
		at = &(*at)->next;
	struct gn_user_tap *t = *at;

	if (!t)
		return;
	*at = t->next;
	gn_tap_writer_close(&t->ring);
	free(t->links);
	free(t);
}

void gn_user_taps_sent(struct gn_user_taps *all, struct gn_frame *f, gn_time t)
{
	f->numbered = false;
	for (struct gn_user_tap *tap = all->first; tap; tap = tap->next) {
		if (!tap->links[f->direction / 2])
			continue;
		pthread_mutex_lock(&all->lock);
		if (!f->numbered)
			f->number = all->packets++;
		f->numbered = true;
		gn_tap_write(&tap->ring,
			     &(struct gn_tap_record){ .t = t,
						      .number = f->number,
						      .direction = f->direction,
						      .size = f->size,
						      .captured = GN_MIN(f->size, tap->bytes) },
			     f->data);
		pthread_mutex_unlock(&all->lock);
	}
}

void gn_user_taps_arrived(struct gn_user_taps *all, const struct gn_frame *f, gn_time t)
{
	const struct gn_tap_record record = { .t = t, .number = f->number, .direction = f->direction };

	for (struct gn_user_tap *tap = all->first; tap && f->numbered; tap = tap->next) {
		if (!tap->links[f->direction / 2])
			continue;
		pthread_mutex_lock(&all->lock);
		gn_tap_write(&tap->ring, &record, f->data);
		pthread_mutex_unlock(&all->lock);
	}
}
