/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/owner_label.h"

#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/pool_place.h"
#include "storage/guest_path.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static xmlNodePtr label_of(xmlNodePtr parent)
{
	TREE_NAMED (n, parent, "seclabel") {
		if (tree_is(n, NULL, "model", "dac"))
			return n;
	}
	return NULL;
}

/* NULL for a block device or a network disk. */
static char *file_of(xmlNodePtr source, const char *pools)
{
	const char *file = tree_get(source, NULL, "file"), *pool = tree_get(source, NULL, "pool");
	_cleanup_free_ char *folder = NULL;

	if (*file)
		return hv_xstrdup(file);
	if (!*pool || !pool_place(pools, pool, &folder) || !folder)
		return NULL;
	return hv_xasprintf("%s/%s", folder, tree_get(source, NULL, "volume"));
}

/* NFS asks its server at an open(), while stat() may tell a former owner. */
static bool look_at(const char *path, struct stat *ret)
{
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
	bool found = fd >= 0 && fstat(fd, ret) == 0 && S_ISREG(ret->st_mode);

	if (fd >= 0)
		close(fd);
	return found;
}

/* A file of root is this host's own, which libvirt must hand over; or QEMU runs as root. */
static bool is_handed_over(const char *path, uid_t *ret_user)
{
	struct stat st;

	if (!look_at(path, &st) || st.st_uid == 0)
		return false;
	*ret_user = st.st_uid;
	return true;
}

/* libvirt leaves the whole chain of a labelled file alone. A file's device is this host's own. */
static bool hand_device_over(const char *device, uid_t user)
{
	_cleanup_free_ char *file = guest_paths_to_files(hv_xstrdup(device));

	return strcmp(file, device) != 0 && chown(device, user, (gid_t)-1) == 0;
}

static bool chain_is_readable(xmlNodePtr disk, uid_t user, const char *pools)
{
	for (xmlNodePtr n = disk; (n = tree_child(n, "backingStore"));) {
		xmlNodePtr source = tree_child(n, "source");
		_cleanup_free_ char *path = file_of(source, pools);
		struct stat st;

		if (!source || tree_is(n, NULL, "type", "network") ||
		    hand_device_over(tree_get(source, NULL, "dev"), user))
			continue;
		if (!look_at(path, &st) || (st.st_uid != user && !(st.st_mode & S_IROTH)))
			return false;
	}
	return true;
}

static bool label_device(xmlNodePtr device, const char *pools)
{
	xmlNodePtr source = tree_child(device, "source"), label;
	_cleanup_free_ char *path = file_of(source, pools);
	uid_t user;

	if (label_of(source) || !is_handed_over(path, &user) ||
	    !chain_is_readable(device, user, pools))
		return false;
	label = tree_add(source, "seclabel");
	tree_set(label, NULL, "model", "dac");
	tree_set(label, NULL, "relabel", "no");
	return true;
}

/* <nvram>PATH</nvram> has no place for a label; libvirt takes the form with a <source> as equal. */
static bool label_nvram(xmlNodePtr nvram, const char *pools)
{
	_cleanup_xml_ char *path =
	    nvram && !tree_child(nvram, "source") ? tree_content(nvram) : NULL;
	uid_t user;

	if (is_handed_over(path, &user)) {
		xmlNodeSetContent(nvram, NULL);
		tree_set(nvram, NULL, "type", "file");
		tree_set(tree_add(nvram, "source"), NULL, "file", path);
	}
	return label_device(nvram, pools);
}

/* A label travels on with the VM, and this host's own NVRAM file may still be root's. */
static bool unlabel_nvram(xmlNodePtr nvram, const char *pools)
{
	xmlNodePtr source = tree_child(nvram, "source");
	_cleanup_free_ char *path = file_of(source, pools);
	uid_t user;

	if (!tree_is(label_of(source), NULL, "relabel", "no") || !path ||
	    is_handed_over(path, &user))
		return false;
	tree_drop(label_of(source));
	return true;
}

bool owner_label_add(xmlDocPtr doc, const char *pools)
{
	xmlNodePtr nvram = tree_child(tree_section(doc, "os"), "nvram");
	bool added = false;

	/* libvirt changes no owner for such a domain, and refuses labels of its devices. */
	if (tree_is(label_of(xmlDocGetRootElement(doc)), NULL, "relabel", "no"))
		return false;
	TREE_NAMED (n, tree_section(doc, "devices"), "disk") {
		if (disk_use(n) == KEPT_OWN)
			added |= label_device(n, pools);
	}
	return unlabel_nvram(nvram, pools) || label_nvram(nvram, pools) || added;
}

void owner_label_drop(xmlNodePtr device, xmlNodePtr given)
{
	if (label_of(tree_child(given, "source")))
		return;
	for (xmlNodePtr n = device; n; n = tree_child(n, "backingStore")) {
		xmlNodePtr label = label_of(tree_child(n, "source"));

		if (tree_is(label, NULL, "relabel", "no"))
			tree_drop(label);
	}
}

void owner_label_drop_all(xmlDocPtr doc, xmlDocPtr given)
{
	TREE_NAMED (n, tree_section(doc, "devices"), "disk") {
		owner_label_drop(n, device_find(given, device_key(n)));
	}
	owner_label_drop(tree_child(tree_section(doc, "os"), "nvram"),
			 tree_child(tree_section(given, "os"), "nvram"));
}
