/* SPDX-License-Identifier: MIT */
#include "util/version.h"

const char gn_exact_version[] = GN_VERSION "+" GN_SOURCES;
