// The names of the faults that test-controller can inject, as --faults takes them.
// docs/reference/controller-faults.md describes each in full. This file has no imports, so that
// help does not load the server.

/** Each of these is applied to one write of the controller, such as the creation of a Secret. */
export const writeFaultTypes = ['crash', 'lost-response', 'conflict', 'server-error'] as const;
/** Each of these is applied to one step of the test scenario, such as an apply. */
export const stepFaultTypes = [
  'watch-lag',
  'watch-close',
  'watch-expiry',
  'downtime',
  'restart',
  'stale-list',
  'watch-stall',
] as const;
/** The faults that `all` adds to `default`. */
export const additionalFaultTypes = [
  'later-writes',
  'kind-lag',
  'stale-view',
  'skipped-step',
  'overlap',
  'recreate',
  'skipped-work',
  'fresh-creation',
  'drift',
] as const;

export type FaultType =
  | (typeof writeFaultTypes)[number]
  | (typeof stepFaultTypes)[number]
  | (typeof additionalFaultTypes)[number]
  | 'upgrade'
  | 'every-write';

/**
 * The faults that have runs of their own. The other three only extend these: `later-writes` and
 * `every-write` apply them to more writes, and `skipped-work` adds a comparison to each run.
 */
export type RunType = Exclude<FaultType, 'later-writes' | 'skipped-work' | 'every-write'>;

export const faultTypes: readonly FaultType[] = [
  ...writeFaultTypes,
  ...stepFaultTypes,
  ...additionalFaultTypes,
  'upgrade',
  'every-write',
];

/** A run with a stalled watch takes up to 11 minutes, so neither `default` nor `all` has it. */
export const defaultFaultTypes: readonly FaultType[] = [
  ...writeFaultTypes,
  ...stepFaultTypes.filter((type) => type !== 'watch-stall'),
];
export const allFaultTypes: readonly FaultType[] = [...defaultFaultTypes, ...additionalFaultTypes];
