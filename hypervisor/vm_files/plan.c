/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans a new VM: its definition, its folder and the files to make. Changes nothing. */
#include "hypervisor/vm_files/vm_files.h"

#include "hypervisor/change/plan.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/given_addresses.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/definition/identity.h"
#include "hypervisor/definition/origin.h"
#include "hypervisor/vm_files/disk_copy.h"
#include "hypervisor/vm_files/lun_copy.h"
#include "hypervisor/vm_files/original.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/network_name.h"
#include "proto/storage_kind.h"
#include "storage/volume.h"

#include <string.h>

void plan_connect(xmlNodePtr interface, const char *network)
{
	const char *name = network_bare_name(network);
	const char *type = network_is_bridge(network) ? "bridge" : "network";
	xmlNodePtr source = tree_ensure(interface, "source");

	if (!hv_name_valid(name))
		fail(HV_BAD_INPUT,
		     "--net takes a named network, a bridge (br0) or a network of libvirt "
		     "(network:default), not '%.64s'",
		     network);
	while (source->properties)
		xmlRemoveProp(source->properties);
	tree_set(interface, NULL, "type", type);
	tree_set(source, NULL, type, name);
}

static void connect_interfaces(xmlDocPtr doc, const Hv__VmSpec *spec)
{
	size_t n = 0;

	TREE_NAMED (interface, tree_section(doc, "devices"), "interface") {
		if (n < spec->n_networks)
			plan_connect(interface, spec->networks[n++]);
		if (spec->link_down)
			tree_set(interface, "link", "state", "down");
	}
	if (n < spec->n_networks)
		fail(HV_BAD_INPUT,
		     "--net is given more often than the VM has network interfaces (%zu)", n);
}

void plan_give_identity(xmlDocPtr doc, const Hv__VmSpec *spec)
{
	xmlNodePtr root = xmlDocGetRootElement(doc);
	_cleanup_free_ char *uuid =
	    spec->foreign && *spec->foreign->uuid ? hv_xstrdup(spec->foreign->uuid) : random_uuid();
	size_t n = 0;

	/* An import has chosen its serial number, and a test is to take itself for the original. */
	if (!spec->isolated && !(spec->foreign && *spec->foreign->origin))
		identity_forget(doc);
	tree_set_content(tree_ensure(root, "name"), spec->name);
	tree_set_content(tree_ensure(root, "uuid"), uuid);
	TREE_NAMED (entry, tree_child(tree_child(root, "sysinfo"), "system"), "entry") {
		if (tree_is(entry, NULL, "name", "uuid"))
			tree_set_content(entry, uuid);
	}
	TREE_NAMED (interface, tree_child(root, "devices"), "interface") {
		_cleanup_free_ char *mac =
		    n < spec->n_macs && *spec->macs[n] ? hv_xstrdup(spec->macs[n]) : random_mac();

		n++;
		if (!mac_is_unicast(mac))
			fail(HV_BAD_INPUT, MAC_FAULT, mac);
		if (!spec->isolated)
			tree_set(tree_ensure(interface, "mac"), NULL, "address", mac);
		xmlUnsetProp(tree_child(tree_child(interface, "virtualport"), "parameters"),
			     BAD_CAST "interfaceid");
	}
	if (n < spec->n_macs)
		fail(HV_BAD_INPUT,
		     "--ip or --mac is given more often than the VM has network interfaces (%zu)",
		     n);
	if (!spec->isolated)
		given_addresses_forget(doc);
	for (size_t i = 0; i < spec->n_addresses; i++)
		given_addresses_add(doc, spec->addresses[i]->mac, spec->addresses[i]->ip,
				    spec->addresses[i]->gateway);
	origin_set(doc, spec->origin);
}

/* The link is down, and libvirt's tap device is in no bridge in case somebody brings it up. */
static void unplug(xmlNodePtr interface)
{
	static const char *const kept[] = {"mac", "model", "rom", "boot", "address", "alias"};

	for (xmlNodePtr n = xmlFirstElementChild(interface), next; n; n = next) {
		bool stays = false;

		next = xmlNextElementSibling(n);
		for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
			stays |= tree_is_element(n, kept[i]);
		if (!stays)
			tree_drop(n);
	}
	while (interface->properties)
		xmlRemoveProp(interface->properties);
	tree_set(interface, NULL, "type", "ethernet");
	tree_set(interface, "link", "state", "down");
}

/* The guest is to take itself for the original, so it must reach neither its networks nor its shared disks. */
static void isolate(xmlDocPtr doc, Hv__VmFiles *files, size_t connected)
{
	size_t nics = 0;

	for (xmlNodePtr n = xmlFirstElementChild(tree_section(doc, "devices")), next; n; n = next) {
		next = xmlNextElementSibling(n);
		if (tree_is_element(n, "interface") && ++nics > connected)
			unplug(n);
		else if (tree_is_element(n, "hostdev") || tree_is_element(n, "filesystem") ||
			 (tree_is_element(n, "disk") && disk_use(n) == KEPT_SHARED))
			tree_drop(n);
	}
	for (size_t i = 0; i < files->n_files; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__SEED)
			message_set(&files->files[i]->source_format, "raw");
}

/* A VM in a pool has its NVRAM on each host, and a shared copy (firmware.h). */
char *plan_nvram_path(const char *folder, bool in_pool)
{
	const char *name = basename(folder);

	if (!in_pool)
		return path_join(folder, NVRAM_NAME);
	return hv_xasprintf(KEPT_NVRAM_FOLDER "%.*s-" NVRAM_NAME,
			    (int)(strlen(name) - strlen(VM_FOLDER_SUFFIX)), name);
}

static void place_files(xmlDocPtr doc, const Hv__VmFiles *files)
{
	_cleanup_free_ char *nvram = plan_nvram_path(files->folder, *files->pool);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		xmlNodePtr source = tree_child(disk, "source");
		const char *name = tree_get(source, NULL, "file");
		_cleanup_free_ char *path = path_join(files->folder, name);

		if (*name && *name != '/')
			tree_set(source, NULL, "file", path);
	}
	if (*xml_nvram(doc))
		tree_set_content(tree_child(tree_section(doc, "os"), "nvram"), nvram);
}

static xmlDocPtr portable_of(const Hv__VmSpec *spec, Hv__VmFiles *files)
{
	_cleanup_free_ char *xml = NULL;
	xmlDocPtr doc;

	if (*spec->source_xml)
		return clone_definition(spec, files);
	if (!*spec->archive)
		return create_definition(spec, files);
	xml = import_definition(spec->archive);
	files->archive = hv_xstrdup(spec->archive);
	files->source_sum = sum_of_text(xml);
	doc = xml_read(xml);
	portable_list(doc, files);
	return doc;
}

/*
 * The random part keeps the folder apart from that of a removed or renamed VM of the same name. A test
 * failover takes that part from its new UUID, by which its end knows the disks that it may delete.
 */
static void name_plan(Hv__VmPlan *plan, xmlDocPtr doc, const char *parent, bool is_test)
{
	_cleanup_free_ char *xml = xml_text(doc), *suffix = random_hex(8), *why = NULL;
	struct domain_info info;

	if (domain_xml_parse(xml, strlen(xml), &info, &why) != HV_OK || !*info.uuid)
		fail(HV_BAD_XML, "the VM's definition is not usable: %s",
		     why ? why : "it has no UUID");
	plan->name = hv_xstrdup(info.name);
	plan->uuid = hv_xstrdup(info.uuid);
	plan->files->folder = hv_xasprintf("%s/%s-%.8s" VM_FOLDER_SUFFIX, parent, info.name,
					   is_test ? info.uuid : suffix);
	if (strlen(plan->files->folder) + strlen("/vdaa.qcow2") > HV_PATH_MAX)
		fail(HV_BAD_INPUT, "the paths of the VM's files would be longer than %d bytes",
		     HV_PATH_MAX);
}

/* Sets files->pool if no file stays in the folder. The firmware state is named after a disk. */
static const char *choose_parent(Hv__VmFiles *files, const Hv__VmSpec *spec)
{
	bool has_disk = files_count(files, HV__NEW_FILE__KIND__DISK);

	if (*spec->rbd_place && (has_disk || !files->n_files) &&
	    storage_keeps_files(spec->rbd_place))
		message_set(&files->pool, spec->rbd_place);
	if (*spec->parent_folder || !*spec->rbd_place)
		return spec->parent_folder;
	if (!*files->pool)
		fail(HV_USAGE,
		     "%s: name a shared folder with --folder, or with 'hvcluster settings set "
		     "vm_folder'",
		     has_disk ? "this host lacks the Ceph storage, or the upgrade of the cluster "
				"is not finished"
			      : "a VM without a disk cannot keep its files on Ceph");
	return WORK_FOLDERS;
}

Hv__VmPlan *plan_new(const Hv__VmSpec *spec)
{
	Hv__VmPlan *plan = MESSAGE_NEW(vm_plan);

	plan->files = MESSAGE_NEW(vm_files);
	plan->files->keeps_identity = !*spec->name;
	plan->files->network_config = hv_xstrdup(spec->network_config);
	return plan;
}

void plan_place(Hv__VmPlan *plan, xmlDocPtr doc, const Hv__VmSpec *spec)
{
	if (*spec->network_config && !files_count(plan->files, HV__NEW_FILE__KIND__SEED))
		fail(HV_BAD_INPUT,
		     "--ip and --network-config need a VM that was created with cloud-init; a "
		     "clone gets it with --user, --ssh-key or --cloud-init");
	for (size_t i = 0; spec->isolated && i < spec->n_networks; i++)
		if (!network_bridge_is_private(spec->networks[i]))
			fail(HV_BAD_INPUT,
			     "a test has the original's addresses, so --net must be a private "
			     "network: 'hvcluster network add NAME --private'");
	connect_interfaces(doc, spec);
	if (*spec->archive && !spec->foreign && !spec->trust)
		untrusted_check_xml(doc, "read " EXPORT_XML
					 " in the archive (tar -xO), and use --trust to accept it");
	if (*spec->name)
		plan_give_identity(doc, spec);
	if (spec->isolated)
		isolate(doc, plan->files, spec->n_networks);
	hardware_next_generation(doc);
	name_plan(plan, doc, choose_parent(plan->files, spec), spec->isolated);
	volumes_place_disks(plan->files, doc, spec);
	disk_copy_plan(plan->files, doc, spec);
	place_files(doc, plan->files);
	if (plan->files->thin)
		clone_note_bases(doc, spec->source_xml);
	if (spec->instant)
		originals_note(doc, plan->files, spec->instant);
	plan->xml = xml_text(doc);
}

Hv__VmPlan *plan_make(const Hv__VmSpec *spec)
{
	Hv__VmPlan *plan = plan_new(spec);
	_cleanup_doc_ xmlDocPtr doc = spec->lun_copy  ? lun_copy_definition(spec, plan)
				      : spec->foreign ? foreign_definition(spec, plan)
						      : portable_of(spec, plan->files);

	if (*spec->archive && !spec->foreign)
		import_labels(spec->archive, plan);
	plan_place(plan, doc, spec);
	return plan;
}
