// Finds the write points of a step in the clean runs, and decides which of them are sampled out.
import type {
  RequestMatch,
  RequestRecord,
} from '../../../apiserver/apimachinery/test-control-types.ts';
import { matchesRequest } from '../../../cluster/test-controls/match.ts';
import { append } from '../../../runtime/collections/collections.ts';
import type { Expectation } from '../compare/expectation.ts';
import type { Checkpoint } from '../compare/checkpoint.ts';
import { withoutItemNames } from '../model/field-path.ts';
import { formatKey, nameInKey, namespaceInKey, type ObjectKey } from '../model/object-key.ts';
import { resourceNameOf } from '../model/request-records.ts';
import type { ObjectHistory } from '../model/snapshot.ts';
import { flatten } from '../normalize/flatten.ts';

/** A write is identified by its verb, resource and name, because the order of requests varies. */
export interface WritePoint {
  /** Its part of a run ID, such as `create/configmaps/default/web`. */
  readonly path: string;
  /** For example `create ConfigMap default/web`. */
  readonly label: string;
  /** Selects the write's requests in a fault rule. */
  readonly match: RequestMatch;
  readonly key: ObjectKey;
  /** The written object. Undefined for a deletecollection. */
  readonly history: ObjectHistory | undefined;
}

export interface StepWrites {
  /** The writes that changed something in every clean run, in the order of the first run. */
  readonly points: readonly WritePoint[];
  /** Those of `points` that sampling leaves out. */
  readonly sampledOut: ReadonlySet<WritePoint>;
  /** The labels of the writes that only some clean runs made. */
  readonly unrepeatable: readonly string[];
}

/**
 * Selects one of the requests that match. For example, a step updates an object three times, and
 * the second update is rejected. The third then has `earlierWrites` 1 and `skip` 1.
 */
export interface WriteTarget {
  readonly match: RequestMatch;
  /** The number of effective writes that come first. */
  readonly earlierWrites: number;
  /** The number of requests without effect between those and the target. */
  readonly skip: number;
}

/** The write at which a run's fault strikes. */
export interface PlannedWrite {
  readonly point: WritePoint;
  /** For example `update App default/shop (write 2)`. */
  readonly label: string;
  /** Undefined if no request of the clean runs can get the fault. */
  readonly target: WriteTarget | undefined;
}

/** Writes whose names differ only in numbers are sampled if there are more than this. */
const maxNumberedWrites = 4;
/** Writes with the same `shapeOf` are sampled if there are more than this. */
const maxSimilarWrites = 12;

export function findWrites(expectation: Expectation, stepIndex: number): StepWrites {
  const pointsByRun = expectation
    .checkpoints(stepIndex)
    .map((checkpoint) => pointsOf(checkpoint, expectation));
  const isRepeatable = (label: string): boolean => pointsByRun.every((points) => points.has(label));
  const ofFirstRun = [...(pointsByRun[0]?.values() ?? [])];
  const repeatable = ofFirstRun.filter(({ label }) => isRepeatable(label));
  const points = repeatable.map((point) => withUniquePath(point, repeatable));
  const labels = new Set(pointsByRun.flatMap((each) => [...each.keys()]));
  return {
    points,
    sampledOut: findSampledOut(points),
    unrepeatable: [...labels].filter((label) => !isRepeatable(label)),
  };
}

/** Returns one clean run's points by their labels, so a repeated write gives only one point. */
function pointsOf(
  { snapshot, requests }: Checkpoint,
  expectation: Expectation,
): Map<string, WritePoint> {
  const identify = (group: string, kind: string, namespace = '', name = ''): string =>
    [group, kind, namespace, name].join('/');
  const histories = new Map(
    snapshot.histories.map((history) => {
      const { namespace, name } = history.latest.metadata;
      return [identify(history.group, history.kind, namespace, name), history];
    }),
  );
  const points = new Map<string, WritePoint>();
  for (const record of requests.filter(({ changed }) => changed === true)) {
    const { verb, group, kind } = record;
    const history = histories.get(identify(group, kind, record.namespace, record.name));
    // An object that the test ignores has no history, and writes to it are left out. A
    // deletecollection has none either, but only because it names no object, so it is kept.
    if (history === undefined && verb !== 'deletecollection') continue;
    const key = history
      ? expectation.keyOf(history, snapshot)
      : formatKey(kind, record.namespace, '');
    const point = createPoint(record, key, history);
    points.set(point.label, point);
  }
  return points;
}

/**
 * The point must match in other runs too, so its namespace and name come from the key:
 *
 *   key                 namespace   name
 *   Pod default/web-*   default     web-*
 *   Node node-1         (none)      node-1
 *   Pod team-*          *           *
 *
 * The last key is that of a Pod in a namespace with a random name, such as `team-7f3a/web`. Its `*`
 * has replaced all that follows `team-`, including the Pod's name, so any Pod must match.
 */
function createPoint(
  record: RequestRecord,
  key: ObjectKey,
  history: ObjectHistory | undefined,
): WritePoint {
  const { verb, group, resource, subresource, kind } = record;
  const name = nameInKey(key);
  const namespace = namespacePatternOf(key, record);
  const namePattern = namespace === '*' ? '*' : name;
  const kindAndSubresource = joinNonEmpty([history?.kindName ?? kind, subresource]);
  return {
    path: joinNonEmpty([verb, resource, namespace, name, subresource]),
    label: `${verb} ${formatKey(kindAndSubresource, namespace, name)}`,
    match: { verb, group, resource, subresource, namespace, name: namePattern },
    key,
    history,
  };
}

const joinNonEmpty = (parts: readonly string[]): string => parts.filter(Boolean).join('/');

function namespacePatternOf(key: ObjectKey, record: RequestRecord): string {
  const namespace = namespaceInKey(key);
  if (namespace !== undefined) return namespace;
  // The key has no slash, so the object is cluster-scoped or its namespace has a random name.
  const isClusterScoped = !record.namespace;
  return isClusterScoped ? '' : '*';
}

/**
 * Two resources can have the same plural, so that two points get a path such as
 * `create/services/default/web`. That of the custom resource then gains its group:
 * `create/services.serving.knative.dev/default/web`.
 */
function withUniquePath(point: WritePoint, all: readonly WritePoint[]): WritePoint {
  const { path, match, history } = point;
  const isAmbiguous = all.some((other) => other !== point && other.path === path);
  // Only a custom kind has its group in `kindName`, as in `Service.serving.knative.dev`.
  const hasQualifiedKind = history?.kindName !== history?.kind;
  if (!isAmbiguous || !hasQualifiedKind) return point;
  const resource = String(match.resource);
  const qualified = resourceNameOf({ resource, group: String(match.group) });
  return { ...point, path: path.replace(`/${resource}/`, `/${qualified}/`) };
}

function findSampledOut(points: readonly WritePoint[]): Set<WritePoint> {
  const keptByName = thinOut(points, maxNumberedWrites, labelWithoutNumbers);
  const kept = thinOut(keptByName, maxSimilarWrites, shapeOf);
  return new Set(points.filter((point) => !kept.includes(point)));
}

const labelWithoutNumbers = ({ label }: WritePoint): string => label.replace(/\d+/g, '0');

/** Writes of the same kind, to objects with the same fields, probably come from one loop. */
function shapeOf({ match: { verb, resource, subresource }, history }: WritePoint): string {
  const paths = history === undefined ? [] : [...flatten([history.latest]).keys()];
  const outline = new Set(paths.map(withoutItemNames));
  return JSON.stringify([verb, resource, subresource, [...outline].sort()]);
}

/** Reduces each group of more than `maxSize` items to its first, middle and last. */
export function thinOut<T>(
  items: readonly T[],
  maxSize: number,
  groupOf: (item: T) => string = () => '',
): T[] {
  const groups = new Map<string, T[]>();
  for (const item of items) append(groups, groupOf(item), item);
  const kept = [...groups.values()].flatMap((group) =>
    group.length <= maxSize ? group : [group[0], group[Math.floor(group.length / 2)], group.at(-1)],
  );
  return items.filter((item) => kept.includes(item));
}

/**
 * Returns a target for each effective write that matches in all clean runs. The fault must pass over
 * the attempts before it that fail or change nothing. For example, the requests
 *
 *   effective, rejected, unchanged, effective
 *
 * give the targets `{ earlierWrites: 0, skip: 0 }` and `{ earlierWrites: 1, skip: 2 }`.
 *
 * `isAfterCommit` says that the fault strikes once the server has stored the write, as a lost
 * response does. A rejected request never gets that far, so the second target then has `skip: 1`.
 */
export function findTargets(
  checkpoints: readonly Checkpoint[],
  match: RequestMatch,
  { isAfterCommit }: { readonly isAfterCommit: boolean },
): WriteTarget[] {
  const skipsByRun = checkpoints.map(({ requests }) => {
    const matching = requests.filter((record) => matchesRequest(match, record));
    // Only an accepted write has `changed`, whether true or false.
    const accepted = matching.filter(({ changed }) => changed !== undefined);
    return countSkips(isAfterCommit ? accepted : matching);
  });
  // Where the runs disagree, the lowest numbers are used, so that the fault does not come too late.
  const writeCount = Math.min(...skipsByRun.map((skips) => skips.length));
  return Array.from({ length: writeCount }, (_, earlierWrites) => ({
    match,
    earlierWrites,
    skip: Math.min(...skipsByRun.map((skips) => skips[earlierWrites] ?? 0)),
  }));
}

/** Returns for each effective write the number of requests without effect that lead up to it. */
function countSkips(requests: readonly RequestRecord[]): number[] {
  const skips: number[] = [];
  let count = 0;
  for (const { changed } of requests) {
    if (changed === true) {
      skips.push(count);
      count = 0;
    } else {
      count += 1;
    }
  }
  return skips;
}

/** Describes the fields that the targeted write has changed in a clean run. */
export function findChangesOf(
  { match, earlierWrites }: WriteTarget,
  checkpoint: Checkpoint | undefined,
): readonly string[] {
  if (checkpoint === undefined) return [];
  const effective = checkpoint.requests.filter(
    (record) => record.changed === true && matchesRequest(match, record),
  );
  const request = effective[earlierWrites];
  if (request === undefined) return [];
  return checkpoint.changesByRequest.get(request.id) ?? [];
}
