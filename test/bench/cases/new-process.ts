// What a test author and a CI job wait for: a new process that starts a cluster of its own. These
// cases do not use the case's server.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { deployment, service } from '../../support/objects/workloads.ts';
import type { Case } from '../case.ts';
import { buildDeployment } from '../objects.ts';
import type { Server } from '../server.ts';

const reportCpu = `data:text/javascript,process.on('exit', () => {
  const { user, system } = process.cpuUsage();
  console.error((user + system) / 1000);
})`.replaceAll('\n', '');

/** Runs Node.js. The CPU time leaves out what later `exit` listeners do, and the elapsed time does not. */
export async function runNode(args: readonly string[]) {
  const startedMs = performance.now();
  const options = { maxBuffer: 2 ** 28 };
  const { stderr } = await promisify(execFile)(
    process.execPath,
    ['--import', reportCpu, ...args],
    options,
  );
  return {
    elapsedMs: performance.now() - startedMs,
    cpuMs: Number(stderr.trim().split('\n').at(-1)),
  };
}

export const inBuild = ({ target }: Server, file: string): string =>
  join(target.directory!, 'dist/bundle/frontdesk', file);

const libraryScript = (server: Server, body: string): string =>
  server.writeFile(
    'script.mjs',
    `import { startCluster } from '${pathToFileURL(inBuild(server, 'index.js')).href}';
    const cluster = await startCluster({ simulatedNodes: 3 });
    const client = cluster.client();
    ${body}
    await cluster.stop();`,
  );

export const firstCluster: Case = {
  name: 'first-cluster',
  targets: ['frontdesk'],
  needsCheckout: true,
  defaultRounds: 7,
  prepare: (server) => {
    const kind = { apiVersion: 'apps/v1', kind: 'Deployment' };
    const script = libraryScript(
      server,
      `await client.create(${JSON.stringify({ ...kind, ...buildDeployment('web', 3) })});
      for await (const { object } of client.watch(${JSON.stringify(kind)}))
        if (object.status.availableReplicas === 3) break;`,
    );
    return Promise.resolve(async () => {
      const cache = `../compiled/frontdesk-library-${process.version}-${process.arch}`;
      rmSync(inBuild(server, cache), { force: true });
      const [first, second] = [await runNode([script]), await runNode([script])];
      const label = 'A new process rolls out a Deployment';
      return [
        { label: `${label}: no cache`, value: first.elapsedMs, unit: 'ms' },
        { label: `${label}: later runs`, value: second.elapsedMs, unit: 'ms' },
      ];
    });
  },
};

export const tryObjects: Case = {
  name: 'try-objects',
  isOptional: true,
  targets: ['frontdesk'],
  needsCheckout: true,
  prepare: async (server, scale) => {
    const items = Array.from({ length: scale(1000) }, (_, index) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: `settings-${index}` },
      data: { index: String(index) },
    }));
    const file = server.writeFile(
      'objects.json',
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
    const script = libraryScript(
      server,
      `for (const object of ${JSON.stringify(items)}) await client.create(object);
      await cluster.settled();`,
    );
    const runBoth = async () => [
      await runNode([inBuild(server, 'main.js'), 'try', '-f', file]),
      await runNode([script]),
    ];
    await runBoth();
    return async () => {
      const [command, library] = await runBoth();
      const label = `try -f with ${items.length} objects`;
      return [
        { label: `${label}: CPU`, value: command.cpuMs, unit: 'ms' },
        {
          label: `${label}: CPU relative to the library`,
          value: command.cpuMs / library.cpuMs,
          unit: 'times',
        },
      ];
    };
  },
};

/** Set TRY_CHART to measure a chart other than that of `helm create`. */
export const tryPhases: Case = {
  name: 'try-phases',
  isOptional: true,
  targets: ['frontdesk'],
  needsCheckout: true,
  needsCurrentBuild: true,
  programs: ['helm'],
  defaultRounds: 3,
  prepare: async (server, scale) => {
    const main = inBuild(server, 'main.js');
    const writeApps = (count: number): string => {
      const items = Array.from({ length: count }, (_, index) => `app-${index}`).flatMap((name) => [
        deployment(name, { replicas: 2 }),
        service(name),
      ]);
      return server.writeFile(
        `apps-${count}.json`,
        JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      );
    };
    const [few, many] = [writeApps(scale(30)), writeApps(10 * scale(30))];
    const created = join(mkdtempSync(join(dirname(few), 'chart-')), 'shop');
    await promisify(execFile)('helm', ['create', created]);
    const chart = process.env['TRY_CHART'] ?? created;
    await runNode([main, 'try', few]);
    return async () => {
      const install = await runNode([main, 'try', '--', 'helm', 'install', 'shop', chart]);
      const phases = await runNode([main, 'try', chart]);
      const [small, large] = [
        await runNode([main, 'try', few]),
        await runNode([main, 'try', many]),
      ];
      return [
        { label: 'try CHART: five phases', value: phases.elapsedMs, unit: 'ms' },
        {
          label: 'try CHART: time relative to try -- helm install',
          value: phases.elapsedMs / install.elapsedMs,
          unit: 'times',
        },
        {
          label: 'try PATH: CPU for ten times the objects',
          value: large.cpuMs / small.cpuMs,
          unit: 'times',
        },
      ];
    };
  },
};
