/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/target/s3_answer.h"

#include "base/text.h"
#include "base/utf8.h"

#include <libxml/parser.h>
#include <time.h>

#define VERSION_ID_MAX 1024
#define HEX_DIGITS "0123456789abcdefABCDEF"

static void doc_freep(xmlDocPtr *doc)
{
	xmlFreeDoc(*doc);
}
#define _cleanup_doc_ _cleanup_(doc_freep)

/* Without a document type there are no entities. */
static void refuse_doctype(void *ctxt, const xmlChar *name, const xmlChar *id, const xmlChar *uri)
{
	xmlStopParser(ctxt);
}

static bool is_named(const xmlNode *node, const char *name)
{
	return node && strcmp((const char *)node->name, name) == 0;
}

/* NULL unless it is well-formed, and has this root. */
static xmlDocPtr read_doc(struct bytes xml, const char *root)
{
	if (xml.len == 0 || xml.len > S3_XML_MAX)
		return NULL;
	xmlParserCtxtPtr ctxt = xmlNewParserCtxt();
	hv_assert(ctxt);
	ctxt->sax->internalSubset = refuse_doctype;
	_cleanup_doc_ xmlDocPtr doc = xmlCtxtReadMemory(
	    ctxt, (const char *)xml.data, (int)xml.len, NULL, "UTF-8",
	    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_IGNORE_ENC);
	xmlFreeParserCtxt(ctxt);
	return doc && is_named(xmlDocGetRootElement(doc), root) ? steal_ptr(doc) : NULL;
}

/* `parent` may be NULL. */
static xmlNodePtr child_of(xmlNodePtr parent, const char *name)
{
	xmlNodePtr child = xmlFirstElementChild(parent);

	while (child && !is_named(child, name))
		child = xmlNextElementSibling(child);
	return child;
}

/* The text of a child, malloc'ed; empty if there is no such child. */
static char *text_of(xmlNodePtr parent, const char *name)
{
	xmlNodePtr child = child_of(parent, name);
	xmlChar *content = child ? xmlNodeGetContent(child) : NULL;
	char *text = hv_xstrdup(content ? (const char *)content : "");
	xmlFree(content);
	return text;
}

static bool has_text(xmlNodePtr parent, const char *name, const char *wanted)
{
	_cleanup_free_ char *text = text_of(parent, name);

	return strcmp(text, wanted) == 0;
}

/* ---- listings */

static bool add_entry(struct s3_page *page, xmlNodePtr node, const char *prefix, bool is_folder)
{
	_cleanup_free_ char *key = text_of(node, is_folder ? "Prefix" : "Key");
	_cleanup_free_ char *size_text = text_of(node, "Size");
	size_t len = strlen(key), skip = strlen(prefix);
	int64_t size = 0;

	if (len == 0 || strncmp(key, prefix, skip) != 0 ||
	    (is_folder ? key[len - 1] != '/' : !hv_parse_number(size_text, 0, INT64_MAX, &size)))
		return false;
	len -= is_folder;
	/* Consoles make an empty object "NAME/" for each folder. */
	if (len > skip && key[len - 1] != '/')
		page->entries[page->count++] = (struct s3_entry){
		    hv_xstrndup(key + skip, len - skip), (uint64_t)size, is_folder};
	return true;
}

bool s3_page_read(struct bytes xml, const char *prefix, struct s3_page *ret)
{
	_cleanup_doc_ xmlDocPtr doc = read_doc(xml, "ListBucketResult");

	*ret = (struct s3_page){0};
	if (!doc)
		return false;
	xmlNodePtr root = xmlDocGetRootElement(doc);
	ret->entries = hv_xcalloc(xmlChildElementCount(root) + 1, sizeof(*ret->entries));
	for (xmlNodePtr n = xmlFirstElementChild(root); n; n = xmlNextElementSibling(n)) {
		bool is_folder = is_named(n, "CommonPrefixes");
		if ((is_folder || is_named(n, "Contents")) && !add_entry(ret, n, prefix, is_folder))
			return false;
	}
	if (!has_text(root, "IsTruncated", "true"))
		return has_text(root, "IsTruncated", "false");
	ret->next = text_of(root, "NextContinuationToken");
	return *ret->next != '\0';
}

void s3_page_done(struct s3_page *page)
{
	for (size_t i = 0; i < page->count; i++)
		free(page->entries[i].name);
	free(page->entries);
	free(page->next);
	*page = (struct s3_page){0};
}

/* "2009-10-12T17:50:30.000Z", with any fraction or none. 0: it is no such date. */
static uint64_t date_ms_of(xmlNodePtr parent, const char *name)
{
	_cleanup_free_ char *text = text_of(parent, name);
	struct tm tm = {0};
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
	time_t time_s = rest ? timegm(&tm) : 0;
	uint64_t ms = 0;

	if (time_s <= 0)
		return 0;
	rest += *rest == '.';
	for (unsigned worth = 100; *rest >= '0' && *rest <= '9'; worth /= 10)
		ms += (uint64_t)worth * (uint64_t)(*rest++ - '0');
	return strcmp(rest, "Z") == 0 ? (uint64_t)time_s * 1000 + ms : 0;
}

/* As text_of(), for a file's name. "%00" stays as it is, or the name would end there. */
static char *key_of(xmlNodePtr parent, const char *name, bool encoded)
{
	char *key = text_of(parent, name), *to = key;

	for (const char *from = key; *from; from++) {
		bool escape = encoded && *from == '%' && strspn(from + 1, HEX_DIGITS) >= 2;
		long byte = escape ? strtol((char[]){from[1], from[2], 0}, NULL, 16) : 0;

		*to++ = (char)(byte ? byte : encoded && *from == '+' ? ' ' : *from);
		from += byte ? 2 : 0;
	}
	*to = '\0';
	return key;
}

static bool add_version(struct s3_versions *page, xmlNodePtr node, const char *prefix, bool encoded)
{
	struct s3_version v = {.is_folder = is_named(node, "CommonPrefixes"),
			       .is_deletion = is_named(node, "DeleteMarker"),
			       .is_latest = has_text(node, "IsLatest", "true"),
			       .time_ms = date_ms_of(node, "LastModified")};
	_cleanup_free_ char *key = key_of(node, v.is_folder ? "Prefix" : "Key", encoded);
	_cleanup_free_ char *id = text_of(node, "VersionId"), *size_text = text_of(node, "Size");
	size_t len = strlen(key), skip = strlen(prefix);
	int64_t size = 0;

	if (len == 0 || !text_starts(key, prefix) || strlen(id) > VERSION_ID_MAX ||
	    (v.is_folder ? key[len - 1] != '/' : !v.time_ms) ||
	    (is_named(node, "Version") && !hv_parse_number(size_text, 0, INT64_MAX, &size)))
		return false;
	len -= v.is_folder;
	if (len < skip + v.is_folder || key[len - 1] == '/')
		return true;
	v.name = hv_xstrndup(key + skip, len - skip);
	/* Without an id, a request would get the present version. */
	v.id = hv_xstrdup(v.is_folder ? "" : *id ? id : "null");
	v.size = (uint64_t)size;
	page->at[page->count++] = v;
	return true;
}

bool s3_versions_read(struct bytes xml, const char *prefix, struct s3_versions *ret)
{
	_cleanup_doc_ xmlDocPtr doc = read_doc(xml, "ListVersionsResult");
	xmlNodePtr root = xmlDocGetRootElement(doc);
	bool encoded = has_text(root, "EncodingType", "url");

	*ret = (struct s3_versions){0};
	if (!doc)
		return false;
	ret->at = hv_xcalloc(xmlChildElementCount(root) + 1, sizeof(*ret->at));
	for (xmlNodePtr n = xmlFirstElementChild(root); n; n = xmlNextElementSibling(n))
		if ((is_named(n, "Version") || is_named(n, "DeleteMarker") ||
		     is_named(n, "CommonPrefixes")) &&
		    !add_version(ret, n, prefix, encoded))
			return false;
	if (!has_text(root, "IsTruncated", "true"))
		return has_text(root, "IsTruncated", "false");
	ret->next_key = key_of(root, "NextKeyMarker", encoded);
	ret->next_id = text_of(root, "NextVersionIdMarker");
	return *ret->next_key != '\0';
}

void s3_versions_done(struct s3_versions *versions)
{
	for (size_t i = 0; i < versions->count; i++) {
		free(versions->at[i].name);
		free(versions->at[i].id);
	}
	free(versions->at);
	free(versions->next_key);
	free(versions->next_id);
	*versions = (struct s3_versions){0};
}

/* ---- a bucket's settings */

enum s3_versioning s3_versioning_read(struct bytes xml)
{
	_cleanup_doc_ xmlDocPtr doc = read_doc(xml, "VersioningConfiguration");
	xmlNodePtr root = xmlDocGetRootElement(doc);

	if (has_text(root, "Status", "Enabled"))
		return child_of(root, "ExcludedPrefixes") ? S3_VERSIONING_PARTLY : S3_VERSIONING_ON;
	if (has_text(root, "Status", "Suspended"))
		return S3_VERSIONING_SUSPENDED;
	return doc && has_text(root, "Status", "") ? S3_VERSIONING_NEVER : S3_VERSIONING_UNKNOWN;
}

/* Conditions on tags and sizes are taken as met. */
static bool rule_applies(xmlNodePtr rule, const char *prefix)
{
	xmlNodePtr filter = child_of(rule, "Filter"), both = child_of(filter, "And");
	_cleanup_free_ char *own = text_of(both				? both
					   : child_of(filter, "Prefix") ? filter
									: rule,
					   "Prefix");

	return !has_text(rule, "Status", "Disabled") &&
	       (text_starts(own, prefix) || text_starts(prefix, own));
}

static void note_expiry(struct s3_lifecycle *l, xmlNodePtr action, const char *name)
{
	_cleanup_free_ char *text = text_of(action, name);
	int64_t days = 0;

	if (!xmlFirstElementChild(action))
		return;
	if (!hv_parse_number(text, 0, INT32_MAX, &days))
		days = 0;
	if (!l->removes_former || days < l->former_days)
		l->former_days = (uint32_t)days;
	l->removes_former = true;
}

/* A rule may have several transitions. GLACIER_IR and the classes for rare access are read at once. */
static bool archives(xmlNodePtr rule, const char *action)
{
	for (xmlNodePtr n = xmlFirstElementChild(rule); n; n = xmlNextElementSibling(n))
		if (is_named(n, action) && (has_text(n, "StorageClass", "GLACIER") ||
					    has_text(n, "StorageClass", "DEEP_ARCHIVE")))
			return true;
	return false;
}

bool s3_lifecycle_read(struct bytes xml, const char *prefix, struct s3_lifecycle *ret)
{
	_cleanup_doc_ xmlDocPtr doc = read_doc(xml, "LifecycleConfiguration");

	*ret = (struct s3_lifecycle){0};
	for (xmlNodePtr n = xmlFirstElementChild(xmlDocGetRootElement(doc)); n;
	     n = xmlNextElementSibling(n)) {
		xmlNodePtr present = child_of(n, "Expiration");

		if (!is_named(n, "Rule") || !rule_applies(n, prefix))
			continue;
		ret->removes_present |=
		    child_of(present, "Date") ||
		    (child_of(present, "Days") && !has_text(present, "Days", "0"));
		ret->archives_present |= archives(n, "Transition");
		ret->archives_former |= archives(n, "NoncurrentVersionTransition");
		note_expiry(ret, child_of(n, "NoncurrentVersionExpiration"), "NoncurrentDays");
		/* MinIO's: all versions of a deleted file. */
		note_expiry(ret, child_of(n, "DelMarkerExpiration"), "Days");
	}
	return doc != NULL;
}

enum s3_locking s3_locking_read(struct bytes xml)
{
	_cleanup_doc_ xmlDocPtr doc = read_doc(xml, "ObjectLockConfiguration");
	xmlNodePtr root = xmlDocGetRootElement(doc);

	if (has_text(child_of(child_of(root, "Rule"), "DefaultRetention"), "Mode", "COMPLIANCE"))
		return S3_LOCKING_COMPLIANCE;
	return has_text(root, "ObjectLockEnabled", "Enabled") ? S3_LOCKING_ON : S3_LOCKING_OFF;
}

uint64_t s3_retention_end_ms(struct bytes xml)
{
	_cleanup_doc_ xmlDocPtr doc = read_doc(xml, "Retention");
	xmlNodePtr root = xmlDocGetRootElement(doc);

	return has_text(root, "Mode", "COMPLIANCE") ? date_ms_of(root, "RetainUntilDate") : 0;
}

/* ---- errors */

static void copy_printable(char *to, size_t size, xmlNodePtr parent, const char *name)
{
	_cleanup_free_ char *text = text_of(parent, name);

	utf8_clean(text);
	utf8_copy_lines(to, size, text, strlen(text));
}

void s3_error_read(long status, struct bytes xml, struct s3_error *ret)
{
	_cleanup_doc_ xmlDocPtr doc = read_doc(xml, "Error");

	*ret = (struct s3_error){.status = status};
	if (!doc)
		return;
	xmlNodePtr root = xmlDocGetRootElement(doc);
	copy_printable(ret->code, sizeof(ret->code), root, "Code");
	copy_printable(ret->message, sizeof(ret->message), root, "Message");
	copy_printable(ret->region, sizeof(ret->region), root, "Region");
	copy_printable(ret->endpoint, sizeof(ret->endpoint), root, "Endpoint");
}

#define WRONG_REGION "the bucket is in another region; check the region and the location's host"
#define FULL "the bucket is full; raise its quota, or keep fewer backups"

/* The first row that fits counts. Servers differ in their codes, so a row has a part of one. */
static const struct cause {
	const char *code;
	long status; /* 0: any */
	enum hv_rc rc;
	const char *text;
} causes[] = {
    {"InvalidAccessKeyId", 0, HV_FAILED, "the server does not know the key id; check it"},
    {"SignatureDoesNotMatch", 0, HV_FAILED, "the secret key does not fit the key id; check both"},
    {"RequestTimeTooSkewed", 0, HV_FAILED,
     "this host's clock differs from the server's; synchronize both"},
    {"NoSuchBucket", 0, HV_FAILED, "the bucket does not exist; check the location, or create it"},
    {"AuthorizationHeaderMalformed", 0, HV_FAILED, WRONG_REGION},
    {"InvalidRegion", 0, HV_FAILED, WRONG_REGION},
    {"IllegalLocationConstraint", 0, HV_FAILED, WRONG_REGION},
    {"PermanentRedirect", 0, HV_FAILED, WRONG_REGION},
    {"InvalidObjectState", 0, HV_FAILED,
     "the file is in an archive class; restore it there, and remove the bucket's lifecycle rule"},
    {"QuotaExceeded", 0, HV_NO_CAPACITY, FULL},
    {"StorageFull", 0, HV_NO_CAPACITY, FULL},
    {"", 507, HV_NO_CAPACITY, FULL},
    {"", 403, HV_FAILED,
     "access is denied; the key must be allowed to list, read, write and delete in the bucket"},
};

/* The codes are Huawei's, Alibaba's, Tencent's and Volcengine's. */
static bool refuses_path_style(const struct s3_error *e)
{
	static const char *const codes[] = {"VirtualHost", "SecondLevelDomainForbidden",
					    "PathStyle", "InvalidPathAccess"};
	/* Each has a space, since a message may quote a path. */
	static const char *const phrases[] = {"virtual host", " virtual-host", "path style",
					      "path-style "};
	bool found = false;

	for (size_t i = 0; i < ARRAY_SIZE(codes); i++)
		found |= strstr(e->code, codes[i]) != NULL;
	for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
		found |= strcasestr(e->message, phrases[i]) != NULL;
	return found && e->status < 500;
}

bool s3_error_wants_virtual_host(const struct s3_error *e, const char *virtual_host)
{
	return refuses_path_style(e) || strcasecmp(e->endpoint, virtual_host) == 0;
}

static const struct cause *find_cause(const struct s3_error *e)
{
	static const struct cause style = {.rc = HV_FAILED,
					   .text = "the server demands virtual-host style; use its "
						   "DNS name, as in s3:https://HOST/BUCKET"};

	if (refuses_path_style(e))
		return &style;
	for (const struct cause *c = causes; c < causes + ARRAY_SIZE(causes); c++)
		if (strstr(e->code, c->code) && (!c->status || c->status == e->status))
			return c;
	return NULL;
}

bool s3_error_is_transient(const struct s3_error *e)
{
	if (find_cause(e))
		return false;
	return (e->status >= 500 && e->status != 501) || e->status == 408 || e->status == 429 ||
	       strcmp(e->code, "RequestTimeout") == 0 || strcmp(e->code, "OperationAborted") == 0;
}

static const char *general_cause(const struct s3_error *e)
{
	if (s3_error_is_transient(e))
		return "the server keeps failing; check its log and its free space";
	if (e->status / 100 == 3)
		return "the server redirects the request; check the region and the location's host";
	return *e->code ? "the server refuses the request"
			: "the answer is not one of S3; check the location";
}

enum hv_rc s3_error_explain(const struct s3_error *e, char **ret_why)
{
	const struct cause *cause = find_cause(e);

	*ret_why =
	    hv_xasprintf("%s (HTTP %ld%s%s%s%s%s%s)", cause ? cause->text : general_cause(e),
			 e->status, *e->code ? " " : "", e->code, *e->message ? ": " : "",
			 e->message, *e->region ? "; the server's region is " : "", e->region);
	return cause ? cause->rc : HV_FAILED;
}

static bool take_number(char **rest, const char *separator, int64_t *ret)
{
	const char *text = strsep(rest, separator);

	return text && hv_parse_number(text, 0, INT64_MAX, ret);
}

bool s3_range_fits(const char *header, uint64_t offset, size_t len, size_t got)
{
	int64_t first, last, size;

	if (strncmp(header, "bytes ", strlen("bytes ")) != 0)
		return false;
	_cleanup_free_ char *copy = hv_xstrdup(header + strlen("bytes "));
	char *rest = copy;
	if (!take_number(&rest, "-", &first) || !take_number(&rest, "/", &last) ||
	    (uint64_t)first != offset || last < first || (uint64_t)(last - first) + 1 != got)
		return false;
	return got == len || (got < len && take_number(&rest, "", &size) && size - 1 == last);
}
