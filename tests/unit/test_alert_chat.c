/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Alerts as messages for chat services, and which service a URL belongs to. */
#include "cli/alerts/alert_format.h"
#include "clusterd/alerts/alert_chat.h"
#include "clusterd/alerts/alert_mail.h"

#include <criterion/criterion.h>

#define MARKUP "<!channel> @everyone *a_b* [x](http://y) & {{DATE(1)}}"

static struct chat_post post;
static json_t *sent; /* NULL: the body is no JSON */

static void forget(void)
{
	chat_post_done(&post);
	json_decref(sent);
	post = (struct chat_post){0};
	sent = NULL;
}

TestSuite(alert_chat, .fini = forget);

static json_t *incident(const char *cluster, const char *details)
{
	return json_pack("{ss ss ss ss ss ss ss ss}", "cluster", cluster, "kind", "incident",
			 "severity", "error", "cause", "host3 failed", "details", details, "time",
			 "2027-01-03T05:08:00Z", "sender", "host1", "text", "host3 failed");
}

static void format(const char *service, const char *cluster, const char *details)
{
	json_auto_t *alert = incident(cluster, details);

	forget();
	cr_assert(alert_chat(alert, service, &post));
	sent = json_loads(post.body, 0, NULL);
}

static void assert_has(const char *text, const char *part)
{
	cr_assert(text && strstr(text, part), "%s", text ? text : "NULL");
}

Test(alert_chat, teams_gets_a_card_without_markdown)
{
	const char *type = "", *kind = "";
	json_t *blocks = NULL, *run;

	format("teams", "lab", "one\n" MARKUP);
	cr_assert_eq(json_unpack(sent, "{s[{ss s{ss so}}]}", "attachments", "contentType", &type,
				 "content", "type", &kind, "body", &blocks),
		     0);
	cr_assert_str_eq(type, "application/vnd.microsoft.card.adaptive");
	cr_assert_str_eq(kind, "AdaptiveCard");
	cr_assert_eq(json_array_size(blocks), 4);
	run = json_array_get(json_object_get(json_array_get(blocks, 2), "inlines"), 0);
	cr_assert_str_eq(alert_text(run, "type"), "TextRun");
	assert_has(alert_text(run, "text"), "*a_b* [x](http://y) &");
	cr_assert_null(strstr(post.body, "{{"));
}

Test(alert_chat, a_card_has_the_keys_that_a_workflows_schema_requires)
{
	const char *schema = "";

	format("teams", "lab", "one");
	cr_assert_eq(json_unpack(sent, "{s[{sn s{ss}}]}", "attachments", "contentUrl", "content",
				 "$schema", &schema),
		     0);
	assert_has(schema, "adaptive-card.json");
}

Test(alert_chat, the_sentence_of_a_refusal_is_found)
{
	static const char *const cases[][3] = {
	    {"teams", "{\"error\": {\"code\": \"A\", \"message\": \"no card\"}}", "no card"},
	    {"discord",
	     "{\"message\": \"Bad\", \"errors\": {\"content\": {\"_errors\": [{\"message\": "
	     "\"long\"}]}}}",
	     "Bad; content: long"},
	    {"ntfy", "{\"code\": 40301, \"error\": \"forbidden\"}", "forbidden"},
	    {"webhook", "the queue is full", "the queue is full"},
	    {"slack", "invalid_payload", ""},
	    {"webhook", "\n<html>", ""},
	    {"webhook", "{\"message\": 1, \"errors\": [2]}", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *text = chat_error_text(cases[i][0], cases[i][1]);

		cr_expect_str_eq(text ? text : "", cases[i][2]);
	}
}

Test(alert_chat, the_code_of_a_refusal_is_found)
{
	static const char *const cases[][3] = {
	    {"teams", "{\"error\": {\"code\": \"TriggerInputSchemaMismatch\"}}",
	     "TriggerInputSchemaMismatch"},
	    {"discord", "{\"message\": \"Unknown Webhook\", \"code\": 10015}", "10015"},
	    {"ntfy", "{\"code\": 40301, \"error\": \"forbidden\"}", "40301"},
	    {"slack", "invalid_payload", "invalid_payload"},
	    {"slack", "<html>/services/T1/B2/x</html>", ""},
	    {"teams", "{\"error\": {\"code\": \"no /workflows/1 here\"}}", ""},
	    {"webhook", "word", ""},
	    {"teams", "[1]", ""},
	    {"slack", "", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *code = chat_error_code(cases[i][0], cases[i][1]);

		cr_expect_str_eq(code ? code : "", cases[i][2]);
	}
}

Test(alert_chat, slack_and_discord_get_no_markup_and_no_mention)
{
	format("slack", "lab", MARKUP);
	assert_has(alert_text(sent, "text"), "[lab] error: host3 failed\n&lt;!channel&gt; @");
	cr_assert(json_is_false(json_object_get(sent, "mrkdwn")) &&
		  !strstr(post.body, "@everyone"));
	format("discord", "lab", "- " MARKUP);
	assert_has(alert_text(sent, "content"),
		   "\n\\- \\<!channel\\> @everyone \\*a\\_b\\* \\[x\\]");
	assert_has(post.body, "\"allowed_mentions\":{\"parse\":[]}");
}

Test(alert_chat, ntfy_gets_plain_text_and_a_title_in_one_line)
{
	format("ntfy", "lab", MARKUP);
	assert_has(post.body, MARKUP "\n2027-01-03T05:08:00Z, sent by host1");
	assert_has(post.headers, "Title: [lab] error: host3 failed\nPriority: high\n");
	format("ntfy", "Zürich\nClick: x", "");
	assert_has(post.headers, "Title: =?UTF-8?Q?=5B=5A=C3=BC");
	cr_assert_null(strstr(post.headers, "\nClick"));
}

Test(alert_chat, a_long_message_is_cut_between_characters)
{
	static const char *const units[] = {"東", "<", "*", "\"", "a line of some length\n"};
	static const struct {
		const char *service, *key;
		size_t most;
	} limits[] = {{"teams", NULL, 14000},
		      {"slack", "text", 4000},
		      {"discord", "content", 2000},
		      {"ntfy", NULL, 4095}};

	for (size_t i = 0; i < ARRAY_SIZE(units) * ARRAY_SIZE(limits); i++) {
		_cleanup_buffer_ struct buffer text = {0};
		size_t k = i % ARRAY_SIZE(limits);
		json_auto_t *valid = NULL;
		const char *shown;

		while (text.len < 20000)
			buffer_printf(&text, "%s", units[i / ARRAY_SIZE(limits)]);
		format(limits[k].service, text.data, text.data);
		shown = limits[k].key ? alert_text(sent, limits[k].key) : post.body;
		valid = json_string(shown);
		cr_assert(valid && strlen(shown) <= limits[k].most, "%zu: %zu", i, strlen(shown));
		assert_has(shown, "(shortened");
		assert_has(shown, "sent by host1");
	}
}

Test(alert_chat, a_mail_has_the_headline_as_its_subject)
{
	json_auto_t *alert = incident("lab", "Down: web1\nA summary follows");
	_cleanup_free_ char *mail =
	    alert_mail(alert, "a@x.invalid", "b@x.invalid", (struct timespec){0});

	assert_has(mail, "\r\nSubject: [lab] error: host3 failed\r\nAuto-Submitted");
	assert_has(mail, "\r\nDown: web1\r\nA summary follows\r\n");
}

Test(alert_chat, the_service_is_guessed_from_the_url)
{
	static const char *const cases[][3] = {
	    {"prod-1.westeurope.logic.azure.com:443", "/workflows/1?sig=2", "teams"},
	    {"a.b.environment.api.powerplatform.com", "/powerautomate/1", "teams"},
	    {"Hooks.Slack.com", "/services/T/B/x", "slack"},
	    {"hooks.slack.com", "/triggers/T/x", "none"},
	    {"discord.com", "/api/webhooks/1/x?thread_id=2", "discord"},
	    {"discord.com", "/api/v10/webhooks/1/x/slack?wait=true", "slack"},
	    {"ntfy.sh", "/topic", "ntfy"},
	    {"discord.com.example.org", "/api/webhooks/1/x", "none"},
	    {"[::1]:8080", "/?hooks.slack.com/services/x", "none"}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *url = hv_xasprintf("https://%s%s", cases[i][0], cases[i][1]);
		const char *guess = alert_format_guess(cases[i][0], url);

		cr_assert_str_eq(guess ? guess : "none", cases[i][2], "%s", url);
	}
}
