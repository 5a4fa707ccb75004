// Extracts one file of a zip archive into memory.
import { readFile } from 'node:fs/promises';
import { inflateRawSync } from 'node:zlib';
import { listZipEntries } from '../../../runtime/zip.js';

export async function readZipEntry(archive: string, name: string): Promise<Buffer> {
  const bytes = await readFile(archive);
  const read = (offset: number, length: number): Buffer => bytes.subarray(offset, offset + length);
  const entries = listZipEntries({ sizeBytes: bytes.length, read });
  if (entries === undefined) throw new Error(`${archive} is not a zip archive`);
  const entry = entries.find((each) => each.name === name);
  if (entry === undefined) throw new Error(`${archive} has no ${name}`);
  const content = read(entry.start, entry.encodedBytes);
  return entry.encoding === 'stored' ? content : inflateRawSync(content);
}
