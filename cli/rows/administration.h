/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: events, alerts, operations, settings, certificates and debugging. */
/* clang-format off */
COMMAND("", "events", "", "the latest events, oldest first",
	"The cluster keeps the latest 1024 events. --vm and --host also work for a VM or host that was removed.",
	0, 0, OPTIONS(SHOWS, OPT_FOLLOW, OPT_LINES, OPT_EVENTS_VM, OPT_EVENTS_HOST, OPT_NODE, OPT_EVENTS_SINCE), SENDS_REQUEST(EVENTS), cmd_events,
	ANSWER(json_events), .by_grant = true)
COMMAND("report", "failover", "[N]", "the phases of a failover with their times (default: the latest)",
	"Times are seconds after corosync has reported the loss. The own share of hvcluster is the time until the\n"
	"first or last VM ran, without the fencing and libvirt's work. The latest 16 failovers are kept.",
	0, 1, OPTIONS(SHOWS, OPT_ALL_FAILOVERS), SENDS_REQUEST(REPORT_FAILOVER), cmd_report_failover, ANSWER(json_reports))
COMMAND("report", "acknowledge", "[N]", "take a failover off 'status' and the overview (default: all of them)",
	"A failover is shown there until somebody acknowledges it. Its report stays.",
	0, 1, OPTIONS(SHOWS), SENDS_COMMAND(FAILOVER_ACKNOWLEDGE), cmd_report_acknowledge, ANSWER(json_accepted))
COMMAND("report", "availability", "[VM]", "planned and unplanned downtime of each VM in a period",
	"Dates are in local time. November alone:\n\n"
	"  hvcluster report availability --since 2026-11 --until 2026-12",
	0, 1, OPTIONS(SHOWS, OPT_SINCE, OPT_UNTIL_DATE), SENDS_REQUEST(AVAILABILITY), cmd_report_availability,
	ANSWER(availability_response), .by_grant = true)

LIST("alert", "list", "", "the receivers of alerts, and what each has got",
	"The list also has the hosts' programs in " HV_ALERT_DIR ". One host calls each for each alert.",
	0, 0, OPTIONS(SHOWS), ALERT_LIST,
	"NAME=name|KIND=kind|ON=nodes|SENDER=sender|>WAITING=waiting|>DELIVERED=delivered|>DROPPED=dropped|PROBLEM=!problem",
	"Nobody gets alerts; see 'hvcluster help alert add'.", ANSWER(alert_list_response))
COMMAND("alert", "show", "RECEIVER", "one receiver's settings, without its secrets",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(ALERT_LIST), cmd_alert_show, ANSWER(alert_list_response))
COMMAND("alert", "add", "mail|webhook [EMAIL...]", "send alerts by mail, or post them to a chat or another webhook",
	"The server's certificate is verified. A password and a webhook's URL are asked for, unless a file is named.\n"
	"If several files are '-', standard input has the password or URL, then the headers, then the certificates.\n"
	"Adding the same name again replaces the receiver, but keeps its --format and --incidents unless they are given.\n\n"
	"  hvcluster alert add mail ops@example.org --server mail.example.org\n"
	"  hvcluster alert add webhook --name chat --min-severity warning",
	1, CLI_ARGS_MAX, OPTIONS(SHOWS, OPT_RECEIVER_NAME, OPT_MIN_SEVERITY, OPT_INCIDENTS, OPT_ALERT_FORMAT, OPT_MAIL_SERVER, OPT_MAIL_TLS,
		OPT_MAIL_FROM, OPT_MAIL_USER, OPT_MAIL_PASSWORD, OPT_CA_FILE, OPT_URL_FILE, OPT_HEADERS_FILE),
	SENDS_COMMAND(ALERT_ADD), cmd_alert_add, .reads_input = true, ANSWER(json_accepted))
COMMAND("alert", "set", "RECEIVER", "change a receiver, and keep the rest",
	"The value 'none' removes a sender, a login, a CA or the headers.\n\n"
	"  hvcluster alert set mail --user cluster@example.org --password-file -",
	1, 1, OPTIONS(SHOWS, OPT_MAIL_TO, OPT_MIN_SEVERITY, OPT_INCIDENTS, OPT_ALERT_FORMAT, OPT_MAIL_SERVER, OPT_MAIL_TLS, OPT_MAIL_FROM, OPT_MAIL_USER,
		OPT_MAIL_PASSWORD, OPT_CA_FILE, OPT_URL_FILE, OPT_HEADERS_FILE), SENDS_COMMAND(ALERT_ADD), cmd_alert_set, .reads_input = true, ANSWER(json_accepted))
COMMAND("alert", "remove", "RECEIVER", "forget a receiver, and the alerts that wait for it",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_COMMAND(ALERT_REMOVE), cmd_alert_remove, ANSWER(json_accepted))
COMMAND("alert", "test", "[RECEIVER]", "send a test alert, and wait for each result",
	"The command waits up to 70 s, and fails if a receiver or program fails.",
	0, 1, OPTIONS(SHOWS), SENDS_COMMAND(ALERT_TEST), cmd_alert_test, ANSWER(alert_list_response))

COMMAND("op", "list", "", "the operations in progress",
	"--all adds the latest 20 that have ended, without their steps and without fence tests that have passed.\n"
	"'op history' has a year, with users and dates.",
	0, 0, OPTIONS(SHOWS, OPT_ALL_OPS), SENDS_REQUEST(STATUS), cmd_op_list, ANSWER(json_ops), .by_grant = true)
COMMAND("op", "history", "", "who did what, with its result: one line for each action of a year, newest first",
	"An action is a command, something that the cluster has begun by itself, or a stop that nobody asked for.\n"
	"Its result is running, done, accepted, unchanged, switched-off, cancelled, failed, refused or unknown. Who stopped web1:\n\n"
	"  hvcluster op history --vm web1 --search stop",
	0, 0, OPTIONS(SHOWS, OPT_ACTIONS_VM, OPT_ACTIONS_HOST, OPT_ACTIONS_USER, OPT_ACTIONS_SINCE, OPT_UNTIL_DATE, OPT_ACTIONS_FAILED,
		      OPT_ACTIONS_NAME, OPT_ACTIONS_SEARCH, OPT_ACTIONS_LINES, OPT_ACTIONS_BEFORE), SENDS_QUERY(ACTIONS), cmd_op_history,
	ANSWER(json_actions), .by_grant = true)
COMMAND("op", "show", "ID", "one operation; with --wait until it has ended",
	"An operation that has ended is found for a year, in the archives of the hosts.",
	1, 1, OPTIONS(ACTS), SENDS_REQUEST(OP), cmd_op_show, ANSWER(op_info), .by_grant = true)
COMMAND("op", "cancel", "ID", "cancel an operation; what it has done so far stays",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_COMMAND(OP_CANCEL), cmd_op_cancel, ANSWER(json_accepted), .by_grant = true)

COMMAND("settings", "set", "KEY VALUE", "change a setting of the cluster",
	"All values are checked first, and then set in their order.\n"
	"KEY=VALUE works, too, also for several settings. An empty value means the default. 'hvcluster settings list'\n"
	"shows what they are now. KEY is one of:", 1, CLI_EXEC_ARGS_MAX, OPTIONS(SHOWS), SENDS_COMMAND(SETTING_SET), cmd_set,
	.keys = CLUSTER_KEYS, .gentle = true, ANSWER(json_accepted))
#define SETTING_COLUMNS "SETTING=key|>VALUE=*value|>DEFAULT=-preset|MEANING=help"
LIST("settings", "list", "[KEY]", "the settings, and what they mean",
	NULL, 0, 1, OPTIONS(SHOWS), SETTINGS, SETTING_COLUMNS, "No settings.", ANSWER(settings_response))
LIST("settings", "show", "KEY", "one setting", NULL, 1, 1, OPTIONS(SHOWS), SETTINGS, SETTING_COLUMNS, "", ANSWER(settings_response))
#undef SETTING_COLUMNS
COMMAND("", "export", "[SECTION [NAME]]", "print the configuration as YAML, for git and 'hvcluster apply'",
	"The file has no secrets and no running state, and leaves out what is at its default. With SECTION it has only\n"
	"that kind of object, and with NAME only one. A fence device's NAME is HOST:DEVICE. Only an administrator gets\n"
	"the VMs' domain XML, the options of fence agents and the grants. A member of projects gets only his VMs.\n"
	"The key of --json is config.\n\n"
	"  hvcluster export >cluster.yaml\n"
	"  hvcluster export vms web1",
	0, 2, OPTIONS(SHOWS), SENDS_REQUEST(VM_SHOW), cmd_export, ANSWER(json_export), .by_grant = true)
COMMAND("", "apply", "FILE [SECTION [NAME]]", "make the cluster as a YAML or JSON file describes it",
	"Compares FILE ('-': standard input) with the cluster, shows the difference as ordinary commands, and runs\n"
	"them. It asks first on a terminal. A script needs --yes only if data or objects would be lost. After a\n"
	"failure, repeat the command: it does what is still missing.\n\n"
	"What the file leaves out stays, and is named. --prune removes the objects that a section of the file\n"
	"lacks, and needs the key 'cluster'. --exact resets the keys that an entry lacks; a dry run names them.\n\n"
	"The file of another cluster only adds what is missing, unless --any-cluster or --off-elsewhere is given.\n"
	"A VM changes only if its entry has its project or its uuid.\n"
	"A secret is {file: PATH}, {env: NAME} or {value: TEXT}.\n\n"
	"With SECTION only that part of the file counts, and with NAME only one object. With NAME, --prune removes\n"
	"only the disks, interfaces, options or roles that this object lacks in the file.\n\n"
	"The keys of --json, also beside a step's error, are changed and steps (command, kind, name, action,\n"
	"needs_restart, result).\n\n"
	"  hvcluster apply cluster.yaml --dry-run",
	1, 3, OPTIONS(SHOWS, OPT_DRY_RUN, OPT_YES, OPT_PRUNE, OPT_PRUNE_DISKS, OPT_PURGE, OPT_DISKS_OFF, OPT_EXACT, OPT_ANY_CLUSTER, OPT_ANY_PROJECT),
	SENDS_COMMAND(VM_TASK), cmd_apply,
	.waits = true, ANSWER(json_apply), .by_grant = true)
COMMAND("config", "save", "OUTPUT", "save the cluster's configuration: VMs, rules, settings, fence devices",
	"The file shows one moment of the running cluster. It holds passwords, so only root can read it. The\n"
	"disks of VMs are not in it: see 'hvcluster vm backup' and 'hvcluster backups'.\n\n"
	"The keys of --json are vms, rules, settings, fence_devices, backup_targets, backup_jobs, stale,\n"
	"omitted_sites and omitted_replicas. The last two count what a restore does not bring back.",
	1, 1, OPTIONS(SHOWS, OPT_OVERWRITE, OPT_STALE), SENDS_REQUEST(SNAPSHOT), cmd_backup, ANSWER(json_config_saved))
COMMAND("config", "restore", "FILE [VM...]", "add from a backup what the cluster lacks, or only these VMs",
	"Shows what it is going to do, and asks once. Nothing is removed or replaced, so the command can be\n"
	"repeated. VMs come back stopped, unless a host runs them already or --start is given. After the loss\n"
	"of all hosts, first make the cluster again with 'init' and 'join'.\n\n"
	"Named VMs come with their rules and their places in backup jobs. The exit status is 4 if something was\n"
	"skipped. The keys of --json are wall_ms and steps (action, object, remark).",
	1, CLI_ARGS_MAX - 1, OPTIONS(SHOWS, OPT_YES, OPT_DRY_RUN, OPT_START, OPT_OLD_HOSTS_OFF, OPT_OFF_ELSEWHERE, OPT_SAME_FENCING,
		OPT_FROM_CLUSTER),
	SENDS_COMMAND(VM_ADD), cmd_restore, ANSWER(json_config_restored))
#define SCOPE OPT_GRANT_PROJECT, OPT_GRANT_VMS, OPT_GRANT_CLUSTER
COMMAND("access", "grant add", "WHO ROLE", "give a token, user or group a role on a project, on VMs or on the cluster",
	"A viewer looks, an operator also starts, stops and backs up, and an owner also changes, restores and removes.\n"
	"The owner of a project makes new VMs there. A VM outside of projects has no quota. A former role on the\n"
	"same project or VM is replaced.\n\n"
	"  hvcluster access grant add group:web owner --project web\n"
	"  hvcluster access grant add user:alice operator --vm db1 --vm db2\n"
	"  hvcluster access grant add group:ops administrator --cluster",
	2, 2, OPTIONS(SHOWS, SCOPE), SENDS_COMMAND(GRANT_SET), cmd_access_grant, ANSWER(json_accepted))
COMMAND("access", "grant remove", "WHO", "take a role away, and end the consoles that it has opened",
	NULL, 1, 1, OPTIONS(SHOWS, SCOPE), SENDS_COMMAND(GRANT_SET), cmd_access_grant, ANSWER(json_accepted))
#undef SCOPE
LIST("access", "grant list", "[WHO]", "the grants", NULL, 0, 1, OPTIONS(SHOWS), GRANT_LIST,
	"WHO=*who|ROLE=role|ON=scope|PROJECT=project|VM=vm|UUID=-uuid", "No grants; see 'hvcluster help access grant add'.",
	ANSWER(grant_list_response))
COMMAND("access", "explain", "WHO VM", "what somebody may do with a VM, and by which grants",
	"A user's groups are those of his latest login, unless --group names them.",
	2, 2, OPTIONS(SHOWS, OPT_GROUPS), SENDS_REQUEST(ACCESS_EXPLAIN), cmd_access_explain, ANSWER(access_explain_response))
COMMAND("access", "token add", "NAME", "make a token for the remote API",
	"The token is printed once; the cluster keeps only its hash. An administrator's token is worth as much as root\n"
	"on all hosts. Events and 'op history' name its user as token:NAME.\n\n"
	"  TOKEN=$(hvcluster access token add ci --role operator --valid 30d)\n"
	"  TOKEN=$(hvcluster access token add alice --role owner --project web)",
	1, 1, OPTIONS(SHOWS, OPT_ROLE, OPT_GUEST_ADMIN, OPT_TOKEN_VALID, OPT_GRANT_PROJECT, OPT_GRANT_VMS, OPT_REDFISH_LIST),
	SENDS_COMMAND(ACCESS_TOKEN_ADD), cmd_access_token_add, ANSWER(json_access_token))
COMMAND("access", "token list", "", "the tokens of the remote API, with their roles and expiry",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(ACCESS_TOKEN_LIST), cmd_access_token_list, ANSWER(access_token_list_response))
COMMAND("access", "token set", "ACCESS_TOKEN", "extend a token, or change what Redfish lists for it",
	"Its secret and its grants stay. A token that has expired works again.\n\n"
	"  hvcluster access token set ci --valid 90d",
	1, 1, OPTIONS(SHOWS, OPT_TOKEN_EXTEND, OPT_REDFISH_LIST), SENDS_COMMAND(ACCESS_TOKEN_SET), cmd_access_token_set, ANSWER(json_accepted))
COMMAND("access", "token rotate", "ACCESS_TOKEN", "give a token a new secret",
	"The new secret is printed once. The token keeps its name, role and grants. Without --valid it is valid for as\n"
	"long as it was last given, counted from now. --grace leaves time to hand the new secret to its programs.\n\n"
	"  TOKEN=$(hvcluster access token rotate ci --grace 1h)",
	1, 1, OPTIONS(SHOWS, OPT_TOKEN_EXTEND, OPT_TOKEN_GRACE), SENDS_COMMAND(ACCESS_TOKEN_SET), cmd_access_token_rotate,
	ANSWER(json_access_token))
COMMAND("access", "token remove", "ACCESS_TOKEN", "revoke a token, and end its open streams",
	"Its grants end with it. Operations that it has begun go on.",
	1, 1, OPTIONS(SHOWS), SENDS_COMMAND(ACCESS_TOKEN_REMOVE), cmd_access_token_remove, ANSWER(json_accepted))
#define API_OPTIONS OPT_API_PORT, OPT_API_ADDRESS, OPT_API_NAMES, OPT_API_PROXIES, OPT_API_CERTIFICATE, OPT_API_KEY
COMMAND("api", "enable", "", "serve the remote API and the web page on every host",
	"The command makes the API's CA, and waits until the hosts serve. Settings that are not named stay as they were.\n\n"
	"  hvcluster api enable --address 192.0.2.10/24 --name cluster.example.org",
	0, 0, OPTIONS(SHOWS, API_OPTIONS), SENDS_COMMAND(API_SET), cmd_api_enable, ANSWER(json_api))
COMMAND("api", "set", "", "change the remote API's port, address, proxies or certificates",
	"The value 'none' removes the address, the names, the proxies or your own certificate.\n"
	"--name replaces all former names, and --trusted-proxy all former proxies.",
	0, 0, OPTIONS(SHOWS, API_OPTIONS, OPT_API_NEW_CA), SENDS_COMMAND(API_SET), cmd_api_set, ANSWER(json_api))
#undef API_OPTIONS
COMMAND("api", "disable", "", "stop the remote API on every host",
	"Its settings, its CA and the access tokens are kept.",
	0, 0, OPTIONS(SHOWS), SENDS_COMMAND(API_SET), cmd_api_disable, ANSWER(json_api))
COMMAND("api", "show", "", "the remote API's URLs, its state on each host, and its CA",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(API), cmd_api_show, ANSWER(json_api))
COMMAND("api", "ca", "", "print the certificate of the API's CA, which clients must trust",
	"  hvcluster api ca >cluster-ca.pem",
	0, 0, OPTIONS(SHOWS), SENDS_REQUEST(API), cmd_api_ca, ANSWER(json_api_ca))
COMMAND("pki", "init", "[CLUSTER]", "make the cluster's CA, which signs the hosts' certificates",
	"In /etc/hvcluster/pki, or the folder in HVCLUSTER_PKI_DIR. Do this once, on one host or on another\n"
	"machine. Keep ca-key.pem safe: whoever has it can add a host to the cluster.\n"
	"That key is needed only for new certificates. The pki commands need no clusterd.",
	0, 1, OPTIONS(SHOWS), LOCAL_ROOT, cmd_pki_init, .own_files = true, ANSWER(json_bare))
COMMAND("pki", "issue", "NAME [ADDRESS,...]", "make or renew a host's certificate",
	"NAME is the host's name, and each ADDRESS a further name or address that it is reached by. Addresses\n"
	"in /etc/corosync/corosync.conf are added. Then copy the folder NAME, beside the CA, to that host\n"
	"over a safe connection, and run 'hvcluster pki install' there.",
	1, 2, OPTIONS(SHOWS), LOCAL_ROOT, cmd_pki_issue, .own_files = true, ANSWER(json_bare))
COMMAND("pki", "install", "[FOLDER]", "install this host's certificate for libvirt and QEMU",
	"FOLDER is what 'pki issue' made (default: the one of this host beside the CA).\n"
	"The files go to /etc/pki/CA, /etc/pki/libvirt and /etc/pki/qemu, or where libvirtd.conf and qemu.conf say. A\n"
	"certificate that other hosts would refuse is not installed.",
	0, 1, OPTIONS(SHOWS), LOCAL_ROOT, cmd_pki_install, .own_files = true, ANSWER(json_bare))
COMMAND("pki", "show", "", "this host's certificates, and whether other hosts would accept them",
	"The exit status is 4 if other hosts would not accept them.",
	0, 0, OPTIONS(SHOWS), LOCAL_ROOT, cmd_pki_show, .own_files = true, ANSWER(json_certificates))
COMMAND("", "replay", "[FILE]", "what the cluster decided, entry by entry, and why",
	"FILE is a history that clusterd kept (DIR/history of its state directory, or one file of it),\n"
	"or the one of a debug bundle. It runs through the same code that decided then, on any machine.\n"
	"The last line compares the digest of the state with the recorded one: if they differ, this program\n"
	"decides differently. Nothing is changed, and clusterd may run. --json: one line for each decision.\n"
	"Its keys are index, wall_ms, what, object and text. The last line has end (index, entries, digest, recorded,\n"
	"equal, differs_at), where equal is null if secrets were removed. The exit status is not 0 if the digests\n"
	"differ.",
	0, 1, OPTIONS(SHOWS, OPT_LOCAL, OPT_UNTIL), LOCAL_ROOT, cmd_replay, .own_files = true, ANSWER(json_replay))
COMMAND("debug", "bundle", "[OUTPUT]", "collect what a bug report needs, without secrets",
	"OUTPUT ends with .tar.zst or .tar.gz; without it, one is named after the host and the time. It holds\n"
	"clusterd's history for 'hvcluster replay', its logs and blackbox, what it says of the cluster,\n"
	"corosync's configuration without keys, and versions. Passwords are taken out of the history, and\n"
	"then each is looked for in every file.\n"
	"The README in the archive says what was found, and what is missing.",
	0, 1, OPTIONS(SHOWS), LOCAL_ROOT, cmd_debug_bundle, ANSWER(json_bundle))
COMMAND("", "help", "[COMMAND...]", "explain a command or a term, or list the commands of a group, of a topic, or all",
	NULL, 0, 3, OPTIONS(SHOWS, OPT_SCHEMAS), ANY_USER, cmd_help, ANSWER(json_help), .by_grant = true)
/* clang-format on */
