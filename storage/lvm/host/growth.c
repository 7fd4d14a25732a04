/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One look at the thin volumes of a running guest. The server decides when they grow, and by how much.
 *
 * QEMU is asked directly, because libvirt sets no threshold during a migration. libvirt still sends the event.
 * QEMU needs no word of a new size: qcow2 writes beyond the end that it knows.
 */
#include "storage/lvm/host/lun_host.h"

#include "hypervisor/backup/bitmap.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/definition/kept.h"
#include "proto/message.h"
#include "storage/guest_path.h"

#include <stdio.h>
#include <sys/param.h>

struct look {
	virDomainPtr domain;
	char uuid[VIR_UUID_STRING_BUFLEN];
	json_t *stats;
	struct growth *g;
};

struct wish {
	Hv__LunCall__Purpose purpose;
	uint64_t used_bytes, more_bytes;
};

static Hv__LunReply *ask_room(const char *uuid, const char *file, struct wish w, unsigned limit_ms)
{
	_cleanup_free_ char *storage = lun_storage_of(file);
	Hv__LunCall call = HV__LUN_CALL__INIT;

	call.verb = LUN_CALL(ROOM);
	call.path = (char *)file;
	call.vm = (char *)uuid;
	call.qcow2 = true;
	call.purpose = w.purpose;
	call.used_bytes = w.used_bytes;
	call.more_bytes = w.more_bytes;
	return lun_call_within(storage ? storage : "", &call, limit_ms);
}

void lun_grow_file(const char *uuid, const char *file, uint64_t used_bytes)
{
	hv__lun_reply__free_unpacked(
	    ask_room(uuid, file, (struct wish){.used_bytes = used_bytes}, LUN_PATIENCE_MS), NULL);
}

/* A write that has failed counts, too. 0 after a migration. */
static uint64_t written_end(struct look *l, const char *node)
{
	if (!l->stats)
		l->stats =
		    qemu_ask(l->domain, "query-blockstats", json_pack("{sb}", "query-nodes", true));
	for (size_t i = 0; i < json_array_size(l->stats); i++) {
		const char *name;
		json_int_t end;

		if (json_unpack(json_array_get(l->stats, i), "{ss s{sI}}", "node-name", &name,
				"stats", "wr_highest_offset", &end) == 0 &&
		    strcmp(name, node) == 0)
			return (uint64_t)end;
	}
	return 0;
}

static void note_failure(struct growth *g, const char *file, const Hv__LunReply *reply,
			 uint64_t used)
{
	g->unarmed = true;
	g->starved |= reply->rc == HV_BUSY && used >= (reply->bytes + reply->threshold_bytes) / 2;
	g->rc = (enum hv_rc)reply->rc;
	snprintf(g->why, sizeof(g->why), "%s: %s", file, reply->text);
}

static void grow_layer(struct look *l, xmlNodePtr layer, Hv__LunCall__Purpose purpose)
{
	_cleanup_free_ char *node = lun_layer_node(layer, "storage");
	_cleanup_message_ Hv__LunReply *reply = NULL;
	const char *file = lun_layer_file(layer);
	struct growth *g = l->g;
	uint64_t used, usual;

	if (!guest_path_differs(file) || !lun_layer_is_qcow2(layer) || g->rc == HV_TIMEOUT)
		return;
	used = written_end(l, node);
	reply = ask_room(l->uuid, file, (struct wish){purpose, used, 0}, g->limit_ms);
	usual = reply->rc == HV_OK && reply->threshold_bytes ? reply->bytes - reply->threshold_bytes
							     : 0;
	if (usual && g->ahead) {
		const struct wish spare = {LUN_PURPOSE(SPARE), used, usual * g->ahead};

		message_freep(&reply);
		reply = ask_room(l->uuid, file, spare, g->limit_ms);
	}
	used = MAX(used, reply->used_bytes);
	g->volumes++;
	g->full |= used >= reply->bytes;
	if (reply->rc != HV_OK)
		note_failure(g, file, reply, used);
	else if (reply->threshold_bytes)
		g->unarmed |= used > reply->threshold_bytes ||
			      !qemu_tell(l->domain, "block-set-write-threshold",
					 json_pack("{ss sI}", "node-name", node, "write-threshold",
						   (json_int_t)reply->threshold_bytes));
}

/* The XML does not tell the base of a merge in the middle of a chain. */
static void grow_merged_bases(struct look *l, xmlNodePtr disk)
{
	xmlNodePtr bases = tree_child(disk, "backingStore");
	virDomainBlockJobInfo job;

	if (!guest_path_differs(lun_layer_file(bases)) ||
	    virDomainGetBlockJobInfo(l->domain, device_key(disk), &job, 0) != 1 ||
	    job.type != VIR_DOMAIN_BLOCK_JOB_TYPE_COMMIT)
		return;
	LAYERS_EACH (base, bases)
		grow_layer(l, base, LUN_PURPOSE(GUEST));
}

void lun_grow(virDomainPtr d, struct growth *g)
{
	_cleanup_doc_ xmlDocPtr live = change_read_live(d);
	struct look l = {.domain = d, .g = g};

	g->unarmed = !live;
	virDomainGetUUIDString(d, l.uuid);
	lun_watch(l.uuid, lun_layer_file(tree_child(tree_section(live, "os"), "nvram")), false);
	TREE_NAMED (disk, tree_section(live, "devices"), "disk") {
		LAYERS_EACH (layer, disk)
			lun_watch(l.uuid, lun_layer_file(layer), false);
		lun_watch(l.uuid, lun_layer_file(tree_child(disk, "mirror")), false);
		if (disk_use(disk) == KEPT_READ_ONLY ||
		    (g->disk && strcmp(device_key(disk), g->disk) != 0))
			continue;
		grow_layer(&l, disk, LUN_PURPOSE(GUEST));
		if (g->disk)
			break;
		/* The mirror of a merge is its base. */
		grow_layer(&l, tree_child(disk, "mirror"),
			   tree_is(disk, "mirror", "job", "copy") ? LUN_PURPOSE(COMMAND)
								  : LUN_PURPOSE(GUEST));
		grow_merged_bases(&l, disk);
	}
	json_decref(l.stats);
}

enum disk_room lun_disk_room(virDomainPtr d, const char *disk)
{
	struct growth g = {.disk = disk, .limit_ms = LUN_BRIEF_MS};

	lun_grow(d, &g);
	if (!g.volumes)
		return DISK_ROOM_UNTOLD;
	return g.full ? DISK_IS_FULL : DISK_HAS_ROOM;
}
