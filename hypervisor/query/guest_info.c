/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm info`. jansson's getters accept NULL and wrong types, which a guest may send anywhere. */
#include "hypervisor/guest/text.h"
#include "hypervisor/query/guest_call.h"

#include <arpa/inet.h>
#include <string.h>

#define FIELD_MAX 128
#define LIST_MAX 64

static char *text_of(const json_t *object, const char *key)
{
	return guest_text(json_string_value(json_object_get(object, key)), FIELD_MAX);
}

static uint64_t number_of(const json_t *object, const char *key)
{
	json_int_t n = json_integer_value(json_object_get(object, key));

	return n > 0 ? (uint64_t)n : 0;
}

static size_t capped_size(const json_t *list, Hv__GuestInfo *info)
{
	if (json_array_size(list) <= LIST_MAX)
		return json_array_size(list);
	info->truncated = true;
	return LIST_MAX;
}

static void read_agent(const json_t *result, Hv__GuestInfo *info)
{
	info->agent_version = text_of(result, "version");
}

static void read_hostname(const json_t *result, Hv__GuestInfo *info)
{
	info->hostname = text_of(result, "host-name");
}

static void read_system(const json_t *result, Hv__GuestInfo *info)
{
	info->os = text_of(result, json_object_get(result, "pretty-name") ? "pretty-name" : "name");
	info->kernel = text_of(result, "kernel-release");
	info->machine = text_of(result, "machine");
}

static void read_timezone(const json_t *result, Hv__GuestInfo *info)
{
	info->timezone = text_of(result, "zone");
}

/* Scripts hand addresses to ssh and the like, so only real ones pass. */
static void add_address(const json_t *item, Hv__GuestInterface *interface)
{
	_cleanup_free_ char *address = text_of(item, "ip-address");
	uint64_t prefix = number_of(item, "prefix");
	struct in6_addr binary;

	address[strcspn(address, "%")] = '\0'; /* Windows appends the zone */
	if ((inet_pton(AF_INET, address, &binary) == 1 && prefix <= 32) ||
	    (inet_pton(AF_INET6, address, &binary) == 1 && prefix <= 128))
		MESSAGE_APPEND(interface, addresses,
			       hv_xasprintf("%s/%u", address, (unsigned)prefix));
}

static void read_interfaces(const json_t *result, Hv__GuestInfo *info)
{
	for (size_t i = 0; i < capped_size(result, info); i++) {
		const json_t *item = json_array_get(result, i);
		const json_t *addresses = json_object_get(item, "ip-addresses");
		Hv__GuestInterface *interface = MESSAGE_NEW(guest_interface);

		interface->name = text_of(item, "name");
		interface->mac = text_of(item, "hardware-address");
		for (size_t k = 0; k < capped_size(addresses, info); k++)
			add_address(json_array_get(addresses, k), interface);
		MESSAGE_APPEND(info, interfaces, interface);
	}
}

static void read_filesystems(const json_t *result, Hv__GuestInfo *info)
{
	for (size_t i = 0; i < capped_size(result, info); i++) {
		const json_t *item = json_array_get(result, i);
		Hv__GuestFilesystem *fs = MESSAGE_NEW(guest_filesystem);

		fs->mountpoint = text_of(item, "mountpoint");
		fs->type = text_of(item, "type");
		fs->device = text_of(item, "name");
		fs->total_bytes = number_of(item, "total-bytes");
		fs->used_bytes = number_of(item, "used-bytes");
		if (fs->used_bytes > fs->total_bytes)
			fs->used_bytes = fs->total_bytes;
		MESSAGE_APPEND(info, filesystems, fs);
	}
}

static const struct {
	const char *command;
	void (*read)(const json_t *result, Hv__GuestInfo *info);
} parts[] = {
    {"guest-info", read_agent},
    {"guest-get-host-name", read_hostname},
    {"guest-get-osinfo", read_system},
    {"guest-get-timezone", read_timezone},
    {"guest-network-get-interfaces", read_interfaces},
    {"guest-get-fsinfo", read_filesystems},
};

enum hv_rc query_guest_info(struct query *q, const Hv__NoArguments *request _unused_,
			    Hv__GuestInfo *reply)
{
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		json_auto_t *result = NULL;
		enum hv_rc rc = guest_call_agent(q, parts[i].command, NULL, &result);

		if (rc == HV_OK)
			parts[i].read(result, reply);
		else if (rc == HV_FAILED && i > 0) /* every agent allows the first command */
			MESSAGE_APPEND(reply, refused, hv_xstrdup(parts[i].command));
		else
			return rc;
	}
	return HV_OK;
}
