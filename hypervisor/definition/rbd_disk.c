/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/rbd_disk.h"

#include "proto/message.h"
#include "proto/volume_name.h"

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

void rbd_disk_set_way(xmlNodePtr disk, const Hv__RbdImage *way)
{
	xmlNodePtr source = tree_child(disk, "source"), auth;
	const char *monitors = way->monitors;
	struct rbd_monitor monitor;

	tree_drop_all(source, "host");
	while (rbd_monitor_next(&monitors, &monitor)) {
		xmlNodePtr host = tree_add(source, "host");

		tree_set(host, NULL, "name", monitor.host);
		if (*monitor.port)
			tree_set(host, NULL, "port", monitor.port);
	}
	if (!*way->secret_usage)
		return;
	tree_drop_all(disk, "auth");
	tree_drop_all(source, "auth");
	auth = tree_add(source, "auth");
	tree_set(auth, NULL, "username", way->user);
	tree_set(auth, "secret", "type", "ceph");
	tree_set(auth, "secret", "usage", way->secret_usage);
}

void rbd_disk_write(xmlNodePtr disk, const char *place, const char *source, const char *name)
{
	const char *pool = volume_name_bare(place);
	_cleanup_free_ char *image = hv_xasprintf("%s/%s", pool, name);
	_cleanup_message_ Hv__RbdImage *way = MESSAGE_NEW(rbd_image);

	way->monitors = hv_xstrdup(rbd_source_monitors(source));
	way->user = rbd_source_user(source);
	way->secret_usage = hv_xasprintf(RBD_SECRET_USAGE "%s", pool);
	tree_set(disk, NULL, "type", "network");
	tree_set(disk, "driver", "name", "qemu");
	tree_set(disk, "driver", "type", "raw");
	tree_drop_all(disk, "source");
	tree_set(disk, "source", "protocol", "rbd");
	tree_set(disk, "source", "name", image);
	rbd_disk_set_way(disk, way);
}
