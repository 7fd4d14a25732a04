/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as a file of `vm create --ssh-key`. */
#include "cli/vm/ssh_key.h"

#include "base/text_decode.h"
#include "cli/vm/user_data.h"
#include "tests/fuzz/fuzz.h"

/* A key that was taken is taken again as it is, and cloud-init can read it. */
static void check_key(json_t *key)
{
	json_auto_t *again = json_array();
	_cleanup_free_ char *wrong = ssh_keys_read(json_string_value(key), again);
	_cleanup_free_ char *quoted = json_dumps(key, JSON_ENCODE_ANY);
	_cleanup_free_ char *config = hv_xasprintf("#cloud-config\n{\"key\": %s}\n", quoted);
	_cleanup_verdict_ struct cloud_verdict v = user_data_judge(config);

	hv_assert(!wrong && json_array_size(again) == 1 &&
		  json_equal(json_array_get(again, 0), key));
	hv_assert(!v.fault);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xcalloc(1, size + 1), *wrong = NULL;
	json_auto_t *keys = json_array();

	if (size)
		memcpy(text, data, size);
	text_normalize(&text, &size);
	wrong = ssh_keys_read(text, keys);
	hv_assert(!wrong || fuzz_text_clean(wrong, strlen(wrong), ""));
	for (size_t i = 0; !wrong && i < json_array_size(keys); i++)
		check_key(json_array_get(keys, i));
	ssh_key_is_inline(text);
	return 0;
}
