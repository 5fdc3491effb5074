/* SPDX-License-Identifier: MIT */
/* The messages through which the coordinator captures packets on the links of its agents. */
#ifndef GN_LIVE_DISTRIBUTED_TAP_MESSAGES_H
#define GN_LIVE_DISTRIBUTED_TAP_MESSAGES_H

#include "live/capture/manual_taps.h"

/* The taps that can be open at once: the manual ones, and those of the key `capture:` and of the checks. */
enum { GN_REMOTE_TAPS = GN_MANUAL_TAPS + 2 };

/* GN_MESSAGE_TAP opens a tap, with a bitmap of its links after this header, or closes it. */
struct gn_tap_request {
	uint32_t slot;
	uint32_t bytes; /* the snapshot length; 0 closes the tap */
};

/* GN_MESSAGE_TAP_RECORDS has this header, and then a series of struct gn_tap_record with their data. */
struct gn_tap_report {
	uint32_t slot;
	bool is_last;
	gn_time complete; /* all records up to this time on the agent's clock have been sent */
	uint64_t missed;  /* since the previous report */
};

#endif
