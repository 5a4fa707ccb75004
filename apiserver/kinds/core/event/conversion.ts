// Converts Events between core/v1 (the storage version) and events.k8s.io/v1, which differ only in
// field names.
import type { KubeObject } from '../../../apimachinery/kube-object.ts';

/** Pairs of a core/v1 field name and its events.k8s.io/v1 equivalent. */
const fieldNames: readonly (readonly [string, string])[] = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
  ['reportingComponent', 'reportingController'],
];

const toEventsApi = new Map(fieldNames);
const toCore = new Map(fieldNames.map(([core, other]) => [other, core]));

function renameFields(
  object: KubeObject,
  to: ReadonlyMap<string, string>,
  apiVersion: string,
): KubeObject {
  const result: KubeObject = { kind: object.kind, apiVersion, metadata: object.metadata };
  for (const name in object) if (name !== 'apiVersion') result[to.get(name) ?? name] = object[name];
  return result;
}

export function eventFromStored(stored: KubeObject): KubeObject {
  const event = renameFields(stored, toEventsApi, 'events.k8s.io/v1');
  // core/v1 serializes these two when they are empty, and events.k8s.io/v1 does not.
  if (event['reportingController'] === '') delete event['reportingController'];
  if (event['reportingInstance'] === '') delete event['reportingInstance'];
  return event;
}

export const eventToStored = (object: KubeObject): KubeObject => renameFields(object, toCore, 'v1');
