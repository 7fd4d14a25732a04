/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a sender's frame, as another site's definition, and as the keeper's stored state.
 * Accepted input stays within the disks, and names no file outside the granted storage but firmware.
 */
#include "hypervisor/vm_replica/keep.h"
#include "proto/storage_kind.h"
#include "tests/fuzz/state_file.h"

#define UUID "7b1f0c52-0a0e-4c55-9d2e-5a3f6f1c9e01"
#define STORAGE "/granted"
#define DISK_BYTES (20 * BLOCK_BYTES + 512)

static ProtobufCBinaryData input;

static void plan(const char *xml)
{
	Hv__ReplicaMap storage = HV__REPLICA_MAP__INIT, *storages[] = {&storage};
	Hv__ReplicaOffer offer = HV__REPLICA_OFFER__INIT;
	Hv__ReplicaWord word = HV__REPLICA_WORD__INIT;
	Hv__KeepDuty grant = HV__KEEP_DUTY__INIT;
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *ours = NULL;

	storage.to = STORAGE;
	grant.storages = storages;
	grant.n_storages = 1;
	word.uuid = UUID;
	word.name = "web";
	offer.word = &word;
	offer.xml = (char *)xml;
	ours = definition_plan(&offer, &grant);
	kept_read(ours, strlen(ours), &kept);
	for (size_t i = 0; i < kept.count; i++)
		hv_assert(kept.at[i].local || kept.at[i].kind == KEPT_FIRMWARE ||
			  storage_lies_in(kept.at[i].name, kept.at[i].kind == KEPT_BOOT_FILE
							       ? "/usr/share"
							       : STORAGE));
}

static void read_definition(void)
{
	_cleanup_free_ char *xml = hv_xstrndup((char *)input.data, input.len);

	plan(xml);
}

static void read_frame(void)
{
	static uint8_t blocks[FRAME_BLOCKS * BLOCK_BYTES];
	_cleanup_message_ Hv__SenderFrame *f = message_unpack(&hv__sender_frame__descriptor, input);
	Hv__RoundDisk disk = HV__ROUND_DISK__INIT, *list[] = {&disk};
	Hv__RoundDisks disks = HV__ROUND_DISKS__INIT;
	struct session s = {.disks = &disks, .begun_ms = 1};
	_cleanup_free_ char *why = NULL;

	disk.bytes = DISK_BYTES;
	disks.disks = list;
	disks.n_disks = 1;
	if (!f || (why = check_frame(&s, f)))
		return;
	if (f->body_case == HV__SENDER_FRAME__BODY_BLOCKS) {
		uint64_t len = range_bytes(&s, f->blocks->range);

		hv_assert(len && f->blocks->range->first * BLOCK_BYTES + len <= DISK_BYTES);
		hv_assert(!f->blocks->data.len || len <= sizeof(blocks));
		if (f->blocks->data.len)
			blocks_unpack(f->blocks->data, blocks, len);
	} else if (f->body_case == HV__SENDER_FRAME__BODY_DISKS) {
		for (size_t i = 0; i < f->disks->n_disks; i++)
			hv_assert(!strpbrk(f->disks->disks[i]->name, "/."));
	} else if (f->body_case == HV__SENDER_FRAME__BODY_MARK && f->mark->point) {
		plan(f->mark->point->files->xml);
	}
}

static void read_state(void)
{
	_cleanup_message_ Hv__KeptCopy *copy = state_read(state_file);

	hv_assert(!copy || copy->latest || (!copy->sealed && !copy->lowering && !copy->applied));
}

static void try(void (*part)(void))
{
	vm_files_run(part);
	arena_reset();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	input = (ProtobufCBinaryData){size, (uint8_t *)data};
	try(read_frame);
	try(read_definition);
	state_file_run("hvcluster-replica 1", data, size, read_state);
	return 0;
}
