import { authorizationError } from '../../../../apiserver/auth/authorization/authorizer.ts';
import { deniedPermissionOf } from '../../../../apiserver/auth/authorization/denial.ts';
import { attributesOf } from '../attributes.ts';

it.each([
  ['get /metrics', 'forbidden: User "anna" cannot get path "/metrics": why', {}],
  [
    'list pods',
    'pods is forbidden: User "anna" cannot list resource "pods" in API group "" at the cluster scope: why',
    { kind: 'pods' },
  ],
  [
    'get jobs.batch/status shop/a',
    'jobs.batch "a" is forbidden: User "anna" cannot get resource "jobs/status" in API group "batch" in the namespace "shop": why',
    { name: 'a', group: 'batch', kind: 'jobs' },
  ],
])('the denial of %s names the missing permission', (line, message, details) => {
  const error = authorizationError(attributesOf(line), { reason: 'why' });
  expect([error.code, error.reason, error.message, error.details]).toEqual([
    403,
    'Forbidden',
    message,
    details,
  ]);
  expect(deniedPermissionOf(error)).toBe(line.split(' ', 2).join(' '));
});

it("an authorizer's failure is an internal error", () => {
  expect(authorizationError(attributesOf('get /api'), { error: 'down' })).toMatchObject({
    code: 500,
    reason: 'InternalError',
    message: 'Internal Server Error: "/api": down',
  });
});
