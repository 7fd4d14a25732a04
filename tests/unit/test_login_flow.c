/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The code flow against a provider that says what no real one would. test_sso.py has a real one. */
#include "api/login/claims.h"
#include "api/login/flow.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <nettle/base64.h>

#define ISSUER "https://id.example"
#define NOW_S 1800000000
#define SEED(last) "hvt_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcde" last

static Hv__LoginProvider provider = HV__LOGIN_PROVIDER__INIT;
static json_t *discovery, *header, *claims, *tokens, *userinfo, *query;
static char *seed = SEED("0"), *sent_form, *sent_authorization;
static Hv__LoginResult *result;
static unsigned requests;

static void add_part(struct buffer *token, const json_t *part)
{
	_cleanup_free_ char *text = json_dumps(part, 0);
	_cleanup_free_ char *encoded = hv_xcalloc(2, strlen(text) + 2);
	struct base64_encode_ctx encoder;
	size_t len;

	base64url_encode_init(&encoder);
	len = base64_encode_update(&encoder, encoded, strlen(text), (const uint8_t *)text);
	base64_encode_final(&encoder, encoded + len);
	buffer_printf(token, "%.*s.", (int)strcspn(encoded, "="), encoded);
}

static long fetch(void *user, const struct login_request *request, struct buffer *body)
{
	_cleanup_buffer_ struct buffer token = {0};
	_cleanup_free_ char *text = NULL;
	json_auto_t *answer = json_copy(request->form		 ? tokens
					: request->authorization ? userinfo
								 : discovery);

	requests++;
	if (request->form) {
		text_set(&sent_form, request->form);
		text_set(&sent_authorization, request->authorization ? request->authorization : "");
		add_part(&token, header);
		add_part(&token, claims);
		json_object_update_missing_new(answer,
					       json_pack("{ss+}", "id_token", token.data, "c2ln"));
	}
	text = json_dumps(answer, 0);
	buffer_printf(body, "%s", text);
	return json_object_get(answer, "error") ? 400 : 200;
}

static void run(Hv__LoginStep step)
{
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;
	Hv__ApiPair pairs[4], *list[4];
	const char *name;
	json_t *value;

	json_object_foreach(query, name, value)
	{
		Hv__ApiPair *pair = list[job.n_query] = &pairs[job.n_query];

		*pair =
		    (Hv__ApiPair){.name = (char *)name, .value = (char *)json_string_value(value)};
		job.n_query++;
	}
	job.query = list;
	job.step = step;
	job.provider = &provider;
	job.origin = "https://cluster.example:8443";
	job.seed = seed;
	requests = 0;
	message_freep(&result);
	result = login_flow(&job, NOW_S, fetch, NULL);
}

static json_t *in_url(const char *name)
{
	const char *value = strstr(result->url, name) + strlen(name);

	return json_stringn(value, strcspn(value, "&"));
}

static void setup(void)
{
	provider.issuer = ISSUER;
	provider.client_id = "hv";
	provider.client_secret = "a:b c";
	provider.user_claim = "email";
	provider.groups_claim = "groups";
	discovery =
	    json_pack("{ss ss ss ss}", "issuer", ISSUER, "authorization_endpoint", ISSUER "/auth",
		      "token_endpoint", ISSUER "/token", "userinfo_endpoint", ISSUER "/me");
	run(HV__LOGIN_STEP__LOGIN_BEGIN);
	header = json_pack("{ss}", "alg", "RS256");
	claims = json_pack("{ss ss ss si si so}", "iss", ISSUER, "aud", "hv", "sub", "17", "iat",
			   NOW_S, "exp", NOW_S + 60, "nonce", in_url("&nonce="));
	tokens = json_pack("{ss}", "access_token", "opaque");
	userinfo = json_pack("{ss ss sb s[s]}", "sub", "17", "email", "alice@example.org",
			     "email_verified", true, "groups", "web");
	query = json_pack("{ss so}", "code", "a&b", "state", in_url("&state="));
}

TestSuite(login_flow, .init = setup);

/* `json` NULL removes the key. */
static void put(json_t *object, const char *key, const char *json)
{
	json_object_del(object, key);
	if (json)
		cr_assert_eq(
		    json_object_set_new(object, key, json_loads(json, JSON_DECODE_ANY, NULL)), 0);
}

static void accepted(const char *user)
{
	run(HV__LOGIN_STEP__LOGIN_FINISH);
	cr_assert_eq(result->rc, HV_OK, "%s", result->text);
	cr_assert_str_eq(result->user, user);
}

static void refused(const char *words)
{
	run(HV__LOGIN_STEP__LOGIN_FINISH);
	cr_assert(result->rc && !*result->user && strstr(result->text, words), "'%s' lacks '%s'",
		  result->text, words);
}

/* This one change makes a good login a bad one. */
static void spoils(json_t *object, const char *key, const char *json, const char *words)
{
	json_auto_t *former = json_copy(object);

	accepted("alice@example.org");
	put(object, key, json);
	refused(words);
	json_object_clear(object);
	json_object_update(object, former);
}

Test(login_flow, a_wrong_issuer_is_refused)
{
	spoils(claims, "iss", "\"" ISSUER "/\"", "another issuer");
	spoils(claims, "iss", NULL, "another issuer");
	spoils(query, "iss", "\"https://other.example\"", "another issuer");
	spoils(discovery, "issuer", "\"https://other.example\"", "calls its issuer");
}

Test(login_flow, a_wrong_audience_is_refused)
{
	spoils(claims, "aud", "\"hv2\"", "audience");
	spoils(claims, "aud", NULL, "audience");
	spoils(claims, "aud", "[\"hv\", \"wiki\"]", "audience");
	spoils(claims, "azp", "\"wiki\"", "audience");
	put(claims, "aud", "[\"wiki\", \"hv\"]");
	put(claims, "azp", "\"hv\"");
	spoils(claims, "aud", "[\"wiki\"]", "audience");
}

Test(login_flow, a_wrong_nonce_is_refused)
{
	spoils(claims, "nonce", "\"other\"", "nonce");
	spoils(claims, "nonce", NULL, "nonce");
}

Test(login_flow, a_wrong_state_is_refused_before_the_provider_is_asked)
{
	spoils(query, "state", "\"other\"", "state");
	spoils(query, "state", NULL, "state");
	seed = SEED("1");
	refused("state");
	seed = ""; /* anybody can compute the state of a browser without the cookie */
	run(HV__LOGIN_STEP__LOGIN_BEGIN);
	json_object_set_new(query, "state", in_url("&state="));
	refused("state");
	cr_assert_eq(requests, 0);
}

Test(login_flow, a_wrong_time_is_refused)
{
	put(claims, "nbf", "1800000100.5"); /* clocks may differ a little */
	spoils(claims, "exp", "1799999880", "expired");
	spoils(claims, "iat", "1799999399", "expired");
	spoils(claims, "iat", "1800000121", "not valid yet");
	spoils(claims, "nbf", "1e300", "not valid yet");
	spoils(claims, "exp", NULL, "times");
	spoils(claims, "iat", NULL, "times");
	spoils(claims, "nbf", "\"1900000000\"", "times");
}

Test(login_flow, the_providers_reason_is_for_the_log_and_has_no_secret)
{
	put(tokens, "error", "\"invalid_client\"");
	put(tokens, "error_description", "\"AADSTS7000222: expired:\\r\\na:b c, a%3Ab%20c\"");
	refused("client id or secret");
	cr_expect_null(strstr(result->text, "AADSTS"));
	cr_expect_str_eq(
	    result->reason,
	    "the provider has said: invalid_client: AADSTS7000222: expired: *** *** ***");
	put(query, "error", "\"access_denied\"");
	put(query, "error_description", "\"not assigned\"");
	refused("not assigned");
	cr_expect_str_eq(result->reason, "the provider has said: access_denied: not assigned");
}

Test(login_flow, malformed_answers_are_refused)
{
	spoils(header, "alg", "\"none\"", "unsigned");
	spoils(tokens, "id_token", "\"e30\"", "malformed");
	spoils(tokens, "access_token", "\"a\\r\\nHost: b\"", "malformed");
	spoils(tokens, "error", "\"invalid_grant\"", "invalid_grant");
	spoils(claims, "sub", NULL, "no subject");
	spoils(userinfo, "sub", "\"18\"", "another subject");
	spoils(userinfo, "email", "\"alice\\n@example.org\"", "no name");
	spoils(query, "error", "\"access_denied\"", "access_denied");
	spoils(query, "code", NULL, "no code");
	spoils(discovery, "token_endpoint", "\"http://id.example/token\"", "https");
	spoils(discovery, "userinfo_endpoint", "\"http://id.example/me\"", "https");
	spoils(discovery, "authorization_endpoint", "\"javascript:0\"", "https");
	spoils(discovery, "code_challenge_methods_supported", "[\"plain\"]", "PKCE");
}

Test(login_flow, an_address_counts_only_with_its_own_verification)
{
	spoils(userinfo, "email_verified", "false", "not verified");
	spoils(userinfo, "email_verified", "\"false\"", "not verified");
	put(claims, "email_verified", "true");
	spoils(userinfo, "email_verified", NULL, "not verified");
	put(claims, "email_verified", NULL);
	put(claims, "email", "\"boss@example.org\"");
	spoils(userinfo, "email", NULL, "not verified");
	provider.user_claim = "sub";
	accepted("17");
}

Test(login_flow, groups_come_from_either_document)
{
	put(userinfo, "groups", "[7, \"web\\n\", \"\", \"/Büro Süd\"]");
	accepted("alice@example.org");
	cr_assert(result->n_groups == 1 && strcmp(result->groups[0], "/Büro Süd") == 0);
	for (int i = 0; i < 2048; i++)
		json_array_append_new(json_object_get(userinfo, "groups"), json_sprintf("g%d", i));
	refused("more than 2048 groups");
	json_object_update(claims, userinfo);
	put(claims, "groups", "\"db\"");
	accepted("alice@example.org");
	cr_assert(requests == 2 && result->n_groups == 1 && strcmp(result->groups[0], "db") == 0);
}

Test(login_flow, missing_groups_have_a_cause_and_stop_no_login)
{
	put(userinfo, "groups", NULL);
	put(claims, "_claim_names", "{\"groups\": \"src1\"}");
	accepted("alice@example.org");
	cr_assert(!result->n_groups && strstr(result->warning, "_claim_names"));
	put(claims, "_claim_names", NULL);
	put(userinfo, "error", "\"invalid_token\"");
	refused("status 400");
	put(claims, "email", "\"alice@example.org\"");
	refused("status 400");
	put(claims, "email_verified", "true");
	accepted("alice@example.org");
	cr_assert(!result->n_groups && strstr(result->warning, "status 400"));
}

Test(login_flow, a_provider_that_verifies_no_address_is_warned_of)
{
	put(discovery, "claims_supported", "[\"sub\", \"email\"]");
	run(HV__LOGIN_STEP__LOGIN_NONE);
	cr_assert(result->rc == HV_OK && strstr(result->warning, "--user-claim"));
	provider.user_claim = "oid";
	run(HV__LOGIN_STEP__LOGIN_NONE);
	cr_assert_str_empty(result->warning);
}

Test(login_flow, the_secret_travels_as_the_provider_wants_it)
{
	cr_assert(strstr(result->url, "&scope=openid%20email%20profile&"));
	accepted("alice@example.org");
	cr_assert_str_eq(sent_authorization, "Basic aHY6YSUzQWIlMjBj");
	cr_assert(strstr(sent_form, "&code=a%26b&") && !strstr(sent_form, "secret"));
	put(discovery, "token_endpoint_auth_methods_supported", "[\"client_secret_post\"]");
	accepted("alice@example.org");
	cr_assert(!*sent_authorization && text_ends(sent_form, "&client_secret=a%3Ab%20c"));
}
