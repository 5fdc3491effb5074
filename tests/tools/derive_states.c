/* SPDX-License-Identifier: MIT */
/* derive_states RUN.DB: fill the tables agreement and leadership from the rows that a test has written. */
#include "store/service/state_history.h"

int main(int argc, char **argv)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	struct gn_err err = { "cannot open the database" };

	if (argc == 2 && !sqlite3_open(argv[1], &db) && !sqlite3_exec(db, "BEGIN", NULL, NULL, NULL) &&
	    !gn_derive_states(db, &err))
		return sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) != SQLITE_OK;
	fprintf(stderr, "%s\n", err.text);
	return 1;
}
