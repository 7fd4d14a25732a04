/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/domain_log.h"

#include "base/clock.h"
#include "proto/ids.h"

#include <ctype.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define STARTS "starting up"
#define ENDS "shutting down, reason="

/*
 * Length of "2026-01-01 10:00:00.000+0000: ", which libvirt puts before its lines; 0: the line has
 * none.
 */
static size_t time_len(const char *line, size_t len)
{
	static const char form[] = "dddd-dd-dd dd:dd:dd.ddd+dddd: ";

	if (len < sizeof(form) - 1)
		return 0;
	for (size_t i = 0; i < sizeof(form) - 1; i++) {
		bool digit = isdigit((unsigned char)line[i]) != 0;

		if (form[i] == 'd' ? !digit : form[i] != line[i])
			return 0;
	}
	return sizeof(form) - 1;
}

static bool begins(const char *s, size_t len, const char *word)
{
	return len >= strlen(word) && memcmp(s, word, strlen(word)) == 0;
}

static Hv__Cause cause_of(const char *reason, size_t len)
{
	static const struct {
		const char *reason;
		Hv__Cause cause;
	} ends[] = {
	    {"migrated", HV__CAUSE__CAUSE_MIGRATED},
	    {"shutdown", HV__CAUSE__CAUSE_GUEST_SHUTDOWN},
	};

	for (size_t i = 0; i < ARRAY_SIZE(ends); i++)
		if (len == strlen(ends[i].reason) && memcmp(reason, ends[i].reason, len) == 0)
			return ends[i].cause;
	return HV__CAUSE__CAUSE_NONE;
}

Hv__Cause domain_log_says(const char *text, size_t len)
{
	Hv__Cause cause = HV__CAUSE__CAUSE_NONE;

	while (len > 0) {
		const char *end = memchr(text, '\n', len);
		size_t line = end ? (size_t)(end - text) : len, at = time_len(text, line);

		if (at && begins(text + at, line - at, STARTS))
			cause = HV__CAUSE__CAUSE_NONE;
		else if (at && begins(text + at, line - at, ENDS))
			cause = cause_of(text + at + strlen(ENDS), line - at - strlen(ENDS));
		line += end != NULL;
		text += line;
		len -= line;
	}
	return cause;
}

static bool before_boot(time_t at)
{
	struct timespec now, up;

	clock_gettime(CLOCK_REALTIME, &now);
	clock_gettime(CLOCK_BOOTTIME, &up);
	return at < now.tv_sec - up.tv_sec;
}

Hv__Cause domain_log_cause(const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf(DOMAIN_LOG_DIR "/%s.log", name);
	_cleanup_free_ char *text = NULL;
	Hv__Cause cause;
	struct stat st;
	ssize_t n = 0;
	int fd;

	if (!hv_name_valid(name))
		return HV__CAUSE__CAUSE_NONE;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	if (fd < 0)
		return HV__CAUSE__CAUSE_NONE;
	text = hv_xcalloc(1, DOMAIN_LOG_TAIL);
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
		n = pread(fd, text, DOMAIN_LOG_TAIL,
			  st.st_size > DOMAIN_LOG_TAIL ? st.st_size - DOMAIN_LOG_TAIL : 0);
	close(fd);
	cause = n > 0 ? domain_log_says(text, (size_t)n) : HV__CAUSE__CAUSE_NONE;
	return cause == HV__CAUSE__CAUSE_GUEST_SHUTDOWN && before_boot(st.st_mtime)
		   ? HV__CAUSE__CAUSE_NONE
		   : cause;
}

uint64_t domain_log_left_us(const char *name, clockid_t clock)
{
	_cleanup_free_ char *path = hv_xasprintf(DOMAIN_LOG_DIR "/%s.log", name);
	uint64_t changed_us, wall_us, ago_us, now_us;
	struct stat st;

	if (!domain_log_left(name) || stat(path, &st) < 0)
		return 0;
	changed_us =
	    (uint64_t)st.st_mtim.tv_sec * HV_US_PER_S + (uint64_t)st.st_mtim.tv_nsec / 1000;
	wall_us = clock_us(CLOCK_REALTIME);
	ago_us = wall_us > changed_us ? wall_us - changed_us : 0;
	now_us = clock_us(clock);
	return now_us > ago_us ? now_us - ago_us : 1;
}
