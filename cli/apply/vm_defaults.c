/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The defaults of a VM's keys (defaults.h), which depend on how its entry would make it. */
#include "cli/apply/defaults.h"
#include "cli/apply/firewall.h"
#include "cli/apply/vm.h"
#include "cli/parse/values.h"
#include "proto/granted.h"
#include "proto/guest_os.h"
#include "proto/project_limits.h"

#define MAXIMA "max_memory,max_vcpus"
#define FIRMWARE "firmware,secure_boot,tpm"
#define RESETS "guest_panic,guest_watchdog" /* `vm create` sets them */
#define HARDWARE "memory,vcpus,os,cpu_model,boot,drives," MAXIMA "," FIRMWARE

/* An export leaves out only the plain defaults, also of a clone. */
static bool is_exported(const json_t *want)
{
	return *text_at(want, "uuid") && json_object_get(want, "memory") &&
	       json_object_get(want, "vcpus") &&
	       (*text_at(want, "xml") ||
		(json_object_get(want, "tags") && json_object_get(want, "nics")));
}

const char *vm_defaults_source(const json_t *want, const json_t *have)
{
	return is_exported(want) || *text_at(want, "xml") ? "" : text_at(have, "template");
}

static void set_unknown(json_t *have, const char *keys)
{
	EACH_TAG (key, keys)
		default_set(have, key, NULL);
}

static void inherit(const struct config_field *fields, json_t *part, const json_t *source)
{
	EACH_FIELD (f, fields)
		default_set(part, f->name, json_incref(json_object_get(source, f->name)));
}

/* Without a `source` nothing is known. A device that the source lacks has the plain defaults. */
static void as_copy(json_t *have, const json_t *source)
{
	const char *target;
	json_t *part;
	size_t i;

	EACH_FIELD (f, vm_fields())
		if ((f->flags & (FIELD_RESOURCE | FIELD_ATTRIBUTE)) ||
		    strcmp(f->name, "cdroms") == 0)
			default_set(have, f->name, json_incref(json_object_get(source, f->name)));
	set_unknown(have, MAXIMA);
	json_object_foreach(json_object_get(have, "disks"), target, part)
	{
		const json_t *its = json_object_get(json_object_get(source, "disks"), target);

		if (its || !source)
			inherit(disk_fields, part, its);
	}
	json_array_foreach(json_object_get(have, "nics"), i, part)
	{
		const json_t *its = json_array_get(json_object_get(source, "nics"), i);

		if (its || !source)
			inherit(nic_fields, part, its);
	}
}

/* The XML has the hardware, and its devices may forbid live migration. */
static void as_added(json_t *have)
{
	as_copy(have, NULL);
	EACH_FIELD (f, vm_fields())
		if ((f->flags & FIELD_ATTRIBUTE) && strcmp(f->name, "live_migration") != 0)
			json_object_del(json_object_get(have, ".default"), f->name);
}

static void as_created(const json_t *want, json_t *have)
{
	const struct guest_os *os = guest_os_find(text_at(want, "os"));
	uint64_t memory =
	    size_at(want, "memory") ? size_at(want, "memory") : value_bytes(os->memory);
	int64_t vcpus = number_at(want, "vcpus") ? number_at(want, "vcpus") : os->vcpus;

	default_set(have, "memory", value_of_size(memory));
	default_set(have, "max_memory", value_of_size(memory));
	default_set(have, "vcpus", json_integer(vcpus));
	default_set(have, "max_vcpus", json_integer((os->hyperv ? 1 : 2) * vcpus));
	if (os->secure)
		set_unknown(have, FIRMWARE);
	if (is_exported(want))
		return;
	default_set(have, "drives", json_integer(os->drives));
	EACH_TAG (key, RESETS)
		default_set(have, key, json_string("reset"));
}

static bool has_named_devices(const json_t *vm)
{
	return *text_at(vm, "devices") && !is_at(vm, "devices", "none");
}

/* A file that does not name a project's limits does not lift them. */
static void keep_limits(json_t *have)
{
	const char *target;
	json_t *part;
	size_t i;

	set_unknown(have, "cpu_weight,cpu_limit");
	json_object_foreach(json_object_get(have, "disks"), target, part)
	{
		set_unknown(part, "iops,throughput");
	}
	json_array_foreach(json_object_get(have, "nics"), i, part)
	{
		set_unknown(part, "inbound,outbound");
	}
}

void vm_defaults(const json_t *want, json_t *have, const json_t *source)
{
	if (*vm_defaults_source(want, have))
		as_copy(have, source);
	else if (*text_at(want, "xml") && !is_exported(want))
		as_added(have);
	else if (is_exported(want) || json_object_get(have, ".origin"))
		as_created(want, have);
	else
		set_unknown(have, HARDWARE "," RESETS);
	vm_firewall_defaults(have, source);
	set_unknown(have, "hugepages"); /* exports of 0.18.0 lack the key */
	if (*text_at(have, ".role") || strstr(text_at(have, "xml"), LIMITS_NAMESPACE))
		keep_limits(have);
	/* A VM's first device turns it off. A clone that inherits devices inherits this, too. */
	if (has_named_devices(want) && !has_named_devices(source))
		default_set(have, "live_migration", json_false());
	/* These keys need others. */
	if (flag_at(want, "secure_boot"))
		set_unknown(have, "firmware");
	if (json_array_size(json_object_get(want, "cdroms")) > 1)
		set_unknown(have, "drives");
	default_set(have, "state",
		    flag_at(want, "is_template") || flag_at(have, "is_template")
			? NULL
			: json_string("running"));
	EACH_FIELD (f, vm_fields())
		if (*text_at(have, ".role") && !granted_key(f->name) &&
		    !tags_have("state,cdroms", f->name))
			set_unknown(have, f->name);
}
