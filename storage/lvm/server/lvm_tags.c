/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each volume's tag names its file, for people who have only LVM's tools. */
#include "storage/lvm/server/server.h"

#include <ctype.h>

#define RETAG_MS 5000 /* a task renames several files, and some twice */

char *lvm_tag(const Hv__LunCatalog *t, uint64_t number)
{
	const Hv__LunEntry *e = table_entry(t, number);
	char *tag = hv_xasprintf("file=%s/%s", table_entry(t, e->parent)->name, e->name);

	for (char *at = tag; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr("=/._-", *at))
			*at = '_';
	return tag;
}

/* Of tags between commas. NULL: none is ours. */
static const char *own_tag(char *tags)
{
	const char *tag;

	do
		tag = strsep(&tags, ",");
	while (tag && !text_starts(tag, "file="));
	return tag;
}

static bool retag(uint64_t number, const char *old)
{
	_cleanup_change_ struct change c = {0};
	_cleanup_free_ char *name = NULL, *tag = NULL;

	if (!change_begin(&c, FOR_WORK))
		return false;
	if (!table_volume(c.t, number) || table_is_unused(c.t, table_volume(c.t, number)))
		return true;
	name = hv_xasprintf("%s/v%" PRIu64, c.t->group, number);
	tag = lvm_tag(c.t, number);
	if (old && strcmp(old, tag) == 0)
		return true;
	return LVM(&c, "lvchange", "--addtag", tag, name, old ? "--deltag" : NULL, old) &&
	       lvm_commit(&c);
}

static bool retag_all(const Hv__LunCatalog *t)
{
	const char *const words[] = {"lvs",	      "--readonly", "--noheadings",
				     "--separator=,", "--options",  "lv_name,lv_tags",
				     t->group,	      NULL};
	_cleanup_free_ char *report = lvm_output(t, false, words);

	for (char *rest = report, *line; (line = strsep(&rest, "\n"));) {
		const char *name = strsep(&line, ","), *digits = strchr(name, 'v');
		const char *old = own_tag(line);
		const Hv__LunVolume *v =
		    digits ? table_volume(t, strtoull(digits + 1, NULL, 10)) : NULL;
		_cleanup_free_ char *tag =
		    v && !table_is_unused(t, v) ? lvm_tag(t, v->number) : NULL;

		if (tag && !(old && strcmp(old, tag) == 0) && !retag(v->number, old))
			return false;
	}
	return report != NULL;
}

/* A new volume counts too, since its file may have been renamed before this look. */
static bool take_names(const Hv__LunCatalog *t)
{
	static struct {
		uint64_t number;
		char *tag;
	} known[LUN_MAX_VOLUMES];
	bool has_changed = false;

	for (size_t i = 0; i < t->n_volumes; i++) {
		const Hv__LunVolume *v = t->volumes[i];
		_cleanup_free_ char *tag = table_is_unused(t, v) ? NULL : lvm_tag(t, v->number);

		if (!tag ||
		    (known[v->slot].number == v->number && strcmp(known[v->slot].tag, tag) == 0))
			continue;
		has_changed = true;
		known[v->slot].number = v->number;
		text_set(&known[v->slot].tag, tag);
	}
	return has_changed;
}

bool lvm_retag(const struct catalog *now)
{
	static uint64_t serial, due_ms;

	if (now->t->serial != serial && take_names(now->t) && !due_ms)
		due_ms = mono_ms() + RETAG_MS;
	serial = now->t->serial;
	if (!due_ms || mono_ms() < due_ms || !log_facts().is_caretaker)
		return true;
	if (!retag_all(now->t))
		return false;
	due_ms = 0;
	return true;
}
