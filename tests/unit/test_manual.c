/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * man/hvcluster.8 against what the program has: every command, every option, every key of --json.
 *
 * In the section JSON a comment names the message of proto/control.proto that an entry describes
 * (.\" NodeInfo). A message without an entry of its own is described in those of which it is a
 * part.
 */
#include "cli/cli.h"
#include "cli/parse/commands.h"
#include "proto/guest.pb-c.h"
#include "proto/guestfiles.pb-c.h"
#include "proto/lunlist.pb-c.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define PAGE_MAX (256 * 1024)

static char page[PAGE_MAX]; /* as text: requests and fonts taken out */

/* ---------------------------------------------------------------- the page as text */

static void put_escaped(char **to, const char **from)
{
	const char *p = *from + 1; /* behind the backslash */

	if (*p == 'f')
		p += 2;
	else if (*p == '(')
		p += 3;
	else if (*p)
		*(*to)++ = *p++;
	*from = p;
}

/* The arguments of .BR and its like, which change fonts, stand side by side without spaces. */
static char *put_line(char *to, const char *line)
{
	bool request = *line == '.', quoted = false,
	     one_font = request && line[1] && line[2] == ' ';

	if (request && strncmp(line, ".\\\"", 3) != 0)
		line += strcspn(line, " ") + (strchr(line, ' ') != NULL);
	while (*line) {
		if (*line == '\\')
			put_escaped(&to, &line);
		else if (request && *line == '"')
			quoted = !quoted, line++;
		else if (request && *line == ' ' && !quoted && !one_font)
			line++;
		else
			*to++ = *line++;
	}
	*to++ = '\n';
	return to;
}

static void read_page(void)
{
	FILE *f = fopen(MANUAL, "r");
	char line[1024], *to = page;

	cr_assert(f, "%s cannot be read", MANUAL);
	while (fgets(line, sizeof(line), f)) {
		cr_assert_lt(to - page, PAGE_MAX - (long)sizeof(line));
		line[strcspn(line, "\n")] = '\0';
		if (strncmp(line, ".\\\"", 3) == 0) /* a comment stays one */
			to += sprintf(to, "#%s\n", line + 3);
		else if (strncmp(line, ".SH ", 4) == 0 || strcmp(line, ".TP") == 0 ||
			 strncmp(line, ".TP ", 4) == 0)
			to += sprintf(to, "%s\n", line);
		else
			to = put_line(to, line);
	}
	*to = '\0';
	fclose(f);
}

/* Is `word` there, and not as a part of another? Up to `end`. */
static bool has_word(const char *text, const char *end, const char *word)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789_-";
	size_t len = strlen(word);

	for (const char *p = text; (p = strstr(p, word)) && p < end; p += len)
		if ((p == text || !strchr(letters, p[-1])) && (!p[len] || !strchr(letters, p[len])))
			return true;
	return false;
}

/* ---------------------------------------------------------------- commands and options */

Test(manual, every_command_has_its_entry)
{
	read_page();
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		_cleanup_free_ char *title = command_title(c);
		_cleanup_free_ char *entry = hv_xasprintf("\n%s", title);

		cr_expect(strstr(page, entry) || strcmp(title, "help") == 0,
			  "man/hvcluster.8 has no entry '%s': %s", title, c->summary);
	}
}

Test(manual, every_option_is_explained)
{
	char *names = NULL, *rest;
	size_t len;
	struct out o = {.file = open_memstream(&names, &len)};

	read_page();
	for (size_t i = 0; i < command_count(); i++)
		options_names(command_at(i)->options, &o);
	fclose(o.file);
	rest = names;
	for (char *name; (name = strsep(&rest, "\n"));)
		cr_expect(!*name || has_word(page, page + strlen(page), name),
			  "man/hvcluster.8 does not name %s", name);
	free(names);
}

/* ---------------------------------------------------------------- keys of --json */

/* The entry of a message, up to the next one; NULL: it has none. */
static const char *find_entry(const ProtobufCMessageDescriptor *m, const char **ret_end)
{
	_cleanup_free_ char *mark = hv_xasprintf("\n# %s\n", m->short_name);
	const char *entry = strstr(page, mark), *end;

	if (!entry)
		return NULL;
	entry += strlen(mark);
	end = strstr(entry, "\n# ");
	*ret_end = end ? end : entry + strlen(entry);
	return entry;
}

/* Said as a remark, or shown by no command, and no key. */
static bool is_no_key(const ProtobufCFieldDescriptor *f, const ProtobufCMessageDescriptor *m)
{
	if (m == &hv__ring_response__descriptor ||
	    (m == &hv__control_response__descriptor && strcmp(f->name, "ring") == 0))
		return true;
	if (m == &hv__snapshot_response__descriptor || m == &hv__query_response__descriptor)
		return true;
	return m == &hv__events_response__descriptor && strcmp(f->name, "gap") == 0;
}

static unsigned keys_missing(const ProtobufCMessageDescriptor *m, const char *entry,
			     const char *end, unsigned depth)
{
	const char *own_end = end, *own = find_entry(m, &own_end);
	unsigned missing = 0;

	cr_assert_lt(depth, 8);
	if (own) {
		entry = own;
		end = own_end;
	}
	for (unsigned i = 0; i < m->n_fields; i++) {
		const ProtobufCFieldDescriptor *f = &m->fields[i];

		if (json_shows(f) && !is_no_key(f, m) &&
		    (!entry || !has_word(entry, end, f->name))) {
			fprintf(stderr, "man/hvcluster.8, section JSON, .\\\" %s: %s is missing\n",
				m->short_name, f->name);
			missing++;
		}
		if (f->type == PROTOBUF_C_TYPE_MESSAGE)
			missing += keys_missing(f->descriptor, entry, end, depth + 1);
	}
	return missing;
}

/* `check`, `secure-boot` and `proxy test` print reports that they make of clusterd's answer. */
static const ProtobufCMessageDescriptor *printed(const ProtobufCMessageDescriptor *m)
{
	if (m == &hv__secure_boot_response__descriptor)
		return &hv__boot_findings__descriptor;
	if (m == &hv__proxy_access__descriptor)
		return &hv__proxy_trials__descriptor;
	return m == &hv__check_response__descriptor ? &hv__check_report__descriptor : m;
}

Test(manual, every_key_of_json_is_there)
{
	const ProtobufCMessageDescriptor *answer = &hv__control_response__descriptor;
	unsigned missing = 0;

	read_page();
	for (unsigned i = 0; i < answer->n_fields; i++)
		if (answer->fields[i].type == PROTOBUF_C_TYPE_MESSAGE &&
		    json_shows(&answer->fields[i]) &&
		    answer->fields[i].descriptor !=
			&hv__protection_lost__descriptor && /* in CommandResponse */
		    answer->fields[i].descriptor !=
			&hv__restore_list_response__descriptor && /* no command prints it */
		    answer->fields[i].descriptor != &hv__lun_answer__descriptor &&   /* likewise */
		    answer->fields[i].descriptor != &hv__try_response__descriptor && /* likewise */
		    answer->fields[i].descriptor !=
			&hv__access_credentials_response__descriptor && /* likewise */
		    answer->fields[i].descriptor !=
			&hv__site_call_response__descriptor) /* for site-server */
			missing +=
			    keys_missing(printed(answer->fields[i].descriptor), NULL, NULL, 0);
	missing += keys_missing(&hv__guest_info__descriptor, NULL, NULL, 0);
	missing += keys_missing(&hv__boot_certificate_list__descriptor, NULL, NULL, 0);
	missing += keys_missing(&hv__backup_list__descriptor, NULL, NULL, 0);
	missing += keys_missing(&hv__guest_file__descriptor, NULL, NULL, 0);
	missing += keys_missing(&hv__lun_list__descriptor, NULL, NULL, 0);
	missing += keys_missing(&hv__lun_storage__descriptor, NULL, NULL, 0);
	missing += keys_missing(&hv__guest_time__descriptor, NULL, NULL, 0);
	missing += keys_missing(&hv__guest_exec_result__descriptor, NULL, NULL, 0);
	cr_assert_eq(missing, 0, "%u keys of --json are not in man/hvcluster.8", missing);
}
