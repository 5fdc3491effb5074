/* SPDX-License-Identifier: MIT */
/*
 * The disk that holds the nodes' directories while a run is in the guest kernel. They cannot be on hostfs,
 * which has neither the guest's file owners nor the features that overlayfs needs. The disk is a sparse,
 * unlinked ext4 image on the file system of the result.
 */
#pragma once

#include "util/err.h"

/* In the guest, create the directory @path and mount the disk on it, or a tmpfs if there is no disk. */
int gn_guest_disk_mount(const char *path, struct gn_err *err);

/*
 * Unmount the disk from @path, and copy its directories, regular files and symbolic links to the host's
 * directory @path. Return: 0, or a negative errno with a message if any data was lost.
 */
int gn_guest_disk_save(const char *path, struct gn_err *err);

/*
 * On the host, create the image in the directory @dir. It may grow to half of the free space, which leaves
 * room for the copy that gn_guest_disk_save() makes. Return: its descriptor, owned by the caller; or -1 if
 * mke2fs is missing or the file system cannot hold the image.
 */
int gn_guest_disk_create(const char *dir);
