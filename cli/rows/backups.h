/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: backups of VMs: points, jobs and targets. */
/* clang-format off */
COMMAND("backups", "status", "[VM]", "each VM's last good backup, its jobs, and what runs now",
	NULL, 0, 1, OPTIONS(SHOWS), SENDS_REQUEST(BACKUP_STATUS), cmd_backups_status, ANSWER(backup_status_response), .by_grant = true)
COMMAND("backups", "list", "[VM]", "the restore points of all VMs, or of one",
	"The list is read from the targets, so it also has VMs that the cluster does not have. VM is a name or a UUID.\n"
	"SIZE is that of the disks, and STORED what the restore point has added to the target.\n"
	"Other commands take a restore point's id, or its beginning. The exit status is 1 if a target or a repository cannot\n"
	"be read; the others are still listed.",
	0, 1, OPTIONS(SHOWS, OPT_TARGET), SENDS_QUERY(BACKUP_LIST), cmd_backups_list, ANSWER(json_points), .by_grant = true)
COMMAND("backups", "files", "VM [GUEST_PATH]", "list a folder of a guest as it was at a restore point",
	"Needs the package guestfish. Without an operating system, or with several, each file system is a folder, such\n"
	"as /sda1. Bytes of a name that cannot be printed are shown as \\xNN, and may be typed so in GUEST_PATH.",
	1, 2, OPTIONS(SHOWS, OPT_TARGET, OPT_POINT, OPT_BY_FILESYSTEM, OPT_MORE_PATHS), SENDS_QUERY(BACKUP_FILES), cmd_backups_files,
	ANSWER(json_files), .by_grant = true)
COMMAND("backups", "extract", "VM GUEST_PATH", "fetch a guest's file from a restore point, or a folder as a tar archive",
	"GUEST_PATH is as in 'hvcluster backups files'. The new file can be read only by its owner.\n\n"
	"  hvcluster backups extract web1 /etc/fstab --to .\n"
	"  hvcluster backups extract web1 /var/www --point 3fa81c07 --to www.tar",
	2, 2, OPTIONS(SHOWS, OPT_DESTINATION, OPT_OVERWRITE, OPT_TARGET, OPT_POINT, OPT_BY_FILESYSTEM), SENDS_QUERY(BACKUP_FILES),
	cmd_backups_extract, .streams = true, ANSWER(json_extracted), .by_grant = true)
COMMAND("backups", "restore", "[VM...]", "restore many VMs, in the order of their rules",
	"Each VM is restored as by 'hvcluster vm restore'. Without --replace the command adds VMs that the cluster\n"
	"lacks. With it the cluster's VMs go back, and a script needs --yes. A DATE without a time is that day's\n"
	"beginning.\n\n"
	"All VMs are planned before the one question. A failure does not stop the others, but a VM that depends on the\n"
	"failed one is not started. The command waits for the end, and its exit status is that of the first failure.\n"
	"If it is interrupted, the cluster goes on until 'hvcluster op cancel'. A command with the same VMs, --replace\n"
	"and --at joins that, does only what is missing, and replaces no VM that was restored since.\n"
	"A command that finds nothing to restore fails, also one with --replace that has done everything before.\n"
	"After 12 hours it reports the VMs that it has replaced before as failed, because --again may be meant.\n\n"
	"The keys of --json are failed and vms. Each VM has name, uuid, result (planned, restoring, restored,\n"
	"restored-before, skipped, failed), code, remark, replaces, starts, runs, target, warnings, and as in\n"
	"'vm restore' point, disks, skipped_disks and jobs, which are null without a plan.\n\n"
	"  hvcluster backups restore --all --replace --stop --start --at 2026-11-05T14:30 --dry-run\n"
	"  hvcluster backups restore web1 db1 --start --bandwidth 100M",
	0, CLI_EXEC_ARGS_MAX, OPTIONS(SHOWS, OPT_RESTORE_ALL, OPT_WITH_TAGS, OPT_TARGET, OPT_RESTORE_AT, OPT_REPLACE, OPT_STOP_FIRST,
		OPT_DELETE_SNAPSHOTS, OPT_PURGE, OPT_RESTORE_AGAIN, OPT_RESTORE_START, OPT_CLUSTER_OFF, OPT_OFF_ELSEWHERE, OPT_FOLDER, OPT_NEW_STORAGE, OPT_NEW_FORCE,
		OPT_RESTORE_PARALLEL, OPT_RESTORE_BANDWIDTH, OPT_DRY_RUN, OPT_YES),
	SENDS_COMMAND(VM_TASK), cmd_backups_restore, ANSWER(json_restored_vms))
COMMAND("backups", "verify", "VM", "read and check all backups of a VM",
	"Restore points that need damaged data are marked. The VM's next backup stores that data again.\n"
	"Every ten minutes the verification lets waiting backups go first.",
	1, 1, OPTIONS(ACTS, OPT_TARGET, MANY_VMS), SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_verify, MANY("verified", "!", 0),
	ANSWER(json_accepted))
COMMAND("backups", "acknowledge", "VM", "end the warning about vanished restore points, or about a salvage's loss",
	"Each backup, copy and verification notices if restore points are missing that the cluster has not deleted. The warning\n"
	"lasts until they are back, or until this command. Without --target it also drops the list of what a salvage\n"
	"has lost, and the VM's jobs apply their retention again.",
	1, 1, OPTIONS(ACTS, OPT_TARGET, MANY_VMS), SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_acknowledge,
	MANY("acknowledged", "!", 0), ANSWER(json_accepted))
COMMAND("backups", "test", "VM [POINT]", "boot a restore point without network, until its agent answers",
	"Without POINT the newest undamaged one is booted. The VM itself is not touched, and may run meanwhile.\n"
	"The result is shown by 'hvcluster backups status VM'.\n"
	"All that the guest writes is thrown away.",
	1, 2, OPTIONS(OPT_JSON, OPT_WAIT, OPT_BOOT_TIMEOUT, OPT_TARGET, OPT_SCREENSHOT, OPT_OVERWRITE),
	SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_test, .gentle = true, ANSWER(json_accepted))
COMMAND("backups", "screenshot", "VM [OUTPUT]", "save the screen of a VM's latest test boot",
	"OUTPUT is VM.png by default; '-' is standard output.",
	1, 2, OPTIONS(OPT_JSON, OPT_TARGET, OPT_OVERWRITE), SENDS_QUERY(BACKUP_TEST), cmd_backups_screenshot, ANSWER(json_screenshot))
COMMAND("backups", "pin", "VM POINT NOTE", "keep a restore point, whatever its job's retention says",
	"'backups forget' does not delete a pinned restore point either.",
	3, 3, OPTIONS(ACTS, OPT_TARGET), SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_pin, ANSWER(json_accepted))
COMMAND("backups", "unpin", "VM POINT", "let retention delete a restore point again",
	NULL, 2, 2, OPTIONS(ACTS, OPT_TARGET), SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_unpin, ANSWER(json_accepted))
DESTROYS("backups", "forget", "VM POINT", "delete a restore point, and the data that no other one needs",
	NULL, 2, 2, OPTIONS(ACTS, OPT_TARGET, OPT_YES), SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_forget, loss_of_point,
	ANSWER(json_accepted))
COMMAND("backups", "usage", "", "the room that each VM's backups take on the targets",
	"The targets are read, so the list also has removed VMs, other clusters' VMs, and what unfinished backups\n"
	"have left. The exit status is 1 if a target cannot be read.",
	0, 0, OPTIONS(SHOWS, OPT_TARGET), SENDS_QUERY(BACKUP_USAGE), cmd_backups_usage, ANSWER(json_backup_usage))
DESTROYS("backups", "prune", "[VM]", "free the room that no restore point needs, also on a full target",
	"It frees what failed backups have left, and deletes no restore point without --removed. Pinned ones and those of\n"
	"other clusters always stay. Without VM all repositories are pruned, but for those of other clusters.\n"
	"A VM whose removal the cluster does not remember expires only if it is named, and counts from its newest restore point.\n\n"
	"  hvcluster backups prune --dry-run\n"
	"  hvcluster backups prune --removed 90 --wait",
	0, 1, OPTIONS(ACTS, OPT_TARGET, OPT_DRY_RUN, OPT_REMOVED, OPT_YES), SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_prune,
	loss_of_prune, ANSWER(json_prune))
COMMAND("backups", "copy", "VM [POINT]", "copy a VM's restore points to a second target",
	"Only what that target lacks is sent, and all of it is checked on the way. A restore point that is damaged there is\n"
	"healed. Nothing is deleted. --target names the source, if the cluster has more than two targets.\n\n"
	"  hvcluster backups copy web1 --to cloud --wait",
	1, 2, OPTIONS(ACTS, OPT_TO_TARGET, OPT_TARGET), SENDS_COMMAND(BACKUP_UPKEEP), cmd_backups_copy, ANSWER(json_accepted))
COMMAND("backups", "configurations", "", "the cluster's configurations that jobs have stored on the targets",
	"The keys of --json are those of 'backups list'.",
	0, 0, OPTIONS(SHOWS, OPT_TARGET), SENDS_QUERY(BACKUP_LIST), cmd_backups_configurations, ANSWER(json_points))
COMMAND("backups", "configuration", "OUTPUT [POINT]", "write a stored configuration to a file, for 'hvcluster config restore'",
	"Without POINT the newest is taken. The file is that of 'hvcluster config save', and holds passwords.\n"
	"POINT is needed if several clusters have stored theirs. The keys of --json are those of 'config save'.",
	1, 2, OPTIONS(SHOWS, OPT_TARGET, OPT_OVERWRITE), SENDS_QUERY(BACKUP_CONFIGURATION), cmd_backups_configuration,
	ANSWER(json_config_saved))
COMMAND("backups", "job list", "", "the backup jobs, their latest results, and when they run next",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(BACKUP_JOBS), cmd_backups_jobs, ANSWER(backup_jobs_response))
COMMAND("backups", "job show", "JOB", "one backup job, and the results of its latest 14 runs",
	"A run ends with its last backup or copy. Verifications and test boots may go on after it.",
	1, 1, OPTIONS(SHOWS), SENDS_REQUEST(BACKUP_JOBS), cmd_backups_jobs, ANSWER(backup_jobs_response))
#define JOB_OPTIONS OPT_TARGET, OPT_SCHEDULE, OPT_ALL_VMS, OPT_ANY_TAGS, OPT_EXCLUDE, OPT_EXCLUDE_TAGS, OPT_KEEP_LAST, OPT_KEEP_HOURLY, \
	OPT_KEEP_DAILY, OPT_KEEP_WEEKLY, OPT_KEEP_MONTHLY, OPT_KEEP_YEARLY, OPT_VERIFY_DAYS, OPT_TEST_DAYS, OPT_TEST_TIMEOUT, OPT_COPY_TO, \
	OPT_COPY_KEEP_LAST, OPT_COPY_KEEP_HOURLY, OPT_COPY_KEEP_DAILY, OPT_COPY_KEEP_WEEKLY, OPT_COPY_KEEP_MONTHLY, OPT_COPY_KEEP_YEARLY, \
	OPT_SUMMARY
COMMAND("backups", "job add", "NAME [VM...]", "back up VMs by a calendar, and delete old restore points",
	"A job of that name is replaced. A calendar without a time zone is in this host's. A restore point stays if any --keep\n"
	"option keeps it; without them all stay. Pinned ones and the newest undamaged one always stay.\n"
	"All also stay if each --keep option is 0. With a --copy-keep option, only these hold for the copies.\n"
	"--dry-run checks the options, and prints the next three dates.\n\n"
	"  hvcluster backups job add nightly --all --exclude scratch --schedule 02:30 --keep-daily 7 --summary always\n"
	"  hvcluster backups job add hourly --tag db --schedule hourly --keep-hourly 24 --keep-daily 7",
	1, CLI_EXEC_ARGS_MAX, OPTIONS(SHOWS, JOB_OPTIONS, OPT_DRY_RUN), SENDS_COMMAND(BACKUP_JOB_ADD), cmd_backups_job_add, ANSWER(json_job_added),
	.too_many_hint = "join the VMs with commas, or give --tag")
COMMAND("backups", "job set", "JOB", "change some settings of a job, and keep the others",
	"--add and --exclude change single VMs. --tag and --exclude-tag replace the job's tags; they and --copy-to\n"
	"take 'none'. The first --copy-keep option changes one number of the retention that the copies have had.\n\n"
	"  hvcluster backups job set nightly --schedule 01:00 --add db2 --keep-monthly 6",
	1, 1, OPTIONS(SHOWS, JOB_OPTIONS, OPT_JOIN_JOB, OPT_COPY_KEEP_SAME), SENDS_COMMAND(BACKUP_JOB_SET), cmd_backups_job_set,
	ANSWER(json_job_changed))
#undef JOB_OPTIONS
COMMAND("backups", "job pause", "JOB", "skip a job's dates until it is resumed",
	"Backups and copies that have begun go on, and 'backups job run' still works.",
	1, 1, OPTIONS(SHOWS), SENDS_COMMAND(BACKUP_JOB_SET), cmd_backups_job_pause, ANSWER(json_job_changed))
COMMAND("backups", "job resume", "JOB", "let a paused job run again, from its next date",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_COMMAND(BACKUP_JOB_SET), cmd_backups_job_resume, ANSWER(json_job_changed))
COMMAND("backups", "job run", "JOB", "back up a job's VMs now",
	"With --wait the exit status is 1 if a VM was not backed up or copied, or the configuration was not stored. A\n"
	"restore point with a warning counts as made, and the warning goes to standard error.",
	1, 1, OPTIONS(ACTS), SENDS_COMMAND(BACKUP_JOB_RUN), cmd_backups_job_run, ANSWER(json_accepted_or_brief))
DESTROYS("backups", "job remove", "JOB", "remove a job; its restore points stay, unless --expire",
	"Pinned restore points do not expire, and neither does a VM's newest good one. A new job of the same name calls\n"
	"the expiry off. For --expire 0 a script needs --yes.",
	1, 1, OPTIONS(SHOWS, OPT_EXPIRE, OPT_EXPIRE_TARGET, OPT_YES), SENDS_COMMAND(BACKUP_JOB_REMOVE), cmd_backups_job_remove, loss_of_job,
	ANSWER(json_job_changed))
COMMAND("backups", "target list", "", "the places where backups are kept",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(BACKUP_TARGETS), cmd_backups_targets, ANSWER(backup_targets_response), .by_grant = true)
COMMAND("backups", "target show", "TARGET", "one target: its room, its jobs and its problems",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(BACKUP_TARGETS), cmd_backups_targets, ANSWER(backup_targets_response))
COMMAND("backups", "target add", "NAME LOCATION", "name a folder or a bucket of S3 for backups",
	"LOCATION is a folder that all hosts share, a storage by its name (its folder 'backups' is used), or a bucket.\n"
	"A new target gets a random password, which is shown once: keep it outside the cluster. A location that has\n"
	"backups needs its password. The same NAME and LOCATION again have the effect of 'target set'.\n\n"
	"A folder's parent must exist. A bucket is s3:https://HOST/BUCKET[/PREFIX]. If both files are '-', the\n"
	"password is the first line of standard input. --parallel counts backups and copies separately.\n\n"
	"The answer says whether the backups are safe from a host that was broken into. After such an attack, --as-of\n"
	"adds the bucket as it was at a date; that needs its password of then, and a key that may read versions.\n\n"
	"Further keys of --json, also beside an error, are password (empty unless it is new), created and\n"
	"storage_warning. A new password then also goes to standard error. A success also has safety (as in 'check';\n"
	"null with --as-of), as_of_wall_ms and versions_warning.\n\n"
	"  hvcluster backups target add nas /srv/backup\n"
	"  hvcluster backups target add cloud s3:https://s3.example.org/lab --key-id ID --secret-key-file /root/key",
	2, 2, OPTIONS(SHOWS, OPT_PASSWORD_FILE, OPT_REGION, OPT_KEY_ID, OPT_SECRET_KEY_FILE, OPT_BANDWIDTH, OPT_PARALLEL, OPT_TARGET_FORCE,
		OPT_AS_OF, OPT_CAPACITY, OPT_KEEP_REMOVED),
	SENDS_COMMAND(BACKUP_TARGET_ADD), cmd_backups_target_add, .reads_input = true, ANSWER(json_target))
COMMAND("backups", "target set", "TARGET", "change some settings of a target, and keep the others",
	"The location and the password stay. The keys of --json are those of 'target add'.\n\n"
	"  hvcluster backups target set nas --bandwidth 50M --capacity 8T",
	1, 1, OPTIONS(SHOWS, OPT_REGION, OPT_KEY_ID, OPT_SECRET_KEY_FILE, OPT_BANDWIDTH, OPT_PARALLEL, OPT_TARGET_FORCE, OPT_CAPACITY,
		OPT_KEEP_REMOVED),
	SENDS_COMMAND(BACKUP_TARGET_ADD), cmd_backups_target_set, .reads_input = true, ANSWER(json_target))
COMMAND("backups", "target password", "TARGET", "change a target's password",
	"The new password is random and shown once, unless --password-file gives it. No backup may be running there.\n"
	"Only key files are written again, so whoever has the former password and a copy of a key file can still read\n"
	"the backups. If the change is interrupted, both passwords count until this command is repeated.\n\n"
	"Further keys of --json are password (as in 'target add'), repositories, warnings and not_undone.",
	1, 1, OPTIONS(SHOWS, OPT_PASSWORD_FILE), SENDS_COMMAND(BACKUP_PASSWORD), cmd_backups_target_password, .reads_input = true, ANSWER(json_rekey))
DESTROYS("backups", "target remove", "TARGET", "forget a target and its password; no backup is deleted",
	"If the target is added again, its restore points count as another cluster's, and retention leaves them alone.",
	1, 1, OPTIONS(SHOWS, OPT_YES), SENDS_COMMAND(BACKUP_TARGET_REMOVE), cmd_backups_target_remove, loss_of_target,
	ANSWER(json_accepted))
COMMAND("", "recover", "[TARGET|LOCATION]", "bring a lost cluster back from its storages and a backup target, or show what would be lost",
	"Make a new cluster with 'init' and 'join' first. A LOCATION is as in 'backups target add', and needs its password.\n"
	"The plan has each VM and template with its host, and all that does not come back. Without --off nothing\n"
	"is changed. Disks that have survived are kept, backup jobs rest until the end, and the VMs that ran are started.\n"
	"A VM that was replicated is started only if --off also names its other site.\n\n"
	"The record beside a VM's disks counts if it is newer than the backup, unless --at or --configuration is given.\n"
	"Without a target the VMs come from their records alone: add the storages first, or name them with --folder.\n\n"
	"If the command is interrupted, repeat it. The exit status is 4 if a VM is not back, or does not run as before.\n"
	"The keys of --json are cluster, cluster_id, clusters, target, configuration, wall_ms, if_lost, carried_out, hosts,\n"
	"vms, losses and steps. A VM's action is restore, keep, present, define (without its disks) or skip.\n\n"
	"  hvcluster recover /srv/backup --password-file /root/password\n"
	"  hvcluster recover /srv/backup --password-file /root/password --off lab --host host1=new1\n"
	"  hvcluster recover --folder /srv/vms --off lab --start-found\n"
	"  hvcluster recover nas --if-lost",
	0, 1, OPTIONS(SHOWS, OPT_LOST_OFF, OPT_OFF_ELSEWHERE, OPT_IF_LOST, OPT_SEARCHED_FOLDERS, OPT_RECORDS, OPT_START_FOUND, OPT_TRUST_RECORDS,
		OPT_HOST_MAP, OPT_CONFIGURATION, OPT_RESTORE_AT, OPT_SPARE_STORAGE, OPT_SAME_FENCING,
		OPT_PASSWORD_FILE, OPT_REGION, OPT_KEY_ID, OPT_SECRET_KEY_FILE, OPT_AS_OF, OPT_RESTORE_PARALLEL, OPT_RESTORE_BANDWIDTH,
		OPT_DRY_RUN, OPT_YES),
	SENDS_COMMAND(VM_ADD), cmd_recover, .reads_input = true, ANSWER(json_recovery))
/* clang-format on */
