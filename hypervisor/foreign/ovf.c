/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The VMs of an OVF descriptor. */
#include "hypervisor/foreign/ovf_xml.h"

#include <string.h>

#define SEARCHED_DISKS_MAX 256 /* each search reads the whole descriptor */

static bool mentions(const char *text, const char *const *words, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcasestr(text, words[i]))
			return true;
	return false;
}

static void read_os(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm)
{
	static const char *const linuxes[] = {"linux",	"ubuntu", "debian", "centos", "rhel",
					      "redhat", "fedora", "sles",   "suse",   "photon"};
	xmlNodePtr section = ovf_child(system, "OperatingSystemSection");
	/* VMware's is an attribute, VirtualBox's an element. */
	_cleanup_free_ char *type =
	    hv_xasprintf("%s%s %s", ovf_attribute(section, "osType"), ovf_text(section, "OSType"),
			 ovf_text(section, "Description"));

	if (strncasecmp(type, "arm", 3) == 0 || strcasestr(type, "_arm"))
		fail(HV_BAD_INPUT, "%s defines a VM for ARM, not for x86-64", ovf->name);
	if (strcasestr(type, "ppc64") || strcasestr(type, "s390x") || strcasestr(type, "aarch64"))
		fail(HV_BAD_INPUT, "%s defines a VM for another processor than x86-64", ovf->name);
	if (strncasecmp(type, "win", 3) == 0 || strcasestr(type, "windows"))
		message_set(&vm->os, "windows");
	else
		message_set(&vm->os,
			    mentions(type, linuxes, ARRAY_SIZE(linuxes)) ? "linux" : "other");
	hv_text_flatten(type);
	if (section && strcmp(vm->os, "other") == 0 && strncasecmp(type, "other", 5) != 0)
		foreign_drop_unknown(vm, "the guest system",
				     *type ? type : ovf_attribute(section, "id"),
				     "the settings of '--os other'");
}

/* The sections of a collection apply to its VMs too. */
static void drop_sections(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm)
{
	OVF_EACH(n, ovf_child(ovf->envelope, "DeploymentOptionSection"), "Configuration")
	{
		if (strcasecmp(ovf_attribute(n, "id"), ovf->profile) != 0)
			foreign_drop(vm,
				     "the profile '%.60s' (--profile takes it in place of '%.60s')",
				     ovf_attribute(n, "id"), ovf->profile);
	}
	for (xmlNodePtr n = system; n != ovf->envelope; n = n->parent) {
		OVF_EACH(licence, n, "EulaSection")
		{
			ovf_mark(licence, OVF_ALL_USED);
			foreign_drop(vm, "a licence agreement: read it in the descriptor");
		}
		if (ovf_mark(ovf_child(n, "StartupSection"), OVF_ALL_USED))
			foreign_drop(vm,
				     "the order in which the VMs start: see 'hvcluster rule add'");
		OVF_EACH(product, n, "ProductSection")
		{
			if (ovf_child(ovf_mark(product, OVF_ALL_USED), "Property"))
				foreign_drop(vm,
					     "the appliance's properties, such as addresses and "
					     "passwords: set them in the guest");
		}
	}
}

static void read_system(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm)
{
	const char *name = ovf_text(system, "Name");
	xmlNodePtr annotation = ovf_child(ovf_child(system, "AnnotationSection"), "Annotation");
	char *notes;

	foreign_set(&vm->name, *name ? name : ovf_attribute(system, "id"));
	read_os(ovf, system, vm);
	ovf_read_hardware(ovf, system, vm);
	ovf_read_vendors(system, vm);
	drop_sections(ovf, system, vm);
	notes = annotation ? (char *)xmlNodeGetContent(ovf_mark(annotation, OVF_ALL_USED)) : NULL;
	foreign_set_notes(vm, notes ? notes : ovf_text(system, "Description"));
	if (notes && *ovf_text(system, "Description"))
		foreign_drop(vm, "the description: the annotation becomes the VM's notes");
	doc_xml_freep(&notes);
	foreign_finish(vm);
}

/* libxml2 limits the depth. */
static void read_systems(const struct ovf *ovf, xmlNodePtr parent, Hv__VmPlan *ret)
{
	TREE_EACH (n, parent) {
		if (ovf_is(n, "VirtualSystem"))
			read_system(ovf, n, foreign_add_vm(ret));
		else if (ovf_is(n, "VirtualSystemCollection"))
			read_systems(ovf, n, ret);
	}
}

static void drop_rests(const struct ovf *ovf, xmlNodePtr parent, Hv__VmPlan *plan, size_t *next)
{
	TREE_EACH (n, parent) {
		if (ovf_is(n, "VirtualSystem"))
			ovf_drop_rest(ovf, n, plan->foreign[(*next)++]);
		else if (ovf_is(n, "VirtualSystemCollection"))
			drop_rests(ovf, n, plan, next);
	}
}

static bool uses_disk(xmlNodePtr parent, const char *id)
{
	if (strcmp(basename(ovf_peek_text(ovf_child(parent, "HostResource"))), basename(id)) == 0)
		return true;
	TREE_EACH (n, parent) {
		if (uses_disk(n, id))
			return true;
	}
	return false;
}

static void drop_unused_disks(const struct ovf *ovf, Hv__VmPlan *plan)
{
	size_t searched = 0;

	OVF_EACH(n, ovf_child(ovf->envelope, "DiskSection"), "Disk")
	{
		const char *id = ovf_attribute(n, "diskId");

		if (searched++ == SEARCHED_DISKS_MAX)
			return;
		if (uses_disk(ovf->envelope, id))
			continue;
		ovf_mark(n, OVF_ALL_USED);
		for (size_t i = 0; i < plan->n_foreign; i++)
			foreign_drop(plan->foreign[i],
				     "the disk '%.60s', which is attached to no VM", id);
	}
}

/* Without a default, the first one counts. */
static const char *choose_profile(const struct ovf *ovf, const char *wanted)
{
	xmlNodePtr section =
	    ovf_mark(ovf_child(ovf->envelope, "DeploymentOptionSection"), OVF_ALL_USED);
	char known[HV_TEXT_MAX] = "";

	OVF_EACH(n, section, "Configuration")
	{
		const char *id = ovf_attribute(n, "id");
		size_t len = strlen(known);

		if (*wanted ? strcasecmp(id, wanted) == 0
			    : ovf_is_true(ovf_attribute(n, "default")))
			return id;
		snprintf(known + len, sizeof(known) - len, "%s%s", len ? ", " : "", id);
	}
	if (*wanted)
		fail(HV_NOT_FOUND, "%s has no profile '%.60s'; it has %s", ovf->name, wanted,
		     *known ? known : "none");
	return ovf_attribute(ovf_child(section, "Configuration"), "id");
}

void ovf_read(const char *text, const char *name, const char *profile, Hv__VmPlan *ret)
{
	_cleanup_doc_ xmlDocPtr doc = ovf_parse(text, name);
	struct ovf ovf = {.name = name, .envelope = xmlDocGetRootElement(doc)};
	size_t first = ret->n_foreign;

	if (ovf_is(ovf.envelope, "domain"))
		fail(HV_BAD_INPUT, "%s is a definition of libvirt: use 'hvcluster vm add'", name);
	if (ovf_is(ovf.envelope, "VirtualBox"))
		fail(HV_BAD_INPUT,
		     "%s holds VirtualBox's own settings: make an OVA with 'VBoxManage export'",
		     name);
	if (!ovf_is(ovf.envelope, "Envelope"))
		fail(HV_BAD_INPUT, "%s is no OVF descriptor: it begins with <%.40s>", name,
		     (const char *)ovf.envelope->name);
	ovf.profile = choose_profile(&ovf, profile);
	read_systems(&ovf, ovf.envelope, ret);
	if (!ret->n_foreign)
		fail(HV_BAD_INPUT, "%s defines no VM: it has no <VirtualSystem>", name);
	drop_unused_disks(&ovf, ret);
	drop_rests(&ovf, ovf.envelope, ret, &first);
}
