// Builds the data of a ConfigMap from --from-literal and --from-file.
import { basename, join } from 'node:path';
import { UsageError } from '../../runtime/flag-parser.js';
import type { ClientHost } from './host.js';

type Entry = readonly [key: string, value: string | Uint8Array];

/** A file that is not UTF-8 goes into `binaryData`. */
export async function readConfigMapData(
  literals: readonly string[] = [],
  sources: readonly string[] = [],
  host: ClientHost,
): Promise<Record<string, Record<string, string>>> {
  const entries = literals.map(parseLiteral);
  for (const source of sources) entries.push(...(await readSource(source, host)));
  const data = new Map<string, string>();
  const binaryData = new Map<string, string>();
  for (const [key, value] of entries) {
    if (data.has(key) || binaryData.has(key))
      throw new UsageError(`cannot add key "${key}", another key by that name already exists`);
    const text = typeof value === 'string' ? value : decodeUtf8(value);
    if (text === undefined) binaryData.set(key, Buffer.from(value).toString('base64'));
    else data.set(key, text);
  }
  return {
    ...(data.size > 0 && { data: Object.fromEntries(data) }),
    ...(binaryData.size > 0 && { binaryData: Object.fromEntries(binaryData) }),
  };
}

function parseLiteral(literal: string): Entry {
  const [key = '', value] = literal.split(/=(.*)/s);
  if (key === '' || value === undefined)
    throw new UsageError(`invalid literal source ${literal}, expected key=value`);
  return [key, value];
}

async function readSource(source: string, host: ClientHost): Promise<Entry[]> {
  const [first = '', second] = source.split(/=(.*)/s);
  if (first === '' || second === '')
    throw new UsageError(`invalid file source ${source}, expected PATH or KEY=PATH`);
  const path = second ?? first;
  const names = await host.listFiles(path);
  if (names === undefined)
    return [[second === undefined ? basename(path) : first, await host.readFile(path)]];
  if (second !== undefined) throw new UsageError('cannot give a key name for a directory path');
  return Promise.all(
    names.map(async (name): Promise<Entry> => [name, await host.readFile(join(path, name))]),
  );
}

function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
