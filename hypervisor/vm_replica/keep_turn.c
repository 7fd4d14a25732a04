/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The basis after a migration to the copy's host (doc/internals/host-replica.md, "After a migration").
 *
 * At that *turn* the disks of both hosts are the same, and have a bitmap of the same name. From then on they
 * differ only where one of the two bitmaps says so. Whatever fails here, the disks are compared.
 */
#include "hypervisor/vm_replica/keep.h"

#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/vm_replica/send_answer.h"

#include <sys/param.h>
#include <zstd.h>

/* A bitmap of which only the name counts. The path of the disk on the VM's new host follows. */
#define TURNED REPLICA_BITMAP_PREFIX "turned."

/* ---- the new host */

/*
 * Not earlier, because libvirt 11 would mark the bitmap as in use, and so change the file's stamp. As in a
 * merge, `lowering` tells the next keeper that the stamp may have changed.
 */
void turn_add_bitmap(struct keeper *k)
{
	Hv__KeptCopy *copy = k->copy;

	if (!k->duty->keep->of_host || !copy->basis ||
	    !answer_names_bitmap(copy->basis->bitmap, k->duty->link))
		return;
	copy->has_bitmap = copy->lowering = true;
	copy_store(k);
	KEPT_EACH (d, copy) {
		arrival_free_disk(k, d);
		bitmap_add_to_image(d->path, copy->basis->bitmap, BITMAP_GRAIN);
		level_sync(k, d, LEVEL_DISK);
	}
	copy->lowering = false;
	copy_store(k);
}

void turn_remove_bitmaps(struct keeper *k)
{
	KEPT_EACH (d, k->copy) {
		bitmaps_remove_of_image(d->path, BITMAP_PREFIX);
		level_sync(k, d, LEVEL_DISK);
	}
	k->copy->has_bitmap = false;
}

/* ---- the former host */

void turn_note(const char *file, const char *own)
{
	_cleanup_free_ char *note = hv_xasprintf(TURNED "%s", own);

	bitmap_add_to_image(file, note, BITMAP_NOTE_GRAIN);
}

/* Another program may have written to the file since the turn. Empty: the bits are too many. */
static ProtobufCBinaryData own_changes(const struct keeper *k, const Hv__KeptDisk *d,
				       const char *bitmap)
{
	size_t len = howmany(howmany(d->bytes, BLOCK_BYTES), 8),
	       room = UNSENT_MAX / k->copy->n_disks;
	_cleanup_free_ uint8_t *bits = hv_xcalloc(len, 1), *packed = hv_xcalloc(room, 1);
	_cleanup_doc_ xmlDocPtr doc = xml_read(k->duty->xml);
	_cleanup_free_ char *id = hv_xasprintf("%s-0", k->duty->uuid);
	struct server server;

	server_start_reading(&server, k->run->run_dir, id, device_find(doc, d->name), bitmap);
	nbd_find_changes(&server.nbd, server.socket, bitmap, BLOCK_BYTES, bits);
	server_stop(&server, false);
	len = ZSTD_compress(packed, room, bits, len, 1);
	if (ZSTD_isError(len))
		return (ProtobufCBinaryData){0};
	return (ProtobufCBinaryData){len, steal_ptr(packed)};
}

static void add_entry(const struct keeper *k, const Hv__KeptDisk *d, Hv__RoundBasis *basis)
{
	json_auto_t *names = bitmaps_sound_in_image(d->path, REPLICA_BITMAP_PREFIX);
	_cleanup_message_ Hv__RoundDisk *entry = MESSAGE_NEW(round_disk);
	const char *name, *bitmap = NULL;

	BITMAPS_EACH (name, names) {
		if (strncmp(name, TURNED, strlen(TURNED)) == 0)
			message_set(&entry->layer, name + strlen(TURNED));
		else if (*basis->bitmap ? strcmp(name, basis->bitmap) == 0
					: answer_names_bitmap(name, k->duty->link))
			bitmap = name;
	}
	if (!bitmap || !*entry->layer)
		return;
	message_set(&entry->name, d->name);
	entry->bytes = d->bytes;
	entry->compare = true;
	bitmaps_remove_of_image(d->path,
				TURNED); /* after a failure the next keeper takes no basis */
	entry->unsent = own_changes(k, d, bitmap);
	if (!entry->unsent.len)
		return;
	message_set(&basis->bitmap, bitmap);
	basis->resyncs = answer_bitmap_resyncs(bitmap);
	MESSAGE_APPEND(basis, disks, steal_ptr(entry));
}

void turn_take_basis(struct keeper *k)
{
	k->copy->basis = MESSAGE_NEW(round_basis);
	KEPT_EACH (d, k->copy)
		if (k->copy->latest && !k->duty->keep->close)
			add_entry(k, d, k->copy->basis);
	turn_remove_bitmaps(k);
}
