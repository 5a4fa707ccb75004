// Reads the topics and generates their cases. ../README.md describes the fields of a topic.
import { readdirSync, readFileSync } from 'node:fs';
import { load } from 'js-yaml';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { clone } from '../fields/values.ts';

export const directory = new URL('./', import.meta.url);

export const topicFiles = readdirSync(new URL('topics/', directory)).map((file) =>
  file.replace('.yaml', ''),
);

const podSpec = { containers: [{ name: 'web', image: 'web:1' }] };
const minimalObjects = {
  Pod: { spec: podSpec },
  PodTemplate: { template: { spec: podSpec } },
  ReplicationController: {
    spec: { template: { metadata: { labels: { a: 'b' } }, spec: podSpec } },
  },
  Service: { spec: { ports: [{ name: 'http', port: 80 }] } },
  ConfigMap: {},
};

/** Expands `a{3}` to `aaa`, and `{ times: 2, item: 'a#' }` to `['a0', 'a1']`. */
function expand(value) {
  if (typeof value === 'string')
    return value.replace(/(.)\{(\d+)\}/g, (_, character, count) => character.repeat(count));
  if (Array.isArray(value)) return value.map(expand);
  if (!isJsonObject(value)) return value;
  if (value.times === undefined)
    return Object.fromEntries(Object.entries(value).map((entry) => entry.map(expand)));
  const item = JSON.stringify(expand(value.item));
  return Array.from({ length: value.times }, (_, index) => JSON.parse(item.replaceAll('#', index)));
}

/** A key with dots is written in brackets, as in `labels[example.com/a]`. */
const keysOf = (path) => path.match(/(?<=\[)[^\]]+|[^.[\]]+/g) ?? [];
const join = (path, key) => (key.includes('.') ? `${path}[${key}]` : `${path}.${key}`);

/** Returns a copy with each `[path, value]` set. The value null removes the field. */
export function withChanges(object, changes) {
  const copy = clone(object);
  for (const [path, value] of changes) {
    const keys = keysOf(path);
    let parent = copy;
    for (const [index, key] of keys.slice(0, -1).entries()) {
      if (value !== null) parent[key] ??= /^\d+$/.test(keys[index + 1]) ? [] : {};
      parent = parent?.[key];
    }
    if (value !== null) parent[keys.at(-1)] = expand(value);
    else if (Array.isArray(parent)) parent.splice(keys.at(-1), 1);
    else delete parent?.[keys.at(-1)];
  }
  return copy;
}

/** The limits of numeric fields in the API reference. Each is tried with its successor. */
const limitsByField = [
  [/port$/i, [65_535]],
  [/mode$/i, [0o777]],
  [/^(lun|partition)$/, [255]],
  [/^weight$/, [100]],
  [/^(runAs|fsGroup|supplementalGroups|[ug]id|activeDeadline)/, [2 ** 31 - 1]],
  [/^expirationSeconds$/, [599, 2 ** 32]],
  [/^maxExpirationSeconds$/, [3599, 86_400, 91 * 86_400]],
];

function scalarVariants(value, field) {
  if (typeof value === 'boolean') return [!value];
  if (typeof value === 'number') {
    const limits = limitsByField.find(([pattern]) => pattern.test(field))?.[1] ?? [];
    return [-1, 0, 1, ...limits.flatMap((limit) => [limit, limit + 1])];
  }
  if (/^(cpu|memory|storage|sizeLimit|divisor)$/.test(field))
    return ['-1', '0', '0.0001', '2048Mi'];
  if (/path|directory/i.test(field)) return ['', '/a', 'a/../b', '..a'];
  // The error for the last value tells which format or which set of values the field has.
  return ['', 'other', 'No good!'];
}

/** Yields pairs of items that are equal, that differ in one field, and that share one field. */
function* pairsOf([first, second]) {
  yield [first, first];
  if (second === undefined) return;
  yield [second, first];
  if (!isJsonObject(first)) return;
  for (const field of Object.keys({ ...first, ...second })) {
    yield [first, { ...first, [field]: second[field] }];
    yield [first, { ...second, [field]: first[field] }];
  }
}

/** Yields single changes to a valid value and to everything in it. */
function* variantsOf(value, path) {
  yield [path, null];
  if (Array.isArray(value)) {
    for (const list of [[], ...pairsOf(value)]) yield [path, list];
    yield* variantsOf(value[0], `${path}.0`);
  } else if (isJsonObject(value)) {
    yield [path, {}];
    for (const [key, inner] of Object.entries(value)) yield* variantsOf(inner, join(path, key));
  } else {
    const field = keysOf(path).findLast((key) => key !== '0');
    for (const variant of scalarVariants(value, field)) yield [path, variant];
  }
}

const combinationsOf = (entries) =>
  entries.reduce(
    (rows, [path, values]) => rows.flatMap((row) => values.map((value) => [...row, [path, value]])),
    [[]],
  );

/**
 * Returns the groups of a topic's cases. A group has an object, which is stored unless the request
 * is a create, and a list of changes to it for each case.
 */
export function generateGroups({ kind, at, set, vary, oneOf, each, cross = [], given }) {
  const entriesOf = (table = {}) =>
    Object.entries(table).map(([path, value]) => [
      path.startsWith('/') ? path.slice(1) : `${at}.${path}`,
      value,
    ]);
  const cases = [
    [],
    ...entriesOf(vary).flatMap(([path, value]) => [...variantsOf(value, path)].map((it) => [it])),
    ...entriesOf(oneOf).flatMap((member, index, members) => [
      [member],
      [member, members.at(index - 1)],
      ...[...variantsOf(member[1], member[0])].map((change) => [member, change]),
    ]),
    ...entriesOf(each).flatMap((entry) => combinationsOf([entry])),
    ...[cross].flat().flatMap((table) => combinationsOf(entriesOf(table))),
  ];
  const minimal = { apiVersion: 'v1', kind, metadata: { name: 'web' }, ...minimalObjects[kind] };
  return combinationsOf(entriesOf(given)).map((conditions) => ({
    conditions,
    object: withChanges(minimal, [...entriesOf(set), ...entriesOf(vary), ...conditions]),
    cases,
  }));
}

export function readTopics(file) {
  const text = readFileSync(new URL(`topics/${file}.yaml`, directory), 'utf8');
  const { defaults, ...topics } = load(text);
  const common = { kind: 'Pod', request: 'create', at: 'spec', server: 'extended', ...defaults };
  return Object.entries(topics).map(([title, topic]) => ({ file, title, ...common, ...topic }));
}
