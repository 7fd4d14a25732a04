/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/carry.h"

#include "hypervisor/definition/places.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/task/files.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"

#include <poll.h>
#include <qb/qblog.h>
#include <string.h>

#define FILES_MS 20000
#define REMAINS_MS 5000 /* for the QEMU of a failed attempt to end */
#define LOOK_MS 100

static struct program *start(const char *verb, Hv__Carry carry)
{
	carry.streams = false;
	carry.state_dir = (char *)vm_files_state_dir();
	return vm_files_start(verb, &carry.base);
}

static char *error_of(struct program *p)
{
	if (!program_wait(p, FILES_MS))
		return hv_xstrdup("the local storage does not answer");
	return program_error(p) ? hv_xstrdup(program_error(p)) : NULL;
}

/* NULL: no other VM needs the files. */
static char *why_needed(const Hv__NeedQuestion *question)
{
	_cleanup_program_ struct program *p =
	    question ? vm_files_start("need", &question->base) : NULL;

	if (p && !program_wait(p, FILES_MS))
		return hv_xstrdup("a storage does not answer, so it is not known whether another "
				  "VM needs the files of the snapshots: see 'hvcluster storage'");
	return p ? error_of(p) : NULL;
}

/* ---- the source */

static bool is_local(const struct carry_request *r, const struct kept *k)
{
	_cleanup_free_ char *place = kept_place(k);

	for (size_t i = 0; place && i < r->n_places; i++)
		if (strcmp(place, r->places[i]) == 0)
			return true;
	return false;
}

static Hv__CarriedFile *add_file(Hv__Carry *carry, const char *path)
{
	for (size_t i = 0; i < carry->n_files; i++)
		if (strcmp(carry->files[i]->path, path) == 0)
			return carry->files[i];
	MESSAGE_APPEND(carry, files, MESSAGE_NEW(carried_file));
	message_set(&carry->files[carry->n_files - 1]->path, path);
	return carry->files[carry->n_files - 1];
}

/* `disk`: its element in the running guest, or NULL. Returns what keeps it from moving, or NULL. */
static const char *add_disk(const struct carry_request *r, const struct kept *k, xmlNodePtr disk,
			    Hv__Carry *carry)
{
	xmlNodePtr source = tree_child(disk, "source");
	virDomainBlockInfo info = {0};
	Hv__CarriedFile *file;

	if (!disk)
		return "is attached only at the next start: stop and start the VM first";
	if (k->use == KEPT_SHARED)
		return "is shared with other VMs";
	if (!r->scope && tree_child(tree_child(disk, "backingStore"), "source"))
		return "has a backing file: finish the upgrade first";
	if (tree_child(disk, "encryption") || tree_child(source, "encryption") ||
	    tree_child(source, "slices"))
		return "is encrypted, or a slice of its file";
	if (r->domain && virDomainGetBlockInfo(r->domain, device_key(disk), &info, 0) != 0)
		return "has a size that libvirt does not tell";
	file = add_file(carry, k->path);
	message_set(&file->disk, device_key(disk));
	message_set(&file->format, tree_get(disk, "driver", "type"));
	file->size = info.capacity;
	return NULL;
}

/* vm-files finds the bases of local disks by itself, but a shared disk may have a local base, too. */
static void add_bases(const struct carry_request *r, const struct kept_list *kept, Hv__Carry *carry)
{
	for (const struct kept *k = kept->at; k < kept->at + kept->count; k++) {
		Hv__CarriedFile *file =
		    k->kind == KEPT_BASE && is_local(r, k) ? add_file(carry, k->path) : NULL;

		if (!file || *file->disk)
			continue;
		file->layer = true;
		file->sharing = HV__CARRIED_FILE__SHARING__BASE;
		message_set(&file->format, k->raw ? "raw" : "qcow2");
	}
}

/* Read-only files stay, since other VMs may need them: the target must have its own. */
static char *list_files(const struct carry_request *r, const char *running, Hv__Carry *carry)
{
	_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, carry->uuid);
	_cleanup_doc_ xmlDocPtr live = tree_read(running);
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(r->definition, strlen(r->definition), &kept);
	kept_read_doc(live, &kept);
	kept_add_memory(firmware, &kept); /* a TPM that was taken out has left its state */
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++) {
		const char *why = NULL;

		if (!is_local(r, k))
			continue;
		if (kept_is_device(k) && k->use != KEPT_READ_ONLY)
			why = add_disk(r, k, device_find_source(live, k->path), carry);
		else if (kept_dies_with_vm(k))
			add_file(carry, k->path);
		if (why)
			return hv_xasprintf("the local disk %s cannot move, because it %s", k->path,
					    why);
	}
	if (r->scope) {
		add_bases(r, &kept, carry);
		carry->scope = message_copy(&r->scope->base);
	}
	return NULL;
}

char *carry_offer(const struct carry_request *r, Hv__CanRunQuery *needs)
{
	_cleanup_message_ Hv__Carry *list = MESSAGE_NEW(carry);
	_cleanup_program_ struct program *p = NULL;
	_cleanup_free_ char *live = NULL;
	char uuid[VIR_UUID_STRING_BUFLEN], *why;

	if (!r->n_places)
		return NULL;
	live = r->domain ? live_xml(r->domain, 0) : NULL;
	if (!r->stopped_uuid && (!live || virDomainGetUUIDString(r->domain, uuid) != 0))
		return hv_xstrdup("libvirt does not tell the VM's disks");
	message_set(&list->uuid, r->stopped_uuid ? r->stopped_uuid : uuid);
	list->stopped = r->stopped_uuid != NULL;
	list->migration = r->migration;
	why = list_files(r, live ? live : r->definition, list);
	if (!why)
		why = why_needed(r->need);
	if (why)
		return why;
	p = start("carry-offer", *list);
	why = error_of(p);
	if (why)
		return why;
	needs->carry = vm_files_output(p, &hv__carry__descriptor);
	return needs->carry ? NULL : hv_xstrdup("the output of vm-files is not understood");
}

/* ---- the target */

char *carry_receive(const Hv__Carry *offer)
{
	_cleanup_program_ struct program *p = NULL;

	for (unsigned ms = 0; offer->migration && qemu_proc_find(offer->uuid); ms += LOOK_MS) {
		if (ms >= REMAINS_MS)
			return hv_xstrdup("a QEMU of the VM is still there");
		poll(NULL, 0, LOOK_MS);
	}
	p = start("carry-receive", *offer);
	return error_of(p);
}

void carry_sweep_bases(const Hv__BaseSweep *request)
{
	static struct program *former;
	static bool failed;
	Hv__BaseSweep sweep = *request;

	if (former && program_wait(former, 0)) {
		if (program_error(former) && !failed)
			qb_log(LOG_NOTICE, "copies of backing files are kept for now: %s",
			       program_error(former));
		failed = program_error(former) != NULL;
	}
	program_free(former);
	sweep.state_dir = (char *)vm_files_state_dir();
	former = vm_files_start("sweep-bases", &sweep.base);
}

/* ---- the job DROP_COPY */

static enum job_step drop_if_absent(struct job *j, virConnectPtr v _unused_, struct sight *s)
{
	Hv__Carry carry = HV__CARRY__INIT;
	_cleanup_free_ char *why = NULL;

	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (s->observed != HV__OBSERVED__OBSERVED_ABSENT)
		return lifecycle_again(j, LOOK_MS, "a QEMU of the VM is still there");
	why = why_needed(j->task ? j->task->question : NULL); /* a VM may have got one meanwhile */
	if (why)
		return job_finish(j, HV_REFUSED, "%s", why);
	carry.uuid = j->uuid;
	carry.migration = j->migration;
	j->state = start("carry-drop", carry);
	return job_wait(j, 1);
}

enum job_step carry_drop_step(struct job *j, struct conn *c)
{
	if (!j->state)
		return lifecycle_after_look(j, c, drop_if_absent);
	return program_poll(j->state, j, "") ? JOB_DONE : JOB_WAIT;
}

void carry_drop_release(struct job *j)
{
	program_free(steal_ptr(j->state));
}
