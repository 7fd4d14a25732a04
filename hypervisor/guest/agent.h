/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * agent.h - commands to QEMU's guest agent. Any thread; each call blocks.
 *
 * libvirt's typed calls (virDomainFSFreeze and others) are not used: they wait for ever by default,
 * and their time limit is one setting for all callers.
 */
#ifndef HV_HYPERVISOR_GUEST_AGENT_H
#define HV_HYPERVISOR_GUEST_AGENT_H

#include "base/base.h"
#include "proto/ids.h"
#include "proto/rc.h"

#include <jansson.h>
#include <libvirt/libvirt.h>

#define AGENT_TIMEOUT_S 10

struct agent_error {
	/* HV_TIMEOUT: no answer. HV_REFUSED: the VM has no channel, is paused or gone. */
	enum hv_rc rc;
	char text[HV_TEXT_MAX]; /* cleaned */
	const char *hint;
};

/* Both take libvirt's error of a failed command, and are pure. Silent: no answer has come. */
bool agent_was_silent(int code, const char *message);
struct agent_error agent_error_of(int code, const char *message);

/*
 * Returns the command's result, which may have any type and size; or NULL. Takes `arguments`.
 * `arguments` and `ret_error` may be NULL.
 */
json_t *agent_call(virDomainPtr d, const char *command, json_t *arguments,
		   struct agent_error *ret_error);
/* The same for an answer that the caller can do without. */
json_t *agent_glance(virDomainPtr d, const char *command, uint8_t timeout_s);
/* The same for guest-fsfreeze-freeze. Only for freeze.h, which sees to the thaw. */
json_t *agent_freeze(virDomainPtr d, uint8_t timeout_s, struct agent_error *ret_error);
/* The arguments of guest-set-time for the present time of this host. */
json_t *agent_time_now(void);
/* Sets the guest's clock to this host's. */
bool agent_set_time(virDomainPtr d);
/* True only if the agent says that nothing is frozen. */
bool agent_is_thawed(virDomainPtr d, struct agent_error *ret_error);
/* True if file systems were frozen until now. */
bool agent_thaw(virDomainPtr d);

#endif
