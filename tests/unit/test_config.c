/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `export` and `apply` without a cluster: the reader, the writer, the comparison and the schema. */
#include "base/file.h"
#include "base/text.h"
#include "cli/apply/config.h"
#include "cli/apply/defaults.h"
#include "cli/apply/origin.h"
#include "cli/apply/vm.h"
#include "cli/apply/wish.h"
#include "cli/apply/yaml_write.h"
#include "cli/parse/types.h"

#include <criterion/criterion.h>

static char said[1 << 16]; /* the commands of the latest plan, one a line, or the error */

static struct cli new_cli(void)
{
	FILE *out = fmemopen(memset(said, 0, sizeof(said)), sizeof(said), "w");

	setbuf(out, NULL);
	return (struct cli){.out.file = out, .err.file = out};
}

/* NULL: `said` has the error. */
static json_t *wish_of_bytes(const char *data, size_t len)
{
	_cleanup_yaml_ struct yaml_tree tree = {0};
	_cleanup_free_ char *fault = yaml_read(data, len, &tree);
	struct cli cli = new_cli();
	json_t *wish = NULL;

	if (fault)
		fputs(fault, cli.err.file);
	else
		wish_read(&cli, "f", &tree, &wish);
	fclose(cli.err.file);
	return wish;
}

static json_t *wish_of(const char *text)
{
	return wish_of_bytes(text, strlen(text));
}

/* `expected` is JSON with ' for ". */
static void assert_json(json_t *value, const char *expected)
{
	_cleanup_free_ char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS);

	cr_assert(text, "%s", said);
	for (char *quote = text; (quote = strchr(quote, '"'));)
		*quote = '\'';
	cr_assert_str_eq(text, expected);
	json_decref(value);
}

static void assert_refused(const char *text, const char *why)
{
	cr_assert_null(wish_of(text), "%s", text);
	cr_assert(strstr(said, why), "%s", said);
}

/* ---- reading */

Test(config, a_value_means_what_its_key_takes)
{
	assert_json(
	    wish_of("vms:\n  010: {memory: 4096M, priority: 010, tpm: no, failback: ON, user: no,"
		    " stop_timeout_s: 2m, memory_floor: false, tags: 'Web, on', notes: 1.10,"
		    " nics: [br0, {mac: 52:54:00:12:34:5A}], disks: {vda: 1.5G}, vcpus: }\n"),
	    "{'vms':{'010':{'disks':{'vda':{'size':'1536M'}},'failback':true,'memory':'4G',"
	    "'memory_floor':'off','nics':[{'network':'br0'},{'mac':'52:54:00:12:34:5a'}],"
	    "'notes':'1.10','priority':10,'stop_timeout_s':120,'tags':['on','web'],'tpm':false,"
	    "'user':'no'}}}");
	assert_json(wish_of("backup_jobs: {no: {schedule: 02:30}}\nvms:\n"),
		    "{'.empty':{'vms':true},'backup_jobs':{'no':{'schedule':'02:30'}}}");
}

Test(config, files_are_read_as_editors_and_programs_save_them)
{
	static const char utf16[] = "\xff\xfev\0m\0s\0:\0\r\0\n\0 \0a\0:\0 \0{\0}\0\r\0\n\0";
	static const char *const same[] = {"\xef\xbb\xbfvms:\r\n  a: {}\r\n",
					   "%YAML 1.1\n---\nvms:\t\n  a:\t{}\t# web\n...\n---\n",
					   "{\n\t\"format\": 1,\n\t\"vms\": {\"a\": {}}\n}",
					   "\t{\"vms\":{\"a\":{}}}", "vms: {a: }"};

	for (size_t i = 0; i < ARRAY_SIZE(same); i++)
		assert_json(wish_of(same[i]), "{'vms':{'a':{}}}");
	assert_json(wish_of_bytes(utf16, sizeof(utf16) - 1), "{'vms':{'a':{}}}");
	assert_json(
	    wish_of(
		"{\"vms\": {\"a\": {\"vcpus\": 2, \"tpm\": true, \"notes\": \"\\ud83d\\ude00\"}}}"),
	    "{'vms':{'a':{'notes':'\xf0\x9f\x98\x80','tpm':true,'vcpus':2}}}");
}

Test(config, anchors_merge_keys_and_documents_are_joined)
{
	assert_json(
	    wish_of("x-a: &a {vcpus: 2, memory: 1G}\nx-b: &b {vcpus: 3, tpm: on}\ncluster: c\n"
		    "vms: {one: {memory: 2G, <<: [*a, *b]}}\n---\ncluster: c\nvms: {two: {}}\n"),
	    "{'cluster':'c','vms':{'one':{'memory':'2G','tpm':true,'vcpus':2},'two':{}}}");
}

Test(config, a_fault_is_named_with_its_line)
{
	assert_refused("vms:\n  a:\n    ram: 1G\n",
		       "line 3: vms.a.ram: there is no such key; the nearest is 'memory'");
	assert_refused("vms:\n  a: {disks: {vda: {sise: 1G}}}",
		       "vms.a.disks.vda.sise: there is no such key; the nearest is 'size'");
	assert_refused("x-a: &a\n  ssh-key: k\nvms: {a: {<<: *a}}",
		       "line 2: vms.a.ssh-key: there is no such key; the nearest is 'ssh_keys'");
	assert_refused("\nstorage: {}",
		       "line 2: storage: there is no such key; the nearest is 'storages'");
	assert_refused("vms:\n  a: {}\n  a: {}\n", "line 3: the key 'a' is in line 2 already");
	assert_refused("vms: {a: {}}\n---\nvms: {a: {}}",
		       "line 3: the key 'a' is in line 1 already");
	assert_refused("cluster: a\n---\ncluster: b", "line 3: the key 'cluster'");
	assert_refused("vms:\n\ta: {}\n", "line 2: it is indented with a tab");
	assert_refused("cluster:\u00a0demo\n", "line 1: it has a no-break space");
	assert_refused("vms:\u00a0\n  a: {}\n", "line 1: it has a no-break space");
	assert_refused("vms:\n\u00a0\u00a0a: {}\n", "line 2: it has a no-break space");
	assert_refused("vms:\n  a:\n    memory:\u00a0"
		       "1G\n",
		       "line 3: it has a no-break space");
	assert_refused("vms: {a: {memory: 4096}}", "line 1: vms.a.memory: ");
	assert_refused("vms: {a: {state: on}}", "it takes running or stopped");
	assert_refused("vms: {a: {reset_limit: 11}}", "is not a valid value");
	assert_refused("vms: {--all: {}}", "the name of a VM");
	assert_refused("vms:\n- a\n", "a map by name");
	assert_refused("vms: {a: {notes: \"\\0\"}}", "no text may have");
	assert_refused("vms: {a: {notes: !vault x}}", "tags are not read");
	assert_refused("format: 2\nnew: 1", "reads format 1");
}

Test(config, secrets_come_from_a_source_and_no_error_quotes_one)
{
	static const char *const wrong[] = {"hunter2", "{hunter2}", "[hunter2]", "*hunter2",
					    "{value: hunter2, env: A}"};

	setenv("HOOK", "https://h/x", 1);
	assert_json(wish_of("alerts: {a: {url: {env: HOOK}, password: {value: 007}, headers: }}"),
		    "{'alerts':{'a':{'headers':null,'password':'007','url':'https://h/x'}}}");
	assert_refused("alerts: {a: {url: {env: NOT_THERE}}}", "NOT_THERE is not set");
	assert_refused("alerts: {a: {url: {file: /dev/null/x}}}", "/dev/null/x");
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		_cleanup_free_ char *text = hv_xasprintf("alerts: {a: {password: %s}}", wrong[i]);

		assert_refused(text, "line 1");
		cr_assert_null(strstr(said, "hunter2"), "%s", said);
	}
}

Test(config, nesting_and_aliases_are_bounded)
{
	_cleanup_buffer_ struct buffer deep = {0}, wide = {0}, chain = {0};

	buffer_printf(&deep, "x-a: ");
	buffer_printf(&wide, "x-0: &a0 [x]\n");
	buffer_printf(&chain, "x-0: &a0 [x]\n");
	for (int i = 1; i < 100000; i++)
		buffer_printf(&deep, "[");
	for (int i = 1; i < 100; i++) {
		buffer_printf(&wide, "x-%d: &a%d [*a%d, *a%d, *a%d]\n", i, i, i - 1, i - 1, i - 1);
		buffer_printf(&chain, "x-%d: &a%d [*a%d]\n", i, i, i - 1);
	}
	assert_refused(deep.data, "nested more than 32");
	assert_refused(chain.data, "nested more than 32");
	assert_refused(wide.data, "too many entries");
	assert_refused("x-a: &a [*a]", "no anchor above");
}

/* ---- writing */

Test(config, what_another_reader_could_misread_is_quoted)
{
	json_auto_t *map = json_pack("{s[sssss] s[{sisb}] s{} ss ss ss sn}", "007", "no", "4G",
				     "02:30", "", "a:b", "list", "n", 1, "on", 1, "empty", "block",
				     "a\n\n b\n", "odd", " a\n\033\"", "path", "/srv/a", "secret");
	_cleanup_free_ char *text = yaml_write(map);

	cr_assert_str_eq(text,
			 "\"007\": [\"no\", 4G, \"02:30\", \"\", \"a:b\"]\n"
			 "list:\n  - \"n\": 1\n    \"on\": true\nempty: {}\nblock: |\n  a\n\n   b\n"
			 "odd: \" a\\n\\u001b\\\"\"\npath: /srv/a\nsecret: null\n");
}

/* ---- comparing */

static json_t *object_of(const struct kind *kind, const char *keys)
{
	_cleanup_free_ char *text = hv_xasprintf("%s: {'%s': {%s}}", kind->name,
						 kind == &kind_fence_devices ? "h:a" : "a", keys);
	json_auto_t *wish = wish_of(text);

	cr_assert(wish, "%s", said);
	return json_incref(
	    json_object_iter_value(json_object_iter(json_object_get(wish, kind->name))));
}

enum circumstance { RUNS = 1, PRUNES = 2, EXACT = 4, OF_OTHER = 8 };

static const char *planned(const struct kind *kind, const char *present, const char *wanted,
			   unsigned with)
{
	json_auto_t *have = present ? object_of(kind, present) : NULL,
		    *want = object_of(kind, wanted);
	struct cli cli = new_cli();
	_cleanup_plan_ struct plan plan = {
	    .cli = &cli, .kind = kind, .name = kind == &kind_fence_devices ? "h:a" : "a"};
	enum hv_rc rc = HV_OK;

	cli.options.prune = with & PRUNES;
	cli.options.exact = with & EXACT;
	plan.other_cluster = with & OF_OTHER ? "other" : NULL;
	if (kind == &kind_vms && (with & EXACT)) {
		vm_defaults(want, have, NULL);
		defaults_compare(&plan, vm_fields(), want, have, "");
	}
	json_object_set_new(have, ".active", json_boolean(with & RUNS));
	if (kind == &kind_vms && !have)
		rc = vm_plan_new(&plan, want, NULL, &have);
	if (rc == HV_OK)
		rc = (kind == &kind_vms ? vm_plan_changes : compare_object)(&plan, want, have);
	for (size_t i = 0; rc == HV_OK && i < plan.count; i++) {
		_cleanup_free_ char *command = step_command(plan.steps[i]);

		fprintf(cli.out.file, "%s%s%s%s", i ? "; " : "", command + strlen("hvcluster "),
			plan.steps[i]->needs_restart ? " (restart)" : "",
			plan.steps[i]->loss ? " (loss)" : "");
	}
	fclose(cli.out.file);
	return said;
}

#define PLANS(kind, have, want, with, commands)                                                    \
	cr_assert_str_eq(planned(&kind_##kind, have, want, with), commands)
#define REFUSES(kind, have, want, with, why)                                                       \
	cr_assert(strstr(planned(&kind_##kind, have, want, with), why), "%s", said)
#define WEB                                                                                        \
	"memory: 4G, max_memory: 8G, vcpus: 2, max_vcpus: 4, tags: [a, b], disks: {vda: 10G, "     \
	"vdb: 1G},"                                                                                \
	"nics: [{network: lan, mac: '52:00:00:00:00:01'}, {network: dmz, mac: "                    \
	"'52:00:00:00:00:02'}]"

Test(config, equal_values_and_omitted_keys_change_nothing)
{
	PLANS(vms, WEB,
	      "memory: 4096M, tags: 'B,a', priority: 0, disks: {vda: 10240M}, nics: [lan]", 0, "");
	PLANS(vms, WEB, "", PRUNES, "");
	PLANS(rules, "kind: hosts, vms: [x, y], hosts: [h1, h2=1]",
	      "vms: [y, x], hosts: 'h2=1,h1=0', soft: no", 0, "");
	PLANS(storages, "path: /srv/a", "path: /srv//a/, hosts: all", 0, "");
}

Test(config, a_running_vm_says_what_needs_a_restart)
{
	PLANS(vms, WEB, "memory: 8G, max_memory: 8G, vcpus: 4", RUNS,
	      "vm set a memory=8G max_memory=8G vcpus=4");
	PLANS(vms, WEB, "memory: 9G", RUNS, "vm set a memory=9G (restart)");
	PLANS(vms, WEB, "vcpus: 1, tags: []", RUNS,
	      "vm set a vcpus=1 (restart); vm set a tags=none");
	PLANS(vms, WEB, "vcpus: 1", 0, "vm set a vcpus=1");
	REFUSES(vms, WEB, "tpm: on", RUNS, "tpm cannot change while the VM runs");
	PLANS(vms, "tpm: on", "tpm: off", 0, "vm set a tpm=off --yes (loss)");
}

Test(config, disks_go_by_target_and_interfaces_by_mac_or_position)
{
	PLANS(vms, WEB, "disks: {vda: 11G, vde: {size: 2G, iops: 5}}", 0,
	      "disk resize a vda 11G; disk add a 2G target=vde bus=virtio iops=5");
	REFUSES(vms, WEB, "disks: {vda: 9G}", 0, "cannot shrink");
	REFUSES(vms, WEB, "disks: {vdc: {file: /a.raw}}", 0, "exists already");
	PLANS(vms, WEB, "disks: {vda: }, nics: [{mac: '52:00:00:00:00:02'}]", PRUNES,
	      "disk remove a vdb (loss); nic remove a 52:00:00:00:00:01 (loss)");
	PLANS(vms, WEB, "nics: [new, {mac: '52:00:00:00:00:01'}, lan]", 0,
	      "nic set a 52:00:00:00:00:02 network=new; nic add a lan");
}

Test(config, a_renamed_entry_never_costs_the_disk_that_it_means)
{
	const char *db = "disks: {vdb: {file: /b, size: 1G}, vdc: {file: /c, size: 5G}}";

	REFUSES(vms, db, "disks: {vdb: {file: /c}}", PRUNES, "/c is its disk vdc");
	REFUSES(vms, db, "disks: {vdb: {file: /c}, vdc: {file: /b}}", 0, "cannot be renamed");
	REFUSES(vms, db, "disks: {vdd: {file: /c, readonly: on}}", PRUNES, "cannot be renamed");
	REFUSES(vms, db, "disks: {vdb: {file: /base-of-c}}", PRUNES, "may mean vdc");
	REFUSES(vms, db, "disks: {vdb: {file: 'vms:c'}}", PRUNES, "may mean vdc");
	REFUSES(vms, db, "disks: {vdb: 5G}", PRUNES, "size or storage of its disk vdc");
	PLANS(vms, db, "disks: {vdb: {file: /base-of-b}, vdc: }", PRUNES, "");
	PLANS(vms, db, "disks: {vdc: {file: 'vms:c'}}", PRUNES, "disk remove a vdb (loss)");
	PLANS(vms, db, "disks: {vdb: {file: /b, size: 5G}}", PRUNES,
	      "disk resize a vdb 5G; disk remove a vdc (loss)");
}

Test(config, a_disk_that_the_file_gives_to_another_vm_is_not_deleted)
{
	json_auto_t *file = wish_of("vms: {a: {disks: {}}, b: {disks: {vdb: {file: /b}}},"
				    " c: {xml: '<source file=\"/c\"/><source file=\"/dd\"/>'}}");
	static const char *const paths[] = {"/b", "/c", "/d"};
	struct cli cli = new_cli();
	_cleanup_plan_ struct plan plan = {
	    .cli = &cli, .file = file, .kind = &kind_vms, .name = "a"};

	cli.options.prune = cli.options.delete_disks = true;
	for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
		json_auto_t *want = json_pack("{s{}}", "disks");
		json_auto_t *have =
		    json_pack("{s{s{ss sb}}}", "disks", "vdb", "file", paths[i], ".own", true);

		cr_assert_eq(vm_plan_disks(&plan, want, have), i < 2 ? HV_REFUSED : HV_OK, "%s",
			     paths[i]);
	}
	fclose(cli.out.file);
	cr_assert(strstr(said, "gives /b to VM b"), "%s", said);
}

Test(config, a_deleted_or_inserted_entry_moves_no_interface_to_another_network)
{
	PLANS(vms, WEB, "nics: [dmz]", PRUNES, "nic remove a 52:00:00:00:00:01 (loss)");
	PLANS(vms, "nics: [x, y, z]", "nics: [x, {network: z, link: down}]", PRUNES,
	      "nic set a 3 link=down; nic remove a 2 (loss)");
	PLANS(vms, "nics: [x, y]", "nics: [y, x]", 0,
	      "nic set a 1 network=y; nic set a 2 network=x");
	PLANS(vms, WEB, "nics: [lan, dmz, lan]", 0, "nic add a lan");
	REFUSES(vms, WEB, "nics: [new, lan, dmz]", 0, "would leave dmz for lan");
}

Test(config, a_new_vm_is_made_stopped_and_then_completed)
{
	PLANS(vms, NULL,
	      "image: 'a:b.qcow2', disks: {vda: 2G, vdc: 1G}, nics: [lan], priority: 3, password: "
	      "{value: x}",
	      0,
	      "vm create a --image=a:b.qcow2 --password-file='<password>' --origin='<origin>' "
	      "--disk=2G --stopped --net=lan --wait; "
	      "disk add a 1G target=vdc bus=virtio; vm set a priority=3");
	REFUSES(vms, NULL, "memory: 1G", 0, "a new one needs");
	REFUSES(vms, NULL, "uuid: abc, nics: [lan]", 0, "only its xml");
	REFUSES(vms, NULL, "xml: '<domain><graphics passwd=\"***\"/></domain>'", 0,
		"stars in place of a secret");
	PLANS(vms, NULL, "xml: '<domain><title>***</title></domain>'", 0,
	      "vm add '<xml>' --name=a --stopped --wait");
}

Test(config, other_objects_get_their_own_commands)
{
	PLANS(rules, "kind: hosts, vms: [x], hosts: [h], soft: yes", "kind: apart, tags: [t]", 0,
	      "rule add a apart --tag=t --soft");
	PLANS(storages, "path: /a, hosts: [h]", "hosts: []", 0, "storage set a --hosts=all");
	REFUSES(storages, "path: /a", "path: /b", 0, "path cannot change, and is /a");
	REFUSES(backup_targets, NULL, "location: /a", 0, "needs its secret 'password'");
	PLANS(fence_devices, "agent: x, options: {ip: 1, old: 2}", "options: {ip: 3}", PRUNES,
	      "fence set h a --option=ip=3 --option=old=");
	PLANS(fence_devices, "agent: x, options: {ip: 1, old: 2}", "options: {ip: 1}", 0, "");
	REFUSES(fence_devices, NULL, "agent: x, options: {passwd: 1}", 0, "belongs into 'secrets'");
	PLANS(zones, "hosts: [h1, h2]", "hosts: [h2, h3], witness: true", 0,
	      "host set h3 zone=a; quorum device set --zone=a; host set h1 zone=none");
	PLANS(backup_jobs, "schedule: daily, vms: [x], keep_daily: 7", "all: true, keep_daily: 3",
	      0, "backups job add a --schedule=daily --all --keep-daily=3 (loss)");
}

Test(config, exact_resets_the_keys_that_have_a_default)
{
	PLANS(vms, WEB ", firmware: uefi, managed: off, cpu_limit: 50", "", EXACT,
	      "vm set a managed=on; vm set a cpu_limit=unlimited; vm set a tags=none");
	PLANS(vms, "disks: {vda: {size: 1G, iops: 5}}, nics: [{network: x, link: down}]",
	      "disks: {vda: }, nics: [x]", EXACT,
	      "disk set a vda iops=unlimited; nic set a 1 link=up");
	PLANS(vms, "devices: gpu, live_migration: off", "devices: gpu", EXACT, "");
	PLANS(vms, "devices: gpu, live_migration: on", "devices: gpu", EXACT,
	      "vm set a live_migration=off");
	PLANS(vms, "devices: gpu, live_migration: on", "devices: gpu, live_migration: on", EXACT,
	      "");
	PLANS(vms, "template: gone, priority: 5, firmware: uefi", "", EXACT, "");
	PLANS(backup_jobs, "schedule: daily, target: t, vms: [x], paused: on", "", EXACT,
	      "backups job resume a");
	PLANS(backup_jobs, "schedule: daily, all: on, keep_last: 2, copy_to: u, copy_keep_last: 9",
	      "keep_last: 2, copy_to: u", EXACT,
	      "backups job add a --schedule=daily --all --keep-last=2 --copy-to=u (loss)");
	PLANS(backup_targets, "location: /a, bandwidth: 1M, parallel: 4, key_id: k", "", EXACT,
	      "backups target set a --bandwidth=0 --parallel=2");
	PLANS(projects, "max_backup_data: 1G, tags: [x]", "", EXACT,
	      "project set a --max-backup-data=unlimited --tag=none");
}

Test(config, the_file_of_another_cluster_only_adds)
{
	PLANS(storages, "path: /a", "path: /b", OF_OTHER, "");
	PLANS(storages, NULL, "path: /b", OF_OTHER, "storage add a /b");
	PLANS(rules, NULL, "kind: ban, vms: [x], hosts: [h]", OF_OTHER, "");
	PLANS(fence_devices, NULL, "agent: x", OF_OTHER, "");
	PLANS(zones, NULL, "hosts: [h1]", OF_OTHER, "");
}

Test(config, an_entry_does_not_change_another_volume_unasked)
{
	const char *db = "disks: {vdb: {file: /d/new, size: 1G}}";

	REFUSES(vms, db, "disks: {vdb: {file: /d/old, size: 5G}}", 0, "is for /d/old");
	PLANS(vms, db, "disks: {vdb: {file: /e/new, size: 5G}}", 0, "disk resize a vdb 5G (loss)");
}

Test(config, projects_and_their_vms)
{
	PLANS(projects, NULL, "max_vms: 0, max_disk: 0, max_memory: unlimited, storages: [z, b]", 0,
	      "project add a --max-vms=0 --max-disk=0 --storage=z,b");
	PLANS(projects, "max_vms: 3, tags: [x], networks: [m, n]",
	      "max_vms: unlimited, tags: [], networks: [n, m]", 0,
	      "project set a --max-vms=unlimited --tag=none");
	PLANS(vms, "project: web", "project: shop", RUNS, "project assign shop a");
	PLANS(vms, "project: web", "project: none", RUNS, "project release a");
	PLANS(vms, "project: web", "", PRUNES, "");
	cr_assert_null(wish_of("grants: {alice: {cluster: viewer}}"));
	cr_assert_null(wish_of("grants: {'user:alice': {vms: {a: administrator}}}"));
}

Test(config, a_bad_firewall_rule_names_its_place)
{
	assert_refused("firewall_groups:\n  db:\n    allow:\n    - ping\n    - tcp/70000\n",
		       "line 3: firewall_groups.db.allow: rule 'tcp/70000': ");
	assert_refused("firewall_groups: {db: {allow: [tcp/22,from=10.0.0.1]}}", "needs quotes");
	assert_refused("firewall_groups: {'a:b:c': {}}", "PROJECT:NAME");
	assert_refused("vms: {a: {guard: -dhcp}}", "vms.a.guard: '-dhcp' is not");
	assert_refused("vms: {a: {nics: [{addresses: 10.0.0.300}]}}", "10.0.0.300");
}

Test(config, a_firewall_group_gains_vms_first_and_loses_them_last)
{
	const char *db = "tags: [a], allow: [ping], description: old";

	PLANS(firewall_groups, NULL, "tags: 'B,a', allow: ['tcp/80,443', ping, ping]", 0,
	      "firewall add a --tag=a,b --allow=tcp/80,443 --allow=ping");
	PLANS(firewall_groups, db, "allow: [ping, ping]", 0, "");
	PLANS(firewall_groups, db, "tags: [b]", 0,
	      "firewall set a --replace --tag=a,b --allow=ping; firewall set a --remove-tag=a");
	PLANS(firewall_groups, db, "tags: []", 0, "firewall set a --remove-tag=a");
	PLANS(firewall_groups, db, "deny: [any]", EXACT,
	      "firewall set a --replace --description= --tag=a --deny=any; firewall set a "
	      "--remove-tag=a");
}

Test(config, a_firewall_group_leaves_a_network_after_its_nics)
{
	PLANS(firewall_groups, "networks: [lan]", "networks: [dmz]", 0,
	      "firewall set a --replace --network=dmz,lan; firewall set a --remove-network=lan");
	PLANS(firewall_groups, "networks: [dmz, lan]", "networks: [dmz]", 0,
	      "firewall set a --remove-network=lan");
	PLANS(firewall_groups, "allow: [ping]", "networks: [dmz]", 0,
	      "firewall set a --network=dmz");
	PLANS(firewall_groups, "allow: [ping]", "allow: [ssh], networks: [dmz]", 0,
	      "firewall set a --replace --allow=ssh; firewall set a --network=dmz");
	PLANS(firewall_groups, "networks: [lan]", "networks: []", 0, "firewall set a --replace");
}

Test(config, a_running_vm_gains_groups_and_guards_before_it_loses_any)
{
	const char *db = "project: p, firewall: [old], guard: mac, tags: [x], nics: [lan]";

	PLANS(vms, db,
	      "firewall: old, guard: 'mac,dhcp,-dhcp', nics: [{guard: vm, addresses: none}]", RUNS,
	      "");
	PLANS(vms, db, "firewall: [new], tags: [y], priority: 1", RUNS,
	      "vm set a tags=y firewall=new; vm set a priority=1");
	PLANS(vms, db, "project: q, firewall: [new, 'q:own']", RUNS,
	      "vm set a firewall=new,old; project assign q a; vm set a firewall=new,q:own");
	PLANS(vms, db, "guard: true, nics: [lan, dmz]", RUNS, "vm set a guard=on; nic add a dmz");
	PLANS(vms, db, "guard: false, nics: [{guard: on, addresses: 10.0.0.1}, dmz]", RUNS,
	      "nic set a 1 guard=on addresses=10.0.0.1; nic add a dmz guard=vm addresses=none; vm "
	      "set a guard=off");
	PLANS(vms, db, "firewall: none", RUNS, "vm set a firewall=none");
	PLANS(vms, "guard: off", "project: q, guard: off", 0,
	      "project assign q a; vm set a guard=off");
}

/* ---- stored forms */

static bool is_made_with(const json_t *have, const char *keys)
{
	json_auto_t *want = object_of(&kind_vms, keys);
	struct cli cli = new_cli();
	enum hv_rc rc =
	    origin_compare(&(struct plan){.cli = &cli, .kind = &kind_vms, .name = "a"}, want, have);

	fclose(cli.out.file);
	return rc == HV_OK;
}

Test(config, the_stored_note_of_a_vm_tells_what_it_was_made_with)
{
	static const char xml[] =
	    "<domain><o secret_digests=\"00,password:"
	    "f280d45e2a88fa9ffcb6a249fbf3b49d1f0bd4dd48052de7b5385265f467a2a3\"/>\n"
	    "  <!-- hvcluster: added on disks that existed -->\n</domain>\n";
	json_auto_t *have = json_object(), *exported = origin_exported_xml(xml);

	origin_read("{\"template\":\"debian\",\"dns\":7,\"given\":[\"template\",\"password\"]}",
		    xml, have);
	cr_assert(is_made_with(
	    have, "template: debian, password: {value: \"sesame\\n\"}, full: no, ips: []"));
	cr_assert(!is_made_with(have, "password: {value: other}") && strstr(said, "with another"));
	cr_assert(!is_made_with(have, "template: alma") && strstr(said, "with debian"));
	cr_assert(!is_made_with(have, "user: admin") && strstr(said, "without it"));
	cr_assert(origin_is_marked(xml) && !json_object_get(have, "dns"));
	cr_assert_str_eq(json_string_value(exported), "<domain><o/>\n</domain>\n");
}

Test(config, the_stored_sample_of_format_1_is_read_and_written_again)
{
	size_t len = 0;
	_cleanup_free_ char *text = file_load(SAMPLE, YAML_BYTES_MAX, &len), *again = NULL;
	json_auto_t *wish = wish_of(text), *document = json_pack("{si}", "format", 1);

	cr_assert(wish, "%s", said);
	for (size_t i = 0; kind_at(i); i++)
		cr_assert(json_object_size(json_object_get(wish, kind_at(i)->name)), "%s",
			  kind_at(i)->name);
	json_object_update(document, wish);
	again = yaml_write(document);
	cr_assert_str_eq(again, text);
}

/* ---- the tables */

Test(config, each_section_has_a_schema_and_each_key_a_type_and_a_description)
{
	json_auto_t *sections = form_choices("SECTION");

	cr_assert_null(config_schema("hosts"));
	for (size_t i = 0; kind_at(i) || text_in(sections, i); i++) {
		json_auto_t *schema = config_schema(text_in(sections, i));

		cr_assert_str_eq(kind_at(i)->name, text_in(sections, i));
		EACH_FIELD (f, kind_at(i)->fields()) {
			json_auto_t *preset = f->preset ? field_adopt(f, f->preset) : NULL;

			cr_assert(field_help(f) && *field_form(f), "%s", f->name);
			cr_assert(field_is_preset(f, preset), "%s", f->name);
			cr_assert(*text_at(
			    json_object_get(json_object_get(schema, "properties"), f->name),
			    "description"));
		}
	}
}
