/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any four lines as a login provider's discovery document, tokens, ID token's claims, and userinfo.
 * The same bytes as the login form.
 */
#include "api/login/claims.h"
#include "api/login/entry_id.h"
#include "api/login/flow.h"
#include "api/login/form.h"
#include "api/login/totp.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "tests/fuzz/fuzz.h"

#include <nettle/base64.h>

#define NOW_S 1800000000
#define SEED "hvt_0000000000000000000000000000000000000000000000000000000000000000"
#define STATE "NMspCUZXZxTwCwjL-FLkakSpXvcKaM_e5rXZsgsNJyI" /* follows from the seed */
#define CLAIMS_MARK "$" /* in the tokens: stands for the encoded claims */

enum { DISCOVERY, TOKENS, CLAIMS, USERINFO, N_LINES };

static void add_encoded(struct buffer *body, const char *text)
{
	_cleanup_free_ char *encoded = hv_xcalloc(2, strlen(text) + 2);
	struct base64_encode_ctx encoder;
	size_t len;

	base64url_encode_init(&encoder);
	len = base64_encode_update(&encoder, encoded, strlen(text), (const uint8_t *)text);
	buffer_add(body, encoded, len + base64_encode_final(&encoder, encoded + len));
}

static long fetch(void *user, const struct login_request *request, struct buffer *body)
{
	const char *const *lines = user;
	const char *line = lines[request->form		  ? TOKENS
				 : request->authorization ? USERINFO
							  : DISCOVERY];
	size_t len = strcspn(line, CLAIMS_MARK);

	hv_assert(text_starts(request->url, "https://"));
	hv_assert(!request->authorization || !strpbrk(request->authorization, "\r\n"));
	buffer_add(body, line, len);
	if (line[len]) {
		add_encoded(body, lines[CLAIMS]);
		buffer_printf(body, "%s", line + len + 1);
	}
	return strstr(line, "error") ? 400 : 200;
}

static void run(Hv__LoginJob *job, Hv__LoginStep step, const char **lines)
{
	_cleanup_message_ Hv__LoginResult *r = NULL;

	job->step = step;
	r = login_flow(job, NOW_S, fetch, lines);
	hv_assert(fuzz_text_clean(r->text, strlen(r->text), "") && strlen(r->text) < 1024);
	hv_assert(!text_starts(r->text, "the login's state"));
	if (r->rc != HV_OK)
		hv_assert(*r->text && !*r->user && !*r->url);
	else if (step == HV__LOGIN_STEP__LOGIN_BEGIN)
		hv_assert(text_starts(r->url, "https://"));
	else
		hv_assert(login_name_valid(r->user));
	for (size_t i = 0; i < r->n_groups; i++)
		hv_assert(login_name_valid(r->groups[i]));
}

static void read_form(const uint8_t *data, size_t size)
{
	_cleanup_message_ Hv__LoginResult *r = MESSAGE_NEW(login_result);
	_cleanup_free_ char *uri = NULL;

	if (!form_read((ProtobufCBinaryData){size, (uint8_t *)data}, r)) {
		hv_assert(r->rc != HV_OK && *r->text && !r->form);
		return;
	}
	hv_assert(login_name_valid(r->form->user));
	hv_assert(*r->form->password || strcmp(r->form->second_factor, "offer") == 0);
	hv_assert(!totp_step_of(r->form->new_secret, r->form->code, NOW_S * 1000ULL) ||
		  totp_secret_valid(r->form->new_secret));
	uri = totp_uri("A", r->form->user, "c");
	hv_assert(!strpbrk(uri, " \"#"));
}

static void read_ids(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *guid = id_of_object_guid(data, size),
			    *uuid = id_of_entry_uuid(data, size),
			    *filter = sid_filter(data, size, 513);

	hv_assert((!guid || hv_uuid_valid(guid)) && (!uuid || hv_uuid_valid(uuid)));
	hv_assert(!filter || text_ends(filter, "\\01\\02\\00\\00)"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xstrndup(size ? (const char *)data : "", size);
	Hv__ApiPair state = {.name = "state", .value = STATE},
		    code = {.name = "code", .value = "c"};
	Hv__ApiPair *query[] = {&state, &code};
	Hv__LoginProvider provider = {.issuer = "https://i",
				      .client_id = "hv",
				      .client_secret = "s",
				      .user_claim = "email",
				      .groups_claim = "groups",
				      .scopes = ""};
	Hv__LoginJob job = {.provider = &provider,
			    .origin = "https://c",
			    .seed = SEED,
			    .n_query = 2,
			    .query = query};
	const char *lines[N_LINES];
	char *rest = text;

	for (size_t i = 0; i < N_LINES; i++)
		lines[i] = rest ? strsep(&rest, "\n") : "";
	run(&job, HV__LOGIN_STEP__LOGIN_BEGIN, lines);
	run(&job, HV__LOGIN_STEP__LOGIN_FINISH, lines);
	read_form(data, size);
	read_ids(data, size);
	return 0;
}
