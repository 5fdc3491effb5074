/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>

#include "util/spawn.h"
#include "util/walk.h"

static char top[32];

/* The tree "in" has a link to the directory "out". */
static int set_up(void **state GN_UNUSED)
{
	return !mkdtemp(strcpy(top, "/tmp/gossipnet-walk.XXXXXX")) || chdir(top) || mkdir("in", 0755) ||
	       mkdir("in/a", 0755) || mkdir("in/a/b", 0755) || mkdir("out", 0755) ||
	       mknod("in/a/b/file", S_IFREG | 0640, 0) || truncate("in/a/b/file", 100000) ||
	       mknod("in/z", S_IFREG | 0600, 0) || mknod("out/z", S_IFREG | 0600, 0) ||
	       symlink("../out", "in/link");
}

static int tear_down(void **state GN_UNUSED)
{
	return chdir("/") || gn_empty_directory(AT_FDCWD, top, NULL, NULL) || rmdir(top);
}

static void expect_visits(const char *name, bool follows, const char *expected)
{
	struct gn_string s;
	FILE *f = gn_string_begin(&s);

	GN_WALK (w, AT_FDCWD, name, follows)
		fprintf(f, "%c%s ", w.is_leaving ? '-' : '+', w.path);
	assert_string_equal(gn_string_finish(&s), expected);
	free(s.text);
}

#define ALL "+ +/a +/a/b +/a/b/file -/a/b -/a +/link +/z - "

static void links_are_not_followed(void **state GN_UNUSED)
{
	expect_visits("in", false, ALL);
	expect_visits("in", true, ALL);
	expect_visits("in/link", false, "+ ");
	expect_visits("in/link", true, "+ +/z - ");
	expect_visits("missing", false, "");
	assert_int_equal(gn_empty_directory(AT_FDCWD, "in/link", NULL, NULL), -ENOTDIR);
	assert_int_equal(gn_empty_directory(AT_FDCWD, "in", NULL, NULL), 0);
	expect_visits("in", false, "+ - ");
	expect_visits("out", false, "+ +/z - ");
}

static void a_moved_directory_ends_the_walk(void **state GN_UNUSED)
{
	int last = 0;

	GN_WALK (w, AT_FDCWD, "in", false) {
		if (!strcmp(w.name, "file"))
			assert_int_equal(rename("in/a", "out/a"), 0);
		gn_walk_remove(&w);
		last = w.error;
	}
	assert_int_equal(last, -ESTALE);
	assert_int_equal(access("out/z", F_OK), 0);
}

static void a_copy_has_the_same_entries(void **state GN_UNUSED)
{
	GN_CLEANUP(gn_close_p) int from = open("in", O_PATH);
	GN_CLEANUP(gn_close_p) int to = mkdir("copy", 0700) ? -1 : open("copy", O_PATH);
	char lost[256];
	struct stat st;

	assert_int_equal(gn_copy_directory(from, to, true, NULL), 0);
	expect_visits("copy", false, ALL);
	assert_int_equal(stat("copy/a/b/file", &st), 0);
	assert_int_equal(st.st_size, 100000);
	assert_int_equal(gn_copy_directory(from, to, false, lost), -EEXIST);
	assert_string_equal(lost, "/a/b/file");
}

static void skipped_and_vanished_entries_are_left_out(void **state GN_UNUSED)
{
	char seen[64] = "";

	GN_WALK (w, AT_FDCWD, "in", false) {
		snprintf(seen + strlen(seen), sizeof(seen) - strlen(seen), "%zu%s ", w.depth, w.path);
		w.skip = !strcmp(w.name, "a");
		if (w.skip)
			assert_int_equal(unlink("in/link"), 0);
	}
	assert_string_equal(seen, "0 1/a 1/z 0 ");
}

static void a_file_that_became_a_link_is_not_opened(void **state GN_UNUSED)
{
	int code = 0;

	GN_WALK (w, AT_FDCWD, "in/z", false) {
		assert_int_equal(unlink("in/z") || symlink("../out/z", "in/z"), 0);
		code = gn_walk_open(&w) < 0 ? errno : 0;
	}
	assert_int_equal(code, ELOOP);
}

static bool keeps_a(const void *context GN_UNUSED, const struct gn_walk *w)
{
	return gn_has_word("/a", w->path);
}

static void emptying_spares_what_is_kept(void **state GN_UNUSED)
{
	assert_int_equal(gn_empty_directory(AT_FDCWD, "in", keeps_a, NULL), 0);
	expect_visits("in", false, "+ +/a -/a - ");
}

/* Return: the result of emptying "in", or 1 if the caller may not mount. */
static int empty_with_a_mount(const void *context GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	if (unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
	    mount("tmpfs", "in/a", "tmpfs", 0, NULL))
		return 1;
	return gn_empty_directory(AT_FDCWD, "in", NULL, NULL);
}

static void emptying_stops_at_a_mount_point(void **state GN_UNUSED)
{
	const int r = gn_run_in_child(empty_with_a_mount, NULL, NULL);

	assert_true(r == -EXDEV || r == 1);
}

static void depth_needs_neither_descriptors_nor_short_paths(void **state GN_UNUSED)
{
	struct rlimit before;

	assert_int_equal(chdir("out"), 0);
	for (int i = 0; i < 300; i++)
		assert_int_equal(mkdir("a-name-of-20-letters", 0700) || chdir("a-name-of-20-letters"), 0);
	assert_int_equal(chdir(top) || getrlimit(RLIMIT_NOFILE, &before), 0);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 50, before.rlim_max });
	const int r = gn_empty_directory(AT_FDCWD, "out", NULL, NULL);

	setrlimit(RLIMIT_NOFILE, &before);
	assert_int_equal(r, 0);
	expect_visits("out", false, "+ - ");
}

static struct stat copy_and_stat(const char *copy, bool is_exact, const char *path)
{
	GN_CLEANUP(gn_close_p) int from = open("in", O_PATH);
	GN_CLEANUP(gn_close_p) int to = mkdir(copy, 0700) ? -1 : open(copy, O_PATH);
	struct stat st = { 0 };

	assert_int_equal(gn_copy_directory(from, to, is_exact, NULL), 0);
	fstatat(to, path, &st, AT_SYMLINK_NOFOLLOW);
	return st;
}

static void only_an_exact_copy_has_all_attributes(void **state GN_UNUSED)
{
	const uid_t owner = geteuid() ? geteuid() : 11;

	assert_int_equal(chown("in/z", owner, (gid_t)-1) || chmod("in/z", 04501) || mkfifo("in/fifo", 0600) ||
				 utimensat(AT_FDCWD, "in/a", (struct timespec[]){ { 1, 0 }, { 2, 0 } }, 0),
			 0);
	const struct stat exact = copy_and_stat("1", true, "z"), plain = copy_and_stat("2", false, "z");

	assert_int_equal(exact.st_mode, S_IFREG | 04501);
	assert_int_equal(exact.st_uid, owner);
	assert_int_equal(plain.st_mode & 07700, 0700);
	assert_int_equal(plain.st_uid, geteuid());
	assert_int_equal(copy_and_stat("3", true, "a").st_mtime, 2);
	assert_true(S_ISFIFO(copy_and_stat("4", true, "fifo").st_mode));
	assert_int_equal(copy_and_stat("5", false, "fifo").st_mode, 0);
}

static void a_copy_keeps_data_and_holes(void **state GN_UNUSED)
{
	enum { HOLE = 1 << 24 };
	GN_CLEANUP(gn_close_p) int original = open("in/z", O_WRONLY);
	char text[5] = "";
	struct stat st;

	assert_int_equal(pwrite(original, "data", 4, HOLE), 4);
	assert_int_equal(fstat(original, &st), 0);
	assert_true(copy_and_stat("copy", false, "z").st_blocks < st.st_blocks + HOLE / 1024);
	GN_CLEANUP(gn_close_p) int copy = open("copy/z", O_RDONLY);

	assert_int_equal(pread(copy, text, sizeof(text), HOLE), 4);
	assert_string_equal(text, "data");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(links_are_not_followed, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_moved_directory_ends_the_walk, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_copy_has_the_same_entries, set_up, tear_down),
		cmocka_unit_test_setup_teardown(skipped_and_vanished_entries_are_left_out, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_file_that_became_a_link_is_not_opened, set_up, tear_down),
		cmocka_unit_test_setup_teardown(emptying_spares_what_is_kept, set_up, tear_down),
		cmocka_unit_test_setup_teardown(emptying_stops_at_a_mount_point, set_up, tear_down),
		cmocka_unit_test_setup_teardown(depth_needs_neither_descriptors_nor_short_paths, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(only_an_exact_copy_has_all_attributes, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_copy_keeps_data_and_holes, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
