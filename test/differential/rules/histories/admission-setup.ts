// Installs the webhooks, policies and objects that the histories about admission need.
import { crd, crdVersion, namespace } from '../../../support/objects/objects.ts';

/** The user whose requests are compared. Authorization allows them all. */
export const alice = { name: 'alice', groups: ['system:masters'] };
export const onlyAlice = [{ name: 'user', expression: "request.userInfo.username == 'alice'" }];
export const everything = {
  operations: ['*'],
  apiGroups: ['*'],
  apiVersions: ['*'],
  resources: ['*/*'],
};

const withBetaPolicies = (minor) => ({
  realFlags: {
    'feature-gates': 'MutatingAdmissionPolicy=true',
    'runtime-config': 'admissionregistration.k8s.io/v1beta1=true',
  },
  // frontdesk serves no beta APIs, and this is the first release that has the kind in v1.
  ourFlags: {
    'kubernetes-version': '1.36',
    'feature-gates': `PodTopologyLabelsAdmission=${minor >= 35}`,
  },
});

/** The fields of a topic that uses MutatingAdmissionPolicy, which is a beta API before 1.36. */
export const withMutatingPolicies = {
  forRelease: (minor) => (minor < 36 ? withBetaPolicies(minor) : {}),
};

export const patchWith = (operations) => ({
  allowed: true,
  patchType: 'JSONPatch',
  patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
});
export const add = (path, value) => ({ op: 'add', path, value });

export async function createNamespace(session, name, labels) {
  await session.setUp('POST', '/api/v1/namespaces', namespace(name, { labels }));
  const account = { metadata: { name: 'default' }, automountServiceAccountToken: false };
  await session.setUp('POST', `/api/v1/namespaces/${name}/serviceaccounts`, account);
}

/** Creates a CRD with two versions, each with /status and /scale. */
export async function createWidgetCrd(session) {
  const widgets = crd('widgets', 'Widget');
  const scale = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };
  widgets.spec.versions = ['v1', 'v2'].map((name) => ({
    ...crdVersion(name),
    storage: name === 'v1',
    subresources: { status: {}, scale },
  }));
  await session.setUp('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', widgets);
  for (const path of ['/apis', '/apis/example.com/v1', '/apis/example.com/v2'])
    await session.waitFor({ path }, ({ body }) => JSON.stringify(body).includes('example.com/v'));
}

const group = '/apis/admissionregistration.k8s.io';

/** Only the probe of `configureAdmission` may match this rule. */
const probeRule = {
  operations: ['CREATE'],
  apiGroups: ['coordination.k8s.io'],
  apiVersions: ['v1'],
  resources: ['leases'],
};

/** Returns a webhook or policy of each type that leaves `id` and its type in the probe's response. */
function createMarkers(session, id) {
  const objectSelector = { matchLabels: { probe: id } };
  const matchConstraints = { resourceRules: [probeRule], objectSelector };
  const webhook = (name) => {
    session.handlers[name] = () => ({ allowed: true, warnings: [`${id}-${name}`] });
    return { name, rules: [probeRule], objectSelector };
  };
  const expression = `Object{spec: Object.spec{holderIdentity: '${id}-mutating-policy'}}`;
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
  const validations = [{ expression: 'false', message: `${id}-validating-policy` }];
  return {
    mutatingWebhooks: webhook('mutating-marker'),
    validatingWebhooks: webhook('validating-marker'),
    mutatingPolicies: { name: 'marker', matchConstraints, mutations, reinvocationPolicy: 'Never' },
    validatingPolicies: {
      name: 'marker',
      matchConstraints,
      validations,
      binding: { validationActions: ['Warn'] },
    },
  };
}

async function replaceWebhooks(session, phase, hooks) {
  const { url, caBundle } = session.webhook;
  const path = `${group}/v1/${phase}webhookconfigurations`;
  const webhooks = hooks.map(({ name, ...fields }) => ({
    name: `${name}.example.com`,
    clientConfig: { url: `${url}/${name}`, caBundle },
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    timeoutSeconds: 30,
    ...fields,
  }));
  await session.setUp('DELETE', path);
  await session.setUp('POST', path, { metadata: { name: 'webhooks' }, webhooks });
}

async function replacePolicies(session, phase, policies) {
  const { code } = await session.send({ path: `${group}/v1/${phase}admissionpolicies` });
  const prefix = `${group}/${code === 200 ? 'v1' : 'v1beta1'}/${phase}admission`;
  await session.setUp('DELETE', `${prefix}policybindings`);
  await session.setUp('DELETE', `${prefix}policies`);
  for (const { name, binding, ...spec } of policies) {
    const metadata = { name };
    await session.setUp('POST', `${prefix}policies`, { metadata, spec });
    await session.setUp('POST', `${prefix}policybindings`, {
      metadata,
      spec: { policyName: name, ...binding },
    });
  }
}

/**
 * Replaces the `mutatingWebhooks`, `validatingWebhooks`, `mutatingPolicies` or `validatingPolicies`
 * that `configuration` lists, and waits until they are in force. A policy is a spec with a `name`
 * and the spec of its `binding`.
 */
export async function configureAdmission(session, configuration) {
  const id = crypto.randomUUID();
  const markers = createMarkers(session, id);
  // A marker is created last, so the others are in force once it is.
  for (const [type, items] of Object.entries(configuration)) {
    const replace = type.endsWith('Webhooks') ? replaceWebhooks : replacePolicies;
    await replace(session, /^[a-z]+/.exec(type)[0], [...items, markers[type]]);
  }
  const probe = {
    method: 'POST',
    path: '/apis/coordination.k8s.io/v1/namespaces/default/leases?dryRun=All',
    body: { metadata: { name: 'probe', labels: { probe: id } } },
  };
  const countMarkers = (response) => JSON.stringify(response).split(`${id}-`).length - 1;
  await session.waitFor(
    probe,
    (response) => countMarkers(response) === Object.keys(configuration).length,
  );
}
