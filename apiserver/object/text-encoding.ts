// Decodes the text of a user's file. Like kubectl, it reads UTF-8, and UTF-16 with a byte order mark.

/** Returns the encoding that a byte order mark (BOM) announces, or UTF-8 if there is none. */
export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  return bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8';
}

/** Decodes a file and drops its leading BOM. Invalid bytes become U+FFFD, as they do in kubectl. */
export const decodeText = (bytes: Uint8Array): string =>
  new TextDecoder(encodingOf(bytes)).decode(bytes);
