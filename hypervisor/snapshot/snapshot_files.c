/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The snapshot steps that work on files only: prepare, branch, switch, rebase, remove. */
#include "base/text.h"
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/definition/attribute_needs.h"
#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/definition/limits.h"
#include "hypervisor/snapshot/revert_needs.h"
#include "hypervisor/snapshot/snapshot_keeping.h"
#include "hypervisor/snapshot/snapshot_volumes.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/task/files.h"
#include "hypervisor/task/measure.h"
#include "hypervisor/task/reach.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"
#include "proto/revert_refusal.h"
#include "proto/text_digest.h"
#include "storage/qemu_img.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* Functions that return false or NULL have failed the job. */
static bool vm_files(struct step *s, const char *verb, const ProtobufCMessage *input,
		     void *ret_output)
{
	_cleanup_program_ struct program *p = vm_files_start(verb, input);

	if (!program_wait(p, 2 * QEMU_IMG_QUICK_MS))
		job_finish(s->job, HV_TIMEOUT,
			   "the storage does not answer: see 'hvcluster storage'");
	else if (program_error(p))
		job_finish(s->job, vm_files_failure(p), "%s", program_error(p));
	else if (ret_output && !(*(void **)ret_output = vm_files_output(p, input->descriptor)))
		job_finish(s->job, HV_PROTOCOL, "the output of vm-files is not understood");
	else
		return true;
	return false;
}

static bool run(struct step *s, struct program *p)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = program_run(p, QEMU_IMG_QUICK_MS, &why);

	if (rc != HV_OK)
		job_finish(s->job, rc, "%s", why);
	return rc == HV_OK;
}

/* ---- overlays */

static bool create_overlays(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_free_ char *live = s->domain ? live_xml(s->domain, 0) : NULL;
	bool subclusters =
	    s->task->subclusters && disks_allow_subclusters(s->domain ? live : s->xml);

	for (size_t i = 0; i < d->n_disks; i++) {
		Hv__SnapshotDisk disk = *d->disks[i];

		disk.subclusters = subclusters;
		if (!storage_at_has(disk.image, CAN_SNAPSHOT) &&
		    !vm_files(s, "overlay", &disk.base, NULL))
			return false;
	}
	return true;
}

enum job_step snapshot_rebase_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);

	/* QEMU has rewritten the header of the overlay that is in the running chain. */
	for (size_t i = 0; d->n_disks && i < d->n_files; i++) {
		file_call(FILE_UNCACHE, d->files[i], NULL);
		if (!qemu_img_is_overlay_of(d->files[i], d->disks[0]->image) &&
		    !run(s, qemu_img_rebase(d->files[i], d->disks[0]->image, d->disks[0]->format,
					    true)))
			return JOB_DONE;
	}
	return step_done(s);
}

/* ---- the definition file */

static bool write_definition(struct step *s, const char *path)
{
	Hv__SnapshotDefinition file = HV__SNAPSHOT_DEFINITION__INIT;

	file.path = (char *)path;
	file.xml = (char *)s->xml;
	return vm_files(s, "write-definition", &file.base, NULL);
}

char *revert_read_definition(struct step *s, const Hv__SnapshotTask *d)
{
	Hv__SnapshotDefinition file = HV__SNAPSHOT_DEFINITION__INIT;
	_cleanup_message_ Hv__SnapshotDefinition *found = NULL;
	_cleanup_free_ char *hash = NULL;

	file.path = d->definition_file;
	if (!vm_files(s, "read-definition", &file.base, &found))
		return NULL;
	hash = text_digest(found->xml);
	if (strcmp(hash, d->definition_hash) == 0)
		return hv_xstrdup(found->xml);
	job_finish(s->job, HV_CORRUPT,
		   "%s was changed after the snapshot: restore the file, or delete the snapshot",
		   d->definition_file);
	return NULL;
}

/* ---- create and revert */

enum job_step snapshot_prepare_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_free_ char *hash = text_digest(s->xml);
	_cleanup_free_ char *xml = snapshot_xml_on_overlays(s->xml, s->job->name, d);

	if (!write_definition(s, d->definition_file) ||
	    !step_firmware(s, "snapshot", s->xml, d->definition_file, NULL) ||
	    !create_overlays(s, d) || (xml && !step_firmware_follow(s, xml)))
		return JOB_DONE;
	for (size_t i = 0; !s->domain && i < d->n_disks; i++) /* else libvirt does it */
		if (*d->disks[i]->image == '/' && strcmp(d->disks[i]->format, "qcow2") == 0)
			bitmaps_hand_on(d->disks[i]->image, d->disks[i]->overlay);
	message_set(&d->definition_hash, hash);
	snapshot_done_with(s, steal_ptr(xml));
	return s->job->rc == HV_OK ? step_firmware_copied(s, s->xml, "", 0) : JOB_DONE;
}

void reverted_done(struct reverted *r)
{
	free(r->xml);
	free(r->lost);
	free(r->gone);
}

void revert_xml(const struct step *s, Hv__SnapshotTask *d, const char *then, struct reverted *ret)
{
	_cleanup_free_ char *found = snapshot_xml_after_moves(then, s->xml, d);
	_cleanup_free_ char *moved =
	    found ? snapshot_xml_on_overlays(found, s->job->name, d) : NULL;
	_cleanup_free_ char *xml =
	    moved ? snapshot_xml_with_present_disks(moved, s->xml, d, &ret->gone) : NULL;
	_cleanup_free_ char *whole = xml ? snapshot_xml_without_lost_media(xml, &ret->lost) : NULL;

	/* Also with memory, whose restore gets an ID from libvirt: the VM may boot instead. */
	ret->xml = whole ? snapshot_xml_next_generation(whole) : NULL;
	if (s->task->reach && s->task->reach->limits)
		limits_cap_text(&ret->xml, s->xml, s->task->reach->limits);
}

static bool attributes_hold(struct step *s, const Hv__SnapshotTask *d, const char *xml)
{
	_cleanup_free_ char *why =
	    d->attributes ? attribute_broken(d->attributes, s->xml, xml) : NULL;

	if (why)
		job_finish(s->job, HV_REFUSED,
			   "%s. Change that attribute with 'hvcluster vm set' first", why);
	return !why;
}

static bool is_in_reach(struct step *s, const Hv__SnapshotTask *d, const char *xml)
{
	_cleanup_free_ char *why =
	    s->task->reach ? reach_of_revert(s->task->reach, s->xml, xml, d) : NULL;

	if (why)
		job_finish(s->job, HV_REFUSED, "%s", why);
	return !why;
}

/* A stopped VM is reverted all the same: its definition can be mended before the next start. */
static bool could_start(struct step *s, Hv__SnapshotTask *d, const char *xml)
{
	_cleanup_free_ char *obstacle = NULL;
	struct domain_info info;

	if (!s->domain && !*d->memory_file)
		return true;
	/* Only the brain knows the other hosts' memory. */
	if (d->compares && domain_xml_parse(xml, strlen(xml), &info, NULL) == HV_OK)
		d->mem_mib = info.mem_mib;
	obstacle = change_start_obstacle(s, xml);
	if (obstacle)
		job_finish(s->job, HV_REFUSED, REVERT_REFUSAL, obstacle);
	return !obstacle;
}

/* A read-only or shared disk that the VM has given up since may be another VM's own by now. */
static bool disks_are_free(struct step *s, const char *xml)
{
	_cleanup_kept_ struct kept_list now = {0};
	_cleanup_kept_ struct kept_list then = {0};
	_cleanup_free_ char **joined = NULL;
	Hv__NeedQuestion question;

	if (!s->task->question)
		return true;
	question = *s->task->question;
	kept_read(s->xml, strlen(s->xml), &now);
	kept_read(xml, strlen(xml), &then);
	question.joined = joined = hv_xcalloc(then.count + 1, sizeof(*joined));
	for (const struct kept *k = then.at; k < then.at + then.count; k++)
		if (kept_is_device(k) && k->use != KEPT_OWN && *k->path == '/' &&
		    !kept_has_like(&now, k))
			joined[question.n_joined++] = k->path;
	return !question.n_joined || vm_files(s, "need", &question.base, NULL);
}

static bool keep_former(struct step *s, Hv__SnapshotTask *d)
{
	_cleanup_free_ char *hash = text_digest(s->xml);

	if (!*d->former_file)
		return true;
	message_set(&d->former_hash, hash);
	return write_definition(s, d->former_file);
}

/* Checks the snapshot's files while the VM still runs. */
enum job_step snapshot_branch_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_free_ char *xml = revert_read_definition(s, d), *saved = NULL;
	_cleanup_(reverted_done) struct reverted r = {0};

	if (!xml || !snapshot_volumes_probe(s, d) || !snapshot_volumes_check_detached(s, d))
		return JOB_DONE;
	if (*d->memory_file && !(saved = revert_read_memory(s, d)))
		return JOB_DONE;
	revert_xml(s, d, xml, &r);
	if (!r.xml)
		return snapshot_done_with(s, NULL);
	if (!is_in_reach(s, d, r.xml) || !disks_are_free(s, r.xml) ||
	    !step_firmware(s, "check", r.xml, d->definition_file, NULL) ||
	    !attributes_hold(s, d, r.xml) || !keep_former(s, d) || !create_overlays(s, d) ||
	    !could_start(s, d, r.xml))
		return JOB_DONE;
	if (d->judges) {
		hv__revert_needs__free_unpacked(d->needs, NULL);
		d->needs = revert_needs_find(s, d, r.xml, saved);
	}
	measure_revert(s, d, r.xml);
	return snapshot_done(s);
}

/* Takes `text`, which may be NULL. */
static void add_remark(char **remarks, char *text)
{
	_cleanup_free_ char *before = *remarks, *taken = text;

	*remarks = text ? hv_xasprintf("%s%s%s", before ? before : "", before ? "; " : "", text)
			: steal_ptr(before);
}

/* Only from level 5 on is it known which disks the snapshot replaces. */
static void remark_on_added_disks(char **remarks, const char *present, const Hv__SnapshotTask *d,
				  const char *reverted)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};

	kept_read(present, strlen(present), &before);
	kept_read(reverted, strlen(reverted), &after);
	for (size_t i = 0; i < d->n_replaced; i++)
		kept_add_disk(d->replaced[i]->image, &after);
	for (const struct kept *k = before.at; d->compares && k < before.at + before.count; k++)
		if (k->kind == KEPT_DISK &&
		    !(k->image ? kept_has_like(&after, k) : kept_find(&after, k->path) != NULL))
			add_remark(remarks, hv_xasprintf("disk %s is detached, and %s is kept",
							 k->target, k->name));
}

/* Through links, two paths may lead to one file. */
static bool may_be_same(const struct kept *a, const struct kept *b)
{
	uint64_t mode = 0;

	return strcmp(path_base(a->name), path_base(b->name)) == 0 ||
	       (file_call(FILE_LINK_MODE, b->path, &mode) && S_ISLNK(mode));
}

/* A change of the firmware has given the VM another NVRAM. Each snapshot has a copy of its own. */
static void delete_later_nvram(char **remarks, const char *present, const char *reverted)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};
	const struct kept *old, *nvram;

	kept_read(present, strlen(present), &before);
	kept_read(reverted, strlen(reverted), &after);
	old = firmware_nvram_beside(&before);
	nvram = kept_first(&after, KEPT_NVRAM);
	if (old && !(nvram && may_be_same(old, nvram)) &&
	    !file_call_delete(old->path, NULL, DELETE_OFFERED))
		add_remark(remarks, hv_xasprintf("%s is not deleted: %m", old->path));
}

enum job_step snapshot_switch_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_free_ char *xml = revert_read_definition(s, d), *said = NULL, *obstacle = NULL;
	_cleanup_(reverted_done) struct reverted r = {0};

	if (!xml)
		return JOB_DONE;
	if (s->domain)
		return job_finish(s->job, HV_REFUSED,
				  "the VM was started outside the cluster: revert again");
	if (*d->former_file && !step_firmware(s, "former", s->xml, d->former_file, NULL))
		return JOB_DONE;
	revert_xml(s, d, xml, &r);
	if (r.xml && (!step_firmware_follow(s, r.xml) ||
		      !step_firmware(s, "revert", r.xml, d->definition_file, &said)))
		return JOB_DONE;
	if (r.xml)
		remark_on_added_disks(&said, s->xml, d, r.xml);
	/* could_start() has asked for a VM that is to run. A stopped one has a former state for the trash. */
	if (r.xml && !(*d->former_file && d->was_started) && !*d->memory_file)
		obstacle = change_start_obstacle(s, r.xml);
	if (obstacle)
		add_remark(&said,
			   hv_xasprintf(HV_WARNING "the VM cannot start until this is mended: %s",
					obstacle));
	if (r.gone)
		add_remark(&said,
			   hv_xasprintf("disk %s is not part of the snapshot, and stays detached",
					r.gone));
	if (r.lost)
		add_remark(&said,
			   hv_xasprintf("the medium %s is gone, so its drive is empty", r.lost));
	snapshot_done_with(s, r.xml ? hv_xstrdup(r.xml) : NULL);
	if (r.xml && s->job->rc == HV_OK)
		delete_later_nvram(&said, s->xml, r.xml);
	if (s->job->rc != HV_OK || !said)
		return JOB_DONE;
	return job_finish_with(s->job, HV_OK, obstacle ? CODE_WARNS : 0, "%s", said);
}

enum job_step snapshot_remove_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);
	/* Beside merged and unfinished overlays, the list has the files of deleted snapshots. */
	enum deletion reason =
	    d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT ? DELETE_OFFERED : DELETE_FOR_GOOD;

	for (size_t i = 0; !s->state && i < d->n_files; i++) {
		const struct snapshot_keeping *kind = snapshot_keeping_at(d->files[i]);

		if (kind->remove && !kind->remove(s->job, d->files[i], reason))
			return JOB_DONE;
	}
	return snapshot_volumes_remove(s);
}
