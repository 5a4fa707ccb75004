// What a Secret holds is not repeated in a refusal: that stands in audit logs, and in those of whoever sent the request.
import type { JsonObject } from './kube-object.js';

export const redacted = '<secret contents redacted>';

/** @param about what was asked to be changed, as it is stored; `value`: of it, or what it was to be changed by */
export const shownOf = (about: JsonObject, value: () => string): string =>
  about['kind'] === 'Secret' && about['apiVersion'] === 'v1' ? redacted : value();
