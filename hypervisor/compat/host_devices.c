/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/host_devices.h"

#include "base/text.h"
#include "hypervisor/compat/named_devices.h"
#include "hypervisor/xml/xpath.h"
#include "proto/device_models.h"
#include "proto/message.h"

#include <glob.h>

struct check {
	struct device_users *users;
	const char *wanted, *uuid;
	unsigned long unknown; /* as in DeviceTerms */
	bool starts;
	struct buffer models;
};

/* libvirt compares the model of a USB device itself, if the definition has it. */
static char *bare_address(xmlNodePtr device)
{
	return tree_child(tree_child(device, "source"), "vendor") ? NULL
								  : host_device_address(device);
}

static char *copy_model(const char *list, const char *address)
{
	const char *model = device_models_find(list, address);

	return model ? hv_xstrndup(model, strcspn(model, " ")) : hv_xstrdup("");
}

bool host_devices_need(xmlDocPtr doc, const Hv__DeviceTerms *terms, struct need_list *list)
{
	_cleanup_buffer_ struct buffer wanted = {0};
	_cleanup_free_ char *uuid = NULL, *use = NULL;

	TREE_EACH (n, tree_section(doc, "devices")) {
		_cleanup_free_ char *address = bare_address(n), *model = NULL;

		if (!address)
			continue;
		model = copy_model(terms ? terms->models : NULL, address);
		buffer_join(&wanted, " ", "%s=%s", address, model);
	}
	if (!wanted.len)
		return false;
	uuid = xpath_first(doc, "/domain/uuid");
	use = hv_xasprintf("%u %s",
			   (unsigned)(terms ? terms->unknown : HV__DEVICE_TERMS__UNKNOWN__TAKE),
			   uuid ? uuid : "");
	needs_add_used(list, NEED_PASSED, wanted.data, use);
	return true;
}

Hv__DeviceTerms *host_devices_as_here(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	struct buffer models = {0};
	Hv__DeviceTerms *terms;

	TREE_EACH (n, tree_section(doc, "devices")) {
		_cleanup_free_ char *address = bare_address(n);
		_cleanup_free_ char *folder = address ? device_folder(address) : NULL;
		_cleanup_free_ char *model = folder ? device_model(address, folder) : NULL;

		if (address)
			buffer_join(&models, " ", "%s=%s", address, model ? model : "");
	}
	if (!models.len)
		return NULL;
	terms = MESSAGE_NEW(device_terms);
	terms->models = buffer_take(&models);
	return terms;
}

/* ---- faults, each of which continues the device's title */

static char *model_fault(const struct check *c, const char *address, const char *folder,
			 const char *wanted)
{
	_cleanup_free_ char *model = device_model(address, folder);
	bool takes = c->unknown == HV__DEVICE_TERMS__UNKNOWN__TAKE ||
		     (c->unknown == HV__DEVICE_TERMS__UNKNOWN__IF_SET_ASIDE &&
		      text_starts(address, DEVICE_PCI) && device_is_set_aside(folder));

	if (*wanted ? strcmp(model, wanted) == 0 : takes)
		return NULL;
	if (*wanted)
		return hv_xasprintf("is the model %s, and the VM has run with %s", model, wanted);
	return hv_xasprintf(
	    "(%s) is not known to be the VM's; if it is, use 'hvcluster vm start VM HOST' once",
	    model);
}

/* The brain has promised the free units to the VMs that ask for the name, and cannot count this one. */
static char *name_fault(const struct check *c, const char *address, const char *folder)
{
	_cleanup_message_ Hv__HvNamedDevices *named = named_devices_get();

	if (c->unknown == HV__DEVICE_TERMS__UNKNOWN__TAKE)
		return NULL;
	for (size_t i = 0; named && i < named->n_devices; i++)
		if (device_has_part(named->devices[i], address, folder) &&
		    !device_is_held_by(c->users, folder, c->uuid))
			return hv_xasprintf(
			    "belongs to device %s: give the VM that name in place of the address",
			    named->devices[i]->name);
	return NULL;
}

/* An idle member with a driver only makes QEMU fail, and a hook may unbind it. So a start is tried. */
static char *member_fault(const struct check *c, const char *name)
{
	_cleanup_free_ char *address = hv_xasprintf(DEVICE_PCI "%s", name);
	_cleanup_free_ char *folder = device_folder(address), *user = NULL;
	_cleanup_free_ char *class = folder ? device_attribute(folder, "class") : NULL;

	if (!folder || text_starts(class, PCI_BRIDGE) || device_models_find(c->wanted, address))
		return NULL;
	user = device_user(c->users, folder, c->uuid);
	if (!user && (c->starts || device_is_set_aside(folder)))
		return NULL;
	return hv_xasprintf("shares its IOMMU group with %s, which is in use by %s", name,
			    user ? user : "a driver of the host");
}

static char *use_fault(const struct check *c, const char *folder)
{
	_cleanup_free_ char *user = device_user(c->users, folder, c->uuid);
	_cleanup_free_ char *pattern = path_join(folder, "iommu_group/devices/*");
	_cleanup_(globfree) glob_t members = {0};
	char *fault = user ? hv_xasprintf("is in use by %s", user) : NULL;

	glob(pattern, 0, NULL, &members);
	for (size_t i = 0; !fault && i < members.gl_pathc; i++)
		fault = member_fault(c, path_base(members.gl_pathv[i]));
	return fault;
}

static void note_model(struct check *c, const char *address, const char *model)
{
	if (*model && c->models.len + strlen(address) + strlen(model) + 2 < DEVICE_MODELS_MAX)
		buffer_join(&c->models, " ", "%s=%s", address, model);
}

static char *check_device(struct check *c, const char *address)
{
	_cleanup_free_ char *model = copy_model(c->wanted, address), *title = device_title(address);
	_cleanup_free_ char *folder = device_folder(address), *fault = NULL, *taken = NULL;

	if (folder && !*model && device_is_held_by(c->users, folder, c->uuid)) {
		free(model);
		model = device_model(address, folder);
	}
	if (folder && !*model && c->starts)
		taken = device_model(address, folder);
	note_model(c, address, taken ? taken : model);
	if (!folder)
		return NULL;
	fault = model_fault(c, address, folder, model);
	if (!fault)
		fault = name_fault(c, address, folder);
	if (!fault)
		fault = use_fault(c, folder);
	return fault ? hv_xasprintf("%s %s", title, fault) : NULL;
}

static char *check_all(struct device_users *users, struct need *n, bool starts)
{
	struct check c = {.users = users, .wanted = n->value, .starts = starts};
	char *first = NULL, *rest;

	c.unknown = strtoul(n->use, &rest, 10);
	c.uuid = rest + 1;
	for (const char *entry = n->value; *entry; entry = device_models_next(entry)) {
		_cleanup_free_ char *address = hv_xstrndup(entry, strcspn(entry, "="));
		_cleanup_free_ char *obstacle = check_device(&c, address);

		if (!first)
			first = steal_ptr(obstacle);
	}
	n->models = buffer_take(&c.models);
	return first;
}

char *host_devices_lack(struct device_users *users, struct need *n)
{
	return check_all(users, n, false);
}

char *host_devices_forbid_start(virConnectPtr v, const char *xml, const Hv__DeviceTerms *terms,
				char **ret_models)
{
	_cleanup_(device_users_done) struct device_users users = {.v = v};
	_cleanup_needs_ struct need_list needs = {0};
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	char *obstacle;

	if (!host_devices_need(doc, terms, &needs))
		return NULL;
	obstacle = check_all(&users, needs.at, true);
	if (!obstacle && ret_models)
		text_set(ret_models, needs.at->models);
	return obstacle;
}
