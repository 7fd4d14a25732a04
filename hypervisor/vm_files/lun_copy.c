/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/lun_copy.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"
#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/firmware.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/lun_place.h"
#include "storage/copy.h"
#include "storage/guest_path.h"
#include "storage/progress.h"

#include <fcntl.h>
#include <jansson.h>
#include <sched.h>
#include <sys/mount.h>

#define LAYERS_MAX 200

/* ---- the mount */

static void enter_own_mounts(const char *place)
{
	folders_make(LUN_COPY);
	if (unshare(CLONE_NEWNS) != 0 || mount("", "/", "", MS_REC | MS_SLAVE, NULL) != 0 ||
	    mount("hvcluster-lun", LUN_COPY, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC,
		  "size=1m,mode=0700") != 0 ||
	    mkdir(place, 0700) != 0)
		fail_errno("mount", LUN_COPY);
}

static void open_copy(const Hv__LunCopy *copy)
{
	_cleanup_free_ char *program = child_program("lun-server"), *said = NULL;
	_cleanup_free_ char *place = hv_xasprintf(LUN_COPY "%s", copy->storage);
	const char *const argv[] = {program, "--copy", copy->storage, copy->wwids, NULL};
	struct child *c;
	int ends[2];

	if (!hv_name_valid(copy->storage))
		fail(HV_PROTOCOL, "the request names no storage");
	enter_own_mounts(place);
	if (pipe2(ends, O_CLOEXEC) != 0)
		fail_errno("start", program);
	c = child_start(&(struct child_spec){.argv = argv,
					     .in = CHILD_NOTHING,
					     .out = ends[1],
					     .err = CHILD_NOTHING,
					     .flags = CHILD_TIED});
	close(ends[1]);
	errno = child_start_error(c);
	if (errno)
		fail_errno("start", program);
	said = fd_load(ends[0], HV_TEXT_MAX, NULL);
	close(ends[0]);
	child_detach(c);
	if (said && *said)
		fail(HV_REFUSED, "the copy cannot be read: %s", said);
}

/* ---- names */

/* Takes `path`. The copy has no links, but a name may have "..". */
static char *existing(const Hv__LunCopy *copy, char *path)
{
	_cleanup_free_ char *taken = path, *real = realpath(path, NULL);
	_cleanup_free_ char *top = hv_xasprintf(LUN_COPY "%s/", copy->storage);

	if (!real && errno != ENOENT)
		fail_errno("read", path);
	if (!real || !text_starts(real, top))
		fail(HV_NOT_FOUND, "the copy lacks %s: try an earlier or a later one",
		     taken + strlen(LUN_COPY));
	return steal_ptr(real);
}

/* NULL: it has none. */
static char *base_of(const Hv__LunCopy *copy, const char *path, char format[IMAGE_FORMAT_SIZE])
{
	_cleanup_close_ int fd = file_open(path);
	_cleanup_free_ char *data = image_data_file(fd, path), *folder = path_parent(path);
	char name[IMAGE_BASE_SIZE] = "", *base;

	if (data)
		fail(HV_REFUSED, "%s has its data in another file", path + strlen(LUN_COPY));
	if (!image_base_name(fd, name))
		return NULL;
	image_base_format(fd, format);
	base = *name == '/' ? path_in_lun_copy(copy->storage, name) : path_join(folder, name);
	if (!base)
		fail(HV_REFUSED,
		     "%s lies on %.200s, which is outside the copy and may have changed since",
		     path + strlen(LUN_COPY), name);
	return existing(copy, base);
}

/* Each layer is named, so that QEMU follows no header. The caller frees. */
static json_t *chain_of(const Hv__LunCopy *copy, const char *top, const char *top_format)
{
	_cleanup_free_ char *path = existing(copy, hv_xstrdup(top));
	json_t *chain = NULL, *above = NULL;
	char format[IMAGE_FORMAT_SIZE];

	snprintf(format, sizeof(format), "%s", top_format);
	for (unsigned depth = 0; path; depth++) {
		_cleanup_free_ char *layer = steal_ptr(path);
		json_t *node = volume_node((struct volume){layer, format});
		const bool is_raw = strcmp(format, "raw") == 0;

		if (!node || depth == LAYERS_MAX || (!is_raw && strcmp(format, "qcow2") != 0))
			fail(HV_REFUSED, "%s is neither raw nor qcow2, or its bases form a loop",
			     layer + strlen(LUN_COPY));
		if (above)
			json_object_set_new(above, "backing", node);
		else
			chain = node;
		above = node;
		if (is_raw)
			break;
		json_object_set_new(node, "backing", json_null());
		path = base_of(copy, layer, format);
	}
	return chain;
}

/* ---- the plan */

/* A definition may give a disk other bases than its headers name. */
static void check_named_bases(const Hv__LunCopy *copy, xmlNodePtr disk, const json_t *chain)
{
	for (xmlNodePtr base = tree_child(disk, "backingStore"); base;
	     base = tree_child(base, "backingStore")) {
		_cleanup_free_ char *named = path_in_lun_copy(copy->storage, device_source(base));
		const char *found;

		chain = json_object_get(chain, "backing");
		found =
		    json_string_value(json_object_get(json_object_get(chain, "file"), "filename"));
		if (strcmp(named ? named : device_source(base), found ? found : "") != 0)
			fail(HV_REFUSED,
			     "disk %s has other bases in the definition than in its file",
			     device_key(disk));
	}
}

static void take_disk(const Hv__LunCopy *copy, xmlNodePtr disk, Hv__VmPlan *plan)
{
	_cleanup_free_ char *file =
	    path_in_lun_copy(copy->storage, tree_get(disk, "source", "file"));
	const char *format = tree_get(disk, "driver", "type");
	json_auto_t *chain = NULL;

	if (!file && device_is_drive(disk)) {
		portable_set_source(disk, NULL, "raw");
	} else if (!file) {
		MESSAGE_APPEND(plan, left_out, hv_xstrdup(device_key(disk)));
		tree_drop(disk);
	} else {
		chain =
		    device_is_drive(disk) ? NULL : chain_of(copy, file, *format ? format : "raw");
		if (chain)
			check_named_bases(copy, disk, chain);
		tree_set(disk, "source", "file", file);
	}
}

/* A file of the original must not stand in for one that the copy lacks. */
static void take_firmware(const Hv__VmSpec *spec, Hv__VmFiles *files)
{
	_cleanup_message_ Hv__FirmwareFiles *own =
	    firmware_files(spec->source_xml, strlen(spec->source_xml));
	_cleanup_free_ char *state =
	    own ? path_in_lun_copy(spec->lun_copy->storage, own->copy) : NULL;

	message_set(&files->lun_copy->firmware, state ? state : "");
	for (size_t i = 0; i < files->n_files; i++) {
		Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *path = path_in_lun_copy(spec->lun_copy->storage, file->source);

		if (firmware_is_file(file))
			message_set(&file->source, path ? path : "");
	}
}

xmlDocPtr lun_copy_definition(const Hv__VmSpec *spec, Hv__VmPlan *plan)
{
	_cleanup_doc_ xmlDocPtr then = xml_read_foreign(spec->source_xml);
	_cleanup_free_ char *xml = NULL;
	xmlDocPtr doc;

	open_copy(spec->lun_copy);
	for (xmlNodePtr n = xmlFirstElementChild(tree_section(then, "devices")), next; n;
	     n = next) {
		next = xmlNextElementSibling(n);
		if (tree_is_element(n, "disk"))
			take_disk(spec->lun_copy, n, plan);
	}
	xml = xml_text(then);
	plan->files->lun_copy = message_copy(&spec->lun_copy->base);
	doc = portable_make(xml, true, plan->files);
	take_firmware(spec, plan->files);
	if (!spec->trust)
		untrusted_check_xml(doc, "use --trust if the VM had that");
	return doc;
}

/* ---- the files */

static void fetch_disk(const Hv__LunCopy *copy, const Hv__NewFile *file, const char *path)
{
	json_auto_t *chain = chain_of(copy, file->source, file->source_format);
	_cleanup_free_ char *text = json_dumps(chain, JSON_COMPACT);
	_cleanup_free_ char *name = hv_xasprintf("json:%s", text);

	volume_copy((struct volume){name, file->source_format}, volume_of_disk(file, path),
		    (struct copy_options){0});
}

static Hv__FirmwareState *firmware_of(const Hv__VmFiles *files)
{
	const Hv__LunCopy *copy = files->lun_copy;
	_cleanup_free_ char *path =
	    file_exists(copy->firmware) ? existing(copy, hv_xstrdup(copy->firmware)) : NULL;
	Hv__FirmwareState *state = path ? firmware_state_read(path) : NULL;

	if (!state)
		state = MESSAGE_NEW(firmware_state);
	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		const Hv__FirmwarePart__Kind kind = file->kind == HV__NEW_FILE__KIND__NVRAM
							? HV__FIRMWARE_PART__KIND__NVRAM
							: HV__FIRMWARE_PART__KIND__TPM2;
		_cleanup_free_ char *own = firmware_is_file(file) && file_exists(file->source)
					       ? existing(copy, hv_xstrdup(file->source))
					       : NULL;
		ProtobufCBinaryData bytes = own ? file_get(own) : (ProtobufCBinaryData){0};

		if (own || (firmware_is_file(file) && !firmware_part(state, kind)))
			firmware_part_set(state, kind, bytes);
		free(bytes.data);
	}
	return state;
}

void lun_copy_fetch(const Hv__VmPlan *plan)
{
	const Hv__VmFiles *files = plan->files;
	_cleanup_message_ Hv__FirmwareState *firmware = NULL;
	size_t disks_done = 0;

	open_copy(files->lun_copy);
	firmware = firmware_of(files);
	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *path = path_join(files->folder, file->name), *seed = NULL;

		if (file->kind == HV__NEW_FILE__KIND__DISK) {
			progress_part(disks_done++, files_count(files, file->kind));
			fetch_disk(files->lun_copy, file, path);
		} else if (firmware_is_file(file)) {
			firmware_extract(firmware, file, path);
		} else {
			seed = existing(files->lun_copy, hv_xstrdup(file->source));
			seed_renew(seed, path, plan);
		}
	}
	firmware_tell_missing(firmware);
}
