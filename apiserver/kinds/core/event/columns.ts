// Table columns and selectable fields for Events. They accept both the core/v1 field names
// (`involvedObject`, `message`) and the events.k8s.io/v1 names (`regarding`, `note`).
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { column, objectAt, textAt, wide } from '../../columns/cells.js';
import { since } from '../../columns/duration.js';
import type { Kind } from '../../kind.js';
import type { Column } from '../../resource.js';
import { isSet, integer } from '../../validation/field-accessors.js';

function firstSeen(event: JsonObject, nowMs: number): string {
  const first = textAt(event, 'firstTimestamp') || textAt(event, 'deprecatedFirstTimestamp');
  return since(first === '' ? textAt(event, 'eventTime') : first, nowMs);
}

function lastSeen(event: JsonObject, nowMs: number): string {
  if (isSet(event, 'series')) return since(textAt(event, 'series', 'lastObservedTime'), nowMs);
  const last = textAt(event, 'lastTimestamp') || textAt(event, 'deprecatedLastTimestamp');
  return last === '' ? firstSeen(event, nowMs) : since(last, nowMs);
}

const subject = (event: JsonObject): JsonObject =>
  objectAt(event, isSet(event, 'regarding') ? 'regarding' : 'involvedObject');

function eventObject(event: JsonObject): string {
  const kind = textAt(subject(event), 'kind').toLowerCase();
  const name = textAt(subject(event), 'name');
  return name === '' ? kind : `${kind}/${name}`;
}

const reporter = (event: JsonObject): string =>
  textAt(event, 'reportingComponent') || textAt(event, 'reportingController');

export const eventComponent = (event: JsonObject): string =>
  textAt(event, 'source', 'component') ||
  textAt(event, 'deprecatedSource', 'component') ||
  reporter(event);

function eventSource(event: JsonObject): string {
  const source = objectAt(event, isSet(event, 'source') ? 'source' : 'deprecatedSource');
  const component =
    textAt(source, 'component') ||
    textAt(event, 'reportingComponent') ||
    textAt(event, 'reportingController');
  const instance = textAt(source, 'host') || textAt(event, 'reportingInstance');
  return instance === '' ? component : `${component}, ${instance}`;
}

function eventCount(event: JsonObject): number {
  if (isSet(event, 'series')) return integer(event, 'series', 'count');
  return integer(event, 'count') || integer(event, 'deprecatedCount') || 1;
}

export const eventColumns: readonly Column[] = [
  column('Last Seen', 'Time since the event was last seen.', lastSeen),
  column('Type', 'Normal or Warning.', 'type'),
  column('Reason', 'Short, machine-readable reason for the event.', 'reason'),
  column('Object', 'Object that the event is about.', eventObject),
  wide('Subobject', 'Part of the object the event is about.', (event) =>
    textAt(subject(event), 'fieldPath'),
  ),
  wide('Source', 'Component that reported the event.', eventSource),
  column('Message', 'Human-readable description of the event.', (event) =>
    (textAt(event, 'message') || textAt(event, 'note')).trim(),
  ),
  wide('First Seen', 'Time since the event was first seen.', firstSeen),
  wide('Count', 'How often the event was seen.', eventCount),
  column('Name', 'Name of the event.', 'metadata.name', { format: 'name', wide: true }),
];

const referenceFields = [
  'kind',
  'namespace',
  'name',
  'uid',
  'apiVersion',
  'resourceVersion',
  'fieldPath',
];

/**
 * Returns the selectable fields other than `source`. The arguments are the API group's names for
 * the involved object and reporting controller fields.
 */
export const fieldsOf = (
  reference: string,
  reporterName: string,
): Required<Kind>['selectableFields'] => ({
  ...Object.fromEntries(
    referenceFields.map((name) => [
      `${reference}.${name}`,
      (event: JsonObject) => textAt(subject(event), name),
    ]),
  ),
  reason: '',
  type: '',
  [reporterName]: reporter,
});
