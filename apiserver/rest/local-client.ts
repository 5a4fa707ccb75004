// Implements LocalClient. Each call goes through the same authorization and verb handlers as an
// HTTP request. The contract is documented in apimachinery/local-client-types.ts.
import { demand } from '../auth/authorization/authorizer.js';
import { nameSelected, selectionOf } from '../auth/authorization/request-selectors.js';
import { ApiError, badRequest } from '../apimachinery/api-error.js';
import { JsonSyntaxError, toJson } from '../apimachinery/json/json.js';
import { apiVersionOf, type Json } from '../apimachinery/kube-object.js';
import type {
  ApplyOptions,
  CallOptions,
  ChangeOptions,
  DeleteOptions,
  GetOptions,
  KindRef,
  ListOptions,
  LocalClient,
  ObjectLike,
  ObjectList,
  ObjectRef,
  PatchOptions,
  Selectors,
  Stored,
  Subresource,
  SubresourceOptions,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from '../apimachinery/local-client-types.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import type { Resource, Verb } from '../kinds/resource.js';
import { largeBytes, laterTurn } from '../../runtime/scheduler/yield.js';
import { Slices } from '../../runtime/scheduler/work-budget.js';
import type { Turn } from '../storage/key-locks.js';
import { changedObject } from './change-callback.js';
import { targetIn, targetOf, type Target } from './local-client-target.js';
import { follow, objectOf } from './local-watch.js';
import type { ReplyEntry, RestCall, RestReply } from './rest-request.js';
import { placeOf, type RestDeps } from './rest-deps.js';
import { RestHandler } from './rest-handler.js';
import { warnAboutUnknownOptions, type ClientMethod } from './unknown-options.js';
import { mediaTypes, type PatchType } from './verbs/patch.js';

export interface ClientOptions {
  /** The default field manager. Defaults to the user name. */
  readonly manager?: string;
  /** Preconditions and extra operations that are added to every write. */
  readonly guards?: RestCall['guards'];
  /** Receives every warning, in addition to the call's own `onWarning`. */
  readonly tellWarning?: (text: string) => void;
}

export const localClient = (
  rest: RestDeps,
  user: UserInfo,
  options: ClientOptions = {},
): LocalClient => new Client(rest, user, options);

interface Sent {
  readonly options: CallOptions;
  /** Query parameters in addition to those in `options`. */
  readonly parameters?: Readonly<Record<string, unknown>>;
  readonly value?: Json;
  readonly valueBytes?: number;
  readonly contentType?: string;
  readonly isInTurn?: boolean;
}

/** A list passes its selectors in `options`, and deleteCollection in `parameters`. */
const selectorsOf = ({ options, parameters }: Sent): Selectors =>
  // Safe because the client's methods only put strings in these fields.
  ({ ...options, ...parameters }) as Selectors;

class Client implements LocalClient {
  readonly #rest: RestDeps;
  readonly #handler: RestHandler;
  readonly #user: UserInfo;
  readonly #manager: string;
  readonly #guards: RestCall['guards'];
  readonly #tellWarning: ((text: string) => void) | undefined;

  constructor(
    rest: RestDeps,
    user: UserInfo,
    { manager = user.name, guards, tellWarning }: ClientOptions,
  ) {
    this.#rest = rest;
    this.#handler = new RestHandler(rest);
    this.#user = user;
    this.#manager = manager;
    this.#guards = guards;
    this.#tellWarning = tellWarning;
  }

  async get<T>(ref: ObjectRef, options: GetOptions & SubresourceOptions = {}): Promise<Stored<T>> {
    warnAboutUnknownOptions('get', options);
    return this.#object('get', this.#one(ref, options), { options });
  }

  async list<T>(kind: KindRef, options: ListOptions = {}): Promise<ObjectList<T>> {
    warnAboutUnknownOptions('list', options);
    const target = this.#in(kind);
    return listOf(target.resource, await this.#ask('list', target, { options }));
  }

  async *watch<T>(kind: KindRef, options: WatchOptions = {}): AsyncGenerator<WatchEvent<T>> {
    warnAboutUnknownOptions('watch', options);
    const reply = await this.#ask('watch', this.#in(kind), { options });
    if (reply.type === 'watch') yield* follow<T>(reply.start, options.signal);
  }

  async create<T extends ObjectLike>(object: T, options: WriteOptions = {}): Promise<Stored<T>> {
    warnAboutUnknownOptions('create', options);
    const target = { ...this.#one(object), name: undefined };
    return this.#object('create', target, { options, value: valueOf(object) });
  }

  async update<T extends ObjectLike>(
    object: T,
    options: WriteOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('update', options);
    return this.#object('update', this.#one(object, options), { options, value: valueOf(object) });
  }

  async patch<T>(
    ref: ObjectRef,
    patch: object,
    options: PatchOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('patch', options);
    return this.#patch(this.#one(ref, options), patch, options);
  }

  async change<T>(
    ref: ObjectRef,
    change: (object: Stored<T>) => unknown,
    options: ChangeOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('change', options);
    const { signal } = options;
    const place = this.#one(ref, options);
    // The scale subresource reads and writes a Scale. The others take the whole object.
    const target = place.subresource === 'scale' ? place : this.#one(ref);
    const { key } = placeOf(this.#rest, target.resource, target.namespace, target.name ?? '');
    return this.#rest.objects.inTurn(async (turn) => {
      await turn.comeAfter(key);
      for (let tries = 1; ; tries++) {
        const entry = entryOf('get', await this.#ask('get', target, { options: { signal } }));
        const object = await readOf<Stored<T>>(entry);
        const returned = await this.#inTime(change(object), turn);
        if (returned === false) return object;
        const value = valueOf(changedObject(object, returned, () => objectOf<T>(entry)));
        const valueBytes = entry.bytes.length;
        if (valueBytes > largeBytes) await laterTurn();
        try {
          return await this.#object('update', place, {
            options,
            value,
            valueBytes,
            isInTurn: true,
          });
        } catch (error) {
          const isLate = error instanceof ApiError && error.reason === 'Conflict';
          if (!isLate || tries >= triesMax) throw error;
        }
        await turn.take(key);
      }
    });
  }

  /**
   * Releases the lock after a timeout, because the callback may await a write to the same object.
   */
  async #inTime(changing: unknown, turn: Turn): Promise<unknown> {
    if (!isAwaited(changing)) return changing;
    const cancel = this.#rest.clock.after(turnMaxMs, () => {
      turn.end();
    });
    try {
      return await changing;
    } finally {
      cancel();
    }
  }

  async apply<T extends ObjectLike>(
    object: T,
    options: ApplyOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('apply', options);
    return this.#apply(this.#one(object, options), object, options);
  }

  async delete<T>(ref: ObjectRef, options: DeleteOptions = {}): Promise<Stored<T> | undefined> {
    warnAboutUnknownOptions('delete', options);
    const reply = await this.#ask('delete', this.#one(ref), deletion(options));
    return reply.type === 'object' && reply.isGone !== true ? objectOf(reply.entry) : undefined;
  }

  async deleteCollection<T>(
    kind: KindRef,
    { labelSelector, fieldSelector, ...options }: DeleteOptions & Selectors = {},
  ): Promise<ObjectList<T>> {
    warnAboutUnknownOptions('deleteCollection', options);
    const target = this.#in(kind, 'default');
    const parameters = { labelSelector, fieldSelector };
    const sent = { ...deletion(options), parameters };
    return listOf(target.resource, await this.#ask('deletecollection', target, sent));
  }

  subresource(ref: ObjectRef, subresource: string): Subresource {
    const target = (method: ClientMethod, options: CallOptions): Target => {
      warnAboutUnknownOptions(method, options);
      return this.#one(ref, { subresource });
    };
    return {
      get: async (options = {}) => this.#object('get', target('get', options), { options }),
      create: async (body, options = {}) =>
        this.#object('create', target('create', options), { options, value: valueOf(body) }),
      update: async (object, options = {}) =>
        this.#object('update', target('update', options), { options, value: valueOf(object) }),
      patch: async (patch, options = {}) => this.#patch(target('patch', options), patch, options),
      apply: async (object, options = {}) => this.#apply(target('apply', options), object, options),
    };
  }

  #patch<T>(target: Target, patch: object, { type, ...options }: PatchOptions): Promise<T> {
    const contentType = mediaTypes[type ?? (Array.isArray(patch) ? 'json' : 'merge')];
    return this.#object('patch', target, { options, value: valueOf(patch), contentType });
  }

  #apply<T>(target: Target, configuration: object, options: ApplyOptions): Promise<T> {
    const type: PatchType = 'apply';
    return this.#object('patch', target, {
      options,
      parameters: { fieldManager: options.fieldManager ?? this.#manager },
      value: valueOf(configuration),
      contentType: mediaTypes[type],
    });
  }

  async #object<T>(verb: Verb, target: Target, sent: Sent): Promise<T> {
    const reply = await this.#ask(verb, target, sent);
    // Safe because the caller chooses T to match the response.
    if (reply.type === 'status') return toJson(reply.status) as T;
    return readOf(entryOf(verb, reply));
  }

  async #ask(verb: Verb, target: Target, sent: Sent): Promise<RestReply> {
    // An aborted watch ends without an error.
    if (verb !== 'watch') sent.options.signal?.throwIfAborted();
    const { resource, namespace = '', name = '', subresource = '' } = target;
    if (name === '' && ofOne.has(verb)) throw badRequest('resource name may not be empty');
    const { group, version, plural } = resource;
    const isNamespace = group === '' && plural === 'namespaces';
    const { fieldSelector = '', labelSelector = '' } = selectorsOf(sent);
    const place = {
      namespace: isNamespace ? name : namespace,
      name: name || nameSelected(verb, fieldSelector),
      subresource,
      selection: selectionOf(verb, fieldSelector, labelSelector),
    };
    const { authorizer, witness } = this.#rest;
    const about = { group, version, plural, ...place };
    const work = async (call: RestCall): Promise<RestReply> => {
      await demand(authorizer, { user: this.#user, verb, resource: about, path: '' });
      return this.#handler.handle(call);
    };
    const call = this.#call(verb, target, sent);
    return witness === undefined || reads.has(verb) ? work(call) : witness(call, work);
  }

  #call(verb: Verb, target: Target, sent: Sent): RestCall {
    const { options, parameters, value, valueBytes, contentType, isInTurn } = sent;
    const { signal = neverAborted, onWarning, ...asked } = options;
    const tellWarning = this.#tellWarning;
    return {
      verb,
      ...target,
      subresource: target.subresource,
      query: queryOf({ ...asked, ...parameters }),
      user: this.#user,
      userAgent: this.#manager,
      contentType: contentType ?? '',
      body: noBody,
      value,
      valueBytes,
      guards: this.#guards,
      isInTurn,
      signal,
      warn: (text) => {
        onWarning?.(text);
        tellWarning?.(text);
      },
    };
  }

  #one(ref: ObjectRef, { subresource = '' }: SubresourceOptions = {}): Target {
    const target = targetOf(this.#rest.catalog, ref);
    return subresource === '' ? target : { ...target, subresource };
  }

  #in(kind: KindRef, byDefault?: string): Target {
    return targetIn(this.#rest.catalog, kind, byDefault);
  }
}

function entryOf(verb: Verb, reply: RestReply): ReplyEntry {
  if (reply.type !== 'object') throw new Error(`${verb} was answered with a ${reply.type}`);
  return reply.entry;
}

async function readOf<T>({ bytes }: ReplyEntry): Promise<T> {
  if (bytes.length <= largeBytes) return objectOf({ bytes });
  await laterTurn();
  const object: T = objectOf({ bytes });
  await laterTurn();
  return object;
}

/** Detects thenables, since promises of other libraries and realms are not `Promise` instances. */
const isAwaited = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === 'object' && value !== null && 'then' in value;

const reads: ReadonlySet<Verb> = new Set(['get', 'list', 'watch']);

/** The verbs that require a name. Over HTTP, an empty name would address the collection. */
const ofOne: ReadonlySet<Verb> = new Set(['get', 'update', 'patch', 'delete']);

/** How long an async `change` callback may hold the object's lock. */
const turnMaxMs = 20;

/** The number of attempts after which `change` gives up on conflicts. */
const triesMax = 100;

const neverAborted = new AbortController().signal;
const noBody = new Uint8Array();
const noQuery = new URLSearchParams();

/** Also accepts the API's own spellings, `'All'` and `['All']`, which must never cause a write. */
const isDryRun = (option: unknown): boolean =>
  option === true || option === 'All' || (Array.isArray(option) && option.includes('All'));

/** Converts options to query parameters. */
function queryOf({ dryRun, ...others }: Readonly<Record<string, unknown>>): URLSearchParams {
  const given = Object.entries(isDryRun(dryRun) ? { ...others, dryRun: 'All' } : others)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]): [string, string] => [name, String(value)]);
  return given.length === 0 ? noQuery : new URLSearchParams(given);
}

/** Sends the options in the body, as a DeleteOptions object. */
function deletion({ signal, onWarning, dryRun, preconditions, ...options }: DeleteOptions): Sent {
  const isDry = isDryRun(dryRun) ? { dryRun: ['All'] } : {};
  return {
    options: { signal, onWarning },
    value: valueOf({ ...options, ...isDry, preconditions }),
  };
}

/** Returns a JSON copy, so that the caller's object is never mutated or retained. */
function valueOf(given: object): Json {
  try {
    return toJson(given);
  } catch (error) {
    throw error instanceof JsonSyntaxError ? badRequest(error.message) : error;
  }
}

async function listOf<T>(row: Resource, reply: RestReply): Promise<ObjectList<T>> {
  if (reply.type !== 'list') throw new Error(`a list was answered with a ${reply.type}`);
  const { revision, entries, continueToken, remainingItemCount } = reply.page;
  const slices = new Slices();
  const items: Stored<T>[] = [];
  for (const entry of entries) {
    await slices.step(entry.bytes.length);
    items.push(objectOf(entry));
  }
  const metadata = {
    resourceVersion: String(revision),
    ...(continueToken === undefined ? {} : { continue: continueToken }),
    ...(remainingItemCount === undefined ? {} : { remainingItemCount }),
  };
  return { apiVersion: apiVersionOf(row.group, row.version), kind: row.listKind, metadata, items };
}
