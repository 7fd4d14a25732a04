/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/records/record_file.h"

#include "base/summed.h"
#include "base/text.h"
#include "proto/storage_kind.h"

#include <limits.h>

#define ID_LEN 16
#define LIST_MAX 1024

static const struct summed_kind kind = {"hvcluster-record ", 1, true};

bool record_name_read(const char *name, char ret_uuid[HV_UUID_LEN + 1])
{
	const char *rest = text_after(name, VM_FOLDER_MARK);

	if (!rest || strlen(rest) < HV_UUID_LEN ||
	    (rest[HV_UUID_LEN] && strcmp(rest + HV_UUID_LEN, RECORD_GUEST_SUFFIX) != 0))
		return false;
	memcpy(ret_uuid, rest, HV_UUID_LEN);
	ret_uuid[HV_UUID_LEN] = '\0';
	return hv_uuid_valid(ret_uuid);
}

ProtobufCBinaryData record_file_pack(const Hv__VmRecord *r)
{
	ProtobufCBinaryData file;

	file.data = summed_pack(&kind, &r->base, &file.len);
	return file;
}

/* ---- the form of a record. Its texts are shown on terminals, and become parts of commands. */

static bool is_line(const char *text)
{
	for (const char *at = text; *at; at++)
		if ((unsigned char)*at < ' ' || *at == '\x7f' || at - text >= PATH_MAX)
			return false;
	return true;
}

static bool is_name_or_empty(const char *text)
{
	return !*text || hv_name_valid(text);
}

static bool is_volume(const char *text)
{
	return is_line(text) && (*text == '/' || storage_at_has(text, NEEDS_OPEN));
}

static bool all_are(bool (*test)(const char *text), char *const *texts, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!test(texts[i]))
			return false;
	return count <= LIST_MAX;
}

static bool is_vm(const Hv__VmAdd *vm)
{
	for (size_t i = 0; vm && i < vm->n_attributes; i++)
		if (!hv_name_valid(vm->attributes[i]->key))
			return false;
	return vm && hv_uuid_valid(vm->uuid) && hv_name_valid(vm->name) && *vm->xml &&
	       strlen(vm->xml) <= HV_XML_MAX && strlen(vm->changes) <= HV_CONTENT_MAX &&
	       is_name_or_empty(vm->project) && is_name_or_empty(vm->disk_host) &&
	       vm->n_attributes <= LIST_MAX;
}

static bool are_ties(const Hv__VmTies *t)
{
	return t && all_are(is_line, t->jobs, t->n_jobs) &&
	       all_are(is_line, t->covering_jobs, t->n_covering_jobs) &&
	       all_are(is_line, t->excluding_jobs, t->n_excluding_jobs) &&
	       all_are(is_line, t->rules, t->n_rules) && all_are(is_line, t->groups, t->n_groups) &&
	       is_name_or_empty(t->replica_site) && is_name_or_empty(t->replica_host);
}

static bool is_storage(const Hv__StorageAdd *s)
{
	return hv_name_valid(s->name) && hv_name_valid(s->kind) && is_line(s->place) &&
	       is_line(s->source) && !*s->key && is_line(s->zone) &&
	       all_are(hv_name_valid, s->hosts, s->n_hosts) &&
	       all_are(is_line, s->former_sources, s->n_former_sources);
}

static bool is_cluster(const char *id, const char *name)
{
	return strlen(id) == ID_LEN && strspn(id, "0123456789abcdef") == ID_LEN && is_line(name);
}

static bool is_taken(const Hv__TakenRecord *t)
{
	return is_cluster(t->cluster_id, t->cluster) && is_name_or_empty(t->project) &&
	       are_ties(t->ties);
}

static bool is_well_formed(const Hv__VmRecord *r)
{
	for (size_t i = 0; i < r->n_storages; i++)
		if (i == HV_MAX_VM_STORAGE || !is_storage(r->storages[i]))
			return false;
	return r->role >= RECORD_ROLE(VM) && is_cluster(r->cluster_id, r->cluster) &&
	       (!r->taken || is_taken(r->taken)) && is_vm(r->vm) && are_ties(r->ties) &&
	       is_name_or_empty(r->task) && (!r->fill || r->fill->source) &&
	       all_are(is_line, r->left_out, r->n_left_out) && r->n_beside &&
	       all_are(is_volume, r->beside, r->n_beside) &&
	       all_are(is_volume, r->shares, r->n_shares);
}

void record_set_fault(Hv__FoundRecord *found, Hv__FoundRecord__Fault fault, const char *text)
{
	message_freep(&found->record);
	found->record = NULL;
	found->fault = fault;
	message_set(&found->text, text);
}

void record_file_read(ProtobufCBinaryData file, Hv__FoundRecord *found)
{
	struct summed_head head;
	enum summed_result result = summed_read_head(&kind, file.data, file.len, &head);
	bool is_cut = result == SUMMED_CUT ||
		      (result == SUMMED_OK && (size_t)head.body_len > file.len - head.len) ||
		      (file.len < strlen(kind.magic) &&
		       (!file.len || memcmp(file.data, kind.magic, file.len) == 0));
	const Hv__VmRecord *r = found->record =
	    summed_unpack(&kind, &hv__vm_record__descriptor, file);

	if (is_cut)
		record_set_fault(found, RECORD_FAULT(CUT), "it is cut short");
	else if (result == SUMMED_LATER || (r && r->role > RECORD_ROLE(REMOVED)))
		record_set_fault(found, RECORD_FAULT(LATER), "a later release has written it");
	else if (!r)
		record_set_fault(found, RECORD_FAULT(DAMAGED), "it is damaged");
	else if (!is_well_formed(r))
		record_set_fault(found, RECORD_FAULT(DAMAGED), "it is malformed");
	else if (*found->uuid && strcmp(found->uuid, r->vm->uuid) != 0)
		record_set_fault(found, RECORD_FAULT(DAMAGED),
				 "it is of another VM than its name says");
	else
		message_set(&found->uuid, r->vm->uuid);
}

void record_file_read_in(const char *folder, ProtobufCBinaryData file, Hv__FoundRecord *found)
{
	if (!file.len && storage_is_vm_folder(folder))
		record_set_fault(found, RECORD_FAULT(EMPTY), "the VM's folder has no record");
	else
		record_file_read(file, found);
}

static ProtobufCBinaryData pack_undated(Hv__VmRecord r)
{
	r.index = r.wall_ms = r.level = 0;
	return message_pack(&r.base);
}

bool records_say_the_same(const Hv__VmRecord *a, const Hv__VmRecord *b)
{
	ProtobufCBinaryData x = pack_undated(*a), y = pack_undated(*b);
	bool same = x.len == y.len && memcmp(x.data, y.data, x.len) == 0;

	free(x.data);
	free(y.data);
	return same;
}
