/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/foreign/foreign.h"

#include "base/text.h"
#include "base/utf8.h"
#include "proto/tags.h"

#include <ctype.h>

#define VMS_MAX 64
#define DROPPED_MAX 100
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

void foreign_boot_from(Hv__ForeignVm *vm, size_t disk)
{
	Hv__ForeignDisk *first = vm->disks[disk];

	memmove((void *)(vm->disks + 1), (void *)vm->disks, disk * sizeof(void *));
	vm->disks[0] = first;
	first->boot = true;
}

void foreign_finish(Hv__ForeignVm *vm)
{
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
		if (len == strlen(word) && strncasecmp(list, word, len) == 0)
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
