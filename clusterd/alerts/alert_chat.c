/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alerts/alert_chat.h"

#include "base/utf8.h"

#define SHORTENED "\n(shortened; see 'hvcluster events')"
#define NO_WIDTH "\xe2\x80\x8b" /* U+200B, which breaks a word up without being seen */
#define ERROR_CODE_MAX 64
#define LINES_MAX 40
#define FOOTER_MAX 160

/* Adds the character at `at`, of `len` bytes, in a form that the service shows as it is. */
typedef void escape_fn(struct buffer *b, const char *at, size_t len);

struct message {
	struct buffer title, body, footer; /* escaped */
	enum { NOTICE, WARNING, ERROR } severity;
};

/* ---- escaping */

static void escape_nothing(struct buffer *b, const char *at, size_t len)
{
	buffer_add(b, at, len);
}

/* A TextRun has no Markdown, but it evaluates {{DATE()}} and {{TIME()}}. */
static void escape_teams(struct buffer *b, const char *at, size_t len)
{
	buffer_add(b, at, len);
	if (text_starts(at, "{{"))
		buffer_printf(b, NO_WIDTH);
}

/* Services that copy Slack's format, such as Mattermost, also obey a bare @channel. */
static void escape_slack(struct buffer *b, const char *at, size_t len)
{
	static const char *const crowds[] = {"@all", "@channel", "@everyone", "@here"};

	if (*at == '&' || *at == '<' || *at == '>')
		buffer_printf(b, "&%s;", *at == '&' ? "amp" : *at == '<' ? "lt" : "gt");
	else
		buffer_add(b, at, len);
	for (size_t i = 0; i < ARRAY_SIZE(crowds); i++)
		if (text_starts(at, crowds[i]))
			buffer_printf(b, NO_WIDTH);
}

static void escape_discord(struct buffer *b, const char *at, size_t len)
{
	bool begins_line = !b->len || b->data[b->len - 1] == '\n';

	if (strchr("\\*_~`|<>[]#", *at) || (*at == '-' && begins_line))
		buffer_printf(b, "\\");
	buffer_add(b, at, len);
}

/* Adds at most `max` bytes. False: the text did not fit. */
static bool add_escaped(struct buffer *b, const char *text, escape_fn *escape, size_t max)
{
	unsigned lines = 1;

	buffer_add(b, "", 0);
	for (const char *at = text; *at;) {
		size_t before = b->len, len = strnlen(at, utf8_announced((uint8_t)*at));

		len += !len;
		escape(b, at, len);
		lines += *at == '\n';
		if (b->len > max || lines > LINES_MAX) {
			b->data[b->len = before] = '\0';
			return false;
		}
		at += len;
	}
	return true;
}

/* ---- the services */

static void set_json(struct chat_post *post, json_t *document)
{
	post->content_type = "application/json";
	post->body = json_dumps(document, JSON_COMPACT);
	hv_assert(post->body);
	json_decref(document);
}

static json_t *add_run(json_t *blocks, const char *text, const char *spacing)
{
	json_t *run = json_pack("{ss ss}", "type", "TextRun", "text", text);

	json_array_append_new(blocks, json_pack("{ss ss s[o]}", "type", "RichTextBlock", "spacing",
						spacing, "inlines", run));
	return run;
}

/* A workflow shows only an Adaptive Card. Some refuse an attachment that lacks contentUrl, which is null. */
static void post_teams(struct message *m, struct chat_post *post)
{
	static const char *const colours[] = {"Default", "Warning", "Attention"};
	json_t *blocks = json_array(), *title = add_run(blocks, m->title.data, "None"), *card;
	const char *spacing = "Default";

	json_object_set_new(title, "weight", json_string("Bolder"));
	json_object_set_new(title, "color", json_string(colours[m->severity]));
	for (char *rest = m->body.data, *line; (line = strsep(&rest, "\n"));) {
		if (*line)
			add_run(blocks, line, spacing);
		spacing = *line ? "None" : "Default";
	}
	json_object_set_new(add_run(blocks, m->footer.data, "Default"), "isSubtle", json_true());
	card = json_pack(
	    "{ss ss ss s{ss} so}", "$schema", "http://adaptivecards.io/schemas/adaptive-card.json",
	    "type", "AdaptiveCard", "version", "1.2", "msteams", "width", "Full", "body", blocks);
	set_json(post, json_pack("{ss s[{ss sn so}]}", "type", "message", "attachments",
				 "contentType", "application/vnd.microsoft.card.adaptive",
				 "contentUrl", "content", card));
}

static void post_slack(struct message *m, struct chat_post *post)
{
	_cleanup_free_ char *text =
	    hv_xasprintf("%s\n%s\n%s", m->title.data, m->body.data, m->footer.data);

	set_json(post, json_pack("{ss sb sb sb}", "text", text, "mrkdwn", false, "unfurl_links",
				 false, "unfurl_media", false));
}

static void post_discord(struct message *m, struct chat_post *post)
{
	const int suppress_embeds = 4;
	_cleanup_free_ char *text =
	    hv_xasprintf("**%s**\n%s\n%s", m->title.data, m->body.data, m->footer.data);

	set_json(post, json_pack("{ss s{s[]} si}", "content", text, "allowed_mentions", "parse",
				 "flags", suppress_embeds));
}

/* The URL names the topic, so the body is the message itself. */
static void post_ntfy(struct message *m, struct chat_post *post)
{
	static const char *const tags[] = {"information_source", "warning", "rotating_light"};
	struct buffer headers = {0};

	buffer_printf(&headers, "Title:");
	header_add_value(&headers, m->title.data, "");
	buffer_printf(&headers, "\nPriority: %s\nTags: %s",
		      m->severity == ERROR ? "high" : "default", tags[m->severity]);
	post->content_type = "text/plain; charset=utf-8";
	post->headers = buffer_take(&headers);
	post->body = hv_xasprintf("%s\n%s", m->body.data, m->footer.data);
}

static const struct service {
	const char *format;
	size_t bytes; /* of all texts together; a character has at least one */
	escape_fn *escape;
	void (*post)(struct message *m, struct chat_post *post);
} services[] = {
    {"teams", 4000, escape_teams, post_teams},	     /* 28 KB for the whole card, in UTF-16 */
    {"slack", 3900, escape_slack, post_slack},	     /* splits a message at 4000 characters */
    {"discord", 1950, escape_discord, post_discord}, /* refuses more than 2000 characters */
    {"ntfy", 3900, escape_nothing, post_ntfy},	     /* makes an attachment of 4096 bytes */
};

static void compose(const json_t *alert, const struct service *s, struct message *m)
{
	const char *severity = alert_text(alert, "severity");
	_cleanup_free_ char *title = alert_title(alert);
	_cleanup_free_ char *footer =
	    hv_xasprintf("%s, sent by %s", alert_text(alert, "time"), alert_text(alert, "sender"));

	m->severity = strcmp(severity, "error") == 0	 ? ERROR
		      : strcmp(severity, "warning") == 0 ? WARNING
							 : NOTICE;
	add_escaped(&m->title, title, s->escape, s->bytes / 4);
	add_escaped(&m->footer, footer, s->escape, FOOTER_MAX);
	if (!add_escaped(&m->body,
			 alert_text(alert, alert_is_incident(alert) ? "details" : "cause"),
			 s->escape, s->bytes - m->title.len - m->footer.len - strlen(SHORTENED)))
		buffer_printf(&m->body, SHORTENED);
}

bool alert_chat(const json_t *alert, const char *format, struct chat_post *ret)
{
	for (size_t i = 0; i < ARRAY_SIZE(services); i++) {
		struct message m = {0};

		if (strcmp(services[i].format, format) != 0)
			continue;
		compose(alert, &services[i], &m);
		*ret = (struct chat_post){0};
		services[i].post(&m, ret);
		buffer_done(&m.title);
		buffer_done(&m.body);
		buffer_done(&m.footer);
		return true;
	}
	return false;
}

void chat_post_done(struct chat_post *post)
{
	free(post->headers);
	free(post->body);
}

/* Teams has {"error": {"code": WORD}}, Discord and ntfy {"code": NUMBER}, and Slack only the word. */
char *chat_error_code(const char *format, const char *answer)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_";
	json_auto_t *document = json_loads(answer, 0, NULL);
	const json_t *error = json_object_get(document, "error");
	const json_t *code = json_object_get(json_is_object(error) ? error : document, "code");
	const char *word = strcmp(format, "slack") == 0 ? answer : json_string_value(code);

	if (json_is_integer(code))
		return hv_xasprintf("%lld", (long long)json_integer_value(code));
	return word && *word && !word[strspn(word, letters)] && strlen(word) <= ERROR_CODE_MAX
		   ? hv_xstrdup(word)
		   : NULL;
}

/* Discord names a bad field's fault in {"errors": {FIELD: {"_errors": [{"message": TEXT}]}}}. */
static void add_field_errors(struct buffer *said, json_t *errors)
{
	const char *field;
	json_t *value;

	json_object_foreach(errors, field, value)
	{
		const char *text =
		    alert_text(json_array_get(json_object_get(value, "_errors"), 0), "message");

		buffer_join(said, "; ", "%s%s%s", field, *text ? ": " : "", text);
	}
}

/* Teams and Discord call it "message", and ntfy "error". A web page is left out. */
char *chat_error_text(const char *format, const char *answer)
{
	static const char *const keys[] = {"message", "error", "error_description", "description",
					   "detail"};
	json_auto_t *document = json_loads(answer, 0, NULL);
	const json_t *error = json_object_get(document, "error");
	_cleanup_free_ char *code = chat_error_code(format, answer);
	struct buffer said = {0};

	if (!json_is_object(document))
		return code || !*answer || answer[strspn(answer, " \t\r\n")] == '<'
			   ? NULL
			   : hv_xstrdup(answer);
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
		const char *text = alert_text(json_is_object(error) ? error : document, keys[i]);

		if (*text)
			buffer_join(&said, "; ", "%s", text);
	}
	add_field_errors(&said, json_object_get(document, "errors"));
	return said.data;
}
