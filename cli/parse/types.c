/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/types.h"

#include "base/duration.h"
#include "base/text.h"

#include <jansson.h>
#include <string.h>

#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* clang-format off */
#define TYPE(name, of, least, help, ...) {name, help, .kind = TYPE_##of, .role = (least), __VA_ARGS__}
#define LISTED(body, items, field) .request = HV__CONTROL_REQUEST__BODY_##body, .list = (items), .key = (field)
#define FILES .offers = ":files"

static const struct type types[] = {
	TYPE("VM", OBJECT, VIEWER, "a VM's name", LISTED(VM_LIST, "vms", "name")),
	TYPE("HOST", OBJECT, VIEWER, "a host of the cluster", LISTED(STATUS, "nodes", "name")),
	TYPE("STORAGE", OBJECT, VIEWER, "a storage's name", LISTED(STORAGE_LIST, "storages", "name")),
	TYPE("ARRAY", OBJECT, VIEWER, "an iSCSI array of 'array list'", LISTED(ARRAY_LIST, "arrays", "name")),
	TYPE("ZONE", OBJECT, VIEWER, "a room or rack that may fail as a whole", LISTED(STATUS, "zones", "name")),
	TYPE("NETWORK", OBJECT, VIEWER, "a named network", LISTED(NETWORK_LIST, "networks", "name")),
	TYPE("FIREWALL_GROUP", OBJECT, VIEWER, "a firewall group: NAME, or PROJECT:NAME", LISTED(FIREWALL_LIST, "groups", "name")),
	TYPE("NAMED_DEVICE", OBJECT, VIEWER, "a named device of 'device list'", LISTED(NAMED_DEVICES, "devices", "name")),
	TYPE("IMAGE", OBJECT, VIEWER, "an ISO or disk image of 'image list', as STORAGE:NAME"),
	TYPE("ENTRY", OBJECT, VIEWER, "an entry of 'trash list': its ID, or the name of its VM"),
	TYPE("TAG", OBJECT, VIEWER, "a tag of VMs", LISTED(TAG_LIST, "tags", "name")),
	TYPE("RULE", OBJECT, VIEWER, "a placement rule", LISTED(RULE_LIST, "rules", "name")),
	TYPE("SNAPSHOT", OBJECT, VIEWER, "a snapshot of the VM", LISTED(VM_SNAPSHOTS, "snapshots", "name")),
	TYPE("DISK", OBJECT, VIEWER, "a disk of the VM, such as vdb", LISTED(DISK_LIST, "disks", "target")),
	TYPE("DRIVE", OBJECT, VIEWER, "a CD drive of the VM, such as sda"),
	TYPE("NIC", OBJECT, VIEWER, "an interface of the VM, by MAC address or number", LISTED(NIC_LIST, "nics", "mac")),
	TYPE("DEVICE", OBJECT, VIEWER, "a fence device", LISTED(FENCE_LIST, "devices", "device")),
	TYPE("TARGET", OBJECT, VIEWER, "a backup target", LISTED(BACKUP_TARGETS, "targets", "name")),
	TYPE("JOB", OBJECT, VIEWER, "a backup job", LISTED(BACKUP_JOBS, "jobs", "name")),
	TYPE("POINT", OBJECT, VIEWER, "a backup, by its id in 'backups list'"),
	TYPE("RECEIVER", OBJECT, VIEWER, "a receiver of alerts, or an alert program", LISTED(ALERT_LIST, "programs", "name")),
	TYPE("SITE", OBJECT, VIEWER, "a paired site", LISTED(SITE_LIST, "sites", "name")),
	TYPE("PROJECT", OBJECT, VIEWER, "a project", LISTED(PROJECT_LIST, "projects", "name")),
	TYPE("ACCESS_TOKEN", OBJECT, VIEWER, "the name of a token for the remote API", LISTED(ACCESS_TOKEN_LIST, "tokens", "name")),
	TYPE("ID", OBJECT, VIEWER, "an operation's number", LISTED(STATUS, "ops", "id")),
	TYPE("LOGIN", OBJECT, VIEWER, "a login's id in 'access login list', or its user", LISTED(ACCESS_LOGIN_LIST, "logins", "user")),
	TYPE("USER", OBJECT, VIEWER, "a user of the cluster, in 'access user list'", LISTED(ACCESS_USER_LIST, "users", "name")),
	TYPE("BRIDGE", OBJECT, ADMIN, "a bridge of the hosts"),
	TYPE("INTERFACE", OBJECT, ADMIN, "a network adapter or bond of a host"),
	TYPE("WWID", OBJECT, ADMIN, "a LUN of 'storage luns'; also as naa.600..., 0x600... or /dev/mapper/NAME"),
	TYPE("AGENT", OBJECT, ADMIN, "a fence agent's program"),

	TYPE("N", NUMBER, VIEWER, "a whole number"),
	TYPE("INDEX", NUMBER, VIEWER, "the number of an entry of the log"),
	TYPE("PORT", NUMBER, VIEWER, "a TCP port"),
	TYPE("BYTES", NUMBER, VIEWER, "a number of bytes, without a unit"),
	TYPE("PRIORITY", NUMBER, ADMIN, "a whole number; the higher one goes first"),
	TYPE("TIME", DURATION, VIEWER, "a duration such as 90s, 5m, 2h or 1d; a bare number counts seconds", .unit_ms = 1000),
	TYPE("TIME_MS", DURATION, VIEWER, "a duration such as 500ms, 90s or 5m; a bare number counts milliseconds", .unit_ms = 1),
	TYPE("DAYS", DURATION, VIEWER, "a duration such as 7d or 48h; a bare number counts days", .unit_ms = DAY_MS),
	TYPE("DATE", DATE, VIEWER, "a local date such as 2026-11-05 or 2026-11-05T14:30"),
	TYPE("SIZE", SIZE, VIEWER, "a number with a unit, such as 512M, 4G or 1.5T; 1K is 1024 bytes"),
	TYPE("RATE", RATE, VIEWER, "bytes a second, with a unit, such as 50M"),

	TYPE("WHEN", CHOICE, VIEWER, "when to use colours", .offers = "auto|always|never"),
	TYPE("KIND", CHOICE, VIEWER, "the kind of a rule", .offers = "hosts|ban|together|apart|follow|after", .former = "nodes"),
	TYPE("SECTION", CHOICE, VIEWER, "a kind of object in the file of 'export' and 'apply'",
		.offers = "settings|proxy|fence_devices|zones|arrays|storages|networks|devices|alerts|projects|firewall_groups|vms|rules|backup_targets|backup_jobs|replicas|grants|boot_certificates"),
	TYPE("ROLE", CHOICE, VIEWER, "what a grant allows", .offers = "viewer|operator|owner|administrator"),
	TYPE("MODEL", CHOICE, VIEWER, "the model of a network interface", .offers = "virtio|e1000e|e1000|rtl8139|vmxnet3"),
	TYPE("PAGES", CHOICE, VIEWER, "the size of huge pages", .offers = "off|on|2M|1G"),
	TYPE("COLUMN", CHOICE, VIEWER, "a column of 'top'", .offers = "cpu|memory|disk|network|vm"),
	TYPE("KEY", KEY, VIEWER, "a setting of the cluster, or an attribute of a VM"),
	TYPE("SETTING", KEY, VIEWER, "a setting of a disk or a network interface"),

	TYPE("FILE", CONTENT, VIEWER, "a file that hvcluster reads", FILES),
	TYPE("FILE.xml", XML, ADMIN, "a file with libvirt's domain XML", FILES),
	TYPE("SECRET_FILE", SECRET, VIEWER, "a file with a password or key, which is never shown", FILES),
	TYPE("TOKEN", SECRET, ADMIN, "the word that 'token' or 'site token' prints"),
	TYPE("OUTPUT", OUTPUT, VIEWER, "a file that hvcluster writes", FILES),
	TYPE("PATH", HOST_PATH, ADMIN, "a file, folder or device on the hosts", FILES),
	TYPE("FOLDER", HOST_PATH, ADMIN, "a folder on the hosts", .offers = ":folders"),
	TYPE("EXPORT", HOST_PATH, ADMIN, "a folder that an NFS server exports"),
	TYPE("URL", URL, ADMIN, "an address to download from"),
	TYPE("LOCATION", URL, ADMIN, "the storage, folder or bucket of a backup target", LISTED(STORAGE_LIST, "storages", "name")),

	TYPE("TEXT", TEXT, VIEWER, "any text"),
	TYPE("NAME", TEXT, VIEWER, "the name of something new, or of something outside the cluster"),
	TYPE("VALUE", TEXT, VIEWER, "a value, of the type that its key has"),
	TYPE("NOTE", TEXT, VIEWER, "a line of text for people"),
	TYPE("REASON", TEXT, VIEWER, "why a VM is locked", .offers = "backup"),
	TYPE("STATE", TEXT, VIEWER, "a VM's state in 'vm list'", .offers = "running|stopped|paused|saved|failed|blocked|copy"),
	TYPE("LEVEL", TEXT, VIEWER, "a fence level's number, or watchdog", .offers = "watchdog"),
	TYPE("CALENDAR", TEXT, VIEWER, "a schedule as in systemd.time(7)", .offers = "hourly|daily|weekly|monthly"),
	TYPE("ORDER", TEXT, VIEWER, "boot devices between commas, such as cdrom,disk"),
	TYPE("CLUSTER", TEXT, VIEWER, "a cluster's name"),
	TYPE("COMMAND", TEXT, VIEWER, "a command of hvcluster, or a group of them"),
	TYPE("WHO", TEXT, VIEWER, "token:NAME, local:NAME, ldap-user:NAME, ldap-group:NAME, or user:NAME or group:NAME of the login provider"),
	TYPE("GROUP", TEXT, ADMIN, "a UNIX group"),
	TYPE("IP", TEXT, VIEWER, "an IPv4 or IPv6 address"),
	TYPE("PREFIX", NUMBER, VIEWER, "the length of a subnet's prefix, such as 24"),
	TYPE("MAC", TEXT, VIEWER, "a MAC address"),
	TYPE("SERVICE", TEXT, VIEWER, "a protocol and its port, such as tcp/5432, udp/53 or ping"),
	TYPE("FIREWALL_RULE", TEXT, VIEWER, "a service and its peer, such as tcp/22,from=10.0.5.0/24 or udp/53,to=tag:dns"),
	TYPE("GUARDS", TEXT, VIEWER, "guards between commas, such as on,-dhcp", .offers = "on|off"),
	TYPE("ADDRESS", TEXT, ADMIN, "the IP address or DNS name of a machine that hosts connect to"),
	TYPE("PROXY_URL", TEXT, ADMIN, "an HTTP proxy, as http://HOST:PORT or https://HOST:PORT"),
	TYPE("EMAIL", TEXT, VIEWER, "a mail address such as ops@example.org"),
	TYPE("DOMAIN", TEXT, VIEWER, "a DNS domain"),
	TYPE("PARAMETER", TEXT, ADMIN, "an option of a fence agent"),
	TYPE("PLUG", TEXT, VIEWER, "an outlet of a fence device"),
	TYPE("UNITS", TEXT, ADMIN, "addresses as in 'device list', between commas"),
	TYPE("SUM", TEXT, VIEWER, "a checksum in hexadecimal"),
	TYPE("GUEST_PATH", TEXT, VIEWER, "a file or folder inside a guest"),
	TYPE("PROGRAM", TEXT, VIEWER, "a program inside a guest, or one of its arguments"),
	TYPE("KEYS", TEXT, VIEWER, "keys of a keyboard that are pressed together"),
	TYPE("LAYOUT", TEXT, VIEWER, "a keyboard layout, such as us or de"),
};
/* clang-format on */

const struct type *type_at(size_t i)
{
	return i < ARRAY_SIZE(types) ? &types[i] : NULL;
}

const char *type_kind_name(enum type_kind kind)
{
	static const char *const names[] = {
	    [TYPE_TEXT] = "text",     [TYPE_OBJECT] = "object",
	    [TYPE_KEY] = "key",	      [TYPE_CHOICE] = "choice",
	    [TYPE_NUMBER] = "number", [TYPE_DURATION] = "duration",
	    [TYPE_DATE] = "date",     [TYPE_SIZE] = "size",
	    [TYPE_RATE] = "rate",     [TYPE_CONTENT] = "content",
	    [TYPE_SECRET] = "secret", [TYPE_XML] = "xml",
	    [TYPE_OUTPUT] = "output", [TYPE_HOST_PATH] = "host_path",
	    [TYPE_URL] = "url"};

	return names[kind];
}

bool form_next(const char **form, const struct type **ret)
{
	const char *name = *form ? strpbrk(*form, CAPITALS) : NULL;
	size_t len;

	if (!name)
		return false;
	len = strspn(name, CAPITALS "_");
	if (text_starts(name + len, ".xml"))
		len += strlen(".xml");
	*form = name + len;
	*ret = NULL;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (strncmp(types[i].name, name, len) == 0 && !types[i].name[len])
			*ret = &types[i];
	return true;
}

const struct type *form_type(const char *form)
{
	const struct type *type = NULL;

	return form_next(&form, &type) ? type : NULL;
}

bool form_has(const char *form, const struct type *type)
{
	for (const struct type *one = NULL; form_next(&form, &one);)
		if (one == type)
			return true;
	return false;
}

enum role form_role(const char *form)
{
	enum role role = VIEWER;

	for (const struct type *type = NULL; form_next(&form, &type);) {
		if (!type)
			return ADMIN;
		if (type->role > role)
			role = type->role;
	}
	return role;
}

json_t *form_choices(const char *form)
{
	_cleanup_free_ char *copy = form ? hv_xstrdup(form) : NULL;
	json_t *choices = json_array();

	for (char *rest = copy, *one; (one = strsep(&rest, "|"));) {
		const struct type *type = form_type(one);

		/* The capital of a choice such as 2M is no type. */
		if (!strpbrk(one, CAPITALS) || (!type && strspn(one, "0123456789"))) {
			json_array_append_new(choices, json_stringn(one, strcspn(one, "]")));
		} else if (type && type->kind == TYPE_CHOICE) {
			json_auto_t *own = form_choices(type->offers);

			json_array_extend(choices, own);
		}
	}
	return choices;
}

bool type_read_duration(const char *text, uint32_t unit_ms, int64_t *ret, char **ret_why)
{
	_cleanup_free_ char *digits = hv_xstrndup(text, strspn(text, "0123456789"));
	bool in_ms = strcmp(text + strlen(digits), "ms") == 0;
	uint64_t count = 0, ms;

	if (hv_parse_number(text, INT32_MIN, UINT32_MAX, ret))
		return true;
	if (!duration_parse(in_ms ? digits : text, 1, &count)) {
		*ret_why = hv_xasprintf("'%.40s' is not a duration: write a whole number with ms, "
					"s, m, h or d, such as 90s or 5m",
					text);
		return false;
	}
	ms = in_ms ? count : count * 1000;
	if (ms % unit_ms) {
		*ret_why = hv_xasprintf("'%.40s' is not a whole number of %s", text,
					unit_ms == DAY_MS ? "days" : "seconds");
		return false;
	}
	*ret = (int64_t)(ms / unit_ms);
	return true;
}
