// The other tests of moves are in baseline.gate.test.ts, which needs Helm and kustomize.
import { useFiles } from '../../../support/use-files.ts';
import { check } from '../check.ts';

it.each([
  ['an error', 'accepts', 'error', []],
  ['a warning', 'does not accept', 'warning', ['new.yaml:1 missing-field']],
])('the entry of %s %s an error in the moved object', async (_what, _verb, severity, found) => {
  const entry = {
    file: 'old.yaml',
    code: 'missing-field',
    severity,
    object: 'Pod/a',
    field: 'spec.containers[].image',
    count: 1,
  };
  useFiles({
    '.frontdesk-baseline.yaml': `accepted:\n  - ${JSON.stringify(entry)}\n`,
    'new.yaml': '{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a}]}}',
  });
  expect(await check()).toEqual(found);
});
