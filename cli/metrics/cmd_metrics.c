/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `hvcluster metrics`. A clusterd that is dead, hangs or has no quorum is a result, not an error. */
#include "base/file.h"
#include "cli/access/caller.h"
#include "cli/cli.h"
#include "cli/output/output_file.h"
#include "cli/metrics/cluster_metrics.h"
#include "cli/storage/storages.h"
#include "cli/storage/usage.h"
#include "pki/pki.h"
#include "proto/message.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ANSWER_MS 4000	/* the timer has 15 s, and a late answer ends the asking */
#define STORAGE_LEVEL 5 /* an older clusterd would refuse the requests */
#define ROLL_LEVEL 7
#define PROJECT_LEVEL 18
#define DEVICE_LEVEL 19
#define DECIDING_LEVEL 20

struct answers {
	enum client_result result; /* of the latest request */
	Hv__ControlResponse *status, *quorum, *alerts;
	bool complete; /* all that were asked for are there and current */
	Hv__ControlResponse *storages, *roll, *backups, *backup_jobs, *backup_targets, *replicas;
	Hv__ControlResponse *projects, *devices;
	struct usage usage;
};

static void answers_done(struct answers *a)
{
	response_freep(&a->status);
	response_freep(&a->quorum);
	response_freep(&a->alerts);
	response_freep(&a->storages);
	response_freep(&a->roll);
	response_freep(&a->backups);
	response_freep(&a->backup_jobs);
	response_freep(&a->backup_targets);
	response_freep(&a->replicas);
	response_freep(&a->projects);
	response_freep(&a->devices);
	usage_done(&a->usage);
}

/* Sends a request without arguments. False: there is no current answer. */
static bool ask(struct cli *cli, struct answers *a, Hv__ControlRequest__BodyCase body,
		Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_message_ void *query = message_new(
	    protobuf_c_message_descriptor_get_field(request.base.descriptor, body)->descriptor);

	request.version = HV_IPC_VERSION;
	request.body_case = body;
	request.status = query; /* a union of pointers */
	a->result = client_ask(&cli->client, cli->service, &request, ANSWER_MS, ret);
	return a->result == CLIENT_ANSWERED && (int)(*ret)->body_case == (int)body &&
	       !(*ret)->stale;
}

static bool ask_backups(struct cli *cli, struct answers *a)
{
	Hv__BackupStatusRequest vms = HV__BACKUP_STATUS_REQUEST__INIT;
	Hv__BackupJobsRequest jobs = HV__BACKUP_JOBS_REQUEST__INIT;
	Hv__BackupTargetsRequest targets = HV__BACKUP_TARGETS_REQUEST__INIT;

	return cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_BACKUP_JOBS, &jobs.base,
				    &a->backup_jobs) == HV_OK &&
	       cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_BACKUP_TARGETS, &targets.base,
				    &a->backup_targets) == HV_OK &&
	       cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_BACKUP_STATUS, &vms.base,
				    &a->backups) == HV_OK &&
	       !a->backups->stale;
}

static bool ask_replicas(struct cli *cli, struct answers *a)
{
	Hv__ReplicaListRequest vms = HV__REPLICA_LIST_REQUEST__INIT;

	return cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_REPLICA_LIST, &vms.base,
				    &a->replicas) == HV_OK &&
	       !a->replicas->stale;
}

static bool ask_projects(struct cli *cli, struct answers *a)
{
	Hv__ProjectListRequest projects = HV__PROJECT_LIST_REQUEST__INIT;

	return cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &projects.base,
				    &a->projects) == HV_OK &&
	       !a->projects->stale;
}

static bool ask_devices(struct cli *cli, struct answers *a)
{
	Hv__NamedDeviceRequest devices = HV__NAMED_DEVICE_REQUEST__INIT;

	return cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_NAMED_DEVICES, &devices.base,
				    &a->devices) == HV_OK &&
	       !a->devices->stale;
}

static void put_expiry(struct exposition *e, const char *use, const struct pki_use *files,
		       const char *certificate)
{
	_cleanup_free_ char *why = NULL;
	struct pki_facts facts = {0};

	/* The verdict is ignored, because only root can read the key. */
	pki_look(files->ca, certificate, files->key, NULL, pki_now_s(), &facts, &why);
	if (facts.expires_s)
		exposition_sample(e, LABELS("use", use), facts.expires_s);
}

static void put_certificates(struct exposition *e)
{
	struct pki_uses uses;

	pki_uses_find("", &uses);
	exposition_begin(e, "certificate_expiry_timestamp_seconds",
			 "When a certificate of this host expires.");
	put_expiry(e, "CA", uses.at, uses.at->ca);
	for (size_t i = 0; i < PKI_USES; i++)
		put_expiry(e, uses.at[i].name, &uses.at[i], uses.at[i].cert);
}

static void put_metrics(FILE *file, const struct answers *a)
{
	bool has_status = a->status && a->status->body_case == HV__CONTROL_RESPONSE__BODY_STATUS;
	const Hv__StatusResponse *s = has_status ? a->status->status : NULL;
	struct exposition e = {.file = file};

	/* Without the label `cluster`, which only a working clusterd can tell. */
	exposition_single(&e, "up", a->result == CLIENT_ANSWERED,
			  "Whether clusterd on this host answers.");
	exposition_single(&e, "active", s && s->active,
			  "Whether this host takes part in the cluster.");
	if (!s)
		return;
	e.cluster = s->cluster;
	exposition_begin(&e, "info", "Name and release of this host.");
	exposition_sample(&e, LABELS("node", a->status->node, "version", s->version), 1);
	exposition_single(&e, "quorate", s->quorate, "Whether this host has a quorum.");
	if (s->level >= DECIDING_LEVEL)
		exposition_single(
		    &e, "deciding", s->deciding,
		    "Whether this host is active, and no absent host holds up all decisions.");
	put_certificates(&e);
	/* Old state would contradict the other hosts, and an older clusterd lacks many figures. */
	if (!a->complete || !s->health)
		return;
	metrics_of_status(&e, s);
	metrics_of_quorum(&e, a->quorum->quorum);
	metrics_of_alerts(&e, a->alerts->alert_list);
	if (a->roll)
		metrics_of_roll(&e, a->roll->roll);
	metrics_of_backups(&e, s->backups, a->backup_jobs ? a->backup_jobs->backup_jobs : NULL,
			   a->backups ? a->backups->backup_status : NULL);
	metrics_of_backup_targets(&e, a->backup_targets ? a->backup_targets->backup_targets : NULL);
	metrics_of_replicas(&e, s->replicas, a->replicas ? a->replicas->replica_list : NULL);
	if (a->storages)
		metrics_of_storages(&e, a->storages->storage_list, a->usage.figures);
	metrics_of_usage(&e, a->usage.figures);
	metrics_of_projects(&e, a->projects ? a->projects->project_list : NULL);
	metrics_of_named_devices(&e, a->devices ? a->devices->named_devices : NULL);
}

/* clusterd has cut each list to what he may see. Sums of the cluster would tell of others' VMs. */
static enum hv_rc show_to_member(struct cli *cli, struct answers *a)
{
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;
	Hv__BackupStatusRequest vms = HV__BACKUP_STATUS_REQUEST__INIT;
	Hv__ProjectListRequest projects = HV__PROJECT_LIST_REQUEST__INIT;
	struct exposition e = {.file = cli->out.file};
	enum hv_rc rc =
	    cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STATUS, &status.base, &a->status);

	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_BACKUP_STATUS, &vms.base,
				  &a->backups);
	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &projects.base,
				  &a->projects);
	if (rc != HV_OK)
		return rc;
	e.cluster = a->status->status->cluster;
	metrics_of_vm_backups(&e, a->backups->backup_status);
	metrics_of_projects(&e, a->projects->project_list);
	return HV_OK;
}

static enum hv_rc replace_file(struct cli *cli, const char *path, const struct answers *a)
{
	const struct file_options options = {.flags = FILE_VOLATILE, .mode = 0644};
	_cleanup_free_ char *text = NULL;
	size_t len = 0;
	FILE *file = open_memstream(&text, &len);

	hv_assert(file);
	put_metrics(file, a);
	/* node_exporter reads only *.prom, so it never sees the partial file. */
	if (fclose(file) == 0 && file_replace(path, text, len, &options))
		return HV_OK;
	return cli_fail(cli, HV_IO, "a folder that exists, is writable and has room",
			TYPED("%s") " cannot be written: %s", path, strerror(errno));
}

enum hv_rc cmd_metrics(struct cli *cli)
{
	static const struct output_kind metrics = {
	    "a file of metrics", {"# HELP hvcluster_"}, {".prom"}};
	_cleanup_(answers_done) struct answers a = {0};
	const char *path = cli->options.output;
	struct stat st;
	enum hv_rc rc;

	if (path && strcmp(path, "-") == 0)
		path = NULL;
	if (cli->caller && cli->caller->role == NO_ROLE)
		return path ? cli_fail(cli, HV_NOT_PERMITTED, SAME_COMMAND " without it",
				       OPT("--output") " needs a role on the cluster")
			    : show_to_member(cli, &a);
	if (path && (!*path || (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))))
		return cli_fail(cli, HV_BAD_INPUT,
				"hvcluster metrics --output FOLDER/hvcluster.prom",
				SUBJECT " is not a regular file", path);
	rc = path ? output_file_check(cli, path, &metrics) : HV_OK;
	if (rc != HV_OK)
		return rc;
	a.complete = ask(cli, &a, HV__CONTROL_REQUEST__BODY_STATUS, &a.status) &&
		     ask(cli, &a, HV__CONTROL_REQUEST__BODY_QUORUM, &a.quorum) &&
		     ask(cli, &a, HV__CONTROL_REQUEST__BODY_ALERT_LIST, &a.alerts);
	if (a.result == CLIENT_DENIED || (a.status && a.status->rc == HV_NOT_PERMITTED))
		return cli_check_answer(cli, a.result, a.status, HV__CONTROL_RESPONSE__BODY_STATUS);
	if (a.complete && a.status && a.status->status->level >= ROLL_LEVEL)
		a.complete = ask(cli, &a, HV__CONTROL_REQUEST__BODY_ROLL, &a.roll);
	if (a.complete && a.status && a.status->status->backups)
		a.complete = ask_backups(cli, &a);
	if (a.complete && a.status && a.status->status->replicas)
		a.complete = ask_replicas(cli, &a);
	if (a.complete && a.status && a.status->status->level >= PROJECT_LEVEL)
		a.complete = ask_projects(cli, &a);
	if (a.complete && a.status && a.status->status->level >= DEVICE_LEVEL)
		a.complete = ask_devices(cli, &a);
	if (a.complete && a.status && a.status->status->level >= STORAGE_LEVEL) {
		if (cli_storages(cli, NULL, true, &a.storages) != HV_OK)
			hv__control_response__free_unpacked(steal_ptr(a.storages), NULL);
		usage_ask(cli, NULL, NULL, &a.usage);
	}
	if (path)
		return replace_file(cli, path, &a);
	put_metrics(cli->out.file, &a);
	return HV_OK;
}
