// Tests which segment files a WAL writes, deletes and accepts.
import fs from 'node:fs';
import { join } from 'node:path';
import { nodeDisk } from '../../../../store/consensus/wal/disk.ts';
import { defaultSeed, encodeFrame, frameBytes } from '../../../../store/consensus/wal/frame.ts';
import { decodeRecords, encodeRecord } from '../../../../store/consensus/wal/record.ts';
import { Wal } from '../../../../store/consensus/wal/wal.ts';
import { entry, threeVoters } from '../raft/scripted-member.ts';
import { createDirectory } from './temporary-directory.ts';

const identity = { clusterId: 1n, memberId: 7n };
const snapshotAt = (index: number, term: number) => ({ index, term, membership: threeVoters });
const options = { identity, start: snapshotAt(0, 0), segmentBytes: 1024 };
/** A segment has room for one entry of this size. */
const largeBytes = 600;

let directory: string;
beforeEach(() => {
  directory = createDirectory();
});
afterEach(() => {
  jest.restoreAllMocks();
});

const listFiles = () => fs.readdirSync(directory).sort();
const pathOf = (at: number) => join(directory, listFiles().at(at)!);

/** Opens the WAL, runs `use`, and returns the closed WAL, whose entries can still be read. */
async function withWal(use?: (wal: Wal) => Promise<void>, owner = identity): Promise<Wal> {
  const wal = new Wal(nodeDisk(directory), { ...options, identity: owner });
  await use?.(wal);
  wal.close();
  return wal;
}

async function fillThreeSegments(wal: Wal): Promise<void> {
  for (const index of [1, 2, 3]) await wal.save({ entries: [entry(index, 1, largeBytes)] });
}

/** Starts a new segment without adding an entry. */
async function roll(wal: Wal): Promise<void> {
  const last = pathOf(-1);
  for (let term = 3; term < 50 && pathOf(-1) === last; term++)
    await wal.save({ entries: [], hardState: { term, vote: 0n, commit: 0 } });
}

describe('WAL segments', () => {
  it('are named after their first frame and the next index, and continued after a restart', async () => {
    await withWal(fillThreeSegments);
    await withWal((wal) => wal.save({ entries: [entry(4, 1)] }));
    expect(listFiles()).toEqual([
      '0000000000000001-0000000000000002.wal',
      '0000000000000003-0000000000000003.wal',
      '0000000000000005-0000000000000004.wal',
    ]);
  });

  it('are deleted at the next roll if a compaction covers all their entries', async () => {
    await withWal(fillThreeSegments);
    const files = listFiles();
    await withWal(async (wal) => {
      wal.compactTo(snapshotAt(2, 1));
      await wal.save({ entries: [entry(4, 1)] });
      expect(listFiles()).toEqual(files);
      await roll(wal);
    });
    expect(listFiles().slice(0, -1)).toEqual(files.slice(2));
    expect(await withWal()).toMatchObject({ firstIndex: 3, lastIndex: 4 });
  });

  it('do not bring back overwritten entries when the overwriting entry is compacted', async () => {
    await withWal(async (wal) => {
      await fillThreeSegments(wal);
      await wal.save({ entries: [entry(2, 2, largeBytes)] });
      wal.compactTo(snapshotAt(2, 2));
      await roll(wal);
    });
    expect(await withWal()).toMatchObject({ firstIndex: 3, lastIndex: 2 });
  });

  it("can be read after the save of a leader's snapshot started a new one", async () => {
    await withWal(async (wal) => {
      await fillThreeSegments(wal);
      await wal.save({ snapshot: snapshotAt(2, 2), entries: [entry(3, 2, largeBytes)] });
    });
    expect((await withWal()).term(3)).toBe(2);
  });

  it('keep a compaction that followed a snapshot in the same segment', async () => {
    await withWal(async (wal) => {
      await wal.save({ snapshot: snapshotAt(2, 2), entries: [entry(3, 2), entry(4, 2)] });
      wal.compactTo(snapshotAt(3, 2));
      await roll(wal);
    });
    expect(await withWal()).toMatchObject({ firstIndex: 4, lastIndex: 4 });
  });

  it('are created with room for a frame above the segment size', async () => {
    const truncate = jest.spyOn(fs, 'ftruncateSync');
    await withWal((wal) => wal.save({ entries: [entry(1, 1, 5_000)] }));
    expect(truncate.mock.calls.map(([, size]) => size)).toEqual([fs.statSync(pathOf(0)).size]);
  });

  it('are rejected, with a path, if the first one is missing', async () => {
    await withWal(fillThreeSegments);
    fs.rmSync(pathOf(0));
    await expect(withWal()).rejects.toThrow(
      `${pathOf(0)} is corrupt at offset 0: the earlier file with entry 1 is missing`,
    );
  });

  it('are told from other files, of which only an unfinished segment is deleted', async () => {
    await withWal(fillThreeSegments);
    const name = listFiles()[0]!;
    const kept = [...listFiles(), `${name}.bak`, `old-${name}`].sort();
    for (const copy of [`${name}.bak`, `old-${name}`, `${name}.tmp`])
      fs.writeFileSync(join(directory, copy), 'x');
    expect((await withWal()).lastIndex).toBe(3);
    expect(listFiles()).toEqual(kept);
  });

  it('from before per-file seeds are read, but not continued', async () => {
    const header = encodeRecord({ type: 'identity', identity });
    const frames = [header, encodeRecord({ type: 'entry', entry: entry(1, 1) })].map((parts, at) =>
      Buffer.from(encodeFrame(at + 1, parts, defaultSeed)),
    );
    fs.writeFileSync(
      join(directory, '0000000000000001-0000000000000001.wal'),
      Buffer.concat(frames, 1024),
    );
    await withWal((wal) => wal.save({ entries: [entry(2, 1)] }));
    expect(listFiles()).toHaveLength(2);
    expect((await withWal()).lastIndex).toBe(2);
  });

  it('each have their own random seed', async () => {
    await withWal(fillThreeSegments);
    const seeds = [0, 1, 2].map((at) => {
      const bytes = fs.readFileSync(pathOf(at));
      return decodeRecords(bytes.subarray(16, 16 + bytes.readUInt32LE(0))).at(-1);
    });
    expect(seeds).not.toEqual(seeds.map(() => seeds[0]));
  });

  it('are all closed', async () => {
    const [opened, closed] = [jest.spyOn(fs, 'openSync'), jest.spyOn(fs, 'closeSync')];
    await withWal();
    await withWal(fillThreeSegments);
    await withWal();
    expect(closed).toHaveBeenCalledTimes(opened.mock.calls.length);
  });

  it.each<[number, string, (bytes: Buffer) => Buffer]>([
    [0, 'the segment header is missing', (bytes) => bytes.fill(0)],
    [2, 'the segment header is missing', (bytes) => bytes.fill(0)],
    [1, 'only the last segment may have a torn write', (bytes) => bytes.fill(1, 1000)],
    [
      1,
      'expected the file of frame 4',
      (bytes) => bytes.fill(0, frameBytes(bytes.readUInt32LE(0))),
    ],
  ])('are rejected if number %i is damaged: %s', async (at, message, damage) => {
    await withWal(fillThreeSegments);
    fs.writeFileSync(pathOf(at), damage(fs.readFileSync(pathOf(at))));
    await expect(withWal()).rejects.toThrow(message);
  });

  it.each(['clusterId', 'memberId'])('are rejected if one has another %s', async (field) => {
    await withWal(fillThreeSegments, { ...identity, [field]: 9n });
    const foreign = pathOf(1);
    directory = createDirectory();
    await withWal(fillThreeSegments);
    fs.copyFileSync(foreign, pathOf(1));
    await expect(withWal()).rejects.toThrow(`${pathOf(1)} belongs to another member or cluster`);
  });
});
