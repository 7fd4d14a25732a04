/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The small file of an image that has its VM's record (storage/rbd/records.c). */
#include "storage/rbd/program/rbd_volume.h"

#include "base/file.h"
#include "base/progress_mark.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "proto/record_kind.h"

#define NAMESPACES_BYTES (1 << 20)

/* Small files are outside the images' namespaces. */
static char *enter_object(const struct ceph *c, const char *image)
{
	ceph_enter(c, "");
	return hv_xasprintf(OBJECT_PREFIX "%s" RBD_RECORD, image);
}

static bool has_object(const struct ceph *c, const char *object)
{
	int result = rados_stat(c->pool, object, NULL, NULL);

	ceph_must(c, result == -ENOENT ? 0 : result, "read");
	return result == 0;
}

/* Opening an image would take twenty times as long. The second name is that of the old format. */
static bool has_image(const struct ceph *c, const char *image)
{
	const char *name = ceph_enter(c, image);
	_cleanup_free_ char *id = hv_xasprintf("rbd_id.%s", name);
	_cleanup_free_ char *header = hv_xasprintf("%s.rbd", name);

	return has_object(c, id) || has_object(c, header);
}

static void list_namespace(const struct ceph *c, const char *space)
{
	size_t count;
	_cleanup_free_ rbd_image_spec_t *all = NULL;

	rados_ioctx_set_namespace(c->pool, space);
	all = stream_images(c, &count);
	for (size_t i = 0; i < count; i++) {
		_cleanup_free_ char *image =
		    hv_xasprintf("%s%s%s", space, *space ? "/" : "", all[i].name);
		_cleanup_free_ char *object = enter_object(c, image);

		progress_mark();
		if (!strchr(image, '\n') && has_object(c, object) &&
		    dprintf(DATA_FD, "%s\n", image) < 0)
			fail_errno("pass on", image);
	}
	rbd_image_spec_list_cleanup(all, count);
}

void record_list(const struct ceph *c)
{
	size_t size = NAMESPACES_BYTES;
	_cleanup_free_ char *spaces = hv_xcalloc(size + 1, 1);
	int result = rbd_namespace_list(c->pool, spaces, &size);

	ceph_must(c, result == -ENOENT || result == -EPERM ? 0 : result, "list");
	list_namespace(c, "");
	for (const char *space = spaces; *space; space += strlen(space) + 1)
		list_namespace(c, space);
}

void record_get(const struct ceph *c)
{
	_cleanup_message_ Hv__ImageRecords *all = MESSAGE_NEW(image_records);
	_cleanup_free_ char *bytes = hv_xcalloc(RECORD_FILE_MAX + 1, 1);
	ProtobufCBinaryData packed;

	for (size_t i = 0; i < c->request->n_names; i++) {
		_cleanup_free_ char *object = enter_object(c, c->request->names[i]);
		int len = rados_read(c->pool, object, bytes, RECORD_FILE_MAX + 1, 0);
		Hv__ImageRecord *r = MESSAGE_NEW(image_record);

		MESSAGE_APPEND(all, images, r);
		ceph_must(c, len == -ENOENT ? 0 : len, "read");
		r->version = len < 0 ? RBD_NO_OBJECT : rados_get_last_version(c->pool);
		r->too_large = len > RECORD_FILE_MAX;
		if (len > 0 && !r->too_large)
			r->file =
			    (ProtobufCBinaryData){(size_t)len, hv_xmemdup(bytes, (size_t)len)};
		r->exists = has_image(c, c->request->names[i]);
		progress_mark();
	}
	packed = message_pack(&all->base);
	if (!fd_write_all(DATA_FD, packed.data, packed.len))
		fail_errno("pass on", "the records");
	free(packed.data);
}

void record_remove(const struct ceph *c)
{
	_cleanup_free_ char *object = enter_object(c, c->request->name);

	rados_remove(c->pool, object);
}

void record_tidy(const struct ceph *c)
{
	if (!has_image(c, c->request->name))
		record_remove(c);
}

/* The image's removal may have overtaken the write. */
void record_put(const struct ceph *c)
{
	_cleanup_free_ char *name = hv_xasprintf("%s" RBD_RECORD, c->request->name);
	Hv__RbdImage request = *c->request;

	request.name = name;
	object_put(&(struct ceph){&request, c->cluster, c->pool});
	record_tidy(c);
}
