/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `host disks` and `host log`. Programs do the reading, so that a disk that hangs or a damaged
 * journal costs a child, and not hypervisord.
 */
#include "base/child.h"
#include "base/text.h"
#include "hypervisor/query/host_listing.h"
#include "hypervisor/query/query.h"

#include <inttypes.h>
#include <sys/param.h>

#define TOOL_MS 15000
#define OUTPUT_MAX (32 << 20)
#define SEARCHED_ENTRIES 10000 /* by one query; the client asks again */
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

static struct child *start_tool(const char *const *argv)
{
	static const char *const env[] = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8",
					  NULL};

	return child_start(&(struct child_spec){.argv = argv,
						.env = env,
						.in = CHILD_NOTHING,
						.out = CHILD_KEEP,
						.err = CHILD_KEEP,
						.output_max = OUTPUT_MAX,
						.timeout_ms = TOOL_MS});
}

static enum hv_rc tool_failed(struct query *q, const char *name, const struct child_result *r)
{
	if (r->end == CHILD_NOT_STARTED)
		return query_fail(q, HV_FAILED, NULL, "%s cannot be run: %s", name,
				  strerror(r->code));
	if (r->end == CHILD_TIMED_OUT)
		return query_fail(q, HV_FAILED, NULL,
				  "%s has not answered in %d s; a disk of the host may hang", name,
				  TOOL_MS / 1000);
	return query_fail(q, HV_FAILED, NULL, "%s has failed with status %d: %.*s", name, r->status,
			  (int)strcspn(r->errors, "\n"), r->errors);
}

enum hv_rc query_disks(struct query *q, const Hv__NoArguments *request _unused_,
		       Hv__HostDisks *reply)
{
	static const char *const argv[] = {"lsblk",    "--json",      "--bytes",
					   "--output", LSBLK_COLUMNS, NULL};
	_cleanup_child_ struct child *lsblk = start_tool(argv);
	const struct child_result *r = child_wait(lsblk, CHILD_FOREVER);

	if (r->status)
		return tool_failed(q, "lsblk", r);
	if (r->output_len && !listing_read_disks(r->output, reply))
		return query_fail(q, HV_FAILED, NULL, "the output of lsblk is not JSON");
	return HV_OK;
}

static size_t count_lines(const char *text)
{
	size_t n = 0;

	for (; (text = strchr(text, '\n')); text++)
		n++;
	return n;
}

static enum hv_rc read_journal(struct query *q, const Hv__JournalQuery *request,
			       Hv__JournalLines *reply)
{
	uint32_t entries =
	    *request->search ? SEARCHED_ENTRIES : MIN(request->lines, JOURNAL_REPLY_LINES) + 1;
	_cleanup_free_ char *lines = hv_xasprintf("--lines=%" PRIu32, entries);
	_cleanup_free_ char *cursor = hv_xasprintf("--after-cursor=%s", request->before);
	_cleanup_free_ char *until = hv_xasprintf("--until=@%" PRIu64, request->until_ms / 1000);
	_cleanup_free_ char *unit = hv_xasprintf("--unit=%s", request->unit);
	const char *argv[12] = {"journalctl",	 "--quiet",	    "--all",	    "--reverse",
				"--output=json", "--output-fields", JOURNAL_FIELDS, lines};
	_cleanup_child_ struct child *journalctl = NULL;
	const struct child_result *r;
	size_t n = 8;

	if (*request->before || request->until_ms)
		argv[n++] = *request->before ? cursor : until;
	if (request->warnings)
		argv[n++] = "--priority=warning";
	/* Not --dmesg, which hides the boot that has crashed. */
	if (*request->unit)
		argv[n] = strcmp(request->unit, "kernel") == 0 ? "_TRANSPORT=kernel" : unit;
	journalctl = start_tool(argv);
	r = child_wait(journalctl, CHILD_FOREVER);
	listing_read_journal(r->output, request,
			     !r->status && !r->output_cut && count_lines(r->output) < entries,
			     reply);
	/* Lines that were read before a damaged place are still shown. */
	return r->status && !*reply->next ? tool_failed(q, "journalctl", r) : HV_OK;
}

enum hv_rc query_journal(struct query *q, const Hv__JournalQuery *request, Hv__JournalLines *reply)
{
	if (request->unit[strspn(request->unit, NAME_CHARACTERS ":_.@-")])
		return query_fail(
		    q, HV_BAD_INPUT, "hvcluster help host log",
		    OPT("--unit") ": " SUBJECT_CUT(80) " is no name of a service, such as corosync",
		    request->unit);
	if (*request->before && (!text_starts(request->before, "s=") ||
				 request->before[strspn(request->before, NAME_CHARACTERS "=;")]))
		return query_fail(q, HV_BAD_INPUT, "hvcluster help host log",
				  OPT("--before") ": that is not the 'next' of a former answer");
	return read_journal(q, request, reply);
}
