/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps before a change touches anything. A fault that the old definition has, too, is no reason
 * to refuse the new one: otherwise a broken VM could not be repaired piece by piece.
 */
#include "hypervisor/change/apply.h"
#include "hypervisor/compat/can_run.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/compat/qemu_command.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/volume_step.h"
#include "hypervisor/xml/live_xml.h"
#include "storage/qemu_img.h"

#include <errno.h>
#include <libxml/relaxng.h>
#include <string.h>

#define SCHEMA "/usr/share/libvirt/schemas/domain.rng"

xmlDocPtr change_read_live(virDomainPtr domain)
{
	_cleanup_free_ char *xml = live_xml(domain, 0);

	return tree_read(xml);
}

/* libvirt makes QEMU's command line, with all checks of a start, and starts nothing. */
char *change_objection(virConnectPtr v, const char *xml)
{
	_cleanup_free_ char *prepared = NULL, *note = NULL, *command = NULL;
	char *why = NULL;

	if (domain_xml_prepare(xml, strlen(xml), host_has_kvm(), &prepared, &note, &why) != HV_OK)
		return why;
	host_open_xml(&(struct opening){.purpose = OPEN_CHECK, .v = v}, &prepared);
	command = qemu_command_of(v, prepared);
	return command ? NULL : hv_xstrdup(conn_error());
}

char *change_new_objection(virConnectPtr v, const char *old_xml, const char *xml)
{
	_cleanup_free_ char *objection = change_objection(v, xml);
	_cleanup_free_ char *before = objection ? change_objection(v, old_xml) : NULL;

	return before && strcmp(before, objection) == 0 ? NULL : steal_ptr(objection);
}

static void on_schema_error(void *list, xmlErrorPtr error)
{
	apply_say(list, "%.*s", (int)strcspn(error->message, "\n"), error->message);
}

/* libvirt ignores elements that it does not know, so only the schema finds a misspelt one. */
static bool breaks_schema(const char *old_xml, const char *new_xml, char why[HV_TEXT_MAX])
{
	_cleanup_doc_ xmlDocPtr old = tree_read(old_xml);
	_cleanup_doc_ xmlDocPtr new = tree_read(new_xml);
	xmlRelaxNGParserCtxtPtr parser = xmlRelaxNGNewParserCtxt(SCHEMA);
	xmlRelaxNGPtr schema = xmlRelaxNGParse(parser);
	xmlRelaxNGValidCtxtPtr validator = schema ? xmlRelaxNGNewValidCtxt(schema) : NULL;
	bool breaks;

	xmlRelaxNGSetValidStructuredErrors(validator, on_schema_error, why);
	breaks = validator && xmlRelaxNGValidateDoc(validator, old) == 0 &&
		 xmlRelaxNGValidateDoc(validator, new) > 0;
	xmlRelaxNGFreeValidCtxt(validator);
	xmlRelaxNGFree(schema);
	xmlRelaxNGFreeParserCtxt(parser);
	return breaks;
}

/* A stopped VM would find a wrong format only at its next start. */
static enum job_step check_image(struct step *s, const Hv__VmChange *change)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(change->xml);
	_cleanup_free_ char *why = NULL;
	struct disk_image image;

	if (qemu_img_info(change->source,
			  tree_get(device_find_source(doc, change->source), "driver", "type"),
			  &image, &why) != HV_OK)
		return job_finish(s->job, HV_BAD_INPUT, "%s", why);
	return step_done(s);
}

static enum job_step check_volume(struct step *s, const Hv__VmChange *change)
{
	if (strcmp(change->verb, "media insert") == 0)
		return volume_step_xml(s, VOLUME_SIZE, change->rbd_disk, 0);
	return *change->new_file
		   ? step_done(s)
		   : volume_step_xml(s,
				     *change->old_file ? VOLUME_CHECK_REMOVABLE : VOLUME_CHECK_IDLE,
				     change->rbd_disk, 0);
}

/* The host that took the command has resolved the volume, and may have its pool in another folder. */
static bool deletes_other_file(const char *xml, const Hv__VmChange *change)
{
	_cleanup_doc_ xmlDocPtr doc = pool_disks_resolved(tree_read(xml));

	return strcmp(change->verb, "disk remove") == 0 && *change->old_file &&
	       !device_find_source(doc, change->old_file);
}

enum job_step change_check(struct step *s)
{
	const Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);
	_cleanup_free_ char *objection =
	    s->state ? NULL : change_new_objection(s->v, s->xml, change->xml);
	char why[HV_TEXT_MAX] = "";

	if (!change_is_current(change, s->xml))
		return job_finish(s->job, HV_REFUSED, CHANGE_STALE);
	if (objection)
		return job_finish(s->job, HV_BAD_XML, "libvirt refuses the new definition: %s",
				  objection);
	if (strcmp(change->verb, "vm edit") == 0 && breaks_schema(s->xml, change->xml, why))
		return job_finish(s->job, HV_BAD_XML, "the XML does not match libvirt's schema: %s",
				  why);
	if (*change->rbd_disk)
		return check_volume(s, change);
	if (deletes_other_file(s->xml, change))
		return job_finish(s->job, HV_REFUSED,
				  "the pool of %s is not active on the VM's host, or has another "
				  "folder there: leave out --delete",
				  change->device);
	if (*change->new_file && file_call(FILE_LINK_MODE, change->new_file, NULL))
		return job_finish(s->job, HV_EXISTS,
				  "%s exists already: 'hvcluster disk attach' adds such a file",
				  change->new_file);
	if (*change->new_file && errno != ENOENT)
		return job_finish(s->job, HV_IO, "%s: %m", change->new_file);
	return strcmp(change->verb, "disk attach") == 0 && !change->skip_hosts
		   ? check_image(s, change)
		   : step_done(s);
}

static bool has_obstacle(const Hv__CanRunAnswer *answer, const char *text)
{
	for (size_t i = 0; i < answer->n_obstacles; i++)
		if (strcmp(answer->obstacles[i]->text, text) == 0)
			return true;
	return false;
}

enum job_step change_hosts(struct step *s)
{
	Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);
	_cleanup_(can_run_done) Hv__CanRunAnswer old = {0};
	_cleanup_(can_run_done) Hv__CanRunAnswer new = {0};
	Hv__CanRunQuery query = HV__CAN_RUN_QUERY__INIT;

	query.xml = change->xml;
	query.new_files = &change->new_file;
	query.n_new_files = *change->new_file == '/' ? 1 : 0;
	can_run(s->v, &query, &new);
	for (size_t i = 0; !s->domain && i < new.n_obstacles; i++)
		if (strcmp(new.obstacles[i]->kind, "excluded") == 0) /* the VM never runs here */
			return step_done(s);
	query.xml = (char *)s->xml;
	query.n_new_files = 0;
	if (new.n_obstacles)
		can_run(s->v, &query, &old);
	for (size_t i = 0; i < new.n_obstacles; i++)
		if (!has_obstacle(&old, new.obstacles[i]->text))
			return job_finish(s->job, HV_REFUSED,
					  "%s. Provide it on every host, or give --skip-host-check "
					  "if the VM never runs there",
					  new.obstacles[i]->text);
	return step_done(s);
}

char *change_start_obstacle(const struct step *s, const char *xml)
{
	_cleanup_(can_run_done) Hv__CanRunAnswer answer = {0};
	Hv__CanRunQuery query = HV__CAN_RUN_QUERY__INIT;

	query.xml = (char *)xml;
	can_run(s->v, &query, &answer);
	return answer.n_obstacles ? hv_xstrdup(answer.obstacles[0]->text)
				  : change_new_objection(s->v, s->xml, xml);
}
