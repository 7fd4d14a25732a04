/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/watchdog_device.h"

#include "base/watchdog_sysfs.h"
#include "pki/files.h"
#include "setup/command.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MODULES_FILE "/etc/modules-load.d/hvcluster.conf"
#define SOFTDOG "Software Watchdog" /* drivers/watchdog/softdog.c, softdog_info */
#define VARIABLE "CLUSTERD_OPTIONS="
#define OPTION_NAME "--watchdog="

/* ---------------------------------------------------------------- devices */

/* Behind "CLUSTERD_OPTIONS=" in the last line that sets it; NULL: none does. */
static const char *find_variable(const char *text)
{
	const char *found = NULL;

	for (const char *line = text; line; line = strchr(line, '\n')) {
		line += *line == '\n';
		line += strspn(line, " \t");
		if (strncmp(line, VARIABLE, strlen(VARIABLE)) == 0)
			found = line + strlen(VARIABLE);
	}
	return found;
}

/* A character device, unless clusterd is told to take any file (tests). */
static bool is_device(const char *root, const char *path)
{
	_cleanup_free_ char *full = hv_xasprintf("%s%s", root, path);
	_cleanup_free_ char *defaults = hv_xasprintf("%s" WATCHDOG_DEFAULTS, root), *why = NULL;
	_cleanup_datum_ gnutls_datum_t text = {0};
	const char *value = NULL;
	struct stat st;

	if (stat(full, &st) != 0)
		return false;
	if (S_ISCHR(st.st_mode))
		return true;
	if (access(defaults, F_OK) == 0 && pki_file_read(defaults, &text, &why) == HV_OK)
		value = find_variable((const char *)text.data);
	return value && strstr(value, "--watchdog-any-file");
}

enum hv_rc watchdog_device_look(const char *root, const char *wanted, struct watchdog_device *ret)
{
	const char *path = watchdog_path_of(root, wanted);
	struct watchdog_facts facts;

	memset(ret, 0, sizeof(*ret));
	if (!path || !strchr(path, '/') || strlen(path) >= sizeof(ret->path) ||
	    !is_device(root, path))
		return HV_NOT_FOUND;
	facts = watchdog_facts_of(root, path);
	snprintf(ret->path, sizeof(ret->path), "%s", path);
	snprintf(ret->identity, sizeof(ret->identity), "%s", facts.identity);
	ret->software = strcmp(ret->identity, SOFTDOG) == 0;
	ret->alarm_only = facts.alarm_only;
	if (facts.active)
		memcpy(ret->busy, ret->identity, sizeof(ret->busy));
	return HV_OK;
}

static bool softdog_exists(void)
{
	char line[256];

	return command_ask(ARGV("modinfo", "-F", "filename", "softdog"), line, sizeof(line));
}

void watchdog_device_find(const char *root, struct watchdog_device *ret)
{
	struct watchdog_device soft = {0}, one;
	char busy[sizeof(one.busy)] = "";

	for (size_t i = 0; i < WATCHDOG_PATHS; i++) {
		if (watchdog_device_look(root, watchdog_paths[i], &one) != HV_OK || one.alarm_only)
			continue;
		if (i == WATCHDOG_PATHS - 1 && !*one.identity)
			continue; /* only a second name of watchdog0 */
		if (*one.busy && !one.software)
			memcpy(busy, one.busy, sizeof(busy));
		else if (one.software)
			soft = one;
		else {
			*ret = one;
			return;
		}
	}
	*ret = soft;
	if (!*soft.path && softdog_exists()) {
		ret->software = ret->load = true;
		snprintf(ret->identity, sizeof(ret->identity), SOFTDOG);
	}
	memcpy(ret->busy, busy, sizeof(busy));
}

enum hv_rc softdog_load(const char *root, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" MODULES_FILE, root);
	static unsigned char text[] = "# clusterd's watchdog\nsoftdog\n";
	const gnutls_datum_t line = {text, sizeof(text) - 1};
	enum hv_rc rc = command_run(ARGV("modprobe", "softdog"), ret_why);

	return rc == HV_OK ? pki_file_write(path, &line, 0644, (gid_t)-1, ret_why) : rc;
}

/* ---------------------------------------------------------------- /etc/default/hvcluster */

char *watchdog_option(const char *text)
{
	const char *value = find_variable(text), *at;

	if (!value)
		return NULL;
	at = strstr(value, OPTION_NAME);
	if (!at || at > value + strcspn(value, "\n"))
		return NULL;
	at += strlen(OPTION_NAME);
	return strcspn(at, " \t\"'\n") ? hv_xstrndup(at, strcspn(at, " \t\"'\n")) : NULL;
}

char *watchdog_option_add(const char *text, const char *device)
{
	_cleanup_free_ char *has = watchdog_option(text);
	const char *value = find_variable(text), *rest;
	size_t len = strlen(text);
	int head;

	if (has)
		return hv_xstrdup(text);
	if (!value)
		return hv_xasprintf("%s%s" VARIABLE "\"" OPTION_NAME "%s\"\n", text,
				    len && text[len - 1] != '\n' ? "\n" : "", device);
	rest = value + strcspn(value, "\n");
	head = (int)(value - text);
	value += strspn(value, "\"'");
	len = strcspn(value, "\"'\n");
	return hv_xasprintf("%.*s\"%.*s%s" OPTION_NAME "%s\"%s", head, text, (int)len, value,
			    len ? " " : "", device, rest);
}
