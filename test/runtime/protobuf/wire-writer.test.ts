import { WireReader } from '../../../runtime/protobuf/wire-reader.ts';
import { BackwardsWriter } from '../../../runtime/protobuf/wire-writer.ts';

const hex = (writer: BackwardsWriter): string => Buffer.from(writer.bytes()).toString('hex');

describe('BackwardsWriter', () => {
  it('writes the examples of the protobuf documentation', () => {
    const writer = new BackwardsWriter(64);
    writer.nested(3, () => {
      writer.integer(1, 150);
    });
    writer.text(2, 'testing');
    expect(hex(writer)).toBe('120774657374696e67' + '1a03089601');
  });

  it('omits false and empty strings', () => {
    const writer = new BackwardsWriter(8);
    writer.flag(2, false);
    writer.text(1, '');
    writer.flag(3, true);
    expect(hex(writer)).toBe('1801');
  });

  it('grows as it needs to', () => {
    const writer = new BackwardsWriter(1);
    writer.double(2, 1);
    writer.text(1, 'é'.repeat(100));
    expect(hex(writer)).toBe(`0ac801${'c3a9'.repeat(100)}11000000000000f03f`);
  });

  it('repeats fields that were written before', () => {
    const writer = new BackwardsWriter(8);
    writer.text(1, 'a');
    writer.raw(Uint8Array.from(writer.bytes()));
    expect(hex(writer)).toBe('0a01610a0161');
  });
});

it('writes integers of every bit length so that WireReader reads them back', () => {
  for (let bits = 0n; bits < 64n; bits++) {
    for (const value of [
      (1n << bits) - 1n,
      1n << bits,
      (1n << bits) | (0x1234_5678n % (1n << bits)),
    ]) {
      const writer = new BackwardsWriter(1);
      writer.bigint(value);
      expect(writer.length).toBe(Math.ceil(value.toString(2).length / 7));
      if (value < 2n ** 53n) writer.varint(Number(value));
      const reader = new WireReader(writer.takeBuffer());
      while (!reader.isAtEnd) expect(BigInt(reader.varint())).toBe(value);
    }
  }
});
