// The names of the faults that test-controller can inject, as --faults takes them.
// docs/reference/controller-faults.md describes each in full. This file has no imports, so that
// printing --help does not load the server.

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
/** The faults that `--faults all` adds to `--faults default`. */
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
  /** --upgrade-from selects this one, because it needs an old version of the controller. */
  | 'upgrade'
  /** Only a sample of many similar writes gets faults unless this is selected. */
  | 'every-write';

/**
 * The faults that have runs of their own. The other three only extend these: `later-writes` and
 * `every-write` apply them to more writes, and `skipped-work` adds a comparison to each run.
 */
export type RunType = Exclude<FaultType, 'later-writes' | 'skipped-work' | 'every-write'>;

/** Every valid name. */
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
/** `--faults all` selects everything but `watch-stall`, `upgrade` and `every-write`. */
export const allFaultTypes: readonly FaultType[] = [...defaultFaultTypes, ...additionalFaultTypes];
