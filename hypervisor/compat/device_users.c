/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/device_users.h"

#include "base/file.h"
#include "base/text.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/storage_kind.h"

#include <fts.h>
#include <glob.h>
#include <poll.h>
#include <unistd.h>

#define SECOND_LOOK_MS 10

void device_users_done(struct device_users *u)
{
	for (size_t i = 0; i < u->n_holds; i++)
		free(u->holds[i].folder);
	free(u->holds);
	host_links_done(&u->links);
	buffer_done(&u->gpu_files);
}

/* ---- guests */

static char *block_folder(const char *name)
{
	_cleanup_free_ char *link = hv_xasprintf("%s/sys/class/block/%s", device_root, name);

	return realpath(link, NULL);
}

static char *folder_of_element(xmlNodePtr n)
{
	const char *path = tree_is_element(n, "disk") ? tree_get(n, "source", "dev") : "";
	_cleanup_free_ char *address = host_device_address(n);
	_cleanup_free_ char *node = text_starts(path, "/dev/") ? realpath(path, NULL) : NULL;

	if (address)
		return device_folder(address);
	return node ? block_folder(path_base(node)) : NULL;
}

/* The kernel uses the numbers of USB devices again, so another one may have the address by now. */
static void read_picked(xmlNodePtr n, struct device_hold *hold)
{
	_cleanup_free_ char *address = host_device_address(n), *present = NULL;
	const char *identity = strchr(tree_get(n, "alias", "name") + strlen(PICKED_ALIAS), '-');
	const char *label = identity ? strchr(identity + 1, '-') : NULL;

	if (!address || !label)
		return;
	snprintf(hold->identity, sizeof(hold->identity), "%.*s", (int)(label - identity - 1),
		 identity + 1);
	snprintf(hold->label, sizeof(hold->label), "%s", label + 1);
	present = hold->folder ? device_identity(address, hold->folder) : NULL;
	hold->lost = !present || strcmp(present, hold->identity) != 0;
	if (hold->lost)
		text_set(&hold->folder, "");
}

static void read_guest(struct device_users *u, virDomainPtr d)
{
	_cleanup_free_ char *xml = live_xml(d, 0);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	TREE_EACH (n, tree_section(doc, "devices")) {
		struct device_hold hold = {.folder = folder_of_element(n),
					   .shared = tree_child(n, "shareable"),
					   .picked = host_device_is_picked(n)};

		if (hold.picked)
			read_picked(n, &hold);
		if (!hold.folder)
			continue;
		virDomainGetUUIDString(d, hold.uuid);
		snprintf(hold.name, sizeof(hold.name), "%s", virDomainGetName(d));
		u->holds = hv_xrealloc(u->holds, u->n_holds + 1, sizeof(hold));
		u->holds[u->n_holds++] = hold;
	}
}

void device_users_read_guests(struct device_users *u)
{
	_cleanup_free_ virDomainPtr *all = NULL;
	int count = u->guests_read
			? 0
			: virConnectListAllDomains(u->v, &all, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

	u->guests_read = true;
	for (int i = 0; i < count; i++) {
		read_guest(u, all[i]);
		virDomainFree(all[i]);
	}
}

bool device_is_held_by(struct device_users *u, const char *folder, const char *uuid)
{
	device_users_read_guests(u);
	for (size_t i = 0; i < u->n_holds; i++)
		if (strcmp(u->holds[i].folder, folder) == 0 &&
		    strcasecmp(u->holds[i].uuid, uuid) == 0)
			return true;
	return false;
}

const struct device_hold *device_holder(struct device_users *u, const char *folder)
{
	device_users_read_guests(u);
	for (size_t i = 0; i < u->n_holds; i++)
		if (strcmp(u->holds[i].folder, folder) == 0)
			return &u->holds[i];
	return NULL;
}

static bool has_other_guest(struct device_users *u, const char *folder, const char *uuid)
{
	device_users_read_guests(u);
	for (size_t i = 0; i < u->n_holds; i++) {
		const struct device_hold *h = &u->holds[i];
		bool takes = strcmp(h->folder, folder) == 0 ? !h->shared
							    : storage_lies_in(h->folder, folder);

		if (takes && strcasecmp(h->uuid, uuid) != 0)
			return true;
	}
	return false;
}

/* ---- the host */

/* Being up is not enough: NetworkManager brings up every adapter. */
static bool interface_is_used(struct device_users *u, const char *name)
{
	const struct host_link *link;

	if (!u->links_read)
		free(host_links_read(&u->links));
	u->links_read = true;
	for (size_t i = 0; i < u->links.count; i++)
		if (strcmp(u->links.at[i].parent, name) == 0)
			return true;
	link = host_link_named(&u->links, name);
	return !link || *link->address || *link->master;
}

/* Mounts, swap, LVM, RAID, multipath, ZFS and Ceph all claim the disk or a partition; see open(2). */
static bool disk_is_used(const char *name)
{
	_cleanup_free_ char *node = hv_xasprintf("%s/dev/%s", device_root, name);
	_cleanup_close_ int fd = open(node, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);

	/* Another thread's look claims it too, for a moment. */
	if (fd < 0 && errno == EBUSY) {
		poll(NULL, 0, SECOND_LOOK_MS);
		fd = open(node, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
	}
	return fd < 0 && errno != ENOMEDIUM;
}

/* NULL: the folder is no disk's. With NVMe's multipath, nvme0c1n2 is a path to the disk nvme0n2. */
static char *disk_name(const char *parent, const char *name)
{
	const char *path = strchr(name, 'c'), *space = path ? strchr(path, 'n') : NULL;

	if (strcmp(parent, "block") == 0)
		return hv_xstrdup(name);
	if (!text_starts(parent, "nvme") || !text_starts(name, "nvme") || !strchr(name + 1, 'n'))
		return NULL;
	return space ? hv_xasprintf("%.*s%s", (int)(path - name), name, space) : hv_xstrdup(name);
}

static void read_gpu_files(struct device_users *u)
{
	_cleanup_free_ char *pattern = hv_xasprintf("%s/proc/[1-9]*/fd/*", device_root);
	_cleanup_(globfree) glob_t fds = {0};

	buffer_printf(&u->gpu_files, "\n");
	glob(pattern, GLOB_NOSORT, NULL, &fds);
	for (size_t i = 0; i < fds.gl_pathc; i++) {
		const char *pid = fds.gl_pathv[i] + strlen(device_root) + strlen("/proc/");
		char file[32] = "";

		if (readlink(fds.gl_pathv[i], file, sizeof(file) - 1) > 0 &&
		    (text_starts(file, "/dev/dri/") || text_starts(file, "/dev/nvidia")))
			buffer_printf(&u->gpu_files, "%s %lu\n", file, strtoul(pid, NULL, 10));
	}
}

/* Taking a GPU from its driver while a program has it open hangs libvirt, or the kernel. */
static char *gpu_user(struct device_users *u, const char *start, const char *name)
{
	_cleanup_free_ char *line = hv_xasprintf("\n%s%s ", start, name);
	const char *found;

	if (!u->gpu_files.len)
		read_gpu_files(u);
	found = strstr(u->gpu_files.data, line);
	return found ? hv_xasprintf("the host, where process %lu has %s%s open",
				    strtoul(found + strlen(line), NULL, 10), start, name)
		     : NULL;
}

/* NVIDIA's driver has no folder below the card in sysfs. */
static char *nvidia_user(struct device_users *u, const char *folder)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/proc/driver/nvidia/gpus/%s/information",
						 device_root, path_base(folder));
	char text[1024], minor[8];
	const char *line;

	file_peek(path, text, sizeof(text));
	line = strstr(text, "Device Minor:");
	return line && sscanf(line, "Device Minor: %7[0-9]", minor) == 1
		   ? gpu_user(u, "/dev/nvidia", minor)
		   : NULL;
}

static char *user_of_part(struct device_users *u, const FTSENT *e, const char *uuid)
{
	const char *parent = e->fts_parent->fts_name;
	_cleanup_free_ char *disk = disk_name(parent, e->fts_name);
	_cleanup_free_ char *folder = disk ? block_folder(disk) : NULL;

	if (strcmp(parent, "net") == 0 && interface_is_used(u, e->fts_name))
		return hv_xasprintf("the host, for interface %s", e->fts_name);
	if (strcmp(parent, "drm") == 0)
		return gpu_user(u, "/dev/dri/", e->fts_name);
	if (folder && has_other_guest(u, folder, uuid))
		return hv_xasprintf("another VM, for disk %s", disk);
	return disk && disk_is_used(disk) ? hv_xasprintf("the host, for disk %s", disk) : NULL;
}

static char *user_below(struct device_users *u, const char *folder, const char *uuid)
{
	FTS *walk = fts_open((char *[]){(char *)folder, NULL},
			     FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
	char *user = NULL;

	if (!walk)
		return hv_xasprintf("the host, perhaps: %s", strerror(errno));
	for (const FTSENT *e; !user && (e = fts_read(walk));)
		if (e->fts_info == FTS_D && e->fts_level > FTS_ROOTLEVEL)
			user = user_of_part(u, e, uuid);
	fts_close(walk);
	return user ? user : nvidia_user(u, folder);
}

char *device_user(struct device_users *u, const char *folder, const char *uuid)
{
	_cleanup_free_ char *functions = device_attribute(folder, "sriov_numvfs");

	if (strtoul(functions, NULL, 10))
		return hv_xstrdup("the host, for its virtual functions");
	return has_other_guest(u, folder, uuid) ? hv_xstrdup("another VM")
						: user_below(u, folder, uuid);
}
