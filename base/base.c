/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/base.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#define SMALL 1024	/* bytes */
#define LARGE (1 << 20) /* below it one page after the other costs little */
#define HUGE_PAGE ((size_t)2 << 20)

hv_panic_hook hv_on_panic;

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>

/* With --enable-sanitize=trap undefined behaviour is a SIGILL, which then gets a report with the stack. */
__attribute__((visibility("default"))) const char *__asan_default_options(void)
{
	return "handle_sigill=2";
}
#endif

void hv_panic(const char *file, int line, const char *what)
{
	if (hv_on_panic)
		hv_on_panic(file, line, what);
	fprintf(stderr, "hvcluster: internal error at %s:%d: %s\n", file, line, what);
	abort();
}

/* Not cleared; never NULL. */
static void *new_bytes(size_t n)
{
	void *p = malloc(n ? n : 1);

	hv_assert(p);
	return p;
}

void *hv_xcalloc(size_t count, size_t size)
{
	void *p;

	/* glibc's calloc() passes by its cache of small blocks, and most of ours are small. */
	if (count <= SMALL && size <= SMALL && count * size <= SMALL)
		return memset(new_bytes(count * size), 0, count * size);
	p = calloc(count ? count : 1, size ? size : 1);
	hv_assert(p);
	return p;
}

void *hv_xrealloc(void *p, size_t count, size_t size)
{
	void *q;

	hv_assert(size && count <= SIZE_MAX / size);
	if (count == 0)
		count = 1;
	q = realloc(p, count * size);
	hv_assert(q);
	return q;
}

void *hv_xmalloc_large(size_t *size)
{
	void *p = NULL;

	if (*size < LARGE)
		return new_bytes(*size);
	*size = (*size + HUGE_PAGE - 1) / HUGE_PAGE * HUGE_PAGE;
	if (posix_memalign(&p, HUGE_PAGE, *size) != 0)
		p = NULL;
	hv_assert(p);
	/* Both are hints: where the kernel does not take them, pages come one by one. */
	madvise(p, *size, MADV_HUGEPAGE);
#ifdef MADV_POPULATE_WRITE
	madvise(p, *size, MADV_POPULATE_WRITE);
#endif
	return p;
}

void *hv_xcalloc_large(size_t count, size_t size)
{
	size_t bytes = count * size;
	void *p;

	hv_assert(size && count <= SIZE_MAX / 2 / size);
	if (bytes < LARGE)
		return hv_xcalloc(count, size);
	p = hv_xmalloc_large(&bytes);
	return memset(p, 0, count * size);
}

void *hv_xmemdup(const void *p, size_t n)
{
	void *q = new_bytes(n);

	if (n)
		memcpy(q, p, n);
	return q;
}

char *hv_xstrndup(const char *s, size_t n)
{
	size_t len = strnlen(s, n);
	char *q = new_bytes(len + 1);

	memcpy(q, s, len);
	q[len] = '\0';
	return q;
}

char *hv_xstrdup(const char *s)
{
	return hv_xstrndup(s, strlen(s));
}

char *hv_xvasprintf(const char *fmt, va_list ap)
{
	va_list again;
	int n;
	char *q;

	va_copy(again, ap);
	n = vsnprintf(NULL, 0, fmt, again);
	va_end(again);
	hv_assert(n >= 0);
	q = new_bytes((size_t)n + 1);
	vsnprintf(q, (size_t)n + 1, fmt, ap);
	return q;
}

char *hv_xasprintf(const char *fmt, ...)
{
	va_list ap;
	char *q;

	va_start(ap, fmt);
	q = hv_xvasprintf(fmt, ap);
	va_end(ap);
	return q;
}

bool hv_parse_number(const char *text, int64_t min, int64_t max, int64_t *ret)
{
	char *end;
	long long n;

	/* strtoll(3) would skip spaces and take "+5". */
	if (!(*text >= '0' && *text <= '9') && !(*text == '-' && text[1] >= '0' && text[1] <= '9'))
		return false;
	errno = 0;
	n = strtoll(text, &end, 10);
	if (errno || *end || n < min || n > max)
		return false;
	*ret = n;
	return true;
}
