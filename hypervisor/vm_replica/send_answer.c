/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_replica/send_answer.h"

#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/vm_files/util.h"

#include <string.h>
#include <zstd.h>

#define ANSWER_MAX (256U << 10) /* but for the basis; many answers may be waiting */
#define BITMAP_DIGITS 16
#define TERM_DIGITS 20

static bool hashes_valid(const Hv__RoundHashes *h, uint32_t blocks, bool pages)
{
	size_t present = 0;

	if (h->present.len != (blocks + 7) / 8 ||
	    (blocks % 8 && h->present.data[blocks / 8] >> (blocks % 8)))
		return false;
	for (size_t i = 0; i < h->present.len; i++)
		present += (size_t)__builtin_popcount(h->present.data[i]);
	return h->hashes.len == present * HASH_BYTES * (pages ? BLOCK_PAGES : 1);
}

static bool answers(const Hv__KeeperFrame *f, const struct question *q)
{
	if (!q || f->body_case != q->answer)
		return false;
	if (f->body_case == HV__KEEPER_FRAME__BODY_BASIS)
		return f->basis && f->basis->n_disks <= FILES_MAX;
	if (f->body_case == HV__KEEPER_FRAME__BODY_HASHES)
		return f->hashes && hashes_valid(f->hashes, q->blocks, q->pages);
	return f->body_case != HV__KEEPER_FRAME__BODY_BEGUN || f->begun;
}

Hv__KeeperFrame *answer_read(const uint8_t *payload, size_t len, const struct question *q)
{
	bool fits = len <= ANSWER_MAX || (q && q->answer == HV__KEEPER_FRAME__BODY_BASIS);
	_cleanup_message_ Hv__KeeperFrame *f =
	    fits ? hv__keeper_frame__unpack(NULL, len, payload) : NULL;

	return f && (f->rc || f->merging || answers(f, q)) ? steal_ptr(f) : NULL;
}

bool answer_names_bitmap(const char *name, const char *link)
{
	_cleanup_free_ char *prefix = hv_xasprintf(REPLICA_BITMAP_PREFIX "%.8s-", link);
	size_t len = strlen(prefix), term;

	if (strncmp(name, prefix, len) != 0)
		return false;
	term = strspn(name + len, "0123456789");
	name += len + term;
	return term && term <= TERM_DIGITS && *name == '-' &&
	       strspn(name + 1, "0123456789abcdef") == BITMAP_DIGITS && !name[1 + BITMAP_DIGITS];
}

uint32_t answer_bitmap_resyncs(const char *name)
{
	return (uint32_t)(strtoull(name + strlen(name) - BITMAP_DIGITS, NULL, 16) >>
			  4 * (BITMAP_DIGITS - RESYNCS_DIGITS));
}

bool answer_unsent(const Hv__RoundDisk *disk, uint64_t blocks, uint8_t *ret_bits)
{
	size_t len = (size_t)((blocks + 7) / 8);

	memset(ret_bits, 0, len);
	if (disk->unsent.len &&
	    ZSTD_decompress(ret_bits, len, disk->unsent.data, disk->unsent.len) != len)
		return false;
	return blocks % 8 == 0 || ret_bits[blocks / 8] >> (blocks % 8) == 0;
}
