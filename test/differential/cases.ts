// Generates the test cases: each object in objects/ unchanged, and with each field omitted,
// emptied, duplicated or invalid. record.ts records kube-apiserver's responses, and compare.ts
// sends the same cases to frontdesk.
import { readdirSync, readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { cloneJson } from '../../apiserver/apimachinery/json/json.js';
import type { Json, JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.js';

export interface Case {
  /** For example, `Pod 0 spec.hostname empty`. */
  readonly name: string;
  readonly kind: string;
  readonly path: string;
  readonly body: Json;
}

/** GETs a path, and returns the parsed body. */
export type Get = (path: string) => Promise<JsonObject>;

const objectsDir = new URL('../../../test/differential/objects/', import.meta.url);

export async function allCases(get: Get): Promise<Case[]> {
  const files = readdirSync(objectsDir).sort();
  const objects = files.flatMap((file) => loadAll(readFileSync(new URL(file, objectsDir), 'utf8')));
  const cases: Case[] = [];
  // Safe because the manifests are test fixtures.
  for (const [index, object] of (objects as KubeObject[]).entries()) {
    const { kind } = object;
    const path = `${await findCollectionPath(object, get)}?dryRun=All&fieldValidation=Strict`;
    const add = (what: string, body: Json): void => {
      cases.push({ name: `${kind} ${index} ${what}`, kind, path, body });
    };
    add('as it is', object);
    for (const fieldPath of walkFieldPaths(object)) {
      if (fieldPath[0] === 'apiVersion' || fieldPath[0] === 'kind') continue;
      for (const [what, value] of invalidValues(valueAt(object, fieldPath)))
        add(`${fieldPath.join('.')} ${what}`, withValue(object, fieldPath, value));
    }
  }
  return cases;
}

/** Looks up the object's collection path in discovery. */
async function findCollectionPath({ apiVersion, kind }: KubeObject, get: Get): Promise<string> {
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  // Safe because the response is an APIResourceList.
  const { resources } = (await get(root)) as unknown as {
    resources: { name: string; kind: string; namespaced: boolean }[];
  };
  const found = resources.find((row) => row.kind === kind && !row.name.includes('/'));
  if (found === undefined) throw new Error(`${apiVersion} has no ${kind}`);
  return `${root}/${found.namespaced ? 'namespaces/default/' : ''}${found.name}`;
}

type FieldPath = readonly string[];

function* walkFieldPaths(value: Json, at: FieldPath = []): Generator<FieldPath> {
  if (at.length > 0) yield at;
  if (typeof value === 'object' && value !== null)
    for (const [key, inner] of Object.entries(value))
      yield* walkFieldPaths(inner ?? null, [...at, key]);
}

// Safe because the path comes from walkFieldPaths.
const valueAt = (object: Json, fieldPath: FieldPath): Json =>
  fieldPath.reduce<Json>((value, key) => (value as JsonObject)[key] ?? null, object);

/** Returns a copy with the field or item replaced, or removed if `value` is undefined. */
function withValue(object: KubeObject, fieldPath: FieldPath, value: Json | undefined): Json {
  const copy = cloneJson(object);
  const parent = valueAt(copy, fieldPath.slice(0, -1));
  const key = fieldPath.at(-1) ?? '';
  if (Array.isArray(parent)) parent.splice(Number(key), 1, ...(value === undefined ? [] : [value]));
  else if (value === undefined)
    // Safe because the parent contains the field.
    Reflect.deleteProperty(parent as JsonObject, key);
  else (parent as JsonObject)[key] = value;
  return copy;
}

type InvalidValue = readonly [what: string, value: Json | undefined];

const invalidStrings: readonly InvalidValue[] = [
  ['empty', ''],
  ['odd', 'Bad_Name!'],
  ['long', 'a'.repeat(260)],
  ['a number', 7],
  ['spaced', 'a b'],
  ['-1 as text', '-1'],
];
const invalidNumbers: readonly InvalidValue[] = [
  ['-1', -1],
  ['0', 0],
  ['70', 70],
  ['100000', 100_000],
  ['5000000000', 5_000_000_000],
  ['1.5', 1.5],
  ['a text', 'x'],
];

function invalidValues(value: Json): readonly InvalidValue[] {
  const absent: readonly InvalidValue[] = [
    ['absent', undefined],
    ['null', null],
  ];
  if (typeof value === 'string') return [...absent, ...invalidStrings];
  if (typeof value === 'number') return [...absent, ...invalidNumbers];
  if (typeof value === 'boolean') return [...absent, ['turned', !value], ['a text', 'true']];
  if (Array.isArray(value))
    return [
      ...absent,
      ['empty', []],
      ['a map', {}],
      ['repeating', [...value, ...value.slice(0, 1)]],
      ['a text', 'x'],
      ['of null', [null]],
    ];
  // Safe because only objects remain.
  const fields = value as JsonObject;
  return [
    ...absent,
    ['empty', {}],
    ['a list', []],
    ['a text', 'x'],
    ['with zzz', { ...fields, zzz: 1 }],
    ['with an odd key', { ...fields, 'Bad !': 'x' }],
  ];
}
