# SPDX-License-Identifier: MIT
"""For tests in a browser: a page in Chromium as people see it, and cases as tests/run counts them."""
import os
import subprocess
import sys
import tempfile

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import WebDriverWait

import crashes  # noqa: F401

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
GN = os.environ.get("GN", os.path.join(TOP, "gossipnet"))
ARGUMENTS = """--headless=new --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-background-networking
--disable-component-update --disable-sync --window-size=1400,900""".split()

# Texts whose colour is too near to what they stand on, as WCAG 2 counts it.
PALE = """
const canvas = document.createElement("canvas").getContext("2d", {willReadFrequently: true});
const channels = colour => {
	canvas.clearRect(0, 0, 1, 1); canvas.fillStyle = colour; canvas.fillRect(0, 0, 1, 1);
	return canvas.getImageData(0, 0, 1, 1).data;
};
const light = colour => {
	const [r, g, b] = [...channels(colour)].map(c => c / 255).map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
	return 0.2126 * r + 0.7152 * g + 0.0722 * b;
};
const behind = element => {
	for (let e = element; e; e = e.parentElement)
		if (channels(getComputedStyle(e).backgroundColor)[3] === 255)
			return getComputedStyle(e).backgroundColor;
	return "white";
};
const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), found = [];
while (texts.nextNode()) {
	const text = texts.currentNode, element = text.parentElement, style = getComputedStyle(element);
	if (!text.data.trim() || !element.checkVisibility() || element.closest("script, option, :disabled"))
		continue;
	const [a, b] = [light(element instanceof SVGElement ? style.fill : style.color), light(behind(element))].sort((x, y) => y - x);
	const large = parseFloat(style.fontSize) >= 24;
	if ((a + 0.05) / (b + 0.05) < (large ? 3 : 4.5))
		found.push(`${text.data.trim().slice(0, 30)} ${((a + 0.05) / (b + 0.05)).toFixed(2)}`);
}
return [...new Set(found)];
"""

CONTROLS = """return [...document.querySelectorAll("a[href], button, select, input, summary, [tabindex]")]
	.filter(e => e.checkVisibility() && !e.disabled)"""

failed = []


def same(description, got, wanted):
    """A case that holds if two values are equal."""
    if got == wanted:
        print(f"ok - {description}", flush=True)
    else:
        failed.append(description)
        print(f"not ok - {description}: got {got!r}, wanted {wanted!r}".replace("\n", "\\n"), flush=True)


def has(description, text, part):
    same(description, part if part in text else text, part)


def finish():
    sys.exit(bool(failed))


def gossipnet(*words, **options):
    return subprocess.run([GN, *words], check=True, capture_output=True, text=True, **options).stdout


class Page(webdriver.Chrome):
    """A page in a browser of its own."""

    def __init__(self, address):
        self.profile = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        options = webdriver.ChromeOptions()
        for argument in [*ARGUMENTS, f"--user-data-dir={self.profile.name}"]:
            options.add_argument(argument)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        super().__init__(options=options, service=Service("/usr/bin/chromedriver"))
        self.get(address)

    def __exit__(self, *what):
        super().__exit__(*what)
        self.profile.cleanup()

    def look(self, width=1400, dark=False):
        """As it is on a screen that wide, by day or by night."""
        self.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                             {"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": False})
        self.execute_cdp_cmd("Emulation.setEmulatedMedia", {
            "features": [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]})

    def one(self, selector):
        return self.find_element(By.CSS_SELECTOR, selector)

    def all(self, selector):
        return self.find_elements(By.CSS_SELECTOR, selector)

    def texts(self, selector):
        return self.execute_script("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)

    def button(self, text, within="body"):
        return self.execute_script("""const [text, within] = arguments;
            return [...document.querySelectorAll(`${within} button`)].find(b => b.textContent === text && b.checkVisibility())""",
                                   text, within)

    def until(self, condition, seconds=20):
        return WebDriverWait(self, seconds, 0.05).until(lambda _: condition())

    def unnamed(self):
        """Controls and pictures of which a screen reader knows no name."""
        self.execute_cdp_cmd("Accessibility.enable", {})
        roles = ("button", "combobox", "slider", "searchbox", "textbox", "img", "region", "link")
        nodes = self.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
        return [n["role"]["value"] for n in nodes if not n["ignored"] and n["role"]["value"] in roles
                and not n.get("name", {}).get("value")]

    def unreached(self):
        """Controls to which the tabulator key does not lead."""
        controls = self.execute_script(CONTROLS)
        self.execute_script("document.activeElement.blur(); scrollTo(0, 0)")
        for _ in range(len(controls) + 5):
            self.switch_to.active_element.send_keys(Keys.TAB)
            self.execute_script("document.activeElement.reached = true")
        return self.execute_script("return arguments[0].filter(e => !e.reached).map(e => e.outerHTML.slice(0, 80))", controls)

    def check_looks(self, name):
        """What holds for each page, wide and narrow, by day and by night."""
        for width in (1400, 400):
            for dark in (False, True):
                self.look(width, dark)
                where = f"{name}, {width} pixels, {'dark' if dark else 'light'}"
                same(f"{where}: texts can be read", self.execute_script(PALE), [])
                same(f"{where}: nothing is wider than the page", self.execute_script(
                    "const e = document.documentElement; return Math.max(e.scrollWidth - e.clientWidth, 0)"), 0)
        self.look()
        same(f"{name}: all controls have names", self.unnamed(), [])
        same(f"{name}: the keyboard reaches all controls", self.unreached(), [])

    def check_quiet(self, name):
        """No mistake in the console, and nothing was loaded but from the page's own server."""
        # Chromium's own start page sometimes logs that the network is slow.
        messages = [entry["message"] for entry in self.get_log("browser")]
        same(f"{name}: the console is silent", [text for text in messages if not text.startswith("chrome://")], [])
        same(f"{name}: nothing comes from elsewhere", self.execute_script(
            "return performance.getEntriesByType('resource').map(e => e.name)"
            ".filter(name => location.protocol === 'file:' || !name.startsWith(location.origin))"), [])
