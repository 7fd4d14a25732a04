/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * original_call.h - has vm-files look at the originals of an imported VM (hypervisor/vm_files/original.h).
 * A VM without any costs nothing. Any thread but the main loop's.
 */
#ifndef HV_HYPERVISOR_RUNNING_ORIGINAL_CALL_H
#define HV_HYPERVISOR_RUNNING_ORIGINAL_CALL_H

#include "proto/rc.h"

/*
 * Checks them, and replaces *xml with the definition for one run. A failure sets *ret_why (malloc'ed);
 * HV_CORRUPT: an original has changed; HV_TIMEOUT: its storage does not answer.
 */
enum hv_rc originals_prepare(char **xml, char **ret_why);

#endif
