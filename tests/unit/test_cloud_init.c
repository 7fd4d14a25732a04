/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The options of `vm create` for cloud-init: keys, user data, a password and addresses. */
#include "cli/parse/commands.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/ssh_key.h"
#include "cli/vm/user_data.h"
#include "tests/unit/cli_harness.h"

#include <criterion/criterion.h>
#include <crypt.h>
#include <iconv.h>
#include <string.h>
#include <unistd.h>

#define ED25519 "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIANjKmPAQTnSS7vvnjQfZfnYt+bd60W3lhMJyXombVs+"
#define ECDSA_1 "AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBOgG/AiTXVpzrg0XDgnlhhXyRo"
#define ECDSA_2 "9162mZ8lAGuNiUJLsYRaGkMAQNRbJJp1IxwtjBw46gPYBrDFlbwd0IJNxVU9M="
#define ECDSA "ecdsa-sha2-nistp256 " ECDSA_1 ECDSA_2
#define CLOUD "--image x --net br0 "
#define NO_LOGIN "nobody may be able to log in"

static char said[4096];
static Hv__VmSpec *spec;

/* Reads the options of `vm create`, which are split at spaces, with these bytes as standard input. */
static enum hv_rc create_with(const char *options, const char *input, size_t len)
{
	_cleanup_free_ char *line = hv_xasprintf("x %s", options), *why = NULL;
	struct cli cli = {.in = tmpfile()};
	FILE *err = fmemopen(memset(said, 0, sizeof(said)), sizeof(said), "w");
	char *argv[32] = {0};
	enum hv_rc rc;
	int argc = 0;
	size_t used;

	for (char *rest = line; rest;)
		argv[argc++] = strsep(&rest, " ");
	cli.command = command_find((const char *[]){"vm", "create"}, 2, &used);
	cr_assert_eq(options_parse(&cli.options, "vm create", cli.command->options, argc, argv,
				   cli.args, &cli.n_args, &why),
		     HV_OK, "%s", why);
	cr_assert_eq(fwrite(input, 1, len, cli.in), len);
	rewind(cli.in);
	out_init(&cli.out, err, COLOUR_NEVER);
	out_init(&cli.err, err, COLOUR_NEVER);
	message_freep(&spec);
	spec = MESSAGE_NEW(vm_spec);
	message_set(&spec->os, cli.options.os ? cli.options.os : "");
	rc = cloud_network_read(&cli, spec);
	rc = rc == HV_OK ? cloud_init_read(&cli, spec) : rc;
	rc = rc == HV_OK ? cloud_init_read_network(&cli, spec) : rc;
	fclose(err);
	fclose(cli.in);
	return rc;
}

static void takes(const char *options, const char *input)
{
	cr_assert_eq(create_with(options, input, strlen(input)), HV_OK, "%s: %s", input, said);
}

static void refuses(const char *options, const char *input, const char *text)
{
	cr_assert_neq(create_with(options, input, strlen(input)), HV_OK, "%s %s", options, input);
	must_have(said, text);
}

/* The caller frees. */
static json_t *config(void)
{
	json_t *parsed = json_loads(spec->user_data + strlen("#cloud-config"), 0, NULL);
	_cleanup_verdict_ struct cloud_verdict v = user_data_judge(spec->user_data);

	cr_assert(parsed && !v.fault, "%s", spec->user_data);
	return parsed;
}

static size_t key_count(void)
{
	json_auto_t *parsed = config();

	return json_array_size(json_object_get(parsed, "ssh_authorized_keys"));
}

/* ---- keys */

Test(cloud_init, keys_in_their_usual_forms)
{
	static const char *const cases[][2] = {
	    {ED25519, ED25519 "\""},
	    {"  # mine\n\t" ED25519 "\tme@pc \r\n \n", ED25519 " me@pc\""},
	    {"from=\"a b\",command=\"\\\" x\" " ECDSA, "from="},
	    {"# a\n\xef\xbb\xbf" ECDSA "\xc2\xa0x\xc2\x85y", "\"" ECDSA " x y\""},
	    {ED25519 " J\xfcrgen", "J\xc3\xbcrgen"},
	    {"---- BEGIN SSH2 PUBLIC KEY ----\rComment: \"a\\\rb c\"\r" ECDSA_1 "\r" ECDSA_2
	     "\r---- END SSH2 PUBLIC KEY ----",
	     "\"" ECDSA "\""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		takes(CLOUD "--ssh-key -", cases[i][0]);
		cr_assert_eq(key_count(), 1);
		must_have(spec->user_data, cases[i][1]);
		cr_assert_str_empty(said);
	}
}

Test(cloud_init, a_bad_key_is_refused_with_its_line_and_never_quoted)
{
	static const char *const cases[][2] = {
	    {ED25519 "\necdsa-sha2-nistp256 " ECDSA_1 "\n" ECDSA_2,
	     "line 2 has a key that is incomplete"},
	    {ED25519 "AAAA", "more after its end"},
	    {ED25519 ECDSA, "two keys"},
	    {ED25519 " me@pc" ECDSA, "two keys"},
	    {"ssh-rsa " ECDSA_1 ECDSA_2, "another type"},
	    {"ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAAQE=", "size"},
	    {ECDSA_1 ECDSA_2, "its type"},
	    {"host.example " ED25519, "line 1 is not a public SSH key"},
	    {"ssh-ed25519-cert-v01@openssh.com AAAA", "certificate"},
	    {"-----BEGIN PUBLIC KEY-----\nAAAA", "ssh-keygen -i"},
	    {"-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA", "private key"},
	    {"PuTTY-User-Key-File-3: ssh-rsa\nAAAA", "private key"},
	    {"---- BEGIN SSH2 PUBLIC KEY ----\n" ECDSA_1, "incomplete"},
	    {"# no key", "needs an SSH key or a password"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		refuses(CLOUD "--ssh-key -", cases[i][0], cases[i][1]);
		must_lack(said, "AAAA");
	}
	refuses(CLOUD "--ssh-key=-----BEGIN\nb3BlbnNzaC1rZXk", "", "not a public SSH key");
	must_lack(said, "b3Blbn");
}

Test(cloud_init, every_beginning_of_a_key_is_refused)
{
	for (size_t len = 1; len < strlen(ECDSA); len++)
		cr_assert_eq(create_with(CLOUD "--ssh-key -", ECDSA, len), HV_BAD_INPUT, "%zu",
			     len);
}

/* ---- user data */

Test(cloud_init, user_data_that_cloud_init_reads)
{
	static const char *const cases[] = {
	    "#cloud-config\n",
	    "\n#Cloud-Config\na: &x {b: !!str 1}\nc:\n  <<: *x\n...\n",
	    ("#cloud-config\n# \xc3\xa4\xc3\xb6\ta\n\xc3\xbc\xc3\xbc: \"\t\" # \t\nb: |\n  "
	     "\xc3\xbc\tx\n"),
	    "#cloud-config-archive\n- content: x\n",
	    "#!/bin/sh\n\t[ x\n",
	    "#include\nhttps://example.org/x\n",
	    "#cloud-boothook\n\techo\n",
	    "## template: jinja\n#cloud-config\nhostname: {{ v1.region }}\n",
	    "## template: jinja\n#!/bin/sh\n",
	    "Content-Type: multipart/mixed; boundary=\"b\"\nMIME-Version: 1.0\n\n--b--\n",
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		takes(CLOUD "--cloud-init -", cases[i]);
		cr_assert_str_eq(spec->user_data, cases[i]);
	}
}

Test(cloud_init, user_data_that_cloud_init_would_drop)
{
	static const char *const cases[][2] = {
	    {"users: []\n", "line 1: this must be '#cloud-config'"},
	    {"# cloud-config\n", "line 1: this must be"},
	    {"## template: jinja\nusers: []\n", "line 2: this must be"},
	    {"##template: jinja\n#cloud-config\n", "exactly '## template: jinja'"},
	    {"\n#!/bin/sh\n", "first two characters"},
	    {"Content-Type: text/cloud-config\n\n", "MIME-Version"},
	    {"#cloud-config\na:\n\t- b\n", "line 3: there is a tab"},
	    {"#cloud-config\n\xc3\xbc: \"\xc3\xbc\"\na:\tb\n", "line 3: there is a tab"},
	    {"#cloud-config\na: b\t\n", "line 2: there is a tab"},
	    {"#cloud-config\na: b\n c: d\n", "line 3: this is not YAML"},
	    {"#cloud-config\na: \"b\nc: d\n", "from line 2"},
	    {"#cloud-config\na: b\nc: \x01\n", "line 3: this is not YAML"},
	    {"#cloud-config\npassword: *secret\n", "line 2: this is not YAML"},
	    {"#cloud-config\npassword: !secret\n", "line 2: a value that begins with '!'"},
	    {"#cloud-config\nhostname: {{ name }}\n", "line 2: a key is a list"},
	    {"#cloud-config\npassword:secret\n", "line 2: lines of the form"},
	    {"#cloud-config\na: b\n---\nc: d\n", "line 3: a second document"},
	};
	char deep[30000] = "#cloud-config\na: ";

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		refuses(CLOUD "--cloud-init -", cases[i][0], cases[i][1]);
		must_lack(said, "secret");
	}
	memset(deep + strlen(deep), '[', sizeof(deep) - 100);
	refuses(CLOUD "--cloud-init -", deep, "too deeply");
	refuses(CLOUD "--network-config -", "version: 2\n\tethernets:\n", "line 2: there is a tab");
	takes(CLOUD "--cloud-init -", "#cloud-config\nruncmd: [a]\nruncmd: [b]\n");
	must_have(said, "line 3 repeats the key of line 2");
}

Test(cloud_init, a_warning_where_nobody_could_log_in)
{
	static const char *const cases[][3] = {
	    {CLOUD "--vcpus 1", "", NO_LOGIN},
	    {CLOUD "--ip dhcp", "", NO_LOGIN},
	    {"--image x --ssh-key -", ED25519, NO_LOGIN},
	    {CLOUD "--cloud-init -", "#cloud-config\nusers: [{name: a, lock_passwd: no}]",
	     NO_LOGIN},
	    {CLOUD "--cloud-init -", "#cloud-config\nusers: [{ssh_authorized_keys: [a]}]", NULL},
	    {CLOUD "--cloud-init -", "#!/bin/sh", NULL},
	    {"--image x --password-file -", "secret", NULL},
	    {CLOUD "--os windows", "", NULL},
	    {"--cdrom x", "", NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		takes(cases[i][0], cases[i][1]);
		cr_assert(cases[i][2] ? !!strstr(said, cases[i][2]) : !*said, "%zu: %s", i, said);
	}
}

/* ---- the password and the addresses */

Test(cloud_init, only_the_hash_of_a_password_leaves_the_command)
{
	json_auto_t *parsed = NULL;
	const char *hash;

	takes(CLOUD "--user root --password-file -", "\xef\xbb\xbfs3cr\xc3\xa4t: #\r\n");
	parsed = config();
	hash = json_string_value(json_object_get(parsed, "password"));
	cr_assert_str_eq(crypt("s3cr\xc3\xa4t: #", hash), hash);
	must_lack(spec->user_data, "s3cr");
	must_have(spec->user_data, "\"name\": \"root\"");
	cr_assert(json_is_true(json_object_get(parsed, "ssh_pwauth")));
	takes(CLOUD
	      "--password-file - --ssh-key=ssh-ed25519\tAAAAC3NzaC1lZDI1NTE5AAAAIANjKmPAQTnSS7"
	      "vvnjQfZfnYt+bd60W3lhMJyXombVs+",
	      "x");
	must_lack(spec->user_data, "ssh_pwauth");
	refuses(CLOUD "--password-file s3cret", "", "does not exist");
	must_lack(said, "s3cret");
	refuses(CLOUD "--password-file -", "\n", "empty");
	refuses(CLOUD "--password-file - --ssh-key -", "x", "only one option");
	refuses(CLOUD "--password-file - --os windows", "x", "Windows cannot");
}

Test(cloud_init, a_user_may_have_the_name_of_a_group_of_the_image)
{
	json_auto_t *parsed = NULL;
	const char *group, *primary;

	takes(CLOUD "--user admin --ssh-key -", ED25519);
	parsed = config();
	cr_assert_eq(json_unpack(parsed, "{s[s] s{ss}}", "groups", &group, "user", "primary_group",
				 &primary),
		     0);
	cr_assert(strcmp(group, "admin") == 0 && strcmp(primary, "admin") == 0);
}

Test(cloud_init, automatic_addresses_and_a_network_config_alone)
{
	takes(CLOUD "--ip 192.0.2.10/24,SLAAC,dhcp6", "");
	must_have(spec->network_config, "\"ipv6_slaac\"");
	must_have(spec->network_config, "\"dhcp6\"");
	takes(CLOUD "--ip dhcp --dns 192.0.2.53", "");
	must_have(said, "may ignore --dns");
	takes(CLOUD "--network-config -", "version: 2\n");
	must_have(spec->user_data, "#cloud-config");
}

Test(cloud_init, addresses_go_to_the_interfaces_in_their_order)
{
	json_auto_t *got = NULL, *wanted = NULL;
	_cleanup_free_ char *text = NULL;

	takes(CLOUD
	      "--net b --net c --ip 10.0.0.5/255.255.0.0 --ip 192.0.2.10/24,2001:DB8::5/64 "
	      "--gateway 192.0.2.1,fe80::1 --dns 9.9.9.9 --dns 2001:db8::53 --dns-search a.example",
	      "");
	cr_assert_eq(spec->n_macs, 3);
	text = hv_xasprintf(
	    "{'version':1,'config':[{'type':'physical','name':'eth0','mac_address':'%s','subnets':["
	    "{'type':'static','address':'10.0.0.5/16','dns_nameservers':['9.9.9.9','2001:db8::53'],"
	    "'dns_search':['a.example']}]},{'type':'physical','name':'eth1','mac_address':'%s',"
	    "'subnets':[{'type':'static','address':'192.0.2.10/24','gateway':'192.0.2.1'},"
	    "{'type':'static6','address':'2001:db8::5/64','gateway':'fe80::1'}]},"
	    "{'type':'physical','name':'eth2','mac_address':'%s','subnets':[{'type':'dhcp'}]}]}",
	    spec->macs[0], spec->macs[1], spec->macs[2]);
	for (char *c; (c = strchr(text, '\''));)
		*c = '"';
	got = json_loads(spec->network_config, 0, NULL);
	wanted = json_loads(text, 0, NULL);
	cr_assert(json_equal(got, wanted), "%s", spec->network_config);
}

Test(cloud_init, bad_addresses)
{
	static const char *const cases[][2] = {
	    {"--ip 192.0.2.10", "prefix"},
	    {"--ip 192.0.2.10/33", "prefix"},
	    {"--ip 192.0.2.10/255.0.255.0", "prefix"},
	    {"--ip 192.0.2.256/24", "neither"},
	    {"--ip 224.0.0.1/24", "neither"},
	    {"--ip 127.0.0.2/8", "neither"},
	    {"--ip 192.0.2.0/24", "subnet's own"},
	    {"--ip 192.0.2.255/24", "broadcast"},
	    {"--ip=", "empty"},
	    {"--ip 192.0.2.9/24 --ip 192.0.2.9/25", "twice"},
	    {"--ip 192.0.2.9/24 --gateway 192.0.3.1", "no subnet"},
	    {"--ip 192.0.2.9/24 --gateway 192.0.2.9", "own address"},
	    {"--ip 192.0.2.9/24 --gateway 192.0.2.1,192.0.2.2", "second"},
	    {"--ip dhcp --dns ns.example", "not an address"},
	    {"--ip dhcp --dns-search a/b", "not a domain"},
	    {"--dns 192.0.2.1", "need --ip"},
	    {"--ip dhcp --network-config x", "excludes"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		refuses(cases[i][0], "", cases[i][1]);
}

/* ---- files as users have brought them, which are not a part of the source */

static const struct sample {
	const char *file;
	size_t keys;
	const char *refusal;
} samples[] = {
    {"ssh-key/bom.pub", 1, NULL},
    {"ssh-key/bom-comment.pub", 1, NULL},
    {"ssh-key/blank-line.pub", 2, NULL},
    {"ssh-key/c1-comment.pub", 1, NULL},
    {"ssh-key/latin1.pub", 1, NULL},
    {"ssh-key/rfc4716.pub", 1, NULL},
    {"ssh-key/cut.pub", 0, "line 1 has a key that is incomplete"},
    {"ssh-key/two-on-a-line.pub", 0, "line 1 has two keys"},
    {"user-data/bom.yaml", 0, NULL},
    {"user-data/cloud-init-header.yaml", 0, "line 1: this must be '#cloud-config'"},
    {"user-data/jinja-nospace.yaml", 0, "'## template: jinja'"},
    {"user-data/tabs.yaml", 0, "line 3: there is a tab"},
};

static void check_sample(const struct sample *s, const char *bytes, size_t len)
{
	enum hv_rc rc =
	    create_with(*s->file == 's' ? CLOUD "--ssh-key -" : CLOUD "--cloud-init -", bytes, len);

	cr_assert_eq(rc, s->refusal ? HV_BAD_INPUT : HV_OK, "%s: %s", s->file, said);
	if (s->refusal)
		must_have(said, s->refusal);
	else if (s->keys)
		cr_assert_eq(key_count(), s->keys, "%s", s->file);
	else
		cr_assert(strncmp(spec->user_data, "#cloud-config\nusers:\n", 21) == 0 &&
			  strstr(spec->user_data, "J\xc3\xbcrgen"));
}

static void check_variant(const struct sample *s, const char *text, const char *encoding,
			  const char *line_end)
{
	char ended[4096], bytes[4 * sizeof(ended)], *from = ended, *to = ended;
	iconv_t converter = iconv_open(encoding, strstr(s->file, "latin1") ? "LATIN1" : "UTF-8");
	size_t left, room = sizeof(bytes);

	for (text += strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0; *text; text++)
		to = *text == '\n' ? stpcpy(to, line_end) : mempcpy(to, text, 1);
	left = (size_t)(to - ended);
	to = bytes;
	cr_assert_neq(iconv(converter, &from, &left, &to, &room), (size_t)-1, "%s", s->file);
	iconv_close(converter);
	check_sample(s, bytes, (size_t)(to - bytes));
}

Test(cloud_init, files_of_users_in_every_encoding)
{
	static const char *const encodings[] = {"UTF-8",    "UTF-16", "UTF-16LE",
						"UTF-16BE", "UTF-32", "LATIN1"};
	static const char *const line_ends[] = {"\n", "\r\n", "\r"};

	for (const struct sample *s = samples; s < samples + ARRAY_SIZE(samples); s++) {
		_cleanup_free_ char *path = hv_xasprintf(INPUTS "/%s", s->file);
		FILE *f = fopen(path, "r");
		char text[2048] = "";

		cr_assert(f, "%s", path);
		check_sample(s, text, fread(text, 1, sizeof(text) - 1, f));
		fclose(f);
		for (size_t i = 0; i < ARRAY_SIZE(encodings) * ARRAY_SIZE(line_ends); i++)
			check_variant(s, text, encodings[i / ARRAY_SIZE(line_ends)],
				      line_ends[i % ARRAY_SIZE(line_ends)]);
	}
}
