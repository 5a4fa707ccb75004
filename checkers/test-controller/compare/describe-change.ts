// Says in a few words how two versions of an object differ, for the details of a finding:
//
//   describeWrite      What the controller's write at which a fault is injected changes, as in
//                      `status.phase from "Starting" to "Ready"`.
//   describeStaleView  What old data (a "stale view") the controller read after a restart, as in
//                      `the view held App default/shop with spec.replicas: 1 (now 3)`.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { ClusterRecorder, ObjectRecord } from '../../live/recorder.ts';
import { isMetadataPath, isStatusPath, type FieldPath } from '../model/field-path.ts';
import { formatKey } from '../model/object-key.ts';
import { valueAt } from '../model/state.ts';
import { changedPaths, flatten } from '../normalize/flatten.ts';
import { isSecretObject } from '../normalize/secret-data.ts';
import { shortenValues } from './shown-values.ts';

const maxFields = 3;
const maxObjects = 3;

/**
 * Sorts the spec first, because it says most about a change, then the status, then the metadata.
 */
function rankOf(path: FieldPath): number {
  if (isMetadataPath(path)) return 2;
  return isStatusPath(path) ? 1 : 0;
}

/** Lists the most telling fields that differ. The values of a Secret are left out. */
function describeFields(
  before: KubeObject,
  after: KubeObject,
  format: (path: string, oldValue: string, newValue: string) => string,
): string[] {
  const oldFields = flatten([before]);
  const newFields = flatten([after]);
  const paths = changedPaths(oldFields, newFields).sort((a, b) => rankOf(a) - rankOf(b));
  const shown = paths.slice(0, maxFields).map((path) => {
    if (isSecretObject(after)) return `${path} (not shown)`;
    // `shortenValues` returns its first argument as `actual`, and its second as `expected`.
    const { actual: oldValue, expected: newValue } = shortenValues(
      valueAt(oldFields, path),
      valueAt(newFields, path),
    );
    return format(path, oldValue, newValue);
  });
  return paths.length > maxFields ? [...shown, `and ${paths.length - maxFields} more`] : shown;
}

/**
 * Describes the fields that an update or a patch has changed. For a creation, the list is empty.
 */
export function describeWrite(request: RequestRecord, recorder: ClusterRecorder): string[] {
  const { group, kind, namespace, name } = request;
  const versions = recorder
    .named({ group, kind }, namespace, name)
    .flatMap(({ writes }) => writes.map(({ object }) => object));
  // A request's `revision` is the resourceVersion that it gave the object.
  const index = versions.findIndex(
    (it) => Number(it.metadata.resourceVersion) === request.revision,
  );
  const before = versions[index - 1];
  const after = versions[index];
  if (before === undefined || after === undefined) return [];
  // The versions were found by name, so `before` may belong to an earlier, deleted object.
  const isRecreation = before.metadata.uid !== after.metadata.uid;
  if (isRecreation) return [];
  return describeFields(before, after, (path, from, to) => `${path} from ${from} to ${to}`);
}

/** Returns the version that an object had at a time on the recorder's clock, if it existed. */
function versionAt({ writes }: ObjectRecord, timeMs: number): KubeObject | undefined {
  const last = writes.findLast(({ request }) => request.endedAtMs <= timeMs);
  if (last === undefined) return undefined;
  const { deletionTimestamp, finalizers = [] } = last.object.metadata;
  const isDeletionRequested = last.effect === 'deleted' || deletionTimestamp !== undefined;
  // A deleted object stays until its last finalizer is removed.
  const wasGone = isDeletionRequested && finalizers.length === 0;
  return wasGone ? undefined : last.object;
}

/** Says how the objects at an earlier time differ from the present ones. */
export function describeStaleView(records: readonly ObjectRecord[], timeMs: number): string[] {
  return records.flatMap((record) => describeStaleObject(record, timeMs)).slice(0, maxObjects);
}

/** Returns one line, or none if the view shows the object as it is now. */
function describeStaleObject(record: ObjectRecord, timeMs: number): string[] {
  const { kind, latest, isGone: isGoneNow } = record;
  const key = formatKey(kind, latest.metadata.namespace, latest.metadata.name);
  const inView = versionAt(record, timeMs);
  if (inView === undefined) return isGoneNow ? [] : [`the view lacked the present ${key}`];
  if (isGoneNow) {
    const wasTerminating = inView.metadata.deletionTimestamp !== undefined;
    const deletionSuffix = wasTerminating ? ' in its deletion' : '';
    return [`the view held ${key}${deletionSuffix}, which is gone by now`];
  }
  const fields = describeFields(inView, latest, (path, was, now) => `${path}: ${was} (now ${now})`);
  return fields.length === 0 ? [] : [`the view held ${key} with ${fields.join(', ')}`];
}
