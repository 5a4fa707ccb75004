// The reasons and limits of RbacAuthorizer, and changes of roles during a decision.
import { RbacAuthorizer } from '../../../../../apiserver/auth/authorization/rbac/rbac-authorizer.ts';
import { chargeIteration } from '../../../../../runtime/scheduler/yield.ts';
import { attributesOf } from '../../attributes.ts';
import { createInformerDeps } from '../../informer-deps.ts';

const roleOf = (...verbs) => ({
  rules: verbs.map((verb) => ({ verbs: [verb], apiGroups: [''], resources: ['pods'] })),
});
const bindingOf = (name, kind = 'ClusterRole') => ({
  roleRef: { kind, name },
  subjects: [{ kind: 'User', name: 'anna' }],
});
const numbered = (length) => Array.from({ length }, (_, index) => `${index}`);
const request = attributesOf('get pods shop/a');
const notFound = (name) => `clusterrole.rbac.authorization.k8s.io "${name}" not found`;

async function open(roles) {
  const [rbac, deps] = [new RbacAuthorizer(), createInformerDeps()];
  rbac.start(deps);
  await expect(rbac.authorize(request)).resolves.toEqual({ allowed: false, reason: '' });
  for (const [name, role] of Object.entries(roles)) {
    deps.set('clusterroles', name, role);
    deps.set('clusterrolebindings', name, bindingOf(name));
  }
  return { rbac, set: deps.set };
}

describe('RbacAuthorizer', () => {
  it('names the binding, the role and the subject that allow a request', async () => {
    const { rbac, set } = await open({ a: roleOf('list') });
    set('roles', 'shop/a', roleOf('get'));
    set('rolebindings', 'shop/b', bindingOf('a', 'Role'));
    expect(
      ['list pods', 'get pods shop/a', 'get /api'].map(
        (line) => rbac.authorize(attributesOf(line)).reason,
      ),
    ).toEqual([
      'RBAC: allowed by ClusterRoleBinding "a" of ClusterRole "a" to User "anna"',
      'RBAC: allowed by RoleBinding "b/shop" of Role "a" to User "anna"',
      '',
    ]);
  });

  it('lists the rules of a user, and up to 100 missing roles', async () => {
    const { rbac } = await open({
      a: roleOf('get'),
      ...Object.fromEntries(numbered(101).map((name) => [name])),
    });
    expect(await rbac.rulesOf(request.user, '')).toMatchObject({
      ...roleOf('get'),
      missing: `[${numbered(100).map(notFound).join(', ')}]`,
      hasMore: false,
    });
  });

  it('stops listing rules at half a million strings', async () => {
    const large = { rules: [{ resourceNames: Array(249_994).fill('a') }] };
    const { rbac } = await open({ a: large, b: large, c: roleOf('get') });
    const { rules, hasMore } = await rbac.rulesOf(request.user, '');
    expect([rules.length, hasMore]).toEqual([2, true]);
  });

  it.each([
    [499, false],
    [500, true],
  ])('in a busy iteration, yields for a role with %i rules: %s', async (count, yields) => {
    const { rbac } = await open({ a: roleOf(...numbered(count)) });
    chargeIteration(2);
    const decision = rbac.authorize(request);
    expect([decision instanceof Promise, (await decision).allowed]).toEqual([yields, false]);
  });

  it.each([
    ['its binding is deleted', ['clusterrolebindings', 'a', undefined], false],
    ['its role is deleted', ['clusterroles', 'a', undefined], false],
    ['its role loses the verb', ['clusterroles', 'a', roleOf('list')], false],
    ['its role keeps the verb', ['clusterroles', 'a', roleOf('list', 'get')], true],
  ])('follows the change if a decision is paused while %s', async (_, change, expected) => {
    const { rbac, set } = await open({ a: roleOf('get', ...numbered(500)) });
    chargeIteration(2);
    const decision = rbac.authorize(request);
    set(...change);
    expect((await decision).allowed).toBe(expected);
  });

  it('allows a paused request although other roles change all the time', async () => {
    const { rbac, set } = await open({ a: roleOf('get', ...numbered(500)) });
    // The authorizer reads the verb for each rule, so that every evaluation sees a change.
    const attributes = {
      ...request,
      get verb() {
        set('clusterroles', 'other', undefined);
        return 'get';
      },
    };
    expect((await rbac.authorize(attributes)).allowed).toBe(true);
  });
});
