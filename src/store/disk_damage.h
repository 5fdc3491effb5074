/* SPDX-License-Identifier: MIT */
/* The kinds of row in the table `disk_damage`; see gossipnet-results(5). */
#pragma once

#include "store/store.h"

#define GN_DAMAGE_KINDS(X)                \
	X(ALL_KEPT, "all kept")           \
	X(NOTHING_LOST, "nothing lost")   \
	X(WRITES_LOST, "writes lost")     \
	X(CREATION_LOST, "creation lost") \
	X(RENAME_LOST, "rename lost")     \
	X(DELETION_LOST, "deletion lost") \
	X(BLOCKS_LOST, "blocks lost")     \
	X(MAPPED, "mapped")               \
	X(SPARED, "not expendable")       \
	X(UNREACHABLE, "unreachable")     \
	X(BIT_FLIPPED, "bit flipped")     \
	X(TRUNCATED, "truncated")         \
	X(READS_FAILED, "reads failed")   \
	X(WRITES_FAILED, "writes failed") \
	X(SYNCS_FAILED, "syncs failed")   \
	X(FILLED, "filled")

enum gn_damage_kind {
#define X(id, name) GN_DAMAGE_##id,
	GN_DAMAGE_KINDS(X)
#undef X
		GN_N_DAMAGE_KINDS
};

/* @path may be empty. */
void gn_store_damage(struct gn_store *s, int64_t t, uint32_t node, enum gn_damage_kind what, const char *path,
		     uint64_t amount);
