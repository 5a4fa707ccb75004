// The bytes of a record are a stored format: a type byte, then little-endian fields.
import {
  decodeRecords,
  encodeRecord,
  type WalRecord,
} from '../../../../store/consensus/wal/record.ts';

const large = 2 ** 40 + 3;
const formats: readonly { record: WalRecord; hex: string }[] = [
  {
    record: { type: 'identity', identity: { clusterId: 2n ** 63n, memberId: 7n } },
    hex: '01 0000000000000080 0700000000000000',
  },
  {
    record: { type: 'hard-state', hardState: { term: 2, vote: 2n ** 64n - 1n, commit: large } },
    hex: '02 0200000000000000 ffffffffffffffff 0300000000010000',
  },
  {
    record: {
      type: 'snapshot',
      metadata: { index: large, term: 2, membership: { voters: [7n, 8n], learners: [9n] } },
    },
    hex: '03 0300000000010000 0200000000000000 0200 0100 0700000000000000 0800000000000000 0900000000000000',
  },
  {
    record: {
      type: 'entry',
      entry: { index: large, term: 2, type: 'normal', data: Buffer.from('ab') },
    },
    hex: '04 02000000 0300000000010000 0200000000000000 00 6162',
  },
  {
    record: {
      type: 'entry',
      entry: { index: 1, term: large, type: 'conf-change', data: Buffer.alloc(0) },
    },
    hex: '04 00000000 0100000000000000 0300000000010000 01',
  },
  { record: { type: 'seed', seed: 0xff000001 }, hex: '05 010000ff' },
  { record: { type: 'format-3' }, hex: '06' },
];

describe('a WAL record', () => {
  it.each(formats)('keeps its format: $record.type', ({ record, hex }) => {
    const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
    expect(Buffer.concat(encodeRecord(record))).toEqual(bytes);
    expect(decodeRecords(Buffer.concat([bytes, bytes]))).toEqual([record, record]);
  });

  it('of an unknown type is rejected', () => {
    expect(() => decodeRecords(Uint8Array.of(7, 0, 0, 0, 0))).toThrow('type 7: a newer version');
  });
});
