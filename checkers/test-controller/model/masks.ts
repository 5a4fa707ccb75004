// The placeholders that replace a part of a value before two runs of a controller are compared,
// because that part differs between any two runs. For example, `ready since 2026-01-02T10:00:00Z`
// becomes `ready since <time>`. The replaced parts are not compared, so the report lists each field
// that has one.

export const masks = {
  time: '<time>',
  address: '<address>',
  node: '<node>',
  zone: '<zone>',
  /** Replaces the generation or resourceVersion of another object. */
  counter: '<number>',
} as const;

/** The words for each placeholder in the report. */
export const maskDescriptions: ReadonlyMap<string, string> = new Map([
  [masks.time, 'the times'],
  [masks.address, 'the addresses of Pods, Services and Nodes'],
  [masks.node, 'the choice of Nodes'],
  [masks.zone, 'the choice of zones'],
  [masks.counter, "the numbers of other objects' generations and versions"],
]);

export const placeholdersIn = (text: string): string[] =>
  Object.values(masks).filter((placeholder) => text.includes(placeholder));
