/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/watchdog/watchdog.h"

#include "base/base.h"
#include "base/watchdog_sysfs.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define RECORD_LEN 64 /* one line of constant length */
#define RECORD_FORM "hvcluster-watchdog-1 %020" PRIu64 " %05" PRIu32 " %05" PRIu32 " %06" PRIu32

struct watchdog {
	char *name, *record_path;
	const char *path; /* that the name had at the latest check */
	bool any_file;
	int fd, record_fd;
	bool known; /* the open file is a watchdog: `info` is valid */
	struct watchdog_info info;
};

struct watchdog *watchdog_new(const char *path, bool any_file, const char *record_path)
{
	struct watchdog *w = hv_xcalloc(1, sizeof(*w));

	w->path = w->name = hv_xstrdup(path);
	w->record_path = hv_xstrdup(record_path);
	w->any_file = any_file;
	w->fd = w->record_fd = -1;
	return w;
}

void watchdog_free(struct watchdog *w)
{
	if (!w)
		return;
	if (w->fd >= 0)
		close(w->fd);
	if (w->record_fd >= 0)
		close(w->record_fd);
	free(w->name);
	free(w->record_path);
	free(w);
}

const char *watchdog_name(const struct watchdog *w)
{
	return w->info.identity[0] ? (const char *)w->info.identity : "unnamed";
}

/* ---- the device */

/*
 * Opening a watchdog starts it, so it must be stopped before it is closed: else it would reset the
 * host.
 */
static enum hv_rc refuse(struct watchdog *w, enum hv_rc rc, char **ret_text, char *text)
{
	*ret_text = text;
	if (w->fd < 0)
		return rc;
	if (w->known)
		(void)watchdog_stop(w);
	if (w->fd >= 0)
		close(w->fd);
	w->fd = -1;
	return rc;
}

static enum hv_rc cannot_open(struct watchdog *w, char **ret_text)
{
	int error = errno;

	if (error == EBUSY)
		return refuse(w, HV_BUSY, ret_text,
			      hv_xasprintf("%s is in use by another program: clusterd must be the "
					   "only one that feeds it (systemd's RuntimeWatchdogSec, "
					   "watchdogd, wd_keepalive, sbd)",
					   w->path));
	return refuse(w, error == ENOENT || error == ENODEV ? HV_NOT_FOUND : HV_IO, ret_text,
		      hv_xasprintf("%s cannot be opened: %s; is its driver loaded?", w->path,
				   strerror(error)));
}

/* Checks the path without opening it, which would start the watchdog. */
enum hv_rc watchdog_check(struct watchdog *w, char **ret_text)
{
	const char *path = watchdog_path_of("", w->name);
	struct stat st;

	if (!path)
		return refuse(
		    w, HV_NOT_FOUND, ret_text,
		    hv_xasprintf("there is no watchdog %s; is its driver loaded?", w->name));
	w->path = path;
	if (stat(w->path, &st) < 0)
		return cannot_open(w, ret_text);
	if (!S_ISCHR(st.st_mode) && !w->any_file)
		return refuse(w, HV_BAD_CONFIG, ret_text,
			      hv_xasprintf("%s is no character device; only with "
					   "--watchdog-any-file is another file taken for a "
					   "watchdog, for tests",
					   w->path));
	return HV_OK;
}

/* An attribute of the device in sysfs; 0 if there is none. */
static unsigned long attribute(const struct stat *st, const char *name)
{
	_cleanup_free_ char *path =
	    hv_xasprintf("/sys/dev/char/%u:%u/%s", major(st->st_rdev), minor(st->st_rdev), name);
	char text[24] = "";
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, text, sizeof(text) - 1) : -1;

	if (fd >= 0)
		close(fd);
	return n > 0 ? strtoul(text, NULL, 10) : 0;
}

bool watchdog_has_fired(const struct watchdog *w)
{
	struct stat st;

	return stat(w->path, &st) == 0 && (attribute(&st, "bootstatus") & WDIOF_CARDRESET);
}

/* Does the device go on when clusterd is killed? */
static bool outlives_us(const struct watchdog *w)
{
	struct stat st;

	return (w->info.options & WDIOF_MAGICCLOSE) ||
	       (fstat(w->fd, &st) == 0 && attribute(&st, "nowayout") == 1);
}

static bool read_info(struct watchdog *w)
{
	if (ioctl(w->fd, WDIOC_GETSUPPORT, &w->info) < 0)
		return false;
	w->known = true;
	/* The driver ipmi_watchdog supports all of this, but reports no options. */
	if (strcmp(watchdog_name(w), WATCHDOG_IPMI) == 0)
		w->info.options |= WDIOF_KEEPALIVEPING | WDIOF_SETTIMEOUT | WDIOF_MAGICCLOSE;
	return true;
}

static enum hv_rc learn(struct watchdog *w, char **ret_text)
{
	if (!read_info(w))
		return refuse(w, HV_BAD_CONFIG, ret_text,
			      hv_xasprintf("%s is no watchdog: %s", w->path, strerror(errno)));
	if ((w->info.options & WDIOF_ALARMONLY) || watchdog_facts_of("", w->path).alarm_only)
		return refuse(
		    w, HV_BAD_CONFIG, ret_text,
		    hv_xasprintf("%s (%s) only raises an alarm, and resets no host: name another "
				 "device in /etc/default/hvcluster, and restart clusterd",
				 w->path, watchdog_name(w)));
	if (!(w->info.options & WDIOF_KEEPALIVEPING))
		return refuse(w, HV_BAD_CONFIG, ret_text,
			      hv_xasprintf("%s (%s) cannot be fed", w->path, watchdog_name(w)));
	if (!outlives_us(w))
		return refuse(
		    w, HV_BAD_CONFIG, ret_text,
		    hv_xasprintf("%s (%s) stops when clusterd is killed, and so protects "
				 "nothing: load its driver with nowayout=1, and name it as "
				 "/dev/watchdog0",
				 w->path, watchdog_name(w)));
	return HV_OK;
}

/* WDIOC_GETTIMEOUT or WDIOC_GETPRETIMEOUT; 0: none. */
static uint32_t read_s(const struct watchdog *w, unsigned long request)
{
	int got = 0;

	return ioctl(w->fd, request, &got) == 0 && got > 0 && got <= 86400 ? (uint32_t)got : 0;
}

/* A device that cannot set its timeout is used with the one that it has, if that is long enough. */
static void ask_timeout(const struct watchdog *w, uint32_t timeout_s)
{
	int s = (int)timeout_s;

	if (w->info.options & WDIOF_SETTIMEOUT)
		(void)ioctl(w->fd, WDIOC_SETTIMEOUT, &s);
}

/* Returns the pretimeout that is left. */
static uint32_t clear_pretimeout(const struct watchdog *w)
{
	int none = 0;

	if (!read_s(w, WDIOC_GETPRETIMEOUT))
		return 0;
	(void)ioctl(w->fd, WDIOC_SETPRETIMEOUT, &none);
	return read_s(w, WDIOC_GETPRETIMEOUT);
}

/*
 * A feed comes every T / 4, and may be 3/4 T late. A pretimeout P that stays takes P of that, so T
 * grows by 4/3 P: for 10 s and P = 9 s to 22 s, with feeds every 5.5 s, and 13 s - 5.5 s = 3/4 * 10 s.
 * False: the device does not allow that.
 */
static bool fit_timeout(const struct watchdog *w, uint32_t timeout_s)
{
	uint32_t early_s, needed_s;

	clear_pretimeout(w);
	ask_timeout(w, timeout_s);
	early_s = clear_pretimeout(w); /* a driver may set one with each timeout */
	if (!early_s)
		return true;
	needed_s = timeout_s + (early_s * TIMING_FEEDS + TIMING_FEEDS - 2) / (TIMING_FEEDS - 1);
	ask_timeout(w, needed_s);
	return read_s(w, WDIOC_GETTIMEOUT) >= needed_s && read_s(w, WDIOC_GETPRETIMEOUT) <= early_s;
}

uint32_t watchdog_retime(struct watchdog *w, uint32_t timeout_s)
{
	uint32_t former_s = read_s(w, WDIOC_GETTIMEOUT);

	if (fit_timeout(w, timeout_s))
		return read_s(w, WDIOC_GETTIMEOUT) * 1000;
	if (former_s)
		ask_timeout(w, former_s);
	return 0;
}

static enum hv_rc set_timeout(struct watchdog *w, uint32_t timeout_s, uint32_t *ret_ms,
			      char **ret_text)
{
	bool fits = fit_timeout(w, timeout_s);
	uint32_t got_ms = read_s(w, WDIOC_GETTIMEOUT) * 1000;

	if (!fits)
		return refuse(w, HV_BAD_CONFIG, ret_text,
			      hv_xasprintf("%s (%s) has a pretimeout that would end a healthy "
					   "host: load its driver without one",
					   w->path, watchdog_name(w)));
	if (!got_ms)
		return refuse(
		    w, HV_BAD_CONFIG, ret_text,
		    hv_xasprintf("%s (%s) does not report its timeout", w->path, watchdog_name(w)));
	*ret_ms = got_ms;
	return HV_OK;
}

enum hv_rc watchdog_open(struct watchdog *w, uint32_t timeout_s, uint32_t *ret_ms, char **ret_text)
{
	enum hv_rc rc = watchdog_check(w, ret_text);

	if (rc != HV_OK)
		return rc;
	w->fd = open(w->path, O_WRONLY | O_CLOEXEC);
	if (w->fd < 0)
		return cannot_open(w, ret_text);
	w->known = false;
	rc = learn(w, ret_text);
	if (rc == HV_OK)
		rc = set_timeout(w, timeout_s, ret_ms, ret_text);
	if (rc == HV_OK && !watchdog_feed(w))
		return refuse(w, HV_IO, ret_text,
			      hv_xasprintf("%s cannot be fed: %s", w->path, strerror(errno)));
	return rc;
}

const char *watchdog_path(const struct watchdog *w)
{
	return w->path;
}

int watchdog_descriptor(const struct watchdog *w)
{
	return w->fd;
}

uint32_t watchdog_adopt(struct watchdog *w, int fd)
{
	uint32_t timeout_s;

	/* Not learn(), which stops a device that it refuses: the others count on this one. */
	w->fd = fd;
	timeout_s = read_s(w, WDIOC_GETTIMEOUT);
	if (timeout_s && read_info(w))
		return timeout_s * 1000;
	close(fd);
	w->fd = -1;
	return 0;
}

bool watchdog_feed(struct watchdog *w)
{
	int unused = 0; /* the ioctl is declared _IOR, so it gets a pointer */

	return ioctl(w->fd, WDIOC_KEEPALIVE, &unused) == 0;
}

bool watchdog_stop(struct watchdog *w)
{
	int disable = WDIOS_DISABLECARD;
	bool stopped = ioctl(w->fd, WDIOC_SETOPTIONS, &disable) == 0;
	bool unknown = !stopped && (errno == ENOTTY || errno == EOPNOTSUPP || errno == EINVAL);

	/*
	 * A driver that refuses cannot be stopped. One that does not know the call may know magic
	 * close.
	 */
	if (!stopped && !(unknown && (w->info.options & WDIOF_MAGICCLOSE)))
		return false;
	if (write(w->fd, "V", 1) != 1 && !stopped)
		return false;
	close(w->fd);
	w->fd = -1;
	return true;
}

/* ---- the record */

void watchdog_record(struct watchdog *w, const struct feeder_record *r)
{
	char line[RECORD_LEN];
	int len;

	if (!r->from_us) {
		if (w->record_fd >= 0)
			close(w->record_fd);
		w->record_fd = -1;
		unlink(w->record_path);
		return;
	}
	if (w->record_fd < 0)
		w->record_fd = open(w->record_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (w->record_fd < 0)
		return; /* then a restarted clusterd waits for a lease of its own */
	memset(line, ' ', sizeof(line));
	line[sizeof(line) - 1] = '\n';
	len = snprintf(line, sizeof(line), RECORD_FORM, r->from_us, r->asked_ms / 1000, r->lease_ms,
		       r->outage_ms);
	hv_assert(len > 0 && len < RECORD_LEN - 1);
	line[len] = ' ';
	if (pwrite(w->record_fd, line, sizeof(line), 0) != (ssize_t)sizeof(line))
		unlink(w->record_path);
}

struct feeder_record watchdog_recorded(const struct watchdog *w)
{
	char line[RECORD_LEN + 1] = "";
	struct feeder_record r = {0};
	uint32_t with_s = 0;
	int fd = open(w->record_path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	ssize_t n = fd >= 0 ? read(fd, line, RECORD_LEN) : -1;

	if (fd >= 0)
		close(fd);
	if (n != RECORD_LEN ||
	    sscanf(line, "hvcluster-watchdog-1 %20" SCNu64 " %5" SCNu32 " %5" SCNu32 " %6" SCNu32,
		   &r.from_us, &with_s, &r.lease_ms, &r.outage_ms) < 2 ||
	    with_s > TIMING_LONGEST_MS / 1000 || r.lease_ms > TIMING_LONGEST_MS ||
	    r.outage_ms > TIMING_OUTAGE_MAX_S * 1000)
		return (struct feeder_record){0};
	r.asked_ms = with_s * 1000;
	return r;
}
