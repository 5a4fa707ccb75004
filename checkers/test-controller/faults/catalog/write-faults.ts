// The faults that strike at one write of the controller.
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import type { RequestRecord } from '../../../../apiserver/apimachinery/test-control-types.ts';
import { InconclusiveError } from '../../model/errors.ts';
import { isGeneratedKey } from '../../model/object-key.ts';
import type { Run } from '../../run/run.ts';
import {
  expectDelayedReaction,
  expectPromptReaction,
  type ActiveFault,
  type FaultContext,
} from '../fault-context.ts';
import { defineFault, type DifferenceAssumption } from '../fault.ts';
import { failWrite, holdWrite, planAtWrites } from '../shared/at-write.ts';

const unknownGeneratedName: DifferenceAssumption = {
  name: 'unknown-generated-name',
  severity: 'note',
  summary:
    'The operator never got the response for a Pod with `generateName`, so it created another, and then deleted one.',
  explain: (difference) =>
    difference.type === 'surplus' &&
    difference.excess === 1 &&
    isGeneratedKey(difference.object) &&
    'the controller could not know the name of the object whose response it never got',
};

export const crash = defineFault({
  name: 'crash',
  set: 'default',
  summary: 'It is stored. The controller is killed before it gets the response, and restarted.',
  isAtWrite: true,
  plan: (context) => planAtWrites(context, { prefix: 'crash after', isAfterCommit: true }),
  async apply(context) {
    // The response is held, so the controller is killed before it learns that the write succeeded.
    const hasCrashed = await holdWrite(context, 'after-commit', (rule) =>
      context.run.crashAt(rule),
    );
    return expectPromptReaction(context, hasCrashed);
  },
  holdPurpose: 'crash',
  assumptions: [unknownGeneratedName],
});

export const lostResponse = defineFault({
  name: 'lost-response',
  set: 'default',
  summary: 'It is stored, but the controller gets a 504.',
  isAtWrite: true,
  plan: (context) => planAtWrites(context, { prefix: 'lost response to', isAfterCommit: true }),
  apply: (context) => failWrite(context, { type: 'lost-response' }),
  assumptions: [unknownGeneratedName],
});

export const serverError = defineFault({
  name: 'server-error',
  set: 'default',
  summary: 'It fails with 500.',
  isAtWrite: true,
  plan: (context) => planAtWrites(context, { prefix: '500 for', isAfterCommit: false }),
  apply: (context) => failWrite(context, { type: 'error', code: 500 }),
});

export const conflict = defineFault({
  name: 'conflict',
  set: 'default',
  summary:
    'Another client changes the object first. Only writes with a resourceVersion or a precondition get this fault.',
  isAtWrite: true,
  plan: (context) =>
    planAtWrites(context, {
      prefix: 'another client writes just before',
      isAfterCommit: false,
      needsPrecondition: true,
    }),
  apply: causeConflict,
  holdPurpose: 'conflict',
});

/**
 * Causes a real conflict: it holds the write, and lets another client change the object first. An
 * injected 409 would differ in two ways. It would come without the watch event for which a correct
 * controller may wait, and a JSON patch that tests the resourceVersion really fails with a 422.
 */
async function causeConflict(context: FaultContext): Promise<ActiveFault> {
  const { run } = context;
  const hasFired = await holdWrite(context, 'before-commit', async (rule) => {
    const held = run.requests().find(({ fault }) => fault?.id === rule.id);
    if (held !== undefined) await changeResourceVersion(run, held);
    rule.release();
  });
  return expectDelayedReaction(context, hasFired);
}

/**
 * Gives the request's object a new resourceVersion by adding an entry to its `managedFields`. A new
 * label or annotation would do that too, but the controller might copy it to other objects, which
 * would then differ from those of a run without a fault.
 */
async function changeResourceVersion({ environment }: Run, record: RequestRecord): Promise<void> {
  const { path, kind, namespace, name } = record;
  // `/apis/apps/v1/…` gives `apps/v1`. The paths of the core group start with `/api/v1`.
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
