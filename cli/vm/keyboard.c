/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/keyboard.h"

#include "base/utf8.h"

#include <ctype.h>
#include <linux/input-event-codes.h>
#include <string.h>
#include <strings.h>
#include <xkbcommon/xkbcommon.h>

#define XKB_OFFSET 8 /* XKB's key codes are Linux's plus this */

struct press {
	uint8_t keys[KEYS_AT_ONCE_MAX];
	size_t count;
	bool too_many;
	bool dead; /* a dead key: its character appears after a space */
};

/* clang-format off */
/* The keys that are in the same place in every layout; with the names of virsh, QEMU and X11. */
static const struct {
	const char *names;
	uint8_t code;
} named_keys[] = {
	{"ctrl control leftctrl controll", KEY_LEFTCTRL}, {"rightctrl ctrlr controlr", KEY_RIGHTCTRL},
	{"shift leftshift shiftl", KEY_LEFTSHIFT}, {"rightshift shiftr", KEY_RIGHTSHIFT},
	{"alt leftalt altl", KEY_LEFTALT}, {"altgr rightalt altr", KEY_RIGHTALT},
	{"win windows super meta leftmeta metal superl", KEY_LEFTMETA}, {"menu compose", KEY_COMPOSE},
	{"enter return ret", KEY_ENTER}, {"esc escape", KEY_ESC}, {"tab", KEY_TAB},
	{"space spc", KEY_SPACE}, {"backspace", KEY_BACKSPACE},
	{"del delete", KEY_DELETE}, {"ins insert", KEY_INSERT}, {"home", KEY_HOME}, {"end", KEY_END},
	{"pageup pgup", KEY_PAGEUP}, {"pagedown pgdn", KEY_PAGEDOWN},
	{"up", KEY_UP}, {"down", KEY_DOWN}, {"left", KEY_LEFT}, {"right", KEY_RIGHT},
	{"capslock", KEY_CAPSLOCK}, {"numlock", KEY_NUMLOCK}, {"scrolllock", KEY_SCROLLLOCK},
	{"sysrq print printscreen", KEY_SYSRQ}, {"pause break", KEY_PAUSE},
	{"f1", KEY_F1}, {"f2", KEY_F2}, {"f3", KEY_F3}, {"f4", KEY_F4}, {"f5", KEY_F5}, {"f6", KEY_F6},
	{"f7", KEY_F7}, {"f8", KEY_F8}, {"f9", KEY_F9}, {"f10", KEY_F10}, {"f11", KEY_F11}, {"f12", KEY_F12},
	{"kp0", KEY_KP0}, {"kp1", KEY_KP1}, {"kp2", KEY_KP2}, {"kp3", KEY_KP3}, {"kp4", KEY_KP4},
	{"kp5", KEY_KP5}, {"kp6", KEY_KP6}, {"kp7", KEY_KP7}, {"kp8", KEY_KP8}, {"kp9", KEY_KP9},
	{"kpenter", KEY_KPENTER}, {"kpdot kpdecimal", KEY_KPDOT},
	{"kpplus kpadd", KEY_KPPLUS}, {"kpminus kpsubtract", KEY_KPMINUS},
	{"kpasterisk kpmultiply", KEY_KPASTERISK}, {"kpslash kpdivide", KEY_KPSLASH},
};

/*
 * Where a character is looked for, in this order. XKB has many characters in a second place that
 * Windows and Linux's console lack: with AltGr, or on a key that not every keyboard has.
 */
static const struct place {
	bool extra_keys, altgr, shift;
} places[] = {
	{false, false, false}, {false, false, true}, {true, false, false}, {true, false, true},
	{false, true, false}, {true, true, false}, {false, true, true}, {true, true, true},
};

static const struct {
	uint32_t character;
	xkb_keysym_t symbol;
} dead_keys[] = {
	{'^', XKB_KEY_dead_circumflex}, {'`', XKB_KEY_dead_grave}, {'~', XKB_KEY_dead_tilde},
};
/* clang-format on */

enum hv_rc keyboard_init(struct keyboard *k, const char *layout, char **ret_why)
{
	struct xkb_context *context = xkb_context_new(XKB_CONTEXT_NO_ENVIRONMENT_NAMES);
	_cleanup_free_ char *name = hv_xstrdup(layout);
	const struct xkb_rule_names names = {.rules = "evdev", .model = "pc105", .layout = name};

	*k = (struct keyboard){.layout = layout};
	if (!context) {
		*ret_why = hv_xstrdup("the keyboard layouts are not installed (package xkb-data)");
		return HV_IO;
	}
	xkb_context_set_log_level(context, XKB_LOG_LEVEL_CRITICAL);
	for (char *p = name; *p; p++)
		*p = (char)tolower((unsigned char)*p);
	if (*name && !name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-()")])
		k->keymap = xkb_keymap_new_from_names(context, &names, XKB_KEYMAP_COMPILE_NO_FLAGS);
	xkb_context_unref(context);
	if (k->keymap)
		return HV_OK;
	*ret_why =
	    hv_xasprintf("there is no keyboard layout '%s': layouts have XKB's names, such as "
			 "us, gb, de, fr or ch(fr)",
			 layout);
	return HV_BAD_INPUT;
}

void keyboard_done(struct keyboard *k)
{
	xkb_keymap_unref(k->keymap);
	explicit_bzero(k, sizeof(*k)); /* the keys may be a password */
}

static void hold(struct press *p, uint8_t key)
{
	if (memchr(p->keys, key, p->count))
		return;
	if (p->count < KEYS_AT_ONCE_MAX)
		p->keys[p->count++] = key;
	else
		p->too_many = true;
}

static enum hv_rc add_press(struct keyboard *k, const struct press *p, char **ret_why)
{
	if (k->presses == KEY_PRESSES_MAX) {
		*ret_why = hv_xasprintf("one command presses at most %d keys", KEY_PRESSES_MAX);
		return HV_TOO_LARGE;
	}
	memcpy(k->codes + k->len, p->keys, p->count);
	k->len += p->count;
	k->codes[k->len++] = 0;
	k->presses++;
	return HV_OK;
}

/* ---- characters */

static bool is_in_place(unsigned key, const struct place *place)
{
	if (place->extra_keys)
		return key == KEY_102ND || key == KEY_RO || key == KEY_YEN;
	return key <= KEY_SLASH || key == KEY_SPACE;
}

static bool is_dead_key_of(xkb_keysym_t symbol, uint32_t character)
{
	for (size_t i = 0; i < ARRAY_SIZE(dead_keys); i++)
		if (dead_keys[i].symbol == symbol)
			return dead_keys[i].character == character;
	return false;
}

/* 0: no key of that place gives the character. */
static uint8_t find_key(const struct keyboard *k, const struct place *place, uint32_t character,
			bool *ret_dead)
{
	struct xkb_state *state = xkb_state_new(k->keymap);
	uint8_t found = 0;

	hv_assert(state);
	if (place->altgr)
		xkb_state_update_key(state, KEY_RIGHTALT + XKB_OFFSET, XKB_KEY_DOWN);
	if (place->shift)
		xkb_state_update_key(state, KEY_LEFTSHIFT + XKB_OFFSET, XKB_KEY_DOWN);
	for (uint8_t key = KEY_1; !found && key <= KEY_YEN; key++) {
		xkb_keysym_t symbol = xkb_state_key_get_one_sym(state, key + XKB_OFFSET);

		*ret_dead = is_dead_key_of(symbol, character);
		if (is_in_place(key, place) &&
		    (*ret_dead || xkb_keysym_to_utf32(symbol) == character))
			found = key;
	}
	xkb_state_unref(state);
	return found;
}

static enum hv_rc hold_character(const struct keyboard *k, uint32_t character, struct press *p,
				 char **ret_why)
{
	char text[8] = "";

	if (character == '\n' || character == '\t') {
		hold(p, character == '\n' ? KEY_ENTER : KEY_TAB);
		return HV_OK;
	}
	for (size_t i = 0; character >= ' ' && i < ARRAY_SIZE(places); i++) {
		uint8_t key = find_key(k, &places[i], character, &p->dead);

		if (!key)
			continue;
		if (places[i].altgr)
			hold(p, KEY_RIGHTALT);
		if (places[i].shift)
			hold(p, KEY_LEFTSHIFT);
		hold(p, key);
		return HV_OK;
	}
	if (character >= ' ')
		xkb_keysym_to_utf8(xkb_utf32_to_keysym(character), text, sizeof(text));
	*ret_why =
	    hv_xasprintf("the layout %s has no key for '%s' (U+%04X)", k->layout, text, character);
	return HV_BAD_INPUT;
}

static enum hv_rc type_character(struct keyboard *k, uint32_t character, char **ret_why)
{
	struct press p = {0};
	enum hv_rc rc = hold_character(k, character, &p, ret_why);

	if (rc == HV_OK)
		rc = add_press(k, &p, ret_why);
	if (rc == HV_OK && p.dead)
		rc = add_press(k, &(struct press){.keys = {KEY_SPACE}, .count = 1}, ret_why);
	return rc;
}

enum hv_rc keyboard_type(struct keyboard *k, const char *text, char **ret_why)
{
	enum hv_rc rc = HV_OK;

	for (size_t n = 0; rc == HV_OK && *text; text += n) {
		uint32_t character;

		n = utf8_decode((const uint8_t *)text, &character);
		if (!n) {
			*ret_why = hv_xstrdup("the text is not UTF-8");
			return HV_BAD_INPUT;
		}
		rc = type_character(k, character, ret_why);
	}
	return rc;
}

/* ---- names of keys */

static uint8_t find_named(const char *name)
{
	size_t len = strlen(name);

	for (size_t i = 0; i < ARRAY_SIZE(named_keys); i++)
		for (const char *p = named_keys[i].names; *p; p += strspn(p, " ")) {
			size_t n = strcspn(p, " ");

			if (n == len && strncasecmp(p, name, n) == 0)
				return named_keys[i].code;
			p += n;
		}
	return 0;
}

/* The character that `name` is, or that XKB calls so ("minus"); 0: none. */
static uint32_t character_of(const char *name)
{
	uint32_t character = 0;

	if (*name && utf8_decode((const uint8_t *)name, &character) == strlen(name))
		return character;
	if (isdigit((unsigned char)*name)) /* XKB would read "0x41" as a number */
		return 0;
	return xkb_keysym_to_utf32(xkb_keysym_from_name(name, XKB_KEYSYM_CASE_INSENSITIVE));
}

/* virsh writes "KEY_CAPSLOCK" and "KEY_DOT", QEMU "caps_lock" and "dot". Malloc'ed. */
static char *plain_name(const char *name)
{
	char *plain = hv_xstrdup(name), *to = plain;

	for (const char *at = strncasecmp(name, "KEY_", 4) == 0 ? name + 4 : name; *at; at++)
		if (*at != '_' || !name[1])
			*to++ = *at;
	*to = '\0';
	if (strcasecmp(plain, "dot") == 0)
		memcpy(plain, ".", sizeof("."));
	return plain;
}

static enum hv_rc hold_named(const struct keyboard *k, const char *name, struct press *p,
			     char **ret_why)
{
	_cleanup_free_ char *plain = plain_name(name);
	uint8_t key = find_named(plain);
	uint32_t character = character_of(plain);

	if (key) {
		hold(p, key);
		return HV_OK;
	}
	if (character >= ' ') /* Ctrl-C has no Shift */
		return hold_character(
		    k, character < 128 ? (uint32_t)tolower((int)character) : character, p, ret_why);
	*ret_why = hv_xasprintf("there is no key '%s'; a text needs --text", name);
	return HV_BAD_INPUT;
}

enum hv_rc keyboard_press(struct keyboard *k, const char *combination, char **ret_why)
{
	const char *rest = combination;
	struct press p = {0};
	uint32_t character = 0;

	if (*rest && utf8_decode((const uint8_t *)rest, &character) == strlen(rest))
		return type_character(k, character, ret_why);
	do {
		/* A name has at least one character, which may be a separator: "ctrl-+". */
		size_t n = *rest ? 1 + strcspn(rest + 1, "-+") : 0;
		_cleanup_free_ char *name = hv_xstrndup(rest, n);
		enum hv_rc rc = hold_named(k, name, &p, ret_why);

		if (rc != HV_OK)
			return rc;
		rest += n;
	} while (*rest++);
	if (!p.too_many)
		return add_press(k, &p, ret_why);
	*ret_why = hv_xasprintf("'%s' has more than %d keys", combination, KEYS_AT_ONCE_MAX);
	return HV_BAD_INPUT;
}
