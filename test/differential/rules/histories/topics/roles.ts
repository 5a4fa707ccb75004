// Seeded roles and bindings. Each round changes some of them, and sends requests that they grant or
// narrowly miss.
import { createNamespace } from '../admission-setup.ts';
import {
  binding,
  observeAccess,
  observeDecision,
  parseResource,
  rbacCollectionOf,
  rbacGroup,
  remove,
  replace,
  role,
  waitForRbac,
} from '../authorization-setup.ts';
import { several, someOf, sometimes } from '../choices.ts';

const requestsPerRound = 40;
const scopes = ['east', 'west', undefined];
const names = ['a', 'b'];
const robot = 'system:serviceaccount:east:default';
const users = [
  { name: 'bob', groups: ['editors'] },
  { name: 'bob' },
  { name: 'editors', groups: ['bob'] },
  { name: robot },
  { name: 'system:serviceaccount:west:default' },
];
const verbs = ['get', 'list', 'create', 'update', 'patch', 'delete', 'deletecollection'];
const resources = [
  'pods',
  'pods/status',
  'deployments.apps',
  'deployments.apps/status',
  'namespaces',
];
const urls = ['/debug', '/debug/a', '/debugger'];

function generateRule(random, namespace) {
  if (namespace === undefined && random.chance(0.2))
    return {
      verbs: someOf(random, 2, ['get', 'post', '*']),
      nonResourceURLs: someOf(random, 2, [...urls, '/debug/*', '/debug*', '*']),
    };
  const resourceNames = sometimes(random, 0.3, () => someOf(random, 2, [...names, 'east', '*']));
  if (random.chance(0.15))
    return {
      verbs: [random.pick(['bind', 'escalate'])],
      apiGroups: [rbacGroup],
      resources: someOf(random, 2, ['roles', 'clusterroles']),
      resourceNames,
    };
  return {
    verbs: random.chance(0.3) ? ['*'] : someOf(random, 6, verbs),
    apiGroups: someOf(random, 3, ['', 'apps', '*']),
    resources: someOf(random, 5, [
      'pods',
      'pods/status',
      'pods/*',
      '*/status',
      'deployments',
      'namespaces',
      '*',
    ]),
    resourceNames,
  };
}

const generateRole = (random, metadata, maxRules = 3) =>
  role(
    metadata,
    several(random, maxRules, () => generateRule(random, metadata.namespace)),
  );

function generateBinding(random, metadata) {
  const kind = random.pick(['ClusterRole', role(metadata).kind]);
  const subjects = someOf(random, 5, [
    { kind: 'User', name: 'bob' },
    { kind: 'User', name: robot },
    { kind: 'Group', name: 'editors' },
    { kind: 'Group', name: 'system:serviceaccounts:west' },
    { kind: 'ServiceAccount', name: 'default', namespace: 'west' },
    { kind: 'ServiceAccount', name: 'default', namespace: metadata.namespace ? undefined : 'east' },
  ]);
  return binding(metadata, { kind, name: random.pick(names) }, subjects);
}

function generateAttributes(random) {
  if (random.chance(0.15)) return { verb: random.pick(['get', 'post']), path: random.pick(urls) };
  return {
    verb: random.pick(verbs),
    ...parseResource(random.pick(resources)),
    namespace: random.pick(scopes),
    name: random.pick([...names, undefined]),
  };
}

function generateRequest(random) {
  const namespace = random.pick(['east', 'west']);
  const [prefix, plural] = random.pick([
    ['/api/v1', 'pods'],
    ['/apis/apps/v1', 'deployments'],
  ]);
  const collection = `${prefix}/namespaces/${namespace}/${plural}`;
  const name = random.pick(names);
  const selector = random.pick(['', `?fieldSelector=metadata.name%3D${name}`]);
  return random.pick([
    { path: `/api/v1/namespaces/${namespace}` },
    { path: `${prefix}/${plural}${selector}` },
    { path: collection + selector },
    { path: `${collection}/${name}` },
    { method: 'DELETE', path: collection + selector },
    { method: 'DELETE', path: `${collection}/${name}` },
    { method: 'PATCH', path: `${collection}/${name}/status`, body: {} },
  ]);
}

/** Every user may write roles and bindings, so only the check for escalation denies these. */
function generateGrant(random, storedRules) {
  const metadata = { name: random.pick([...names, 'c']), namespace: random.pick(scopes) };
  const object = random.pick([generateRole, generateBinding])(random, metadata, 1);
  // A stored rule is often one that the user has, or has apart from its names.
  if (object.rules && random.chance(0.7))
    object.rules = [
      { ...random.pick(storedRules), ...(random.chance(0.3) && { resourceNames: undefined }) },
    ];
  if (object.kind === 'ClusterRole' && random.chance(0.2))
    Object.assign(object, {
      rules: [],
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: { a: 'a' } }] },
    });
  const collection = rbacCollectionOf(object);
  const path = `${collection}/${metadata.name}?dryRun=All`;
  const body = { apiVersion: `${rbacGroup}/v1`, ...object };
  return random.pick([
    { method: 'POST', path: `${collection}?dryRun=All`, body },
    { method: 'PUT', path, body },
    { method: 'PATCH', path: `${path}&fieldManager=a&force=true`, patchType: 'apply', body },
    {
      method: 'PATCH',
      path,
      body: { metadata: random.pick([{ labels: { a: 'a' } }, { finalizers: ['example.com/a'] }]) },
    },
  ]);
}

async function observeRules(session, user, namespace, context) {
  const path = '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews';
  const { code, body } = await session.send({
    method: 'POST',
    path,
    user,
    body: { spec: { namespace } },
  });
  const { resourceRules, nonResourceRules, incomplete } = body.status;
  const rules = [...resourceRules, ...nonResourceRules].map((rule) =>
    Object.entries(rule)
      .sort()
      .map(([, values]) => values)
      .join(' '),
  );
  return {
    input: `rules of ${JSON.stringify(user)} in ${namespace}`,
    context,
    lines: [`code ${code}`, `incomplete ${incomplete}`, ...rules],
  };
}

async function grant(session, metadata, rules, subject) {
  const granted = role(metadata, rules);
  for (const object of [
    granted,
    binding(metadata, { kind: granted.kind, name: metadata.name }, [subject]),
  ])
    await replace(session, rbacCollectionOf(object), object);
}

async function* runRoles(session, random, rounds) {
  for (const namespace of ['east', 'west']) await createNamespace(session, namespace);
  const writeRoles = {
    verbs: ['create', 'update', 'patch'],
    apiGroups: [rbacGroup],
    resources: ['*'],
  };
  await grant(session, { name: 'authors' }, [writeRoles], {
    kind: 'Group',
    name: 'system:authenticated',
  });
  const slots = scopes.flatMap((namespace) => names.map((name) => ({ name, namespace })));
  const stored = {};
  for (let round = 0; round < rounds; round++) {
    for (const object of slots.flatMap((slot) => [
      generateRole(random, slot),
      generateBinding(random, slot),
    ])) {
      if (round > 0 && random.chance(0.5)) continue;
      const collection = rbacCollectionOf(object);
      const path = `${collection}/${object.metadata.name}`;
      stored[path] = sometimes(random, 0.85, () => object);
      await (stored[path] ? replace(session, collection, object) : remove(session, path));
    }
    await waitForRbac(session);
    const context = JSON.stringify(Object.values(stored));
    const storedRules = Object.values(stored).flatMap((object) => object?.rules ?? []);
    yield observeRules(session, random.pick(users), random.pick(['east', 'west']), context);
    for (let count = 1; count < requestsPerRound; count++) {
      const user = random.pick(users);
      if (random.chance(0.5))
        yield observeAccess(session, user, generateAttributes(random), context);
      else {
        const request = {
          user,
          ...random.pick([generateRequest, generateGrant, generateGrant])(random, storedRules),
        };
        yield observeDecision(session, JSON.stringify(request), { ...request, context });
      }
    }
  }
}

/** The values of each impersonation header, with the resource that authorizes it. */
const identityHeaders = [
  [
    'User',
    'users',
    [
      'bob',
      'system:anonymous',
      'system:node:a',
      'system:serviceaccount:east',
      'system:serviceaccount:east:A',
    ],
  ],
  [
    'Group',
    'groups',
    ['editors', 'system:masters', 'system:authenticated', 'system:unauthenticated'],
  ],
  ['Uid', 'uids', ['1', '2']],
  ['Extra-Scopes', 'userextras/scopes', ['read', 'write']],
  ['Extra-example.com%2fteam', 'userextras/example.com/team', ['read', 'a']],
];

const generateImpersonationRules = (random) =>
  [...identityHeaders, ['User', 'serviceaccounts', names]].map(([header, resource, values]) => {
    const [right, wrong] = ['User', 'Group'].includes(header)
      ? ['', 'authentication.k8s.io']
      : ['authentication.k8s.io', ''];
    return {
      verbs: [random.chance(0.9) ? 'impersonate' : 'get'],
      apiGroups: [random.chance(0.9) ? right : wrong],
      resources: [resource],
      resourceNames: sometimes(random, 0.5, () => someOf(random, values.length, values)),
    };
  });

function generateIdentity(random) {
  const headers = {};
  for (const [header, , values] of identityHeaders)
    if (random.chance(header === 'User' ? 0.95 : 0.3))
      headers[`Impersonate-${header}`] = someOf(
        random,
        ['User', 'Uid'].includes(header) ? 1 : 2,
        values,
      );
  if (random.chance(0.35))
    headers['Impersonate-User'] =
      `system:serviceaccount:${random.pick(['east', 'west'])}:${random.pick(names)}`;
  return headers;
}

async function* runImpersonation(session, random, rounds) {
  await createNamespace(session, 'east');
  const { status } = await session.setUp(
    'POST',
    '/api/v1/namespaces/east/serviceaccounts/default/token',
    { spec: {} },
  );
  const whoAmI = {
    method: 'POST',
    path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    body: {},
  };
  for (let round = 0; round < rounds; round++) {
    const rules = [generateImpersonationRules(random), generateImpersonationRules(random)];
    for (const [index, namespace] of [undefined, 'east'].entries())
      await grant(session, { name: 'impersonator', namespace }, rules[index], {
        kind: 'User',
        name: robot,
      });
    await waitForRbac(session);
    for (let count = 0; count < requestsPerRound; count++) {
      const request = random.chance(0.8) ? whoAmI : { path: '/api/v1/namespaces/east/pods' };
      const headers = generateIdentity(random);
      yield observeDecision(session, `${request.path} ${JSON.stringify(headers)}`, {
        ...request,
        headers,
        token: status.token,
        context: JSON.stringify(rules),
      });
    }
  }
}

/** kube-apiserver visits bindings in no fixed order, and names the first that allows a request. */
const maskBindingOrder = (line) =>
  line
    .replace(/(allowed by \w+) .*/, '$1')
    .replace(/\[((?:cluster)?role\.rbac.*)\]/, (_, errors) => errors.split(', ').sort().join(', '))
    .replaceAll(rbacGroup, 'rbac');

/** kube-apiserver checks the extra keys in no fixed order, and names the first that is denied. */
const maskExtraOrder = (line) =>
  line.replace(/^(Forbidden: userextras\S+) "\w+"(.*"userextras)[^"]+/, '$1$2');

export const roleTopics = [
  {
    title: 'seeded roles and bindings',
    rounds: 20,
    quickCases: 80,
    run: runRoles,
    mask: maskBindingOrder,
  },
  { title: 'seeded impersonation', rounds: 8, run: runImpersonation, mask: maskExtraOrder },
];
