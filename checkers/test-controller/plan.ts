// Derives the runs with faults from the requests of the clean runs.
import { matchesRequest } from '../../cluster/test-controls/match.js';
import type {
  RequestMatch,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.js';
import type { Baseline } from './baseline.js';
import type { Checkpoint } from './clean-run.js';
import { stepFaultTypes, writeFaultTypes, type FaultType } from './fault-types.js';
import { formatKey, keyOf, nameInKey } from './normalize.js';
import type { Step } from './scenario.js';

export interface PlannedRun {
  /** The argument of --replay, such as `1/crash/create/configmaps/default/web`. */
  readonly id: string;
  readonly type: FaultType;
  /** The index of the step in `Scenario.steps`. */
  readonly index: number;
  readonly step: Step;
  readonly description: string;
  /** For a fault at a write, selects the request: the first match after `skip` earlier ones. */
  readonly target?: { readonly match: RequestMatch; readonly skip: number };
  /** Why the fault cannot affect this controller. */
  readonly notApplicable?: string | undefined;
}

export const watchLagMs = 500;

const descriptions: Record<FaultType, string> = {
  crash: 'crash after',
  'lost-response': 'lost response to',
  conflict: 'another client writes just before',
  'server-error': '500 for',
  'watch-lag': `watch events arrive ${watchLagMs} ms late`,
  'watch-close': 'watches are closed',
  'watch-expiry': 'watches expire, and their events are lost',
  downtime: 'the controller is down',
  restart: 'restart when the step is finished',
  'stale-list': 'restart onto a stale list when the step is finished',
  'watch-stall': 'watches stall',
};

export function planRuns(baseline: Baseline, steps: readonly Step[]): PlannedRun[] {
  const requests = baseline.runs.flat().flatMap((checkpoint) => checkpoint.requests);
  const hasWatches = requests.some(({ verb }) => verb === 'watch');
  const acceptsStale = requests.some(
    ({ verb, resourceVersion }) => verb === 'list' && resourceVersion === '0',
  );
  const whyNotApplicable = (type: FaultType): string | undefined => {
    if (type.startsWith('watch-') && !hasWatches) return 'the controller does not watch';
    const cannotBeStale = type === 'stale-list' && !acceptsStale;
    return cannotBeStale ? 'the controller never lists with resourceVersion=0' : undefined;
  };
  return steps.flatMap((step, index) => [
    ...planWriteFaults(baseline, step, index),
    ...(index === 0 ? [] : stepFaultTypes).map((type) => ({
      id: `${step.number}/${type}`,
      type,
      index,
      step,
      description: descriptions[type],
      notApplicable: whyNotApplicable(type),
    })),
  ]);
}

/** A write is named by its verb, resource and name, because its position is not repeatable. */
interface WritePoint {
  readonly label: string;
  readonly match: RequestMatch;
}

function planWriteFaults(baseline: Baseline, step: Step, index: number): PlannedRun[] {
  const checkpoints = baseline.checkpoints(index);
  const [first = new Map<string, WritePoint>(), ...others] = checkpoints.map((checkpoint) =>
    writePointsOf(checkpoint, baseline),
  );
  const repeatable = [...first].filter(([path]) => others.every((points) => points.has(path)));
  return repeatable.flatMap(([path, point]) =>
    writeFaultTypes.map((type) => {
      const match = { ...point.match, ...(type === 'conflict' && { hasPrecondition: true }) };
      // The fault must pass over the earlier attempts that fail or change nothing.
      const isAfterCommit = type === 'crash' || type === 'lost-response';
      const skips = checkpoints.map(({ requests }) =>
        requests
          .filter((record) => matchesRequest(match, record))
          .filter(({ changed }) => !isAfterCommit || changed !== undefined)
          .findIndex(({ changed }) => changed === true),
      );
      const skip = Math.min(...skips);
      return {
        id: `${step.number}/${type}/${path}`,
        type,
        index,
        step,
        description: `${descriptions[type]} ${point.label}`,
        target: { match, skip },
        notApplicable: skip < 0 ? 'the write has no resourceVersion or precondition' : undefined,
      };
    }),
  );
}

function writePointsOf({ snapshot, requests }: Checkpoint, baseline: Baseline) {
  const keys = new Map(
    [...snapshot.histories.values()].map(({ latest }) => [
      formatKey(latest.kind, latest.metadata.namespace, latest.metadata.name ?? ''),
      baseline.reduceKey(keyOf(latest)),
    ]),
  );
  const points = new Map<string, WritePoint>();
  for (const record of requests.filter(({ changed }: RequestRecord) => changed === true)) {
    const { verb, group, resource, subresource, kind } = record;
    const written = formatKey(kind, record.namespace, record.name);
    // Events, leader election records and ignored objects have no history.
    const key = verb === 'deletecollection' ? written : keys.get(written);
    if (key === undefined) continue;
    const name = nameInKey(key);
    // A key that has lost its slash stands for objects in namespaces with random names.
    const namespace = /^\S+ (.*)\//.exec(key)?.[1] ?? (record.namespace && '*');
    const target = subresource === '' ? kind : `${kind}/${subresource}`;
    const path = [verb, resource, namespace, name, subresource].filter(Boolean).join('/');
    points.set(path, {
      label: `${verb} ${formatKey(target, namespace, name)}`,
      match: {
        verb,
        group,
        resource,
        subresource,
        namespace,
        name: namespace === '*' ? '*' : name,
      },
    });
  }
  return points;
}
