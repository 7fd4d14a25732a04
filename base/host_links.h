/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_links.h - this host's network interfaces, read and changed with iproute2's `ip`. Blocks. */
#ifndef HV_BASE_HOST_LINKS_H
#define HV_BASE_HOST_LINKS_H

#include "base/base.h"

/* The group of the interfaces that the cluster has made ("hv"). The kernel sets it as it makes them. */
#define OWN_LINK_GROUP "26742"

/* A text that does not apply is "". */
struct host_link {
	const char *name;
	const char *kind;    /* "bridge", "bond", "vlan" ...; "" for an adapter */
	const char *parent;  /* of a VLAN or macvlan; a veth's peer in this namespace */
	const char *master;  /* its bridge or bond */
	const char *address; /* the first that is not link-local */
	const char *mac, *alias;
	const char *tunnel_from; /* a VXLAN's local address */
	uint32_t vni;
	uint32_t vlan; /* its id in 802.1Q */
	uint32_t index, mtu;
	bool ethernet, up, filters_vlans;
	bool no_carrier; /* it is up, and has no link */
	bool
	    unmonitored; /* a bond without miimon or arp_interval, which never changes its member */
	bool standby;	 /* a bond's member that is not in use */
	bool own;	 /* it is in OWN_LINK_GROUP */
};

struct host_links {
	struct host_link *at;
	size_t count;
	struct json_t *json;  /* owns the texts */
	struct json_t *vlans; /* of `bridge -json vlan`; NULL: no bridge filters them */
};
void host_links_done(struct host_links *links);
#define _cleanup_links_ _cleanup_(host_links_done)

/* From the output of `ip -details -json address`. False: it is something else. */
bool host_links_parse(const char *text, struct host_links *ret);
/* NULL: there is none. Takes alternative names, too. */
const struct host_link *host_link_named(const struct host_links *links, const char *name);
/* The interface that has this address, in its usual notation; or NULL. */
const struct host_link *host_link_with(const struct host_links *links, const char *address);
/* How a VLAN-aware bridge itself, or a port of one, takes part in a VLAN. */
enum vlan_use { VLAN_ABSENT, VLAN_TAGGED, VLAN_UNTAGGED };
enum vlan_use host_link_vlan_use(const struct host_links *links, const char *name, uint32_t vlan);
/* All but the link-local ones, with their prefixes. The caller frees them and the list. */
char **host_link_addresses(const struct host_links *links, const struct host_link *link,
			   size_t *ret_count);

/* Asks the kernel directly. NULL: there is no such interface, or it does not tell. The caller frees. */
char *host_link_driver(const char *name);

/* These return NULL, or the cause of the failure, which the caller frees. */
char *host_links_read(struct host_links *ret);
char *host_links_change(const char *const argv[]);
#define IP_LINK(...) host_links_change((const char *const[]){"ip", "link", __VA_ARGS__, NULL})
#define BRIDGE_VLAN(...)                                                                           \
	host_links_change((const char *const[]){"bridge", "vlan", __VA_ARGS__, NULL})
/* Gives one run of "ip" or "bridge" a command in each line. It goes on after a failure. */
char *host_links_batch(const char *program, const char *lines);

/*
 * A socket that is readable when an interface has changed; -1: the kernel gives none. The second
 * function empties it, and returns whether it was readable.
 */
int host_links_watch(void);
bool host_links_watch_clear(int fd);

#endif
