/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * options.h - the options of all commands, and the reader of a command line. Their names and help
 * are in option_rows.c.
 *
 * A command says which options it takes (a list of enum option_id); the same name may mean
 * different things in different commands (--timeout), which then are different ids. The forms are
 * those of getopt_long(3): --name value, --name=value, -n value, options anywhere, "--" ends them.
 */
#ifndef HV_CLI_PARSE_OPTIONS_H
#define HV_CLI_PARSE_OPTIONS_H

#include "cli/output/output.h"
#include "proto/ids.h"
#include "proto/rc.h"

enum option_id {
	OPT_JSON,
	OPT_COLOR,
	OPT_HELP,
	OPT_MEMORY_SIZE,
	OPT_MAX_MEMORY,
	OPT_VCPUS,
	OPT_MAX_VCPUS,
	OPT_DISKS,
	OPT_NETS,
	OPT_CDROM,
	OPT_IMAGE,
	OPT_CLOUD_INIT,
	OPT_USER,
	OPT_SSH_KEYS,
	OPT_NETWORK_CONFIG,
	OPT_UEFI,
	OPT_BIOS,
	OPT_OS,
	OPT_SECURE_BOOT,
	OPT_NO_SECURE_BOOT,
	OPT_KEK,
	OPT_TPM,
	OPT_NO_TPM,
	OPT_DISK_BUS,
	OPT_NIC_MODEL,
	OPT_BOOT,
	OPT_USER_PASSWORD, /* vm create --password-file */
	OPT_IPS,
	OPT_GATEWAYS,
	OPT_DNS,
	OPT_DNS_SEARCH,
	OPT_FIRST_BOOT,
	OPT_FOLDER,
	OPT_NEW_STOPPED,
	OPT_NEW_START,
	OPT_NEW_FORCE,
	OPT_TRUST,
	OPT_CLONE_FULL,
	OPT_CLONE_LIVE,
	OPT_CLONE_SNAPSHOT,
	OPT_CLONE_DISKS,
	OPT_CLONE_MAX_MEMORY,
	OPT_CLONE_MAX_VCPUS,
	OPT_IMPORT_DISKS, /* vm import --disk */
	OPT_IMPORT_VM,
	OPT_IMPORT_MEMORY,
	OPT_IMPORT_VCPUS,
	OPT_IMPORT_INSTANT,
	OPT_IMPORT_ALL,
	OPT_ORIGINAL_OFF,
	OPT_MOVE_TO,
	OPT_NO_MOVE,
	OPT_NET_MAP,
	OPT_PROFILE,
	OPT_NEW_IDENTITY,
	OPT_DELETE_DISKS,
	OPT_WAIT,
	OPT_NO_WAIT, /* comes with OPT_WAIT, and is in no list */
	OPT_TIMEOUT, /* of --wait */
	OPT_NAME,
	OPT_PRIORITY,
	OPT_STOPPED,
	OPT_STOP_TIMEOUT,
	OPT_ON,
	OPT_TO,
	OPT_SAVE,
	OPT_FORCE,
	OPT_START_FORCE, /* vm start --force */
	OPT_MIGRATE_FORCE,
	OPT_ADD_FORCE, /* vm add --force */
	OPT_IGNORE_IMAGES,
	OPT_STOP_FIRST,
	OPT_GRACE,
	OPT_GRACE_TIMEOUT, /* vm stop --timeout */
	OPT_REASON,
	OPT_XML,
	OPT_DELETE_FILE,
	OPT_PURGE,
	OPT_TRASH_AS,
	OPT_TRASH_ALL,
	OPT_TRASH_FORCE,
	OPT_TRASH_SWAP,
	OPT_TRASH_STOP,
	OPT_TRASH_START,
	OPT_HELD_FORCE,
	OPT_KEEP_OLD,
	OPT_MOVE_BANDWIDTH,
	OPT_TO_STORAGE,
	OPT_EJECT_FORCE, /* media --force */
	OPT_SKIP_HOST_CHECK,
	OPT_HTML,
	OPT_OUTPUT,
	OPT_HOST,
	OPT_NODE,
	OPT_NEW_HOST, /* vm create --host */
	OPT_NEW_NODE,
	OPT_AGENT,
	OPT_LEVEL,
	OPT_AGENT_TIMEOUT, /* fence add --timeout */
	OPT_OPTION,
	OPT_SECRET_FILE,
	OPT_SECRET_STDIN,
	OPT_YES,
	OPT_FOLLOW,
	OPT_READ_ONLY,
	OPT_CONSOLE_FORCE, /* vm console --force */
	OPT_EXEC_TIMEOUT,  /* vm exec --timeout */
	OPT_EXIT_STATUS,
	OPT_DISPLAY_WAIT, /* vm display --wait */
	OPT_ADDRESS_WAIT, /* vm addresses --wait */
	OPT_ADDRESS_TIMEOUT,
	OPT_TYPED_TEXT,
	OPT_LAYOUT,
	OPT_INPUT,
	OPT_SYNC,
	OPT_LINES,
	OPT_EVENTS_VM,
	OPT_EVENTS_HOST,
	OPT_EVENTS_SINCE,
	OPT_RANGE,
	OPT_STATS_HOST, /* storage stats --host */
	OPT_ACTIONS_LINES,
	OPT_ACTIONS_VM,
	OPT_ACTIONS_HOST,
	OPT_ACTIONS_USER,
	OPT_ACTIONS_SINCE,
	OPT_ACTIONS_FAILED,
	OPT_ACTIONS_NAME,
	OPT_ACTIONS_SEARCH,
	OPT_ACTIONS_BEFORE,
	OPT_LOG_LINES,
	OPT_LOG_UNTIL,
	OPT_LOG_UNIT,
	OPT_LOG_SEARCH,
	OPT_LOG_WARNINGS,
	OPT_SORT,
	OPT_SCHEMAS,
	OPT_ONCE,
	OPT_HOSTS,
	OPT_LOCAL_STORAGE,
	OPT_NFS,
	OPT_LUN,
	OPT_FURTHER_LUN,
	OPT_FULL_SIZE,
	OPT_THIN,
	OPT_UNMAP,
	OPT_NO_UNMAP,
	OPT_PORTALS,
	OPT_FORMER_PORTALS,
	OPT_ISCSI_TARGETS,
	OPT_CHAP_USER,
	OPT_CHAP_SECRET,
	OPT_ARRAY_FORCE,
	OPT_COMPACT_FORCE,
	OPT_TAKE_OVER,
	OPT_NO_FORMAT,
	OPT_FROM_COPY,
	OPT_REPAIR_FORCE,
	OPT_LUN_DRY_RUN,
	OPT_ONLY_HOSTS, /* storage add --hosts */
	OPT_ZONE,
	OPT_LOST_ZONE,
	OPT_RBD_MONITORS,
	OPT_RBD_POOL,
	OPT_RBD_USER,
	OPT_RBD_KEY_FILE,
	OPT_RBD_BLOCKLIST,
	OPT_RBD_NO_BLOCKLIST,
	OPT_RBD_SKIP_HOSTS,
	OPT_NEW_STORAGE,    /* vm create --storage */
	OPT_STORAGE_FORCE,  /* storage remove --force */
	OPT_NETWORK_BRIDGE, /* network add --bridge */
	OPT_VLAN,
	OPT_UPLINKS,
	OPT_PRIVATE,
	OPT_MTU,
	OPT_SUBNETS,
	OPT_SUBNET_GATEWAYS,
	OPT_SUBNET_RANGES,
	OPT_SUBNET_DNS,
	OPT_SUBNET_DOMAIN,
	OPT_DHCP,
	OPT_DHCP_ADDRESSES,
	OPT_FORWARD_DNS,
	OPT_SUBNET_FORCE,
	OPT_NETWORK_PROJECT,
	OPT_MAX_NETWORKS,
	OPT_TEST_NETS,
	OPT_NETWORK_SKIP_HOSTS, /* network add --skip-host-check */
	OPT_NETWORK_FORCE,	/* network remove --force */
	OPT_FIREWALL_VMS,
	OPT_FIREWALL_TAGS,
	OPT_FIREWALL_PROJECTS,
	OPT_FIREWALL_ALLOW,
	OPT_FIREWALL_DENY,
	OPT_FIREWALL_NO_VMS,
	OPT_FIREWALL_NO_TAGS,
	OPT_FIREWALL_NO_PROJECTS,
	OPT_FIREWALL_NO_ALLOW,
	OPT_FIREWALL_NO_DENY,
	OPT_FIREWALL_REPLACE,
	OPT_FIREWALL_DESCRIPTION,
	OPT_FIREWALL_FORCE,
	OPT_FIREWALL_WAIT,
	OPT_FIREWALL_OF_VM,
	OPT_FIREWALL_FROM,
	OPT_FIREWALL_TO,
	OPT_FIREWALL_BLOCK,
	OPT_FIREWALL_EXCEPT,
	OPT_FIREWALL_NETWORKS,
	OPT_FIREWALL_NO_BLOCK,
	OPT_FIREWALL_NO_EXCEPT,
	OPT_FIREWALL_NO_NETWORKS,
	OPT_FIREWALL_INCOMING,
	OPT_FIREWALL_OUTGOING,
	OPT_FIREWALL_CLIENT_PORT,
	OPT_FIREWALL_MULTICAST,
	OPT_DEVICE_MODEL,
	OPT_DEVICE_SKIP_HOSTS,
	OPT_DEVICE_ALL,
	OPT_IMAGE_STORAGE, /* image add --storage */
	OPT_IMAGE_NAME,
	OPT_IMAGE_SIZE,
	OPT_CHECKSUM,
	OPT_PROGRESS,
	OPT_NEW_PROJECT,
	OPT_OF_PROJECT,
	OPT_PROJECT_DESCRIPTION,
	OPT_QUOTA_VMS,
	OPT_QUOTA_VCPUS,
	OPT_QUOTA_MEMORY,
	OPT_QUOTA_DISK,
	OPT_QUOTA_SNAPSHOTS,
	OPT_QUOTA_SNAPSHOT_DATA,
	OPT_QUOTA_BACKUPS,
	OPT_PROJECT_NETWORKS,
	OPT_PROJECT_STORAGES,
	OPT_PROJECT_TEMPLATES,
	OPT_PROJECT_IMAGES,
	OPT_PROJECT_TARGETS,
	OPT_PROJECT_TAGS,
	OPT_LIMIT_IOPS, /* these six are in the order of PROJECT_LIMITS */
	OPT_LIMIT_THROUGHPUT,
	OPT_LIMIT_INBOUND,
	OPT_LIMIT_OUTBOUND,
	OPT_LIMIT_CPU_WEIGHT,
	OPT_LIMIT_CPU_LIMIT,
	OPT_LIMIT_FORCE,
	OPT_PROJECT_DEVICES,
	OPT_RULE_VMS,
	OPT_RULE_HOSTS,
	OPT_HARD,
	OPT_SOFT,
	OPT_NEW_TAGS,
	OPT_WITH_TAGS, /* vm list --tag, vm stop --tag */
	OPT_ANY_TAGS,  /* rule add --tag */
	OPT_REPLICA_TAG,
	OPT_SWITCH_TAGS, /* replica handover --tag */
	OPT_EVERY_VM,	 /* vm stop --all */
	OPT_STATE,
	OPT_WIDE,
	OPT_NOTES,
	OPT_NOTES_FILE,
	OPT_READY_AGENT, /* rule add --agent */
	OPT_READY_NO_AGENT,
	OPT_READY_DELAY,
	OPT_READY_LIMIT,
	OPT_VM,
	OPT_EXECUTE,
	OPT_CANCEL,
	OPT_IGNORE,
	OPT_HOLD,
	OPT_LOCAL,
	OPT_UNTIL,
	OPT_SINCE,
	OPT_UNTIL_DATE, /* report availability --until */
	OPT_MAP,
	OPT_DELAY,
	OPT_DELAY_RANDOM,
	OPT_PROOF,
	OPT_REQUIRE,
	OPT_UNFENCE,
	OPT_ALL,
	OPT_ALL_FAILOVERS,
	OPT_ALL_OPS,
	OPT_ALL_SNAPSHOTS,
	OPT_DESCRIPTION,
	OPT_WITH_MEMORY,
	OPT_WITHOUT_MEMORY,
	OPT_OFF,
	OPT_OVERWRITE,
	OPT_STALE,
	OPT_DRY_RUN,
	OPT_TRIAL, /* --dry-run of the rows without a plan; commands.c adds it */
	OPT_START,
	OPT_SAME_FENCING,
	OPT_FROM_CLUSTER,
	OPT_OLD_HOSTS_OFF,
	OPT_LOST_OFF, /* recover --off */
	OPT_IF_LOST,
	OPT_SEARCHED_FOLDERS, /* recover --folder */
	OPT_RECORDS,
	OPT_TRUST_RECORDS,
	OPT_START_FOUND,
	OPT_OFF_ELSEWHERE, /* beside --off */
	OPT_ORIGINAL_OFF_ELSEWHERE,
	OPT_HOST_MAP,
	OPT_CONFIGURATION,
	OPT_SPARE_STORAGE, /* recover --storage */
	OPT_LIVE_MIGRATION,
	OPT_FENCE_DEVICES,
	OPT_ADDRESS,
	OPT_LINK2,
	OPT_REBOOT,
	OPT_RESTART_VMS,
	OPT_STOP_TIED_VMS,
	OPT_UPDATE_TIMEOUT,
	OPT_HOST_TIMEOUT,
	OPT_DRILL_BY,
	OPT_TRUST_WIRING,
	OPT_SKIP,
	OPT_ADOPT,
	OPT_INIT_LOCAL,
	OPT_VALID,
	OPT_CERTIFICATE,
	OPT_WATCHDOG,
	OPT_TARGET,
	OPT_AS,
	OPT_CLUSTER_OFF, /* vm restore --off */
	OPT_REPLACE,
	OPT_FULL,
	OPT_INSTANT,
	OPT_SALVAGE,
	OPT_ACCEPT_LOSS,
	OPT_LINK_DOWN,
	OPT_ABANDON,
	OPT_DELETE_SNAPSHOTS,
	OPT_REPLACED_DISKS, /* vm restore --disk */
	OPT_PLACES,
	OPT_RESTORE_BANDWIDTH,
	OPT_RESTORE_ALL, /* backups restore --all */
	OPT_RESTORE_AT,
	OPT_RESTORE_PARALLEL,
	OPT_RESTORE_START,
	OPT_RESTORE_AGAIN,
	OPT_PASSWORD_FILE,
	OPT_REGION,
	OPT_KEY_ID,
	OPT_SECRET_KEY_FILE,
	OPT_AS_OF,
	OPT_BANDWIDTH,
	OPT_PARALLEL,
	OPT_CAPACITY,
	OPT_KEEP_REMOVED,
	OPT_REMOVED,
	OPT_TARGET_FORCE, /* backups target add --force */
	OPT_SCHEDULE,
	OPT_ALL_VMS,
	OPT_COPY_TO,
	OPT_TO_TARGET, /* backups copy --to */
	OPT_KEEP_LAST,
	OPT_KEEP_HOURLY,
	OPT_KEEP_DAILY,
	OPT_KEEP_WEEKLY,
	OPT_KEEP_MONTHLY,
	OPT_KEEP_YEARLY,
	OPT_COPY_KEEP_LAST,
	OPT_COPY_KEEP_HOURLY,
	OPT_COPY_KEEP_DAILY,
	OPT_COPY_KEEP_WEEKLY,
	OPT_COPY_KEEP_MONTHLY,
	OPT_COPY_KEEP_YEARLY,
	OPT_COPY_KEEP_SAME,
	OPT_JOIN_JOB, /* backups job set --add */
	OPT_EXCLUDE,
	OPT_EXCLUDE_TAGS,
	OPT_SUMMARY,
	OPT_EXPIRE,
	OPT_EXPIRE_TARGET,
	OPT_POINT,
	OPT_BY_FILESYSTEM,
	OPT_MORE_PATHS,	 /* backups files --stdin */
	OPT_DESTINATION, /* backups extract --to */
	OPT_INTERVAL,
	OPT_STORAGE_MAP,
	OPT_BRIDGE_MAP,
	OPT_SKIP_DISKS,
	OPT_LINE_BANDWIDTH, /* replica add --bandwidth */
	OPT_AFTER_OUTAGE,
	OPT_MAX_LOSS,
	OPT_SITE,
	OPT_GRANT_STORAGES, /* site token --storage */
	OPT_GRANT_BRIDGES,
	OPT_QUOTA,
	OPT_OWN_ADDRESSES,  /* site token --address */
	OPT_SITE_ADDRESSES, /* site set --address */
	OPT_SITE_AS,
	OPT_SITE_FORCE,	 /* site remove --force */
	OPT_COPY_FORCE,	 /* replica remove --force */
	OPT_DOUBT_FORCE, /* replica failover --force */
	OPT_STAY_STOPPED,
	OPT_OLDER_POINT, /* replica failover --point */
	OPT_END,
	OPT_VERIFY_DAYS,
	OPT_TEST_DAYS,
	OPT_TEST_TIMEOUT,
	OPT_BOOT_TIMEOUT, /* backups test --timeout */
	OPT_SCREENSHOT,
	OPT_RECEIVER_NAME,
	OPT_MIN_SEVERITY,
	OPT_ALERT_FORMAT,
	OPT_INCIDENTS,
	OPT_MAIL_TO,
	OPT_MAIL_FROM,
	OPT_MAIL_SERVER,
	OPT_MAIL_TLS,
	OPT_MAIL_USER,
	OPT_MAIL_PASSWORD,
	OPT_CA_FILE,
	OPT_URL_FILE,
	OPT_HEADERS_FILE,
	OPT_GRANT_PROJECT,
	OPT_GRANT_VMS,
	OPT_GRANT_CLUSTER,
	OPT_GROUPS,
	OPT_ROLE,
	OPT_GUEST_ADMIN,
	OPT_TOKEN_VALID,  /* access token add --valid */
	OPT_TOKEN_EXTEND, /* access token set --valid */
	OPT_TOKEN_GRACE,
	OPT_REDFISH_LIST,
	OPT_API_PORT,
	OPT_API_ADDRESS,
	OPT_API_NAMES,
	OPT_API_PROXIES,
	OPT_API_CERTIFICATE,
	OPT_API_KEY,
	OPT_API_NEW_CA,
	OPT_PROXY_EXCEPT,
	OPT_PROXY_USER,
	OPT_PROXY_PASSWORD,
	OPT_ISSUER,
	OPT_CLIENT_ID,
	OPT_CLIENT_SECRET,
	OPT_USER_CLAIM,
	OPT_GROUPS_CLAIM,
	OPT_SCOPES,
	OPT_LOGIN_VALID,
	OPT_LOGIN_TITLE,
	OPT_LOGIN_ROLE,
	OPT_LOGIN_PASSWORD,
	OPT_LOGIN_NOTE,
	OPT_LOGIN_DISABLE,
	OPT_LOGIN_ENABLE,
	OPT_NO_SECOND_FACTOR,
	OPT_DIRECTORY_URLS,
	OPT_DIRECTORY_KIND,
	OPT_DIRECTORY_BASE,
	OPT_GROUP_BASE,
	OPT_BIND_DN,
	OPT_BIND_PASSWORD,
	OPT_USER_ATTRIBUTE,
	OPT_USER_FILTER,
	OPT_PRIMARY_GROUP,
	OPT_SERVER_TIMEOUT,
	OPT_SETUP_CODE_VALID,
	OPT_DIRECTORY_TITLE,
	OPT_MACS,
	OPT_ORIGIN,
	OPT_EXACT,
	OPT_ANY_CLUSTER,
	OPT_ANY_PROJECT,
	OPT_PRUNE,
	OPT_PRUNE_DISKS, /* apply --delete-disks */
	OPT_DISKS_OFF,	 /* apply --off-elsewhere */
	N_OPTIONS,
};

/* A list of options ends with N_OPTIONS, and NULL is the empty one. Its order has no meaning. */
#define OPTIONS(...) ((const enum option_id[]){__VA_ARGS__, N_OPTIONS})
bool options_have(const enum option_id *list, enum option_id id);
/* Do help and completion show the option? They leave out former names. */
bool options_show(const enum option_id *list, enum option_id id);

/* Values given more than once: HV_MAX_DEVICE_OPTIONS at most, but for the rules of a firewall group. */
#define OPTION_LIST_MAX 100
struct option_list {
	const char *items[OPTION_LIST_MAX];
	size_t count;
};

struct options {
	bool given[N_OPTIONS];
	bool no_such;	     /* options_parse() has refused an option that the command lacks */
	const char *unknown; /* the word that options_parse() has refused as no option */
	const char
	    *overridden; /* the name of an option that was given twice, with different values */
	const char *memory_size, *max_memory, *cloud_init, *user, *network_config, *folder;
	const char *os, *disk_bus, *nic_model, *boot;
	const char *proxy_except, *proxy_user;
	bool bios, secure_boot, no_secure_boot, kek, tpm, no_tpm;
	struct option_list disk_images, cdroms, ips, gateways, dns, dns_search;
	bool first_boot;
	uint32_t vcpus, max_vcpus;
	struct option_list disks, nets, ssh_keys;
	bool salvage, accept_loss;
	bool uefi, trust, delete_disks, delete_snapshots, replace, full, instant, link_down,
	    abandon;
	struct option_list places;
	const char *restore_at;
	bool restore_again;
	bool json, help, wait, no_wait, stopped, force, stop_first, swap, xml, yes, soft, follow;
	bool execute, cancel, ignore, hold, local, unfence, all;
	const char *vm, *color, *name, *on, *to, *node, *agent, *map, *proof, *require, *off,
	    *live_migration, *address, *link2, *watchdog;
	const char *fence_devices;
	const char *reboot;
	bool restart_vms, stop_tied_vms, skip;
	uint32_t update_timeout_s, host_timeout_s;
	const char *drill_by;
	bool trust_wiring;
	bool purge, delete_file, keep_old, skip_host_check, ignore_images, blocklist;
	bool hard, no_agent, no_blocklist, full_size, thin, unmap, no_unmap, take_over, no_format,
	    from_copy;
	const char *description, *reason;
	bool with_memory, without_memory;
	const char *snapshot;
	bool live;
	uint32_t delay_s, delay_random_s;
	bool ready_agent;
	uint32_t limit_s;
	uint32_t timeout_s, stop_timeout_s, grace_s, level, agent_timeout_s, lines, until;
	bool overwrite, stale, dry_run, save, start, same_fencing;
	const char *from_cluster;
	struct option_list host_map, searched_folders, records;
	bool if_lost, start_found;
	const char *html, *output;
	const char *nfs, *only_hosts, *zone, *lun;
	const char *portals, *monitors, *pool, *key_file, *new_storage;
	const char *bridge;
	uint32_t vlan, mtu;
	bool is_private;
	const char *max_networks;
	struct option_list uplinks;
	struct option_list allow, deny, projects, removed_allow, removed_deny, removed_projects;
	struct option_list block, except, only_networks, removed_block, removed_except,
	    removed_networks;
	const char *incoming, *outgoing, *multicast;
	uint32_t client_port;
	struct option_list subnets, ranges, dhcp_addresses;
	const char *dns_domain, *dhcp, *forward_dns;
	const char *device_model;
	bool all_devices;
	struct option_list project_devices;
	const char *image_storage, *image_size, *checksum;
	bool progress;
	struct {
		const char *iops, *throughput, *inbound, *outbound, *cpu_weight, *cpu_limit;
	} limits;
	const char *quota_vms, *quota_vcpus, *quota_memory, *quota_disk, *quota_snapshots;
	const char *quota_snapshot_data, *quota_backups;
	bool exact, any_cluster, any_project;
	struct option_list templates, images, targets;
	const char *sort;
	const char *range, *action, *search, *before, *unit;
	bool failed, warnings;
	struct option_list tags, states;
	const char *notes, *notes_file;
	bool wide;
	bool once, hosts, schemas;
	bool read_only, sync, exit_status;
	const char *input;
	const char *profile;
	bool new_identity, original_off, no_move;
	const char *move_to;
	struct option_list net_map;
	const char *typed_text, *layout;
	int32_t priority;
	const char *since, *until_date;
	bool adopt;
	uint32_t valid_s;
	const char *certificate;
	const char *interval, *after_outage, *max_loss, *site;
	struct option_list storage_map, bridge_map;
	bool end;
	const char *point;
	const char *as_of;
	bool by_filesystem, more_paths;
	const char *target, *password_file, *region, *key_id, *secret_key_file, *bandwidth,
	    *schedule;
	uint32_t parallel, keep_last, keep_daily, keep_weekly, keep_monthly, keep_yearly,
	    verify_days;
	uint32_t test_days, test_timeout_s;
	uint32_t keep_hourly, copy_keep[6];
	bool copy_keep_same;
	struct option_list joining, excluded, excluded_tags;
	const char *summary;
	uint32_t expire_days;
	const char *min_severity, *from, *server, *tls, *ca_file, *url_file, *headers_file;
	const char *alert_format, *incidents;
	const char *capacity;
	uint32_t keep_removed_days, removed_days;
	const char *screenshot, *quota;
	struct option_list granted_storages, granted_bridges, addresses;
	const char *project;
	struct option_list granted_vms, groups;
	bool whole_cluster;
	const char *role, *token_valid, *key;
	bool guest_admin, new_ca, prune, off_elsewhere;
	uint32_t port;
	const char *redfish_list;
	struct option_list proxies;
	const char *issuer, *client_id, *client_secret_file, *user_claim, *groups_claim, *scopes;
	const char *login_title;
	const char *login_note, *directory_kind, *directory_base, *group_base, *bind_dn;
	const char *user_attribute, *user_filter, *primary_group;
	uint32_t server_timeout_s;
	bool login_disable, login_enable, no_second_factor;
	struct option_list directory_urls;
	struct option_list names, macs;
	const char *origin;
	struct option_list option, secret_file, secret_stdin;
};

/*
 * Reads `argv` (argv[0] is skipped). The options in `allowed` are known, and --json, --color and
 * --help. The other words are moved to the front of `args` (room for argc), *ret_n of them; all
 * point into argv. `command` is the title ("vm stop") by which abbreviations are read. Without one
 * the first word that is no option ends the options: it and all after it are words.
 * On failure HV_USAGE or HV_BAD_INPUT and a worded sentence in *ret_why (the caller frees).
 */
enum hv_rc options_parse(struct options *o, const char *command, const enum option_id *allowed,
			 int argc, char **argv, const char **args, size_t *ret_n, char **ret_why);

/* The value of the text option --name, NULL if it was not given or does not exist. */
const char *options_text(const struct options *o, const char *name);

/*
 * The form of the value that the option "--on" or "-o" takes ("HOST"); NULL: it takes none, has it
 * already ("--on=host1") or is not in the list.
 */
const char *options_value(const enum option_id *list, const char *word);
/* Writes the options of the list, and those that all commands take, one a line: "--on". */
void options_names(const enum option_id *list, const struct out *o);
/* Writes one line for each option of the list: "  --timeout TIME    ...". */
void options_describe(const enum option_id *list, const struct out *o);

#endif
