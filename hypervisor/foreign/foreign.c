/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/foreign/foreign.h"

#include "base/text.h"
#include "base/utf8.h"
#include "proto/tags.h"

#include <ctype.h>

#define VMS_MAX 64
#define DROPPED_MAX 100
#define GROUP_LINE_MAX 200
#define MAC_DIGITS 12

Hv__ForeignVm *foreign_add_vm(Hv__VmPlan *plan)
{
	if (plan->n_foreign == VMS_MAX)
		fail(HV_LIMIT, "the file defines more than %d VMs", VMS_MAX);
	MESSAGE_APPEND(plan, foreign, MESSAGE_NEW(foreign_vm));
	return plan->foreign[plan->n_foreign - 1];
}

Hv__ForeignDisk *foreign_add_disk(Hv__ForeignVm *vm)
{
	if (vm->n_disks == FOREIGN_DEVICES_MAX)
		fail(HV_LIMIT, "the VM has more than %d disks", FOREIGN_DEVICES_MAX);
	MESSAGE_APPEND(vm, disks, MESSAGE_NEW(foreign_disk));
	return vm->disks[vm->n_disks - 1];
}

Hv__ForeignNic *foreign_add_nic(Hv__ForeignVm *vm)
{
	if (vm->n_nics == FOREIGN_DEVICES_MAX)
		fail(HV_LIMIT, "the VM has more than %d network interfaces", FOREIGN_DEVICES_MAX);
	MESSAGE_APPEND(vm, nics, MESSAGE_NEW(foreign_nic));
	return vm->nics[vm->n_nics - 1];
}

void foreign_set(char **field, const char *text)
{
	char clean[HV_TEXT_MAX];

	utf8_copy_lines(clean, sizeof(clean), text, strlen(text));
	for (char *c; (c = strchr(clean, '\n'));)
		*c = ' ';
	message_set(field, clean);
}

void foreign_set_notes(Hv__ForeignVm *vm, const char *text)
{
	const char *begin = text + strspn(text, " \t\n");
	size_t len = strlen(begin);
	char clean[NOTES_MAX + 1];

	while (len && strchr(" \t\n", begin[len - 1]))
		len--;
	utf8_copy_lines(clean, sizeof(clean), begin, len);
	message_set(&vm->notes, clean);
	if (len >= sizeof(clean))
		foreign_drop(vm, "the end of the notes, after %d bytes", NOTES_MAX);
}

void foreign_set_mac(Hv__ForeignVm *vm, Hv__ForeignNic *nic, const char *text)
{
	char x[MAC_DIGITS + 1] = "", mac[3 * MAC_DIGITS / 2];
	const char *c = text;
	size_t n = 0;

	for (; *c && (strchr(":-.", *c) || (isxdigit((unsigned char)*c) && n < MAC_DIGITS)); c++)
		if (!strchr(":-.", *c))
			x[n++] = (char)tolower((unsigned char)*c);
	if (!*c && n == MAC_DIGITS && strchr("02468ace", x[1]) && strspn(x, "0") < MAC_DIGITS) {
		snprintf(mac, sizeof(mac), "%.2s:%.2s:%.2s:%.2s:%.2s:%.2s", x, x + 2, x + 4, x + 6,
			 x + 8, x + 10);
		message_set(&nic->mac, mac);
	} else if (*text) {
		foreign_drop(vm, "the MAC address '%.40s', which no interface may have", text);
	}
}

void foreign_drop(Hv__ForeignVm *vm, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	if (vm->n_dropped > DROPPED_MAX || texts_have(vm->dropped, vm->n_dropped, text))
		return;
	MESSAGE_APPEND(vm, dropped, NULL);
	foreign_set(&vm->dropped[vm->n_dropped - 1],
		    vm->n_dropped > DROPPED_MAX ? "more than is listed here" : text);
}

void foreign_drop_in(Hv__ForeignVm *vm, const char *group, const char *name)
{
	_cleanup_free_ char *head = hv_xasprintf("%s:", group), *longer = NULL;
	_cleanup_free_ char *word = hv_xasprintf(" %.*s", (int)utf8_fit(name, 90), name);
	char **last = NULL;

	for (size_t i = 0; i < vm->n_dropped; i++) {
		const char *names = text_after(vm->dropped[i], head);

		if (names && foreign_has_word(names, ",", word))
			return;
		if (names)
			last = &vm->dropped[i];
	}
	if (!last || strlen(*last) + strlen(word) >= GROUP_LINE_MAX) {
		foreign_drop(vm, "%s%s", head, word);
		return;
	}
	longer = hv_xasprintf("%s,%s", *last, word);
	foreign_set(last, longer);
}

void foreign_drop_unknown(Hv__ForeignVm *vm, const char *setting, const char *value,
			  const char *instead)
{
	foreign_drop(vm, "%.80s '%.60s', which is not understood: the VM gets %s", setting, value,
		     instead);
}

void foreign_set_smbios(Hv__ForeignVm *vm, const char *key, const char *value)
{
	_cleanup_free_ char *entry = hv_xasprintf("%s=%s", key, value);
	_cleanup_free_ char *clean = utf8_line(entry, HV_TEXT_MAX - 1);

	if (!*value || texts_have(vm->smbios, vm->n_smbios, entry))
		return;
	for (size_t i = 0; i < vm->n_smbios; i++)
		if (strncmp(vm->smbios[i], entry, strlen(key) + 1) == 0) {
			foreign_drop(vm, "a second SMBIOS %s: the VM gets the first", key);
			return;
		}
	/* XML cannot hold U+FFFE and U+FFFF. */
	if (strcmp(entry, clean) == 0 && !strstr(entry, "\xef\xbf\xbe") &&
	    !strstr(entry, "\xef\xbf\xbf"))
		MESSAGE_APPEND(vm, smbios, steal_ptr(entry));
	else
		foreign_drop(
		    vm, "the SMBIOS %s, which is no short line of text: the VM gets QEMU's", key);
}

void foreign_set_topology(Hv__ForeignVm *vm, const char *cores, const char *threads)
{
	int64_t c, t;

	if (!hv_parse_number(cores, 1, INT16_MAX, &c) ||
	    !hv_parse_number(threads, 1, INT16_MAX, &t) || !vm->vcpus || vm->vcpus % (c * t)) {
		foreign_drop(vm,
			     "the topology of '%.20s' cores a socket and '%.20s' threads a core, "
			     "which does not fit %u vCPUs: the VM gets that of 'vm create'",
			     cores, threads, vm->vcpus);
		return;
	}
	vm->cores = (uint32_t)c;
	vm->threads = (uint32_t)t;
	vm->sockets = (uint32_t)(vm->vcpus / (c * t));
}

void foreign_boot_add(Hv__ForeignVm *vm, const char *key)
{
	if (!texts_have(vm->boot_order, vm->n_boot_order, key))
		MESSAGE_APPEND(vm, boot_order, hv_xstrdup(key));
}

void foreign_boot_add_nic(Hv__ForeignVm *vm, size_t index)
{
	_cleanup_free_ char *key = hv_xasprintf(FOREIGN_BOOT_NIC, index + 1);

	foreign_boot_add(vm, key);
}

void foreign_boot_add_kinds(Hv__ForeignVm *vm, const char *letters, const char *disk)
{
	size_t only = foreign_disk_index(vm, disk);

	for (const char *c = letters; *c; c++) {
		for (size_t i = 0; *c == 'c' && i < vm->n_disks; i++)
			if (i == only || (only == vm->n_disks && !foreign_is_nvram(vm->disks[i])))
				foreign_boot_add(vm, vm->disks[i]->key);
		for (size_t i = 0; *c == 'n' && i < vm->n_nics; i++)
			foreign_boot_add_nic(vm, i);
		if (*c == 'd' && vm->cdroms)
			foreign_boot_add(vm, FOREIGN_BOOT_CDROM);
	}
}

static void put_boot_disk_first(Hv__ForeignVm *vm)
{
	for (size_t i = 0; i < vm->n_boot_order; i++) {
		size_t at = foreign_disk_index(vm, vm->boot_order[i]);
		Hv__ForeignDisk *first;

		if (at == vm->n_disks)
			continue;
		first = vm->disks[at];
		memmove((void *)(vm->disks + 1), (void *)vm->disks, at * sizeof(void *));
		vm->disks[0] = first;
		first->boot = true;
		return;
	}
}

void foreign_finish(Hv__ForeignVm *vm)
{
	put_boot_disk_first(vm);
	if (vm->secure_boot && !vm->uefi)
		foreign_drop(vm, "Secure Boot: the VM has a BIOS");
	vm->secure_boot &= vm->uefi;
	if (vm->uefi && !(vm->n_disks && foreign_is_nvram(vm->disks[vm->n_disks - 1])))
		foreign_drop(vm, FOREIGN_NVRAM_LOST);
	if (vm->n_nics)
		foreign_drop(vm, "the PCI addresses: the guest may take its NICs for new ones, and "
				 "not apply their static addresses");
	if (vm->tpm)
		foreign_drop(vm, "the TPM's content: the VM gets an empty TPM 2.0, so BitLocker "
				 "asks for its recovery key");
}

bool foreign_has_word(const char *list, const char *separators, const char *word)
{
	for (size_t len; *(list += strspn(list, separators)); list += len) {
		len = strcspn(list, separators);
		if (strncasecmp(list, word, len) == 0 && !word[len])
			return true;
	}
	return false;
}

char *foreign_unescape(const char *text)
{
	char *plain = hv_xstrdup(text), *to = plain;

	for (const char *c = text; *c; c++) {
		bool escaped = *c == '%' && isxdigit((unsigned char)c[1]) &&
			       isxdigit((unsigned char)c[2]) && strncmp(c, "%00", 3) != 0;

		*to++ = (char)(escaped ? strtol((const char[]){c[1], c[2], '\0'}, NULL, 16) : *c);
		c += escaped ? 2 : 0;
	}
	*to = '\0';
	return plain;
}

bool foreign_same_file(const char *file, const char *reference)
{
	_cleanup_free_ char *plain = foreign_unescape(basename(reference));

	return strcasecmp(basename(file), basename(reference)) == 0 ||
	       strcasecmp(basename(file), plain) == 0;
}
