/* SPDX-License-Identifier: GPL-2.0-or-later */
/* revert_refusal.h - the sentence for RevertNeeds.refusal, which clusterd and the step "branch" share. */
#ifndef HV_PROTO_REVERT_REFUSAL_H
#define HV_PROTO_REVERT_REFUSAL_H

#define REVERT_REFUSAL                                                                             \
	"the VM could not start as it was then: %s. Provide it; or stop the VM, revert "           \
	"--without-memory and use 'hvcluster vm edit'"

#endif
