// Runs the API server below the HTTP layer, over an in-memory store and a manually advanced clock.
import { AdmissionChain } from '../../apiserver/admission/chain.js';
import { lookupAllIn, lookupIn, lookupInNamespace } from '../../apiserver/admission/listers.js';
import { admissionPlugins } from '../../apiserver/admission/plugins/default-plugins.js';
import { Authorizers } from '../../apiserver/auth/authorization/union-authorizer.js';
import { alwaysAllow } from '../../apiserver/auth/authorization/always-allow-deny.js';
import { AccountTokens } from '../../apiserver/auth/authentication/service-account/token-authenticator.js';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { builtInResources } from '../../apiserver/kinds/built-in-resources.js';
import { Catalog } from '../../apiserver/kinds/resource-registry.js';
import type { Resource, Verb } from '../../apiserver/kinds/resource.js';
import type { Kind } from '../../apiserver/kinds/kind.js';
import type { RestCall, RestReply } from '../../apiserver/rest/rest-request.js';
import { RestHandler, type RestDeps } from '../../apiserver/rest/rest-handler.js';
import { loadBuiltInTypes } from '../../apiserver/schema/type-registry.js';
import { Validator } from '../../apiserver/schema/validator.js';
import { KeyLayout } from '../../apiserver/storage/keys.js';
import { ObjectStore } from '../../apiserver/storage/object-store.js';
import { WatchCaches } from '../../apiserver/storage/cache/watch-cache-manager.js';
import type { WatchFrameEvent } from '../../apiserver/storage/cache/watch-cache-types.js';
import type { KeyValueStore } from '../../store/index.js';
import { openInMemoryStore } from './in-memory-store.js';
import { SteppedClock } from './stepped-clock.js';
import { kindsOver } from './kinds.js';

/** A request in a test. Omitted fields get defaults. */
export interface Ask {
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

export interface Answer {
  readonly code: number;
  readonly object: KubeObject & JsonObject;
}

const noBody = new Uint8Array();
const admin = { name: 'admin', uid: '', groups: ['system:masters'], extra: {} };

export class Desk {
  readonly clock = new SteppedClock(Date.UTC(2026, 0, 1));
  readonly store: KeyValueStore;
  readonly deps: RestDeps;
  readonly rest: RestHandler;
  readonly warnings: string[] = [];
  private readonly aborter = new AbortController();

  /** `decorateStore` wraps the store, for example to simulate latency or an outage. */
  constructor(
    served: Readonly<Record<string, Kind>> = kindsOver('10.0.0.0/24'),
    around: (store: KeyValueStore) => KeyValueStore = (store) => store,
  ) {
    this.store = around(openInMemoryStore(this.clock));
    const layout = new KeyLayout();
    const caches = new WatchCaches(this.store, layout, this.clock);
    const types = loadBuiltInTypes();
    const catalog = new Catalog(builtInResources(served));
    const authorizer = new Authorizers([{ type: 'AlwaysAllow', name: 'all', mode: alwaysAllow }]);
    const looking = {
      look: lookupIn(catalog, caches),
      lookAll: lookupAllIn(catalog, caches),
      lookIn: lookupInNamespace(catalog, caches),
      authorizer,
    };
    let uid = 0;
    let seed = 1;
    this.deps = {
      store: this.store,
      objects: new ObjectStore(this.store, caches),
      caches,
      layout,
      catalog,
      types,
      validator: new Validator(types),
      admission: new AdmissionChain(admissionPlugins(looking)),
      authorizer,
      ruleResolver: authorizer,
      reviewToken: (token, audiences = ['api']) =>
        Promise.resolve(
          token === 'good'
            ? { user: admin, audiences, errors: [] }
            : { user: undefined, audiences: [], errors: [] },
        ),
      accountTokens: new AccountTokens(
        { issuers: ['issuer'], audiences: ['api'], extendsExpiration: true, secondsMax: 0 },
        this.clock,
      ),
      clock: this.clock,
      random: () => (seed = (seed * 16807) % 2147483647) / 2147483647,
      convertByWebhook: () => Promise.reject(new Error('there are no webhooks here')),
      newUid: () => `00000000-0000-4000-8000-${String(++uid).padStart(12, '0')}`,
    };
    this.rest = new RestHandler(this.deps);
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

  resource(ask: Ask): Resource {
    const found = this.deps.catalog.find(ask.group ?? '', ask.version ?? 'v1', ask.resource);
    if (found === undefined) throw new Error(`no resource ${ask.resource}`);
    return found;
  }

  call(verb: Verb, ask: Ask): RestCall {
    const resource = this.resource(ask);
    const { body } = ask;
    return {
      verb,
      resource,
      subresource: ask.subresource,
      namespace: ask.namespace ?? (resource.scope === 'Namespaced' ? 'default' : undefined),
      name: ask.name,
      query: new URLSearchParams(ask.query ?? ''),
      user: admin,
      userAgent: 'test',
      contentType: ask.contentType ?? 'application/json',
      body:
        body === undefined
          ? noBody
          : Buffer.from(typeof body === 'string' ? body : JSON.stringify(body)),
      signal: this.aborter.signal,
      warn: (text) => this.warnings.push(text),
    };
  }

  handle(verb: Verb, ask: Ask): Promise<RestReply> {
    return this.rest.handle(this.call(verb, ask));
  }

  async ask(verb: Verb, ask: Ask): Promise<Answer> {
    const reply = await this.handle(verb, ask);
    if (reply.type === 'object') {
      return { code: reply.code, object: parse(reply.entry.bytes) };
    }
    if (reply.type === 'status') {
      return { code: reply.code, object: reply.status as unknown as Answer['object'] };
    }
    throw new Error(`a ${reply.type} is no single object`);
  }

  async create(ask: Ask): Promise<Answer['object']> {
    return (await this.ask('create', ask)).object;
  }

  async get(ask: Ask): Promise<Answer['object']> {
    return (await this.ask('get', ask)).object;
  }

  async list(
    ask: Ask,
  ): Promise<{ names: string[]; items: Answer['object'][]; page: ListReply['page'] }> {
    const reply = (await this.handle('list', ask)) as ListReply;
    const items = reply.page.entries.map((entry) => parse(entry.bytes));
    return { names: items.map((item) => item.metadata.name ?? ''), items, page: reply.page };
  }

  /** Returns the ApiError of a rejected request. Throws if the request succeeds. */
  async refusal(verb: Verb, ask: Ask): Promise<ApiError> {
    try {
      await this.handle(verb, ask);
    } catch (error) {
      if (error instanceof ApiError) return error;
      throw error;
    }
    throw new Error(`${verb} ${ask.resource} was not refused`);
  }

  async watch(ask: Ask): Promise<WatchLog> {
    const reply = (await this.handle('watch', ask)) as Extract<RestReply, { type: 'watch' }>;
    const log = new WatchLog();
    log.stop = reply.start(log);
    return log;
  }

  /** Resolves when all writes so far have been dispatched to every watcher. */
  async settle(): Promise<void> {
    const { caches } = this.deps;
    await caches.reached(await caches.freshness.revision());
  }
}

type ListReply = Extract<RestReply, { type: 'list' }>;

export const parse = (bytes: Uint8Array): Answer['object'] =>
  JSON.parse(Buffer.from(bytes).toString()) as Answer['object'];

export class WatchLog {
  readonly events: { type: string; object: Answer['object'] }[] = [];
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
