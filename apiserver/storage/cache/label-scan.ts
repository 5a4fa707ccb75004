// Extracts labels from an object's bytes. Label selectors scan every object of a kind, and a full
// parse costs 40 times as much. Only compact JSON is handled; callers fall back to the parser.
import { decodeUtf8 } from '../../../runtime/utf8.js';
import { isKey, skipString, skipValue } from '../../apimachinery/json/metadata-offsets.js';

const quote = 0x22;
const comma = 0x2c;
const colon = 0x3a;
const closeBrace = 0x7d;

const labelsKey = Buffer.from('"labels"');

/**
 * `at` is the offset after `"metadata":{`. Returns undefined for unexpected input such as
 * whitespace, and an empty record if there are no labels.
 */
export function scanLabels(bytes: Uint8Array, at: number): Record<string, string> | undefined {
  for (let from = at; from < bytes.length;) {
    if (bytes[from] === closeBrace) return {};
    if (bytes[from] !== quote) return undefined;
    const keyEnd = skipString(bytes, from);
    if (bytes[keyEnd] !== colon) return undefined;
    const valueEnd = skipValue(bytes, keyEnd + 1);
    if (isKey(bytes, from, keyEnd, labelsKey))
      return parseLabels(bytes.subarray(keyEnd + 1, valueEnd));
    from = bytes[valueEnd] === comma ? valueEnd + 1 : valueEnd;
  }
  return undefined;
}

function parseLabels(bytes: Uint8Array): Record<string, string> {
  // Safe because the labels were validated when they were written.
  return (JSON.parse(decodeUtf8(bytes)) ?? {}) as Record<string, string>;
}
