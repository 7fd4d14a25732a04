/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms.h - the brain in the simulated rack: hypervisors with VMs, fence devices, administrators, and
 * clusterd's own clockless parts (proposer, intake, ticker) around brain_step().
 *
 *   vms_mind.c     one node's brain, as clusterd's driver and wiring have it
 *   vms_exec.c     its executor: operations of the state addressed to this node, level-triggered
 *   vms_guard.c    what a node does by itself without quorum (setting quorum_loss)
 *   vms_watch.c    watchdogs, and how badly timed those who feed them can be; I6
 *   vms_nfs.c      NFS servers drop the locks of a client
 *   vms_lease.c    the watchdogs' figures change
 *   vms_probes.c   the direct lease (vms_probes.h)
 *   vms_gray.c     hosts that fail by halves, and I11
 *   vms_qemu.c     what really runs where, and who is told; I1 and I2 are checked here
 *   vms_room.c     what hosts hold of their memory
 *   vms_call.c     hypervisord's jobs: order, waiting, deadlines, answers that are lost
 *   vms_job.c      what they do
 *   vms_move.c     live migrations between two libvirtds, phase by phase
 *   vms_fence.c    fence devices
 *   vms_turn.c     whose turn it is when fencing has failed
 *   vms_guest.c    what is in the VMs, and how hypervisord sees it
 *   vms_guest_check.c  what befalls it, what may be done about it, and must
 *   vms_crash.c    guests that end again and again, and where they are started next
 *   vms_stack.c    VMs that need and follow each other, some of which cannot be migrated live
 *   vms_sought.c   VMs that run when they are added
 *   vms_devices.c  disks that change while their VM runs
 *   vms_task.c     VM tasks; vms_task_*.c: the steps of each kind
 *   vms_storage.c  storage that fails or hangs on some hosts
 *   vms_outage.c   a site without quorum for long, and who is waited for then
 *   vms_chance.c   what guests, libvirt, storage and people at a host's console do by themselves
 *   vms_admin.c    administrators' commands
 *   vms_back.c     who sets everything back when all is healed
 *   vms_policy.c   those about nodes and the whole cluster: fencing on request, shutdowns
 *   vms_wishes.c   those about VMs: attributes, locks, rules; and what they promise
 *   vms_brakes.c   delays, brakes, unfencing, self-tests, duels: what is promised
 *   vms_garbage.c  entries that make no sense
 *   vms_alerts.c   alert programs and their receivers
 *   vms_downtime.c the downtime ledger
 *   vms_list.c     hosts that join and leave, and their corosync.conf
 *   vms_check.c    what must be true after every step, and when all is healed
 *
 * A world without swarm (all weights 0) has no chance in it but durations: the scenario runner
 * builds on that, makes its own VMs with vms_define(), and reads the log of what happened.
 */
#ifndef HV_TESTS_SIM_VMS_H
#define HV_TESTS_SIM_VMS_H

#include "tests/sim/vms_world.h"

/* ---- vms_mind.c */
uint64_t mind_mono(const struct mind *m);
bool mind_current(const struct mind *m);
void mind_wake(struct mind *m);
void mind_list(struct mind *m); /* corosync has read another node list */
uint64_t mind_propose(struct mind *m, const Hv__Event *ev, enum rl_entry_type type,
		      hv_node_id fenced);

/* ---- vms_readiness.c */
void readiness_choose(struct sim *s, Hv__RuleAdd *add);
void readiness_step(struct mind *m, uint64_t index, const Hv__Event *ev);

/* ---- vms_alerts.c */
void mind_alerts_start(struct mind *m);
void mind_alerts_look(struct mind *m); /* when all is settled */
const char *alerts_wrong(struct sim *s, const struct cluster *c, char *buf, size_t size);

/* ---- vms_downtime.c */
void vms_downtime_check(struct sim *s, const struct cluster *c);

/* ---- vms_forecast.c */
void vms_forecast_setup(struct sim *s);
void vms_forecast_check(struct sim *s); /* when all is healed and quiet */

/* ---- vms_guard.c */
void mind_stop_alone(void *mind, const struct vm *vm, hv_op_id job, uint32_t timeout_s);
bool mind_has_vm(void *mind, const char *uuid);
bool mind_sees_vms(void *mind);
void mind_guard_start(struct mind *m);
void vms_guard_setup(struct sim *s);
void mind_own_guests_look(struct mind *m);
void mind_guard_look(struct mind *m); /* when all is settled */
void mind_told_votes(struct mind *m, bool *quorate, uint32_t *quorum);

/* ---- vms_outage.c */
void vms_outage_setup(struct sim *s);
void vms_outage_heal(struct sim *s);
void outage_step(struct mind *m, uint64_t index, const Hv__Event *ev);
void outage_begun(struct mind *m, uint64_t index, const struct operation *op); /* after its step */
void outage_installed(struct mind *m);

/* ---- vms_watch.c */
void vms_watch_setup(struct sim *s);
void vms_watch_give(struct sim *s, hv_node_id host, const struct timing *t); /* scenarios */
void mind_watch_start(struct mind *m);
void mind_watch_look(struct mind *m); /* when all is settled */
void vms_watch_power_off(struct sim *s, struct host *h);
void vms_watch_feed(struct sim *s, struct host *h); /* by lease-keeper */
bool vms_host_has_vms(struct sim *s, const struct host *h);
bool vms_host_works(const struct host *h); /* as a member, in a ring that orders */
void vms_watch_process_gone(struct sim *s, struct host *h);
void vms_watch_heal(struct sim *s);
void vms_watch_cut(struct sim *s, struct host *h, uint64_t for_us);

/* ---- vms_nfs.c */
void vms_nfs_show(const struct mind *m, size_t storage, Hv__StorageSight *sight);
void vms_nfs_release(struct mind *m, const struct operation *op);

/* ---- vms_lease.c: nothing of it acts without --lease */
void vms_lease_setup(struct sim *s);
/* Gives the feeder the figures for the token that its host has read. */
void vms_lease_configure(struct mind *m);
uint32_t vms_lease_rounded_ms(const struct mind *m, uint32_t asked_ms); /* by the host's device */
struct timing vms_lease_longest(struct sim *s);				/* that any host may use */
void vms_clusterd_crashes(struct sim *s, struct host *h, uint64_t arg); /* in any mode */
void vms_lease_proposed(struct mind *m);
void vms_lease_check(struct mind *m, uint64_t index); /* after each entry */

/* ---- vms_exec.c */
void exec_reconcile(struct mind *m);
void exec_done(struct mind *m, hv_op_id op, enum hv_rc rc); /* one that is no call */
void exec_progress(struct mind *m, const struct call *call, bool ending);
void exec_result(struct mind *m, const struct call *call, const struct outcome *out);
void exec_hypervisor_up(struct mind *m); /* jobs under way are asked for again */

/* ---- vms_qemu.c */
struct vms_world *vms_of(struct sim *s);
int vms_find(const struct sim *s, const char *uuid); /* -1: none of ours */
void vms_define(struct sim *s, int k, const char *name, const char *uuid, uint64_t mem_mib);
struct domain *vms_dom(struct sim *s, hv_node_id host, int k);
enum dom vms_resting(struct sim *s, hv_node_id host, int k);
/* What hypervisord would say of it. */
Hv__Observed vms_observed(struct sim *s, hv_node_id host, int k);
/* It runs on `host`: whole copies elsewhere are older than what runs. */
void vms_runs_on(struct sim *s, hv_node_id host, int k);
void vms_set(struct sim *s, struct host *h, int k, enum dom d, Hv__Cause cause);
void vms_note(struct sim *s, enum vms_event_kind kind, int vm, hv_node_id host, hv_node_id other,
	      bool ok);
/* The cluster starts it there, or lets a paused copy of it run there: may it? I1, I2 */
void vms_check_takeover(struct sim *s, hv_node_id host, int k);
void vms_proven(struct sim *s, hv_node_id host); /* what ran there is known to be over */
void vms_tell(struct sim *s, struct host *h, int k, Hv__Cause cause);
void vms_inventory(struct mind *m);
void vms_tell_health(struct mind *m);
void vms_looked(struct mind *m, uint64_t number); /* the same, as an answer */
bool vms_layer_well(struct sim *s, hv_node_id host);
void vms_power_off(struct sim *s, struct host *h);

/* ---- vms_call.c */
void vms_call(struct mind *m, const struct operation *op);
void vms_cancel(struct sim *s, struct host *h, hv_op_id op);
/* Something that calls about this VM (-1: any) on this host may wait for has changed. */
void vms_kick(struct sim *s, struct host *h, int k);
void vms_hypervisord_ends(struct sim *s, struct host *h);
bool vms_is_starting(struct sim *s, hv_node_id host, int k);

/* ---- vms_job.c */
void vms_creates_again(struct sim *s, struct host *h); /* libvirt works on what it was asked for */

/* ---- vms_move.c */
bool vms_move_begin(struct sim *s, struct host *h, int k, hv_node_id target, bool hot);
bool vms_move_active(struct sim *s, hv_node_id host, int k);
bool vms_move_is_ending(struct sim *s, hv_node_id host, int k);
void vms_move_abort(struct sim *s, hv_node_id host, int k);
/* The target was told to destroy what came of it, and nothing had. */
void vms_move_given_up(struct sim *s, hv_node_id target, int k);

/* ---- vms_fence.c */
void vms_fence_setup(struct sim *s); /* which devices each host has */
/* The UUID of a machine as its BMC tells it, and as its host does; "": none. A static buffer. */
char *vms_fence_uuid(const struct sim *s, hv_node_id host);
char *vms_fence_host_uuid(const struct sim *s, hv_node_id host);
int vms_fence_device_find(struct sim *s, hv_node_id victim, const char *name);
uint64_t vms_fence_effect_us(struct sim *s, const struct call *call, uint64_t *ret_answer_us);
void vms_fence_effect(struct sim *s, struct host *h, struct call *call);
void vms_fence_by_hand(struct sim *s, struct host *victim); /* and on again, after a while */
struct outcome vms_fence_answer(struct sim *s, const struct call *call);

/* ---- vms_crash.c */
void vms_crash_setup(struct sim *s);
void vms_crash_step(struct sim *s);
void vms_crash_runs(struct sim *s, struct host *h, int k); /* it has just begun to run */
/* It ends, not by the cluster's hand: a crash, its own shutdown, a person's destroy. */
void vms_guest_ends(struct sim *s, struct host *h, int k, Hv__Cause cause);
void vms_crash_check(struct mind *m, uint64_t index, const Hv__Event *ev);
void vms_crash_installed(struct mind *m);

/* ---- vms_chance.c */
void vms_chance_setup(struct sim *s);
void vms_chance_step(struct sim *s);
void vms_chance_start(struct sim *s, struct host *h);	     /* it begins to start a VM */
void vms_libvirt(struct sim *s, struct host *h, bool hangs); /* scenarios */
void vms_libvirt_restarts(struct sim *s, struct host *h, uint64_t down_ms);
void vms_chance_heal(struct sim *s);

/* ---- vms_admin.c */
struct host *admin_host(struct sim *s); /* a node that answers, or NULL */
/* RL_FENCE for a confirmation, about this node. False: not taken. */
bool admin_ask(struct sim *s, struct host *h, Hv__Command *cmd, hv_node_id confirmed);
/* A command of an administrator whose answer is of no consequence. */
void admin_command_at(struct sim *s, struct host *h, Hv__Command *cmd);
void admin_policy(struct sim *s, struct host *h, struct host *target); /* vms_policy.c */
void admin_policy_heal(struct sim *s, struct host *h);
void admin_set(struct sim *s, struct host *h, const char *key, const char *value);
void vms_policy_setup(struct sim *s);
void admin_fence(struct sim *s, struct host *h, const struct host *target);
void vms_policy_at_word(struct sim *s, struct host *h); /* it speaks of its watchdog */
void admin_brakes(struct sim *s, struct host *h);	/* as each seed has them */
void admin_step(struct sim *s);
void admin_reply(struct mind *m, const struct action *a);

/* ---- vms_back.c */
void admin_heal(struct sim *s);

/* ---- vms_wishes.c */
void vms_wish(struct sim *s, struct host *h, struct prng *r, int k);
void vms_save_wish(struct sim *s, struct host *h, struct prng *r, int k);
void vms_wishes_over(struct sim *s, struct host *h);
/* The step has begun it: may it? */
void vms_check_wishes(struct mind *m, uint64_t index, const struct operation *op);

/* ---- vms_brakes.c */
void brakes_command(struct mind *m, const Hv__Command *cmd); /* it was granted */
void brakes_step(struct mind *m, uint64_t index, const Hv__Event *ev);
void brakes_installed(struct mind *m);
/* A device of `victim` has switched it off, for `by`. */
void brakes_switched_off(struct sim *s, hv_node_id victim, hv_node_id by);

/* ---- vms_garbage.c */
void vms_garbage_step(struct sim *s);
/* The state as text, if the entry makes no sense and this node is the first to apply it (the
 * others' digests are compared with its own); the caller frees. ev NULL: it is no event. */
char *vms_garbage_before(const struct mind *m, uint64_t index, const Hv__Event *ev);
void vms_garbage_after(const struct mind *m, uint64_t index, const char *before);

/* ---- vms_log.c */
/* What can leave a host whose disk does not take the log has done so. */
void vms_log_step(struct mind *m, uint64_t index);

/* ---- vms_list.c */
void list_job(struct mind *m, const struct operation *op);
void list_begun(const struct mind *m, uint64_t index, const struct operation *op);
const char *list_wrong(struct sim *s, const struct cluster *c, char *buf, size_t size);
void vms_list_equip(struct sim *s,
		    struct host *h); /* vms_fence.c: a new host has memory, and a BMC */

/* ---- vms_stack.c */
void vms_stack_setup(struct sim *s);
void stack_begun(struct mind *m, uint64_t index, const struct operation *op, int k);

/* ---- vms_turn.c */
void turn_step(struct mind *m, const Hv__Event *ev); /* before what this entry has begun */
void turn_begun(struct mind *m, uint64_t index, const struct operation *op);

/* ---- vms_sought.c */
void vms_runs_already(struct sim *s, struct prng *r, int k); /* perhaps: it is about to be added */
void vms_sought_look(struct mind *m, const struct vm *vm, int k);
void vms_sought_gone(struct mind *m, int k);
void vms_sought_begun(struct mind *m, uint64_t index, const struct operation *op);

/* ---- vms_devices.c */
Hv__VmDefinition *vms_devices_compare(const struct cluster *c, const struct vm *vm,
				      const char *devices);
unsigned vms_devices_of(const struct vm *vm);	  /* the disks of its definition */
void vms_devices_outdated(struct mind *m, int k); /* by a step of a task */
void vms_devices_setup(struct sim *s);
void vms_devices_new_host(struct sim *s, struct host *h);
void vms_devices_step(struct sim *s);
void vms_devices_change(struct sim *s, struct host *h, int k);
void vms_devices_appear(struct sim *s, struct host *h, int k, bool by_cluster);
void vms_devices_tell(struct sim *s, struct host *h, int k);
void vms_devices_start(struct mind *m, const struct vm *vm, int k);
/* The VM is not started: an overlay lies on the disks that the cluster knows. */
bool vms_devices_held(struct sim *s, hv_node_id host, int k);
void vms_devices_found(struct mind *m, const struct operation *op, Hv__OpResult *ret);
void vms_devices_started(struct sim *s, hv_node_id host, int k);
void vms_devices_applied(struct mind *m, uint64_t index, const Hv__Event *ev);
/* The cluster does not know what it has. */
bool vms_devices_wrong(struct sim *s, const struct cluster *c, const struct vm *vm, int k);

/* ---- vms_task.c */
void vms_task_ask(struct sim *s);
void vms_task_sent(struct mind *m, const struct operation *op, int k);
void vms_task_carry_out(struct sim *s, struct host *h, size_t call);
Hv__StepResult *vms_task_result(struct mind *m, const struct operation *op);
void vms_task_started(struct sim *s, const struct host *h, int k);
const char *vms_task_wrong(struct sim *s, const struct vm *vm, int k, char *buf, size_t size);
void vms_task_free(struct sim *s);

/* ---- vms_quota.c */
#define SIM_PROJECTS 2
struct quota_uses {
	struct project_amounts of[SIM_PROJECTS];
};
void vms_quota_ask(struct sim *s);
/* Puts most new VMs into a project. */
void vms_quota_choose(struct sim *s, const struct cluster *c, Hv__Command *cmd);
void vms_quota_measure(const struct vm *vm, Hv__StepResult *result);
struct quota_uses vms_quota_before(const struct mind *m);
void vms_quota_after(struct mind *m, const Hv__Event *ev, const struct quota_uses *before);

/* ---- vms_addresses.c */
void vms_addresses_check(struct sim *s, const struct cluster *c);
/* A copy that asks for an address; NULL: the command needs none. The caller frees. */
Hv__Command *vms_addresses_add(struct sim *s, const struct cluster *c, const Hv__Command *cmd);

/* ---- vms_firewall.c */
void vms_firewall_ask(struct sim *s);
/* A hash of what the event must not change, if it is an owner's command; else 0. `ev` may be NULL. */
uint64_t vms_firewall_bonds(const struct cluster *c, const Hv__Event *ev);

/* ---- vms_proxy.c */
void vms_proxy_wish(struct sim *s, struct host *h);

/* ---- vms_secure_boot.c */
void vms_secure_boot_wish(struct sim *s, struct host *h);

/* ---- vms_api.c */
void vms_api_wish(struct sim *s, struct host *h);
const char *vms_api_wrong(const struct cluster *c, char *buf, size_t size);

/* ---- vms_storage.c */
/* What VM k needs: static. */
char **vms_storage_of(int k, size_t *ret_n);
void vms_storage_setup(struct sim *s);
void vms_storage_bad(struct sim *s, struct host *h, int k, uint64_t ms);
void vms_storage_bare(struct sim *s, struct host *h, int k, uint64_t ms);
void vms_storage_wish(struct sim *s, struct host *h, struct prng *r);
void vms_alert_wish(struct sim *s, struct host *h);
void vms_network_wish(struct sim *s, struct host *h, struct prng *r);
void vms_storage_good(struct sim *s, struct host *h); /* all of it */
void vms_storage_tell(struct mind *m);
bool vms_storage_works(struct sim *s, hv_node_id host, int k);
/* An operation that this entry has begun: not where the storage that it needs has failed. */
void vms_storage_check(struct mind *m, uint64_t index, const struct operation *op);

/* ---- vms_guest.c */
bool vms_guest_answers(struct sim *s, const struct host *h, int k);
bool vms_guest_works(struct sim *s, const struct host *h, int k);
void vms_guest_changes(struct sim *s, struct host *h, int k, enum dom from, enum dom to);
void vms_guest_moves(struct sim *s, hv_node_id src, hv_node_id dst, int k);
void vms_guest_sync(struct mind *m); /* what the state says of them to hypervisord */
void vms_guests_anew(struct mind *m);
void vms_guest_hangs(struct sim *s, struct host *h, int k, bool hangs);
void vms_guest_agent_dies(struct sim *s, struct host *h, int k);
void vms_guest_busy(struct sim *s, struct host *h, int k, bool busy);
void vms_guest_resets_itself(struct sim *s, struct host *h, int k);
void vms_guest_stops(struct sim *s, struct host *h, int k, Hv__GuestTrouble t);
void vms_guest_storage_back(struct sim *s, struct host *h, int k, uint64_t after_us);

/* ---- vms_guest_check.c */
void vms_guest_setup(struct sim *s);
void vms_guest_step(struct sim *s);
void vms_guest_heal(struct sim *s);
void vms_guest_check_reset(struct sim *s, struct host *h, const struct call *call,
			   enum reset_if cause);
void vms_guest_forgiven(struct sim *s, int k);
void vms_guest_watch(struct mind *m);
void vms_guest_told(struct mind *m, const Hv__Event *ev);
void vms_guest_check_begun(struct mind *m, uint64_t index, const struct operation *op);
/* Of a VM of the state of all, when all is healed; NULL: it is as it should be. */
const char *vms_guest_wrong(struct sim *s, const struct vm *vm, int k, char *buf, size_t size);

/* ---- vms_room.c */
/* `unplanned`: also what nobody could reckon with. */
uint64_t vms_used_mib(struct sim *s, hv_node_id host, bool unplanned);
uint64_t vms_guaranteed_mib(struct sim *s, int k);
void vms_room_setup(struct sim *s);
void vms_room_follow(struct mind *m, const Hv__Command *granted);
void vms_check_room(struct sim *s, hv_node_id host, int k); /* a start has succeeded */
/* The cluster has forgotten it: what runs of it is nobody's, and not reckoned with. */
void vms_left_behind(struct sim *s, int k);

/* ---- vms_check.c */
void vms_check_before(struct mind *m, uint64_t index);
void vms_check_step(struct mind *m, uint64_t index, const Hv__Event *ev);
void vms_check_installed(struct mind *m, uint64_t index);
void vms_check_call(struct mind *m, const struct call *call); /* it was just made */
void vms_check_settled(struct sim *s); /* runs on for a while: nothing may happen */
/* NULL: all is as it should be. */
const char *vms_check_unsettled(struct sim *s, char *buf, size_t size);

extern const struct mind_ops vms_mind;

#endif
