/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * changes.h - disks and network interfaces of a VM that were changed while it ran.
 *
 * An administrator gives a domain XML once. While the VM runs, a backup tool puts a snapshot on a
 * disk, a disk is moved, attached or detached, a medium is changed. The next start must use what
 * the VM had last, or its guest's later writes are gone. Three texts:
 *
 *   given     the XML of `vm add`; never changed here
 *   devices   <devices> with the disks and interfaces that the VM has now, without what only a
 *             running domain has
 *   changes   <changes> with the devices that are new or on another source, and a <gone> for each
 *             that was detached. It is small, and absent where nothing differs.
 *
 *   definition_changes(given, devices) = changes        definition_join(given, changes) = what is
 *                                                       started next
 *
 * The texts are joined device by device: all that the changes do not name is as given. A disk is
 * known by its target (vda), an interface by its MAC address; one that was given without an
 * address by its place among the interfaces. Two disks are on the same source when they name the
 * same file, device, volume or image, whatever else is said of it.
 *
 * The devices also have <machine type='pc-q35-7.2'/>. clusterd adds that to the changes of a VM that
 * was given without a version (clusterd/requests/machine_type.h).
 *
 * A disk with <transient/> is left as given: libvirt itself puts a file on it that ends with the
 * run. A medium that the guest has ejected is still that of the drive, as for libvirt.
 *
 * Texts are malloc'ed. Safe to call from several threads.
 */
#ifndef HV_HYPERVISOR_DEFINITION_CHANGES_H
#define HV_HYPERVISOR_DEFINITION_CHANGES_H

#include "base/base.h"
#include "proto/rc.h"

/* The devices of a running domain; NULL: its XML cannot be read. */
char *definition_devices(const char *domain_xml);

/* *ret is NULL where nothing differs. On failure *ret_why says why, and nothing else is changed. */
enum hv_rc definition_changes(const void *given, size_t len, const char *devices, char **ret,
			      char **ret_why);
enum hv_rc definition_join(const void *given, size_t len, const void *changes, size_t changes_len,
			   char **ret, size_t *ret_len, char **ret_why);

/* The files and devices that its disks write to: malloc'ed, as is the list. */
size_t definition_disks(const void *given, size_t len, char ***ret);
/* From now on the disk that writes to `disk` (one of these) uses this qcow2 overlay of it. */
enum hv_rc definition_put_on(const void *given, size_t len, const char *disk, const char *overlay,
			     bool is_device, char **ret, size_t *ret_len, char **ret_why);

/* A line for each change: "disk vda is on /srv/web1.new", "disk vdb is detached". Returns how many;
 * the caller frees the lines and the list. `machine`: also the version of the machine type, which the
 * cluster itself has recorded. */
size_t definition_words(const void *changes, size_t len, bool machine, char ***ret);

#endif
