// Three machines behind HAProxy, with clients that run in the test's own process.
import { once } from 'node:events';
import fs from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { onTestFinished } from '../../../support/cleanup.ts';
import { until } from '../../../support/until.ts';
import { formCluster } from '../machine-cluster.ts';
import { balancerAddress, createMachines } from '../machines.ts';
import { MemberClient } from './member-client.ts';

export const timeoutMs = 900_000;

const relayScript = `
  const relay = (socket) => stream.pipeline(socket, net.connect(6443, process.argv[1]), socket, () => {});
  net.createServer(relay).listen(process.argv[2], () => console.log('ready'));`;

/** Resolves to a URL on loopback for the API at an address. A Unix socket leads into the hub. */
async function exposeApi(hub, address) {
  const socketPath = join(hub.directory, `${address}.sock`);
  const relay = hub.spawn(process.execPath, '-e', relayScript, address, socketPath);
  await until(() => relay.output.includes('ready'), 60_000);
  const server = createServer((socket) =>
    pipeline(socket, connect(socketPath), socket, () => undefined),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close());
  return `https://127.0.0.1:${server.address().port}`;
}

/** Each machine gets a `client`. `balanced` calls HAProxy with the first machine's credentials. */
export async function createMachinesWithClients() {
  const { hub, machines } = await createMachines();
  const createClient = async (address, machine) =>
    new MemberClient(await exposeApi(hub, address), machine.pathOf(''));
  for (const machine of machines) machine.client = await createClient(machine.address, machine);
  const clients = machines.map(({ client }) => client);
  return { hub, machines, clients, balanced: await createClient(balancerAddress, machines[0]) };
}

/** Resolves to the path of the key's file. */
export async function createRecoveryKey(hub, machine) {
  const path = join(hub.directory, 'recovery.key');
  const [key] = /frontdesk-recovery-key-\S+/.exec(await machine.frontdesk('snapshot', 'key'));
  fs.writeFileSync(path, key);
  return path;
}

/** The cluster has a recovery key, the users of `createUsers`, and the Secret `kept`. */
export async function startKeysCluster() {
  const cluster = await createMachinesWithClients();
  const { hub, machines } = cluster;
  const [a] = machines;
  const flagsOf = await formCluster(machines, `--tls-san=${balancerAddress}`);
  await a.client.createUsers();
  await a.client.createSecret('kept');
  return { ...cluster, flagsOf, recoveryKey: await createRecoveryKey(hub, a) };
}

/** Creates Secrets through each of the clients, and never retries. */
export function startWrites(clients) {
  const acknowledged = [];
  const failures = [];
  const stopping = new AbortController();
  async function write(client, index) {
    for (let count = 0; !stopping.signal.aborted; count++) {
      const name = `written-${index}-${count}`;
      await client.createSecret(name).then(
        () => acknowledged.push(name),
        (error) => failures.push(error),
      );
      await delay(500);
    }
  }
  const writers = Promise.all(clients.map(write));
  onTestFinished(() => stopping.abort());
  return {
    acknowledged,
    failures,
    async writesMore() {
      const { length } = acknowledged;
      await until(() => acknowledged.length >= length + 3, 60_000);
    },
    async stop() {
      stopping.abort();
      await writers;
    },
  };
}

export async function expectReadable(clients, names) {
  for (const client of clients)
    expect(await client.listIntactSecrets()).toEqual(expect.arrayContaining(names));
}
