/* SPDX-License-Identifier: GPL-2.0-or-later */
/* seeds.h - what write_seeds is made of: each function writes the seeds of some fuzzers. */
#ifndef HV_TESTS_SEEDS_H
#define HV_TESTS_SEEDS_H

#include "proto/log.pb-c.h"

#include <stddef.h>
#include <stdint.h>

/* The first byte of fuzz_join's input, and the word that stands for a right secret. */
enum { JOIN_FROM_MEMBER = 1, JOIN_QUERIES_ONLY = 2 };
#define JOIN_RIGHT "right"
/* The first byte of fuzz_site. */
enum {
	SITE_PAIRED = 1,
	SITE_NO_CERTIFICATE = 2,
	SITE_TO_LINK = 4,
	SITE_ASKS_OFFER = 8,
	SITE_ASKS_PRESENCE = 16
};
#define SITE_RIGHT "the right secret, of 32 letters."
#define SITE_UUID "5c0ffee0-0000-4000-8000-000000000001"

/* DIR/folder/name */
void seed_save(const char *folder, const char *name, const void *data, size_t len);

void seeds_of_log(void);   /* peer, boot */
void seeds_of_brain(void); /* event, snapshot, history, backup */
void seeds_of_hosts(void); /* join, query, image */
void seeds_of_ipc(void);   /* control, hv_message */

#endif
