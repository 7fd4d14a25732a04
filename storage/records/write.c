/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out clusterd's orders: compares each record with the one that is there, and writes what differs. */
#include "storage/records/program.h"

#include "base/clock.h"
#include "base/file.h"
#include "proto/storage_kind.h"

#define TURN_MS 300 /* then newer changes get their turn */

static void site_done(struct site *s)
{
	free(s->file);
	message_freep(&s->found);
}
#define _cleanup_site_ _cleanup_(site_done)

static void say(enum record_outcome outcome, const char *text)
{
	printf("\n" RECORD_LINE "%c%s\n", outcome, text ? text : "");
	fflush(stdout);
}

static bool is_ours(const Hv__RecordJob *job, const Hv__VmRecord *r)
{
	return strcmp(r->cluster_id, job->cluster_id) == 0;
}

/* A former writer's host may be late. */
static bool is_ahead(const Hv__RecordJob *job, const Hv__RecordOrder *o, const Hv__VmRecord *r)
{
	return is_ours(job, r) && r->index > job->index && !o->overrules;
}

/* A superseded record says that the VM has newer disks elsewhere. */
static bool claims_disks(const Hv__VmRecord *r)
{
	return r->role == RECORD_ROLE(VM) || r->role == RECORD_ROLE(SUPERSEDED);
}

/* Malloc'ed; NULL: the record is no claim of another cluster to these disks. */
static char *other_cluster(const Hv__RecordJob *job, const Hv__FoundRecord *found)
{
	const Hv__VmRecord *r = found ? found->record : NULL;

	if (found && found->fault == RECORD_FAULT(LATER))
		return hv_xstrdup("a cluster of a later release");
	if (!r || is_ours(job, r) || found->displaced || !claims_disks(r))
		return NULL;
	return hv_xasprintf("cluster %.63s with the id %s", r->cluster, r->cluster_id);
}

/*
 * A task changes the disks. But a record that names another one may be the only way to newer data, and
 * so may that of the disks that a restore in place leaves.
 */
static bool may_replace(const Hv__RecordOrder *o, const Hv__FoundRecord *theirs)
{
	for (size_t i = 0; !o->takes_over && theirs->record && i < theirs->record->n_beside; i++) {
		const char *disk = theirs->record->beside[i];

		if (!texts_have(o->record->beside, o->record->n_beside, disk) &&
		    !texts_have(theirs->missing, theirs->n_missing, disk))
			return false;
	}
	return o->takes_over ||
	       (theirs->record && *o->record->task && strcmp(o->record->task, "replace") != 0);
}

/* NULL: no other cluster's record was replaced there. */
static Hv__TakenRecord *taken_of(const Hv__RecordJob *job, const Hv__FoundRecord *found)
{
	const Hv__VmRecord *r = found && !found->displaced ? found->record : NULL;
	Hv__TakenRecord *t;

	if (r && is_ours(job, r))
		return r->taken ? message_copy(&r->taken->base) : NULL;
	if (!r || !claims_disks(r))
		return NULL;
	t = MESSAGE_NEW(taken_record);
	message_set(&t->cluster_id, r->cluster_id);
	message_set(&t->cluster, r->cluster);
	t->superseded = r->role == RECORD_ROLE(SUPERSEDED);
	t->index = r->index;
	t->wall_ms = r->wall_ms;
	t->started = r->vm->started;
	message_set(&t->project, r->vm->project);
	t->ties = message_copy(&r->ties->base);
	return t;
}

static void need_readable(const struct site *site)
{
	if (site->found && site->found->fault == RECORD_FAULT(UNREADABLE))
		fail(HV_IO, "cannot read %s: %s", site->file, site->found->text);
}

static enum record_outcome renew(const struct record_verbs *verbs, const Hv__RecordJob *job,
				 size_t order, const char *name, char **ret_text)
{
	const Hv__RecordOrder *o = job->orders[order];
	_cleanup_site_ struct site site = {.name = name};
	const Hv__VmRecord *there;

	verbs->look(job, order, o->record->beside, o->record->n_beside, &site);
	there = site.found ? site.found->record : NULL;
	if (!site.has_disk)
		return RECORD_NO_DISK;
	message_freep(&o->record->taken);
	o->record->taken = taken_of(job, site.found);
	if (there && records_say_the_same(there, o->record))
		return RECORD_CURRENT;
	/* Old disks keep the definition that they had first. */
	if (there && o->is_prefix && is_ours(job, there) && !site.found->displaced &&
	    there->role == RECORD_ROLE(SUPERSEDED) && o->record->role == there->role)
		return RECORD_CURRENT;
	if (there && is_ahead(job, o, there))
		return RECORD_AHEAD;
	if (!o->takes_over)
		need_readable(&site);
	*ret_text = other_cluster(job, site.found);
	if (*ret_text && !may_replace(o, site.found))
		return RECORD_FOREIGN;
	say(RECORD_DIFFERS, NULL);
	verbs->put(job, &site, o->record);
	return *ret_text ? RECORD_TAKEN : RECORD_CURRENT;
}

/* Two sites may be one folder: under two paths, or on two hosts that share a local storage. */
static bool is_of_left_site(const Hv__RecordOrder *o, const Hv__VmRecord *r)
{
	_cleanup_free_ char *folder = path_parent(r->beside[0]);

	return strcmp(r->vm->uuid, o->uuid) == 0 &&
	       strcmp(*o->site == '/' ? folder : r->beside[0], o->site) == 0 &&
	       (!*o->holder || (*r->vm->disk_host && strcmp(r->vm->disk_host, o->holder) != 0));
}

/* The record keeps its contents. Only a removal is news about the VM itself, and so gets a new index. */
static enum record_outcome retire(const struct record_verbs *verbs, const Hv__RecordJob *job,
				  size_t order)
{
	const Hv__RecordOrder *o = job->orders[order];
	_cleanup_site_ struct site site = {.name = o->site};
	Hv__VmRecord *r;

	verbs->look(job, order, NULL, 0, &site);
	need_readable(&site);
	r = site.found ? site.found->record : NULL;
	if (!r || !is_ours(job, r) || !is_of_left_site(o, r))
		return RECORD_CURRENT;
	if (is_ahead(job, o, r))
		return RECORD_AHEAD;
	if (site.found->n_missing == r->n_beside) {
		verbs->drop(job, &site);
	} else if (r->role == RECORD_ROLE(VM)) {
		r->role = o->left_as;
		r->index = r->role == RECORD_ROLE(REMOVED) ? job->index : r->index;
		r->wall_ms = r->role == RECORD_ROLE(REMOVED) ? job->wall_ms : r->wall_ms;
		verbs->put(job, &site, r);
	}
	return RECORD_CURRENT;
}

/* ---- the folders of a copy on a host, and of old disks */

/* The layers below a disk lie beside it (hypervisor/vm_replica/host_layers.c). */
static int is_disk(const struct dirent *e)
{
	return *e->d_name != '.' && !text_starts(e->d_name, "snapshot-") &&
	       text_ends(e->d_name, ".qcow2");
}

static void list_disks(const char *folder, Hv__VmRecord *r)
{
	struct dirent **entries = NULL;
	int count = scandir(folder, &entries, is_disk, alphasort);

	texts_set(&r->beside, &r->n_beside, NULL, 0);
	for (int i = 0; i < count; i++) {
		MESSAGE_APPEND(r, beside, path_join(folder, entries[i]->d_name));
		free(entries[i]);
	}
	free(entries);
}

static enum record_outcome renew_copies(const struct record_verbs *verbs, const Hv__RecordJob *job,
					size_t order, char **ret_text)
{
	const Hv__RecordOrder *o = job->orders[order];
	_cleanup_free_ char *place = path_parent(o->site);
	_cleanup_closedir_ DIR *dir = opendir(place);
	enum record_outcome outcome = RECORD_NO_DISK;

	for (const struct dirent *e; dir && (e = readdir(dir));) {
		_cleanup_free_ char *folder = path_join(place, e->d_name);

		if (!text_starts(folder, o->site) || !storage_is_vm_folder(folder))
			continue;
		list_disks(folder, o->record);
		free(steal_ptr(*ret_text));
		if (o->record->n_beside)
			outcome = renew(verbs, job, order, folder, ret_text);
	}
	return outcome;
}

void records_write(const struct record_verbs *verbs, Hv__RecordJob *job)
{
	uint64_t end_ms = 0;

	for (size_t i = 0; i < job->n_orders && (!i || mono_ms() < end_ms); i++) {
		const Hv__RecordOrder *o = job->orders[i];
		_cleanup_free_ char *text = NULL;
		enum record_outcome outcome;

		if (!hv_uuid_valid(o->uuid) || (o->record && !o->record->vm))
			fail(HV_PROTOCOL, "the order is not understood");
		if (!o->record)
			outcome = retire(verbs, job, i);
		else if (o->is_prefix)
			outcome = renew_copies(verbs, job, i, &text);
		else
			outcome = renew(verbs, job, i, o->site, &text);
		say(outcome, text);
		end_ms = i ? end_ms : mono_ms() + TURN_MS;
	}
}
