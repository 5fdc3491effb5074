/* SPDX-License-Identifier: MIT */
/* Tests that the coordinator creates an agent's symbolic links, and never writes through them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "live/distributed/node_files.h"
#include "store/tree.h"

static int receive(const char *path, mode_t mode, const char *bytes)
{
	static struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_string(&p, path);
	gn_pack_u32(&p, mode | 0644);
	gn_pack_u64(&p, strlen(bytes));
	gn_pack_u64(&p, 0);
	gn_pack_bytes(&p, bytes, strlen(bytes));
	const struct gn_channel_message m = { GN_MESSAGE_NODE_FILE, p.data, (uint32_t)p.len };

	return gn_node_files_receive("result", &m, &(struct gn_err){ "" });
}

static void links_are_created_but_not_followed(void **state)
{
	static const char *const reserved[] = { "nodes",	   "nodes/b",
						"nodes/a/output",  "nodes/./a/output",
						"nodes//a/output", "volumes/w",
						"run.db" };
	char dir[] = "/tmp/gn-node-files-XXXXXX", target[64] = "";

	(void)state;
	assert_true(mkdtemp(dir) && !chdir(dir) && !mkdir("result", 0755) && !mkdir("outside", 0755));
	for (size_t i = 0; i < GN_ARRAY_LEN(reserved); i++)
		assert_true(receive(reserved[i], S_IFLNK, "../outside") < 0);
	assert_int_equal(receive("nodes/a/tmp/dir", S_IFLNK, "../../../../outside"), 0);
	assert_int_equal(receive("volumes/v/file", S_IFLNK, "../../../outside/file"), 0);
	assert_int_equal(receive("volumes/v/file", S_IFLNK, "../../../outside/file"), 0);
	assert_true(readlink("result/nodes/a/tmp/dir", target, sizeof(target) - 1) > 0);
	assert_string_equal(target, "../../../../outside");

	assert_true(receive("volumes/v/file", S_IFREG, "text") < 0);
	assert_true(receive("nodes/a/tmp/dir/file", S_IFREG, "text") < 0);
	assert_true(receive("nodes/a/tmp/dir/dir", S_IFDIR, "") < 0);
	assert_true(receive("nodes/a/tmp/dir/link", S_IFLNK, "x") < 0);
	assert_int_equal(rmdir("outside"), 0); /* it is still empty */
	assert_int_equal(chdir("/"), 0);
	gn_tree_remove(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(links_are_created_but_not_followed) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
