/* SPDX-License-Identifier: MIT */
/* Describes the file systems of real disks: how to create them, and where their metadata is. */
#pragma once

#include "config/enums.h"
#include "util/err.h"

enum { GN_DISK_BLOCK = 4096 };

struct gn_disk_layout {
	enum gn_disk_kind kind;
	uint64_t size;
	uint64_t fixed_start, fixed_end; /* the bytes of the journal, and of the tables before it */
	char uuid[16];
};

struct gn_file_system {
	const char *name, *package, *mount_options;
	const char *const *command; /* formats its standard input */
};

extern const struct gn_file_system gn_file_systems[]; /* by enum gn_disk_kind */

/* Format the empty file @image with the kind and the size in @layout, and set the other members. */
int gn_file_system_create(int image, struct gn_disk_layout *layout, struct gn_err *err);

/* Return whether the block of @size bytes for the position @offset belongs to the file system itself. */
bool gn_is_metadata(const struct gn_disk_layout *layout, uint64_t offset, const char *block, size_t size);
