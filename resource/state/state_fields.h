/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state_fields.h - the tables of the replicated structs' fields (record.h says what a table does).
 *
 * PURE. To add a field: a member in its struct (before "derived") and a row in the struct's table
 * (*_fields.c), with a number that the table has not used. `make check` names a member without a row.
 */
#ifndef HV_RESOURCE_STATE_STATE_FIELDS_H
#define HV_RESOURCE_STATE_STATE_FIELDS_H

#include "resource/state/record.h"

/* clang-format off */
#define STATE_RECORDS(X)                                                                           \
	X(cluster)                                                                                 \
	X(node)                                                                                    \
	X(vm)                                                                                      \
	X(vm_task)                                                                                 \
	X(unfit_hosts)                                                                             \
	X(vm_size)                                                                                 \
	X(operation)                                                                               \
	X(journal_line)                                                                            \
	X(failover)                                                                                \
	X(failover_vm)                                                                             \
	X(outage)                                                                                  \
	X(vm_downtime)                                                                             \
	X(downtime)                                                                                \
	X(downtime_page)                                                                           \
	X(alert)                                                                                   \
	X(alert_receiver)                                                                          \
	X(alert_program)                                                                           \
	X(alerts)                                                                                  \
	X(incident)                                                                                \
	X(rule)                                                                                    \
	X(rule_node)                                                                               \
	X(reason)                                                                                  \
	X(guest)                                                                                   \
	X(snapshot_tree)                                                                           \
	X(vm_snapshot)                                                                             \
	X(snapshot_disk)                                                                           \
	X(snapshot_file)                                                                           \
	X(fence_device)                                                                            \
	X(fence_path)                                                                              \
	X(storage)                                                                                 \
	X(storage_sight)                                                                           \
	X(storage_fault)                                                                           \
	X(lun)                                                                                     \
	X(lun_host)                                                                                \
	X(lun_volume)                                                                              \
	X(lun_paths) \
	X(disk_array) \
	X(lun_hold)                                                                                \
	X(network)                                                                                 \
	X(host_uplink)                                                                             \
	X(named_device)                                                                            \
	X(device_place)                                                                            \
	X(stock)                                                                                   \
	X(condition)                                                                               \
	X(host_setup)                                                                              \
	X(roll)                                                                                    \
	X(drill)                                                                                   \
	X(drill_vm)                                                                                \
	X(roll_host)                                                                               \
	X(roll_turn)                                                                               \
	X(backups)                                                                                 \
	X(backup_target)                                                                           \
	X(backup_room)                                                                             \
	X(backup_removed)                                                                          \
	X(former_job)                                                                              \
	X(removed_job)                                                                             \
	X(backup_job)                                                                              \
	X(job_run)                                                                                 \
	X(backup_run)                                                                              \
	X(backup_record)                                                                           \
	X(boot_test)                                                                               \
	X(copy_keep)                                                                               \
	X(vm_backup)                                                                               \
	X(peer_sites)                                                                              \
	X(peer_site)                                                                               \
	X(site_host)                                                                               \
	X(site_grant)                                                                              \
	X(site_token)                                                                              \
	X(site_note)                                                                               \
	X(site_tag)                                                                                \
	X(vm_replica)                                                                              \
	X(replica_settings)                                                                        \
	X(replica_map)                                                                             \
	X(host_copy)                                                                               \
	X(staying_vm)                                                                              \
	X(storage_drain)                                                                           \
	X(restore_item)                                                                            \
	X(restore_page)                                                                            \
	X(restore_list)                                                                            \
	X(restore_run)                                                                             \
	X(prune_item)                                                                              \
	X(prune_list)                                                                              \
	X(copy_holder)                                                                             \
	X(project_amounts)                                                                         \
	X(project_quota)                                                                           \
	X(project_limits)                                                                          \
	X(project)                                                                                 \
	X(former_vm)                                                                               \
	X(grant)                                                                                   \
	X(projects)                                                                                \
	X(trashed_vm)                                                                              \
	X(former_rule)                                                                             \
	X(former_ties)                                                                             \
	X(subnet)                                                                                  \
	X(subnets)                                                                                 \
	X(vm_firewall)                                                                             \
	X(firewall_group)                                                                          \
	X(firewall)                                                                                \
	X(join_token)                                                                              \
	X(host_list)                                                                               \
	X(access_token)                                                                            \
	X(login_provider)                                                                          \
	X(login_user)                                                                              \
	X(login_directory)                                                                         \
	X(api)                                                                                     \
	X(option)
/* clang-format on */

#define X(name) extern const struct record record_##name;
STATE_RECORDS(X)
#undef X
/* An option whose value is not shown. */
extern const struct record record_secret;

#endif
