// Runs all built-in controllers over an encrypted in-memory store and a fake clock. A test decides
// when they crash, which resource is listed late, and which one has lost its key.
import { setImmediate as nextIteration } from 'node:timers/promises';
import { apiServer } from '../../apiserver/apimachinery/user-info.ts';
import { seedMissing } from '../../apiserver/bootstrap/seed.ts';
import { serveCrds } from '../../apiserver/crd/crd-serving.ts';
import { EncryptingStore, readEncryptionConfig } from '../../apiserver/encryption/index.ts';
import { localClient } from '../../apiserver/rest/local-client.ts';
import { StoreDecorator } from '../../apiserver/storage/store-decorator.ts';
import { createControllerApi } from '../../cluster/server/create-controller-api.ts';
import { CollectorHandle } from '../../controllers/framework/collector-handle.ts';
import {
  coreControllers,
  optionalControllers,
  startControllers,
} from '../../controllers/registry.ts';
import { simulatedControllers, Simulation } from '../../simulation/simulation.ts';
import { StoreError } from '../../store/index.ts';
import { namespace } from '../support/objects/objects.ts';
import { RestFixture } from '../support/servers/rest-fixture.ts';
import { onTestFinished } from '../support/cleanup.ts';

const keysOf = await readEncryptionConfig(`
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: ['*.*']
    providers:
      - aesgcm: { keys: [{ name: key1, secret: ${Buffer.alloc(32).toString('base64')} }] }
      - identity: {}
`);

/** These only create hundreds of default objects, which would make each run several times slower. */
const omittedControllers = ['rbac-defaults', 'flow-control'];
const controllers = [...coreControllers, ...optionalControllers].filter(
  ({ name }) => !omittedControllers.includes(name),
);

/** The controllers count as idle after this many event loop iterations without a store request. */
const idleIterations = 30;

function pluralOf(key: string): string {
  const [, , first, second] = key.split('/');
  return first.includes('.') ? second : first;
}

class ObservedStore extends StoreDecorator {
  requestCount = 0;
  lateList;

  override async range(query) {
    const key = Buffer.from(query.key).toString();
    const isList = query.end !== undefined && query.keysOnly !== true;
    if (isList && this.lateList?.plural === pluralOf(key)) await this.lateList.released;
    this.requestCount += 1;
    return super.range(query);
  }

  override txn(txn) {
    this.requestCount += 1;
    return super.txn(txn);
  }
}

export class RestartFixture {
  /** The plural name of the resource whose key is missing. */
  undecryptable: string | undefined;
  /** The number of writes that the controllers have sent. Those above `maxWrites` are lost. */
  writeCount = 0;
  maxWrites = Infinity;
  /** The messages that the controllers have logged. */
  readonly reports: string[] = [];
  readonly rest = new RestFixture(undefined, (store) => {
    const encrypted = new EncryptingStore(store, {
      keys: () => (resource) =>
        resource.plural === this.undecryptable ? undefined : keysOf(resource),
      resourceOf: (key) =>
        key.startsWith('/registry/') ? { group: '', plural: pluralOf(key) } : undefined,
    });
    return new ObservedStore(encrypted);
  });
  readonly client = localClient(this.rest.deps, apiServer);
  readonly #options;
  #term = new AbortController();

  constructor(options: { isSimulated?: boolean; aggregatedApis?: object } = {}) {
    this.#options = options;
  }

  async open(): Promise<this> {
    await this.rest.open();
    await this.client.create(namespace('kube-node-lease'));
    await seedMissing(this.rest.deps, this.#createSimulation()?.seeds() ?? []);
    await this.restart();
    return this;
  }

  async close(): Promise<void> {
    this.stop();
    await this.rest.close();
  }

  stop(): void {
    this.#term.abort();
  }

  /** Drops all state in memory, starts the controllers and waits until they are idle. */
  async restart(): Promise<void> {
    const { deps } = this.rest;
    this.stop();
    for (const resource of deps.resources.all()) {
      deps.caches.for(resource).reset();
      if (resource.isCustom) deps.resources.remove(resource.group, resource.plural);
    }
    this.#term = new AbortController();
    this.maxWrites = Infinity;
    const { signal } = this.#term;
    const fence = async (store, txn) => {
      if (signal.aborted || ++this.writeCount > this.maxWrites) throw new StoreError('not-leader');
      return store.txn(txn);
    };
    const options = {
      api: createControllerApi(deps),
      signal,
      leadership: { isLeader: true, onChange: () => () => {}, fence: () => fence },
      report: (controller, error) => this.reports.push(`${controller}: ${error.message}`),
      garbageCollector: new CollectorHandle(),
      aggregatedApis: this.#options.aggregatedApis,
    };
    void serveCrds(deps, signal);
    void startControllers(options, controllers);
    this.#createSimulation()?.start(options);
    await this.settle();
  }

  /** Delays the lists of a resource until the returned function is called. */
  delayList(plural: string): () => void {
    let release;
    this.rest.store.lateList = { plural, released: new Promise((resolve) => (release = resolve)) };
    return release;
  }

  reloadKeys(): void {
    this.undecryptable = undefined;
    this.rest.deps.caches.reloadUnreadable();
  }

  /** Lets the controllers work for some seconds of the fake clock. */
  async settle(seconds = 2): Promise<void> {
    await this.#untilIdle();
    for (let second = 0; second < seconds; second++) {
      this.rest.clock.advance(1_000);
      await this.#untilIdle();
    }
  }

  /** Returns the sorted names of the objects in `default` below a storage path. */
  async names(path: string): Promise<string[]> {
    const prefix = `/registry/${path}/default`;
    const range = {
      key: Buffer.from(`${prefix}/`),
      end: Buffer.from(`${prefix}0`),
      keysOnly: true,
    };
    const { kvs } = await this.rest.store.range(range);
    return kvs.map(({ key }) =>
      Buffer.from(key)
        .toString()
        .slice(prefix.length + 1),
    );
  }

  /** Returns each Event in `default` as `type reason object: message`. */
  async events(): Promise<string[]> {
    const { items } = await this.client.list({
      apiVersion: 'v1',
      kind: 'Event',
      namespace: 'default',
    });
    return items.map(
      ({ type, reason, involvedObject, message }) =>
        `${type} ${reason} ${involvedObject.name}: ${message}`,
    );
  }

  /** Writes or, without a value, deletes a key below the root, as etcdctl would. */
  async writeKey(path: string, value?: string): Promise<void> {
    const key = Buffer.from(`/registry/${path}`);
    const op =
      value === undefined
        ? { type: 'delete', key }
        : { type: 'put', key, value: Buffer.from(value) };
    await this.rest.store.txn({ compare: [], success: [op], failure: [] });
  }

  /** Returns each stored object by its key, without the root. Events and Leases are left out. */
  async storedObjects() {
    const range = { key: Buffer.from('/registry/'), end: Buffer.from('/registry0') };
    const { kvs } = await this.rest.store.range(range);
    return new Map(
      kvs
        .map(({ key, value }) => [
          Buffer.from(key).toString().slice('/registry/'.length),
          JSON.parse(Buffer.from(value).toString()),
        ])
        .filter(([key]) => !/^(events|leases)\//.test(key)),
    );
  }

  async #untilIdle(): Promise<void> {
    const { store } = this.rest;
    for (let idle = 0; idle < idleIterations;) {
      const { requestCount } = store;
      await nextIteration();
      idle = store.requestCount === requestCount ? idle + 1 : 0;
    }
  }

  #createSimulation(): Simulation | undefined {
    if (!this.#options.isSimulated) return undefined;
    const { release, clock } = this.rest.deps;
    const settings = { nodeCount: 1, release, timing: 'instant', behaviors: { rules: [] } };
    return new Simulation(settings, simulatedControllers, clock);
  }
}

/** Opens a fixture for the current test. */
export async function openFixture(options?): Promise<RestartFixture> {
  const fixture = await new RestartFixture(options).open();
  onTestFinished(() => fixture.close());
  return fixture;
}
