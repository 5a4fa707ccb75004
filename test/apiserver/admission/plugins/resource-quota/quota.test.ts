import { readQuota } from '../../../../../apiserver/admission/plugins/resource-quota/quota.ts';

const hard = { pods: '1', secrets: '1' };

it.each([
  [{ hard, used: hard }, true],
  [{ hard, used: { pods: '1' } }, true],
  [{ hard: { ...hard, pods: '2' }, used: hard }, false],
  [undefined, false],
])('a quota with the status %j is observed: %s', (status, isObserved) => {
  expect(readQuota({ metadata: { name: 'a' }, spec: { hard }, status })).toMatchObject({
    name: 'a',
    isObserved,
  });
});
