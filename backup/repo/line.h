/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * line.h - keeps the line to a target full, with requests side by side.
 *
 * Many threads wait for answers, and few work on them: each of those has a *seat*. So a distant
 * bucket takes no more of the host's processors than a folder does.
 */
#ifndef HV_BACKUP_REPO_LINE_H
#define HV_BACKUP_REPO_LINE_H

#include "backup/repo/store.h"

#define LINE_SEATS 4

struct line_job {
	size_t count;
	uint64_t largest; /* bytes of an answer; bounds the memory of those that are under way */
	/* Makes request `i`. The requests begin in their order. */
	struct bytes (*ask)(void *user, size_t i);
	/* May be NULL. May change the answer, which is freed afterwards. */
	void (*use)(void *user, size_t i, struct bytes answer, size_t seat);
	void *user;
};
/* Returns when all are done. */
void line_run(const struct store *s, const struct line_job *job);

/* Is the wait for an answer so long that reading ahead and writing behind are worth their memory? */
bool line_is_long(const struct store *s);

/* Work that goes on beside its caller. */
struct errand {
	pthread_t thread;
	bool running;
};
void errand_start(struct errand *e, void *(*work)(void *user), void *user);
/* Does nothing unless it was started. */
void errand_await(struct errand *e);

#endif
