/* SPDX-License-Identifier: GPL-2.0-or-later */
/* target_box.h - the target of a test, and its verbs with texts in place of bytes. */
#ifndef HV_TESTS_TARGET_BOX_H
#define HV_TESTS_TARGET_BOX_H

#include "backup/target/target.h"

#include <criterion/criterion.h>
#include <ftw.h>
#include <gcrypt.h>
#include <stdio.h>

/* Each test is a process of its own. */
static struct target *target;
static char *why;	   /* of the last call */
static char answer[16384]; /* of the last get() or list() */
static char box[64];	   /* a temporary folder */

static inline char **new_why(void)
{
	free(steal_ptr(why));
	return &why;
}

static inline int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	return remove(path);
}

static inline void close_target(void)
{
	if (target)
		target->kind->close(target);
	target = NULL;
}

static inline void close_box(void)
{
	close_target();
	new_why();
	if (*box)
		nftw(box, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

static inline void make_box(void)
{
	snprintf(box, sizeof(box), "/tmp/hv-target-XXXXXX");
	cr_assert_not_null(mkdtemp(box));
}

static inline enum hv_rc open_folder(const char *location)
{
	Hv__BackupTarget config = HV__BACKUP_TARGET__INIT;

	close_target();
	config.location = (char *)location;
	return target_open_folder(&config, &target, new_why());
}

static inline enum hv_rc open_s3(const char *location, const char *region, const char *key_id,
				 const char *secret_key)
{
	Hv__BackupTarget config = HV__BACKUP_TARGET__INIT;

	close_target();
	gcry_check_version(NULL);
	config.location = (char *)location;
	config.region = (char *)region;
	config.key_id = (char *)key_id;
	config.secret_key = (char *)secret_key;
	return target_open_s3(&config, &target, new_why());
}

static inline enum hv_rc put(const char *name, const char *text)
{
	return target->kind->put(target, name, (struct bytes){(uint8_t *)text, strlen(text)},
				 new_why());
}

static inline enum hv_rc get(const char *name, uint64_t offset, size_t len)
{
	_cleanup_bytes_ struct bytes got = {0};
	enum hv_rc rc = target->kind->get(target, name, offset, len, &got, new_why());

	snprintf(answer, sizeof(answer), "%.*s", (int)got.len, got.data ? (char *)got.data : "");
	return rc;
}

static inline enum hv_rc drop(const char *name)
{
	return target->kind->remove(target, name, new_why());
}

struct listing {
	char *lines[16];
	size_t count;
};

static inline void add_line(const char *name, uint64_t size, void *user)
{
	struct listing *l = user;

	cr_assert_lt(l->count, ARRAY_SIZE(l->lines));
	l->lines[l->count++] = hv_xasprintf("%s:%llu", name, (unsigned long long)size);
}

static inline int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Answers "NAME:SIZE NAME:SIZE", sorted. With NULL, the folders in the location. */
static inline enum hv_rc list(const char *folder)
{
	struct listing l = {0};
	enum hv_rc rc = folder ? target->kind->list(target, folder, add_line, &l, new_why())
			       : target->kind->list_top(target, add_line, &l, new_why());

	qsort(l.lines, l.count, sizeof(l.lines[0]), by_text);
	answer[0] = '\0';
	for (size_t i = 0; i < l.count; i++) {
		size_t used = strlen(answer);
		snprintf(answer + used, sizeof(answer) - used, "%s%s", i ? " " : "", l.lines[i]);
		free(l.lines[i]);
	}
	return rc;
}

#define works(call) cr_assert_eq(call, HV_OK, "%s: %s", #call, why)

#define gives(call, text)                                                                          \
	do {                                                                                       \
		works(call);                                                                       \
		cr_assert_str_eq(answer, text, "%s gives '%s'", #call, answer);                    \
	} while (0)

#define fails(call, rc, words)                                                                     \
	do {                                                                                       \
		enum hv_rc _rc = (call);                                                           \
		cr_assert(_rc == (rc) && why && strstr(why, words), "%s gives %s: %s", #call,      \
			  hv_rc_name(_rc), why);                                                   \
	} while (0)

static inline void every_verb_fails(const char *words)
{
	fails(get("vm/file", 0, SIZE_MAX), HV_FAILED, words);
	fails(list("vm"), HV_FAILED, words);
	fails(list(NULL), HV_FAILED, words);
	fails(drop("vm/file"), HV_FAILED, words);
	fails(put("vm/file", "text"), HV_FAILED, words);
}

#endif
