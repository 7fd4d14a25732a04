/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/stats/host_sample.h"

#include "base/clock.h"
#include "base/file.h"
#include "hypervisor/definition/filtered_nic.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LINE_SIZE 512

static void parse_numbers(char *text, uint64_t *ret, size_t n)
{
	for (size_t i = 0; i < n; i++)
		ret[i] = strtoull(text, &text, 10);
}

/* Reads on to the line that begins with `key`. */
static bool read_numbers(FILE *f, const char *key, uint64_t *ret, size_t n)
{
	char line[LINE_SIZE];

	while (f && fgets(line, sizeof(line), f)) {
		if (strncmp(line, key, strlen(key)) != 0)
			continue;
		parse_numbers(line + strlen(key), ret, n);
		return true;
	}
	return false;
}

bool host_memory(uint64_t *ret_total_mib, uint64_t *ret_available_mib)
{
	_cleanup_fclose_ FILE *f = fopen("/proc/meminfo", "re");
	uint64_t total_kib, available_kib;

	if (!read_numbers(f, "MemTotal:", &total_kib, 1) ||
	    !read_numbers(f, "MemAvailable:", &available_kib, 1))
		return false;
	*ret_total_mib = total_kib >> 10;
	*ret_available_mib = available_kib >> 10;
	return true;
}

static void read_cpu(struct readings *r)
{
	enum { USER, NICE, SYSTEM, IDLE, IOWAIT, IRQ, SOFTIRQ, COLUMNS };
	_cleanup_fclose_ FILE *f = fopen("/proc/stat", "re");
	uint64_t t[COLUMNS];

	if (read_numbers(f, "cpu ", t, COLUMNS))
		r->value[FIGURE_CPU] = (t[USER] + t[NICE] + t[SYSTEM] + t[IRQ] + t[SOFTIRQ]) *
				       (HV_US_PER_S / (uint64_t)sysconf(_SC_CLK_TCK));
}

static void read_disks(struct readings *r)
{
	_cleanup_fclose_ FILE *f = fopen("/proc/vmstat", "re");
	uint64_t kib;

	if (read_numbers(f, "pgpgin ", &kib, 1))
		r->value[FIGURE_DISK_READ] = kib << 10;
	if (read_numbers(f, "pgpgout ", &kib, 1))
		r->value[FIGURE_DISK_WRITE] = kib << 10;
}

static bool is_adapter(const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf("/sys/class/net/%s/device", name);

	return access(path, F_OK) == 0;
}

/* Bridges, bonds and VLANs repeat the adapters' traffic: they count only on a host without any. */
static void read_network(struct readings *r)
{
	enum { RECEIVED = 0, SENT = 8, COLUMNS };
	_cleanup_fclose_ FILE *f = fopen("/proc/net/dev", "re");
	uint64_t in[2] = {0}, out[2] = {0}, column[COLUMNS];
	bool any_adapter = false;
	char line[LINE_SIZE];

	if (!f)
		return;
	while (fgets(line, sizeof(line), f)) {
		char *numbers = line + strspn(line, " ");
		const char *name = strsep(&numbers, ":");
		bool adapter;

		if (!numbers || strcmp(name, "lo") == 0 || strncmp(name, "vnet", 4) == 0 ||
		    nic_is_filter_tap(name))
			continue;
		parse_numbers(numbers, column, COLUMNS);
		adapter = is_adapter(name);
		any_adapter |= adapter;
		in[adapter] += column[RECEIVED];
		out[adapter] += column[SENT];
	}
	r->value[FIGURE_NET_IN] = in[any_adapter];
	r->value[FIGURE_NET_OUT] = out[any_adapter];
}

void host_sample(struct readings *ret)
{
	uint64_t total_mib, available_mib;

	readings_init(ret, mono_ms());
	read_cpu(ret);
	read_disks(ret);
	read_network(ret);
	if (host_memory(&total_mib, &available_mib)) {
		ret->value[FIGURE_MEMORY] = total_mib;
		ret->value[FIGURE_MEMORY_USED] = total_mib - available_mib;
	}
}
