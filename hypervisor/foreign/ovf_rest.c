/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the parts of an OVF descriptor that no reader has used. Values are not quoted: some are passwords. */
#include "hypervisor/foreign/ovf_xml.h"

#include "base/text.h"

/*
 * The parts whose loss changes nothing: labels, references within the descriptor, repetitions, and
 * values that every new VM has. A word is ELEMENT or [ELEMENT]@ATTRIBUTE, perhaps with =VALUE.
 */
static const char *const harmless[] = {
    /* DSP0243 */
    "Info Caption Description ElementName Name InstanceID Parent Strings VirtualSystemIdentifier "
    "AutomaticAllocation=true Limit=-1 Weight=0 VirtualQuantity=1 @required @id @msgid @lang "
    "@schemaLocation @version Section@type Content@type Network@name File@size File@compression "
    "File@chunkSize Disk@diskId Disk@format Disk@populatedSize",
    /* VMware; foreign_finish() tells of the PCI addresses */
    "@buildId slotInfo.pciSlotNumber cpuHotAddEnabled=false cpuHotRemoveEnabled=false "
    "memoryHotAddEnabled=false nestedHVEnabled=false flags.vbsEnabled=false "
    "flags.vvtdEnabled=false sevEnabled=false virtualICH7MPresent=false virtualSMCPresent=false "
    "wakeOnLanEnabled=false backing.writeThrough=false connectable.allowGuestControl=false "
    "tools.syncTimeWithHost=false sgxInfo.epcSize=0",
    /* VirtualBox */
    "Disk@uuid Machine@name Machine@OSType Machine@snapshotFolder Machine@lastStateChange "
    "MediaRegistry DisabledModes Adapter@slot Adapter@cable=true Adapter@speed=0 CPU@count "
    "Memory@RAMSize Memory@PageFusion=false Clipboard@mode=Disabled DragAndDrop@mode=Disabled "
    "Guest@memoryBalloonSize=0",
    /* oVirt */
    "CreationDate ExportDate LastModified Alias Type=disk Type=interface Device=disk Device=cdrom "
    "Device=bridge IsPlugged=true IsReadOnly=false Linked=true Disk@boot=false"};

struct rest {
	const struct ovf *ovf;
	xmlNodePtr system;
	Hv__ForeignVm *vm;
	bool knows_firmware;
};

static bool is_harmless(const char *name, const char *value)
{
	_cleanup_free_ char *pair = hv_xasprintf("%.100s=%.100s", name, value);

	for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
		if (foreign_has_word(harmless[i], " ", name) ||
		    foreign_has_word(harmless[i], " ", pair))
			return true;
	return false;
}

static const char *attribute_value(const xmlAttr *a)
{
	return a->children && a->children->content ? (const char *)a->children->content : "";
}

/* "ELEMENT@ATTRIBUTE", malloc'ed; NULL: the attribute is not lost. */
static char *lost_attribute(const xmlAttr *a)
{
	const char *value = attribute_value(a);
	_cleanup_free_ char *name =
	    hv_xasprintf("%s@%s", ovf_local_name(a->parent->name), ovf_local_name(a->name));

	if (ovf_attribute_is_used(a) || !*value || is_harmless(name, value) ||
	    is_harmless(strchr(name, '@'), value))
		return NULL;
	return steal_ptr(name);
}

/* Pairs of key and value go by their key. */
static const char *name_of(xmlNodePtr n)
{
	const char *key = ovf_peek_attribute(n, ovf_is(n, "File")	     ? "href"
						: ovf_is(n, "ExtraDataItem") ? "name"
									     : "key");

	return *key ? key : ovf_name(n);
}

static const char *value_of(xmlNodePtr n)
{
	return *ovf_peek_text(n) ? ovf_peek_text(n) : ovf_peek_attribute(n, "value");
}

static bool is_settled(xmlNodePtr n)
{
	return ovf_mark_of(n) == OVF_ALL_USED || is_harmless(name_of(n), value_of(n)) ||
	       (foreign_has_word("Port RemoteDisplay CardReader AudioAdapter VideoCapture", " ",
				 ovf_name(n)) &&
		strcmp(ovf_peek_attribute(n, "enabled"), "false") == 0);
}

/* libxml2 limits the depth. */
static bool has_content(xmlNodePtr n)
{
	for (const xmlAttr *a = n->properties; a; a = a->next) {
		_cleanup_free_ char *name = lost_attribute(a);

		if (name)
			return true;
	}
	TREE_EACH (child, n) {
		if (!is_settled(child) && has_content(child))
			return true;
	}
	return *ovf_peek_text(n) != '\0';
}

static bool means_uefi(const char *name, const char *value)
{
	return foreign_has_word("efi uefi ovmf Microsoft:Hyper-V:SubType:2", " ", value) ||
	       strcasestr(value, "firmware=uefi") ||
	       (strcasestr(name, "uefi") && ovf_is_true(value));
}

/* A guest that needs UEFI does not boot from a BIOS, so a line in the list is too little. */
static void refuse_uefi(const struct rest *r, xmlNodePtr n)
{
	bool found = means_uefi(name_of(n), value_of(n));

	/* VMware has a key for the firmware, and BIOS without it. */
	if (r->knows_firmware || is_settled(n) || ovf_is(n, "Config") || ovf_is(n, "ExtraConfig"))
		return;
	for (const xmlAttr *a = n->properties; a; a = a->next)
		found |= means_uefi((const char *)a->name, attribute_value(a));
	if (found)
		fail(HV_BAD_INPUT,
		     "%s seems to ask for UEFI in <%.40s>, which is not understood: add <Config "
		     "key=\"firmware\" value=\"efi\"/>, or \"bios\", to its "
		     "<VirtualHardwareSection>",
		     r->ovf->name, (const char *)n->name);
	TREE_EACH (child, n) {
		refuse_uefi(r, child);
	}
}

/* Each export of vSphere has several keys of these families. */
static const char *family_of(const char *name)
{
	if (text_starts(name, "tools.") && strcmp(name, "tools.syncTimeWithHost") != 0)
		return "tools.*";
	return text_starts(name, "powerOpInfo.") ? "powerOpInfo.*" : name;
}

static const char *group_of(xmlNodePtr n, const char *outer)
{
	static const char *const groups[][2] = {
	    {"Machine", "VirtualBox's settings"},
	    {"Config", "VMware's settings"},
	    {"ExtraConfig", "VMware's settings"},
	    {"References", "files"},
	    {"DiskSection", "settings of disks"},
	    {"VirtualHardwareSection", "settings of the hardware"}};

	for (size_t i = 0; i < ARRAY_SIZE(groups); i++)
		if (ovf_is(n, groups[i][0]))
			return groups[i][1];
	return outer;
}

/* Exports are full of empty elements. Only a section or an extension may say something by being there. */
static bool counts_if_empty(xmlNodePtr n, bool in_item)
{
	return strstr(ovf_name(n), "Section") || *ovf_peek_attribute(n, "required") ||
	       (n->ns && n->ns != n->parent->ns && !in_item && !ovf_is(n->parent, "Machine"));
}

static void drop_element(const struct rest *r, xmlNodePtr n, const char *outer, bool in_item)
{
	const char *group = group_of(n, outer);
	bool is_item;

	if (is_settled(n) || (ovf_is(n, "VirtualSystem") && n != r->system))
		return;
	if (ovf_mark_of(n) == OVF_UNUSED) {
		if (has_content(n) || counts_if_empty(n, in_item)) {
			refuse_uefi(r, n);
			foreign_drop_in(r->vm, group, family_of(name_of(n)));
		}
		return;
	}
	if (ovf_mark_of(n) == OVF_ENTERED && *ovf_peek_text(n))
		foreign_drop_in(r->vm, group, name_of(n));
	for (const xmlAttr *a = n->properties; a; a = a->next) {
		_cleanup_free_ char *name = lost_attribute(a);

		if (name)
			foreign_drop_in(r->vm, group, name);
	}
	is_item = ovf_child(n, "ResourceType") != NULL;
	TREE_EACH (child, n) {
		drop_element(r, child, group, is_item);
	}
}

void ovf_drop_rest(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm)
{
	static const char *const lists[] = {"References", "DiskSection", "NetworkSection"};
	const struct rest r = {ovf, system, vm, ovf_tells_firmware(system)};

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
		ovf_mark(ovf_child(ovf->envelope, lists[i]), OVF_ENTERED);
	drop_element(&r, ovf->envelope, "other settings", false);
}
