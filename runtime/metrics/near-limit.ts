/** A server warns from this share of a limit on, so that its operator can act before it refuses work. */
const nearShare = 0.8;

export const isNearLimit = (used: number, limit: number): boolean => used > nearShare * limit;
