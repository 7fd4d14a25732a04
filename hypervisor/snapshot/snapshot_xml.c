/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/snapshot_xml.h"

#include "hypervisor/xml/tree.h"
#include "proto/message.h"

#include <libxml/parser.h>
#include <stdio.h>
#include <string.h>

/* Without the limits of domain_doc_read(): libvirt nests one element for each file of a chain. */
static xmlDocPtr parse(const char *xml)
{
	return xmlReadMemory(xml, (int)strlen(xml), NULL, "UTF-8",
			     XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
}

static char *text_of(xmlDocPtr doc)
{
	struct verdict v = {.rc = HV_OK};
	size_t len;
	char *text = domain_doc_text(doc, &len, &v);

	free(v.why);
	return text;
}

static xmlNodePtr first_disk(xmlDocPtr doc)
{
	return doc_child(tree_section(doc, "devices"), "disk");
}

static xmlNodePtr next_disk(xmlNodePtr disk)
{
	return doc_next_element(disk->next, "disk");
}

static char *child_value(xmlNodePtr n, const char *child, const char *attribute)
{
	return doc_child(n, child) ? doc_attribute(doc_child(n, child), attribute) : NULL;
}

static xmlNodePtr find_disk(xmlDocPtr doc, const char *child, const char *attribute,
			    const char *wanted)
{
	xmlNodePtr n = *wanted ? first_disk(doc) : NULL;

	while (n && !tree_is(n, child, attribute, wanted))
		n = next_disk(n);
	return n;
}

static xmlNodePtr add_child(xmlNodePtr parent, const char *name, const char *attribute,
			    const char *value)
{
	xmlNodePtr n = tree_add(parent, name);

	doc_set_attribute(n, attribute, value);
	return n;
}

/* ---- reading */

static bool is_writable(xmlNodePtr disk)
{
	return !device_is_drive(disk) && !doc_child(disk, "readonly") &&
	       !doc_child(disk, "transient");
}

static const char *obstacle_of(xmlNodePtr disk, const char *path, const char *format)
{
	if (!path)
		return "is not given as a file";
	if (doc_child(disk, "shareable"))
		return "is shared with other VMs";
	if (doc_child(disk, "encryption") || doc_child(doc_child(disk, "source"), "encryption"))
		return "is encrypted";
	if (format && strcmp(format, "raw") != 0 && strcmp(format, "qcow2") != 0)
		return "is neither raw nor qcow2";
	return NULL;
}

char *snapshot_xml_disks(const char *xml, Hv__SnapshotTask *ret)
{
	_cleanup_doc_ xmlDocPtr doc = parse(xml);
	char *why = NULL;

	for (xmlNodePtr n = first_disk(doc); n; n = next_disk(n)) {
		_cleanup_xml_ char *target = child_value(n, "target", "dev");
		_cleanup_xml_ char *path = child_value(n, "source", "file");
		_cleanup_xml_ char *format = child_value(n, "driver", "type");
		const char *obstacle = obstacle_of(n, path, format);
		Hv__SnapshotDisk *disk;

		if (!target || !is_writable(n))
			continue;
		if (obstacle && !why)
			why = hv_xasprintf("disk %s %s, so the VM cannot have snapshots: detach "
					   "the disk, or use the storage's own snapshots",
					   target, obstacle);
		if (!path)
			continue;
		disk = MESSAGE_NEW(snapshot_disk);
		message_set(&disk->target, target);
		message_set(&disk->image, path);
		message_set(&disk->format, format ? format : "raw");
		MESSAGE_APPEND(ret, disks, disk);
	}
	return why;
}

struct chain_place snapshot_xml_locate(const char *xml, const char *path)
{
	_cleanup_doc_ xmlDocPtr doc = parse(xml);
	struct chain_place place = {0};

	for (xmlNodePtr disk = first_disk(doc); disk && !place.found; disk = next_disk(disk)) {
		_cleanup_xml_ char *target = child_value(disk, "target", "dev");
		xmlNodePtr n = disk;

		while (n && !tree_is(n, "source", "file", path))
			n = doc_child(n, "backingStore");
		if (!n || !*path || !target || !is_writable(disk))
			continue;
		place.found = true;
		place.top = n == disk;
		place.mirrored = tree_is(disk, "mirror", "job", "active-commit");
		place.ready = place.mirrored && tree_is(disk, "mirror", "ready", "yes");
		snprintf(place.target, sizeof(place.target), "%s", target);
	}
	return place;
}

/* ---- changing */

/* libvirt finds the chain by itself, unless the XML has a <backingStore>. */
static bool set_source(xmlNodePtr disk, const char *path, const char *format)
{
	xmlNodePtr driver = doc_child(disk, "driver"), chain = doc_child(disk, "backingStore");

	if (!doc_child(disk, "source"))
		return false;
	doc_set_attribute(doc_child(disk, "source"), "file", path);
	doc_set_attribute(driver ? driver : add_child(disk, "driver", "name", "qemu"), "type",
			  format);
	tree_drop(chain);
	return true;
}

char *snapshot_xml_on_overlays(const char *xml, const char *name, const Hv__SnapshotTask *d)
{
	_cleanup_doc_ xmlDocPtr doc = parse(xml);

	for (size_t i = 0; i < d->n_disks; i++)
		if (!set_source(find_disk(doc, "target", "dev", d->disks[i]->target),
				d->disks[i]->overlay, "qcow2"))
			return NULL;
	xmlNodeSetContent(tree_section(doc, "name"), (const xmlChar *)name);
	return text_of(doc);
}

char *snapshot_xml_on_base(const char *xml, const Hv__SnapshotDisk *disk)
{
	_cleanup_doc_ xmlDocPtr doc = parse(xml);

	if (!set_source(find_disk(doc, "source", "file", disk->overlay), disk->image, disk->format))
		return NULL;
	return text_of(doc);
}

char *snapshot_xml_request(const char *xml, const Hv__SnapshotTask *d)
{
	_cleanup_doc_ xmlDocPtr domain = parse(xml);
	_cleanup_doc_ xmlDocPtr doc = parse("<domainsnapshot><disks/></domainsnapshot>");
	xmlNodePtr root = xmlDocGetRootElement(doc);

	if (*d->memory_file)
		doc_set_attribute(add_child(root, "memory", "snapshot", "external"), "file",
				  d->memory_file);
	for (xmlNodePtr n = first_disk(domain); n; n = next_disk(n)) {
		_cleanup_xml_ char *target = child_value(n, "target", "dev");
		xmlNodePtr disk = add_child(doc_child(root, "disks"), "disk", "name", target);

		doc_set_attribute(disk, "snapshot", "no");
		for (size_t i = 0; target && i < d->n_disks; i++) {
			if (strcmp(d->disks[i]->target, target) != 0)
				continue;
			doc_set_attribute(disk, "snapshot", "external");
			add_child(disk, "driver", "type", "qcow2");
			add_child(disk, "source", "file", d->disks[i]->overlay);
		}
	}
	return text_of(doc);
}
