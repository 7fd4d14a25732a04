/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the jobs of a running guest need of its volumes, before and after their call to libvirt. */
#include "storage/lvm/host/lun_host.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"

#include <poll.h>

#define AHEAD_MS 6000
#define AGAIN_MS 500

/* ---- merges, copies, resizes */

/* An estimate; the threshold covers what it lacks. */
static uint64_t data_bytes(const struct opening *o, xmlNodePtr layer)
{
	const char *file = lun_layer_file(layer);
	_cleanup_message_ Hv__LunReply *reply = NULL;
	uint64_t bytes = 0;

	if (guest_path_differs(file) && lun_layer_is_qcow2(layer))
		reply = lun_use(o, file, true, false);
	else if (*file)
		file_call(FILE_COPIED_BYTES, file, &bytes);
	return reply ? reply->used_bytes : bytes;
}

bool lun_prepare_writes(struct job *j, const struct coming_writes *w)
{
	const struct opening *o = OPENING(j, NULL);
	_cleanup_message_ Hv__LunReply *reply = NULL;
	Hv__LunCall call = HV__LUN_CALL__INIT;

	if (!guest_path_differs(w->path))
		return true;
	call.verb = LUN_CALL(ROOM);
	call.path = (char *)w->path;
	call.qcow2 = strcmp(w->format, "qcow2") == 0;
	call.purpose = w->disk_bytes ? LUN_PURPOSE(COMMAND) : LUN_PURPOSE(MERGE);
	call.disk_bytes = w->disk_bytes;
	if (w->from && !call.disk_bytes)
		file_call(FILE_DISK_BYTES, lun_layer_file(w->from), &call.disk_bytes);
	LAYERS_EACH (layer, w->from)
		if (call.qcow2 && (layer == w->from || w->with_bases))
			call.more_bytes += data_bytes(o, layer);
	reply = w->is_stopped ? lun_call_for(o, &call) : lun_use(o, w->path, call.qcow2, true);
	if (reply->rc == HV_OK && !w->is_stopped && (call.disk_bytes || call.more_bytes)) {
		message_freep(&reply);
		reply = lun_call_for(o, &call);
		/* A merge of overwritten data needs no room, and is how a full storage is freed. */
		if (reply->rc == HV_NO_CAPACITY && !w->disk_bytes && call.qcow2)
			return true;
	}
	if (reply->rc != HV_OK)
		job_finish(j, HV_IO, "%s cannot be written to: %s", w->path, reply->text);
	return reply->rc == HV_OK;
}

/*
 * AppArmor lets QEMU write only to the top's header. The other layers that a merge changes are on the LUN,
 * whose folder shows them with the file's path anyway.
 */
bool lun_name_bases(virDomainPtr d, const char *disk)
{
	_cleanup_doc_ xmlDocPtr live = change_read_live(d);
	xmlNodePtr top = device_find(live, disk);
	json_auto_t *nodes = NULL;

	LAYERS_EACH (layer, top) {
		const char *base = lun_layer_file(tree_child(layer, "backingStore")), *named;
		_cleanup_free_ char *root = lun_layer_node(top, "format"),
				    *node = lun_layer_node(layer, "format");

		/* QEMU would record the overlay's own format as that of a raw base. */
		if (!guest_path_differs(base) ||
		    !lun_layer_is_qcow2(tree_child(layer, "backingStore")))
			continue;
		nodes = nodes ? nodes : bitmap_nodes(d);
		named = json_string_value(
		    json_object_get(json_object_get(bitmap_node_of_layer(nodes, layer), "image"),
				    "backing-filename"));
		if ((!named || strcmp(named, base) != 0) &&
		    !qemu_tell(d, "change-backing-file",
			       json_pack("{ss ss ss}", "device", root, "image-node-name", node,
					 "backing-file", base)) &&
		    layer == top && !guest_path_differs(lun_layer_file(layer)))
			return false;
	}
	return live != NULL;
}

/* ---- giving back */

/* False: the server does not answer. */
static bool stop_writing(const char *uuid, const char *file)
{
	_cleanup_free_ char *storage = lun_storage_of(file);
	_cleanup_message_ Hv__LunReply *reply = NULL;
	Hv__LunCall call = HV__LUN_CALL__INIT;

	call.verb = LUN_CALL(STOP_WRITING);
	call.path = (char *)file;
	call.vm = (char *)uuid;
	reply = storage ? lun_call_within(storage, &call, LUN_BRIEF_MS) : NULL;
	return !reply || reply->rc != HV_TIMEOUT;
}

/* A merge may outlive its step, and writes a header only at its end. */
static void share_bases(const char *uuid, virDomainPtr d)
{
	_cleanup_doc_ xmlDocPtr live = change_read_live(d);

	TREE_NAMED (disk, tree_section(live, "devices"), "disk") {
		xmlNodePtr bases = tree_child(disk, "backingStore");
		virDomainBlockJobInfo job;

		if (!tree_child(bases, "source") ||
		    virDomainGetBlockJobInfo(d, device_key(disk), &job, 0) != 0)
			continue;
		LAYERS_EACH (base, bases)
			if (!stop_writing(uuid, lun_layer_file(base)))
				return;
	}
}

static void step_ended(const struct job *j, struct conn *c)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;

	/* A guest that the task has paused is not kept waiting: the step that resumes it follows. */
	if (j->task->read_only ||
	    (j->observed == HV__OBSERVED__OBSERVED_PAUSED && !j->task->want_paused))
		return;
	lun_unpin(j->uuid, LUN_BRIEF_MS);
	conn_lease(c, &lease);
	d = lease.v ? virDomainLookupByUUIDString(lease.v, j->uuid) : NULL;
	if (d)
		share_bases(j->uuid, d);
}

void lun_job_ended(const struct job *j, struct conn *c)
{
	/* While the VM's state is unknown, libvirt may still open its devices. */
	if (j->observed == HV__OBSERVED__OBSERVED_UNKNOWN || job_kind_has(j->kind, JOB_OF_BACKUP) ||
	    !lun_is_watched(j->uuid))
		return;
	if (j->kind == HV_JOB_STEP)
		step_ended(j, c);
	else if (j->kind == HV_JOB_MIGRATE) /* the guest is paused until the job's answer */
		lun_unpin(j->uuid, 1);
	else if (!job_kind_has(j->kind, JOB_LOOKS) || j->observed == HV__OBSERVED__OBSERVED_ABSENT)
		lun_unpin(j->uuid, LUN_BRIEF_MS);
}

/* The target of the last try may still hold the volumes. */
static void grow_ahead(const char *uuid, virDomainPtr d)
{
	const unsigned ahead = lun_departure_begins(uuid);

	for (uint64_t end_ms = mono_ms() + AHEAD_MS; mono_ms() < end_ms; poll(NULL, 0, AGAIN_MS)) {
		struct growth g = {.ahead = ahead, .limit_ms = AHEAD_MS};

		lun_grow(d, &g);
		if (g.rc != HV_BUSY)
			break;
	}
	free(lun_departure_obstacle(uuid)); /* of that try */
}

/* Nothing grows while two hosts hold it. A guest that writes little also gets by without this growth. */
bool lun_prepare_departure(const struct job *j, virDomainPtr d)
{
	_cleanup_free_ char *xml = live_xml(d, 0);

	if (!xml || !strstr(xml, "<source file='" LUN_PLACES))
		return false;
	share_bases(j->uuid, d);
	grow_ahead(j->uuid, d);
	return true;
}
