/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * format.h - values as a person reads them: durations, moments, sizes, cleaned text.
 *
 * No I/O and no clock (the caller gives "now"). Functions that take `buf` write at most FORMAT_LEN
 * bytes there and return it.
 */
#ifndef HV_CLI_OUTPUT_FORMAT_H
#define HV_CLI_OUTPUT_FORMAT_H

#include "base/base.h"

#define FORMAT_LEN 48
#define FORMAT_NEVER UINT64_MAX /* "has not happened" in the times of a failover's report */

/* "850 ms", "4 s", "2 min 5 s", "3 h 20 min", "5 days 2 h": the two largest units at most. */
const char *format_duration(char buf[FORMAT_LEN], uint64_t ms);
/* The present by the cluster's date, which stored dates go by; before any answer by this host's. */
uint64_t format_now_ms(void);
/* Takes the cluster's date from an answer. 0: the answer has none. */
void format_set_now(uint64_t cluster_wall_ms);
/* "now", "4 s ago", "4 min ago", "3 h ago", "5 days ago"; "-" when `then_ms` is 0. A moment in the
 * future is "now". */
const char *format_ago(char buf[FORMAT_LEN], uint64_t then_ms, uint64_t now_ms);
/* "14:05:09", with the date before it when that is not today: "21 Nov 14:05:09", "2025-11-21
 * 14:05:09". Local time. */
const char *format_moment(char buf[FORMAT_LEN], uint64_t then_ms, uint64_t now_ms);
/* The first moment of a year, month, day or minute, in local time. */
bool format_parse_date(const char *text, uint64_t *ret_ms);
/* The same, or a time before now, such as "2h". */
bool format_parse_past(const char *text, uint64_t *ret_ms);
/* "2025-11-21 14:05:09". Local time. */
const char *format_date(char buf[FORMAT_LEN], uint64_t ms);
/* A number in the unit that its key ends with (_bytes, bytes_per_s, _s, _ms, _days): "20 TiB", "1 h". */
const char *format_by_key(char buf[FORMAT_LEN], const char *key, uint64_t n);
/* "512 MiB", "2.0 GiB", "31 GiB". */
const char *format_mib(char buf[FORMAT_LEN], uint64_t mib);
/* "2.0/31.2 GiB": both in the unit of the larger one. */
const char *format_mib_of(char buf[FORMAT_LEN], uint64_t used, uint64_t total);
/* "12.345 s" of microseconds, "-" for FORMAT_NEVER. */
const char *format_us(char buf[FORMAT_LEN], uint64_t us);
/* "+0.4 ms", "+12 ms", "+2.3 s" between two moments; "" if one of them has not happened. */
const char *format_step_us(char buf[FORMAT_LEN], uint64_t from_us, uint64_t to_us);

/*
 * Text from elsewhere (agents, libvirt, guests) made fit for a terminal: control
 * characters become spaces, or stay when they are a line's end or a tab and `keep_lines`; bytes
 * that are not UTF-8, and marks that change the direction of writing, become U+FFFD.
 * The caller frees.
 */
char *format_clean(const char *text, bool keep_lines);
/* The same for a text that is stored or goes to a program: lines and marks of direction stay. */
char *format_clean_data(const char *text);
/* For a command that gets pasted into a shell: in quotes, unless it needs none. The caller frees. */
char *format_shell_word(const char *text);
/* Columns that valid UTF-8 takes, one a character. */
size_t format_width(const char *text);
/* How many bytes of `text` take at most `columns` columns. */
size_t format_fit(const char *text, size_t columns);

/*
 * The number of edits that turn one word into the other, for did-you-mean: a letter more, less or
 * changed, or two letters that changed places. Words of up to 63 bytes.
 */
unsigned format_distance(const char *a, const char *b);

#endif
