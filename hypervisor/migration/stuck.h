/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stuck.h - frees a QEMU whose main thread waits for a host that does not answer.
 *
 * libvirt connects to the target of a migration and gives QEMU the connection, which blocks. QEMU's
 * main thread does the TLS handshake on it, with the lock held that each device of the guest needs:
 * if the target is lost just then the guest stands still, no question to QEMU or about this domain
 * is answered, libvirt cannot abort, and nothing ever ends it, for the kernel has nothing to send
 * that could remain unanswered. So a main thread that has not left one receive or send on a TCP
 * connection for STUCK_MS (STUCK_ABORT_MS where the cluster wants an end) has this connection shut
 * down: the migration fails, the guest goes on.
 *
 * After the handshake another thread sends, and libvirt's abort works. But that thread holds the same
 * lock for the last of the memory, so its send counts while the main thread waits for a lock.
 *
 * Any other wait of a QEMU is not touched: its main thread polls, and what it sends to storage or
 * consoles does not block.
 *
 * But the abort of a migration whose target is lost takes as long as libvirt waits for the other
 * libvirtd. Where the cluster wants it to end, and the target takes no connections, these are
 * severed after STUCK_ABORT_MS.
 *
 * While local disks are copied, each write of the guest waits for the target, and so does libvirt's
 * abort. So the connections for disks and memory are severed when the target's kernel has been silent
 * on one of them for too long, or when an abort has not ended them within STUCK_MS.
 *
 * They are also severed when the job finds the guest stalled by a target whose kernel answers. That
 * starts no second guest: the target's QEMU stays paused until the log has made it the VM's host.
 */
#ifndef HV_HYPERVISOR_MIGRATION_STUCK_H
#define HV_HYPERVISOR_MIGRATION_STUCK_H

#include "base/base.h"

#include <stdatomic.h>
#include <sys/types.h>

#define STUCK_MS 5000
#define STUCK_LOOK_MS 500
#define STUCK_ABORT_MS 2000
#define STUCK_DISKS_MS 8000   /* TCP's fifth try is at 6.2 s; guests give a disk up after 30 s */
#define STUCK_MEMORY_MS 15000 /* the guest does not wait, so TCP gets a sixth try */
#define STUCK_PAUSE_MS 20000  /* beyond the pause that the VM allows for the handover */
#define STUCK_TEXT 256

/* A look at the main thread, and any sender that it waits for: if two are equal, neither has run. */
struct stuck_look {
	char call[STUCK_TEXT];	     /* its system call by /proc: number, arguments, stack, place */
	unsigned long long switches; /* how often it has waited */
};

/* False: the thread does not wait in a receive or send, or /proc cannot be read. */
bool stuck_look(pid_t pid, struct stuck_look *ret);
/*
 * Shuts down the TCP connection that the thread waits for. False: errno says why; ENOTSOCK also
 * where it is no TCP connection.
 */
bool stuck_free(pid_t pid, const struct stuck_look *look);

/*
 * Watches a VM's migration in a thread of its own until stuck_end(). `cancel` is read until then.
 * NULL: the thread cannot be started.
 */
struct stuck_watch;
struct stuck_watch *stuck_begin(const char *uuid, const char *target_uri, const char *address,
				const char *fallback_address, const atomic_bool *cancel);
/* For each call to libvirt: forgets what the watch did. `silence_ms` 0: silence ends nothing. */
void stuck_arm(struct stuck_watch *w, uint32_t silence_ms);
/* QEMU has other connections to the ports of migrations, so none of those is shut down. */
void stuck_spare_links(struct stuck_watch *w);
/* The sockets' queues are kept short only while memory flows: QEMU 7.2 can crash if that is done while it connects. */
void stuck_memory_flows(struct stuck_watch *w, bool flows);
/* The call is being aborted, for whatever reason. */
void stuck_abort(struct stuck_watch *w);
/* The guest has waited too long for the target. */
void stuck_guest_stalls(struct stuck_watch *w);
enum stuck_result {
	STUCK_FINE,
	STUCK_FREED, /* QEMU stood still */
	STUCK_NOT_FREED,
	STUCK_SILENT,  /* connections were severed for their silence */
	STUCK_STALLED, /* or because the guest stalled, for which the network is not at fault */
};
enum stuck_result stuck_result(const struct stuck_watch *w);
/* What the watch had to do, as the beginning of a sentence; "": nothing. */
void stuck_say(const struct stuck_watch *w, char *text, size_t size);
void stuck_end(struct stuck_watch *w); /* does not block; NULL is fine */

#endif
