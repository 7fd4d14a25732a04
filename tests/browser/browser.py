# SPDX-License-Identifier: GPL-2.0-or-later
"""Headless Chromium, driven as a user would: elements are found by role and accessible name, and every step waits."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.select import Select

from labkit import TOP, LabError, wait_until

PAGE = "/cockpit/@localhost/hvcluster/index.html"
FRAME = "iframe[name='cockpit1:localhost/hvcluster']"
FIRST_NETWORK = os.open("/proc/self/ns/net", os.O_RDONLY)
WIDE, NARROW = (1440, 900), (390, 844)
OPTIONS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
           "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--no-proxy-server", "--hide-scrollbars",
           "--force-prefers-reduced-motion", "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI")
# Cockpit's login answers with 401, its frame misses D-Bus in a lab host, and its dialogs hide the focused button.
COCKPIT_NOISE = re.compile(r"\S+/(cockpit/login|favicon\.ico|shell/\S+) |\S+ - .* status of 401 "
                           r"|\S+/base1/.*(Could not connect|failed to connect to \w+ bus)"
                           r"|\S+/hvcluster(#\S*)? - Blocked aria-hidden")
# Elements with an implicit role; "field" stands for every role of a form control.
TAGS = {"button": "button, summary", "link": "a[href]", "heading": "h1, h2, h3, h4", "dialog": "dialog", "table": "table", "row": "tr",
        "region": "section", "article": "article", "listitem": "li", "navigation": "nav", "main": "main", "img": "img",
        "checkbox": "[type=checkbox]", "radio": "[type=radio]", "field": "input, select, textarea"}
# Asking Chromium for an accessible name takes a round trip, so unlikely elements are dropped first.
CANDIDATES = """
const [selector, name, root] = arguments;
const texts = e => [e, ...e.labels ?? [], ...e.ariaLabelledByElements ?? []].flatMap(x => [x.textContent, x.ariaLabel, x.title, x.alt]);
return [...(root ?? document).querySelectorAll(selector)].filter(e => e.checkVisibility() && texts(e).join().includes(name));
"""
IS_CHECKING = """
return !arguments[0].matches(".link") && arguments[0].closest("dialog").querySelector(".dialog-outcome").innerText.includes("Checking…");
"""
AXE = """
return axe.run({ preload: false, resultTypes: ["violations"] })
    .then(({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html.slice(0, 200)}`)));
"""


class Browser:
    """A fresh profile for the Cockpit or hvcluster-api at `url`, which reaches only that and `other_host`. `driver` is Selenium's.

    `address` stands in for the DNS record of the URL's host."""

    def __init__(self, url: str, timeout: float = 90, record_requests: bool = True, other_host: str = "", address: str = "") -> None:
        self.url, self.timeout = url, timeout
        chromium, chromedriver = shutil.which("chromium"), shutil.which("chromedriver")
        if not chromium or not chromedriver:
            raise LabError("chromium or chromedriver is missing (try: tests/packages/install browser)")
        options = webdriver.ChromeOptions()
        options.binary_location = chromium
        for option in OPTIONS + (("--no-sandbox",) if os.geteuid() == 0 else ()):
            options.add_argument(option)
        host = urlsplit(url).hostname
        options.add_argument("--host-resolver-rules="
                             + (f"MAP {host} {address}, MAP * ~NOTFOUND" if address else f"MAP * ~NOTFOUND, EXCLUDE {host}")
                             + (f", EXCLUDE {other_host}" if other_host else ""))
        options.accept_insecure_certs = url.startswith("https:")  # a lab's CA; other clients check its certificates
        options.add_experimental_option("prefs", {"credentials_enable_service": False})
        options.set_capability("goog:loggingPrefs", {"browser": "WARNING", "performance": "ALL" if record_requests else "OFF"})
        self.driver = webdriver.Chrome(service=Service(chromedriver), options=options)
        self.driver.set_script_timeout(timeout)
        self.appearance()

    def __enter__(self) -> Browser:
        return self

    def __exit__(self, *_: object) -> None:
        self.driver.quit()

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        """The first true value of condition(). The error after the timeout has the page's text."""
        def attempt() -> Any:
            try:
                return condition()
            except WebDriverException:  # a refresh or a reload has replaced or covered the element
                return None
        try:
            return wait_until(attempt, self.timeout, what, step=0.2)
        except LabError as error:
            raise type(error)(f"{error}\n--- the page\n{self.text()[:4000]}\n--- the console\n{self.errors()}") from None

    def login(self, user: str, password: str, administrative: bool = False, framed: bool = False) -> None:
        """Opens the page, alone or in Cockpit's frame. administrative: as if the user's last session had that access."""
        self.driver.get("about:blank")
        self.driver.execute_cdp_cmd("Network.clearBrowserCookies", {})
        self.driver.get(self.url + ("/hvcluster" if framed else PAGE))
        self.script("localStorage.setItem(...arguments)", f"superuser:{user}", "any" if administrative else "none")
        self.fill("User name", user)
        self.fill("Password", password)
        self.click("button", "Log in")
        if framed:
            self.enter_frame()
        self.wait(lambda: self.script("return !!window.cockpit && document.readyState == 'complete'"), "the page after the login")

    def enter_frame(self) -> None:
        self.leave_frame()
        self.driver.switch_to.frame(self.wait(lambda: self.driver.find_element(By.CSS_SELECTOR, f"{FRAME}[data-loaded]"), "the frame"))

    def leave_frame(self) -> None:
        self.driver.switch_to.default_content()

    def go(self, route: str) -> None:
        """Follows a bookmark such as "/vms/web1"."""
        self.script("location.hash = arguments[0]", route)
        self.wait_drawn()

    def wait_drawn(self) -> None:
        self.script("const frame = () => new Promise(requestAnimationFrame); return document.fonts.ready.then(frame).then(frame)")

    def script(self, source: str, *arguments: object) -> Any:
        return self.driver.execute_script(source, *arguments)

    def all(self, role: str, name: str = "", within: WebElement | None = None) -> list[WebElement]:
        """The visible elements of that role and name, without waiting."""
        selector = f"[role={role}]" + (f", :is({TAGS[role]}):not([role])" if role in TAGS else "")
        found = self.script(CANDIDATES, selector, name, within)
        return [element for element in found if not name or element.accessible_name.strip(" *…") == name]

    def find(self, role: str, name: str = "", within: WebElement | None = None) -> WebElement:
        return self.wait(lambda: self.all(role, name, within), f"{role} '{name}'")[0]

    def use(self, role: str, name: str, within: WebElement | None, action: Callable[[WebElement], object]) -> None:
        def attempt() -> bool:
            for element in self.all(role, name, within):
                if element.is_enabled():
                    self.script("arguments[0].scrollIntoViewIfNeeded()", element)
                    action(element)
                    return True
            return False
        self.wait(attempt, f"a usable {role} '{name}'")

    def click(self, role: str, name: str, within: WebElement | None = None) -> None:
        def aim_and_click(element: WebElement) -> None:
            # A dry run's answer moves a dialog's buttons, unless the pointer is on them.
            if self.script("return Boolean(arguments[0].closest('dialog footer'))", element):
                self.wait_drawn()
                if self.script(IS_CHECKING, element):  # a click before the answer is stopped by any side effect
                    raise WebDriverException("the effects are not shown yet")
                webdriver.ActionChains(element.parent, duration=0).move_to_element(element).perform()
                if not self.script("return arguments[0].closest('footer').matches(':hover')", element):
                    raise WebDriverException("the button has moved")
            element.click()
        self.use(role, name, within, aim_and_click)

    def fill(self, label: str, value: str) -> None:
        """Replaces a field's text, or chooses an option by its text or else by its value."""
        def enter(field: WebElement) -> None:
            if field.tag_name == "select" and self.script("return [...arguments[0]].some(o => o.text == arguments[1])", field, value):
                Select(field).select_by_visible_text(value)
            elif field.tag_name == "select":
                Select(field).select_by_value(value)
            else:
                field.send_keys(webdriver.Keys.CONTROL, "a", webdriver.Keys.NULL, webdriver.Keys.DELETE, value)
        self.use("field", label, None, enter)

    def texts(self, role: str, name: str = "") -> list[str]:
        return self.script("return arguments[0].map(e => e.innerText)", self.all(role, name))

    def text(self, role: str = "", name: str = "") -> str:
        """The visible text of the page, or of the elements of that role and name."""
        return "\n".join(self.texts(role, name)) if role else self.script("return document.body?.innerText ?? ''")

    def wait_text(self, text: str, role: str = "", name: str = "") -> None:
        self.wait(lambda: text in self.text(role, name), f"'{text}' in {role or 'the page'} {name}")

    def wait_no_text(self, text: str, role: str = "", name: str = "") -> None:
        self.wait(lambda: text not in self.text(role, name), f"no '{text}' in {role or 'the page'} {name}")

    def appearance(self, dark: bool = False, size: tuple[int, int] = WIDE) -> None:
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [scheme]})
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False})

    def screenshot(self, path: Path | str, of: WebElement | None = None) -> None:
        """Of the window, or of an element that fits into it."""
        self.wait_drawn()
        Path(path).write_bytes(of.screenshot_as_png if of else self.driver.get_screenshot_as_png())

    def accessibility_findings(self) -> list[str]:
        """What axe-core finds on the page as it is now. Needs npm."""
        if not self.script("return !!window.axe"):
            # This thread may be in a lab's network, which does not reach npm's registry.
            subprocess.run(["nsenter", f"--net=/proc/{os.getpid()}/fd/{FIRST_NETWORK}", TOP / "tests/browser/install", "linters"],
                           check=True)
            self.script((TOP / "build-linters/node_modules/axe-core/axe.min.js").read_text())
        self.wait_drawn()
        return list(self.script(AXE))

    def errors(self) -> list[str]:
        """Console errors and warnings since the last call, without those of Cockpit's login and frame."""
        return [entry["message"] for entry in self.driver.get_log("browser") if not COCKPIT_NOISE.match(entry["message"])]

    def requests(self) -> set[str]:
        """The network URLs that were requested since the last call, with or without success."""
        events = (json.loads(entry["message"])["message"] for entry in self.driver.get_log("performance"))
        urls = (event["params"].get("request", event["params"])["url"] for event in events
                if event["method"] in ("Network.requestWillBeSent", "Network.webSocketCreated"))
        return {url for url in urls if url.startswith(("http", "ws"))}
