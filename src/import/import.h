/* SPDX-License-Identifier: MIT */
/* Recognizes the format of a network description from another tool (a graph file, a latency table or a
 * Miminet network), and converts it into a topology file. */
#pragma once

#include "config/diagnostics.h"
#include "import/map/options.h"

/**
 * gn_import_text() - convert a network description into a topology file.
 * @file: the name of the input, used in diagnostics, in comments and as the topology's name. The format is
 * detected from the content; if that is ambiguous, the file extension decides.
 * @text: the input, @n arbitrary bytes.
 * @ret: on success, the topology as commented YAML, which the caller frees.
 * @errors: zeroed by the caller; receives the errors if -EINVAL is returned.
 * @warnings: zeroed by the caller; receives the warnings, which also appear as comments in the topology.
 *
 * Return: 0, -EINVAL if the input is invalid, or -ENOMEM.
 */
int gn_import_text(const char *file, const struct gn_import_options *o, const char *text, size_t n,
		   char **ret, struct gn_diag_lines *errors, struct gn_diag_lines *warnings);

/* Read the file at path @file and convert it into a topology with gn_import_text(). */
int gn_import_file(const char *file, const struct gn_import_options *o, char **ret,
		   struct gn_diag_lines *errors, struct gn_diag_lines *warnings);

/* The detected type of an input file. GN_FILE_FOREIGN is another tool's format that can be imported. */
enum gn_file_kind { GN_FILE_UNKNOWN, GN_FILE_TOPOLOGY, GN_FILE_STUDY, GN_FILE_COMPOSE, GN_FILE_FOREIGN };

/* Detect the type of @file; an unreadable file is GN_FILE_UNKNOWN. *@ret_name receives the name of an
 * importable format, such as "GML", or NULL. */
enum gn_file_kind gn_import_detect(const char *file, const char **ret_name);
