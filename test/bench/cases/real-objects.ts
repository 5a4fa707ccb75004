// Objects of the size that clusters hold, with the watchers that a control plane always has, before
// and after a restart. The clients use HTTP/2 and accept protobuf, as client-go does.
import { randomBytes, randomUUID } from 'node:crypto';
import { replicaSet } from '../../support/objects/workloads.ts';
import type { Case, Measurement, Scale } from '../case.ts';
import { repeat } from '../client.ts';
import { acceptAs, ClusterLoad, protobuf } from '../cluster-load.ts';
import { Http2Client } from '../http2-client.ts';
import { post } from '../objects.ts';
import { realPod, runningStatus } from '../real-pod.ts';
import type { Server } from '../server.ts';

const base = '/api/v1/namespaces/default';
const podsPerNode = 30;
const podsPerOwner = 10;

/** The watches of the controller manager, the scheduler and a metrics exporter. */
const watchPaths = [
  'pods?watch=1',
  'pods?watch=1&fieldSelector=status.phase!%3DFailed',
  'pods?watch=1',
  'secrets?watch=1',
  'configmaps?watch=1',
];

class Round {
  readonly #server: Server;
  readonly #scale: Scale;
  readonly #podCount: number;
  readonly #lists: ClusterLoad;
  readonly #writer: Http2Client;
  readonly #measurements: Measurement[] = [];

  constructor(server: Server, scale: Scale) {
    this.#server = server;
    this.#scale = scale;
    this.#podCount = scale(5000);
    this.#lists = new ClusterLoad(server);
    this.#lists.nodeCount = Math.ceil(this.#podCount / podsPerNode);
    this.#writer = new Http2Client(server.endpoints[0]!);
  }

  async run(): Promise<Measurement[]> {
    const server = this.#server;
    const watchers = watchPaths.map(() => new Http2Client(server.endpoints[0]!));
    for (const [index, watcher] of watchers.entries())
      (await watcher.watch(`/api/v1/${watchPaths[index]}`, protobuf)).resume();
    await this.#writePods();
    await this.#measure('first list', 1, 1, this.#lists.listAll);
    await this.#listPodsInOtherForms('');
    await this.#writeLargeObjects();
    for (const client of [...watchers, this.#writer]) client.close();

    await server.restart();
    await this.#measure('first list after a restart', 1, 1, this.#lists.listAll);
    this.#record("from the process's start to the first list: CPU", server.cpuMs(), 'ms');
    await this.#listPodsInOtherForms(' after a restart');
    const listSecrets = () =>
      this.#lists.listInPages({ path: `${base}/secrets`, accept: acceptAs('Table') });
    await this.#measure('first Table of 200 kB Secrets', 1, 1, listSecrets);
    await this.#measure('repeated Table of 200 kB Secrets', 1, 1, listSecrets);
    this.#lists.disconnect();
    this.#record('a restart with all its first lists: CPU', server.cpuMs(), 'ms');
    this.#record('database', server.databaseBytes() / 2 ** 20, 'MiB');
    return this.#measurements;
  }

  async #writePods(): Promise<void> {
    const owners = [];
    await repeat(Math.ceil(this.#podCount / podsPerOwner), 16, async (index) => {
      const request = post(
        '/apis/apps/v1/namespaces/default/replicasets',
        replicaSet(`app${index}`),
      );
      owners[index] = JSON.parse(String(await this.#writer.send(request))).metadata;
    });
    await this.#measure('create a Pod', this.#podCount, 16, (index) => {
      const owner = owners[Math.floor(index / podsPerOwner)];
      return this.#create('pods', realPod(`p${index}`, `n${index % this.#lists.nodeCount}`, owner));
    });
    await this.#measure("write a Pod's first status", this.#podCount, 16, (index) =>
      this.#patchStatus(index, runningStatus(index)),
    );
    await this.#measure("change a Pod's status", this.#scale(2000), 16, (index) =>
      this.#patchStatus(index, { conditions: [{ type: 'Ready', status: 'False' }] }),
    );
    await this.#measure('get and update a Pod', this.#scale(2000), 16, (index) =>
      this.#update(`pods/p${index}`, 'payments', 'shipping'),
    );
  }

  async #listPodsInOtherForms(when: string): Promise<void> {
    const lists = this.#lists;
    const pagesAs = (kind: string) => () => lists.listInPages({ accept: acceptAs(kind) });
    await this.#measure(`each node's first list${when}`, lists.nodeCount, 4, lists.listByNode);
    await this.#measure(`all Pods as a Table${when}`, 2, 1, pagesAs('Table'));
    await this.#measure(`all Pods' metadata${when}`, 2, 1, pagesAs('PartialObjectMetadataList'));
    this.#record(`memory${when}`, this.#server.rssBytes() / 2 ** 20, 'MiB');
    lists.disconnect();
  }

  async #writeLargeObjects(): Promise<void> {
    const count = this.#scale(200);
    const release = randomBytes(200_000).toString('base64');
    const panels = Array.from({ length: 1000 }, (_, id) => ({
      id,
      title: `Latency ${id} (µs)`,
      uid: randomUUID(),
    }));
    const dashboard = JSON.stringify(panels, undefined, 2);
    await this.#measure('create a 200 kB Secret', count, 2, (index) =>
      this.#create('secrets', { metadata: { name: `s${index}` }, data: { release } }),
    );
    await this.#measure('create a 100 kB ConfigMap', count, 2, (index) =>
      this.#create('configmaps', { metadata: { name: `c${index}` }, data: { dashboard } }),
    );
    await this.#measure('get and update a 100 kB ConfigMap', count, 2, (index) =>
      this.#update(`configmaps/c${index}`, 'Latency', 'Seconds'),
    );
  }

  #create(plural: string, body: object): Promise<Buffer> {
    return this.#writer.send({
      ...post(`${base}/${plural}?fieldManager=controller`, body),
      accept: protobuf,
    });
  }

  #patchStatus(index: number, status: object): Promise<Buffer> {
    return this.#writer.send({
      method: 'PATCH',
      path: `${base}/pods/p${index}/status?fieldManager=kubelet`,
      contentType: 'application/strategic-merge-patch+json',
      accept: protobuf,
      body: { status },
    });
  }

  /** Reads an object, replaces a text by another of the same length, and writes it back. */
  async #update(name: string, before: string, after: string): Promise<Buffer> {
    const body = await this.#writer.send({
      method: 'GET',
      path: `${base}/${name}`,
      accept: protobuf,
    });
    body.write(after, body.indexOf(before));
    const path = `${base}/${name}?fieldManager=operator`;
    return this.#writer.send({
      method: 'PUT',
      path,
      contentType: protobuf,
      accept: protobuf,
      body,
    });
  }

  async #measure(
    label: string,
    count: number,
    clients: number,
    send: (index: number) => Promise<unknown>,
  ): Promise<void> {
    const { cpuMs } = await this.#server.measure(() => repeat(count, clients, send));
    this.#record(`${label}: CPU`, cpuMs / count, 'ms');
  }

  #record(label: string, value: number, unit: Measurement['unit']): void {
    this.#measurements.push({ label: `Real objects, ${label}`, value, unit });
  }
}

export const realObjects: Case = {
  name: 'real-objects',
  isOptional: true,
  needsNewServer: true,
  prepare: (server, scale) => Promise.resolve(() => new Round(server, scale).run()),
};
