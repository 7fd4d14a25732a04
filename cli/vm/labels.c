/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tag add, tag remove and vm notes; the labels of new VMs. */
#include "cli/vm/labels.h"

#include "base/text.h"
#include "base/text_decode.h"
#include "base/utf8.h"
#include "cli/backups/lookup.h"
#include "cli/file.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "proto/tags.h"

#include <jansson.h>

#define NOTES_FILE_MAX (8 * NOTES_MAX) /* UTF-32 with CRLF */

/* ---- reading tags */

enum hv_rc labels_read_tags(struct cli *cli, const char *const *words, size_t n, char **ret)
{
	_cleanup_free_ char *all = hv_xstrdup("");

	for (size_t i = 0; i < n; i++) {
		_cleanup_free_ char *list = hv_xstrdup(words[i]);
		bool is_empty = !list[strspn(list, TAG_SEPARATORS)];

		/* Tags are parsed one at a time, because tags_parse() also refuses a list that is too long. */
		for (char *rest = list, *tag;
		     strlen(all) <= TAGS_MAX && (tag = strsep(&rest, TAG_SEPARATORS));) {
			_cleanup_free_ char *more = tags_parse(tag), *before = steal_ptr(all);

			if (!more || is_empty)
				return cli_fail(cli, HV_BAD_INPUT,
						"a word such as web, env:prod or team-a",
						SUBJECT_CUT(80) " is not a tag: " TAG_FORM,
						is_empty ? words[i] : tag);
			all = tags_union(before, more);
		}
	}
	if (strlen(all) > TAGS_MAX)
		return cli_fail(cli, HV_LIMIT, "fewer or shorter tags",
				"the tags have more than %u characters", TAGS_MAX);
	*ret = steal_ptr(all);
	return HV_OK;
}

static enum hv_rc read_some_tags(struct cli *cli, const char *const *words, size_t n, char **ret)
{
	enum hv_rc rc = labels_read_tags(cli, words, n, ret);

	if (rc == HV_OK && n && *ret && !**ret)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster tag list", "'none' is not a tag");
	return rc;
}

enum hv_rc labels_given_tags(struct cli *cli, char **ret)
{
	return read_some_tags(cli, cli->options.tags.items, cli->options.tags.count, ret);
}

enum hv_rc labels_selecting_tags(struct cli *cli, char **ret)
{
	enum hv_rc rc = labels_given_tags(cli, ret);

	/* An older clusterd would ignore the tags, and accept the rest. */
	return rc == HV_OK ? lookup_gate(cli, GATE_TAGS) : rc;
}

char *labels_tags_of(char *const *tags, size_t n)
{
	char *list = hv_xstrdup("");

	for (size_t i = 0; i < n; i++) {
		_cleanup_free_ char *before = list;

		list = hv_xasprintf("%s%s%s", before, i ? "," : "", tags[i]);
	}
	return list;
}

/* ---- reading notes */

/* In UTF-8, with LF, and without white space at the end. Takes `text`. */
static char *normal_notes(char *text, size_t len)
{
	text_normalize(&text, &len);
	while (len && strchr(" \t\n", text[len - 1]))
		text[--len] = '\0';
	return text;
}

static enum hv_rc check_notes(struct cli *cli, const char *notes)
{
	if (strlen(notes) > NOTES_MAX)
		return cli_fail(cli, HV_TOO_LARGE, "a shorter text, with a link to the rest",
				"the notes have %zu bytes, and may have %u", strlen(notes),
				NOTES_MAX);
	if (!notes_valid(notes))
		return cli_fail(cli, HV_BAD_INPUT, "plain text",
				"the notes have a control character other than tab and newline");
	return HV_OK;
}

static enum hv_rc read_notes(struct cli *cli, const char *typed, const char *path, char **ret)
{
	_cleanup_free_ char *text = typed ? hv_xstrdup(typed) : NULL, *why = NULL;
	size_t len = typed ? strlen(typed) : 0;
	enum hv_rc rc = typed ? HV_OK : file_read(path, cli->in, NOTES_FILE_MAX, &text, &len, &why);

	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster help vm notes", "%s", why);
	if (strlen(text) != len)
		return cli_fail(cli, HV_BAD_INPUT, "plain text", TYPED("%s") " is not a text file",
				path);
	*ret = normal_notes(steal_ptr(text), len);
	return check_notes(cli, *ret);
}

/* ---- new VMs */

static char *usable_tags(struct cli *cli, const char *tags)
{
	_cleanup_free_ char *words = hv_xstrdup(tags);
	char *list = hv_xstrdup("");

	for (char *rest = words, *word; (word = strsep(&rest, TAG_SEPARATORS));) {
		_cleanup_free_ char *text = hv_xasprintf("%s,%s", list, word);
		char *longer = tags_parse(text);

		if (!longer) {
			cli_notice(cli, NOTICE_DROPPED,
				   "the tag '%.80s' is left out: " TAG_FORM
				   ", and all have at most %u characters",
				   word, TAGS_MAX);
			continue;
		}
		free(list);
		list = longer;
	}
	return list;
}

static char *usable_notes(struct cli *cli, const char *notes)
{
	_cleanup_free_ char *text = normal_notes(hv_xstrdup(notes), strlen(notes));
	char *clean = format_clean_data(text);
	size_t len = NOTES_MAX;

	if (strlen(clean) <= NOTES_MAX)
		return clean;
	while (!utf8_announced((uint8_t)clean[len]))
		len--;
	clean[len] = '\0';
	cli_notice(cli, NOTICE_DROPPED, "the VM's notes are cut after %u bytes", NOTES_MAX);
	return clean;
}

/* Takes *value, unless it is empty. */
static void add_label(struct labels *l, const char *key, char **value)
{
	Hv__KeyValue *pair = &l->pairs[l->count];

	if (!**value)
		return;
	hv__key_value__init(pair);
	pair->key = (char *)key;
	pair->value = steal_ptr(*value);
	l->list[l->count++] = pair;
}

void labels_done(struct labels *l)
{
	while (l->count)
		free(l->pairs[--l->count].value);
}

/* A restore or an import must not fail for the labels that its VM brings along. */
static enum hv_rc drop_before_upgrade(struct cli *cli, struct labels *l)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &r);

	if (rc != HV_OK || !r->status->active || r->status->feature >= gate_level(GATE_TAGS))
		return rc;
	cli_notice(cli, NOTICE_DROPPED,
		   "the VM's tags and notes are left out: " SEE_CMD("hvcluster upgrade"));
	labels_done(l);
	return HV_OK;
}

enum hv_rc labels_for_new_vm(struct cli *cli, const char *tags, const char *notes, struct labels *l,
			     Hv__VmAdd *add)
{
	const struct options *o = &cli->options;
	_cleanup_free_ char *list = o->tags.count ? NULL : usable_tags(cli, tags ? tags : "");
	_cleanup_free_ char *text = o->notes ? NULL : usable_notes(cli, notes ? notes : "");
	enum hv_rc rc = list ? HV_OK : labels_read_tags(cli, o->tags.items, o->tags.count, &list);

	if (rc == HV_OK)
		rc = project_for_new_vm(cli, add);
	if (rc == HV_OK && !text)
		rc = read_notes(cli, o->notes, NULL, &text);
	if (rc != HV_OK || !list || !text)
		return rc;
	add_label(l, "tags", &list);
	add_label(l, "notes", &text);
	if (l->count)
		rc = o->tags.count || o->notes ? lookup_gate(cli, GATE_TAGS)
					       : drop_before_upgrade(cli, l);
	/* clusterd decides which tags an owner's VM keeps. */
	if (rc == HV_OK && l->count && !list && !o->tags.count && !project_binds_caller(cli))
		cli_notice(cli, NOTICE_TAGS_KEPT,
			   "the VM keeps the tags %s, and with them their jobs and rules",
			   l->pairs[0].value);
	add->attributes = l->list;
	add->n_attributes = l->count;
	return rc;
}

/* ---- the commands */

static enum hv_rc send_label(struct cli *cli, const char *key, char *value, const char *done)
{
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *list[] = {&pair};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmSet set = HV__VM_SET__INIT;

	pair.key = (char *)key;
	pair.value = value;
	set.name = (char *)cli->args[0];
	set.attributes = list;
	set.n_attributes = 1;
	command.body_case = HV__COMMAND__BODY_VM_SET;
	command.vm_set = &set;
	return cli_change(cli, &command, "show", done);
}

static enum hv_rc change_tags(struct cli *cli, const char *key, const char *done)
{
	_cleanup_free_ char *tags = NULL;
	enum hv_rc rc = read_some_tags(cli, cli->args + 1, cli->n_args - 1, &tags);

	return rc == HV_OK ? send_label(cli, key, tags, done) : rc;
}

enum hv_rc cmd_vm_tag(struct cli *cli)
{
	return change_tags(cli, "tags+", "tagged");
}

enum hv_rc cmd_vm_untag(struct cli *cli)
{
	return change_tags(cli, "tags-", "untagged");
}

static enum hv_rc print_notes(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_vm(cli, false, false, &r);

	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show_part(cli, r, json_of(&r->vm_show->base), "notes");
		return HV_OK;
	}
	show_stale(cli, r);
	if (*r->vm_show->notes && cli->out.terminal)
		out_printf(&cli->out, PLAIN, "%s\n", r->vm_show->notes);
	else if (*r->vm_show->notes) /* unchanged, for --file */
		fprintf(cli->out.file, "%s\n", r->vm_show->notes);
	return HV_OK;
}

enum hv_rc cmd_vm_notes(struct cli *cli)
{
	const char *typed = cli->args[1], *path = cli->options.notes_file;
	_cleanup_free_ char *notes = NULL;
	enum hv_rc rc;

	if (!typed && !path)
		return print_notes(cli);
	if (typed && path)
		return cli_fail(cli, HV_USAGE, "hvcluster help vm notes",
				"'vm notes' takes either TEXT or " OPT("--file"));
	if (typed && strcmp(typed, "-") == 0)
		path = steal_ptr(typed);
	rc = read_notes(cli, typed, path, &notes);
	if (rc != HV_OK || !notes)
		return rc;
	return send_label(cli, "notes", notes,
			  *notes ? "its notes are replaced" : "its notes are deleted");
}

/* Each line is indented, so that notes cannot pass for the command's own output. */
void show_vm_labels(const struct out *o, const Hv__VmShowResponse *r)
{
	_cleanup_free_ char *tags = names_joined(r->vm->tags, r->vm->n_tags);
	_cleanup_free_ char *notes = *r->notes ? hv_xstrdup(r->notes) : NULL;

	if (*r->vm->project)
		out_printf(o, PLAIN, "  project: %s\n", r->vm->project);
	if (*tags)
		out_printf(o, PLAIN, "  tags: %s\n", tags);
	if (notes)
		out_printf(o, PLAIN, "  notes:\n");
	for (char *rest = notes; rest;)
		out_printf(o, PLAIN, "    %s\n", strsep(&rest, "\n"));
}
