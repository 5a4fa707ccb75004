// What a test author and a CI job wait for: a new process that starts a cluster of its own. These
// cases do not use the case's server.
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Case } from '../case.js';
import { buildDeployment } from '../objects.js';
import type { Server } from '../server.js';

const reportCpu = `data:text/javascript,process.on('exit', () => {
  const { user, system } = process.cpuUsage();
  console.error((user + system) / 1000);
})`.replaceAll('\n', '');

/** Runs Node.js. The CPU time leaves out what later `exit` listeners do, and the elapsed time does not. */
async function runNode(args: readonly string[]) {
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

const inBuild = ({ target }: Server, file: string): string =>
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
