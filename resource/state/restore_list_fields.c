/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of a restore of many VMs. */
#include "resource/state/restore_list.h"

#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

const char *restore_stage_name(enum restore_stage stage)
{
	static const char *const names[] = {"planned",	"restoring", "templating",
					    "restored", "starting",  "over"};

	return (size_t)stage < ARRAY_SIZE(names) ? names[stage] : "?";
}

/* clang-format off */
#define OF struct restore_item
static const struct field restore_item_fields[] = {
	NAME(1, name),
	NAME(2, uuid),
	TEXT(3, target),
	TEXT(4, point),
	TEXT(5, host),
	TEXT(6, after),
	NUMBER(7, point_wall_ms),
	NUMBER(8, bytes),
	NUMBER(9, replaces),
	NUMBER(10, as_template),
	NUMBER(11, start),
	NUMBER(12, ran_here),
	NUMBER(13, rc),
	SENTENCE(14, text),
	NUMBER(15, turn),
	NUMBER(16, page),
	NUMBER(17, task),
	WORD(18, stage, restore_stage_name),
	NUMBER(19, op),
	NUMBER(20, tries),
	NUMBER(21, waits),
	NUMBER(22, retry_us),
	NUMBER(23, wall_ms),
	NUMBER(24, changed_index),
	NUMBER(25, restored),
	NUMBER(26, earlier),
	NUMBER(27, runs),
	SENTENCE(28, warning),
};
TABLE(restore_item, "a VM of a restore is damaged");
#undef OF

#define OF struct restore_page
static const struct field restore_page_fields[] = {
	SIZED(1, tasks, CONTENT, .flags = FIELD_PACKED),
};
TABLE(restore_page, "a page of a restore is damaged");
#undef OF

#define OF struct restore_list
static const struct field restore_list_fields[] = {
	NAME(1, actor),
	NAME(2, run),
	TEXT(3, off),
	NUMBER(4, recovery),
	NUMBER(5, since_index),
	NUMBER(6, bytes_per_s),
	NUMBER(7, parallel),
	NUMBER(8, complete),
	NUMBER(9, page_due_us),
	NUMBER(10, steps),
	OWNED(11, items, restore_item, HV_MAX_VMS),
	OWNED(12, pages, restore_page, RESTORE_PAGES_MAX),
};
TABLE(restore_list, "a restore is damaged");
#undef OF

#define OF struct restore_run
static const struct field restore_run_fields[] = {
	NAME(1, name),
	NUMBER(2, since_index),
};
TABLE(restore_run, "the note of a restore is damaged");
#undef OF
/* clang-format on */
