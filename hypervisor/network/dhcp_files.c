/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/dhcp_files.h"

#include "base/subnet.h"
#include "proto/network_name.h"
#include "proto/text_digest.h"

#include <netinet/ether.h>
#include <sys/socket.h>

#define LEASE_TIME "1h"
/* dnsmasq binds a DHCPv6 lease to the client's DUID, which firmware, an installer and the system each choose anew. */
#define LEASE_TIME_6 "10m"
#define LABEL_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"
/* A guest that renews after a failover is not known yet, so the server must be authoritative. */
#define FIXED                                                                                      \
	"interface=eth0\nno-hosts\nno-resolv\nleasefile-ro\npid-file=\nlog-facility=-\nquiet-"     \
	"dhcp\n"                                                                                   \
	"quiet-dhcp6\nquiet-ra\nno-ping\ndhcp-authoritative\ndhcp-ignore=tag:!known\n"             \
	"dhcp-ignore-names\ndhcp-ignore-clid\ndhcp-lease-max=1000000\ndomain-needed\n"

char *dhcp_port_of(const char *bridge)
{
	_cleanup_free_ char *digest = text_digest(bridge);

	return hv_xasprintf(SERVER_PORT_PREFIX "%.12s", digest);
}

char *dhcp_mac_of(const char *bridge)
{
	_cleanup_free_ char *d = text_digest(bridge);

	return hv_xasprintf("02:%.2s:%.2s:%.2s:%.2s:%.2s", d, d + 2, d + 4, d + 6, d + 8);
}

static bool is_made_of(const char *text, const char *letters)
{
	return *text && !text[strspn(text, letters)];
}

static void put_address(struct buffer *out, const struct ip_address *ip)
{
	buffer_printf(out, ip->family == AF_INET ? ",%s" : ",[%s]", ip_text(ip).text);
}

/* An option without a value is not sent. Without one dnsmasq would name itself. */
static void put_name_servers(struct buffer *out, const Hv__DhcpNetwork *net, int family)
{
	struct ip_address ip;

	if (!net->n_dns)
		return;
	buffer_printf(out, "dhcp-option=%s:dns-server", family == AF_INET ? "option" : "option6");
	for (size_t i = 0; i < net->n_dns; i++)
		if (ip_read(net->dns[i], &ip) && ip.family == family)
			put_address(out, &ip);
	buffer_printf(out, "\n");
}

/* The server is no router: it names the gateway, or none, and its advertisements have no lifetime. */
static void put_subnet(struct buffer *out, const Hv__DhcpNetwork *net, const Hv__DhcpSubnet *s)
{
	struct ip_address network, gateway;
	const unsigned prefix = subnet_read(s->subnet, &network);
	_cleanup_free_ char *mac = dhcp_mac_of(net->bridge);

	if (!prefix)
		return;
	buffer_printf(out, "# %s/%u, at %s\n", ip_text(&network).text, prefix,
		      is_made_of(s->server, "0123456789abcdef.:") ? s->server : "");
	put_name_servers(out, net, network.family);
	if (network.family == AF_INET6) {
		buffer_printf(out,
			      "dhcp-match=set:firmware,option6:61\ndhcp-ignore=tag:firmware\n");
		buffer_printf(out, "dhcp-range=%s,static,%u," LEASE_TIME_6 "\n",
			      ip_text(&network).text, prefix);
		buffer_printf(out, "enable-ra\nra-param=eth0,0,0\ndhcp-duid=0,%s\n", mac);
		return;
	}
	buffer_printf(out, "dhcp-range=%s,static," LEASE_TIME "\ndhcp-option=option:router",
		      ip_text(&network).text);
	if (ip_read(s->gateway, &gateway))
		put_address(out, &gateway);
	buffer_printf(out, "\ndhcp-option=tag:gateway,option:router\n");
	if (net->mtu)
		buffer_printf(out, "dhcp-option=option:mtu,%u\n", net->mtu);
}

static char *config_of(const Hv__DhcpNetwork *net, const char *domain, const char *folder)
{
	struct buffer out = {0};

	buffer_printf(&out,
		      FIXED "dhcp-hostsfile=%s/" DHCP_LEASES "\naddn-hosts=%s/" DHCP_NAMES "\n",
		      folder, folder);
	buffer_printf(&out, "domain=%s\ndhcp-option=option:domain-search,%s\n", domain, domain);
	buffer_printf(&out, "dhcp-option=option6:domain-search,%s\n", domain);
	/* Other servers may know more names of a company's own domain. */
	if (!net->forwards || text_ends(domain, ".internal"))
		buffer_printf(&out, "local=/%s/\n", domain);
	if (net->forwards)
		buffer_printf(&out, "server=127.0.0.1#%d\n", DHCP_RELAY_PORT);
	for (size_t i = 0; i < net->n_subnets; i++)
		put_subnet(&out, net, net->subnets[i]);
	return out.data;
}

static bool is_gateway(const Hv__DhcpNetwork *net, const Hv__DhcpLease *lease)
{
	for (size_t i = 0; i < net->n_subnets; i++)
		if (texts_have(lease->addresses, lease->n_addresses, net->subnets[i]->gateway))
			return true;
	return false;
}

/* A lease's line has no name, since dnsmasq would take one such as "ignore" or "12h" for a word of its own. */
static void put_lease(const Hv__DhcpNetwork *net, const Hv__DhcpLease *lease, const char *domain,
		      struct buffer *leases, struct buffer *names)
{
	struct ether_addr mac;
	struct ip_address ip;

	if (!is_made_of(lease->mac, "0123456789abcdef:") || !ether_aton_r(lease->mac, &mac))
		return;
	buffer_printf(leases, "%s%s", lease->mac, is_gateway(net, lease) ? ",set:gateway" : "");
	for (size_t i = 0; i < lease->n_addresses; i++) {
		if (!ip_read(lease->addresses[i], &ip))
			continue;
		put_address(leases, &ip);
		if (is_made_of(lease->host_name, LABEL_LETTERS))
			buffer_printf(names, "%s %s.%s %s\n", ip_text(&ip).text, lease->host_name,
				      domain, lease->host_name);
	}
	buffer_printf(leases, "\n");
}

struct dhcp_files dhcp_files_of(const Hv__DhcpNetwork *net, const char *folder)
{
	const char *domain = is_made_of(net->domain, LABEL_LETTERS ".") ? net->domain : "internal";
	struct buffer leases = {0}, names = {0};

	for (size_t i = 0; i < net->n_leases; i++)
		put_lease(net, net->leases[i], domain, &leases, &names);
	return (struct dhcp_files){config_of(net, domain, folder), buffer_take(&leases),
				   buffer_take(&names)};
}

void dhcp_files_done(struct dhcp_files *f)
{
	free(f->config);
	free(f->leases);
	free(f->names);
}

bool dhcp_only_adds(const char *before, const char *after)
{
	while (*before && *after) {
		const size_t len = strcspn(after, "\n") + (strchr(after, '\n') != NULL);

		if (strncmp(before, after, len) == 0)
			before += len;
		after += len;
	}
	return !*before;
}
