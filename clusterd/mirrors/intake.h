/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * intake.h - what this host sees, compared with what the cluster believes; proposes the difference.
 *
 * No clock, no I/O: the time comes in, proposals go out through ops. Level-triggered: it keeps a
 * mirror of what the hypervisor layer said last of each domain, and looks again whenever either
 * side changed, so that no message that was lost has to be found again. It proposes
 *
 *   NodeReport   when the state has this node joining with this incarnation: once the inventory is
 *                known, or after INTAKE_PATIENCE_US without it, and again when it is known
 *   VmObserved   when a VM is not as the state says and no operation of it is running here
 *   GuestHealth  when a guest is not as the state says (guest_mirror.h)
 *   VmsAbsent    of new VMs that libvirt does not run here (vm_search.h)
 *   VmDefinition when a VM has other disks or interfaces than it would be started with next
 *                (definition_mirror.h)
 *   HostHealth   when the hypervisor layer's health or the host's size is not as the state says;
 *                bad news after INTAKE_DEBOUNCE_US only, since hypervisord is back within 50 ms
 *
 * One proposal is in flight for each object. A proposal that did not change the state is repeated
 * after INTAKE_REPEAT_US, not sooner.
 */
#ifndef HV_CLUSTERD_MIRRORS_INTAKE_H
#define HV_CLUSTERD_MIRRORS_INTAKE_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

#define INTAKE_PATIENCE_US (5 * HV_US_PER_S)
#define INTAKE_SHOW_US                                                                             \
	(1000 * HV_US_PER_MS) /* a report waits so long for the first look at storage */
#define INTAKE_DEBOUNCE_US (1 * HV_US_PER_S)
#define INTAKE_REPEAT_US (10 * HV_US_PER_S)
/* Changes of the state within this time are compared together. */
#define INTAKE_GATHER_US (50 * HV_US_PER_MS)

struct intake;
struct intake_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* mark, 0: not now */
	bool (*pending)(void *user, uint64_t mark);
	/* vm_search.h */
	void (*look)(void *user, uint64_t number);
	/* definition_mirror.h; NULL: what VMs have is not looked at. */
	Hv__VmDefinition *(*compare)(const struct cluster *c, const struct vm *vm,
				     const char *devices);
	uint32_t (*media_places)(const struct vm *vm); /* vm_xml.h; NULL: they are not read */
	Hv__VmMediaPlaces *(*rbd_places)(const struct vm *vm); /* likewise */
};
/*
 * hypervisord's reports are taken from the start; set_self() follows when corosync has told the
 * node's id.
 */
struct intake *intake_new(const char *boot_id, const struct intake_ops *ops, void *user);
void intake_set_self(struct intake *in, hv_node_id self, uint64_t incarnation);
/* The release that this host reports; borrowed. */
void intake_set_version(struct intake *in, const char *version);
void intake_set_list_version(struct intake *in, uint32_t version); /* of corosync.conf */
/* The reset that ended the boot with this id, which is borrowed; "": the boot before this one. */
void intake_set_reset(struct intake *in, Hv__ResetBy by, const char *boot_id);
void intake_free(struct intake *in);

/* Reports of hypervisord. */
void intake_inventory(struct intake *in, const Hv__HvInventory *inv);
void intake_domain(struct intake *in, const Hv__DomainSeen *seen);
void intake_guest(struct intake *in, const Hv__GuestSeen *seen);
void intake_devices(struct intake *in, const Hv__HvDevices *seen);
/* The cluster has reset this guest: earlier reports of its health are void. */
void intake_guest_reset(struct intake *in, const char *uuid);
void intake_health(struct intake *in, const Hv__HvHealth *health, uint64_t now_us);
void intake_hypervisor_gone(struct intake *in, const char *why, uint64_t now_us);
/*
 * hypervisord was told to start this VM. Until hypervisord reports it, "not there" proves nothing:
 * this node may be lost, come back and report while the call is still under way.
 */
void intake_starting(struct intake *in, const char *uuid);
/*
 * This host has told the VM to stop, without an operation (going_down.h, quorum_loss.h). The end of
 * this run is not reported as the guest's own wish, which could keep the VM off.
 */
void intake_stopping(struct intake *in, const char *uuid);
/* The result of an operation counts like an event. */
void intake_observed(struct intake *in, const char *uuid, Hv__Observed observed);
/* Why an absent VM is gone, for a job's result: by what the job has `said`, else by an event. */
Hv__Cause intake_cause(const struct intake *in, const char *uuid, Hv__Cause said);

/* For own_guests.h. From now on, the end of any guest so far may reach the log. */
void intake_may_report(struct intake *in);
/* Has the guest crashed since then, without having been told to stop? */
bool intake_crash_is_unreported(const struct intake *in, const char *uuid);
/* Would the VM's next start have the disks and interfaces that its guest had last? */
bool intake_devices_are_known(struct intake *in, const struct cluster *c, const struct vm *vm);
/* After intake_starting(), for a start without an operation: until its end the VM is not absent. */
void intake_restarting(struct intake *in, const char *uuid, bool under_way);
/* Such a start has succeeded. That is reported once: as running, with a crash as the cause. */
void intake_restarted(struct intake *in, const char *uuid);

/* The state changed: VMs are compared soon. `all`: it was replaced. */
void intake_state_changed(struct intake *in, uint64_t now_us, bool all);
/*
 * Compares the devices that VMs have now (definition_mirror.h). Called before results of operations
 * are proposed, since such a result may lead to the next start at once. Only while this node may
 * act.
 */
void intake_definitions(struct intake *in, const struct cluster *c, uint64_t now_us);
/* Compares and proposes. Only while this node may act. */
void intake_reconcile(struct intake *in, const struct cluster *c, uint64_t now_us);
/* When to call intake_reconcile() even if nothing happens (CLOCK_MONOTONIC), 0: never. */
uint64_t intake_next_us(const struct intake *in);

/* Faults of this host's configuration and storage. */
void intake_setup(struct intake *in, const Hv__HostSetup *setup);
void intake_storage(struct intake *in, const Hv__HvStorage *storage, uint64_t now_us);
/* storage_told_reaches(), while the hypervisor layer works. */
bool intake_reaches(const struct intake *in, const struct cluster *c, const struct vm *vm,
		    uint64_t now_us);
/* NULL: the state has this host's faults of storage. Else the path of the first one; "": all have ended. */
const char *intake_storage_news(const struct intake *in, const struct cluster *c);
/* Has hypervisord reported a domain of that uuid, running or not? */
bool intake_has(const struct intake *in, const char *uuid);
const struct domain_mirror *intake_mirror(const struct intake *in);
/* The same; NULL while hypervisord cannot keep it up to date. */
const struct domain_mirror *intake_live_mirror(const struct intake *in);

/* For status: does the hypervisor layer work, and if not, why? */
bool intake_health_ok(const struct intake *in, const char **ret_why);

#endif
