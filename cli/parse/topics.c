/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/topics.h"

#include "base/text.h"

const struct topic command_topics[] = {
    {"monitoring", "status, top, check, events, op, report, alert, metrics"},
    {"cluster", "init, token, join, host, settings, export, apply, config, pki"},
    {"vms", "vm, template, tag, secure-boot"},
    {"devices", "disk, nic, media"},
    {"resources", "storage, array, network, firewall, device, image, trash, cpu"},
    {"recovery", "backups, recover, replica, site"},
    {"placement", "rule, what-if, balance"},
    {"fencing", "fence, quorum, drill"},
    {"maintenance", "roll, upgrade, disarm, arm, shutdown, startup"},
    {"remote", "api, access, project, proxy"},
    {"support", "debug, replay, help"},
    {0},
};

/* cockpit/settings/words.js has these topics, too. */
const struct topic setting_topics[] = {
    {"Access", "viewers, operators, guest_admins, second_factor, project_, confirm_"},
    {"Incidents", "incident_"},
    {"Storage and backups",
     "vm_, storage_, nfs_, uplink_, disk_, trash_, snapshot_, copy_, last_round_, backup_"},
    {"Placement", "placement, stickiness, load_, survive, vcpus_, preemption"},
    {"Starting and stopping VMs", "start_, restart_, stop_, on_stop_"},
    {"Migration and maintenance",
     "migration_, migrate_, stall_, drain_, maintenance_, node_shutdown, frozen_"},
    {"Fencing", "fence_, after_fence, quarantine"},
    {"Quorum and membership",
     "quorum_, disk_witness, network_outage, startup_, join_, manager_, apart_, majority_"},
    {"Other", ""},
    {0},
};

static const struct topic *topic_of(const struct topic *t, const char *word, bool whole)
{
	for (; t[1].name; t++) {
		for (const char *p = t->words; *p; p += strspn(p, ", ")) {
			size_t len = strcspn(p, ",");

			if (strncmp(p, word, len) == 0 && (!whole || !word[len]))
				return t;
			p += len;
		}
	}
	return t;
}

const struct topic *topic_of_command(const struct command *command)
{
	return topic_of(command_topics, *command->group ? command->group : command->name, true);
}

const struct topic *topic_of_setting(const char *key)
{
	return topic_of(setting_topics, key, false);
}
