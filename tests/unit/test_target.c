/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The contract of target.h, for each kind of target. The tests of S3 need a server, which
 * tests/e2e/test_s3.py starts and names in HV_TEST_S3 (a location), HV_TEST_S3_KEY_ID and
 * HV_TEST_S3_SECRET_KEY.
 */
#include "tests/unit/target_box.h"

#include "base/clock.h"

#include <pthread.h>
#include <unistd.h>

static const char *from_environment(const char *name)
{
	const char *value = getenv(name);

	if (!value)
		cr_skip_test("%s is not set", name);
	return value ? value : "";
}

static void open_bucket(const char *location, const char *key_id, const char *secret_key)
{
	_cleanup_free_ char *own = hv_xasprintf("%s/test_%d/%llu", from_environment(location),
						getpid(), (unsigned long long)wall_ms());

	works(open_s3(own, "", from_environment(key_id), from_environment(secret_key)));
}

#define FOR_EACH_KIND(name)                                                                        \
	Test(folder, name, .fini = close_box)                                                      \
	{                                                                                          \
		make_box();                                                                        \
		works(open_folder(box));                                                           \
		name();                                                                            \
	}                                                                                          \
	Test(s3, name, .fini = close_box)                                                          \
	{                                                                                          \
		open_bucket("HV_TEST_S3", "HV_TEST_S3_KEY_ID", "HV_TEST_S3_SECRET_KEY");           \
		name();                                                                            \
	}

static void a_file_is_stored_replaced_and_removed(void)
{
	fails(get("vm/data/ab/1", 0, SIZE_MAX), HV_NOT_FOUND, "vm/data/ab/1");
	works(put("vm/data/ab/1", "the first text"));
	gives(get("vm/data/ab/1", 0, SIZE_MAX), "the first text");
	works(put("vm/data/ab/1", "shorter"));
	gives(get("vm/data/ab/1", 0, SIZE_MAX), "shorter");
	works(drop("vm/data/ab/1"));
	fails(get("vm/data/ab/1", 0, SIZE_MAX), HV_NOT_FOUND, "vm/data/ab/1");
	works(drop("vm/data/ab/1"));
	works(drop("other/data/ab/1"));
	gives(list("vm"), "");
}

static void a_range_ends_with_the_file(void)
{
	works(put("file", "0123456789"));
	gives(get("file", 0, 10), "0123456789");
	gives(get("file", 0, 1), "0");
	gives(get("file", 3, 4), "3456");
	gives(get("file", 9, 1), "9");
	gives(get("file", 8, 3), "89");
	gives(get("file", 4, SIZE_MAX), "456789");
	gives(get("file", 4, 0), "");
	gives(get("file", 10, 1), "");
	gives(get("file", 11, 5), "");
	gives(get("file", UINT64_MAX, SIZE_MAX), "");
	fails(get("missing", 4, 0), HV_NOT_FOUND, "missing");
}

static void a_file_may_be_empty(void)
{
	works(target->kind->put(target, "vm/empty", (struct bytes){0}, new_why()));
	gives(get("vm/empty", 0, SIZE_MAX), "");
	gives(get("vm/empty", 0, 5), "");
	gives(list("vm"), "empty:0");
}

static void a_listing_has_the_files_below_its_folder(void)
{
	gives(list(NULL), "");
	works(put("marker", "m"));
	works(put("vm/config", "co"));
	works(put("vm/data/ab/1", "one"));
	works(put("vm/data/cd/2", "four"));
	works(put("vm/database", "x"));
	works(put("vm-2/config", "other"));
	gives(list("vm/data"), "ab/1:3 cd/2:4");
	gives(list("vm"), "config:2 data/ab/1:3 data/cd/2:4 database:1");
	gives(list("vm/index"), "");
	gives(list("v"), "");
	gives(list(""),
	      "marker:1 vm-2/config:5 vm/config:2 vm/data/ab/1:3 vm/data/cd/2:4 vm/database:1");
	gives(list(NULL), "vm-2:0 vm:0");
}

static void a_name_cannot_lead_out_of_the_location(void)
{
	static const char *const names[] = {"..",   "../x",  "vm/../../x", "/x",    "vm/",
					    "a//b", "a/./b", "a?b",	   "a%2Fb", "a b"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		fails(put(names[i], "text"), HV_BAD_INPUT, "not a valid name");
		fails(get(names[i], 0, 1), HV_BAD_INPUT, "not a valid name");
		fails(list(names[i]), HV_BAD_INPUT, "not a valid name");
		fails(drop(names[i]), HV_BAD_INPUT, "not a valid name");
	}
	fails(drop(""), HV_BAD_INPUT, "not a valid name");
}

static void a_pack_comes_back_whole_and_in_parts(void)
{
	const size_t size = ((size_t)17 << 20) + 3, offset = ((size_t)8 << 20) - 5, len = 300000;
	_cleanup_bytes_ struct bytes pack = {hv_xcalloc(size, 1), size}, whole = {0}, part = {0};

	for (size_t i = 0; i < size; i++)
		pack.data[i] = (uint8_t)(i * 2654435761U >> 19);
	works(target->kind->put(target, "vm/data/00/pack", pack, new_why()));
	works(target->kind->get(target, "vm/data/00/pack", 0, SIZE_MAX, &whole, new_why()));
	cr_assert(whole.len == size && memcmp(whole.data, pack.data, size) == 0);
	works(target->kind->get(target, "vm/data/00/pack", offset, len, &part, new_why()));
	cr_assert(part.len == len && memcmp(part.data, pack.data + offset, len) == 0);
}

/* More files than a page of S3 has. */
enum { THREADS = 8, FILES_A_THREAD = 130, FILES = THREADS * FILES_A_THREAD };

/* Returns the cause of a failure. */
static void *put_and_get(void *first)
{
	char *cause = NULL;

	for (unsigned i = 0; i < FILES_A_THREAD && !cause; i++) {
		_cleanup_free_ char *name =
		    hv_xasprintf("vm/data/%u/%u", i % 3, *(const unsigned *)first + i);
		const struct bytes data = {(uint8_t *)name, strlen(name)};
		_cleanup_bytes_ struct bytes got = {0};

		if (target->kind->put(target, name, data, &cause) == HV_OK &&
		    target->kind->get(target, name, 0, SIZE_MAX, &got, &cause) == HV_OK &&
		    (got.len != data.len || memcmp(got.data, name, got.len) != 0))
			cause = hv_xasprintf("%s has other bytes", name);
	}
	return cause;
}

static void count_file(const char *name, uint64_t size, void *user)
{
	int64_t number;

	cr_assert(hv_parse_number(name + strlen("0/"), 0, FILES - 1, &number), "%s", name);
	((unsigned *)user)[number]++;
}

static void threads_share_a_target_and_a_long_listing_is_whole(void)
{
	unsigned firsts[THREADS], seen[FILES] = {0};
	pthread_t threads[THREADS];

	for (unsigned i = 0; i < THREADS; i++) {
		firsts[i] = i * FILES_A_THREAD;
		cr_assert_eq(pthread_create(&threads[i], NULL, put_and_get, &firsts[i]), 0);
	}
	for (unsigned i = 0; i < THREADS; i++) {
		void *cause;
		pthread_join(threads[i], &cause);
		cr_expect_null(cause, "%s", (char *)cause);
	}
	works(target->kind->list(target, "vm/data", count_file, seen, new_why()));
	for (unsigned i = 0; i < FILES; i++)
		cr_assert_eq(seen[i], 1, "file %u is listed %u times", i, seen[i]);
}

FOR_EACH_KIND(a_file_is_stored_replaced_and_removed)
FOR_EACH_KIND(a_range_ends_with_the_file)
FOR_EACH_KIND(a_file_may_be_empty)
FOR_EACH_KIND(a_listing_has_the_files_below_its_folder)
FOR_EACH_KIND(a_name_cannot_lead_out_of_the_location)
FOR_EACH_KIND(a_pack_comes_back_whole_and_in_parts)
FOR_EACH_KIND(threads_share_a_target_and_a_long_listing_is_whole)

Test(s3, a_wrong_secret_key_is_named, .fini = close_box)
{
	open_bucket("HV_TEST_S3", "HV_TEST_S3_KEY_ID", "HV_TEST_S3_READER_SECRET_KEY");
	every_verb_fails("the secret key does not fit");
}

Test(s3, an_unknown_key_id_is_named, .fini = close_box)
{
	works(open_s3(from_environment("HV_TEST_S3"), "", "unknown", "secret"));
	every_verb_fails("does not know the key id");
}

Test(s3, a_key_that_may_only_read_cannot_write, .fini = close_box)
{
	open_bucket("HV_TEST_S3", "HV_TEST_S3_READER_KEY_ID", "HV_TEST_S3_READER_SECRET_KEY");
	gives(list("vm"), "");
	fails(put("vm/file", "text"), HV_FAILED, "access is denied");
	fails(drop("vm/file"), HV_FAILED, "access is denied");
}

Test(s3, a_missing_bucket_is_not_a_missing_file, .fini = close_box)
{
	open_bucket("HV_TEST_S3_MISSING", "HV_TEST_S3_KEY_ID", "HV_TEST_S3_SECRET_KEY");
	fails(get("vm/file", 0, SIZE_MAX), HV_FAILED, "the bucket does not exist");
	fails(list("vm"), HV_FAILED, "the bucket does not exist");
	fails(list(NULL), HV_FAILED, "the bucket does not exist");
	fails(drop("vm/file"), HV_FAILED, "the bucket does not exist");
	/* SeaweedFS takes this for a request to create the bucket, and denies it. */
	fails(put("vm/file", "text"), HV_FAILED, "the bucket");
}

Test(s3, an_untrusted_certificate_is_refused, .fini = close_box)
{
	open_bucket("HV_TEST_S3_UNTRUSTED", "HV_TEST_S3_KEY_ID", "HV_TEST_S3_SECRET_KEY");
	every_verb_fails("certificate is not trusted");
}
