// SPDX-License-Identifier: GPL-2.0-or-later
// Views describe elements with h(), and the document is patched to match. Elements that stay keep their focus, selection and
// scroll position. A string always becomes a text node, never markup.
// Debian 12 has no library that fits: Preact 8, Mithril 1 and Vue 2 are no longer maintained, and its React is 850 kB to load.

/** @typedef {Record<string, any>} Props */
/** @typedef {{tag: string, props: Props, children: View[], text?: string}} View */
/** @typedef {View | string | number | false | null | undefined} Leaf */
/** @typedef {Leaf | {[index: number]: Child, length: number}} Child */
/** @typedef {{id: string, node: Element | Text, props: Props, children: Mounted[], view?: View, cleanup?: () => void}} Mounted */

const SVG_TAGS = new Set(["svg", "path", "line", "rect", "circle", "g", "polyline"]);
const PROPERTIES = new Set(["value", "checked", "indeterminate", "defaultValue", "defaultChecked", "defaultSelected"]);

/**
 * Props are attributes, except for: `key`, the identity among siblings; `style`, an object; `onEVENT`, a handler; PROPERTIES;
 * and `onmount(element, update)`, which may return a function to call when the element is removed. `update(children)` redraws only
 * that element.
 * @param {string} selector a tag with classes, as "span.badge"
 * @param {Props} [props]
 * @param {...Child} children
 * @returns {View}
 */
export function h(selector, props = {}, ...children) {
    const [tag, ...classes] = selector.split(".");
    if (props.class) classes.push(props.class);
    return { tag, props: { ...props, class: classes.join(" ") || null }, children: flatten(children, []) };
}

/**
 * An absent child becomes an empty text, so that its siblings keep their positions.
 * @param {Child} child
 * @param {View[]} views
 */
function flatten(child, views) {
    if (Array.isArray(child)) child.forEach((item) => flatten(item, views));
    else if (child && typeof child === "object") views.push(/** @type {View} */ (child));
    else views.push({ tag: "", props: {}, children: [], text: child || child === 0 ? String(child) : "" });
    return views;
}

/** @param {View} view @returns {string} */
export function textOf(view) {
    return view.text ?? view.children.map(textOf).join("");
}

/** @param {Mounted} mounted @param {string} name @param {any} value */
function setProp(mounted, name, value) {
    const element = /** @type {HTMLElement} */ (mounted.node);
    const old = mounted.props[name];
    if (PROPERTIES.has(name)) {
        if (value !== undefined && Reflect.get(element, name) !== value) Reflect.set(element, name, value);
    } else if (value === old || name === "key" || name === "onmount") {
        return;
    } else if (name.startsWith("on")) {
        Reflect.set(element, name, value && ((/** @type {Event} */ event) => {
            redraw();
            value(event);
        }));
    } else if (name === "style") {
        for (const key of Object.keys({ ...old, ...value })) element.style.setProperty(key, value?.[key] ?? "");
    } else if (typeof value === "boolean" && !name.startsWith("aria-")) {
        element.toggleAttribute(name, value);
    } else if (value === null || value === undefined) {
        element.removeAttribute(name);
    } else {
        element.setAttribute(name, value);
    }
}

/** @param {string} id @param {View} view @returns {Mounted} */
function create(id, { tag, props }) {
    if (!tag) return { id, node: document.createTextNode(""), props: {}, children: [] };
    const node = SVG_TAGS.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
    /** @type {Mounted} */
    const mounted = { id, node, props: {}, children: [] };
    const update = (/** @type {Child} */ children) => (mounted.children = patchChildren(node, mounted.children, flatten(children, [])));
    if (props.onmount) queueMicrotask(() => (mounted.cleanup = props.onmount(node, update)));
    return mounted;
}

/** @param {Mounted} mounted */
function dispose(mounted) {
    mounted.children.forEach(dispose);
    if (typeof mounted.cleanup === "function") mounted.cleanup();
}

/** @param {Mounted} mounted @param {View} view */
function patch(mounted, view) {
    if (mounted.view === view) return;
    mounted.view = view;
    if (mounted.node instanceof Text) {
        if (mounted.node.data !== view.text) mounted.node.data = view.text ?? "";
        return;
    }
    // Children come first: a <select> takes a value only if it has that option.
    mounted.children = patchChildren(mounted.node, mounted.children, view.children);
    for (const name of Object.keys({ ...mounted.props, ...view.props })) setProp(mounted, name, view.props[name]);
    mounted.props = view.props;
}

/** @param {Element} parent @param {Mounted[]} before @param {View[]} views */
function patchChildren(parent, before, views) {
    const reusable = new Map(before.map((child) => [child.id, child]));
    let position = 0;
    const after = views.map((view) => {
        const id = view.props.key === undefined ? `${view.tag}@${position++}` : `${view.tag}=${view.props.key}`;
        const child = reusable.get(id) ?? create(id, view);
        reusable.delete(id);
        patch(child, view);
        return child;
    });
    const kept = new Set(after);
    for (const child of before.filter((old) => !kept.has(old))) {
        dispose(child);
        child.node.remove();
    }
    let next = parent.firstChild;
    for (const { node } of after) {
        if (node === next) next = node.nextSibling;
        else parent.insertBefore(node, next);
    }
    return after;
}

let draw = () => {};
let scheduled = false;

/** Draws the page again before the browser's next frame. */
export function redraw() {
    if (scheduled) return;
    scheduled = true;
    requestAnimationFrame(() => {
        scheduled = false;
        draw();
    });
}

/** @param {Element} root @param {() => Child} view */
export function mount(root, view) {
    /** @type {Mounted[]} */
    let children = [];
    draw = () => {
        const focused = document.activeElement;
        children = patchChildren(root, children, flatten(view(), []));
        // Moving an element, as in a table that is sorted again, takes its focus away.
        if (focused instanceof HTMLElement && document.activeElement === document.body) focused.focus({ preventScroll: true });
    };
    draw();
}
