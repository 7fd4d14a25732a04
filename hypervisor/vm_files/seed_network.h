/* SPDX-License-Identifier: GPL-2.0-or-later */
/* seed_network.h - puts the addresses that the log has given into cloud-init's network configuration. No I/O. */
#ifndef HV_HYPERVISOR_VM_FILES_SEED_NETWORK_H
#define HV_HYPERVISOR_VM_FILES_SEED_NETWORK_H

#include "base/base.h"
#include "proto/network.pb-c.h"

/*
 * `config` is empty, or from cli/vm/cloud_network.c; any other comes back as it is. What it says stays, and only
 * what it lacks is added. The caller frees.
 */
char *seed_network_complete(const char *config, Hv__NicSetup *const *setups, size_t count);

#endif
