import * as fc from 'fast-check';
import { parseRevisionKey, encodeRevisionKey } from '../../../store/state/mvcc/revision.ts';
import {
  decodeAlarm,
  decodeKeyValue,
  decodeLease,
  encodeAlarm,
  encodeKeyValue,
  encodeLease,
} from '../../../store/state/codec.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { bytes, deleteOp, putOp } from '../../contracts/operations.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { apply, command, openMachine, withLmdb } from './machines.ts';

const hex = (data: Uint8Array): string => Buffer.from(data).toString('hex');
const counter = fc.maxSafeNat();

describe('revision keys', () => {
  it("use etcd's format: two big-endian numbers joined by _, with a t suffix for tombstones", () => {
    expect(hex(encodeRevisionKey(258, 3))).toBe('00000000000001025f0000000000000003');
    expect(hex(encodeRevisionKey(1, 0, true))).toBe('00000000000000015f000000000000000074');
  });

  it('round-trip and sort in revision order', async () => {
    await fc.assert(
      fc.property(counter, counter, counter, fc.boolean(), (main, sub, other, tombstone) => {
        expect(parseRevisionKey(encodeRevisionKey(main, sub, tombstone))).toEqual({
          main,
          sub,
          tombstone,
        });
        expect(Buffer.compare(encodeRevisionKey(main, 0), encodeRevisionKey(other, 0))).toBe(
          Math.sign(main - other),
        );
      }),
    );
  });
});

describe('stored values', () => {
  it("match Go's protobuf encoding: fields in order, zero values omitted", () => {
    const kv = { key: bytes('k'), value: bytes('v'), createRevision: 2, modRevision: 300 };
    expect(hex(encodeKeyValue({ ...kv, version: 1, lease: 0n }))).toBe(
      '0a016b1002' + '18ac0220012a0176',
    );
    expect(hex(encodeKeyValue({ ...kv, version: 1, lease: 5n }))).toBe(
      '0a016b1002' + '18ac0220012a01763005',
    );
    const tombstone = { ...kv, value: bytes(''), createRevision: 0, modRevision: 0 };
    expect(hex(encodeKeyValue({ ...tombstone, version: 0, lease: 0n }))).toBe('0a016b');
  });

  it('encode a negative lease ID as a ten-byte int64 varint', () => {
    const entry = { id: -1n, ttlSeconds: 60, remainingSeconds: 0 };
    expect(hex(encodeLease(entry))).toBe('08ffffffffffffffffff01' + '103c');
    expect(decodeLease(encodeLease(entry))).toEqual(entry);
  });

  it('round-trip alarms with their member ID', () => {
    for (const alarm of ['nospace', 'corrupt'] as const) {
      const entry = { member: 0xfedc_ba98_7654_3210n, alarm };
      expect(decodeAlarm(encodeAlarm(entry))).toEqual(entry);
    }
  });

  it('round-trip arbitrary key-values', async () => {
    const arbitrary = fc.record({
      key: fc.uint8Array({ minLength: 1, maxLength: 200 }),
      value: fc.uint8Array({ maxLength: 300 }),
      createRevision: counter,
      modRevision: counter,
      version: counter,
      lease: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    });
    await fc.assert(
      fc.property(arbitrary, (kv) => {
        const back = decodeKeyValue(encodeKeyValue(kv));
        expect({ ...back, key: hex(back.key), value: hex(back.value) }).toEqual({
          ...kv,
          key: hex(kv.key),
          value: hex(kv.value),
        });
      }),
    );
  });
});

describe('HashKV', () => {
  it('is the same before and after physical compaction, and on both backends', async () => {
    await withLmdb(async (open) => {
      const hashes = [];
      for (const backend of [memoryBackend(), await open()]) {
        const clock = new SteppedClock();
        const machine = openMachine(backend, { clock });
        for (let i = 0; i < 50; i++)
          apply(machine, command(i % 7 === 3 ? deleteOp(`k${i % 5}`) : putOp(`k${i % 5}`, `${i}`)));
        apply(machine, { type: 'compact', revision: 30 });
        const scheduled = await machine.reader.hashKv(40);
        clock.advance(1_000);
        await machine.compactionDone();
        expect(await machine.reader.hashKv(40)).toEqual(scheduled);
        expect(scheduled).toMatchObject({ compactRevision: 30, hashRevision: 40 });
        hashes.push(scheduled.hash, (await machine.reader.hashKv()).hash);
        await expect(machine.reader.hashKv(29)).rejects.toMatchObject({ code: 'compacted' });
        await expect(machine.reader.hashKv(1_000)).rejects.toMatchObject({
          code: 'future-revision',
        });
        await machine.close();
      }
      expect(hashes.slice(0, 2)).toEqual(hashes.slice(2));
      expect(hashes[0]).not.toBe(hashes[1]);
    });
  });
});
