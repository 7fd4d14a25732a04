/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The machine and its software, for `host show`. */
#include "base/file.h"
#include "base/text.h"
#include "hypervisor/query/query.h"
#include "hypervisor/query/waiting_updates.h"

#include <sys/sysinfo.h>
#include <sys/utsname.h>

#define REBOOT_MARK "/run/reboot-required" /* as for a roll */

/* Takes the value of the first line "KEY: VALUE" or KEY="VALUE". */
static void read_value(const char *path, const char *key, char **field)
{
	_cleanup_fclose_ FILE *file = fopen(path, "re");
	char line[HV_TEXT_MAX];

	while (file && !**field && fgets(line, sizeof(line), file)) {
		char *value = line + strlen(key);

		if (!text_starts(line, key))
			continue;
		value += strspn(value, " \t:=\"'");
		value[strcspn(value, "\"\n")] = '\0';
		message_set(field, value);
	}
}

static void read_version(virConnectPtr v, int (*get)(virConnectPtr, unsigned long *), char **field)
{
	unsigned long n = 0;
	char text[64];

	if (!v || get(v, &n) != 0 || !n)
		return;
	snprintf(text, sizeof(text), "%lu.%lu.%lu", n / 1000000, n / 1000 % 1000, n % 1000);
	message_set(field, text);
}

enum hv_rc query_facts(struct query *q, const Hv__NoArguments *request _unused_,
		       Hv__MachineFacts *reply)
{
	struct sysinfo system;
	struct utsname names;

	read_value("/proc/cpuinfo", "model name", &reply->cpu_model);
	read_value("/etc/os-release", "PRETTY_NAME", &reply->system);
	if (uname(&names) == 0)
		message_set(&reply->kernel, names.release);
	if (sysinfo(&system) == 0)
		reply->uptime_s = (uint64_t)system.uptime;
	reply->updates = waiting_updates();
	reply->reboot_needed = access(REBOOT_MARK, F_OK) == 0;
	read_version(query_libvirt(q), virConnectGetVersion, &reply->qemu);
	read_version(query_libvirt(q), virConnectGetLibVersion, &reply->libvirt);
	return HV_OK;
}
