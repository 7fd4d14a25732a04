/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as an NFS server's answer to each operation: no success without a whole result. */
#include "hypervisor/nfs/nfs_call.h"

#include "base/base.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct {
		enum nfs_op op;
		size_t least;
	} ops[] = {{NFS_EXCHANGE_ID, 32},
		   {NFS_CREATE_SESSION, 36},
		   {NFS_DESTROY_SESSION, 20},
		   {NFS_DESTROY_CLIENTID, 20}};
	unsigned successes = 0;

	for (size_t i = 0; i < ARRAY_SIZE(ops); i++) {
		struct nfs_call call = {.op = ops[i].op};
		XDR x;

		xdrmem_create(&x, (char *)data, (u_int)size, XDR_DECODE);
		if (!nfs_call_decode(&x, &call) || call.status != NFS4_OK)
			continue;
		successes++;
		hv_assert(size >= ops[i].least && successes == 1);
	}
	return 0;
}
