/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replicas and the trash tell by a file's date whether it has changed. A lost or late date only looks like a change. */
#include "storage/lvm/server/files.h"

#include <endian.h>
#include <sys/sysmacros.h>

#define BEAT_MS 2000
#define SILENT_MS 8000
#define STORE_MS 5000	  /* other hosts see a running guest's date so late */
#define SECTORS_WRITTEN 6 /* the field of /sys/block/NAME/stat */

struct date {
	uint64_t number, ns; /* little-endian */
};

void date_set(struct file *f, uint64_t ns)
{
	GUARD(&f->view);

	f->written_ns = ns;
}

void date_watch(struct file *f)
{
	char path[64], text[256], *rest = text;
	uint64_t writes = 0;
	GUARD(&f->view);

	if (f->mapped != MODE(WRITE))
		return;
	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/stat", major(f->device),
		 minor(f->device));
	file_peek(path, text, sizeof(text));
	for (int i = 0; i <= SECTORS_WRITTEN; i++)
		writes = strtoull(rest, &rest, 10);
	if (writes != f->device_writes || !*text)
		f->written_ns = wall_ns();
	f->device_writes = writes;
}

/* False: the LUN has the latest date. */
static bool is_unstored(struct file *f, uint64_t *ret_ns)
{
	GUARD(&f->view);

	*ret_ns = f->written_ns;
	return f->written_ns != f->stored_ns;
}

static bool transfer(const Hv__LunVolume *v, enum transfer how, struct date *block)
{
	return member_transfer(NULL, 0, how, block, LUN_BLOCK,
			       DATES_AT + (uint64_t)v->slot * LUN_BLOCK);
}

bool date_read(struct file *f, const struct look *l, uint64_t *ret_ns)
{
	_cleanup_free_ struct date *block = NULL;

	date_watch(f);
	if (l->volume && is_unstored(f, ret_ns))
		return true;
	*ret_ns = l->entry->written_ns;
	if (!l->volume)
		return true;
	block = blocks_new(sizeof(*block));
	if (!transfer(l->volume, READS, block))
		return false;
	if (le64toh(block->number) == f->number)
		*ret_ns = le64toh(block->ns);
	return true;
}

static void note_stored(struct file *f, uint64_t ns)
{
	GUARD(&f->view);

	f->stored_ns = ns;
	f->stored_ms = mono_ms();
}

bool date_store(struct file *f)
{
	_cleanup_catalog_ struct catalog *c = NULL;
	_cleanup_free_ struct date *block = NULL;
	const Hv__LunVolume *v;
	uint64_t ns;

	if (!is_unstored(f, &ns))
		return true;
	c = catalog_get();
	if (!c)
		return false;
	v = table_volume(c->t, f->number);
	block = blocks_new(sizeof(*block));
	*block = (struct date){htole64(f->number), htole64(ns)};
	if (v && !table_is_unused(c->t, v) && !transfer(v, WRITES, block))
		return false;
	note_stored(f, ns);
	return true;
}

bool date_is_due(struct file *f)
{
	GUARD(&f->view);

	return !f->held || mono_ms() >= f->stored_ms + STORE_MS;
}

/* ---- the heartbeat: the block after the last date changes while any host holds a volume */

static const Hv__LunVolume heartbeat = {.slot = LUN_MAX_VOLUMES};

void heartbeat_write(void)
{
	static uint64_t written_ms;
	_cleanup_free_ struct date *block = NULL;

	if (mono_ms() < written_ms + BEAT_MS)
		return;
	block = blocks_new(sizeof(*block));
	block->ns = htole64(wall_ns());
	transfer(&heartbeat, WRITES, block);
	written_ms = mono_ms();
}

bool heartbeat_check_silent(void)
{
	_cleanup_free_ struct date *first = blocks_new(sizeof(*first)),
				   *now = blocks_new(sizeof(*now));

	if (!transfer(&heartbeat, READS, first))
		return false;
	for (const uint64_t until_ms = mono_ms() + SILENT_MS; mono_ms() < until_ms;) {
		if (!request_pause() || !transfer(&heartbeat, READS, now))
			return false;
		if (now->ns != first->ns)
			return refuse(EMEDIUMTYPE,
				      "a host of the former cluster still uses LUN %s: switch it "
				      "off, or unmap the LUN from it",
				      server.wwid);
	}
	return true;
}
