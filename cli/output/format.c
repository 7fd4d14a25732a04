/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/format.h"

#include "base/text.h"
#include "base/plural.h"
#include "base/size.h"
#include "base/clock.h"
#include "base/duration.h"
#include "base/utf8.h"
#include "cli/access/stand_in.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define MINUTE 60
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

static const struct unit {
	unsigned seconds;
	const char *one, *many;
} units[] = {
    {DAY, "day", "days"},
    {HOUR, "h", "h"},
    {MINUTE, "min", "min"},
    {1, "s", "s"},
};

/* The largest unit that fits into `s` at least once; for 0 the last one. */
static size_t largest_unit(uint64_t s)
{
	size_t i = 0;

	while (i + 1 < ARRAY_SIZE(units) && s < units[i].seconds)
		i++;
	return i;
}

static const char *unit_name(const struct unit *u, uint64_t n)
{
	return n == 1 ? u->one : u->many;
}

const char *format_duration(char buf[FORMAT_LEN], uint64_t ms)
{
	uint64_t s = ms / 1000, n, rest;
	size_t i = largest_unit(s);

	if (s == 0) {
		snprintf(buf, FORMAT_LEN, "%" PRIu64 " ms", ms);
		return buf;
	}
	n = s / units[i].seconds;
	rest = s % units[i].seconds;
	if (i + 1 < ARRAY_SIZE(units) && rest / units[i + 1].seconds) {
		uint64_t m = rest / units[i + 1].seconds;

		snprintf(buf, FORMAT_LEN, "%" PRIu64 " %s %" PRIu64 " %s", n,
			 unit_name(&units[i], n), m, unit_name(&units[i + 1], m));
	} else {
		snprintf(buf, FORMAT_LEN, "%" PRIu64 " %s", n, unit_name(&units[i], n));
	}
	return buf;
}

static uint64_t told_wall_ms, told_us;

uint64_t format_now_ms(void)
{
	return told_wall_ms ? told_wall_ms + (boot_us() - told_us) / HV_US_PER_MS : wall_ms();
}

void format_set_now(uint64_t cluster_wall_ms)
{
	told_wall_ms = cluster_wall_ms;
	told_us = boot_us();
}

const char *format_ago(char buf[FORMAT_LEN], uint64_t then_ms, uint64_t now_ms)
{
	uint64_t s = then_ms < now_ms ? (now_ms - then_ms) / 1000 : 0;
	size_t i = largest_unit(s);

	if (then_ms == 0)
		return "-";
	if (s == 0)
		return "now";
	s /= units[i].seconds;
	snprintf(buf, FORMAT_LEN, "%" PRIu64 " %s ago", s, unit_name(&units[i], s));
	return buf;
}

const char *format_moment(char buf[FORMAT_LEN], uint64_t then_ms, uint64_t now_ms)
{
	time_t then = (time_t)(then_ms / 1000), now = (time_t)(now_ms / 1000);
	struct tm t, today;

	if (then_ms == 0 || !localtime_r(&then, &t) || !localtime_r(&now, &today))
		return "-";
	if (t.tm_year != today.tm_year)
		strftime(buf, FORMAT_LEN, "%Y-%m-%d %H:%M:%S", &t);
	else if (t.tm_yday != today.tm_yday)
		strftime(buf, FORMAT_LEN, "%d %b %H:%M:%S", &t);
	else
		strftime(buf, FORMAT_LEN, "%H:%M:%S", &t);
	return buf;
}

/* GiB in tenths, rounded. */
static uint64_t gib_tenths(uint64_t mib)
{
	return mib / 1024 * 10 + (mib % 1024 * 10 + 512) / 1024;
}

const char *format_by_key(char buf[FORMAT_LEN], const char *key, uint64_t n)
{
	const char *unit = n && strrchr(key, '_') ? strrchr(key, '_') : "";

	if (n && strcmp(key, "bytes_per_s") == 0)
		snprintf(buf, FORMAT_LEN, "%s/s", HV_SIZE_TEXT(n));
	else if (strcmp(unit, "_bytes") == 0)
		snprintf(buf, FORMAT_LEN, "%s", HV_SIZE_TEXT(n));
	else if (strcmp(unit, "_s") == 0 || strcmp(unit, "_ms") == 0)
		format_duration(buf, unit[1] == 's' ? n * 1000 : n);
	else if (strcmp(unit, "_days") == 0)
		snprintf(buf, FORMAT_LEN, "%llu day%s", (unsigned long long)n, plural(n));
	else
		snprintf(buf, FORMAT_LEN, "%llu", (unsigned long long)n);
	return buf;
}

const char *format_mib(char buf[FORMAT_LEN], uint64_t mib)
{
	uint64_t tenths = gib_tenths(mib);

	if (mib < 1024)
		snprintf(buf, FORMAT_LEN, "%" PRIu64 " MiB", mib);
	else
		snprintf(buf, FORMAT_LEN, "%" PRIu64 ".%" PRIu64 " GiB", tenths / 10, tenths % 10);
	return buf;
}

const char *format_mib_of(char buf[FORMAT_LEN], uint64_t used, uint64_t total)
{
	uint64_t u = gib_tenths(used), t = gib_tenths(total);

	if (total < 1024)
		snprintf(buf, FORMAT_LEN, "%" PRIu64 "/%" PRIu64 " MiB", used, total);
	else
		snprintf(buf, FORMAT_LEN, "%" PRIu64 ".%" PRIu64 "/%" PRIu64 ".%" PRIu64 " GiB",
			 u / 10, u % 10, t / 10, t % 10);
	return buf;
}

const char *format_us(char buf[FORMAT_LEN], uint64_t us)
{
	uint64_t ms = us / 1000;

	if (us == FORMAT_NEVER)
		return "-";
	snprintf(buf, FORMAT_LEN, "%" PRIu64 ".%03" PRIu64 " s", ms / 1000, ms % 1000);
	return buf;
}

const char *format_step_us(char buf[FORMAT_LEN], uint64_t from_us, uint64_t to_us)
{
	uint64_t us = to_us - from_us;

	if (from_us == FORMAT_NEVER || to_us == FORMAT_NEVER || to_us < from_us)
		return "";
	if (us < 10000)
		snprintf(buf, FORMAT_LEN, "+%" PRIu64 ".%" PRIu64 " ms", us / 1000,
			 us % 1000 / 100);
	else if (us < 1000000)
		snprintf(buf, FORMAT_LEN, "+%" PRIu64 " ms", us / 1000);
	else
		snprintf(buf, FORMAT_LEN, "+%" PRIu64 ".%" PRIu64 " s", us / 1000000,
			 us % 1000000 / 100000);
	return buf;
}

/* ---------------------------------------------------------------- text */

static char *cleaned(const char *text, bool keep_lines, bool keep_marks)
{
	_cleanup_free_ char *named = stand_in_names(text);
	const uint8_t *p = (const uint8_t *)(named ? named : text);
	char *clean = hv_xcalloc(3, strlen((const char *)p) + 1), *q = clean;

	while (*p) {
		uint32_t c = 0;
		size_t n = utf8_decode(p, &c);

		if (n == 0) {
			memcpy(q, UTF8_REPLACEMENT, 3);
			q += 3;
			p++;
			continue;
		}
		if (unicode_is_control(c) && !(keep_lines && (*p == '\n' || *p == '\t')))
			*q++ = ' ';
		else if (unicode_rearranges(c) && !keep_marks)
			q = mempcpy(q, UTF8_REPLACEMENT, 3);
		else
			q = (char *)memcpy(q, p, n) + n;
		p += n;
	}
	return clean;
}

char *format_clean(const char *text, bool keep_lines)
{
	return cleaned(text, keep_lines, false);
}

char *format_clean_data(const char *text)
{
	return cleaned(text, true, true);
}

static bool starts_character(char c)
{
	return ((uint8_t)c & 0xc0) != 0x80;
}

size_t format_width(const char *text)
{
	size_t n = 0;

	for (; *text; text++)
		n += starts_character(*text);
	return n;
}

size_t format_fit(const char *text, size_t columns)
{
	size_t i = 0;

	for (; text[i]; i++) {
		if (starts_character(text[i]) && columns-- == 0)
			break;
	}
	return i;
}

unsigned format_distance(const char *a, const char *b)
{
	unsigned rows[3][64]; /* the present row and the two before it */
	size_t la = strnlen(a, 63), lb = strnlen(b, 63);

	for (size_t j = 0; j <= lb; j++)
		rows[0][j] = (unsigned)j;
	for (size_t i = 1; i <= la; i++) {
		unsigned *row = rows[i % 3];
		const unsigned *above = rows[(i + 2) % 3], *second = rows[(i + 1) % 3];

		row[0] = (unsigned)i;
		for (size_t j = 1; j <= lb; j++) {
			unsigned best = above[j - 1] + (a[i - 1] != b[j - 1]);

			if (above[j] + 1 < best)
				best = above[j] + 1;
			if (row[j - 1] + 1 < best)
				best = row[j - 1] + 1;
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] &&
			    second[j - 2] + 1 < best)
				best = second[j - 2] + 1;
			row[j] = best;
		}
	}
	return rows[la % 3][lb];
}

bool format_parse_date(const char *text, uint64_t *ret_ms)
{
	static const char *const forms[] = {"%Y",    "%Y-%m", "%F",   "%F %R",
					    "%F %T", "%FT%R", "%FT%T"};

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		struct tm tm = {.tm_mday = 1, .tm_isdst = -1};
		const char *rest = strptime(text, forms[i], &tm);
		int day = tm.tm_mday; /* mktime() turns 30 February into March */
		time_t seconds = rest && !*rest ? mktime(&tm) : -1;

		if (seconds >= 0 && tm.tm_mday == day) {
			*ret_ms = (uint64_t)seconds * 1000;
			return true;
		}
	}
	return false;
}

bool format_parse_past(const char *text, uint64_t *ret_ms)
{
	uint64_t now_ms = format_now_ms(), ago_s;

	if (!duration_parse(text, 0, &ago_s))
		return format_parse_date(text, ret_ms);
	*ret_ms = ago_s * 1000 < now_ms ? now_ms - ago_s * 1000 : 0;
	return true;
}

const char *format_date(char buf[FORMAT_LEN], uint64_t ms)
{
	time_t seconds = (time_t)(ms / 1000);
	struct tm tm;

	return localtime_r(&seconds, &tm) && strftime(buf, FORMAT_LEN, "%F %T", &tm) ? buf : "?";
}

#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-:+,="

char *format_shell_word(const char *text)
{
	_cleanup_buffer_ struct buffer word = {0};

	if (*text && !text[strspn(text, PLAIN_CHARACTERS)])
		return hv_xstrdup(text);
	for (const char *at = text; *at; at++)
		buffer_add(&word, *at == '\'' ? "'\\''" : at, *at == '\'' ? strlen("'\\''") : 1);
	return hv_xasprintf("'%s'", word.len ? word.data : "");
}
