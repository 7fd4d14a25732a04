/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/proc_figures.h"

#include "base/file.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#define TEXT_BYTES 8192
#define STAT_NAME 2 /* fields of /proc/PID/stat, as proc(5) numbers them */
#define STAT_STIME 15
#define PENDING "\nShdPnd:"

/* `pid` 0: a file of the host. The caller frees. */
static char *read_text(pid_t pid, const char *file)
{
	_cleanup_free_ char *path =
	    pid ? hv_xasprintf("/proc/%d/%s", (int)pid, file) : hv_xasprintf("/proc/%s", file);
	char *text = hv_xcalloc(1, TEXT_BYTES);

	file_peek(path, text, TEXT_BYTES);
	return text;
}

static uint64_t figure(const char *text, const char *key)
{
	const char *at = strstr(text, key);

	return at ? strtoull(at + strlen(key), NULL, 10) : 0;
}

bool proc_is_named(pid_t pid, const char *name)
{
	_cleanup_free_ char *text = read_text(pid, "comm");

	text[strcspn(text, "\n")] = '\0';
	return strcmp(text, name) == 0;
}

uint64_t proc_moved_bytes(pid_t pid)
{
	_cleanup_free_ char *text = read_text(pid, "io");

	return figure(text, "rchar:") + figure(text, "wchar:");
}

uint64_t proc_mapped_kib(pid_t pid)
{
	_cleanup_free_ char *text = read_text(pid, "status");

	return figure(text, "\nVmSize:");
}

uint64_t proc_resident_kib(pid_t pid)
{
	_cleanup_free_ char *text = read_text(pid, "status");

	return figure(text, "\nVmRSS:") + figure(text, "\nHugetlbPages:");
}

bool proc_is_ending(pid_t pid)
{
	_cleanup_free_ char *text = read_text(pid, "status");
	const char *signals = strstr(text, PENDING);

	return signals && (!strstr(text, "\nVmSize:") ||
			   (strtoull(signals + strlen(PENDING), NULL, 16) & (1U << (SIGKILL - 1))));
}

bool proc_is_held(pid_t pid)
{
	_cleanup_free_ char *text = read_text(pid, "stat");
	const char *at = strrchr(text, ')');

	return at && at[1] && at[2] && strchr("TtD", at[2]);
}

bool proc_is_stopped(pid_t pid)
{
	_cleanup_free_ char *text = read_text(pid, "status");

	return strstr(text, "\nState:\tT");
}

uint64_t proc_system_ms(pid_t pid)
{
	_cleanup_free_ char *text = read_text(pid, "stat");
	const char *at = strrchr(text, ')');

	for (int field = STAT_NAME; at && field < STAT_STIME; field++)
		at = strchr(at + 1, ' ');
	return at ? strtoull(at, NULL, 10) * 1000 / (uint64_t)sysconf(_SC_CLK_TCK) : 0;
}

uint64_t proc_host_memory_kib(void)
{
	_cleanup_free_ char *text = read_text(0, "meminfo");

	return figure(text, "MemTotal:");
}

uint64_t proc_unwritten_kib(void)
{
	_cleanup_free_ char *text = read_text(0, "meminfo");

	return figure(text, "\nDirty:") + figure(text, "\nWriteback:");
}

uint64_t proc_oom_kills(void)
{
	_cleanup_free_ char *text = read_text(0, "vmstat");

	return figure(text, "\noom_kill ");
}
