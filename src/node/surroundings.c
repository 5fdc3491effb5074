/* SPDX-License-Identifier: MIT */
#include "node/surroundings.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "node/program_process.h"

#define OWN_FILE_MAX (UINT64_C(1) << 30) /* bytes of a file that a program writes */
#define HOME	     "/run/home"

int gn_surroundings_enter(const struct gn_topology *t, uint32_t node, const struct gn_enter *e,
			  const char *result, struct gn_program_user *ret_user, int *ret_folder,
			  struct gn_err *err)
{
	const uint32_t runner = t->nodes[node].program ? gn_runner_of(t, node) : t->gossip.n_runners + node;
	GN_CLEANUP(gn_free_p) char *folder = gn_format("%s/nodes/%s", result, e->node);
	int r = folder ? gn_enter(e, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (r == 0)
		r = gn_program_user(gn_surroundings(t, node), runner, ret_user, err);
	if (r == 0 && unshare(CLONE_NEWIPC) < 0)
		r = gn_fail(err, -errno, "a namespace for what processes share: %m");
	return r < 0 ? r : gn_places_make(t, node, folder, ret_user, e->hosts, ret_folder, err);
}

int gn_stay_with_parent(int parent, struct gn_err *err)
{
	if (prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) < 0)
		return gn_fail(err, -errno, "PR_SET_PDEATHSIG: %m");
	return gn_wait_for(parent, POLLIN, 0) ? gn_fail(err, -ESRCH, "the parent process is gone") : 0;
}

/* Of the caller's PATH what this user can look into: else a command that is nowhere is "not allowed". */
static void set_path(const char *path)
{
	GN_CLEANUP(gn_free_p) char *all = gn_format("%s:" GN_PROGRAM_OWN_BIN, path);
	GN_CLEANUP(gn_free_p) char *open = all ? calloc(1, strlen(all) + 2) : NULL;

	for (char *rest = all, *folder; all && open && (folder = strsep(&rest, ":"));) {
		if (access(folder, X_OK) < 0)
			continue;
		strcat(open, *open ? ":" : "");
		strcat(open, folder);
	}
	if (open)
		setenv("PATH", open, 1);
}

static void set_variables(const struct gn_topology *t, uint32_t node, const char *event)
{
	static const char *const kept[] = { "PATH", "LANG", "LC_ALL", "LC_CTYPE", "TZ" };
	const char *values[GN_ARRAY_LEN(kept)];
	const struct gn_program *program = gn_surroundings(t, node);
	struct gn_node_variables own;

	for (size_t i = 0; i < GN_ARRAY_LEN(kept); i++)
		values[i] = getenv(kept[i]);
	clearenv();
	for (size_t i = 0; i < GN_ARRAY_LEN(kept); i++)
		if (values[i])
			setenv(kept[i], values[i], 1);
	set_path(getenv("PATH") ? getenv("PATH") : "/usr/bin:/bin");
	setenv("HOME", HOME, 1);
	gn_node_variables(t, node, &own);
	for (size_t i = 0; i < GN_ARRAY_LEN(own.all); i++)
		setenv(own.all[i].name, own.all[i].text, 1);
	for (uint32_t i = 0; i < program->n_environment; i++)
		setenv(program->environment[i].name, program->environment[i].text, 1);
	if (t->nodes[node].program)
		setenv(GN_API_VARIABLE, GN_API_SOCKET, 1);
	if (event)
		setenv("EVENT", event, 1);
}

_Noreturn void gn_surroundings_exec(const struct gn_topology *t, uint32_t node, gn_words words,
				    const int streams[3], const char *event)
{
	const char *folder = gn_start_folder(t, node);
	const int null = open("/dev/null", O_RDWR);
	struct gn_err err;

	setsid();
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){ OWN_FILE_MAX, OWN_FILE_MAX });
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		dup2(streams[fd] < 0 ? null : streams[fd], fd);
	close_range(STDERR_FILENO + 1, ~0U, 0);
	set_variables(t, node, event);
	mkdir(HOME, 0755);
	if (chdir(folder) < 0 && (t->nodes[node].program || chdir(HOME) < 0))
		dprintf(STDERR_FILENO, "%s: %m\n", folder);
	const int status = gn_enter_exec((char *const *)words, &err);

	dprintf(STDERR_FILENO, "%s\n", err.text);
	_exit(status);
}
