// Tests the fairness key under which a user's requests are queued.
import { fairnessKey } from '../../../apiserver/apimachinery/user-info.ts';

it.each([
  ['anna', 'anna'],
  ['system:serviceaccount:shop:a', 'system:serviceaccounts:shop'],
  ['system:serviceaccount:shop:b', 'system:serviceaccounts:shop'],
  ['system:serviceaccount:kube-system:a', 'system:serviceaccount:kube-system:a'],
])('%s has the fairness key %s', (name, expectedKey) => {
  expect(fairnessKey({ name, uid: '', groups: [], extra: {} })).toBe(expectedKey);
});
