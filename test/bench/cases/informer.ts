// The informer of `frontdesk/client` beside that of @kubernetes/client-node. Each runs in a new
// process, which imports its library, fills its cache, and then receives the same events.
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { pathToFileURL } from 'node:url';
import type { Case } from '../case.ts';
import { createPod, paths } from '../objects.ts';
import { inBuild } from './new-process.ts';

const scriptsFor = (server) => ({
  'frontdesk/client': `
    import { connect, startInformer } from '${pathToFileURL(inBuild(server, 'client.js')).href}';
    const informer = await startInformer(await connect(), { apiVersion: 'v1', kind: 'Pod' }, {
      onEvent: ({ type }) => type === 'MODIFIED' && onUpdate(),
    });`,
  '@kubernetes/client-node': `
    import { CoreV1Api, KubeConfig, makeInformer } from '${import.meta.resolve('@kubernetes/client-node')}';
    const config = new KubeConfig();
    config.loadFromFile(process.env.KUBECONFIG);
    const api = config.makeApiClient(CoreV1Api);
    const informer = makeInformer(config, '/api/v1/pods', () => api.listPodForAllNamespaces());
    informer.on('update', onUpdate);
    await informer.start();`,
});

const withReports = (script, eventCount) => `
  let updates = 0;
  function onUpdate() {
    if (++updates === ${eventCount}) process.send(process.resourceUsage(), () => process.exit());
  }
  ${script}
  process.send(informer.list().length);`;

export const informer: Case = {
  name: 'informer',
  isOptional: true,
  targets: ['frontdesk'],
  needsCheckout: true,
  async prepare(server, scale) {
    const count = scale(10_000);
    await server.client.sendAll(count, createPod);
    const env = { ...process.env, KUBECONFIG: server.writeKubeconfig() };
    let runs = 0;

    async function run(script) {
      const child = fork(server.writeFile('informer.mjs', withReports(script, count)), { env });
      const [cached] = await once(child, 'message');
      assert.equal(cached, count);
      const report = once(child, 'message');
      const body = { metadata: { labels: { run: String(++runs) } } };
      await server.client.sendAll(count, (index) => ({
        method: 'PATCH',
        path: `${paths.pods}/${createPod(index).body.metadata.name}`,
        contentType: 'application/merge-patch+json',
        body,
      }));
      const [usage] = await report;
      return usage;
    }

    return async () => {
      const measurements = [];
      for (const [name, script] of Object.entries(scriptsFor(server))) {
        const { userCPUTime, systemCPUTime, maxRSS } = await run(script);
        const label = `Informer of ${name}, ${count} Pods and events`;
        measurements.push(
          { label: `${label}: CPU`, value: (userCPUTime + systemCPUTime) / 1000, unit: 'ms' },
          { label: `${label}: peak memory`, value: maxRSS / 1024, unit: 'MiB' },
        );
      }
      return measurements;
    };
  },
};
