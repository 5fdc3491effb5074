/* SPDX-License-Identifier: MIT */
#include "live/node/user.h"

#include <linux/capability.h>
#include <pwd.h>

#include "util/privileges.h"

static uint32_t getenv_u32(const char *variable)
{
	const char *text = getenv(variable);

	return text ? (uint32_t)strtoul(text, NULL, 10) : 0;
}

struct gn_program_user gn_invoking_user(void)
{
	const uid_t uid = geteuid() ? geteuid() : getenv_u32("SUDO_UID");
	const gid_t gid = geteuid() ? getegid() : getenv_u32("SUDO_GID");

	return (struct gn_program_user){ uid, gid || geteuid() ? gid : uid };
}

int gn_program_user(const struct gn_program *program, uint32_t runner, struct gn_program_user *ret,
		    struct gn_err *err)
{
	const struct gn_program_user invoking = gn_invoking_user();
	const struct passwd *named = program->user ? getpwnam(program->user) : NULL;

	if (program->user && !named)
		return gn_fail(err, -EINVAL, "user %s does not exist on this machine", program->user);
	if (named)
		*ret = (struct gn_program_user){ named->pw_uid, named->pw_gid };
	else if (invoking.uid)
		*ret = invoking;
	else
		*ret = (struct gn_program_user){ GN_NODE_UID + runner, GN_NODE_UID + runner };
	return 0;
}

/* A dumpable process keeps one capability, so that the programs that it starts cannot trace it. The kernel
 * honors CAP_WAKE_ALARM only in the initial user namespace, and exec removes it. */
static int switch_user(const struct gn_program_user *u, bool dumpable, struct gn_err *err)
{
	const struct gn_confinement c = { .user = &(struct gn_user){ .uid = u->uid, .gid = u->gid },
					  .capabilities = dumpable ? UINT64_C(1) << CAP_WAKE_ALARM : 0,
					  .is_dumpable = dumpable };

	return u->uid ? gn_confine_process(&c, err) : gn_switch_user(c.user, err);
}

int gn_program_switch_user(const struct gn_program_user *u, struct gn_err *err)
{
	return switch_user(u, false, err);
}

int gn_program_switch_user_rootless(const struct gn_program_user *u, struct gn_err *err)
{
	return switch_user(u, true, err);
}
