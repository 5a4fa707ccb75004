// Finds differences in what a controller has done, where the final fields would not show them. For
// example, the clean runs replaced a Pod after a change to its configuration, and the run with a
// fault kept the old, identical Pod. Other cases are a write after a restart, an object that an
// upgrade replaced, and a write that keeps being rejected.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { isRejected, writeVerbs } from '../../../cluster/test-controls/match.ts';
import { identityOf, type Difference } from '../model/difference.ts';
import { isStatusPath, type FieldPath } from '../model/field-path.ts';
import { formatKey } from '../model/object-key.ts';
import {
  countCreated,
  countExisting,
  groupOf,
  isPod,
  selectKeys,
  type ObjectGroup,
  type State,
} from '../model/state.ts';
import { variesIn } from './compare.ts';

/**
 * Selects the groups to compare. Pods count even if they are not touched, because a controller
 * usually replaces them indirectly, as by changing their Deployment.
 */
const isTouchedOrPod = (group: ObjectGroup): boolean => group.isTouched || isPod(group);

const skippedWorkTexts = {
  replacement: 'was not replaced',
  deletion: 'was not deleted',
  creation: 'was never created',
};

/** Finds the work of one step that every clean run did, and this run did not. */
export function compareWork(cleanStates: readonly State[], state: State): Difference[] {
  const skippedWork = selectKeys(cleanStates, isTouchedOrPod).flatMap((object): Difference[] => {
    const clean = cleanStates.map((each) => groupOf(each, object));
    const work = findSkippedWork(clean, groupOf(state, object));
    if (work === undefined) return [];
    return [{ type: 'skipped', object, work, message: `${object}: ${skippedWorkTexts[work]}` }];
  });
  return [...skippedWork, ...compareCommands(cleanStates, state)];
}

/** Counts the objects that are older than the current step, and still exist. */
const countSurvivors = ({ histories }: ObjectGroup): number =>
  histories.filter(({ exists, isNew }) => exists && !isNew).length;

/**
 * Whether an object was created during the current step. One whose owner was already deleted does
 * not count: it comes from an outdated cache, and is soon garbage-collected.
 */
const hasNewObject = ({ histories }: ObjectGroup): boolean =>
  histories.some(({ isNew, hadDeletedOwner }) => isNew && !hadDeletedOwner);

/** Compares one group of this run (`actual`) with the same group in each clean run. */
function findSkippedWork(
  clean: readonly ObjectGroup[],
  actual: ObjectGroup,
): keyof typeof skippedWorkTexts | undefined {
  const isTouched = clean.some((group) => group.isTouched);
  const hasOtherCount = clean.some((group) => countExisting(group) !== countExisting(actual));
  // compare.ts already reports a wrong number of touched objects.
  if (isTouched && hasOtherCount) return undefined;

  // Every clean run has removed an old object that this run still has.
  const hasKeptOldObject = clean.every((group) => countSurvivors(group) < countSurvivors(actual));
  if (hasKeptOldObject) return clean.some(hasNewObject) ? 'replacement' : 'deletion';
  if (!isTouched) return undefined;

  // The first check has shown that all runs end with the same number of objects. So one that only
  // the clean runs have created was temporary, such as a Job that is deleted when it is done.
  const hasSkippedCreation = clean.every(hasNewObject) && !hasNewObject(actual);
  return hasSkippedCreation ? 'creation' : undefined;
}

/** Compares the commands that the controller ran in Pods, as with `kubectl exec`. */
function compareCommands(cleanStates: readonly State[], state: State): Difference[] {
  const inAnyCleanRun = [...new Set(cleanStates.flatMap(({ commands }) => [...commands]))];
  const inAllCleanRuns = inAnyCleanRun.filter((it) =>
    cleanStates.every(({ commands }) => commands.has(it)),
  );
  const missing = inAllCleanRuns
    .filter((command) => !state.commands.has(command))
    .map((object): Difference => ({
      type: 'skipped',
      object,
      work: 'command',
      message: `${object} was not run`,
    }));
  // If even the clean runs differ in their commands, an additional one in this run proves nothing.
  if (inAnyCleanRun.length > inAllCleanRuns.length) return missing;
  const additional = [...state.commands]
    .filter((command) => !inAnyCleanRun.includes(command))
    .map((object): Difference => {
      return { type: 'command', object, message: `${object} ran only in this run` };
    });
  return [...missing, ...additional];
}

/**
 * Returns the fields that the controller has changed between two states of one run. `changes()`
 * counts how often it has changed each field so far.
 */
const fieldsChangedBetween = (before: ObjectGroup, after: ObjectGroup): FieldPath[] =>
  [...after.changes()]
    .filter(([field, count]) => count > (before.changes().get(field) ?? 0))
    .map(([field]) => field);

/** Lists what the controller has created, deleted or changed between two states of one run. */
export function writesBetween(before: State, after: State): Difference[] {
  return selectKeys([after], ({ isTouched }) => isTouched).flatMap((object): Difference[] => {
    const earlier = groupOf(before, object);
    const later = groupOf(after, object);
    const write = (effect: 'created' | 'deleted' | 'changed', field?: FieldPath): Difference => {
      const message = `${object}: ${field === undefined ? '' : `${field} `}was ${effect}`;
      return { type: 'write', object, field, effect, message };
    };
    if (countCreated(later) > countCreated(earlier)) return [write('created')];
    if (countExisting(later) < countExisting(earlier)) return [write('deleted')];
    return fieldsChangedBetween(earlier, later).map((field) => write('changed', field));
  });
}

/**
 * Lists what an upgrade of the controller has replaced between `before` and `after`: Pods, other
 * objects that were deleted and created again, and random values such as a generated password.
 */
export function findReplaced(
  cleanStates: readonly State[],
  before: State,
  after: State,
): Difference[] {
  return selectKeys([before], isTouchedOrPod).flatMap((object): Difference[] => {
    const earlier = groupOf(before, object);
    const later = groupOf(after, object);
    const hasLostObject = earlier.uids.some((uid) => !later.uids.includes(uid));
    if (hasLostObject) {
      const hasSuccessor = later.uids.some((uid) => !earlier.uids.includes(uid));
      // A new version may delete what it no longer needs, but the loss of a Pod always counts.
      if (!hasSuccessor && !isPod(earlier)) return [];
      return [{ type: 'replaced', object, message: `${object}: was replaced` }];
    }
    const clean = cleanStates.map((state) => groupOf(state, object));
    const wasRandomValue = (field: FieldPath): boolean =>
      earlier.fields().has(field) && !isStatusPath(field) && variesIn(clean, field);
    return fieldsChangedBetween(earlier, later)
      .filter(wasRandomValue)
      .map((field) => {
        const message = `${object}: ${field} was generated again`;
        return { type: 'replaced', object, field, message };
      });
  });
}

/** Finds the objects whose last write was invalid, although no clean run had such a write. */
export function findRejected(
  requests: readonly RequestRecord[],
  cleanRequests: readonly RequestRecord[],
): Difference[] {
  // A conflict (409) or a 404 is part of normal work, so those attempts are left out.
  const writes = requests.filter(
    ({ verb, code }) => writeVerbs.includes(verb) && code !== 409 && code !== 404,
  );
  const lastWriteByObject = new Map(
    writes.map((record) => [formatKey(record.kind, record.namespace, record.name), record]),
  );
  const occursInCleanRun = ({ path, code }: RequestRecord): boolean =>
    cleanRequests.some((record) => record.path === path && record.code === code);
  return [...lastWriteByObject]
    .filter(([, record]) => isRejected(record) && !occursInCleanRun(record))
    .map(([object, { verb, message = '' }]) => ({
      type: 'rejected',
      object,
      verb,
      reason: message,
      message: `${object}: ${verb} was rejected: ${message}`,
    }));
}

/**
 * Whether a clean run made the same write one step later, and did not write that object in the step
 * `index` itself. The write is then probably delayed work of the step, and not caused by the fault.
 * @param cleanRun The state after each step.
 */
export function isWriteOfNextStep(
  write: Difference,
  cleanRun: readonly State[],
  index: number,
): boolean {
  const writesOfStep = (stepIndex: number): Difference[] => {
    // A step leads from the state at `stepIndex - 1` to the next one in the list.
    const [before, after] = cleanRun.slice(stepIndex - 1);
    return before && after ? writesBetween(before, after) : [];
  };
  const isObjectWrittenInStep = writesOfStep(index).some(({ object }) => object === write.object);
  if (isObjectWrittenInStep) return false;
  return writesOfStep(index + 1).some((next) => identityOf(next) === identityOf(write));
}
