// The rules are those of KEP-5284. http/filters/impersonate.test.ts tests them with RBAC.
import { describe, expect, it } from '@jest/globals';
import {
  authorizeImpersonation,
  isAdministrator,
} from '../../../../apiserver/auth/authorization/impersonation.js';
import { attributesOf, userOf } from '../attributes.js';

const allowing = (pattern) => ({
  authorize: ({ verb }) => ({ allowed: pattern.test(verb), reason: '' }),
});
const constrained = allowing(/^impersonate(-on)?:/);
const impersonate = (authorizer, target, sender) =>
  authorizeImpersonation(
    authorizer,
    attributesOf('list pods', sender),
    userOf('otto', [], target),
    true,
  );
const robot = 'system:serviceaccount:shop:robot';

describe('constrained impersonation', () => {
  it.each([
    [{ groups: [''] }, 'the empty string group'],
    [{ groups: ['system:masters'] }, 'the system:masters group'],
    [{ extra: { '': ['a'] } }, 'the empty string key in extra'],
    [{ extra: { scope: ['a'] } }, 'an invalid key in extra'],
    [{ extra: { 'example.com/A': ['a'] } }, 'a non-lowercase key in extra'],
    [{ extra: { 'example.com/a': ['a', ''] } }, 'the empty string value in extra'],
  ])('never allows %j', async (target, what) => {
    await expect(impersonate(constrained, target)).rejects.toThrow(
      `impersonating ${what} is not allowed`,
    );
  });

  it.each([
    { name: 'system:node:Not_Valid' },
    { name: `${robot}:more` },
    ...[robot, 'system:node:a'].flatMap((name) => [
      { name, uid: '1' },
      { name, groups: ['dev'] },
      { name, extra: { 'example.com/a': ['a'] } },
    ]),
  ])('has no mode for %j', async (target) => {
    await expect(impersonate(constrained, target)).rejects.toThrow('cannot impersonate resource');
  });

  it.each([
    [robot, ['b']],
    [robot, ['a', 'b']],
    ['anna', ['a']],
  ])('does not associate %s on %j with the node a', async (name, nodes) => {
    const sender = userOf(name, [], { extra: { 'authentication.kubernetes.io/node-name': nodes } });
    await expect(
      impersonate(allowing(/associated-node/), { name: 'system:node:a' }, sender),
    ).rejects.toMatchObject({ code: 403 });
  });

  it('does not make an administrator', async () => {
    const admin = userOf('admin', ['system:masters']);
    const impersonated = { ...admin, impersonation: { sender: userOf('anna'), target: admin } };
    const results = [admin, userOf('anna'), impersonated].map((user) =>
      isAdministrator(constrained, user),
    );
    expect(await Promise.all(results)).toEqual([true, false, false]);
    expect(await isAdministrator(allowing(/^impersonate$/), impersonated)).toBe(true);
  });
});

it('the verb impersonate is checked for each attribute of the user', async () => {
  const checks = [];
  function authorize({ verb, resource: { group, version, plural, subresource, namespace, name } }) {
    checks.push(
      [verb, group, version, plural, subresource, namespace, name].filter(Boolean).join(' '),
    );
    return { allowed: true };
  }
  await impersonate(
    { authorize },
    { name: robot, groups: ['dev'], uid: '1', extra: { scope: ['a'] } },
  );
  expect(checks).toEqual([
    'impersonate v1 serviceaccounts shop robot',
    'impersonate v1 groups dev',
    'impersonate authentication.k8s.io v1 userextras scope a',
    'impersonate authentication.k8s.io v1 uids 1',
  ]);
});
