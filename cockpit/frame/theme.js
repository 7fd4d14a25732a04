// SPDX-License-Identifier: GPL-2.0-or-later
// Light or dark, as chosen in Cockpit's menu Session.

const systemDark = matchMedia("(prefers-color-scheme: dark)");

function apply(style = localStorage.getItem("shell:style") ?? "auto") {
    document.documentElement.classList.toggle("dark", style === "dark" || (style === "auto" && systemDark.matches));
}

export function followTheme() {
    apply();
    systemDark.addEventListener("change", () => apply());
    addEventListener("storage", () => apply());
    addEventListener("cockpit-style", (event) => apply(/** @type {CustomEvent} */ (event).detail.style));
}
