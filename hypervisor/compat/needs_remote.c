/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The needs of network disks: QEMU's driver for the protocol, and a server that takes connections. */
#include "hypervisor/compat/needs.h"

#include "storage/rbd/host/rbd_keys.h"
#include "hypervisor/definition/rbd_disk.h"
#include "hypervisor/migration/reach.h"
#include "hypervisor/storage/file_use.h"
#include "proto/message.h"
#include "storage/program.h"
#include "storage/qemu_img.h"

#include <string.h>

#define DRIVER_MS 5000
#define SERVERS_MAX 16 /* of one disk; each may take REACH_MS */

/* libvirt and QEMU have the same names for them. A monitor of Ceph may speak either version. */
static const struct protocol {
	const char *name, *ports[2];
} protocols[] = {
    {"rbd", {"3300", "6789"}}, {"iscsi", {"3260"}}, {"nbd", {"10809"}}, {"gluster", {"24007"}},
    {"nfs", {"2049"}},	       {"ssh", {"22"}},	    {"http", {"80"}},	{"https", {"443"}},
    {"ftp", {"21"}},	       {"ftps", {"990"}},
};

/* ---- reading */

static void append_server(char **servers, const char *host, const char *port)
{
	_cleanup_free_ char *before = *servers;

	*servers = hv_xasprintf("%s%s%s:%s", before ? before : "", before ? " " : "", host, port);
}

/* "HOST:PORT HOST:PORT". NULL: they cannot all be tried, so that a failure would prove nothing. */
static char *servers_of(xmlNodePtr source, const struct protocol *p)
{
	_cleanup_free_ char *servers = NULL;
	size_t count = 0;

	TREE_NAMED (host, source, "host") {
		const char *name = tree_get(host, NULL, "name"),
			   *port = tree_get(host, NULL, "port");
		const char *transport = tree_get(host, NULL, "transport");

		if (!*name || (*transport && strcmp(transport, "tcp") != 0))
			return NULL;
		for (size_t i = 0; i < (*port || !p->ports[1] ? 1 : 2); i++, count++)
			append_server(&servers, name, *port ? port : p->ports[i]);
	}
	return count <= SERVERS_MAX ? steal_ptr(servers) : NULL;
}

/* A storage's settings change while a need is watched, so they are applied at each probe. */
static char *way_text(const Hv__RbdImage *image)
{
	return image ? hv_xasprintf("%s\n%s\n%s\n%s\n%s", image->pool, image->user,
				    image->secret_uuid, image->secret_usage, image->monitors)
		     : hv_xstrdup("");
}

Hv__RbdImage *need_way(const char *text)
{
	Hv__RbdImage *image = MESSAGE_NEW(rbd_image);
	char **fields[] = {&image->pool, &image->user, &image->secret_uuid, &image->secret_usage,
			   &image->monitors};
	_cleanup_free_ char *lines = hv_xstrdup(text);
	char *rest = lines;

	for (size_t i = 0; rest && i < ARRAY_SIZE(fields); i++)
		message_set(fields[i], strsep(&rest, "\n"));
	return image;
}

static void read_source(xmlNodePtr source, bool next, struct need_list *list)
{
	const struct protocol *p = protocols;
	const char *socket = tree_get(source, "host", "socket");
	const char *config = tree_get(source, "config", "file");
	_cleanup_message_ Hv__RbdImage *image = source ? rbd_disk_read(source->parent) : NULL;
	_cleanup_free_ char *servers = NULL, *way = way_text(image);

	while (p < protocols + ARRAY_SIZE(protocols) && !tree_is(source, NULL, "protocol", p->name))
		p++;
	if (p == protocols + ARRAY_SIZE(protocols))
		return;
	needs_add(list, NEED_DRIVER, p->name);
	if (image && *image->user)
		needs_add(list, NEED_RBD_KEY, way);
	if (!next)
		return;
	if (*socket && !tree_next(tree_child(source, "host")->next, "host"))
		needs_add(list, NEED_FILE, socket);
	if (*config)
		needs_add_used(list, NEED_FILE, config, USE_QEMU USE_OWNER);
	servers = servers_of(source, p);
	if (servers)
		needs_add_used(list, NEED_SERVERS, servers, way);
}

void needs_read_remote(xmlDocPtr doc, bool next, struct need_list *list)
{
	read_source(tree_child(tree_child(tree_section(doc, "os"), "nvram"), "source"), next, list);
	TREE_EACH (device, tree_section(doc, "devices")) {
		for (xmlNodePtr n = device; n; n = tree_child(n, "backingStore"))
			read_source(tree_child(n, "source"), next, list);
	}
}

/* A folder, or "s3:https://HOST[:PORT]/..." with an IPv6 address in brackets. */
void needs_read_repository(const char *repository, struct need_list *list)
{
	const char *url = *repository == '/' ? NULL : strstr(repository, "://");
	_cleanup_free_ char *server = url ? hv_xstrndup(url + 3, strcspn(url + 3, "/")) : NULL;
	_cleanup_free_ char *value = NULL;
	const char *port = strstr(repository, "s3:https:") ? "443" : "80";
	char *host = server, *end, *colon;

	if (*repository == '/') {
		value = hv_xasprintf("%s/config", repository);
		needs_add(list, NEED_FILE, value);
	}
	if (!host)
		return;
	host += *host == '[';
	end = host + strcspn(host, host == server ? ":" : "]");
	colon = strchr(end, ':');
	if (colon)
		port = colon + 1;
	*end = '\0';
	append_server(&value, host, port);
	needs_add(list, NEED_SERVERS, value);
}

/* ---- probing */

/*
 * QEMU lists drivers whose modules are not installed, so one must be loaded. Without options it
 * fails before it connects to anything. qemu-img has the modules of the host's QEMU.
 */
char *need_lack_driver(const char *name)
{
	_cleanup_program_ struct program *p = qemu_img_try_driver(name);
	const char *error = program_wait(p, DRIVER_MS) ? program_error(p) : NULL;

	if (!error || !strstr(error, "Unknown driver"))
		return NULL;
	return hv_xasprintf("QEMU has no driver for %s (package qemu-block-extra)", name);
}

/* As servers_of(), with the present monitors of an image's storage. */
static char *present_servers(const struct need *n)
{
	_cleanup_message_ Hv__RbdImage *image = n->use && *n->use ? need_way(n->use) : NULL;
	_cleanup_doc_ xmlDocPtr doc = NULL;

	if (!rbd_keys_follow(image))
		return hv_xstrdup(n->value);
	doc = tree_read("<disk><source/></disk>");
	rbd_disk_set_way(xmlDocGetRootElement(doc), image);
	return servers_of(tree_section(doc, "source"), &protocols[0]);
}

/* The text has no cause, which may differ from try to try: each new text is an entry of the log. */
char *need_lack_server(const struct need *n)
{
	_cleanup_free_ char *servers = present_servers(n),
			    *copy = hv_xstrdup(servers ? servers : "");

	for (char *rest = copy, *host; (host = strsep(&rest, " "));) {
		char *colon = strrchr(host, ':');

		if (!colon)
			return NULL;
		*colon = '\0';
		if (reach_known(host, colon + 1) == 0)
			return NULL;
	}
	return hv_xasprintf("no server of its network disk takes a connection (%.200s)", servers);
}
