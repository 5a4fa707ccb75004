// Finds and repairs an invalid `:authority` header in an HTTP/2 frame. etcd's Go client sends a whole
// URL in version 3.4, and `#initially=[ENDPOINTS]` in 3.5.0 (etcd-io/etcd#13192). etcd accepts both,
// but Node.js resets the stream (RFC 9113 §8.3.1).

export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
export const frameHeaderBytes = 9;
export const frameType = { headers: 1, settings: 4, ping: 6 } as const;
export const flag = { ack: 1, padded: 8, priority: 0x20 } as const;

/** The characters of a host and port (RFC 3986 §3.2). */
const validAuthority = /^[\w!$%&'()*+,.:;=[\]~-]*$/;

/** Returns the encoded `:authority` of a HEADERS frame if Node.js would reject it. */
export function findInvalidAuthority(frame: Buffer): HpackString | undefined {
  const flags = frame[4] ?? 0;
  let at = frameHeaderBytes;
  if (flags & flag.padded) at += 1;
  if (flags & flag.priority) at += 5;
  const value = findAuthority(frame.subarray(at));
  if (!value) return undefined;
  const text = value.isHuffman ? decodeHuffman(value.bytes) : value.bytes.toString('latin1');
  return text !== undefined && validAuthority.test(text) ? undefined : value;
}

const huffmanCodeOfX = 0xfc;

/**
 * Overwrites each byte of an invalid authority with an X. Clients use Huffman coding only to save
 * space, so the decoded value does not grow, and our dynamic table keeps every entry of theirs.
 */
export function repairAuthority(frame: Buffer): void {
  const value = findInvalidAuthority(frame);
  value?.bytes.fill(value.isHuffman ? huffmanCodeOfX : 'X');
}

/** The characters with each length of Huffman code, in code order (RFC 7541, appendix B). */
const charactersByCodeBits: Readonly<Record<number, string>> = {
  5: '012aceiost',
  6: ' %-./3456789=A_bdfghlmnpru',
  7: ':BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz',
  8: '&*,;XZ',
  10: '!"()?',
  11: "'+|",
  12: '#>',
  13: '\0$@[]~',
};
const maxCodeBits = 13;

/** Returns undefined if a code is longer than that of any valid character. */
function decodeHuffman(bytes: Buffer): string | undefined {
  let text = '';
  let codeBits = 0;
  // The code is canonical, so its distance from the first code of its length selects the character.
  let distance = 0;
  for (const byte of bytes) {
    for (let shift = 7; shift >= 0; shift--) {
      if (++codeBits > maxCodeBits) return undefined;
      distance = 2 * distance + ((byte >> shift) & 1);
      const characters = charactersByCodeBits[codeBits] ?? '';
      if (distance < characters.length) {
        text += characters.charAt(distance);
        codeBits = distance = 0;
      } else distance -= characters.length;
    }
  }
  return text;
}

interface HpackString {
  readonly isHuffman: boolean;
  readonly bytes: Buffer;
}

const authorityIndex = 1;

/** Finds the literal `:authority` value in a header block (RFC 7541 §6), if there is one. */
function findAuthority(block: Buffer): HpackString | undefined {
  const reader = new HpackReader(block);
  while (!reader.isDone) {
    const first = reader.peek();
    if (first & 0x80) {
      reader.integer(7); // Indexed header field.
    } else if ((first & 0xe0) === 0x20) {
      reader.integer(5); // Dynamic table size update.
    } else {
      const name = reader.integer(first & 0x40 ? 6 : 4);
      if (name === 0) reader.text();
      const value = reader.text();
      if (name === authorityIndex) return value;
    }
  }
  return undefined;
}

class HpackReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isDone(): boolean {
    return this.#at >= this.#bytes.length;
  }

  peek(): number {
    return this.#bytes[this.#at] ?? 0;
  }

  integer(prefixBits: number): number {
    const max = 2 ** prefixBits - 1;
    let value = this.#byte() & max;
    if (value < max) return value;
    for (let factor = 1; factor <= 2 ** 28; factor *= 128) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (!(byte & 0x80)) break;
    }
    return value;
  }

  text(): HpackString {
    const isHuffman = (this.peek() & 0x80) !== 0;
    const length = this.integer(7);
    const bytes = this.#bytes.subarray(this.#at, this.#at + length);
    this.#at += length;
    return { isHuffman, bytes };
  }

  #byte(): number {
    return this.#bytes[this.#at++] ?? 0;
  }
}
