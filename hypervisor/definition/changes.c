/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/changes.h"

#include "hypervisor/xml/domain_doc.h"

#include <string.h>
#include <strings.h>

static const char *const kinds[] = {"disk", "interface"};

/* ---- reading elements */

static xmlNodePtr devices_of(xmlDocPtr doc)
{
	xmlNodePtr root = xmlDocGetRootElement(doc);

	return doc_is_element(root, "domain") ? doc_child(root, "devices") : root;
}

/* An empty attribute is as good as none. Freed by xmlFree(). */
static char *value(xmlNodePtr n, const char *name)
{
	char *text = n ? doc_attribute(n, name) : NULL;

	if (text && !*text)
		xmlFree(steal_ptr(text));
	return text;
}

static bool same_value(xmlNodePtr a, xmlNodePtr b, const char *name)
{
	_cleanup_xml_ char *x = value(a, name), *y = value(b, name);

	return x && y ? strcmp(x, y) == 0 : x == y;
}

/* The name of a disk in the guest, or the MAC address of an interface, if it has one. */
static char *key_of(xmlNodePtr n)
{
	if (doc_is_element(n, "disk"))
		return value(doc_child(n, "target"), "dev");
	return value(doc_child(n, "mac"), "address");
}

static bool has_key(xmlNodePtr n)
{
	_cleanup_xml_ char *key = key_of(n);

	return key;
}

static xmlNodePtr find_same(xmlNodePtr devices, xmlNodePtr like)
{
	const char *kind = (const char *)like->name;
	_cleanup_xml_ char *key = key_of(like);
	xmlNodePtr n = key ? doc_child(devices, kind) : NULL;

	for (; n; n = doc_next_element(n->next, kind)) {
		_cleanup_xml_ char *other = key_of(n);

		if (other && strcasecmp(other, key) == 0)
			break;
	}
	return n;
}

/* ---- where a device's data is */

/* libvirt may add to a network which bridge it uses on that host. */
static bool same_source(xmlNodePtr a, xmlNodePtr b)
{
	static const char *const sources[] = {"file", "dev",	"dir",	"protocol", "name",
					      "pool", "volume", "path", "bridge"};
	xmlNodePtr x = doc_child(a, "source"), y = doc_child(b, "source");
	_cleanup_xml_ char *network = value(x, "network");

	if (!same_value(x, y, "network"))
		return false;
	for (size_t i = 0; !network && i < ARRAY_SIZE(sources); i++)
		if (!same_value(x, y, sources[i]))
			return false;
	if (doc_is_element(a, "interface") && !same_value(a, b, "type"))
		return false;
	return same_value(doc_child(x, "host"), doc_child(y, "host"), "name");
}

static bool is_transient(xmlNodePtr disk)
{
	return doc_child(disk, "transient");
}

/* ---- copying a device */

static void drop(xmlNodePtr n)
{
	xmlUnlinkNode(n);
	xmlFreeNode(n);
}

static void drop_children(xmlNodePtr parent, const char *name)
{
	xmlNodePtr n;

	while ((n = doc_child(parent, name)))
		drop(n);
}

static void drop_blanks(xmlNodePtr parent)
{
	for (xmlNodePtr n = parent->children, next; n; n = next) {
		next = n->next;
		if (xmlIsBlankNode(n) || n->type == XML_COMMENT_NODE)
			drop(n);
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
		drop_children(copy, running[i]);
	if (doc_child(copy, "source"))
		xmlUnsetProp(doc_child(copy, "source"), (const xmlChar *)"index");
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
		xmlNodePtr n = doc_child(devices_of(doc), kinds[i]);

		for (; n; n = doc_next_element(n->next, kinds[i]))
			xmlAddChild(xmlDocGetRootElement(out), copy_device(n, out));
	}
	if (doc)
		text = domain_doc_text(out, &len, &v);
	free(v.why);
	return text;
}

/* ---- comparing */

/* An interface that was given without a MAC address gets another one at each start. */
static xmlNodePtr pair_unnamed(xmlNodePtr given, xmlNodePtr now)
{
	xmlNodePtr n = doc_child(now, "interface");

	for (; n; n = doc_next_element(n->next, "interface"))
		if (!n->_private && same_source(given, n))
			break;
	return n;
}

/* Sets _private of both to one another. */
static void pair(xmlNodePtr given, xmlNodePtr now)
{
	for (int unnamed = 0; unnamed < 2; unnamed++)
		for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
			xmlNodePtr n = doc_child(given, kinds[i]);

			for (; n; n = doc_next_element(n->next, kinds[i])) {
				xmlNodePtr other = NULL;

				if (has_key(n) != unnamed)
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
	_cleanup_xml_ char *key = key_of(n);
	_cleanup_free_ char *number = hv_xasprintf("%zu", place);
	xmlNodePtr gone = xmlNewChild(out, NULL, (const xmlChar *)"gone", NULL);

	hv_assert(gone);
	doc_set_attribute(gone, (const char *)n->name, key ? key : number);
}

/* A disk that stays where it is in the guest keeps the address that it was given, or none. */
static void add_changes(xmlNodePtr given, xmlNodePtr now, xmlNodePtr out, const char *kind)
{
	size_t place = 0;

	for (xmlNodePtr n = doc_child(now, kind); n; n = doc_next_element(n->next, kind)) {
		xmlNodePtr was = n->_private;
		bool same = was && (same_source(was, n) || is_transient(was) || is_transient(n));
		xmlNodePtr copy = same ? NULL : xmlAddChild(out, copy_device(n, out->doc));

		if (copy && was)
			drop_children(copy, "address");
	}
	for (xmlNodePtr n = doc_child(given, kind); n; n = doc_next_element(n->next, kind), place++)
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
	_cleanup_xml_ char *which = value(gone, kind);
	xmlNodePtr n = which ? doc_child(devices, kind) : NULL;

	for (size_t place = 0; n; n = doc_next_element(n->next, kind), place++) {
		_cleanup_free_ char *number = hv_xasprintf("%zu", place);
		_cleanup_xml_ char *key = key_of(n);

		if (strcasecmp(key ? key : number, which) == 0)
			break;
	}
	return n;
}

/* Places count all interfaces that were given, so all are found before any is taken out. */
static void take_out(xmlNodePtr devices, xmlNodePtr changes)
{
	xmlNodePtr gone = doc_child(changes, "gone");

	for (; gone; gone = doc_next_element(gone->next, "gone"))
		for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
			xmlNodePtr n = find_gone(devices, gone, kinds[i]);

			if (n)
				n->_private = gone;
		}
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		for (xmlNodePtr n = doc_child(devices, kinds[i]), next; n; n = next) {
			next = doc_next_element(n->next, kinds[i]);
			if (n->_private)
				drop(n);
		}
}

static void put_in(xmlNodePtr devices, xmlNodePtr device)
{
	xmlNodePtr was = find_same(devices, device);
	xmlNodePtr copy = xmlDocCopyNode(device, devices->doc, 1);
	xmlNodePtr address = was ? doc_child(was, "address") : NULL;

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
		devices =
		    xmlNewChild(xmlDocGetRootElement(doc), NULL, (const xmlChar *)"devices", NULL);
	hv_assert(devices);
	take_out(devices, changes);
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		xmlNodePtr n = doc_child(changes, kinds[i]);

		for (; n; n = doc_next_element(n->next, kinds[i]))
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

/* The file or device that a disk writes to. Freed by xmlFree(); NULL: there is none. */
static char *written_path(xmlNodePtr disk)
{
	_cleanup_xml_ char *kind = value(disk, "device");
	xmlNodePtr source = doc_child(disk, "source");
	char *path = value(source, "file");

	if (!path)
		path = value(source, "dev");
	if (path && ((kind && strcmp(kind, "disk") != 0) || doc_child(disk, "readonly") ||
		     is_transient(disk)))
		xmlFree(steal_ptr(path));
	return path;
}

size_t definition_disks(const void *given, size_t len, char ***ret)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(given, len, &v);
	xmlNodePtr n = doc ? doc_child(devices_of(doc), "disk") : NULL;
	char **paths = NULL;
	size_t count = 0;

	free(v.why);
	for (; n; n = doc_next_element(n->next, "disk")) {
		_cleanup_xml_ char *path = written_path(n);

		if (!path)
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
	xmlNodePtr source = doc_child(disk, "source"), driver = doc_child(disk, "driver");

	if (!driver)
		driver = xmlNewChild(disk, NULL, (const xmlChar *)"driver", NULL);
	hv_assert(driver);
	doc_set_attribute(driver, "name", "qemu");
	doc_set_attribute(driver, "type", "qcow2");
	drop_children(disk, "backingStore");
	xmlUnsetProp(source, (const xmlChar *)"file");
	xmlUnsetProp(source, (const xmlChar *)"dev");
	doc_set_attribute(disk, "type", is_device ? "block" : "file");
	doc_set_attribute(source, is_device ? "dev" : "file", overlay);
}

enum hv_rc definition_put_on(const void *given, size_t len, const char *disk, const char *overlay,
			     bool is_device, char **ret, size_t *ret_len, char **ret_why)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(given, len, &v);
	xmlNodePtr n = doc ? doc_child(devices_of(doc), "disk") : NULL;
	char *text = NULL;
	size_t text_len = 0;

	for (; n; n = doc_next_element(n->next, "disk")) {
		_cleanup_xml_ char *path = written_path(n);

		if (path && strcmp(path, disk) == 0)
			break;
	}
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

static char *source_words(xmlNodePtr device)
{
	static const char *const places[] = {"file", "dev",	"dir",	  "volume",
					     "name", "network", "bridge", "path"};
	xmlNodePtr source = doc_child(device, "source");

	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		_cleanup_xml_ char *text = value(source, places[i]);

		if (text)
			return hv_xstrdup(text);
	}
	return NULL;
}

static char *device_words(xmlNodePtr n)
{
	_cleanup_xml_ char *name = key_of(n);
	_cleanup_free_ char *where = source_words(n);

	if (!where)
		return hv_xasprintf("%s %s is %s", n->name, name ? name : "?",
				    doc_is_element(n, "disk") ? "empty" : "attached");
	return hv_xasprintf("%s %s is on %s", n->name, name ? name : "?", where);
}

static char *gone_words(xmlNodePtr n)
{
	_cleanup_xml_ char *disk = value(n, "disk"), *nic = value(n, "interface");

	return disk ? hv_xasprintf("disk %s is detached", disk)
		    : hv_xasprintf("interface %s is detached", nic ? nic : "?");
}

size_t definition_words(const void *changes, size_t len, char ***ret)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(changes, len, &v);
	xmlNodePtr n = doc ? xmlDocGetRootElement(doc)->children : NULL;
	char **lines = NULL;
	size_t count = 0;

	free(v.why);
	for (; n; n = n->next) {
		if (n->type != XML_ELEMENT_NODE)
			continue;
		lines = hv_xrealloc(lines, count + 1, sizeof(char *));
		lines[count] = doc_is_element(n, "gone") ? gone_words(n) : device_words(n);
		hv_text_flatten(lines[count++]);
	}
	*ret = lines;
	return count;
}
