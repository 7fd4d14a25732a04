/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shaping.h - whether this kernel has what libvirt limits the rates of an interface with. */
#ifndef HV_HYPERVISOR_COMPAT_SHAPING_H
#define HV_HYPERVISOR_COMPAT_SHAPING_H

#include "hypervisor/xml/tree.h"

/* Why an interface of `doc` cannot be limited here (malloc'ed), or NULL. Blocks. */
char *shaping_obstacle(xmlDocPtr doc);

#endif
