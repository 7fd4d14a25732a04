/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/fish_text.h"

#include "base/utf8.h"
#include "hypervisor/guest/text.h"
#include "proto/message.h"

#include <stdio.h>
#include <sys/stat.h>

#define ESCAPE_LEN 4
#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-"

static char *put_escape(char *to, char byte)
{
	return to + snprintf(to, ESCAPE_LEN + 1, "\\x%02x", (uint8_t)byte);
}

/* The byte that `text` begins with an escape for; 0: none. */
static uint8_t escaped_byte(const char *text)
{
	unsigned long byte;

	if (strncmp(text, "\\x", 2) != 0 || strspn(text + 2, "0123456789abcdef") < 2)
		return 0;
	byte = strtoul((const char[]){text[2], text[3], '\0'}, NULL, 16);
	return byte < ' ' || byte > '~' || byte == '\\' ? (uint8_t)byte : 0;
}

char *name_shown(const char *raw)
{
	char *shown = hv_xcalloc(ESCAPE_LEN * strlen(raw) + 1, 1), *to = shown;

	while (*raw) {
		uint32_t c = 0;
		size_t n = utf8_decode((const uint8_t *)raw, &c);

		if (n && guest_char_safe(c) && !escaped_byte(raw)) {
			to = mempcpy(to, raw, n);
			raw += n;
		} else {
			to = put_escape(to, *raw++);
		}
	}
	return shown;
}

char *name_raw(const char *shown)
{
	char *raw = hv_xcalloc(strlen(shown) + 1, 1), *to = raw;

	while (*shown) {
		uint8_t byte = escaped_byte(shown);

		*to++ = byte ? (char)byte : *shown;
		shown += byte ? ESCAPE_LEN : 1;
	}
	return raw;
}

char *fish_quote(const char *raw)
{
	char *quoted = hv_xcalloc(ESCAPE_LEN * strlen(raw) + sizeof("\"\""), 1), *to = quoted;

	*to++ = '"';
	for (; *raw; raw++)
		to = strchr(PLAIN, *raw) ? mempcpy(to, raw, 1) : put_escape(to, *raw);
	*to = '"';
	return quoted;
}

bool fish_fits_list(const char *name)
{
	return *name && !strpbrk(name, "'\\");
}

/* A value is a number, a device or a type, so the line's last ": " ends the key. */
bool fish_next_pair(char **rest, char **ret_key, char **ret_value)
{
	for (char *line; (line = strsep(rest, "\n"));) {
		char *colon = NULL;

		for (char *at = line; (at = strstr(at, ": ")); at++)
			colon = at;
		if (!colon)
			continue;
		*colon = '\0';
		*ret_key = line + strspn(line, " ");
		*ret_value = colon + 2;
		return true;
	}
	return false;
}

static const char *type_of(long long mode)
{
	return !mode	       ? "unreadable"
	       : S_ISREG(mode) ? "file"
	       : S_ISDIR(mode) ? "folder"
	       : S_ISLNK(mode) ? "link"
			       : "other";
}

static void set_fact(Hv__GuestFile *file, const char *key, long long value)
{
	if (strcmp(key, "st_mode") == 0) {
		message_set(&file->type, type_of(value));
		file->mode = (uint32_t)(value & ALLPERMS);
		file->bytes = 0;
	} else if (strcmp(key, "st_size") == 0 && value > 0 && strcmp(file->type, "file") == 0) {
		file->bytes = (uint64_t)value;
	} else if (strcmp(key, "st_uid") == 0) {
		file->uid = (uint32_t)value;
	} else if (strcmp(key, "st_gid") == 0) {
		file->gid = (uint32_t)value;
	} else if (strcmp(key, "st_mtime_sec") == 0) {
		file->time_s = value;
	}
}

void fish_read_stats(char *output, Hv__GuestFile *const *files, size_t count)
{
	size_t begun = 0;

	for (size_t i = 0; i < count; i++)
		message_set(&files[i]->type, type_of(0));
	for (char *key, *value; fish_next_pair(&output, &key, &value);) {
		begun += strcmp(key, "st_dev") == 0;
		if (begun && begun <= count)
			set_fact(files[begun - 1], key, strtoll(value, NULL, 10));
	}
}
