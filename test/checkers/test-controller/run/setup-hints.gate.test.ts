import { mkdirSync } from 'node:fs';
import { findSetupProblem } from '../../../../checkers/test-controller/run/setup-hints.ts';
import { writeFiles } from '../../../support/mock-servers/backend-server.ts';

it.each([
  ["Error: Cannot find module '/app/operater.js'", 'could not load its code'],
  ["ModuleNotFoundError: No module named 'kopf'", 'could not load its code'],
  ['connect ECONNREFUSED 127.0.0.1:8080', '$KUBECONFIG'],
])('findSetupProblem names the cause of "%s"', (line, hint) => {
  expect(findSetupProblem([line], { hasConnected: false }).hints).toEqual([
    expect.stringContaining(hint),
  ]);
});

it('findSetupProblem points to the CRDs beside a sample, and keeps one line of the log', async () => {
  const path = await writeFiles({});
  mkdirSync(path('config/crd/bases'), { recursive: true });
  const line = 'no matches for kind "A" in version "example.com/v1"';
  const find = (...files) =>
    findSetupProblem(['starting', line, line, 'stopping'], { files: files.map((it) => path(it)) });
  expect(find('config/samples/a.yaml')).toEqual({
    hints: [expect.stringMatching(/with -f, as in -f .*config.crd.bases\.$/)],
    line,
  });
  expect(find('config/samples/a.yaml', 'config/crd/bases/a.yaml').hints).toEqual([
    expect.stringMatching(/with -f\.$/),
  ]);
});

it('findSetupProblem names the missing object of the last error, and keeps only that line', () => {
  const log = ['starting', '12:00\tERROR\tsetup\t{"error": "Secret \\"cert\\" not found"}'];
  expect(findSetupProblem(log, { hasConnected: true })).toEqual({
    hints: [expect.stringContaining('Secret "cert"'), expect.stringContaining('--as-pod')],
    line: 'ERROR: setup: Secret "cert" not found',
  });
});
