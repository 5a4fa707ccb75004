// Seeded histories on real LMDB that fill a file, delete a scattered half and refill the holes.
// AGED_FILE_COMMITS sets the number of commits, and PROPERTY_SEED the first seed.
import { encodeCounter, readCounter } from '../../../store/backend/backend.ts';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { Random } from '../../store-simulation/random.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { useFiles } from '../../support/use-files.ts';
import { findUnaccountedPages } from './page-accounts.ts';
import { seed as firstSeed } from '../../support/seeds.ts';

const commitsPerSeed = 1_000;
const seeds = Array.from(
  { length: Math.ceil(Number(process.env['AGED_FILE_COMMITS'] ?? 3_000) / commitsPerSeed) },
  (_, i) => firstSeed + i,
);

/** The sizes of values that share a page, take one page, and take a run of pages. */
const sizeMixes = [[3_000], [200, 3_000], [60, 900, 3_000, 7_000], [200, 3_000, 11_000, 70_000]];
const pages = (length) => Array(length).fill(3_000);
const pattern = Buffer.from(Array.from({ length: 80_000 }, (_, i) => i % 251));

/** A database, and a model of its `key` bucket. */
class ModeledFile {
  backend;
  model = new Map();
  commitCount = 0;
  #nextRevision = 1;

  async restart() {
    await this.backend?.close();
    this.backend = await openLmdbBackend('.', { waitsForDisk: false });
  }

  /** Appends values and deletes revisions, as the store's writes and compactions do. */
  async commit(sizes, deletions = []) {
    const writes = [
      { bucket: 'meta', key: Buffer.from('index'), value: encodeCounter(this.commitCount++) },
    ];
    for (const size of sizes) {
      const revision = this.#nextRevision++;
      const value = pattern.subarray(revision % 251).subarray(0, size);
      this.model.set(revision, value);
      writes.push({ bucket: 'key', key: encodeCounter(revision), value });
    }
    for (const revision of deletions) {
      this.model.delete(revision);
      writes.push({ bucket: 'key', key: encodeCounter(revision) });
    }
    await this.backend.commit(writes);
  }

  check() {
    expect(findUnaccountedPages('db')).toEqual({ leaked: [], repeated: [] });
    expect(findDifferences(this.backend, this.model)).toEqual([]);
  }
}

/** Returns the revisions that are missing, unexpected or have another value. */
function findDifferences(reader, model) {
  const different = new Set(model.keys());
  for (const { key, value } of reader.scan('key')) {
    const revision = readCounter(key);
    if (model.get(revision)?.equals(value)) different.delete(revision);
    else different.add(revision);
  }
  return [...different];
}

async function openFile() {
  const file = new ModeledFile();
  await file.restart();
  onTestFinished(() => file.backend.close());
  return file;
}

/** Writes until the file grows. */
async function refill(file, random, mix) {
  const maxValues = random.pick([10, 100]);
  const targetBytes = Math.max(file.backend.fileBytes(), 2 ** 22);
  while (file.backend.fileBytes() <= targetBytes)
    await file.commit(Array.from({ length: random.integer(maxValues) }, () => random.pick(mix)));
}

/** Ends with a commit that needs about all free pages, which is where lmdb can go wrong. */
async function useUpFreePages(file, random) {
  await file.commit(pages(1));
  await file.commit(pages(random.integer(60)));
  const freePages = (file.backend.fileBytes() - file.backend.bytesInUse()) / 4096;
  await file.commit(pages(Math.max(0, freePages - 20 - random.integer(15))));
}

beforeEach(() => useFiles({}));

it.each(seeds)('an aged file keeps its content and leaks no page, with seed %d', async (seed) => {
  const random = new Random(seed);
  const file = await openFile();
  while (file.commitCount < commitsPerSeed) {
    const mix = random.pick(sizeMixes);
    if (random.chance(0.7)) await useUpFreePages(file, random);
    await refill(file, random, mix);
    file.check();

    // A backup's view keeps freed pages from being reused, and then releases them all at once.
    const view = random.chance(0.2) ? file.backend.view() : undefined;
    onTestFinished(() => view?.close());
    const modelOfView = new Map(file.model);
    const deletions = [...file.model.keys()].filter(() => random.chance(0.5));
    while (deletions.length > 0)
      await file.commit([random.pick(mix)], deletions.splice(0, random.pick([30, 1_000])));
    expect(view ? findDifferences(view, modelOfView) : []).toEqual([]);
    view?.close();
    file.check();

    if (random.chance(0.15)) await file.restart();
    if (random.chance(0.15)) await file.backend.defragment();
  }
  await file.restart();
  file.check();
});

// Some of these counts make the commit need the last free page for the list of free pages itself.
it.each(Array.from({ length: 24 }, (_, i) => 238 + i))(
  'a commit of %d pages that uses up the free pages succeeds and leaks none',
  async (count) => {
    const file = await openFile();
    await file.commit([]);
    await file.commit(pages(600));
    const half = [...file.model.keys()].filter((revision) => revision % 2 === 1);
    // A deletion writes tombstones, and a compaction is scheduled before it removes the values.
    await file.commit(half.map(() => 20));
    await file.commit([]);
    await file.commit([], half);
    for (const length of [1, 50, count]) await file.commit(pages(length));
    file.check();
  },
);
