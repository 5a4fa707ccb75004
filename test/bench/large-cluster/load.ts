// The clients of a large cluster: a kubelet and a kube-proxy for each node, the controller manager,
// the scheduler and a few users. Requests start at fixed rates, however slowly the server responds.
import { setTimeout as sleep } from 'node:timers/promises';
import { repeat, tokens } from '../client.ts';
import { acceptAs } from '../cluster-load.ts';
import type { Server } from '../server.ts';
import { acceptJson, ComponentClient, type ResponseError } from './component-client.ts';
import { proxyToken } from './fill.ts';
import {
  buildPod,
  buildRunningStatus,
  leasesPath,
  microTime,
  podsPerNamespace,
  range,
  sliceCount,
  slicesPath,
  type Layout,
} from './objects.ts';

export const writeKinds = [
  'heartbeat',
  'Node status',
  'Pod create',
  'Pod status',
  'Pod delete',
  'EndpointSlice write',
] as const;

export type Timed = (typeof writeKinds)[number] | 'read' | 'list of all Pods' | 'event delay';

/** A kubelet watches each ConfigMap that its Pods mount. This many stand for them. */
const watchedConfigMaps = 5;
/** The delay of events is recorded at one of this many nodes. */
const nodesPerSample = 50;
const maxInformerAttempts = 300;

export class Load {
  /** The durations in milliseconds since the last `clear`. */
  readonly latencies = new Map<Timed, number[]>();
  /** The number of failed requests, missed heartbeats and ended watches, by their description. */
  readonly failures = new Map<string, number>();
  readonly #server: Server;
  readonly #layout: Layout;
  readonly #clients: ComponentClient[] = [];
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #kubelets: readonly ComponentClient[];
  #sliceWrittenMs: number | undefined;
  #isStopped = false;

  constructor(server: Server, layout: Layout) {
    this.#server = server;
    this.#layout = layout;
    this.#kubelets = range(layout.nodeCount, (node) => this.#createClient(`n${node}`));
  }

  /** Starts the informers of the controller manager and the scheduler. */
  async syncControllers(): Promise<void> {
    const pods = ['/api/v1/pods?', '/api/v1/pods?fieldSelector=status.phase!%3DFailed'];
    const paths = [...pods, '/api/v1/nodes?', `${leasesPath}?`];
    await Promise.all(paths.map((path) => this.#inform(this.#createClient(tokens.admin), path)));
  }

  connectNodes(): Promise<void> {
    return repeat(this.#layout.nodeCount, 32, (node) => this.#connectNode(node));
  }

  /** Starts ten Pods a second, which each live for five, and the users' reads. */
  startChurn(): void {
    const layout = this.#layout;
    const [writer, reader] = [this.#createClient(tokens.admin), this.#createClient(tokens.admin)];
    let next = layout.podCount;
    this.#every(100, () => this.#runPod(writer, next++));
    this.#every(2000, () =>
      this.#time('EndpointSlice write', () => {
        this.#sliceWrittenMs = performance.now();
        const patch = { metadata: { annotations: { at: microTime() } } };
        return writer.patch(`${slicesPath}/app${next % sliceCount}`, patch);
      }),
    );
    const read = (intervalMs: number, pathOf: () => string, headers = {}): void => {
      this.#every(intervalMs, () => this.#time('read', () => reader.send(pathOf(), headers)));
    };
    read(2000, () => `${layout.namespacePath(next)}/pods?labelSelector=app%3D${layout.app(next)}`);
    // These are the lists of `kubectl describe node` and `kubectl get pods`.
    const onNode = (): string => `spec.nodeName%3D${layout.node(next)},status.phase!%3DFailed`;
    read(10_000, () => `/api/v1/pods?limit=500&fieldSelector=${onNode()}`);
    read(10_000, () => `${layout.namespacePath(next * podsPerNamespace)}/pods?limit=500`, {
      accept: acceptAs('Table'),
    });
  }

  async listAllPods(format: 'protobuf' | 'JSON'): Promise<void> {
    const client = this.#createClient(tokens.admin);
    await this.#time('list of all Pods', () =>
      format === 'JSON'
        ? client.send('/api/v1/pods', acceptJson)
        : client.send('/api/v1/pods?resourceVersion=0'),
    );
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) clearTimeout(timer);
    for (const client of this.#clients) client.close();
  }

  async #connectNode(node: number): Promise<void> {
    const layout = this.#layout;
    const kubelet = this.#kubelets[node]!;
    await this.#inform(kubelet, `/api/v1/nodes?fieldSelector=metadata.name%3Dn${node}`);
    await this.#inform(kubelet, `/api/v1/pods?fieldSelector=spec.nodeName%3Dn${node}`);
    await this.#inform(kubelet, '/api/v1/services?fieldSelector=spec.clusterIP!%3DNone');
    for (const pod of range(watchedConfigMaps, (n) => node + n * layout.nodeCount)) {
      const selector = `fieldSelector=metadata.name%3D${layout.app(pod)}`;
      await this.#inform(kubelet, `${layout.namespacePath(pod)}/configmaps?${selector}`);
    }
    const slices = 'endpointslices?labelSelector=kubernetes.io%2Fservice-name';
    await this.#inform(
      this.#createClient(proxyToken),
      `/apis/discovery.k8s.io/v1/${slices}`,
      () => {
        if (node % nodesPerSample === 0 && this.#sliceWrittenMs !== undefined)
          this.#record('event delay', this.#sliceWrittenMs);
      },
    );
    this.#startHeartbeats(kubelet, node);
    this.#every(300_000, () => {
      const lastHeartbeatTime = `${new Date().toISOString().slice(0, 19)}Z`;
      const patch = { status: { conditions: [{ type: 'Ready', lastHeartbeatTime }] } };
      return this.#time('Node status', () => kubelet.patch(`/api/v1/nodes/n${node}/status`, patch));
    });
  }

  /** Like a kubelet, it reads its Lease at first and after a failure. */
  #startHeartbeats(kubelet: ComponentClient, node: number): void {
    const path = `${leasesPath}/n${node}`;
    let lastResponse: Buffer | undefined;
    let isRenewing = false;
    this.#every(10_000, async () => {
      if (isRenewing) return this.#countFailure('missed heartbeat');
      isRenewing = true;
      lastResponse = await this.#time('heartbeat', async () => {
        const lease = JSON.parse(String(lastResponse ?? (await kubelet.send(path, acceptJson))));
        lease.spec.renewTime = microTime();
        return kubelet.send(path, { ':method': 'PUT', ...acceptJson }, lease);
      });
      isRenewing = false;
    });
  }

  async #runPod(writer: ComponentClient, index: number): Promise<void> {
    const layout = this.#layout;
    const [kubelet, path] = [this.#kubelets[index % layout.nodeCount]!, layout.podPath(index)];
    const created = await this.#time('Pod create', () =>
      writer.post(`${layout.namespacePath(index)}/pods`, buildPod(layout, index)),
    );
    if (created === undefined) return;
    const status = buildRunningStatus(index % layout.podCount);
    await this.#time('Pod status', () => kubelet.patch(`${path}/status`, status));
    await sleep(5000);
    await this.#time('Pod delete', () =>
      kubelet.send(`${path}?gracePeriodSeconds=0`, { ':method': 'DELETE' }),
    );
  }

  /** Retries after a second, as an informer does. A watch that ends is not started again. */
  async #inform(client: ComponentClient, path: string, onData = (): void => {}): Promise<void> {
    const onEnded = (): void => this.#countFailure('ended watch');
    for (let attempt = 1; ; attempt++) {
      try {
        return await client.listAndWatch(path, { onData, onEnded });
      } catch (error) {
        if (attempt >= maxInformerAttempts) throw error;
        this.#countFailure(`informer, status ${(error as ResponseError).status}`);
        await sleep(1000);
      }
    }
  }

  /** Resolves with undefined if the request fails. */
  async #time(kind: Timed, request: () => Promise<Buffer>): Promise<Buffer | undefined> {
    if (this.#isStopped) return undefined;
    const startedMs = performance.now();
    try {
      return await request();
    } catch (error) {
      this.#countFailure(`${kind}, status ${(error as ResponseError).status}`);
      return undefined;
    } finally {
      this.#record(kind, startedMs);
    }
  }

  #record(kind: Timed, startedMs: number): void {
    const latencies = this.latencies.get(kind) ?? [];
    latencies.push(performance.now() - startedMs);
    this.latencies.set(kind, latencies);
  }

  #countFailure(description: string): void {
    if (!this.#isStopped) this.failures.set(description, (this.failures.get(description) ?? 0) + 1);
  }

  #every(intervalMs: number, task: () => Promise<unknown>): void {
    const start = (): void => {
      void task();
      this.#timers.push(setInterval(task, intervalMs));
    };
    this.#timers.push(setTimeout(start, Math.random() * intervalMs));
  }

  /** The clients are spread over the API servers. */
  #createClient(token: string): ComponentClient {
    const { endpoints } = this.#server;
    const { port } = endpoints[this.#clients.length % endpoints.length]!;
    const client = new ComponentClient(port, token);
    this.#clients.push(client);
    return client;
  }
}
