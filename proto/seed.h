/* SPDX-License-Identifier: GPL-2.0-or-later */
/* seed.h - what the parts of `vm cloud-init` share. Pure. */
#ifndef HV_PROTO_SEED_H
#define HV_PROTO_SEED_H

#include "base/base.h"
#include "proto/seed.pb-c.h"
#include "proto/text_digest.h"

#define SEED_VERB "vm cloud-init set" /* of a VmChange */
/* Types of a subnet in the network configuration, which vm-files replaces with the NIC's addresses. */
#define SEED_AUTO "auto"
#define SEED_GATEWAY "gateway"

/* Malloc'ed. */
static inline char *seed_sum(const Hv__Seed *seed)
{
	_cleanup_free_ char *all = hv_xasprintf("%s\f%s\f%s\f%s", seed->meta_data, seed->user_data,
						seed->network_config, seed->vendor_data);

	return text_digest(all);
}

#endif
