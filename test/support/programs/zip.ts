// Extracts one file of a zip archive into memory.
import { buffer } from 'node:stream/consumers';
import yauzl from 'yauzl';

export async function readZipEntry(path: string, name: string): Promise<Buffer> {
  const archive = await yauzl.openPromise(path);
  for await (const entry of archive.eachEntry())
    if (entry.fileName === name) return await buffer(await archive.openReadStreamPromise(entry));
  throw new Error(`${path} has no ${name}`);
}
