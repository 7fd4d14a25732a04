/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/inventory/state.h"

#include "base/text.h"
#include "base/xml_text.h"
#include "cli/backups/lookup.h"
#include "cli/output/format.h"
#include "cli/trash/trash.h"

struct found_state state_of_record(const Hv__FoundRecord *found)
{
	const Hv__VmRecord *r = found->record;

	return (struct found_state){.kind = r->role == RECORD_ROLE(VM)	   ? STATE_DISKS
					    : r->role == RECORD_ROLE(COPY) ? STATE_COPY
									   : STATE_LEFT,
				    .uuid = found->uuid,
				    .name = r->vm->name,
				    .cluster_id = r->cluster_id,
				    .cluster = r->cluster,
				    .index = r->index,
				    .wall_ms = r->wall_ms,
				    .found = found};
}

struct found_state state_of_entry(const Hv__TrashEntry *entry)
{
	return (struct found_state){.kind = STATE_TRASH,
				    .uuid = entry->uuid,
				    .name = entry->vm,
				    .cluster_id = "",
				    .cluster = "",
				    .wall_ms = entry->wall_ms,
				    .entry = entry};
}

struct found_state state_of_point(const Hv__BackupPoint *point, const char *target)
{
	return (struct found_state){.kind = STATE_POINT,
				    .uuid = point->uuid,
				    .name = point->vm,
				    .cluster_id = "",
				    .cluster = point->cluster,
				    .wall_ms = point_wall_ms(point),
				    .point = point,
				    .place = target};
}

struct found_state state_of_saved(const Hv__Backup *backup)
{
	return (struct found_state){.kind = STATE_SAVED,
				    .uuid = "",
				    .name = "",
				    .cluster_id = backup->cluster_id,
				    .cluster = backup->cluster,
				    .index = backup->index,
				    .wall_ms = backup->wall_ms};
}

/* ---- the order */

static enum state_order by_number(uint64_t a, uint64_t b)
{
	return a > b ? STATE_NEWER : a < b ? STATE_OLDER : STATE_SAME;
}

static enum state_order reversed(enum state_order order)
{
	return order == STATE_NEWER ? STATE_OLDER : order == STATE_OLDER ? STATE_NEWER : order;
}

/* States from earlier releases have no cluster id, and their trash entries no cluster name. */
static bool are_of_two_clusters(const struct found_state *a, const struct found_state *b)
{
	if (*a->cluster_id && *b->cluster_id)
		return strcmp(a->cluster_id, b->cluster_id) != 0;
	return *a->cluster && *b->cluster && strcmp(a->cluster, b->cluster) != 0;
}

static enum state_order by_log(const struct found_state *a, const struct found_state *b)
{
	if (*a->cluster_id && *b->cluster_id && a->index && b->index && a->index != b->index)
		return by_number(a->index, b->index);
	return by_number(a->wall_ms, b->wall_ms);
}

/* A keeper writes on after the record of its copy was made. */
static uint64_t data_ms(const struct found_state *s)
{
	return s->found && s->kind != STATE_LEFT && s->found->written_ms > s->wall_ms
		   ? s->found->written_ms
		   : s->wall_ms;
}

/* A VM has a record in each of its folders, but its local disks on one host. */
static bool are_on_two_hosts(const struct found_state *a, const struct found_state *b)
{
	return a->host && b->host && strcmp(a->host, b->host) != 0;
}

static enum state_order disks_against(const struct found_state *disks,
				      const struct found_state *other)
{
	const uint64_t written_ms = disks->found ? disks->found->written_ms : 0;

	switch (other->kind) {
	case STATE_POINT:
		return other->point && written_ms && written_ms < other->wall_ms &&
			       strcmp(other->point->consistency, "stopped") == 0
			   ? STATE_SAME
			   : STATE_NEWER;
	case STATE_COPY:
		return STATE_NEWER;
	case STATE_TRASH:
		return strcmp(other->entry->kind, TRASH_VM) == 0 && other->wall_ms > data_ms(disks)
			   ? STATE_OLDER
			   : STATE_NEWER;
	case STATE_DISKS:
		if (disks->index == other->index)
			return are_on_two_hosts(disks, other) ? STATE_UNKNOWN : STATE_SAME;
		break;
	case STATE_LEFT:
		if (other->found->record->role != RECORD_ROLE(REMOVED))
			return STATE_NEWER;
		break;
	case STATE_SAVED:
		break;
	}
	return by_log(disks, other);
}

enum state_order state_order(const struct found_state *a, const struct found_state *b)
{
	if (a->point && b->point && points_are_copies(a->point, b->point))
		return STATE_SAME;
	if (are_of_two_clusters(a, b))
		return STATE_UNKNOWN;
	if (a->kind == STATE_DISKS)
		return disks_against(a, b);
	if (b->kind == STATE_DISKS)
		return reversed(disks_against(b, a));
	if (a->kind == STATE_COPY || b->kind == STATE_COPY)
		return by_number(data_ms(a), data_ms(b));
	return by_log(a, b);
}

/* ---- words */

static char *record_words(const struct found_state *s, const char *date)
{
	const char *what = s->kind == STATE_DISKS  ? "its disks"
			   : s->kind == STATE_COPY ? "a replica"
			   : s->found->record->role == RECORD_ROLE(REMOVED)
			       ? "the disks that were kept at its removal"
			       : "disks that it has left";

	return hv_xasprintf("%s in %s, of cluster %s and of %s%s", what, s->found->place,
			    s->cluster, date, s->kind == STATE_DISKS ? " or later" : "");
}

char *state_words(const struct found_state *s)
{
	_cleanup_free_ char *text = NULL, *what = s->entry ? trash_entry_words(s->entry) : NULL;
	char date[FORMAT_LEN];

	format_date(date, data_ms(s));
	if (s->found)
		text = record_words(s, date);
	else if (s->entry)
		text = hv_xasprintf("the trash's entry %s of %s (%s)", s->entry->id, date, what);
	else if (s->point)
		text = hv_xasprintf("restore point %s of %s on %s", s->point->id, date, s->place);
	else if (s->kind == STATE_COPY)
		text = hv_xasprintf("its replica of %s on %s", date, s->place);
	else
		text = hv_xasprintf("the saved configuration of %s", date);
	return format_clean(text, false);
}

/* Such files are not at the paths of the VM's definition. */
static bool lies_apart(const Hv__VmRecord *r)
{
	return r->n_beside && r->beside[0][0] == '/' && r->role != RECORD_ROLE(REMOVED) &&
	       (r->role == RECORD_ROLE(COPY) ||
		(r->role != RECORD_ROLE(VM) && !xml_text_has_value(r->vm->xml, r->beside[0]) &&
		 !xml_text_has_value(r->vm->changes, r->beside[0])));
}

static char *copy_command(const Hv__VmRecord *r, const char *host)
{
	_cleanup_buffer_ struct buffer text = {0};

	if (host)
		buffer_printf(&text, "on %s: ", host);
	buffer_printf(&text, "hvcluster vm create NAME");
	for (size_t i = 0; i < r->n_beside; i++) {
		_cleanup_free_ char *word = format_shell_word(r->beside[i]);

		buffer_printf(&text, " --image %s", word);
	}
	return buffer_take(&text);
}

static bool swaps(const struct found_state *s)
{
	return s->present && (strcmp(s->entry->kind, TRASH_REPLACED) == 0 ||
			      strcmp(s->entry->kind, TRASH_REVERTED) == 0);
}

char *state_command(const struct found_state *s)
{
	_cleanup_free_ char *text = NULL;
	_cleanup_free_ char *word = format_shell_word(s->found	 ? s->found->file
						      : s->entry ? s->entry->id
						      : s->point ? s->point->id
								 : s->name);

	if (s->found && lies_apart(s->found->record))
		text = copy_command(s->found->record, s->host);
	else if (s->found && s->present)
		text = hv_xasprintf("hvcluster vm remove %s, then hvcluster recover --record %s",
				    s->present, word);
	else if (s->found)
		text = hv_xasprintf("hvcluster recover --record %s", word);
	else if (s->entry)
		text =
		    hv_xasprintf("hvcluster trash restore %s%s", word, swaps(s) ? " --swap" : "");
	else if (s->point)
		text = hv_xasprintf("hvcluster vm restore %s %s --target %s%s",
				    s->present ? s->present : s->uuid, word, s->place,
				    s->present ? " --replace" : "");
	else if (s->kind == STATE_COPY)
		text = hv_xasprintf("hvcluster replica failover %s", word);
	else
		text = hv_xstrdup("hvcluster config restore FILE");
	return format_clean(text, false);
}
