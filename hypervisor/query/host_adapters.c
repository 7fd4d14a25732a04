/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The network interfaces, for `host adapters`. */
#include "base/file.h"
#include "base/host_links.h"
#include "base/text.h"
#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/query/query.h"

#include <limits.h>

#define ADAPTERS_MAX 4096

/* 0: the driver does not tell. */
static uint64_t sysfs_number(const char *link, const char *file)
{
	_cleanup_free_ char *path = hv_xasprintf("/sys/class/net/%s/%s", link, file);
	char text[32];

	return file_peek(path, text, sizeof(text)) > 0 && *text != '-' ? strtoull(text, NULL, 10)
								       : 0;
}

static void read_hardware(Hv__HostAdapter *a)
{
	_cleanup_free_ char *path = hv_xasprintf("/sys/class/net/%s/device/driver", a->name);
	char target[PATH_MAX] = "";

	if (readlink(path, target, sizeof(target) - 1) > 0)
		message_set(&a->driver, path_base(target));
	/* Virtual interfaces make their speed up. */
	if (strcmp(a->kind, "adapter") == 0 || strcmp(a->kind, "bond") == 0)
		a->speed_mbit = (uint32_t)sysfs_number(a->name, "speed");
	a->errors = sysfs_number(a->name, "statistics/rx_errors") +
		    sysfs_number(a->name, "statistics/tx_errors");
}

static bool is_guests(const struct host_link *l)
{
	return strcmp(l->kind, "macvtap") == 0 ||
	       (strcmp(l->kind, "tun") == 0 &&
		(*l->master || text_starts(l->name, "vnet") || nic_is_filter_tap(l->name)));
}

static Hv__HostAdapter *adapter_of(const struct host_links *links, const struct host_link *l)
{
	Hv__HostAdapter *a = MESSAGE_NEW(host_adapter);

	message_set(&a->name, l->name);
	message_set(&a->kind, *l->kind ? l->kind : "adapter");
	message_set(&a->state, !l->up	       ? "down"
			       : l->no_carrier ? "no-link"
			       : l->standby    ? "standby"
					       : "up");
	message_set(&a->mac, l->mac);
	message_set(&a->master, l->master);
	message_set(&a->parent, l->parent);
	a->mtu = l->mtu;
	a->vlan = l->vlan;
	a->addresses = host_link_addresses(links, l, &a->n_addresses);
	for (size_t i = 0; i < links->count; i++)
		a->guests += strcmp(links->at[i].master, l->name) == 0 && is_guests(&links->at[i]);
	read_hardware(a);
	return a;
}

enum hv_rc query_adapters(struct query *q, const Hv__NoArguments *request _unused_,
			  Hv__HostAdapters *reply)
{
	_cleanup_links_ struct host_links links = {0};
	_cleanup_free_ char *failure = host_links_read(&links);

	if (failure)
		return query_fail(q, HV_FAILED, NULL, "%s", failure);
	for (size_t i = 0; i < links.count && reply->n_adapters < ADAPTERS_MAX; i++)
		if (strcmp(links.at[i].name, "lo") != 0 && !is_guests(&links.at[i]))
			MESSAGE_APPEND(reply, adapters, adapter_of(&links, &links.at[i]));
	return HV_OK;
}
