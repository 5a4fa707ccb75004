import type { MemberInfo } from '../../../../store/index.ts';

/** A fake cluster whose leadership the test controls. */
export class FakeElections {
  hasLeader = true;
  unreachable: readonly MemberInfo[] = [];
  #listener: (leader: bigint) => void = () => undefined;

  onLeaderChange(listener: (leader: bigint) => void): () => void {
    this.#listener = listener;
    return () => undefined;
  }

  change(hasLeader: boolean): void {
    this.hasLeader = hasLeader;
    this.#listener(hasLeader ? 1n : 0n);
  }
}
