// SPDX-License-Identifier: GPL-2.0-or-later
import js from "@eslint/js";

const markupSinks = "/^(innerHTML|outerHTML|insertAdjacentHTML|setHTML(Unsafe)?|parseHTMLUnsafe|createContextualFragment|DOMParser|srcdoc)$/";
const textOnly = "Text must never become markup: use textContent.";
const cliOnly = "The page talks to the host only through cockpit.spawn, with an argument array.";

export default [js.configs.recommended, {
    linterOptions: { noInlineConfig: true },
    rules: {
        "no-undef": "off", // tsc knows the browser's globals
        "no-unused-vars": ["error", { argsIgnorePattern: "^_" }],
        "eqeqeq": ["error", "smart"],
        "no-var": "error",
        "prefer-const": "error",
        "max-len": ["error", 140],
        "max-lines": ["error", 300],
        "max-lines-per-function": ["error", 70],
        "no-script-url": "error",
        "no-restricted-globals": ["error", "eval", "Function",
            ...["fetch", "XMLHttpRequest", "EventSource"].map(name => ({ name, message: cliOnly }))],
        "no-restricted-properties": ["error",
            { object: "document", property: "write", message: textOnly },
            { object: "document", property: "writeln", message: textOnly },
            { object: "cockpit", property: "script", message: cliOnly }],
        "no-restricted-syntax": ["error", { selector: `Identifier[name=${markupSinks}], Literal[value=${markupSinks}]`, message: textOnly }],
    },
}, {
    // After a lost connection only a request to Cockpit's web server can tell that the host is back.
    // The stand-in for Cockpit is what talks to the remote API.
    files: ["cockpit/frame/session.js", "cockpit/base1/cockpit.js"],
    rules: { "no-restricted-globals": ["error", "eval", "Function"] },
}];
