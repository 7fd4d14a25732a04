/* SPDX-License-Identifier: GPL-2.0-or-later */
/* change.h - commands that change a VM's definition. They always wait, because most errors come late. */
#ifndef HV_CLI_VM_CHANGE_H
#define HV_CLI_VM_CHANGE_H

#include "cli/cli.h"
#include "proto/change.pb-c.h"

/* Sends `change` for the VM that was typed first. The words from `settings` on are KEY=VALUE. */
enum hv_rc change_send(struct cli *cli, const Hv__VmChange *change, size_t settings,
		       const char *done);
/* Is this KEY=VALUE of `vm set` a key of proto/resource_keys.h? */
bool change_is_resource(const char *word);
/* edit.c: the last line of an edited XML, by which a stale edit is refused. The caller frees. */
char *edit_mark(const char *xml);

#endif
