/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm-records VERB <RecordJob - writes and finds the VMs' records of one place (doc/internals/records.md).
 * A program of its own, because storage may hang and records may be forged.
 *
 *   write    carries out the orders in turn, and prints a line for each (proto/record_kind.h). It may
 *            leave the last ones undone. After a failure the first one without a line is to blame.
 *   survey   prints RECORD_LINE and "UUID SITE" for each record of that cluster that claims its disks,
 *            or has none left
 *   find     writes FoundRecords to descriptor 3, and changes nothing
 */
#include "storage/records/program.h"

#include "base/file.h"
#include "base/progress_mark.h"
#include "proto/storage_kind.h"

#define ANSWER_FD 3

void fail_exit(enum hv_rc rc, const char *text)
{
	fprintf(stderr, "%s\n", text);
	_exit((int)rc);
}

static void names_done(struct record_names *names)
{
	texts_set(&names->at, &names->n_at, NULL, 0);
	free(names->at);
	free(names->gap);
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* `uuids` are sorted. A record that does not say whose it is may be any VM's. */
static bool is_wanted(const Hv__RecordJob *job, const char *uuid)
{
	return !job->n_uuids || !*uuid ||
	       bsearch(&uuid, job->uuids, job->n_uuids, sizeof(*job->uuids), by_text);
}

static Hv__KeyValue *pair(const char *key, const char *value)
{
	Hv__KeyValue *kv = MESSAGE_NEW(key_value);

	kv->key = hv_xstrdup(key);
	kv->value = hv_xstrdup(value);
	return kv;
}

static void find(const struct record_verbs *verbs, Hv__RecordJob *job)
{
	_cleanup_message_ Hv__FoundRecords *all = MESSAGE_NEW(found_records);
	_cleanup_(names_done) struct record_names names = {.depth = SEARCH_DEPTH};
	const bool mounts =
	    job->storage && storage_kind_find(job->storage->kind) == STORAGE_KIND_NFS;
	ProtobufCBinaryData packed;
	size_t bytes = 0;

	if (mounts && !nfs_records_enter(job))
		return;
	if (job->n_uuids)
		qsort(job->uuids, job->n_uuids, sizeof(*job->uuids), by_text);
	if (job->n_files)
		texts_set(&names.at, &names.n_at, job->files, job->n_files);
	else
		verbs->list(job, &names);
	if (names.gap)
		MESSAGE_APPEND(all, unreadable, pair(job->place, names.gap));
	for (size_t i = 0; i < names.n_at; i++) {
		_cleanup_message_ Hv__FoundRecord *found = NULL;
		char uuid[HV_UUID_LEN + 1];

		if (record_name_read(path_base(names.at[i]), uuid) && !is_wanted(job, uuid))
			continue;
		if (bytes > job->answer_bytes) {
			MESSAGE_APPEND(all, unread, pair(job->place, names.at[i]));
			continue;
		}
		found = verbs->read(job, names.at + i, names.n_at - i);
		progress_mark();
		if (!found || !is_wanted(job, found->uuid))
			continue;
		message_set(&found->place, job->place);
		bytes += hv__found_record__get_packed_size(found);
		MESSAGE_APPEND(all, records, steal_ptr(found));
	}
	if (mounts)
		nfs_records_leave(job);
	packed = message_pack(&all->base);
	if (!fd_write_all(ANSWER_FD, packed.data, packed.len))
		fail_errno("pass on", "the records");
	free(packed.data);
}

static void survey(const struct record_verbs *verbs, Hv__RecordJob *job)
{
	_cleanup_(names_done) struct record_names names = {.depth = SURVEY_DEPTH};

	verbs->list(job, &names);
	for (size_t i = 0; i < names.n_at; i++) {
		_cleanup_message_ Hv__FoundRecord *found =
		    verbs->read(job, names.at + i, names.n_at - i);
		const Hv__VmRecord *r = found && !found->displaced ? found->record : NULL;
		_cleanup_free_ char *site = r ? path_parent(r->beside[0]) : NULL;

		progress_mark();
		if (r && strcmp(r->cluster_id, job->cluster_id) == 0 && r->index <= job->index &&
		    (r->role == RECORD_ROLE(VM) || found->n_missing == r->n_beside))
			printf("\n" RECORD_LINE "%s %s\n", found->uuid,
			       verbs == &pool_records ? r->beside[0] : site);
	}
}

static const struct record_verbs *verbs_for(const Hv__RecordJob *job, bool only_reads)
{
	if (only_reads && job->storage && storage_kind_find(job->storage->kind) == STORAGE_KIND_LVM)
		return &lun_records;
	return *job->place == '/' ? &folder_records : &pool_records;
}

int main(int argc, char **argv)
{
	static const struct {
		const char *verb;
		void (*run)(const struct record_verbs *verbs, Hv__RecordJob *job);
	} rows[] = {{"write", records_write}, {"survey", survey}, {"find", find}};

	for (size_t i = 0; argc == 2 && i < ARRAY_SIZE(rows); i++) {
		_cleanup_message_ Hv__RecordJob *job = NULL;
		_cleanup_free_ char *input = NULL;
		size_t len = 0;

		if (strcmp(argv[1], rows[i].verb) != 0)
			continue;
		input = fd_load(STDIN_FILENO, HV_HV_FRAME_MAX, &len);
		job = input ? hv__record_job__unpack(NULL, len, (uint8_t *)input) : NULL;
		if (!job || !storage_at_has(job->place, CAN_SMALL_FILES) ||
		    (*job->place != '/' && !storage_at_has(job->place, NEEDS_OPEN)))
			fail(HV_BAD_INPUT, "it is neither a folder nor a pool of Ceph");
		rows[i].run(verbs_for(job, rows[i].run == find), job);
		return HV_OK;
	}
	fail(HV_USAGE, RECORD_PROGRAM " is a helper of clusterd: see 'hvcluster help recover'");
}
