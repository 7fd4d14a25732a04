/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/own_link.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* The first two also hold when somebody writes net.ipv6.conf.all.disable_ipv6 again. */
static const struct {
	const char *family, *key, *value;
} no_ip[] = {
    {"ipv6", "accept_ra", "0"},	 {"ipv6", "addr_gen_mode", "1"}, {"ipv6", "disable_ipv6", "1"},
    {"ipv4", "arp_ignore", "8"}, /* else the host answers for the addresses of its other interfaces */
    {"ipv4", "rp_filter", "1"}, /* on an interface without an address this drops all packets */
};

char *own_link_switch_ip_off(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(no_ip); i++) {
		_cleanup_free_ char *path = hv_xasprintf("/proc/sys/net/%s/conf/%s/%s",
							 no_ip[i].family, name, no_ip[i].key);
		int fd = open(path, O_WRONLY | O_CLOEXEC);
		int err = fd < 0 || write(fd, no_ip[i].value, 1) != 1 ? errno : 0;

		if (fd >= 0)
			close(fd);
		if (err && err != ENOENT) /* a kernel without IPv6 */
			return hv_xasprintf("%s cannot be written: %s", path, strerror(err));
	}
	return NULL;
}

const struct host_link *own_link(const struct host_links *links, const char *name)
{
	const struct host_link *link = host_link_named(links, name);

	return link && link->own ? link : NULL;
}
