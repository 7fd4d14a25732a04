/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans a new VM: its definition, its folder and the files to make. Changes nothing. */
#include "hypervisor/vm_files/vm_files.h"

#include "hypervisor/definition/domain_xml.h"

#include <string.h>

#define NETWORK_PREFIX "network:"

static void connect_interface(xmlNodePtr interface, const char *network)
{
	bool is_bridge = strncmp(network, NETWORK_PREFIX, strlen(NETWORK_PREFIX)) != 0;
	const char *name = is_bridge ? network : network + strlen(NETWORK_PREFIX);
	const char *type = is_bridge ? "bridge" : "network";
	xmlNodePtr source = tree_ensure(interface, "source");

	if (!hv_name_valid(name))
		fail(HV_BAD_INPUT,
		     "--net takes a bridge (br0) or a network of libvirt (network:default), not "
		     "'%.64s'",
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
			connect_interface(interface, spec->networks[n++]);
	}
	if (n < spec->n_networks)
		fail(HV_BAD_INPUT,
		     "--net is given more often than the VM has network interfaces (%zu)", n);
}

static void give_identity(xmlDocPtr doc, const char *name)
{
	xmlNodePtr root = xmlDocGetRootElement(doc);
	_cleanup_free_ char *uuid = random_uuid();

	tree_set_content(tree_ensure(root, "name"), name);
	tree_set_content(tree_ensure(root, "uuid"), uuid);
	TREE_NAMED (entry, tree_child(tree_child(root, "sysinfo"), "system"), "entry") {
		if (tree_is(entry, NULL, "name", "uuid"))
			tree_set_content(entry, uuid);
	}
	TREE_NAMED (interface, tree_child(root, "devices"), "interface") {
		_cleanup_free_ char *mac = random_mac();

		tree_set(tree_ensure(interface, "mac"), NULL, "address", mac);
		xmlUnsetProp(tree_child(tree_child(interface, "virtualport"), "parameters"),
			     BAD_CAST "interfaceid");
	}
}

static void place_files(xmlDocPtr doc, const char *folder)
{
	_cleanup_free_ char *nvram = path_join(folder, NVRAM_NAME);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		xmlNodePtr source = tree_child(disk, "source");
		const char *name = tree_get(source, NULL, "file");
		_cleanup_free_ char *path = path_join(folder, name);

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

	if (*spec->source_xml) {
		files->source_sum = sum_of_text(spec->source_xml);
		return portable_make(spec->source_xml, false, files);
	}
	if (!*spec->archive)
		return template_make(spec, files);
	xml = import_definition(spec->archive);
	files->archive = hv_xstrdup(spec->archive);
	files->source_sum = sum_of_text(xml);
	doc = xml_read(xml);
	portable_list(doc, files);
	return doc;
}

/* The random part keeps the folder apart from that of a removed or renamed VM of the same name. */
static void name_plan(Hv__VmPlan *plan, xmlDocPtr doc, const char *parent)
{
	_cleanup_free_ char *xml = xml_text(doc), *suffix = random_hex(8), *why = NULL;
	struct domain_info info;

	if (domain_xml_parse(xml, strlen(xml), &info, &why) != HV_OK || !*info.uuid)
		fail(HV_BAD_XML, "the VM's definition is not usable: %s",
		     why ? why : "it has no UUID");
	plan->name = hv_xstrdup(info.name);
	plan->uuid = hv_xstrdup(info.uuid);
	plan->files->folder = hv_xasprintf("%s/%s-%s" VM_FOLDER_SUFFIX, parent, info.name, suffix);
	if (strlen(plan->files->folder) + strlen("/vdaa.qcow2") > HV_PATH_MAX)
		fail(HV_BAD_INPUT, "the paths of the VM's files would be longer than %d bytes",
		     HV_PATH_MAX);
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
	_cleanup_free_ char *generation = random_uuid();

	if (*spec->network_config && !files_count(plan->files, HV__NEW_FILE__KIND__SEED))
		fail(HV_BAD_INPUT, "--network-config needs a VM that was created with cloud-init");
	connect_interfaces(doc, spec);
	if (*spec->archive && !spec->trust)
		untrusted_check_xml(doc);
	if (*spec->name)
		give_identity(doc, spec->name);
	if (tree_section(doc, "genid")) /* tells a Windows guest that it was copied */
		tree_set_content(tree_section(doc, "genid"), generation);
	name_plan(plan, doc, spec->parent_folder);
	place_files(doc, plan->files->folder);
	plan->xml = xml_text(doc);
}

Hv__VmPlan *plan_make(const Hv__VmSpec *spec)
{
	Hv__VmPlan *plan = plan_new(spec);
	_cleanup_doc_ xmlDocPtr doc = portable_of(spec, plan->files);

	plan_place(plan, doc, spec);
	return plan;
}
