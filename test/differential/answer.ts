// An answer as it is kept and compared: its code and the beginning of each complaint, whatever their order.
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';

const shownMax = 110;

/** `422`, `spec.hostname: Invalid value: "Bad_Name!": a lowercase RFC 1123 label must …` */
export function complaintsOf(code: number, body: JsonObject): readonly string[] {
  if (code < 300) return [String(code)];
  const message = typeof body['message'] === 'string' ? body['message'] : '';
  const list = message
    .replace(/^\S+ "[^"]*" is invalid: /, '')
    .replace(/^\[([^]*)\]$/, '$1')
    .split(
      /, (?=[a-z][\w.\-[\]/]*: (?:Required|Invalid|Unsupported|Duplicate|Forbidden|Too|Not) )/,
    );
  return [String(code), ...new Set(list.map(shown).sort())];
}

const shown = (complaint: string): string =>
  complaint.replaceAll(/a{60,}/g, 'a…').slice(0, shownMax);
