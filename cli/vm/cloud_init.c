/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The user data for cloud-init in a new VM. */
#include "cli/vm/new_vm.h"

#include <jansson.h>
#include <string.h>

static bool is_public_key(const char *line)
{
	return strstr(line, " AAAA") && (strstr(line, "ssh-") || strstr(line, "ecdsa-"));
}

/* `given` is a key, or a file with a key on each line. */
static enum hv_rc add_keys(struct cli *cli, const char *given, json_t *keys)
{
	_cleanup_free_ char *text = hv_xstrdup(given);
	enum hv_rc rc = is_public_key(given) ? HV_OK : new_vm_text(cli, given, &text);

	for (char *rest = text, *line; rc == HV_OK && (line = strsep(&rest, "\r\n"));) {
		if (!*line || *line == '#')
			continue;
		if (!is_public_key(line) || json_array_append_new(keys, json_string(line)) != 0)
			rc = cli_fail(cli, HV_BAD_INPUT, "--ssh-key ~/.ssh/id_ed25519.pub",
				      "%s is not a public SSH key", given);
	}
	return rc;
}

/* JSON is YAML, and needs no quoting rules of our own. */
static void set_user_data(Hv__VmSpec *spec, const char *user, json_t *keys)
{
	/* sudo complains and waits if the host name does not resolve. */
	json_auto_t *config =
	    json_pack("{sO ss}", "ssh_authorized_keys", keys, "manage_etc_hosts", "localhost");
	_cleanup_free_ char *text = NULL;

	if (user && strcmp(user, "root") == 0)
		json_object_set_new(config, "disable_root", json_false());
	else if (user) /* renames the image's default user, who may use sudo */
		json_object_set_new(config, "user", json_pack("{ss}", "name", user));
	text = json_dumps(config, JSON_INDENT(2));
	spec->user_data = hv_xasprintf("#cloud-config\n%s\n", text);
}

/* cloud-init silently ignores user data of an unknown type. */
static enum hv_rc read_user_data(struct cli *cli, const char *path, Hv__VmSpec *spec)
{
	static const char *const types[] = {
	    "#cloud-",	     "#!",	     "#include", "## template:", "#part-handler",
	    "Content-Type:", "MIME-Version:"};
	enum hv_rc rc = new_vm_text(cli, path, &spec->user_data);
	const char *start = spec->user_data + strspn(spec->user_data, " \t\r\n");

	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (strncasecmp(start, types[i], strlen(types[i])) == 0)
			return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT, "begin the file with the line '#cloud-config'",
			"cloud-init would ignore %s", path);
}

enum hv_rc cloud_init_read(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	json_auto_t *keys = json_array();
	enum hv_rc rc = o->user ? cli_check_name(cli, "user", o->user) : HV_OK;

	if (rc != HV_OK)
		return rc;
	if (o->cloud_init && (o->user || o->ssh_keys.count))
		return cli_fail(cli, HV_USAGE, "put users and keys into the file",
				"--cloud-init excludes --user and --ssh-key");
	if (o->cloud_init)
		return read_user_data(cli, o->cloud_init, spec);
	for (size_t i = 0; rc == HV_OK && i < o->ssh_keys.count; i++)
		rc = add_keys(cli, o->ssh_keys.items[i], keys);
	if (rc != HV_OK || (!o->user && !o->ssh_keys.count))
		return rc;
	if (!json_array_size(keys))
		return cli_fail(cli, HV_USAGE, "--ssh-key ~/.ssh/id_ed25519.pub",
				"the user has no password, and needs an SSH key to log in");
	set_user_data(spec, o->user, keys);
	return HV_OK;
}
