/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/can_run.h"

#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/xml/xpath.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/pool_place.h"
#include "proto/child.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <errno.h>
#include <libgen.h>
#include <libvirt/virterror.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define FILE_PROBE_MS 8000
#define OBSTACLES_MAX 32
#define LIBVIRT_WITH_WATCHDOGS 9001000

#define NIC "/domain/devices/interface"

struct check {
	virConnectPtr v;
	const Hv__CanRunQuery *query;
	Hv__CanRunAnswer *answer;
	xmlDocPtr doc;
	bool storage_hangs; /* no further file is probed */
};

void can_run_add(Hv__CanRunAnswer *answer, const char *kind, const char *fmt, ...)
{
	char text[HV_TEXT_MAX];
	Hv__Obstacle *obstacle;
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	hv_text_flatten(text);
	for (size_t i = 0; i < answer->n_obstacles; i++)
		if (strcmp(answer->obstacles[i]->text, text) == 0)
			return;
	if (answer->n_obstacles == OBSTACLES_MAX)
		return;
	obstacle = MESSAGE_NEW(obstacle);
	message_set(&obstacle->kind, kind);
	message_set(&obstacle->text, text);
	MESSAGE_APPEND(answer, obstacles, obstacle);
}

void can_run_done(Hv__CanRunAnswer *answer)
{
	for (size_t i = 0; i < answer->n_obstacles; i++)
		hv__obstacle__free_unpacked(answer->obstacles[i], NULL);
	free(answer->obstacles);
}

/* ---- files */

/* By a process of its own, because storage may hang. */
static void need_path(struct check *c, const char *kind, const char *noun, const char *path)
{
	_cleanup_free_ char *probe = child_program("storage-probe");
	const char *argv[] = {probe, "--exists", path, NULL};
	char cause[128] = "";
	int status = c->storage_hangs ? 0 : child_ask(argv, FILE_PROBE_MS, cause, sizeof(cause));

	if (status == 1)
		can_run_add(c->answer, kind, "%s %s %s", noun, path, cause);
	if (status == CHILD_HANGS) {
		can_run_add(c->answer, kind, "the storage of %s does not answer", path);
		c->storage_hangs = true;
	}
}

static void need_folder_of(struct check *c, const char *path)
{
	_cleanup_free_ char *copy = hv_xstrdup(path);

	need_path(c, "file", "folder", dirname(copy));
}

/* A new folder stands for the files in it. */
static bool is_new(const struct check *c, const char *path)
{
	for (size_t i = 0; i < c->query->n_new_files; i++)
		if (storage_lies_in(path, c->query->new_files[i]))
			return true;
	return false;
}

static void need_file(struct check *c, const char *path)
{
	if (!is_new(c, path))
		need_path(c, "file", "file", path);
}

static void need_firmware(struct check *c, const char *path)
{
	if (*path == '/')
		need_path(c, "firmware", "firmware", path);
}

static void need_pool(struct check *c, const char *name)
{
	_cleanup_free_ char *place = NULL;

	if (!pool_place(POOL_PLACE_DIR, name, &place))
		can_run_add(c->answer, "file", "storage pool %s is not active", name);
}

static bool libvirt_may_drop(const struct check *c, const struct kept *k)
{
	xmlNodePtr disk = device_find(c->doc, k->target);

	return tree_is(disk, "source", "startupPolicy", "optional") ||
	       tree_is(disk, "source", "startupPolicy", "requisite");
}

/* A spare medium counts too: a migration needs it, and a change must not name a missing one. */
static void need_medium(struct check *c, const struct kept *k)
{
	_cleanup_free_ char *vm = xpath_first(c->doc, "/domain/name"), *text = NULL;
	size_t at = c->answer->n_obstacles;
	Hv__Obstacle *obstacle;

	need_file(c, k->path);
	if (c->answer->n_obstacles == at)
		return;
	obstacle = c->answer->obstacles[at];
	if (k->spare && c->query->n_new_files && !c->query->running) {
		message_set(&obstacle->kind, "medium"); /* a clone can do without */
	} else if (c->query->running && vm) {
		text = hv_xasprintf("%.380s ('hvcluster media eject %.64s' empties the drive)",
				    obstacle->text, vm);
		message_set(&obstacle->text, text);
	}
}

static void need_kept(struct check *c, const struct kept *k)
{
	bool is_image = kept_is_device(k) || k->kind == KEPT_BASE;
	bool made_by_libvirt = k->kind == KEPT_LOG || (k->kind == KEPT_NVRAM && !k->local);

	if (!*k->path || !(is_image || made_by_libvirt) || libvirt_may_drop(c, k))
		return;
	if (*k->pool)
		need_pool(c, k->pool);
	else if (k->kind == KEPT_MEDIUM)
		need_medium(c, k);
	else if (is_image)
		need_file(c, k->path);
	else if (!is_new(c, k->path))
		need_folder_of(c, k->path);
}

/* ---- networks */

static void need_link(struct check *c, const char *noun, const char *name)
{
	if (if_nametoindex(name) == 0 && errno == ENODEV)
		can_run_add(c->answer, "network", "%s %s does not exist", noun, name);
}

static void need_bridge(struct check *c, const char *name)
{
	need_link(c, "bridge", name);
}

static void need_interface(struct check *c, const char *name)
{
	need_link(c, "network interface", name);
}

static void need_network(struct check *c, const char *name)
{
	virNetworkPtr network = virNetworkLookupByName(c->v, name);

	if (!network) {
		if (virGetLastErrorCode() == VIR_ERR_NO_NETWORK)
			can_run_add(c->answer, "network", "libvirt has no network %s", name);
		return;
	}
	if (virNetworkIsActive(network) == 0)
		can_run_add(c->answer, "network", "libvirt's network %s is not started", name);
	virNetworkFree(network);
}

/* The parts of a host that a definition names. */
static const struct {
	const char *path;
	void (*need)(struct check *c, const char *value);
} needs[] = {
    {NIC "[@type='bridge']/source[not(@network)]/@bridge", need_bridge},
    {NIC "[@type='direct']/source[not(@network)]/@dev", need_interface},
    {NIC "/source/@network", need_network},
    {"/domain/devices/emulator", need_file},
    {"/domain/os/loader", need_firmware},
    {"/domain/os/kernel | /domain/os/initrd", need_file},
    {"/domain/devices/filesystem[@type='mount']/source/@dir", need_file},
};

static void check_needs(struct check *c)
{
	_cleanup_kept_ struct kept_list kept = {0};

	for (size_t i = 0; i < ARRAY_SIZE(needs); i++) {
		_cleanup_values_ struct xpath_values values = xpath_all(c->doc, needs[i].path);

		for (size_t k = 0; k < values.count; k++)
			if (*values.at[k])
				needs[i].need(c, values.at[k]);
	}
	kept_read_doc(c->doc, &kept);
	for (size_t i = 0; i < kept.count; i++)
		need_kept(c, &kept.at[i]);
	for (size_t i = 0; i < c->query->n_files; i++)
		need_file(c, c->query->files[i]);
	for (size_t i = 0; i < c->query->n_new_files; i++)
		need_folder_of(c, c->query->new_files[i]);
}

/* ---- machine and CPU */

/* The CPU that the guest insists on, or NULL. With check='none' a start takes what the host has. */
static char *wanted_cpu(const struct check *c)
{
	if (c->query->running)
		return *c->query->cpu ? hv_xstrdup(c->query->cpu) : NULL;
	return xpath_xml(
	    c->doc, "/domain/cpu[model and not(@check='none') and (@mode='custom' or not(@mode))]");
}

static void check_cpu(struct check *c, const char *emulator, const char *arch, const char *type)
{
	static const char lead[] = "required features: ";
	_cleanup_free_ char *cpu = wanted_cpu(c);
	const char *missing;

	if (!cpu || virConnectCompareHypervisorCPU(c->v, emulator, arch, NULL, type, cpu,
						   VIR_CONNECT_COMPARE_CPU_FAIL_INCOMPATIBLE) > 0)
		return;
	missing = strstr(conn_error(), lead);
	if (missing)
		can_run_add(c->answer, "cpu", "the CPU lacks %s", missing + strlen(lead));
	else if (virGetLastErrorDomain() == VIR_FROM_CPU)
		can_run_add(c->answer, "cpu", "%s", conn_error());
}

static void check_machine(struct check *c)
{
	_cleanup_free_ char *emulator = xpath_first(c->doc, "/domain/devices/emulator");
	_cleanup_free_ char *arch = xpath_first(c->doc, "/domain/os/type/@arch");
	_cleanup_free_ char *machine = xpath_first(c->doc, "/domain/os/type/@machine");
	_cleanup_free_ char *type = xpath_first(c->doc, "/domain/@type");
	_cleanup_free_ char *xml =
	    virConnectGetDomainCapabilities(c->v, emulator, arch, machine, type, 0);
	_cleanup_doc_ xmlDocPtr caps = tree_read(xml);

	if (!xml && virGetLastErrorCode() == VIR_ERR_INVALID_ARG)
		can_run_add(c->answer, "machine", "%s", conn_error());
	if (!caps)
		return;
	if (xpath_node(c->doc, "/domain/os[@firmware='efi']") &&
	    !xpath_node(caps, "//os/enum[@name='firmware']/value[.='efi']"))
		can_run_add(c->answer, "firmware", "no UEFI firmware is installed (package ovmf)");
	check_cpu(c, emulator, arch, type);
}

/* A newer libvirt adds the chipset's watchdog to a q35 guest that has one of its own. */
static void check_watchdogs(struct check *c)
{
	unsigned long version;

	if (xpath_node(c->doc, "/domain/devices/watchdog[2]") &&
	    virConnectGetLibVersion(c->v, &version) == 0 && version < LIBVIRT_WITH_WATCHDOGS)
		can_run_add(c->answer, "machine",
			    "the VM has two watchdog devices, and libvirt before 9.1 takes one");
}

void can_run(virConnectPtr v, const Hv__CanRunQuery *q, Hv__CanRunAnswer *ret)
{
	_cleanup_free_ char *xml = NULL, *note = NULL, *why = NULL;
	struct check c = {.v = v, .query = q, .answer = ret};

	hv__can_run_answer__init(ret);
	if (!q->running && domain_xml_prepare(q->xml, strlen(q->xml), host_has_kvm(), &xml, &note,
					      &why) != HV_OK) {
		can_run_add(ret, "definition", "%s", why);
		return;
	}
	c.doc = tree_read(q->running ? q->xml : xml);
	check_machine(&c);
	check_watchdogs(&c);
	check_needs(&c);
	xmlFreeDoc(c.doc);
}
