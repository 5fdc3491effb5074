/* SPDX-License-Identifier: MIT */
/* A binary heap in memory that the caller provides. It is a macro, so that the comparisons are inlined. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/**
 * GN_DEFINE_HEAP() - define the functions of a heap of @item_type, whose top is at the index 0.
 * @owner_type: the type of the first parameter `h` of the functions, which the three expressions may use.
 * @slot: the item at the index `i`, as an lvalue.
 * @precedes: whether the item `*a` belongs nearer to the top than `*b`.
 * @placed: evaluated after an item has been stored at the index `i`, for items that remember their index.
 *
 * name_up(h, i, item) and name_down(h, n, i, item) store @item at the index @i, and move it toward or away
 * from the top until the order holds. The caller counts the @n items: it adds one with name_up(h, n++, item).
 * name_pop(h, n) removes and returns the top, after which the heap has n - 1 items.
 *
 * No function dereferences a parameter directly. cppcheck confuses the functions that one macro defines, and
 * would take the index 0 of one function for a null pointer in another.
 */
#define GN_DEFINE_HEAP(name, owner_type, item_type, slot, precedes, placed)                                \
	static inline item_type *name##_at(owner_type h, size_t i)                                         \
	{                                                                                                  \
		return &(slot);                                                                            \
	}                                                                                                  \
	static inline bool name##_precedes(owner_type h, const item_type *x, const item_type *y)           \
	{                                                                                                  \
		const item_type *a = x, *b = y;                                                            \
		(void)h;                                                                                   \
		return (precedes);                                                                         \
	}                                                                                                  \
	static inline void name##_put(owner_type h, size_t i, const item_type *x)                          \
	{                                                                                                  \
		const item_type *item = x;                                                                 \
		(slot) = *item;                                                                            \
		(void)(placed);                                                                            \
	}                                                                                                  \
	static inline __attribute__((unused)) void name##_up(owner_type h, size_t i, item_type item)       \
	{                                                                                                  \
		for (; i && name##_precedes(h, &item, name##_at(h, (i - 1) / 2)); i = (i - 1) / 2)         \
			name##_put(h, i, name##_at(h, (i - 1) / 2));                                       \
		name##_put(h, i, &item);                                                                   \
	}                                                                                                  \
	static inline void name##_down(owner_type h, size_t n, size_t i, item_type item)                   \
	{                                                                                                  \
		for (size_t child; (child = 2 * i + 1) < n; i = child) {                                   \
			if (child + 1 < n)                                                                 \
				child += name##_precedes(h, name##_at(h, child + 1), name##_at(h, child)); \
			if (!name##_precedes(h, name##_at(h, child), &item))                               \
				break;                                                                     \
			name##_put(h, i, name##_at(h, child));                                             \
		}                                                                                          \
		name##_put(h, i, &item);                                                                   \
	}                                                                                                  \
	static inline __attribute__((unused)) item_type name##_pop(owner_type h, size_t n)                 \
	{                                                                                                  \
		const item_type top = *name##_at(h, 0);                                                    \
		name##_down(h, n - 1, 0, *name##_at(h, n - 1));                                            \
		return top;                                                                                \
	}
