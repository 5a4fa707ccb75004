import { expect, it } from '@jest/globals';
import { findSetupHints } from '../../../../checkers/test-controller/run/setup-hints.js';

it.each([
  ["Error: Cannot find module '/app/operater.js'", 'could not load its code'],
  ["ModuleNotFoundError: No module named 'kopf'", 'could not load its code'],
  ['connect ECONNREFUSED 127.0.0.1:8080', '$KUBECONFIG'],
])('findSetupHints names the cause of "%s"', (line, hint) => {
  expect(findSetupHints([line], { hasConnected: false })).toEqual([expect.stringContaining(hint)]);
});
