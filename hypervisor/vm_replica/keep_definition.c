/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes this site's definition of another site's. The foreign one is first made portable and checked
 * like an archive's, so it names no file. Files and networks then come from this site alone.
 */
#include "hypervisor/vm_replica/keep.h"

#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/media.h"
#include "proto/network_name.h"
#include "storage/volume.h"

#include <net/if.h>
#include <string.h>

#define EACH_DEVICE(n, doc, name) TREE_NAMED (n, tree_section(doc, "devices"), name)

static bool is_in(char *const *list, size_t count, const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i], text) == 0)
			return true;
	return false;
}

bool is_skipped(const Hv__KeepDuty *grant, const char *disk)
{
	return is_in(grant->skipped_disks, grant->n_skipped_disks, disk);
}

Hv__KeptDisk *copy_disk_named(const Hv__KeptCopy *copy, const char *name)
{
	KEPT_EACH (d, copy)
		if (strcmp(d->name, name) == 0)
			return d;
	return NULL;
}

bool definition_same(const char *a, const char *b)
{
	_cleanup_doc_ xmlDocPtr x = tree_read(a), y = tree_read(b);

	return x && y && tree_equal(xmlDocGetRootElement(x), xmlDocGetRootElement(y));
}

/* NULL: this <disk> is not in the round. */
static const Hv__KeptDisk *in_round(const struct arrival *a, xmlNodePtr disk)
{
	const Hv__KeptDisk *d = copy_disk_named(a->copy, device_key(disk));

	return d && d->bytes && disk_is_written(disk) ? d : NULL;
}

static bool is_seed(const struct arrival *a, xmlNodePtr disk)
{
	return a->has_seed && !disk_is_written(disk) && is_named_as_seed(device_source(disk));
}

static bool is_at(xmlNodePtr disk, const char *path)
{
	_cleanup_free_ char *its = disk_path(disk);

	return strcmp(its, path) == 0;
}

/* The device of the same kind and key in `doc`, which may be NULL. */
static xmlNodePtr counterpart(xmlDocPtr doc, xmlNodePtr device)
{
	xmlNodePtr found = doc ? device_find(doc, device_key(device)) : NULL;

	return found && xmlStrEqual(found->name, device->name) ? found : NULL;
}

/* ---- the portable definition */

static xmlDocPtr portable_of(const struct arrival *a, const char *xml)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	xmlDocPtr doc = xml_read(xml);
	xmlNodePtr root = xmlDocGetRootElement(doc), devices = tree_child(root, "devices");

	for (xmlNodePtr disk = tree_child(devices, "disk"), next; disk; disk = next) {
		_cleanup_free_ char *name = hv_xasprintf("%s.qcow2", device_key(disk));

		next = tree_next(disk->next, "disk");
		if (in_round(a, disk))
			portable_set_source(disk, name, "qcow2");
		else if (is_seed(a, disk))
			portable_set_source(disk, SEED_NAME, "raw");
		else if (device_is_drive(disk))
			portable_set_source(disk, NULL, "raw");
		else
			tree_drop(disk);
	}
	portable_finish(doc, xml, true, files);
	portable_drop_host(doc);
	tree_drop_all(root, "name");
	return doc;
}

static void check_safe(const struct arrival *a, xmlDocPtr doc)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	char uuid[HV_UUID_LEN + 1];

	if (!domain_xml_uuid(xmlDocGetRootElement(doc), uuid) || strcmp(uuid, a->uuid) != 0)
		fail(HV_BAD_XML, "the definition is that of another VM");
	portable_list(doc, files);
	untrusted_check_xml(doc, "a replicated VM cannot have that");
	KEPT_EACH (d, a->copy) {
		xmlNodePtr disk = device_find(doc, d->name);

		if (d->bytes && (!disk || in_round(a, disk) != d))
			fail(HV_BAD_XML, "the definition lacks disk %s of the sync", d->name);
	}
}

/* ---- networks */

/* "br0" or "network:default". */
static char *network_of(xmlNodePtr nic)
{
	const char *type = tree_get(nic, NULL, "type");

	return hv_xasprintf("%s%s", strcmp(type, "network") == 0 ? NETWORK_PREFIX : "",
			    tree_get(nic, "source", type));
}

/* A word of a map or a grant: the bridge of this site's named network; else `word`. */
static const char *resolved(const struct arrival *a, const char *word)
{
	for (size_t i = 0; i < a->grant->n_networks; i++)
		if (strcmp(a->grant->networks[i]->from, word) == 0)
			return a->grant->networks[i]->to;
	return word;
}

static bool is_granted(const struct arrival *a, const char *bridge)
{
	for (size_t i = 0; i < a->grant->n_bridges; i++)
		if (strcmp(resolved(a, a->grant->bridges[i]), bridge) == 0)
			return true;
	return !a->grant->n_bridges;
}

/* Only a map leads to another bridge, because only a map is inverted for the way back. */
static const char *mapped(const struct arrival *a, const char *from)
{
	for (size_t i = a->n_bridges; i--;)
		if (strcmp(a->bridges[i]->from, from) == 0)
			return resolved(a, a->bridges[i]->to);
	return from;
}

/*
 * This site's interface, if the map leads to its network; else NULL. The map is inverted on the way back,
 * where several networks of this site may have become one, also one of the same name. An entry that
 * was given since has no such history.
 */
static xmlNodePtr fitting_nic(const struct arrival *a, xmlDocPtr own, xmlNodePtr nic)
{
	xmlNodePtr mine = counterpart(own, nic);
	_cleanup_free_ char *from = network_of(nic), *now = mine ? network_of(mine) : NULL;

	if (!mine)
		return NULL;
	if (is_in(a->remapped, a->n_remapped, from))
		return strcmp(now, mapped(a, from)) == 0 ? mine : NULL;
	for (size_t i = 0; i < a->n_bridges; i++)
		if (strcmp(a->bridges[i]->from, from) == 0 &&
		    strcmp(resolved(a, a->bridges[i]->to), now) == 0)
			return mine;
	return strcmp(now, a->changed_sites ? from : mapped(a, from)) == 0 ? mine : NULL;
}

static bool is_connected_to(xmlDocPtr own, const char *network)
{
	TREE_NAMED (nic, own ? tree_section(own, "devices") : NULL, "interface") {
		_cleanup_free_ char *its = network_of(nic);

		if (strcmp(its, network) == 0)
			return true;
	}
	return false;
}

/* A network that the VM is on at this site needs no grant. */
static void connect_by_map(const struct arrival *a, xmlDocPtr own, xmlNodePtr nic)
{
	const Hv__KeepDuty *grant = a->grant;
	_cleanup_free_ char *from = network_of(nic);
	const char *to = mapped(a, from);

	if (!is_granted(a, to) && !is_connected_to(own, to))
		fail(HV_REFUSED,
		     "the replica's site does not grant the bridge %.64s: map it, with --bridge "
		     "%.64s=%s",
		     to, from, grant->bridges[0]);
	/* Later on a missing bridge holds up no round, and shows when the VM is to start. */
	if (!*a->own && !strchr(to, ':') && !if_nametoindex(to))
		fail(HV_NOT_FOUND,
		     "the replica's site has no bridge %.64s: map it, with --bridge %.64s=BRIDGE",
		     to, from);
	tree_drop_all(nic, "source");
	plan_connect(nic, to);
}

/* ---- this site's own devices and files */

/* Is this a disk of this site's that the rounds say nothing about? */
static bool stays(const struct arrival *a, xmlNodePtr disk)
{
	const char *name = device_key(disk);
	_cleanup_free_ char *path = disk_path(disk);

	if (device_is_drive(disk) || copy_disk_named(a->copy, name) ||
	    (disk_is_own(disk) && !is_skipped(a->grant, name)))
		return false;
	/* A disk that was left out before the first round was planned, and never made. */
	return keep_verbs_at(path)->may_exist(a->grant, path);
}

static xmlDocPtr without_networks(xmlDocPtr doc)
{
	EACH_DEVICE (nic, doc, "interface") {
		tree_drop_all(nic, "source");
		xmlUnsetProp(nic, BAD_CAST "type");
	}
	return doc;
}

static bool is_unchanged(const struct arrival *a, xmlDocPtr doc, xmlDocPtr own)
{
	_cleanup_doc_ xmlDocPtr theirs = without_networks(xmlCopyDoc(doc, 1));
	_cleanup_doc_ xmlDocPtr ours = without_networks(portable_of(a, a->own));

	EACH_DEVICE (disk, own, "disk") {
		const Hv__KeptDisk *d = in_round(a, disk);

		if (d ? !is_at(disk, d->path)
		      : !device_is_drive(disk) && !is_seed(a, disk) && !stays(a, disk))
			return false;
	}
	EACH_DEVICE (nic, doc, "interface")
		if (!fitting_nic(a, own, nic))
			return false;
	return strcmp(xml_content(tree_section(own, "name")), a->name) == 0 &&
	       tree_equal(xmlDocGetRootElement(theirs), xmlDocGetRootElement(ours));
}

/* The other site decides whether the guest writes, so only a drive gets this site's medium. */
static void place_disk(const struct arrival *a, xmlNodePtr disk, xmlNodePtr own)
{
	const Hv__KeptDisk *d = in_round(a, disk);
	_cleanup_free_ char *seed = keep_verbs_at(a->folder)->seed_path(a->folder, a->uuid);

	if (d && own && is_at(own, d->path)) {
		device_take_source(disk, own);
	} else if (d) {
		volumes_attach(disk, d->path);
	} else if (tree_child(disk, "source")) {
		_cleanup_free_ char *path = disk_path(own);

		volumes_attach(
		    disk, !a->moves && seed_belongs_to(device_source(own), a->uuid) ? path : seed);
	} else if (own && device_is_drive(own) && tree_child(own, "source")) {
		xmlFreeNode(xmlReplaceNode(disk, xmlDocCopyNode(own, disk->doc, 1)));
	}
}

/* Another device may have got the disk's address or its place in the boot order meanwhile. */
static void add_own_disk(xmlDocPtr doc, xmlNodePtr own)
{
	xmlNodePtr devices = tree_section(doc, "devices"), disk = xmlDocCopyNode(own, doc, 1);

	if (tree_child(tree_section(doc, "os"), "boot"))
		tree_drop_all(disk, "boot");
	TREE_EACH (other, devices) {
		if (tree_child_equal(other, disk, "boot"))
			tree_drop_all(disk, "boot");
		if (tree_child_equal(other, disk, "address"))
			tree_drop_all(disk, "address");
	}
	xmlAddChild(devices, disk);
}

static void place_files(const struct arrival *a, xmlDocPtr doc, xmlDocPtr own)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(a->own, strlen(a->own));
	_cleanup_free_ char *nvram = keep_verbs_at(a->folder)->nvram_path(a->folder);
	xmlNodePtr disk = tree_child(tree_section(doc, "devices"), "disk");

	for (xmlNodePtr next; disk; disk = next) {
		next = tree_next(disk->next, "disk");
		place_disk(a, disk, counterpart(own, disk));
	}
	TREE_NAMED (mine, own ? tree_section(own, "devices") : NULL, "disk")
		if (stays(a, mine) && !device_find(doc, device_key(mine)))
			add_own_disk(doc, mine);
	if (*xml_nvram(doc))
		tree_set_content(tree_child(tree_section(doc, "os"), "nvram"),
				 files && *files->nvram && !a->moves ? files->nvram : nvram);
}

char *definition_adopt(const struct arrival *a)
{
	_cleanup_doc_ xmlDocPtr doc = portable_of(a, a->xml);
	_cleanup_doc_ xmlDocPtr own = *a->own ? xml_read(a->own) : NULL;
	xmlNodePtr root = xmlDocGetRootElement(doc), name;
	_cleanup_free_ char *xml = NULL, *why = NULL;
	struct domain_info info;

	check_safe(a, doc);
	if (own && is_unchanged(a, doc, own))
		return NULL;
	place_files(a, doc, own);
	bases_take(doc, own);
	EACH_DEVICE (nic, doc, "interface") {
		xmlNodePtr mine = fitting_nic(a, own, nic);

		if (mine)
			device_take_source(nic, mine);
		else
			connect_by_map(a, own, nic);
	}
	name = tree_add(root, "name");
	tree_set_content(name, a->name);
	xmlAddPrevSibling(xmlFirstElementChild(root), name);
	if (own) {
		tree_copy_child(root, xmlDocGetRootElement(own), "seclabel");
		tree_copy_child(root, xmlDocGetRootElement(own), "resource");
		tree_copy_child(tree_ensure(root, "devices"), tree_section(own, "devices"),
				"emulator");
	}
	xml = xml_text(doc);
	if (domain_xml_parse(xml, strlen(xml), &info, &why) != HV_OK)
		fail(HV_BAD_XML, "the VM's definition is not usable: %s", why);
	return own && definition_same(xml, a->own) ? NULL : steal_ptr(xml);
}

/* ---- the first definition */

/* The other site chooses what the folder's name is made of. */
static void check_free(const char *folder, const char *uuid)
{
	if (file_exists(folder) && !folder_belongs_to(folder, uuid))
		fail(HV_EXISTS,
		     "%s is the folder of another VM: remove the replica, and add it again",
		     folder);
}

/* Returns its folder. */
static char *plan_disk(const Hv__ReplicaOffer *offer, const Hv__KeepDuty *grant, xmlNodePtr disk,
		       Hv__KeptCopy *copy)
{
	const char *pool = tree_get(disk, "source", "pool");
	_cleanup_free_ char *theirs = *pool ? hv_xasprintf(HV_POOL "%s", pool) : disk_path(disk);
	const char *storage = place_of(offer->places, offer->n_places, theirs);
	char *folder = place_folder(grant, storage, offer->word->name, offer->word->link);
	Hv__KeptDisk *d = MESSAGE_NEW(kept_disk);

	MESSAGE_APPEND(copy, disks, d);
	d->name = hv_xstrdup(device_key(disk));
	d->path = keep_verbs_at(folder)->disk_path(folder, d->name);
	d->bytes = 1; /* it is in the rounds, which will tell its size */
	check_free(folder, offer->word->uuid);
	if (strlen(d->path) > HV_PATH_MAX)
		fail(HV_BAD_INPUT, "the paths of the VM's files would be longer than %d bytes",
		     HV_PATH_MAX);
	if (keep_verbs_at(d->path)->check_new)
		keep_verbs_at(d->path)->check_new(d->path);
	return folder;
}

char *definition_plan(const Hv__ReplicaOffer *offer, const Hv__KeepDuty *grant)
{
	static const Hv__ReplicaSettings defaults = HV__REPLICA_SETTINGS__INIT;
	const Hv__ReplicaWord *word = offer->word;
	const Hv__ReplicaSettings *settings = word->settings ? word->settings : &defaults;
	_cleanup_message_ Hv__KeptCopy *copy = MESSAGE_NEW(kept_copy);
	_cleanup_doc_ xmlDocPtr doc = xml_read_foreign(offer->xml);
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *folder = NULL;
	bool has_seed = false;

	if (!hv_name_valid(word->name) || !hv_uuid_valid(word->uuid))
		fail(HV_BAD_INPUT, "the VM's name or UUID is invalid");
	EACH_DEVICE (disk, doc, "disk")
		if (disk_is_copied(disk, settings->skipped_disks, settings->n_skipped_disks)) {
			_cleanup_free_ char *its = plan_disk(offer, grant, disk, copy);

			folder = folder ? folder : steal_ptr(its);
		}
	kept_read_doc(doc, &kept);
	for (size_t i = 0; i < kept.count; i++)
		has_seed |= kept.at[i].seed;
	if (!folder)
		folder = place_folder(grant, "", word->name, word->link);
	check_free(folder, word->uuid);
	return definition_adopt(
	    &(struct arrival){offer->xml, "", word->uuid, word->name, grant,
			      offer->n_bridges ? offer->bridges : settings->bridges,
			      offer->n_bridges ? offer->n_bridges : settings->n_bridges, copy,
			      has_seed, folder, false, NULL, 0, false});
}
