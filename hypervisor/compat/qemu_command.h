/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_command.h - the only way to have libvirt check a definition as for a start. Changes nothing on the host. */
#ifndef HV_HYPERVISOR_COMPAT_QEMU_COMMAND_H
#define HV_HYPERVISOR_COMPAT_QEMU_COMMAND_H

#include <libvirt/libvirt.h>

/*
 * QEMU's command line, without the NICs and the other devices that libvirt would open for it. Those are
 * validated, too. Malloc'ed. NULL: see libvirt's error. Blocks.
 */
char *qemu_command_of(virConnectPtr v, const char *xml);

#endif
