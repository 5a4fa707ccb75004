// A controller of `frontdesk/client` that reconciles each ConfigMap once, with a related Secret and
// a Lease. It runs in a new process, which imports the library and fills its caches first.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Case } from '../case.ts';
import { inBuild } from './new-process.ts';

const controllerOf = (server) => `
  import { createHash } from 'node:crypto';
  import { readFileSync } from 'node:fs';
  import { connect, keyOf, kinds, runController } from '${pathToFileURL(inBuild(server, 'client.js')).href}';
  const [namespace, count] = process.argv.slice(2);
  const stop = new AbortController();
  const seen = new Set();
  // This leaves out other processes, and V8's background threads, which do not block the event loop.
  const readThreadCpuMs = () => parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1')) / 1e6;
  let [lastTickMs, longestMs] = [readThreadCpuMs(), 0];
  function tick() {
    const nowMs = readThreadCpuMs();
    [lastTickMs, longestMs] = [nowMs, Math.max(longestMs, nowMs - lastTickMs)];
  }
  setInterval(tick, 5).unref();
  await runController(await connect(), {
    for: { ...kinds.ConfigMap, namespace, labelSelector: 'app' },
    indexes: { bySecret: ({ data }) => [namespace + '/' + data.secret] },
    watches: [{ ...kinds.Secret, map: (secret, { cache }) => cache.byIndex('bySecret', keyOf(secret)) }],
    leaderElection: { name: 'bench', namespace },
    reconcile({ metadata, data }, { cache }) {
      const secret = cache.get({ ...kinds.Secret, namespace, name: data.secret });
      createHash('sha256').update(secret.data.password).digest();
      if (seen.add(metadata.name).size === Number(count)) stop.abort();
    },
    signal: stop.signal,
  });
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  const cpuMs = (userCPUTime + systemCPUTime) / 1000;
  console.log(JSON.stringify({ reconciled: seen.size, cpuMs, longestMs, maxRSS }));`;

async function createObjects(server, namespace, count) {
  const createAll = (total, path, bodyOf) =>
    server.client.sendAll(total, (index) => ({ method: 'POST', path, body: bodyOf(index) }));
  await createAll(1, '/api/v1/namespaces', () => ({ metadata: { name: namespace } }));
  await createAll(count, `/api/v1/namespaces/${namespace}/configmaps`, (index) => ({
    metadata: { name: `app-${index}`, labels: { app: 'bench' } },
    data: { secret: `secret-${index}` },
  }));
  await createAll(count, `/api/v1/namespaces/${namespace}/secrets`, (index) => ({
    metadata: { name: `secret-${index}` },
    stringData: { password: `password-${index}` },
  }));
}

export const operator: Case = {
  name: 'operator',
  isOptional: true,
  targets: ['frontdesk'],
  needsCheckout: true,
  needsCurrentBuild: true,
  async prepare(server, scale) {
    const counts = [...new Set([1000, 10_000, 50_000].map(scale))];
    for (const count of counts) await createObjects(server, `size-${count}`, count);
    const env = { ...process.env, KUBECONFIG: server.writeKubeconfig() };
    const script = server.writeFile('operator.mjs', controllerOf(server));

    return async () => {
      const measurements = [];
      for (const count of counts) {
        // The process fails if it loses its Lease.
        const args = [script, `size-${count}`, String(count)];
        const { stdout } = await promisify(execFile)(process.execPath, args, { env });
        const { reconciled, cpuMs, longestMs, maxRSS } = JSON.parse(stdout);
        assert.equal(reconciled, count);
        const label = `Controller, ${count} objects`;
        measurements.push(
          { label: `${label}: CPU`, value: cpuMs, unit: 'ms' },
          { label: `${label}: longest block of the event loop`, value: longestMs, unit: 'ms' },
          { label: `${label}: peak memory`, value: maxRSS / 1024, unit: 'MiB' },
        );
      }
      return measurements;
    };
  },
};
