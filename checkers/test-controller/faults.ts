// Performs a step under each kind of fault.
import { setImmediate } from 'node:timers/promises';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type {
  FaultAction,
  FaultHandle,
  FaultRule,
  RequestMatch,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.js';
import { matchesRequest } from '../../cluster/test-controls/match.js';
import { isDeleting } from './actions.js';
import { performCleanStep } from './clean-run.js';
import { groupOf } from './compare.js';
import type { RunType } from './fault-types.js';
import type { State } from './normalize.js';
import { watchLagMs, type PlannedRun } from './plan.js';
import { Stopwatch, type Run } from './run.js';
import { describeStep, type Step } from './scenario.js';
import { InconclusiveError } from './settings.js';

export interface FaultContext {
  readonly run: Run;
  readonly planned: PlannedRun;
  /** The steps that the fault performs. */
  readonly steps: readonly Step[];
  /** The idle time that these steps take in a clean run. */
  readonly cleanIdleMs: number;
  /** Returns the revision just after a step's action, before the controller reacted to it. */
  readonly revisionAfter: (index: number) => number;
  /** Performs the step, and waits until it has had its normal result. */
  readonly finishStep: () => Promise<void>;
  /** Records and returns the state before a fault that follows its step. */
  readonly recordState: () => Promise<State>;
  /** Whether the controller has opened its watches. */
  readonly isReady: () => boolean;
}

export interface ActiveFault {
  /** Whether the fault has affected the controller. */
  hasFired(): boolean;
  /** For how long the controller must be quiet. A retry or a late event may follow a pause. */
  readonly quietMs: number;
}

/** The run has shown that the scenario does not allow this fault. */
export class NotApplicableError extends InconclusiveError {}

export class NeverFiredError extends InconclusiveError {
  constructor() {
    super('the fault never applied, because the request was not sent');
  }
}

/** The idle time in which the built-in controllers and the informers react to a write. */
const reactionMs = 100;
/** A controller that is never idle does not hold a fault for longer than this many requests. */
const maxRequestsPerHold = 300;
const maxLagRounds = 5;

function inject({ run }: FaultContext, action: FaultAction, rule: Partial<FaultRule> = {}) {
  const { controls, user } = run.environment;
  return controls.inject({ ...rule, match: { ...rule.match, user }, action });
}

/** Injects the rule once the earlier writes have happened. */
function injectAtWrite(context: FaultContext, action: FaultAction) {
  const { match = {}, skip = 0, earlierWrites = 0 } = context.planned.target ?? {};
  const { requestLog, user } = context.run.environment;
  let handle: FaultHandle | undefined;
  let remaining = earlierWrites;
  const arm = (): void => {
    handle = inject(context, action, { match, skip, times: 1 });
  };
  if (remaining === 0) arm();
  requestLog.onFinished((record) => {
    if (record.changed === true && matchesRequest({ ...match, user }, record) && --remaining === 0)
      arm();
  });
  /** Returns the rule if it has affected the write. */
  return (): FaultHandle | undefined => (handle?.count === 1 ? handle : undefined);
}

/** Affects the watches that are open now, and not their successors. */
function stallOpenWatches(context: FaultContext): FaultHandle {
  const times = Math.max(1, context.run.watches().filter(({ open }) => open).length);
  return inject(context, { type: 'watch-stall' }, { times });
}

function fired({ run }: FaultContext, hasFired = (): boolean => true, extraMs = 0): ActiveFault {
  return { hasFired, quietMs: run.settings.quietMs / 3 + extraMs };
}

/** Lets idle time pass, so that the load of the machine does not decide what the controller does. */
async function waitWhile({ run }: FaultContext, isWaiting: (stopwatch: Stopwatch) => boolean) {
  const stopwatch = new Stopwatch(run);
  do {
    await run.tick();
    stopwatch.checkProgress(run.settings.timeoutMs);
  } while (isWaiting(stopwatch));
}

const hold = (context: FaultContext, idleMs: number): Promise<void> =>
  waitWhile(context, (it) => it.idleMs < idleMs && it.requestCount < maxRequestsPerHold);

async function failWrite(context: FaultContext, action: FaultAction): Promise<ActiveFault> {
  const { run, planned } = context;
  const applied = injectAtWrite(context, action);
  await run.perform(planned.step);
  return { hasFired: () => applied() !== undefined, quietMs: run.settings.quietMs };
}

/** Performs the step, and calls `onHeld` once, while the write is held. */
async function holdWrite(
  context: FaultContext,
  at: 'before-commit' | 'after-commit',
  onHeld: (handle: FaultHandle) => Promise<void>,
): Promise<() => boolean> {
  const { run, planned } = context;
  const applied = injectAtWrite(context, { type: 'hold', at });
  let hasFired = false;
  run.onTick = async (): Promise<void> => {
    const handle = applied();
    if (hasFired || handle === undefined) return;
    hasFired = true;
    await onHeld(handle);
  };
  await run.perform(planned.step);
  return () => hasFired;
}

async function crash(context: FaultContext): Promise<ActiveFault> {
  // The response is held, so the controller is killed before it learns that the write succeeded.
  const hasCrashed = await holdWrite(context, 'after-commit', ({ id }) => {
    context.run.crashRuleId = id;
    return context.run.restart();
  });
  return fired(context, hasCrashed);
}

/**
 * Another client writes the object first. An injected 409 would come without a watch event, for
 * which a correct controller may wait, and a JSON patch that tests the resourceVersion gets a 422.
 */
async function conflict(context: FaultContext): Promise<ActiveFault> {
  const { run } = context;
  const hasFired = await holdWrite(context, 'before-commit', async (handle) => {
    const held = run.requests().find(({ fault }) => fault?.id === handle.id);
    if (held !== undefined) await changeResourceVersion(run, held);
    handle.release();
  });
  return { hasFired, quietMs: run.settings.quietMs };
}

/** Changes only `managedFields`, because controllers copy labels and annotations to other objects. */
async function changeResourceVersion({ environment }: Run, record: RequestRecord): Promise<void> {
  const { path, kind, namespace, name } = record;
  const apiVersion = /^\/apis\/([^/]+\/[^/]+)/.exec(path)?.[1] ?? 'v1';
  const entry = {
    manager: 'frontdesk-conflict',
    operation: 'Update',
    apiVersion,
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:metadata': { 'f:annotations': { 'f:conflict': {} } } },
  } as const;
  try {
    await environment.cluster
      .adminClient('frontdesk-conflict')
      .change({ apiVersion, kind, namespace, name }, ({ metadata }) => {
        metadata.managedFields = [...(metadata.managedFields ?? []), entry];
      });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new InconclusiveError(`the conflicting write failed: ${error.message}`);
  }
}

type Resume = () => Promise<void> | void;

/** Keeps all events from the controller. The stall puts them into the gap between two watches. */
function suspendWatches(context: FaultContext, type: 'watch-close' | 'watch-expiry') {
  const stall = stallOpenWatches(context);
  let handle: FaultHandle | undefined;
  const resume: Resume = () => {
    handle ??= inject(context, { type });
    stall.remove();
  };
  return { resume, hasFired: () => (handle?.count ?? 0) > 0 };
}

async function suspendProcess({ run: { controller } }: FaultContext) {
  await controller.kill();
  let started: Promise<void> | undefined;
  return { resume: () => (started ??= controller.start()), hasFired: () => true };
}

/** Resumes the controller after the built-in controllers have reacted to the step. */
async function performUnseen(
  context: FaultContext,
  { resume, hasFired }: { resume: Resume; hasFired: () => boolean },
): Promise<ActiveFault> {
  const { run, steps } = context;
  for (const [position, step] of steps.entries()) {
    const next = steps[position + 1];
    // A running controller's webhook may only have been slow to listen.
    const isStuck = step.action.type === 'run' || !run.controller.isRunning;
    const onBlocked = () => (isStuck ? Promise.reject(needsController(step)) : undefined);
    if (steps.length === 1) await run.perform(step, resume);
    else await performEarly(context, step, onBlocked);
    await hold(context, reactionMs);
    if (next !== undefined && next.action.type !== 'delete' && (await isDeleting(run, step)))
      throw needsController(step);
  }
  await resume();
  run.resetQuiet();
  return fired(context, hasFired);
}

const needsController = (step: Step): NotApplicableError =>
  new NotApplicableError(`${describeStep(step)} cannot end without the controller`);

/** Performs a step although the controller has not finished the previous one. */
async function performEarly({ run }: FaultContext, step: Step, onBlocked: Resume): Promise<void> {
  try {
    await run.perform(step, onBlocked);
  } catch (error) {
    if (!(error instanceof InconclusiveError) || run.settings.signal.aborted) throw error;
    if (error instanceof NotApplicableError) throw error;
    throw new NotApplicableError(`${describeStep(step)} needs the result of an earlier step`);
  }
}

/** A process that stays up keeps serving its webhooks. One that polls must be stopped. */
async function hideSteps(context: FaultContext): Promise<ActiveFault> {
  const isWatching = context.run.watches().some(({ open }) => open);
  const suspension = isWatching
    ? suspendWatches(context, 'watch-expiry')
    : await suspendProcess(context);
  return performUnseen(context, suspension);
}

/** Starts the second step as soon as the objects that the first has deleted are gone. */
async function performSecondStep(context: FaultContext, release: Resume): Promise<void> {
  const { run, planned, steps, cleanIdleMs } = context;
  const next = steps.at(-1) ?? planned.step;
  const stopwatch = new Stopwatch(run);
  while (next.action.type !== 'delete' && (await isDeleting(run, planned.step))) {
    // A deletion that hangs shows as a difference after the second step.
    if (stopwatch.idleMs > cleanIdleMs + run.settings.timeoutMs) break;
    await release();
    await run.tick();
    stopwatch.checkProgress(run.settings.timeoutMs);
  }
  await performEarly(context, next, release);
}

async function overlap(context: FaultContext): Promise<ActiveFault> {
  const { run, planned, cleanIdleMs } = context;
  const applied = injectAtWrite(context, { type: 'hold', at: 'after-commit' });
  const release: Resume = () => applied()?.release();
  await run.perform(planned.step, release);
  await waitWhile(context, ({ idleMs }) => applied() === undefined && idleMs < cleanIdleMs);
  if (applied() === undefined) throw new NeverFiredError();
  await performSecondStep(context, release);
  await hold(context, reactionMs);
  await release();
  run.resetQuiet();
  return fired(context);
}

/** Holds one kind's events until the controller is idle, and again for the writes that follow. */
async function lagKind(context: FaultContext): Promise<ActiveFault> {
  const { run, planned } = context;
  const [match] = planned.matches ?? [];
  let [hasQueuedEvents, hasFired] = [false, false];
  run.environment.cluster.recorder.onWrite((_, { request: { resource }, effect }) => {
    const isLagging = resource.plural === match?.resource && resource.group === match.group;
    hasQueuedEvents ||= isLagging && effect !== 'unchanged';
  });
  const isBehind = (): boolean => hasQueuedEvents;
  for (let round = 0; round === 0 || (isBehind() && round < maxLagRounds); round++) {
    hasQueuedEvents = false;
    const stall = inject(context, { type: 'watch-stall' }, { match });
    const release = (): void => {
      stall.remove();
    };
    if (round === 0) await run.perform(planned.step, release);
    await hold(context, watchLagMs);
    hasFired ||= stall.count > 0;
    release();
    // The queued events are sent before the next stall begins.
    await setImmediate();
  }
  run.resetQuiet();
  return fired(context, () => hasFired);
}

/** Restarts the controller onto old lists, and holds their watches until it is idle. */
async function restartStale(
  context: FaultContext,
  matches: readonly RequestMatch[],
  staleIndex: number,
): Promise<() => boolean> {
  const { run, planned, isReady } = context;
  await context.finishStep();
  await context.recordState();
  await run.controller.kill();
  if (planned.type === 'stale-view') run.environment.controls.refuseStreamingLists();
  const revision = context.revisionAfter(staleIndex);
  const reads = matches.map((match) =>
    inject(context, { type: 'stale-read', revision }, { match }),
  );
  const stalls = matches.map((match) => inject(context, { type: 'watch-stall' }, { match }));
  await run.controller.start();
  const hasFired = (): boolean => reads.some(({ count }) => count > 0);
  await waitWhile(context, ({ idleMs }) => !isReady() && idleMs < context.cleanIdleMs);
  await hold(context, watchLagMs);
  // An informer that has yet to list gets the stale data, and is corrected at once.
  for (const handle of hasFired() ? [...reads, ...stalls] : stalls) handle.remove();
  run.resetQuiet();
  return hasFired;
}

async function drift(context: FaultContext): Promise<ActiveFault> {
  const { run, planned } = context;
  const { key = '', patch } = planned.drift ?? {};
  await context.finishStep();
  const child = groupOf(await context.recordState(), key).histories.find(({ exists }) => exists);
  if (child === undefined) throw new InconclusiveError(`${key} does not exist`);
  const client = run.environment.cluster.adminClient('frontdesk-drift');
  try {
    if (patch) await client.patch(child.latest, patch);
    else await client.delete(child.latest, { propagationPolicy: 'Background' });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new NotApplicableError(`the change was rejected: ${error.message}`);
  }
  run.resetQuiet();
  return fired(context);
}

async function upgrade(context: FaultContext): Promise<ActiveFault> {
  const { run, steps } = context;
  run.usesPreviousVersion = true;
  for (const step of steps)
    await performCleanStep(run, step).catch((error: unknown) => {
      if (!(error instanceof InconclusiveError)) throw error;
      const message = `with the old version, in ${describeStep(step)}: ${error.message}`;
      throw new InconclusiveError(message, [...error.details, ...run.controller.log.slice(-5)]);
    });
  await context.recordState();
  await run.controller.kill();
  run.usesPreviousVersion = false;
  run.upgradeId = run.lastRequestId;
  await run.controller.start();
  return { hasFired: () => true, quietMs: run.settings.quietMs };
}

export const applyFault: Record<RunType, (context: FaultContext) => Promise<ActiveFault>> = {
  crash,
  'lost-response': (context) => failWrite(context, { type: 'lost-response' }),
  conflict,
  'server-error': (context) => failWrite(context, { type: 'error', code: 500 }),
  'watch-close': (context) => performUnseen(context, suspendWatches(context, 'watch-close')),
  'watch-expiry': (context) => performUnseen(context, suspendWatches(context, 'watch-expiry')),
  downtime: async (context) => performUnseen(context, await suspendProcess(context)),
  'watch-lag': async (context) => {
    const handle = inject(context, { type: 'watch-lag', ms: watchLagMs });
    await context.run.perform(context.planned.step);
    return fired(context, () => handle.count > 0, watchLagMs);
  },
  'watch-stall': async (context) => {
    const handle = stallOpenWatches(context);
    await context.run.perform(context.planned.step);
    return fired(context, () => handle.count > 0);
  },
  restart: async (context) => {
    await context.finishStep();
    await context.recordState();
    await context.run.restart();
    return fired(context);
  },
  'stale-list': async (context) =>
    fired(context, await restartStale(context, [{}], context.planned.index - 1)),
  'stale-view': async (context) => {
    const { matches = [], staleIndex = 0 } = context.planned;
    return fired(context, await restartStale(context, matches, staleIndex));
  },
  'kind-lag': lagKind,
  'skipped-step': hideSteps,
  'fresh-creation': hideSteps,
  overlap,
  recreate: async (context) => {
    await context.run.perform(context.planned.step);
    await performSecondStep(context, () => undefined);
    return fired(context);
  },
  drift,
  upgrade,
};
