/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_backup_faulty - the program vm-backup, with faults of a folder target that need no root.
 * Each is a variable of the environment. A *change* is a put or a remove.
 *
 *   FAULT_KILL=N         the program is killed before its Nth change
 *   FAULT_PAUSE=TEXT     the first get or put of a name with TEXT makes the file `paused` in the
 *                        location, and waits until that is removed. ">TEXT" is only for a put,
 *                        and "thaw" pauses while the guest is frozen
 *   FAULT_WHILE=PATH     FAULT_PAUSE does not wait if PATH is gone by then
 *   FAULT_ROOM=BYTES     the size of the target, which like a bucket cannot tell what is free
 *   FAULT_READ_ONLY=1    each change fails
 *   FAULT_NO_REMOVE=1    each remove fails
 *   FAULT_NO_PUT=TEXT    each put of a name with TEXT fails
 *   FAULT_SLOW=TEXT      each get of such a name takes 10 ms
 *   FAULT_SECTOR=TEXT    the first byte of each file with TEXT in its name cannot be read
 *   FAULT_ZEROS=TEXT     such files read as zeros
 *   FAULT_AGE=PATH       the clock by which locks age is a minute ahead for each byte of that file
 *   FAULT_DAYS_BEHIND=N  the date is so many days behind
 */
#include "backup/target/target.h"
#include "hypervisor/guest/freeze.h"

#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define POLL_US 10000

extern typeof(target_open_folder) __wrap_target_open_folder, __real_target_open_folder;
extern typeof(freeze_end) __wrap_freeze_end, __real_freeze_end;
extern typeof(clock_gettime) __wrap_clock_gettime, __real_clock_gettime;

static const struct target_kind *real;
static const char *location;

static uint64_t number_of(const char *variable)
{
	const char *text = getenv(variable);

	return text ? strtoull(text, NULL, 10) : 0;
}

static bool concerns(const char *variable, const char *name)
{
	const char *text = getenv(variable);

	return text && strstr(name, text);
}

static enum hv_rc refuse(enum hv_rc rc, const char *why, char **ret_why)
{
	*ret_why = hv_xstrdup(why);
	return rc;
}

static void pause_at(const char *name, bool is_put)
{
	static atomic_flag paused = ATOMIC_FLAG_INIT;
	_cleanup_free_ char *path = hv_xasprintf("%s/paused", location);
	const char *text = getenv("FAULT_PAUSE"), *holding = getenv("FAULT_WHILE");

	if (!text || !strstr(name, text + (is_put && *text == '>')) ||
	    atomic_flag_test_and_set(&paused))
		return;
	close(creat(path, 0600));
	if (holding && access(holding, F_OK) != 0)
		unlink(path);
	while (access(path, F_OK) == 0)
		usleep(POLL_US);
}

static void count_change(void)
{
	static _Atomic uint64_t changes;
	uint64_t fatal = number_of("FAULT_KILL");

	if (fatal && ++changes >= fatal)
		raise(SIGKILL);
}

static void add_size(const char *name, uint64_t size, void *user)
{
	*(uint64_t *)user += size;
}

static enum hv_rc put(struct target *t, const char *name, struct bytes data, char **ret_why)
{
	uint64_t room = number_of("FAULT_ROOM"), used = data.len;

	pause_at(name, true);
	count_change();
	if (number_of("FAULT_READ_ONLY"))
		return refuse(HV_FAILED, "Read-only file system", ret_why);
	if (concerns("FAULT_NO_PUT", name))
		return refuse(HV_FAILED, "Permission denied", ret_why);
	if (room && real->list(t, "", add_size, &used, ret_why) == HV_OK && used > room)
		return refuse(HV_NO_CAPACITY, "No space left on device", ret_why);
	return real->put(t, name, data, ret_why);
}

static enum hv_rc get(struct target *t, const char *name, uint64_t offset, size_t len,
		      struct bytes *ret, char **ret_why)
{
	enum hv_rc rc;

	pause_at(name, false);
	if (concerns("FAULT_SLOW", name))
		usleep(POLL_US);
	if (!offset && concerns("FAULT_SECTOR", name))
		return refuse(HV_IO, "Input/output error", ret_why);
	rc = real->get(t, name, offset, len, ret, ret_why);
	if (rc == HV_OK && concerns("FAULT_ZEROS", name))
		memset(ret->data, 0, ret->len);
	return rc;
}

static enum hv_rc remove_file(struct target *t, const char *name, char **ret_why)
{
	count_change();
	if (number_of("FAULT_READ_ONLY") || number_of("FAULT_NO_REMOVE"))
		return refuse(HV_FAILED, "Permission denied", ret_why);
	return real->remove(t, name, ret_why);
}

enum hv_rc __wrap_target_open_folder(const Hv__BackupTarget *config, struct target **ret,
				     char **ret_why)
{
	static struct target_kind faulty;
	enum hv_rc rc = __real_target_open_folder(config, ret, ret_why);

	if (rc != HV_OK)
		return rc;
	location = config->location;
	real = (*ret)->kind;
	faulty = *real;
	faulty.put = put;
	faulty.get = get;
	faulty.remove = remove_file;
	if (number_of("FAULT_ROOM"))
		faulty.free_bytes = NULL;
	(*ret)->kind = &faulty;
	return HV_OK;
}

bool __wrap_freeze_end(struct freeze *f)
{
	pause_at("thaw", false);
	return __real_freeze_end(f);
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
	const char *path = clock == CLOCK_BOOTTIME ? getenv("FAULT_AGE") : NULL;
	int result = __real_clock_gettime(clock, ret);
	struct stat st;

	if (path && stat(path, &st) == 0)
		ret->tv_sec += 60 * st.st_size;
	if (clock == CLOCK_REALTIME)
		ret->tv_sec -= 86400 * (time_t)number_of("FAULT_DAYS_BEHIND");
	return result;
}
