/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/source.h"

#include "backup/nbd.h"
#include "backup/repo/store.h"
#include "base/clock.h"
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/conn.h"
#include "hypervisor/definition/domain_guest.h"
#include "hypervisor/running/job_lock.h"
#include "hypervisor/xml/live_xml.h"

#include <errno.h>
#include <string.h>

#define QEMU_8_2 8002000

static _noreturn_ void fail_libvirt(const struct live *l, const char *what)
{
	_cleanup_free_ char *why = hv_xstrdup(conn_error());

	fail(l->domain && virDomainIsActive(l->domain) == 1 ? HV_HYPERVISOR : HV_TRY_AGAIN,
	     "%s: %s", what, why);
}

/* The folder ends with the VM. */
static _noreturn_ void fail_in_folder(const struct live *l)
{
	int err = errno;

	fail(err == ENOENT ? HV_TRY_AGAIN : HV_IO, "cannot create a file in %s: %s%s", l->folder,
	     strerror(err), err == ENOSPC ? ": free some space there" : "");
}

/* ---- the disks and their bitmaps */

static const json_t *node_of(const struct live *l, xmlNodePtr layer)
{
	return bitmap_node_of_layer(l->nodes, layer);
}

static xmlNodePtr layer_below(xmlNodePtr layer)
{
	xmlNodePtr below = tree_child(layer, "backingStore");

	return tree_child(below, "source") ? below : NULL;
}

static bool can_have_bitmap(const json_t *node)
{
	const json_t *specific = json_object_get(json_object_get(node, "image"), "format-specific");

	return strcmp(member_text(specific, "type"), "qcow2") == 0 &&
	       strcmp(member_text(json_object_get(specific, "data"), "compat"), "1.1") == 0;
}

static uint64_t layer_bytes(const json_t *node)
{
	return member_number(json_object_get(node, "image"), "virtual-size");
}

/* QEMU merges no bitmaps of different sizes, and libvirt 9.0 may crash at that refusal. */
static bool can_merge(const struct live *l, const struct live_disk *d, xmlNodePtr layer)
{
	return layer_bytes(node_of(l, layer)) == layer_bytes(node_of(l, d->top));
}

/*
 * A snapshot continues the bitmap in its new layer. The layers that have it must reach down to the
 * one in which it was made. Once that layer is merged, a bitmap of the same name may be incomplete:
 * qemu-img drops the merged layer's part, and libvirt later carries the rest down. So it takes a receipt.
 */
void live_find_bitmap(const struct live *l, struct live_disk *d, const char *origin)
{
	json_auto_t *names = json_array();
	bool ended = false;

	d->incremental = false;
	d->changed_bytes = 0;
	if (d->image) {
		live_image_find(l, d, origin);
		return;
	}
	for (xmlNodePtr layer = d->top; layer; layer = layer_below(layer)) {
		const json_t *bitmap = bitmap_find(node_of(l, layer), l->bitmap);
		json_auto_t *its = bitmaps_sound_in_node(node_of(l, layer), l->bitmap);

		if (bitmap && (ended || !bitmap_is_sound(bitmap) || !can_merge(l, d, layer))) {
			d->incremental = false;
			return;
		}
		ended |= !bitmap;
		json_array_extend(names, its);
		if (bitmap)
			d->incremental |=
			    bitmap_reaches(names, l->bitmap, origin, device_source(layer));
		d->changed_bytes += member_number(bitmap, "count");
	}
}

static uint64_t size_of(const struct live *l, const char *name, const json_t *node)
{
	virDomainBlockInfo info;

	if (can_have_bitmap(node))
		return layer_bytes(node);
	if (virDomainGetBlockInfo(l->domain, name, &info, 0) != 0)
		fail_libvirt(l, name);
	return info.capacity;
}

static bool has_iothread(const struct live *l, xmlNodePtr disk)
{
	TREE_NAMED (controller, tree_section(l->doc, "devices"), "controller")
		if (tree_is(controller, NULL, "type", tree_get(disk, "target", "bus")) &&
		    tree_is(controller, NULL, "index", tree_get(disk, "address", "controller")))
			return *tree_get(controller, "driver", "iothread");
	return *tree_get(disk, "driver", "iothread");
}

/* QEMU 7.2 aborts in nbd_blockdev_client_closed() when a reader of such a disk hangs up. */
static void check_iothread(const struct live *l, xmlNodePtr disk)
{
	unsigned long version;

	if (!has_iothread(l, disk))
		return;
	if (virConnectGetVersion(virDomainGetConnect(l->domain), &version) != 0)
		fail_libvirt(l, "QEMU's version");
	if (version < QEMU_8_2)
		fail(HV_REFUSED,
		     "disk %s has an I/O thread, and reading it would crash this QEMU: take "
		     "'iothread' out with 'hvcluster vm edit', then stop and start the VM",
		     device_key(disk));
}

static void add_live_disk(struct live *l, const char *name)
{
	xmlNodePtr top = device_find(l->doc, name);

	if (l->count == FILES_MAX)
		fail(HV_LIMIT, "the VM has more than %d disks", FILES_MAX);
	if (!top)
		fail(HV_TRY_AGAIN, "the running VM has no disk %s", name);
	check_iothread(l, top);
	l->disks[l->count] = (struct live_disk){.name = name,
						.layer = device_source(top),
						.top = top,
						.node = node_of(l, top),
						.bytes = size_of(l, name, node_of(l, top)),
						.tracked = can_have_bitmap(node_of(l, top))};
	if (l->tracks_images && source_image(top))
		l->disks[l->count].image = &l->images[l->count];
	l->count++;
}

static char *find_agent_mark(const struct live *l)
{
	xmlNodePtr channel = domain_agent_channel(tree_section(l->doc, "devices"));
	const char *alias = tree_get(channel, "alias", "name");

	return *alias ? pull_port_mark(l->domain, alias) : NULL;
}

void live_look(struct live *l)
{
	_cleanup_free_ char *xml = live_xml(l->domain, 0);

	json_decref(l->nodes);
	l->nodes = xml ? bitmap_nodes(l->domain) : NULL;
	if (!l->nodes)
		fail_libvirt(l, "the VM's disks");
	xmlFreeDoc(l->doc);
	l->doc = xml_read(xml);
	if (!l->agent_mark)
		l->agent_mark = find_agent_mark(l);
	l->count = 0;
	TREE_NAMED (disk, tree_section(l->source->doc, "devices"), "disk")
		if (source_has(l->source, disk))
			add_live_disk(l, device_key(disk));
	TREE_NAMED (disk, tree_section(l->doc, "devices"), "disk")
		if (source_has(l->source, disk) && !device_find(l->source->doc, device_key(disk)))
			fail(HV_TRY_AGAIN, "the cluster does not know disk %s yet",
			     device_key(disk));
}

void live_tidy(const struct live *l, const char *prefix)
{
	bitmaps_remove_others(l->domain, l->nodes, prefix, l->bitmap);
	live_images_tidy(l);
}

/* ---- libvirt's job */

/* Of a new checkpoint, or of the latest one. NULL: no disk is in it. */
static char *checkpoint_xml(const struct live *l, const char *name, bool is_new)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read("<domaincheckpoint/>");
	xmlNodePtr root = xmlDocGetRootElement(doc), disks = tree_add(root, "disks");

	tree_set_content(tree_add(root, "name"), name);
	if (!is_new)
		tree_set_number(tree_add(root, "creationTime"), 1);
	for (const struct live_disk *d = l->disks; d < l->disks + l->count; d++) {
		xmlNodePtr disk = !d->image && (is_new ? d->tracked : d->incremental)
				      ? tree_add(disks, "disk")
				      : NULL;

		if (!disk)
			continue;
		tree_set(disk, NULL, "name", d->name);
		tree_set(disk, NULL, "checkpoint", "bitmap");
		tree_set(disk, NULL, "bitmap", name);
	}
	return disks->children ? tree_text(root) : NULL;
}

static char *backup_xml(const struct live *l, bool all)
{
	_cleanup_doc_ xmlDocPtr doc =
	    xml_read("<domainbackup mode='pull'><server transport='unix'/></domainbackup>");
	xmlNodePtr root = xmlDocGetRootElement(doc), disks = tree_add(root, "disks");

	tree_set(root, "server", "socket", l->socket);
	for (const struct live_disk *d = l->disks; d < l->disks + l->count; d++) {
		_cleanup_free_ char *scratch = pull_path(l->domain, d->name);
		xmlNodePtr disk = all || d->tracked ? tree_add(disks, "disk") : NULL;

		if (!disk)
			continue;
		tree_set(disk, NULL, "name", d->name);
		tree_set(disk, NULL, "backup", "yes");
		tree_set(disk, NULL, "type", "file");
		tree_set(disk, NULL, "backupmode",
			 d->incremental && !d->image ? "incremental" : "full");
		tree_set(tree_add(disk, "scratch"), NULL, "file", scratch);
		if (!d->incremental || d->image)
			continue;
		tree_set(disk, NULL, "incremental", l->bitmap);
		tree_set(disk, NULL, "exportbitmap", LIVE_CHANGES);
	}
	return tree_text(root);
}

static void declare_checkpoint(const struct live *l)
{
	_cleanup_free_ char *xml = checkpoint_xml(l, l->bitmap, false);
	virDomainCheckpointPtr c = xml ? virDomainCheckpointCreateXML(
					     l->domain, xml, VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE)
				       : NULL;

	if (xml && !c)
		fail_libvirt(l, "the former checkpoint");
	if (c)
		virDomainCheckpointFree(c);
}

static void make_scratch_files(struct live *l, bool all)
{
	LIVE_EACH (d, l)
		if ((all || d->tracked) && !pull_make_scratch(l->domain, d->name, d->bytes))
			fail_in_folder(l);
}

static char *new_bitmap(const struct live *l)
{
	_cleanup_free_ char *suffix = random_hex(16);

	return hv_xasprintf("%s%s%s", l->prefix, l->digits, suffix + strlen(l->digits));
}

void live_connect(struct live *l, const char *uri, const char *uuid)
{
	virConnectPtr v = virConnectOpen(uri);

	l->domain = v ? virDomainLookupByUUIDString(v, uuid) : NULL;
	if (!l->domain)
		fail_libvirt(l, "the VM");
	l->next = new_bitmap(l);
	l->folder = pull_folder(l->domain);
	l->socket = pull_path(l->domain, PULL_SOCKET);
	l->turn = pull_turn_open(l->domain);
	if (l->turn < 0)
		fail_in_folder(l);
}

bool live_try_turn(struct live *l)
{
	bool left;

	if (!pull_turn_try(l->domain, l->turn, l->user, &left))
		return false;
	if (l->had_turn && !left)
		return true;
	if (job_lock_is_lost(l->domain))
		fail(HV_HYPERVISOR, JOB_LOCK_LOST_TEXT);
	pull_end(l->domain);
	l->had_turn = true;
	return true;
}

void live_begin(struct live *l, struct live_job *job)
{
	_cleanup_free_ char *xml = backup_xml(l, job->all), *error = NULL;
	_cleanup_free_ char *checkpoint = checkpoint_xml(l, l->next, true);
	struct freeze *frozen = NULL;

	job->cause = (struct not_frozen){true, "the freeze has ended early"};
	live_images_prepare(l);
	make_scratch_files(l, job->all);
	declare_checkpoint(l);
	if (job->freeze)
		frozen = freeze_begin(l->domain, job->freeze_timeout_s, &job->cause);
	activity.beats++;
	job->time_s = wall_ms() / 1000;
	if (pull_begin(l->domain, l->turn, xml, checkpoint) != 0)
		error = hv_xstrdup(conn_error());
	job->frozen = frozen && freeze_end(frozen);
	if (error)
		fail(virDomainIsActive(l->domain) == 1 ? HV_HYPERVISOR : HV_TRY_AGAIN,
		     "libvirt begins no backup: %s", error);
	live_images_take(l);
	free(l->bitmap);
	l->bitmap = l->next;
	l->next = new_bitmap(l);
	l->had_job = true;
}

void live_mark_changes(const struct live *l, const struct live_disk *d, uint32_t chunk_bytes,
		       uint8_t *bits)
{
	if (d->image)
		changes_mark(d->image->changes, d->bytes, chunk_bytes, bits);
	else
		nbd_find_changes(&(struct nbd){.name = d->name, .bytes = d->bytes}, l->socket,
				 LIVE_CHANGES, chunk_bytes, bits);
}

void live_end(struct live *l)
{
	pull_end(l->domain);
	pull_turn_end(l->domain, l->turn);
}
