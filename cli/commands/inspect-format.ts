// The response format of /inspect/v1/keys, and the formatting of keys and values for output.
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.js';
import { stringifyYaml } from '../../apiserver/apimachinery/yaml/writer.js';
import type { ClientArguments } from '../client/flags.js';
import { printable } from '../output/sanitize.js';

export const endpoint = '/inspect/v1/keys';

export interface ShownKey {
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
export function shownPart(shown: ShownKey, flags: Flags): ShownKey {
  if (flags['keys-only'] === true) {
    const withoutValue = Object.entries(shown).filter(([name]) => !/^(?:value|bytes)$/.test(name));
    return { key: shown.key, ...Object.fromEntries(withoutValue) };
  }
  if (flags['show-managed-fields'] === true || shown.value === undefined) return shown;
  return { ...shown, value: withoutManagedFields(shown.value) };
}

export function withoutManagedFields(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !('metadata' in value)) return value;
  const { metadata } = value;
  if (typeof metadata !== 'object' || metadata === null) return value;
  const kept = Object.entries(metadata).filter(([name]) => name !== 'managedFields');
  return { ...value, metadata: Object.fromEntries(kept) };
}

/**
 * Formats a key and its revisions on one line, and its value on a second that fits the terminal.
 */
export function describeKey(shown: ShownKey): string {
  const { key, createRevision, modRevision, version, value, bytes } = shown;
  const revisions =
    version === undefined
      ? ''
      : `  create ${String(createRevision)}  mod ${String(modRevision)}  version ${version}`;
  const text = value === undefined ? bytes : stringifyJson(toJson(value));
  const formats = [shown.encoding, shown.encryption].map((it) =>
    it === undefined ? '' : `  ${it}`,
  );
  return `${printable(key + revisions + formats.join(''))}\n${text === undefined ? '' : `  ${fitted(text, 2)}\n`}`;
}

/** Returns the terminal columns left after `used`, or Infinity if stdout is not a terminal. */
export function roomBehind(used: number): number {
  const { isTTY, columns } = process.stdout;
  return isTTY ? Math.max(columns - used, 0) : Infinity;
}

/** Escapes control characters and truncates the text to the rest of the terminal line. */
export function fitted(found: string, used: number): string {
  const text = printable(found);
  const left = roomBehind(used);
  return text.length <= left ? text : `${text.slice(0, Math.max(left - 1, 0))}…`;
}

/** Formats a value for `-o json` or `-o yaml`. `sortKeys` orders YAML keys as kubectl does. */
export function textOf(value: unknown, form: string, sortKeys = false): string {
  const json = toJson(value);
  return form === 'json' ? `${stringifyJson(json, 2)}\n` : stringifyYaml(json, { sortKeys });
}

/** Formats a value as one document of a JSON or YAML stream. */
export const documentOf = (value: unknown, form: string): string =>
  `${form === 'json' ? '' : '---\n'}${textOf(value, form)}`;
