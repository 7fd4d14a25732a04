/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/pool_place.h"

#include "base/file.h"
#include "hypervisor/xml/tree.h"
#include "proto/storage_kind.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static ssize_t read_file(const char *dir, const char *name, char text[HV_XML_MAX])
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s.xml", dir, name);

	return file_peek(path, text, HV_XML_MAX);
}

static bool has_files(xmlNodePtr pool)
{
	static const char *const types[] = {"dir", "fs", "netfs", "gluster", "vstorage"};

	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (tree_is(pool, NULL, "type", types[i]))
			return true;
	return false;
}

/* The volumes of iSCSI, SCSI and multipath pools are not named after their devices. */
static bool has_devices(xmlNodePtr pool)
{
	return tree_is(pool, NULL, "type", "logical") || tree_is(pool, NULL, "type", "disk") ||
	       tree_is(pool, NULL, "type", "zfs");
}

static char *folder_of(const char *text, size_t len, bool (*fits)(xmlNodePtr pool))
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(text, len, &v);
	xmlNodePtr root = doc ? xmlDocGetRootElement(doc) : NULL;
	xmlNodePtr pool = root && tree_is_element(root, "pool") ? root : tree_child(root, "pool");
	xmlNodePtr path = tree_child(tree_child(pool, "target"), "path");
	_cleanup_xml_ char *folder = path && fits(pool) ? tree_content(path) : NULL;

	free(v.why);
	return folder && *folder == '/' ? hv_xstrdup(folder) : NULL;
}

bool pool_place(const char *dir, const char *name, char **ret)
{
	_cleanup_free_ char *text = hv_xcalloc(1, HV_XML_MAX);
	ssize_t n = strchr(name, '/') ? (errno = ENOENT, -1) : read_file(dir, name, text);

	if (n < 0 && errno == ENOENT) {
		*ret =
		    hv_xasprintf("libvirt's pool is not active there: virsh pool-start %s; virsh "
				 "pool-autostart %s",
				 name, name);
		return false;
	}
	/* An unreadable file does not count as a fault of the pool. */
	*ret = n > 0 ? folder_of(text, (size_t)n, has_files) : NULL;
	return true;
}

char *pool_volume_path(const char *pool, const char *volume)
{
	static const char *const dirs[] = {POOL_PLACE_DIR, POOL_DEFINED_DIR};

	for (size_t i = 0; i < ARRAY_SIZE(dirs); i++) {
		_cleanup_free_ char *folder = NULL;

		if (pool_place(dirs[i], pool, &folder))
			return folder ? hv_xasprintf("%s/%s", folder, volume) : NULL;
	}
	return NULL;
}

char *pool_active_volume(const char *dir, const char *pool, const char *volume, bool *ret_device)
{
	_cleanup_free_ char *file = hv_xasprintf("%s/%s.xml", dir, pool), *files = NULL,
			    *devices = NULL;
	bool valid = *volume && !strchr(volume, '/') && !strchr(pool, '/');
	size_t len = 0;
	_cleanup_free_ char *text = valid ? file_load(file, HV_XML_MAX, &len) : NULL;
	char *path;

	if (!text)
		return NULL;
	files = folder_of(text, len, has_files);
	devices = folder_of(text, len, has_devices);
	if (!files && !devices)
		return NULL;
	*ret_device = !files;
	path = hv_xasprintf("%s/%s", files ? files : devices, volume);
	storage_place_tidy(path);
	return path;
}
