/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces the files of a shared LUN with their devices, in XML that goes to libvirt. */
#include "storage/lvm/host/lun_host.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/pool_place.h"
#include "proto/message.h"
#include "storage/guest_path.h"
#include "storage/lvm/luns.h"
#include "storage/qemu_img.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#define NEW_SERVER_MS 6000 /* the next probe starts one */
#define RETRY_US 200000
#define LAYERS_MAX 200 /* libvirt's limit; a chain may be a circle */

const char *lun_layer_file(xmlNodePtr layer)
{
	return tree_get(layer, "source", "file");
}

bool lun_layer_is_qcow2(xmlNodePtr layer)
{
	return tree_is(layer, "driver", "type", "qcow2") ||
	       tree_is(layer, "format", "type", "qcow2") || tree_is(layer, NULL, "format", "qcow2");
}

char *lun_layer_node(xmlNodePtr layer, const char *part)
{
	const char *index = tree_get(layer, NULL, "index");

	return hv_xasprintf("libvirt-%s-%s", *index ? index : tree_get(layer, "source", "index"),
			    part);
}

static void advanced(void *job)
{
	job_advanced(job, mono_us());
}

Hv__LunReply *lun_call_for(const struct opening *o, Hv__LunCall *call)
{
	_cleanup_free_ char *storage = lun_storage_of(call->path);
	const uint64_t until_ms = mono_ms() + NEW_SERVER_MS;

	call->vm = (char *)o->uuid;
	for (;; usleep(RETRY_US)) {
		_cleanup_message_ Hv__LunReply *reply =
		    lun_call(storage ? storage : "", call, LUN_PATIENCE_MS,
			     o->job ? advanced : NULL, o->job);

		if (reply->rc != HV_NO_DAEMON || mono_ms() >= until_ms)
			return steal_ptr(reply);
	}
}

/* A start may take as long as start_timeout_s says before QEMU opens its disks. */
static uint32_t pin_s(const struct job *j)
{
	const uint32_t ms = j && j->kind == HV_JOB_START ? MAX(j->timeout_ms, j->stall_ms) : 0;

	return MAX(ms / 1000, LUN_PIN_S);
}

Hv__LunReply *lun_use(const struct opening *o, const char *file, bool qcow2, bool writes)
{
	Hv__LunCall call = HV__LUN_CALL__INIT;

	call.verb = LUN_CALL(USE);
	call.path = (char *)file;
	call.writes = writes;
	call.qcow2 = qcow2;
	call.arrives = o->purpose == OPEN_ARRIVAL;
	call.pin_s = pin_s(o->job);
	if (o->job)
		atomic_store(&o->job->doing, "opening its volumes on the shared LUN");
	lun_watch(o->uuid, file, true);
	return lun_call_for(o, &call);
}

static void refuse(struct opening *o, uint32_t rc, const char *file, const char *why)
{
	o->rc = rc == HV_BUSY ? HV_BUSY : HV_IO;
	if (text_mentions(why, file))
		snprintf(o->why, sizeof(o->why), "%s", why);
	else
		snprintf(o->why, sizeof(o->why), "%s cannot be opened: %s", file, why);
}

static void name_device(struct opening *o, xmlNodePtr layer)
{
	_cleanup_free_ char *device = guest_path_of(lun_layer_file(layer));

	xmlUnsetProp(tree_child(layer, "source"), BAD_CAST "file");
	tree_set(layer, "source", "dev", device);
	tree_set(layer, NULL, "type", "block");
	o->changed = true;
	if (o->keeps_open) /* an open device outlasts its pin */
		MESSAGE_APPEND(o, fds, open(device, O_RDONLY | O_CLOEXEC));
}

/* ---- chains. libvirt would follow the headers into the folder, so each layer is named. */

/* A LUN has no links, so there ".." only takes a folder off. */
static char *base_path(const char *overlay, const char *name)
{
	_cleanup_free_ char *folder = path_parent(overlay);
	char *path =
	    guest_paths_to_files(*name == '/' ? hv_xstrdup(name) : path_join(folder, name));

	storage_place_tidy(path);
	for (char *up; guest_path_differs(path) && (up = strstr(path, "/../"));)
		memmove(memrchr(path, '/', (size_t)(up - path)), up + 3, strlen(up + 3) + 1);
	return path;
}

/* A base with a protocol is left to libvirt. */
static void name_base(struct opening *o, xmlNodePtr layer, const char *name, const char *format)
{
	_cleanup_free_ char *path = base_path(device_source(layer), name);
	xmlNodePtr base;

	if (*name && !*format && guest_path_differs(path))
		refuse(o, HV_IO, device_source(layer),
		       "its header lacks the format of its backing file: set it with 'qemu-img "
		       "rebase -u -F'");
	if (name[strcspn(name, ":/")] == ':' || (*name && !*format))
		return;
	base = tree_add(layer, "backingStore");
	if (!*name)
		return;
	tree_set(base, NULL, "type", text_starts(path, "/dev/") ? "block" : "file");
	tree_set(base, "format", "type", format);
	tree_set(base, "source", text_starts(path, "/dev/") ? "dev" : "file", path);
}

/* A file of another storage may lie on one of a LUN. libvirt reports a file that cannot be read. */
static void follow_header(struct opening *o, xmlNodePtr layer)
{
	_cleanup_free_ char *why = NULL;
	struct disk_image image;
	enum hv_rc rc;

	if (*device_source(layer) != '/' || tree_is(layer, NULL, "type", "network"))
		return;
	rc = qemu_img_info(device_source(layer), "qcow2", &image, &why);
	if (rc == HV_OK)
		name_base(o, layer, image.backing, image.backing_format);
	else if (rc == HV_TIMEOUT)
		refuse(o, rc, device_source(layer), "its storage does not answer");
}

/* Refuses a storage's own LUN, and links: QEMU would get the folder's file, and a device could not be translated back to this name. */
static void refuse_other_name(struct opening *o, xmlNodePtr layer)
{
	const char *pool = tree_get(layer, "source", "pool"), *name = device_source(layer);
	_cleanup_free_ char *folder = NULL, *path = NULL, *real = NULL, *member = NULL, *why = NULL;

	if (*pool)
		pool_place(POOL_PLACE_DIR, pool, &folder);
	path = folder ? path_join(folder, name)
		      : hv_xstrdup(tree_is(layer, NULL, "type", "network") ? "" : name);
	real = *path == '/' ? file_real_path(path) : NULL;
	member = real && text_starts(real, "/dev/") ? lun_guest_obstacle(real) : NULL;
	if (member) {
		why = hv_xasprintf("%s %s", path, member);
		refuse(o, HV_IO, path, why);
		return;
	}
	if (!real || !guest_path_differs(real))
		return;
	why = hv_xasprintf(
	    "a file on a shared LUN cannot be used through a link or a pool: name it %s", real);
	refuse(o, HV_IO, path, why);
}

/* True: the layer has become a device. */
static bool open_layer(struct opening *o, xmlNodePtr layer, bool writes, bool with_base)
{
	_cleanup_message_ Hv__LunReply *reply = NULL;
	bool qcow2 = lun_layer_is_qcow2(layer);
	bool follows =
	    with_base && qcow2 && o->purpose == OPEN_HERE && !tree_child(layer, "backingStore");

	if (!guest_path_differs(lun_layer_file(layer))) {
		if (o->purpose == OPEN_HERE)
			refuse_other_name(o, layer);
		if (follows && o->rc == HV_OK)
			follow_header(o, layer);
		return false;
	}
	if (o->purpose != OPEN_ELSEWHERE)
		reply = lun_use(o, lun_layer_file(layer), qcow2, writes);
	if (reply && reply->rc != HV_OK) {
		if (reply->rc != HV_NOT_FOUND ||
		    !tree_is(layer, "source", "startupPolicy", "optional"))
			refuse(o, reply->rc, lun_layer_file(layer), reply->text);
		return false;
	}
	if (reply && follows)
		name_base(o, layer, reply->backing, reply->backing_format);
	name_device(o, layer);
	return true;
}

/* ---- devices of the VM */

/* A thin volume may be full for a moment, which its guest must not see. For `io` see disk_driver.c. */
static void fit_driver(xmlNodePtr disk)
{
	if (!tree_is(disk, "driver", "cache", "directsync"))
		tree_set(disk, "driver", "cache", "none");
	if (disk_driver_has_io_uring(disk))
		xmlUnsetProp(tree_child(disk, "driver"), BAD_CAST "io");
	if (tree_is(disk, "driver", "error_policy", "report") ||
	    tree_is(disk, "driver", "error_policy", "ignore"))
		tree_set(disk, "driver", "error_policy", "enospace");
}

static void open_disk(struct opening *o, xmlNodePtr disk)
{
	bool writes = disk_use(disk) != KEPT_READ_ONLY, any = false;
	xmlNodePtr last_given = disk;
	unsigned depth = 0;

	if (guest_path_differs(lun_layer_file(disk)) && tree_child(disk, "transient"))
		refuse(o, HV_IO, lun_layer_file(disk),
		       "a disk on a shared LUN cannot be <transient/>: use a thin clone");
	else if (guest_path_differs(lun_layer_file(disk)) && disk_is_written(disk))
		fit_driver(disk);
	LAYERS_EACH (layer, disk)
		last_given = layer;
	LAYERS_EACH (layer, disk) {
		if (++depth > LAYERS_MAX)
			refuse(o, HV_IO, device_source(disk),
			       "its chain of backing files does not end");
		if (o->rc != HV_OK)
			return;
		any |= open_layer(o, layer, writes && layer == disk, true);
	}
	if (!any)
		tree_drop_all(last_given, "backingStore");
}

static void open_nvram(struct opening *o, xmlNodePtr nvram)
{
	_cleanup_xml_ char *text = tree_child(nvram, "source") ? NULL : tree_content(nvram);
	_cleanup_message_ Hv__LunReply *first = NULL;
	_cleanup_free_ char *why = NULL;
	const char *file = text ? text : lun_layer_file(nvram);

	if (!guest_path_differs(file))
		return;
	if (o->purpose == OPEN_HERE)
		first = lun_use(o, file, lun_layer_is_qcow2(nvram), true);
	if (first && first->rc != HV_OK)
		why = first->rc == HV_NOT_FOUND ? lun_nvram_make(o->v, nvram->doc)
						: hv_xstrdup(first->text);
	if (why) {
		refuse(o, first->rc, file, why);
		return;
	}
	if (text) {
		xmlNodeSetContent(nvram, NULL);
		tree_set(nvram, "source", "file", text);
	}
	open_layer(o, nvram, true, false);
}

/* `top`: a <domain>, one of its devices, or a <domainsnapshot>. */
void lun_open_disks(struct opening *o, xmlNodePtr top)
{
	if (o->purpose == OPEN_CHECK || access(LUN_RUN, F_OK) != 0)
		return;
	if (tree_is_element(top, "disk"))
		open_disk(o, top);
	TREE_NAMED (disk, tree_child(top, "devices"), "disk")
		open_disk(o, disk);
	TREE_NAMED (overlay, tree_child(top, "disks"), "disk")
		if (o->rc == HV_OK)
			open_layer(o, overlay, true, false);
	if (o->rc == HV_OK)
		open_nvram(o, tree_child(tree_child(top, "os"), "nvram"));
}
