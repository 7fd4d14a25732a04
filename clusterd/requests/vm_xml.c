/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/vm_xml.h"

#include "base/condition.h"
#include "base/text.h"
#include "clusterd/requests/machine_type.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/domain_xml.h"
#include "proto/message.h"

#include <string.h>

static enum hv_rc join(const struct vm *vm, const char *changes, size_t changes_len, char **ret,
		       size_t *ret_len, char **ret_why)
{
	if (changes_len)
		return definition_join(vm->xml->data, vm->xml->len, changes, changes_len, ret,
				       ret_len, ret_why);
	*ret = hv_xstrndup((const char *)vm->xml->data, vm->xml->len);
	*ret_len = vm->xml->len;
	return HV_OK;
}

/* Spares nearly all definitions the parser. Metadata may have more elements of this name. */
static bool has_only_name(const char *xml, const char *name)
{
	_cleanup_free_ char *element = hv_xasprintf("<name>%s</name>", name);
	const char *first = strstr(xml, "<name>");

	return first && text_starts(first, element) && !strstr(first + 1, "<name>");
}

/* A replica takes its VM's new name at once, and its definition only with the next sync, if one comes. */
static void give_name(const char *name, char **xml, size_t *len)
{
	_cleanup_free_ char *why = NULL;
	struct domain_info info;
	char *renamed = NULL;
	size_t renamed_len;

	if (has_only_name(*xml, name) || domain_xml_parse(*xml, *len, &info, NULL) != HV_OK ||
	    strcmp(info.name, name) == 0 ||
	    domain_xml_set_name(*xml, *len, name, &renamed, &renamed_len, &why) != HV_OK)
		return;
	free(*xml);
	*xml = renamed;
	*len = renamed_len;
}

bool vm_xml(const struct vm *vm, char **ret, size_t *ret_len, char **ret_why)
{
	const struct content *changes = vm->changes;

	if (join(vm, changes ? (const char *)changes->data : NULL, changes ? changes->len : 0, ret,
		 ret_len, ret_why) != HV_OK)
		return false;
	if (vm->name && hv_name_valid(vm->name))
		give_name(vm->name, ret, ret_len);
	return true;
}

struct xpath_values vm_xml_bridges(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read(vm_xml(vm, &xml, &len, &why) ? xml : (const char *)vm->xml->data);

	return xpath_all(doc, XPATH_BRIDGES);
}

static void fill_storage(Hv__VmDefinition *d, const struct domain_info *info)
{
	d->storage = info->n_storage ? hv_xcalloc(info->n_storage, sizeof(char *)) : NULL;
	d->n_storage = info->n_storage;
	d->media_places = info->media_places;
	for (size_t i = 0; i < info->n_storage; i++)
		d->storage[i] = hv_xstrdup(info->storage[i]);
}

/* The changes as one sentence; lines that do not fit are omitted. */
static char *sentence(const char *changes, size_t len)
{
	char **lines = NULL, text[HV_TEXT_MAX] = "";
	size_t n = definition_words(changes, len, true, &lines), used = 0;

	for (size_t i = 0; i < n; i++) {
		size_t more = strlen(lines[i]) + 2;

		if (used + more < sizeof(text)) {
			used += (size_t)snprintf(text + used, sizeof(text) - used, "%s%s",
						 used ? ", " : "", lines[i]);
		}
		free(lines[i]);
	}
	free(lines);
	return hv_xstrdup(text);
}

static uint64_t stamp_of(const struct vm *vm)
{
	uint64_t stamp;

	memcpy(&stamp, vm->xml->name, sizeof(stamp));
	return stamp;
}

static void set_condition(enum condition_id id, const struct vm *vm, const char *cause)
{
	condition_set(id, vm->name, cause);
	condition_stamp(id, vm->name, stamp_of(vm));
}

struct judge {
	const struct cluster *c;
	hv_node_id self;
};

/* The rows are about a VM's next start, so they outlast a stop. A running VM is compared again. */
static bool is_outdated(const char *name, uint64_t stamp, const void *user)
{
	const struct judge *j = user;
	const struct vm *vm = cluster_vm_by_name(j->c, name);

	return !vm || (vm->node ? vm->node != j->self : stamp != stamp_of(vm));
}

void vm_xml_end_conditions(const struct cluster *c, hv_node_id self)
{
	const struct judge j = {c, self};

	condition_clear_if(CONDITION_DEVICES_NOT_KEPT, is_outdated, &j);
	condition_clear_if(CONDITION_DISK_UNWATCHED, is_outdated, &j);
}

Hv__VmDefinition *vm_xml_compare(const struct cluster *c, const struct vm *vm, const char *devices)
{
	_cleanup_free_ char *changes = NULL, *xml = NULL, *why = NULL;
	struct domain_info info;
	Hv__VmDefinition *d;
	size_t len = 0;
	enum hv_rc rc;

	rc = definition_changes(vm->xml->data, vm->xml->len, devices, &changes, &why);
	if (rc == HV_OK)
		machine_type_keep(c, vm, devices, &changes);
	if (rc == HV_OK)
		rc = join(vm, changes, changes ? strlen(changes) : 0, &xml, &len, &why);
	if (rc == HV_OK)
		rc = domain_xml_parse(xml, len, &info, &why);
	if (rc != HV_OK) {
		set_condition(CONDITION_DEVICES_NOT_KEPT, vm, why ? why : hv_rc_text(rc));
		return NULL;
	}
	condition_clear(CONDITION_DEVICES_NOT_KEPT, vm->name);
	set_condition(CONDITION_DISK_UNWATCHED, vm, *info.unwatched ? info.unwatched : NULL);
	d = hv_xcalloc(1, sizeof(*d));
	hv__vm_definition__init(d);
	d->changes = hv_xstrdup(changes ? changes : "");
	d->text = changes ? sentence(changes, strlen(changes)) : hv_xstrdup("as its XML says");
	fill_storage(d, &info);
	cluster_places_trim(c, d->storage, &d->n_storage);
	return d;
}

uint32_t vm_xml_media_places(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	uint32_t bits = MEDIA_PLACES_KNOWN;
	struct domain_info info;
	size_t len;

	if (!vm_xml(vm, &xml, &len, &why) || domain_xml_parse(xml, len, &info, NULL) != HV_OK)
		return bits;
	for (size_t i = 0; i < vm->n_storage; i++)
		for (size_t k = 0; k < info.n_storage; k++)
			if ((info.media_places & 1U << k) &&
			    strcmp(vm->storage[i], info.storage[k]) == 0)
				bits |= 1U << i;
	return bits;
}
