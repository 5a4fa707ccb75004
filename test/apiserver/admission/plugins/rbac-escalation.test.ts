// The cases follow "Privilege escalation prevention and bootstrapping" in the documentation of RBAC.
import { rbacEscalationCheck } from '../../../../apiserver/admission/plugins/rbac-escalation.ts';
import { fullAuthority } from '../../../../apiserver/auth/authorization/authorizer.ts';
import { deniedPermissionOf } from '../../../../apiserver/auth/authorization/denial.ts';
import { permitting, runAdmission } from './admit.ts';
import { userOf } from '../../auth/attributes.ts';

const group = 'rbac.authorization.k8s.io';
const role = { rules: fullAuthority };
const aggregated = { aggregationRule: { clusterRoleSelectors: [{}] } };
const bindingOf = (kind) => ({ roleRef: { kind, name: 'all' } });

/** The user `root` holds all rules cluster-wide, and `owner` holds them in the namespace `shop`. */
function run(line, object, { permissions = [], resolved, ...fields } = {}) {
  const holds = ({ name }, namespace) => namespace === { root: '', owner: 'shop' }[name];
  const rbac = {
    effectiveRules: (user, namespace) => ({
      rules: holds(user, namespace) ? fullAuthority : [],
      missing: [],
      ...resolved,
    }),
    rulesOfRole: ({ namespace = 'shop' }) => (namespace === 'shop' ? fullAuthority : undefined),
  };
  const namespace = line.includes('cluster') ? undefined : 'shop';
  return runAdmission(rbacEscalationCheck(permitting(...permissions), rbac), `${line}.${group}`, {
    object,
    namespace,
    ...fields,
  });
}

it.each([
  ['roles', role, 'escalate roles', 'shop/', 'owner'],
  ['clusterroles', role, 'escalate clusterroles', '', 'root'],
  ['clusterroles', aggregated, 'escalate clusterroles', '', 'root'],
  ['rolebindings', bindingOf('Role'), 'bind roles', 'shop/all', 'owner'],
  ['clusterrolebindings', bindingOf('ClusterRole'), 'bind clusterroles', 'all', 'root'],
])(
  'creating %s needs the rules or a special verb, case %#',
  async (plural, object, action, key, holder) => {
    const create = (options) => run(`CREATE ${plural}`, object, options);
    expect(deniedPermissionOf((await create()).error)).toBe(`${action}.${group}`);
    for (const options of [
      { permissions: [`${action}.${group} ${key}`] },
      { user: userOf(holder) },
      { user: userOf('a', ['system:masters']) },
    ])
      expect((await create(options)).verdict).toBe('admitted');
  },
);

it.each([
  ['DELETE roles', undefined, {}],
  ['CREATE roles.other', role, {}],
  ['CREATE rolebindings', {}, {}],
  ['UPDATE roles', role, { oldObject: {}, user: userOf('owner') }],
])('%s is no escalation, case %#', async (line, object, options) => {
  expect((await run(line, object, options)).verdict).toBe('admitted');
});

it.each([
  [{}, ''],
  [{ missing: [{ name: 'gone' }] }, `; resolution errors: [roles.${group} "gone" not found]`],
  [{ hasMore: true }, '; the user holds more rules than are compared'],
])('the denial lists each missing rule, for a user with %j', async (resolved, suffix) => {
  expect((await run('CREATE roles', role, { resolved })).verdict.split('\n')).toEqual([
    'user "anna" (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently held:',
    '{APIGroups:["*"], Resources:["*"], Verbs:["*"]}',
    `{NonResourceURLs:["*"], Verbs:["*"]}${suffix}`,
  ]);
});

it.each([
  [[], [], 'user "anna"'],
  [['system:masters'], [], 'admitted'],
  [[], ['impersonate users owner'], 'admitted'],
])('an impersonator in %j with %j creates a Role: %s', async (groups, permissions, expected) => {
  const target = userOf('owner', []);
  const user = { ...target, impersonation: { sender: userOf('anna', groups), target } };
  expect((await run('CREATE roles', role, { user, permissions })).verdict).toContain(expected);
});
