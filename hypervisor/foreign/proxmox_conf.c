/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/foreign/proxmox_conf.h"

#include "base/text.h"

#include <ctype.h>
#include <stdio.h>

#define NO_BREAK_SPACE "\xc2\xa0" /* of a definition that was copied from a web page */
#define KEY_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

/* ---- lines */

static char *trim(char *text)
{
	for (size_t len = strlen(text); len && strchr(" \t", text[len - 1]); len--)
		text[len - 1] = '\0';
	while (text_starts(text += strspn(text, " \t"), NO_BREAK_SPACE))
		text += strlen(NO_BREAK_SPACE);
	return text;
}

/* "scsi" of "scsi12". */
bool conf_is_numbered(const char *key, const char *stem)
{
	int64_t index;

	return strncmp(key, stem, strlen(stem)) == 0 &&
	       hv_parse_number(key + strlen(stem), 0, NUMBER_MAX, &index);
}

struct line *conf_find(struct conf *c, const char *key)
{
	for (size_t i = 0; i < c->n_lines; i++)
		if (strcasecmp(c->lines[i].key, key) == 0)
			return &c->lines[i];
	return NULL;
}

/* "" if the key is missing. A line that was never taken is listed as dropped. */
const char *conf_take(struct conf *c, const char *key)
{
	struct line *line = conf_find(c, key);

	if (line)
		line->used = true;
	return line ? line->value : "";
}

/* The last of two lines with one key counts. */
static void add_line(struct conf *c, char *text, unsigned number)
{
	char *value = text;
	char *key = trim(strsep(&value, ":"));
	struct line *line;

	if (!value || !*key || key[strspn(key, KEY_LETTERS)])
		fail(HV_BAD_INPUT, "%s, line %u is not of the form 'key: value'", c->name, number);
	for (char *letter = key; *letter; letter++)
		*letter = (char)tolower((unsigned char)*letter);
	line = conf_find(c, key);
	if (!line && c->n_lines == LINES_MAX)
		fail(HV_LIMIT, "%s has more than %d settings", c->name, LINES_MAX);
	*(line ? line : &c->lines[c->n_lines++]) = (struct line){.key = key, .value = trim(value)};
}

/* Comments are the VM's notes. The sections after them are snapshots and pending changes. */
void conf_split_lines(struct conf *c, char *text)
{
	_cleanup_free_ char *comments = NULL, *notes = NULL;
	size_t len;
	FILE *out = open_memstream(&comments, &len);
	bool in_force = true;
	unsigned number = 0;

	hv_assert(out);
	for (char *line; (line = strsep(&text, "\n"));) {
		line = trim(line);
		number++;
		if (*line == '[') {
			in_force = false;
			if (strcasecmp(line, "[PENDING]") == 0)
				c->has_pending = true;
			else if (!strchr(line, ':'))
				c->has_snapshots = true;
			else
				foreign_drop_in(c->vm, "sections", line);
		} else if (in_force && *line == '#') {
			if (!strstr(line, "#qmdump#") && !strstr(line, "#vzdump#"))
				fprintf(out, "%s\n", line + 1);
		} else if (in_force && *line) {
			add_line(c, line, number);
		}
	}
	fputs(conf_take(c, "description"), out);
	fclose(out);
	notes = foreign_unescape(comments);
	foreign_set_notes(c->vm, notes);
}

/* ---- options */

const char *conf_option(struct line *line, const char *key, bool use, char ret[OPTION_SIZE])
{
	const char *value = line ? line->value : "";
	uint64_t bit = 1;

	for (size_t len; line && *(value += strspn(value, ", \t")); value += len, bit <<= 1) {
		const char *equals = memchr(value, '=', len = strcspn(value, ","));
		size_t key_len = equals ? (size_t)(equals - value) : 0;
		size_t skip = equals ? key_len + 1 : 0;

		if (key_len == strlen(key) && strncasecmp(value, key, key_len) == 0) {
			line->used_options |= use ? bit : 0;
			snprintf(ret, OPTION_SIZE, "%.*s", (int)(len - skip), value + skip);
			return trim(ret);
		}
	}
	return "";
}

/* ---- the unused rest */

/* Every new VM is like this, so nothing is lost. */
static const char usual_options[] = "media=disk discard=on backup=1 replicate=1 ro=0 ssd=0 "
				    "shared=0 snapshot=0 iothread=0 firewall=0 link_down=0";
static const char usual_lines[] =
    "acpi=1 kvm=1 tablet=1 reboot=1 agent=1 agent=enabled=1 serial0=socket "
    "rng0=source=/dev/urandom numa=0 onboot=0 autostart=0 template=0 protection=0 "
    "freeze=0 cpulimit=0";

static void drop_options(struct conf *c, const struct line *line)
{
	const char *value = line->value;
	uint64_t bit = 1;

	for (size_t len; *(value += strspn(value, ", \t")); value += len, bit <<= 1) {
		_cleanup_free_ char *option = hv_xstrndup(value, len = strcspn(value, ","));

		if (!(line->used_options & bit) &&
		    !foreign_has_word(usual_options, " ", trim(option)))
			foreign_drop_in(c->vm, line->key, option);
	}
}

static bool loses_nothing(const struct line *line)
{
	_cleanup_free_ char *pair = hv_xasprintf("%s=%s", line->key, line->value);

	return !*line->value || foreign_has_word(usual_lines, " ", pair) ||
	       foreign_has_word("meta parent digest", " ", line->key);
}

/* Values are not quoted: some are passwords. */
void conf_drop_rest(struct conf *c)
{
	static const char *const meanings[][2] = {
	    {"cpu", "the VM gets the cluster's CPU model"},
	    {"machine", "the VM gets the cluster's version of q35"},
	    {"unused", "a disk that is not attached"},
	    {"hostpci", "a device of the host"},
	    {"usb", "a device of the host"},
	    {"virtiofs", "a folder of the host"},
	    {"args", "arguments for QEMU"},
	    {"vmstate", "the memory of the hibernated guest; its disks are as after a power cut"},
	    {"ipconfig", "addresses for cloud-init"},
	    {"boot", "the VM gets disk, cdrom, network"},
	    {"acpi", "the VM gets ACPI"},
	    {"onboot", "the cluster keeps a started VM running"},
	    {"startup", "see 'hvcluster rule add'"},
	    {"balloon", "see 'hvcluster vm set'"}};

	for (size_t i = 0; i < c->n_lines; i++) {
		const struct line *line = &c->lines[i];
		const char *meaning = "";

		if (line->used_options)
			drop_options(c, line);
		if (line->used || line->used_options || loses_nothing(line))
			continue;
		for (size_t k = 0; k < ARRAY_SIZE(meanings); k++)
			if (strcmp(line->key, meanings[k][0]) == 0 ||
			    conf_is_numbered(line->key, meanings[k][0]))
				meaning = meanings[k][1];
		if (*meaning)
			foreign_drop(c->vm, "%.40s: %s", line->key, meaning);
		else
			foreign_drop_in(c->vm, "other settings", line->key);
	}
	if (c->has_snapshots)
		foreign_drop(c->vm, "the snapshots");
	if (c->has_pending)
		foreign_drop(c->vm, "the pending changes");
}
