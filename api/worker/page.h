/* SPDX-License-Identifier: GPL-2.0-or-later */
/* page.h - cuts the answer of a list into pages: ?limit=N&after=KEY. */
#ifndef HV_API_WORKER_PAGE_H
#define HV_API_WORKER_PAGE_H

#include "api/worker/routes.h"

#define PAGE_LIMIT_MAX 100000

struct page {
	int64_t limit; /* 0: all */
	char *after;   /* NULL: from the beginning */
};

bool route_has_pages(const struct route *route);
/* Takes the two parameters out of the values. False: they are not valid. */
bool page_read(struct json_t *values, struct page *ret);
/* Leaves the page's items in the order of their keys, and sets `next` to the next `after`, or null. */
void page_cut(const struct page *page, const struct noun *noun, struct json_t *document);
void page_done(struct page *page);

#endif
