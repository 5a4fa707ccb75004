// The warnings and notes that follow from the clean runs alone.
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import { isRejected, writeVerbs } from '../../cluster/test-controls/match.js';
import { isKind } from '../recorder.js';
import type { Note } from '../report.js';
import type { WarningType } from './acceptance.js';
import type { Baseline } from './baseline.js';
import { isWatch, resourceNameOf } from './request-records.js';
import type { Checkpoint } from './clean-step.js';
import { condenseLine, describeRequest, isErrorLine, shapeOfLine } from './evidence.js';
import { describeStep, type Step } from './scenario.js';

type Warning = Readonly<{ type: WarningType; message: string }>;

/** Finds what the last deletion of the scenario has left. */
export function findLeftovers(baseline: Baseline, steps: readonly Step[]): Warning[] {
  const index = steps.findLastIndex(({ isRecreation }) => isRecreation !== true);
  if (steps[index]?.action.type !== 'delete') return [];
  return baseline.runs.flatMap(({ 0: first, [index]: last }) => {
    const initial = first?.snapshot.histories.map(({ latest }) => latest.metadata.uid) ?? [];
    return (last?.snapshot.histories ?? []).flatMap((history): Warning[] => {
      const { uid, deletionTimestamp, finalizers = [] } = history.latest.metadata;
      if (last === undefined || !history.exists || !history.isTouched) return [];
      const key = baseline.keyOf(history, last.snapshot);
      if (deletionTimestamp !== undefined) {
        const message = `${key} is still terminating, with finalizers [${finalizers.join(', ')}]`;
        return [{ type: 'still-terminating', message }];
      }
      if (!history.isCreatedByController || initial.includes(uid)) return [];
      return [{ type: 'left-after-deletion', message: `${key} is left after the deletion` }];
    });
  });
}

/** Says why a sweep without findings may have tested little. */
export function findGaps(baseline: Baseline, steps: readonly Step[]): Note[] {
  const notes: Note[] = [];
  const reported = new Set<string>();
  for (const [index, step] of steps.entries()) {
    const signs = baseline.checkpoints(index).map((it) => findSignsOfFailure(it, baseline));
    const [sign] = signs.every(({ length }) => length > 0) ? (signs[0] ?? []) : [];
    if (sign === undefined || reported.has(shapeOfLine(sign))) continue;
    reported.add(shapeOfLine(sign));
    const message = `the clean runs look stuck in ${describeStep(step)}: ${sign}; assuming that this is the intended result`;
    notes.push({ assumption: 'clean-runs-stuck', message });
  }
  const { requests } = baseline;
  const written = baseline.runs.flat().flatMap(({ snapshot }) => snapshot.histories);
  const unwritten = requests
    .filter(isWatch)
    .filter((record) => !written.some((it) => (it.isTouched || it.isNew) && isKind(it, record)));
  const names = [...new Set(unwritten.map(resourceNameOf))].sort().join(', ');
  const message = `the controller watches ${names}, but nothing wrote any in the clean runs; assuming that the scenario need not get that far`;
  return names === '' ? notes : [...notes, { assumption: 'watched-never-written', message }];
}

const minRepeatedErrors = 3;

const isFailing = (condition: JsonObject): boolean =>
  /^(?:(?:Ready|Available|Reconciled|ReconcileSuccess|Synced)=False|(?:Degraded|Failed|Error|Stalled)=True)$/.test(
    `${getString(condition, 'type')}=${getString(condition, 'status')}`,
  );

function findSignsOfFailure({ snapshot, requests, log }: Checkpoint, baseline: Baseline): string[] {
  const conditions = snapshot.histories
    .filter(
      ({ exists, isTouched, latest }) => exists && isTouched && !latest.metadata.deletionTimestamp,
    )
    .flatMap((history) =>
      getObjects(history.latest, 'status', 'conditions')
        .filter(isFailing)
        .map((condition) => {
          const [type, status, reason] = ['type', 'status', 'reason'].map((it) =>
            getString(condition, it),
          );
          return `${baseline.keyOf(history, snapshot)} has ${type}=${status}${reason && ` (${reason})`}`;
        }),
    );
  const writes = requests.filter(({ verb }) => writeVerbs.includes(verb));
  const rejections = [...new Map(writes.map((record) => [describeRequest(record), record]))]
    .filter(([, record]) => isRejected(record) && record.code !== 409 && record.code !== 404)
    .map(([text, { message = '' }]) => `${text} is rejected: ${message}`);
  // Conflicts are part of normal work, and a controller retries them.
  const errors = log.filter(
    (line) => isErrorLine(line) && !/has been modified|already exists/.test(line),
  );
  const shapes = errors.map(shapeOfLine);
  const repeated = errors.findLast(
    (_, index) => shapes.filter((shape) => shape === shapes[index]).length >= minRepeatedErrors,
  );
  return [
    ...rejections,
    ...(repeated ? [`it keeps logging ${condenseLine(repeated)}`] : []),
    ...conditions,
  ];
}
