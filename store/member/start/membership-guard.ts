// Checks, while a member runs, that it is in the cluster that its flags name. The --join target may
// have been down at the start, and a member that is alone can be contradicted at any time.
import { sleep } from '../../../runtime/time/clock.ts';
import { dayMs } from '../../../runtime/time/time-units.ts';
import { scaleToElection } from '../../consensus/limits.ts';
import type { ForeignCaller } from '../../consensus/transport.ts';
import { StoreError } from '../../errors.ts';
import { BootstrapError } from '../bootstrap.ts';
import type { BaseMemberDeps } from '../member-deps.ts';
import { decideOnCaller, decideOnTarget } from './decide-start.ts';
import { isMarkedDisputed, markDisputed } from './disputed-marker.ts';
import {
  describeStoredMember,
  isAlone,
  toStartFlags,
  type StoredMember,
  type Target,
} from './start-inputs.ts';

const answerTimeoutMs = 10_000;
const pollMs = 2_000;
/** A member that has a leader and an answer asks only to learn that its kubeconfig still works. */
const settledIntervalMs = 3_600_000;
/** Peers redial every 100 ms, so by then they have called, if they are running. */
const callerWaitMs = 250;
/** A peer whose connection hangs redials after two election timeouts. */
const maxRedialMs = 3_000;
/**
 * A running member stops only for calls that go on for this long. A member of another cluster that
 * has missed a removal dials the removed member's URL until it has caught up.
 */
const minCallingMs = 5_000;
const callerWarningIntervalMs = 3_600_000;

export class MembershipGuard {
  readonly #deps: BaseMemberDeps;
  readonly #readInstanceId: () => string;
  /** See disputed-marker.ts. */
  readonly #isDisputed: boolean;
  #nextWarningMs = -Infinity;
  #nextCallerWarningMs = -Infinity;
  #firstCallMs = -Infinity;
  #lastCallMs = -Infinity;
  #hasRefused = false;
  #isStarting = true;

  constructor(deps: BaseMemberDeps, readInstanceId: () => string) {
    this.#deps = deps;
    this.#readInstanceId = readInstanceId;
    const { dataDir } = deps.options;
    this.#isDisputed = dataDir !== undefined && isMarkedDisputed(dataDir);
  }

  /** Asks the --join target until `signal` aborts. `firstAnswer` is from before the start. */
  async watchTarget(firstAnswer: Target, signal: AbortSignal): Promise<void> {
    const { options, replica, clock } = this.#deps;
    if (!options.join) return;
    let target = firstAnswer;
    let askedMs = clock.monotonic();
    let answeredMs = askedMs;
    this.#check(target);
    for (;;) {
      await sleep(clock, pollMs, signal);
      if (signal.aborted) return;
      const hasPeers = replica.membership.voters.length > 1;
      const isSettled = hasPeers && replica.hasLeader && target.type !== 'silent';
      if (isSettled && clock.monotonic() - askedMs < settledIntervalMs) continue;
      target = await options.join.ask(scaleToElection(answerTimeoutMs, options.electionMs));
      askedMs = clock.monotonic();
      // The server that rejects the kubeconfig may now be this one, behind a load balancer.
      if (target.type === 'rejected') target = { ...target, type: 'unusable' };
      // A target that stays down for this long may be gone for good.
      if (target.type !== 'silent') answeredMs = askedMs;
      else if (askedMs - answeredMs >= settledIntervalMs) target = { ...target, type: 'unusable' };
      // oxlint-disable-next-line typescript/no-unnecessary-condition -- it can abort during the request
      if (!signal.aborted) this.#check(target);
    }
  }

  readonly onForeignCaller = (caller: ForeignCaller): void => {
    const { options, replica, isCreated } = this.#deps;
    if (!options.stopsForForeignCallers || replica.membership.voters.length > 1) return;
    const isEstablished = !this.#isStarting && !isCreated && !this.#isDisputed;
    const decision = decideOnCaller(toStartFlags(options), this.#describe(), caller, isEstablished);
    if (decision.type === 'ignore' || this.#hasRefused) return;
    if (!this.#isStarting && this.#recordCall() < this.#scale(minCallingMs)) return;
    if (decision.type === 'warn') {
      this.#warnOfCaller(decision.reason);
      return;
    }
    if (isCreated) this.#markDisputed();
    this.#refuse(decision.reason);
  };

  /**
   * Resolves when a member that is alone would have heard from a cluster that counts on it.
   * @throws StoreError 'stopped' if it has.
   */
  async waitForCallers(signal: AbortSignal): Promise<void> {
    const { options, clock, isCreated } = this.#deps;
    // A member that has created its cluster has already waited, in listen-for-callers.ts.
    if (options.stopsForForeignCallers && !isCreated && isAlone(this.#describe()))
      await sleep(clock, this.#isDisputed ? this.#scale(maxRedialMs) : callerWaitMs, signal);
    this.#isStarting = false;
    if (this.#hasRefused) throw new StoreError('stopped');
  }

  #scale(limitMs: number): number {
    return scaleToElection(limitMs, this.#deps.options.electionMs);
  }

  /** Returns for how long the calls have gone on without a pause, in milliseconds. */
  #recordCall(): number {
    const nowMs = this.#deps.clock.monotonic();
    if (nowMs - this.#lastCallMs > this.#scale(maxRedialMs)) this.#firstCallMs = nowMs;
    this.#lastCallMs = nowMs;
    return nowMs - this.#firstCallMs;
  }

  #warnOfCaller(reason: string): void {
    const { options, clock } = this.#deps;
    if (clock.monotonic() < this.#nextCallerWarningMs) return;
    this.#nextCallerWarningMs = clock.monotonic() + callerWarningIntervalMs;
    options.onNotice?.('another cluster expects one of its members at this peer URL', {
      effect: 'this server keeps running, because the caller has no certificate from its CA',
      advice: reason,
    });
  }

  /** The member must also stop if its disk is full. */
  #markDisputed(): void {
    const { dataDir, onTaskFailed } = this.#deps.options;
    try {
      if (dataDir !== undefined) markDisputed(dataDir);
    } catch (error) {
      onTaskFailed?.('mark the data directory as disputed', error);
    }
  }

  #describe(): StoredMember {
    return { ...describeStoredMember(this.#deps.replica), instanceId: this.#readInstanceId() };
  }

  #check(target: Target): void {
    const { options, clock } = this.#deps;
    const member = this.#describe();
    const decision = decideOnTarget(toStartFlags(options), member, target);
    if (decision.type === 'refuse') this.#refuse(decision.reason);
    if (decision.type !== 'resume' || decision.warning === undefined) return;
    if (clock.monotonic() < this.#nextWarningMs) return;
    this.#nextWarningMs = clock.monotonic() + dayMs;
    if (isAlone(member))
      options.onNotice?.('--join has no effect: this server is a cluster of its own', {
        reason: decision.warning,
        advice:
          'this is expected after a recovery. The server exits if another one accepts the token or kubeconfig',
      });
    else
      options.onNotice?.('this member could not return through --join if it lost its disk', {
        reason: decision.warning,
        advice:
          'if this member is in the right cluster, give it a new token or the kubeconfig of one of its peers',
      });
  }

  #refuse(reason: string): void {
    if (this.#hasRefused) return;
    this.#hasRefused = true;
    this.#deps.replica.fail(new BootstrapError(reason));
  }
}
