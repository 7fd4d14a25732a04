/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * user_data.h - finds out whether cloud-init will read a file. It drops a file that it cannot read
 * whole, and says so only in the guest's log.
 */
#ifndef HV_CLI_VM_USER_DATA_H
#define HV_CLI_VM_USER_DATA_H

#include "base/base.h"

/* Texts are malloc'ed, and quote no value: the file may have secrets. */
struct cloud_verdict {
	char *fault;   /* "line 3: ..."; NULL: the file is good */
	char *warning; /* or NULL */
	bool no_login; /* it is sure to set up no key and no password */
};
void cloud_verdict_done(struct cloud_verdict *v);
#define _cleanup_verdict_ _cleanup_(cloud_verdict_done)

/* Both take a text that went through text_normalize(). */
struct cloud_verdict user_data_judge(const char *text);
struct cloud_verdict network_config_judge(const char *text);

#endif
