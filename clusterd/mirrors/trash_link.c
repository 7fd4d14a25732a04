/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells hypervisord the storages and the date, and logs what its watch has deleted. */
#include "clusterd/mirrors/trash.h"

#include "base/file.h"
#include "base/text.h"
#include "proto/message.h"
#include "proto/trash_kind.h"
#include "resource/controller/calendar.h"
#include "resource/state/level.h"
#include "resource/state/record.h"

#include <unistd.h>

#define AGAIN_US (60 * HV_US_PER_S)
#define READ_US (2 * HV_US_PER_S)
#define NOTE_MAX 4096

static uint64_t stamp_of(const Hv__HvTrash *told)
{
	uint64_t stamp = 1 + told->on;

	for (size_t i = 0; i < told->n_places; i++)
		for (const char *at = told->places[i]; *at; at++)
			stamp = record_mix(stamp, (uint8_t)*at);
	return stamp;
}

Hv__HvTrash *trash_link_told(struct trash_link *l, const struct cluster *c, hv_node_id self,
			     uint64_t cluster_us, uint64_t now_us)
{
	bool due = !l->told_us || now_us >= l->told_us + AGAIN_US;
	_cleanup_message_ Hv__HvTrash *told = NULL;

	if (!gate_open(c, GATE_TRASH) || (!due && l->index == cluster_index(c)))
		return NULL;
	l->index = cluster_index(c);
	told = trash_places(c, self);
	if (!due && stamp_of(told) == l->stamp)
		return NULL;
	l->stamp = stamp_of(told);
	l->told_us = now_us;
	told->now_ms = calendar_date_ms(c, cluster_us);
	return steal_ptr(told);
}

/* The names begin with the time. A file with a dot is still being written. */
static bool find_oldest(struct trash_link *l, const char *folder)
{
	_cleanup_closedir_ DIR *dir = opendir(folder);

	*l->news = '\0';
	for (const struct dirent *e; dir && (e = readdir(dir));)
		if (!strchr(e->d_name, '.') && strlen(e->d_name) < sizeof(l->news) &&
		    (!*l->news || strcmp(e->d_name, l->news) < 0))
			memcpy(l->news, e->d_name, strlen(e->d_name) + 1);
	return *l->news;
}

static uint64_t propose(const char *path, const struct intake_ops *ops, void *user)
{
	size_t len = 0;
	_cleanup_free_ char *packed = file_load(path, NOTE_MAX, &len);
	_cleanup_message_ Hv__TrashNote *note =
	    packed ? hv__trash_note__unpack(NULL, len, (uint8_t *)packed) : NULL;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	if (!note || !hv_uuid_valid(note->uuid)) {
		unlink(path);
		return 0;
	}
	cmd.body_case = HV__COMMAND__BODY_TRASH_NOTE;
	cmd.trash_note = note;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	return ops->propose(user, &ev);
}

uint64_t trash_link_log(struct trash_link *l, const struct cluster *c, const char *state_dir,
			const struct intake_ops *ops, void *user, uint64_t now_us)
{
	_cleanup_free_ char *folder = NULL, *logged = NULL, *next = NULL;

	if (!gate_open(c, GATE_TRASH) || (l->mark && ops->pending(user, l->mark)))
		return 0;
	if (!l->mark && now_us < l->read_us + READ_US)
		return l->read_us + READ_US;
	folder = path_join(state_dir, TRASH_NEWS);
	logged = path_join(folder, l->news);
	/* On a disk that has turned read-only the same event would be logged for ever. */
	if (l->mark && unlink(logged) != 0 && access(logged, F_OK) == 0)
		return now_us + AGAIN_US;
	next = find_oldest(l, folder) ? path_join(folder, l->news) : NULL;
	l->mark = next ? propose(next, ops, user) : 0;
	l->read_us = now_us;
	return now_us + (next || cluster_trash_days(c) ? READ_US : AGAIN_US);
}
