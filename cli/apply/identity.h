/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * identity.h - a name alone does not show that an entry means a present object. The file may be another
 * cluster's, and a team may have made a VM of that name. Disks: vm_disk_match.c. Failures are reported.
 */
#ifndef HV_CLI_APPLY_IDENTITY_H
#define HV_CLI_APPLY_IDENTITY_H

#include "cli/apply/kind.h"

/* Sets plan->other_cluster. */
enum hv_rc identity_of_file(struct plan *plan);
/* Does an earlier step add this object? */
bool identity_is_new(const struct plan *plan, const struct kind *kind, const char *name);
/* Leaves the entry of another cluster's file out, with a note, if it would change what exists. */
bool identity_skips(struct plan *plan, const json_t *want, const json_t *have);

/* Before the VM's defaults are filled in. */
void identity_note_vm(struct plan *plan, const json_t *want, const json_t *have);
/* Refuses a plan that changes a VM of another project than its entry's. */
enum hv_rc identity_check_vms(struct plan *plan);

#endif
