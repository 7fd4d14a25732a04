/* SPDX-License-Identifier: GPL-2.0-or-later */
/* NOUN VERB: former titles, hints for other tools' words, the help's topics, `show` and `set`. */
#include "base/text.h"
#include "cli/access/caller.h"
#include "cli/parse/commands.h"
#include "cli/parse/foreign_words.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/synonym.h"
#include "cli/parse/topics.h"
#include "cli/parse/types.h"
#include "clusterd/requests/backup_readers.h"
#include "tests/unit/cli_backup_hosts.h"
#include "tests/unit/released_lists.h"

#define KEY "AQAAAAAAAAAAABAAaaaaaaaaaaaaaaaaaaaaaa=="

TestSuite(cli_grammar, .timeout = 60);

static size_t split(char *text, const char *words[16])
{
	size_t n = 0;

	while (text && n < 16)
		words[n++] = strsep(&text, " ");
	return n;
}

static void assert_still_there(char *line)
{
	const char *former = strsep(&line, "|"), *words[16];
	_cleanup_free_ char *copy = hv_xstrdup(former), *title = NULL;
	size_t n = split(copy, words), used = 0;
	const struct command *c = command_find(words, n, &used);

	cr_assert(c && used == n, "%s", former);
	cr_expect(command_meant(words, n, &used) == c && used == n, "a synonym takes %s", former);
	title = command_title(c);
	if (strcmp(title, former) != 0)
		cr_expect_str_eq(command_former_title(c) ? command_former_title(c) : title, former);
	cr_expect(c->min_args <= strtoul(strsep(&line, "|"), NULL, 10), "%s", former);
	cr_expect(c->max_args >= strtoul(strsep(&line, "|"), NULL, 10), "%s", former);
	for (char *option; (option = strsep(&line, " ")) && *option;) {
		_cleanup_free_ char *why = NULL;
		_cleanup_(own_words_done) struct own_words own = {0};
		struct options o = {0};
		enum hv_rc rc = options_parse(&o, title, c->options, 2,
					      (char *[]){title, option, NULL}, words, &n, &why);

		cr_expect(rc == HV_OK && n == 0, "%s %s: %s", former, option, why);
		synonym_words(c, (const char *const[]){option}, 1, &own);
		cr_expect_null(own.at, "a synonym takes %s %s", former, option);
	}
}

static void check_line(char *line, void *user)
{
	if (*line)
		assert_still_there(line);
}

Test(cli_grammar, each_released_command_is_found_and_takes_its_words_and_options)
{
	each_released_line("commands", 150, check_line, NULL);
}

/* "": there is no hint. */
static const char *const guesses[][2] = {
    {"vm poweroff a", "vm stop a"},
    {"backup schedule", "backups job list"},
    {"backup schedule a", "help backups job add"},
    {"vm vnc a", "vm display a"},
    {"vm checkpoint a b", "vm snapshot create a b"},
    {"vm disk list a", "disk list a"},
    {"vm add-disk a 1G", "disk add a 1G"},
    {"vm template list", "template list"},
    {"vm tag add a b", "tag add a b"},
    {"node add", "token, and on the new host: hvcluster join ADDRESS TOKEN"},
    {"cluster status", "status"},
    {"iso list", "image list"},
    {"net list", "network list"},
    {"update", "roll"},
    {"replication list", "replica list"},
    {"storage create x /srv/x", "storage add x /srv/x"},
    {"backup status", "backups status"},
    {"backups job disable j", "backups job pause j"},
    {"settings get survive", "settings show survive"},
    {"list hosts", "host list"},
    {"qm list", "vm list"},
    {"qm rollback a b", "vm snapshot revert a b"},
    {"qm guest exec a ls", "vm exec a ls"},
    {"qm move-disk a vda s", "disk move a vda s"},
    {"pvesm status", "storage list"},
    {"pvecm nodes", "host list"},
    {"ha-manager migrate a h", "vm migrate a h"},
    {"vzdump a", "vm backup a"},
    {"virsh dominfo a", "vm show a"},
    {"pool-list", "storage list"},
    {"snapshot-create-as a b", "vm snapshot create a b"},
    {"attach-disk a /x", "disk attach a /x"},
    {"pcs node standby h", "host drain h"},
    {"resource move a h", "vm migrate a h"},
    {"stonith status", "fence list"},
    {"property set survive=1", "settings set survive=1"},
    {"incus cluster evacuate h", "host drain h"},
    {"Get-VM", "vm list"},
    {"Move-VM a h", "vm migrate a h"},
    {"Checkpoint-VM a b", "vm snapshot create a b"},
    {"Get-VMSnapshot a", "vm snapshot list a"},
    {"Suspend-ClusterNode h", "host drain h"},
    {"Restore-VMSnapshot a b", "vm snapshot revert a b"},
    {"remove alert a", "alert remove a"},
    {"stroage list", "storage list"},
    {"firewall group delete web", "firewall remove web"},
    {"firewall constraint add a", ""},
    {"token revoke alice", "access token remove alice"},
    {"user passwd alice", "access user set USER --password-file -"},
    {"failover", "help failover"},
    {"quarantine", "help quarantine"},
    {"vm.destroy a",
     "vm stop VM --force switches it off; hvcluster vm remove VM --delete-disks deletes it"},
    {"init cluster", ""},
    {"node drain h", ""},
    {"vm start a", ""},
    {"vm snapshot-create a b", ""},
    {"settings survive", ""},
    {"set placement load", ""},
    {"storage /srv", ""},
    {"restore a.backup", ""},
    {"roll host1", ""},
};

Test(cli_grammar, a_guess_gets_its_counterpart)
{
	for (size_t i = 0; i < ARRAY_SIZE(guesses); i++) {
		_cleanup_free_ char *copy = hv_xstrdup(guesses[i][0]);
		const char *words[16] = {0};
		_cleanup_free_ char *hint = command_suggest(words, split(copy, words));

		cr_expect(strcmp(hint ? hint + strlen("hvcluster ") : "", guesses[i][1]) == 0,
			  "%s: %s", guesses[i][0], hint);
	}
}

static const struct command *command_of(const char *line)
{
	_cleanup_free_ char *copy = hv_xstrdup(line);
	const char *words[16] = {0};
	size_t used;
	const struct command *c = command_find(words, split(copy, words), &used);

	cr_assert(c, "%s", line);
	return c;
}

/* The title and the further words; "": the line runs nothing. */
static const char *const synonyms[][2] = {
    {"vm ls", "vm list"},
    {"vms ls --json", "vm list --json"},
    {"vm status", "vm list"},
    {"vm status --json a", "vm show --json a"},
    {"vm info a", "vm info a"},
    {"node status h", "host show h"},
    {"vm shutdown a --wait", "vm stop a --wait"},
    {"vm disk add a 1G", "disk add a 1G"},
    {"vm nic rm a 1", "nic remove a 1"},
    {"snapshot list", "vm snapshot list"},
    {"snapshots", "vm snapshot list"},
    {"vm snapshot delete a b", "vm snapshot remove a b"},
    {"user add alice", "access user add alice"},
    {"storage ls", "storage list"},
    {"storage /srv", "storage /srv"},
    {"settings get survive", "settings show survive"},
    {"backup ls", "config save ls"},
    {"roll ls", "roll ls"},
    {"snapshot a", ""},
    {"vm lss", ""},
    {"host undrain h", "host resume h"},
    {"network create n --vlan 5", "network add n --vlan 5"},
    {"disk detach a vdb", "disk remove a vdb"},
    {"firewall group create web", "firewall add web"},
    {"san list", "storage luns"},
    {"token list", "access token list"},
    {"firewalls", "firewall list"},
    {"vm snapshots a", "vm snapshot list a"},
    {"backups jobs list", "backups job list"},
    {"get nodes -o json", "host list --json"},
    {"describe vm a", "vm show a"},
    {"create vm snapshot a b", "vm snapshot create a b"},
    {"start vm a", "vm start a"},
    {"start a", "vm start a"},
    {"ps -a", "vm list"},
    {"Get-VM", "vm list"},
    {"Start-VM -Name a", "vm start a"},
    {"net-list --all", "network list"},
    {"datastore.info", "storage list"},
    {"vm set --memory 192M a --cpus=2", "vm set a memory=192M vcpus=2"},
    {"vm set a cores=2 --stop-timeout 2m", "vm set a vcpus=2 stop_timeout=2m"},
    {"vm create --name a --cpus 2 --network br0", "vm create a --vcpus=2 --network br0"},
    {"vm create a memory=1G", "vm create a --memory=1G"},
    {"vm migrate a --host h", "vm migrate a h"},
    {"vm disk add a --size 1G --bus scsi", "disk add a 1G bus=scsi"},
    {"host set h --zone east", "host set h zone=east"},
    {"host maintenance enter h", "host drain h"},
    {"host maintenance h --disable --wait", "host resume h --wait"},
    {"vm logs a --tail 5", "events --vm a --lines=5"},
    {"vm set a --cdrom s:x.iso", "media insert a s:x.iso"},
    {"vm set a --cdrom none", "media eject a"},
    {"vm create b --template a --cpus 2", "vm clone a b --vcpus=2"},
    {"vm migrate a h --live", "vm migrate a h"},
    {"network create n --bridge br0 --vlan 5", "network add n --uplink br0 --vlan 5"},
    {"firewall list a", "firewall list --vm a"},
    {"replica create a --to h", "replica add a h"},
    {"user grant alice --role viewer --cluster", "access grant add local:alice viewer --cluster"},
    {"backup-job create j --vms a,b --keep 4", "backups job add j a,b --keep-last=4"},
    /* Two words are too many for a file. */
    {"backup restore a --name b", "vm restore a --as=b"},
    {"backup list a", "backups list a"},
    {"backup job list", "backups job list"},
    {"backup create a --full", "vm backup a --full"},
    /* These have a meaning already. */
    {"backup list", "config save list"},
    {"backup restore --overwrite", "config save restore --overwrite"},
    {"backup jobs --overwrite --color never", "config save jobs --overwrite --color never"},
    {"restore vm a", "config restore vm a"},
    {"export vm a", "export vm a"},
    {"vm backup list", "vm backup list"},
    {"vm set a --tag t memory=1G", "vm set a --tag t memory=1G"},
    {"fence add h d --opt delay=5 --format json", "fence add h d --opt delay=5 --json"},
    {"vm exec a -- ls --format json", "vm exec a -- ls --format json"},
    /* These have several meanings, and are left for the command to refuse. */
    {"token create a", "token create a"},
    {"vm set a --memory 4096", "vm set a --memory 4096"},
    {"vm set a --cpus 2 --cores 4", "vm set a --cpus 2 --cores 4"},
    {"vm set a --memory 1G --frob", "vm set a --memory 1G --frob"},
    {"vm set a --cpu host", "vm set a --cpu host"},
    {"vm clone --name b a", "vm clone --name b a"},
    {"add firewall rule", ""},
    {"stop --all", ""},
    {"start host", ""},
    {"logs a", ""},
    {"remove vm a", ""},
    {"Restart-VM a", ""},
    {"net-create a.xml", ""},
    /* These do more harm elsewhere, or less. */
    {"vm shutdown a --timeout 60", ""},
    {"vm shutdown a --time=60", ""},
    {"vm delete a", ""},
    {"vm rm a", ""},
    {"vm destroy a", ""},
    {"vm poweroff a", ""},
    {"vm suspend a", ""},
    {"vm kill a", ""},
    {"qm stop a", ""},
    {"disk delete a vda", ""},
    {"host delete h", ""},
    {"host maintenance h", ""},
    {"replica delete a", ""},
    {"backups delete a b", ""},
    {"backups target delete t", ""},
    {"snapshot restore a b", ""},
};

/* Applies synonym_line() to the words, and returns their number. */
static size_t order(const char *words[16], size_t n, struct own_words *own)
{
	synonym_line(words, n, own);
	for (size_t i = 0; i < own->n; i++)
		words[i] = own->at[i];
	return own->at ? own->n : n;
}

Test(cli_grammar, a_synonym_runs_only_if_it_does_the_same_elsewhere)
{
	for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++) {
		_cleanup_free_ char *copy = hv_xstrdup(synonyms[i][0]);
		_cleanup_buffer_ struct buffer line = {0};
		_cleanup_(own_words_done) struct own_words own = {0}, ordered = {0};
		const char *words[16] = {0};
		size_t n = order(words, split(copy, words), &ordered), used = 0;
		const struct command *c = command_meant(words, n, &used);
		_cleanup_free_ char *title = c ? command_title(c) : hv_xstrdup("");

		buffer_printf(&line, "%s", title);
		if (c)
			synonym_words(c, words + used, n - used, &own);
		for (size_t k = 0; k < own.n; k++)
			buffer_printf(&line, " %s", own.at[k]);
		while (c && !own.at && used < n)
			buffer_printf(&line, " %s", words[used++]);
		cr_expect(strcmp(line.len ? line.data : "", synonyms[i][1]) == 0, "%s: %s",
			  synonyms[i][0], line.data);
	}
	for (const struct counterpart *p = synonym_phrases; p->typed; p++)
		if (*p->meant)
			command_of(p->meant);
	for (const struct counterpart *p = synonym_lines; p->typed; p++)
		command_of(p->meant);
	for (const struct synonym_verb *v = synonym_verbs; v->typed; v++) {
		_cleanup_free_ char *groups = hv_xstrdup(v->groups);

		for (char *rest = groups, *group; (group = strsep(&rest, "|")) && *group;) {
			_cleanup_free_ char *title = hv_xasprintf("%s %s", group, v->meant);

			command_of(title);
		}
	}
}

/* The result of a remote caller's line up to the gate, and what the gate has said. */
static char *verdict(const char *line, enum role role)
{
	_cleanup_free_ char *copy = hv_xstrdup(line);
	struct caller caller = {.role = role, .only_judged = true};
	const char *words[17] = {0};
	char *said = NULL;
	size_t len;
	FILE *out = open_memstream(&said, &len);
	struct cli cli = {
	    .service = "hv-none", .caller = &caller, .in = stdin, .out.file = out, .err.file = out};

	split(copy, words);
	fprintf(out, "status %d", caller_run_words(&cli, words, NULL));
	fclose(out);
	return said;
}

Test(cli_grammar, the_gate_judges_a_synonym_as_its_command)
{
	unsigned refused = 0;

	for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++) {
		if (!*synonyms[i][1] || text_starts(synonyms[i][1], "config "))
			continue;
		for (enum role role = VIEWER; role <= ADMIN; role++) {
			_cleanup_free_ char *guessed = verdict(synonyms[i][0], role);
			_cleanup_free_ char *own = verdict(synonyms[i][1], role);

			cr_expect_str_eq(guessed, own, "%s: %s, not %s", synonyms[i][0], guessed,
					 own);
			refused += text_ends(own, "status 8");
		}
	}
	cr_expect_gt(refused, 20);
}

/* ---- the law: a hint stays with the subject of the guess, and loses no data unasked */

/* Written out again: the first words of the commands that belong to a group's subject, too. */
static const char *const related[][2] = {
    {"vm", "disk|nic|media|tag|template|backups|replica|firewall|rule|op|top|events|devices|device|"
	   "failover"},
    {"template", "vm|disk|nic|tag"},
    {"host", "fence|device|token|join|roll|top|events|vm|failover"},
    {"storage", "image|array|trash|disk"},
    {"disk", "vm"},
    {"media", "disk"},
    {"network", "nic"},
    {"backups", "vm|config"},
    {"config", "apply|settings|vm|devices"},
    {"fence", "report"},
    {"upgrade", "roll"},
    {"access", "project"},
    {"api", "access"},
    {"site", "replica"},
};

#define ASKS_FOR_LOSS                                                                              \
	"remove|delete|del|rm|destroy|undefine|unregister|drop|revoke|forget|prune|purge|gc|"      \
	"clean|cleanup|empty|"                                                                     \
	"discard|revert|rollback|restore|apply|failover|promote|takeover"

static bool is_related(const char *group, const char *first)
{
	for (size_t i = 0; i < ARRAY_SIZE(related); i++)
		if (strcmp(related[i][0], group) == 0 && is_one_of(first, related[i][1]))
			return true;
	return strcmp(group, first) == 0;
}

/* `roll` and `vm set` may ask first, but for a reboot. A detached disk keeps its file. */
static bool loses_unasked(const struct command *c, const char *const *typed, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (is_one_of(typed[i], ASKS_FOR_LOSS) || strcmp(typed[i], c->name) == 0)
			return false;
	return c->loses && c->run != cmd_roll && c->run != cmd_vm_set &&
	       strcmp(c->group, "disk") != 0;
}

/* `group` is "" for a guess without one. */
static void expect_lawful(const char *group, const char *rest)
{
	_cleanup_free_ char *line = hv_xasprintf("%s%s%s", group, *group ? " " : "", rest);
	_cleanup_free_ char *copy = hv_xstrdup(line), *hint = NULL;
	const char *typed[16] = {0};
	size_t n = split(copy, typed), used = 0;

	hint = command_suggest(typed, n);
	for (const char *p = hint ? hint : ""; (p = strstr(p, "hvcluster "));) {
		_cleanup_free_ char *way = NULL;
		const char *words[16] = {0};
		const struct command *c;

		p += strlen("hvcluster ");
		way = hv_xstrndup(p, strcspn(p, ",;"));
		c = command_find(words, split(way, words), &used);
		if (*group && !is_related(group, words[c && c->run == cmd_help]))
			cr_expect_fail("%s: %s is of another topic", line, hint);
		if (c && loses_unasked(c, typed, n))
			cr_expect_fail("%s: %s loses data", line, hint);
	}
}

/* Calls expect_lawful() with each word of the table's rows of one word. */
static void try_words(const char *group, const struct counterpart *table, bool all,
		      const char *rest)
{
	for (; table->typed; table++) {
		_cleanup_free_ char *copy = hv_xstrndup(table->typed, strcspn(table->typed, " "));

		for (char *choices = copy, *word; (word = strsep(&choices, "|"));) {
			_cleanup_free_ char *guess = hv_xasprintf("%s %s", word, rest);

			if (all || word == copy)
				expect_lawful(group, guess);
		}
	}
}

static bool is_first_of_group(size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (strcmp(command_at(k)->group, command_at(i)->group) == 0)
			return false;
	return *command_at(i)->group;
}

Test(cli_grammar, no_second_noun_leads_a_hint_to_another_topic)
{
	for (size_t i = 0; i < command_count(); i++) {
		if (!is_first_of_group(i))
			continue;
		try_words(command_at(i)->group, foreign_nouns, false, "create a");
		for (size_t k = 0; k < command_count(); k++) {
			const char *noun = command_at(k)->group;
			_cleanup_free_ char *list = hv_xasprintf("%s list", noun);
			_cleanup_free_ char *add = hv_xasprintf("add-%s a", noun);

			if (!is_first_of_group(k))
				continue;
			expect_lawful(command_at(i)->group, list);
			expect_lawful(command_at(i)->group, add);
		}
	}
}

Test(cli_grammar, no_verb_leads_a_hint_to_another_topic_or_to_a_loss)
{
	static const char *const harmless[] = {"failover",	  "failover a", "vm failover a",
					       "vm disconnect a", "detach a",	"image detach a"};

	for (size_t i = 0; i < command_count(); i++)
		if (is_first_of_group(i))
			try_words(command_at(i)->group, foreign_verbs, true, "a");
	try_words("", foreign_verbs, true, "a");
	for (size_t i = 0; i < ARRAY_SIZE(harmless); i++) {
		_cleanup_free_ char *copy = hv_xstrdup(harmless[i]);
		const char *words[16] = {0};
		_cleanup_free_ char *hint = command_suggest(words, split(copy, words));

		cr_expect(!hint || !command_of(hint + strlen("hvcluster "))->loses, "%s: %s",
			  harmless[i], hint);
	}
}

/* ---- the glossary */

/* `term` has hyphens for its spaces. `meaning` is its cell, which counts up to the first markup. */
static void expect_explained(const char *term, const char *meaning)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster help %s", term);
	_cleanup_free_ char *start = hv_xstrndup(meaning, strcspn(meaning, "`*[|"));
	_cleanup_free_ char *said = hv_xstrdup(runs(NULL, line, 0)->out);

	for (char *end; (end = strchr(said, '\n'));)
		*end = ' ';
	must_have(said, start);
}

Test(cli_grammar, help_explains_each_term_of_the_glossary)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/doc/guide/glossary.md", getenv("srcdir"));
	_cleanup_free_ char *page = file_load(path, 1 << 20, NULL);
	char *rest = strstr(page, "| term | meaning |\n|--");
	unsigned count = 0;

	cr_assert(rest, "`help` finds its terms by this heading");
	strsep(&rest, "\n");
	strsep(&rest, "\n");
	for (char *row; (row = strsep(&rest, "\n")) && *row++ == '|'; count++) {
		char *terms = strsep(&row, "|");

		for (char *space; (space = strchr(terms, ' '));)
			*space = '-';
		terms[strlen(terms) - 1] = '\0';
		for (char *term; (term = strsep(&terms, ","));)
			expect_explained(term + 1, row);
	}
	cr_expect_gt(count, 30);
	must_have(runs(NULL, "hvcluster help failover", 0)->out, "report failover");
	must_have(runs(NULL, "hvcluster help drain", 0)->out, "usage: hvcluster host drain");
	must_lack(runs(NULL, "hvcluster help restore points", 0)->out, "usage:");
	must_have(runs(NULL, "hvcluster help vmotion", 0)->out, "'vm migrate'");
	must_have(runs(NULL, "hvcluster help vzdump", 0)->out, "'vm backup'");
	must_have(runs(NULL, "hvcluster help frobnicate", 2)->err, "there is no command");
	must_have(runs(NULL, "hvcluster --help", 0)->out, "failover");
}

/* Without `c`, of any command. */
static bool is_option_of(const struct command *c, const char *name)
{
	_cleanup_free_ char *word = hv_xstrndup(name, strcspn(name, " ,;"));

	for (int id = 0; id < N_OPTIONS; id++)
		if ((!c || options_have(c->options, id)) && strcmp(option_rows[id].name, word) == 0)
			return true;
	return false;
}

static void expect_hint_exists(const char *hint)
{
	const struct command *c = NULL;

	for (const char *p = hint; *p; p++) {
		const char *line = p == hint ? p : text_after(p, "hvcluster ");
		_cleanup_free_ char *first = line ? hv_xstrndup(line, strcspn(line, ",;")) : NULL;

		if (first)
			c = command_of(first);
		if (text_starts(p, " --"))
			cr_expect(is_option_of(c, p + 3), "%s", hint);
	}
}

Test(cli_grammar, each_counterpart_exists)
{
	for (const struct counterpart *p = foreign_phrases; p->typed; p++)
		if (*p->meant != '-')
			expect_hint_exists(p->meant);
	for (const struct foreign_option *f = foreign_options; f->typed; f++) {
		_cleanup_free_ char *titles = hv_xstrdup(f->commands);
		const char *form = f->how == AS_WORD ? f->meant : NULL;
		struct key key;

		for (const struct type *type = NULL; form_next(&form, &type);)
			cr_expect(type, "%s", f->meant);
		if (f->how == AS_COMMAND || f->how == AS_HINT)
			expect_hint_exists(f->meant);
		for (char *rest = titles, *title; (title = strsep(&rest, "|"));) {
			const struct command *c = *title ? command_of(title) : NULL;

			cr_expect(f->how != AS_OPTION || is_option_of(c, f->meant), "%s", f->meant);
			cr_expect(f->how != AS_KEY || (c && key_near(c->keys, f->meant, &key)),
				  "%s", f->meant);
		}
	}
}

Test(cli_grammar, the_help_is_one_screen_and_its_topics_have_everything)
{
	const struct run *r = runs(NULL, "hvcluster --help", 0);
	unsigned lines = 0;

	for (const char *p = r->out; *p; p += strcspn(p, "\n") + 1, lines++)
		cr_expect_leq(strcspn(p, "\n"), 80);
	cr_expect_lt(lines, 24);
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		must_have(topic_of_command(c)->words, *c->group ? c->group : c->name);
	}
	for (size_t i = 0; i < setting_count(); i++)
		cr_expect(*topic_of_setting(setting_at(i)->key)->words,
			  "cli/parse/topics.c lacks %s", setting_at(i)->key);
	must_have(runs(NULL, "hvcluster help devices", 0)->out, "nic add");
	must_have(runs(NULL, "hvcluster help storage", 0)->out, "storage set");
	must_lack(runs(NULL, "hvcluster help vm snapshot", 0)->out, "vm start");
	must_lack(runs(NULL, "hvcluster help all", 0)->out, "node");
	r = runs(NULL, "hvcluster help vm set", 0);
	cr_expect(strstr(r->out, "\n  memory ") < strstr(r->out, "\n  failback "));
}

/* ---- show and set, against the real brain */

static enum server_act answer_all(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	static Hv__QueryResponse silent_hosts = HV__QUERY_RESPONSE__INIT;
	static struct backup_readers readers;
	static Hv__ControlResponse *response;
	struct view v = served_view();

	if (request->body_case == HV__CONTROL_REQUEST__BODY_QUERY) {
		static char *nodes[] = {S("host1"), S("host2"), S("host3")};
		int ends[2];

		cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
		close(ends[1]);
		server_attach(ends[0]);
		silent_hosts.nodes = nodes;
		silent_hosts.n_nodes = ARRAY_SIZE(nodes);
		ret->body_case = HV__CONTROL_RESPONSE__BODY_QUERY;
		ret->query = &silent_hosts;
		return SERVER_ANSWER;
	}
	if (request->body_case != HV__CONTROL_REQUEST__BODY_SNAPSHOT)
		return answer_with_hosts(request, n, ret);
	message_freep(&response);
	response = MESSAGE_NEW(control_response);
	response->rc = backup_readers_read(&readers, 1, &v, request->snapshot, response);
	*ret = *response;
	return SERVER_ANSWER;
}

static struct run *enters(const char *words, enum hv_rc rc)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", words);

	return runs(answer_all, line, hv_rc_exit_status(rc));
}

static void begin(void)
{
	serve(world_with_web1(3, 2));
	running_vm(served, "web2", 3);
}

TestSuite(cli_verbs, .init = begin, .fini = end_served, .timeout = 60);

Test(cli_verbs, a_refused_word_names_the_command_that_it_may_mean)
{
	must_have(enters("storage state", HV_BAD_INPUT)->err, "try: hvcluster storage list\n");
	must_have(enters("backup recover web1", HV_USAGE)->err,
		  "no command 'backup recover'\n  try: hvcluster vm restore web1\n");
	must_have(enters("settings survive", HV_OK)->out, "survive");
	must_have(enters("settings", HV_OK)->out, "\nFencing\n");
	must_have(enters("template list", HV_OK)->out, "No templates");
}

Test(cli_verbs, a_synonym_is_the_command_also_for_help_and_completion)
{
	must_have(enters("vm ls", HV_OK)->out, "web2");
	must_have(enters("version", HV_OK)->out, "hvcluster ");
	must_have(enters("snapshot list", HV_OK)->out, "No VM has snapshots");
	must_have(enters("help vm disk add", HV_OK)->out, "hvcluster disk add VM");
	must_have(enters("__complete vm shutdown w", HV_OK)->out, "web1\n");
	must_lack(enters("__complete vm s", HV_OK)->out, "shutdown");
	must_have(enters("vm set web1 ip=dhcp", HV_NOT_FOUND)->err, "no settings for cloud-init");
	enters("vm set web1 --priority 7", HV_OK);
	cr_assert_eq(cluster_vm_by_name(served->c, "web1")->priority, 7);
	enters("vm shutdown web1", HV_OK);
	cr_assert_eq(last_command->body_case, HV__COMMAND__BODY_VM_STOP);
	cr_assert_not(last_command->vm_stop->force);
}

Test(cli_verbs, a_rule_keeps_what_is_not_named)
{
	const struct rule *r;

	enters("rule add home hosts web1 host2=2,host3 --soft", HV_OK);
	enters("rule set home --vms web1,web2", HV_OK);
	r = cluster_rule_by_name(served->c, "home");
	cr_assert(!r->hard && r->n_vms == 2 && r->n_nodes == 2 && r->nodes[0].priority == 2);
	enters("rule set home --hard --tag db --hosts host1", HV_OK);
	r = cluster_rule_by_name(served->c, "home");
	cr_assert(r->hard && r->tags && r->n_nodes == 1);

	enters("rule add order after web2 web1 --agent", HV_OK);
	enters("rule set order --delay 600", HV_OK);
	r = cluster_rule_by_name(served->c, "order");
	cr_assert(r->agent && r->mandatory && r->limit_s == 900);
	cr_assert_str_eq(r->members[0]->name, "web2");
	enters("rule set order --vms web1", HV_BAD_INPUT);
	enters("rule set order --tag db", HV_BAD_INPUT);
	enters("rule set order --hosts host1", HV_USAGE);
	enters("rule set order", HV_USAGE);
	must_have(enters("rule set x --soft", HV_NOT_FOUND)->err, "no rule 'x'");
	must_lack(enters("rule show order --json", HV_OK)->out, "home");
	must_have(enters("backups job show x", HV_NOT_FOUND)->err, "hvcluster backups job list");
	enters("site show x", HV_NOT_FOUND);
	enters("tag show db", HV_OK);
}

Test(cli_verbs, a_storage_keeps_its_key)
{
	const struct storage *s;

	typed_input = KEY;
	types("storage add ceph rbd --pool vms --monitors m1 --user hv --key-file - --blocklist "
	      "--skip-host-check",
	      HV_OK);
	enters("storage set ceph --monitors m1,m2 --hosts host1,host2 --skip-host-check", HV_OK);
	s = cluster_storage_by_name(served->c, "ceph");
	cr_assert(s->blocklist && s->n_hosts == 2);
	enters("storage set ceph --hosts all --no-blocklist --skip-host-check", HV_OK);
	s = cluster_storage_by_name(served->c, "ceph");
	cr_assert(!s->blocklist && !s->n_hosts);
	cr_assert_str_eq(s->key, KEY);
	cr_assert_str_eq(s->source, "hv@m1,m2");
	enters("storage set ceph --nfs nas:/x", HV_USAGE);
	enters("storage set ceph --user other", HV_USAGE);
}

Test(cli_verbs, a_network_keeps_its_other_uplinks)
{
	const Hv__NetworkAdd *add;

	enters("network add dmz --vlan 20 --uplink e0 --uplink host1=e1 --uplink host2=e2", HV_OK);
	enters("network set dmz --uplink host1= --uplink host3=e3", HV_OK);
	add = last_command->network_add;
	cr_assert(add->vlan == 20 && add->n_host_uplinks == 2);
	cr_assert_str_eq(add->uplink, "e0");
	cr_assert_str_eq(add->host_uplinks[0]->uplink, "e2");
}

Test(cli_verbs, a_receiver_keeps_its_other_settings)
{
	const Hv__AlertAdd *add;

	enters("alert add mail a@x.invalid b@x.invalid --server x.invalid:465", HV_OK);
	enters("alert set mail --min-severity error", HV_OK);
	add = last_command->alert_add;
	cr_assert_eq(add->n_to, 2);
	cr_assert_str_eq(add->tls, "implicit");
	cr_assert_str_eq(add->min_severity, "error");
}

Test(cli_verbs, only_a_new_receiver_gets_the_defaults_for_incidents)
{
	enters("alert add mail a@x.invalid --server x.invalid", HV_OK);
	cr_assert(last_command->alert_add->incidents);
	enters("alert set mail --incidents off", HV_OK);
	enters("alert add mail b@x.invalid --server x.invalid", HV_OK);
	cr_assert_not(last_command->alert_add->incidents);
	enters("settings set incident_alerts off", HV_OK);
	enters("alert add mail a@x.invalid --server x.invalid --name second", HV_OK);
	cr_assert_not(last_command->alert_add->incidents);
}
