/* SPDX-License-Identifier: GPL-2.0-or-later */
/* revert_refusal.h - refusals of a revert, which clusterd and the step "branch" share. */
#ifndef HV_PROTO_REVERT_REFUSAL_H
#define HV_PROTO_REVERT_REFUSAL_H

/* For RevertNeeds.refusal. */
#define REVERT_REFUSAL                                                                             \
	"the VM could not start as it was then: %s. Provide it; or stop the VM, revert "           \
	"--without-memory and use 'hvcluster vm edit'"
#define UNLISTED_NETWORK_RETURNS                                                                   \
	"interface %s would get back a network that the project does not list"

#endif
