/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * parallel.h - runs functions that may hang (storage, DNS, other hosts), each in a process of its
 * own, with one deadline for all.
 *
 * The caller fills a message with the outcome "no answer". The function changes its process's copy,
 * which replaces the caller's message if the function returns in time.
 */
#ifndef HV_SETUP_CHECK_PARALLEL_H
#define HV_SETUP_CHECK_PARALLEL_H

#include "proto/check.pb-c.h"
#include "proto/message.h"

#define PARALLEL_NO_ANSWER "no answer in time"

struct parallel {
	struct parallel_task *tasks;
	size_t count;
};

/* `slot`: the address of the pointer to the message; it must stay valid until parallel_wait(). */
void parallel_start(struct parallel *p, void *slot, void (*run)(void *message, const void *arg),
		    const void *arg);
/* Processes that are late are killed and not waited for: they may hang in the kernel. */
void parallel_wait(struct parallel *p, unsigned timeout_ms);

#endif
