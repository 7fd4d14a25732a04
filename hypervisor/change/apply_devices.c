/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plugs, unplugs and updates the disks, media and interfaces of a running VM. */
#include "base/clock.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/compat/host_devices.h"
#include "hypervisor/firewall/admit.h"
#include "hypervisor/network/private_nic.h"
#include "hypervisor/running/disk_tuning.h"
#include "hypervisor/storage/host.h"

#include <string.h>

#define RELEASE_S 30 /* for the guest to let go of a device */

/* An interface or an NVMe disk may be a card, which libvirt would take from the host. */
static char *card_obstacle(const struct apply *a)
{
	TREE_EACH (n, tree_section(a->new, "devices")) {
		if (device_arrives(a, n) && host_device_is_passed(n))
			return host_devices_forbid_start(a->step->v, a->change->xml, NULL, NULL);
	}
	return NULL;
}

/* False: the job has failed. */
static bool nics_can_move(const struct apply *a)
{
	TREE_NAMED (n, tree_section(a->new, "devices"), "interface") {
		xmlNodePtr live = device_find(a->live, device_key(n));
		_cleanup_free_ char *obstacle = live ? private_nic_move_obstacle(live, n) : NULL;

		if (obstacle) {
			job_finish(a->step->job, HV_REFUSED, "%s", obstacle);
			return false;
		}
	}
	return true;
}

enum apply_result apply_check_plugs(struct apply *a)
{
	_cleanup_free_ char *obstacle = card_obstacle(a);
	size_t missing = plugs_missing_ports(a);

	if (obstacle) {
		job_finish(a->step->job, HV_REFUSED, "%s: free it, or name another one", obstacle);
		return APPLY_FAILED;
	}
	if (!nics_can_move(a))
		return APPLY_FAILED;
	TREE_EACH (n, tree_section(a->live, "devices")) {
		if (!device_leaves(a, n) ||
		    a->step->job->observed == HV__OBSERVED__OBSERVED_RUNNING)
			continue;
		job_finish(a->step->job, HV_REFUSED,
			   "a paused guest cannot release %s: resume or stop the VM first",
			   device_key(n));
		return APPLY_FAILED;
	}
	if (!missing)
		return APPLY_DONE;
	job_finish(a->step->job, HV_HYPERVISOR,
		   "the running VM has too few free PCIe ports (%zu more needed): stop the VM and "
		   "repeat the command",
		   missing);
	return APPLY_FAILED;
}

static bool ask_to_release(struct apply *a, xmlNodePtr live)
{
	if (virDomainDetachDeviceAlias(a->step->domain, tree_get(live, "alias", "name"),
				       VIR_DOMAIN_AFFECT_LIVE) == 0 ||
	    strstr(conn_error(), "in the process of unplug"))
		return true;
	apply_failed(a, "%s cannot be detached", device_key(live));
	return false;
}

/* libvirt's success only means that the guest was asked. */
enum apply_result apply_detach(struct apply *a)
{
	const char *held = NULL;

	TREE_EACH (n, tree_section(a->old, "devices")) {
		xmlNodePtr live = device_find(a->live, device_key(n));

		if (!device_leaves(a, n))
			continue;
		a->plugged = true;
		if (live && !a->asked_us && !ask_to_release(a, live))
			return APPLY_FAILED;
		if (live)
			held = device_key(n);
		else
			apply_say(a->now, "%s detached", device_key(n));
	}
	if (!held)
		return APPLY_DONE;
	if (!a->asked_us)
		a->asked_us = mono_us();
	if (mono_us() - a->asked_us < RELEASE_S * HV_US_PER_S)
		return APPLY_WAIT;
	job_finish(a->step->job, HV_HELD,
		   "the guest has not released %s within %d s. The device stays until the guest "
		   "does, and no file is deleted. Stop the VM and repeat the command%s%s",
		   held, RELEASE_S, *a->now ? "; done before: " : "", a->now);
	return APPLY_FAILED;
}

static bool is_attached(xmlDocPtr live, xmlNodePtr device)
{
	xmlNodePtr n = device_find(live, device_key(device));

	return n && strcmp(device_source(n), device_source(device)) == 0;
}

/* NULL: the job has failed. */
static char *tuned_text(const struct step *s, xmlNodePtr device)
{
	xmlNodePtr copy = xmlDocCopyNode(device, device->doc, 1);
	char *text;

	if (tree_is_element(copy, "disk"))
		disk_tuning_apply(copy);
	private_nic_set_mtu(copy);
	text = admit_nics(s->job, s->v, copy) && host_open_disks(OPENING(s->job, s->v), copy)
		   ? tree_text(copy)
		   : NULL;
	xmlFreeNode(copy);
	return text;
}

static bool attach(struct apply *a, xmlNodePtr device)
{
	_cleanup_free_ char *xml = tuned_text(a->step, device);
	xmlDocPtr after;
	bool done;

	if (!xml)
		return false;
	done = virDomainAttachDeviceFlags(a->step->domain, xml, VIR_DOMAIN_AFFECT_LIVE) == 0;
	if (!done)
		apply_failed(a, "%s cannot be attached", device_key(device));
	after = change_read_live(a->step->domain);
	if (after) {
		xmlFreeDoc(a->live);
		a->live = after;
	}
	/* The call of an earlier hypervisord may have been ahead of this one. */
	return done || is_attached(a->live, device);
}

static enum apply_result attach_all(struct apply *a, bool before_unplugging)
{
	TREE_EACH (n, tree_section(a->new, "devices")) {
		if (!device_arrives(a, n) || (before_unplugging && plug_must_wait(a, n)))
			continue;
		if (!is_attached(a->live, n) && !attach(a, n))
			return APPLY_FAILED;
		a->plugged = true;
		private_nic_announce(n);
		apply_say(a->now, "%s attached", device_key(n));
	}
	return APPLY_DONE;
}

enum apply_result apply_attach_first(struct apply *a)
{
	return attach_all(a, true);
}

enum apply_result apply_attach_rest(struct apply *a)
{
	return attach_all(a, false);
}

/* ---- devices that stay */

static bool update(const struct apply *a, xmlNodePtr live)
{
	_cleanup_free_ char *xml = tree_text(live);

	return virDomainUpdateDeviceFlags(a->step->domain, xml, VIR_DOMAIN_AFFECT_LIVE) == 0;
}

static void copy_source(xmlNodePtr live, xmlNodePtr new)
{
	if (*tree_get(new, NULL, "type"))
		tree_set(live, NULL, "type", tree_get(new, NULL, "type"));
	tree_copy_child(live, new, "source");
}

/* False: the job has failed. */
static bool change_medium(struct apply *a, xmlNodePtr live, xmlNodePtr new)
{
	const char *format = tree_get(new, "driver", "type");
	unsigned flags =
	    VIR_DOMAIN_AFFECT_LIVE | (a->change->force ? VIR_DOMAIN_DEVICE_MODIFY_FORCE : 0);
	_cleanup_free_ char *empty = NULL, *xml = NULL;

	tree_drop(tree_child(live, "source"));
	tree_drop(tree_child(live, "backingStore"));
	empty = tree_text(live);
	copy_source(live, new);
	tree_set(live, "driver", "type", *format ? format : "raw");
	xml = tree_text(live);
	if (!host_open_xml(OPENING(a->step->job, a->step->v), &xml))
		return false;
	if ((!a->change->force || virDomainUpdateDeviceFlags(a->step->domain, empty, flags) == 0) &&
	    virDomainUpdateDeviceFlags(a->step->domain, xml, flags) == 0)
		return true;
	apply_failed(a, "%s cannot be changed", device_key(new));
	return false;
}

/* The children of <iotune> have the names of libvirt's parameters. */
static bool change_limits(const struct apply *a, xmlNodePtr old, xmlNodePtr new)
{
	xmlNodePtr both[] = {tree_child(new, "iotune"), tree_child(old, "iotune")};
	virTypedParameterPtr list = NULL;
	int n = 0, max = 0;
	bool ok;

	for (size_t i = 0; i < ARRAY_SIZE(both); i++)
		TREE_EACH (limit, both[i]) {
			const char *name = (const char *)limit->name;

			if (!virTypedParamsGet(list, n, name) && strcmp(name, "group_name") != 0)
				virTypedParamsAddULLong(&list, &n, &max, name,
							tree_number(tree_child(both[0], name)));
		}
	ok = virDomainSetBlockIoTune(a->step->domain, device_key(new), list, n,
				     VIR_DOMAIN_AFFECT_LIVE) == 0;
	free(list); /* virTypedParamsFree() would clear libvirt's error */
	return ok;
}

/* False: the job has failed. */
static bool change_nic(struct apply *a, xmlNodePtr live, xmlNodePtr new, bool moved)
{
	copy_source(live, new);
	tree_copy_child(live, new, "link");
	tree_copy_child(live, new, "bandwidth");
	if (moved && !admit_new_source(a->step->job, a->step->v, live))
		return false;
	if (update(a, live))
		return true;
	apply_failed(a, "%s cannot be changed", device_key(new));
	return false;
}

enum apply_result apply_update(struct apply *a)
{
	TREE_EACH (n, tree_section(a->new, "devices")) {
		const char *key = device_key(n);
		xmlNodePtr old = device_find(a->old, key), live = device_find(a->live, key);
		bool moved = !tree_child_equal(old, n, "source");
		bool nic =
		    tree_is_element(n, "interface") &&
		    (moved || !tree_is(old, NULL, "type", tree_get(n, NULL, "type")) ||
		     !tree_child_equal(old, n, "link") || !tree_child_equal(old, n, "bandwidth"));
		bool medium = moved && device_is_drive(n),
		     limits = !tree_child_equal(old, n, "iotune");

		if (!old || !live || !(nic || medium || limits))
			continue;
		if (medium && !is_attached(a->live, n) && !change_medium(a, live, n))
			return APPLY_FAILED;
		if (nic && !change_nic(a, live, n, moved))
			return APPLY_FAILED;
		if (limits && !change_limits(a, old, n))
			return apply_failed(a, "%s cannot be changed", key);
		private_nic_announce(n);
		apply_say(a->now, "%s changed", key);
	}
	return APPLY_DONE;
}

/* ---- addresses */

static bool is_pci_controller(xmlNodePtr n)
{
	return tree_is_element(n, "controller") && tree_is(n, NULL, "type", "pci");
}

/* A PCI address names the controller's index, which libvirt may have chosen. */
static void keep_controller(xmlNodePtr devices, xmlNodePtr live)
{
	xmlNodePtr same = NULL;

	TREE_EACH (n, devices) {
		if (!is_pci_controller(n))
			continue;
		if (tree_is(n, NULL, "index", tree_get(live, NULL, "index")))
			return;
		if (!same && tree_is(n, NULL, "index", "") &&
		    tree_is(n, NULL, "model", tree_get(live, NULL, "model")))
			same = n;
	}
	same = same ? same : tree_add(devices, "controller");
	tree_set(same, NULL, "type", "pci");
	tree_set(same, NULL, "index", tree_get(live, NULL, "index"));
	tree_set(same, NULL, "model", tree_get(live, NULL, "model"));
	tree_copy_child(same, live, "address");
}

void apply_keep_addresses(struct apply *a)
{
	xmlNodePtr devices = tree_ensure(xmlDocGetRootElement(a->new), "devices");

	TREE_EACH (live, tree_section(a->live, "devices")) {
		xmlNodePtr n = device_find(a->new, device_key(live));

		if (is_pci_controller(live))
			keep_controller(devices, live);
		else if (n && !tree_child(n, "address"))
			tree_copy_child(n, live, "address");
	}
}
