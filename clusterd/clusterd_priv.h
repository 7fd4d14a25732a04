/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd_priv.h - what the files of the composition share: the parts, and how they are wired.
 *
 *   clusterd.c   life: start, wait for corosync, signals, stop
 *   wiring.c     what each part says, handed to the others
 *   hv_wiring.c  the same for hypervisord's messages
 *   words.c      this node's condition in words, and the view for clients
 */
#ifndef HV_CLUSTERD_CLUSTERD_PRIV_H
#define HV_CLUSTERD_CLUSTERD_PRIV_H

#include "clusterd/alerts/alert_service.h"
#include "clusterd/api_service.h"
#include "clusterd/archive/feed.h"
#include "clusterd/background/backup_dates.h"
#include "clusterd/background/balancer.h"
#include "clusterd/firewall/mirror.h"
#include "clusterd/background/original_mover.h"
#include "clusterd/jobs/own_guests.h"
#include "clusterd/background/storage_drainer.h"
#include "clusterd/background/base_sweep.h"
#include "clusterd/clusterd.h"
#include "clusterd/mirrors/condition_mirror.h"
#include "clusterd/corosync_hold.h"
#include "clusterd/driver.h"
#include "clusterd/jobs/executor.h"
#include "clusterd/maintenance/farewell.h"
#include "clusterd/mirrors/fitness_mirror.h"
#include "clusterd/maintenance/going_down.h"
#include "clusterd/hv_client.h"
#include "clusterd/mirrors/intake.h"
#include "clusterd/members/join_service.h"
#include "clusterd/background/link_watch.h"
#include "clusterd/fence/lease_acts.h"
#include "clusterd/background/migration_paths.h"
#include "clusterd/members/list_keeper.h"
#include "clusterd/mirrors/load_mirror.h"
#include "clusterd/mirrors/memory_budget.h"
#include "clusterd/network/dhcp_mirror.h"
#include "clusterd/process/chores.h"
#include "clusterd/process/notify.h"
#include "clusterd/background/protection_alarm.h"
#include "clusterd/background/protection_keeper.h"
#include "clusterd/members/renewal.h"
#include "clusterd/replica/service.h"
#include "clusterd/records/keeper.h"
#include "clusterd/requests/control.h"
#include "clusterd/requests/ipc_server.h"
#include "clusterd/mirrors/firmware_list.h"
#include "clusterd/requests/kept_cache.h"
#include "clusterd/requests/quorum_force.h"
#include "clusterd/maintenance/roll_step.h"
#include "clusterd/ticker.h"
#include "clusterd/mirrors/trash.h"
#include "clusterd/fence/watchdog/feeder.h"
#include "clusterd/fence/watchdog/quorum_loss.h"
#include "clusterd/fence/watchdog/reset_note.h"
#include "clusterd/mirrors/watchlist.h"
#include "clusterd/fence/witness_acts.h"
#include "fence/grant_note.h"

#define MAX_WARNINGS 3

struct clusterd {
	const struct options *options;
	qb_loop_t *loop;
	enum hv_rc end; /* why the loop ended */
	struct notify *notify;
	struct ipc_server *ipc;
	struct control *control;
	struct hv_client *hv;
	struct nodelist list;
	struct nodelist_watch *watch;
	struct driver *driver; /* NULL until corosync answered */
	char *waiting_for;     /* why there is no driver yet */
	enum hv_rc waiting_rc;
	struct intake *intake;
	struct executor *executor;
	struct firmware_list firmware;
	struct firewall_mirror firewall;
	struct dhcp_mirror dhcp;
	struct chores chores;
	struct alert_service *alerts;
	struct protection_keeper *protection;
	struct protection_alarm protection_alarm;
	struct condition_mirror conditions;
	Hv__Conditions *hv_conditions; /* hypervisord's latest, also while it is gone */
	uint64_t conditions_mark;
	qb_loop_timer_handle conditions_timer;
	struct list_keeper *list_keeper;
	struct roll_step *roll_step;
	char boot_id[64];
	struct watchlist *watchlist;
	struct fitness_mirror *fitness;
	struct memory_budget memory;
	struct load_mirror load;
	struct base_sweep base_sweep;
	struct trash_link trash;
	struct record_keeper *records;
	struct archive_feed archive;
	struct balancer balancer;
	struct storage_drainer drainer;
	struct original_mover original_mover;
	struct restore_service *restores; /* NULL while this host drives no restore */
	struct backup_dates backup_dates;
	struct replica_service *replicas;
	struct quorum_loss *quorum_loss;
	struct own_guests *own_guests;
	struct going_down *going_down;
	struct host_control *power_off; /* while host-control runs for that */
	bool host_goes_down;		/* systemd reboots it or powers it off */
	bool waits_for_update;		/* this host goes down, and has logged that */
	struct corosync_hold *hold;
	struct join_service *join;
	struct api_service *api;
	struct renewal renewal;
	struct migration_paths paths;
	struct link_watch links;
	unsigned needs_both_s;
	struct watchdog *dog; /* NULL: none is configured */
	struct feeder *feeder;
	bool keeper_has_dog; /* seen before the lease was checked (watchdog_acts.c) */
	uint64_t linked_dog; /* the opening that lease-keeper has a link to */
	struct lease_acts lease;
	struct witness_acts witness;
	/* The latest figures that fitted corosync's timeouts; those in use are the feeder's. */
	struct timing timing;
	uint64_t fed_us;
	struct reset_note *reset_note;
	bool leaving; /* the process ends as soon as the watchdog is stopped */
	qb_loop_timer_handle leave_late;
	struct quorum_force force;
	uint64_t stuck_us;	      /* since when no node could act; 0: one can */
	struct node_set last_members; /* as in struct seen; none: this process has had no epoch */
	struct absences absences;
	struct grant_note grants;     /* as read within the last second */
	struct farewell *farewell;    /* NULL until this process is told to stop */
	qb_loop_timer_handle goodbye; /* waits until the cluster knows that this node ends; 0: no */
	struct ticker ticker;
	struct progress progress;
	bool was_current;
	qb_loop_timer_handle retry, due;
	char reason[320];
	const char *warnings[MAX_WARNINGS];
	char health[HV_TEXT_MAX + 64];
};

/* Ends the loop. */
void clusterd_end(struct clusterd *d, enum hv_rc rc);

/* Ends, with a word to the cluster before if this node is drained or going: nobody fences it then. */
void clusterd_goodbye(struct clusterd *d);
void clusterd_goodbye_look(struct clusterd *d,
			   const struct node *self); /* the state may have changed */

/* watchdog_acts.c: the watchdog. HV_BAD_CONFIG: it cannot work, and was logged. */
enum hv_rc clusterd_watch_start(struct clusterd *d);
void clusterd_watch_recheck(struct clusterd *d);  /* corosync's timeouts may have changed */
uint64_t clusterd_watch_look(struct clusterd *d); /* when to look again */
void clusterd_watch_conditions(const struct clusterd *d);
void clusterd_watch_stop(struct clusterd *d);
/* Ends this process, with the watchdog stopped where that is safe. */
void clusterd_leave(struct clusterd *d);

/* condition_acts.c. The look repeats itself; `user` is the struct clusterd. */
void clusterd_conditions_look(void *user);
void clusterd_conditions_take(struct clusterd *d, const Hv__Conditions *raised); /* hypervisord's */
void clusterd_conditions_stop(struct clusterd *d);

/* archive_acts.c */
uint64_t clusterd_archive_look(struct clusterd *d);			   /* when to look again */
void clusterd_archive_tell(struct clusterd *d, const Hv__LoadMinute *own); /* to the other hosts */
void clusterd_archive_put_aside(const struct clusterd *d); /* it is another cluster's */

/* protection_acts.c: the keeper of the forecast, and the alarm. */
void clusterd_protection_start(struct clusterd *d);
uint64_t clusterd_protection_look(struct clusterd *d); /* when to look again */
bool clusterd_protection_ask(void *user, struct view *v, uint64_t *ticket);
/* quorum_loss_acts.c: what this host does without the log. `user` is the struct clusterd. */
void clusterd_stop_vm(struct clusterd *d, const struct vm *vm, hv_op_id id, uint32_t timeout_s);
bool clusterd_has_vm(void *user, const char *uuid);
bool clusterd_sees_vms(void *user);

/* own_guests_acts.c */
extern const struct own_guests_ops clusterd_own_guests_ops;
uint64_t clusterd_own_guests_look(struct clusterd *d); /* when to look again */
void clusterd_own_guests_result(struct clusterd *d, const Hv__HvResult *r);

/* going_down_acts.c */
extern const struct going_down_ops clusterd_going_down_ops;
void clusterd_farewell_known(void *user, enum node_leaving leaving);

/* seen_acts.c */
struct seen clusterd_seen(const struct clusterd *d);
void clusterd_seen_look(struct clusterd *d);	   /* after each turn */
void clusterd_seen_conditions(struct clusterd *d); /* once a second */

/* words.c: why this node is not current (NULL: it is); control_ops.view. */
const char *clusterd_local_reason(struct clusterd *d);
bool clusterd_view(void *user, struct view *ret, enum hv_rc *ret_rc, const char **ret_why);

/* wiring.c */
struct record_keeper *clusterd_record_keeper_new(struct clusterd *d);
struct record_moment clusterd_record_moment(const struct clusterd *d);
extern const struct driver_ops clusterd_driver_ops;
extern const struct intake_ops clusterd_intake_ops;
extern const struct executor_ops clusterd_executor_ops;
extern const struct alert_service_ops clusterd_alert_ops;
extern const struct list_keeper_ops clusterd_list_keeper_ops;
extern const struct fitness_mirror_ops clusterd_fitness_ops;
extern const struct replica_ops clusterd_replica_ops;
extern const struct roll_step_ops clusterd_roll_step_ops; /* roll_acts.c */
extern const struct watchlist_ops clusterd_watchlist_ops;
extern const struct quorum_loss_ops clusterd_quorum_loss_ops; /* quorum_loss_acts.c */
/* For a current state (resource/controller/storage/lun_blocker.h). */
void clusterd_reset_if_ordered(struct clusterd *d, const struct cluster *c);
extern const struct control_ops clusterd_control_ops;
extern const struct hv_client_ops clusterd_hv_ops; /* hv_wiring.c */
extern const struct ipc_server_ops clusterd_ipc_ops;
extern const struct join_service_ops clusterd_join_ops;

#endif
