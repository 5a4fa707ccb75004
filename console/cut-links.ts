// The links between members that a viewer has cut. Both ends drop the traffic of a cut link, so it
// stays cut while one of them restarts.
import { peersIn, type Link } from './events.ts';
import type { MemberLink } from './member-link.ts';

export class CutLinks {
  readonly #members: readonly MemberLink[];
  readonly #onChange: (cut: readonly Link[]) => void;
  readonly #cut = new Map<string, Link>();

  constructor(members: readonly MemberLink[], onChange: (cut: readonly Link[]) => void) {
    this.#members = members;
    this.#onChange = onChange;
  }

  get all(): readonly Link[] {
    return [...this.#cut.values()];
  }

  /** Cuts or heals each link between the two groups. Returns false if that changed nothing. */
  set(side: readonly string[], otherSide: readonly string[], isCut: boolean): boolean {
    const countBefore = this.#cut.size;
    for (const one of side) {
      for (const other of otherSide) {
        const link: Link = one < other ? [one, other] : [other, one];
        if (isCut) this.#cut.set(link.join(), link);
        else this.#cut.delete(link.join());
      }
    }
    if (this.#cut.size === countBefore) return false;
    for (const member of this.#members)
      member.sendCommand({ type: 'cut-links', peers: peersIn(this.all, member.name) });
    this.#onChange(this.all);
    return true;
  }
}
