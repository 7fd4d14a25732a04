/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ring_text.h - this host's corosync.conf, for a command that changes the node list: the cluster
 * begins with what is there, whoever wrote it.
 */
#ifndef HV_CLUSTERD_REQUESTS_RING_TEXT_H
#define HV_CLUSTERD_REQUESTS_RING_TEXT_H

#include "clusterd/requests/command.h"

/* Replaces *field; what a client said there does not count. Not HV_OK: plan->text says why. */
enum hv_rc ring_text_fill(Hv__RingText **field, struct command_plan *plan);
/* The same for a host that gets these addresses. Refuses the witness, which would then have two votes. */
enum hv_rc ring_text_fill_for(Hv__RingText **field, const char *name, char *const *addresses,
			      size_t count, struct command_plan *plan);
/* As ring_text_fill(), and the text with the timers that fit it. */
enum hv_rc ring_text_tune(Hv__QuorumTune *tune, struct command_plan *plan);

struct ring_conf;
/* The file alone. HV_IO, HV_BAD_INPUT: the caller frees *ret_why. */
enum hv_rc ring_text_read(struct ring_conf *ret, char **ret_why);

#endif
