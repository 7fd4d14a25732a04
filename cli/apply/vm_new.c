/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The step that makes a VM: `vm add`, `vm clone` or `vm create`. It leaves the VM stopped, and takes
 * only what later steps could not give it, or what a host needs to judge it.
 */
#include "base/text.h"
#include "cli/apply/origin.h"
#include "cli/apply/vm.h"
#include "cli/parse/values.h"
#include "proto/guest_os.h"
#include "proto/tags.h"

#define CLONE_KEYS "full,live,snapshot"
#define CREATE_KEYS "image,host"

bool vm_names_files(const json_t *want)
{
	const char *target;
	json_t *disk;

	json_object_foreach(json_object_get(want, "disks"), target, disk)
	{
		if (*text_at(disk, "file") && !flag_at(disk, "readonly"))
			return true;
	}
	return *text_at(want, "xml");
}

static void copy_keys(json_t *to, const json_t *from, const char *keys)
{
	EACH_TAG (key, keys)
		if (json_object_get(from, key))
			json_object_set(to, key, json_object_get(from, key));
}

/* ---- from XML */

static enum hv_rc plan_add(struct plan *plan, const json_t *want, json_t *forecast)
{
	const char *xml = text_at(want, "xml");
	json_auto_t *marked = origin_marked_xml(xml);
	struct step *step;

	if (!marked)
		return plan_refuse(plan, HV_BAD_XML, NULL, "its xml has no <domain>");
	if (!strcasestr(xml, text_at(want, "uuid")))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "its xml has another UUID than its key 'uuid'");
	if (xml_lacks_secrets(xml))
		return plan_refuse(plan, HV_BAD_INPUT,
				   "xml: {file: PATH}, with the secrets in that file",
				   "its xml has stars in place of a secret");
	step = step_add(plan, ACTION_ADD, "vm add", NULL);
	step_word(step, "%s", step_file(step, "xml", marked));
	step_option(step, OPT_NAME, plan->name);
	step_option(step, OPT_STOPPED, NULL);
	EACH_FIELD (f, vm_fields()) {
		json_t *value = json_object_get(want, f->name);

		if (value && (f->flags & FIELD_ATTRIBUTE) && f->option != NO_OPTION &&
		    !field_is_preset(f, value))
			step_field(step, f, value);
		if (value && (!(f->flags & FIELD_ATTRIBUTE) || f->option != NO_OPTION))
			json_object_set(forecast, f->name, value);
	}
	/* A later step assigns it: the exported project may be above its quota. */
	json_object_del(forecast, "project");
	return HV_OK;
}

/* ---- with new disks */

static enum hv_rc refuse_keys(struct plan *plan, const json_t *want, const char *keys,
			      const char *why)
{
	EACH_TAG (key, keys)
		if (!field_is_preset(field_find(vm_fields(), key), json_object_get(want, key)))
			return plan_refuse(plan, HV_BAD_INPUT, NULL, "'%s' %s", key, why);
	return HV_OK;
}

/* A clone gets no more interfaces than `nics` has, and a new VM as many as are wanted. */
static enum hv_rc put_nics(struct plan *plan, struct step *step, const json_t *want, json_t *nics,
			   bool clones)
{
	const json_t *wanted = json_object_get(want, "nics");
	size_t count = json_array_size(wanted), with_mac = 0;

	if (clones && json_array_size(nics) < count)
		count = json_array_size(nics);
	for (size_t i = 0; i < count; i++) {
		const json_t *nic = json_array_get(wanted, i);

		if (!clones)
			json_array_append_new(nics, json_object());
		copy_keys(json_array_get(nics, i), nic, "network,mac");
		if (!*text_at(json_array_get(nics, i), "network"))
			return plan_refuse(plan, HV_BAD_INPUT, NULL,
					   "its interface %zu needs the key 'network'", i + 1);
		step_option(step, OPT_NETS, text_at(json_array_get(nics, i), "network"));
		with_mac = *text_at(nic, "mac") ? i + 1 : with_mac;
	}
	for (size_t i = 0; i < with_mac; i++)
		step_option(step, OPT_MACS, text_at(json_array_get(wanted, i), "mac"));
	return HV_OK;
}

static void put_common(struct step *step, const json_t *want, json_t *forecast)
{
	json_auto_t *note = origin_note(want);

	EACH_FIELD (f, vm_fields()) {
		json_t *value = json_object_get(want, f->name);
		bool replaces = f->flags & FIELD_ATTRIBUTE && json_object_get(forecast, f->name);

		if (!value || f->option == NO_OPTION)
			continue;
		if (!field_is_preset(f, value) || replaces)
			step_field(step, f, value);
		json_object_set(forecast, f->name, value);
	}
	step_option(step, OPT_ORIGIN, step_file(step, "origin", note));
}

/* The disks that the step makes all lie in one storage. */
static const char *put_storage(struct step *step, const json_t *want, const json_t *first_disk)
{
	if (*text_at(want, "storage") || *text_at(want, "folder") ||
	    !*text_at(first_disk, "storage"))
		return text_at(want, "storage");
	step_option(step, OPT_NEW_STORAGE, text_at(first_disk, "storage"));
	return text_at(first_disk, "storage");
}

static enum hv_rc plan_clone(struct plan *plan, const json_t *want, const json_t *source,
			     json_t *forecast)
{
	json_auto_t *copy = json_deep_copy(source);
	json_auto_t *targets = sorted_keys(json_object_get(copy, "disks"));
	struct step *step = step_add(plan, ACTION_ADD, "vm clone", text_at(want, "template"));
	const char *storage;
	json_t *nics;

	EACH_FIELD (f, vm_fields())
		if (f->flags & (FIELD_RESOURCE | FIELD_ATTRIBUTE))
			copy_keys(forecast, copy, f->name);
	copy_keys(forecast, copy, "disks,nics,cdroms,.drives");
	step_word(step, "%s", plan->name);
	put_common(step, want, forecast);
	storage = put_storage(step, want,
			      json_object_get(json_object_get(want, "disks"), text_in(targets, 0)));
	for (size_t i = 0; text_in(targets, i); i++) {
		json_t *disk =
		    json_object_get(json_object_get(forecast, "disks"), text_in(targets, i));

		json_object_del(disk, "file");
		json_object_set_new(disk, "storage", json_string(storage));
	}
	nics = json_object_get(forecast, "nics");
	for (size_t i = 0; i < json_array_size(nics); i++)
		EACH_TAG (key, "mac,ip,.ips,serves")
			json_object_del(json_array_get(nics, i), key);
	return put_nics(plan, step, want, nics, true);
}

static void put_firmware(struct step *step, const json_t *want, json_t *forecast)
{
	if (*text_at(want, "os"))
		step_option(step, OPT_OS, text_at(want, "os"));
	if (*text_at(want, "firmware"))
		step_option(step, is_at(want, "firmware", "uefi") ? OPT_UEFI : OPT_BIOS, NULL);
	if (json_object_get(want, "secure_boot"))
		step_option(step,
			    flag_at(want, "secure_boot") ? OPT_SECURE_BOOT : OPT_NO_SECURE_BOOT,
			    NULL);
	if (json_object_get(want, "tpm"))
		step_option(step, flag_at(want, "tpm") ? OPT_TPM : OPT_NO_TPM, NULL);
	copy_keys(forecast, want, "os,firmware,secure_boot,tpm");
}

static const char *bus_of_new_vm(const json_t *want)
{
	const json_t *disks = json_object_get(want, "disks"), *sda = json_object_get(disks, "sda");

	if (json_object_get(disks, "vda"))
		return "virtio";
	if (sda)
		return *text_at(sda, "bus") ? text_at(sda, "bus") : "sata";
	return guest_os_find(text_at(want, "os"))->disk_bus;
}

/* `vm create` names its disks one after the other. The rest is added afterwards. */
static void put_disks(struct step *step, const json_t *want, json_t *made)
{
	const json_t *disks = json_object_get(want, "disks");
	const char *bus = bus_of_new_vm(want), *storage;
	char target[] = {value_is(bus, "virtio") ? 'v' : 's', 'd', 'a', '\0'};

	if (!value_is(bus, guest_os_find(text_at(want, "os"))->disk_bus))
		step_option(step, OPT_DISK_BUS, bus);
	storage = put_storage(step, want, json_object_get(disks, target));
	if (*text_at(want, "image"))
		json_object_set_new(made, target, json_pack("{ss}", "bus", bus));
	for (const json_t *disk; (disk = json_object_get(disks, target)); target[2]++) {
		if (!*text_at(disk, "size") || *text_at(disk, "file") ||
		    (*text_at(disk, "bus") && !is_at(disk, "bus", bus)) ||
		    (target[2] > 'a' && *text_at(disk, "storage") &&
		     !is_at(disk, "storage", storage)))
			return;
		step_option(step, OPT_DISKS, text_at(disk, "size"));
		json_object_set_new(made, target,
				    json_pack("{ss ss ss}", "size", text_at(disk, "size"), "bus",
					      bus, "storage", storage));
	}
}

static enum hv_rc plan_create(struct plan *plan, const json_t *want, json_t *forecast)
{
	const json_t *media = json_object_get(want, "cdroms"),
		     *nics = json_object_get(want, "nics");
	const char *model = text_at(json_array_get(nics, 0), "model");
	struct step *step = step_add(plan, ACTION_ADD, "vm create", plan->name);
	enum hv_rc rc;

	if (!*text_at(want, "image") && !json_object_size(json_object_get(want, "disks")) &&
	    !json_array_size(media) && !json_array_size(nics))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "there is no such VM, and a new one needs 'template', 'image', "
				   "'disks' or 'xml'");
	json_object_update_new(forecast, json_pack("{s{} s[] s[]}", "disks", "nics", "cdroms"));
	put_common(step, want, forecast);
	put_firmware(step, want, forecast);
	put_disks(step, want, json_object_get(forecast, "disks"));
	for (size_t i = 0; text_in(media, i) && *text_in(media, i); i++) {
		step_option(step, OPT_CDROM, text_in(media, i));
		json_array_append(json_object_get(forecast, "cdroms"), json_array_get(media, i));
	}
	if (*model)
		step_option(step, OPT_NIC_MODEL, model);
	step_option(step, OPT_NEW_STOPPED, NULL);
	rc = put_nics(plan, step, want, json_object_get(forecast, "nics"), false);
	for (size_t i = 0; *model && i < json_array_size(nics); i++)
		copy_keys(json_array_get(json_object_get(forecast, "nics"), i),
			  json_array_get(nics, 0), "model");
	return rc;
}

/* `words` is an item of `ips`, or NULL. Prefixes are ignored. */
static bool has_address(const char *words, const char *address)
{
	const size_t len = strcspn(address, "/");

	for (const char *at = words; at && *at; at += strcspn(at, ", "), at += strspn(at, ", "))
		if (strcspn(at, "/, ") == len && strncmp(at, address, len) == 0)
			return true;
	return false;
}

/* The step that makes the VM writes its addresses for cloud-init, and a later `nic set` would not change those. */
static enum hv_rc refuse_late_addresses(struct plan *plan, const json_t *want)
{
	const json_t *nics = json_object_get(want, "nics"), *seeded = json_object_get(want, "ips");

	if (!*text_at(want, "template") && !*text_at(want, "image") && !seeded)
		return HV_OK;
	for (size_t i = 0; i < json_array_size(nics); i++) {
		const json_t *ips = json_object_get(json_array_get(nics, i), "ip");

		for (size_t k = 0; text_in(ips, k); k++)
			if (!value_is(text_in(ips, k), "auto") &&
			    !has_address(text_in(seeded, i), text_in(ips, k)))
				return plan_refuse(
				    plan, HV_BAD_INPUT, "the VM's key 'ips'",
				    "cloud-init would not learn the 'ip' of its interface %zu",
				    i + 1);
	}
	return HV_OK;
}

static enum hv_rc plan_with_new_disks(struct plan *plan, const json_t *want, const json_t *source,
				      json_t *forecast)
{
	enum hv_rc rc =
	    source ? refuse_keys(plan, want, CREATE_KEYS, "does not go with 'template'")
		   : refuse_keys(plan, want, CLONE_KEYS, "is for a clone, and needs 'template'");

	if (rc == HV_OK && *text_at(want, "uuid"))
		return plan_refuse(plan, HV_BAD_INPUT,
				   "an administrator's export, which has the xml" OR_ELSE
				   "the file without 'uuid', for a new VM",
				   "no VM has its UUID, and only its xml can bring it back");
	rc = rc == HV_OK ? refuse_late_addresses(plan, want) : rc;
	if (rc != HV_OK)
		return rc;
	rc = source ? plan_clone(plan, want, source, forecast) : plan_create(plan, want, forecast);
	/* As the setting project_guards does by default. An owner could take no step for it. */
	if ((*text_at(want, "project") || (plan->present && !plan->present->admin)) &&
	    (!*text_at(forecast, "guard") || is_at(forecast, "guard", "off")))
		json_object_set_new(forecast, "guard", json_string("on"));
	return rc;
}

enum hv_rc vm_plan_new(struct plan *plan, json_t *want, const json_t *source, json_t **ret)
{
	json_t *forecast = *ret =
	    json_pack("{sb sb}", ".new", true, ".unproven", vm_names_files(want));
	enum hv_rc rc = *text_at(want, "xml") ? plan_add(plan, want, forecast)
					      : plan_with_new_disks(plan, want, source, forecast);

	if (rc != HV_OK)
		return rc;
	step_option(plan->steps[plan->count - 1], OPT_WAIT, NULL);
	plan->steps[plan->count - 1]->makes_vm = true;
	json_object_update_new(forecast,
			       json_pack("{ss sb}", "state", "stopped", "is_template", false));
	return HV_OK;
}
