/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/setup.h"

#include "proto/log.pb-c.h"
#include "resource/state/level.h"

bool setup_text_fits(const char *s, size_t max)
{
	if (strlen(s) > max)
		return false;
	for (; *s; s++)
		if ((unsigned char)*s < ' ' || *s == 0x7f)
			return false;
	return true;
}

bool setup_valid(const Hv__HostSetup *s)
{
	bool valid = true;

	if (!s)
		return true;
#define X(name, max) valid = valid && setup_text_fits(s->name, max);
	HOST_SETUP_TEXTS(X)
#undef X
	return valid;
}

void setup_forget(struct node *n)
{
#define X(name, max) free(n->setup.name);
	HOST_SETUP_TEXTS(X)
#undef X
	n->setup = (struct host_setup){0};
}

Hv__HostSetup setup_with_known_cpu(const struct cluster *c, const Hv__HostSetup *s,
				   const struct host_setup *known)
{
	Hv__HostSetup merged = *s;

	if (!*s->cpu_features && known->cpu_features) {
		merged.cpu_models = known->cpu_models;
		merged.cpu_features = known->cpu_features;
		merged.cpu_vendor = known->cpu_vendor;
		merged.cpu_flags = known->cpu_flags;
		merged.cpu_offers = known->cpu_offers;
		merged.machines = known->machines;
		merged.address_bits = known->address_bits;
	}
	if (!gate_open(c, GATE_CPU_VENDOR))
		merged.cpu_vendor = merged.cpu_flags = merged.cpu_offers = (char *)"";
	if (!gate_open(c, GATE_CODES))
		merged.codes = merged.lacking_at = 0;
	return merged;
}

void setup_set(const struct cluster *c, struct node *n, const Hv__HostSetup *s)
{
	struct host_setup copy;
	Hv__HostSetup merged;

	if (!s)
		return;
	merged = setup_with_known_cpu(c, s, &n->setup);
#define X(name, max) copy.name = hv_xstrdup(merged.name);
	HOST_SETUP_TEXTS(X)
#undef X
	copy.codes = merged.codes;
	copy.lacking_at = merged.lacking_at;
	setup_forget(n);
	n->setup = copy;
}

bool setup_lists(const char *list, const char *name)
{
	size_t len = strlen(name);

	for (const char *p = list; p && *p; p += strcspn(p, " "), p += *p == ' ')
		if (strcspn(p, " ") == len && strncmp(p, name, len) == 0)
			return true;
	return false;
}

char *setup_uncopied_text(const struct host_setup *s)
{
	if (!s->uncopied_vms || !*s->uncopied_vms)
		return NULL;
	return hv_xasprintf("a start on another host would miss the latest UEFI settings or TPM "
			    "state of %s %s: %s",
			    strchr(s->uncopied_vms, ' ') ? "the VMs" : "VM", s->uncopied_vms,
			    s->uncopied_text);
}
