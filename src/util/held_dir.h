/* SPDX-License-Identifier: MIT */
/*
 * Directories that a process holds with flock() while it needs them, so that a later process can remove those
 * whose holder was killed. Unlike a process ID, a lock is never reused and is valid in every PID namespace.
 */
#pragma once

/* Open the directory @path in @at and lock it with the flock() @operation. Return: the descriptor that holds
 * the lock, or -Exxx, which is -ENOENT if the directory was moved or removed before the lock was granted. */
int gn_held_dir_lock(int at, const char *path, int operation);

/* Create the directory @path with mode 0700 and hold it. A final "XXXXXX" is replaced as by mkdtemp().
 * Return: the descriptor that holds the directory, or -Exxx. */
int gn_held_dir_create(char *path);

/* Call @remove with the path of each directory in @parent that matches the fnmatch() @pattern, belongs to the
 * calling user, and is held by no process. */
void gn_held_dir_sweep(const char *parent, const char *pattern, void (*remove)(const char *path));
