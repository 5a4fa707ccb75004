// A variable or a chart's value gets a substitute if SOPS has encrypted it, or if it comes from a
// Secret or a ConfigMap that the project lacks. A problem that quotes a substitute may not exist with
// the real value.
import { createHash } from 'node:crypto';

export const hiddenValuePrefix = 'unknownval';

/** The 16 characters are a valid name, label, host name and base64 text. */
export const hiddenValueFor = (name: string): string =>
  hiddenValuePrefix + createHash('sha256').update(name).digest('hex').slice(0, 6);

/** An expression such as `${name^^}` may have changed the case. */
export const hasHiddenValue = (text: string): boolean =>
  text.toLowerCase().includes(hiddenValuePrefix);
