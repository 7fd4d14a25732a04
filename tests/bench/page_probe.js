// SPDX-License-Identifier: GPL-2.0-or-later
// Clocks inside the browser for tests/bench/page. Runs before the page's own scripts.

const nextFrame = () => new Promise(requestAnimationFrame);

/** Resolves to Date.now() after the first frame in which `count` elements match the selector and the pattern. */
window.whenShown = async (selector, pattern, count = 1) => {
    const matches = (element) => new RegExp(pattern).test(element.textContent);
    do await nextFrame();
    while ([...document.querySelectorAll(selector)].filter(matches).length < count);
    await new Promise((resolve) => setTimeout(resolve));
    return Date.now();
};

/** Scrolls down in each frame. Resolves to the time between frames, and the number of frames with a gap in the table. */
window.scrollFrames = async (frames, pixels) => {
    const result = { intervals: [], blank: 0 };
    let last = await nextFrame();
    while (result.intervals.length < frames) {
        scrollBy(0, pixels);
        const now = await nextFrame();
        result.intervals.push(now - last);
        last = now;
        if (!document.elementFromPoint(innerWidth / 2, innerHeight * 0.85)?.closest("td")) result.blank++;
    }
    return result;
};

// A page is complete when all that the window has room for is there.
window.milestones = location.hash === "#/vms" ? { complete: whenShown("tbody tr", "vm\\d+", 15) } : {
    first_picture: whenShown("[role=group]", "host\\d+", 32),
    complete: Promise.all([whenShown("[role=group]", "\\d+ running", 32), whenShown("[aria-label='Latest events']", "vm04999")])
        .then((times) => Math.max(...times)),
};
