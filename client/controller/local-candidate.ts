// Finds the other calls in this process that use the same Lease. Calls with one identity hold it
// together, and the last to stop releases it. A call with another identity waits as a standby.

const candidates = new Set<LocalCandidate>();

export class LocalCandidate {
  readonly #leaseName: string;
  readonly #identity: string;
  /** Unlike the name, the UID differs between clusters and namespaces. */
  #leaseUid: string | undefined;

  constructor(leaseName: string, identity: string) {
    this.#leaseName = leaseName;
    this.#identity = identity;
  }

  join(): void {
    candidates.add(this);
  }

  observe(leaseUid: string): void {
    this.#leaseUid = leaseUid;
  }

  leave(): void {
    candidates.delete(this);
  }

  /** Whether another call still works under this Lease and identity. */
  get hasPartner(): boolean {
    return this.#findOthers(this.#identity).some((other) => other.#leaseUid === this.#leaseUid);
  }

  /** It ignores the UID, which a holder that has just created the Lease may not know yet. */
  isInThisProcess(holder: string): boolean {
    return this.#findOthers(holder).length > 0;
  }

  #findOthers(identity: string): LocalCandidate[] {
    return [...candidates].filter(
      (other) =>
        other !== this && other.#leaseName === this.#leaseName && other.#identity === identity,
    );
  }
}
