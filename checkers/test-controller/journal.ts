// Derives the history of each object from the recorder: who wrote it, and which fields changed.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { isKind, type ObjectRecord, type RecordedWrite, type Recorder } from '../recorder.js';
import { changedPaths, flatten } from './flatten.js';
import { isIgnored, type IgnoreRule } from './scenario.js';

/** The history of one UID. */
export interface ObjectHistory {
  readonly latest: KubeObject;
  /** Whether the controller or a step has written it. Only such objects are compared. */
  readonly isTouched: boolean;
  readonly isCreatedByController: boolean;
  /**
   * Whether it was created after the deletion of its owner. Any controller does that if it sees the
   * garbage collector delete a dependent before it sees that the owner is gone.
   */
  readonly hadDeletedOwner: boolean;
  /** How often the controller has changed each field. */
  readonly changes: ReadonlyMap<string, number>;
}

export interface Snapshot {
  /** The existing objects of each kind that has been written. */
  readonly objects: readonly KubeObject[];
  readonly histories: ReadonlyMap<string, ObjectHistory>;
  /** The kinds whose status is compared. Any other status belongs to a built-in controller. */
  readonly statusKinds: ReadonlySet<string>;
}

export interface JournalOptions {
  readonly controllerUser: string;
  readonly stepUser: string;
  readonly ignore: readonly IgnoreRule[];
}

/** Before Leases, leader election kept its record in this annotation of a ConfigMap. */
export const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader';
export const leaseKind = { group: 'coordination.k8s.io', kind: 'Lease' };

/** Leader election records are renewed all the time, so they are not compared. */
export const isLock = (record: ObjectRecord): boolean =>
  isKind(record, leaseKind) ||
  record.writes.some(({ object }) => object.metadata.annotations?.[leaderAnnotation] !== undefined);

const subjectOf = ({ kind, latest }: ObjectRecord) => ({ kind, name: latest.metadata.name });

function pathsOf(record: ObjectRecord, write: RecordedWrite): string[] {
  const before = record.writes[record.writes.lastIndexOf(write) - 1];
  if (before === undefined || write.effect !== 'changed') return [];
  return changedPaths(flatten([before.object]), flatten([write.object]));
}

/** Whether a write changed something that is compared. */
export function isChange(
  record: ObjectRecord,
  write: RecordedWrite,
  ignore: readonly IgnoreRule[],
) {
  const subject = subjectOf(record);
  if (write.effect === 'unchanged' || write.request.subresource === 'scale') return false;
  if (isLock(record) || isIgnored(ignore, subject)) return false;
  const paths = ignore.length === 0 ? [] : pathsOf(record, write);
  return paths.length === 0 || paths.some((path) => !isIgnored(ignore, subject, path));
}

/** The recorder must have been refreshed. */
export function takeSnapshot(recorder: Recorder, options: JournalOptions): Snapshot {
  const { controllerUser, stepUser, ignore } = options;
  const records = recorder.records.filter((record) => !isLock(record));
  const histories = new Map<string, ObjectHistory>();
  const statusKinds = new Set<string>();
  for (const record of records) {
    const [first] = record.writes;
    if (first === undefined || isIgnored(ignore, subjectOf(record))) continue;
    const own = record.writes.filter(({ request }) => request.user === controllerUser);
    const changes = new Map<string, number>();
    for (const path of own.flatMap((write) => pathsOf(record, write)))
      if (!isIgnored(ignore, subjectOf(record), path))
        changes.set(path, (changes.get(path) ?? 0) + 1);
    if (first.request.resource.isCustom || own.some((w) => w.request.subresource === 'status'))
      statusKinds.add(record.kind);
    const wasDeleted = ({ effect, request }: RecordedWrite): boolean =>
      effect === 'deleted' && request.endedAtMs <= first.request.endedAtMs;
    histories.set(record.uid, {
      latest: record.latest,
      isTouched: own.length > 0 || record.writes.some(({ request }) => request.user === stepUser),
      isCreatedByController: own[0]?.effect === 'created',
      hadDeletedOwner: (first.object.metadata.ownerReferences ?? []).some(({ uid }) =>
        recorder.get(uid)?.writes.some(wasDeleted),
      ),
      changes,
    });
  }
  const objects = records.filter(({ isGone }) => !isGone).map(({ latest }) => latest);
  return { objects, histories, statusKinds };
}
