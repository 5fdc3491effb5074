/* SPDX-License-Identifier: MIT */
/* Words the one-line remarks of a run's summary on its programs (images, start-up, samples, missed events)
 * and mishaps (drops, disk damage, crashes, gaps). The headline of the HTML report repeats most of them. */
#pragma once

#include <sqlite3.h>
#include <stdint.h>
#include <stdio.h>

/* Print the start-up time of the publishing commands apart from the spreading, and warn about reports and
 * Maelstrom messages that did not count. Each remark is one line. */
void gn_program_remarks_print(sqlite3 *db, FILE *f);

/* Print one line for each image, with its nodes and the command line of the first. */
void gn_images_print(sqlite3 *db, FILE *f);

/* Print statistics of the measurements that programs in the nodes recorded during the run in @db, with one
 * line per node group and metric. */
void gn_samples_print(sqlite3 *db, FILE *f);

/* Print one line for each kind of damage to the nodes' files. */
void gn_disk_damage_print(sqlite3 *db, FILE *f);

/* Print how many packets the faults have dropped, the most harmful first. */
void gn_fault_packets_print(sqlite3 *db, FILE *f);

/* Print one line for the crashes of each group of nodes that have the same kind and status. */
void gn_crashes_print(sqlite3 *db, FILE *f);

/* Print one line for each group of similar gaps. Those that can affect a check come first. */
void gn_gaps_print(sqlite3 *db, FILE *f);

/*
 * List the names of the nodes that missed an event in the run in @db, such as "n3, n7 and 2 more". @events
 * is the number of events that each node should have received. Return: a string that the caller frees, or
 * NULL if there are no such nodes.
 */
char *gn_uninformed_nodes(sqlite3 *db, int64_t events);
