// Reads the manifests that -f names from this machine's files, standard input or a URL.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { errorMessage } from '../../runtime/error-message.js';
import { expandGlob, findManifestFiles } from '../../runtime/glob.js';
import type { ManifestInputs } from './manifests.js';

export const localInputs: ManifestInputs = {
  exists: existsSync,
  read: readInputs,
  onWarning: (text) => process.stderr.write(`Warning: ${text}\n`),
};

async function* readInputs(
  argument: string,
  recursive: boolean,
): AsyncGenerator<[name: string, bytes: Uint8Array]> {
  if (argument === '-') yield ['standard input', await buffer(process.stdin)];
  else if (/^https?:\/\//.test(argument)) yield [argument, await download(argument)];
  else {
    const paths = await expandGlob(argument);
    if (paths.length === 0) throw new Error(`${argument} does not exist`);
    for (const file of await findManifestFiles(paths, { recursive }))
      yield [file, await readFile(file)];
  }
}

async function download(url: string): Promise<Uint8Array> {
  const response = await fetch(url).catch((error: unknown) => {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    throw new Error(`cannot read ${url}: ${errorMessage(cause)}`, { cause });
  });
  if (!response.ok) throw new Error(`cannot read ${url}: the server returned ${response.status}`);
  return new Uint8Array(await response.arrayBuffer());
}
