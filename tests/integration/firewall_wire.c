/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/integration/firewall_wire.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"

#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/ether.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>

#define VLAN 20
#define PAYLOAD 48

struct station stations[STATIONS];
static bool has_vlans;

void command(const char *fmt, ...)
{
	_cleanup_free_ char *line = NULL;
	const char *words[32] = {0};
	char *rest;
	va_list ap;

	va_start(ap, fmt);
	rest = line = hv_xvasprintf(fmt, ap);
	va_end(ap);
	for (size_t i = 0; rest && i + 1 < ARRAY_SIZE(words); i++)
		words[i] = strsep(&rest, " ");
	fflush(stdout);
	if (child_run(&(struct child_spec){.argv = words}) != 0)
		hv_panic(__FILE__, __LINE__, fmt);
}

static void set_sysctl(const char *path, const char *value)
{
	_cleanup_close_ int fd = open(path, O_WRONLY | O_CLOEXEC);

	hv_assert(fd < 0 || fd_write_all(fd, value, strlen(value)));
}

void wire_enter(void)
{
	if (unshare(CLONE_NEWNET | CLONE_NEWNS) != 0) {
		perror("skipped: no network namespace");
		exit(77);
	}
	hv_assert(mount("", "/", "", MS_REC | MS_PRIVATE, NULL) == 0 &&
		  mount("sysfs", "/sys", "sysfs", 0, NULL) == 0);
	set_sysctl("/proc/sys/net/ipv4/conf/all/rp_filter", "0");
	set_sysctl("/proc/sys/net/ipv4/conf/default/rp_filter", "0");
	set_sysctl("/proc/sys/net/ipv6/conf/default/disable_ipv6", "1");
	/* Debian does not load br_netfilter, which would drop some frames by itself. */
	set_sysctl("/proc/sys/net/bridge/bridge-nf-call-iptables", "0");
	set_sysctl("/proc/sys/net/bridge/bridge-nf-call-ip6tables", "0");
	command("ip link add br0 up type bridge mcast_snooping 0");
	hv_assert(tables_open() >= 0);
}

void wire_add_taps(bool vlans)
{
	has_vlans = vlans;
	if (vlans)
		command("ip link set br0 type bridge vlan_filtering 1");
	for (uint8_t i = 0; i < (uint8_t)STATIONS; i++) {
		struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
		struct station *s = &stations[i];

		*s = (struct station){hv_xasprintf("%s%d", i < 2 ? "hvt" : "vnet", i),
				      hv_xasprintf("52:54:00:00:00:A%d", i),
				      {AF_INET, {10, 0, i, 1}},
				      {AF_INET6, {0xfd, 0, 0, i, [15] = 1}},
				      open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC)};
		snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", s->tap);
		hv_assert(ioctl(s->fd, TUNSETIFF, &request) == 0);
		command("ip link set %s master br0 up", s->tap);
		if (vlans)
			command("bridge vlan add dev %s vid %d%s", s->tap, VLAN,
				i == OUTSIDE ? "" : " pvid untagged");
	}
	for (int i = 0, tries = 0; i < GUESTS; usleep(10000)) {
		const struct station *s = &stations[i], *far = &stations[OUTSIDE];

		i += arrives(s, far, packet(s, far, AF_INET, IPPROTO_UDP, 9, 9, 0));
		hv_assert(++tries < 1000);
	}
}

/* ---- plans */

void load(const Hv__FilterPlan *plan)
{
	_cleanup_free_ char *failure = tables_load(plan);

	if (failure)
		hv_panic(__FILE__, __LINE__, failure);
}

Hv__FilterPlan *new_plan(void)
{
	Hv__FilterPlan *plan = MESSAGE_NEW(filter_plan);

	plan->policy = MESSAGE_NEW(filter_policy);
	return plan;
}

Hv__FilterPort *add_port(Hv__FilterPlan *plan, const char *tap, const char *mac, uint32_t guards)
{
	Hv__FilterPort *port = firewall_port_of(NULL, NULL, mac, "br0");

	message_set(&port->tap, tap);
	port->nic->guards = guards;
	MESSAGE_APPEND(plan, ports, port);
	return port;
}

Hv__FilterGroup *add_group(Hv__FilterPlan *plan, const char *name)
{
	Hv__FilterGroup *group = MESSAGE_NEW(filter_group);

	message_set(&group->name, name);
	MESSAGE_APPEND(plan->policy, groups, group);
	return group;
}

Hv__FilterPeer *add_peer(Hv__FilterPlan *plan, const char *name)
{
	Hv__FilterPeer *peer = MESSAGE_NEW(filter_peer);

	message_set(&peer->name, name);
	MESSAGE_APPEND(plan->policy, peers, peer);
	return peer;
}

void join(Hv__FilterPort *port, uint32_t group)
{
	port->groups = hv_xrealloc(port->groups, port->n_groups + 1, sizeof(group));
	port->groups[port->n_groups++] = group;
}

/* ---- frames */

static void put(struct frame *f, const void *bytes, size_t len)
{
	memcpy(f->at + f->len, bytes, len);
	f->len += len;
}

static struct frame summed(struct frame f)
{
	uint8_t *header = f.at + ETH_HLEN;
	unsigned sum = 0;

	header[10] = header[11] = 0;
	for (int i = 0; i < 20; i += 2)
		sum += header[i] << 8 | header[i + 1];
	sum = ~(sum % 0xffff);
	header[10] = (uint8_t)(sum >> 8);
	header[11] = (uint8_t)sum;
	return f;
}

struct frame packet(const struct station *from, const struct station *to, int family,
		    unsigned protocol, unsigned first, unsigned second, uint8_t tcp_flags)
{
	const uint8_t v4[] = {0x08, 0, 0x45, 0, 0, 20 + PAYLOAD, 0, 0, 0, 0, 255, protocol, 0, 0};
	const uint8_t v6[] = {0x86, 0xdd, 0x60, 0, 0, 0, 0, PAYLOAD, protocol, 255};
	const uint8_t payload[PAYLOAD] = {first >> 8, first,   second >> 8, second,
					  0,	      PAYLOAD, [12] = 0x50, tcp_flags};
	const bool is_4 = family == AF_INET;
	struct frame f = {0};

	put(&f, ether_aton(to->mac), ETH_ALEN);
	put(&f, ether_aton(from->mac), ETH_ALEN);
	put(&f, is_4 ? v4 : v6, is_4 ? sizeof(v4) : sizeof(v6));
	put(&f, is_4 ? from->v4.bytes : from->v6.bytes, is_4 ? 4 : 16);
	put(&f, is_4 ? to->v4.bytes : to->v6.bytes, is_4 ? 4 : 16);
	put(&f, payload, sizeof(payload));
	return is_4 ? summed(f) : f;
}

struct frame tagged(struct frame f, uint8_t vlan)
{
	struct frame longer = {0};

	put(&longer, f.at, 12);
	put(&longer, (const uint8_t[]){0x81, 0, 0, vlan}, 4);
	put(&longer, f.at + 12, f.len - 12);
	return longer;
}

/* The kernel forwards a frame within its write(). */
bool arrives(const struct station *from, const struct station *to, struct frame f)
{
	bool found = false;

	if (has_vlans && from->fd == stations[OUTSIDE].fd)
		f = tagged(f, VLAN);
	hv_assert(fd_write_all(from->fd, f.at, f.len));
	for (const struct station *s = stations; s < stations + STATIONS; s++)
		while (read(s->fd, f.at, sizeof(f.at)) > 0)
			found |= s->fd == to->fd;
	return found;
}
