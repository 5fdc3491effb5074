/* SPDX-License-Identifier: MIT */
/* old_seccomp COMMAND...: run a command to which seccomp() refuses the flag WAIT_KILLABLE_RECV, as Linux did
 * before 5.19. */
#include <errno.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "live/node/faults/intercept/seccomp.h"

int main(int argc, char **argv)
{
	struct sock_filter code[] = {
		LOAD(nr),
		IF_EQUAL(SYS_seccomp, 0, 3),
		LOAD(args[1]),
		IF(BPF_JSET, 1 << 5, 0, 1),
		RETURN(SECCOMP_RET_ERRNO | EINVAL),
		RETURN(SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog filter = { sizeof(code) / sizeof(*code), code };

	if (argc > 1 && !prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter))
		execvp(argv[1], argv + 1);
	return 127;
}
