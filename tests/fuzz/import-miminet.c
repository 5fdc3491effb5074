/* SPDX-License-Identifier: MIT */
/* Networks of Miminet. */
#include "import.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	return import_and_load("t.json", data, size);
}
