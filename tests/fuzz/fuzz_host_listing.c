/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as the output of lsblk and of journalctl, and as a WWID. */
#include "hypervisor/query/host_listing.h"

#include "proto/message.h"
#include "storage/lvm/wwid.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static void check_text(const char *text, const char *allowed)
{
	hv_assert(fuzz_text_clean(text, strlen(text), allowed));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xstrndup(size ? (const char *)data : "", size);
	_cleanup_message_ Hv__HostDisks *disks = MESSAGE_NEW(host_disks);
	_cleanup_message_ Hv__JournalLines *lines = MESSAGE_NEW(journal_lines);
	Hv__JournalQuery query = HV__JOURNAL_QUERY__INIT;
	_cleanup_free_ char *wwid = wwid_normalize(text);

	hv_assert(!wwid || (wwid_matches(wwid, text) && !strpbrk(wwid, ",/ \n")));
	listing_read_disks(text, disks);
	for (size_t i = 0; i < disks->n_disks; i++) {
		check_text(disks->disks[i]->name, "");
		check_text(disks->disks[i]->model, "");
		hv_assert(disks->disks[i]->depth <= (i ? disks->disks[i - 1]->depth + 1 : 0));
	}
	query.lines = 1 + fuzz_hash(data, size) % 4;
	listing_read_journal(text, &query, size % 2, lines);
	hv_assert(lines->n_lines <= query.lines);
	for (size_t i = 0; i < lines->n_lines; i++) {
		check_text(lines->lines[i]->source, "");
		check_text(lines->lines[i]->text, "\n\t");
	}
	return 0;
}
