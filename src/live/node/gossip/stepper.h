/* SPDX-License-Identifier: MIT */
/*
 * One turn of a member in the gossip loop: its inputs, the protocol's steps and their outputs. loop.c decides
 * whose turn it is.
 *
 * The clock is read once per input, right before the protocol step, and the step's datagrams are sent right
 * after it. Where supported, the kernel writes the departure time into each datagram (see live/shaper/cut.h).
 */
#pragma once

#include "live/node/gossip/loop.h"

struct gn_stepper;

enum gn_input_source { GN_FROM_SOCKET, GN_FROM_IPC, GN_FROM_CONNECTIONS, GN_FROM_TIMERS };

/* Allocate the state of the @n @members. The errors are those of gn_loop_new(). */
int gn_stepper_new(const struct gn_topology *t, struct gn_loop_member *members, uint32_t n,
		   struct gn_stepper **ret, struct gn_err *err);
void gn_stepper_free(struct gn_stepper *s);
void gn_stepper_configure(struct gn_stepper *s, const struct gn_loop_config *config);

/* These four do the protocol's part of the functions of the same names in loop.h. */
void gn_stepper_warm_up(struct gn_stepper *s, struct gn_loop_member *m);
void gn_stepper_set_start(struct gn_stepper *s, gn_time start);
int gn_stepper_begin(struct gn_stepper *s, struct gn_loop_member *m, struct gn_err *err);
int gn_stepper_end(struct gn_stepper *s, struct gn_loop_member *m, bool is_killed, struct gn_err *err);

/* Sleep until time zero. Return: whether the start may still have been in the future. */
bool gn_stepper_await_start(struct gn_stepper *s);

/* Handle a batch of the inputs of @m from @source. Return: 0, or -Exxx if the member has failed. */
int gn_stepper_take_turn(struct gn_stepper *s, struct gn_loop_member *m, enum gn_input_source source,
			 struct gn_err *err);

/* Return when @m needs a turn for its timers, or GN_NEVER. Call this after each of its turns. */
gn_time gn_stepper_next_timer(const struct gn_stepper *s, struct gn_loop_member *m);
