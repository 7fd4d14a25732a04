/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as a file of `vm create --cloud-init` and of `--network-config`. */
#include "cli/vm/user_data.h"

#include "base/text_decode.h"
#include "tests/fuzz/fuzz.h"

static void check(struct cloud_verdict v)
{
	hv_assert(!v.fault || (strncmp(v.fault, "line ", 5) == 0 &&
			       fuzz_text_clean(v.fault, strlen(v.fault), "")));
	hv_assert(!v.warning || fuzz_text_clean(v.warning, strlen(v.warning), ""));
	cloud_verdict_done(&v);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xcalloc(1, size + 1);

	if (size)
		memcpy(text, data, size);
	text_normalize(&text, &size);
	check(user_data_judge(text));
	check(network_config_judge(text));
	return 0;
}
