/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/abbreviation.h"

#include "base/base.h"

#include <string.h>

/* The options of every command, which are older than a command's own. */
#define COMMON "color help json"

/*
 * The options that may be shortened, the oldest first; a comma stands before younger ones.
 * This table is frozen: an option that it lacks needs its whole name.
 */
static const struct {
	const char *command, *options;
} ages[] = {
    /* clang-format off */
	{"top", "hosts node once sort"},
	{"alert add", "ca-file from headers-file min-severity name password-file server tls url-file user, format incidents"},
	{"alert set", "ca-file from headers-file min-severity password-file server tls to url-file user, format incidents"},
	{"access token add", "guest-admin role valid, project vm, redfish-list"},
	{"access token set", "redfish-list valid"},
	{"access token rotate", "grace valid"},
	{"vm addresses", "timeout wait"},
	{"access grant add", "cluster project vm"},
	{"access grant remove", "cluster project vm"},
	{"access explain", "group"},
	{"access user add", "note password-file project role valid vm"},
	{"access user set", "disable enable no-second-factor note password-file valid"},
	{"access directory set", "base bind-dn bind-password-file ca-file group-base kind title url user-attribute user-filter valid"},
	{"metrics", "output"},
	{"check", "html"},
	{"init", "address link2 watchdog yes, adopt, local"},
	{"token", "valid"},
	{"join", "address link2 watchdog yes"},
	{"host log", "before lines search unit until warnings"},
	{"host drain", "dry-run timeout wait"},
	{"host resume", "timeout wait"},
	{"host shutdown", "cancel execute timeout"},
	{"host reboot", "cancel execute timeout"},
	{"host power on", "timeout wait"},
	{"host power status", "timeout"},
	{"host remove", "timeout wait"},
	{"host replace", "address fence-devices link2 watchdog yes"},
	{"host set", "timeout"},
	{"vm create", "cdrom cloud-init disk dry-run folder force image max-memory max-vcpus memory net "
		"network-config priority ssh-key stopped timeout uefi user vcpus wait, bios boot disk-bus "
		"dns dns-search gateway ip nic-model no-secure-boot no-tpm os password-file secure-boot tpm,"
		" notes tag, storage, host node, mac origin, project"},
	{"vm clone", "dry-run folder force net network-config start timeout wait, dns dns-search gateway ip notes "
		"tag, cloud-init disk full live max-memory max-vcpus memory password-file snapshot ssh-key user vcpus,"
		" storage, mac origin, project"},
	{"firewall list", "vm"},
	{"firewall add", "allow deny description dry-run project tag vm"},
	{"firewall set", "allow deny description dry-run project remove-allow remove-deny remove-project remove-tag remove-vm replace tag vm"},
	{"firewall remove", "force"},
	{"firewall explain", "from to"},
	{"project add", "description image max-disk max-memory max-snapshots max-vcpus max-vms network storage tag target template,"
		" max-backup-data max-snapshot-data, device, dry-run, cpu-limit cpu-weight force inbound iops outbound throughput, max-networks"},
	{"project set", "description image max-disk max-memory max-snapshots max-vcpus max-vms network storage tag target template,"
		" max-backup-data max-snapshot-data, device, dry-run, cpu-limit cpu-weight force inbound iops outbound throughput, max-networks"},
	{"project enforce", "skip-host-check timeout wait"},
	{"vm template", "timeout wait"},
	{"vm untemplate", "timeout wait"},
	{"vm rename", "timeout wait"},
	{"vm export", "timeout wait"},
	{"vm import", "dry-run folder force net network-config priority start timeout trust wait, notes tag, disk "
		"disk-bus memory new-identity nic-model os profile vcpus vm, storage, project, all bandwidth bios instant mac map-net "
		"move-to no-move original-off secure-boot tpm uefi"},
	{"vm adopt", "force priority timeout wait, notes tag, project"},
	{"vm add", "force live-migration name priority stop-timeout stopped timeout wait, notes tag, project"},
	{"vm remove", "abandon delete-disks stop timeout wait yes, tag, purge, dry-run"},
	{"vm start", "force ignore-images on timeout wait, all tag"},
	{"vm overlay", "yes"},
	{"vm stop", "force grace reason timeout wait, all tag"},
	{"vm migrate", "dry-run save timeout to wait, all tag, force"},
	{"vm save", "timeout wait, all tag"},
	{"vm discard", "timeout wait yes, tag"},
	{"vm enrol", "tag timeout wait yes"},
	{"secure-boot add", "kek"},
	{"vm pause", "timeout wait, all tag"},
	{"vm resume", "timeout wait, all tag"},
	{"vm console", "force read-only"},
	{"vm display", "wait"},
	{"vm send-keys", "layout text"},
	{"vm screenshot", "overwrite"},
	{"vm time", "sync"},
	{"vm exec", "exit-status input timeout"},
	{"vm reboot", "timeout wait, all tag"},
	{"vm restart", "all grace tag timeout wait"},
	{"vm reset", "timeout wait, all tag"},
	{"vm set", "skip-host-check timeout wait yes, all tag"},
	{"tag add", "all tag"},
	{"tag remove", "all tag"},
	{"vm notes", "file"},
	{"vm edit", "skip-host-check timeout wait yes"},
	{"vm cloud-init set", "cloud-init dns dns-search first-boot gateway ip network-config password-file ssh-key timeout user wait yes"},
	{"vm snapshot create", "description timeout wait with-memory, all tag"},
	{"vm snapshot revert", "timeout wait without-memory yes, tag, purge"},
	{"vm snapshot remove", "all timeout wait yes, tag"},
	{"vm snapshot merge", "timeout wait, all tag"},
	{"vm backup", "full target timeout wait, all tag"},
	{"vm restore", "as dry-run folder force net off start target timeout wait, disk replace stop yes, "
		"delete-snapshots instant notes tag, storage, bandwidth place, link-down, project, accept-loss salvage, purge"},
	{"vm list", "node state tag wide, host, project"},
	{"vm show", "xml"},
	{"vm lock", "all tag"},
	{"vm unlock", "all tag"},
	{"template list", "tag"},
	{"disk add", "skip-host-check timeout wait"},
	{"disk attach", "skip-host-check timeout wait"},
	{"disk set", "timeout wait"},
	{"disk resize", "timeout wait"},
	{"disk move", "bandwidth force keep-old timeout wait"},
	{"disk remove", "delete timeout wait yes, purge"},
	{"nic add", "skip-host-check timeout wait"},
	{"nic set", "skip-host-check timeout wait"},
	{"nic remove", "timeout wait"},
	{"media insert", "force skip-host-check timeout wait"},
	{"media eject", "force timeout wait, tag"},
	{"cpu", "xml"},
	{"storage", "node, host"},
	{"storage add", "hosts nfs, key-file local monitors pool skip-host-check user, blocklist, zone, dry-run full-size lun no-format take-over yes"},
	{"storage set", "blocklist hosts key-file monitors nfs no-blocklist skip-host-check user, zone, full-size thin"},
	{"storage grow", "dry-run lun"},
	{"storage repair", "force from-copy yes"},
	{"storage remove", "force"},
	{"storage drain", "bandwidth dry-run force keep-old timeout to wait"},
	{"device list", "all"},
	{"device add", "model skip-host-check"},
	{"device set", "model skip-host-check"},
	{"network add", "bridge hosts skip-host-check uplink vlan, mtu private project"},
	{"network set", "hosts skip-host-check uplink, mtu"},
	{"network remove", "force"},
	{"image add", "checksum name progress size storage"},
	{"image remove", "yes"},
	{"trash restore", "as force timeout wait"},
	{"trash empty", "all force yes"},
	{"backups list", "target"},
	{"backups files", "by-filesystem point stdin target"},
	{"backups extract", "by-filesystem overwrite point target to"},
	{"backups restore", "again all at bandwidth delete-snapshots dry-run folder force off parallel replace start stop "
		"storage tag target yes, purge"},
	{"backups acknowledge", "all tag target timeout wait"},
	{"backups verify", "target timeout wait, all tag"},
	{"backups test", "overwrite screenshot target timeout wait"},
	{"backups screenshot", "overwrite target"},
	{"backups pin", "target timeout wait"},
	{"backups unpin", "target timeout wait"},
	{"backups forget", "target timeout wait yes"},
	{"backups usage", "target"},
	{"backups prune", "dry-run removed target timeout wait yes"},
	{"backups copy", "target timeout to wait"},
	{"backups configurations", "target"},
	{"backups configuration", "overwrite target"},
	{"backups job add", "all keep-daily keep-last keep-monthly keep-weekly keep-yearly schedule target "
		"verify-days, copy-to test-days test-timeout, tag, copy-keep-daily copy-keep-hourly copy-keep-last copy-keep-monthly "
		"copy-keep-weekly copy-keep-yearly exclude exclude-tag keep-hourly summary, dry-run"},
	{"backups job set", "add all copy-keep-daily copy-keep-hourly copy-keep-last copy-keep-monthly copy-keep-same "
		"copy-keep-weekly copy-keep-yearly copy-to exclude exclude-tag keep-daily keep-hourly keep-last keep-monthly "
		"keep-weekly keep-yearly schedule summary tag target test-days test-timeout verify-days"},
	{"backups job run", "timeout wait"},
	{"backups job remove", "expire target yes"},
	{"backups target add", "bandwidth force key-id parallel password-file region secret-key-file, as-of capacity keep-removed"},
	{"backups target set", "bandwidth capacity force keep-removed key-id parallel region secret-key-file"},
	{"backups target password", "password-file"},
	{"backups target remove", "yes"},
	{"site token", "address bridge quota storage valid"},
	{"site pair", "address as bridge quota storage"},
	{"site set", "address bridge quota storage"},
	{"site remove", "force"},
	{"replica add", "after-outage bandwidth bridge interval skip-disk storage timeout wait, tag, max-loss"},
	{"replica move", "timeout wait"},
	{"replica set", "after-outage bandwidth bridge interval skip-disk storage, max-loss, all tag"},
	{"replica remove", "timeout wait, tag, force, purge"},
	{"replica test", "end folder force timeout wait, purge, net"},
	{"replica handover", "site stopped timeout wait, tag"},
	{"replica failover", "dry-run point site stopped target timeout wait yes, tag, force"},
	{"replica discard", "dry-run site timeout wait yes, purge"},
	{"replica release", "site timeout wait"},
	{"replica pause", "all tag"},
	{"replica resume", "all tag"},
	{"replica resync", "tag"},
	{"rule add", "agent delay limit soft tag"},
	{"rule set", "agent delay hard hosts limit no-agent soft tag vms"},
	{"rule list", "vm"},
	{"what-if lose", "zone"},
	{"what-if start", "on"},
	{"what-if rule", "agent delay limit soft tag"},
	{"balance apply", "timeout wait"},
	{"fence add", "agent delay delay-random level map option proof require secret-file secret-stdin timeout "
		"unfence"},
	{"fence set", "agent delay delay-random level option proof secret-file secret-stdin timeout"},
	{"fence level", "require"},
	{"fence test", "all timeout"},
	{"fence confirm", "yes"},
	{"fence host", "timeout wait yes"},
	{"quorum device", "certificate timeout wait, zone"},
	{"quorum force", "off yes"},
	{"quorum tune", "timeout"},
	{"disarm", "ignore"},
	{"shutdown", "hold timeout wait yes, dry-run"},
	{"startup", "timeout wait"},
	{"roll", "dry-run host-timeout reboot restart-vms stop-tied-vms timeout update-timeout wait yes"},
	{"roll status", "timeout wait"},
	{"roll continue", "host-timeout restart-vms skip timeout update-timeout wait, stop-tied-vms"},
	{"roll cancel", "timeout wait"},
	{"drill", "by dry-run host-timeout timeout wait yes, trust-wiring"},
	{"events", "follow lines node since vm, host"},
	{"report failover", "all"},
	{"report availability", "since until"},
	{"op list", "all"},
	{"op history", "before failed host lines search since until user vm, action"},
	{"vm stats", "range"},
	{"host stats", "range"},
	{"storage stats", "host range"},
	{"op show", "timeout wait"},
	{"api enable", "address certificate key name port, trusted-proxy"},
	{"api set", "address certificate key name new-ca port, trusted-proxy"},
	{"access provider set", "ca-file client-id client-secret-file groups-claim issuer scopes title user-claim valid"},
	{"config save", "overwrite stale"},
	{"config restore", "dry-run from-cluster off same-fencing start yes"},
	{"recover", "as-of at bandwidth configuration dry-run host if-lost key-id off parallel password-file region same-fencing "
		"secret-key-file storage yes"},
	{"apply", "delete-disks dry-run off-elsewhere prune yes, any-cluster any-project exact, purge"},
	{"replay", "local until"},
	{"help", "schemas"},
    /* clang-format on */
};

static const char *options_by_age(const char *command)
{
	for (size_t i = 0; i < ARRAY_SIZE(ages); i++)
		if (strcmp(ages[i].command, command) == 0)
			return ages[i].options;
	return "";
}

char *abbreviation_expand(const char *command, const char *typed)
{
	_cleanup_free_ char *all = hv_xasprintf(COMMON ", %s", options_by_age(command));
	bool ambiguous = false; /* then only a whole name counts */

	for (char *younger = all, *of_one_age; *typed && (of_one_age = strsep(&younger, ","));) {
		const char *found = NULL;
		unsigned n = 0;

		for (const char *name; (name = strsep(&of_one_age, " "));) {
			if (strcmp(name, typed) == 0)
				return hv_xstrdup(name);
			if (strncmp(name, typed, strlen(typed)) == 0) {
				found = name;
				n++;
			}
		}
		if (n == 1 && !ambiguous)
			return hv_xstrdup(found);
		ambiguous |= n > 1;
	}
	return NULL;
}
