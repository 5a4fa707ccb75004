// A simulated client that sends one request at a time, to any member, with a deadline. Responses
// are recorded in the history; a request without one may or may not have taken effect. Responses
// that need no linearizability search are checked immediately.
import type { RangeResult, TxnResult } from '../../store/kv.ts';
import type { KvResponse, KvRequest } from './checkers/kv-history.ts';
import type { LeaseSafety } from './checkers/leases.ts';
import type { Reference } from './checkers/reference.ts';
import type { History } from './history.ts';
import type { ClientStore } from './node.ts';
import type { Random } from './random.ts';
import { Workload, type ObservedState, type ClientAction } from './workload.ts';
import { asError, type World } from './world.ts';

/** How clients reach members. */
export interface MemberAccess {
  /** Picks a running member, or returns undefined if there is none. */
  pick(random: Random): bigint | undefined;
  /**
   * Runs `operation` in the member's process. Rejects if that process dies, and with the code
   * 'not-sent' if it was already down.
   */
  call<T>(member: bigint, operation: (store: ClientStore) => Promise<T>): Promise<T>;
}

export interface ClientDeps {
  readonly world: World;
  readonly access: MemberAccess;
  readonly history: History;
  readonly reference: Reference;
  readonly leases: LeaseSafety;
}

export interface ClientOptions {
  readonly thinkMs: number;
  readonly timeoutMs: number;
  readonly leaseTtlSeconds: number;
  /** Whether the client mostly just keeps a lease alive. */
  readonly isKeeper: boolean;
}

/** Errors that are deterministic results. Any other error leaves the outcome of a write unknown. */
const definiteErrors: readonly string[] = [
  'compacted',
  'future-revision',
  'lease-not-found',
  'lease-exists',
];

export class Client {
  readonly name: string;
  /** Number of requests that got a response. */
  answered = 0;
  readonly #deps: ClientDeps;
  readonly #options: ClientOptions;
  readonly #random: Random;
  readonly #workload: Workload;
  readonly #known: ObservedState = { revision: 1, modRevisions: new Map(), leases: [] };
  #isStopped = false;

  constructor(name: string, deps: ClientDeps, options: ClientOptions) {
    this.name = name;
    this.#deps = deps;
    this.#options = options;
    this.#random = deps.world.random.fork();
    const { leaseTtlSeconds, isKeeper } = options;
    this.#workload = new Workload(this.#random, name, { leaseTtlSeconds, isKeeper });
    this.#scheduleNext();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #scheduleNext(): void {
    this.#deps.world.schedule(this.#random.delayMs(this.#options.thinkMs), () => {
      if (this.#isStopped) return;
      const { world } = this.#deps;
      this.#act().then(
        () => {
          this.#scheduleNext();
        },
        (error: unknown) => {
          world.fail(error);
        },
      );
    });
  }

  async #act(): Promise<void> {
    const member = this.#deps.access.pick(this.#random);
    if (member === undefined) return;
    const action = this.#workload.next(this.#known);
    this.#deps.world.trace(`${this.name} sends to ${String(member)}: ${action.type}`);
    if (action.type === 'range') await this.#read(member, action.query);
    else if (action.type === 'lease-renew') await this.#renew(member, action.id);
    else await this.#write(member, action);
  }

  async #read(member: bigint, query: (ClientAction & { type: 'range' })['query']): Promise<void> {
    const { history, reference } = this.#deps;
    const isLinearizable = query.linearizable !== false;
    const request: KvRequest = { type: 'range', query };
    const call = isLinearizable ? history.call(this.name, request) : undefined;
    const outcome = await this.#send(member, (store) => store.range(query));
    if (outcome.type === 'error') {
      call?.notSent(); // A read without a response constrains nothing.
      this.#checkReadError(outcome.error, query.revision ?? 0);
      return;
    }
    const { value } = outcome;
    call?.answered({ type: 'range', result: value });
    reference.checkRead(`${this.name}'s read from ${String(member)}`, query, value);
    this.#learn(value.revision, value);
  }

  async #write(
    member: bigint,
    action: Exclude<ClientAction, { type: 'range' | 'lease-renew' }>,
  ): Promise<void> {
    const { history, leases, world } = this.#deps;
    const calledMs = world.nowMs;
    const call = history.call(this.name, action);
    if (action.type === 'lease-revoke') leases.revokeCalled(action.id);
    const outcome = await this.#send(member, (store) => perform(store, action));
    if (outcome.type === 'error') {
      const code = codeOf(outcome.error);
      // Safe because the code is one of definiteErrors.
      if (definiteErrors.includes(code))
        call.answered({ type: 'error', code: code as 'compacted' });
      if (code === 'not-sent') call.notSent();
      return;
    }
    call.answered(outcome.value);
    if (outcome.value.type === 'txn') this.#learnTxn(outcome.value.result);
    if (action.type === 'lease-grant') {
      leases.acknowledged(action.id, calledMs, action.ttlSeconds);
      this.#known.leases.push(action.id);
    }
    if (action.type === 'lease-revoke') this.#forget(action.id);
  }

  async #renew(member: bigint, id: bigint): Promise<void> {
    const { leases, world } = this.#deps;
    const calledMs = world.nowMs;
    const outcome = await this.#send(member, (store) => store.keepLeaseAlive(id));
    if (outcome.type === 'done') {
      leases.acknowledged(id, calledMs, outcome.value.grantedTtlSeconds);
    } else if (codeOf(outcome.error) === 'lease-not-found') this.#forget(id);
  }

  async #send<T>(
    member: bigint,
    operation: (store: ClientStore) => Promise<T>,
  ): Promise<{ type: 'done'; value: T } | { type: 'error'; error: Error }> {
    const { world, access } = this.#deps;
    const what = `${this.name} got a response from ${String(member)}`;
    let cancel = (): void => undefined;
    const late = new Promise<never>((_, reject) => {
      cancel = world.schedule(this.#options.timeoutMs, () => {
        reject(new Error('request timed out'));
      });
    });
    try {
      const value = await Promise.race([access.call(member, operation), late]);
      world.trace(what);
      this.answered++;
      return { type: 'done', value };
    } catch (thrown) {
      const error = asError(thrown);
      world.trace(`${what}: ${error.message}`);
      return { type: 'error', error };
    } finally {
      cancel();
    }
  }

  #checkReadError(error: Error, revision: number): void {
    if (codeOf(error) !== 'compacted') return;
    const { compactRevision } = this.#deps.reference.state;
    if (revision >= compactRevision)
      throw new Error(`${this.name}: ${revision} was rejected as compacted at ${compactRevision}`);
  }

  #learn(revision: number, result: RangeResult): void {
    this.#known.revision = Math.max(this.#known.revision, revision);
    for (const { key, modRevision } of result.kvs)
      this.#known.modRevisions.set(Buffer.from(key).toString(), modRevision);
  }

  #learnTxn({ revision, responses }: TxnResult): void {
    this.#known.revision = Math.max(this.#known.revision, revision);
    for (const response of responses)
      if (response.type === 'range') this.#learn(revision, response);
  }

  #forget(id: bigint): void {
    const at = this.#known.leases.indexOf(id);
    if (at >= 0) this.#known.leases.splice(at, 1);
  }
}

async function perform(
  store: ClientStore,
  action: Exclude<ClientAction, { type: 'range' | 'lease-renew' }>,
): Promise<KvResponse> {
  switch (action.type) {
    case 'txn':
      return { type: 'txn', result: await store.txn(action.txn) };
    case 'compact':
      return { type: 'done', revision: await store.compact(action.revision) };
    case 'lease-grant': {
      const { revision } = await store.grantLease(action.ttlSeconds, action.id);
      return { type: 'done', revision };
    }
    case 'lease-revoke':
      return { type: 'done', revision: await store.revokeLease(action.id) };
  }
}

export function codeOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : '';
}
