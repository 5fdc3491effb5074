/* SPDX-License-Identifier: MIT */
/* The ring buffer that carries a tap's records from the shaper to the process that reads them. */
#include "live/shaper/tap.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>

#include "live/shaper/bpf.h"

#define ALIGN8(n) (((n) + 7) & ~(uint64_t)7)

/* The ID of a ring in ordinary memory has this bit, and below it a PID and a file descriptor. */
#define IN_MEMORY (UINT64_C(1) << 63)

/* Return the size of a ring in ordinary memory. A record continues past the end instead of wrapping around,
 * so the data need not be mapped twice. */
static size_t memory_size(void)
{
	return 2 * ((size_t)sysconf(_SC_PAGESIZE) + GN_TAP_RING_SIZE);
}

int gn_tap_create_memory(struct gn_tap *t, gn_time start, struct gn_err *err)
{
	const struct gn_tap_control control = { .start = start };
	const int fd = t->maps.ring = t->maps.control = memfd_create("packets", MFD_CLOEXEC);

	if (fd < 0 || ftruncate(fd, (off_t)memory_size()) || write(fd, &control, sizeof(control)) < 0)
		return gn_fail(err, -errno, "cannot create the memory for a packet capture: %m");
	return 0;
}

static bool is_in_memory(const struct gn_tap *t)
{
	return t->maps.ring == t->maps.control;
}

struct gn_tap *gn_tap_free(struct gn_tap *t)
{
	if (!t)
		return NULL;
	t->detach(t);
	if (!is_in_memory(t))
		gn_close_p(&t->maps.control);
	gn_close_p(&t->maps.ring);
	free(t);
	return NULL;
}

int gn_tap_id(const struct gn_tap *t, uint64_t *ret, struct gn_err *err)
{
	uint32_t ring = 0, control = 0;

	if (is_in_memory(t)) {
		*ret = IN_MEMORY | (uint64_t)getpid() << 32 | (uint32_t)t->maps.ring;
		return 0;
	}
	int r = gn_bpf_map_id(t->maps.ring, &ring, err);

	if (!r)
		r = gn_bpf_map_id(t->maps.control, &control, err);
	*ret = (uint64_t)ring << 32 | control;
	return r;
}

static int find_memory(uint32_t pid, uint32_t fd, struct gn_tap_maps *ret, struct gn_err *err)
{
	char path[48];

	snprintf(path, sizeof(path), "/proc/%u/fd/%u", pid, fd);
	ret->ring = ret->control = open(path, O_RDWR | O_CLOEXEC);
	return ret->ring < 0 ? gn_fail(err, -errno, "cannot open the captured packets at %s: %m", path) : 0;
}

int gn_tap_find(uint64_t number, struct gn_tap_maps *ret, struct gn_err *err)
{
	if (number & IN_MEMORY)
		return find_memory((uint32_t)((number & ~IN_MEMORY) >> 32), (uint32_t)number, ret, err);
	const int r = gn_bpf_map_by_id((uint32_t)(number >> 32), &ret->ring, err);

	return r ? r : gn_bpf_map_by_id((uint32_t)number, &ret->control, err);
}

bool gn_tap_reader_exited(const struct gn_tap *t)
{
	struct gn_tap_control control = { .reader = 0 };
	const bool known = is_in_memory(t) ? pread(t->maps.control, &control, sizeof(control), 0) > 0
					   : !gn_bpf_read(t->maps.control, &control, NULL);

	return known && control.reader && kill(control.reader, 0) && errno == ESRCH;
}

/* ---- writing ---- */

int gn_tap_writer_open(struct gn_tap_writer *w, int fd)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	uint8_t *memory = mmap(NULL, memory_size(), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (memory == MAP_FAILED)
		return -errno;
	*w = (struct gn_tap_writer){ (void *)memory, (void *)(memory + page), memory + 2 * page };
	return 0;
}

void gn_tap_writer_close(struct gn_tap_writer *w)
{
	munmap(w->control, memory_size());
}

void gn_tap_write(struct gn_tap_writer *w, const struct gn_tap_record *r, const uint8_t *data)
{
	const uint32_t size = (uint32_t)sizeof(*r) + r->captured;
	const uint64_t at = *w->produced, end = at + ALIGN8(BPF_RINGBUF_HDR_SZ + size);
	uint8_t *head = w->data + (at & (GN_TAP_RING_SIZE - 1));

	if (end - __atomic_load_n(&w->control->consumed, __ATOMIC_ACQUIRE) >
	    (r->size ? GN_TAP_RING_SIZE / 2 : GN_TAP_RING_SIZE)) {
		w->control->missed++;
		return;
	}
	memcpy(head, &size, sizeof(size));
	memcpy(head + BPF_RINGBUF_HDR_SZ, r, sizeof(*r));
	memcpy(head + BPF_RINGBUF_HDR_SZ + sizeof(*r), data, r->captured);
	__atomic_store_n(w->produced, end, __ATOMIC_RELEASE);
}

/* ---- reading ---- */

/* Linux: include/uapi/linux/bpf.h, "BPF ring buffer". One page holds the consumer position and one the
 * producer position. The data follows, mapped twice so that no record wraps around. */
int gn_tap_open(struct gn_tap_reader *r, struct gn_tap_maps ends, struct gn_err *err)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	void *control = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, ends.control, 0);
	void *consumer = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, ends.ring, 0);
	void *producer = mmap(NULL, page + 2 * (size_t)GN_TAP_RING_SIZE, PROT_READ, MAP_SHARED, ends.ring,
			      (off_t)page);

	if (control == MAP_FAILED || consumer == MAP_FAILED || producer == MAP_FAILED)
		return gn_fail(err, -errno, "cannot read captured packets: %m");
	*r = (struct gn_tap_reader){ .control = control, .consumed = consumer, .produced = producer };
	r->control->reader = getpid();
	return 0;
}

void gn_tap_close(struct gn_tap_reader *r)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);

	munmap(r->control, page);
	munmap(r->consumed, page);
	munmap((void *)r->produced, page + 2 * (size_t)GN_TAP_RING_SIZE);
}

void gn_tap_read(struct gn_tap_reader *r, void (*each)(void *context, const struct gn_tap_record *r),
		 void *context)
{
	const uint8_t *data = (const uint8_t *)r->produced + sysconf(_SC_PAGESIZE);
	const uint64_t end = __atomic_load_n(r->produced, __ATOMIC_ACQUIRE);

	for (uint64_t at = *r->consumed; at < end;) {
		const uint8_t *head = data + (at & (GN_TAP_RING_SIZE - 1));
		const uint32_t len = __atomic_load_n((const uint32_t *)(const void *)head, __ATOMIC_ACQUIRE);

		if (len & BPF_RINGBUF_BUSY_BIT)
			break;
		if (!(len & BPF_RINGBUF_DISCARD_BIT))
			each(context, (const void *)(head + BPF_RINGBUF_HDR_SZ));
		at += ALIGN8((len & ~BPF_RINGBUF_DISCARD_BIT) + BPF_RINGBUF_HDR_SZ);
		__atomic_store_n(r->consumed, at, __ATOMIC_RELEASE);
	}
}
