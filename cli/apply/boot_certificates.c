/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `boot_certificates`: those that the cluster stores, not those of a host's package. */
#include "base/text.h"
#include "cli/apply/kind.h"
#include "pki/boot_certificates.h"
#include "proto/message.h"

#define KEY "certificate"

/* clang-format off */
static const struct config_field fields[] = {
	{KEY, .shape = SHAPE_CONTENT, .flags = FIELD_NEEDED | FIELD_NO_DEFAULT, .form = "FILE",
	 .help = "one X.509 certificate as PEM"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(certificate_fields, fields)

static json_t *pem_value(const Hv__BootCertificate *certificate)
{
	_cleanup_free_ char *pem = boot_certificate_pem(certificate);

	return json_string(pem);
}

static enum hv_rc fetch_certificates(struct present *p, const char *name, json_t *into)
{
	Hv__SecureBootRequest query = HV__SECURE_BOOT_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool known;
	enum hv_rc rc = present_has(p, GATE_SECURE_BOOT, &known);

	if (!known)
		return rc;
	query.without_vms = true;
	rc = present_look(p, HV__CONTROL_REQUEST__BODY_SECURE_BOOT, &query.base, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->secure_boot->n_certificates; i++) {
		const Hv__BootCertificate *one = r->secure_boot->certificates[i];

		json_object_set_new(into, one->name, json_pack("{so}", KEY, pem_value(one)));
	}
	return rc;
}

static bool is_kek(const struct plan *plan)
{
	return text_starts(plan->name, "kek-");
}

/* `secure-boot add` chooses the name, so under another one each run would add it again. */
static enum hv_rc tidy_certificate(struct plan *plan, json_t *want, const json_t *have)
{
	_cleanup_message_ Hv__BootCertificateAdd *found = MESSAGE_NEW(boot_certificate_add);
	const char *pem = text_at(want, KEY), *fault;

	if (!json_is_string(json_object_get(want, KEY)))
		return HV_OK;
	fault = boot_certificates_read(pem, strlen(pem), is_kek(plan), found);
	if (fault || found->n_certificates != 1)
		return plan_refuse(plan, HV_BAD_INPUT, "hvcluster help secure-boot add",
				   "its text %s", fault ? fault : "must have one certificate");
	if (strcmp(found->certificates[0]->name, plan->name) != 0)
		return plan_refuse(plan, HV_BAD_INPUT, "that name in the file",
				   "its name follows from its subject, and is '%s'",
				   found->certificates[0]->name);
	json_object_set_new(want, KEY, pem_value(found->certificates[0]));
	return HV_OK;
}

static void put_certificate(struct plan *plan, enum step_action action, const json_t *values)
{
	struct step *step = step_add(plan, action, "secure-boot add", NULL);

	step_word(step, "%s", step_file(step, KEY, json_object_get(values, KEY)));
	if (is_kek(plan))
		step_option(step, OPT_KEK, NULL);
}

static void add_certificate(struct plan *plan, json_t *want)
{
	put_certificate(plan, ACTION_ADD, want);
}

static enum hv_rc replace_certificate(struct plan *plan, json_t *changed, json_t *whole,
				      const json_t *have)
{
	step_add(plan, ACTION_CHANGE, "secure-boot remove", plan->name);
	put_certificate(plan, ACTION_CHANGE, changed);
	return HV_OK;
}

static void remove_certificate(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "secure-boot remove", plan->name);
}

/* Removals come first, so that the file's new VMs do not get a certificate that it prunes. */
const struct kind kind_boot_certificates = {
    .name = "boot_certificates",
    .noun = "boot certificate",
    .help = "A certificate for Secure Boot, named as in 'hvcluster secure-boot list'.",
    .fields = certificate_fields,
    .phase = PHASE_NETWORKS,
    .removal = PHASE_STORAGES,
    .fetch = fetch_certificates,
    .add = add_certificate,
    .change = replace_certificate,
    .remove = remove_certificate,
    .tidy = tidy_certificate};
