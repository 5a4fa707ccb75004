// Measures the size of a failure report with 10,000 requests, and the time that Chromium takes to
// open it. Usage: node test/bench/failure-report.ts
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';
import { startCluster } from '../../cluster/index.ts';
import { ApiClient } from '../support/clients/api-client.ts';
import { findOnPath } from './targets.ts';

const goal = { megabytes: 5, openSeconds: 2 };
const requestCount = 10_000;
const clientCount = 10;
const deployments = '/apis/apps/v1/namespaces/default/deployments';

/** Every request is a write with a diff of its own, which is the most that a report can hold. */
async function sendWrites(api: ApiClient, client: number): Promise<void> {
  for (let n = client; n < requestCount / 2; n += clientCount) {
    const name = `web-${n}`;
    const labels = { app: name };
    const template = { metadata: { labels }, spec: { containers: [{ name, image: 'nginx' }] } };
    const spec = { selector: { matchLabels: labels }, template };
    await api.post(deployments, { metadata: { name }, spec });
    await api.patch(`${deployments}/${name}`, 'merge', { spec: { replicas: 2 } });
  }
}

const secondsSince = (startMs: number): number => Math.round(performance.now() - startMs) / 1000;
const folder = mkdtempSync(join(tmpdir(), 'frontdesk-bench-'));
const path = join(folder, 'report.html');
const cluster = await startCluster();
const api = new ApiClient(cluster.url, cluster.kubeconfig);
const browser = await chromium.launch({
  executablePath: findOnPath('chromium'),
  args: ['--no-sandbox'],
});
try {
  await Promise.all(Array.from({ length: clientCount }, (_, client) => sendWrites(api, client)));
  let startMs = performance.now();
  writeFileSync(path, await cluster.failureReport({ title: 'benchmark' }));
  const writeSeconds = secondsSince(startMs);
  const page = await browser.newPage();
  const devTools = await page.context().newCDPSession(page);
  await devTools.send('Performance.enable', { timeDomain: 'threadTicks' });
  startMs = performance.now();
  await page.goto(pathToFileURL(path).href);
  await page.getByText('10,000 of 10,000 requests').waitFor();
  const openSeconds = secondsSince(startMs);
  const { metrics } = await devTools.send('Performance.getMetrics');
  const openCpuSeconds = metrics.find(({ name }) => name === 'TaskDuration')?.value;
  const megabytes = Math.round(statSync(path).size / 1e4) / 100;
  console.log({ megabytes, writeSeconds, openSeconds, openCpuSeconds, goal });
  if (megabytes >= goal.megabytes || openSeconds > goal.openSeconds) process.exitCode = 1;
} finally {
  await browser.close();
  api.close();
  await cluster.stop();
  rmSync(folder, { recursive: true });
}
