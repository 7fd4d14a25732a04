/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restores and deletes memory files. */
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/limits.h"
#include "hypervisor/definition/originals.h"
#include "hypervisor/firewall/admit.h"
#include "hypervisor/migration/owner_label.h"
#include "hypervisor/move/moved_since.h"
#include "hypervisor/running/disk_tuning.h"
#include "hypervisor/running/memory_meter.h"
#include "hypervisor/running/save.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/staging.h"
#include "hypervisor/task/step.h"
#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/xpath.h"
#include "proto/compat.pb-c.h"
#include "storage/guest_path.h"

#include <errno.h>
#include <string.h>

#define DISKS "/domain/devices/disk"

static bool save_delete(const void *xml, size_t len, const char *file, enum deletion reason)
{
	_cleanup_free_ char *path = save_path(xml, len, file);

	return file_call_delete(path, NULL, reason) || errno == ENOENT;
}

static void *delete_scratch(void *path)
{
	file_call_delete(path, NULL, DELETE_SCRATCH);
	free(path);
	return NULL;
}

/* No later save has the same name, so the deletion may come late. */
void save_delete_leftover(struct job *j)
{
	_cleanup_free_ char *image = staging_volume(j, j->leftover);

	if (image)
		host_calls_at(image)->detach(staging_delete(j, image));
	else
		guest_folder_write(save_path(j->xml, j->xml_len, j->leftover), delete_scratch);
}

enum job_step save_after_start(const struct job *j, enum job_step step)
{
	_cleanup_free_ char *image = step == JOB_DONE ? staging_volume(j, j->memory_file) : NULL;

	if (image)
		staging_end(image);
	return step;
}

enum job_step discard_step(struct step *s)
{
	const Hv__DiscardTask *data = step_data(s, &hv__discard_task__descriptor);
	_cleanup_free_ char *image = staging_volume(s->job, data->file), *why = NULL;
	_cleanup_program_ struct program *p = image ? staging_delete(s->job, image) : NULL;

	if (image ? volume_call_wait(s->job, image, p, 0)
		  : save_delete(s->xml, strlen(s->xml), data->file, DELETE_FOR_GOOD))
		return step_done(s);
	why = hv_xstrdup(image ? s->job->text : strerror(errno));
	return job_finish(s->job, HV_IO, "the memory is given up, but %s was not deleted: %s",
			  image ? image : data->file, why);
}

static void copy_type(xmlNodePtr to, xmlNodePtr from)
{
	if (to && *tree_get(from, NULL, "type"))
		tree_set(to, NULL, "type", tree_get(from, NULL, "type"));
}

/* The hardware must be the file's, but after a revert to a snapshot the disks are other files. */
static void use_disks(xmlDocPtr saved, xmlDocPtr defined)
{
	_cleanup_values_ struct xpath_values targets = xpath_all(saved, DISKS "/target/@dev");

	for (size_t i = 0; i < targets.count; i++) {
		_cleanup_free_ char *path = hv_xasprintf(DISKS "[target/@dev='%s']", targets.at[i]);
		xmlNodePtr to = xpath_node(saved, path), from = xpath_node(defined, path);

		if (!to || !from)
			continue;
		copy_type(to, from);
		copy_type(tree_child(to, "driver"), tree_child(from, "driver"));
		tree_copy_child(to, from, "source");
		tree_copy_child(to, from, "auth");
		tree_copy_child(to, from, "backingStore");
	}
}

/* The chain of an original has a label that must stay (original_call.h). */
static void use_originals(xmlDocPtr saved, xmlDocPtr defined)
{
	TREE_NAMED (disk, tree_section(defined, "devices"), "disk") {
		xmlNodePtr same = device_find(saved, device_key(disk));

		if (same && original_of(disk).file)
			tree_copy_child(same, disk, "backingStore");
	}
}

/*
 * Old memory on a newer disk destroys the guest's file systems. Only dates of one file system are
 * compared, since two servers' clocks may differ, and none of a LUN, which notes writes late.
 * NULL: no disk is known to be newer.
 */
static char *newer_disk(const char *memory, xmlDocPtr defined)
{
	_cleanup_kept_ struct kept_list kept = {0};
	uint64_t saved_ns, device, value;

	if (guest_date_lag_s(memory) || !file_call(FILE_DATE, memory, &saved_ns) || !saved_ns ||
	    !file_call(FILE_DEVICE, memory, &device))
		return NULL;
	kept_read_doc(defined, &kept);
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++)
		if (k->kind == KEPT_DISK && k->use == KEPT_OWN && *k->path == '/' &&
		    file_call(FILE_DATE, k->path, &value) && value > saved_ns &&
		    file_call(FILE_DEVICE, k->path, &value) && value == device)
			return hv_xasprintf(
			    "%s was changed after the memory was saved, and the guest would damage "
			    "it: boot it instead, with 'hvcluster vm stop' and 'vm discard'. "
			    "If the disk was only copied: touch %s",
			    k->path, memory);
	/* QEMU writes to the disks also in a restore that is given up, so the next one compares nothing. */
	file_call(FILE_UNDATE, memory, NULL);
	return NULL;
}

virDomainPtr save_restore(struct job *j, virConnectPtr v, const char *xml, char **ret_why)
{
	_cleanup_free_ char *image = staging_volume(j, j->memory_file);
	_cleanup_free_ char *path =
	    image ? staging_fetch(j, image) : save_path(j->xml, j->xml_len, j->memory_file);
	_cleanup_free_ char *stored =
	    path ? live_xml_saved(v, path, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE) : NULL;
	_cleanup_doc_ xmlDocPtr saved = tree_read(stored), defined = tree_read(xml);
	_cleanup_free_ char *uuid = xpath_first(saved, "/domain/uuid"), *joined = NULL;
	bool foreign = uuid && strcmp(uuid, j->uuid) != 0;
	struct memory_meter meter;
	virDomainPtr d = NULL;

	if (strchr(j->memory_file, '/')) { /* a snapshot's */
		use_disks(saved, defined);
		limits_copy(saved, defined);
		moved_since_take_nvram(saved, defined);
	} else if (stored && !foreign && !image) {
		*ret_why = newer_disk(path, defined);
		if (*ret_why)
			return NULL;
	}
	owner_label_drop_all(saved, defined);
	use_originals(saved, defined);
	disk_tuning_apply_all(saved);
	if (!foreign && (!admit_nics(j, v, xmlDocGetRootElement(saved)) ||
			 !host_open_disks(OPENING(j, v), xmlDocGetRootElement(saved)))) {
		*ret_why = hv_xstrdup(j->text);
		return NULL;
	}
	joined = xpath_xml(saved, "/domain");
	memory_meter_begin(&meter, j);
	if (joined && !foreign &&
	    virDomainRestoreFlags(v, path, joined, VIR_DOMAIN_SAVE_PAUSED) == 0)
		d = virDomainLookupByUUIDString(v, j->uuid);
	memory_meter_end(&meter);
	if (!d)
		*ret_why =
		    hv_xasprintf("%s cannot be restored: %.250s; put back what is missing, or give "
				 "the saved memory up with 'hvcluster vm stop' and 'vm discard'",
				 image ? image : path,
				 !path	   ? j->text
				 : foreign ? "the file is of another VM"
					   : conn_error());
	return d;
}
