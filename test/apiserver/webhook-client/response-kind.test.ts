// Tests how the apiVersion and kind of a webhook response are checked.
import { checkResponseKind } from '../../../apiserver/webhook-client/response-kind.ts';

const kind = 'SubjectAccessReview';
const expected = { group: 'authorization.k8s.io', version: 'v1', kind };
const status = { allowed: false, denied: true };

it.each([
  [{ status }],
  [{ kind, status }],
  [{ apiVersion: 'authorization.k8s.io/v1', status }],
  [{ apiVersion: 'authorization.k8s.io/v1', kind, status }],
])('accepts a response whose kind and version match or are omitted: %j', (response) => {
  expect(checkResponseKind(response, expected)).toBe(response);
});

it('treats null as an empty response', () => {
  expect(checkResponseKind(null, expected)).toEqual({});
});

it.each([
  [{ kind: 'Status' }, 'no kind "Status" is registered for version "authorization.k8s.io/v1"'],
  [{ apiVersion: 'v1' }, `no kind "${kind}" is registered for version "v1"`],
  [
    { apiVersion: 'authorization.k8s.io/v1beta1' },
    `converting (v1beta1.${kind}) to (v1.${kind}): unknown conversion`,
  ],
  [[], "couldn't get version/kind"],
])('rejects a response of another kind or version: %j', (response, why) => {
  expect(() => checkResponseKind(response, expected)).toThrow(why);
});
