/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether this host has what definitions need. Each lack_*() returns an obstacle, or NULL. */
#include "hypervisor/compat/needs.h"

#include "base/child.h"
#include "base/child_lines.h"
#include "base/host_links.h"
#include "base/text.h"
#include "hypervisor/compat/accepted.h"
#include "hypervisor/compat/host_devices.h"
#include "hypervisor/compat/qemu_command.h"
#include "hypervisor/firewall/need.h"
#include "proto/phrases.h"
#include "storage/rbd/host/rbd_keys.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/host/apparmor.h"
#include "hypervisor/network/networks.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/file_use.h"
#include "hypervisor/storage/pool_listing.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/xml/libvirt_doc.h"
#include "hypervisor/xml/xpath.h"
#include "proto/message.h"

#include <arpa/inet.h>
#include <errno.h>
#include <glob.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <mntent.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATHS_MS 8000
#define LIBVIRT_WITH_WATCHDOGS 9001000
#define SECRETS "/etc/libvirt/secrets/"
#define PROGRAMS "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define CGROUPS "/sys/fs/cgroup/"

static const struct {
	const char *topic, *noun;
} kinds[] = {
#define X(NAME, topic, noun) {topic, noun},
    NEED_KINDS(X)
#undef X
};

const char *need_topic(enum need_kind kind)
{
	return kinds[kind].topic;
}

const char *need_subject(const struct need *n)
{
	return *kinds[n->kind].noun && n->kind != NEED_RBD_KEY ? n->value : "";
}

static char *lack_if(bool lacks, const struct need *n, const char *how)
{
	return lacks ? hv_xasprintf("%s %s %s", kinds[n->kind].noun, n->value, how) : NULL;
}

static char *lack_missing(struct need *n, const char *advice)
{
	n->codes = CODE_MISSING;
	return hv_xasprintf("%s %s " PHRASE_MISSING "%s", kinds[n->kind].noun, n->value, advice);
}

/* ---- paths */

/* The VM itself opens its paths here while it migrates or fails over to its replica. */
static bool is_own_use(const struct need *n)
{
	return strncmp(n->use, USE_VACANT, strlen(USE_VACANT)) == 0 &&
	       qemu_proc_find(n->use + strlen(USE_VACANT)) != 0;
}

/* NULL: a volume that is no file here. */
static char *path_of(const struct need *n)
{
	_cleanup_free_ char *pool = hv_xstrndup(n->value, strcspn(n->value, "/"));

	return n->kind == NEED_VOLUME ? pool_volume_path(pool, n->value + strlen(pool) + 1)
				      : hv_xstrdup(n->value);
}

/* storage-probe prints a line for each path, which has only the number 0 if all is well. */
static void probe_paths(struct need_list *list)
{
	const size_t size =
	    list->count * (HV_TEXT_MAX + sizeof("4294967295#18446744073709551615 ")) + 1;
	_cleanup_free_ char **argv = hv_xcalloc(2 * list->count + 3, sizeof(*argv));
	_cleanup_free_ struct need **asked = hv_xcalloc(list->count + 1, sizeof(*asked));
	_cleanup_free_ char *probe = child_program("storage-probe"), *out = hv_xcalloc(1, size);
	char *line = out, *end;
	size_t count = 0;

	argv[0] = probe;
	argv[1] = (char *)"--faults";
	for (struct need *n = list->at; n < list->at + list->count; n++) {
		char *path = need_is_path(n->kind) ? path_of(n) : NULL;

		n->answered |= need_is_path(n->kind) && !path;
		if (!path)
			continue;
		argv[2 + 2 * count] = n->recalls
					  ? hv_xasprintf(USE_SEEN "%" PRIu64 "%s", n->seen, n->use)
					  : hv_xstrdup(n->use);
		argv[3 + 2 * count] = path;
		asked[count++] = n;
	}
	if (count)
		child_ask_lines((const char *const *)argv, PATHS_MS, out, size);
	for (size_t i = 0; i < count && (end = strchr(line, '\n')); i++, line = end + 1) {
		*end = '\0';
		asked[i]->answered = true;
		asked[i]->codes = (uint32_t)strtoul(line, &line, 10);
		asked[i]->seen = *line == *USE_SEEN ? strtoull(line + 1, &line, 10) : 0;
		line += *line == ' ';
		asked[i]->obstacle = lack_if(*line && !is_own_use(asked[i]), asked[i], line);
	}
	for (size_t i = 0; i < 2 * count; i++)
		free(argv[2 + i]);
}

/* ---- the kernel's */

static bool file_has_word(const char *path, const char *wanted)
{
	FILE *f = fopen(path, "re");
	bool has = false;
	char word[32];

	while (f && !has && fscanf(f, "%31s", word) == 1)
		has = strcmp(word, wanted) == 0;
	if (f)
		fclose(f);
	return has;
}

/* libvirt starts no VM whose weights it cannot set. */
static char *lack_cgroup(const char *name)
{
	const char *v1 = strcmp(name, "io") == 0 ? CGROUPS "blkio/tasks" : CGROUPS "cpu/cpu.shares";

	if (access(v1, F_OK) == 0 || file_has_word(CGROUPS "cgroup.controllers", name))
		return NULL;
	return hv_xasprintf("the cgroup controller '%s' is missing", name);
}

static char *lack_io_uring(void)
{
	return host_has_io_uring() ? NULL
				   : hv_xstrdup("io_uring, which the VM's disks use, is disabled: "
						"see 'sysctl kernel.io_uring_disabled'");
}

static char *lack_hugetlbfs(const char *size)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/proc/mounts", device_root);
	_cleanup_free_ char *option = hv_xasprintf("pagesize=%s", size);
	FILE *table = setmntent(path, "re");
	bool found = false;
	struct mntent m;
	char line[4096];

	if (!table)
		return NULL;
	while (!found && getmntent_r(table, &m, line, sizeof(line)))
		found = strcmp(m.mnt_type, "hugetlbfs") == 0 && strstr(m.mnt_opts, option);
	endmntent(table);
	return found ? NULL
		     : hv_xasprintf("no hugetlbfs%s%s is mounted for its huge pages: add one to "
				    "/etc/fstab, mount it, and restart libvirtd",
				    *size ? " with " : "", *size ? option : "");
}

static char *lack_pci(struct need *n)
{
	_cleanup_free_ char *device = hv_xasprintf("/sys/bus/pci/devices/%s", n->value);
	_cleanup_free_ char *group = hv_xasprintf("%s/iommu_group", device);

	if (access(device, F_OK) != 0)
		return lack_missing(n, "");
	if (access(group, F_OK) != 0)
		return lack_if(true, n, "cannot be passed through: the IOMMU is off");
	return lack_if(*n->use && !device_has_vfio(device), n,
		       "is not bound to vfio-pci, and the VM does not have it with managed='yes'");
}

static bool has_usb(const char *id)
{
	_cleanup_free_ char *vendor = hv_xstrndup(id, strcspn(id, ":"));
	glob_t devices = {0};
	bool has = false;

	glob("/sys/bus/usb/devices/*", 0, NULL, &devices);
	for (size_t i = 0; i < devices.gl_pathc && !has; i++) {
		_cleanup_free_ char *of_vendor = hv_xasprintf("%s/idVendor", devices.gl_pathv[i]);
		_cleanup_free_ char *of_product = hv_xasprintf("%s/idProduct", devices.gl_pathv[i]);

		has = file_has_word(of_vendor, vendor) &&
		      file_has_word(of_product, id + strlen(vendor) + 1);
	}
	globfree(&devices);
	return has;
}

static bool has_interface(const char *name)
{
	return if_nametoindex(name) != 0 || errno != ENODEV;
}

/* False also if the driver is unknown. A bridge of Open vSwitch with DPDK is a tap. */
static bool is_no_bridge(const char *name)
{
	_cleanup_free_ char *driver = host_link_driver(name);

	return driver && strcmp(driver, "bridge") != 0 && strcmp(driver, "openvswitch") != 0 &&
	       strcmp(driver, "tun") != 0;
}

static char *lack_bridge(struct need *n)
{
	char *obstacle = networks_obstacle(n->value);

	if (obstacle) {
		n->codes = has_interface(n->value) ? 0 : CODE_MISSING;
		return obstacle;
	}
	if (has_interface(n->value))
		return is_no_bridge(n->value) ? hv_xasprintf("interface %s is no bridge", n->value)
					      : NULL;
	obstacle = networks_advice(n->value);
	/* A snapshot, an export or a backup may name a VLAN that was removed, or is another cluster's. */
	if (!obstacle && strncmp(n->value, "hv-", strlen("hv-")) == 0)
		return lack_missing(n, " ('hvcluster network add' its VLAN)");
	return obstacle ? obstacle : lack_missing(n, "");
}

/* Names, wildcards and loopback addresses count as the host's. */
static bool has_address(const char *text)
{
	int family = strchr(text, ':') ? AF_INET6 : AF_INET;
	struct in6_addr wanted = IN6ADDR_ANY_INIT;
	struct ifaddrs *all;
	bool has = false;

	if (inet_pton(family, text, &wanted) != 1 || IN6_IS_ADDR_UNSPECIFIED(&wanted) ||
	    strncmp(text, "127.", 4) == 0 || getifaddrs(&all) != 0)
		return true;
	for (const struct ifaddrs *a = all; a && !has; a = a->ifa_next) {
		const void *at = a->ifa_addr;

		if (!at || a->ifa_addr->sa_family != family)
			continue;
		has = family == AF_INET
			  ? memcmp(&((const struct sockaddr_in *)at)->sin_addr, &wanted, 4) == 0
			  : IN6_ARE_ADDR_EQUAL(&((const struct sockaddr_in6 *)at)->sin6_addr,
					       &wanted);
	}
	freeifaddrs(all);
	return has;
}

/* systemd gives libvirtd this PATH. */
static bool has_program(const char *name)
{
	char folders[] = PROGRAMS;

	for (char *rest = folders, *folder; (folder = strsep(&rest, ":"));) {
		_cleanup_free_ char *path = hv_xasprintf("%s/%s", folder, name);

		if (access(path, X_OK) == 0)
			return true;
	}
	return false;
}

/* ---- libvirt's */

static char *lack_object(const struct need *n, int code)
{
	if (virGetLastErrorCode() != code)
		return NULL;
	return hv_xasprintf("libvirt has no %s %s", kinds[n->kind].noun, n->value);
}

/* A network on a bridge or interface of the host is active even if that does not exist. */
static char *lack_uplink(struct need *n, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_values_ struct xpath_values names = xpath_all(
	    doc,
	    "/network[forward/@mode='bridge']/bridge/@name | /network/forward[@mode='bridge' or "
	    "@mode='private' or @mode='vepa' or @mode='passthrough']/interface/@dev");

	for (size_t i = 0; i < names.count; i++)
		if (has_interface(names.at[i]))
			return NULL;
	if (!names.count)
		return NULL;
	n->codes = CODE_MISSING;
	return hv_xasprintf("libvirt's network %s needs %s, which " PHRASE_MISSING, n->value,
			    names.at[0]);
}

static char *lack_network(virConnectPtr v, struct need *n)
{
	virNetworkPtr network = virNetworkLookupByName(v, n->value);
	_cleanup_free_ char *xml = NULL;
	bool stopped;

	if (!network) {
		char *advice = networks_advice(n->value);

		return advice ? advice : lack_object(n, VIR_ERR_NO_NETWORK);
	}
	stopped = virNetworkIsActive(network) == 0;
	xml = virNetworkGetXMLDesc(network, 0);
	virNetworkFree(network);
	return stopped ? hv_xasprintf("libvirt's network %s is not started", n->value)
		       : lack_uplink(n, xml);
}

static char *lack_filter(virConnectPtr v, const struct need *n)
{
	virNWFilterPtr filter = virNWFilterLookupByName(v, n->value);

	if (!filter)
		return lack_object(n, VIR_ERR_NO_NWFILTER);
	virNWFilterFree(filter);
	return NULL;
}

/* libvirt stores a value in a second file beside UUID.xml. So the value itself need not be read. */
static bool lacks_value(const char *uuid)
{
	_cleanup_free_ char *pattern = hv_xasprintf(SECRETS "%s.*", uuid);
	glob_t files = {0};
	bool lacks = glob(pattern, 0, NULL, &files) == 0 && files.gl_pathc == 1 &&
		     strcmp(strrchr(files.gl_pathv[0], '.'), ".xml") == 0;

	globfree(&files);
	return lacks;
}

static char *lack_secret(virConnectPtr v, const struct need *n)
{
	int type = strcmp(n->use, "ceph") == 0	  ? VIR_SECRET_USAGE_TYPE_CEPH
		   : strcmp(n->use, "iscsi") == 0 ? VIR_SECRET_USAGE_TYPE_ISCSI
						  : VIR_SECRET_USAGE_TYPE_VOLUME;
	virSecretPtr secret = *n->use ? virSecretLookupByUsage(v, type, n->value)
				      : virSecretLookupByUUIDString(v, n->value);
	char uuid[VIR_UUID_STRING_BUFLEN];
	bool empty;

	if (!secret)
		return lack_object(n, VIR_ERR_NO_SECRET);
	empty = virSecretGetUUIDString(secret, uuid) == 0 && lacks_value(uuid);
	virSecretFree(secret);
	return lack_if(empty, n, "has no value ('virsh secret-set-value')");
}

/* The target of a migration is asked just before, so it has the key when the VM arrives. */
static char *lack_rbd_key(virConnectPtr v, const struct need *n)
{
	_cleanup_message_ Hv__RbdImage *image = need_way(n->value);
	struct need secret = {.kind = NEED_SECRET};

	rbd_keys_follow(image);
	rbd_keys_provide(v, image);
	secret.value = *image->secret_uuid ? image->secret_uuid : image->secret_usage;
	secret.use = (char *)(*image->secret_uuid ? "" : "ceph");
	return lack_secret(v, &secret);
}

static char *lack_listing(virConnectPtr v, const struct need *n)
{
	_cleanup_free_ char *name = hv_xstrndup(n->value, strcspn(n->value, "/"));
	bool lacks = pool_listing_lacks(v, name, n->value + strlen(name) + 1);

	return lacks ? hv_xasprintf("libvirt does not list volume %s ('virsh pool-refresh %s')",
				    n->value, name)
		     : NULL;
}

static struct xpath_values security_drivers(virConnectPtr v)
{
	_cleanup_free_ char *xml = virConnectGetCapabilities(v);
	_cleanup_doc_ xmlDocPtr caps = libvirt_doc_read(xml);

	return xpath_all(caps, "//host/secmodel/model");
}

static char *lack_security(virConnectPtr v, const struct need *n)
{
	_cleanup_values_ struct xpath_values drivers = security_drivers(v);

	return lack_if(drivers.count && !texts_have(drivers.at, drivers.count, n->value), n,
		       "is not in use");
}

static char *lack_huge_memfd(virConnectPtr v)
{
	_cleanup_values_ struct xpath_values drivers = security_drivers(v);

	if (!texts_have(drivers.at, drivers.count, "apparmor") ||
	    apparmor_allows_huge_memfd(device_root))
		return NULL;
	return hv_xstrdup("AppArmor forbids its huge pages in a memfd: 'hvcluster vm set VM "
			  "hugepages=SIZE' changes to hugetlbfs");
}

static char *lack_pool(const struct need *n)
{
	_cleanup_free_ char *place = NULL;

	return lack_if(!pool_place(POOL_PLACE_DIR, n->value, &place), n, "is not active");
}

/* A newer libvirt adds the chipset's watchdog to a q35 guest that has one of its own. */
static char *lack_watchdogs(virConnectPtr v)
{
	unsigned long version;

	if (virConnectGetLibVersion(v, &version) != 0 || version >= LIBVIRT_WITH_WATCHDOGS)
		return NULL;
	return hv_xstrdup("the VM has two watchdog devices, and libvirt before 9.1 takes one");
}

/* The lines of a need's value; NULL for an empty one. */
struct machine {
	const char *emulator, *arch, *name, *type, *cpu;
};

static const char *next_line(char **rest)
{
	const char *line = strsep(rest, "\n");

	return line && *line ? line : NULL;
}

/* libvirt does not compare them. A guest under KVM crashes when it uses an address that its host lacks. */
static char *lack_address_bits(const struct machine *m)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(m->cpu);
	_cleanup_free_ char *text = xpath_first(doc, "/cpu/maxphysaddr[@mode='emulate']/@bits");
	unsigned own = text && m->type && strcmp(m->type, "kvm") == 0 ? host_address_bits() : 0;
	int64_t wanted;

	if (!own || !hv_parse_number(text, own + 1, 64, &wanted))
		return NULL;
	return hv_xasprintf("the CPU has %u address bits, and the VM needs %s", own, text);
}

static char *lack_cpu(virConnectPtr v, struct need *n, const struct machine *m)
{
	static const char lead[] = "required features: ";
	const char *missing;

	if (virConnectCompareHypervisorCPU(v, m->emulator, m->arch, NULL, m->type, m->cpu,
					   VIR_CONNECT_COMPARE_CPU_FAIL_INCOMPATIBLE) > 0)
		return lack_address_bits(m);
	missing = strstr(conn_error(), lead);
	if (missing) {
		n->detail = need_hash(0, missing + strlen(lead));
		return hv_xasprintf("the CPU lacks %s", missing + strlen(lead));
	}
	return virGetLastErrorDomain() == VIR_FROM_CPU ? hv_xstrdup(conn_error()) : NULL;
}

/* After libvirt has failed to ask the emulator for its capabilities. A lack of memory or processes may pass. */
static bool emulator_is_at_fault(const char *emulator)
{
	const virError *e = virGetLastError();

	if (!emulator || !e || e->domain != VIR_FROM_QEMU)
		return false;
	if (e->code == VIR_ERR_SYSTEM_ERROR) /* ENOENT also for a program that is no QEMU */
		return e->int1 == ENOENT || e->int1 == EACCES || e->int1 == EISDIR ||
		       e->int1 == ENOTDIR || e->int1 == ELOOP;
	return e->code == VIR_ERR_INTERNAL_ERROR && e->message && strstr(e->message, emulator);
}

static char *lack_capability(virConnectPtr v, enum need_kind kind, const struct machine *m)
{
	_cleanup_free_ char *xml =
	    virConnectGetDomainCapabilities(v, m->emulator, m->arch, m->name, m->type, 0);
	_cleanup_doc_ xmlDocPtr caps = kind == NEED_UEFI ? libvirt_doc_read(xml) : NULL;

	if (kind == NEED_MACHINE && !xml && virGetLastErrorCode() == VIR_ERR_INVALID_ARG)
		return hv_xstrdup(conn_error());
	/* libvirt's own words may differ at each try, and each new verdict is an entry of the log. */
	if (kind == NEED_MACHINE && !xml && emulator_is_at_fault(m->emulator))
		return hv_xasprintf("emulator %s does not work ('virsh domcapabilities "
				    "--emulatorbin FILE' says why)",
				    m->emulator);
	if (caps && !xpath_node(caps, "//os/enum[@name='firmware']/value[.='efi']"))
		return hv_xstrdup("no UEFI firmware is installed (package ovmf)");
	return NULL;
}

static char *lack_of_machine(virConnectPtr v, struct need *n)
{
	_cleanup_free_ char *lines = hv_xstrdup(n->value);
	char *rest = lines, *obstacle;
	struct machine m;

	m.emulator = next_line(&rest);
	m.arch = next_line(&rest);
	m.name = next_line(&rest);
	m.type = next_line(&rest);
	m.cpu = rest;
	if (n->kind != NEED_CPU)
		return lack_capability(v, n->kind, &m);
	obstacle = lack_cpu(v, n, &m);
	n->codes = obstacle ? CODE_CPU : 0;
	return obstacle;
}

/*
 * libvirt makes QEMU's command line, and starts nothing. Only its errors about the XML count: others
 * come from what a real start would have prepared.
 */
static char *objection(virConnectPtr v, struct need *n, const struct accepted_key *key)
{
	_cleanup_free_ char *command = qemu_command_of(v, n->value);
	int code = virGetLastErrorCode();
	/* The parser also uses codes such as "internal error". */
	bool of_parser = virGetLastErrorDomain() == VIR_FROM_DOMAIN;

	if (command && key)
		accepted_add(*key);
	if (command || (code != VIR_ERR_CONFIG_UNSUPPORTED && code != VIR_ERR_XML_ERROR &&
			code != VIR_ERR_XML_DETAIL && code != VIR_ERR_OVERFLOW && !of_parser))
		return NULL;
	/* An inactive pool has the same code, but is the host's state: lack_pool() reports it. */
	if (strstr(conn_error(), "storage pool '") && strstr(conn_error(), "is not active"))
		return NULL;
	n->codes = CODE_BAD_DEFINITION;
	if (strstr(conn_error(), "the CPU ") || strcasestr(conn_error(), "unknown CPU "))
		n->codes |= CODE_CPU;
	return hv_xasprintf(PHRASE_BAD_DEFINITION " the definition: %s", conn_error());
}

/* `software` is 0 until it is known. */
static char *lack_support(virConnectPtr v, struct need *n, uint64_t *software)
{
	unsigned long version = 0;
	struct accepted_key key;

	if (strcmp(n->use, NEED_MAY_RECALL) != 0)
		return objection(v, n, NULL);
	if (!*software) {
		virConnectGetLibVersion(v, &version);
		*software = accepted_software("", version);
	}
	key = accepted_key_of(*software, n->value);
	return accepted_has(key) ? NULL : objection(v, n, &key);
}

static char *lack(virConnectPtr v, struct need *n, uint64_t *software)
{
	switch ((int)n->kind) {
	case NEED_POOL:
		return lack_pool(n);
	case NEED_LISTED:
		return lack_listing(v, n);
	case NEED_DRIVER:
		return need_lack_driver(n->value);
	case NEED_PROGRAM:
		return lack_if(!has_program(n->value), n, "is not installed");
	case NEED_SECURITY:
		return lack_security(v, n);
	case NEED_BRIDGE:
		return lack_bridge(n);
	case NEED_INTERFACE:
		return has_interface(n->value) ? NULL : lack_missing(n, "");
	case NEED_NETWORK:
		return lack_network(v, n);
	case NEED_FILTER:
		return lack_filter(v, n);
	case NEED_FIREWALL:
		return firewall_need_lack(v, n);
	case NEED_ADDRESS:
		return lack_if(!has_address(n->value), n, "of the VM's display is not this host's");
	case NEED_SECRET:
		return lack_secret(v, n);
	case NEED_RBD_KEY:
		return lack_rbd_key(v, n);
	case NEED_PCI:
		return lack_pci(n);
	case NEED_USB:
		return lack_if(!has_usb(n->value), n, "is not plugged in");
	case NEED_CGROUP:
		return lack_cgroup(n->value);
	case NEED_HUGETLBFS:
		return lack_hugetlbfs(n->value);
	case NEED_HUGE_MEMFD:
		return lack_huge_memfd(v);
	case NEED_IO_URING:
		return lack_io_uring();
	case NEED_WATCHDOGS:
		return lack_watchdogs(v);
	case NEED_DEFINITION:
		return lack_support(v, n, software);
	}
	return lack_of_machine(v, n);
}

void needs_probe(virConnectPtr v, struct need_list *list)
{
	_cleanup_(device_users_done) struct device_users users = {.v = v};
	uint64_t software = 0;

	for (struct need *n = list->at; n < list->at + list->count; n++) {
		if (n->kind == NEED_SERVERS) {
			n->obstacle = need_lack_server(n);
			n->answered = true;
			continue;
		}
		if (need_is_path(n->kind) || !v || virConnectIsAlive(v) != 1)
			continue;
		n->obstacle =
		    n->kind == NEED_PASSED ? host_devices_lack(&users, n) : lack(v, n, &software);
		/* A definition that has crashed libvirtd must not do so again and again. */
		n->answered =
		    n->obstacle || n->kind == NEED_DEFINITION || virConnectIsAlive(v) == 1;
	}
	probe_paths(list);
}
