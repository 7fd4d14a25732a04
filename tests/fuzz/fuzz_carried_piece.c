/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any pieces of a stopped VM's disk from another host, each behind a byte with its length: the file keeps its size. */
#include "hypervisor/vm_files/carry_stream.h"

#include "base/frame_io.h"
#include "tests/fuzz/vm_files_run.h"

#include <unistd.h>

#define DISK_BYTES 4096

static const uint8_t *next, *end;
static int disk = -1;

FUZZ_WRAP(frame_send);
bool __wrap_frame_send(int fd, const ProtobufCMessage *message, unsigned timeout_ms)
{
	hv_assert(((const Hv__CarriedPiece *)message)->offset < DISK_BYTES);
	return true;
}

FUZZ_WRAP(frame_receive);
enum hv_rc __wrap_frame_receive(int fd, const ProtobufCMessageDescriptor *type, unsigned timeout_ms,
				void *ret_message)
{
	if (next == end || *next >= end - next)
		return HV_IO;
	*(void **)ret_message = protobuf_c_message_unpack(type, NULL, *next, next + 1);
	next += 1 + *next;
	return *(void **)ret_message ? HV_OK : HV_PROTOCOL;
}

static void fetch(void)
{
	Hv__CarriedFile file = HV__CARRIED_FILE__INIT, *files = &file;
	Hv__Carry carry = HV__CARRY__INIT;

	file.size = DISK_BYTES;
	carry.files = &files;
	carry.n_files = 1;
	carry_stream_fetch(&carry, &file, disk, DISK_BYTES);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (disk < 0) {
		disk = fuzz_file("/disk");
		hv_assert(ftruncate(disk, DISK_BYTES) == 0);
	}
	next = data;
	end = size ? data + size : data;
	vm_files_run(fetch);
	arena_reset();
	hv_assert(lseek(disk, 0, SEEK_END) == DISK_BYTES);
	return 0;
}
