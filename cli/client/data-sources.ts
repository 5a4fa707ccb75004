// Builds the data of a ConfigMap or a Secret from --from-literal, --from-file and --from-env-file.
import { basename, join } from 'node:path';
import { decodeText, findEncodingError } from '../../apiserver/apimachinery/text-encoding.ts';
import { UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import type { ClientHost } from './host.ts';
import type { dataFlags } from './write-flags.ts';

type Flags = FlagValues<typeof dataFlags>;
type Entry = readonly [key: string, value: string | Uint8Array];
type DataFields = Record<string, Record<string, string>>;

const toBase64 = (value: Entry[1]): string => Buffer.from(value).toString('base64');

/** A file that is not UTF-8 goes into `binaryData`. */
export async function readConfigMapData(flags: Flags, host: ClientHost): Promise<DataFields> {
  const data = new Map<string, string>();
  const binaryData = new Map<string, string>();
  for (const [key, value] of await readEntries(flags, host)) {
    const text = typeof value === 'string' ? value : decodeUtf8(value);
    if (text === undefined) binaryData.set(key, toBase64(value));
    else data.set(key, text);
  }
  return {
    ...(data.size > 0 && { data: Object.fromEntries(data) }),
    ...(binaryData.size > 0 && { binaryData: Object.fromEntries(binaryData) }),
  };
}

export async function readSecretData(flags: Flags, host: ClientHost): Promise<DataFields> {
  const entries = await readEntries(flags, host);
  const data = Object.fromEntries(entries.map(([key, value]) => [key, toBase64(value)]));
  return entries.length === 0 ? {} : { data };
}

async function readEntries(flags: Flags, host: ClientHost): Promise<readonly Entry[]> {
  const entries = (flags['from-literal'] ?? []).map(parseLiteral);
  for (const source of flags['from-file'] ?? []) entries.push(...(await readSource(source, host)));
  for (const path of flags['from-env-file'] ?? [])
    entries.push(...parseEnvFile(await host.readFile(path), path));
  const keys = new Set<string>();
  for (const [key] of entries) {
    if (keys.has(key))
      throw new UsageError(`cannot add key "${key}", another key by that name already exists`);
    keys.add(key);
  }
  return entries;
}

/** As in kubectl, quotes are part of the value. An error omits the line, which may be secret. */
function parseEnvFile(bytes: Uint8Array, path: string): Entry[] {
  const text = decodeText(bytes);
  const invalid = findEncodingError(bytes, text);
  if (invalid !== undefined)
    throw new UsageError(`${path}, line ${invalid.line}: ${invalid.reason}`);
  return text.split(/\r{0,2}\n|\r/).flatMap((line, index): Entry[] => {
    if (/^\s*(?:#|$)/.test(line)) return [];
    const [, key, value = ''] = /^\s*([-.\w]+)=(.*)$/s.exec(line) ?? [];
    if (key === undefined) throw new UsageError(`${path}, line ${index + 1}: expected KEY=VALUE`);
    return [[key, value]];
  });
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
