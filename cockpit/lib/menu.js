// SPDX-License-Identifier: GPL-2.0-or-later
// A button with a menu of actions. The open menu is drawn above the page, so that no table clips it.
import { h, redraw } from "./dom.js";
import { icon } from "./icons.js";
import { button } from "./widgets.js";

/**
 * A reason greys an item out. A line stands above one that begins a group.
 * @typedef {{label: string, run: () => unknown, danger?: boolean, reason?: string | false, beginsGroup?: boolean}} MenuItem
 */

const MARGIN_PX = 8;

/** @type {{key: string, label: string, items: MenuItem[], opener: HTMLElement} | null} */
let open = null;
/**
 * How often this drawing has had each label. Two rows may have the same, and a menu must keep its own row's items.
 * @type {Map<string, number>}
 */
const drawn = new Map();

function close() {
    open?.opener.focus({ preventScroll: true });
    open = null;
    redraw();
}

document.addEventListener("pointerdown", ({ target }) => {
    if (open && target instanceof Element && !target.closest("[role=menu]") && !open.opener.contains(target)) close();
});

/**
 * Draws nothing if no item is left.
 * @param {string} label
 * @param {(MenuItem | false | "" | null | undefined)[]} candidates
 * @param {string} [text] on the button, instead of three dots
 */
export function menu(label, candidates, text) {
    const items = candidates.flatMap((item) => item || []);
    drawn.set(label, (drawn.get(label) ?? 0) + 1);
    const key = `${drawn.get(label)} ${label}`;
    const expanded = open?.key === key;
    if (open && expanded) open.items = items;
    const onclick = (/** @type {{currentTarget: HTMLElement}} */ event) => {
        open = open?.key === key ? null : { key, label, items, opener: event.currentTarget };
    };
    const props = { type: "button", "aria-label": label, "aria-haspopup": "menu", "aria-expanded": expanded, onclick };
    return items.length > 0 && h(`button.button.${text ? "secondary" : "plain"}`, props, text, icon(text ? "down" : "more"));
}

/** The items of all groups, for one menu. @param {(MenuItem | false)[][]} groups */
export function parted(groups) {
    return groups.flatMap((group) => group.flatMap((item) => item || []).map((item, i) => ({ ...item, beginsGroup: i === 0 })));
}

/**
 * An item as a button of its own.
 * @param {MenuItem | false} item
 * @param {Parameters<typeof button>[2]} [kind]
 * @param {import("./dom.js").Props} [props]
 */
export function itemButton(item, kind, props) {
    return item && button(item.label, item.run, kind, { disabled: Boolean(item.reason), title: item.reason || null, ...props });
}

/** @param {KeyboardEvent & {currentTarget: HTMLElement}} event */
function onkeydown(event) {
    const items = Array.from(event.currentTarget.querySelectorAll("button")).filter((item) => !item.disabled);
    const at = items.findIndex((item) => item === document.activeElement);
    const next = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
    if (event.key === "Escape" || event.key === "Tab") close();
    if (next === undefined) return;
    event.preventDefault();
    items[(next + items.length) % items.length]?.focus();
}

/** @param {HTMLElement} element @param {HTMLElement} opener */
function show(element, opener) {
    const place = () => {
        const { left, right, top, bottom } = opener.getBoundingClientRect();
        const fitsBelow = bottom + element.offsetHeight + MARGIN_PX <= innerHeight;
        // A long menu stands beside its button. Over the button, it would take the second click of a double click.
        const edge = fitsBelow || element.offsetHeight + MARGIN_PX <= top ? right : left;
        element.style.left = `${Math.max(MARGIN_PX, edge - element.offsetWidth)}px`;
        element.style.top = `${fitsBelow ? bottom : Math.max(MARGIN_PX, top - element.offsetHeight)}px`;
    };
    place();
    (/** @type {HTMLElement | null} */ (element.querySelector("button:enabled")) ?? element).focus();
    document.addEventListener("scroll", place, true);
    return () => document.removeEventListener("scroll", place, true);
}

/** @param {MenuItem} item */
function itemView({ label, run, danger, reason, beginsGroup }) {
    const onclick = () => {
        close();
        run();
    };
    const props = { key: label, role: "menuitem", tabindex: -1, "aria-label": label, disabled: Boolean(reason), onclick };
    return h(beginsGroup ? "button.begins-group" : "button",
        { ...props, class: danger && "tone-error", "aria-description": reason || null },
        label, reason && h("small", {}, reason));
}

export function menuView() {
    drawn.clear();
    if (!open?.opener.isConnected || !open.items.length) open = null;
    if (!open) return null;
    const { label, items, opener } = open;
    const onmount = (/** @type {HTMLElement} */ element) => show(element, opener);
    return h("div.menu", { key: label, role: "menu", tabindex: -1, "aria-label": label, onkeydown, onmount }, items.map(itemView));
}
