// The masks. What they replace is not compared, so the report lists each field that has one.

export const masks = {
  time: '<time>',
  address: '<address>',
  node: '<node>',
  zone: '<zone>',
  /** Replaces the generation or resourceVersion of another object. */
  counter: '<number>',
} as const;

/** The words for each mask in the report. */
export const maskDescriptions: ReadonlyMap<string, string> = new Map([
  [masks.time, 'the times'],
  [masks.address, 'the addresses of Pods, Services and Nodes'],
  [masks.node, 'the choice of Nodes'],
  [masks.zone, 'the choice of zones'],
  [masks.counter, "the numbers of other objects' generations and versions"],
]);

export const masksIn = (text: string): string[] =>
  Object.values(masks).filter((mask) => text.includes(mask));
