/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The user data for cloud-init. */
#include "base/text_decode.h"
#include "cli/file.h"
#include "cli/login/password.h"
#include "cli/output/notice.h"
#include "cli/vm/cloud_settings.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/ssh_key.h"
#include "cli/vm/user_data.h"
#include "proto/guest_os.h"

#include <crypt.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define KEY_HINT OPT("--ssh-key") " ~/.ssh/id_ed25519.pub"
#define PASSWORD_HINT OPT("--password-file FILE") COMMA_OR OPT("--password-file") " - to type it"
#define NO_LOGIN "nobody may be able to log in: "
/* SHA-512, because older and musl-based guests lack yescrypt. */
#define HASH_METHOD "$6$"
#define HASH_ROUNDS 100000

static bool is_input(const char *path)
{
	return path && strcmp(path, "-") == 0;
}

/* `given` is a key, or a file of keys. */
static enum hv_rc add_keys(struct cli *cli, const char *given, json_t *keys)
{
	bool is_file = access(given, F_OK) == 0 || !ssh_key_is_inline(given);
	_cleanup_free_ char *text = hv_xstrdup(given), *wrong = NULL;
	size_t before = json_array_size(keys), len = strlen(text);
	enum hv_rc rc = is_file ? new_vm_text(cli, given, &text) : HV_OK;

	if (rc != HV_OK)
		return rc;
	if (!is_file)
		text_normalize(&text, &len);
	wrong = ssh_keys_read(text, keys);
	if (wrong)
		return cli_fail(cli, HV_BAD_INPUT, KEY_HINT, "%s: %s",
				is_file ? given : "--ssh-key", wrong);
	if (json_array_size(keys) == before)
		cli_notice(cli, NOTICE_NO_LOGIN, "%s has no key", is_file ? given : "an --ssh-key");
	for (size_t i = before; i < json_array_size(keys); i++)
		if (strncmp(json_string_value(json_array_get(keys, i)), "ssh-dss ", 8) == 0)
			cli_notice(cli, NOTICE_NO_LOGIN,
				   "OpenSSH refuses DSA keys since its release 7.0");
	return HV_OK;
}

/* ---- the password */

static void secret_freep(char **secret)
{
	secret_free(*secret);
}
#define _cleanup_secret_ _cleanup_(secret_freep)

static enum hv_rc read_password(struct cli *cli, char **ret)
{
	const char *path = cli->options.password_file;
	_cleanup_free_ char *warning = NULL, *why = NULL;
	_cleanup_secret_ char *again = NULL;
	enum hv_rc rc = is_input(path) ? secret_from_stream(cli->in, cli->err.file,
							    "Password in the guest: ", ret, &why)
				       : secret_from_file(path, ret, &warning, &why);

	/* The password itself may have been typed in place of its file. */
	if (rc != HV_OK && !is_input(path) && access(path, F_OK) != 0)
		return cli_fail(cli, rc, PASSWORD_HINT,
				"the file of " OPT("--password-file") " does not exist");
	if (rc == HV_OK && is_input(path) && isatty(fileno(cli->in)))
		rc = secret_from_stream(cli->in, cli->err.file, "Once more: ", &again, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, PASSWORD_HINT, "%s", why);
	if (again && strcmp(again, *ret) != 0)
		return cli_fail(cli, HV_BAD_INPUT, NULL, "the two passwords differ");
	if (warning)
		cli_notice(cli, NOTICE_SECRET_EXPOSED, "%s", warning);
	return HV_OK;
}

static enum hv_rc add_password(struct cli *cli, json_t *config)
{
	_cleanup_secret_ char *password = NULL;
	enum hv_rc rc = read_password(cli, &password);
	_cleanup_free_ char *hash = NULL;
	size_t len;

	if (rc != HV_OK)
		return rc;
	len = strlen(password);
	text_normalize(&password, &len);
	if (len >= CRYPT_MAX_PASSPHRASE_SIZE)
		return cli_fail(cli, HV_BAD_INPUT, PASSWORD_HINT, "a password has at most %d bytes",
				CRYPT_MAX_PASSPHRASE_SIZE - 1);
	hash = password_hash_with(password, HASH_METHOD, HASH_ROUNDS);
	if (!hash)
		return cli_fail(cli, HV_FAILED, NULL, "the password cannot be hashed: %s",
				strerror(errno));
	json_object_set_new(config, "password", json_string(hash));
	json_object_set_new(config, "chpasswd", json_pack("{sb}", "expire", false));
	/* With a key, the password is for the console and sudo only. */
	if (!json_object_get(config, "ssh_authorized_keys"))
		json_object_set_new(config, "ssh_pwauth", json_true());
	return HV_OK;
}

/* ---- the user data */

/* `name` may be NULL. */
static void set_user(const char *name, json_t *config)
{
	bool root = name && strcmp(name, "root") == 0;

	json_object_del(config, "disable_root");
	json_object_del(config, "groups");
	json_object_del(config, "user");
	if (root)
		json_object_set_new(config, "disable_root", json_false());
	if (!name || (root && !json_object_get(config, "password")))
		return;
	/*
	 * Renames the image's default user, who may use sudo, and gets the password. Without
	 * primary_group useradd fails if the image has a group of that name, as Ubuntu has "admin".
	 */
	json_object_set_new(config, "groups", json_pack("[s]", name));
	json_object_set_new(config, "user",
			    json_pack("{ss ss}", "name", name, "primary_group", name));
}

/* JSON is YAML, and needs no quoting rules of our own. `former` is that of an existing VM, or NULL. */
static enum hv_rc make_user_data(struct cli *cli, const json_t *former, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	/* sudo complains and waits if the host name does not resolve. */
	json_auto_t *config =
	    former ? json_deep_copy(former) : json_pack("{ss}", "manage_etc_hosts", "localhost");
	json_auto_t *keys = json_array();
	_cleanup_free_ char *text = NULL, *user_data = NULL;
	bool has_keys, has_password;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < o->ssh_keys.count; i++)
		rc = add_keys(cli, o->ssh_keys.items[i], keys);
	if (json_array_size(keys))
		json_object_set(config, "ssh_authorized_keys", keys);
	if (rc == HV_OK && o->password_file)
		rc = add_password(cli, config);
	if (rc != HV_OK)
		return rc;
	has_keys = json_object_get(config, "ssh_authorized_keys");
	has_password = json_object_get(config, "password");
	if ((o->user || o->ssh_keys.count) && !has_keys && !has_password)
		return cli_fail(cli, HV_USAGE, KEY_HINT COMMA_OR OPT("--password-file") " -",
				"the user needs an SSH key or a password to log in");
	if (!has_keys && !has_password)
		cli_notice(cli, NOTICE_NO_LOGIN,
			   NO_LOGIN
			   "neither " OPT("--ssh-key") " nor " OPT("--password-file") " is given");
	else if (!o->nets.count && !strstr(spec->source_xml, "<interface") && !has_password)
		cli_notice(cli, NOTICE_NO_LOGIN,
			   NO_LOGIN "the SSH key needs " OPT("--net") ", and the console " OPT(
			       "--password-file"));
	set_user(o->user ? o->user : cloud_user_name(former), config);
	if (json_equal(config, former))
		return HV_OK;
	text = json_dumps(config, JSON_INDENT(2));
	user_data = hv_xasprintf("#cloud-config\n%s\n", text);
	message_set(&spec->user_data, user_data);
	return HV_OK;
}

static enum hv_rc read_judged(struct cli *cli, const char *path,
			      struct cloud_verdict (*judge)(const char *), char **field)
{
	_cleanup_verdict_ struct cloud_verdict v = {0};
	enum hv_rc rc = new_vm_text(cli, path, field);

	if (rc != HV_OK || !path)
		return rc;
	v = judge(*field);
	if (v.fault)
		return cli_fail(cli, HV_BAD_INPUT, "correct that line",
				"cloud-init would ignore " TYPED("%s") ": %s", path, v.fault);
	if (v.warning)
		cli_notice(cli, NOTICE_CLOUD_INIT, "%s: %s", path, v.warning);
	if (v.no_login && judge == user_data_judge)
		cli_notice(cli, NOTICE_NO_LOGIN, NO_LOGIN "%s has no SSH key and no password",
			   path);
	return HV_OK;
}

enum hv_rc cloud_init_read_network(struct cli *cli, Hv__VmSpec *spec)
{
	return read_judged(cli, cli->options.network_config, network_config_judge,
			   &spec->network_config);
}

static enum hv_rc check_options(struct cli *cli, const struct guest_os *os)
{
	const struct options *o = &cli->options;
	size_t inputs =
	    is_input(o->cloud_init) + is_input(o->password_file) + is_input(o->network_config);

	for (size_t i = 0; i < o->ssh_keys.count; i++)
		inputs += is_input(o->ssh_keys.items[i]);
	if (inputs > 1)
		return cli_fail(cli, HV_USAGE, "name a file for the others",
				"only one option can read standard input");
	if (o->cloud_init && (o->user || o->ssh_keys.count || o->password_file))
		return cli_fail(cli, HV_USAGE, "put users, keys and passwords into the file",
				OPT("--cloud-init") " excludes " OPT("--user") ", " OPT(
				    "--ssh-key") " and " OPT("--password-file"));
	if (o->password_file && os->hyperv)
		return cli_fail(
		    cli, HV_USAGE, "set the password in the guest",
		    "Windows cannot use the hash that " OPT("--password-file") " makes");
	return o->user ? cli_check_name(cli, "user", o->user) : HV_OK;
}

enum hv_rc cloud_init_read(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	const struct guest_os *os = guest_os_find(spec->os);
	bool wanted =
	    o->user || o->ssh_keys.count || o->password_file || o->ips.count || o->network_config;
	enum hv_rc rc = check_options(cli, os);

	if (rc != HV_OK)
		return rc;
	if (wanted && !o->disk_images.count && !*spec->source_xml)
		cli_notice(cli, NOTICE_CLOUD_INIT,
			   "users, keys and addresses are for cloud-init in an " OPT(
			       "--image") "; "
					  "most installers ignore them");
	if (o->cloud_init)
		return read_judged(cli, o->cloud_init, user_data_judge, &spec->user_data);
	if (wanted)
		return make_user_data(cli, NULL, spec);
	if (o->disk_images.count && os == guest_os_at(0))
		cli_notice(cli, NOTICE_NO_LOGIN,
			   NO_LOGIN "if this is a cloud image, it needs " OPT(
			       "--ssh-key") " or " OPT("--password-file"));
	return HV_OK;
}

bool cloud_init_is_given(const struct options *o)
{
	return o->cloud_init || o->user || o->ssh_keys.count || o->password_file;
}

enum hv_rc cloud_init_change(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	json_auto_t *former = cloud_user_config(spec->user_data);
	enum hv_rc rc = check_options(cli, guest_os_find(spec->os));

	if (rc != HV_OK)
		return rc;
	if (o->cloud_init)
		return read_judged(cli, o->cloud_init, user_data_judge, &spec->user_data);
	if (!former)
		return cli_fail(cli, HV_REFUSED,
				OPT("--cloud-init FILE") ", with the text of " QUOTED_CMD(
				    "hvcluster vm cloud-init show") " and your change",
				"the users of VM " SUBJECT
				" are set by a file of " OPT("--cloud-init"),
				cli->args[0]);
	return make_user_data(cli, former, spec);
}
