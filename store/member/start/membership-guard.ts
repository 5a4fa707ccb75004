// Checks, while a member runs, that it is in the cluster that its flags name. The --join target may
// have been down at the start, and a member that is alone can be contradicted at any time.
import { sleep } from '../../../runtime/time/clock.js';
import { dayMs } from '../../../runtime/time/time-units.js';
import { scaleToElection } from '../../consensus/limits.js';
import type { ForeignCaller } from '../../consensus/transport.js';
import { StoreError } from '../../errors.js';
import { BootstrapError } from '../bootstrap.js';
import type { BaseMemberDeps } from '../member-deps.js';
import { decideOnCaller, decideOnTarget } from './decide-start.js';
import {
  describeStoredMember,
  isAlone,
  toStartFlags,
  type StoredMember,
  type Target,
} from './start-inputs.js';

const answerTimeoutMs = 10_000;
const pollMs = 2_000;
/** A member that has a leader and an answer asks only to learn that its kubeconfig still works. */
const settledIntervalMs = 3_600_000;
/** Peers redial every 100 ms, so by then they have called, if they are running. */
const callerWaitMs = 250;

export class MembershipGuard {
  readonly #deps: BaseMemberDeps;
  readonly #readInstanceId: () => string;
  #nextWarningMs = -Infinity;
  #hasRefused = false;
  #isStarting = true;

  constructor(deps: BaseMemberDeps, readInstanceId: () => string) {
    this.#deps = deps;
    this.#readInstanceId = readInstanceId;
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
    const { options, replica } = this.#deps;
    if (!options.stopsForForeignCallers || replica.membership.voters.length > 1) return;
    // A client without credentials must not be able to stop a server that is serving.
    if (caller.isUnverified && !this.#isStarting) return;
    const decision = decideOnCaller(toStartFlags(options), this.#describe(), caller);
    if (decision.type === 'refuse') this.#refuse(decision.reason);
  };

  /**
   * Resolves when a member that is alone would have heard from a cluster that counts on it.
   * @throws StoreError 'stopped' if it has.
   */
  async waitForCallers(signal: AbortSignal): Promise<void> {
    const { options, clock } = this.#deps;
    if (options.stopsForForeignCallers && isAlone(this.#describe()))
      await sleep(clock, callerWaitMs, signal);
    this.#isStarting = false;
    if (this.#hasRefused) throw new StoreError('stopped');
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
