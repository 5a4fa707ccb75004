// The response format of /inspect/v1/keys, and the formatting of keys and values for output.
import { withoutManagedFields } from '../../apiserver/apimachinery/without-managed-fields.ts';
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.ts';
import { stringifyYaml } from '../../apiserver/apimachinery/yaml/writer.ts';
import type { ClientArguments } from '../client/flags.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { fitToLine, type Screen } from '../output/screen.ts';

export const inspectKeysPath = '/inspect/v1/keys';

export interface InspectedKey {
  readonly key: string;
  readonly createRevision?: number;
  readonly modRevision?: number;
  readonly version?: number;
  /** `protobuf` for a value that kube-apiserver stored in that format. */
  readonly encoding?: string;
  /** The prefix of an encrypted value, such as `k8s:enc:aesgcm:v1:key1`. */
  readonly encryption?: string;
  /** The decoded value, if the server can decrypt and decode it. */
  readonly value?: unknown;
  /** The stored bytes in base64, if they are encrypted or cannot be decoded. */
  readonly bytes?: string;
}

type Flags = ClientArguments['flags'];

/**
 * Applies --keys-only and --show-managed-fields. By default, managedFields are omitted as noise.
 */
export function filterKeyFields(entry: InspectedKey, flags: Flags): InspectedKey {
  if (flags['keys-only'] === true) {
    const withoutValue = Object.entries(entry).filter(([name]) => !/^(?:value|bytes)$/.test(name));
    return { key: entry.key, ...Object.fromEntries(withoutValue) };
  }
  if (flags['show-managed-fields'] === true || entry.value === undefined) return entry;
  return { ...entry, value: withoutManagedFields(entry.value) };
}

/** Returns a line for each way in which the printed values differ from the stored ones. */
export function listValueNotes(entries: readonly InspectedKey[], flags: Flags): string[] {
  if (flags['keys-only'] === true) return [];
  const decoded = entries.filter(({ value }) => value !== undefined);
  const notes: string[] = [];
  if (decoded.some((entry) => filterKeyFields(entry, flags).value !== entry.value))
    notes.push('Note: managedFields are stored too; --show-managed-fields prints them.\n');
  if (decoded.some(({ encryption }) => encryption !== undefined))
    notes.push('Note: encrypted values are shown decrypted; -o json also has the stored bytes.\n');
  return notes;
}

/** Returns the format if the output is a JSON or YAML document, and not text. */
export const documentFormat = ({ output }: Flags): string | undefined =>
  output === 'pretty' ? undefined : output;

/** Formats a key and its revisions on one line, followed by its value. */
export function describeKey(entry: InspectedKey, flags: Flags, screen: Screen): string {
  const { key, createRevision, modRevision, version } = entry;
  const revisions =
    version === undefined
      ? ''
      : `  create_revision ${String(createRevision)}  mod_revision ${String(modRevision)}  version ${version}`;
  const formats = [entry.encoding, entry.encryption].map((it) =>
    it === undefined ? '' : `  ${it}`,
  );
  return `${printable(key + revisions + formats.join(''))}\n${describeValue(entry, flags, screen)}`;
}

/** Formats a value as one line that fits the terminal, or with `-o pretty` as indented YAML. */
export function describeValue(
  { value, bytes }: InspectedKey,
  { output }: Flags,
  screen: Screen,
): string {
  if (value !== undefined && output === 'pretty') {
    const lines = formatValue(value, 'yaml').replace(/\n$/, '').split('\n');
    return lines.map((line) => `  ${printable(line)}\n`).join('');
  }
  const text = value === undefined ? bytes : stringifyJson(toJson(value));
  return text === undefined ? '' : `  ${fitToLine(text, 2, screen)}\n`;
}

/** Formats a value for `-o json` or `-o yaml`. `sortKeys` orders YAML keys as kubectl does. */
export function formatValue(value: unknown, format: string, sortKeys = false): string {
  const json = toJson(value);
  return format === 'json' ? `${stringifyJson(json, 2)}\n` : stringifyYaml(json, { sortKeys });
}

/** Formats a value as one document of a JSON or YAML stream. */
export const formatDocument = (value: unknown, format: string): string =>
  `${format === 'json' ? '' : '---\n'}${formatValue(value, format)}`;
