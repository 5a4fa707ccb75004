// Builds the "Checked" and "Not checked" sections of the report. The first lists the faults that
// were applied, as in `create Secret default/db in step 1: crash, lost-response`. Whatever the
// comparison leaves out has a line in the second: ignored fields, varying fields and masked values.
import { append } from '../../../runtime/collections/collections.ts';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { canSeeBusyProcesses } from '../../command.ts';
import type { Coverage } from '../../report.ts';
import type { Expectation } from '../compare/expectation.ts';
import { findVaryingFields } from '../compare/compare.ts';
import { choicesAddedBy } from '../faults/catalog.ts';
import type { PlannedRun } from '../faults/fault.ts';
import type { FaultSelection } from '../faults/selection.ts';
import { findWrites } from '../faults/write-points.ts';
import type { Subject } from '../model/difference.ts';
import { isServerTime, isWholeItems, wholeObject, type FieldPath } from '../model/field-path.ts';
import { maskDescriptions, masks } from '../model/masks.ts';
import type { ObjectKey } from '../model/object-key.ts';
import { formatIgnoreRule } from '../model/rule-flags.ts';
import { describeStep, type Scenario, type Step } from '../model/scenario.ts';
import type { ObjectGroup } from '../model/state.ts';
import type { SweepRun } from '../model/types.ts';

export interface CoverageInput {
  readonly expectation: Expectation;
  readonly scenario: Scenario;
  /** Each planned fault with its result. */
  readonly runs: ReadonlyMap<PlannedRun, SweepRun>;
  readonly selection: FaultSelection;
  /** The objects and fields in which a run with a fault has differed from the expectation. */
  readonly differing: readonly Subject[];
}

const undetectedComputingLine =
  'whether the controller was still computing when a step ended, which only Linux shows; raise --quiet-period for a slow one';

const joinUnique = (items: readonly string[]): string => [...new Set(items)].join(', ');

/** Returns a line that lists the items, or no line if there are none. */
const lineFor = (items: readonly string[], format: (list: string) => string): string[] =>
  items.length === 0 ? [] : [format(joinUnique(items))];

export function describeCoverage(input: CoverageInput): Coverage {
  const { expectation, scenario, runs, selection, differing } = input;
  const { steps, ignore, unlistedFiles = [] } = scenario;
  return {
    checked: describeChecked(runs),
    notChecked: [
      ...describeQuickPlan([...runs.keys()]),
      ...lineFor(unlistedFiles, (it) => `${it}, which the samples' kustomization does not list`),
      ...(selection.replay === undefined ? describeUnselected(selection) : []),
      ...describeUndecided(runs),
      'the status that built-in controllers write, leader election records, and the order of most lists',
      ...describeUntestedWrites(expectation, steps),
      ...describeVarying(expectation, steps, differing),
      ...lineFor(ignore.map(formatIgnoreRule), (it) => `what is ignored on request: ${it}`),
      ...describeMasks(expectation, steps),
      ...(canSeeBusyProcesses ? [] : [undetectedComputingLine]),
    ],
  };
}

/** Lists the faults of the runs that passed or failed, which a run does only if its fault fired. */
function describeChecked(runs: CoverageInput['runs']): string[] {
  const faultsByPlace = new Map<string, string[]>();
  for (const [{ step, write, fault }, { result }] of runs) {
    const place =
      write === undefined ? describeStep(step) : `${write.label} in step ${step.number}`;
    if (result === 'passed' || result === 'failed') append(faultsByPlace, place, fault.name);
  }
  return [...faultsByPlace].map(([place, names]) => `${place}: ${joinUnique(names)}`);
}

function describeQuickPlan(plan: readonly PlannedRun[]): string[] {
  const omitted = plan.filter(({ similarRunId }) => similarRunId !== undefined);
  const shortened = plan.filter(({ lastIndex }) => lastIndex !== undefined);
  return [
    ...lineFor(
      omitted.map(({ fault }) => fault.name),
      (it) =>
        `${it} (${pluralize(omitted.length, 'run')}), because --quick performs similar runs instead`,
    ),
    ...lineFor(
      shortened.map(({ fault }) => fault.name),
      (it) => `the steps after the fault, which --quick leaves out for ${it}`,
    ),
  ];
}

function describeUnselected({ choices }: FaultSelection): string[] {
  return (['default', 'all'] as const).flatMap((set) => {
    const omitted = choicesAddedBy(set).filter((choice) => !choices.has(choice));
    return lineFor(
      omitted.map(({ name }) => name),
      (it) => `${it}, which --faults ${set} adds`,
    );
  });
}

/**
 * Lists the runs that neither passed nor failed. A run that was skipped because similar writes were
 * tested (`sampledOut`) is left out, because the report names it elsewhere.
 */
function describeUndecided(runs: CoverageInput['runs']): string[] {
  const faultsByReason = new Map<string, string[]>();
  for (const [{ fault }, { result, reason, sampledOut }] of runs) {
    if (result === 'not-applicable') append(faultsByReason, reason, fault.name);
    if (result === 'inconclusive') append(faultsByReason, 'no attempt was conclusive', fault.name);
    if (result === 'not-run' && !sampledOut)
      append(faultsByReason, 'the sweep ended early', fault.name);
  }
  return [...faultsByReason].map(
    ([reason, names]) =>
      `${joinUnique(names)} (${pluralize(names.length, 'run')}), because ${reason}`,
  );
}

/**
 * Lists the steps to which the controller did not react, and the writes that got no fault because
 * only some clean runs sent them.
 */
function describeUntestedWrites(expectation: Expectation, steps: readonly Step[]): string[] {
  return steps.flatMap((step, index) => {
    if (step.isRecreation === true) return [];
    const { points: repeatable, unrepeatable } = findWrites(expectation, index);
    const asksForWork = step.action.type === 'apply' || step.action.type === 'patch';
    if (asksForWork && repeatable.length + unrepeatable.length === 0)
      return [`a reaction to ${describeStep(step)}, in which the controller changed nothing`];
    return unrepeatable.map(
      (write) => `${write} in step ${step.number}, which only some clean runs sent`,
    );
  });
}

interface VaryingField {
  readonly step: Step;
  readonly object: ObjectKey;
  /** A path, or `wholeObject` if the clean runs differ in how many such objects exist. */
  readonly field: FieldPath;
}

function listVaryingFields(expectation: Expectation, steps: readonly Step[]): VaryingField[] {
  return steps.flatMap((step, index) =>
    [...findVaryingFields(expectation.states(index))].flatMap(([object, fields]) =>
      fields.map((field) => ({ step, object, field })),
    ),
  );
}

/**
 * A varying field can still be reported as a difference, as when a password is lost or generated
 * again. Calling it unchecked would contradict that report, so its line is more specific.
 */
function describeVarying(
  expectation: Expectation,
  steps: readonly Step[],
  differing: readonly Subject[],
): string[] {
  const varying = listVaryingFields(expectation, steps);
  const isReported = ({ object, field }: VaryingField): boolean =>
    differing.some((it) => it.object === object && (field === wholeObject || it.field === field));
  return [
    ...describeUnchecked(varying.filter((field) => !isReported(field))),
    ...describeVaryingButReported(varying.filter(isReported)),
  ];
}

function describeUnchecked(varying: readonly VaryingField[]): string[] {
  const fieldsByObject = new Map<string, string[]>();
  for (const { object, field } of varying)
    append(fieldsByObject, object, field === wholeObject ? 'its existence' : field);
  return [...fieldsByObject].map(
    ([object, fields]) => `masked in ${object}, as the clean runs differ: ${joinUnique(fields)}`,
  );
}

function describeVaryingButReported(varying: readonly VaryingField[]): string[] {
  const stepsBySubject = new Map<string, string[]>();
  for (const { step, object, field } of varying) {
    const subject =
      field === wholeObject
        ? `whether ${object} exists`
        : `the exact value of ${field} in ${object}`;
    append(stepsBySubject, subject, String(step.number));
  }
  return [...stepsBySubject].map(
    ([subject, numbers]) =>
      `${subject} after step ${joinUnique(numbers)}, as the clean runs differ`,
  );
}

/** Returns lines such as `the times in Secret default/stamp (data.at)`. */
function describeMasks(expectation: Expectation, steps: readonly Step[]): string[] {
  const objectsInFirstCleanRun = (stepIndex: number) =>
    expectation.states(stepIndex)[0]?.objects ?? [];
  // Only the objects that the controller or a step has written are compared at all.
  const groups = steps
    .flatMap((_, index) => [...objectsInFirstCleanRun(index)])
    .filter(([, group]) => group.isTouched);
  return [...maskDescriptions].flatMap(([mask, description]) => {
    const fieldsByObject = new Map<string, string[]>();
    for (const [object, group] of groups)
      for (const field of findFieldsWith(mask, group)) append(fieldsByObject, object, field);
    const places = [...fieldsByObject].map(
      ([object, fields]) => `${object} (${joinUnique(fields)})`,
    );
    return lineFor(places, (it) => `${description} in ${it}`);
  });
}

function findFieldsWith(mask: string, group: ObjectGroup): string[] {
  const fields: string[] = [];
  for (const [field, values] of group.fields()) {
    // A path such as `spec.tolerations[*] as a whole` has the values of the fields below it again.
    const repeatsOtherFields = isWholeItems(field);
    if (repeatsOtherFields || isServerTime(field)) continue;
    if ([field, ...values].some((text) => text.includes(mask))) fields.push(field);
  }
  // The name of a scheduled object, such as the Job of a CronJob, holds the time.
  if (mask === masks.time && group.isScheduled) fields.push('its name');
  return fields;
}
