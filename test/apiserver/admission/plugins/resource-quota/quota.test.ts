import { expect, it } from '@jest/globals';
import { readQuota } from '../../../../../apiserver/admission/plugins/resource-quota/quota.js';

const hard = { pods: '1', secrets: '1' };

it.each([
  [{ hard, used: hard }, true],
  [{ hard, used: { pods: '1' } }, false],
  [{ hard: { ...hard, pods: '2' }, used: hard }, false],
  [undefined, false],
])('a quota with the status %j is counted: %s', (status, isCounted) => {
  expect(readQuota({ metadata: { name: 'a' }, spec: { hard }, status })).toMatchObject({
    name: 'a',
    isCounted,
  });
});
