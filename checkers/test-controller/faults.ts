// Performs a step under each kind of fault.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type {
  FaultAction,
  FaultHandle,
  FaultRule,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.js';
import type { FaultType } from './fault-types.js';
import { watchLagMs, type PlannedRun } from './plan.js';
import type { Run } from './run.js';
import { InconclusiveError } from './settings.js';

export interface FaultContext {
  readonly run: Run;
  readonly planned: PlannedRun;
  /** The revision just after the previous step's action, before the controller reacted to it. */
  readonly staleRevision: number;
  /** Waits until the step has had its normal result. */
  readonly finishStep: () => Promise<void>;
}

export interface ActiveFault {
  /** Whether the fault has affected the controller. */
  hasFired(): boolean;
  /** For how long the controller must be quiet. A retry or a late event may follow a pause. */
  readonly quietMs: number;
}

function inject({ run }: FaultContext, action: FaultAction, rule: Partial<FaultRule> = {}) {
  const { controls, user } = run.environment;
  return controls.inject({ ...rule, match: { ...rule.match, user }, action });
}

const injectAtWrite = (context: FaultContext, action: FaultAction): FaultHandle =>
  inject(context, action, { ...context.planned.target, times: 1 });

/** Affects the watches that are open now, and not their successors. */
function stallOpenWatches(context: FaultContext): FaultHandle {
  const times = Math.max(1, context.run.watches().filter(({ open }) => open).length);
  return inject(context, { type: 'watch-stall' }, { times });
}

const shortQuietMs = ({ run }: FaultContext): number => run.settings.quietMs / 3;

const failWrite =
  (action: FaultAction) =>
  async (context: FaultContext): Promise<ActiveFault> => {
    const { run, planned } = context;
    const handle = injectAtWrite(context, action);
    await run.perform(planned.step);
    return { hasFired: () => handle.count > 0, quietMs: run.settings.quietMs };
  };

async function crash(context: FaultContext): Promise<ActiveFault> {
  const { run, planned } = context;
  const handle = injectAtWrite(context, { type: 'hold', at: 'after-commit' });
  // The response is held, so the controller is killed before it learns that the write succeeded.
  run.crashRuleId = handle.id;
  let hasCrashed = false;
  run.onTick = async (): Promise<void> => {
    if (hasCrashed || handle.count === 0) return;
    hasCrashed = true;
    await run.restart();
  };
  await run.perform(planned.step);
  return { hasFired: () => hasCrashed, quietMs: shortQuietMs(context) };
}

/**
 * Another client writes the object first. An injected 409 would come without a watch event, for
 * which a correct controller may wait, and a JSON patch that tests the resourceVersion gets a 422.
 */
async function conflict(context: FaultContext): Promise<ActiveFault> {
  const { run, planned } = context;
  const handle = injectAtWrite(context, { type: 'hold', at: 'before-commit' });
  let hasWritten = false;
  run.onTick = async (): Promise<void> => {
    if (hasWritten || handle.count === 0) return;
    hasWritten = true;
    const held = run.requests().find(({ fault }) => fault?.id === handle.id);
    if (held !== undefined) await changeResourceVersion(run, held);
    handle.release();
  };
  await run.perform(planned.step);
  return { hasFired: () => hasWritten, quietMs: run.settings.quietMs };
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

/**
 * Performs the step while the controller receives no events. It calls `resume` once, after the
 * built-in controllers have reacted.
 */
async function performWithoutEvents({ run, planned }: FaultContext, resume: () => Promise<void>) {
  let resumed: Promise<void> | undefined;
  const resumeOnce = (): Promise<void> => (resumed ??= resume());
  await run.perform(planned.step, resumeOnce);
  // A controller that polls, or that acts on a timer, can keep the cluster from becoming quiet.
  for (let ticks = 0; run.quietMs < 100 && ticks < 40; ticks++) await run.tick();
  await resumeOnce();
  run.resetQuiet();
}

const endWatches =
  (type: 'watch-close' | 'watch-expiry') =>
  async (context: FaultContext): Promise<ActiveFault> => {
    // The stall puts the step's events into the gap between two watches.
    const stall = stallOpenWatches(context);
    let handle: FaultHandle | undefined;
    await performWithoutEvents(context, () => {
      handle = inject(context, { type });
      stall.remove();
      return Promise.resolve();
    });
    return { hasFired: () => (handle?.count ?? 0) > 0, quietMs: shortQuietMs(context) };
  };

export const applyFault: Record<FaultType, (context: FaultContext) => Promise<ActiveFault>> = {
  crash,
  'lost-response': failWrite({ type: 'lost-response' }),
  conflict,
  'server-error': failWrite({ type: 'error', code: 500 }),
  'watch-close': endWatches('watch-close'),
  'watch-expiry': endWatches('watch-expiry'),
  'watch-lag': async (context) => {
    const handle = inject(context, { type: 'watch-lag', ms: watchLagMs });
    await context.run.perform(context.planned.step);
    return { hasFired: () => handle.count > 0, quietMs: shortQuietMs(context) + watchLagMs };
  },
  'watch-stall': async (context) => {
    const handle = stallOpenWatches(context);
    await context.run.perform(context.planned.step);
    return { hasFired: () => handle.count > 0, quietMs: shortQuietMs(context) };
  },
  downtime: async (context) => {
    const { controller } = context.run;
    await controller.kill();
    await performWithoutEvents(context, () => controller.start());
    return { hasFired: () => true, quietMs: shortQuietMs(context) };
  },
  restart: async (context) => {
    await context.finishStep();
    await context.run.restart();
    return { hasFired: () => true, quietMs: shortQuietMs(context) };
  },
  'stale-list': async (context) => {
    const { run, staleRevision: revision } = context;
    await context.finishStep();
    await run.controller.kill();
    const handle = inject(context, { type: 'stale-read', revision });
    // Without lag, the watch would correct the list before the controller acts on it.
    inject(context, { type: 'watch-lag', ms: watchLagMs });
    await run.controller.start();
    return { hasFired: () => handle.count > 0, quietMs: shortQuietMs(context) + watchLagMs };
  },
};
