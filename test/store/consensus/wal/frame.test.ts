// Tests the format of frames, and how recovery tells a torn write from corruption.
import { crc32 } from 'node:zlib';
import type { WalFile } from '../../../../store/consensus/wal/disk.ts';
import {
  defaultSeed,
  encodeFrame,
  generateSeed,
  readFirstFrame,
  scanFrames,
} from '../../../../store/consensus/wal/frame.ts';

const frameOf = (sequence: number, bytes: number): Buffer =>
  Buffer.from(encodeFrame(sequence, [Buffer.alloc(bytes, 'x')], defaultSeed));

// Safe because a scan only reads.
const fileOf = (bytes: Buffer) =>
  ({
    sizeBytes: bytes.length,
    read: (offset, length): Uint8Array => bytes.subarray(offset, offset + length),
  }) as WalFile;

function scan(parts: readonly Buffer[], firstSequence = 1) {
  const lengths: number[] = [];
  const end = scanFrames(
    fileOf(Buffer.concat(parts)),
    'a.wal',
    firstSequence,
    ({ length }) => void lengths.push(length),
  );
  return { ...end, lengths };
}

/** A valid frame that ends at offset 48. */
const first = () => frameOf(1, 32);

describe('encodeFrame', () => {
  it('writes the length, the sequence, two checksums and the payload, padded with zeros', () => {
    frameOf(1, 100);
    const expected = Buffer.alloc(32);
    expected.writeUInt32LE(3, 0);
    expected.writeUInt32LE(7, 4);
    expected.writeUInt32LE(crc32('abc', 7), 8);
    expected.writeUInt32LE(crc32(expected.subarray(0, 12), 99), 12);
    expected.write('abc', 16);
    expect(encodeFrame(2 ** 32 + 7, [Buffer.from('a'), Buffer.from('bc')], 99)).toEqual(expected);
  });
});

describe('generateSeed', () => {
  it('avoids only the seed with which zeros would be a valid header', () => {
    const weak = 0x59a3c794;
    expect(crc32(Buffer.alloc(12), weak)).toBe(0);
    expect(
      crc32(
        Buffer.alloc(12),
        generateSeed(() => weak),
      ),
    ).not.toBe(0);
    expect(generateSeed(() => 42)).toBe(42);
  });
});

describe('scanFrames', () => {
  it('does not read each small frame with a call of its own', () => {
    const file = fileOf(Buffer.concat(Array.from({ length: 100 }, (_, at) => frameOf(at + 1, 8))));
    const read = jest.spyOn(file, 'read');
    expect(scanFrames(file, 'a.wal', 1, () => undefined).nextSequence).toBe(101);
    expect(read.mock.calls.length).toBeLessThan(10);
  });

  it('reads frames of any size, while their sequence numbers wrap around', () => {
    const lengths = [1, 16, 700_000, 400_000, 17, 1_100_000, 0];
    const start = 2 ** 32 - 2;
    const frames = lengths.map((length, at) => frameOf(start + at, length));
    expect(scan(frames, start)).toMatchObject({ lengths, torn: false, nextSequence: start + 7 });
  });

  it.each<[string, () => Buffer]>([
    ['first sector', () => frameOf(2, 1200).fill(0, 0, 512 - 48)],
    ['middle sector', () => frameOf(2, 1200).fill(0, 512 - 48, 1024 - 48)],
    ['last sector', () => frameOf(2, 1200).fill(0, 1024 - 48)],
  ])('reports a last frame without its %s as torn', (_name, tear) => {
    expect(scan([first(), tear()])).toMatchObject({ lengths: [32], offset: 48, torn: true });
  });

  it.each([1, 2, 1000])(
    'does not take sequence %i in a torn write for a later frame',
    (sequence) => {
      expect(scan([first(), Buffer.alloc(16), frameOf(sequence, 1)])).toMatchObject({
        offset: 48,
        torn: true,
      });
    },
  );

  it.each<[string, () => Buffer[]]>([
    ['the last frame is complete', () => [frameOf(2, 1200).fill(0, 512, 1024)]],
    ['the frame header is damaged', () => [frameOf(2, 10).fill(9, 0, 1)]],
    ['the frame header is damaged', () => [first()]],
    ['the file ends within a frame', () => [frameOf(2, 1200).subarray(0, 600)]],
    ['data follows it', () => [frameOf(2, 1200).fill(0, 16), frameOf(3, 100).fill(0, 0, 16)]],
    ['intact at 48', () => [frameOf(3, 10)]],
    ['intact at 64', () => [Buffer.alloc(16), frameOf(3, 0)]],
    ['intact at 1264', () => [frameOf(2, 1200).fill(0, 16), frameOf(3, 1)]],
    ['intact at 1600048', () => [Buffer.alloc(1_600_000), frameOf(90, 1)]],
  ])('rejects damage that no crash explains: %s (%#)', (reason, damage) => {
    const error = {
      name: 'WalCorruptionError',
      file: 'a.wal',
      offset: 48,
      message: expect.stringContaining(reason),
    };
    expect(() => scan([first(), ...damage()])).toThrow(expect.objectContaining(error));
  });
});

describe('readFirstFrame', () => {
  it('returns only a whole frame with the expected sequence number', () => {
    expect(readFirstFrame(fileOf(first()), 1)).toEqual(Buffer.alloc(32, 'x'));
    for (const bytes of [
      frameOf(2, 32),
      first().subarray(0, 40),
      first().fill(0, 40),
      Buffer.alloc(8),
    ])
      expect(readFirstFrame(fileOf(bytes), 1)).toBeUndefined();
  });
});
