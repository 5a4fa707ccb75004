import { crc32c } from '../../../store/backend/crc32c.ts';

// The values are from RFC 3720, appendix B.4.
it.each([
  [0x8a9136aa, Buffer.alloc(32)],
  [0x62a8ab43, Buffer.alloc(32, 0xff)],
  [0x46dd794e, Uint8Array.from({ length: 32 }, (_, at) => at)],
])('crc32c returns %d wherever its input is split', (expected, bytes) => {
  for (let at = 0; at <= bytes.length; at++)
    expect(crc32c(crc32c(0, bytes.subarray(0, at)), bytes.subarray(at))).toBe(expected);
});
