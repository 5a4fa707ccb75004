// What a webhook's answer is taken for.
import { expect, it } from '@jest/globals';
import { answerOfKind } from '../../../apiserver/webhook-client/response-kind.js';

const kind = 'SubjectAccessReview';
const expected = { group: 'authorization.k8s.io', version: 'v1', kind };
const status = { allowed: false, denied: true };

it.each([
  [{ status }],
  [{ kind, status }],
  [{ apiVersion: 'authorization.k8s.io/v1', status }],
  [{ apiVersion: 'authorization.k8s.io/v1', kind, status }],
])('is what was asked for, unless it says otherwise: %j', (answer) => {
  expect(answerOfKind(answer, expected)).toBe(answer);
});

it('says nothing when it is null', () => {
  expect(answerOfKind(null, expected)).toEqual({});
});

it.each([
  [{ kind: 'Status' }, 'no kind "Status" is registered for version "authorization.k8s.io/v1"'],
  [{ apiVersion: 'v1' }, `no kind "${kind}" is registered for version "v1"`],
  [
    { apiVersion: 'authorization.k8s.io/v1beta1' },
    `converting (v1beta1.${kind}) to (v1.${kind}): unknown conversion`,
  ],
  [[], "couldn't get version/kind"],
])('is refused when it is something else: %j', (answer, why) => {
  expect(() => answerOfKind(answer, expected)).toThrow(why);
});
