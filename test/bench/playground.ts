// `node test/bench/playground.ts` measures the playground in Chromium: its size, the time until the first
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
import { WebSocket } from 'ws';

const { values } = parseArgs({
  options: {
    starts: { type: 'string', default: '5' },
    'idle-minutes': { type: 'string', default: '10' },
    browser: { type: 'string', default: 'chromium' },
  },
});
const url = new URL('../../dist/site/index.html', import.meta.url);
const [starts, idleMinutes] = [Number(values.starts), Number(values['idle-minutes'])];

/** Drives one tab with the DevTools protocol, because Playwright keeps every page visible. */
async function connect(endpoint: string) {
  const socket = new WebSocket(endpoint);
  await once(socket, 'open');
  const pending = new Map();
  socket.on('message', (data) => {
    const { id, result } = JSON.parse(String(data));
    pending.get(id)?.(result);
  });
  const send = (method: string, params = {}, sessionId?: string) =>
    new Promise((resolve) => {
      const id = pending.size + 1;
      pending.set(id, resolve);
      socket.send(JSON.stringify({ id, method, params, sessionId }));
    });
  const { targetId } = await send('Target.createTarget', { url: 'about:blank' });
  const { sessionId } = await send('Target.attachToTarget', { targetId, flatten: true });
  return {
    send,
    targetId,
    navigate: (url: string) => send('Page.navigate', { url }, sessionId),
    evaluate: async (expression: string) =>
      (await send('Runtime.evaluate', { expression }, sessionId))?.result.value,
  };
}

type Tab = Awaited<ReturnType<typeof connect>>;

async function withBrowser<T>(use: (tab: Tab) => Promise<T>): Promise<T> {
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
      const tab = await connect(endpoint);
      // The browser's own startup is not part of the page's.
      await sleep(2000);
      return await use(tab);
    }
    throw new Error(`${values.browser} did not start`);
  } finally {
    child.kill();
    await once(child, 'exit');
    // The browser's helper processes still write to the profile for a moment.
    await sleep(2000);
    rmSync(profile, { recursive: true, force: true, maxRetries: 10 });
  }
}

/** Resolves to the milliseconds from the start of the navigation until Apply is enabled. */
async function open(tab: Tab): Promise<number> {
  await tab.navigate(url.href);
  for (let tries = 0; tries < 1200; tries++) {
    await sleep(250);
    const readyMs = await tab.evaluate("performance.getEntriesByName('ready')[0]?.startTime");
    if (readyMs !== undefined) return readyMs;
  }
  throw new Error('the cluster did not start within five minutes');
}

/** The CPU time of all the browser's processes, and the resident memory of its largest renderer. */
async function sample(tab: Tab) {
  const { processInfo } = await tab.send('SystemInfo.getProcessInfo');
  const residentMb = ({ id }) =>
    Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))![1]) / 1024;
  return {
    atSeconds: performance.now() / 1000,
    cpuSeconds: processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0),
    memoryMb: Math.max(...processInfo.filter(({ type }) => type === 'renderer').map(residentMb)),
  };
}

async function readTerm(tab: Tab): Promise<number> {
  const labels = await tab.evaluate(
    "[...document.querySelectorAll('#diagram text')].map((label) => label.textContent).join('|')",
  );
  return Number(/\|term (\d+)\|/.exec(labels)![1]);
}

async function measureIdle(tab: Tab, isHidden: boolean): Promise<string> {
  await open(tab);
  await sleep(20_000);
  const firstTerm = await readTerm(tab);
  if (isHidden) await tab.send('Target.createTarget', { url: 'about:blank' });
  // The page suspends its cluster ten seconds after it is hidden.
  await sleep(15_000);
  const visibility = await tab.evaluate('document.visibilityState');
  const samples = [await sample(tab)];
  for (let n = 0; n < 5; n++) {
    await sleep((idleMinutes * 60_000) / 5);
    samples.push(await sample(tab));
  }
  await tab.send('Target.activateTarget', { targetId: tab.targetId });
  // The End key skips the playback of what the console has recorded meanwhile.
  await sleep(5000);
  await tab.evaluate("dispatchEvent(new KeyboardEvent('keydown', { key: 'End' }))");
  await sleep(5000);
  const [first, last] = [samples[0], samples.at(-1)!];
  const cpu = (100 * (last.cpuSeconds - first.cpuSeconds)) / (last.atSeconds - first.atSeconds);
  const memory = samples.map(({ memoryMb }) => memoryMb.toFixed(0)).join(', ');
  const terms = (await readTerm(tab)) - firstTerm;
  return `Idle for ${idleMinutes} min, ${visibility}: ${cpu.toFixed(1)}% of a core, ${terms} elections, memory ${memory} MB`;
}

const html = readFileSync(url);
const megabytes = ({ length }: Uint8Array): string => `${(length / 1e6).toFixed(2)} MB`;
console.log(`Size: ${megabytes(html)}, ${megabytes(gzipSync(html))} gzipped`);

const times: number[] = [];
for (let n = 0; n < starts; n++) times.push(await withBrowser(open));
const seconds = times.sort((a, b) => a - b).map((ms) => (ms / 1000).toFixed(2));
if (starts > 0) console.log(`Ready after: ${seconds.join(', ')} s, at load ${loadavg()[0]}`);

if (idleMinutes > 0) {
  const runs = [false, true].map((isHidden) => withBrowser((tab) => measureIdle(tab, isHidden)));
  // A failed run must not end the process while the other one's browser is open.
  await Promise.allSettled(runs);
  for (const run of runs) console.log(await run);
}
