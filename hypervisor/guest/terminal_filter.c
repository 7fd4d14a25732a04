/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/terminal_filter.h"

#include "base/utf8.h"
#include "hypervisor/guest/text.h"

#include <stdio.h>
#include <string.h>

#define ESC 0x1b
#define DIGITS "0123456789"
#define DIGITS_MAX 4 /* larger counts keep some terminals busy */

enum verdict { HOLD, PASS, DROP };

static bool is_one_of(uint8_t c, const char *set)
{
	return c && strchr(set, c);
}

/* `list` has a '|' before and after each entry. */
static bool is_listed(const char *text, size_t len, const char *list)
{
	char entry[TERMINAL_SEQUENCE_MAX + 3];

	snprintf(entry, sizeof(entry), "|%.*s|", (int)len, text);
	return strstr(list, entry) != NULL;
}

static bool csi_allowed(const char *parameters, size_t len, uint8_t final)
{
	/* Insert, cursor keys, wrap, cursor visibility, alternate screen, bracketed paste. */
	if (final == 'h' || final == 'l')
		return is_listed(parameters, len, "|4|?1|?7|?25|?1049|?2004|");
	if (final == 'J') /* 3 erases the scrollback */
		return is_listed(parameters, len, "||0|1|2|");
	/* With several parameters, T starts mouse tracking. */
	if (strspn(parameters, final == 'T' ? DIGITS : DIGITS ";:") != len)
		return false;
	for (size_t i = 0; i < len; i++)
		if (strspn(parameters + i, DIGITS) > DIGITS_MAX)
			return false;
	return is_one_of(final, "@ABCDEFGHKLMPSTXZ`dfmrsu");
}

static enum verdict judge_text(struct terminal_filter *f, uint8_t c)
{
	if (c == ESC || utf8_announced(c) > 1) {
		f->state = c == ESC ? TERMINAL_ESCAPE : TERMINAL_UTF8;
		return HOLD;
	}
	return (c >= ' ' && c <= '~') || is_one_of(c, "\b\t\n\r\016\017") ? PASS : DROP;
}

static enum verdict judge_utf8(const struct terminal_filter *f)
{
	uint32_t c = 0;

	if (f->n_held < utf8_announced((uint8_t)f->held[0]))
		return HOLD;
	return utf8_decode((const uint8_t *)f->held, &c) && guest_char_safe(c) ? PASS : DROP;
}

static enum verdict judge_escape(struct terminal_filter *f, uint8_t c)
{
	if (f->n_held == 2 && is_one_of(c, "[]PX^_k")) {
		f->state = c == '[' ? TERMINAL_CSI : TERMINAL_STRING;
		return HOLD;
	}
	if (c < '0')
		return HOLD;
	return is_listed(f->held + 1, f->n_held - 1, "|7|8|D|E|M|=|>|(0|(B|)0|)B|") ? PASS : DROP;
}

/* `c` is the last byte held. */
static enum verdict judge(struct terminal_filter *f, uint8_t c)
{
	switch (f->state) {
	case TERMINAL_TEXT:
		return judge_text(f, c);
	case TERMINAL_UTF8:
		return judge_utf8(f);
	case TERMINAL_ESCAPE:
		return judge_escape(f, c);
	case TERMINAL_CSI:
		if (c < '@')
			return HOLD;
		return csi_allowed(f->held + 2, f->n_held - 3, c) ? PASS : DROP;
	case TERMINAL_STRING:
		f->n_held = 0;
		break;
	}
	return HOLD;
}

/* Any control character ends a string, so that an unterminated one does not silence the console. */
static bool interrupts(const struct terminal_filter *f, uint8_t c)
{
	if (f->state == TERMINAL_UTF8)
		return c >> 6 != 2;
	return c < ' ' || f->n_held == TERMINAL_SEQUENCE_MAX;
}

size_t terminal_filter(struct terminal_filter *f, const uint8_t *in, size_t len, uint8_t *out)
{
	size_t used = 0;

	for (size_t i = 0; i < len; i++) {
		enum verdict verdict;

		if (interrupts(f, in[i]))
			*f = (struct terminal_filter){0};
		f->held[f->n_held++] = (char)in[i];
		verdict = judge(f, in[i]);
		if (verdict == PASS) {
			memcpy(out + used, f->held, f->n_held);
			used += f->n_held;
		}
		if (verdict != HOLD)
			*f = (struct terminal_filter){0};
	}
	return used;
}
