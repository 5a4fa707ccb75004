// Tells the user what the controller did in the first clean run, long before the report does:
//
//   step 1 (apply db.yaml): created Secret, 3 x Pod; updated Database/status
//     This step looks stuck.
//     Cause: Pod default/db-0 is Pending: …
//     Try: Add a StorageClass fast with -f, …
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.js';
import { groupBy } from '../../append.js';
import type { Checkpoint } from '../compare/checkpoint.js';
import { isWatch, resourceNameOf } from '../model/request-records.js';
import { describeStep, type Step } from '../model/scenario.js';
import { describeSign, withDistinctCauses, type StuckStep } from './stuck-steps.js';

export function summarizeRun(
  checkpoints: readonly Checkpoint[],
  steps: readonly Step[],
  stuckSteps: readonly StuckStep[],
): string[] {
  const causes = withDistinctCauses(stuckSteps);
  const lines = steps.flatMap((step, index) => {
    const work = describeWork(checkpoints[index]?.requests ?? []);
    const wait = step.conditions.length > 0 ? '; the wait was met' : '';
    const sign = causes.find((it) => it.step === step)?.sign;
    const diagnosis = sign ? ['This step looks stuck.', ...describeSign(sign)] : [];
    return [`  ${describeStep(step)}: ${work}${wait}`, ...diagnosis.map((line) => `    ${line}`)];
  });
  const conclusion = causes.length === 0 ? ['  No step looks stuck.'] : [];
  return ['What the controller did in the first clean run:', ...lines, ...conclusion];
}

const pastTenses: Readonly<Record<string, string>> = {
  create: 'created',
  delete: 'deleted',
  deletecollection: 'deleted',
};

function describeWork(requests: readonly RequestRecord[]): string {
  const watched = [...new Set(requests.filter(isWatch).map(resourceNameOf))].sort();
  const writes = requests.filter(({ changed }) => changed === true);
  // A server-side apply that creates an object is a patch with the code 201.
  const byEffect = groupBy(writes, ({ verb, code }) =>
    code === 201 ? 'created' : (pastTenses[verb] ?? 'updated'),
  );
  return [
    ...(watched.length > 0 ? [`watches ${watched.join(', ')}`] : []),
    ...[...byEffect].map(([effect, records]) => `${effect} ${countKinds(records)}`),
    ...(writes.length === 0 ? ['changed nothing'] : []),
  ].join('; ');
}

function countKinds(writes: readonly RequestRecord[]): string {
  const byKind = groupBy(writes, ({ kind, subresource }) =>
    subresource === '' ? kind : `${kind}/${subresource}`,
  );
  return [...byKind]
    .map(([kind, records]) => {
      const { size } = new Set(records.map(({ namespace, name }) => `${namespace}/${name}`));
      return size === 1 ? kind : `${size} x ${kind}`;
    })
    .join(', ');
}
