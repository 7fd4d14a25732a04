/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/watchdog_sysfs.h"

#include "base/file.h"
#include "base/text.h"

#include <ctype.h>
#include <linux/watchdog.h>
#include <string.h>

#define PREFIX "id:"
#define LEGACY "/dev/watchdog"
#define CLASS "/sys/class/watchdog"
#define INTEL_AMT "iamt_wdt" /* alarm only; older kernels do not show a device's options */

const char *const watchdog_paths[WATCHDOG_PATHS] = {LEGACY "0", LEGACY "1", LEGACY "2",
						    LEGACY "3", LEGACY "4", LEGACY "5",
						    LEGACY "6", LEGACY "7", LEGACY};

/* "" if the kernel does not tell. */
static void read_line(const char *folder, const char *name, char *ret, size_t size)
{
	_cleanup_free_ char *path = path_join(folder, name);

	(void)file_peek(path, ret, size);
	ret[strcspn(ret, "\n")] = '\0';
}

/* ipmi_watchdog has no number. It has /dev/watchdog unless watchdog0 was there first. */
static struct watchdog_facts facts_of_ipmi(const char *root)
{
	_cleanup_free_ char *first = hv_xasprintf("%s" CLASS "/watchdog0", root);
	_cleanup_free_ char *folder = hv_xasprintf("%s/sys/module/ipmi_watchdog", root);
	char action[16];

	if (access(folder, F_OK) != 0 || access(first, F_OK) == 0)
		return (struct watchdog_facts){0};
	read_line(folder, "parameters/action", action, sizeof(action));
	return (struct watchdog_facts){.identity = WATCHDOG_IPMI,
				       .alarm_only = strcmp(action, "none") == 0};
}

struct watchdog_facts watchdog_facts_of(const char *root, const char *path)
{
	_cleanup_free_ char *folder = hv_xasprintf("%s" CLASS "/%s", root, path_base(path));
	struct watchdog_facts f = {0};
	char state[16], options[16];

	if (strcmp(path, LEGACY) == 0)
		return facts_of_ipmi(root);
	read_line(folder, "identity", f.identity, sizeof(f.identity));
	read_line(folder, "state", state, sizeof(state));
	read_line(folder, "options", options, sizeof(options));
	f.active = strcmp(state, "active") == 0;
	f.alarm_only =
	    (strtoul(options, NULL, 16) & WDIOF_ALARMONLY) || strcmp(f.identity, INTEL_AMT) == 0;
	return f;
}

/* NULL: it has no identity. */
static char *name_of(const char *root, const char *path)
{
	struct watchdog_facts f = watchdog_facts_of(root, path);

	for (char *at = f.identity; *at; at++)
		if (!isalnum((unsigned char)*at))
			*at = '_';
	return *f.identity ? hv_xasprintf(PREFIX "%s", f.identity) : NULL;
}

/* The first device of that name but `except`; NULL: none. */
static const char *find(const char *root, const char *name, const char *except)
{
	for (size_t i = 0; i < WATCHDOG_PATHS; i++) {
		_cleanup_free_ char *has = name_of(root, watchdog_paths[i]);

		if (has && strcmp(has, name) == 0 && strcmp(watchdog_paths[i], except) != 0)
			return watchdog_paths[i];
	}
	return NULL;
}

char *watchdog_stable_name(const char *root, const char *path)
{
	_cleanup_free_ char *name = name_of(root, path);

	return hv_xstrdup(name && find(root, name, "") && !find(root, name, path) ? name : path);
}

const char *watchdog_path_of(const char *root, const char *name)
{
	return text_starts(name, PREFIX) ? find(root, name, "") : name;
}
