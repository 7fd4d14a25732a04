/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hvchunks IMAGE BYTES - fills a repository as a backup of a running VM with a full disk vda would. Each
 * chunk holds its number, from 1. The basis names the bitmap "bench" of IMAGE.
 * Standard input is a BackupRun. Without its `chunk_bytes` only eight bytes of a chunk are stored.
 */
#include "backup/basis.h"
#include "base/fail.h"
#include "proto/message.h"

#include <endian.h>
#include <stdio.h>
#include <unistd.h>

void fail_exit(enum hv_rc rc, const char *text)
{
	fprintf(stderr, "%s\n", text);
	_exit((int)rc);
}

static void fill(struct repo *r, Hv__BasisDisk *d, size_t stored)
{
	_cleanup_free_ uint64_t *chunk = hv_xcalloc(stored, 1);
	struct disk_writer w;

	disk_writer_init(&w, r);
	for (size_t n = 0; n < disk_segments(d); n++) {
		struct segment s;

		segment_init(d, n, &s);
		for (size_t i = 0; i < s.count; i++) {
			*chunk = htole64(s.first + i + 1);
			s.chunks[i] = packer_add(&w.data[0], chunk, stored);
		}
		segment_store(&w.trees, d, &s);
	}
	memset(d->unread.data, 0, d->unread.len);
	disk_writer_flush(&w);
	index_save(r);
}

int main(int argc, char **argv)
{
	static uint8_t input[65536];
	size_t len = fread(input, 1, sizeof(input), stdin);
	_cleanup_message_ Hv__BackupRun *run = hv__backup_run__unpack(NULL, len, input);
	_cleanup_message_ Hv__BackupBasis *basis = MESSAGE_NEW(backup_basis);
	struct store *s;
	struct repo *r;
	int64_t bytes;

	if (argc != 3 || !hv_parse_number(argv[2], 1, INT64_MAX, &bytes) || !run || !run->work)
		fail(HV_USAGE, "usage: hvchunks IMAGE BYTES <RUN");
	crypto_init();
	s = store_open(run->work->target, true);
	r = repo_need(s, run->uuid, true);
	repo_need_lock(r, LOCK_SHARED);
	index_load(r, false);
	message_set(&basis->bitmap, "bench");
	MESSAGE_APPEND(basis, disks, disk_new("vda", (uint64_t)bytes, run->chunk_bytes));
	message_set(&basis->disks[0]->layer, argv[1]);
	fill(r, basis->disks[0], run->chunk_bytes ? run->chunk_bytes : sizeof(uint64_t));
	basis_save(r, basis);
	index_free(r);
	repo_close(r);
	store_close(s);
	return 0;
}
