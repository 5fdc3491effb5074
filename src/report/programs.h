/* SPDX-License-Identifier: MIT */
/* The images of programs, and remarks on how programs published, reported and sent events, for the summary
 * and the HTML report. */
#ifndef GN_REPORT_PROGRAMS_H
#define GN_REPORT_PROGRAMS_H

#include <sqlite3.h>
#include <stdio.h>

/* Print the start-up time of the publishing commands apart from the spreading, and warn about reports and
 * Maelstrom messages that did not count. Each remark is one line. */
void gn_program_remarks_print(sqlite3 *db, FILE *f);

/* Print one line for each image, with its nodes and the command line of the first. */
void gn_images_print(sqlite3 *db, FILE *f);

#endif
