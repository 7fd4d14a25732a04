/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/replica/run.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/frame_io.h"
#include "base/thread.h"
#include "hypervisor/backup/bitmap.h"
#include "hypervisor/backup/pull.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/code_list.h"
#include "proto/message.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define SILENCE_MS 300000 /* the program reports at least every minute; a freeze may take 255 s */
#define GRACE_MS 2000	  /* to finish a call to libvirt, and end its job */
#define FRAME_MS 2000
#define DIES_MS 200
#define THAW_MS 5000
#define LOOK_MS 20
#define GROUP_LOOK_MAX_MS 2000
#define INPUT_BYTES (1 << 20)
enum { STAT_GROUP = 2, STAT_SESSION = 3, STAT_THREADS = 17 }; /* proc(5), counted from the state */

struct run {
	const struct run_host *host;
	const struct run_hooks *hooks;
	void *user;
	Hv__ReplicaDuty *duty;
	int socket, child_socket, errors, stop;
	/* The thread's: */
	char *group_file;
	pid_t group, session;
	char why[HV_TEXT_MAX];
	uint32_t codes; /* of `why` */
};

/* ---- news for the main loop */

struct news {
	struct run *run;
	Hv__ReplicaSeen *seen;
};

static void deliver_seen(void *data)
{
	_cleanup_free_ struct news *n = data;

	n->run->hooks->seen(n->seen, n->run->user);
}

static void deliver_stopped(void *data)
{
	struct run *r = data;

	r->hooks->stopped(r->why, r->codes, r->user);
}

static void run_free(struct run *r)
{
	const int fds[] = {r->socket, r->child_socket, r->errors, r->stop};

	for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	hv__replica_duty__free_unpacked(r->duty, NULL);
	free(r->group_file);
	free(r);
}

static void deliver_ended(void *data)
{
	struct run *r = data;

	r->hooks->ended(r->user);
	run_free(r);
}

/* ---- the process group */

static void note_group(const struct run *r)
{
	FILE *f = fopen(r->group_file, "we");

	if (!f)
		return;
	fprintf(f, "%d %d\n", (int)r->group, (int)r->session);
	fclose(f);
}

static void recall_group(struct run *r)
{
	char line[32], *rest;

	if (file_peek(r->group_file, line, sizeof(line)) <= 0)
		return;
	r->group = (pid_t)strtol(line, &rest, 10);
	r->session = (pid_t)strtol(rest, NULL, 10);
}

/* A zombie has closed its files, unless it has further threads. */
static bool is_member(const struct run *r, const char *pid)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%s/stat", pid);
	char line[1024], *at = file_peek(path, line, sizeof(line)) > 0 ? strrchr(line, ')') : NULL;
	long fields[STAT_THREADS + 1] = {0};
	bool zombie;

	if (!at || strlen(at) < sizeof(") Z"))
		return false;
	zombie = at[2] == 'Z';
	at += strlen(") Z");
	for (size_t i = 1; i < ARRAY_SIZE(fields); i++)
		fields[i] = strtol(at, &at, 10);
	return fields[STAT_GROUP] == r->group && fields[STAT_SESSION] == r->session &&
	       (!zombie || fields[STAT_THREADS] > 1);
}

/* True: it had members. The session tells the group from a later one with the same number. */
static bool kill_group(const struct run *r)
{
	DIR *all = r->group > 1 && kill(-r->group, 0) == 0 ? opendir("/proc") : NULL;
	bool found = false;

	if (!all)
		return false;
	for (const struct dirent *entry; !found && (entry = readdir(all));)
		found =
		    *entry->d_name >= '1' && *entry->d_name <= '9' && is_member(r, entry->d_name);
	closedir(all);
	if (found)
		kill(-r->group, SIGKILL);
	return found;
}

/* ---- the program */

static bool take_frame(struct run *r)
{
	Hv__ReplicaSeen *seen;

	if (frame_receive(r->socket, &hv__replica_seen__descriptor, FRAME_MS, &seen) != HV_OK)
		return false;
	mailbox_post(r->host->mailbox, deliver_seen,
		     hv_xmemdup(&(struct news){r, seen}, sizeof(struct news)));
	return true;
}

/* Until the program has ended, or is to be killed. False: it hangs. */
static bool watch(struct run *r, int ended)
{
	struct pollfd fds[] = {{r->socket, POLLIN, 0}, {r->stop, POLLIN, 0}, {ended, POLLIN, 0}};
	uint64_t until_ms = mono_ms() + SILENCE_MS;
	bool ending = false;

	for (uint64_t now; (now = mono_ms()) < until_ms;) {
		if (poll(fds, ARRAY_SIZE(fds), (int)(until_ms - now)) <= 0)
			continue;
		if (fds[0].revents && !take_frame(r))
			fds[0].fd = -1;
		if (fds[1].revents)
			fds[1].fd = -1;
		if (fds[2].revents && !fds[0].revents)
			return true;
		if (ending)
			continue;
		ending = fds[0].fd < 0 || fds[1].fd < 0;
		until_ms = mono_ms() + (ending ? GRACE_MS : SILENCE_MS);
	}
	return ending;
}

/* The last line is fail()'s. */
static void take_error(struct run *r)
{
	char text[HV_TEXT_MAX] = "";
	off_t end = lseek(r->errors, 0, SEEK_END), len = (off_t)sizeof(text) - 1;
	ssize_t n = pread(r->errors, text, (size_t)len, end > len ? end - len : 0);
	const char *line;

	while (n > 0 && text[n - 1] == '\n')
		text[--n] = '\0';
	line = strrchr(text, '\n');
	snprintf(r->why, sizeof(r->why), "%s",
		 line	 ? line + 1
		 : n > 0 ? text
			 : "vm-replica was killed");
}

/* Returns the program, which is killed, but may not be dead yet. */
static struct child *run_program(struct run *r)
{
	_cleanup_free_ char *path = child_program("vm-replica");
	const char *const argv[] = {path, r->duty->send ? "send" : "keep", NULL};
	struct child *c = child_start(&(struct child_spec){.argv = argv,
							   .in = r->child_socket,
							   .out = r->child_socket,
							   .err = r->errors,
							   .flags = CHILD_GROUP});
	const struct child_result *end;
	int err = child_start_error(c);

	close(r->child_socket);
	r->child_socket = -1;
	if (err) {
		snprintf(r->why, sizeof(r->why), "%s cannot be started: %s", path, strerror(err));
		return c;
	}
	r->group = child_pid(c);
	r->session = getsid(0);
	note_group(r);
	if (watch(r, child_fd(c)))
		take_error(r);
	else
		snprintf(r->why, sizeof(r->why),
			 "vm-replica has hung for %d minutes: check libvirt and the VM's storage",
			 SILENCE_MS / 60000);
	child_kill(c);
	end = child_wait(c, DIES_MS);
	r->codes = end && end->status == HV_NO_CAPACITY ? CODE_NO_ROOM : 0;
	return c;
}

/* ---- clearing up */

/* The VM may start on another host meanwhile. A device keeps its bitmap, as no lock would show that. */
static void remove_bitmaps(const struct run *r, virDomainPtr d)
{
	json_auto_t *nodes = d ? bitmap_nodes(d) : NULL;
	_cleanup_doc_ xmlDocPtr doc =
	    d || !*r->duty->xml ? NULL : pool_disks_resolved(tree_read(r->duty->xml));

	if (d)
		bitmaps_remove_others(d, nodes, REPLICA_BITMAP_PREFIX, "");
	if (!doc)
		return;
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk) && tree_is(disk, "driver", "type", "qcow2") &&
		    *tree_get(disk, "source", "file") == '/')
			bitmaps_remove_closed(device_source(disk), REPLICA_BITMAP_PREFIX);
}

/* Of a time when the VM was the copy. */
static void remove_state(const Hv__ReplicaDuty *duty)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *path = NULL;

	kept_read(duty->xml, strlen(duty->xml), &kept);
	if (!kept.folder || *kept.folder != '/')
		return;
	path = hv_xasprintf("%s/%s" REPLICA_SUFFIX, kept.folder, duty->uuid);
	unlink(path);
}

/* Without libvirt there is nothing to wait for: backup_libvirt_up() ends the job later. */
static void free_vm(const struct run *r)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;

	conn_lease(r->host->conn, &lease);
	if (lease.v)
		d = virDomainLookupByUUIDString(lease.v, r->duty->uuid);
	if (d)
		pull_end_left(d, PULL_REPLICA);
	if (r->duty->ended) {
		remove_bitmaps(r, d);
		remove_state(r->duty);
		host_tidy_replica(r->duty->xml, r->duty->uuid);
	}
	for (int ms = 0; d && ms < THAW_MS && freeze_pending(r->duty->uuid); ms += LOOK_MS)
		poll(NULL, 0, LOOK_MS);
}

static void *supervise(void *data)
{
	struct run *r = data;
	bool withdrawn = !r->duty->send && !r->duty->keep;
	_cleanup_child_ struct child *child = withdrawn ? NULL : run_program(r);

	if (withdrawn)
		recall_group(r);
	/* A process that hangs on storage ends later, but the VM does not wait for that. */
	for (int ms = 0; ms < DIES_MS && kill_group(r); ms += LOOK_MS)
		poll(NULL, 0, LOOK_MS);
	if (withdrawn || (r->duty->send && r->duty->send->live))
		free_vm(r);
	mailbox_post(r->host->mailbox, deliver_stopped, r);
	if (child)
		child_wait(child, CHILD_FOREVER);
	for (int ms = LOOK_MS; kill_group(r); ms += ms < GROUP_LOOK_MAX_MS ? ms : 0)
		poll(NULL, 0, ms);
	unlink(r->group_file);
	mailbox_post(r->host->mailbox, deliver_ended, r);
	return NULL;
}

/* ---- the main loop's side */

static bool open_files(struct run *r)
{
	Hv__ReplicaRun first = HV__REPLICA_RUN__INIT;
	int ends[2];

	r->errors = memfd_create("errors", MFD_CLOEXEC);
	r->stop = eventfd(0, EFD_CLOEXEC);
	if (r->errors < 0 || r->stop < 0 ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return false;
	r->socket = ends[0];
	r->child_socket = ends[1];
	setsockopt(r->socket, SOL_SOCKET, SO_SNDBUF, &(int){INPUT_BYTES}, sizeof(int));
	first.duty = r->duty;
	first.state_dir = (char *)r->host->state_dir;
	first.run_dir = (char *)r->host->run_dir;
	first.uri = (char *)r->host->uri;
	return frame_send(r->socket, &first.base, 0);
}

struct run *run_start(const struct run_host *host, const Hv__ReplicaDuty *duty,
		      const struct run_hooks *hooks, void *user)
{
	struct run *r = hv_xcalloc(1, sizeof(*r));
	ProtobufCBinaryData packed = message_pack(&duty->base);
	_cleanup_free_ uint8_t *bytes = packed.data;
	int err;

	*r = (struct run){
	    .host = host,
	    .hooks = hooks,
	    .user = user,
	    .duty = hv__replica_duty__unpack(NULL, packed.len, bytes),
	    .socket = -1,
	    .child_socket = -1,
	    .group_file = hv_xasprintf("%s/replica/%s" RUN_GROUP_SUFFIX, host->run_dir, duty->uuid),
	};
	if (open_files(r) && thread_start(supervise, r))
		return r;
	err = errno;
	run_free(r);
	errno = err;
	return NULL;
}

bool run_hand_on(struct run *r, const Hv__ReplicaDuty *duty)
{
	return frame_send(r->socket, &duty->base, 0);
}

void run_stop(struct run *r)
{
	shutdown(r->socket, SHUT_WR);
	eventfd_write(r->stop, 1);
}
