import * as fc from 'fast-check';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Entry, SnapshotMetadata } from '../../../../store/consensus/raft/message.ts';
import { nodeDisk } from '../../../../store/consensus/wal/disk.ts';
import {
  encodeFrame,
  WalCorruptionError,
  defaultSeed,
} from '../../../../store/consensus/wal/frame.ts';
import { Wal, type WalOptions } from '../../../../store/consensus/wal/wal.ts';

const start: SnapshotMetadata = { index: 0, term: 0, membership: { voters: [7n], learners: [] } };
const options: WalOptions = {
  identity: { clusterId: 1n, memberId: 7n },
  start,
  segmentBytes: 4096,
};

const entry = (index: number, term: number, text = `entry ${index}`): Entry => ({
  index,
  term,
  type: 'normal',
  data: Buffer.from(text),
});

const contents = (log: Wal): string[] =>
  log.lastIndex < log.firstIndex
    ? []
    : log
        .entries(log.firstIndex, log.lastIndex + 1, Infinity)
        .map((e) => `${e.index}/${e.term} ${Buffer.from(e.data).toString()}`);

describe('Wal', () => {
  let dir: string;
  beforeEach(() => {
    dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-wal-'));
  });
  afterEach(() => {
    fs.rmSync(dir, { recursive: true, force: true });
  });

  const open = (): Wal => new Wal(nodeDisk(dir), options);
  const files = (): string[] => fs.readdirSync(dir).sort();
  const lastFile = (): string => join(dir, files().at(-1) ?? '');

  it.each([0, 1, 2, 3, 4, 5, 6, 7])(
    'keeps an upgrade of its format and every entry, if the upgrade overlaps save %i',
    async (overlapped) => {
      const log = new Wal(nodeDisk(dir), { ...options, formatVersion: 2 });
      let upgraded;
      for (let at = 0; at < 8; at++) {
        // Saves with even numbers begin after the upgrade, and the others before it.
        if (at === overlapped && at % 2 === 0) upgraded = log.upgradeFormat();
        const saved = log.save({ entries: [entry(at + 1, 1, 'x'.repeat(1300))] });
        if (at === overlapped && at % 2 === 1) upgraded = log.upgradeFormat();
        await saved;
      }
      await upgraded;
      const expected = contents(log);
      log.close();
      const again = open();
      expect([again.formatVersion, contents(again)]).toEqual([3, expected]);
      again.close();
    },
  );

  it.each([2, 3])('keeps format %i after its first segments are deleted', async (format) => {
    const first = new Wal(nodeDisk(dir), { ...options, formatVersion: 2 });
    await first.save({ entries: [entry(1, 1)] });
    if (format === 3) await first.upgradeFormat();
    first.close();
    const [oldest] = files();
    const log = open();
    for (let index = 2; index < 6; index++) {
      await log.save({ entries: [entry(index, 1, 'x'.repeat(3000))] });
      log.compactTo({ ...start, index, term: 1 });
    }
    log.close();
    expect(files()).not.toContain(oldest);
    const again = open();
    expect(again.formatVersion).toBe(format);
    again.close();
  });

  it('saves nothing after an upgrade of its format has failed', async () => {
    const disk = nodeDisk(dir, () => Promise.reject(new Error('EIO')));
    const log = new Wal(disk, { ...options, formatVersion: 2 });
    await expect(log.upgradeFormat()).rejects.toThrow('EIO');
    const written = fs.readFileSync(lastFile());
    await expect(log.save({ entries: [entry(1, 1)] })).rejects.toThrow('EIO');
    expect([log.formatVersion, fs.readFileSync(lastFile())]).toEqual([2, written]);
    log.close();
  });

  it('recovers saved entries and hard state after a restart', async () => {
    const log = open();
    expect(log.isNew).toBe(true);
    await log.save({ hardState: { term: 2, vote: 7n, commit: 0 }, entries: [entry(1, 2)] });
    await log.save({ entries: [entry(2, 2), entry(3, 2)] });
    log.close();
    const again = open();
    expect(again.isNew).toBe(false);
    expect(again.hardState).toEqual({ term: 2, vote: 7n, commit: 0 });
    expect(contents(again)).toEqual(['1/2 entry 1', '2/2 entry 2', '3/2 entry 3']);
    again.close();
  });

  it('tracks the size of its entries across overwrites and compactions', async () => {
    const log = open();
    const text = 'x'.repeat(100);
    await log.save({ entries: [1, 2, 3, 4].map((index) => entry(index, 1, text)) });
    expect(log.entriesBytes).toBe(400);
    await log.save({ entries: [entry(3, 2, 'short')] });
    expect(log.entriesBytes).toBe(205);
    log.compactTo({ ...start, index: 2, term: 1 });
    expect(log.entriesBytes).toBe(5);
    await log.save({ entries: [], snapshot: { ...start, index: 9, term: 2 } });
    expect(log.entriesBytes).toBe(0);
    log.close();
  });

  it('keeps a conflicting tail overwritten after a restart', async () => {
    const log = open();
    await log.save({ entries: [entry(1, 1), entry(2, 1), entry(3, 1)] });
    await log.save({ entries: [entry(2, 2, 'new')] });
    log.close();
    const again = open();
    expect(contents(again)).toEqual(['1/1 entry 1', '2/2 new']);
    again.close();
  });

  it('rolls over to new segments and deletes compacted ones', async () => {
    const log = open();
    for (let i = 1; i <= 40; i++) {
      await log.save({ entries: [entry(i, 1, 'x'.repeat(500))] });
      if (i === 30) log.compactTo({ ...start, index: 28, term: 1 });
    }
    expect(files().length).toBeLessThan(5);
    log.close();
    const again = open();
    expect(again.snapshot().index).toBe(28);
    expect(again.lastIndex).toBe(40);
    expect(again.term(28)).toBe(1);
    again.close();
  });

  it.each(['kept', 'deleted'])(
    'recovers its vote in each new segment, if the old ones are %s',
    async (fate) => {
      const hardState = { term: 2, vote: 7n, commit: 1 };
      let log = open();
      await log.save({ hardState, entries: [entry(1, 2)] });
      const first = lastFile();
      for (let index = 2; index <= 8; index++) {
        if (fate === 'deleted') log.compactTo({ ...start, index: index - 1, term: 2 });
        await log.save({ entries: [entry(index, 2, 'x'.repeat(3000))] });
        log.close();
        log = open();
        expect(log.hardState).toEqual(hardState);
      }
      log.close();
      expect(lastFile()).not.toBe(first);
      expect(fs.existsSync(first)).toBe(fate === 'kept');
    },
  );

  it('does not mistake client data for a frame after a torn write', async () => {
    const log = open();
    await log.save({ entries: [entry(1, 1)] });
    const { size } = fs.statSync(lastFile());
    // A payload that imitates valid, aligned frames following the torn write.
    const imitation = encodeFrame(4, [], defaultSeed);
    const headerBytes = 6;
    const data = Buffer.concat([
      Buffer.alloc(16 - headerBytes),
      ...Array<Buffer>(150).fill(imitation),
    ]);
    await log.save({ entries: [{ ...entry(2, 1), data }] });
    log.close();
    const file = fs.openSync(lastFile(), 'r+');
    fs.writeSync(file, Buffer.alloc(512), 0, 512, 512);
    fs.closeSync(file);
    expect(fs.statSync(lastFile()).size).toBe(size);
    const again = open();
    expect(contents(again)).toEqual(['1/1 entry 1']);
    again.close();
  });

  it('keeps its original identity when reopened with another', async () => {
    const log = open();
    await log.save({ entries: [entry(1, 1)] });
    log.close();
    const other = { ...options, identity: { clusterId: 1n, memberId: 8n } };
    const again = new Wal(nodeDisk(dir), other);
    expect(again.identity).toEqual(options.identity);
    again.close();
  });

  it('discards all entries that a snapshot replaced, even after a segment rollover', async () => {
    const log = open();
    for (let i = 1; i <= 30; i++) await log.save({ entries: [entry(i, 1)] });
    const membership = { voters: [7n], learners: [] };
    await log.save({ entries: [], snapshot: { index: 20, term: 2, membership } });
    log.close();
    const again = open();
    expect([again.snapshot().index, again.lastIndex]).toEqual([20, 20]);
    // Fill the segment. The next one starts with the same snapshot record.
    const segment = lastFile();
    for (let term = 3; lastFile() === segment; term++)
      await again.save({ entries: [], hardState: { term, vote: 0n, commit: 20 } });
    again.close();
    const third = open();
    expect([third.snapshot().index, third.lastIndex]).toEqual([20, 20]);
    third.close();
  });

  it('keeps replaced entries until the snapshot record is durable, even across a rollover', async () => {
    const log = open();
    for (let i = 1; i <= 10; i++) await log.save({ entries: [entry(i, 1)] });
    const originals = files().map((name) => [name, fs.readFileSync(join(dir, name))] as const);
    const membership = { voters: [7n], learners: [] };
    // Too large for the current segment, so the snapshot record goes to a new one.
    await log.save({
      hardState: { term: 3, vote: 0n, commit: 5 },
      snapshot: { index: 5, term: 2, membership },
      entries: [entry(6, 3, 'z'.repeat(4000))],
    });
    log.close();
    expect(originals.map(([name]) => join(dir, name))).not.toContain(lastFile());
    const whole = open();
    expect([whole.snapshot().index, whole.lastIndex, whole.term(6)]).toEqual([5, 6, 3]);
    whole.close();
    // Simulate a power loss just after the new segment's header was written.
    const bytes = fs.readFileSync(lastFile());
    bytes.fill(0, 16 + Math.ceil(bytes.readUInt32LE(0) / 16) * 16);
    fs.writeFileSync(lastFile(), bytes);
    for (const [name, old] of originals) fs.writeFileSync(join(dir, name), old);
    const cut = open();
    expect([cut.snapshot().index, cut.lastIndex, cut.hardState.commit]).toEqual([0, 10, 0]);
    cut.close();
  });

  it('truncates a torn last write and continues appending', async () => {
    const log = open();
    await log.save({ entries: [entry(1, 1)] });
    await log.save({ entries: [entry(2, 1, 'y'.repeat(2000))] });
    log.close();
    const whole = fs.readFileSync(lastFile());
    const from = whole.indexOf('yyyy') - 38; // 16-byte frame header, 22-byte record header.
    for (let sector = Math.floor(from / 512); sector * 512 < from + 2000; sector++) {
      const torn = Buffer.from(whole);
      // An unwritten sector reads as zeros, except for the bytes of earlier frames.
      torn.fill(0, Math.max(sector * 512, from), (sector + 1) * 512);
      if (torn.equals(whole)) continue;
      fs.writeFileSync(lastFile(), torn);
      const again = open();
      expect(contents(again)).toEqual(['1/1 entry 1']);
      await again.save({ entries: [entry(2, 2, 'second try')] });
      again.close();
      const third = open();
      expect(contents(third)).toEqual(['1/1 entry 1', '2/2 second try']);
      third.close();
    }
  });

  it('fails to open on corruption before the last frame, naming the file and offset', async () => {
    const log = open();
    for (let i = 1; i <= 5; i++) await log.save({ entries: [entry(i, 1)] });
    log.close();
    const whole = fs.readFileSync(lastFile());
    const lastFrame = whole.indexOf('entry 5') - 40;
    for (let at = 0; at < lastFrame; at++) {
      if (whole[at] === 0) continue; // Padding is not checksummed.
      const damaged = Buffer.from(whole);
      damaged[at] = (whole[at] ?? 0) ^ 0x40;
      fs.writeFileSync(lastFile(), damaged);
      expect(open).toThrow(WalCorruptionError);
      expect(open).toThrow(new RegExp(`${files().at(-1) ?? ''} is corrupt at offset \\d+`));
    }
  });

  it('fails to open on a flipped bit in a complete last frame', async () => {
    const log = open();
    await log.save({ entries: [entry(1, 1), entry(2, 1, 'z'.repeat(600))] });
    log.close();
    const damaged = fs.readFileSync(lastFile());
    const at = damaged.indexOf('zzzz') + 300;
    damaged[at] = 0x5b;
    fs.writeFileSync(lastFile(), damaged);
    expect(open).toThrow(/checksum is wrong/);
  });

  it('fails to open when a middle segment is missing', async () => {
    const log = open();
    for (let i = 1; i <= 30; i++) await log.save({ entries: [entry(i, 1, 'x'.repeat(500))] });
    log.close();
    fs.rmSync(join(dir, files()[1] ?? ''));
    expect(open).toThrow(WalCorruptionError);
  });

  it('matches a model under random appends, overwrites, compactions and restarts', async () => {
    const step = fc.oneof(
      fc.record({
        type: fc.constant('append' as const),
        sizes: fc.array(fc.nat(900), { maxLength: 4 }),
      }),
      fc.record({ type: fc.constant('overwrite' as const), back: fc.nat(3) }),
      fc.record({ type: fc.constant('compact' as const), keep: fc.nat(5) }),
      fc.record({ type: fc.constant('restart' as const) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
        fs.rmSync(dir, { recursive: true, force: true });
        let log = open();
        let model: Entry[] = [];
        let floor = 0;
        let term = 1;
        for (const next of steps) {
          if (next.type === 'append') {
            const added = next.sizes.map((size, i) =>
              entry(floor + model.length + 1 + i, term, 'v'.repeat(size)),
            );
            await log.save({ hardState: { term, vote: 7n, commit: 0 }, entries: added });
            model.push(...added);
          } else if (next.type === 'overwrite') {
            const keep = Math.max(0, model.length - next.back);
            model = model.slice(0, keep);
            const added = entry(floor + keep + 1, ++term, 'over');
            await log.save({ entries: [added] });
            model.push(added);
          } else if (next.type === 'compact') {
            const drop = Math.max(0, model.length - next.keep);
            if (drop === 0) continue;
            const last = model[drop - 1]!;
            log.compactTo({ ...start, index: last.index, term: last.term });
            floor += drop;
            model = model.slice(drop);
          } else {
            log.close();
            log = open();
          }
          const held = log.entries(floor + 1, log.lastIndex + 1, Infinity);
          expect(held.map((e) => `${e.index}/${e.term}/${e.data.length}`)).toEqual(
            model.map((e) => `${e.index}/${e.term}/${e.data.length}`),
          );
        }
        log.close();
      }),
      { numRuns: 60 },
    );
  });
});

describe('Wal without a disk', () => {
  /** Returns a log of the entries 3 to 6, of ten bytes each. */
  async function openFilled(): Promise<Wal> {
    const log = new Wal(undefined, { ...options, start: { ...start, index: 2, term: 1 } });
    await log.save({ entries: [3, 4, 5, 6].map((index) => entry(index, 2, 'x'.repeat(10))) });
    return log;
  }

  it('starts without a term or a vote', () => {
    const log = new Wal(undefined, options);
    expect(log.hardState).toEqual({ term: 0, vote: 0n, commit: 0 });
    log.close();
  });

  it.each([
    [4, 6, Infinity, [4, 5]],
    [4, 7, 20, [4, 5]],
    [4, 7, 19, [4]],
    [4, 7, 0, [4]],
    [4, 4, 99, []],
  ])('reads from %i to %i within %d bytes as %j', async (from, to, maxBytes, indexes) => {
    expect((await openFilled()).entries(from, to, maxBytes).map(({ index }) => index)).toEqual(
      indexes,
    );
  });

  it.each([
    [5, 1, 99, 4],
    [9, 1, 99, 5],
    [6, 9, 99, 2],
    [6, 9, 20, 4],
    [6, 9, 19, 5],
    [6, 9, 9, 6],
  ])(
    'retains, up to index %i, %i entries or %i bytes after index %i',
    async (limit, count, bytes, index) => {
      expect((await openFilled()).findCompactionIndex(limit, count, bytes)).toBe(index);
    },
  );

  it('ignores a compaction that is not ahead of its snapshot', async () => {
    const log = await openFilled();
    for (const index of [1, 2]) log.compactTo({ ...start, index });
    expect([log.firstIndex, log.lastIndex, log.term(2)]).toEqual([3, 6, 1]);
  });

  it('aborts at an index outside the log', async () => {
    const log = await openFilled();
    expect(() => log.entries(2, 4, 99)).toThrow('range is in the log');
    expect(() => log.entries(3, 8, 99)).toThrow('range is in the log');
    expect(() => log.term(7)).toThrow('entry 7');
    expect(() => {
      log.compactTo({ ...start, index: 7 });
    }).toThrow('only entries that exist');
    await expect(log.save({ entries: [entry(2, 3)] })).rejects.toThrow('never overwritten');
    await expect(log.save({ entries: [entry(8, 3)] })).rejects.toThrow('no holes');
  });
});
