// The Pods of a large cluster, and the requests that its clients send. Each node has ten Pods,
// which share the value of a label.
import { repeat } from './client.ts';
import { Http2Client, type Http2Request } from './http2-client.ts';
import { paths, post } from './objects.ts';
import type { Server, Usage } from './server.ts';

export const podsPerNode = 10;
export const protobuf = 'application/vnd.kubernetes.protobuf';
export const acceptAs = (kind: string): string => `application/json;as=${kind};v=v1;g=meta.k8s.io`;
const watchesPerConnection = 50;

/** Returns the query parameter that selects the Pods of one node. */
export type Selector = (node: number) => string;
export const byNode: Selector = (node) => `fieldSelector=spec.nodeName%3Dn${node}`;
export const byLabel: Selector = (node) => `labelSelector=app%3Da${node}`;

/** In every format, a continue token is the Base64 of JSON that starts with `{"v":"meta.k`. */
const continueToken = /eyJ2IjoibWV0YS5r[\w-]+/;

export class ClusterLoad {
  nodeCount = 0;
  readonly #server: Server;
  #connection: Http2Client | undefined;
  #patchCount = 0;

  constructor(server: Server) {
    this.#server = server;
  }

  /** It connects on first use, because a server closes a connection that stays idle. */
  get #client(): Http2Client {
    return (this.#connection ??= new Http2Client(this.#server.endpoints[0]!));
  }

  disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async addNodes(count: number): Promise<void> {
    const first = this.nodeCount;
    this.nodeCount += count;
    await repeat(count * podsPerNode, 32, (index) => {
      const node = first + (index % count);
      const name = `p${first * podsPerNode + index}`;
      const containers = [{ name: 'web', image: 'web:1', ports: [{ containerPort: 80 }] }];
      return this.#client.send(
        post(paths.pods, {
          metadata: { name, labels: { app: `a${node}`, tier: 'web' } },
          spec: { nodeName: `n${node}`, containers },
        }),
      );
    });
    this.disconnect();
    await this.#server.waitUntilIdle();
  }

  readonly listByNode = (index: number): Promise<Buffer> =>
    this.#get(`/api/v1/pods?resourceVersion=0&${byNode(index % this.nodeCount)}`);

  readonly listByLabel = (index: number): Promise<Buffer> =>
    this.#get(`${paths.pods}?${byLabel(index % this.nodeCount)}`);

  readonly listAll = (): Promise<Buffer> => this.#get(`${paths.pods}?resourceVersion=0`);

  /** Lists Pods, unless `request` has another path. Only the first page gets `firstQuery`. */
  async listInPages(request: Partial<Http2Request>, firstQuery = ''): Promise<void> {
    for (let query = firstQuery; ;) {
      const path = `${request.path ?? paths.pods}?limit=500&${query}`;
      const page = await this.#client.send({ ...request, method: 'GET', path });
      // The metadata precedes the items, except in kube-apiserver's lists of custom resources.
      const ends = Buffer.concat([page.subarray(0, 1000), page.subarray(-1000)]);
      const token = continueToken.exec(ends.toString('latin1'))?.[0];
      if (token === undefined) return;
      query = `continue=${token}`;
    }
  }

  readonly watchList = async (): Promise<void> => {
    const query =
      'sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan';
    let tail = '';
    for await (const chunk of await this.#client.watch(
      `${paths.pods}?watch=1&${query}`,
      protobuf,
    )) {
      tail = tail.slice(-30) + chunk.toString('latin1');
      if (tail.includes('initial-events-end')) return;
    }
    throw new Error(`the streaming list ended early: ${tail}`);
  };

  readonly patchStatus = (index: number): Promise<Buffer> =>
    this.#client.send({
      method: 'PATCH',
      path: `${paths.pods}/p${index % (this.nodeCount * podsPerNode)}/status`,
      contentType: 'application/merge-patch+json',
      body: { status: { message: String(this.#patchCount++) } },
    });

  /** Measures `work`, and the first event to each of the watches of the first `count` nodes. */
  async measureWatched(
    selector: Selector,
    count: number,
    work: () => Promise<void>,
  ): Promise<Usage> {
    const { metadata } = JSON.parse(await this.#server.client.getText(`${paths.pods}?limit=1`));
    const path = `/api/v1/pods?watch=1&resourceVersion=${metadata.resourceVersion}`;
    const clients = Array.from(
      { length: Math.ceil(count / watchesPerConnection) },
      () => new Http2Client(this.#server.endpoints[0]!),
    );
    const outcomes: Promise<'event' | 'ended'>[] = [];
    await repeat(count, 8, async (node) => {
      const client = clients[node % clients.length]!;
      const stream = await client.watch(`${path}&${selector(node)}`, protobuf);
      outcomes.push(
        new Promise((resolve) => {
          stream.on('data', () => resolve('event')).on('close', () => resolve('ended'));
        }),
      );
    });
    await this.#server.waitUntilIdle();
    const usage = await this.#server.measure(() => Promise.all([work(), ...outcomes]));
    // kube-apiserver ends a watch that falls behind.
    const { length } = (await Promise.all(outcomes)).filter((outcome) => outcome === 'ended');
    if (length > 0)
      console.error(
        `Warning: ${this.#server.target.name} ended ${length} watches early, which saved it work.`,
      );
    for (const client of clients) client.close();
    return usage;
  }

  #get(path: string): Promise<Buffer> {
    return this.#client.send({ method: 'GET', path, accept: protobuf });
  }
}
