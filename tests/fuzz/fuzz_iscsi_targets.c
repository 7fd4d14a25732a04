/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as an array's answer to a discovery: no target's name can be an option, or lead out of a folder. */
#include "storage/lvm/iscsi.h"

#include "proto/message.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *lines = hv_xstrndup(size ? (const char *)data : "", size);
	_cleanup_message_ Hv__ArrayAdd *array = MESSAGE_NEW(array_add);
	_cleanup_message_ Hv__ArrayAdd *found = MESSAGE_NEW(array_add);
	struct iscsi_failure failure = {0};
	const bool has_any = iscsi_read_targets(lines, array, "10.1.0.10:3260", found, &failure);

	hv_assert(has_any == (found->n_targets > 0) && has_any == !failure.state);
	for (size_t i = 0; i < found->n_targets; i++)
		hv_assert(!strchr("-.", *found->targets[i]) && !strpbrk(found->targets[i], "/ *"));
	return 0;
}
