/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of a VM task. */
#include "resource/state/cluster.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct vm_task
static const struct field vm_task_fields[] = {
	NAME(1, kind),
	NAME(2, step),
	NUMBER(3, flags),
	SIZED(4, data, CONTENT, .flags = FIELD_PACKED),
	SENTENCE(5, summary),
	NUMBER(6, op),
	NUMBER(7, step_op),
	NUMBER(8, node),
	NUMBER(9, named),
	NUMBER(10, visited),
	TEXT(11, other),
	TEXTS(12, claims, TASK_CLAIMS_MAX),
	NUMBER(13, live),
	NUMBER(14, epoch),
	NUMBER(15, host_lost),
	NUMBER(16, recovering),
	NUMBER(17, paused),
	NUMBER(18, provisional),
	NUMBER(19, retry_us),
	NUMBER(20, rc),
	SENTENCE(21, text),
	NUMBER(22, begun),
	NUMBER(23, repeats),
	SENTENCE(24, last_error),
	NUMBER(1560, shares_other),
	NUMBER(1740, target),
	NUMBER(1741, writer),
	RECORD(2800, reserved, project_amounts),
	NUMBER(2801, bound),
	NUMBER(2802, by_grant),
	NUMBER(3300, trashes),
	SENTENCE(3301, trash_text),
	NUMBER(4200, codes),
	NODES(5100, barred),
};
TABLE(vm_task, "a VM's task is damaged");
#undef OF

#define OF struct vm_size
static const struct field vm_size_fields[] = {
	NUMBER(1, mem_mib),
	UPTO(2, vcpus, HV_MAX_CPUS),
	UPTO(3, pages, PAGES_HUGE),
	UPTO(4, page_kib, HV_PAGE_KIB_MAX),
};
TABLE(vm_size, "a VM's next size is out of range");
#undef OF
/* clang-format on */
