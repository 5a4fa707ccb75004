// Shuffle sharding. Each flow is dealt a hand of a level's queues and enqueues in the shortest. Two
// flows rarely have the same hand, so a flow that fills its queues seldom blocks another.

/** Returns up to `size` distinct queue indexes, which are always the same for a given flow. */
export function dealHand(flow: string, queues: number, size: number): readonly number[] {
  const hand: number[] = [];
  const sortedHand: number[] = [];
  let state = fnv1a(flow);
  for (let remaining = queues; hand.length < Math.min(size, queues); remaining--) {
    state = mix(state + 0x9e3779b9);
    // Pick the n-th of the remaining queues.
    let card = state % remaining;
    for (const earlier of sortedHand) if (card >= earlier) card++;
    hand.push(card);
    sortedHand.push(card);
    sortedHand.sort((a, b) => a - b);
  }
  return hand;
}

/** Computes the 32-bit FNV-1a hash. */
function fnv1a(input: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < input.length; index++)
    hash = Math.imul(hash ^ input.charCodeAt(index), 0x01000193) >>> 0;
  return hash;
}

/** The MurmurHash3 finalizer, which spreads nearby values over all 32 bits. */
function mix(value: number): number {
  let bits = value >>> 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
