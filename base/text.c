/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text.h"

void text_set(char **field, const char *text)
{
	char *copy = hv_xstrdup(text);

	free(*field);
	*field = copy;
}

void text_set_optional(char **field, const char *text)
{
	char *copy = text && *text ? hv_xstrndup(text, HV_TEXT_MAX) : NULL;

	free(*field);
	*field = copy;
}

void texts_set(char ***list, size_t *count, char *const *from, size_t n)
{
	for (size_t i = 0; i < *count; i++)
		free((*list)[i]);
	free(*list);
	*list = n ? hv_xcalloc(n, sizeof(char *)) : NULL;
	for (*count = 0; *count < n; (*count)++)
		(*list)[*count] = hv_xstrdup(from[*count]);
}

size_t texts_place(char *const *list, size_t count, const char *text)
{
	size_t at = 0;

	while (at < count && strcmp(list[at], text) != 0)
		at++;
	return at;
}

bool texts_have(char *const *list, size_t count, const char *text)
{
	return texts_place(list, count, text) < count;
}

bool texts_drop(char **list, size_t *count, const char *text)
{
	size_t at = texts_place(list, *count, text);

	if (at == *count)
		return false;
	free(list[at]);
	memmove((void *)(list + at), (void *)(list + at + 1), (--*count - at) * sizeof(*list));
	return true;
}

char *names_joined(char *const *names, size_t count)
{
	struct buffer text = {0};

	for (size_t i = 0; i < count; i++)
		buffer_join(&text, ", ", "%s", names[i]);
	return buffer_take(&text);
}

char *hex_of(const void *bytes, size_t len)
{
	char *hex = hv_xcalloc(2 * len + 1, 1);

	for (size_t i = 0; i < len; i++)
		snprintf(hex + 2 * i, 3, "%02x", ((const uint8_t *)bytes)[i]);
	return hex;
}

bool text_starts(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool text_ends(const char *text, const char *suffix)
{
	size_t len = strlen(text), n = strlen(suffix);

	return len >= n && strcmp(text + len - n, suffix) == 0;
}

bool text_mentions(const char *sentence, const char *part)
{
	return strstr(sentence, part);
}

const char *text_after(const char *text, const char *prefix)
{
	return text_starts(text, prefix) ? text + strlen(prefix) : NULL;
}

void buffer_add(struct buffer *b, const void *bytes, size_t len)
{
	if (b->size - b->len <= len) {
		b->size = b->len + (len > b->len ? len : b->len) + 1;
		b->data = hv_xrealloc(b->data, b->size, 1);
	}
	if (len)
		memcpy(b->data + b->len, bytes, len);
	b->len += len;
	b->data[b->len] = '\0';
}

static _printf_(2, 0) void add_formatted(struct buffer *b, const char *fmt, va_list ap)
{
	_cleanup_free_ char *text = hv_xvasprintf(fmt, ap);

	buffer_add(b, text, strlen(text));
}

void buffer_printf(struct buffer *b, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add_formatted(b, fmt, ap);
	va_end(ap);
}

void buffer_join(struct buffer *b, const char *separator, const char *fmt, ...)
{
	va_list ap;

	if (b->len)
		buffer_add(b, separator, strlen(separator));
	va_start(ap, fmt);
	add_formatted(b, fmt, ap);
	va_end(ap);
}

char *buffer_take(struct buffer *b)
{
	char *data = b->data ? b->data : hv_xstrdup("");

	*b = (struct buffer){0};
	return data;
}

void buffer_done(struct buffer *b)
{
	free(b->data);
	*b = (struct buffer){0};
}

const char *path_base(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

static size_t without_final_slashes(const char *path, size_t len)
{
	while (len > 1 && path[len - 1] == '/')
		len--;
	return len;
}

char *path_parent(const char *path)
{
	size_t len = without_final_slashes(path, strlen(path));

	while (len && path[len - 1] != '/')
		len--;
	return len ? hv_xstrndup(path, without_final_slashes(path, len)) : hv_xstrdup(".");
}

char *path_join(const char *folder, const char *name)
{
	return hv_xasprintf("%s/%s", folder, name);
}
