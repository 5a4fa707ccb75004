// Shuffle sharding: each flow is dealt a few of a level's queues, and puts a request into the emptiest of them. Two flows
// rarely have the same hand, so one that fills its queues leaves others theirs.

/** Different queues; always the same for the same flow. `size` <= `queues`. */
export function dealHand(flow: string, queues: number, size: number): readonly number[] {
  const hand: number[] = [];
  const taken: number[] = [];
  let state = hashOf(flow);
  for (let left = queues; hand.length < Math.min(size, queues); left--) {
    state = mixed(state + 0x9e3779b9);
    // The n-th of those that are left.
    let card = state % left;
    for (const earlier of taken) if (card >= earlier) card++;
    hand.push(card);
    taken.push(card);
    taken.sort((a, b) => a - b);
  }
  return hand;
}

/** FNV-1a. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++)
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193) >>> 0;
  return hash;
}

/** Spreads neighbours over all 32 bits (the finalizer of MurmurHash3). */
function mixed(value: number): number {
  let bits = value >>> 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
