// Kubernetes' protobuf descriptors. schemas/protobuf.json maps message -> field -> [number, type,
// mark]. The marks are `list`, `map` (string keys), `inline` (an embedded Go struct) and `keep` (a
// pointer or required field, whose zero value is meaningful; other zeros mean unset).
import { readPackageFile } from '../../paths.ts';

export const protobufMediaType = 'application/vnd.kubernetes.protobuf';

/** The prefix "k8s\0" of every body. A runtime.Unknown with the type and the message follows. */
export const protobufMagic = Uint8Array.of(0x6b, 0x38, 0x73, 0x00);

export type FieldMark = 'list' | 'map' | 'inline' | 'keep';
export type FieldDescriptor = readonly [number: number, type: string, mark?: FieldMark];
export type MessageDescriptor = Readonly<Record<string, FieldDescriptor>>;

/** Loaded on first use. */
let table: Readonly<Record<string, MessageDescriptor>> | undefined;

/** Returns the fields of a message such as `core.v1.Pod`, or undefined if it is unknown. */
export function getMessageDescriptor(name: string): MessageDescriptor | undefined {
  table ??= readTable();
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/**
 * Maps `apps/v1` and `Deployment` to `apps.v1.Deployment`. Options and Status fall back to meta.v1,
 * because they are sent under the target resource's version.
 */
export function messageNameOf(apiVersion: string, kind: string): string | undefined {
  const last = lastNames.get(kind);
  if (last?.apiVersion === apiVersion) return last.name;
  const name = findMessageName(apiVersion, kind);
  if (name !== undefined) lastNames.set(kind, { apiVersion, name });
  return name;
}

/** Caches one result for each known kind, because every request and event needs the name. */
const lastNames = new Map<string, { readonly apiVersion: string; readonly name: string }>();

function findMessageName(apiVersion: string, kind: string): string | undefined {
  const slash = apiVersion.indexOf('/');
  const group = slash < 0 ? 'core' : apiVersion.slice(0, slash);
  const [packageName = ''] = group.split('.');
  const own = `${packageName}.${apiVersion.slice(slash + 1)}.${kind}`;
  const same = messageAliases.get(own) ?? own;
  return [same, `meta.v1.${kind}`].find((name) => getMessageDescriptor(name) !== undefined);
}

/** Aliases for versions that are still accepted but no longer served. */
const messageAliases: ReadonlyMap<string, string> = new Map([
  ['policy.v1beta1.Eviction', 'policy.v1.Eviction'],
]);

/** Message types are qualified (`core.v1.Pod`), unlike scalar types (`int32`, `string`). */
export const isMessage = (type: string): boolean => type.includes('.');

function readTable(): Readonly<Record<string, MessageDescriptor>> {
  const file = 'schemas/protobuf.json';
  // Safe because the file ships with the package.
  return JSON.parse(readPackageFile(file)) as Readonly<Record<string, MessageDescriptor>>;
}
