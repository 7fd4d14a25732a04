/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks the blocks of each disk that the keeper may lack. */
#include "hypervisor/vm_replica/send.h"

#include <string.h>
#include <zstd.h>

#define SEARCH_BLOCKS 16384

static size_t bits_len(uint64_t blocks)
{
	return (size_t)((blocks + 7) / 8);
}

static void count_unsent(struct send_disk *d)
{
	d->unsent_count = 0;
	for (size_t i = 0; i < bits_len(d->blocks); i++)
		if (d->unsent[i])
			d->unsent_count += (uint64_t)__builtin_popcount(d->unsent[i]);
}

uint64_t unsent_bytes(const struct sender *s)
{
	uint64_t blocks = 0;

	for (size_t i = 0; i < s->count; i++)
		blocks += s->disks[i].unsent_count;
	return blocks * BLOCK_BYTES;
}

/* ---- the keeper's basis */

static const Hv__RoundDisk *stored_entry(const struct sender *s, const char *name)
{
	const Hv__RoundBasis *basis = s->basis->basis;

	for (size_t i = 0; i < basis->n_disks; i++)
		if (strcmp(basis->disks[i]->name, name) == 0)
			return basis->disks[i];
	return NULL;
}

const char *basis_take(struct sender *s, Hv__KeeperFrame *answer)
{
	bool usable = answer->basis->resyncs == s->send.resyncs &&
		      answer_names_bitmap(answer->basis->bitmap, s->duty->link);

	s->basis = answer;
	if (usable && answer_names_bitmap(answer->basis->snapshot, s->duty->link))
		s->snapshot = answer->basis->snapshot;
	verify_resume(s, answer->basis);
	SEND_EACH (d, s) {
		const Hv__RoundDisk *stored = stored_entry(s, d->name);

		d->layer = hv_xstrdup(stored && usable ? stored->layer : "");
		d->filled =
		    stored && answer->basis->resyncs == s->send.resyncs ? stored->filled : "";
	}
	return usable ? answer->basis->bitmap : "";
}

bool disk_was_begun(const struct sender *s, const struct send_disk *d)
{
	const Hv__RoundDisk *stored = stored_entry(s, d->name);

	return stored && strcmp(stored->stamp, d->stamp) == 0;
}

const char *disk_former_stamp(const struct sender *s, const struct send_disk *d)
{
	const Hv__RoundDisk *stored = stored_entry(s, d->name);

	return stored && s->basis->basis->resyncs == s->send.resyncs ? stored->stamp : "";
}

bool disk_had_identity(const struct sender *s, const struct send_disk *d, const char *identity)
{
	const Hv__RoundDisk *stored = stored_entry(s, d->name);

	return stored && (strcmp(stored->layer, identity) == 0 || strstr(stored->stamp, identity));
}

static Hv__RoundDisk *entry_make(const struct send_disk *d, size_t room)
{
	Hv__RoundDisk *entry = MESSAGE_NEW(round_disk);
	_cleanup_free_ uint8_t *both =
	    d->window ? hv_xmemdup(d->unsent, bits_len(d->blocks) + 1) : NULL;

	message_set(&entry->name, d->name);
	message_set(&entry->layer, d->layer);
	message_set(&entry->stamp, d->stamp ? d->stamp : "");
	message_set(&entry->filled, d->filled);
	entry->bytes = d->bytes;
	entry->compare = both || (d->unsent_count && d->compare_from < d->blocks);
	if (both)
		changes_mark(d->window, d->bytes, BLOCK_BYTES, both);
	else if (!d->unsent_count)
		return entry;
	entry->unsent.data = hv_xcalloc(room, 1);
	entry->unsent.len = ZSTD_compress(entry->unsent.data, room, both ? both : d->unsent,
					  bits_len(d->blocks), 1);
	/* Without a layer and a stamp the next sender compares the whole disk. */
	if (ZSTD_isError(entry->unsent.len)) {
		entry->unsent.len = 0;
		message_set(&entry->layer, "");
		message_set(&entry->stamp, "");
	}
	return entry;
}

Hv__RoundBasis *basis_make(const struct sender *s, const char *bitmap)
{
	Hv__RoundBasis *basis = MESSAGE_NEW(round_basis);

	message_set(&basis->bitmap, bitmap);
	message_set(&basis->snapshot, s->snapshot ? s->snapshot : "");
	basis->resyncs = s->send.resyncs;
	basis->verify_at = s->verify_at;
	basis->verified_s = s->verified_s;
	for (size_t i = 0; i < s->count; i++)
		MESSAGE_APPEND(basis, disks, entry_make(&s->disks[i], UNSENT_MAX / s->count));
	return basis;
}

/* ---- one disk */

static void resize(struct send_disk *d, uint64_t bytes)
{
	uint64_t blocks = (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES;
	uint8_t *unsent = hv_xcalloc(bits_len(blocks) + 1, 1);

	if (d->unsent && blocks >= d->blocks)
		memcpy(unsent, d->unsent, bits_len(d->blocks));
	free(d->unsent);
	d->unsent = unsent;
	d->bytes = bytes;
	d->blocks = blocks;
}

void disk_compare_from(struct sender *s, struct send_disk *d, uint64_t first)
{
	for (uint64_t i = first; i < d->blocks; i++)
		bit_put(d->unsent, i, true);
	count_unsent(d);
	if (first < d->compare_from)
		d->compare_from = first;
	s->pass_disk = s->pass_block = 0;
}

static bool inherit(const struct sender *s, struct send_disk *d, uint64_t bytes)
{
	const Hv__RoundDisk *stored = stored_entry(s, d->name);

	if (!stored || stored->bytes > bytes)
		return false;
	resize(d, stored->bytes);
	d->compare_from = stored->compare ? 0 : d->blocks;
	if (!answer_unsent(stored, d->blocks, d->unsent))
		return false;
	count_unsent(d);
	return true;
}

void disk_fit(struct sender *s, struct send_disk *d, uint64_t bytes, bool trusted)
{
	uint64_t former_bytes;

	if (bytes > DISK_MAX)
		fail(HV_TOO_LARGE, "disk %s is larger than 64 TiB", d->name);
	trusted = trusted && (d->unsent ? d->bytes <= bytes : inherit(s, d, bytes));
	former_bytes = d->bytes;
	s->announced &= bytes == former_bytes;
	if (trusted && bytes == former_bytes)
		return;
	if (!trusted) {
		/* Without a bitmap, lost data looks like the guest's own change. */
		if (s->send.check_source && stored_entry(s, d->name) &&
		    s->basis->basis->resyncs == s->send.resyncs)
			source_refuse_untracked(s, d);
		free(steal_ptr(d->unsent));
		message_set(&d->layer, "");
		d->searched = d->untracked = true;
	}
	resize(d, bytes);
	disk_compare_from(s, d, trusted ? former_bytes / BLOCK_BYTES : 0);
}

void disk_take_changes(struct send_disk *d, const char *socket, const char *bitmap)
{
	nbd_find_changes(&(struct nbd){.name = d->name, .bytes = d->bytes}, socket, bitmap,
			 BLOCK_BYTES, d->unsent);
	count_unsent(d);
}

void disk_take_image(struct send_disk *d, const uint8_t *changes)
{
	_Static_assert(BLOCK_BYTES == VOLUME_CHANGE_BYTES, "unsent blocks serve as a window");
	if (changes)
		changes_mark(changes, d->bytes, BLOCK_BYTES, d->unsent);
	count_unsent(d);
	d->searched = true;
}

/*
 * Shrinking an image and growing it again (a *cut*) sets no bit, and leaves a hole up to the disk's end.
 * All blocks from the last unchanged one with clusters on are therefore compared. A file that was
 * truncated under its QEMU looks alike once it has grown again, but keeps the clusters.
 */
void disk_search_cut(struct sender *s, struct send_disk *d)
{
	uint8_t data[SEARCH_BLOCKS / 8];
	uint64_t at = d->blocks, first = at;

	if (d->searched)
		return;
	d->searched = true;
	while (at > 0) {
		if (at == first) {
			uint64_t end = at == d->blocks ? d->bytes : at * BLOCK_BYTES;

			first = at > SEARCH_BLOCKS ? at - SEARCH_BLOCKS : 0;
			memset(data, 0, sizeof(data));
			nbd_find_allocated(d->from, 0, first * BLOCK_BYTES,
					   end - first * BLOCK_BYTES, BLOCK_BYTES, data);
			line_wait(s, 0);
		}
		at--;
		/* A cut leaves the first block. A table that was overwritten with zeros does not. */
		if ((!at || bit_get(data, at - first)) && !bit_get(d->unsent, at)) {
			verify_not_lost(s, d, at);
			break;
		}
	}
	source_check_cut(s, d, at);
	disk_compare_from(s, d, at);
}
