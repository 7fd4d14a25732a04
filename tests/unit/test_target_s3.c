/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An S3 target against scripted answers on loopback: those that a real server does not give on
 * demand. test_target.c has the contract.
 */
#include "tests/unit/target_box.h"

#include "backup/target/s3_request.h"
#include "base/clock.h"
#include "base/thread.h"

#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define SECRET "very/secret+key"
#define STEPS_MAX 32

static int listener;
static char location[64];
static char *script[STEPS_MAX]; /* whole answers; one that has "Connection: close" is then closed */
static char requests[STEPS_MAX][2048];
static size_t scripted;
static atomic_size_t asked, connections;

static bool read_request(FILE *in, char *head, size_t size)
{
	size_t used = 0;

	while (!strstr(head, "\r\n\r\n")) {
		if (!fgets(head + used, (int)(size - used), in))
			return false;
		used = strlen(head);
	}
	const char *length = strstr(head, "Content-Length: ");
	size_t len = length ? strtoul(length + strlen("Content-Length: "), NULL, 10) : 0;
	return len < size - used && fread(head + used, 1, len, in) == len;
}

static void *serve(void *unused)
{
	for (int fd; (fd = accept(listener, NULL, NULL)) >= 0;) {
		FILE *in = fdopen(fd, "r");

		connections++;
		while (asked < STEPS_MAX &&
		       read_request(in, requests[asked], sizeof(requests[0]))) {
			const char *text = script[asked++];
			if (!text || send(fd, text, strlen(text), MSG_NOSIGNAL) < 0 ||
			    strstr(text, "Connection: close"))
				break;
		}
		fclose(in);
	}
	return NULL;
}

static void enter_own_network(void)
{
	struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};

	if (unshare(CLONE_NEWNET) < 0)
		return;
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	cr_assert_eq(ioctl(fd, SIOCSIFFLAGS, &loopback), 0);
	close(fd);
}

static void set_up(void)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t len = sizeof(address);

	enter_own_network();
	listener = socket(AF_INET, SOCK_STREAM, 0);
	cr_assert_eq(bind(listener, (struct sockaddr *)&address, len), 0);
	cr_assert_eq(getsockname(listener, (struct sockaddr *)&address, &len), 0);
	snprintf(location, sizeof(location), "s3:http://127.0.0.1:%u/bucket/pre",
		 ntohs(address.sin_port));
	s3_first_pause_ms = 1;
	works(open_s3(location, "", "KEYID", SECRET));
}

TestSuite(s3, .init = set_up, .fini = close_box);

static void answer_raw(const char *text)
{
	cr_assert_lt(scripted, STEPS_MAX);
	script[scripted] = hv_xstrdup(text);
	if (scripted++ == 0)
		cr_assert(listen(listener, 4) == 0 && thread_start(serve, NULL));
}

static void answer_with(int status, const char *headers, const char *body)
{
	_cleanup_free_ char *text = hv_xasprintf("HTTP/1.1 %d X\r\n%sContent-Length: %zu\r\n\r\n%s",
						 status, headers, strlen(body), body);

	answer_raw(text);
}

static void answer_error(int status, const char *code, const char *more)
{
	_cleanup_free_ char *body = hv_xasprintf("<Error><Code>%s</Code>%s</Error>", code, more);

	answer_with(status, "", body);
}

static void answer_page(const char *entries, const char *token)
{
	_cleanup_free_ char *body = hv_xasprintf(
	    "<ListBucketResult xmlns='http://s3.amazonaws.com/doc/2006-03-01/'>%s<IsTruncated>%s"
	    "</IsTruncated><NextContinuationToken>%s</NextContinuationToken></ListBucketResult>",
	    entries, token ? "true" : "false", token ? token : "");

	answer_with(200, "", body);
}

#define OBJECT(key, size) "<Contents><Key>" key "</Key><Size>" size "</Size></Contents>"
#define FOLDER(prefix) "<CommonPrefixes><Prefix>" prefix "</Prefix></CommonPrefixes>"
#define request_has(n, text) cr_assert_not_null(strstr(requests[n], text), "%s", requests[n])

/* The example "GET Bucket (List Objects)" of Amazon's reference. */
Test(s3, the_signature_is_amazons)
{
	const struct s3_key key = {"us-east-1", "ID", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
	char hash[S3_HASH_SIZE];

	s3_hash("", 0, hash);
	_cleanup_free_ char *header = s3_sign(
	    &key, &(struct s3_signed){"GET", "examplebucket.s3.amazonaws.com", "/",
				      "max-keys=2&prefix=J", hash, "20130524T000000Z", NULL});
	cr_assert_str_eq(header,
			 "AWS4-HMAC-SHA256 Credential=ID/20130524/us-east-1/s3/aws4_request, "
			 "SignedHeaders=host;x-amz-content-sha256;x-amz-date, Signature="
			 "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

/* Opening sends nothing. */
Test(s3, settings_that_cannot_work_are_refused)
{
	static const char *const bad[] = {"",
					  "s3:",
					  "s3:host.invalid/b",
					  "s3:ftp://host.invalid/b",
					  "s3:https://localhost",
					  "s3:https://127.0.0.1:9/",
					  "s3:https:///b",
					  "s3:https://host.invalid:0/b",
					  "s3:https://host.invalid:65536/b",
					  "s3:https://host.invalid:/b",
					  "s3:https://[::1/b",
					  "s3:https://host.invalid//b",
					  "s3:https://host.invalid/b/../c",
					  "s3:https://host.invalid/b?x",
					  "s3:https://host.invalid/b/a b",
					  "s3:https://id:hunter2@host.invalid/b"};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		fails(open_s3(bad[i], "", "KEYID", SECRET), HV_BAD_INPUT, "the location must be");
		cr_assert_null(strstr(why, "hunter2"));
	}
	fails(open_s3(location, "", "", SECRET), HV_BAD_INPUT, "needs a key id");
	fails(open_s3(location, "", "KEYID", ""), HV_BAD_INPUT, "needs a key id");
	fails(open_s3(location, "", "KEY\r\nX:y", SECRET), HV_BAD_INPUT, "the key id has");
	fails(open_s3(location, "eu/west", "KEYID", SECRET), HV_BAD_INPUT, "region");
	works(open_s3("s3:https://[::1]:9000/b/a_b/c.d/", "eu-west-1", "KEYID", SECRET));
}

Test(s3, requests_share_a_connection_and_ignore_a_proxy_for_loopback)
{
	/* Through this proxy, the request line would have the whole URL. */
	_cleanup_free_ char *proxy =
	    hv_xstrndup(location + strlen("s3:"), strlen(location) - strlen("s3:/bucket/pre"));

	cr_assert(setenv("http_proxy", proxy, 1) == 0 && setenv("no_proxy", "", 1) == 0);
	answer_with(200, "ETag: x\r\n", "");
	answer_with(206, "Content-Range: bytes 1-2/3\r\n", "bc");
	answer_with(204, "", "");
	works(put("vm/file", "abc"));
	gives(get("vm/file", 1, 2), "bc");
	works(drop("vm/file"));
	request_has(0, "PUT /bucket/pre/vm/file HTTP");
	request_has(0, "x-amz-content-sha256: ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb4");
	request_has(0, "Content-MD5: kAFQmDzST7DWlj99KOF/cg==\r\n");
	request_has(0, "SignedHeaders=content-md5;host;");
	request_has(0, "/us-east-1/s3/aws4_request");
	request_has(1, "Range: bytes=1-2\r\n");
	request_has(2, "DELETE /bucket/pre/vm/file HTTP");
	cr_assert_null(strstr(requests[0], SECRET));
	cr_assert_eq(connections, 1);
}

Test(s3, a_range_is_cut_from_an_answer_with_200)
{
	answer_with(200, "", "0123456789");
	gives(get("file", 3, 4), "3456");
	answer_with(200, "", "0123456789");
	gives(get("file", 8, 4), "89");
	answer_with(200, "", "0123456789");
	gives(get("file", 12, 4), "");
	answer_with(200, "Content-Range: bytes 3-6/10\r\n", "3456");
	gives(get("file", 3, 4), "3456");
	answer_error(416, "InvalidRange", "");
	gives(get("file", 12, 4), "");
}

Test(s3, another_range_than_the_one_asked_for_is_an_error)
{
	static const char *const headers[] = {
	    "", "Content-Range: bytes 0-1/10\r\n", "Content-Range: bytes 3-4/10\r\n",
	    "Content-Range: bytes 3-6/10\r\n", "Content-Range: bytes 3-4/*\r\n"};

	for (size_t i = 0; i < ARRAY_SIZE(headers); i++) {
		answer_with(206, headers[i], "34");
		fails(get("file", 3, 4), HV_FAILED, "not one of S3");
	}
	answer_with(206, "Content-Range: bytes 3-9/10\r\n", "3456789");
	fails(get("file", 3, 4), HV_FAILED, "too large");
}

Test(s3, failures_that_pass_are_tried_again)
{
	target->outage_s = 60;
	answer_error(503, "SlowDown", "");
	answer_with(429, "", "");
	answer_error(400, "RequestTimeout", "");
	answer_raw("HTTP/1.1 200 X\r\nConnection: close\r\nContent-Length: 9\r\n\r\ncut");
	answer_with(200, "", "the whole");
	gives(get("file", 0, SIZE_MAX), "the whole");
	answer_error(500, "InternalError", "");
	answer_with(200, "ETag: x\r\n", "");
	works(put("file", "sent twice"));
	request_has(6, "\r\n\r\nsent twice");
}

Test(s3, tries_are_bounded)
{
	fails(list("vm"), HV_FAILED, "the connection to the server has failed");
	for (unsigned i = 0; i < STEPS_MAX; i++)
		answer_with(502, "", "<html>Bad Gateway");
	fails(get("file", 0, 1), HV_FAILED, "keeps failing");
	cr_assert_lt(asked, 12);
}

Test(s3, retry_after_is_heeded_within_a_bound)
{
	static const char *const headers[] = {"Retry-After: 1\r\n",
					      "Retry-After: 9000000000000000000\r\n",
					      "Date: Sat, 01 Jan 2000 00:00:00 GMT\r\nRetry-After: "
					      "Sat, 01 Jan 2000 00:00:01 GMT\r\n"};

	s3_first_pause_ms = 2; /* the bound is then 1.2 s */
	target->outage_s = 60;
	for (size_t i = 0; i < ARRAY_SIZE(headers); i++) {
		uint64_t began_ms = mono_ms();

		answer_with(503, headers[i], "");
		answer_with(200, "", "text");
		gives(get("file", 0, SIZE_MAX), "text");
		cr_assert(mono_ms() - began_ms >= 1000 && mono_ms() - began_ms < 30000);
	}
}

/* libcurl itself resolves each name below "localhost" to loopback. */
static void open_at(const char *host, const char *path)
{
	_cleanup_free_ char *named = hv_xasprintf(
	    "s3:http://%s:%lu%s", host, strtoul(strrchr(location, ':') + 1, NULL, 10), path);

	works(open_s3(named, "", "KEYID", SECRET));
}

Test(s3, the_bucket_moves_into_the_host_when_the_server_demands_it)
{
	static const char *const demands[][2] = {
	    {"VirtualHostDomainRequired", ""},
	    {"SecondLevelDomainForbidden", ""},
	    {"PathStyleDomainForbidden", ""},
	    {"InvalidRequest", "<Message>Use virtual-hosted style</Message>"}};

	for (size_t i = 0; i < ARRAY_SIZE(demands); i++) {
		_cleanup_free_ char *body =
		    hv_xasprintf("<Error><Code>%s</Code>%s</Error>", demands[i][0], demands[i][1]);

		open_at("localhost", "/bucket/pre");
		answer_with(403, "Connection: close\r\n", body);
		answer_with(200, "ETag: x\r\n", "");
		answer_page(OBJECT("pre/vm/a", "1"), NULL);
		answer_with(403, "", body);
		works(put("vm/a", "x"));
		gives(list("vm"), "a:1");
		fails(drop("vm/a"), HV_FAILED, "virtual-host style");
		request_has(4 * i + 1, "PUT /pre/vm/a HTTP/1.1\r\nHost: bucket.localhost:");
		request_has(4 * i + 2, "GET /?list-type=2&prefix=pre%2Fvm%2F HTTP");
	}
}

Test(s3, an_address_has_no_virtual_host)
{
	answer_error(403, "VirtualHostDomainRequired", "");
	fails(get("file", 0, 1), HV_FAILED, "use its DNS name");
}

Test(s3, a_location_may_have_the_bucket_in_its_host)
{
	open_at("bucket.localhost", "/");
	answer_with(204, "", "");
	answer_page(OBJECT("vm/a", "1"), NULL);
	works(drop("vm/b"));
	gives(list("vm"), "a:1");
	request_has(0, "DELETE /vm/b HTTP");
	request_has(1, "GET /?list-type=2&prefix=vm%2F HTTP");

	open_at("bucket.localhost", "/one/two");
	answer_error(404, "NoSuchKey", "");
	for (size_t i = 3; i < 5; i++) {
		answer_page(OBJECT("one/two/vm/a", "1"), NULL);
		gives(list("vm"), "a:1");
		request_has(i, "GET /?list-type=2&prefix=one%2Ftwo%2Fvm%2F HTTP");
	}
}

Test(s3, a_refusal_names_its_cause_and_is_not_tried_again)
{
	static const struct {
		int status;
		enum hv_rc rc;
		const char *code, *more, *words;
	} cases[] = {
	    {403, HV_FAILED, "RequestTimeTooSkewed", "", "this host's clock"},
	    {400, HV_FAILED, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>",
	     "the server's region is eu-west-1"},
	    {301, HV_FAILED, "PermanentRedirect", "", "another region"},
	    {403, HV_NO_CAPACITY, "QuotaExceeded", "", "the bucket is full"},
	    {400, HV_NO_CAPACITY, "XMinioAdminBucketQuotaExceeded", "", "the bucket is full"},
	    {507, HV_NO_CAPACITY, "", "", "the bucket is full"},
	    {404, HV_FAILED, "NoSuchBucket", "", "the bucket does not exist"},
	    {501, HV_FAILED, "NotImplemented", "<Message>a\nb&#x9b;</Message>",
	     "(HTTP 501 NotImplemented: a b "},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		answer_error(cases[i].status, cases[i].code, cases[i].more);
		fails(put("vm/file", "text"), cases[i].rc, cases[i].words);
		cr_assert(strstr(why, "/bucket/pre/vm/file") && !strstr(why, SECRET), "%s", why);
		cr_assert_eq(asked, i + 1);
	}
}

Test(s3, a_redirect_is_not_followed)
{
	answer_with(307, "Location: /elsewhere\r\n", "");
	fails(get("file", 0, 1), HV_FAILED, "redirects");
	cr_assert_eq(asked, 1);
}

Test(s3, a_web_server_is_not_taken_for_a_bucket)
{
	for (unsigned i = 0; i < 5; i++)
		answer_with(404, "", "<html>Not Found</html>");
	every_verb_fails("not one of S3");
	answer_with(200, "", "<html>Welcome</html>");
	fails(put("file", "text"), HV_FAILED, "not one of S3");
	answer_with(200, "", "<html>Welcome</html>");
	fails(list("vm"), HV_FAILED, "not a listing");
}

Test(s3, a_listing_follows_its_tokens)
{
	answer_page(OBJECT("pre/vm/", "0") OBJECT("pre/vm/a", "1"), "a+b/c=");
	answer_page("", "second");
	answer_page(OBJECT("pre/vm/data/", "0") OBJECT("pre/vm/data/b", "5000000000"), NULL);
	gives(list("vm"), "a:1 data/b:5000000000");
	request_has(0, "GET /bucket?list-type=2&prefix=pre%2Fvm%2F HTTP");
	request_has(
	    1, "GET /bucket?continuation-token=a%2Bb%2Fc%3D&list-type=2&prefix=pre%2Fvm%2F HTTP");
	answer_page(OBJECT("pre/marker", "1") FOLDER("pre/vm/"), "next");
	answer_page(FOLDER("pre/vm2/"), NULL);
	gives(list(NULL), "vm2:0 vm:0");
	request_has(4, "?continuation-token=next&delimiter=%2F&list-type=2&prefix=pre%2F HTTP");
}

Test(s3, a_listing_that_may_lack_files_is_an_error)
{
	static const char *const bodies[] = {
	    "",
	    "<ListBucketResult/>",
	    "<ListBucketResult><IsTruncated>false</IsTruncated>",
	    "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
	    "<Error><Code>InternalError</Code></Error>",
	    ("<!DOCTYPE a [<!ENTITY f 'false'>]>"
	     "<ListBucketResult><IsTruncated>&f;</IsTruncated></ListBucketResult>"),
	};

	for (size_t i = 0; i < ARRAY_SIZE(bodies); i++) {
		answer_with(200, "", bodies[i]);
		fails(list("vm"), HV_FAILED, "not a listing");
	}
	answer_page(OBJECT("other/a", "1"), NULL);
	fails(list("vm"), HV_FAILED, "not a listing");
	answer_page(OBJECT("pre/vm/a", "-1"), NULL);
	fails(list("vm"), HV_FAILED, "not a listing");
	answer_page(OBJECT("pre/vm/a", "1"), "next");
	answer_error(403, "AccessDenied", "");
	fails(list("vm"), HV_FAILED, "access is denied");
	answer_page("", "same");
	answer_page("", "same");
	fails(list("vm"), HV_FAILED, "does not end");
}

Test(s3, an_answer_is_bounded)
{
	_cleanup_free_ char *huge = memset(hv_xcalloc(S3_XML_MAX + 2, 1), ' ', S3_XML_MAX + 1);

	answer_with(200, "", huge);
	fails(list("vm"), HV_FAILED, "too large");
	answer_with(403, "", huge);
	fails(get("file", 0, SIZE_MAX), HV_FAILED, "access is denied");
}

/* ---- a view of a date */

#define NOON_S 1793880000 /* 2026-11-05T12:00:00Z */
#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcde"
#define ENTRY(kind, key, id, time, more)                                                           \
	"<" kind "><Key>pre/" key "</Key><VersionId>" id                                           \
	"</VersionId><LastModified>2026-11-05T" time "Z</LastModified>" more "</" kind ">"
#define WRITTEN(key, id, time, size) ENTRY("Version", key, id, time, "<Size>" size "</Size>")
#define DELETED(key, time, more) ENTRY("DeleteMarker", key, "marker", time, more)

/* Its first request finds the bucket in the location. */
static void open_view(void)
{
	Hv__BackupTarget config = HV__BACKUP_TARGET__INIT;

	close_target();
	config.location = location;
	config.key_id = "KEYID";
	config.secret_key = SECRET;
	config.as_of_s = NOON_S;
	works(target_open_s3(&config, &target, new_why()));
	answer_page("", NULL);
}

static void answer_versions(const char *entries, const char *next_key)
{
	_cleanup_free_ char *body = hv_xasprintf(
	    "<ListVersionsResult>%s<IsTruncated>%s</IsTruncated><NextKeyMarker>%s</NextKeyMarker>"
	    "<NextVersionIdMarker>x+y</NextVersionIdMarker></ListVersionsResult>",
	    entries, next_key ? "true" : "false", next_key ? next_key : "");

	answer_with(200, "", body);
}

Test(s3, a_view_has_the_last_version_before_its_date)
{
	open_view();
	/* Whole seconds, newest first, and a file's versions on two pages. */
	answer_versions(WRITTEN("vm/a", "late", "12:00:00.000", "1")
			    WRITTEN("vm/a", "right", "11:59:59.000", "2"),
			"pre/vm/a");
	answer_versions(
	    WRITTEN("vm/a", "early", "11:59:59.000", "3") DELETED("vm/b", "11:00:00", "")
		WRITTEN("vm/b", "1", "11:00:00", "4") DELETED("vm/c", "13:00:00", "")
		    WRITTEN("vm/c", "null", "09:00:00", "5") WRITTEN("vm/d", "1", "12:30:00", "6"),
	    NULL);
	gives(list("vm"), "a:2 c:5");
	request_has(1, "GET /bucket?encoding-type=url&prefix=pre%2Fvm%2F&versions= ");
	request_has(
	    2, "&key-marker=pre%2Fvm%2Fa&prefix=pre%2Fvm%2F&version-id-marker=x%2By&versions= ");
	/* A server that lists its delete markers after all versions. */
	answer_versions(
	    WRITTEN("db/a", "1", "11:00:00.100", "1") WRITTEN("db/b", "1", "11:00:00", "2")
		WRITTEN("db/c", "1", "11:00:00.25", "3") DELETED("db/a", "11:00:00.200", "")
		    DELETED("db/b", "11:00:00", "<IsLatest>true</IsLatest>")
			DELETED("db/c", "11:00:00.125", ""),
	    NULL);
	gives(list("db"), "c:3");
}

Test(s3, a_view_lists_a_folder_of_packs_once_and_writes_nothing)
{
	open_view();
	answer_versions(WRITTEN("vm/data/01/" HASH "0", "a/b", "11:00:00", "3")
			    WRITTEN("vm/data/01/" HASH "1", "null", "11:00:00", "3"),
			NULL);
	answer_with(200, "", "abc");
	answer_error(404, "NoSuchVersion", "");
	gives(get("vm/data/01/" HASH "0", 0, 3), "abc");
	fails(get("vm/data/01/" HASH "1", 0, 3), HV_NOT_FOUND, "no such file");
	fails(get("vm/data/01/" HASH "2", 0, 3), HV_NOT_FOUND, "no such file");
	fails(put("vm/file", "text"), HV_REFUSED, "read-only");
	fails(drop("vm/file"), HV_REFUSED, "read-only");
	request_has(1, "prefix=pre%2Fvm%2Fdata%2F01%2F&");
	request_has(2, HASH "0?versionId=a%2Fb ");
	request_has(3, HASH "1?versionId=null ");
	cr_assert_eq(asked, 4);
}

/* Amazon would list such a name as "&#x1;", which is no XML, and nothing could be recovered. */
Test(s3, a_view_gets_past_names_with_control_characters)
{
	open_view();
	answer_versions("<EncodingType>url</EncodingType>" WRITTEN("vm%2Fa", "1", "11:00:00", "1")
			    DELETED("vm/a%00", "11:30:00", "")
				WRITTEN("vm/a%01+%2B", "1", "13:00:00", "2"),
			"pre/vm/a%01+%2B");
	answer_versions(WRITTEN("vm/b%41", "1", "11:00:00", "3"), NULL);
	gives(list("vm"), "a:1 b%41:3");
	request_has(1, "encoding-type=url");
	request_has(2, "key-marker=pre%2Fvm%2Fa%01%20%2B&");
}

Test(s3, a_view_keeps_no_listing_that_has_failed)
{
	open_view();
	answer_versions(WRITTEN("vm/a", "1", "11:00:00", "1"), "pre/vm/a");
	answer_versions("", "pre/vm/a");
	fails(list("vm"), HV_FAILED, "does not end");
	answer_page("", NULL);
	fails(list("vm"), HV_FAILED, "does not list versions");
	answer_versions(WRITTEN("vm/a", "1", "yesterday", "1"), NULL);
	fails(list("vm"), HV_FAILED, "does not list versions");
	answer_error(403, "AccessDenied", "");
	fails(get("vm/config", 0, 1), HV_FAILED, "s3:ListBucketVersions");
	answer_versions(WRITTEN("vm/b", "1", "11:00:00", "2"), NULL);
	gives(list("vm"), "b:2");
}

static struct s3_lifecycle lifecycle_of(const char *rules)
{
	_cleanup_free_ char *xml =
	    hv_xasprintf("<LifecycleConfiguration>%s</LifecycleConfiguration>", rules);
	struct s3_lifecycle l;

	cr_assert(s3_lifecycle_read((struct bytes){(uint8_t *)xml, strlen(xml)}, "pre/", &l));
	return l;
}

#define RULE(filter, more)                                                                         \
	"<Rule>" filter "<NoncurrentVersionExpiration>" more "</NoncurrentVersionExpiration></"    \
	"Rule>"
#define DAYS(n) "<NoncurrentDays>" n "</NoncurrentDays>"

Test(s3, the_shortest_rule_of_the_lifecycle_counts)
{
	struct s3_lifecycle l =
	    lifecycle_of(RULE("<Filter/>", DAYS("30"))
			     RULE("<Filter><And><Prefix>pre/a</Prefix></And></Filter>", DAYS("9"))
				 RULE("<Status>Disabled</Status>", DAYS("1"))
				     RULE("<Prefix>other</Prefix>", DAYS("2"))
					 RULE("<Filter><Prefix>prey</Prefix></Filter>", DAYS("3")));

	cr_assert(l.removes_former && l.former_days == 9 && !l.removes_present);
	l = lifecycle_of(RULE("", DAYS("30"))
			     RULE("", "<NewerNoncurrentVersions>5</NewerNoncurrentVersions>"));
	cr_assert(l.removes_former && l.former_days == 0);
	l = lifecycle_of("<Rule><Expiration><ExpiredObjectDeleteMarker>true</"
			 "ExpiredObjectDeleteMarker></Expiration></Rule>");
	cr_assert(!l.removes_former && !l.removes_present);
#define MOVE(action, class) "<" action "><StorageClass>" class "</StorageClass></" action ">"
	l = lifecycle_of("<Rule>" MOVE("Transition", "STANDARD_IA")
			     MOVE("Transition", "DEEP_ARCHIVE") "</Rule>");
	cr_assert(l.archives_present && !l.archives_former);
	l = lifecycle_of("<Rule>" MOVE("Transition", "GLACIER_IR")
			     MOVE("NoncurrentVersionTransition", "GLACIER") "</Rule>");
	cr_assert(!l.archives_present && l.archives_former);
}
