/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/rbd_disk.h"

#include "proto/message.h"

static void add_monitor(Hv__RbdImage *image, const char *host, const char *port)
{
	bool ipv6 = strchr(host, ':') && *host != '[';
	_cleanup_free_ char *all =
	    hv_xasprintf("%s%s%s%s%s%s%s", image->monitors, *image->monitors ? "," : "",
			 ipv6 ? "[" : "", host, ipv6 ? "]" : "", *port ? ":" : "", port);

	message_set(&image->monitors, all);
}

Hv__RbdImage *rbd_disk_read(xmlNodePtr disk)
{
	xmlNodePtr source = tree_child(disk, "source");
	xmlNodePtr auth = tree_child(tree_child(source, "auth") ? source : disk, "auth");
	const char *name = disk_image(disk);
	Hv__RbdImage *image;

	if (!name)
		return NULL;
	image = MESSAGE_NEW(rbd_image);
	image->pool = hv_xstrndup(name, strcspn(name, "/"));
	image->name = hv_xstrdup(name + strlen(image->pool) + 1);
	image->config = hv_xstrdup(tree_get(source, "config", "file"));
	image->user = hv_xstrdup(tree_get(auth, NULL, "username"));
	image->secret_uuid = hv_xstrdup(tree_get(auth, "secret", "uuid"));
	image->secret_usage = hv_xstrdup(tree_get(auth, "secret", "usage"));
	TREE_NAMED (host, source, "host")
		add_monitor(image, tree_get(host, NULL, "name"), tree_get(host, NULL, "port"));
	return image;
}

const char *rbd_image_at(const char *path)
{
	return rbd_in_pool(path) ? path + strlen(HV_RBD) : NULL;
}

char *disk_path(xmlNodePtr disk)
{
	return hv_xasprintf("%s%s", disk_image(disk) ? HV_RBD : "", device_source(disk));
}

bool rbd_disk_is_plain(xmlNodePtr disk)
{
	xmlNodePtr source = tree_child(disk, "source");

	return disk_image(disk) &&
	       (tree_is(disk, "driver", "type", "raw") || tree_is(disk, "driver", "type", "")) &&
	       !tree_child(source, "slices") && !tree_child(source, "snapshot") &&
	       !tree_child(source, "encryption") && !tree_child(disk, "encryption");
}

void rbd_disk_write(xmlNodePtr disk, const char *place, const char *source, const char *name)
{
	const char *pool = place + strlen(HV_RBD), *monitors = rbd_source_monitors(source);
	_cleanup_free_ char *image = hv_xasprintf("%s/%s", pool, name);
	_cleanup_free_ char *usage = hv_xasprintf(RBD_SECRET_USAGE "%s", pool);
	_cleanup_free_ char *user = rbd_source_user(source);
	struct rbd_monitor monitor;
	xmlNodePtr n;

	tree_set(disk, NULL, "type", "network");
	tree_set(disk, "driver", "name", "qemu");
	tree_set(disk, "driver", "type", "raw");
	tree_drop_all(disk, "source");
	n = tree_add(disk, "source");
	tree_set(n, NULL, "protocol", "rbd");
	tree_set(n, NULL, "name", image);
	while (rbd_monitor_next(&monitors, &monitor)) {
		xmlNodePtr host = tree_add(n, "host");

		tree_set(host, NULL, "name", monitor.host);
		if (*monitor.port)
			tree_set(host, NULL, "port", monitor.port);
	}
	tree_set(n, "auth", "username", user);
	tree_set(tree_child(n, "auth"), "secret", "type", "ceph");
	tree_set(tree_child(n, "auth"), "secret", "usage", usage);
}
