// The messages of Kubernetes' protobuf form. schemas/protobuf.json has message -> field -> [number, type, mark]. Marks:
// `list`, `map` (string keys), `inline` (the fields belong to the message around it, as Go embeds them), `keep` (a zero
// value was set on purpose: Go's pointer fields and required ones; other plain zeros are what Go writes for "unset").
// Read next: decode.ts (bytes to JSON), encode.ts (JSON to bytes).
import { readFileSync } from 'node:fs';
import { packagePath } from '../../paths.js';

export const protobufMediaType = 'application/vnd.kubernetes.protobuf';

/** "k8s\0": every body begins so. A runtime.Unknown follows, which names the type and holds the message. */
export const protobufMagic = Uint8Array.of(0x6b, 0x38, 0x73, 0x00);

export type FieldMark = 'list' | 'map' | 'inline' | 'keep';
export type FieldRow = readonly [number: number, type: string, mark?: FieldMark];
export type MessageRows = Readonly<Record<string, FieldRow>>;

/** Read once: the file is part of the program. */
let table: Readonly<Record<string, MessageRows>> | undefined;

/** `core.v1.Pod`. Undefined: no such message. */
export function messageRows(name: string): MessageRows | undefined {
  table ??= readTable();
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** `apps/v1`, `Deployment` -> `apps.v1.Deployment`; options and Statuses travel under the version of what they are for. */
export function messageNameOf(apiVersion: string, kind: string): string | undefined {
  const slash = apiVersion.indexOf('/');
  const group = slash < 0 ? 'core' : apiVersion.slice(0, slash);
  const [folder = ''] = group.split('.');
  const own = `${folder}.${apiVersion.slice(slash + 1)}.${kind}`;
  const same = sameMessages.get(own) ?? own;
  return [same, `meta.v1.${kind}`].find((name) => messageRows(name) !== undefined);
}

/** Of versions that are still taken, and no longer served. */
const sameMessages: ReadonlyMap<string, string> = new Map([
  ['policy.v1beta1.Eviction', 'policy.v1.Eviction'],
]);

/** `core.v1.Pod`, where plain types are `int32` or `string`. */
export const isMessage = (type: string): boolean => type.includes('.');

function readTable(): Readonly<Record<string, MessageRows>> {
  const file = packagePath('schemas/protobuf.json');
  return JSON.parse(readFileSync(file, 'utf8')) as Readonly<Record<string, MessageRows>>; // as: the file is ours
}
