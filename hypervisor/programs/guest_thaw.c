/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest-thaw - the guard of frozen guests (hypervisor/guest/freeze.h).
 *
 *   guest-thaw DIR [UUID]    starts a guard in the background for each mark without one, or for one
 *   guest-thaw --wait DIR    the same, and waits a moment for them
 *
 * A mark is a file that is named by the VM's UUID and holds libvirt's URI. Its guard locks it, and
 * acts when standard input ends or is silent until the deadline. A guard logs to syslog, because its
 * standard error may be that of vm-backup, which becomes the result of a job.
 */
#include "base/child.h"
#include "base/clock.h"
#include "hypervisor/guest/agent.h"
#include "hypervisor/guest/freeze.h"

#include <dirent.h>
#include <fcntl.h>
#include <libvirt/virterror.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#define WAIT_S 2 /* delays clusterd's restart */
/* A dead caller's freeze may still be queued in libvirtd, so one "thawed" is not enough. */
#define CONFIRMATIONS 3
#define MARK_FD 3

/* Never freed, because the guards outlive this process. */
static struct child **guards;
static size_t n_guards;

static void ignore_error(void *user _unused_, virErrorPtr error _unused_)
{
}

/* True: the guest needed no thaw, or is gone. */
static bool check_and_thaw(const char *uri, const char *uuid)
{
	virConnectPtr libvirt = virConnectOpen(uri);
	virDomainPtr d;
	bool thawed;

	if (!libvirt)
		return false;
	d = virDomainLookupByUUIDString(libvirt, uuid);
	if (d) {
		thawed = virDomainIsActive(d) == 0 || agent_is_thawed(d, NULL);
		if (!thawed && agent_thaw(d))
			syslog(LOG_DAEMON | LOG_WARNING, "VM %s was left frozen, and is thawed now",
			       virDomainGetName(d));
		virDomainFree(d);
	} else {
		thawed = virGetLastErrorCode() == VIR_ERR_NO_DOMAIN;
	}
	virConnectClose(libvirt);
	return thawed;
}

static bool is_removed(int mark)
{
	struct stat st;

	return fstat(mark, &st) == 0 && st.st_nlink == 0;
}

static void guard(int mark, const char *uuid)
{
	struct pollfd caller = {.fd = STDIN_FILENO, .events = POLLIN};
	char uri[HV_OPTION_MAX] = "";
	uint8_t seconds = 0;
	/* The writer of an empty mark died before it froze anything. */
	unsigned missing = read(mark, uri, sizeof(uri) - 1) > 0 ? CONFIRMATIONS : 0;

	while (poll(&caller, 1, (seconds ? seconds : FREEZE_DEADLINE_S) * 1000) > 0 &&
	       read(caller.fd, &seconds, 1) == 1)
		;
	virSetErrorFunc(NULL, ignore_error);
	while (missing && !is_removed(mark)) {
		missing = check_and_thaw(uri, uuid) ? missing - 1 : CONFIRMATIONS;
		if (missing)
			sleep(1);
	}
	if (!is_removed(mark))
		unlink(uuid);
}

static int run_guard(void *uuid)
{
	setsid();
	guard(MARK_FD, uuid);
	return 0;
}

static bool start_guard(const char *uuid)
{
	int mark = hv_uuid_valid(uuid) ? open(uuid, O_RDONLY | O_CLOEXEC) : -1;
	struct child *c = NULL;

	if (mark < 0)
		return false;
	if (flock(mark, LOCK_EX | LOCK_NB) == 0) {
		c = child_start(
		    &(struct child_spec){.function = run_guard, .user = (char *)uuid, .fd3 = mark});
		guards = hv_xrealloc(guards, n_guards + 1, sizeof(struct child *));
		guards[n_guards++] = c;
	}
	close(mark);
	return c && !child_start_error(c);
}

static void await_guards(void)
{
	uint64_t now = mono_ms(), until = now + WAIT_S * 1000ULL;

	for (size_t i = 0; i < n_guards && now < until; i++, now = mono_ms())
		child_wait(guards[i], (uint32_t)(until - now));
}

int main(int argc, char **argv)
{
	bool waits = argc == 3 && strcmp(argv[1], "--wait") == 0;
	DIR *dir;

	if (argc < 2 || argc > 3 || (!waits && *argv[1] == '-')) {
		fputs("usage: guest-thaw DIR [UUID] | --wait DIR\n", stderr);
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	if (chdir(argv[waits ? 2 : 1]) != 0)
		return waits ? 0 : 1;
	if (argc == 3 && !waits)
		return start_guard(argv[2]) ? 0 : 1;
	dir = opendir(".");
	if (!dir)
		return 1;
	for (const struct dirent *entry; (entry = readdir(dir));)
		start_guard(entry->d_name);
	closedir(dir);
	if (waits)
		await_guards();
	return 0;
}
