/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What lun-server reads from a LUN: a qcow2 image; or LVM's report, a zero, and a packed catalog. */
#include "storage/lvm/server/growth.h"
#include "storage/lvm/server/table.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static bool read_input(void *user, void *data, uint64_t len, uint64_t at)
{
	const ProtobufCBinaryData *input = user;

	memset(data, 0, len);
	if (at < input->len)
		memcpy(data, input->data + at, MIN(len, input->len - at));
	return true;
}

static void try_catalog(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *report = hv_xstrndup((const char *)data, size), *fault = NULL;
	const size_t skip = MIN(strlen(report) + 1, size);
	_cleanup_message_ Hv__LunCatalog *t =
	    hv__lun_catalog__unpack(NULL, size - skip, data + skip);

	if (!t || table_fault(t))
		return;
	hv_assert(table_resolve(t, "/") == t->entries[0]);
	hv_assert(table_blob_place(t, SMALL_MAX, 0) % LUN_BLOCK == 0);
	table_lies_in(t, t->entries[t->n_entries - 1]->number, TOP_FOLDER);
	fault = survey_merge(t, report);
	for (size_t i = 0; !fault && i < t->n_volumes; i++)
		hv_assert(table_capacity(t->volumes[i]) <= table_bytes(t));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct growth g = {.capacity = LUN_EXTENT_BYTES, .storage_bytes = HV_GIB};
	ProtobufCBinaryData input = {size, (uint8_t *)data};

	hv_assert(growth_measure(read_input, &input, &g.image));
	if (g.image.cluster_bytes)
		hv_assert(growth_wanted(&g) >= growth_least(&g) && growth_threshold(&g));
	else if (size)
		try_catalog(data, size);
	return 0;
}
