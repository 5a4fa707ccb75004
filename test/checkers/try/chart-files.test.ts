import { expect, it } from '@jest/globals';
import { nextVersion } from '../../../checkers/try/steps/chart-files.js';

it.each([
  ['1.4.9', '1.4.10'],
  ['v1.4.9-rc1', 'v1.4.10-rc1'],
  ['24.04', '24.05'],
  ['3f9a1c2', '0f9a1c2'],
  ['0f9a1c2', '1f9a1c2'],
  ['sha-3f9a1c2', 'sha-4f9a1c2'],
  ['RELEASE.2024-01-16', 'RELEASE.2025-01-16'],
  ['latest', 'latest-1'],
  ['', ''],
])('nextVersion changes %j to %j', (version, next) => {
  expect(nextVersion(version)).toBe(next);
});
