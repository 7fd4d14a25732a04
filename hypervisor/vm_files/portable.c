/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the definition of an existing VM into that of its copy. */
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/storage_kind.h"

#include <string.h>

void portable_set_source(xmlNodePtr disk, const char *name, const char *format)
{
	xmlNodePtr driver = tree_ensure(disk, "driver"), source;

	tree_drop_all(disk, "source");
	tree_drop_all(disk, "backingStore");
	tree_drop_all(disk, "auth");
	tree_set(disk, NULL, "type", "file");
	tree_set(driver, NULL, "type", format);
	if (!name)
		return;
	source = xmlAddNextSibling(driver, tree_ensure(disk, "source"));
	tree_set(source, NULL, "file", name);
	xmlAddPrevSibling(source, xmlNewDocText(disk->doc, BAD_CAST "\n      "));
}

static char *disk_file_name(xmlNodePtr disk)
{
	const char *target = tree_get(disk, "target", "dev");

	if (!hv_name_valid(target))
		fail(HV_BAD_XML, "a disk has the invalid target '%.40s'", target);
	return hv_xasprintf("%s.qcow2", target);
}

/* As NewFile.source; "": the disk is of another kind. */
static char *source_of(xmlNodePtr disk, const char *format)
{
	const char *path =
	    tree_get(disk, "source", tree_is(disk, NULL, "type", "block") ? "dev" : "file");
	const char *snapshot = tree_get(tree_child(disk, "source"), "snapshot", "name");
	_cleanup_free_ char *volume = disk_volume(disk);

	if (volume && (!*format || strcmp(format, "raw") == 0))
		return hv_xasprintf("%s%s%s", volume, *snapshot ? "@" : "", snapshot);
	return hv_xstrdup(*path == '/' ? path : "");
}

static void copy_disk(xmlNodePtr disk, Hv__VmFiles *files)
{
	xmlNodePtr source = tree_child(disk, "source");
	const char *format = tree_get(disk, "driver", "type");
	const char *target = tree_get(disk, "target", "dev");
	_cleanup_free_ char *name = disk_file_name(disk), *path = source_of(disk, format);

	if (!*path || tree_is(disk, NULL, "device", "lun") || tree_child(source, "slices"))
		fail(HV_REFUSED,
		     "disk %s cannot be copied: only whole files, block devices and raw images of "
		     "Ceph can",
		     target);
	if (tree_child(disk, "encryption") || tree_child(source, "encryption"))
		fail(HV_REFUSED, "disk %s cannot be copied: it is encrypted", target);
	files_add(files, HV__NEW_FILE__KIND__DISK, name, path)->source_format =
	    hv_xstrdup(*format ? format : "raw");
	tree_drop_all(disk, "shareable"); /* libvirt shares only raw disks */
	portable_set_source(disk, name, "qcow2");
}

static void take_disk(xmlNodePtr disk, bool for_export, Hv__VmFiles *files)
{
	const char *path = device_source(disk);

	if (seed_belongs_to(path, xml_content(tree_section(disk->doc, "uuid")))) {
		files_add(files, HV__NEW_FILE__KIND__SEED, SEED_NAME, path);
		portable_set_source(disk, SEED_NAME, "raw");
	} else if (device_is_drive(disk) && for_export) {
		portable_set_source(disk, NULL, "raw");
	} else if (for_export || disk_is_own(disk)) {
		pool_disk_resolve(disk);
		copy_disk(disk, files);
	}
}

static void take_nvram(xmlDocPtr doc, Hv__VmFiles *files)
{
	xmlNodePtr nvram = tree_child(tree_section(doc, "os"), "nvram");

	if (!*xml_nvram(doc))
		return;
	files_add(files, HV__NEW_FILE__KIND__NVRAM, NVRAM_NAME, xml_nvram(doc));
	xmlUnsetProp(nvram, BAD_CAST "type");
	tree_set_content(nvram, NVRAM_NAME);
}

/* A VM whose XML names no NVRAM has one all the same. */
static void name_nvram(xmlDocPtr doc, const char *xml)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));

	if (files && *files->nvram && !*xml_nvram(doc))
		tree_set_content(tree_ensure(tree_section(doc, "os"), "nvram"), files->nvram);
}

/* A copy must not write to the original's log files and sockets. */
static void detach_port(xmlNodePtr port)
{
	if (tree_is(port, NULL, "type", "file") ||
	    (tree_is(port, NULL, "type", "unix") && !tree_is_element(port, "channel")))
		tree_set(port, NULL, "type", "pty");
	if (tree_is(port, NULL, "type", "pty") || tree_is(port, NULL, "type", "unix"))
		tree_drop_all(port, "source");
	tree_drop_all(port, "log");
	xmlUnsetProp(port, BAD_CAST "tty");
}

static void detach_graphics(xmlNodePtr graphics)
{
	if (*tree_get(graphics, NULL, "port"))
		tree_set(graphics, NULL, "autoport", "yes");
	xmlUnsetProp(graphics, BAD_CAST "port");
	xmlUnsetProp(graphics, BAD_CAST "tlsPort");
	if (xmlUnsetProp(graphics, BAD_CAST "socket") == 0)
		tree_set(tree_ensure(graphics, "listen"), NULL, "type", "socket");
	xmlUnsetProp(tree_child(graphics, "listen"), BAD_CAST "socket");
}

static void detach_interface(xmlNodePtr interface)
{
	tree_drop_all(interface, "target");
	xmlUnsetProp(tree_child(interface, "source"), BAD_CAST "portid");
}

void portable_detach(xmlDocPtr doc)
{
	TREE_EACH (n, tree_section(doc, "devices")) {
		if (tree_is_element(n, "interface"))
			detach_interface(n);
		else if (tree_is_element(n, "graphics"))
			detach_graphics(n);
		else if (tree_is_element(n, "serial") || tree_is_element(n, "console") ||
			 tree_is_element(n, "channel"))
			detach_port(n);
	}
}

void portable_finish(xmlDocPtr doc, const char *xml, bool detach, Hv__VmFiles *files)
{
	if (detach)
		portable_detach(doc);
	bases_take(doc, NULL);
	name_nvram(doc, xml);
	take_nvram(doc, files);
	firmware_list(doc, files);
	xmlUnsetProp(xmlDocGetRootElement(doc), BAD_CAST "id");
}

void portable_drop_host(xmlDocPtr doc)
{
	tree_drop_all(xmlDocGetRootElement(doc), "seclabel");
	tree_drop_all(xmlDocGetRootElement(doc), "resource");
	tree_drop_all(tree_section(doc, "devices"), "emulator");
}

xmlDocPtr portable_make(const char *xml, bool for_export, Hv__VmFiles *files)
{
	xmlDocPtr doc = xml_read(xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		take_disk(disk, for_export, files);
	portable_finish(doc, xml, true, files);
	if (for_export)
		portable_drop_host(doc);
	return doc;
}

/* Sources and formats are written again: a seed declared as qcow2 could have a backing file. */
void portable_list(xmlDocPtr doc, Hv__VmFiles *files)
{
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		xmlNodePtr source = tree_child(disk, "source");
		_cleanup_free_ char *name = disk_file_name(disk);

		if (!source) {
			portable_set_source(disk, NULL, "raw");
		} else if (tree_is(source, NULL, "file", SEED_NAME)) {
			files_add(files, HV__NEW_FILE__KIND__SEED, SEED_NAME, "");
			portable_set_source(disk, SEED_NAME, "raw");
		} else if (tree_is(source, NULL, "file", name)) {
			files_add(files, HV__NEW_FILE__KIND__DISK, name, "");
			portable_set_source(disk, name, "qcow2");
		} else {
			fail(HV_BAD_INPUT,
			     "a disk of the VM is outside the archive: its source must be %s",
			     name);
		}
	}
	if (*xml_nvram(doc) && strcmp(xml_nvram(doc), NVRAM_NAME) != 0)
		fail(HV_BAD_INPUT, "the VM's NVRAM is outside the archive");
	take_nvram(doc, files);
	firmware_list(doc, files);
}
