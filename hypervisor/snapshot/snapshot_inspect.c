/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The snapshot steps that change no file: inspect, repoint, check, review. */
#include "base/text.h"
#include "hypervisor/host/apparmor.h"
#include "hypervisor/query/query.h"
#include "hypervisor/snapshot/snapshot_volumes.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/room_watch.h"
#include "hypervisor/task/files.h"
#include "hypervisor/xml/live_xml.h"

#include <errno.h>
#include <string.h>

#define SURVEY_MS 15000 /* below the query's time limit */

static void release(void *program)
{
	program_free(program);
}

static Hv__SnapshotSurvey *ask(struct step *s, const Hv__SnapshotSurvey *survey, enum job_step *ret)
{
	struct program *program = s->state;
	Hv__SnapshotSurvey *reply = snapshot_ask(s, &program, survey, ret);

	s->state = program;
	s->release = release;
	return reply;
}

/* ---- inspect */

/* Another tool may have changed a disk since the last report. */
static bool runs_as_defined(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_free_ char *xml = live_xml(s->domain, 0);
	_cleanup_message_ Hv__SnapshotTask *live = MESSAGE_NEW(snapshot_task);
	bool same;

	if (!xml) {
		step_libvirt_failed(s, "reading the VM's disks");
		return false;
	}
	live->takes_images = d->takes_images;
	free(snapshot_xml_disks(xml, live));
	same = live->n_disks == d->n_disks;
	for (size_t i = 0; same && i < d->n_disks; i++)
		same = snapshot_xml_locate(xml, d->disks[i]->image).top;
	if (!same)
		job_finish(s->job, HV_TRY_AGAIN,
			   "the VM's disks have just been changed outside the cluster: try again "
			   "in ten seconds");
	return same;
}

static bool memory_fits(struct step *s, const char *beside)
{
	virDomainInfo info;
	_cleanup_free_ char *folder = path_parent(beside), *lack = NULL;
	struct space space;

	if (virDomainGetInfo(s->domain, &info) != 0 || !room_measure(beside, &space))
		return true; /* the snapshot itself reports these errors */
	lack = room_lack(folder, space, (uint64_t)info.memory << 10, ROOM_ORDINARY);
	if (lack)
		job_finish(s->job, HV_IO,
			   "the memory needs more space: %s, or leave out --with-memory", lack);
	return !lack;
}

/* Each disk becomes a backing file, which AppArmor may hide (apparmor.h). */
static bool may_be_bases(struct step *s, const Hv__SnapshotTask *d)
{
	virSecurityModel security;

	if (virNodeGetSecurityModel(s->v, &security) != 0 ||
	    strcmp(security.model, "apparmor") != 0)
		return true;
	for (size_t i = 0; i < d->n_disks; i++) {
		_cleanup_free_ char *real =
		    d->disks[i]->left_out || storage_at_has(d->disks[i]->image, CAN_SNAPSHOT)
			? NULL
			: file_real_path(d->disks[i]->image);

		if (!real || !apparmor_hides_from_helper("", real))
			continue;
		job_finish(
		    s->job, HV_REFUSED,
		    "the VM would not start after a snapshot, because AppArmor hides disk %s "
		    "from virt-aa-helper. On each host add the line '%.*s** r,' to " APPARMOR_FOLDER
		    "local/" APPARMOR_HELPER ", and run 'systemctl reload apparmor'",
		    d->disks[i]->target, (int)(basename(real) - real), real);
		return false;
	}
	return true;
}

/* Lists the VM's disks in `d`. False: the job has failed. */
static bool read_disks(struct step *s, Hv__SnapshotTask *d)
{
	bool creates = d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE;
	_cleanup_free_ char *obstacle = NULL;
	const Hv__SnapshotDisk *file;

	while (d->n_disks) /* of an earlier call */
		hv__snapshot_disk__free_unpacked(d->disks[--d->n_disks], NULL);
	obstacle = snapshot_xml_disks(s->xml, d);
	if (creates && obstacle) {
		job_finish(s->job, HV_REFUSED, "%s", obstacle);
		return false;
	}
	if ((creates && (!may_be_bases(s, d) || !snapshot_volumes_probe(s, d))) ||
	    (s->domain && !runs_as_defined(s, d)))
		return false;
	file = snapshot_first_disk(d, false);
	return !creates || !d->memory || !s->domain || !file || memory_fits(s, file->image);
}

/* Up to level 4. An image counts as deleted only if its backing file is there. */
static void list_missing_tops(Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_tops; i++)
		if (!file_call(FILE_MODE, d->tops[i]->overlay, NULL) && errno == ENOENT &&
		    file_call(FILE_MODE, d->tops[i]->image, NULL))
			MESSAGE_APPEND(d, files, hv_xstrdup(d->tops[i]->overlay));
}

enum job_step snapshot_inspect_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	Hv__SnapshotSurvey *found;
	enum job_step instead;

	if (!s->state && !read_disks(s, d))
		return JOB_DONE;
	if (!d->survey)
		d->survey = MESSAGE_NEW(snapshot_survey);
	for (size_t i = 0; !s->state && i < d->n_disks; i++)
		if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE && !d->disks[i]->left_out)
			MESSAGE_APPEND(d->survey, covered, hv_xstrdup(d->disks[i]->image));
	found = ask(s, d->survey, &instead);
	if (!found)
		return instead;
	hv__snapshot_survey__free_unpacked(d->survey, NULL);
	d->survey = found;
	if (!d->compares) /* hosts of level 4 would store a field that they do not know otherwise */
		hv__snapshot_survey__free_unpacked(steal_ptr(d->survey), NULL);
	list_missing_tops(d);
	return snapshot_done(s);
}

/* ---- repoint, check, review */

enum job_step snapshot_repoint_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_free_ char *xml = hv_xstrdup(s->xml);

	for (size_t i = 0; xml && i < d->n_disks; i++) {
		_cleanup_free_ char *before = xml;

		xml = snapshot_xml_on_base(before, d->disks[i]);
	}
	if (xml && !step_firmware_follow(s, xml))
		return JOB_DONE;
	return snapshot_done_with(s, steal_ptr(xml));
}

/* The check for other users of the files has come before (step.h). */
enum job_step snapshot_check_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_message_ Hv__SnapshotSurvey *found = NULL;
	enum job_step instead;

	if (!d->survey || !d->survey->n_cleanup)
		return step_done(s);
	found = ask(s, d->survey, &instead);
	return found ? step_done(s) : instead;
}

enum job_step snapshot_review_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	Hv__SnapshotSurvey *found;
	enum job_step instead;

	if (!d->survey)
		return job_finish(s->job, HV_PROTOCOL, "the review names no files");
	found = ask(s, d->survey, &instead);
	if (!found)
		return instead;
	hv__snapshot_survey__free_unpacked(d->survey, NULL);
	d->survey = found;
	return snapshot_done(s);
}

/* ---- for `hvcluster check` */

enum hv_rc query_snapshot_files(struct query *q, const Hv__SnapshotSurvey *request,
				Hv__SnapshotSurvey *reply)
{
	Hv__SnapshotSurvey survey = HV__SNAPSHOT_SURVEY__INIT;
	_cleanup_free_ Hv__SnapshotSurvey *found = NULL; /* its members go to the reply */
	_cleanup_program_ struct program *p = NULL;

	survey.files = request->files;
	survey.n_files = request->n_files;
	survey.xml = q->head->xml;
	survey.uuid = q->head->uuid;
	p = vm_files_start("snapshots", &survey.base);
	if (!program_wait(p, SURVEY_MS))
		return query_fail(q, HV_TIMEOUT, "hvcluster storage",
				  "the storage does not answer");
	if (program_error(p))
		return query_fail(q, vm_files_failure(p), NULL, "%s", program_error(p));
	found = vm_files_output(p, &hv__snapshot_survey__descriptor);
	if (!found)
		return query_fail(q, HV_PROTOCOL, NULL, "the output of vm-files is not understood");
	*reply = *found;
	return HV_OK;
}
