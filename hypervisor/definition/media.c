/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/media.h"

#include "hypervisor/definition/kept.h"
#include "proto/image_name.h"
#include "proto/rbd_source.h"

#include <string.h>

static bool has_medium(xmlNodePtr n)
{
	return tree_is_element(n, "disk") && device_is_drive(n) &&
	       (*device_source(n) || *tree_get(n, "source", "protocol"));
}

bool is_seed_image_of(const char *image, const char *uuid)
{
	_cleanup_free_ char *end = hv_xasprintf("%s." SEED_NAME, uuid);

	return *image != '/' && !strstr(image, "/" RBD_STORED_IMAGE) &&
	       image_has_suffix(image, strlen(image), end);
}

bool is_named_as_seed(const char *path)
{
	return strcmp(basename(path), SEED_NAME) == 0 || is_seed_image_of(path, "");
}

/* The seed for cloud-init holds no system. */
static bool is_hard_disk(xmlNodePtr n)
{
	return tree_is_element(n, "disk") && !device_is_drive(n) &&
	       !is_named_as_seed(device_source(n));
}

static bool is_listed(xmlNodePtr os, const char *dev)
{
	TREE_NAMED (boot, os, "boot") {
		if (tree_is(boot, NULL, "dev", dev))
			return true;
	}
	return false;
}

/* `vm create` lists the network last for every VM, whether or not a boot server exists. */
static bool network_comes_first(xmlNodePtr os)
{
	TREE_NAMED (boot, os, "boot") {
		if (!tree_is(boot, NULL, "dev", "hd"))
			return tree_is(boot, NULL, "dev", "network");
	}
	return false;
}

static bool has_boot_order(xmlNodePtr devices)
{
	TREE_EACH (n, devices) {
		if (tree_child(n, "boot"))
			return true;
	}
	return false;
}

/* Without an order the firmware tries a medium after all. */
static bool may_boot(xmlNodePtr n, xmlNodePtr os, bool ordered)
{
	if (ordered)
		return tree_child(n, "boot") && (!device_is_drive(n) || has_medium(n));
	if (is_hard_disk(n))
		return !tree_child(os, "boot") || is_listed(os, "hd");
	if (tree_is_element(n, "interface"))
		return network_comes_first(os);
	return has_medium(n);
}

/* Of a VM that boots from media only, the first one is needed. */
bool medium_is_spare(xmlNodePtr disk)
{
	xmlNodePtr os = tree_section(disk->doc, "os"), first = NULL;
	bool ordered;

	if (!has_medium(disk))
		return false;
	if (tree_child(os, "kernel"))
		return true;
	ordered = has_boot_order(disk->parent);
	TREE_EACH (n, disk->parent) {
		if (!may_boot(n, os, ordered))
			continue;
		if (!has_medium(n))
			return true;
		if (!first)
			first = n;
	}
	return first != disk;
}

void medium_eject(xmlNodePtr drive)
{
	tree_drop_all(drive, "source");
	tree_drop_all(drive, "backingStore");
	tree_drop_all(drive, "auth");
	tree_set(drive, NULL, "type", "file");
}
