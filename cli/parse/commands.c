/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/commands.h"

#include "base/text.h"
#include "cli/dry_run.h"
#include "proto/answers.pb-c.h"
#include "proto/effect_list.h"

#include <string.h>

#define SHOWS OPT_JSON
#define ACTS OPT_JSON, OPT_WAIT, OPT_TIMEOUT
#define REPLICATES                                                                                 \
	OPT_INTERVAL, OPT_STORAGE_MAP, OPT_BRIDGE_MAP, OPT_SKIP_DISKS, OPT_LINE_BANDWIDTH,         \
	    OPT_AFTER_OUTAGE, OPT_MAX_LOSS
#define LABELS OPT_NEW_TAGS, OPT_NOTES, OPT_NEW_PROJECT
#define PROJECT_VALUES                                                                             \
	OPT_PROJECT_DESCRIPTION, OPT_QUOTA_VMS, OPT_QUOTA_VCPUS, OPT_QUOTA_MEMORY, OPT_QUOTA_DISK, \
	    OPT_QUOTA_SNAPSHOTS, OPT_QUOTA_SNAPSHOT_DATA, OPT_QUOTA_BACKUPS, OPT_MAX_NETWORKS,     \
	    OPT_PROJECT_NETWORKS, OPT_PROJECT_STORAGES, OPT_PROJECT_TEMPLATES, OPT_PROJECT_IMAGES, \
	    OPT_PROJECT_TARGETS, OPT_PROJECT_TAGS, OPT_PROJECT_DEVICES
#define LIMIT_VALUES                                                                               \
	OPT_LIMIT_IOPS, OPT_LIMIT_THROUGHPUT, OPT_LIMIT_INBOUND, OPT_LIMIT_OUTBOUND,               \
	    OPT_LIMIT_CPU_WEIGHT, OPT_LIMIT_CPU_LIMIT, OPT_LIMIT_FORCE
#define MANY_VMS OPT_EVERY_VM, OPT_WITH_TAGS /* vm/bulk.h */
#define MAKES_VM ACTS, LABELS, OPT_FOLDER, OPT_NETS, OPT_NETWORK_CONFIG, OPT_NEW_FORCE, OPT_DRY_RUN

/* clang-format off */
#define ANSWER(message) .answer = &hv__##message##__descriptor
#define MANY(done, states, order) .many = {done, states, order, false}
#define COMMAND(group, name, words, summary, details, least, most, options, sends, run, ...) \
	{group, name, words, summary, details, least, most, options, {sends}, run, .loses = NULL, __VA_ARGS__},
#define DESTROYS(group, name, words, summary, details, least, most, options, sends, run, loss, ...) \
	{group, name, words, summary, details, least, most, options, {sends}, run, .loses = (loss), __VA_ARGS__},
#define LIST(group, name, words, summary, details, least, most, options, request, columns, empty, ...) \
	{group, name, words, summary, details, least, most, options, {SENDS_REQUEST(request)}, cmd_list, \
	 {HV__CONTROL_REQUEST__BODY_##request, columns, empty}, __VA_ARGS__},
#define VM_ASK(name, summary, details, request, done, states, order, ...) \
	{"vm", name, "VM...", summary, details, 1, CLI_EXEC_ARGS_MAX, OPTIONS(ACTS, MANY_VMS), {SENDS_COMMAND(request)}, cmd_ask, \
	 {0}, {HV__COMMAND__BODY_##request, done}, MANY(done, states, order), ANSWER(json_accepted), __VA_ARGS__},
#define NODE_ASK(name, summary, details, options, request, done) \
	{"host", name, "HOST", summary, details, 1, 1, options, {SENDS_COMMAND(request)}, cmd_ask, \
	 {0}, {HV__COMMAND__BODY_##request, done}, ANSWER(json_accepted)},
/* clang-format on */
static struct command commands[] = {
#include "cli/parse/command_rows.h"
};

#define IMPLYING_OPTIONS_MAX 4096 /* in the lists of all rows that get an option added */

/* May the setting confirm_effects put a question? */
static bool may_ask_first(const struct command *c)
{
	return effect_row_of(c->sends.command).topics & (TOPIC(VMS) | TOPIC(FIREWALL));
}

/* Adds --dry-run and --yes to the rows from which they follow. */
__attribute__((constructor)) static void add_implied_options(void)
{
	static enum option_id lists[IMPLYING_OPTIONS_MAX];
	enum option_id *at = lists;

	for (struct command *c = commands; c < commands + ARRAY_SIZE(commands); c++) {
		const enum option_id *own = c->options;

		if (!command_changes(c) || command_lacks_dry_run(c))
			continue;
		hv_assert(at + N_OPTIONS < lists + ARRAY_SIZE(lists));
		c->options = at;
		for (const enum option_id *id = own; id && *id != N_OPTIONS; id++)
			*at++ = *id;
		if (!options_have(own, OPT_DRY_RUN) && !options_have(own, OPT_LUN_DRY_RUN))
			*at++ = OPT_TRIAL;
		if (!options_have(own, OPT_YES) && may_ask_first(c))
			*at++ = OPT_YES;
		*at++ = N_OPTIONS;
	}
}

size_t command_count(void)
{
	return ARRAY_SIZE(commands);
}

const struct command *command_at(size_t i)
{
	hv_assert(i < ARRAY_SIZE(commands));
	return &commands[i];
}

/* Other names of groups; `list`: the word alone lists the group. */
static const struct {
	const char *word, *group;
	bool list;
} group_names[] = {
    {"nodes", "host", true},	   {"node", "host", false},	    {"hosts", "host", true},
    {"vms", "vm", true},	   {"rules", "rule", true},	    {"ops", "op", true},
    {"storages", "storage", true}, {"sites", "site", true},	    {"replicas", "replica", true},
    {"networks", "network", true}, {"tags", "tag", true},	    {"alerts", "alert", true},
    {"images", "image", true},	   {"templates", "template", true},
};

/* The titles of earlier releases. Scripts use them, so a line is never removed. */
static const struct {
	const char *former, *group, *name;
} former_titles[] = {
    {"node list", "host", "list"},
    {"node show", "host", "show"},
    {"node drain", "host", "drain"},
    {"node resume", "host", "resume"},
    {"node release", "host", "release"},
    {"node shutdown", "host", "shutdown"},
    {"node reboot", "host", "reboot"},
    {"node remove", "host", "remove"},
    {"node replace", "host", "replace"},
    {"node set", "host", "set"},
    {"vm snapshot-create", "vm", "snapshot create"},
    {"vm snapshot-list", "vm", "snapshot list"},
    {"vm snapshot-revert", "vm", "snapshot revert"},
    {"vm snapshot-delete", "vm", "snapshot remove"},
    {"vm snapshot-merge", "vm", "snapshot merge"},
    {"vm tag", "tag", "add"},
    {"vm untag", "tag", "remove"},
    {"backups jobs", "backups", "job list"},
    {"backups targets", "backups", "target list"},
    {"fence node", "fence", "host"},
    {"set", "settings", "set"},
    {"settings", "settings", "list"},
    {"backup", "config", "save"},
    {"restore", "config", "restore"},
};

const char *command_former_title(const struct command *command)
{
	for (size_t i = 0; i < ARRAY_SIZE(former_titles); i++)
		if (strcmp(former_titles[i].group, command->group) == 0 &&
		    strcmp(former_titles[i].name, command->name) == 0)
			return former_titles[i].former;
	return NULL;
}

const char *command_group(const char *word)
{
	for (size_t i = 0; i < ARRAY_SIZE(group_names); i++)
		if (strcmp(group_names[i].word, word) == 0)
			return group_names[i].group;
	for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
		if (*commands[i].group && strcmp(commands[i].group, word) == 0)
			return commands[i].group;
	return NULL;
}

/* "vms", "nodes --json" */
static bool is_list_alone(const char *const *words, size_t n)
{
	for (size_t i = 0; i < ARRAY_SIZE(group_names); i++)
		if (strcmp(group_names[i].word, words[0]) == 0)
			return group_names[i].list && (n == 1 || *words[1] == '-');
	return false;
}

const char *command_name_after(const struct command *command, const char *word)
{
	size_t len = strlen(word);

	return strncmp(command->name, word, len) == 0 && command->name[len] == ' '
		   ? command->name + len + 1
		   : NULL;
}

bool command_is_subgroup(const char *group, const char *word)
{
	for (size_t i = 0; group && i < ARRAY_SIZE(commands); i++)
		if (strcmp(commands[i].group, group) == 0 && command_name_after(&commands[i], word))
			return true;
	return false;
}

size_t command_group_length(const char *const *words, size_t n)
{
	const char *group = n ? command_group(words[0]) : NULL;

	return !group ? 0 : n > 1 && command_is_subgroup(group, words[1]) ? 2 : 1;
}

/* The number of words that spell the title; 0: they do not. `first` stands for words[0]. */
static size_t title_length(const char *title, const char *first, const char *const *words, size_t n)
{
	for (size_t i = 0; title && i < n; i++) {
		const char *rest = text_after(title, i ? words[i] : first);

		if (rest && !*rest)
			return i + 1;
		title = rest && *rest == ' ' ? rest + 1 : NULL;
	}
	return 0;
}

const struct command *command_find(const char *const *words, size_t n, size_t *ret_used)
{
	const char *group = n ? command_group(words[0]) : NULL;
	const struct command *found = NULL;

	if (n && is_list_alone(words, n)) {
		const char *const list[] = {group, "list"};

		found = command_find(list, 2, ret_used);
		*ret_used = 1;
		return found;
	}

	/* "quorum force" is a longer match than "quorum" with a word. */
	for (size_t i = 0, longest = 0; n && i < ARRAY_SIZE(commands); i++) {
		const struct command *c = &commands[i];
		const char *first = group && *c->group ? group : words[0];
		_cleanup_free_ char *title = command_title(c);
		size_t len = title_length(title, first, words, n);

		if (!len)
			len = title_length(command_former_title(c), first, words, n);
		if (len <= longest)
			continue;
		*ret_used = longest = len;
		found = c;
	}
	return found;
}

char *command_title(const struct command *command)
{
	return hv_xasprintf("%s%s%s", command->group, *command->group ? " " : "", command->name);
}

char *command_word(const struct command *command, size_t i)
{
	const char *word = command->words, *last = NULL;
	size_t len = 0;
	bool repeats;

	for (size_t k = 0; *word; k++) {
		word += strspn(word, " [");
		len = strcspn(word, " ");
		last = word;
		if (k == i)
			return hv_xstrndup(word, len);
		word += len;
	}
	repeats = last && strstr(last, "...") && !strstr(last, ",...");
	return repeats ? hv_xstrndup(last, len) : NULL;
}

char *command_word_name(const char *word)
{
	return hv_xstrndup(word, strspn(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ="));
}
