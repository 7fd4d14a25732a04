/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pull.h - ends libvirt's backup jobs in pull mode, which outlive the program that has begun them.
 *
 * While such a job is open the VM can neither move nor get a snapshot, and *scratch files* grow by all
 * that the guest overwrites. Ours are known by the name of their socket. All of this blocks.
 *
 * A VM can have one such job, so its backup and its replica take *turns*, by locks on a file beside the
 * socket. A program that waits gets the turn before the other one gets it again.
 */
#ifndef HV_HYPERVISOR_BACKUP_PULL_H
#define HV_HYPERVISOR_BACKUP_PULL_H

#include "base/base.h"

#include <libvirt/libvirt.h>

#define PULL_SOCKET "sock"
#define PULL_PORT "port-" /* begins the name of a mark, see below */

/* The one folder that AppArmor gives this QEMU. */
char *pull_folder(virDomainPtr d);
/* The path of the socket or of a disk's scratch file there. */
char *pull_path(virDomainPtr d, const char *name);
/* Has any job left files? */
bool pull_any(void);
/* Does this domain have a job's files? They exist before and after the job. Asks libvirt nothing. */
bool pull_has_files(virDomainPtr d);

enum pull_user { PULL_NOBODY, PULL_BACKUP, PULL_REPLICA };

/* The file of the domain's turns. -1: errno says why. */
int pull_turn_open(virDomainPtr d);
/* False: try again. *ret_left: the former holder has died in its turn, so call pull_end(). */
bool pull_turn_try(virDomainPtr d, int turn, enum pull_user user, bool *ret_left);
/* For the holder: does another program wait for the turn? */
bool pull_turn_is_wanted(int turn);
/* For each disk of the job, before it begins (scratch.c). False: errno says why. */
bool pull_make_scratch(virDomainPtr d, const char *disk, uint64_t bytes);
/* virDomainBackupBegin(), for the holder of the turn. */
int pull_begin(virDomainPtr d, int turn, const char *backup_xml, const char *checkpoint_xml);
/* Ends the domain's job if it is ours, and removes its files and libvirt's notes of checkpoints. */
void pull_end(virDomainPtr d);
void pull_turn_end(virDomainPtr d, int turn);

/* pull_end() for a program that has ended or was killed. If another one has the turn, that one does it. */
void pull_end_left(virDomainPtr d, enum pull_user killed);
/* The same for all domains; also removes the files that a power cut has left. */
void pull_end_all(virConnectPtr v);

/*
 * ---- pull_ports.c
 * libvirt handles the opening or closing of a guest's serial port only between jobs, and drops the event
 * after 30 s. A guest agent that has started meanwhile would stay out of reach, and its guest seem hung.
 * hypervisord therefore leaves a *mark* among the job's files, and a long job *yields*: it ends early.
 */

/* The path of the mark for the port with this alias. NULL: the alias is malformed. */
char *pull_port_mark(virDomainPtr d, const char *alias);
/* Leaves the mark if the domain has a job. Asks libvirt nothing. */
void pull_port_changed(virDomainPtr d, const char *alias);
/* True: end the job now. Each such answer is counted, and their number is limited. `mark` may be NULL. */
bool pull_yields_to_port(const char *folder, const char *mark, enum pull_user user);
/* Resets that count, after a whole backup or round. */
void pull_forget_yields(const char *folder, enum pull_user user);

#endif
