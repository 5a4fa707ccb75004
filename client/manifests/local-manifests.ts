// Reads the manifests that -f names from this machine's files, standard input or a URL.
import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { expandGlob, findManifestFiles } from '../../runtime/files/glob.ts';
import { hideUrlSecrets } from '../../runtime/text/sanitize.ts';
import { readInputFile, readInputStream } from '../../runtime/files/read-input.ts';
import type { ManifestInputs } from './manifests.ts';

export const localInputs: ManifestInputs = {
  exists: existsSync,
  read: readInputs,
  readSkipped,
  onWarning: (text) => process.stderr.write(`Warning: ${text}\n`),
};

const isUrl = (argument: string): boolean => /^https?:\/\//.test(argument);

async function* readInputs(
  argument: string,
  recursive: boolean,
): AsyncGenerator<[name: string, bytes: Uint8Array]> {
  if (argument === '-') yield ['standard input', await readStandardInput()];
  else if (isUrl(argument)) yield [hideUrlSecrets(argument), await readUrl(argument)];
  else {
    const paths = await expandGlob(argument);
    if (paths.length === 0) throw new Error(`${argument} does not exist`);
    for (const file of await findManifestFiles(paths, { recursive }))
      yield [file, readInputFile(file)];
  }
}

function readStandardInput(): Promise<Uint8Array> {
  if (process.stdin.isTTY) {
    const keys = process.platform === 'win32' ? 'Ctrl-Z and Enter' : 'Ctrl-D';
    process.stderr.write(`frontdesk: reading manifests from the terminal; end them with ${keys}\n`);
  }
  return readInputStream(process.stdin, 'standard input');
}

async function* readSkipped(
  argument: string,
  recursive: boolean,
): AsyncGenerator<[name: string, bytes: Uint8Array]> {
  if (argument === '-' || isUrl(argument)) return;
  const directories: string[] = [];
  const onSkip = (directory: string): void => {
    directories.push(directory);
  };
  const paths = await expandGlob(argument, onSkip);
  const files = await findManifestFiles(paths, { recursive, onSkip });
  // A directory without manifests of its own was probably meant to be read with -R.
  if (files.length === 0) directories.push(...paths);
  // Links can form a cycle, or lead to a file that was read.
  const visited = new Set(await Promise.all(files.map((file) => realpath(file).catch(() => file))));
  const visit = async (path: string): Promise<boolean> => {
    const target = await realpath(path);
    if (visited.has(target)) return false;
    visited.add(target);
    return true;
  };
  // The list grows during this loop.
  for (const directory of directories) {
    if (!(await visit(directory))) continue;
    for (const file of await findManifestFiles([directory], { recursive: true, onSkip }))
      if (existsSync(file) && (await visit(file))) yield [file, readInputFile(file)];
  }
}

async function readUrl(url: string): Promise<Uint8Array> {
  // Most commands read no URL, and start faster without this module.
  const { download } = await import('../../runtime/net/download.ts');
  return download(url).catch((cause: unknown) => {
    throw new Error(`cannot read ${hideUrlSecrets(url)}: ${errorMessage(cause)}`, { cause });
  });
}
