/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of a storage's drain. */
#include "resource/state/storage_drain.h"

#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct staying_vm
static const struct field staying_vm_fields[] = {
	NAME(1, name),
	SENTENCE(2, text),
	SENTENCE(3, hint),
	NUMBER(4, refused),
	NUMBER(5, moved),
};
TABLE(staying_vm, "a VM of a storage's drain is damaged");
#undef OF

#define OF struct storage_drain
static const struct field storage_drain_fields[] = {
	NAME(1, actor),
	NAME(2, storage),
	NAME(3, to),
	NUMBER(4, keep_old),
	NUMBER(5, force),
	NUMBER(6, bytes_per_s),
	NUMBER(7, steps),
	TEXT(8, reached),
	NUMBER(9, turn_us),
	NUMBER(10, move),
	TEXT(11, vm),
	TEXT(12, stays),
	NUMBER(13, tries),
	NUMBER(14, moved),
	NUMBER(15, staying),
	OWNED(16, vms, staying_vm, DRAIN_STAYING_MAX),
	SENTENCE(17, remarks),
};
static bool storage_drain_valid(const void *item)
{
	const struct storage_drain *d = item;

	return !d->move || d->vm;
}
TABLE(storage_drain, "a storage's drain is damaged", .valid = storage_drain_valid);
#undef OF
/* clang-format on */
