// Tokens through the life of the objects that they depend on. kube-apiserver caches a token for ten
// seconds, and accepts it for a minute after its object's deletionTimestamp. So that a run waits for
// those times only twice, all tokens go through each stage together. A round is one token.
import { pod } from '../../../../support/objects/objects.ts';
import { createNamespace } from '../admission-setup.ts';
import { observeDecision, remove } from '../authorization-setup.ts';
import { sometimes } from '../choices.ts';

const prefix = '/api/v1/namespaces/tokens';
const authentication = '/apis/authentication.k8s.io/v1';
const ownAudience = 'https://kubernetes.default.svc';
const bootstrapSecret = '0123456789abcdef';

const collections = {
  ServiceAccount: `${prefix}/serviceaccounts`,
  Node: '/api/v1/nodes',
  Secret: `${prefix}/secrets`,
  Pod: `${prefix}/pods`,
  Bootstrap: '/api/v1/namespaces/kube-system/secrets',
};

/** The kind that a token is bound to, and the kind whose object then changes. */
const dependencies = [
  ['Secret', 'Secret'],
  ['Pod', 'Pod'],
  ['Node', 'Node'],
  [undefined, 'ServiceAccount'],
  ['Pod', 'Node'],
  ['Secret', 'ServiceAccount'],
  ['Bootstrap', 'Bootstrap'],
];

function objectFor(kind, name) {
  const finalizers = ['example.com/a'];
  if (kind === 'Pod')
    return pod(name, { serviceAccountName: name, nodeName: name }, { finalizers });
  if (kind !== 'Bootstrap') return { metadata: { name, finalizers } };
  return {
    metadata: { name: `bootstrap-token-${name}`, finalizers },
    type: 'bootstrap.kubernetes.io/token',
    stringData: {
      'token-id': name,
      'token-secret': bootstrapSecret,
      'usage-bootstrap-authentication': 'true',
      'auth-extra-groups': 'system:bootstrappers:a',
    },
  };
}

const terminate = (gracePeriodSeconds) => (session, path) =>
  session.send({ method: 'DELETE', path, body: { gracePeriodSeconds } });

const changes = {
  terminated: terminate(0),
  draining: terminate(3000),
  removed: remove,
  async recreated(session, path, collection, object) {
    await remove(session, path);
    await session.send({ method: 'POST', path: collection, body: object });
  },
  labeled: (session, path) =>
    session.send({ method: 'PATCH', path, body: { metadata: { labels: { a: 'a' } } } }),
};

/** The first 35 rounds have each change to each dependency. */
function generateLife(random, round) {
  const [bound, changed] = dependencies[round % dependencies.length];
  const first = Object.keys(changes)[round % Object.keys(changes).length];
  const second = first === 'draining' ? 'terminated' : random.pick(Object.keys(changes));
  return { name: `t${String(round).padStart(5, '0')}`, bound, changed, stages: [first, second] };
}

const tokenRequest = ({ name, bound }, spec, reference) => ({
  method: 'POST',
  path: `${collections.ServiceAccount}/${name}/token`,
  body: {
    spec: {
      boundObjectRef: bound && { apiVersion: 'v1', kind: bound, name, ...reference },
      ...spec,
    },
  },
});

async function issue(session, random, life) {
  if (life.bound === 'Bootstrap') return `${life.name}.${bootstrapSecret}`;
  const audiences = random.pick([[], [], [ownAudience, 'vault'], ['vault']]);
  const { body } = await session.send(tokenRequest(life, { audiences }));
  return body.status.token;
}

async function* observeUses(session, random, life, stage) {
  const { token, bound, changed, stages } = life;
  const observe = (action, request) =>
    observeDecision(
      session,
      `${action}, bound to ${bound}, ${changed} ${stages} ${stage}`,
      request,
    );
  yield observe('use', {
    method: 'POST',
    path: `${authentication}/selfsubjectreviews`,
    body: {},
    token,
  });
  const audiences = random.pick([
    [],
    ['vault'],
    ['vault', ownAudience],
    ['other', 'vault', ownAudience],
  ]);
  yield observe(`review for ${audiences}`, {
    method: 'POST',
    path: `${authentication}/tokenreviews`,
    body: { spec: { token, audiences } },
  });
  if (bound === 'Bootstrap' || random.chance(0.5)) return;
  const spec = {
    expirationSeconds: random.pick([undefined, 599, 600, 3607]),
    audiences: random.pick([[], ['vault']]),
  };
  const reference = sometimes(random, 0.3, () =>
    random.pick([{ uid: 'other' }, { name: 't00001' }, { kind: 'ConfigMap' }]),
  );
  yield observe(`issue ${JSON.stringify([spec, reference])}`, tokenRequest(life, spec, reference));
}

async function* run(session, random, rounds) {
  await createNamespace(session, 'tokens');
  const lives = Array.from({ length: rounds }, (_, round) => generateLife(random, round));
  for (const life of lives) {
    for (const kind of new Set(['ServiceAccount', life.changed, life.bound ?? life.changed]))
      await session.setUp('POST', collections[kind], objectFor(kind, life.name));
    life.token = await issue(session, random, life);
  }
  await waitForCaches(session, 'm00000');
  for (const life of lives) yield* observeUses(session, random, life, 'at first');
  for (const stage of [0, 1]) {
    for (const { name, changed, stages } of lives) {
      const [collection, object] = [collections[changed], objectFor(changed, name)];
      await changes[stages[stage]](
        session,
        `${collection}/${object.metadata.name}`,
        collection,
        object,
      );
    }
    await waitForCaches(session, `m0000${stage + 1}`);
    for (const seconds of [11, 51]) {
      await session.elapse(seconds * 1000);
      for (const life of lives) yield* observeUses(session, random, life, `${stage} +${seconds} s`);
    }
  }
}

/** Waits until a new bootstrap token works, which kube-apiserver looks up only in a cache. */
async function waitForCaches(session, name) {
  await session.setUp('POST', collections.Bootstrap, objectFor('Bootstrap', name));
  await session.waitFor(
    { path: '/api', token: `${name}.${bootstrapSecret}` },
    ({ code }) => code === 200,
  );
}

const flags = { 'enable-bootstrap-token-auth': true };

export const tokenTopics = [
  {
    title: 'tokens and their bound objects',
    rounds: 35,
    hasManualTime: true,
    realFlags: flags,
    ourFlags: flags,
    run,
    mask: (line) => line.replace(/\bt\d{5}\b/g, '<name>'),
  },
];
