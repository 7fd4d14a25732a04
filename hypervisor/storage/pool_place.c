/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/pool_place.h"

#include "base/file.h"
#include "hypervisor/xml/tree.h"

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

static char *folder_of(const char *text, size_t len)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(text, len, &v);
	xmlNodePtr root = doc ? xmlDocGetRootElement(doc) : NULL;
	xmlNodePtr pool = root && tree_is_element(root, "pool") ? root : tree_child(root, "pool");
	xmlNodePtr path = tree_child(tree_child(pool, "target"), "path");
	_cleanup_xml_ char *folder = path && has_files(pool) ? tree_content(path) : NULL;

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
	*ret = n > 0 ? folder_of(text, (size_t)n) : NULL;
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
