/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/host_links.h"

#include "base/child.h"
#include "base/utf8.h"

#include <errno.h>
#include <jansson.h>
#include <linux/ethtool.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define IP_MS 20000

static const char *text_at(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static uint32_t number_at(const json_t *object, const char *key)
{
	return (uint32_t)json_integer_value(json_object_get(object, key));
}

static bool has_word(const json_t *object, const char *key, const char *word)
{
	const json_t *words = json_object_get(object, key);

	for (size_t i = 0; i < json_array_size(words); i++) {
		const char *text = json_string_value(json_array_get(words, i));

		if (text && strcmp(text, word) == 0)
			return true;
	}
	return false;
}

static bool is_routable(const char *address)
{
	return *address && strncmp(address, "fe80:", 5) != 0;
}

static const char *first_address(const json_t *link)
{
	const json_t *addresses = json_object_get(link, "addr_info");

	for (size_t i = 0; i < json_array_size(addresses); i++) {
		const char *address = text_at(json_array_get(addresses, i), "local");

		if (is_routable(address))
			return address;
	}
	return "";
}

static struct host_link link_of(const json_t *link)
{
	const json_t *info = json_object_get(link, "linkinfo");
	const json_t *data = json_object_get(info, "info_data");
	const json_t *as_member = json_object_get(info, "info_slave_data");
	bool tagged = strcmp(text_at(info, "info_kind"), "vlan") == 0 &&
		      strcmp(text_at(data, "protocol"), "802.1Q") == 0;
	const json_t *vxlan = strcmp(text_at(info, "info_kind"), "vxlan") == 0 ? data : NULL;

	return (struct host_link){
	    .name = text_at(link, "ifname"),
	    .kind = text_at(info, "info_kind"),
	    .parent = text_at(link, "link"),
	    .master = text_at(link, "master"),
	    .address = first_address(link),
	    .mac = text_at(link, "address"),
	    .alias = text_at(link, "ifalias"),
	    .tunnel_from = text_at(vxlan, *text_at(vxlan, "local6") ? "local6" : "local"),
	    .vni = number_at(vxlan, "id"),
	    .vlan = tagged ? number_at(data, "id") : 0,
	    .index = number_at(link, "ifindex"),
	    .mtu = number_at(link, "mtu"),
	    .ethernet = strcmp(text_at(link, "link_type"), "ether") == 0,
	    .up = has_word(link, "flags", "UP"),
	    .filters_vlans = number_at(data, "vlan_filtering") != 0,
	    .no_carrier = has_word(link, "flags", "NO-CARRIER"),
	    .unmonitored = strcmp(text_at(info, "info_kind"), "bond") == 0 &&
			   !number_at(data, "miimon") && !number_at(data, "arp_interval"),
	    .standby = strcmp(text_at(as_member, "state"), "BACKUP") == 0,
	    .own = strcmp(text_at(link, "group"), OWN_LINK_GROUP) == 0};
}

bool host_links_parse(const char *text, struct host_links *ret)
{
	/* ip prints an alias as it was given, which may be in any encoding. */
	_cleanup_free_ char *clean = utf8_clean(hv_xstrdup(text));

	ret->json = json_loads(clean, 0, NULL);
	ret->vlans = NULL;
	ret->at = hv_xcalloc(json_array_size(ret->json) + 1, sizeof(*ret->at));
	for (ret->count = 0; ret->count < json_array_size(ret->json); ret->count++)
		ret->at[ret->count] = link_of(json_array_get(ret->json, ret->count));
	return json_is_array(ret->json);
}

void host_links_done(struct host_links *links)
{
	json_decref(links->json);
	json_decref(links->vlans);
	free(links->at);
	*links = (struct host_links){0};
}

const struct host_link *host_link_named(const struct host_links *links, const char *name)
{
	for (size_t i = 0; *name && i < links->count; i++)
		if (strcmp(links->at[i].name, name) == 0)
			return &links->at[i];
	for (size_t i = 0; *name && i < links->count; i++)
		if (has_word(json_array_get(links->json, i), "altnames", name))
			return &links->at[i];
	return NULL;
}

const struct host_link *host_link_with(const struct host_links *links, const char *address)
{
	for (size_t i = 0; i < links->count; i++) {
		const json_t *all = json_object_get(json_array_get(links->json, i), "addr_info");

		for (size_t k = 0; k < json_array_size(all); k++)
			if (strcmp(text_at(json_array_get(all, k), "local"), address) == 0)
				return &links->at[i];
	}
	return NULL;
}

static enum vlan_use use_in(const json_t *ranges, uint32_t vlan)
{
	for (size_t i = 0; i < json_array_size(ranges); i++) {
		const json_t *range = json_array_get(ranges, i);
		uint32_t first = number_at(range, "vlan");

		if (vlan == first || (vlan > first && vlan <= number_at(range, "vlanEnd")))
			return has_word(range, "flags", "PVID") ||
				       has_word(range, "flags", "Egress Untagged")
				   ? VLAN_UNTAGGED
				   : VLAN_TAGGED;
	}
	return VLAN_ABSENT;
}

enum vlan_use host_link_vlan_use(const struct host_links *links, const char *name, uint32_t vlan)
{
	for (size_t i = 0; i < json_array_size(links->vlans); i++) {
		const json_t *link = json_array_get(links->vlans, i);

		if (strcmp(text_at(link, "ifname"), name) == 0)
			return use_in(json_object_get(link, "vlans"), vlan);
	}
	return VLAN_ABSENT;
}

char **host_link_addresses(const struct host_links *links, const struct host_link *link,
			   size_t *ret_count)
{
	const json_t *all =
	    json_object_get(json_array_get(links->json, (size_t)(link - links->at)), "addr_info");
	char **list = hv_xcalloc(json_array_size(all) + 1, sizeof(*list));

	*ret_count = 0;
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *a = json_array_get(all, i);

		if (is_routable(text_at(a, "local")))
			list[(*ret_count)++] =
			    hv_xasprintf("%s/%u", text_at(a, "local"), number_at(a, "prefixlen"));
	}
	return list;
}

/* ---- running ip */

static char *run(const char *const argv[], const char *input, char **ret_output)
{
	_cleanup_child_ struct child *ip =
	    child_start(&(struct child_spec){.argv = argv,
					     .in = input ? 0 : CHILD_NOTHING,
					     .input = input,
					     .input_len = input ? strlen(input) : 0,
					     .out = CHILD_KEEP,
					     .err = CHILD_KEEP,
					     .timeout_ms = IP_MS});
	const struct child_result *r = child_wait(ip, CHILD_FOREVER);
	const char *errors = r->errors;
	int status = r->status;

	*ret_output = hv_xstrdup(r->output);
	if (status < 0)
		return hv_xasprintf("%s (package iproute2) cannot be run: %s", argv[0],
				    strerror(-status));
	if (status && !*errors)
		return hv_xasprintf("%s has ended with status %d", argv[0], status);
	return status ? hv_xstrndup(errors, strcspn(errors, "\n")) : NULL;
}

static char *read_vlans(struct host_links *links)
{
	static const char *const argv[] = {"bridge", "-json", "-compressvlans", "vlan", NULL};
	_cleanup_free_ char *output = NULL;
	char *failure = run(argv, NULL, &output);

	links->vlans = json_loads(output, 0, NULL);
	return failure;
}

char *host_links_read(struct host_links *ret)
{
	static const char *const argv[] = {"ip", "-details", "-json", "address", NULL};
	_cleanup_free_ char *output = NULL;
	char *failure = run(argv, NULL, &output);

	if (!failure && !host_links_parse(output, ret))
		return hv_xstrdup("the output of 'ip -details -json address' is not JSON");
	for (size_t i = 0; !failure && i < ret->count; i++)
		if (ret->at[i].filters_vlans)
			return read_vlans(ret);
	return failure;
}

char *host_links_change(const char *const argv[])
{
	_cleanup_free_ char *output = NULL;

	return run(argv, NULL, &output);
}

char *host_links_batch(const char *program, const char *lines)
{
	_cleanup_free_ char *output = NULL;

	return run((const char *const[]){program, "-force", "-batch", "-", NULL}, lines, &output);
}

/* ---- changes */

int host_links_watch(void)
{
	const struct sockaddr_nl links = {.nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);

	if (fd < 0 || bind(fd, (const struct sockaddr *)&links, sizeof(links)) == 0)
		return fd;
	close(fd);
	return -1;
}

bool host_links_watch_clear(int fd)
{
	bool changed = false;
	char byte;

	while (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS)
		changed = true;
	return changed;
}

char *host_link_driver(const char *name)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};
	struct ifreq request = {.ifr_data = (char *)&info};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool known;

	if (fd < 0)
		return NULL;
	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	known = ioctl(fd, SIOCETHTOOL, &request) == 0;
	close(fd);
	return known ? hv_xstrdup(info.driver) : NULL;
}
