/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/uplink.h"

#include "base/text.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>

/* Where a way ends. Of a bridge's ports only those with the highest value count. */
enum way_end {
	END_INSIDE,  /* at a guest or container */
	END_UNKNOWN, /* as a veth, which is the cable of a host that is a container itself */
	END_ADAPTER,
};

struct way {
	enum way_end end;
	const struct host_link *broken; /* NULL: it works */
};

struct search {
	const struct host_links *links;
	bool *entered; /* for each link; veth pairs may join bridges in a circle */
};

static struct way follow(const struct search *s, const struct host_link *link);

static bool is_kind(const struct host_link *link, const char *kind)
{
	return link && strcmp(link->kind, kind) == 0;
}

/* Docker, Podman, LXC, systemd-nspawn and libvirt give these names. Our own veth leads to a DHCP server. */
static bool leads_to_container(const struct host_link *link)
{
	return is_kind(link, "veth") && !*link->parent &&
	       (link->own || text_starts(link->name, "veth") || text_starts(link->name, "vb-") ||
		text_starts(link->name, "vnet"));
}

static struct way best_port(const struct search *s, const struct host_link *master)
{
	struct way best = {END_INSIDE, NULL};

	for (const struct host_link *l = s->links->at; l < s->links->at + s->links->count; l++) {
		struct way way;

		if (strcmp(l->master, master->name) != 0 || (l->standby && master->unmonitored))
			continue;
		way = follow(s, l);
		if (way.end > best.end || (way.end == best.end && !way.broken))
			best = way;
	}
	return best;
}

static struct way way_below(const struct search *s, const struct host_link *link)
{
	const struct host_link *parent = host_link_named(s->links, link->parent), *beyond;

	if (is_kind(link, "bridge") || is_kind(link, "bond") || is_kind(link, "team"))
		return best_port(s, link);
	if (link->own && link->vni) {
		beyond = host_link_with(s->links, link->tunnel_from);
		return (struct way){END_ADAPTER, beyond ? follow(s, beyond).broken : link};
	}
	if (!is_kind(link, "veth"))
		return parent ? follow(s, parent) : (struct way){END_ADAPTER, NULL};
	beyond = parent ? host_link_named(s->links, parent->master) : NULL;
	return is_kind(beyond, "bridge") ? follow(s, beyond) : (struct way){END_UNKNOWN, NULL};
}

static struct way follow(const struct search *s, const struct host_link *link)
{
	bool *entered = &s->entered[link - s->links->at];
	struct way way = {END_INSIDE, NULL};

	if (*entered || is_kind(link, "tun") || is_kind(link, "dummy") || leads_to_container(link))
		return way;
	*entered = true;
	way = way_below(s, link);
	*entered = false;
	/* A bridge also lacks a carrier while it has no guest. */
	if (is_kind(link, "bridge") ? link->up || way.end == END_INSIDE
				    : link->up && !link->no_carrier)
		return way;
	return (struct way){way.end == END_INSIDE ? END_UNKNOWN : way.end, link};
}

char *uplink_fault(const struct host_links *links, const char *name)
{
	_cleanup_free_ bool *entered = hv_xcalloc(links->count + 1, sizeof(*entered));
	const struct host_link *link = host_link_named(links, name), *master;
	const struct host_link *broken =
	    link ? follow(&(struct search){links, entered}, link).broken : NULL;
	const char *state;

	if (!broken)
		return NULL;
	state = broken->up ? "has no link" : "is down";
	master = broken == link ? NULL : host_link_named(links, broken->master);
	if (master)
		return hv_xasprintf("port %s of %s %s %s", broken->name, master->kind, master->name,
				    state);
	return hv_xasprintf("%s %s %s", is_kind(broken, "bridge") ? "bridge" : "uplink",
			    broken->name, state);
}

char *uplink_address_fault(const struct host_links *links, const struct ifaddrs *a)
{
	/* An address may have a label, such as br0:1. */
	_cleanup_free_ char *name = hv_xstrndup(a->ifa_name, strcspn(a->ifa_name, ":"));

	if (!(a->ifa_flags & IFF_RUNNING))
		return hv_xasprintf("the link of %s is down", a->ifa_name);
	return uplink_fault(links, name);
}
