// The layout of `frontdesk describe`, which is the same for every kind.
import {
  getInt,
  getObject,
  getObjects,
  getString,
  getStringMap,
  isEmpty,
} from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../apiserver/apimachinery/yaml/writer.ts';
import { formatAge } from '../../apiserver/kinds/columns/duration.ts';
import { lastAppliedAnnotation } from '../../apiserver/patch/managed-fields/last-applied.ts';
import { compareAscending } from '../../runtime/collections/compare.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import type { Dependents } from '../client/dependents.ts';
import type { RelatedTable } from '../client/related-objects.ts';
import { hiddenValue, isSecret } from '../client/secret-mask.ts';
import { sortedEntries } from '../../apiserver/patch/managed-fields/go-format.ts';
import { formatColumns } from './table.ts';

export interface DescriptionSource {
  readonly object: KubeObject;
  readonly related: readonly RelatedTable[];
  readonly dependents: Dependents;
  /** The Events, or why they could not be read. If undefined, their section is left out. */
  readonly events: readonly KubeObject[] | Error | undefined;
  readonly nowMs: number;
}

const headingWidth = 14;

export function formatDescription({
  object,
  related,
  dependents,
  events,
  nowMs,
}: DescriptionSource): string {
  const conditions = getObjects(object, 'status', 'conditions');
  const lines = [
    ...describeMetadata(object, nowMs),
    ...describeImages(object),
    ...describeFields(object),
    ...(conditions.length === 0 ? [] : section('Conditions', conditionTable(conditions, nowMs))),
    ...related.flatMap((it) => section(it.heading, relatedTable(it))),
    ...section('Owns', describeDependents(object, dependents)),
    ...(events === undefined ? [] : section('Events', eventTable(events, nowMs))),
  ];
  return lines.map((line) => `${printable(line)}\n`).join('');
}

/** Prints the values beside the heading, one on each line. */
const field = (heading: string, values: readonly string[]): string[] =>
  values.map((value, n) => `${n === 0 ? `${heading}:` : ''} `.padEnd(headingWidth) + value);

/** Prints the lines below the heading. */
const section = (heading: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? field(heading, ['<none>']) : [`${heading}:`, ...lines.map(indent)];

const indent = (line: string): string => `  ${line}`;
const linesOf = (text: string): string[] => text.replace(/\n$/, '').split('\n');
const orNone = (values: readonly string[]): readonly string[] =>
  values.length === 0 ? ['<none>'] : values;

function describeMetadata(object: KubeObject, nowMs: number): string[] {
  const { name = '', namespace, labels = {}, annotations = {} } = object.metadata;
  const { creationTimestamp, deletionTimestamp, ownerReferences = [] } = object.metadata;
  const labelLines = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  const annotationLines = Object.entries(annotations)
    .filter(([key]) => key !== lastAppliedAnnotation)
    .flatMap(([key, value]) => linesOf(`${key}: ${isSecret(object) ? hiddenValue : value}`));
  const owners = ownerReferences.map((owner) => `${owner.kind}/${owner.name}`);
  const created =
    creationTimestamp && `${creationTimestamp} (${formatAge(creationTimestamp, nowMs)} ago)`;
  return [
    ...field('Name', [name]),
    ...field('Namespace', namespace ? [namespace] : []),
    ...field('Kind', [`${object.kind} (${object.apiVersion})`]),
    ...field('Created', created ? [created] : []),
    ...field('Terminating', deletionTimestamp ? [`deletionTimestamp ${deletionTimestamp}`] : []),
    ...field('Labels', orNone(labelLines.sort())),
    ...field('Annotations', orNone(annotationLines)),
    ...field('Owned By', owners),
    ...field('Finalizers', object.metadata.finalizers ?? []),
  ];
}

/** Kubernetes' tutorials look for kubectl's `Image:` lines of a Pod or a workload. */
function describeImages(object: KubeObject): string[] {
  const podSpec = getObject(object, 'spec', 'template', 'spec') ?? getObject(object, 'spec');
  const lines = getObjects(podSpec, 'containers').flatMap((container) => [
    `${getString(container, 'name')}:`,
    indent(`Image: ${getString(container, 'image')}`),
  ]);
  return lines.length === 0 ? [] : section('Containers', lines);
}

/** Each top-level field, such as `spec` or `data`, is a section in YAML. `status` comes last. */
function describeFields(object: KubeObject): string[] {
  const fields: JsonObject = { ...object, apiVersion: null, kind: null, metadata: null };
  if (getObjects(object, 'status', 'conditions').length > 0)
    fields['status'] = { ...getObject(object, 'status'), conditions: null };
  const binaryField = isSecret(object) ? 'data' : object.kind === 'ConfigMap' && 'binaryData';
  if (binaryField) fields[binaryField] = sizesOf(getStringMap(object, binaryField));
  const { status, ...desired } = withoutUnsetFields(fields);
  const entries = sortedEntries(desired).concat(status === undefined ? [] : [['status', status]]);
  return entries.flatMap(([name, value]) => {
    const heading = name.charAt(0).toUpperCase() + name.slice(1);
    const lines = linesOf(stringifyYaml(inReadingOrder(value), { sortKeys: false }));
    if (typeof value !== 'object') return field(heading, lines);
    return isEmpty(value) ? [] : section(heading, lines);
  });
}

/** Sorts the keys. The item of a list, such as a container, starts with its name and its image. */
function inReadingOrder(value: Json, isListItem = false): Json {
  if (Array.isArray(value)) return value.map((item) => inReadingOrder(item, true));
  if (!isJsonObject(value)) return value;
  const rankOf = (key: string): number => (isListItem ? ['image', 'name'].indexOf(key) : 0);
  const entries = sortedEntries(value).toSorted(([one], [other]) => rankOf(other) - rankOf(one));
  return Object.fromEntries(entries.map(([key, field]) => [key, inReadingOrder(field)]));
}

const sizesOf = (encoded: Readonly<Record<string, string>>): JsonObject =>
  Object.fromEntries(
    Object.entries(encoded).map(([key, text]) => [
      key,
      `${Buffer.from(text, 'base64').length} bytes`,
    ]),
  );

/** The API writes these even if nothing in them is set. Other empty maps, such as `emptyDir`, count. */
const alwaysWritten = ['lastState', 'loadBalancer', 'metadata', 'resources', 'securityContext'];

function withoutUnsetFields(object: JsonObject): JsonObject {
  const prune = (value: Json): Json => {
    if (Array.isArray(value)) return value.map(prune);
    return isJsonObject(value) ? withoutUnsetFields(value) : value;
  };
  const entries = Object.entries(object).flatMap(([name, value = null]): [string, Json][] => {
    const pruned = prune(value);
    const isBlank = isJsonObject(pruned) && isEmpty(pruned) && alwaysWritten.includes(name);
    return pruned === null || isBlank ? [] : [[name, pruned]];
  });
  return Object.fromEntries(entries);
}

const table = (rows: readonly (readonly string[])[]): string[] =>
  linesOf(formatColumns(rows.map((cells) => cells.map((cell) => cell.replace(/\s*\n\s*/g, ' ')))));

const conditionTable = (conditions: readonly JsonObject[], nowMs: number): string[] =>
  table([
    ['TYPE', 'STATUS', 'AGE', 'REASON', 'MESSAGE'],
    ...conditions.map((condition) => [
      getString(condition, 'type'),
      getString(condition, 'status'),
      formatAge(getString(condition, 'lastTransitionTime'), nowMs),
      getString(condition, 'reason'),
      getString(condition, 'message'),
    ]),
  ]);

function relatedTable({ columns, rows }: RelatedTable): string[] {
  if (rows instanceof Error) return [`<${rows.message}>`];
  return rows.length === 0 ? [] : table([columns, ...rows]);
}

function describeDependents(object: KubeObject, { byOwnerUid, unlisted }: Dependents): string[] {
  // Owner references can form a cycle.
  const visited = new Set([object.metadata.uid]);
  const treeOf = (uid = ''): string[] =>
    (byOwnerUid.get(uid) ?? [])
      .toSorted((one, other) => compareAscending(one.label, other.label))
      .flatMap(({ label, metadata }) => {
        const isElsewhere = metadata.namespace !== object.metadata.namespace;
        const line = isElsewhere ? `${label} in ${metadata.namespace ?? ''}` : label;
        if (visited.has(metadata.uid)) return [line];
        visited.add(metadata.uid);
        return [line, ...treeOf(metadata.uid).map(indent)];
      });
  const rest = unlisted.length > 3 ? ` and ${unlisted.length - 3} more` : '';
  const note = `<could not list ${unlisted.slice(0, 3).join(', ')}${rest}>`;
  return [...treeOf(object.metadata.uid), ...(unlisted.length === 0 ? [] : [note])];
}

function eventTable(events: readonly KubeObject[] | Error, nowMs: number): string[] {
  if (events instanceof Error) return [`<${events.message}>`];
  // The fields depend on whether the Event was written through the core or the events.k8s.io API.
  const timeOf = (event: KubeObject): string =>
    getString(event, 'series', 'lastObservedTime') ||
    getString(event, 'lastTimestamp') ||
    getString(event, 'eventTime') ||
    getString(event, 'metadata', 'creationTimestamp');
  const rows = events
    .toSorted((one, other) => Date.parse(timeOf(one)) - Date.parse(timeOf(other)))
    .map((event) => {
      const count = getInt(event, 'series', 'count') || getInt(event, 'count');
      return [
        getString(event, 'type'),
        getString(event, 'reason'),
        formatAge(timeOf(event), nowMs) + (count > 1 ? ` (x${count})` : ''),
        getString(event, 'source', 'component') || getString(event, 'reportingComponent'),
        getString(event, 'message'),
      ];
    });
  return rows.length === 0 ? [] : table([['TYPE', 'REASON', 'AGE', 'FROM', 'MESSAGE'], ...rows]);
}
