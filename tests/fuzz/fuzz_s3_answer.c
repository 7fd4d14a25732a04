/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as an S3 server's answer: as a page of a listing, a setting, an error, and a Content-Range. */
#include "backup/target/s3_answer.h"

#include "tests/fuzz/fuzz.h"

static void check_page(struct bytes xml, const char *prefix)
{
	_cleanup_(s3_page_done) struct s3_page page = {0};

	if (!s3_page_read(xml, prefix, &page))
		return;
	hv_assert(!page.next || *page.next);
	for (size_t i = 0; i < page.count; i++) {
		size_t len = strlen(page.entries[i].name);
		hv_assert(len > 0 && page.entries[i].name[len - 1] != '/');
		hv_assert(page.entries[i].size <= INT64_MAX);
	}
}

static void check_versions(struct bytes xml, const char *prefix)
{
	_cleanup_(s3_versions_done) struct s3_versions page = {0};

	if (!s3_versions_read(xml, prefix, &page))
		return;
	hv_assert(!page.next_key || (*page.next_key && page.next_id));
	for (size_t i = 0; i < page.count; i++) {
		const struct s3_version *v = &page.at[i];

		hv_assert(v->is_folder ? *v->name != '\0' : *v->id && v->time_ms);
		hv_assert(v->size <= INT64_MAX);
	}
}

/* Bytes are at most one kind of setting. */
static void check_settings(struct bytes xml, const char *prefix)
{
	struct s3_lifecycle l;
	int kinds = s3_lifecycle_read(xml, prefix, &l);

	hv_assert((kinds || !(l.removes_former || l.removes_present)) &&
		  (l.removes_former || !l.former_days));
	kinds += s3_versioning_read(xml) != S3_VERSIONING_UNKNOWN;
	kinds += s3_locking_read(xml) != S3_LOCKING_OFF;
	kinds += s3_retention_end_ms(xml) != 0;
	hv_assert(kinds <= 1);
}

static void check_error(long status, struct bytes xml)
{
	_cleanup_free_ char *why = NULL;
	struct s3_error error;

	s3_error_read(status, xml, &error);
	enum hv_rc rc = s3_error_explain(&error, &why);
	hv_assert(rc == HV_FAILED || (rc == HV_NO_CAPACITY && !s3_error_is_transient(&error)));
	hv_assert(strlen(why) < 512 && fuzz_text_clean(why, strlen(why), ""));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const long statuses[] = {200, 301, 400, 403, 404, 500, 507};
	_cleanup_free_ char *text = hv_xstrndup(size ? (const char *)data : "", size);
	const struct bytes xml = {(uint8_t *)data, size};
	uint64_t hash = fuzz_hash(data, size);

	check_page(xml, hash & 1 ? "pre/" : "");
	check_versions(xml, hash & 1 ? "pre/" : "");
	check_settings(xml, "pre/");
	check_error(statuses[hash % ARRAY_SIZE(statuses)], xml);
	hv_assert(!s3_range_fits(text, 3, 4, 0) && !s3_range_fits(text, 3, 4, 5));
	hv_assert(!s3_range_fits(text, 3, 4, 2) || !s3_range_fits(text, 3, 4, 4));
	return 0;
}
