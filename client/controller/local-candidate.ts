// Finds two calls in one process that compete for one Lease. Only one of them could ever work, unless
// they have the same identity. Then they hold the Lease together, and the last to stop releases it.
import { UsageError } from '../../runtime/flag-parser.js';
import type { Client } from '../connect.js';

interface Candidacy {
  /** The name of the Lease. */
  readonly name: string;
  /** Undefined stands for a random identity. */
  readonly identity: string | undefined;
  readonly client: Client;
  /** Describes the controllers. */
  readonly work: string;
}

export class SharedLeaseError extends UsageError {
  constructor(name: string) {
    super(
      `another call in this process already uses the Lease ${name}; pass all controllers to one runControllers(client, { controllers, leaderElection })`,
    );
  }
}

const candidates = new Set<LocalCandidate>();

export class LocalCandidate {
  readonly #candidacy: Candidacy;
  /** Unlike the name, the UID differs between clusters and namespaces. */
  #leaseUid: string | undefined;
  #firstAttempt: Promise<unknown> | undefined;
  #signal: AbortSignal | undefined;

  constructor(candidacy: Candidacy) {
    this.#candidacy = candidacy;
  }

  /** Makes the first attempt after those of earlier calls, so that the later call is the one to fail. */
  join(attempt: () => Promise<boolean>, signal: AbortSignal): Promise<boolean> {
    const earlier = [...candidates]
      .filter((other) => other.#candidacy.name === this.#candidacy.name)
      .flatMap((other) => other.#firstAttempt ?? []);
    const firstAttempt = Promise.allSettled(earlier).then(attempt);
    this.#firstAttempt = firstAttempt;
    this.#signal = signal;
    candidates.add(this);
    return firstAttempt;
  }

  /** @throws SharedLeaseError if another call has seen this Lease first. */
  observe(leaseUid: string): void {
    if (leaseUid === this.#leaseUid) return;
    for (const other of candidates)
      if (
        other.#leaseUid === leaseUid &&
        !this.#sharesIdentityWith(other) &&
        !this.#canWaitFor(other)
      )
        throw new SharedLeaseError(this.#candidacy.name);
    this.#leaseUid = leaseUid;
  }

  leave(): void {
    candidates.delete(this);
  }

  /** Whether another call still works under this Lease and identity. */
  get hasPartner(): boolean {
    return [...candidates].some(
      (other) =>
        other !== this && other.#leaseUid === this.#leaseUid && this.#sharesIdentityWith(other),
    );
  }

  /** A call may wait for one that is stopping, or for a replica of itself, as tests of failover do. */
  #canWaitFor(other: LocalCandidate): boolean {
    if (other.#signal?.aborted === true) return true;
    const [ours, theirs] = [this.#candidacy, other.#candidacy];
    const isDistinct = ours.client !== theirs.client || ours.identity !== theirs.identity;
    return isDistinct && ours.work === theirs.work;
  }

  #sharesIdentityWith(other: LocalCandidate): boolean {
    const { identity } = this.#candidacy;
    return identity !== undefined && identity === other.#candidacy.identity;
  }
}
