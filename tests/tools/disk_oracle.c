/* SPDX-License-Identifier: MIT */
/*
 * Compares the model of a power loss with ext4 on a real disk. Each seeded program makes random calls, with
 * mappings, renames and calls that fail. It runs once on ext4, and then on the model until every name and
 *every byte that ext4 has left has also been left by some rollback. If the model takes for durable what ext4
 *has lost, or cannot lose it, no rollback ever does. The bytes beyond the end of a file count as zeros.
 *
 *	disk_oracle DIRECTORY FIRST LAST	as root; a single seed also prints its calls
 */
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/uio.h>

#include "live/disks/device.h"
#include "live/node/faults/disk/damage.h"
#include "live/node/faults/disk/disk.h"
#include "util/walk.h"

enum {
	NAMES = 5,
	SLOTS = 3,
	STEPS = 40,
	PAGE = 4096,
	SIZE = 4 * PAGE,
	ROLLBACKS = 1000,
	INITIAL = 100,
	NO_APPEND = 0x20
};

static const char *const names[NAMES] = { "a", "b", "c", "d/a", "d/b" };

struct state {
	struct {
		char bytes[SIZE];
		char exists;
	} of[NAMES];
};

static struct gn_rand generator;
static struct gn_undo_log undo_log;
static struct gn_event_loop loop;
static pthread_barrier_t round_trip;
static bool prints, has_mapped;
static unsigned gaps;

static size_t below(size_t n)
{
	return gn_rand_below(&generator, n);
}

/* ---- the program ---- */

struct slot {
	int fd;
	char *map;
};

static void note(long result, const char *call)
{
	if (prints)
		printf("\t%s = %ld\n", call, result);
}

#define CALL(call) note((long)(call), #call)

static void close_slot(struct slot *s)
{
	if (s->map)
		munmap(s->map, SIZE);
	gn_close_p(&s->fd);
	*s = (struct slot){ -1, NULL };
}

static void fail_a_call(struct slot *s, const char *name, size_t at)
{
	GN_CLEANUP(gn_close_p) int path = open(name, O_PATH), reading = open(name, O_RDONLY | O_DSYNC);
	GN_CLEANUP(gn_close_p) int synchronous = open(name, O_WRONLY | O_DSYNC);
	void *volatile nowhere = NULL;

	CALL(fsync(path));
	CALL(ftruncate(reading, (off_t)at));
	CALL(write(reading, "x", 1));
	CALL(pwrite(synchronous, nowhere, PAGE, 0));
	CALL(fallocate(s->fd, FALLOC_FL_COLLAPSE_RANGE, 1, 1));
	CALL(mmap(NULL, SIZE, PROT_WRITE, MAP_SHARED_VALIDATE | MAP_SYNC, s->fd, 0));
	CALL(s->map && msync(s->map + 1, SIZE - 1, MS_SYNC) && msync(s->map, SIZE, MS_SYNC | MS_ASYNC));
	CALL(rmdir(name) && rename("missing/a", name) && rename("d", name) && unlink("d"));
}

static void use_mapping(struct slot *s, size_t size, size_t at, const char *bytes, size_t n)
{
	has_mapped = true;
	if (!s->map) {
		CALL(s->map = mmap(NULL, SIZE, PROT_READ | (n % 2 ? PROT_WRITE : 0), MAP_SHARED, s->fd, 0));
		mprotect(s->map, SIZE, PROT_READ | PROT_WRITE);
	}
	if (at < size)
		CALL(memcpy(s->map + at, bytes, GN_MIN(n, size - at)));
	if (n % 5 == 0)
		CALL(msync(s->map, SIZE, n % 2 ? MS_SYNC : MS_ASYNC));
	else if (n % 5 == 1)
		CALL(msync(s->map + n % 4 * PAGE, PAGE, MS_SYNC));
}

static void sync_directory(const char *path)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY);

	CALL(fsync(fd));
}

static void step(struct slot *s, char value)
{
	static const int flags[] = { 0, 0, 0, 0, O_APPEND, O_TRUNC, O_DSYNC, O_EXCL };
	const char *name = names[below(NAMES)], *other = names[below(NAMES)];
	const size_t what = below(20), at = below(SIZE - PAGE), n = 1 + below(PAGE);
	const size_t size = (size_t)lseek(s->fd, 0, SEEK_END);
	char bytes[PAGE];

	memset(bytes, value, n);
	if (prints)
		printf("value %d, fd %d, size %zd, name %s, other %s, at %zu, n %zu\n", value, s->fd,
		       (ssize_t)size, name, other, at, n);
	if (s->fd < 0 || what == 0) {
		close_slot(s);
		CALL(s->fd = open(name, O_RDWR | O_CREAT | flags[n % GN_ARRAY_LEN(flags)], 0644));
	} else if (what < 6 && size + n <= SIZE) {
		CALL(pwritev2(s->fd, &(struct iovec){ bytes, n }, 1, (off_t)at, n % 2 ? NO_APPEND : 0));
	} else if (what < 10) {
		use_mapping(s, size, at, bytes, n);
	} else if (what == 10) {
		CALL(ftruncate(s->fd, (off_t)at));
	} else if (what < 13) {
		CALL(n % 2 ? fsync(s->fd) : fdatasync(s->fd));
	} else if (what == 13) {
		CALL(sync_file_range(s->fd, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER));
	} else if (what < 16) {
		CALL(renameat2(AT_FDCWD, name, AT_FDCWD, other, n % 4 % 3));
	} else if (what == 16) {
		CALL(unlink(name));
	} else if (what == 17) {
		sync_directory(n % 2 ? "." : "d");
	} else {
		fail_a_call(s, name, at);
	}
}

static void run_program(void)
{
	struct slot slots[SLOTS] = { { -1, NULL }, { -1, NULL }, { -1, NULL } };

	has_mapped = false;
	for (size_t i = 1, n = SLOTS + below(STEPS); i <= n; i++)
		step(&slots[below(SLOTS)], (char)i);
	for (size_t i = 0; i < SLOTS; i++)
		close_slot(&slots[i]);
}

/* ---- the two disks ---- */

static void require(bool holds, const char *what)
{
	if (holds)
		return;
	fprintf(stderr, "disk_oracle: %s\n", what);
	exit(EXIT_FAILURE);
}

static void set_up_files(const char *dir, unsigned seed)
{
	char bytes[SIZE];

	require(!chdir(dir) && !gn_empty_directory(AT_FDCWD, ".", NULL, NULL) && !mkdir("d", 0755), dir);
	gn_rand_init(&generator, seed, GN_RAND_SCHEDULE, 0);
	for (size_t i = 0; i < NAMES; i++) {
		GN_CLEANUP(gn_close_p) int fd = below(3) ? creat(names[i], 0644) : -1;

		CALL(write(fd, memset(bytes, INITIAL + (int)i, SIZE), below(SIZE)));
	}
}

/* This leaves the directory. */
static void read_state(struct state *ret)
{
	memset(ret, 0, sizeof(*ret));
	for (size_t i = 0; i < NAMES; i++) {
		GN_CLEANUP(gn_close_p) int fd = open(names[i], O_RDONLY);

		ret->of[i].exists = read(fd, ret->of[i].bytes, SIZE) >= 0 ? INITIAL : 0;
	}
	require(!chdir(".."), "chdir");
}

/* Return: whether the power loss has changed anything. */
static bool run_on_ext4(const struct gn_device *device, unsigned seed, struct state *ret)
{
	static struct state before;
	struct gn_err err = { "" };

	set_up_files("real", seed);
	const int top = open(".", O_RDONLY);

	syncfs(top);
	close(top);
	run_program();
	read_state(&before);
	device->state->loses = seed % 2 ? GN_LOSE_WRITES : GN_LOSE_SECTORS;
	gn_device_unmount("real");
	require(!gn_device_mount(device, "real", (gid_t)-1, &err) && !chdir("real"), err.text);
	read_state(ret);
	return memcmp(&before, ret, sizeof(before));
}

static void count_gap(void *context GN_UNUSED, enum gn_damage_kind what, const char *path GN_UNUSED,
		      uint64_t n GN_UNUSED)
{
	gaps += what == GN_DAMAGE_MAPPED || what == GN_DAMAGE_UNREACHABLE;
}

static void run_on_model(unsigned seed, unsigned attempt, struct state *ret)
{
	static const char *const nothing[] = { NULL };
	GN_CLEANUP(gn_close_p) int root = open("/", O_PATH);
	struct gn_damage d = { root, nothing, nothing, .report = count_gap };
	struct gn_err err = { "" };

	set_up_files("model", seed);
	undo_log.settings->seed = attempt;
	pthread_barrier_wait(&round_trip);
	pthread_barrier_wait(&round_trip);
	gn_rand_init(&d.rand, attempt, GN_RAND_DISK, 0);
	require(!undo_log.settings->failed, undo_log.settings->failure);
	require(!gn_roll_back(&d, &undo_log, GN_MIN(GN_LOSE_WRITES + attempt, (unsigned)GN_LOSE_METADATA),
			      gn_wall_now(), &err),
		err.text);
	read_state(ret);
}

static void *monitor(void *argument GN_UNUSED)
{
	for (;;)
		gn_event_loop_run_once(&loop, GN_NEVER);
	return NULL;
}

/* Only this thread has the filter. */
static void *filtered(void *listener)
{
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	*(int *)listener = gn_call_filter_install(undo_log.settings->prepared, NULL);
	for (;;) {
		pthread_barrier_wait(&round_trip);
		pthread_barrier_wait(&round_trip);
		run_program();
	}
	return NULL;
}

/* The threads share the lock of the log, so the periodic write-back must not run. */
static void start_model(void)
{
	static struct gn_intercept_settings settings = { .prepared = GN_PREPARED_DISK | GN_PREPARED_POWER,
							 .next_write_back = GN_NEVER };
	pthread_t thread;
	int listener = -1;

	undo_log = (struct gn_undo_log){ memfd_create("log", 0), &settings, open(".", O_PATH) };
	pthread_barrier_init(&round_trip, NULL, 2);
	pthread_create(&thread, NULL, filtered, &listener);
	pthread_barrier_wait(&round_trip);
	require(listener >= 0 && !gn_event_loop_open(&loop, NULL), "cannot install the filter");
	gn_disk_serve(&loop, listener, &undo_log);
	pthread_create(&thread, NULL, monitor, NULL);
}

/* ---- the comparison ---- */

/* Each step writes its number. The model knows only the durable and the present version of a mapped file, so
 * ext4 may also keep a version between those. */
static bool explains(char modeled, char real)
{
	return modeled == real ||
	       (has_mapped && real > 0 && real < INITIAL && (modeled < real || modeled >= INITIAL));
}

static bool model_explains(unsigned seed, const struct state *real)
{
	static struct state modeled;
	static bool is_explained[sizeof(*real)];
	const char *wanted = (const char *)real;
	const bool *open = memset(is_explained, 0, sizeof(is_explained));

	for (unsigned attempt = 0; open && attempt < ROLLBACKS; attempt++) {
		run_on_model(seed, attempt, &modeled);
		for (size_t i = 0; i < sizeof(*real); i++)
			is_explained[i] |= explains(((const char *)&modeled)[i], wanted[i]);
		open = memchr(is_explained, false, sizeof(is_explained));
	}
	if (open)
		printf("seed %u: only ext4 leaves the value %d at byte %td of %s\n", seed,
		       wanted[open - is_explained], (open - is_explained) % (SIZE + 1),
		       names[(open - is_explained) / (SIZE + 1)]);
	return !open;
}

int main(int argc, char **argv)
{
	static struct state real;
	struct gn_device device = { .layout = { GN_DISK_EXT4, .size = 32 << 20 } };
	struct gn_err err = { "" };
	unsigned changed = 0, wrong = 0;

	require(argc == 4, "usage: disk_oracle DIRECTORY FIRST LAST");
	const unsigned first = (unsigned)atoi(argv[2]), last = (unsigned)atoi(argv[3]);

	require(!gn_device_start(&device, argv[1], 1, &err), err.text);
	require(!unshare(CLONE_NEWNS) && !mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) &&
			!mount("tmpfs", argv[1], "tmpfs", 0, NULL) && !chdir(argv[1]) &&
			!mkdir("real", 0755) && !mkdir("model", 0755),
		"cannot mount the directory");
	require(!gn_device_mount(&device, "real", (gid_t)-1, &err), err.text);
	start_model();
	for (unsigned seed = first; seed <= last; seed++) {
		prints = first == last;
		changed += run_on_ext4(&device, seed, &real);
		prints = false;
		wrong += !model_explains(seed, &real);
	}
	printf("%u programs, %u with losses on ext4, %u unexplained, %u gaps\n", last - first + 1, changed,
	       wrong, gaps);
	umount("real");
	gn_device_stop(&device);
	return wrong || gaps;
}
