import { applyChange, emptyDisk, type DiskImage } from '../../playground/cluster/disk-image.ts';
import { diskStorage } from '../../playground/cluster/disk-storage.ts';
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import type { Backend } from '../../store/backend/backend.ts';

/** Opens the disk as a member does that has just started. */
const openDisk = (disk: DiskImage) =>
  diskStorage(structuredClone(disk), {
    write: (change) => applyChange(disk, structuredClone(change)),
    sync: () => Promise.resolve(),
  });

const put = (backend: Backend, key: string) =>
  backend.commit([{ bucket: 'key', key: encodeUtf8(key), value: encodeUtf8('value') }]);

const keysOf = (backend: Backend) =>
  [...backend.scan('key')].map(({ key }) => Buffer.from(key).toString());

describe('diskStorage', () => {
  it('keeps the writes to a WAL file that was renamed while open, and reads its holes as zeros', () => {
    const disk = emptyDisk();
    const wal = openDisk(disk).openWalDisk((sync) => sync());
    const file = wal.create('0.tmp', 8);
    file.write(0, Uint8Array.of(1, 2));
    wal.rename('0.tmp', '0.wal');
    file.write(3, Uint8Array.of(3, 4));
    file.zeroFrom(4);

    const restarted = openDisk(disk);
    expect(restarted.listWalFiles()).toEqual(['0.wal']);
    const reopened = restarted.openWalDisk((sync) => sync()).open('0.wal');
    expect([...reopened.read(0, 100)]).toEqual([1, 2, 0, 3, 0, 0, 0, 0]);
  });

  it('keeps the puts and deletes of the backend across a restart', async () => {
    const disk = emptyDisk();
    const backend = await openDisk(disk).backendStorage.open();
    await put(backend, 'a');
    await put(backend, 'b');
    await backend.commit([{ bucket: 'key', key: encodeUtf8('a') }]);
    expect(keysOf(await openDisk(disk).backendStorage.open())).toEqual(['b']);
  });

  it('keeps the size of the file after a deletion and a restart, until it is defragmented', async () => {
    const disk = emptyDisk();
    const sizesOf = (backend: Backend) => [backend.fileBytes(), backend.bytesInUse()];
    const first = await openDisk(disk).backendStorage.open();
    await put(first, 'a');
    await put(first, 'b');
    await first.commit([{ bucket: 'key', key: encodeUtf8('a') }]);
    expect(sizesOf(first)).toEqual([12, 6]);

    const second = await openDisk(disk).backendStorage.open();
    expect(sizesOf(second)).toEqual([12, 6]);
    await second.defragment();
    expect(sizesOf(second)).toEqual([6, 6]);
    expect(sizesOf(await openDisk(disk).backendStorage.open())).toEqual([6, 6]);
  });

  it('adopts a snapshot that was sealed before a restart, and ignores one that was not', async () => {
    const disk = emptyDisk();
    const first = openDisk(disk).backendStorage;
    await put(await first.open(), 'old');
    await put(await first.stage(), 'partial');

    const second = openDisk(disk).backendStorage;
    expect(second.sealedIndex()).toBeUndefined();
    expect(keysOf(await second.open())).toEqual(['old']);
    await put(await second.stage(), 'new');
    await second.seal(7);

    const third = openDisk(disk).backendStorage;
    expect(third.sealedIndex()).toBe(7);
    await put(await third.adopt(), 'newer');
    expect(keysOf(await openDisk(disk).backendStorage.open())).toEqual(['new', 'newer']);
  });
});
