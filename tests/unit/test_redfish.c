/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Redfish's documents, and its login. */
#include "api/worker/redfish.h"

#include "api/daemon/front.h"
#include "cli/apply/field.h"
#include "cli/output/document.h"

#include <criterion/criterion.h>
#include <nettle/base64.h>

#define TOKEN "hvt_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define PATH "/redfish/v1/Systems/a"

Test(redfish, only_the_proof_makes_a_system_off)
{
	static const struct {
		char *state, *intent, *node, *power;
		bool proven;
	} rows[] = {{"stopped", "stopped", "", "Off", true},
		    {"stopped", "stopped", "", "PoweringOff", false},
		    {"recovering", "stopped", "host1", "PoweringOff", false},
		    {"blocked", "started", "", "PoweringOn", false},
		    {"paused", "started", "host1", "On", false}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		Hv__VmInfo vm = HV__VM_INFO__INIT;
		json_auto_t *document = NULL;

		vm.state = rows[i].state;
		vm.intent = rows[i].intent;
		vm.node = rows[i].node;
		vm.proven_off = rows[i].proven;
		document = redfish_system(&vm);
		cr_assert_str_eq(text_at(document, "PowerState"), rows[i].power);
		cr_assert(is_at(json_object_get(document, "Boot"), "BootSourceOverrideEnabled",
				"Disabled"));
	}
}

static size_t members(const char *list, int64_t skip)
{
	json_auto_t *uuids = json_loads(list, 0, NULL), *page = redfish_systems(uuids, skip);

	cr_assert_eq((size_t)number_at(page, "Members@odata.count"), json_array_size(uuids));
	return json_array_size(json_object_get(page, "Members"));
}

Test(redfish, the_first_page_never_offers_one_of_several_vms)
{
	cr_assert_eq(members("[\"a\"]", -1), 1);
	cr_assert_eq(members("[\"a\", \"b\"]", -1), 0);
	cr_assert_eq(members("[\"a\", \"b\"]", 0), 2);
	cr_assert_eq(members("[\"a\", \"b\"]", 3), 0);
}

Test(redfish, an_error_has_its_text_and_nothing_beside_it)
{
	json_auto_t *answer = redfish_error(document_of_error(HV_REFUSED, "locked", "unlock"));

	cr_assert_eq(json_object_size(answer), 1);
	cr_assert_str_eq(text_at(json_object_get(answer, "error"), "message"), "locked");
}

/* `more` follows the encoded pair. */
static enum refusal post(const char *path, const char *pair, const char *more)
{
	char encoded[256] = "", *token = NULL;
	_cleanup_free_ char *head = NULL;
	enum refusal refusal;
	struct request *r;

	base64_encode_raw(encoded, strlen(pair), (const uint8_t *)pair);
	head = hv_xasprintf("POST %s HTTP/1.1\r\nHost: h\r\nAuthorization: basic %s%s\r\n\r\n",
			    path, encoded, more);
	r = request_read(head, strlen(head), &refusal);
	cr_assert_eq(refusal, REFUSAL_NONE);
	refusal = front_check_origin(r) ? front_check_origin(r) : request_token(r, &token);
	cr_assert(refusal || (token && strcmp(token, TOKEN) == 0));
	request_free(r);
	return refusal;
}

Test(redfish, the_token_is_the_password_and_only_here)
{
	cr_assert_eq(post(PATH, "any:" TOKEN, ""), REFUSAL_NONE);
	cr_assert_eq(post(PATH, ":" TOKEN, ""), REFUSAL_NONE);
	cr_assert_eq(post("/v1/vms", "any:" TOKEN, ""), REFUSAL_MALFORMED_TOKEN);
	cr_assert_eq(post(PATH, TOKEN, ""), REFUSAL_MALFORMED_TOKEN);
	cr_assert_eq(post(PATH, TOKEN ":", ""), REFUSAL_MALFORMED_TOKEN);
	cr_assert_eq(post(PATH, "any:" TOKEN, "!"), REFUSAL_MALFORMED_TOKEN);
}

Test(redfish, a_password_does_not_count_for_another_sites_page)
{
	cr_assert_eq(post(PATH, ":" TOKEN, "\r\nOrigin: https://h"), REFUSAL_NONE);
	cr_assert_eq(post(PATH, ":" TOKEN, "\r\nOrigin: https://other"), REFUSAL_FOREIGN_ORIGIN);
	cr_assert_eq(post(PATH, ":" TOKEN, "\r\nOrigin: null"), REFUSAL_FOREIGN_ORIGIN);
}
