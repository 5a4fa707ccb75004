// Leader election on a Lease, with the fields and the timing of client-go's leaderelection package.
// No clocks are compared: a candidate waits until the Lease has not changed for its whole duration,
// and the leader stops earlier than that, counted from the start of its last renewal.
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { formatMicroTime } from '../../apiserver/apimachinery/time.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import {
  aString,
  checkOptionTypes,
  type OptionType,
} from '../../runtime/options/option-validation.ts';
import type { CoordinationV1 } from '../../schemas/built-in-types.js';
import type { Client } from '../connect.ts';
import { withJitter } from '../jitter.ts';
import { withDeadline } from '../list-watch/deadline.ts';
import { inContext } from '../list-watch/errors.ts';
import { statusCodeOf } from '../list-watch/list-and-watch.ts';
import { LocalCandidate } from './local-candidate.ts';

/** The `leaderElection` option of {@link runController} and {@link runControllers}. */
export interface LeaderElectionOptions {
  /** The name of the Lease. */
  readonly name: string;
  /** Default: the namespace of the kubeconfig's context or the Pod. */
  readonly namespace?: string | undefined;
  /** It must differ for each replica. Default: the host's name and a random suffix. */
  readonly identity?: string | undefined;
  /** How long the other replicas wait for a leader that does not renew. Default: 15,000. */
  readonly leaseDurationMs?: number | undefined;
  /** How long the leader works after its last renewal. Default: 10,000. */
  readonly renewDeadlineMs?: number | undefined;
  /** The longest time between two attempts to acquire or renew. Default: 2,000. */
  readonly retryPeriodMs?: number | undefined;
}

interface LeaderElectionDeps {
  readonly client: Client;
  readonly clock: Clock;
  /** Receives a failure that is retried. */
  readonly onError: (error: Error) => void;
  /** Called when the leader must stop its work. */
  readonly onLost: (error: Error) => void;
  /** Called once, when this replica first finds that another holds the Lease. */
  readonly onStandby: (message: string) => void;
}

export const aDuration: OptionType = {
  description: 'a positive number',
  accepts: (value) => Number.isFinite(value) && Number(value) > 0,
};

const optionTypes: Readonly<Record<keyof LeaderElectionOptions, OptionType>> = {
  name: aString,
  namespace: aString,
  identity: aString,
  leaseDurationMs: aDuration,
  renewDeadlineMs: aDuration,
  retryPeriodMs: aDuration,
};

/** The status codes with which the first attempt fails permanently, and the advice for each. */
const startFailures = new Map<number | undefined, string>([
  [400, ''],
  [401, '; the server does not accept the credentials'],
  [403, '; leader election needs the verbs get, create and update'],
  [404, ''],
  [422, ''],
]);

export class LeaderElection {
  readonly #deps: LeaderElectionDeps;
  readonly #lease: {
    apiVersion: string;
    kind: string;
    metadata: { name: string; namespace: string | undefined };
  };
  readonly #identity: string;
  readonly #local: LocalCandidate;
  readonly #leaseDurationMs: number;
  readonly #renewDeadlineMs: number;
  readonly #retryPeriodMs: number;
  /** The last state in which another replica held the Lease. All times are monotonic. */
  #rival = { identity: '', record: '', expiresAtMs: -Infinity };
  #leadsUntilMs = -Infinity;
  /** A write may have succeeded even if its response was lost. */
  #mayHold = false;

  /** @throws UsageError if an option is invalid. */
  constructor(options: LeaderElectionOptions, deps: LeaderElectionDeps) {
    checkOptionTypes(options, optionTypes);
    const { name, namespace, identity = `${hostname()}_${randomUUID()}` } = options;
    const { leaseDurationMs = 15_000, renewDeadlineMs = 10_000, retryPeriodMs = 2000 } = options;
    if (!name || !identity)
      throw new UsageError('the name and identity of leaderElection may not be empty');
    if (leaseDurationMs <= renewDeadlineMs || renewDeadlineMs <= retryPeriodMs)
      throw new UsageError(
        'leaderElection needs leaseDurationMs > renewDeadlineMs > retryPeriodMs',
      );
    this.#deps = deps;
    this.#lease = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name, namespace },
    };
    this.#identity = identity;
    this.#local = new LocalCandidate(name, identity);
    this.#leaseDurationMs = leaseDurationMs;
    this.#renewDeadlineMs = renewDeadlineMs;
    this.#retryPeriodMs = retryPeriodMs;
  }

  /** Resolves when this replica leads. Rejects with the signal's reason if it aborts first. */
  async acquire(signal: AbortSignal): Promise<void> {
    const { clock, onError, onStandby } = this.#deps;
    this.#local.join();
    let isStandby = false;
    for (let isFirst = true; ; isFirst = false) {
      let retryAfterMs = 0;
      try {
        const isHeld = await this.#tryToHold(signal);
        if (isHeld && this.#remainingMs > 0) return;
        if (!isStandby && this.#rival.identity !== '') {
          isStandby = true;
          onStandby(this.#describeStandby());
        }
      } catch (error) {
        signal.throwIfAborted();
        const advice = isFirst ? startFailures.get(statusCodeOf(error)) : undefined;
        if (advice !== undefined) throw inContext(`cannot acquire ${this.#title}`, error, advice);
        onError(inContext(`cannot acquire ${this.#title}, and will try again`, error));
        if (error instanceof ApiError)
          retryAfterMs = (error.details?.retryAfterSeconds ?? 0) * 1000;
      }
      const untilExpiryMs = this.#rival.expiresAtMs - clock.monotonic();
      const delayMs = Math.min(
        withJitter(this.#retryPeriodMs),
        untilExpiryMs > 0 ? untilExpiryMs : Infinity,
      );
      await sleep(clock, Math.max(delayMs, retryAfterMs), signal);
      signal.throwIfAborted();
    }
  }

  /** Renews the Lease until the signal aborts or `onLost` is called. */
  async keepRenewing(signal: AbortSignal): Promise<void> {
    const { clock, onError, onLost } = this.#deps;
    const isStopped = (): boolean => signal.aborted;
    let nextAtMs = clock.monotonic() + this.#retryPeriodMs;
    while (!isStopped() && this.confirmLeadership()) {
      // A timer of its own enforces the deadline, because a request may end late.
      const cancel = clock.after(Math.ceil(this.#remainingMs), () => {
        onLost(this.#expiredError());
      });
      try {
        await sleep(clock, Math.max(nextAtMs - clock.monotonic(), 0), signal);
        if (isStopped() || !this.confirmLeadership()) return;
        nextAtMs = clock.monotonic() + this.#retryPeriodMs;
        if (await this.#tryToHold(signal)) continue;
        onLost(new Error(`lost ${this.#title} to ${this.#rival.identity || 'another replica'}`));
        return;
      } catch (error) {
        if (!isStopped())
          onError(inContext(`cannot renew ${this.#title}, and will try again`, error));
      } finally {
        cancel();
      }
    }
  }

  /** Calls `onLost` if the deadline has passed. A suspended process can resume before its timers fire. */
  confirmLeadership(): boolean {
    if (this.#remainingMs > 0) return true;
    this.#deps.onLost(this.#expiredError());
    return false;
  }

  /** Lets a successor start at once. Call it only when all work has ended. */
  async release(): Promise<void> {
    // Two partners that stop together must not each leave the release to the other.
    this.#local.leave();
    if (!this.#mayHold) return;
    const { client, clock, onError } = this.#deps;
    const vacate = (lease: CoordinationV1.Lease): boolean => {
      if (lease.spec?.holderIdentity !== this.#identity || this.#local.hasPartner) return false;
      Object.assign(lease.spec, { holderIdentity: '', leaseDurationSeconds: 1 });
      return true;
    };
    await withDeadline(this.#timeoutSeconds, { clock }, (signal) =>
      client.change<CoordinationV1.Lease>(this.#lease, vacate, { signal }),
    ).catch((error: unknown) => {
      if (statusCodeOf(error) !== 404) onError(inContext(`cannot release ${this.#title}`, error));
    });
  }

  /** Lets a later call in this process use the Lease. */
  close(): void {
    this.#local.leave();
  }

  get #title(): string {
    return `the Lease ${this.#lease.metadata.name}`;
  }

  get #remainingMs(): number {
    return this.#leadsUntilMs - this.#deps.clock.monotonic();
  }

  /** As in controller-runtime, a stalled request leaves time for another before the deadline. */
  get #timeoutSeconds(): number {
    return this.#renewDeadlineMs / 2000;
  }

  /** A holder in this process is right for a test of failover, but wrong for an operator's second controller. */
  #describeStandby(): string {
    const { identity } = this.#rival;
    const message = `waiting for ${this.#title}, which ${identity} holds`;
    return this.#local.isInThisProcess(identity)
      ? `${message} in this process; to run both controllers at once, pass them to one runControllers()`
      : message;
  }

  /** `test-controller` recognizes an overloaded machine by client-go's "failed to renew lease". */
  #expiredError(): Error {
    return new Error(
      `lost ${this.#title}: failed to renew lease within ${this.#renewDeadlineMs / 1000}s`,
    );
  }

  /** Acquires or renews the Lease. Resolves to false if another replica holds it. */
  async #tryToHold(signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#deps;
    const startedMs = clock.monotonic();
    const isHeld = await withDeadline(this.#timeoutSeconds, { clock, signal }, (it) =>
      this.#write(it),
    );
    this.#leadsUntilMs = isHeld ? startedMs + this.#renewDeadlineMs : -Infinity;
    return isHeld;
  }

  async #write(signal: AbortSignal): Promise<boolean> {
    const { client, clock } = this.#deps;
    try {
      const { spec } = await client.change<CoordinationV1.Lease>(
        this.#lease,
        (lease) => {
          this.#local.observe(lease.metadata.uid);
          return !this.#isHeldByRival(lease.spec) && { ...lease, spec: this.#claim(lease.spec) };
        },
        { signal },
      );
      return spec?.holderIdentity === this.#identity;
    } catch (error) {
      if (statusCodeOf(error) !== 404) throw error;
    }
    // The leader does not know yet that its Lease was deleted, and is still working.
    if (clock.monotonic() < this.#rival.expiresAtMs) return false;
    try {
      const lease = { ...this.#lease, spec: this.#claim(undefined) };
      this.#local.observe((await client.create(lease, { signal })).metadata.uid);
      return true;
    } catch (error) {
      if (error instanceof ApiError && error.reason === 'AlreadyExists') return false;
      throw error;
    }
  }

  #isHeldByRival(spec: CoordinationV1.LeaseSpec = {}): boolean {
    const { holderIdentity: identity = '', leaseDurationSeconds = 0 } = spec;
    if (identity === '' || identity === this.#identity) {
      this.#rival = { identity: '', record: '', expiresAtMs: -Infinity };
      return false;
    }
    const nowMs = this.#deps.clock.monotonic();
    const record = JSON.stringify(spec);
    if (record !== this.#rival.record)
      this.#rival = { identity, record, expiresAtMs: nowMs + leaseDurationSeconds * 1000 };
    return nowMs < this.#rival.expiresAtMs;
  }

  #claim(old: CoordinationV1.LeaseSpec | undefined): CoordinationV1.LeaseSpec {
    this.#mayHold = true;
    const renewTime = formatMicroTime(this.#deps.clock.now());
    const renewed = {
      ...old,
      renewTime,
      leaseDurationSeconds: Math.ceil(this.#leaseDurationMs / 1000),
    };
    if (old?.holderIdentity === this.#identity) return renewed;
    const leaseTransitions = old === undefined ? 0 : (old.leaseTransitions ?? 0) + 1;
    return { ...renewed, holderIdentity: this.#identity, acquireTime: renewTime, leaseTransitions };
  }
}
