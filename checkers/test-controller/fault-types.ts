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
export const faultTypes = [...writeFaultTypes, ...stepFaultTypes];
export type FaultType = (typeof faultTypes)[number];

export const defaultFaultTypes = faultTypes.filter((type) => type !== 'watch-stall');
