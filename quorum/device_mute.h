/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * device_mute.h - takes a quorum device's votes away while a quorum is forced.
 *
 * votequorum expects a device's votes also while the device is gone, so a single host could not be
 * forced. They are set to 0 in the running corosync, which also keeps the note of what they were.
 */
#ifndef HV_QUORUM_DEVICE_MUTE_H
#define HV_QUORUM_DEVICE_MUTE_H

#include "base/base.h"

/* *ret_text: malloc'ed, of a failure. */
enum hv_rc device_mute(uint32_t device_votes, char **ret_text);
/*
 * Gives the votes back if so many hosts have a quorum without them, since corosync then expects all
 * hosts again. True: the device is not muted, or not any more.
 */
bool device_unmute(uint32_t hosts_in_ring);

#endif
