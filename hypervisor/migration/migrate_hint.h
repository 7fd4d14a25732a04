/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * migrate_hint.h - what to do about a migration that failed: libvirt, QEMU and GnuTLS name the
 * file, the host or the device, but not that.
 */
#ifndef HV_HYPERVISOR_MIGRATION_MIGRATE_HINT_H
#define HV_HYPERVISOR_MIGRATION_MIGRATE_HINT_H

#include "base/base.h"

/* Text to append to the error; "": there is no hint. Static. */
const char *migrate_hint(const char *error, bool encrypted);

#endif
