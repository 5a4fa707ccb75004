// Runs a script in a copy of a page, in an installed Firefox. It does not use WebDriver, during whose
// session Firefox 153 sometimes hangs when a worker creates another worker.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { onTestFinished } from '../support/cleanup.ts';

const preferences = {
  // The page is a file, so Firefox needs no network, and its own services must not use one.
  'network.dns.disabled': true,
  'network.proxy.type': 0,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'ui.prefersReducedMotion': 1,
  // This lets the page write to Firefox's stdout with dump().
  'browser.dom.window.dump.enabled': true,
};

/** Runs in the page. Each method of the result first waits for an element with the text. */
function createDriver() {
  async function find(selector, text = '') {
    for (let attempt = 0; attempt < 600; attempt++) {
      // oxlint-disable-next-line frontdesk/deterministic -- the page has no Clock
      await new Promise((resolve) => setTimeout(resolve, 100));
      const element = [...document.querySelectorAll(selector)].find((each) =>
        each.textContent.replace(/\s/g, ' ').includes(text),
      );
      if (element) return element;
    }
    throw new Error(`no ${selector} with "${text}" in: ${document.body.innerText}`);
  }
  return {
    click: async (selector, text) => (await find(selector, text)).click(),
    textOf: async (selector, text) => (await find(selector, text)).textContent,
  };
}

const outcomePrefix = 'outcome: ';

function withScript(html, play, argument) {
  const script = `(${play})((${createDriver})(), ${JSON.stringify(argument)})
    .then((value) => ({ value }), (error) => ({ error: error.message }))
    .then((outcome) => dump('\\n${outcomePrefix}' + JSON.stringify(outcome) + '\\n'));`;
  const allowingScript = html.replace('script-src', "script-src 'nonce-test'");
  return `${allowingScript}<script nonce="test">${script}</script>`;
}

/**
 * Calls `play(driver, argument)` in the page, and returns its result. The function is sent as text, so
 * it cannot use the test's variables.
 */
export async function playInFirefox(executablePath, url, play, argument) {
  const profile = await mkdtemp(join(tmpdir(), 'frontdesk-firefox-'));
  const lines = Object.entries(preferences).map(
    ([name, value]) => `user_pref("${name}", ${value});\n`,
  );
  await writeFile(join(profile, 'user.js'), lines.join(''));
  const copy = pathToFileURL(join(profile, 'page.html'));
  await writeFile(copy, withScript(await readFile(url, 'utf8'), play, argument));

  const args = ['--headless', '--no-remote', '--profile', profile, copy.href + url.hash];
  const child = spawn(executablePath, args, { stdio: ['ignore', 'pipe', 'ignore'] });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
    await rm(profile, { recursive: true, force: true, maxRetries: 5 });
  });
  for await (const line of createInterface(child.stdout)) {
    if (!line.startsWith(outcomePrefix)) continue;
    const { value, error } = JSON.parse(line.slice(outcomePrefix.length));
    if (error !== undefined) throw new Error(error);
    return value;
  }
  throw new Error('Firefox ended before the script');
}
