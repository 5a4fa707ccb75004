// Extracts labels from an object's bytes. Label selectors scan every object of a kind, and a full
// parse costs 40 times as much. Only compact JSON is handled; callers fall back to the parser.

const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const colon = 0x3a;
const openBrace = 0x7b;
const closeBrace = 0x7d;
const openBracket = 0x5b;
const closeBracket = 0x5d;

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
    if (isLabelsKey(bytes, from, keyEnd)) return parseLabels(bytes.subarray(keyEnd + 1, valueEnd));
    from = bytes[valueEnd] === comma ? valueEnd + 1 : valueEnd;
  }
  return undefined;
}

function isLabelsKey(bytes: Uint8Array, from: number, end: number): boolean {
  if (end - from !== labelsKey.length) return false;
  for (let i = 0; i < labelsKey.length; i++) if (bytes[from + i] !== labelsKey[i]) return false;
  return true;
}

function parseLabels(bytes: Uint8Array): Record<string, string> {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
  // Safe because the labels were validated when they were written.
  return (JSON.parse(text) ?? {}) as Record<string, string>;
}

/** `at` is the opening quote; the result is after the closing one. */
function skipString(bytes: Uint8Array, at: number): number {
  for (let i = at + 1; i < bytes.length; i++) {
    if (bytes[i] === backslash) i += 1;
    else if (bytes[i] === quote) return i + 1;
  }
  return bytes.length;
}

function skipValue(bytes: Uint8Array, at: number): number {
  let depth = 0;
  for (let i = at; i < bytes.length;) {
    const byte = bytes[i];
    if (byte === quote) {
      i = skipString(bytes, i);
      if (depth === 0) return i;
      continue;
    }
    if (byte === openBrace || byte === openBracket) depth += 1;
    else if (byte === closeBrace || byte === closeBracket) {
      if (depth === 0) return i; // The end of the metadata, after a number or a literal.
      depth -= 1;
      if (depth === 0) return i + 1;
    } else if (byte === comma && depth === 0) return i;
    i += 1;
  }
  return bytes.length;
}
