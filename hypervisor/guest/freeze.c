/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/freeze.h"

#include "base/child.h"
#include "base/thread.h"
#include "hypervisor/guest/agent.h"
#include "hypervisor/xml/live_xml.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define WINDOWS_FREEZE_S 60 /* as long as VSS gives its writers */

#define SWEEP_S 3
#define GUARD_START_MS 20000

struct freeze {
	virDomainPtr domain;
	char *mark;
	int guard; /* a byte renews the guard's deadline (freeze.h); closing makes it act */
};

static struct {
	char *uri, *dir, *program;
	pthread_mutex_t lock; /* keeps the sweep from a new mark until that has its guard */
} marks = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Without `uuid`, for each mark. Returns when the guards run in the background. */
static bool start_guards(const char *uuid, int in)
{
	const char *const argv[] = {marks.program, marks.dir, uuid, NULL};

	return child_run(&(struct child_spec){
		   .argv = argv, .in = in, .out = CHILD_NOTHING, .timeout_ms = GUARD_START_MS}) ==
	       0;
}

static void *sweep(void *arg _unused_)
{
	for (;; sleep(SWEEP_S)) {
		_cleanup_free_ char *pattern = hv_xasprintf("%s/*", marks.dir);
		glob_t found;

		if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
			continue;
		globfree(&found);
		pthread_mutex_lock(&marks.lock);
		start_guards(NULL, CHILD_NOTHING);
		pthread_mutex_unlock(&marks.lock);
	}
	return NULL;
}

bool freeze_init(const char *uri, const char *run_dir)
{
	marks.uri = hv_xstrdup(uri);
	marks.dir = hv_xasprintf("%s/frozen", run_dir);
	marks.program = child_program("guest-thaw");
	return (mkdir(marks.dir, 0700) == 0 || errno == EEXIST) && thread_start(sweep, NULL);
}

/* NULL before freeze_init(). */
static char *mark_path(const char *uuid)
{
	return marks.dir ? hv_xasprintf("%s/%s", marks.dir, uuid) : NULL;
}

void freeze_forget(const char *uuid)
{
	_cleanup_free_ char *mark = mark_path(uuid);

	if (mark)
		unlink(mark);
}

bool freeze_pending(const char *uuid)
{
	_cleanup_free_ char *mark = mark_path(uuid);

	return mark && access(mark, F_OK) == 0;
}

/* Writes the mark and starts its guard. Returns why not, or NULL. */
static const char *arm(struct freeze *f, const char *uuid)
{
	int ends[2], fd = open(f->mark, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	bool armed;

	if (fd < 0)
		return errno == EEXIST ? "an earlier freeze has not ended yet"
				       : "the freeze cannot be recorded in /run";
	armed = dprintf(fd, "%s", marks.uri) > 0 &&
		socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0;
	close(fd);
	if (armed) {
		f->guard = ends[0];
		armed = start_guards(uuid, ends[1]);
		close(ends[1]);
	}
	if (armed)
		return NULL;
	unlink(f->mark);
	return "guest-thaw cannot be started";
}

static void freeze_free(struct freeze *f)
{
	if (f->guard >= 0)
		close(f->guard);
	free(f->mark);
	free(f);
}

static struct freeze *not_frozen(bool failed, const char *why, struct not_frozen *ret)
{
	ret->failed = failed;
	snprintf(ret->why, sizeof(ret->why), "%s", why);
	return NULL;
}

/* A Windows guest is known by its enlightenments, of which a host without KVM keeps only the clock. */
static uint8_t default_seconds(virDomainPtr domain)
{
	_cleanup_free_ char *xml = live_xml(domain, 0);
	bool windows = xml && (strstr(xml, "<hyperv") ||
			       strstr(xml, "<timer name='hypervclock' present='yes'"));

	return windows ? WINDOWS_FREEZE_S : FREEZE_DEADLINE_S;
}

struct freeze *freeze_begin(virDomainPtr domain, uint32_t timeout_s, struct not_frozen *ret)
{
	uint8_t seconds;
	char uuid[VIR_UUID_STRING_BUFLEN] = "";
	json_auto_t *count = NULL;
	struct agent_error error;
	struct freeze *f;
	const char *why;

	if (timeout_s == HV_FREEZE_OFF)
		return not_frozen(false, "the VM has freeze=off", ret);
	if (!agent_is_thawed(domain, &error))
		return not_frozen(error.rc != HV_REFUSED, error.text, ret);
	seconds =
	    timeout_s && timeout_s <= UINT8_MAX ? (uint8_t)timeout_s : default_seconds(domain);
	virDomainGetUUIDString(domain, uuid);
	f = hv_xcalloc(1, sizeof(*f));
	*f = (struct freeze){domain, mark_path(uuid), -1};
	hv_assert(f->mark);
	pthread_mutex_lock(&marks.lock);
	why = arm(f, uuid);
	pthread_mutex_unlock(&marks.lock);
	if (!why) {
		send(f->guard, &seconds, 1, MSG_NOSIGNAL);
		count = agent_freeze(domain, seconds, &error);
	}
	if (!count) {
		freeze_free(f); /* a slow agent may still freeze, so the guard takes over */
		return not_frozen(true, why ? why : error.text, ret);
	}
	if (json_integer_value(count) <= 0) {
		freeze_end(f);
		return not_frozen(false, "the guest has no file system that can be frozen", ret);
	}
	send(f->guard, "", 1, MSG_NOSIGNAL);
	return f;
}

bool freeze_end(struct freeze *f)
{
	bool held;

	if (!f)
		return false;
	held = agent_thaw(f->domain);
	/* A guard that has ended may have made room for the mark of a later freeze. */
	if (agent_is_thawed(f->domain, NULL) && send(f->guard, "", 1, MSG_NOSIGNAL) == 1)
		unlink(f->mark);
	freeze_free(f);
	return held;
}
