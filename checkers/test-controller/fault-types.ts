// The names of the faults. This file has no imports, so that help does not load the server.
export const writeFaultTypes = ['crash', 'lost-response', 'conflict', 'server-error'] as const;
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

/** The other names extend the runs of other faults, and have none of their own. */
export type RunType = Exclude<FaultType, 'later-writes' | 'skipped-work' | 'every-write'>;

export const faultTypes: readonly FaultType[] = [
  ...writeFaultTypes,
  ...stepFaultTypes,
  ...additionalFaultTypes,
  'upgrade',
  'every-write',
];

/** A stalled watch takes up to 11 minutes, so neither set has it. */
export const defaultFaultTypes: readonly FaultType[] = [
  ...writeFaultTypes,
  ...stepFaultTypes.filter((type) => type !== 'watch-stall'),
];
export const allFaultTypes: readonly FaultType[] = [...defaultFaultTypes, ...additionalFaultTypes];
