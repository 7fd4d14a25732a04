/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/access/gate_grants.h"

#include "cli/access/gate.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "proto/granted.h"
#include "proto/image_name.h"

/* clang-format off */
static const enum option_id options[] = {
	/* any command */
	OPT_JSON, OPT_COLOR, OPT_WAIT, OPT_NO_WAIT, OPT_TIMEOUT, OPT_YES, OPT_DRY_RUN, OPT_TRIAL, OPT_EVERY_VM, OPT_WITH_TAGS,
	/* views */
	OPT_HOST, OPT_NODE, OPT_STATE, OPT_WIDE, OPT_RANGE, OPT_FOLLOW, OPT_LINES, OPT_EVENTS_VM, OPT_EVENTS_SINCE, OPT_SINCE, OPT_UNTIL_DATE,
	OPT_ALL_OPS, OPT_ACTIONS_VM, OPT_ACTIONS_USER, OPT_ACTIONS_SINCE, OPT_ACTIONS_FAILED, OPT_ACTIONS_SEARCH, OPT_ACTIONS_LINES,
	OPT_ACTIONS_BEFORE, OPT_ACTIONS_NAME, OPT_SCHEMAS, OPT_OUTPUT, OPT_OF_PROJECT,
	/* power and guests */
	OPT_FORCE, OPT_GRACE, OPT_GRACE_TIMEOUT, OPT_REASON, OPT_READ_ONLY, OPT_CONSOLE_FORCE, OPT_DISPLAY_WAIT, OPT_TYPED_TEXT, OPT_LAYOUT,
	OPT_OVERWRITE, OPT_SYNC, OPT_EXEC_TIMEOUT, OPT_INPUT, OPT_EXIT_STATUS,
	/* new VMs */
	OPT_NEW_TAGS, OPT_NOTES, OPT_NETS, OPT_NETWORK_CONFIG, OPT_MEMORY_SIZE, OPT_MAX_MEMORY, OPT_VCPUS, OPT_MAX_VCPUS, OPT_DISKS, OPT_CDROM,
	OPT_IMAGE, OPT_CLOUD_INIT, OPT_USER, OPT_SSH_KEYS, OPT_USER_PASSWORD, OPT_UEFI, OPT_BIOS, OPT_SECURE_BOOT, OPT_NO_SECURE_BOOT, OPT_TPM,
	OPT_NO_TPM, OPT_OS, OPT_DISK_BUS, OPT_NIC_MODEL, OPT_BOOT, OPT_NEW_STORAGE, OPT_IPS, OPT_GATEWAYS, OPT_DNS, OPT_DNS_SEARCH,
	OPT_NEW_STOPPED, OPT_NEW_START, OPT_CLONE_FULL, OPT_CLONE_LIVE, OPT_CLONE_SNAPSHOT, OPT_CLONE_DISKS, OPT_IMPORT_MEMORY,
	OPT_IMPORT_VCPUS, OPT_CLONE_MAX_MEMORY, OPT_CLONE_MAX_VCPUS, OPT_NEW_PROJECT,
	/* changes */
	OPT_STOP_FIRST, OPT_DELETE_DISKS, OPT_DELETE_FILE, OPT_EJECT_FORCE, OPT_NOTES_FILE, OPT_WITH_MEMORY, OPT_WITHOUT_MEMORY,
	OPT_DESCRIPTION, OPT_ALL_SNAPSHOTS, OPT_PRUNE, OPT_PRUNE_DISKS, OPT_EXACT, OPT_ANY_CLUSTER, OPT_ANY_PROJECT,
	OPT_PURGE, OPT_TRASH_AS, OPT_TRASH_ALL, OPT_TRASH_FORCE, OPT_TRASH_SWAP, OPT_TRASH_STOP, OPT_TRASH_START, OPT_HELD_FORCE,
	/* the firewall */
	OPT_FIREWALL_VMS, OPT_FIREWALL_TAGS, OPT_FIREWALL_PROJECTS, OPT_FIREWALL_ALLOW, OPT_FIREWALL_DENY, OPT_FIREWALL_NO_VMS,
	OPT_FIREWALL_NO_TAGS, OPT_FIREWALL_NO_PROJECTS, OPT_FIREWALL_NO_ALLOW, OPT_FIREWALL_NO_DENY, OPT_FIREWALL_REPLACE, OPT_FIREWALL_DESCRIPTION,
	OPT_FIREWALL_FORCE, OPT_FIREWALL_OF_VM, OPT_FIREWALL_FROM, OPT_FIREWALL_TO, OPT_FIREWALL_BLOCK, OPT_FIREWALL_EXCEPT,
	OPT_FIREWALL_NETWORKS, OPT_FIREWALL_NO_BLOCK, OPT_FIREWALL_NO_EXCEPT, OPT_FIREWALL_NO_NETWORKS, OPT_FIREWALL_INCOMING,
	OPT_FIREWALL_OUTGOING, OPT_FIREWALL_CLIENT_PORT, OPT_FIREWALL_MULTICAST, OPT_FIREWALL_WAIT,
	/* networks */
	OPT_PRIVATE, OPT_NETWORK_PROJECT, OPT_SUBNETS, OPT_SUBNET_GATEWAYS, OPT_SUBNET_RANGES, OPT_SUBNET_DNS, OPT_SUBNET_DOMAIN, OPT_DHCP,
	OPT_DHCP_ADDRESSES, OPT_FORWARD_DNS, OPT_SUBNET_FORCE,
	/* backups */
	OPT_TARGET, OPT_FULL, OPT_AS, OPT_REPLACE, OPT_REPLACED_DISKS, OPT_INSTANT, OPT_DELETE_SNAPSHOTS, OPT_RESTORE_BANDWIDTH, OPT_LINK_DOWN,
	OPT_POINT, OPT_BY_FILESYSTEM, OPT_MORE_PATHS, OPT_DESTINATION,
};
/* clang-format on */

bool gate_grants_reach(const struct caller *caller, const struct request_kind *sends)
{
	enum role needed = role_granted(sends);

	return needed == VIEWER || (needed != ADMIN && needed <= caller->granted);
}

bool gate_grants_option(enum option_id id)
{
	for (size_t i = 0; i < ARRAY_SIZE(options); i++)
		if (options[i] == id)
			return true;
	return false;
}

static enum hv_rc refuse(struct cli *cli, const char *kind, const char *name)
{
	return cli_fail(cli, HV_NOT_PERMITTED, GRANTED_HINT, "no grant allows %s%s", kind, name);
}

enum hv_rc gate_grants_check(struct cli *cli)
{
	for (enum option_id id = 0; id < N_OPTIONS; id++) {
		/* An administrator's export repeats the origin, so only `apply` itself may write it. */
		bool own = id == OPT_ORIGIN && cli->caller->inner;

		if (cli->options.given[id] && !own && !gate_grants_option(id))
			return refuse(cli, "--", option_rows[id].name);
	}
	for (size_t i = 0; cli->command->keys && i < cli->n_args; i++) {
		_cleanup_free_ char *typed = hv_xstrndup(cli->args[i], strcspn(cli->args[i], "="));
		struct key key;

		if (strchr(cli->args[i], '=') && !granted_key(typed) &&
		    !(key_near(cli->command->keys, typed, &key) && granted_key(key.name)))
			return refuse(cli, "the key ", typed);
	}
	if (cli->command->sends.command == HV__COMMAND__BODY_VM_REMOVE &&
	    !cli->options.delete_disks)
		return cli_fail(cli, HV_NOT_PERMITTED, SAME_WITH("--delete-disks"),
				GRANTED_REMOVAL);
	return HV_OK;
}

static bool is_image(const char *text)
{
	_cleanup_free_ char *storage = hv_xstrndup(text, strcspn(text, ":"));

	return strchr(text, ':') && hv_name_valid(storage) &&
	       image_name_valid(strchr(text, ':') + 1);
}

enum hv_rc gate_grants_value(struct cli *cli, const char *what, const char *form, const char *text)
{
	const struct type *first = form_type(form);

	if (form && form_role(form) <= OWNER)
		return HV_OK;
	/* Of "IMAGE|PATH" and "NETWORK|BRIDGE" the first is allowed. */
	if (first && strcmp(first->name, "IMAGE") == 0)
		return is_image(text)
			   ? HV_OK
			   : cli_fail(cli, HV_NOT_PERMITTED, "hvcluster image list",
				      "no grant allows a path: name an image as STORAGE:NAME");
	if (first && strcmp(first->name, "NETWORK") == 0 && hv_name_valid(text))
		return HV_OK;
	return refuse(cli, "this value of ", what);
}
