/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_trash/vm_trash.h"

#include "base/clock.h"
#include "base/file.h"
#include "hypervisor/definition/disk_volume.h"
#include "proto/code_list.h"
#include "proto/log.pb-c.h"

#include <inttypes.h>
#include <sys/stat.h>

#define DAY_MS (86400 * 1000ULL)
#define DOUBT_DAYS 30 /* for a part that is unreadable, or that a task may still need */

uint64_t entry_now_ms(const Hv__TrashJob *job)
{
	static uint64_t first_ms;

	if (!first_ms)
		first_ms = mono_ms();
	return job->now_ms + mono_ms() - first_ms;
}

uint64_t entry_expires_ms(const Hv__TrashPart *part)
{
	bool plain = part->state == TRASH_STATE(KEPT) && part->days;

	return part->since_ms + (part->days + (plain ? 0ULL : DOUBT_DAYS)) * DAY_MS;
}

size_t entry_item(const Hv__TrashPart *part, const char *name)
{
	for (size_t i = 0; i < part->n_items; i++)
		if (strcmp(part->items[i]->name, name) == 0)
			return i;
	return TRASH_NO_ITEM;
}

size_t entry_item_of_disk(const Hv__TrashPart *part, xmlNodePtr disk)
{
	_cleanup_free_ char *name = disk_path(disk);

	for (size_t i = 0; *name && i < part->n_items; i++) {
		const char *rest = text_after(part->items[i]->name, name);

		if (rest && part->items[i]->wanted && !part->items[i]->alone &&
		    (!*rest || (*rest == '@' && *name != '/')))
			return i;
	}
	return TRASH_NO_ITEM;
}

bool entry_is(const Hv__TrashPart *part, const char *kind)
{
	return strcmp(part->entry->kind, kind) == 0;
}

Hv__TrashEntry *entry_shown(const Hv__TrashPart *part)
{
	Hv__TrashEntry *e = message_copy(&part->entry->base);

	e->wall_ms = part->since_ms;
	e->expires_wall_ms = entry_expires_ms(part);
	e->bytes = part->bytes;
	return e;
}

/* A fault of the host's own disk must not keep a storage from getting its room. */
static void note(const Hv__TrashJob *job, const char *kind, const char *name, const void *data,
		 size_t len)
{
	_cleanup_free_ char *folder = path_join(job->state_dir, kind),
			    *path = path_join(folder, name);

	mkdir(folder, 0700);
	file_replace(path, data, len, NULL);
}

void entry_tell(const Hv__TrashJob *job, const Hv__TrashPart *part, const char *what, bool early,
		const char *text)
{
	_cleanup_message_ Hv__TrashNote *n = MESSAGE_NEW(trash_note);
	_cleanup_free_ char *name =
	    hv_xasprintf("%016" PRIx64 "-%s", clock_us(CLOCK_REALTIME), part->entry->id);
	ProtobufCBinaryData packed;

	message_set(&n->vm, part->entry->vm);
	message_set(&n->uuid, part->entry->uuid);
	message_set(&n->what, what);
	n->text = hv_xasprintf("entry %s in %.200s: %.280s", part->entry->id, part->place, text);
	hv_text_flatten(n->text);
	n->codes = CODE_KNOWN;
	n->early = early;
	packed = message_pack(&n->base);
	note(job, TRASH_NEWS, name, packed.data, packed.len);
	free(packed.data);
}

void entry_watch_until(const Hv__TrashJob *job, const char *place, uint64_t until_ms)
{
	_cleanup_free_ char *name = sum_of_text(place);
	_cleanup_free_ char *path = hv_xasprintf("%s/" TRASH_PLACES "/%s", job->state_dir, name);
	_cleanup_free_ char *text = hv_xasprintf("%" PRIu64 " %s", until_ms, place);
	char former[32];

	file_peek(path, former, sizeof(former));
	if (!until_ms && *former)
		file_delete(path, DELETE_NO_DATA);
	else if (strtoull(former, NULL, 10) < until_ms)
		note(job, TRASH_PLACES, name, text, strlen(text));
}
