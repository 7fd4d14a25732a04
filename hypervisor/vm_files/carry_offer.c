/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The source of a migration lists and describes the VM's local files. */
#include "hypervisor/vm_files/carry.h"

#include "hypervisor/vm_files/layers.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"

#include <sys/param.h>
#include <unistd.h>

#define DATA_MAX (HV_HV_FRAME_MAX - 2 * HV_XML_MAX) /* of all small files together */
#define QCOW2_SNAPSHOTS_AT 60

/* ---- layers */

/* A path outside of all storages is neither local nor shared. */
static bool is_local(const Hv__CarryScope *s, const char *path)
{
	return innermost_place(path, s->local, s->n_local,
			       innermost_place(path, s->shared, s->n_shared, NULL));
}

static bool is_shared(const Hv__CarryScope *s, const char *path)
{
	return innermost_place(path, s->shared, s->n_shared,
			       innermost_place(path, s->local, s->n_local, NULL));
}

/* A header may spell a path in another way than the definition. */
static Hv__CarriedFile *find_file(const Hv__Carry *carry, const char *path)
{
	struct stat wanted, st;

	if (lstat(path, &wanted) != 0)
		fail_errno("read", path);
	for (size_t i = 0; i < carry->n_files; i++)
		if (strcmp(basename(carry->files[i]->path), basename(path)) == 0 &&
		    lstat(carry->files[i]->path, &st) == 0 && st.st_dev == wanted.st_dev &&
		    st.st_ino == wanted.st_ino)
			return carry->files[i];
	return NULL;
}

static Hv__CarriedFile *add_layer(Hv__Carry *carry, const char *path, const char *format)
{
	Hv__CarriedFile *file = find_file(carry, path);

	if (!file) {
		if (carry->n_files == CARRIED_MAX)
			fail(HV_LIMIT, "the VM has more than %d local files: delete some snapshots",
			     CARRIED_MAX);
		file = MESSAGE_NEW(carried_file);
		message_set(&file->path, path);
		file->layer = true;
		file->sharing = SHARING(BASE);
		MESSAGE_APPEND(carry, files, file);
	}
	if (file->layer && !*file->format)
		message_set(&file->format, format);
	return file;
}

static void add_chain(Hv__Carry *carry, Hv__CarriedFile *top)
{
	_cleanup_layers_ struct layers l = layers_read((struct volume){top->path, top->format});

	if (l.count > 1 && *top->disk) {
		message_set(&top->backing, l.at[1].path);
		message_set(&top->backing_format, l.at[1].format);
		top->subclusters = l.at[0].subclusters;
	}
	for (size_t i = 1; i < l.count; i++)
		if (!is_shared(carry->scope, l.at[i].path))
			add_layer(carry, l.at[i].path, l.at[i].format);
}

/* The tree lists a file before it is made, and until it is removed. */
static void add_of_tree(Hv__Carry *carry, const char *path, const char *format)
{
	if (is_local(carry->scope, path) && file_exists(path))
		add_layer(carry, path, format)->sharing = SHARING(OWN);
}

static void add_layers(Hv__Carry *carry)
{
	const Hv__CarryScope *scope = carry->scope;

	for (size_t i = 0; i < scope->n_images; i++)
		add_of_tree(carry, scope->images[i], "qcow2");
	for (size_t i = 0; i < scope->n_files; i++) {
		_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, scope->files[i]);

		add_of_tree(carry, scope->files[i], "");
		add_of_tree(carry, firmware, "");
	}
	for (size_t i = 0, count = carry->n_files; i < count; i++)
		if (*carry->files[i]->format && file_exists(carry->files[i]->path))
			add_chain(carry, carry->files[i]);
}

/* ---- describing */

/* QEMU copies only what the guest sees. The definition of a stopped VM may not name a base. */
static void check_format(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *data_file = NULL, *base = NULL;
	uint32_t snapshots;
	int fd;

	if (!*file->format || strcmp(file->format, "raw") == 0)
		return;
	if (strcmp(file->format, "qcow2") != 0)
		fail(HV_REFUSED, "%s cannot move, because it is neither qcow2 nor raw", file->path);
	fd = file_open(file->path);
	if (pread(fd, &snapshots, sizeof(snapshots), QCOW2_SNAPSHOTS_AT) != sizeof(snapshots))
		fail_errno("read", file->path);
	data_file = image_data_file(fd, file->path);
	base = carry->stopped && !carry->scope ? image_base(fd, file->path) : NULL;
	close(fd);
	if (base)
		fail(HV_REFUSED,
		     "%s cannot move, because it has a backing file: finish the upgrade first",
		     file->path);
	if ((snapshots && !carried_is_streamed(carry, file)) || data_file)
		fail(HV_REFUSED, "%s cannot move, because it has %s", file->path,
		     data_file ? "an external data file"
			       : "internal snapshots: stop the VM, and then migrate it or delete "
				 "them with 'qemu-img snapshot -d'");
}

static void describe_sharing(const Hv__Carry *carry, Hv__CarriedFile *file)
{
	struct layer_mark mark;

	if (file->own_folder && is_local(carry->scope, file->path))
		file->sharing = SHARING(OWN);
	if (file->sharing == SHARING(OWN) && carry->scope->is_template &&
	    (*file->disk || *file->format))
		file->sharing = SHARING(TEMPLATE);
	if (file->sharing == SHARING(OWN))
		return;
	mark = layer_mark(file->path);
	message_set(&file->sample, mark.sample);
}

static void describe(const Hv__Carry *carry, Hv__CarriedFile *file)
{
	_cleanup_free_ char *folder = path_folder(file->path);
	struct statx st = carried_identify(file->path, file);

	if (!S_ISREG(st.stx_mode))
		fail(HV_REFUSED, "%s cannot move, because it is a link or a device", file->path);
	file->uid = st.stx_uid;
	file->gid = st.stx_gid;
	file->mode = st.stx_mode;
	file->own_folder = folder_belongs_to(folder, carry->uuid);
	file->allocated = st.stx_blocks * 512;
	file->room = st.stx_size; /* the copy may fill holes, and lack the source's compression */
	if (file->layer)	  /* it keeps its holes, and the stream watches the room */
		file->room = MIN(file->room, file->allocated);
	if (carried_is_streamed(carry, file)) {
		file->size = st.stx_size;
		file->written_ns =
		    (uint64_t)st.stx_mtime.tv_sec * 1000000000 + st.stx_mtime.tv_nsec;
	}
	if (carry->scope && carried_is_streamed(carry, file))
		describe_sharing(carry, file);
	if (*file->disk || file->layer)
		check_format(carry, file);
	else
		file->data = file_get(file->path);
}

void carry_files_offer(Hv__Carry *carry)
{
	_cleanup_free_ char *record = carry->migration ? carry_record_lock(carry) : NULL;
	size_t kept = 0, bytes = 0;

	if (carry->scope)
		add_layers(carry);
	for (size_t i = 0; i < carry->n_files; i++) {
		Hv__CarriedFile *file = carry->files[i];

		if (!*file->disk && !file_exists(file->path)) {
			message_freep(&file);
			continue;
		}
		describe(carry, file);
		carry->files[kept++] = file;
		bytes += file->data.len;
		if (bytes > DATA_MAX)
			fail(HV_TOO_LARGE, "%s is too large to move with the VM", file->path);
	}
	carry->n_files = kept;
	carry_check_need(carry);
	message_freep(&carry->scope);
	carry->scope = NULL;
	if (record)
		carry_record_write(record, carry);
}
