// Derives the runs with faults from the requests of the clean runs.
import { getObject } from '../../apiserver/apimachinery/field-accessors.js';
import { joinPath } from '../../apiserver/apimachinery/json/diff.js';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import type { RequestMatch } from '../../apiserver/apimachinery/test-control-types.js';
import { isKind } from '../recorder.js';
import type { Span } from './assumptions.js';
import type { Baseline } from './baseline.js';
import { isWatch, resourceNameOf } from './request-records.js';
import { findMasked } from './compare.js';
import { stepFaultTypes, writeFaultTypes, type FaultType, type RunType } from './fault-types.js';
import { wholeObject, type ObjectHistory } from './journal.js';
import type { Step } from './scenario.js';
import { groupOf } from './state.js';
import {
  findTargets,
  findWrites,
  sample,
  type StepWrites,
  type WritePoint,
  type WriteTarget,
} from './write-points.js';

export interface PlannedRun {
  /** The argument of --replay, such as `1/crash/create/configmaps/default/web`. */
  readonly id: string;
  readonly type: RunType;
  /** The step that the ID names. */
  readonly step: Step;
  /** The indexes in `Scenario.steps` of the first and the last step that the fault performs. */
  readonly index: number;
  readonly endIndex: number;
  readonly description: string;
  /** For a fault at a write, its label. */
  readonly write?: string;
  readonly target?: WriteTarget | undefined;
  /** For a lag or a stale view, the requests that it affects. */
  readonly matches?: readonly RequestMatch[];
  /** For a stale view, the index of the step whose action is the last that it shows. */
  readonly staleIndex?: number;
  /** For a stale view, whether it shows an older spec of objects that were only updated since. */
  readonly hidesUpdate?: boolean;
  readonly span?: Span;
  /** For drift, the key of the object and the merge patch. Without a patch, it is deleted. */
  readonly drift?: { readonly key: string; readonly patch?: JsonObject };
  /** Why the fault cannot affect this controller. */
  readonly notApplicable?: string | undefined;
  /** Whether runs at similar writes stand for this one. */
  readonly isSampledOut?: boolean;
}

export const watchLagMs = 500;
const maxLaterWrites = 4;

const descriptions = {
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

interface StepContext {
  readonly baseline: Baseline;
  readonly steps: readonly Step[];
  readonly index: number;
  readonly writes: StepWrites;
  /** Creates a run at this step. `path` is the end of its ID. */
  readonly plan: (type: RunType, path: string, fields: PlannedFields) => PlannedRun;
}

type PlannedFields = Partial<PlannedRun> & Pick<PlannedRun, 'description'>;

/** Returns the runs of all faults, in the order of the steps. */
export function planRuns(baseline: Baseline, steps: readonly Step[]): PlannedRun[] {
  return steps.flatMap((step, index) => {
    const plan: StepContext['plan'] = (type, path, fields) => {
      const id = [step.number, type, path].filter((part) => part !== '').join('/');
      return { id, type, step, index, endIndex: index, ...fields };
    };
    const context = { baseline, steps, index, writes: findWrites(baseline, index), plan };
    if (index === 0) return planWriteFaults(context);
    if (step.isRecreation === true)
      return [...planStepFaults(context, ['stale-list']), ...planStaleViews(context)];
    const upgrade = { index: 0, description: 'upgrade when the old version has finished the step' };
    return [
      ...planWriteFaults(context),
      ...planStepFaults(context, stepFaultTypes),
      ...planKindLag(context),
      ...planStaleViews(context),
      ...planSpans(context),
      ...planFreshCreation(context),
      ...planDrift(context),
      ...(step.action.type === 'delete' ? [] : [plan('upgrade', '', upgrade)]),
    ];
  });
}

export function isSelected(planned: PlannedRun, faults: readonly FaultType[]): boolean {
  if ((planned.target?.earlierWrites ?? 0) === 0) return faults.includes(planned.type);
  const namesWriteFault = writeFaultTypes.some((type) => faults.includes(type));
  return faults.includes('later-writes') && (!namesWriteFault || faults.includes(planned.type));
}

/** Puts one run of each type first, so that a time budget covers all types. */
export function interleave(plan: readonly PlannedRun[]): PlannedRun[] {
  const counts = new Map<string, number>();
  const ranked = plan.map((planned) => {
    const rank = counts.get(planned.type) ?? 0;
    counts.set(planned.type, rank + 1);
    // These are the most likely to wait for a whole timeout, which the other runs can overlap.
    const isSlow = planned.type === 'drift' || planned.type === 'fresh-creation';
    return { planned, rank: isSlow ? Math.min(rank, 1) : rank };
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ planned }) => planned);
}

function planWriteFaults({ baseline, index, writes, plan }: StepContext): PlannedRun[] {
  const planPoint = (point: WritePoint, type: (typeof writeFaultTypes)[number]): PlannedRun[] => {
    const match = { ...point.match, ...(type === 'conflict' && { hasPrecondition: true }) };
    const isAfterCommit = type === 'crash' || type === 'lost-response';
    const [first, ...later] = findTargets(baseline.checkpoints(index), match, isAfterCommit);
    const sampled = sample(later, maxLaterWrites, () => '');
    return [first, ...later].map((target) => {
      const number = (target?.earlierWrites ?? 0) + 1;
      const write = number === 1 ? point.label : `${point.label} (write ${number})`;
      return plan(type, number === 1 ? point.path : `${point.path}:${number}`, {
        description: `${descriptions[type]} ${write}`,
        write,
        target,
        notApplicable: target ? undefined : 'the write has no resourceVersion or precondition',
        isSampledOut:
          writes.sampledOut.has(point) ||
          (target !== first && !sampled.some((it) => it === target)),
      });
    });
  };
  return writes.points.flatMap((point) => writeFaultTypes.flatMap((it) => planPoint(point, it)));
}

function planStepFaults(
  { baseline: { requests }, plan }: StepContext,
  types: readonly (typeof stepFaultTypes)[number][],
): PlannedRun[] {
  const acceptsStale = requests.some((it) => it.verb === 'list' && it.resourceVersion === '0');
  const whyNotApplicable = (type: FaultType): string | undefined => {
    if (type.startsWith('watch-') && !requests.some(isWatch))
      return 'the controller does not watch';
    return type === 'stale-list' && !acceptsStale ? neverStale : undefined;
  };
  return types.map((type) =>
    plan(type, '', { description: descriptions[type], notApplicable: whyNotApplicable(type) }),
  );
}

const neverStale = 'the controller never lists with resourceVersion=0';

/** Returns the distinct resources of the requests, by `resourceNameOf`. */
const resourcesOf = (records: readonly { group: string; resource: string }[]) =>
  new Map(
    records.map(({ group, resource }) => [
      resourceNameOf({ group, resource }),
      { group, resource },
    ]),
  );

/** Equal lag keeps the order between kinds, on which a controller must not rely. */
function planKindLag({ baseline, index, plan }: StepContext): PlannedRun[] {
  const earlier = baseline.runs[0]?.slice(0, index + 1).flatMap(({ requests }) => requests) ?? [];
  const watched = resourcesOf(earlier.filter(isWatch));
  const requests = baseline.checkpoints(index).flatMap((checkpoint) => checkpoint.requests);
  return [...resourcesOf(requests.filter(({ changed }) => changed === true))]
    .filter(([name]) => watched.has(name))
    .map(([name, match]) =>
      plan('kind-lag', name, { description: `only the watch of ${name} lags`, matches: [match] }),
    );
}

const changedByStep = (baseline: Baseline, index: number): ObjectHistory[] =>
  baseline.checkpoints(index)[0]?.snapshot.histories.filter((it) => it.stepChanges.length > 0) ??
  [];

/** With everything stale, an early conflict often keeps a controller from doing harm. */
function planStaleViews({ baseline, steps, index, plan }: StepContext): PlannedRun[] {
  const streamed = baseline.runs.flat().flatMap((checkpoint) => checkpoint.streamedResources);
  const own = steps.flatMap((_, each) => changedByStep(baseline, each));
  const reads = baseline.requests.filter(
    (record) =>
      own.some((history) => isKind(history, record)) &&
      ((record.verb === 'list' && record.resourceVersion === '0') ||
        streamed.includes(resourceNameOf(record))),
  );
  const matches = [...resourcesOf(reads).values()];
  const changed = changedByStep(baseline, index);
  const isUpdate =
    changed.length > 0 &&
    changed.every(({ isNew, stepChanges }) => !isNew && !stepChanges.includes(wholeObject));
  const view = (path: string, what: string, staleIndex: number, ofWhat: RequestMatch[]) =>
    plan('stale-view', path, {
      description: `restart onto a view of ${what}`,
      staleIndex,
      hidesUpdate: isUpdate && staleIndex < index,
      matches: ofWhat,
      notApplicable: ofWhat.length === 0 ? `${neverStale} what the steps write` : undefined,
    });
  const subject = "the scenario's objects from the start of";
  return [
    view('previous', `${subject} the previous step`, index - 1, matches),
    view('current', `${subject} this step`, index, matches),
    // `stale-list` does this for a client that does not stream its lists.
    ...(streamed.length === 0
      ? []
      : [view('all', 'all objects from the start of the previous step', index - 1, [{}])]),
  ];
}

/** Plans the faults in which the next step follows before the controller has finished this one. */
function planSpans({ baseline, steps, index, writes, plan }: StepContext): PlannedRun[] {
  const [step, next] = [steps[index], steps[index + 1]];
  const [first, second] = [changedByStep(baseline, index), changedByStep(baseline, index + 1)];
  if (next === undefined || first.length === 0 || second.length === 0) return [];
  const overwrites = ({ latest, stepChanges }: ObjectHistory, later: ObjectHistory): boolean =>
    latest.metadata.uid === later.latest.metadata.uid &&
    stepChanges.some((path) => path === wholeObject || later.stepChanges.includes(path));
  const span: Span = {
    startsWithCreation: first.every(({ isNew }) => isNew),
    isOverwritten: first.some((it) => second.some((later) => overwrites(it, later))),
    endsWithDeletion: second.some(
      ({ stepChanges, isNew }) => !isNew && stepChanges.includes(wholeObject),
    ),
    intermediate: baseline.states(index)[0],
    final: baseline.states(index + 1)[0],
  };
  const planSpan = (type: RunType, path: string, fields: PlannedFields): PlannedRun =>
    plan(type, path, { endIndex: index + 1, span, ...fields });
  const runs: PlannedRun[] = [];
  // A creation that the controller does not see is the same as a fresh creation of the next step.
  if (!span.startsWithCreation) {
    const description = `the controller sees nothing until step ${next.number} has followed`;
    runs.push(planSpan('skipped-step', '', { description }));
  }
  if (step?.action.type === 'delete' && next.action.type === 'apply') {
    const description = `step ${next.number} creates the objects again as soon as they are gone`;
    runs.push(planSpan('recreate', '', { description }));
  }
  for (const point of next.isRecreation === true ? [] : writes.points)
    runs.push(
      planSpan('overlap', point.path, {
        description: `step ${next.number} starts right after ${point.label}`,
        write: point.label,
        target: findTargets(baseline.checkpoints(index), point.match, true)[0],
        isSampledOut: writes.sampledOut.has(point),
      }),
    );
  return runs;
}

function planFreshCreation({ baseline, index, plan }: StepContext): PlannedRun[] {
  const isUpdate = changedByStep(baseline, index).some(
    ({ isNew, stepChanges }) => !isNew && !stepChanges.includes(wholeObject),
  );
  const description = 'the controller sees only the result of all steps so far';
  return isUpdate && index > 1 ? [plan('fresh-creation', '', { index: 1, description })] : [];
}

/** The deletion of these waits for other objects, or takes them along. */
const containerKinds = [
  ...['Namespace', 'PersistentVolume', 'PersistentVolumeClaim'].map((kind) => ({
    group: '',
    kind,
  })),
  { group: 'apiextensions.k8s.io', kind: 'CustomResourceDefinition' },
];

/** Changes each object that the controller creates in this step. */
function planDrift({ baseline, index, writes, plan }: StepContext): PlannedRun[] {
  const states = baseline.states(index);
  const masked = findMasked(states);
  return writes.points.flatMap((point) => {
    const { key, history, path } = point;
    const exists = states.every((state) => groupOf(state, key).uids.length > 0);
    const isChild = history?.isNew === true && history.isCreatedByController;
    // Only the first write to each object leads to runs.
    if (!exists || !isChild || writes.points.find((it) => it.key === key) !== point) return [];
    if (containerKinds.some((kind) => isKind(kind, history))) return [];
    const patch = findEdit(history, masked.get(key) ?? []);
    const drift = (verb: string, text: string, change: { patch?: JsonObject }): PlannedRun =>
      plan('drift', path.replace(/^\w+/, verb), {
        description: `another client ${text} ${key} when the step is finished`,
        drift: { key, ...change },
        isSampledOut: writes.sampledOut.has(point),
      });
    return [drift('delete', 'deletes', {}), ...(patch ? [drift('edit', 'edits', { patch })] : [])];
  });
}

/** Returns a patch to a field that the controller has set, and whose value is compared. */
function findEdit({ latest, group, kind }: ObjectHistory, masked: readonly string[]) {
  const { replicas, selector } = getObject(latest, 'spec') ?? {};
  if (typeof replicas === 'number') return { spec: { replicas: replicas + 1 } };
  if (group !== '' || latest['immutable'] === true) return undefined;
  const [label] = kind === 'Service' ? Object.keys(selector ?? {}) : [];
  if (label !== undefined) return { spec: { selector: { [label]: 'drift' } } };
  const keys = Object.keys(getObject(latest, 'data') ?? {});
  const key = keys.find((name) => !masked.includes(joinPath('data', name)));
  return key === undefined ? undefined : { data: { [key]: btoa('drift') } };
}
