// Helpers for the generators of seeded histories.

export const sometimes = (random, probability, generate) =>
  random.chance(probability) ? generate() : undefined;

export const several = (random, max, generate) =>
  Array.from({ length: 1 + random.integer(max) }, (_, index) => generate(index));

/** Picks from one to `max` distinct values. */
export const someOf = (random, max, values) => [
  ...new Set(several(random, max, () => random.pick(values))),
];
