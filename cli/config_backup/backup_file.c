/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/config_backup/backup_file.h"

#include "base/file.h"
#include "base/summed.h"
#include "base/text.h"
#include "proto/firewall_rule.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/access/admin_grant.h"
#include "resource/state/alert.h"
#include "resource/state/device.h"
#include "proto/proxy.h"
#include "resource/state/boot_certificate.h"
#include "resource/state/disk_array.h"
#include "resource/state/login_directory.h"
#include "resource/state/login_factor.h"
#include "resource/state/login_user.h"
#include "resource/state/network.h"
#include "resource/controller/replica/stranger.h"
#include "resource/state/level.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const struct summed_kind backup_file = {BACKUP_MAGIC, BACKUP_FORMAT, true};

/* ---- writing */

enum hv_rc backup_file_write(const char *path, const Hv__Backup *b, char **ret_why)
{
	size_t len;
	_cleanup_free_ void *data = summed_pack(&backup_file, &b->base, &len);

	if (file_replace(path, data, len, NULL))
		return HV_OK;
	*ret_why = hv_xasprintf("%s cannot be written: %s", path, strerror(errno));
	return HV_IO;
}

/* ---- reading. In these functions *ret_why continues a sentence that begins with the file's name. */

static enum hv_rc fail(enum hv_rc rc, const char *why, char **ret_why)
{
	*ret_why = hv_xstrdup(why);
	return rc;
}

static enum hv_rc too_new(const char *what, int64_t found, int known, char **ret_why)
{
	*ret_why = hv_xasprintf("was made by a later release of hvcluster: it has %s %lld, and "
				"this release reads up to %d",
				what, (long long)found, known);
	return HV_REFUSED;
}

static enum hv_rc read_header(int fd, struct summed_head *ret, char **ret_why)
{
	char line[SUMMED_HEAD_MAX];
	ssize_t n = pread(fd, line, sizeof(line), 0);

	if (n <= 0)
		return fail(HV_BAD_INPUT, n ? "cannot be read" : "is empty", ret_why);
	switch (summed_read_head(&backup_file, line, (size_t)n, ret)) {
	case SUMMED_FOREIGN:
		return fail(HV_BAD_INPUT, "is not a backup of hvcluster", ret_why);
	case SUMMED_CUT:
		return fail(HV_BAD_INPUT, "is truncated in its first line", ret_why);
	case SUMMED_LATER:
		return too_new("format", ret->format, BACKUP_FORMAT, ret_why);
	case SUMMED_DAMAGED:
		return fail(HV_BAD_INPUT, "is damaged in its first line", ret_why);
	case SUMMED_OK:
		break;
	}
	return HV_OK;
}

static bool replica_is_valid(const Hv__ReplicaAdd *add)
{
	return (*add->tag ? !*add->vm && tags_valid(add->tag) : hv_name_valid(add->vm)) &&
	       hv_name_valid(add->site) && !replica_settings_fault(add->settings);
}

static bool is_about_rights(const Hv__Command *cmd)
{
	const Hv__ProjectAssign *assign = cmd->project_assign;
	const Hv__GrantSet *grant = cmd->grant_set;

	if (cmd->body_case == HV__COMMAND__BODY_ACCESS_USER_ADD)
		return login_user_name_valid(cmd->access_user_add->name) &&
		       !login_user_fault(cmd->access_user_add->user) &&
		       !*cmd->access_user_add->role;
	if (cmd->body_case == HV__COMMAND__BODY_ACCESS_FACTOR_SET)
		return !factor_set_fault(cmd->access_factor_set) &&
		       *cmd->access_factor_set->entry_id && cmd->access_factor_set->restored;
	if (cmd->body_case == HV__COMMAND__BODY_ACCESS_DIRECTORY_SET)
		return !login_directory_fault(cmd->access_directory_set->directory);
	if (cmd->body_case == HV__COMMAND__BODY_PROJECT_SET)
		return cmd->project_set->adds && hv_name_valid(cmd->project_set->name);
	if (cmd->body_case == HV__COMMAND__BODY_PROJECT_ASSIGN)
		return assign->n_vms == 1 && hv_name_valid(assign->vms[0]) &&
		       hv_name_valid(assign->project);
	return cmd->body_case == HV__COMMAND__BODY_GRANT_SET && !grantee_fault(grant->who) &&
	       !text_starts(grant->who, "token:") && *grant->role &&
	       (!*grant->project || hv_name_valid(grant->project)) &&
	       (!*grant->vm || hv_uuid_valid(grant->vm));
}

static bool is_new_group(const Hv__FirewallSet *set)
{
	return firewall_group_name_valid(set->name) && set->adds && !set->replaces && set->added &&
	       !set->added->n_vms && !set->removed;
}

bool backup_command_is_valid(Hv__Command *cmd)
{
	Hv__Command__BodyCase kind = cmd->body_case;
	_cleanup_message_ Hv__VmFiles *fill = backup_fill_data(cmd);
	Hv__Event ev = HV__EVENT__INIT;
	const char *why;

	ev.proposer = 1;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	if (!event_valid(&ev, &why))
		return false;
	return fill || is_about_rights(cmd) || kind == HV__COMMAND__BODY_SETTING_SET ||
	       kind == HV__COMMAND__BODY_RULE_ADD || kind == HV__COMMAND__BODY_STORAGE_ADD ||
	       (kind == HV__COMMAND__BODY_BOOT_CERTIFICATE_ADD &&
		cmd->boot_certificate_add->n_certificates == 1 &&
		boot_certificate_add_is_valid(cmd->boot_certificate_add)) ||
	       (kind == HV__COMMAND__BODY_ALERT_ADD && !alert_add_fault(cmd->alert_add)) ||
	       (kind == HV__COMMAND__BODY_ARRAY_ADD && !array_add_fault(cmd->array_add)) ||
	       (kind == HV__COMMAND__BODY_PROXY_SET && !proxy_fault(cmd->proxy_set->proxy)) ||
	       (kind == HV__COMMAND__BODY_NETWORK_ADD && !network_add_fault(cmd->network_add)) ||
	       (kind == HV__COMMAND__BODY_FIREWALL_SET && is_new_group(cmd->firewall_set)) ||
	       (kind == HV__COMMAND__BODY_DEVICE_ADD && !named_device_fault(cmd->device_add)) ||
	       (kind == HV__COMMAND__BODY_BACKUP_TARGET_ADD && cmd->backup_target_add->target &&
		hv_name_valid(cmd->backup_target_add->target->name)) ||
	       (kind == HV__COMMAND__BODY_BACKUP_JOB_ADD &&
		hv_name_valid(cmd->backup_job_add->name)) ||
	       (kind == HV__COMMAND__BODY_REPLICA_ADD && replica_is_valid(cmd->replica_add)) ||
	       (kind == HV__COMMAND__BODY_FENCE_LEVEL && cmd->fence_level->seen) ||
	       (kind == HV__COMMAND__BODY_ZONE_SET && hv_name_valid(cmd->zone_set->zone) &&
		(cmd->zone_set->witness || hv_name_valid(cmd->zone_set->node))) ||
	       (kind == HV__COMMAND__BODY_FENCE_ADD && cmd->fence_add->n_map <= 1) ||
	       (kind == HV__COMMAND__BODY_VM_ADD && cmd->vm_add->restored &&
		!cmd->vm_add->started) ||
	       (kind == HV__COMMAND__BODY_VM_START && !cmd->vm_start->force);
}

static enum hv_rc decode(const uint8_t *data, size_t len, Hv__Backup **ret, char **ret_why)
{
	_cleanup_backup_ Hv__Backup *b = hv__backup__unpack(NULL, len, data);

	if (!b)
		return fail(HV_BAD_INPUT, "is damaged: its contents cannot be decoded", ret_why);
	if (b->level > HV_LEVEL)
		return too_new("level", b->level, HV_LEVEL, ret_why);
	for (size_t i = 0; i < b->n_commands; i++)
		if (!backup_command_is_valid(b->commands[i]))
			return fail(HV_BAD_INPUT, "has an entry that does not belong in a backup",
				    ret_why);
	*ret = steal_ptr(b);
	return HV_OK;
}

static enum hv_rc read_contents(int fd, Hv__Backup **ret, char **ret_why)
{
	_cleanup_free_ uint8_t *data = NULL;
	struct summed_head head = {0};
	int64_t len, missing;
	struct stat st;
	enum hv_rc rc;

	if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
		return fail(HV_BAD_INPUT, "is not a regular file", ret_why);
	rc = read_header(fd, &head, ret_why);
	if (rc != HV_OK)
		return rc;
	len = head.body_len;
	missing = (int64_t)head.len + len - st.st_size;
	if (missing > 0) {
		*ret_why = hv_xasprintf("is truncated: %lld bytes are missing", (long long)missing);
		return HV_BAD_INPUT;
	}
	data = hv_xcalloc(1, (size_t)len);
	if (lseek(fd, (off_t)head.len, SEEK_SET) < 0 || fd_read_all(fd, data, (size_t)len) != len)
		return fail(HV_IO, "cannot be read to its end", ret_why);
	if (missing < 0 || !summed_matches(&head, data, (size_t)len))
		return fail(HV_BAD_INPUT, "is damaged: its checksum does not match", ret_why);
	return decode(data, (size_t)len, ret, ret_why);
}

enum hv_rc backup_file_read(const char *path, Hv__Backup **ret, char **ret_why)
{
	int fd =
	    open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK); /* a FIFO must not hang */

	return backup_file_take(fd, path, ret, ret_why);
}

enum hv_rc backup_file_take(int fd, const char *path, Hv__Backup **ret, char **ret_why)
{
	_cleanup_close_ int file = fd;
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	if (file < 0) {
		*ret_why = hv_xasprintf("%s cannot be opened: %s", path, strerror(errno));
		return HV_IO;
	}
	rc = read_contents(file, ret, &why);
	if (rc != HV_OK)
		*ret_why = hv_xasprintf("%s %s", path, why);
	return rc;
}
