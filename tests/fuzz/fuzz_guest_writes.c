/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes from QEMU's mirror job: each write that is queued lies within the disk, and has its data. */
#include "hypervisor/vm_replica/send_writes.h"

#include "tests/fuzz/fuzz.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define DISK_BYTES (1 << 20)
#define INPUT_MAX 4096 /* fills neither the socket nor the queue */

static bool always(void)
{
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t ended;
	int ends[2];

	if (size > INPUT_MAX || socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0)
		return 0;
	hv_assert(write(ends[0], data, size) == (ssize_t)size);
	close(ends[0]);
	writes_serve(ends[1], 0, DISK_BYTES, always);
	close(ends[1]);
	for (struct guest_write *w = writes_take(&ended), *next; w; w = next) {
		hv_assert(w->offset <= DISK_BYTES && w->offset + w->len <= DISK_BYTES);
		hv_assert(w->zeros || memmem(data, size, w->data, w->len));
		next = w->next;
		free(w);
	}
	return 0;
}
