/* SPDX-License-Identifier: GPL-2.0-or-later */
/* conf.h - libvirt's configuration files (libvirtd.conf, qemu.conf), read as libvirt reads them. */
#ifndef HV_PKI_CONF_H
#define HV_PKI_CONF_H

#include "base/base.h"

#define CONF_LIBVIRTD "/etc/libvirt/libvirtd.conf"
#define CONF_QEMU "/etc/libvirt/qemu.conf"

/* The value of `key = "word"`; the first one counts. False: the file does not set it, *ret stays. */
bool conf_word(const char *root, const char *path, const char *key, char *ret, size_t size);

#endif
