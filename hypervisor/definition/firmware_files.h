/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firmware_files.h - where a VM's NVRAM and TPM state are (hypervisor/vm_files/firmware.h). */
#ifndef HV_HYPERVISOR_DEFINITION_FIRMWARE_FILES_H
#define HV_HYPERVISOR_DEFINITION_FIRMWARE_FILES_H

#include "hypervisor/definition/kept.h"
#include "proto/vmfiles.pb-c.h"

/* Output of vm-files: the VM may start; an NVRAM outside libvirt's folder is on the host's own disk. */
#define FIRMWARE_IN_PLACE "in place"
#define FIRMWARE_OWN_DISK "own disk"
/* In the state directory: a file for each VM, which is empty until its local files were offered. */
#define FIRMWARE_MARKS "firmware"
/* The suffix of a second one, which exists while the copy lacks a run of the guest on this host. */
#define FIRMWARE_AHEAD ".ahead"
/* The same where the copy could not even be read. The local files do not win by it, but are kept. */
#define FIRMWARE_UNCOPIED ".uncopied"

/* NULL: the VM has neither. The caller frees the message. */
Hv__FirmwareFiles *firmware_files(const void *xml, size_t len);
/* The file with this part; NULL: the VM has no such part. Malloc'ed. */
char *firmware_path(const Hv__FirmwareFiles *files, Hv__FirmwarePart__Kind kind);
bool firmware_is_local(const Hv__FirmwareFiles *files, Hv__FirmwarePart__Kind kind);
/*
 * The NVRAM if it is a file in the folder of the VM's disks, else NULL. Only such a one is deleted when
 * the VM gets another: one elsewhere may be a file of each host.
 */
const struct kept *firmware_nvram_beside(const struct kept_list *kept);
/* "UEFI settings and TPM state": those that are local. */
const char *firmware_words(const Hv__FirmwareFiles *files);
/* A warning if the VM has local files and no folder for their copy, else NULL. Malloc'ed. */
char *firmware_without_folder(const Hv__FirmwareFiles *files);

#define FIRMWARE_EACH(kind)                                                                        \
	for (Hv__FirmwarePart__Kind kind = 0; kind <= HV__FIRMWARE_PART__KIND__TPM12; kind++)

#endif
