/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The definitions of a VM that comes back under other names than it had. */
#include "hypervisor/vm_trash/vm_trash.h"

#include "hypervisor/definition/pool_disk.h"
#include "proto/volume_name.h"

const char *move_target(const Hv__TrashMove *move)
{
	return *move->to ? move->to : move->from;
}

/* NULL: no move concerns this source. */
static const char *moved(const Hv__TrashReturn *back, const char *source)
{
	for (size_t i = 0; *source && i < back->n_moves; i++) {
		const char *rest = text_after(volume_name_bare(back->moves[i]->from), source);

		if (rest && (!*rest || (*rest == '@' && *source != '/')))
			return volume_name_bare(move_target(back->moves[i]));
	}
	return NULL;
}

/* Sources are also named in <backingStore> and in the note of bases. */
static void follow_sources(xmlNodePtr n, const Hv__TrashReturn *back)
{
	static const char *const attributes[] = {"file", "name", "overlay"};

	for (size_t i = 0; i < ARRAY_SIZE(attributes); i++) {
		const char *to = moved(back, tree_get(n, NULL, attributes[i]));

		if (to)
			tree_set(n, NULL, attributes[i], to);
	}
	TREE_EACH (child, n)
		follow_sources(child, back);
}

/* An address follows from the former one, so an interface has the same in all snapshots. */
static void renew_identity(xmlDocPtr doc, const Hv__TrashReturn *back)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);

	message_set(&spec->name, back->name);
	spec->foreign = MESSAGE_NEW(foreign_vm);
	message_set(&spec->foreign->uuid, back->new_uuid);
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface") {
		_cleanup_free_ char *both = hv_xasprintf("%s %s", back->new_uuid, device_key(nic));
		_cleanup_free_ char *sum = sum_of_text(both);

		MESSAGE_APPEND(spec, macs,
			       hv_xasprintf("52:54:00:%.2s:%.2s:%.2s", sum, sum + 2, sum + 4));
	}
	plan_give_identity(doc, spec);
}

void definition_follow(xmlDocPtr doc, const Hv__TrashReturn *back)
{
	xmlNodePtr nvram = tree_child(tree_section(doc, "os"), "nvram");

	follow_sources(xmlDocGetRootElement(doc), back);
	if (*back->nvram && *xml_nvram(doc)) {
		xmlUnsetProp(nvram, BAD_CAST "type");
		tree_set_content(nvram, back->nvram);
	}
	if (*back->new_uuid || strcmp(xml_content(tree_section(doc, "name")), back->name) != 0)
		portable_detach(doc);
	if (*back->new_uuid)
		renew_identity(doc, back);
	tree_set_content(tree_section(doc, "name"), back->name);
}

char *definition_of_snapshot_item(const Hv__TrashPart *part, size_t item,
				  const Hv__TrashReturn *back)
{
	_cleanup_free_ char *name = trash_name(part, item);
	_cleanup_free_ char *xml = (char *)small_file_read(name, NULL).data;
	_cleanup_doc_ xmlDocPtr doc = pool_disks_resolved(tree_read(xml));

	if (!tree_section(doc, "name")) /* a damaged snapshot must not keep the VM in the trash */
		return hv_xstrdup("");
	definition_follow(doc, back);
	return xml_text(doc);
}
