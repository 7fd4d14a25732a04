/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * merge_apparmor.h - lets a VM that AppArmor confines merge its overlays while it runs.
 *
 * libvirt's profile of a VM has a rule that denies writes to each backing file. For a merge libvirt
 * appends a rule that allows them and loads the profile again, but in AppArmor a denial wins. So
 * the denials of the files that the merge writes are taken out first. That grants nothing by
 * itself, and libvirt writes the whole profile anew when the merge ends.
 */
#ifndef HV_HYPERVISOR_SNAPSHOT_MERGE_APPARMOR_H
#define HV_HYPERVISOR_SNAPSHOT_MERGE_APPARMOR_H

#include "base/base.h"

#include <libvirt/libvirt.h>

/*
 * Before the merge of `overlay` in the running VM with this XML. `root` is "" but in tests. Returns
 * 0, also for a VM that is not confined, or an errno.
 */
int merge_apparmor_prepare(const char *root, const char *uuid, const char *xml,
			   const char *overlay);

/* Is the VM confined and merging? A screenshot makes libvirt write the denials again. */
bool merge_apparmor_under_way(virDomainPtr d, const char *uuid);

#endif
