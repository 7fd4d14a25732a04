/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster export. */
#include "cli/access/caller.h"
#include "cli/apply/config.h"
#include "cli/apply/kind.h"
#include "cli/apply/yaml_write.h"

static json_t *exported_section(const struct kind *kind, json_t *objects, const char *only)
{
	json_auto_t *names = only ? json_pack("[o]", json_text(only)) : sorted_keys(objects);
	json_t *section;

	if (kind == &kind_settings && !only)
		return exported_object(kind->fields(), objects);
	section = json_object();
	for (size_t i = 0; text_in(names, i); i++) {
		json_t *object = json_object_get(objects, text_in(names, i));

		if (object && !json_object_get(object, ".foreign"))
			json_object_set_new(section, text_in(names, i),
					    kind == &kind_settings
						? json_incref(object)
						: exported_object(kind->fields(), object));
	}
	return section;
}

static enum hv_rc add_section(struct present *p, const struct kind *kind, const char *only,
			      json_t *document)
{
	json_auto_t *objects = json_object();
	enum hv_rc rc = kind->fetch(p, only, objects);
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster export %s", kind->name);
	const char *foreign = text_at(json_object_get(objects, only), ".foreign");

	if (rc != HV_OK)
		return rc;
	if (*foreign)
		return cli_fail(p->cli, HV_NOT_FOUND, hint, "%s %s is not exported: %s", kind->noun,
				only, foreign);
	if (only && (*only == '.' || !json_object_get(objects, only)))
		return cli_fail(p->cli, HV_NOT_FOUND, hint, "there is no %s " SUBJECT_CUT(80),
				kind->noun, only);
	json_object_set_new(document, kind->name, exported_section(kind, objects, only));
	return HV_OK;
}

/* A section that the caller may not read is left out: an empty one would mean "none" to --prune. */
static bool is_for_caller(const struct present *p, const struct kind *kind)
{
	if (p->cli->caller && p->cli->caller->role == NO_ROLE)
		return kind == &kind_vms;
	return p->admin || kind != &kind_grants;
}

enum hv_rc cmd_export(struct cli *cli)
{
	const char *section = cli->args[0], *only = cli->args[1];
	json_auto_t *document = json_pack("{si}", "format", CONFIG_FORMAT), *name = NULL;
	_cleanup_present_ struct present p;
	_cleanup_free_ char *text = NULL;
	enum hv_rc rc = HV_OK;

	present_init(&p, cli, false);
	/* Without the cluster's name, `apply --prune` refuses the file of one object. */
	if (!only)
		rc = present_cluster_name(&p, &name);
	if (name)
		json_object_set(document, "cluster", name);
	for (size_t i = 0; rc == HV_OK && kind_at(i); i++)
		if (section ? kind_at(i) == kind_find(section) : is_for_caller(&p, kind_at(i)))
			rc = add_section(&p, kind_at(i), only, document);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		present_show(&p, json_pack("{sO}", "config", document));
		return HV_OK;
	}
	text = yaml_write(document);
	fputs(text, cli->out.file);
	return HV_OK;
}
