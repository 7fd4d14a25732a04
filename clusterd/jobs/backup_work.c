/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/backup_work.h"

#include "proto/message.h"
#include "resource/controller/backup/removed_job.h"
#include "proto/point_facts.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/salvage.h"
#include "resource/controller/backup/waiting.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/backup_host.h"
#include "resource/state/cluster_id.h"
#include "resource/state/firewall.h"
#include "resource/state/level.h"
#include "resource/state/proxy.h"

static void add_attribute(Hv__BackupWork *w, const char *key, const char *value)
{
	if (!value)
		return;
	MESSAGE_APPEND(w, attribute_keys, hv_xstrdup(key));
	MESSAGE_APPEND(w, attribute_values, hv_xstrdup(value));
}

/* While the gate is closed, a template that is changed and made again keeps its id. */
static void add_facts(const struct cluster *c, const struct vm *vm, Hv__BackupWork *w)
{
	_cleanup_free_ char *id = gate_open(c, GATE_RECOVERY)
				      ? hv_xasprintf("%llu", (unsigned long long)vm->template_id)
				      : hv_xstrdup("unknown");
	_cleanup_free_ char *cluster = cluster_has_id(c) ? cluster_id_text(c) : NULL;
	_cleanup_free_ char *index = hv_xasprintf("%llu", (unsigned long long)cluster_index(c));

	add_attribute(w, POINT_STARTED, vm->intent == INTENT_STARTED && vm->managed ? "on" : "off");
	add_attribute(w, POINT_TEMPLATE, vm->is_template ? id : NULL);
	add_attribute(w, POINT_PROJECT, vm->project);
	add_attribute(w, POINT_SITE, vm_replica(vm) ? vm->replica->site : NULL);
	add_attribute(w, POINT_CLUSTER, cluster);
	add_attribute(w, POINT_INDEX, cluster ? index : NULL);
}

static void add_vm(const struct cluster *c, const struct vm *vm, Hv__BackupWork *w)
{
	_cleanup_message_ Hv__VmAttributes *attributes = task_attributes(vm);
	_cleanup_free_ char *skip = vm->backup.skip ? hv_xstrdup(vm->backup.skip) : NULL;
	_cleanup_free_ char *groups = firewall_carried(c, vm);

	w->want_paused = vm->want_paused || vm->state == VM_PAUSED;
	w->freeze_timeout_s = vm_freeze_timeout_s(vm);
	for (char *rest = skip; rest;)
		MESSAGE_APPEND(w, skipped_disks, hv_xstrdup(strsep(&rest, ",")));
	for (size_t i = 0; i < attributes->n_keys; i++)
		if (strcmp(attributes->keys[i], "firewall") != 0)
			add_attribute(w, attributes->keys[i], attributes->values[i]);
	add_attribute(w, "firewall", groups);
	add_attribute(w, "tags", vm->tags);
	add_attribute(w, "notes", vm->notes);
	add_facts(c, vm, w);
}

static Hv__BackupDraft *draft_of(const struct backup_run *run)
{
	Hv__BackupDraft *d = MESSAGE_NEW(backup_draft);

	message_set(&d->tree, run->tree);
	message_set(&d->consistency, run->consistency);
	d->time_s = run->time_s;
	d->bytes = run->bytes;
	d->read_bytes = run->read_bytes;
	d->stored_bytes = run->stored_bytes;
	return d;
}

static Hv__BackupPruning *pruning_of(const struct cluster *c, const struct backup_run *run)
{
	Hv__BackupPruning *p = MESSAGE_NEW(backup_pruning);
	const struct vm *vm = cluster_vm(c, run->uuid);

	p->vm_gone = !vm;
	p->backup_due = vm && vm->backup.due;
	p->expire_before_s = backup_expiry_date_s(c, run);
	if (removed_job_of(c, run)) {
		message_set(&p->expired_job, run->expired_job);
		p->job_removed_s = removed_job_of(c, run)->removed_s;
	}
	return p;
}

static void add_survey(const struct cluster *c, const struct backup_target *t, Hv__BackupWork *w)
{
	w->surveys = true;
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (backup_room_knows(c, t, cluster_vm_at(c, i)))
			MESSAGE_APPEND(w, known, hv_xstrdup(cluster_vm_at(c, i)->uuid));
	for (size_t i = 0; i < c->backups.n_removed; i++) {
		const struct backup_removed *r = &c->backups.removed[i];

		if (r->bytes && strcmp(r->target, t->name) == 0)
			MESSAGE_APPEND(w, known, hv_xstrdup(r->uuid));
	}
}

static void add_room(const struct cluster *c, const struct backup_run *run, Hv__BackupWork *w)
{
	if (w->verb == HV__BACKUP_WORK__VERB__PRUNE)
		w->pruning = pruning_of(c, run);
	if (w->verb == HV__BACKUP_WORK__VERB__VERIFY && gate_open(c, GATE_BACKUP_ROOM))
		w->slice_s = BACKUP_SLICE_S;
	w->continues = run->place != 0;
	if (backup_survey_is_due(c, run))
		add_survey(c, cluster_backup_target(c, run->target), w);
}

/* Another VM's small backup ends `refuses`, so each further try makes room too. */
static bool needs_room_first(const struct cluster *c, const struct backup_run *run)
{
	return (run->verb == HV__BACKUP_WORK__VERB__READ ||
		run->verb == HV__BACKUP_WORK__VERB__COPY) &&
	       (cluster_backup_target(c, run->target)->room.nearly_full || run->failures) &&
	       !backup_restorer(c, run->target, run->uuid) && gate_open(c, GATE_BACKUP_LOSS);
}

/* A replica compares with its copy, and so finds damage that a backup does not. */
static void add_doubt(const struct vm *vm, Hv__BackupWork *w)
{
	w->pins_last_good = (vm->replica && vm->replica->source_damaged) ||
			    (vm->copy && vm->copy->rounds.source_damaged);
	w->disk_in_doubt = w->pins_last_good || salvage_has_loss(vm);
}

Hv__BackupWork *backup_work(const struct cluster *c, const struct operation *op)
{
	const struct backup_run *run =
	    op_is_backup_step(op->kind) ? cluster_backup_run(c, op->vm) : NULL;
	const struct vm *vm = op->kind == OP_BACKUP_READ ? cluster_vm(c, op->vm) : NULL;
	const struct backup_job *job = run ? backup_job_of(c, run) : NULL;
	Hv__BackupWork *w;

	if (!run)
		return NULL;
	w = MESSAGE_NEW(backup_work);
	w->verb = (Hv__BackupWork__Verb)run->verb;
	w->target = backup_target_for_host(c, cluster_backup_target(c, run->target));
	w->live = vm && run->live;
	w->full_run = run->full ? run->op : 0;
	message_set(&w->job, run->job);
	message_set(&w->point, run->point);
	message_set(&w->note, run->note);
	w->test_timeout_s = run->test_timeout_s;
	w->test_memory_mib = run->test_mib;
	add_room(c, run, w);
	if (vm)
		add_vm(c, vm, w);
	for (size_t i = 0; vm && gate_open(c, GATE_RBD_BACKUP) && i < c->backups.n_targets; i++)
		MESSAGE_APPEND(w, writers, hv_xstrdup(c->backups.targets[i].writer));
	if (w->verb == HV__BACKUP_WORK__VERB__COPY)
		w->source = backup_target_for_host(c, cluster_backup_target(c, run->source));
	if (w->verb == HV__BACKUP_WORK__VERB__COMMIT)
		w->draft = draft_of(run);
	w->makes_room = job && needs_room_first(c, run);
	if (cluster_vm(c, run->uuid))
		add_doubt(cluster_vm(c, run->uuid), w);
	if (w->source || w->draft || w->makes_room) {
		const struct vm *filling = backup_filler(c, run->target, run->uuid);

		w->keep = !job	      ? MESSAGE_NEW(backup_keep)
			  : w->source ? backup_copy_keep_message(job)
				      : backup_keep_message(job);
		message_set(&w->filling_vm, filling ? filling->name : "");
	}
	return w;
}

Hv__BackupTarget *backup_work_source(const struct cluster *c, const struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files =
	    task_at(vm, "backup-restore") ? task_data(vm, &hv__vm_files__descriptor) : NULL;
	const struct backup_target *t =
	    files && files->backup ? cluster_backup_target(c, files->backup->target) : NULL;

	return t ? backup_target_for_host(c, t) : NULL;
}

void backup_work_add_others(const struct cluster *c, const struct vm *vm, Hv__HvTask *task)
{
	_cleanup_task_data_ Hv__VmFiles *files =
	    task_at(vm, "backup-restore") ? task_data(vm, &hv__vm_files__descriptor) : NULL;

	if (files && files->backup)
		salvage_targets(c, files->backup->salvage, &task->other_targets,
				&task->n_other_targets);
}

Hv__BackupTarget *backup_work_fill(const struct cluster *c, const struct vm *vm)
{
	_cleanup_message_ Hv__Fill *fill = backup_fill_of(vm);
	const struct backup_target *t =
	    fill ? cluster_backup_target(c, fill->source->target) : NULL;

	return t ? backup_target_for_host(c, t) : NULL;
}

char *backup_work_repository(const struct cluster *c, const struct vm *vm)
{
	_cleanup_message_ Hv__Fill *fill = backup_fill_of(vm);
	const struct backup_target *t =
	    fill ? cluster_backup_target(c, fill->source->target) : NULL;
	_cleanup_message_ Hv__Proxy *proxy = t ? cluster_proxy(c) : NULL;

	/* A host tries to connect to this server, and may have no other way to the bucket. */
	if (t && proxy_takes_location(proxy, t->location))
		return hv_xasprintf("s3:%s/%s", proxy->url, fill->source->uuid);
	return t ? hv_xasprintf("%s/%s", t->location, fill->source->uuid) : NULL;
}
