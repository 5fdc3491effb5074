/* SPDX-License-Identifier: MIT */
/* The locked temporary directory in which a worker or an agent executes a job, and whose path is hidden from
 * the submitter. */
#include <string.h>
#include <sys/stat.h>

#include "remote/job/execute.h"
#include "store/tree.h"
#include "util/held_dir.h"

int gn_job_workdir_create(struct gn_job_workdir *p, struct gn_err *err)
{
	const char *given = getenv("TMPDIR"), *parent = given && *given ? given : "/tmp";
	char host[256] = ""; /* part of the name, because machines may share TMPDIR but not their locks */

	gethostname(host, sizeof(host) - 1);
	GN_CLEANUP(gn_free_p) char *pattern = gn_format("gossipnet-job-%s-??????", host);
	GN_CLEANUP(gn_free_p) char *directory = gn_format("%s/gossipnet-job-%s-XXXXXX", parent, host);

	gn_held_dir_sweep(parent, pattern, gn_tree_remove); /* those of killed workers */
	const int fd = gn_held_dir_create(directory);

	if (fd < 0)
		return gn_fail(err, fd,
			       "cannot create a job directory in %s: %s; set TMPDIR to another directory",
			       parent, strerror(-fd));
	*p = (struct gn_job_workdir){ gn_steal_ptr(&directory), fd };
	if (geteuid() == 0) /* the job runs under other user IDs */
		fchmod(fd, 0711);
	return 0;
}

void gn_job_workdir_remove(struct gn_job_workdir *p)
{
	if (p->directory)
		gn_tree_remove(p->directory);
	free(p->directory);
	gn_close_p(&p->lock);
}

void gn_job_strip_root(const char *root, char *text)
{
	while (root && (text = strstr(text, root)))
		memmove(text, text + strlen(root), strlen(text) - strlen(root) + 1);
}
