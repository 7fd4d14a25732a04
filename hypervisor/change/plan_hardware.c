/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The system, firmware, TPM, boot order and drives in `vm set` and `vm edit`. */
#include "hypervisor/change/plan.h"
#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/definition/machine.h"
#include "proto/message.h"

#include <string.h>

/* *value stays if the request lacks the key. */
static bool read_switch(struct plan *p, const char *key, const char *on, const char *off,
			bool *value)
{
	_cleanup_free_ char *words = hv_xasprintf("%s %s", on, off);
	const char *word = *value ? on : off;

	if (!plan_word(p, key, words, &word))
		return false;
	*value = strcmp(word, on) == 0;
	return true;
}

/* Snapshots, backups and migrations of a running VM take its firmware's files from the definition. */
static bool need_stopped(struct plan *p, const char *what)
{
	return !p->running ||
	       plan_refuse(p, HV_REFUSED, "%s cannot change while the VM runs: stop the VM first",
			   what);
}

/*
 * The keys of Secure Boot come with the template, so each change needs a new NVRAM, which libvirt
 * makes at the next start. It has a new name: that start may come before the old file is deleted.
 */
static bool replace_firmware(struct plan *p, bool uefi, bool secure_boot)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *path = NULL;
	const char *arch = tree_get(tree_section(p->doc, "os"), "type", "arch");
	const struct kept *old;

	kept_read_doc(p->doc, &kept);
	old = firmware_nvram_beside(&kept);
	if (*arch && strcmp(arch, "x86_64") != 0)
		return plan_refuse(
		    p, HV_REFUSED,
		    "VM %s is no x86-64 machine: change its firmware with " QUOTED_CMD(
			"hvcluster vm edit"),
		    p->vm);
	if (uefi && (kept.folder ? *kept.folder != '/' : !*p->change->rbd_place))
		return plan_refuse(
		    p, HV_REFUSED,
		    "VM %s has no disk file to keep its UEFI settings beside: add a disk, or name "
		    "a file in <nvram> with " QUOTED_CMD("hvcluster vm edit"),
		    p->vm);
	if (secure_boot && !strstr(machine_of(p->doc), "q35"))
		return plan_refuse(p, HV_REFUSED,
				   "Secure Boot needs the machine type q35, which VM %s lacks",
				   p->vm);
	if (old)
		message_set(&p->change->old_file, old->path);
	if (uefi)
		path = hv_xasprintf("%s%s%s-nvram-%06x.fd",
				    kept.folder ? kept.folder : KEPT_NVRAM_FOLDER,
				    kept.folder ? "/" : "", p->vm, plan_random24());
	hardware_set_firmware(p->doc, path, secure_boot);
	return true;
}

static bool set_firmware(struct plan *p)
{
	const struct hardware old = hardware_of(p->doc);
	bool uefi = old.uefi, secure_boot = old.secure_boot;

	if (!read_switch(p, "firmware", "uefi", "bios", &uefi) ||
	    !read_switch(p, "secure_boot", "on", "off", &secure_boot))
		return false;
	if (secure_boot && !uefi && change_setting(p->change, "secure_boot"))
		return plan_refuse(p, HV_BAD_INPUT, "secure_boot=on needs firmware=uefi");
	secure_boot &= uefi;
	if (uefi == old.uefi && secure_boot == old.secure_boot)
		return true;
	return need_stopped(p, "the firmware") && replace_firmware(p, uefi, secure_boot);
}

bool plan_enrol(struct plan *p)
{
	if (!hardware_of(p->doc).secure_boot)
		return plan_refuse(p, HV_REFUSED, "VM %s has no Secure Boot", p->vm);
	return need_stopped(p, "the certificates");
}

static bool set_tpm(struct plan *p)
{
	bool had = *hardware_of(p->doc).tpm, has = had;

	if (!read_switch(p, "tpm", "on", "off", &has) ||
	    (has != had && !need_stopped(p, "the TPM")))
		return false;
	if (has != had)
		hardware_set_tpm(p->doc, has);
	return true;
}

static bool drop_last_drive(struct plan *p)
{
	xmlNodePtr last = NULL;

	TREE_EACH (n, tree_section(p->doc, "devices")) {
		if (hardware_is_drive(n))
			last = n;
	}
	if (*device_source(last))
		return plan_refuse(
		    p, HV_REFUSED,
		    "drive %s holds %s: take that out with " QUOTED_CMD("hvcluster media eject"),
		    device_key(last), device_source(last));
	tree_drop(last);
	return true;
}

static bool set_drives(struct plan *p)
{
	uint64_t has = hardware_of(p->doc).drives, wanted = has;

	if (!plan_number(p, "drives", 0, GUEST_DRIVES_MAX, NULL, &wanted) ||
	    (wanted != has && !need_stopped(p, "the number of drives")))
		return false;
	for (; has < wanted; has++)
		if (!plan_new_drive(p))
			return false;
	for (; has > wanted; has--)
		if (!drop_last_drive(p))
			return false;
	return true;
}

/* Topology and NUMA cells stay. All else in <cpu> describes the former model. */
static bool set_cpu_model(struct plan *p)
{
	static const char *const parts[] = {"model", "vendor", "feature", "cache", "maxphysaddr"};
	_cleanup_doc_ xmlDocPtr common = NULL;
	const char *model = NULL;
	xmlNodePtr cpu, from;

	if (!plan_word(p, "cpu_model", "cluster host-model host-passthrough", &model))
		return false;
	if (!model)
		return true;
	if (strcmp(model, "cluster") == 0 && *p->change->cpu_xml)
		common = tree_read(p->change->cpu_xml);
	from = common ? xmlDocGetRootElement(common) : NULL;
	if (strcmp(model, "cluster") == 0 && !(from && tree_is_element(from, "cpu")))
		return plan_refuse(
		    p, HV_REFUSED,
		    "the cluster has no common CPU model: see " QUOTED_CMD("hvcluster cpu"));
	cpu = tree_ensure(xmlDocGetRootElement(p->doc), "cpu");
	while (cpu->properties)
		xmlRemoveProp(cpu->properties);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		tree_drop_all(cpu, parts[i]);
	if (from)
		cpu->properties = xmlCopyPropList(cpu, from->properties);
	else
		tree_set(cpu, NULL, "mode", model);
	TREE_EACH (n, from)
		xmlAddChild(cpu, xmlDocCopyNode(n, p->doc, 1));
	return true;
}

bool plan_hardware(struct plan *p)
{
	const char *os = NULL, *boot = change_setting(p->change, "boot");

	if (!plan_word(p, "os", GUEST_OS_NAMES, &os) || !set_firmware(p) || !set_tpm(p) ||
	    !set_drives(p) || !set_cpu_model(p))
		return false;
	if (os && strcmp(os, hardware_of(p->doc).os) != 0)
		hardware_set_os(p->doc, guest_os_find(os));
	return !boot || hardware_set_boot(p->doc, boot, &p->verdict);
}

/* ---- vm edit */

/* The difference of two definitions in what the guest has stored. */
struct firmware_change {
	struct kept_list before, after;
	const struct kept *old_nvram, *nvram; /* may be NULL */
	bool leaves_nvram, leaves_tpm;
};

static void firmware_change_done(struct firmware_change *c)
{
	kept_list_done(&c->before);
	kept_list_done(&c->after);
}

static void compare_firmware(xmlDocPtr old, xmlDocPtr doc, struct firmware_change *c)
{
	kept_read_doc(old, &c->before);
	kept_read_doc(doc, &c->after);
	c->old_nvram = kept_first(&c->before, KEPT_NVRAM);
	c->nvram = kept_first(&c->after, KEPT_NVRAM);
	c->leaves_nvram = c->old_nvram && !kept_has_like(&c->after, c->old_nvram);
	c->leaves_tpm = kept_first(&c->before, KEPT_TPM) &&
			(!kept_first(&c->after, KEPT_TPM) ||
			 strcmp(hardware_of(old).tpm, hardware_of(doc).tpm) != 0);
}

bool plan_check_firmware(struct plan *p, xmlDocPtr old)
{
	_cleanup_(firmware_change_done) struct firmware_change c = {0};
	_cleanup_free_ char *settings = NULL;

	compare_firmware(old, p->doc, &c);
	if ((c.leaves_nvram && !need_stopped(p, "the NVRAM")) ||
	    (c.leaves_tpm && !need_stopped(p, "the TPM")))
		return false;
	/* Within libvirt's folder the next start puts the cluster's copy at the new path. */
	if (c.leaves_nvram && !(c.old_nvram->local && c.nvram && c.nvram->local))
		settings =
		    hv_xasprintf("its UEFI settings, with boot entries and enrolled keys (%s)",
				 c.old_nvram->name);
	if (p->change->accepts_loss || (!settings && !c.leaves_tpm))
		return true;
	return plan_refuse(p, HV_REFUSED,
			   "give " OPT("--yes") " if VM %s is to lose %s%s%s. BitLocker and the "
						"like then ask for their recovery key",
			   p->vm, c.leaves_tpm ? "its TPM, with the keys in it" : "",
			   c.leaves_tpm && settings ? ", and " : "", settings ? settings : "");
}

char *change_firmware_warning(const char *old_xml, const char *xml)
{
	_cleanup_doc_ xmlDocPtr old = tree_read(old_xml), doc = tree_read(xml);
	_cleanup_(firmware_change_done) struct firmware_change c = {0};

	compare_firmware(old, doc, &c);
	if (!c.old_nvram || c.leaves_nvram ||
	    hardware_of(old).secure_boot == hardware_of(doc).secure_boot)
		return NULL;
	return hv_xstrdup("Secure Boot may stay as it was, because its keys are in the NVRAM: only "
			  "'hvcluster vm set VM secure_boot=...' makes a new one");
}
