/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * While libvirt writes a command line, it makes a tap for each NIC of any type, and runs the NIC's script.
 * A definition with such devices is thus sent twice: whole, with a fault that ends the call after the
 * validation, and then without these devices.
 */
#include "hypervisor/compat/qemu_command.h"

#include "hypervisor/conn.h"
#include "hypervisor/xml/libvirt_doc.h"
#include "hypervisor/xml/tree.h"
#include "hypervisor/xml/xpath.h"

#include <string.h>

#define OPENED_DEVICES                                                                             \
	"/domain/devices/*[self::interface or self::hostdev[@type='scsi_host'] or "                \
	"self::tpm[backend/@type='passthrough']]"
#define SCRIPTS "/domain/devices/interface/*[self::script or self::downscript]"
/* libvirt looks up a CPU's features after it has validated all devices, and before it prepares any. */
#define UNKNOWN_FEATURE "hvcluster-validation-ends-here"

static void drop_all(xmlDocPtr doc, const char *path)
{
	for (xmlNodePtr n; (n = xpath_node(doc, path));)
		tree_drop(n);
}

static char *convert(virConnectPtr v, xmlDocPtr doc)
{
	_cleanup_free_ char *xml = tree_text(xmlDocGetRootElement(doc));

	return virConnectDomainXMLToNative(v, "qemu-argv", xml, 0);
}

static bool validates(virConnectPtr v, xmlDocPtr whole)
{
	_cleanup_doc_ xmlDocPtr doc = xmlCopyDoc(whole, 1);
	xmlNodePtr cpu = tree_ensure(xmlDocGetRootElement(doc), "cpu");
	_cleanup_free_ char *command = NULL;

	drop_all(doc, SCRIPTS); /* in case that a libvirt goes on */
	if (!tree_child(cpu, "model") &&
	    (tree_is(cpu, NULL, "mode", "") || tree_is(cpu, NULL, "mode", "custom")))
		tree_set_content(tree_add(cpu, "model"), "qemu64"); /* a feature needs a model */
	tree_set(tree_add(cpu, "feature"), NULL, "name", UNKNOWN_FEATURE);
	command = convert(v, doc);
	return command || strstr(conn_error(), UNKNOWN_FEATURE);
}

char *qemu_command_of(virConnectPtr v, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = libvirt_doc_read(xml);

	if (!doc || !xpath_node(doc, OPENED_DEVICES))
		return virConnectDomainXMLToNative(v, "qemu-argv", xml, 0);
	if (!validates(v, doc))
		return NULL;
	drop_all(doc, OPENED_DEVICES);
	return convert(v, doc);
}
