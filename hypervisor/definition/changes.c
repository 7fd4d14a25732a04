/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/changes.h"

#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/migration/owner_label.h"
#include "hypervisor/definition/machine.h"
#include "proto/network_name.h"

#include <string.h>
#include <strings.h>

static const char *const kinds[] = {"disk", "interface"};

/* ---- reading elements */

static xmlNodePtr devices_of(xmlDocPtr doc)
{
	xmlNodePtr root = xmlDocGetRootElement(doc);

	return tree_is_element(root, "domain") ? tree_child(root, "devices") : root;
}

static bool same_value(xmlNodePtr a, xmlNodePtr b, const char *name)
{
	return tree_is(a, NULL, name, tree_get(b, NULL, name));
}

static xmlNodePtr find_same(xmlNodePtr devices, xmlNodePtr like)
{
	TREE_NAMED (n, devices, (const char *)like->name) {
		if (*device_key(like) && strcasecmp(device_key(n), device_key(like)) == 0)
			return n;
	}
	return NULL;
}

/* ---- where a device's data is */

/* libvirt may add to a network which bridge it uses on that host. */
static bool same_source(xmlNodePtr a, xmlNodePtr b)
{
	static const char *const sources[] = {"file", "dev",	"dir",	"protocol", "name",
					      "pool", "volume", "path", "bridge"};
	xmlNodePtr x = tree_child(a, "source"), y = tree_child(b, "source");
	const char *network = tree_get(x, NULL, "network");

	if (!same_value(x, y, "network"))
		return false;
	for (size_t i = 0; !*network && i < ARRAY_SIZE(sources); i++)
		if (!same_value(x, y, sources[i]))
			return false;
	if (tree_is_element(a, "interface") && !same_value(a, b, "type"))
		return false;
	return same_value(tree_child(x, "host"), tree_child(y, "host"), "name");
}

static bool is_transient(xmlNodePtr disk)
{
	return tree_child(disk, "transient");
}

/* ---- copying a device */

static void drop_blanks(xmlNodePtr parent)
{
	for (xmlNodePtr n = parent->children, next; n; n = next) {
		next = n->next;
		if (xmlIsBlankNode(n) || n->type == XML_COMMENT_NODE)
			tree_drop(n);
		else if (n->type == XML_ELEMENT_NODE)
			drop_blanks(n);
	}
}

/*
 * libvirt looks for the chain below a disk by itself. An empty <backingStore/> that stayed when the
 * source changed would have QEMU run an overlay without its base.
 */
static xmlNodePtr copy_device(xmlNodePtr n, xmlDocPtr to)
{
	static const char *const running[] = {"alias", "backingStore", "mirror", "privateData"};
	xmlNodePtr copy = xmlDocCopyNode(n, to, 1);

	hv_assert(copy);
	for (size_t i = 0; i < ARRAY_SIZE(running); i++)
		tree_drop_all(copy, running[i]);
	if (tree_child(copy, "source"))
		xmlUnsetProp(tree_child(copy, "source"), (const xmlChar *)"index");
	nic_drop_filter_tap(copy);
	if (network_bridge_is_private(tree_get(copy, "source", "bridge")))
		tree_drop_all(copy, "mtu"); /* each start takes it from the network */
	drop_blanks(copy);
	return copy;
}

static xmlDocPtr new_doc(const char *root)
{
	xmlDocPtr doc = xmlNewDoc((const xmlChar *)"1.0");

	hv_assert(doc);
	xmlDocSetRootElement(doc, xmlNewDocNode(doc, NULL, (const xmlChar *)root, NULL));
	return doc;
}

char *definition_devices(const char *domain_xml)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(domain_xml, strlen(domain_xml), &v);
	_cleanup_doc_ xmlDocPtr out = new_doc("devices");
	char *text = NULL;
	size_t len;

	for (size_t i = 0; doc && i < ARRAY_SIZE(kinds); i++) {
		xmlNodePtr n = tree_child(devices_of(doc), kinds[i]);

		for (; n; n = tree_next(n->next, kinds[i]))
			xmlAddChild(xmlDocGetRootElement(out), copy_device(n, out));
	}
	if (*machine_of(doc))
		tree_set(tree_add(xmlDocGetRootElement(out), "machine"), NULL, "type",
			 machine_of(doc));
	if (doc)
		text = domain_doc_text(out, &len, &v);
	free(v.why);
	return text;
}

/* ---- comparing */

/* An interface that was given without a MAC address gets another one at each start. */
static xmlNodePtr pair_unnamed(xmlNodePtr given, xmlNodePtr now)
{
	TREE_NAMED (n, now, "interface") {
		if (!n->_private && same_source(given, n))
			return n;
	}
	return NULL;
}

/* Sets _private of both to one another. */
static void pair(xmlNodePtr given, xmlNodePtr now)
{
	for (int unnamed = 0; unnamed < 2; unnamed++)
		for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
			xmlNodePtr n = tree_child(given, kinds[i]);

			for (; n; n = tree_next(n->next, kinds[i])) {
				xmlNodePtr other = NULL;

				if ((*device_key(n) == '\0') == unnamed)
					other = unnamed ? pair_unnamed(n, now) : find_same(now, n);
				if (!other || n->_private)
					continue;
				n->_private = other;
				other->_private = n;
			}
		}
}

static void add_gone(xmlNodePtr out, xmlNodePtr n, size_t place)
{
	_cleanup_free_ char *number = hv_xasprintf("%zu", place);

	tree_set(tree_add(out, "gone"), NULL, (const char *)n->name,
		 *device_key(n) ? device_key(n) : number);
}

/* A disk that stays where it is in the guest keeps the address that it was given, or none. */
static void add_changes(xmlNodePtr given, xmlNodePtr now, xmlNodePtr out, const char *kind)
{
	size_t place = 0;

	for (xmlNodePtr n = tree_child(now, kind); n; n = tree_next(n->next, kind)) {
		xmlNodePtr was = n->_private;
		bool same = was && (same_source(was, n) || is_transient(was) || is_transient(n));
		xmlNodePtr copy = same ? NULL : xmlAddChild(out, copy_device(n, out->doc));

		if (copy && was)
			tree_drop_all(copy, "address");
		owner_label_drop(copy, was);
		disk_driver_drop_tuning(copy, was);
	}
	for (xmlNodePtr n = tree_child(given, kind); n; n = tree_next(n->next, kind), place++)
		if (!n->_private)
			add_gone(out, n, place);
}

enum hv_rc definition_changes(const void *given, size_t len, const char *devices, char **ret,
			      char **ret_why)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr old = domain_doc_read(given, len, &v);
	_cleanup_doc_ xmlDocPtr now = domain_doc_read(devices, strlen(devices), &v);
	_cleanup_doc_ xmlDocPtr out = new_doc("changes");
	xmlNodePtr root = xmlDocGetRootElement(out);
	char *text = NULL;
	size_t text_len;

	if (old && now) {
		pair(devices_of(old), devices_of(now));
		for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
			add_changes(devices_of(old), devices_of(now), root, kinds[i]);
		if (root->children)
			text = domain_doc_text(out, &text_len, &v);
	}
	if (v.rc == HV_OK)
		*ret = text;
	return domain_doc_verdict(&v, ret_why);
}

/* ---- joining */

static xmlNodePtr find_gone(xmlNodePtr devices, xmlNodePtr gone, const char *kind)
{
	const char *which = tree_get(gone, NULL, kind);
	xmlNodePtr n = *which ? tree_child(devices, kind) : NULL;

	for (size_t place = 0; n; n = tree_next(n->next, kind), place++) {
		_cleanup_free_ char *number = hv_xasprintf("%zu", place);

		if (strcasecmp(*device_key(n) ? device_key(n) : number, which) == 0)
			break;
	}
	return n;
}

/* Places count all interfaces that were given, so all are found before any is taken out. */
static void take_out(xmlNodePtr devices, xmlNodePtr changes)
{
	xmlNodePtr gone = tree_child(changes, "gone");

	for (; gone; gone = tree_next(gone->next, "gone"))
		for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
			xmlNodePtr n = find_gone(devices, gone, kinds[i]);

			if (n)
				n->_private = gone;
		}
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		for (xmlNodePtr n = tree_child(devices, kinds[i]), next; n; n = next) {
			next = tree_next(n->next, kinds[i]);
			if (n->_private)
				tree_drop(n);
		}
}

static void put_in(xmlNodePtr devices, xmlNodePtr device)
{
	xmlNodePtr was = find_same(devices, device);
	xmlNodePtr copy = xmlDocCopyNode(device, devices->doc, 1);
	xmlNodePtr address = was ? tree_child(was, "address") : NULL;

	hv_assert(copy);
	if (!was) {
		xmlAddChild(devices, copy);
		return;
	}
	if (address)
		xmlAddChild(copy, xmlDocCopyNode(address, devices->doc, 1));
	xmlReplaceNode(was, copy);
	xmlFreeNode(was);
}

static void join(xmlDocPtr doc, xmlNodePtr changes)
{
	xmlNodePtr devices = devices_of(doc);

	if (!devices)
		devices = tree_add(xmlDocGetRootElement(doc), "devices");
	take_out(devices, changes);
	if (tree_child(changes, "machine") && machine_unversioned(doc))
		tree_set(tree_section(doc, "os"), "type", "machine",
			 tree_get(changes, "machine", "type"));
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		xmlNodePtr n = tree_child(changes, kinds[i]);

		for (; n; n = tree_next(n->next, kinds[i]))
			put_in(devices, n);
	}
}

enum hv_rc definition_join(const void *given, size_t len, const void *changes, size_t changes_len,
			   char **ret, size_t *ret_len, char **ret_why)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(given, len, &v);
	_cleanup_doc_ xmlDocPtr what = domain_doc_read(changes, changes_len, &v);
	char *text = NULL;
	size_t text_len = 0;

	if (doc && what) {
		join(doc, xmlDocGetRootElement(what));
		text = domain_doc_text(doc, &text_len, &v);
	}
	if (v.rc == HV_OK) {
		*ret = text;
		*ret_len = text_len;
	}
	return domain_doc_verdict(&v, ret_why);
}

/* ---- overlays */

/* The file or device that a disk writes to; "": there is none. */
static const char *written_path(xmlNodePtr disk)
{
	const char *file = tree_get(disk, "source", "file");

	if (!disk_is_written(disk) || tree_is(disk, NULL, "device", "lun"))
		return "";
	return *file ? file : tree_get(disk, "source", "dev");
}

size_t definition_disks(const void *given, size_t len, char ***ret)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(given, len, &v);
	xmlNodePtr n = doc ? tree_child(devices_of(doc), "disk") : NULL;
	char **paths = NULL;
	size_t count = 0;

	free(v.why);
	for (; n; n = tree_next(n->next, "disk")) {
		const char *path = written_path(n);

		if (!*path)
			continue;
		paths = hv_xrealloc(paths, count + 1, sizeof(char *));
		paths[count++] = hv_xstrdup(path);
	}
	*ret = paths;
	return count;
}

/* libvirt finds the chain below the overlay by itself. */
static void put_on(xmlNodePtr disk, const char *overlay, bool is_device)
{
	xmlNodePtr source = tree_child(disk, "source");

	tree_set(disk, "driver", "name", "qemu");
	tree_set(disk, "driver", "type", "qcow2");
	tree_drop_all(disk, "backingStore");
	xmlUnsetProp(source, (const xmlChar *)"file");
	xmlUnsetProp(source, (const xmlChar *)"dev");
	tree_set(disk, NULL, "type", is_device ? "block" : "file");
	tree_set(source, NULL, is_device ? "dev" : "file", overlay);
}

enum hv_rc definition_put_on(const void *given, size_t len, const char *disk, const char *overlay,
			     bool is_device, char **ret, size_t *ret_len, char **ret_why)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(given, len, &v);
	xmlNodePtr n = doc ? tree_child(devices_of(doc), "disk") : NULL;
	char *text = NULL;
	size_t text_len = 0;

	for (; n; n = tree_next(n->next, "disk"))
		if (*disk && strcmp(written_path(n), disk) == 0)
			break;
	if (n) {
		put_on(n, overlay, is_device);
		text = domain_doc_text(doc, &text_len, &v);
	} else if (doc) {
		bad(&v, "%s is written by no disk", disk);
	}
	if (v.rc == HV_OK) {
		*ret = text;
		*ret_len = text_len;
	}
	return domain_doc_verdict(&v, ret_why);
}

/* ---- changes in words */

static char *device_words(xmlNodePtr n)
{
	const char *name = *device_key(n) ? device_key(n) : "?";

	if (tree_is_element(n, "machine"))
		return hv_xasprintf("the machine type is %s", tree_get(n, NULL, "type"));
	if (!*device_source(n))
		return hv_xasprintf("%s %s is %s", n->name, name,
				    tree_is_element(n, "disk") ? "empty" : "attached");
	return hv_xasprintf("%s %s is on %s", n->name, name, device_source(n));
}

static char *gone_words(xmlNodePtr n)
{
	const char *disk = tree_get(n, NULL, "disk"), *nic = tree_get(n, NULL, "interface");

	return *disk ? hv_xasprintf("disk %s is detached", disk)
		     : hv_xasprintf("interface %s is detached", *nic ? nic : "?");
}

size_t definition_words(const void *changes, size_t len, bool machine, char ***ret)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(changes, len, &v);
	xmlNodePtr n = doc ? xmlDocGetRootElement(doc)->children : NULL;
	char **lines = NULL;
	size_t count = 0;

	free(v.why);
	for (; n; n = n->next) {
		if (n->type != XML_ELEMENT_NODE || (!machine && tree_is_element(n, "machine")))
			continue;
		lines = hv_xrealloc(lines, count + 1, sizeof(char *));
		lines[count] = tree_is_element(n, "gone") ? gone_words(n) : device_words(n);
		hv_text_flatten(lines[count++]);
	}
	*ret = lines;
	return count;
}
