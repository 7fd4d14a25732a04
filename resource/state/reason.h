/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reason.h - why something is as it is, as data; `explain` prints it as a sentence.
 *
 * PURE. A reason names its subject (a host, a VM, a device) and carries the executor's own text, if
 * any. Codes are added, never renumbered.
 */
#ifndef HV_RESOURCE_STATE_REASON_H
#define HV_RESOURCE_STATE_REASON_H

#include <stdbool.h>
#include <stdint.h>

/*
 * X(number, name, sentence): %s subject, %t text, %n number. why_compared() turns "host" into the
 * word of the earlier releases; %h is a "host" that they had, too.
 */
#define REASON_LIST(X)                                                                             \
	X(0, NONE, "")                                                                             \
	X(1, ADMIN, "requested by %s")                                                             \
	X(2, NODE_LOST, "host %s was lost")                                                        \
	X(3, WAIT_FENCE, "waits for proof that host %s is off")                                    \
	X(4, NO_FENCE_DEVICE,                                                                      \
	  "host %s is lost and has no fence device: check that it is off, then run 'hvcluster "    \
	  "fence confirm %s'")                                                                     \
	X(5, FENCE_FAILED, "fencing of host %s failed (%t); it is tried again")                    \
	X(6, NO_NODE_FITS, "no host can run this VM: %t")                                          \
	X(7, START_FAILED, "start on %s failed: %t")                                               \
	X(8, GUEST_STOPPED, "the guest shut itself down on %s")                                    \
	X(9, CRASHED, "the QEMU process ended on %s: %t")                                          \
	X(10, GONE, "host %s reports that it does not run this VM")                                \
	X(11, MIGRATION_FAILED, "migration to %s failed: %t")                                      \
	X(12, DRAIN, "host %s is being drained")                                                   \
	X(13, STALE_COPY, "a surplus copy of this VM on %s is destroyed first")                    \
	X(14, UNKNOWN, "host %s cannot tell whether this VM runs")                                 \
	X(15, RECOVERED, "recovered from lost host %s: %t")                                        \
	X(16, PAUSED_OUTSIDE, "paused on %s, not by the cluster: %t")                              \
	X(17, ADOPTED, "found running on %s and taken over")                                       \
	X(18, STOP_FAILED, "the VM could not be stopped on %s: %t")                                \
	X(19, VIEW, "membership changed")                                                          \
	X(20, REPORTED, "host %s has reported its VMs")                                            \
	X(21, FENCED, "host %s was fenced: %t")                                                    \
	X(22, CONFIRMED, "the administrator confirmed that host %s is off")                        \
	X(23, MANAGER_DOWN, "clusterd on %s does not answer")                                      \
	X(3200, APART, "host %s is apart, outside of corosync's ring: %t")                         \
	X(3201, HEARD_ONLY, "host %s is apart, and its clusterd does not answer: %t")              \
	X(3202, HOST_GIVEN_UP, "host %s was apart, and is given up: %t")                           \
	X(3203, BAD_LINK, "host %s loses packets with all other hosts")                            \
	X(24, MANAGER_GRACE_OVER, "clusterd on %s did not come back in time")                      \
	X(25, HYPERVISOR_DOWN, "libvirt on %s does not answer: %t")                                \
	X(26, BARRIER,                                                                             \
	  "without a majority of the hosts nothing begins before host %s is proven off")           \
	X(27, BACKOFF, "tried again after a pause of %n ms: %t")                                   \
	X(28, CANCELLED, "cancelled by %s")                                                        \
	X(1880, HOST_REBOOTED, "host %s has rebooted without notice")                              \
	X(1881, HOST_WATCHDOG, "host %s was reset by its watchdog")                                \
	X(1882, HOST_SELF_FENCED, "host %s has reset itself, because it had no quorum")            \
	X(1883, SWITCHED_OFF, "host %s had to stop the guest, and has switched it off")            \
	X(29, NODE_RETURNED, "host %s came back")                                                  \
	X(30, NOTHING_DEPENDS, "host %s is not fenced, because nothing depends on it")             \
	X(31, DRAINED, "host %s is drained")                                                       \
	X(32, HELD, "held: %t")                                                                    \
	X(33, BRAKE, "not fenced yet: %t")                                                         \
	X(34, QUEUED, "waits for its turn: %t")                                                    \
	X(35, PLACED, "placed on %s: %t")                                                          \
	X(36, RULE, "rule %s: %t")                                                                 \
	X(37, PREFERRED, "its rules prefer host %s")                                               \
	X(38, PREEMPTED, "evicted to make room for VM %s, which has a higher priority")            \
	X(39, BALANCE, "moved for balance: %t")                                                    \
	X(40, FROZEN, "waits for host %s, which went down as announced")                           \
	X(41, NODE_STOPPING, "host %s is about to go down: %t")                                    \
	X(42, RETURNS, "returns to host %s after the host's maintenance")                          \
	X(43, DISARMED, "the cluster is disarmed by %s")                                           \
	X(44, UNMANAGED, "not managed by the cluster")                                             \
	X(45, LOCKED, "locked: %t")                                                                \
	X(46, GIVEN_UP, "given up after failed starts: %t")                                        \
	X(47, FENCE_ASKED, "fencing of host %s was requested by %t")                               \
	X(48, JOIN_TIMEOUT, "host %s joined, but did not report its VMs in time")                  \
	X(49, STOP_FAILED_FENCE, "VM %s could not be stopped there: %t")                           \
	X(50, OFFLINE_MOVE, "live migration is off: stopped on %s, to be started elsewhere")       \
	X(51, NEEDS, "needs VM %s, which does not run")                                            \
	X(52, WENT_DOWN, "host %s went down as announced")                                         \
	X(53, FROZEN_OVER, "host %s went down as announced and did not come back in time")         \
	X(54, ARMED_AGAIN, "every host that can answer has reported its VMs")                      \
	X(55, FENCE_DELAYED, "host %s is fenced after a delay of %n ms: %t")                       \
	X(56, QUARANTINED, "host %s was fenced %n times within an hour")                           \
	X(57, QUARANTINE_OVER, "the host's quarantine is over")                                    \
	X(58, NOT_SEEN_OFF,                                                                        \
	  "host %s was fenced, but not seen off, which its fence level or fence_proof demands: "   \
	  "check that it is off, then run 'hvcluster fence confirm %s'")                           \
	X(59, BRAKE_OFF, "host %s may be fenced now")                                              \
	X(60, UNFENCE, "host %s gets no VMs before its device %t has unfenced it")                 \
	X(61, UNFENCE_FAILED, "unfencing of host %s failed (%t); it is tried again")               \
	X(62, FENCE_TEST_FAILED, "host %s cannot use this device: %t")                             \
	X(63, FENCE_TEST_OK, "host %s can use this device")                                        \
	X(64, FOLLOWERS, "the VMs that follow it can run there, too")                              \
	X(65, WATCHDOG_SAID, "reported by %s")                                                     \
	X(66, TIME_NO_PROOF,                                                                       \
	  "host %s is lost, and its watchdog does not prove that it is off, because with "         \
	  "two_node both hosts go on alone: check that it is off, then run 'hvcluster fence "      \
	  "confirm %s'. A fence device or a quorum device would prove it")                         \
	X(67, STORAGE_BAD, "storage %s cannot be used: %t")                                        \
	X(68, STORAGE_GOOD, "storage %s can be used again")                                        \
	X(1840, UPLINK_LEFT, "moves away, because it is cut off from its network: %t")             \
	X(69, STORAGE_LEFT, "moves away, because storage %s cannot be used on its host")           \
	X(70, STORAGE_FENCE, "VM %s cannot use its storage there, and cannot leave the host")      \
	X(3600, BLOCKS_GROWTH, "host %s keeps the lock of storage %t, so no disk there can grow")  \
	X(3601, HOLDS_VOLUMES, "host %s is being drained, and still has a shared LUN in use")      \
	X(71, LOG_LOST,                                                                            \
	  "host %s cannot write the cluster's log: its disk is full, fails or hangs")              \
	X(72, LOG_KEPT, "host %s can write the cluster's log again")                               \
	X(230, SOUGHT,                                                                             \
	  "host %s has not reported yet whether it runs this VM already; 'hvcluster vm start %t "  \
	  "--force' starts the VM without this answer")                                            \
	X(231, SOUGHT_AWAY,                                                                        \
	  "this VM may run already on host %s, which is away and not proven off: look there. If "  \
	  "the host is off, run 'hvcluster fence confirm %s'; if it is on and does not run this "  \
	  "VM, 'hvcluster vm start %t --force'")                                                   \
	X(232, FOUND, "found running on %s: it is left running")                                   \
	X(233, SOUGHT_NO_MORE, "as requested, without an answer from host %s")                     \
	X(4050, SOUGHT_OWNER,                                                                      \
	  "host %s owned a VM that was removed, and may still run or restart it: this VM waits "   \
	  "for its answer. Bring the host back; or switch it off, and run 'hvcluster fence "       \
	  "confirm %s'")                                                                           \
	X(100, GUEST_LOST,                                                                         \
	  "the guest agent has not answered for %n s, and the guest did no I/O: %t")               \
	X(101, GUEST_PANICKED, "the guest panicked on %s: %t")                                     \
	X(102, GUEST_WATCHDOG, "the guest's watchdog fired on %s: %t")                             \
	X(103, GUEST_WAS_RESET, "reset on %s; %t")                                                 \
	X(104, GUEST_NOT_RESET, "the guest was not reset on %s: %t")                               \
	X(105, GUEST_NO_SPACE, "QEMU paused it on %s, because a disk has no space left: %t")       \
	X(106, GUEST_IO_ERROR, "QEMU paused it on %s because of an I/O error: %t")                 \
	X(107, GUEST_STORAGE_BACK, "its storage works again on %s")                                \
	X(108, GUEST_HELD, "not reset any more after %n resets within %t")                         \
	X(109, GUEST_SILENT, "the guest agent on %s has not answered for %n s")                    \
	X(110, GUEST_ANSWERS, "the guest agent on %s answers again")                               \
	X(111, GUEST_OWN_RESET, "the guest's own devices reset it on %s: %t")                      \
	X(112, CRASHES, "crashed %n times in a row on %s")                                         \
	X(113, CRASHES_STAYS, "crashed %n times in a row on %s, and stays there: %t")              \
	X(114, AWAITED,                                                                            \
	  "host %s is not back after an outage of all hosts: the cluster waits %n s for it, then " \
	  "fences it")                                                                             \
	X(1900, NETWORK_AWAITED,                                                                   \
	  "host %s may only have lost its network: the cluster waits %n s for it "                 \
	  "(network_outage_s), then fences it")                                                    \
	X(115, PARTNER_FAILED, "VM %s, which must run on the same host, failed to start on %t")    \
	X(116, RESTLESS,                                                                           \
	  "stays where it is for now, because it was moved too often (do its rules contradict "    \
	  "each other?) or failed to start on a better host")                                      \
	X(130, FENCE_SAID_OFF, "this device reported host %s as off while the host was running")   \
	X(134, FENCE_OTHER, "this device says that it is in the machine of host %s")               \
	X(131, FENCE_SAID_ON, "this device reports that host %s is on")                            \
	X(132, FENCE_DOUBT,                                                                        \
	  "host %s vanished while this host was being fenced: did the fence device switch off "    \
	  "the wrong %h?")                                                                         \
	X(133, NOT_ITS_DEVICE,                                                                     \
	  "host %s is lost, and its fence devices cannot prove that it is off: %t. Check that it " \
	  "is off, then run 'hvcluster fence confirm %s'")                                         \
	X(770, NOT_READY, "waits until VM %s is ready: %t")                                        \
	X(790, ROLL_TIED, "no other %h can run it, so it is down while a roll updates %s")         \
	X(800, LOCK_WAIT, "waits for the storage to drop %s's lock")                               \
	X(600, SAVED, "its memory is in %t")                                                       \
	X(601, SAVE_FAILED, "saving on %s failed: %t")                                             \
	X(602, OBSTACLE, "not moved to %s: %t")                                                    \
	X(603, DISCARDED, "its saved memory was discarded")                                        \
	X(210, DEVICES, "changed on %s: %t")                                                       \
	X(211, OVERLAY_HELD,                                                                       \
	  "not started, because its latest disks are not certain: %t. 'hvcluster vm overlay %s "   \
	  "FILE' starts it with that file, 'hvcluster vm overlay %s none' with the disks that "    \
	  "the cluster knows")                                                                     \
	X(212, OVERLAY_USED, "started with %t, a snapshot that its lost %h had not reported")      \
	X(520, SNAPSHOTS_HELD, "%t")                                                               \
	X(500, TASK, "a task is in progress: %t")                                                  \
	X(501, TASK_ENDED, "after the task: %t")                                                   \
	X(1100, REPLICA, "%t")                                                                     \
	X(1101, REPLICA_WAITS,                                                                     \
	  "this site was down, and site %s has not said since whether it has taken the VM over; "  \
	  "if it has not, 'hvcluster replica release %t' starts the VM")                           \
	X(330, LEFT_LIST, "host %s is not fenced: it was joining or leaving, and runs no VM")      \
	X(331, VACANT,                                                                             \
	  "host %s is not fenced: it runs no VM, and cannot go on alone before it joins")          \
	X(332, GOODBYE, "clusterd on %s was stopped while the host was drained")

enum reason_code {
#define X(num, name, sentence) REASON_##name = num,
	REASON_LIST(X)
#undef X
};

struct reason {
	enum reason_code code;
	char *subject; /* may be NULL */
	char *text;    /* may be NULL */
	uint64_t number;
	uint64_t since_us;
};

/* Stored in place of the name of a node that the cluster has forgotten. */
#define NO_NODE_NAME "(none)"
/* A stored name as people read it. */
const char *reason_name_shown(const char *name);

/* Owned copy of the strings; NULL allowed. */
void reason_set(struct reason *r, enum reason_code code, const char *subject, const char *text,
		uint64_t number, uint64_t since_us);
void reason_clear(struct reason *r);
/* The sentence; the caller frees. "" for NONE. */
char *reason_sentence(const struct reason *r);
const char *reason_code_name(enum reason_code code);
bool reason_known(uint32_t code);

#endif
