/* SPDX-License-Identifier: MIT */
/* Tests trees that a hostile program could leave. tests/net/container-files.sh covers other owners. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "store/tree.h"
#include "util/util.h"

/* The tree is deeper than PATH_MAX and the limit on open files allow a naive walk to go. */
static void a_deep_tree_is_removed_without_following_links(void **state GN_UNUSED)
{
	char top[] = "/tmp/gossipnet-tree-XXXXXX", outside[64];

	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 64, 64 }), 0);
	assert_non_null(mkdtemp(top));
	snprintf(outside, sizeof(outside), "%s/outside", top);
	assert_int_equal(chdir(top) || mkdir("outside", 0700) || mkfifo("outside/kept", 0600), 0);
	for (int depth = 0; depth < 700; depth++) {
		assert_int_equal(mkdir("nested", 0700) || chdir("nested"), 0);
		if (depth % 100 != 99)
			continue;
		assert_int_equal(symlink(outside, "link") || mkfifo("fifo", 0) || mkdir("closed", 0700) ||
					 mkdir("closed/inner", 0) || chmod("closed", 0),
				 0);
	}
	assert_int_equal(chdir(top), 0);
	gn_tree_remove("nested/");
	assert_int_equal(unlink("outside/kept") || rmdir("outside") || rmdir(top), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(
		a_deep_tree_is_removed_without_following_links) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
