/* SPDX-License-Identifier: MIT */
/* Identifies the build of gossipnet by a hash of its sources. Two builds with the same version number may
 * produce different results, so every result records its build. */
#pragma once

/* The release number and a hash of the sources, as in "0.5.0+1a2b3c4d5e6f". The hash distinguishes builds
 * between releases. */
extern const char gn_exact_version[];
