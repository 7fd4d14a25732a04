/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster secure-boot, and vm enrol. */
#include "base/text.h"
#include "cli/confirm.h"
#include "cli/file.h"
#include "cli/vm/secure_boot.h"
#include "cli/vm/change.h"
#include "pki/boot_certificates.h"
#include "proto/message.h"

#include <nettle/sha2.h>

#define ALL_CERTIFICATES "hvcluster secure-boot list"
#define ADD_HELP "hvcluster help secure-boot add"

static void print_status(struct cli *cli, const Hv__BootFindings *found)
{
	_cleanup_free_ char *names = names_joined(found->missing, found->n_missing);
	struct table t;

	if (*names)
		out_printf(&cli->out, YELLOW, "New VMs lack %s: see '" ADD_HELP "'.\n", names);
	else
		out_text(&cli->out, PLAIN, "New VMs get all certificates.\n");
	table_init(&t, 0, "VM|MISSING");
	for (size_t i = 0; i < found->n_vms; i++) {
		const Hv__BootFinding *vm = found->vms[i];
		_cleanup_free_ char *missing = names_joined(vm->missing, vm->n_missing);

		table_cell(&t, PLAIN, "%s", vm->name);
		if (*vm->error)
			table_cell(&t, RED, "unknown: %s", vm->error);
		else
			table_cell(&t, *missing ? YELLOW : PLAIN, "%s",
				   *missing ? missing : "none");
	}
	if (found->n_vms)
		table_print(&t, &cli->out);
	else
		out_text(&cli->out, PLAIN,
			 cli->n_args ? "The VM has no Secure Boot.\n" : "No VM has Secure Boot.\n");
	table_done(&t);
}

enum hv_rc cmd_secure_boot_status(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_message_ Hv__BootFindings *found = NULL;
	enum hv_rc rc = cli->n_args ? cli_check_name(cli, "VM", cli->args[0]) : HV_OK;

	if (rc == HV_OK)
		rc = secure_boot_view(cli, cli->n_args ? cli->args[0] : "", false, &r);
	if (rc == HV_OK)
		rc = secure_boot_survey(cli, r->secure_boot, false, &found);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, r, json_of(&found->base), false);
	else
		print_status(cli, found);
	return HV_OK;
}

static Hv__BootCertificateItem *item_of(const Hv__BootCertificate *certificate, bool stored)
{
	Hv__BootCertificateItem *item = MESSAGE_NEW(boot_certificate_item);
	uint8_t digest[SHA256_DIGEST_SIZE];
	struct sha256_ctx sum;

	sha256_init(&sum);
	sha256_update(&sum, certificate->der.len, certificate->der.data);
	sha256_digest(&sum, sizeof(digest), digest);
	item->name = hv_xstrdup(certificate->name);
	item->variable = hv_xstrdup(certificate->kek ? "KEK" : "db");
	item->subject = boot_certificate_subject(certificate);
	item->sha256 = hex_of(digest, sizeof(digest));
	item->source = hv_xstrdup(stored ? "cluster" : "package");
	return item;
}

static void print_list(struct cli *cli, const Hv__BootCertificateList *list)
{
	struct table t;

	table_init(&t, 0, "NAME|SOURCE|SHA256");
	for (size_t i = 0; i < list->n_certificates; i++) {
		table_cell(&t, PLAIN, "%s", list->certificates[i]->name);
		table_cell(&t, PLAIN, "%s", list->certificates[i]->source);
		table_cell(&t, PLAIN, "%s", list->certificates[i]->sha256);
	}
	if (list->n_certificates)
		table_print(&t, &cli->out);
	else
		out_text(&cli->out, PLAIN, "There are no certificates: see '" ADD_HELP "'.\n");
	table_done(&t);
}

enum hv_rc cmd_secure_boot_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_message_ Hv__BootCertificateList *list = MESSAGE_NEW(boot_certificate_list);
	_cleanup_message_ Hv__BootCertificateAdd *all = NULL;
	enum hv_rc rc = secure_boot_view(cli, NULL, false, &r);
	size_t stored;

	if (rc != HV_OK)
		return rc;
	stored = r->secure_boot->n_certificates;
	all = boot_certificates_complete(r->secure_boot->certificates, stored, BOOT_PACKAGE_FOLDER);
	for (size_t i = 0; i < all->n_certificates; i++)
		MESSAGE_APPEND(list, certificates, item_of(all->certificates[i], i < stored));
	if (cli->options.json) {
		json_show(cli, r, json_of(&list->base), false);
		return HV_OK;
	}
	show_stale(cli, r);
	print_list(cli, list);
	return HV_OK;
}

static enum hv_rc read_certificates(struct cli *cli, const char *path, Hv__BootCertificateAdd *add)
{
	_cleanup_free_ char *data = NULL, *why = NULL;
	size_t len;
	enum hv_rc rc = file_read_bytes(path, cli->in, BOOT_FILE_MAX, &data, &len, &why);
	const char *fault;

	if (rc != HV_OK)
		return cli_fail(cli, rc, ADD_HELP, "%s", why);
	fault = boot_certificates_read(data, len, cli->options.kek, add);
	if (fault)
		return cli_fail(cli, HV_BAD_INPUT, ADD_HELP, "%s %s",
				strcmp(path, "-") == 0 ? "the input" : path, fault);
	return HV_OK;
}

enum hv_rc cmd_secure_boot_add(struct cli *cli)
{
	_cleanup_message_ Hv__BootCertificateAdd *add = MESSAGE_NEW(boot_certificate_add);
	_cleanup_buffer_ struct buffer names = {0};
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++)
		rc = read_certificates(cli, cli->args[i], add);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < add->n_certificates; i++)
		buffer_join(&names, ", ", "%s", add->certificates[i]->name);
	command.body_case = HV__COMMAND__BODY_BOOT_CERTIFICATE_ADD;
	command.boot_certificate_add = add;
	rc = cli_command(cli, &command,
			 &(struct request_words){
			     .subject = names.data, .done = "added", .look = ALL_CERTIFICATES});
	if (rc == HV_OK)
		secure_boot_warn(cli, NULL);
	return rc;
}

enum hv_rc cmd_secure_boot_remove(struct cli *cli)
{
	const struct request_words words = {
	    .subject = cli->args[0], .done = "removed", .look = ALL_CERTIFICATES};
	Hv__BootCertificateRemove body = HV__BOOT_CERTIFICATE_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "certificate", cli->args[0]);

	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_BOOT_CERTIFICATE_REMOVE;
	command.boot_certificate_remove = &body;
	return rc == HV_OK ? cli_command(cli, &command, &words) : rc;
}

/* ---- vm enrol */

/* A VM that clusterd refuses anyway needs no question. */
enum hv_rc loss_of_sealed_keys(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_vm(cli, false, false, &r);

	if (rc != HV_OK)
		return rc;
	if (!r->vm_show->secure_boot)
		return cli_fail(cli, HV_REFUSED, "hvcluster secure-boot status",
				"VM %s has no Secure Boot", cli->args[0]);
	if (*r->vm_show->vm->node)
		return cli_fail(cli, HV_REFUSED, "hvcluster vm stop VM --wait",
				"the certificates cannot change while the VM runs: suspend "
				"BitLocker in the guest, and stop the VM first");
	loss_add(loss,
		 "VM %s gets new certificates. BitLocker and the like will ask for their recovery "
		 "key, unless they were suspended before the shutdown.",
		 cli->args[0]);
	return HV_OK;
}

enum hv_rc cmd_vm_enrol(struct cli *cli)
{
	const Hv__VmChange change = HV__VM_CHANGE__INIT;
	enum hv_rc rc = confirm_script(cli);

	return rc == HV_OK ? change_send(cli, &change, 1, "enrolled") : rc;
}
