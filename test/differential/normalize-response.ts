// Normalizes a response for recording and comparison: the status code and the sorted, truncated
// error messages.
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';

const maxMessageLength = 110;

/**
 * Returns, for example, `422` and `spec.hostname: Invalid value: "Bad_Name!": a lowercase RFC 1123
 * label must …`.
 */
export function normalizeResponse(code: number, body: JsonObject): readonly string[] {
  if (code < 300) return [String(code)];
  const message = typeof body['message'] === 'string' ? body['message'] : '';
  const list = message
    .replace(/^\S+ "[^"]*" is invalid: /, '')
    .replace(/^\[([^]*)\]$/, '$1')
    .split(
      /, (?=[a-z][\w.\-[\]/]*: (?:Required|Invalid|Unsupported|Duplicate|Forbidden|Too|Not) )/,
    );
  return [String(code), ...new Set(list.map(truncate).sort())];
}

const truncate = (message: string): string =>
  message.replaceAll(/a{60,}/g, 'a…').slice(0, maxMessageLength);
