/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes from the keeper of a copy: what the sender accepts answers its question, and can be read whole. */
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/vm_replica/send_answer.h"

#include "proto/message.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static void use_basis(const Hv__RoundBasis *basis, uint32_t blocks)
{
	_cleanup_free_ uint8_t *bits = hv_xcalloc((blocks + 7) / 8, 1);

	if (answer_names_bitmap(basis->bitmap, "0"))
		hv_assert(answer_bitmap_resyncs(basis->bitmap) < 1U << 4 * RESYNCS_DIGITS &&
			  !strchr(basis->bitmap, '/'));
	for (size_t i = 0; i < basis->n_disks; i++)
		if (answer_unsent(basis->disks[i], blocks, bits))
			for (uint32_t bit = blocks; bit % 8; bit++)
				hv_assert(!(bits[bit / 8] >> (bit % 8) & 1));
}

static void use_hashes(const Hv__RoundHashes *h, uint32_t blocks, bool pages)
{
	size_t present = 0;

	for (uint32_t i = 0; i < blocks; i++)
		present += h->present.data[i / 8] >> (i % 8) & 1;
	hv_assert(present * HASH_BYTES * (pages ? BLOCK_PAGES : 1) == h->hashes.len);
}

/* The first byte is the number of the answer's field, plus 8 for pages; the second one the number of blocks less one. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_message_ Hv__KeeperFrame *f = NULL;
	uint8_t first = fuzz_take_byte(&data, &size), field = first % 8;
	struct question q = {(Hv__KeeperFrame__BodyCase)field, fuzz_take_byte(&data, &size) + 1U,
			     first & 8};

	f = answer_read(data, size, field == 7 ? NULL : &q);
	if (!f || f->rc || f->merging)
		return 0;
	hv_assert(f->body_case == q.answer);
	if (q.answer == HV__KEEPER_FRAME__BODY_BASIS)
		use_basis(f->basis, q.blocks);
	if (q.answer == HV__KEEPER_FRAME__BODY_HASHES)
		use_hashes(f->hashes, q.blocks, q.pages);
	if (q.answer == HV__KEEPER_FRAME__BODY_BEGUN)
		hv_assert(f->begun);
	return 0;
}
