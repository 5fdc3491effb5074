/* SPDX-License-Identifier: MIT */
/* Provides an agent's machine with this build of gossipnet, by finding a copy there or uploading one. */
#include <string.h>

#include "remote/agent/engine.h"
#include "remote/batch/upload.h"
#include "util/version.h"

/* The lines that find_program() reads from the machine. PROGRAM is empty if there is no matching build. */
enum { PROGRAM, ARCHITECTURE, DIRECTORY, FACTS };

/* Root's home directory is private, but the nodes of root's runs execute gossipnet under other user IDs. */
static const char default_folder[] =
	"$([ $(id -u) = 0 ] && echo /var/cache || echo \"${XDG_CACHE_HOME:-$HOME/.cache}\")";

static int check_version(struct gn_hpc_cluster *c, const char *program, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call call = { 0 };

	gn_script_add(&call.script, GN_BATCH_PRINT_VERSION, gn_script_path(&call.script, program));
	const int r = gn_shell_run_checked(&c->machine, &call, "cannot start gossipnet on the machine", err);

	return r < 0 ? r : gn_check_remote_version(c, call.output.text, err);
}

/* The coordinator's own path is tried first, because clusters have shared file systems. It is skipped if a
 * part of it belongs to a third user, who could have put any program there. The strings in @ret point into
 * the output of @call. */
static int find_program(struct gn_hpc_cluster *c, struct gn_shell_call *call, char *ret[FACTS],
			struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *self = realpath("/proc/self/exe", NULL);
	struct gn_script *s = &call->script;

	gn_script_add(
		s,
		"v=%s d=%s; case $d in /*) ;; *) d=$HOME/$d; esac; d=$d/gossipnet-agents/$v-$(uname -m)\n"
		"own=%s; p=$own\n"
		"while [ -n \"$p\" ] && find \"$p\" -prune \\( -user 0 -o -user $(id -u) \\) | grep -q .; do\n"
		"	p=${p%%/*}\n"
		"done 2>/dev/null; [ -z \"$p\" ] || own=\n"
		"for p in \"$own\" gossipnet \"$d/" GN_BATCH_PROGRAM "\" ''; do\n"
		"	[ \"$(\"$p\" batch version 2>/dev/null)\" != \"$v\" ] || break\n"
		"done\n"
		"touch -c \"$d\" 2>/dev/null; printf '%%s\\n' \"$p\" \"$(uname -m)\" \"$d\"",
		gn_script_word(s, gn_exact_version),
		c->machine.directory ? gn_script_path(s, c->machine.directory) : default_folder,
		gn_script_word(s, self ? self : ""));
	const int r = gn_shell_run_checked(&c->machine, call, "cannot look for gossipnet", err);
	char *rest = call->output.text;

	if (r < 0)
		return r;
	for (int i = 0; i < FACTS; i++)
		ret[i] = strsep(&rest, "\n");
	if (!rest || *rest || strlen(ret[DIRECTORY]) > PATH_MAX / 2)
		return gn_fail(err, -EINVAL,
			       "%s: the path of the remote directory is too long or contains a newline",
			       c->machine.name);
	return 0;
}

/* The build gets its name by a rename, because machines that share a home directory upload at the same time.
 * Builds that no run has used for 30 days are removed. */
static int upload(struct gn_hpc_cluster *c, char *const facts[FACTS], struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call call = { 0 };
	GN_CLEANUP(gn_upload_done) struct gn_upload u = { 0 };
	const int r = gn_upload_add_program(&u, c, facts[DIRECTORY], facts[ARCHITECTURE], true, err);

	if (r < 0)
		return r;
	gn_script_add(&call.script,
		      "d=%s; umask 022; mkdir -p \"${d%%/*}\" && t=$(mktemp -d \"$d.XXXXXX\") || exit\n"
		      "trap 'rm -rf \"$t\" \"$d/${t##*/}\"' EXIT\n"
		      "find \"${d%%/*}/\" -mindepth 1 -maxdepth 1 -mtime +30 -exec rm -rf {} +\n"
		      "cd \"$t\" && chmod 755 . && mkdir bin lib || exit\n",
		      gn_script_word(&call.script, facts[DIRECTORY]));
	gn_upload_attach(&u, &call);
	gn_script_add(&call.script,
		      "%s\n[ ! -e \"$d\" ] || \"$d/" GN_BATCH_PROGRAM
		      "\" --version || rm -rf \"$d\"\nmv \"$t\" \"$d\"",
		      gn_upload_unpack_program(c));
	return gn_shell_run_checked(&c->machine, &call, "cannot copy gossipnet to the machine", err);
}

int gn_agent_install(struct gn_hpc_cluster *c, char ret[PATH_MAX], struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call call = { 0 };
	char *facts[FACTS];

	if (c->installed) {
		snprintf(ret, PATH_MAX, "%s", c->installed);
		return check_version(c, ret, err);
	}
	int r = find_program(c, &call, facts, err);

	if (r < 0)
		return r;
	if (*facts[PROGRAM]) {
		snprintf(ret, PATH_MAX, "%s", facts[PROGRAM]);
		return 0;
	}
	snprintf(ret, PATH_MAX, "%s/" GN_BATCH_PROGRAM, facts[DIRECTORY]);
	r = upload(c, facts, err);
	return r < 0 ? r : check_version(c, ret, err);
}
