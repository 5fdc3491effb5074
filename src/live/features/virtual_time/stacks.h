/* SPDX-License-Identifier: MIT */
/* Has the machine's gdb print the stacks of a process or a core file, inside the guest. */
#pragma once

#include <stdbool.h>
#include <stdio.h>
#include <sys/types.h>

struct emulation;

/* Return the ID that the process or thread @id has in its own node. */
pid_t gn_id_in_node(pid_t id);

/* Print the stacks of all threads of @pid. The thread @failing, unless 0, is marked as about to crash. */
void gn_stacks_print(pid_t pid, bool is_in_container, pid_t failing, FILE *out);

/* Save the stack of the failed thread beside each core file in @dir; see virtual_time_create_core(). */
void gn_stacks_save_for_cores(struct emulation *e, const char *dir);
