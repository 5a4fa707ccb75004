// Starts frontdesk and kube-controller-manager, and reads the objects of the graphs from either side.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { connect } from '../../../client/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { configMap } from '../../support/objects/objects.ts';
import { dependentOf } from '../../support/objects/owners.ts';
import { ServerProcess } from '../../support/servers/server-process.ts';
import { until } from '../../support/until.ts';
import { realBinary } from '../fields/servers.ts';

function ignoreNotFound(error) {
  if (error.code !== 404) throw error;
}

/** The deletion of an object whose owner never existed shows that the collector runs. */
async function untilCollecting(client) {
  const probe = await client.create(
    configMap('probe', {}, dependentOf(configMap('none', {}, { uid: '1' }))),
  );
  await until(async () => !(await client.get(probe).catch(ignoreNotFound)), 120_000);
}

export async function openOurs() {
  const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-collection-'));
  let server;
  onTestFinished(async () => {
    await server?.kill();
    await rm(dataDir, { recursive: true });
  });
  const side = {
    uids: new Map(),
    isReference: false,
    async restart() {
      await server?.kill();
      server = await ServerProcess.start([], dataDir);
      side.client = await connect({ kubeconfigPath: server.kubeconfigPath });
    },
  };
  await side.restart();
  return side;
}

export async function openReference(kubeconfigPath) {
  const client = await connect({ kubeconfigPath });
  const flags = [
    `--kubeconfig=${kubeconfigPath}`,
    '--controllers=garbage-collector-controller,namespace-controller',
    '--kube-api-qps=500',
    '--kube-api-burst=500',
    '--leader-elect=false',
    '--secure-port=0',
  ];
  let manager, exited;
  async function kill() {
    manager?.kill('SIGKILL');
    await exited;
  }
  onTestFinished(kill);
  async function restart() {
    await kill();
    manager = spawn(join(dirname(realBinary), 'kube-controller-manager'), flags, {
      stdio: 'ignore',
    });
    exited = once(manager, 'exit');
    await untilCollecting(client);
  }
  return { client, restart, uids: new Map(), isReference: true };
}

/** Returns the objects of all graphs by name. Widgets are read in their newest version. */
export async function listObjects({ client, served }, graphs) {
  const apiVersions = new Map(
    graphs.flatMap(({ objects }) => objects.map(({ kind, apiVersion }) => [kind, apiVersion])),
  );
  if (served.has('example.com/v2/widget')) apiVersions.set('Widget', 'example.com/v2');
  const objects = new Map();
  for (const [kind, apiVersion] of apiVersions) {
    const list = await client
      .list({ apiVersion, kind }, { labelSelector: 'graph' })
      .catch(ignoreNotFound);
    for (const item of list?.items ?? [])
      objects.set(item.metadata.name, { ...item, apiVersion, kind });
  }
  return objects;
}
