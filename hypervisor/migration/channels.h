/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * channels.h - on which connections QEMU sends a guest's memory.
 *
 * On a migration's main connection one thread of QEMU sends while another receives. Under TLS 1.3
 * GnuTLS changes the AES key after 2^24 records, or 32 GiB of memory. That is not safe between
 * threads, and QEMU crashes (QEMU issue 1937). So memory does not pass that count there:
 *
 *   parallel  Further connections (multifd) carry it, each with one thread. Only between QEMUs of one
 *             version, because multifd has failed between others (QEMU issue 2720).
 *   TLS 1.2   One connection, which keeps its key. libvirt 9 has no option for that, so the
 *             environment of the target's QEMU names a configuration of GnuTLS. AppArmor lets QEMU
 *             read it in the folder of its certificates.
 *   capped    The target lacks that file. The migration is aborted before the key changes.
 *
 * Disks have connections of their own, each with one thread.
 */
#ifndef HV_HYPERVISOR_MIGRATION_CHANNELS_H
#define HV_HYPERVISOR_MIGRATION_CHANNELS_H

#include "base/base.h"
#include "proto/hypervisor.pb-c.h"

#include <libvirt/libvirt.h>

#define TLS12_FILE "/etc/pki/qemu/hvcluster-tls12.conf"
/* Parallel connections send whole packets of 512 KiB in each tenth of a second, at least one. */
#define CHANNELS_STEP_MIB_PER_S 5
#define CHANNELS_CAP_GIB 24 /* with the switchover, which cannot be aborted; 8 are to spare */

/* Writes TLS12_FILE below `root` unless it is right. False: it is not there. */
bool channels_provide_file(const char *root);

/* Is a QEMU with these machine types (HostSetup) of that version? Pure. */
bool channels_version_matches(const char *machines, long major, long minor);
/* The parallel connections for this guest; 0: none. Blocks. */
int channels_count(virDomainPtr d, const Hv__MigrationTerms *terms);
/* For a migration that is under way. Blocks. */
bool channels_are_parallel(virDomainPtr d);

/*
 * The guest's XML for the target, whose QEMU is to read `tls12_file`, or with "" its host's usual
 * configuration. NULL: `xml` says so already. Malloc'ed. Pure.
 */
char *channels_target_xml(const char *xml, const char *tls12_file);

/*
 * Shuts down the connections of a migration that QEMU is cancelling: a parallel one to a silent target
 * would hold that up until TCP gives in. Returns whether QEMU is connecting or sending. Blocks.
 */
bool channels_end_cancelled(virDomainPtr d);

#endif
