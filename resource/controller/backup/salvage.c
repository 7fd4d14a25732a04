/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/salvage.h"

#include "base/plural.h"
#include "base/size.h"
#include "base/text.h"
#include "proto/message.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

void salvage_forget(struct cluster *c, struct vm *vm)
{
	struct salvage *s = &vm->backup.salvage;

	if (!s->point)
		return;
	for (size_t i = 0; i < s->n_lost_ranges; i++)
		free(s->lost_ranges[i].disk);
	for (size_t i = 0; i < s->n_lost_files; i++)
		free(s->lost_files[i]);
	free(s->lost_ranges);
	free(s->lost_files);
	free(s->point);
	*s = (struct salvage){0};
	vm_touch(c, vm);
}

static void add_report(struct salvage *s, const Hv__Salvage *m)
{
	text_set(&s->point, m->point);
	s->lost_bytes += m->lost_bytes;
	s->lost_range_count += m->lost_range_count;
	s->other_targets_bytes += m->other_targets_bytes;
	for (size_t i = 0; i < m->n_lost_ranges && s->n_lost_ranges < SALVAGE_RANGES_MAX; i++) {
		const Hv__LostRange *r = m->lost_ranges[i];

		if (!hv_name_valid(r->disk))
			continue;
		s->lost_ranges =
		    hv_xrealloc(s->lost_ranges, s->n_lost_ranges + 1, sizeof(*s->lost_ranges));
		s->lost_ranges[s->n_lost_ranges++] =
		    (struct lost_range){hv_xstrdup(r->disk), r->offset, r->bytes};
	}
	for (size_t i = 0; i < m->n_lost_files && s->n_lost_files < SALVAGE_FILES_MAX; i++)
		if (hv_name_valid(m->lost_files[i]))
			MESSAGE_APPEND(s, lost_files, hv_xstrdup(m->lost_files[i]));
}

/* A restore of single disks may leave one that an earlier salvage has made. */
static bool keeps_loss(const struct salvage *s, const Hv__VmFiles *files)
{
	if (!files->replacement || !files->replacement->keeps_disks)
		return false;
	for (size_t i = 0; i < s->n_lost_ranges; i++) {
		_cleanup_free_ char *start = hv_xasprintf("%s.", s->lost_ranges[i].disk);
		bool replaced = false;

		for (size_t k = 0; k < files->n_files; k++)
			replaced |= text_starts(files->files[k]->name, start);
		if (!replaced)
			return true;
	}
	return s->n_lost_files;
}

void salvage_record(struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	const Hv__Salvage *m = files->backup ? files->backup->salvaged : NULL;
	_cleanup_free_ char *text = NULL;

	if (!keeps_loss(&vm->backup.salvage, files))
		salvage_forget(c, vm);
	if (!m || !hv_name_valid(m->point) || !gate_open(c, GATE_SALVAGE))
		return;
	add_report(&vm->backup.salvage, m);
	vm_touch(c, vm);
	text = salvage_text(vm);
	journal(c, salvage_has_loss(vm) ? SEV_WARNING : SEV_NOTICE, "vm", vm->name, "disks",
		"salvaged", text);
}

char *salvage_text(const struct vm *vm)
{
	const struct salvage *s = &vm->backup.salvage;
	struct buffer text = {0};

	buffer_printf(&text, "the salvage of restore point %s has lost ", s->point);
	if (s->lost_bytes)
		buffer_printf(&text, "%s in %llu range%s", HV_SIZE_TEXT(s->lost_bytes),
			      (unsigned long long)s->lost_range_count, plural(s->lost_range_count));
	for (size_t i = 0; i < s->n_lost_files; i++)
		buffer_printf(&text, "%s%.20s", i || s->lost_bytes ? ", " : "", s->lost_files[i]);
	if (!salvage_has_loss(vm))
		buffer_printf(&text, "nothing");
	else
		buffer_printf(&text,
			      "; this VM's own older restore points stay until 'hvcluster backups "
			      "acknowledge %s'",
			      vm->name);
	return buffer_take(&text);
}

Hv__Salvage *salvage_message(const struct vm *vm)
{
	const struct salvage *s = &vm->backup.salvage;
	Hv__Salvage *m;

	if (!s->point)
		return NULL;
	m = MESSAGE_NEW(salvage);
	message_set(&m->point, s->point);
	m->lost_bytes = s->lost_bytes;
	m->lost_range_count = s->lost_range_count;
	m->other_targets_bytes = s->other_targets_bytes;
	for (size_t i = 0; i < s->n_lost_ranges; i++) {
		Hv__LostRange *r = MESSAGE_NEW(lost_range);

		message_set(&r->disk, s->lost_ranges[i].disk);
		r->offset = s->lost_ranges[i].offset;
		r->bytes = s->lost_ranges[i].bytes;
		MESSAGE_APPEND(m, lost_ranges, r);
	}
	for (size_t i = 0; i < s->n_lost_files; i++)
		MESSAGE_APPEND(m, lost_files, hv_xstrdup(s->lost_files[i]));
	return m;
}

void salvage_targets(const struct cluster *c, const Hv__SalvageOrder *order,
		     Hv__BackupTarget ***targets, size_t *count)
{
	for (size_t i = 0; order && i < c->backups.n_targets; i++) {
		const struct backup_target *t = &c->backups.targets[i];

		if (!texts_have(order->other_targets, order->n_other_targets, t->name))
			continue;
		*targets = hv_xrealloc(*targets, *count + 1, sizeof(void *));
		(*targets)[(*count)++] = backup_target_for_host(c, t);
	}
}
