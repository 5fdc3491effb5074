/* SPDX-License-Identifier: MIT */
/* print_summary RUN.DB: print the summary of a result that a test has written. */
#include "report/report.h"

int main(int argc, char **argv)
{
	struct gn_err err = { "usage: print_summary RUN.DB" };

	if (argc == 2 && !gn_summary_print(argv[1], stdout, &err))
		return 0;
	fprintf(stderr, "%s\n", err.text);
	return 1;
}
