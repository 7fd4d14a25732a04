/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/change/plan.h"

#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/given_addresses.h"
#include "hypervisor/definition/limits.h"
#include "proto/message.h"
#include "proto/resource_keys.h"
#include "proto/secure_boot.h"
#include "proto/seed.h"
#include "proto/text_digest.h"

#include <string.h>

static bool is_edit(const struct plan *p)
{
	return strcmp(p->change->verb, "vm edit") == 0;
}

static bool plan_edit(struct plan *p)
{
	xmlFreeDoc(p->doc);
	p->doc = domain_doc_read(p->change->xml, strlen(p->change->xml), &p->verdict);
	return p->doc;
}

static bool plan_set(struct plan *p)
{
	return plan_resources(p) && plan_hardware(p);
}

static bool plan_seed(struct plan *p)
{
	const Hv__SeedChange *s = p->change->seed;

	if (!s)
		return true;
	if (!s->seed)
		return plan_refuse(p, HV_BAD_INPUT, "the change has no seed");
	if (s->sets_addresses)
		given_addresses_forget(p->doc);
	for (size_t i = 0; s->sets_addresses && i < s->n_addresses; i++)
		given_addresses_add(p->doc, s->addresses[i]->mac, s->addresses[i]->ip,
				    s->addresses[i]->gateway);
	plan_note(p, "cloud-init applies this at the VM's next start");
	return true;
}

#define KEY(key, help) #key " "
static const struct {
	const char *verb, *keys;
	bool (*plan)(struct plan *p);
} verbs[] = {
    {"vm edit", "", plan_edit},
    {ENROL_VERB, "", plan_enrol},
    {SEED_VERB, "", plan_seed},
    {"vm set", RESOURCE_KEYS(KEY), plan_set},
    {"disk add", "file image target bus iops throughput storage", plan_disk_add},
    {"disk attach", "format readonly target bus iops throughput storage", plan_disk_attach},
    {"disk remove", "", plan_disk_remove},
    {"disk set", "bus iops throughput", plan_disk_set},
    {"media insert", "", plan_media_insert},
    {"media eject", "", plan_media_eject},
    {"nic add", "mac model link inbound outbound", plan_nic_add},
    {"nic remove", "", plan_nic_remove},
    {"nic set", "bridge model link inbound outbound", plan_nic_set},
};

static bool plan_verb(struct plan *p)
{
	if (p->change->seed && strcmp(p->change->verb, SEED_VERB) != 0)
		return plan_refuse(p, HV_BAD_INPUT, "only '" SEED_VERB "' changes the seed");
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (strcmp(verbs[i].verb, p->change->verb) == 0)
			return plan_keys(p, verbs[i].keys) && verbs[i].plan(p);
	return plan_refuse(p, HV_BAD_INPUT, "there is no change " SUBJECT_CUT(64), p->change->verb);
}

static bool plan_limits(struct plan *p, xmlDocPtr old)
{
	if (p->change->limits)
		limits_cap(p->doc, old, p->change->limits);
	return true;
}

bool change_is_current(const Hv__VmChange *change, const char *xml)
{
	_cleanup_free_ char *digest = text_digest(xml);

	return strcmp(change->origin, digest) == 0;
}

/* Such a change cannot wait: the next start uses the disks that the VM ran on (changes.h). */
static bool check_devices(struct plan *p, xmlDocPtr old)
{
	TREE_EACH (n, tree_section(p->doc, "devices")) {
		xmlNodePtr was = device_find(old, device_key(n));

		if (*device_key(n) && device_find(p->doc, device_key(n)) != n)
			return plan_refuse(p, HV_EXISTS, "VM %s would have %s %s twice", p->vm,
					   n->name, device_key(n));
		if (p->running && was && tree_is_element(n, "disk") && !device_is_drive(n) &&
		    !tree_child_equal(was, n, "source"))
			return plan_refuse(p, HV_REFUSED,
					   "the source of disk %s cannot change while the VM runs: "
					   "stop the VM first",
					   device_key(n));
	}
	return true;
}

/* libvirt chooses a missing bus by the target's name. */
static bool is_pluggable(xmlNodePtr disk)
{
	const char *bus = tree_get(disk, "target", "bus");

	if (!*bus)
		return strncmp(device_key(disk), "hd", 2) != 0 &&
		       strncmp(device_key(disk), "fd", 2) != 0;
	return strcmp(bus, "scsi") == 0 || strcmp(bus, "usb") == 0 || strcmp(bus, "virtio") == 0;
}

/* Of the disks that only `doc` has. */
static bool check_pluggable(struct plan *p, xmlDocPtr doc, xmlDocPtr other)
{
	TREE_NAMED (n, tree_section(doc, "devices"), "disk") {
		xmlNodePtr same =
		    *device_source(n) ? device_find_source(other, device_source(n)) : NULL;

		if (!*device_key(n) || device_find(other, device_key(n)))
			continue;
		if (same && disk_is_written(n))
			return plan_refuse(p, HV_REFUSED,
					   "disk %s cannot become %s while the VM runs, because "
					   "the guest would lose it: stop the VM first",
					   device_key(n), device_key(same));
		if (!is_pluggable(n))
			return plan_refuse(p, HV_REFUSED,
					   "only virtio, SCSI and USB disks are plugged in and out "
					   "while a VM runs, and %s is none: stop the VM first",
					   device_key(n));
	}
	return true;
}

/* A refusal of libvirt may come only after another disk was unplugged (plugs.c). */
static bool check_plugs(struct plan *p, xmlDocPtr old)
{
	return !p->running || !is_edit(p) ||
	       (check_pluggable(p, old, p->doc) && check_pluggable(p, p->doc, old));
}

static bool check_sources(struct plan *p, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	kept_add_disk(p->change->old_file, &kept);
	for (size_t i = 0; i < kept.count; i++)
		for (size_t k = 0; k < i; k++)
			if (kept_clash(&kept.at[i], &kept.at[k]))
				return plan_refuse(p, HV_REFUSED,
						   "%s is another disk of VM %s already",
						   kept.at[i].name, p->vm);
	return true;
}

static bool finish(struct plan *p, const struct domain_info *old)
{
	_cleanup_free_ char *text = tree_text(xmlDocGetRootElement(p->doc));
	_cleanup_doc_ xmlDocPtr typed = tree_read(p->change->xml);
	struct domain_info info;

	/* An edit keeps its layout, and errors their line numbers. */
	if (!tree_equal(xmlDocGetRootElement(typed), xmlDocGetRootElement(p->doc)))
		message_set(&p->change->xml, text);
	p->verdict.rc =
	    domain_xml_parse(p->change->xml, strlen(p->change->xml), &info, &p->verdict.why);
	if (p->verdict.rc != HV_OK)
		return false;
	if (strcmp(info.name, old->name) != 0)
		return plan_refuse(p, HV_BAD_XML,
				   "<name> must stay " SUBJECT
				   ": " QUOTED_CMD("hvcluster vm rename") " changes it",
				   old->name);
	if (strcmp(info.uuid, old->uuid) != 0)
		return plan_refuse(p, HV_BAD_XML, "<uuid> must stay %s", old->uuid);
	p->change->mem_mib = info.mem_mib;
	p->change->vcpus = info.current_vcpus;
	p->change->huge_pages = info.huge_pages;
	p->change->page_kib = info.page_kib;
	return check_sources(p, text);
}

enum hv_rc change_plan(Hv__VmChange *change, const char *xml, bool running, char **ret_why,
		       char **ret_worded)
{
	_cleanup_doc_ xmlDocPtr old = tree_read(xml);
	_cleanup_free_ char *digest = text_digest(xml);
	struct domain_info info;
	struct plan p = {
	    .change = change, .vm = info.name, .running = running, .verdict.worded = ret_worded};
	enum hv_rc rc = domain_xml_parse(xml, strlen(xml), &info, ret_why);

	if (rc != HV_OK)
		return rc;
	if (!*change->origin)
		message_set(&change->origin, digest);
	message_set(&change->new_file, "");
	message_set(&change->old_file, "");
	message_set(&change->rbd_disk, "");
	p.doc = tree_read(xml);
	if (!change_is_current(change, xml))
		plan_refuse(&p, HV_REFUSED, CHANGE_STALE);
	else if (plan_verb(&p) && plan_limits(&p, old) && plan_nic_addresses(&p, old) &&
		 check_devices(&p, old) && check_plugs(&p, old) && finish(&p, &info) && is_edit(&p))
		plan_check_firmware(&p, old);
	change->accepts_loss = false; /* not for the log, nor is the next */
	message_set(&change->former_xml, "");
	xmlFreeDoc(p.doc);
	return domain_doc_verdict(&p.verdict, ret_why);
}
