/* SPDX-License-Identifier: MIT */
/* `gossipnet exec` for a network in the guest kernel: relays the standard streams and signals between the
 * client and the command. */
#ifndef GN_LIVE_CONTROL_EXEC_RELAY_H
#define GN_LIVE_CONTROL_EXEC_RELAY_H

#include "live/channel/channel.h"

/*
 * Relay standard input, output and error between this process and a command in the guest kernel until the
 * command exits. The caller has just requested the command over the borrowed @channel. Set @terminal if
 * the command has a terminal; the local terminal is then in raw mode during the call. Return: the
 * command's exit status; 128 + n if signal n killed it; -EPIPE if the run has ended; or another negative
 * errno if the command could not be run.
 */
int gn_exec_relay(struct gn_channel *channel, bool terminal, struct gn_err *err);

#endif
