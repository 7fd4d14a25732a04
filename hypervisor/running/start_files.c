/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/start_files.h"

#include "hypervisor/backup/fill.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/media.h"
#include "hypervisor/running/disk_tuning.h"
#include "hypervisor/running/firmware_watch.h"
#include "hypervisor/running/original_call.h"
#include "hypervisor/snapshot/merge_flush.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "proto/message.h"

#include <errno.h>
#include <string.h>

void start_note_warn(struct start_note *note, char *text)
{
	_cleanup_free_ char *before = note->text, *more = text;
	const char *rest = before ? before : "";

	if (note->codes & CODE_WARNS)
		note->text = hv_xasprintf("%s; %s", rest, more);
	else
		note->text = hv_xasprintf(HV_WARNING "%s%s%s", more, *rest ? "; " : "", rest);
	note->codes |= CODE_WARNS;
}

static bool firmware_ready(struct job *j, struct start_note *note)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(j->xml, j->xml_len);
	_cleanup_program_ struct program *p = NULL;
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;
	const char *remark;

	if (!files || !*files->copy)
		return true;
	atomic_store(&j->doing, "putting its UEFI settings and TPM state in place");
	job.files = files;
	job.last_host = j->last_host;
	job.last_uncopied = j->last_uncopied;
	p = firmware_program("start", job);
	if (!program_wait(p, FIRMWARE_COPY_MS)) {
		job_finish_with(j, HV_IO, CODE_SILENT, "the storage of %s does not answer",
				files->copy);
		return false;
	}
	if (strncmp(program_output(p), FIRMWARE_IN_PLACE, strlen(FIRMWARE_IN_PLACE)) != 0) {
		job_finish(j, HV_IO, "%s", program_error(p));
		return false;
	}
	remark = program_output(p) + strlen(FIRMWARE_IN_PLACE);
	if (*remark)
		start_note_warn(note, hv_xstrdup(remark));
	if (program_error(p))
		start_note_warn(note,
				hv_xasprintf("a start on another host will miss this run's %s: %s",
					     firmware_words(files), program_error(p)));
	return j->rc == HV_OK;
}

static void eject_missing(xmlDocPtr doc, struct start_note *note)
{
	TREE_NAMED (n, tree_section(doc, "devices"), "disk") {
		_cleanup_free_ char *fault =
		    medium_is_spare(n) ? host_disk_verbs(n)->medium_fault(n) : NULL;

		if (!fault)
			continue;
		start_note_warn(
		    note, hv_xasprintf("drive %s is empty, because %s", device_key(n), fault));
		medium_eject(n);
	}
}

static void fit_disks(char **xml, struct start_note *note)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(*xml), before = xmlCopyDoc(doc, 1);

	eject_missing(doc, note);
	disk_tuning_apply_all(doc);
	if (tree_equal(xmlDocGetRootElement(doc), xmlDocGetRootElement(before)))
		return;
	free(*xml);
	*xml = tree_text(xmlDocGetRootElement(doc));
}

/* The words of QEMU (block/file-posix.c) and of virtlockd. */
bool start_files_are_locked(const char *text)
{
	return (strstr(text, "Failed to get ") && strstr(text, "\" lock")) ||
	       strstr(text, "Failed to lock byte") ||
	       (strstr(text, "Lockspace resource") && strstr(text, "is locked"));
}

static bool chains_ready(struct job *j)
{
	_cleanup_free_ char *why = merge_prepare_start(j);

	if (why)
		job_finish(j, start_files_are_locked(why) ? HV_BUSY : HV_IO, "%s", why);
	return !why;
}

static bool originals_ready(struct job *j, char **xml)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = originals_prepare(xml, &why);

	if (rc != HV_OK)
		job_finish_with(j, rc == HV_NOT_FOUND ? rc : HV_IO,
				rc == HV_TIMEOUT ? CODE_SILENT : 0, "%s", why);
	return rc == HV_OK;
}

/* A guest that is restored from its memory has the media of that time. */
bool start_files_ready(struct job *j, char **xml, struct start_note *note)
{
	char *warning;

	if (!chains_ready(j) || !fill_prepare_start(j, xml) || !firmware_ready(j, note))
		return false;
	warning = host_start_warning(j);
	if (warning)
		start_note_warn(note, warning);
	atomic_store(&j->doing, "looking for its media");
	if (!*j->memory_file)
		fit_disks(xml, note);
	return originals_ready(j, xml);
}

static bool lacks_disk(const struct job *j)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(j->xml, j->xml_len, &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];

		if (k->kind == KEPT_DISK && k->use == KEPT_OWN && *k->path == '/' &&
		    !file_call(FILE_MODE, k->path, NULL))
			return errno == ENOENT;
	}
	return false;
}

/* A storage that hangs is not asked again: that would delay the start on the next host. */
enum job_step start_files_explain(struct job *j, enum job_step step)
{
	if (step == JOB_DONE && (j->rc == HV_HYPERVISOR || j->rc == HV_IO) &&
	    j->observed == HV__OBSERVED__OBSERVED_ABSENT && !(j->codes & CODE_SILENT) &&
	    lacks_disk(j))
		j->rc = HV_NOT_FOUND;
	return step;
}
