/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads from a definition what it needs of a host. */
#include "hypervisor/compat/needs.h"

#include "base/text.h"
#include "hypervisor/compat/host_devices.h"
#include "hypervisor/definition/huge_pages.h"
#include "hypervisor/definition/originals.h"
#include "hypervisor/storage/file_use.h"
#include "hypervisor/xml/xpath.h"
#include "proto/code_list.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "proto/volume_name.h"

#include <inttypes.h>
#include <libgen.h>
#include <string.h>

#define DEVICES "/domain/devices/"
#define DAC "/domain/seclabel[@model='dac']"
#define NIC DEVICES "interface"
#define PIN_MAX 16383 /* libvirt takes no higher number */

struct reader {
	const Hv__CanRunQuery *query;
	xmlDocPtr doc;
	struct need_list *list;
	bool next; /* as for needs_read_next() */
};

void needs_add_used(struct need_list *list, enum need_kind kind, const char *value, const char *use)
{
	list->at = hv_xrealloc(list->at, list->count + 1, sizeof(*list->at));
	list->at[list->count++] =
	    (struct need){.kind = kind, .value = hv_xstrdup(value), .use = hv_xstrdup(use)};
}

void needs_add(struct need_list *list, enum need_kind kind, const char *value)
{
	needs_add_used(list, kind, value, "");
}

void needs_done(struct need_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		free(list->at[i].value);
		free(list->at[i].use);
		free(list->at[i].obstacle);
		free(list->at[i].models);
	}
	free(list->at);
	*list = (struct need_list){0};
}

void needs_mark_originals(xmlDocPtr doc, struct need_list *list)
{
	size_t nth = 0;

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		const char *file = original_of(disk).file;

		for (size_t i = 0; file && i < list->count; i++)
			if (strcmp(list->at[i].value, file) == 0)
				list->at[i].original |= unmet_original(nth);
		nth += file != NULL;
	}
}

/* A new folder stands for the files in it. */
static bool is_new(const struct reader *r, const char *path)
{
	for (size_t i = 0; r->query->carry && i < r->query->carry->n_files; i++)
		if (strcmp(path, r->query->carry->files[i]->path) == 0)
			return true;
	for (size_t i = 0; i < r->query->n_new_files; i++)
		if (storage_lies_in(path, r->query->new_files[i]))
			return true;
	return false;
}

/* The letters of a path's use, with what the definition says about QEMU's user. */
static char *labelled(const struct reader *r, const char *letters)
{
	_cleanup_free_ char *user = xpath_first(r->doc, DAC "[@type='static']/label");
	bool keeps_owners = xpath_node(
	    r->doc, DAC "[@relabel='no' or @type='none' or (@type='static' and not(@relabel))]");

	return hv_xasprintf("%s%s%s%s", letters, keeps_owners ? USE_OWNER : "", user ? USE_AS : "",
			    user ? user : "");
}

/*
 * A path only has to exist for a move or a change. These are refused for an obstacle, while a verdict
 * on rights that is wrong, because a hook of libvirt grants them, only makes the host the last choice.
 * Dry runs ask for the rights, too.
 */
static void add_used(const struct reader *r, enum need_kind kind, const char *value,
		     const char *use)
{
	_cleanup_free_ char *letters = NULL;

	if (!need_is_path(kind)) {
		needs_add_used(r->list, kind, value, use);
	} else if (kind == NEED_FOLDER || !is_new(r, value)) {
		letters = (r->next || r->query->opens) && *use ? labelled(r, use) : NULL;
		needs_add_used(r->list, kind, value, letters ? letters : "");
	}
}

static void add(const struct reader *r, enum need_kind kind, const char *value)
{
	add_used(r, kind, value, "");
}

static _printf_(3, 4) void addf(const struct reader *r, enum need_kind kind, const char *fmt, ...)
{
	_cleanup_free_ char *value = NULL;
	va_list args;

	va_start(args, fmt);
	value = hv_xvasprintf(fmt, args);
	va_end(args);
	add(r, kind, value);
}

/* ---- files */

static void add_folder_of(const struct reader *r, const char *path, const char *use)
{
	_cleanup_free_ char *copy = hv_xstrdup(path);

	add_used(r, NEED_FOLDER, dirname(copy), use);
}

/* libvirt drops a missing "requisite" device at a migration or restore, but not at a boot. */
static bool libvirt_may_drop(const struct reader *r, xmlNodePtr device)
{
	return tree_is(device, "source", "startupPolicy", "optional") ||
	       (r->query->running && tree_is(device, "source", "startupPolicy", "requisite"));
}

/* A spare medium counts too: a migration needs it, and a change must not name a missing one. */
static enum need_kind kind_of_image(const struct reader *r, const struct kept *k)
{
	if (k->kind == KEPT_MEDIUM)
		return k->spare && r->query->n_new_files && !r->query->running ? NEED_SPARE
									       : NEED_MEDIUM;
	return NEED_FILE;
}

static char *stamp_of_image(const struct reader *r, const struct kept *k)
{
	const struct original o =
	    original_of(k->kind == KEPT_BASE ? device_find(r->doc, k->target) : NULL);

	return o.file && strcmp(o.file, k->path) == 0
		   ? hv_xasprintf(USE_STAMP "%" PRIu64 ":%" PRIu64, o.bytes, o.written_ns)
		   : hv_xstrdup("");
}

static char *use_of_image(const struct reader *r, const struct kept *k)
{
	_cleanup_free_ char *stamp = stamp_of_image(r, k);
	bool keeps_owner = *stamp;

	TREE_NAMED (label, tree_child(device_find(r->doc, k->target), "source"), "seclabel") {
		keeps_owner |=
		    tree_is(label, NULL, "model", "dac") && tree_is(label, NULL, "relabel", "no");
	}
	return hv_xasprintf(USE_QEMU "%s%s%s%s%s%s", k->use == KEPT_READ_ONLY ? "" : USE_WRITE,
			    k->raw ? "" : USE_IMAGE, k->raw || k->base_named ? "" : USE_CHAIN,
			    k->qcow2 ? USE_QCOW2 : "", keeps_owner ? USE_OWNER : "", stamp);
}

static void read_kept(const struct reader *r, const struct kept *k)
{
	bool is_image = kept_is_device(k) || k->kind == KEPT_BASE;
	bool made_by_libvirt = k->kind == KEPT_LOG || (k->kind == KEPT_NVRAM && !k->local);
	_cleanup_free_ char *use = NULL, *volume = NULL;

	if (!*k->path || !(is_image || made_by_libvirt) || (r->next && k->spare) ||
	    libvirt_may_drop(r, device_find(r->doc, k->target)))
		return;
	use = is_image ? use_of_image(r, k) : NULL;
	if (*k->pool)
		add(r, NEED_POOL, k->pool);
	else if (is_image)
		add_used(r, kind_of_image(r, k), k->path, use);
	else if (!is_new(r, k->path))
		add_folder_of(r, k->path, k->kind == KEPT_LOG ? USE_WRITE : USE_QEMU USE_WRITE);
	if (!*k->pool || !is_image || kind_of_image(r, k) == NEED_SPARE)
		return;
	volume = hv_xasprintf("%s/%s", k->pool, k->path);
	add_used(r, NEED_VOLUME, volume, use);
	add(r, NEED_LISTED, volume);
}

/* ---- devices of the host */

static unsigned long number(xmlNodePtr n, const char *child, const char *attribute)
{
	return strtoul(tree_get(n, child, attribute), NULL, 0);
}

static void read_usb(const struct reader *r, xmlNodePtr source)
{
	if (tree_child(source, "vendor"))
		addf(r, NEED_USB, "%04lx:%04lx", number(source, "vendor", "id"),
		     number(source, "product", "id"));
	else
		addf(r, NEED_DEVICE, "/dev/bus/usb/%03lu/%03lu", number(source, "address", "bus"),
		     number(source, "address", "device"));
}

static void read_hostdev(const struct reader *r, xmlNodePtr device)
{
	xmlNodePtr source = tree_child(device, "source");
	const char *adapter = tree_get(source, "adapter", "name");
	_cleanup_free_ char *address = host_device_address(device);
	bool managed =
	    tree_is(device, NULL, "managed", "yes") || tree_is(source, NULL, "managed", "yes");

	if (address && text_starts(address, DEVICE_PCI))
		add_used(r, NEED_PCI, text_after(address, DEVICE_PCI),
			 r->next && !managed ? "unmanaged" : "");
	else if (tree_is(device, NULL, "type", "usb") && !libvirt_may_drop(r, device))
		read_usb(r, source);
	else if (tree_is(device, NULL, "type", "mdev"))
		addf(r, NEED_DEVICE, "/sys/bus/mdev/devices/%s",
		     tree_get(source, "address", "uuid"));
	else if (strncmp(adapter, "scsi_", strlen("scsi_")) == 0)
		addf(r, NEED_DEVICE, "/sys/class/scsi_host/%s", adapter + strlen("scsi_"));
}

/* Is `member` in a set such as "8-11,^9"? Later parts overrule earlier ones. */
static bool set_has(const char *set, unsigned long member)
{
	bool has = false;

	for (char *at = (char *)set; *at; at += strcspn(at, ","), at += *at == ',') {
		bool excludes = at[strspn(at, " ")] == '^';
		unsigned long first = strtoul(at + strspn(at, " ^"), &at, 10), last = first;

		at += strspn(at, " ");
		if (*at == '-')
			last = strtoul(at + 1, &at, 10);
		if (first <= member && member <= last)
			has = !excludes;
	}
	return has;
}

static unsigned long highest_number(const char *set)
{
	unsigned long highest = 0;

	for (char *at = (char *)set; (at = strpbrk(at, "0123456789"));) {
		unsigned long n = strtoul(at, &at, 10);

		highest = n > highest && n <= PIN_MAX ? n : highest;
	}
	return highest;
}

/* A start needs all members of a set, for which its two ends stand. Every host has number 0. */
static void read_pins(const struct reader *r, const char *path, enum need_kind kind,
		      const char *what)
{
	_cleanup_values_ struct xpath_values sets = xpath_all(r->doc, path);

	for (size_t i = 0; i < sets.count; i++) {
		unsigned long first = 0, last = highest_number(sets.at[i]);

		while (last && !set_has(sets.at[i], last))
			last--;
		while (first < last && !set_has(sets.at[i], first))
			first++;
		if (first && first < last)
			addf(r, kind, "/sys/devices/system/%s/%s%lu", what, what, first);
		if (last)
			addf(r, kind, "/sys/devices/system/%s/%s%lu", what, what, last);
	}
}

static void read_host_devices(const struct reader *r)
{
	TREE_EACH (n, tree_section(r->doc, "devices")) {
		if (host_device_is_passed(n))
			read_hostdev(r, n);
	}
	read_pins(r, "/domain/vcpu/@cpuset | /domain/cputune/*/@cpuset", NEED_DEVICE, "cpu");
	read_pins(r, "/domain/numatune/*/@nodeset | " DEVICES "memory/source/nodemask",
		  NEED_NUMA_NODE, "node");
}

/* ---- machine and CPU */

/* The CPU that the guest insists on, or NULL. With check='none' a start takes what the host has. */
static char *wanted_cpu(const struct reader *r)
{
	if (r->query->running)
		return *r->query->cpu ? hv_xstrdup(r->query->cpu) : NULL;
	return xpath_xml(
	    r->doc, "/domain/cpu[model and not(@check='none') and (@mode='custom' or not(@mode))]");
}

static void read_machine(const struct reader *r)
{
	xmlNodePtr os = tree_section(r->doc, "os");
	_cleanup_free_ char *emulator = xpath_first(r->doc, DEVICES "emulator");
	_cleanup_free_ char *cpu = wanted_cpu(r);
	_cleanup_free_ char *machine = hv_xasprintf(
	    "%s\n%s\n%s\n%s\n", emulator ? emulator : "", tree_get(os, "type", "arch"),
	    tree_get(os, "type", "machine"), tree_get(xmlDocGetRootElement(r->doc), NULL, "type"));

	add(r, NEED_MACHINE, machine);
	if (tree_is(os, NULL, "firmware", "efi"))
		add(r, NEED_UEFI, machine);
	if (cpu)
		addf(r, NEED_CPU, "%s%s", machine, cpu);
}

/* ---- all of it */

/* A need whose value is the text at the path, or the given one if the path matches. */
struct named {
	enum need_kind kind;
	const char *path, *value, *use;
};

/* The secrets of Ceph's users are read in needs_remote.c. */
#define SECRETS DEVICES "*//secret[not(@type='ceph' and ../@username)]"
static const struct named always[] = {
    {NEED_WATCHDOGS, DEVICES "watchdog[2]", .value = ""},
    {NEED_CGROUP, "/domain/cputune[shares > 0 or global_quota > 0]", .value = "cpu"},
    {NEED_CGROUP, "/domain/blkiotune[weight > 0]", .value = "io"},
    {NEED_BRIDGE, .path = XPATH_BRIDGES},
    {NEED_INTERFACE, .path = NIC "[@type='direct']/source[not(@network)]/@dev"},
    {NEED_NETWORK, .path = NIC "/source/@network"},
    {NEED_FILTER, .path = NIC "/filterref/@filter"},
    {NEED_ADDRESS,
     .path = DEVICES "graphics/@listen | " DEVICES "graphics/listen[@type='address']/@address"},
    {NEED_SECRET, .path = SECRETS "/@uuid | " DEVICES "tpm/backend/encryption/@secret"},
    {NEED_SECRET, SECRETS "[@type='ceph']/@usage", .use = "ceph"},
    {NEED_SECRET, SECRETS "[@type='iscsi']/@usage", .use = "iscsi"},
    {NEED_SECRET, SECRETS "[@type='passphrase']/@usage", .use = "volume"},
    {NEED_FILE, .path = DEVICES "emulator"},
    {NEED_PROGRAM, DEVICES "tpm/backend[@type='emulator']", .value = "swtpm"},
    {NEED_FIRMWARE, "/domain/os/loader[starts-with(., '/')] | " DEVICES "*/rom/@file",
     .use = USE_QEMU},
    {NEED_FILE, "/domain/os/kernel | /domain/os/initrd | /domain/os/dtb | /domain/os/acpi/table",
     .use = USE_QEMU},
    {NEED_FILE, .path = DEVICES "filesystem[@type='mount']/source/@dir"},
    {NEED_DEVICE, .path =
		      DEVICES "*[@type='dev']/source/@path | " DEVICES
			      "input/source/@evdev | " DEVICES "input/source/@dev | " DEVICES
			      "tpm/backend[@type='passthrough']/device/@path | " DEVICES
			      "rng/backend[@model='random'] | " NIC "[@type='vdpa']/source/@dev"},
};

/* Only for the next start. A hook may make some of these, and a running guest's XML has more labels. */
static const struct named at_start[] = {
    {NEED_SECURITY,
     .path =
	 "/domain/seclabel[@type='static' or @type='dynamic']/@model[. != 'none' and . != 'dac']"},
    {NEED_PROGRAM, NIC "[not(virtualport/@type='openvswitch')]/bandwidth/*[@average > 0]",
     .value = "tc"},
    {NEED_PROGRAM, NIC "/virtualport[@type='openvswitch']", .value = "ovs-vsctl"},
    {NEED_PROGRAM, NIC "/backend[@type='passt']", .value = "passt"},
    {NEED_INTERFACE, .path = NIC "[@type='ethernet']/target[@managed='no']/@dev"},
    {NEED_FILE, .path = NIC "[@type='ethernet']/script/@path[starts-with(., '/')]"},
    {NEED_FILE, .path = DEVICES "filesystem/binary/@path | " DEVICES "filesystem/source/@socket"},
    {NEED_FILE, .path =
		    DEVICES "*/source[@mode='connect' or @mode='client' or "
			    "parent::disk/@type='vhostuser'][not(reconnect/@enabled='yes')]/@path"},
    {NEED_FILE,
     DEVICES "disk[@type='dir']/source/@dir | " DEVICES
	     "memory/source/path | /domain/sysinfo[@type='fwcfg']/entry/@file",
     .use = USE_QEMU},
    {NEED_DEVICE,
     .path = DEVICES "graphics/gl/@rendernode | " DEVICES "video/model/acceleration/@rendernode"},
    {NEED_DEVICE, DEVICES "vsock", .value = "/dev/vhost-vsock"},
};

static void read_named(const struct reader *r, const struct named *row)
{
	_cleanup_values_ struct xpath_values values = xpath_all(r->doc, row->path);

	for (size_t i = 0; i < values.count; i++)
		if (row->value || values.at[i][strspn(values.at[i], " \t\n")])
			add_used(r, row->kind, row->value ? row->value : values.at[i],
				 row->use ? row->use : "");
}

static void read_huge_pages(const struct reader *r)
{
	uint32_t kib = domain_page_kib(r->doc);
	_cleanup_free_ char *size = hv_xasprintf("%uM", kib / 1024);

	if (!huge_pages_element(r->doc))
		return;
	if (!tree_is(tree_section(r->doc, "memoryBacking"), "source", "type", "memfd"))
		add(r, NEED_HUGETLBFS, kib >= 1024 ? size : "");
	else if (!xpath_node(r->doc, "/domain/seclabel[@type='none'][not(@model='dac')]"))
		add(r, NEED_HUGE_MEMFD, "");
}

static void read_all(const struct reader *r, const struct kept_list *kept)
{
	read_machine(r);
	for (size_t i = 0; i < ARRAY_SIZE(always); i++)
		read_named(r, &always[i]);
	for (size_t i = 0; r->next && i < ARRAY_SIZE(at_start); i++)
		read_named(r, &at_start[i]);
	read_host_devices(r);
	needs_read_remote(r->doc, r->next, r->list);
	for (size_t i = 0; i < kept->count; i++)
		read_kept(r, &kept->at[i]);
	read_huge_pages(r);
}

void needs_read(const Hv__CanRunQuery *q, xmlDocPtr doc, struct need_list *list)
{
	const struct reader r = {q, doc, list, false};
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read_doc(doc, &kept);
	read_all(&r, &kept);
	if (q->devices)
		host_devices_need(doc, q->devices, list);
	/* A start does without io_uring where it must, but a guest that migrates cannot. */
	if (q->running && xpath_node(doc, DEVICES "disk[@type!='network']/driver[@io='io_uring']"))
		add(&r, NEED_IO_URING, "");
	for (size_t i = 0; i < q->n_files; i++)
		add(&r, NEED_FILE, q->files[i]);
	for (size_t i = 0; i < q->n_new_files; i++) {
		_cleanup_free_ char *folder = volume_name_folder(q->new_files[i]);

		if (folder)
			add_used(&r, NEED_FOLDER, folder, "");
	}
}

void needs_read_next(xmlDocPtr doc, const struct kept_list *kept, struct need_list *list)
{
	static const Hv__CanRunQuery start = HV__CAN_RUN_QUERY__INIT;

	read_all(&(struct reader){&start, doc, list, true}, kept);
}

void needs_read_next_on_copy(xmlDocPtr doc, const struct kept_list *kept, struct need_list *list)
{
	_cleanup_message_ Hv__CanRunQuery *start = MESSAGE_NEW(can_run_query);
	_cleanup_free_ struct kept *borrowed = hv_xcalloc(kept->count + 1, sizeof(*borrowed));
	_cleanup_free_ char *uuid = xpath_first(doc, "/domain/uuid");
	_cleanup_free_ char *vacant = hv_xasprintf(USE_VACANT "%s", uuid ? uuid : "");
	struct kept_list rest = {.at = borrowed};

	for (const struct kept *k = kept->at; k < kept->at + kept->count; k++) {
		if (kept_dies_with_vm(k))
			MESSAGE_APPEND(start, new_files, hv_xstrdup(k->path));
		if (kept_dies_with_vm(k) && k->kind == KEPT_DISK && !k->seed)
			needs_add_used(list, NEED_FILE, k->path, vacant);
		/* The copy has the data of a disk's bases, too. */
		if (k->kind != KEPT_BASE || !disk_is_own(device_find(doc, k->target)))
			rest.at[rest.count++] = *k;
	}
	read_all(&(struct reader){start, doc, list, true}, &rest);
}
