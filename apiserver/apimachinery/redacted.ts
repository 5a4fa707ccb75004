// Keeps Secret data out of error messages, which end up in audit logs and client logs.
import type { JsonObject } from './kube-object.ts';

export const redacted = '<secret contents redacted>';

/**
 * Returns `value()`, or a placeholder if `target`, the stored object being changed, is a Secret.
 */
export const redactIfSecret = (target: JsonObject, value: () => string): string =>
  target['kind'] === 'Secret' && target['apiVersion'] === 'v1' ? redacted : value();
