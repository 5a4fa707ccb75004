// `npm run bench:playground` measures the playground in Chromium: its size, the time until the first
// apply is possible, and what an idle page costs in a visible and in a hidden tab. It needs Linux.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { chromium, type Browser, type Page } from 'playwright-core';

const { values } = parseArgs({
  options: {
    starts: { type: 'string', default: '5' },
    'idle-minutes': { type: 'string', default: '10' },
    browser: { type: 'string', default: 'chromium' },
  },
});
const url = new URL('../../site/index.html', import.meta.url);
const [starts, idleMinutes] = [Number(values.starts), Number(values['idle-minutes'])];

/** Playwright's own launcher switches off the throttling of hidden tabs, and keeps them visible. */
async function withBrowser<T>(use: (browser: Browser, page: Page) => Promise<T>): Promise<T> {
  const profile = mkdtempSync(join(tmpdir(), 'frontdesk-bench-'));
  const flags = [
    '--headless',
    '--no-sandbox',
    '--window-size=1280,860',
    '--remote-debugging-port=0',
    '--no-first-run',
    '--disable-background-networking',
    '--disable-component-update',
  ];
  const child = spawn(values.browser, [...flags, `--user-data-dir=${profile}`, 'about:blank']);
  try {
    for await (const line of createInterface(child.stderr)) {
      const [endpoint] = /ws:\S+/.exec(line) ?? [];
      if (endpoint === undefined) continue;
      const browser = await chromium.connectOverCDP(endpoint, { noDefaults: true });
      // The browser's own startup is not part of the page's.
      await sleep(2000);
      return await use(browser, browser.contexts()[0].pages()[0]);
    }
    throw new Error(`${values.browser} did not start`);
  } finally {
    child.kill();
    await once(child, 'exit');
    rmSync(profile, { recursive: true, force: true, maxRetries: 10 });
  }
}

/** Resolves to the milliseconds from the start of the navigation until Apply is enabled. */
async function open(page: Page): Promise<number> {
  page.setDefaultTimeout(300_000);
  await page.goto(url.href);
  await page.locator('.primary[aria-disabled="false"]').waitFor();
  return page.evaluate("performance.getEntriesByName('ready')[0].startTime");
}

/** The CPU time of all the browser's processes, and the resident memory of its largest renderer. */
async function sample(browser: Browser) {
  const session = await browser.newBrowserCDPSession();
  const { processInfo } = await session.send('SystemInfo.getProcessInfo');
  await session.detach();
  const residentMb = ({ id }) =>
    Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))![1]) / 1024;
  return {
    atSeconds: performance.now() / 1000,
    cpuSeconds: processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0),
    memoryMb: Math.max(...processInfo.filter(({ type }) => type === 'renderer').map(residentMb)),
  };
}

async function readTerm(page: Page): Promise<number> {
  const label = page.locator('#diagram').getByText(/^term \d+$/);
  return Number((await label.textContent())!.slice('term '.length));
}

/** A headless browser keeps a background tab visible, but hides the page of a minimized window. */
async function setWindowState(page: Page, windowState: 'minimized' | 'normal'): Promise<void> {
  const session = await page.context().newCDPSession(page);
  const { windowId } = await session.send('Browser.getWindowForTarget');
  await session.send('Browser.setWindowBounds', { windowId, bounds: { windowState } });
  await session.detach();
}

async function measureIdle(browser: Browser, page: Page, isHidden: boolean): Promise<string> {
  await open(page);
  await sleep(20_000);
  const firstTerm = await readTerm(page);
  if (isHidden) await setWindowState(page, 'minimized');
  await sleep(5000);
  const visibility = await page.evaluate('document.visibilityState');
  if (isHidden && visibility !== 'hidden') throw new Error('the browser did not hide the page');
  const samples = [await sample(browser)];
  for (let n = 0; n < 5; n++) {
    await sleep((idleMinutes * 60_000) / 5);
    samples.push(await sample(browser));
  }
  await setWindowState(page, 'normal');
  // The console must play what it has recorded meanwhile.
  await sleep(5000);
  await page.keyboard.press('End');
  await sleep(5000);
  const [first, last] = [samples[0], samples.at(-1)!];
  const cpu = (100 * (last.cpuSeconds - first.cpuSeconds)) / (last.atSeconds - first.atSeconds);
  const memory = samples.map(({ memoryMb }) => memoryMb.toFixed(0)).join(', ');
  const terms = (await readTerm(page)) - firstTerm;
  return `Idle for ${idleMinutes} min, ${visibility}: ${cpu.toFixed(1)}% of a core, ${terms} elections, memory ${memory} MB`;
}

const html = readFileSync(url);
const megabytes = ({ length }: Uint8Array): string => `${(length / 1e6).toFixed(2)} MB`;
console.log(`Size: ${megabytes(html)}, ${megabytes(gzipSync(html))} gzipped`);

const times: number[] = [];
for (let n = 0; n < starts; n++) times.push(await withBrowser((_browser, page) => open(page)));
const seconds = times.sort((a, b) => a - b).map((ms) => (ms / 1000).toFixed(2));
if (starts > 0) console.log(`Ready after: ${seconds.join(', ')} s, at load ${loadavg()[0]}`);

if (idleMinutes > 0) {
  const runs = [false, true].map((isHidden) =>
    withBrowser((browser, page) => measureIdle(browser, page, isHidden)),
  );
  // A failed run must not end the process while the other one's browser is open.
  await Promise.allSettled(runs);
  for (const run of runs) console.log(await run);
}
