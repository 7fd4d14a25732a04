/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a VM's record: a fault with a reason, or a record whose names are fit for a command line
 * and which is written back as it was read. The bytes are tried as they are, and behind a right first line.
 */
#include "tests/fuzz/fuzz.h"

#include "base/sha256.h"
#include "base/text.h"
#include "storage/records/record_file.h"

static void check(ProtobufCBinaryData file)
{
	_cleanup_message_ Hv__FoundRecord *found = MESSAGE_NEW(found_record);
	_cleanup_message_ Hv__FoundRecord *again = MESSAGE_NEW(found_record);
	const Hv__VmRecord *r;
	ProtobufCBinaryData written;

	record_file_read(file, found);
	r = found->record;
	hv_assert(!r == (found->fault != RECORD_FAULT(NONE)) && (r || *found->text));
	if (!r)
		return;
	hv_assert(hv_name_valid(r->vm->name) && hv_uuid_valid(found->uuid) && r->ties &&
		  r->n_beside);
	written = record_file_pack(r);
	record_file_read(written, again);
	hv_assert(again->record && records_say_the_same(r, again->record));
	free(written.data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_buffer_ struct buffer sealed = {0};
	uint8_t digest[SHA256_DIGEST_SIZE];
	_cleanup_free_ char *sum = NULL;

	check((ProtobufCBinaryData){size, (uint8_t *)data});
	sha256_of(data, size, digest);
	sum = hex_of(digest, sizeof(digest));
	buffer_printf(&sealed, "hvcluster-record 1 %zu %s\n", size, sum);
	buffer_add(&sealed, data, size);
	check((ProtobufCBinaryData){sealed.len, (uint8_t *)sealed.data});
	return 0;
}
