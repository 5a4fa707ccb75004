// The cost of admission and authorization. Compare these with create-configmap and custom-resource.
import { startWebhook, type WebhookServer } from '../../support/mock-servers/webhook-server.ts';
import { loadCase, type Case, type Scale } from '../case.ts';
import { tokens, type Request } from '../client.ts';
import {
  createConfigMap,
  createWidget,
  installCrd,
  paths,
  post,
  widgetSchema,
} from '../objects.ts';
import { retry, type Server } from '../server.ts';

const admission = '/apis/admissionregistration.k8s.io/v1';
const rbacGroup = 'rbac.authorization.k8s.io';

/** Ten typical operator rules, covering single fields, pairs of fields and lists. */
const celRules = [
  'self.replicas >= 0',
  'self.replicas <= 100',
  "self.strategy in ['Rolling', 'Recreate']",
  "self.strategy != 'Recreate' || self.replicas <= 10",
  'has(self.ports)',
  'self.ports.all(p, p.port > 0 && p.port < 65536)',
  'self.ports.exists(p, p.port == 8000)',
  "self.ports.all(p, p.name.matches('^[a-z][a-z0-9-]*$'))",
  'size(self.ports) <= self.replicas + 10',
  'self.ports.map(p, p.port).isSorted()',
].map((rule) => ({ rule }));

const rules = [
  { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['CREATE'] },
];

/** Waits until admission rejects a ConfigMap named "denied", which shows that it is in effect. */
function waitUntilEnforced({ client }: Server, status: number): Promise<unknown> {
  const request = post(`${paths.configMaps}?dryRun=All`, { metadata: { name: 'denied' } });
  return retry(() => client.send({ ...request, status }));
}

let webhook: Promise<WebhookServer> | undefined;

async function installWebhook(server: Server): Promise<void> {
  webhook ??= startWebhook(({ request }) => ({ allowed: request.name !== 'denied' }));
  const { url, caBundle } = await webhook;
  const hook = {
    name: 'hook.bench.example',
    clientConfig: { url, caBundle },
    rules,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  const configuration = { metadata: { name: 'bench' }, webhooks: [hook] };
  await server.client.send(post(`${admission}/validatingwebhookconfigurations`, configuration));
  await waitUntilEnforced(server, 400);
}

async function installPolicy(server: Server): Promise<void> {
  const create = (resource: string, spec: object) =>
    server.client.send(post(`${admission}/${resource}`, { metadata: { name: 'bench' }, spec }));
  await create('validatingadmissionpolicies', {
    matchConstraints: { resourceRules: rules },
    validations: [{ expression: "object.metadata.name != 'denied'" }],
  });
  await create('validatingadmissionpolicybindings', {
    policyName: 'bench',
    validationActions: ['Deny'],
  });
  await waitUntilEnforced(server, 422);
}

async function installRoleBindings({ client }: Server, scale: Scale): Promise<void> {
  const prefix = `/apis/${rbacGroup}/v1/namespaces/default`;
  const roleRules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['create', 'list'] }];
  await client.send(post(`${prefix}/roles`, { metadata: { name: 'bench' }, rules: roleRules }));
  const bind = (name: string): Request =>
    post(`${prefix}/rolebindings`, {
      metadata: { name },
      roleRef: { apiGroup: rbacGroup, kind: 'Role', name: 'bench' },
      subjects: [{ apiGroup: rbacGroup, kind: 'User', name }],
    });
  await client.sendAll(scale(2000), (i) => bind(`other-${i}`));
  await client.send(bind(tokens.user));
  await retry(() => client.send({ method: 'GET', path: paths.configMaps, token: tokens.user }));
}

export const accessControlCases: readonly Case[] = [
  {
    name: 'cel',
    label: 'Create a custom resource with 10 CEL rules',
    setUp: (server: Server) =>
      installCrd(server, 'Widget', { ...widgetSchema, 'x-kubernetes-validations': celRules }),
    request: createWidget,
  },
  {
    name: 'webhook',
    label: 'Create a ConfigMap with a webhook',
    setUp: installWebhook,
    request: createConfigMap,
  },
  {
    name: 'policy',
    label: 'Create a ConfigMap with an admission policy',
    setUp: installPolicy,
    request: createConfigMap,
  },
  {
    name: 'rbac',
    label: 'Create a ConfigMap as a user with one of many RoleBindings',
    setUp: installRoleBindings,
    request: (index: number) => ({ ...createConfigMap(index), token: tokens.user }),
  },
].map((options) => loadCase({ ...options, isOptional: true }));
