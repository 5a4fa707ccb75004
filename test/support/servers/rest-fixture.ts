// Runs the API server below the HTTP layer, over an in-memory store and a manually advanced clock.
import { AdmissionChain } from '../../../apiserver/admission/chain.ts';
import {
  createEntryLister,
  createEntryGetter,
  createNamespaceIterator,
} from '../../../apiserver/admission/listers.ts';
import { defaultPlugins } from '../../../apiserver/admission/plugins/default-plugins.ts';
import { UnionAuthorizer } from '../../../apiserver/auth/authorization/union-authorizer.ts';
import { alwaysAllow } from '../../../apiserver/auth/authorization/always-allow-deny.ts';
import { ServiceAccountTokens } from '../../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import type { Resource, Verb } from '../../../apiserver/kinds/resource.ts';
import type { Kind } from '../../../apiserver/kinds/kind.ts';
import type { RestRequest, RestReply } from '../../../apiserver/rest/rest-request.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import { RestHandler } from '../../../apiserver/rest/rest-handler.ts';
import { loadBuiltInTypes } from '../../../apiserver/schema/type-registry.ts';
import { Validator } from '../../../apiserver/schema/validator.ts';
import { KeyLayout } from '../../../apiserver/storage/keys.ts';
import { createStorage } from '../../../cluster/server/storage-backend/create-storage.ts';
import type { WatchFrameEvent } from '../../../apiserver/storage/cache/watch-cache-types.ts';
import type { KeyValueStore } from '../../../store/index.ts';
import { openInMemoryStore } from '../stores/in-memory-store.ts';
import { SteppedClock } from '../clocks/stepped-clock.ts';
import { kindsOver } from '../objects/kinds.ts';
import { defaultRelease } from '../../../apiserver/releases/release.ts';
import { Memory } from '../../../runtime/memory/memory.ts';

/** A request in a test. Omitted fields get defaults. */
export interface TestRequest {
  readonly resource: string;
  readonly group?: string;
  readonly version?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly subresource?: string;
  readonly query?: string;
  readonly body?: unknown;
  readonly contentType?: string;
}

export interface TestResponse {
  readonly code: number;
  readonly object: KubeObject & JsonObject;
}

const noBody = new Uint8Array();
const admin = { name: 'admin', uid: '', groups: ['system:masters'], extra: {} };

export class RestFixture {
  readonly clock = new SteppedClock(Date.UTC(2026, 0, 1));
  readonly store: KeyValueStore;
  readonly deps: ApiDeps;
  readonly handler: RestHandler;
  readonly warnings: string[] = [];
  private readonly aborter = new AbortController();

  /** `decorateStore` wraps the store, for example to simulate latency or an outage. */
  constructor(
    served: Readonly<Record<string, Kind>> = kindsOver('10.0.0.0/24'),
    decorateStore: (store: KeyValueStore) => KeyValueStore = (store) => store,
    overrides: Partial<ApiDeps> = {},
    { isExternal = false } = {},
  ) {
    this.store = decorateStore(openInMemoryStore(this.clock));
    const layout = new KeyLayout();
    const types = loadBuiltInTypes();
    const resources = new ResourceRegistry(builtInResources(served));
    const context = { store: this.store, clock: this.clock, memory: new Memory(), isExternal };
    const { storage, caches } = createStorage(context, resources, layout);
    const authorizer = new UnionAuthorizer([
      { type: 'AlwaysAllow', name: 'all', mode: alwaysAllow },
    ]);
    const admissionDeps = {
      getEntry: createEntryGetter(resources, caches),
      listObjects: createEntryLister(resources, caches),
      iterateNamespace: createNamespaceIterator(resources, caches),
      authorizer,
    };
    let uid = 0;
    let seed = 1;
    this.deps = {
      release: defaultRelease,
      store: this.store,
      storage,
      caches,
      layout,
      resources,
      types,
      validator: new Validator(types, overrides.release),
      admission: new AdmissionChain(defaultPlugins(admissionDeps)),
      authorizer,
      ruleResolver: authorizer,
      reviewToken: (token, audiences = ['api']) =>
        Promise.resolve(
          token === 'good'
            ? { user: admin, audiences, errors: [] }
            : { user: undefined, audiences: [], errors: [] },
        ),
      accountTokens: new ServiceAccountTokens(
        {
          issuers: ['issuer'],
          audiences: ['api'],
          extendsExpiration: true,
          maxExpirationSeconds: 0,
        },
        this.clock,
      ),
      clock: this.clock,
      random: () => (seed = (seed * 16807) % 2147483647) / 2147483647,
      convertByWebhook: () => Promise.reject(new Error('there are no webhooks here')),
      minWatchTimeoutMs: 30 * 60_000,
      newUid: () => `00000000-0000-4000-8000-${String(++uid).padStart(12, '0')}`,
      ...overrides,
    };
    this.handler = new RestHandler(this.deps);
  }

  get signal(): AbortSignal {
    return this.aborter.signal;
  }

  /** Starts the watch caches and creates the namespace `default`. */
  async open(): Promise<this> {
    await this.deps.caches.start(this.aborter.signal);
    await this.create({ resource: 'namespaces', body: { metadata: { name: 'default' } } });
    return this;
  }

  async close(): Promise<void> {
    this.aborter.abort();
    await this.store.close();
  }

  resource(request: TestRequest): Resource {
    const found = this.deps.resources.find(
      request.group ?? '',
      request.version ?? 'v1',
      request.resource,
    );
    if (found === undefined) throw new Error(`no resource ${request.resource}`);
    return found;
  }

  call(verb: Verb, request: TestRequest): RestRequest {
    const resource = this.resource(request);
    const { body } = request;
    return {
      verb,
      resource,
      subresource: request.subresource,
      namespace: request.namespace ?? (resource.scope === 'Namespaced' ? 'default' : undefined),
      name: request.name,
      query: new URLSearchParams(request.query ?? ''),
      user: admin,
      userAgent: 'test',
      contentType: request.contentType ?? 'application/json',
      body:
        body === undefined
          ? noBody
          : Buffer.from(typeof body === 'string' ? body : JSON.stringify(body)),
      signal: this.aborter.signal,
      warn: (text) => this.warnings.push(text),
    };
  }

  handle(verb: Verb, request: TestRequest): Promise<RestReply> {
    return this.handler.handle(this.call(verb, request));
  }

  async request(verb: Verb, request: TestRequest): Promise<TestResponse> {
    const reply = await this.handle(verb, request);
    if (reply.type === 'object') {
      return { code: reply.code, object: parse(reply.entry.bytes) };
    }
    if (reply.type === 'status') {
      return { code: reply.code, object: reply.status as unknown as TestResponse['object'] };
    }
    throw new Error(`a ${reply.type} is no single object`);
  }

  async create(request: TestRequest): Promise<TestResponse['object']> {
    return (await this.request('create', request)).object;
  }

  async get(request: TestRequest): Promise<TestResponse['object']> {
    return (await this.request('get', request)).object;
  }

  async list(
    request: TestRequest,
  ): Promise<{ names: string[]; items: TestResponse['object'][]; page: ListReply['page'] }> {
    const reply = (await this.handle('list', request)) as ListReply;
    const items = reply.page.entries.map((entry) => parse(entry.bytes));
    return { names: items.map((item) => item.metadata.name ?? ''), items, page: reply.page };
  }

  /** Returns the ApiError of a rejected request. Throws if the request succeeds. */
  async refusal(verb: Verb, request: TestRequest): Promise<ApiError> {
    try {
      await this.handle(verb, request);
    } catch (error) {
      if (error instanceof ApiError) return error;
      throw error;
    }
    throw new Error(`${verb} ${request.resource} was not refused`);
  }

  async watch(request: TestRequest): Promise<WatchLog> {
    const reply = (await this.handle('watch', request)) as Extract<RestReply, { type: 'watch' }>;
    const log = new WatchLog();
    log.stop = reply.start(log);
    return log;
  }

  /** Resolves when all writes so far have been dispatched to every watcher. */
  async settle(): Promise<void> {
    const { caches } = this.deps;
    await caches.reached(await caches.revisionFetcher.revision());
  }
}

type ListReply = Extract<RestReply, { type: 'list' }>;

export const parse = (bytes: Uint8Array): TestResponse['object'] =>
  JSON.parse(Buffer.from(bytes).toString()) as TestResponse['object'];

export class WatchLog {
  readonly events: { type: string; object: TestResponse['object'] }[] = [];
  readonly frames: WatchFrameEvent[] = [];
  isEnded = false;
  stop: () => void = () => undefined;

  send(events: readonly WatchFrameEvent[]): boolean {
    for (const event of events) {
      this.frames.push(event);
      this.events.push({ type: event.type, object: parse(event.object.bytes) });
    }
    return true;
  }

  end(): void {
    this.isEnded = true;
  }

  /** The events as strings, such as `ADDED a` and `MODIFIED a`. */
  get lines(): string[] {
    return this.events.map(({ type, object }) =>
      `${type} ${object.metadata.name ?? (type === 'ERROR' ? (object['message'] as string) : '')}`.trim(),
    );
  }
}
