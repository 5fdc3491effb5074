/* SPDX-License-Identifier: MIT */
/*
 * Evaluates a failure detector by comparing what members believe about each other with the ground truth.
 * Given both in time order, it measures how quickly absences are detected and counts false alarms.
 *
 * A member's absence lasts from the time it is killed, leaves or is paused until it is back. A partition is
 * an absence between members on different sides. A false alarm occurs when one member suspects another, or
 * declares it dead, although the two can communicate.
 *
 * All changes of the ground truth that have the same time take effect together: nothing is counted until
 * gn_beliefs_settle(), which a belief or a change with a later time implies.
 *
 * Suspicions that are left over from a real absence are not false alarms. A suspicion is left over if it
 * concerns an incarnation number that was already suspected during the absence. In a protocol without
 * incarnation numbers, all suspicions are left over until every member considers the affected member alive
 * again. Restarted members forget incarnation numbers and use them again, so a member's own finding is also
 * new, whatever its incarnation, if no running member still holds a left-over suspicion.
 */
#pragma once

#include "gossipnet/protocol.h"
#include "util/err.h"
#include "util/time.h"

enum gn_member_status { GN_PRESENT, GN_PAUSED, GN_KILLED, GN_DEPARTED, GN_PARTITIONED };

/*
 * How quickly a member came to be considered dead: the times from the start of its absence, or of a false
 * alarm, until one, 50 %, 90 % and all of the other members believed so. GN_NEVER marks a level that was
 * never reached.
 */
struct gn_detection_times {
	gn_dur first, half, most, all; /* one observer, 50 %, 90 % and 100 % */
};

/*
 * How the cluster detected one absence: a member that was killed, left or was paused, or a network
 * partition.
 *
 * The statistics count beliefs, each of which is one running member's view of another member. For a
 * member's absence, they cover the views of that member held by all others that have heard of it. For a
 * partition, they cover the views between members on different sides. Durations count from @t and are
 * GN_NEVER if the stage was never reached.
 */
struct gn_detection {
	enum gn_member_status what; /* how the absence began; never GN_PRESENT */
	uint32_t subject;	    /* the affected member, or GN_NO_MEMBER for a partition */
	gn_time t, until;	    /* start and end; until is GN_NEVER if the absence outlasted the run */
	/* number of (observer, affected member) pairs at the end of the absence */
	uint64_t beliefs;
	/* pairs in which the observer then considered the affected member dead or left */
	uint64_t changed;
	/* time until the first observer stopped considering an affected member alive */
	gn_dur suspected;
	/* times until the observers considered the affected members dead or left */
	struct gn_detection_times dead;
	/*
	 * Recovery time: from the end of the absence until all observers considered the affected members
	 * alive again. It is GN_NEVER if that never happened, or if the member's next absence, or the next
	 * partition, came first.
	 */
	gn_dur back;
};

/* A false alarm of the failure detector: a period in which a reachable member was wrongly suspected or
 * declared dead. It ends when no other member holds that wrong belief any longer. */
struct gn_false_alarm {
	uint32_t subject;
	gn_time t, until; /* start and end; until is GN_NEVER if the alarm outlasted the run */
	/* numbers of members that suspected the subject, and that declared it dead */
	uint32_t suspecting, believing;
	/* times until the other running members considered the subject dead */
	struct gn_detection_times dead;
	bool healthy; /* the subject has had no absence so far */
};

struct gn_beliefs;

/*
 * Create a tracker of what each of @members members believes about the others (alive, suspected, dead or
 * left). With @start_unknown, a member knows no other member when it starts or restarts; otherwise it
 * considers all members alive. Return: 0 or -ENOMEM.
 */
int gn_beliefs_new(uint32_t members, bool start_unknown, struct gn_beliefs **ret);
struct gn_beliefs *gn_beliefs_free(struct gn_beliefs *b);

/*
 * Record that the true state of @member changed to @now at time @t; @now must not be GN_PARTITIONED. A
 * member that returns after GN_KILLED or GN_DEPARTED starts again with its initial view of the other
 * members. If a paused member is killed or leaves, that ends the pause and begins a new absence. All changes
 * must be reported to the tracker in time order.
 */
void gn_beliefs_presence(struct gn_beliefs *b, gn_time t, uint32_t member, enum gn_member_status now);
/* Record that a network partition began, changed or ended at time @t. @parts gives the side that each
 * member is on, and is copied; NULL means that there is no partition. */
void gn_beliefs_partition(struct gn_beliefs *b, gn_time t, const uint32_t *parts);
/* Count the changes of the ground truth that were recorded last. Call this before reading any result. */
void gn_beliefs_settle(struct gn_beliefs *b);
void gn_beliefs_change(struct gn_beliefs *b, gn_time t, uint32_t observer, const struct gn_belief *belief);

/* Return the state (enum gn_state) that the member @observer currently believes the member @subject to be
 * in, or -1 if it has not heard of @subject. */
int gn_beliefs_of(const struct gn_beliefs *b, uint32_t observer, uint32_t subject);

/* How many members consider a given member alive, suspected or gone, or have not heard of it. */
struct gn_belief_counts {
	uint64_t alive, suspected, gone; /* gone counts "dead" and "left" */
	uint64_t unheard;
};

/*
 * Count how many of the other running members currently consider @subject alive, suspected or gone. If
 * @subject is GN_NO_MEMBER, count instead how the members on different sides of the latest partition see
 * each other; that count is maintained until all members have recovered from the partition.
 */
struct gn_belief_counts gn_beliefs_count(const struct gn_beliefs *b, uint32_t subject);

/* Find a member about which, at every moment from @since on, some running member was wrong: it did not
 * consider a running member alive, or considered a stopped one alive. *@ret_observer is wrong now. */
bool gn_beliefs_find_dispute(const struct gn_beliefs *b, gn_time since, uint32_t *ret_observer,
			     uint32_t *ret_subject);

/* Return the first time at which all running members (at least two) considered each other alive, or
 * GN_NEVER. */
gn_time gn_beliefs_converged(const struct gn_beliefs *b);

/* Return an array of *@ret_n records, one per absence in order of start time, that describe how the absence
 * was detected. Recording any further change in @b invalidates the array. */
const struct gn_detection *gn_beliefs_detections(const struct gn_beliefs *b, size_t *ret_n);
/* Return the array of the *@ret_n false alarms, in order of start time. Recording any further change in @b
 * invalidates the array. */
const struct gn_false_alarm *gn_beliefs_false_alarms(const struct gn_beliefs *b, size_t *ret_n);
