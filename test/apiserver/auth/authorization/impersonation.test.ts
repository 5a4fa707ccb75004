// The rules are those of KEP-5284. http/filters/impersonate.gate.test.ts tests them with RBAC.
import {
  authorizeImpersonation,
  isAdministrator,
  requireAuthorized,
  withImpersonatorCheck,
} from '../../../../apiserver/auth/authorization/impersonation.ts';
import { attributesOf, userOf } from '../attributes.ts';
import { deniedPermissionOf } from '../../../../apiserver/auth/authorization/denial.ts';
import { permitting } from '../../admission/plugins/admit.ts';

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
    'impersonate authentication.k8s.io v1 uids 1',
    'impersonate v1 groups dev',
    'impersonate authentication.k8s.io v1 userextras scope a',
  ]);
});

it.each([
  [true, 'uids'],
  [false, 'groups'],
])('if constrained impersonation is %s, a denial names the %s first', async (isOn, plural) => {
  const authorize = ({ verb, resource }) => ({
    allowed: verb === 'impersonate' && resource.plural === 'users',
    reason: '',
  });
  const target = userOf('otto', ['dev'], { uid: '1' });
  await expect(
    authorizeImpersonation({ authorize }, attributesOf('list pods'), target, isOn),
  ).rejects.toThrow(`cannot impersonate resource "${plural}"`);
});

describe('a mode of constrained impersonation', () => {
  const sender = userOf(robot, [], { extra: { 'authentication.kubernetes.io/node-name': ['a'] } });
  const group = 'authentication.k8s.io';

  it.each([
    ['associated-node', { name: 'system:node:a' }, [`nodes.${group} *`], ['system:nodes']],
    ['arbitrary-node', { name: 'system:node:b' }, [`nodes.${group} b`], ['system:nodes']],
    [
      'serviceaccount',
      { name: robot },
      [`serviceaccounts.${group} shop/robot`],
      ['system:serviceaccounts', 'system:serviceaccounts:shop'],
    ],
    [
      'user-info',
      { groups: ['dev'], extra: { 'a.io/b': ['c'] } },
      [`users.${group} otto`, `groups.${group} dev`, `userextras.${group}/a.io/b c`],
      ['dev'],
    ],
  ])(
    '%s needs each of its permissions, and names the one that is missing',
    async (mode, target, identity, groups) => {
      const permissions = [
        `impersonate-on:${mode}:list pods `,
        ...identity.map((part) => `impersonate:${mode} ${part}`),
      ];
      const authorize = jest.fn(permitting(...permissions).authorize);
      expect(await impersonate({ authorize }, target, sender)).toMatchObject({
        groups: [...groups, 'system:authenticated'],
        impersonation: { sender, target, constraint: `impersonate:${mode}` },
      });
      expect(authorize).toHaveBeenCalledTimes(permissions.length);
      for (const [index, permission] of permissions.entries())
        expect(
          await impersonate(permitting(...permissions.toSpliced(index, 1)), target, sender).catch(
            deniedPermissionOf,
          ),
        ).toBe(permission.split(' ', 2).join(' '));
      await expect(impersonate(permitting(), target, sender)).rejects.toThrow(
        'cannot impersonate resource',
      );
    },
  );

  it.each([
    [{ groups: [''] }, 'groups'],
    [{ extra: { '': [] } }, 'userextras'],
  ])('reports %j as a denial for %s', async (target, plural) => {
    await expect(impersonate(constrained, target)).rejects.toThrow(
      `${plural}.${group} is forbidden`,
    );
  });

  it('is not considered if the feature is off', async () => {
    await expect(
      authorizeImpersonation(constrained, attributesOf('list pods'), userOf('otto', []), false),
    ).rejects.toThrow('cannot impersonate resource');
  });
});

describe('a further action of an impersonated user', () => {
  const target = userOf('otto', []);
  const action = attributesOf('get secrets', {
    ...target,
    impersonation: { sender: userOf('anna'), target },
  });

  it.each([
    [/^get$/, /^impersonate.*:/, ''],
    [/^list$/, /^impersonate.*:/, '"otto" cannot get'],
    [/./, /^impersonate:/, '"anna" cannot impersonate-on:user-info:get'],
  ])('with the verbs %s, and %s for the sender: %j', async (ofUser, ofSender, denial) => {
    const authorizer = {
      authorize: (check) =>
        allowing(check.user.name === 'anna' ? ofSender : ofUser).authorize(check),
    };
    expect((await withImpersonatorCheck(authorizer).authorize(action)).allowed).toBe(denial === '');
    expect(await requireAuthorized(authorizer, action).catch(({ message }) => message)).toEqual(
      denial ? expect.stringContaining(denial) : undefined,
    );
  });

  it('fails with an unexpected error of the authorizer, and is synchronous without impersonation', async () => {
    const checked = withImpersonatorCheck({
      authorize: ({ verb }) =>
        verb === 'get' ? { allowed: true } : Promise.reject(new Error('bug')),
    });
    await expect(checked.authorize(action)).rejects.toThrow('bug');
    expect(checked.authorize(attributesOf('get secrets'))).toEqual({ allowed: true });
  });
});

it('the verb impersonate for a user does not extend to groups', async () => {
  await expect(
    impersonate(permitting('impersonate users otto'), { groups: ['dev'] }),
  ).rejects.toThrow('cannot impersonate resource "groups"');
});
