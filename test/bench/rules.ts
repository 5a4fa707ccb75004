// Measures the cost of CEL rules, webhooks and admission policies. Creates with and without them
// alternate on one server, so that both run under the same conditions.
import { startWebhook } from '../support/webhook-server.js';
import { median, type Measurement } from './cases.js';
import type { BenchServer } from './server.js';

const group = 'bench.example';
const crdPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const admission = '/apis/admissionregistration.k8s.io/v1';

const widgetSpec = {
  replicas: 3,
  strategy: 'Rolling',
  ports: Array.from({ length: 5 }, (_, i) => ({ name: `port-${i}`, port: 8000 + i })),
};

/** Ten typical operator rules, covering single fields, pairs of fields and lists. */
const specRules = [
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

const buildCrd = (plural: string, kind: string, spec: object): object => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { plural, singular: kind.toLowerCase(), kind, listKind: `${kind}List` },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
      },
    ],
  },
});

const widgetSchema = {
  type: 'object',
  properties: {
    replicas: { type: 'integer' },
    strategy: { type: 'string', maxLength: 20 },
    ports: {
      type: 'array',
      maxItems: 20,
      items: {
        type: 'object',
        properties: { name: { type: 'string', maxLength: 63 }, port: { type: 'integer' } },
      },
    },
  },
};

export async function post(server: BenchServer, path: string, object: object): Promise<void> {
  await server.loader.send('POST', path, JSON.stringify(object));
}

/** Resolves once the CRD's resource is served. */
async function waitUntilServed(server: BenchServer, plural: string): Promise<void> {
  for (;;) {
    const found = await server.loader
      .send('GET', `/apis/${group}/v1/namespaces/default/${plural}`)
      .catch(() => undefined); // 404 until the CRD is established.
    if (found) return;
  }
}

export type Create = (i: number) => Promise<unknown>;

interface Costs {
  readonly plain: number;
  readonly ruled: number;
}

/**
 * Compares the server CPU time of one create without and with a rule. Bursts run in ABBA order,
 * because later bursts see a larger store.
 * @param ruledServer The server that has the rule, if the rule applies to a whole server.
 */
export async function compareCreateCost(
  server: BenchServer,
  name: string,
  plain: Create,
  ruled: Create,
  ruledServer = server,
): Promise<Measurement> {
  const connections = 16;
  const perBurst = 1000;
  const rounds = 7;
  let created = 0;
  const burst = async (on: BenchServer, create: Create): Promise<number> => {
    const from = created;
    created += perBurst;
    const cpu = on.cpuSeconds();
    let next = from;
    await Promise.all(
      Array.from({ length: connections }, async () => {
        while (next < created) await create(next++);
      }),
    );
    return ((on.cpuSeconds() - cpu) * 1e6) / perBurst;
  };
  const without = (): Promise<number> => burst(server, plain);
  const withRule = (): Promise<number> => burst(ruledServer, ruled);
  await without(); // Warm up the client and the server.
  await withRule();
  const costs: Costs[] = [];
  for (let i = 0; i < rounds; i++) {
    const [first, second, third, fourth] = [
      await without(),
      await withRule(),
      await withRule(),
      await without(),
    ];
    costs.push({ plain: (first + fourth) / 2, ruled: (second + third) / 2 });
  }
  const of = (read: (cost: Costs) => number): number => median(costs.map(read));
  const summary = `${of(({ ruled }) => ruled).toFixed()} us against ${of(({ plain }) => plain).toFixed()} us`;
  return {
    name: `one create with ${name}: server's CPU time`,
    value: `${summary} (${of((cost) => cost.ruled / cost.plain).toFixed(2)}x)`,
    target: '',
  };
}

/** Measures ten CEL rules on a custom resource. */
export async function celRules(server: BenchServer): Promise<Measurement> {
  await post(server, crdPath, buildCrd('plains', 'Plain', widgetSchema));
  const ruledSchema = { ...widgetSchema, 'x-kubernetes-validations': specRules };
  await post(server, crdPath, buildCrd('ruleds', 'Ruled', ruledSchema));
  const creates = async (plural: string, kind: string): Promise<Create> => {
    await waitUntilServed(server, plural);
    return (i) =>
      post(server, `/apis/${group}/v1/namespaces/default/${plural}`, {
        apiVersion: `${group}/v1`,
        kind,
        metadata: { name: `w-${i}` },
        spec: widgetSpec,
      });
  };
  const [plain, ruled] = [await creates('plains', 'Plain'), await creates('ruleds', 'Ruled')];
  return compareCreateCost(server, `${specRules.length} CEL rules`, plain, ruled);
}

const configMap = (i: number): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: `ruled-${i}` },
  data: { key: 'value' },
});

const createsIn =
  (server: BenchServer, namespace: string): Create =>
  (i) =>
    post(server, `/api/v1/namespaces/${namespace}/configmaps`, configMap(i));

const onlyIn = (namespace: string): object => ({
  matchLabels: { 'kubernetes.io/metadata.name': namespace },
});

const configMapRules = [
  { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['CREATE'] },
];

/** Measures an in-process validating webhook that allows every request. */
export async function oneWebhook(server: BenchServer): Promise<Measurement> {
  const hook = await startWebhook(() => ({ allowed: true }));
  try {
    await post(server, `${admission}/validatingwebhookconfigurations`, {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'bench' },
      webhooks: [
        {
          name: 'hook.bench.example',
          clientConfig: { url: hook.url, caBundle: hook.caBundle },
          rules: configMapRules,
          namespaceSelector: onlyIn('kube-public'),
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    });
    return await compareCreateCost(
      server,
      'a webhook',
      createsIn(server, 'default'),
      createsIn(server, 'kube-public'),
    );
  } finally {
    await hook.close();
  }
}

/** Measures a ValidatingAdmissionPolicy with one expression. */
export async function onePolicy(server: BenchServer): Promise<Measurement> {
  await post(server, `${admission}/validatingadmissionpolicies`, {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name: 'bench' },
    spec: {
      matchConstraints: { resourceRules: configMapRules },
      validations: [{ expression: 'size(object.data) < 10' }],
    },
  });
  await post(server, `${admission}/validatingadmissionpolicybindings`, {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name: 'bench' },
    spec: {
      policyName: 'bench',
      validationActions: ['Deny'],
      matchResources: { namespaceSelector: onlyIn('kube-node-lease') },
    },
  });
  return compareCreateCost(
    server,
    'a policy',
    createsIn(server, 'kube-system'),
    createsIn(server, 'kube-node-lease'),
  );
}

/** Measures the memory used by CRDs as large as those of real operators, each with one object. */
export async function crdMemory(server: BenchServer, count = 100): Promise<Measurement> {
  const description = 'What this field is for, in about as many words as a real definition has. ';
  const field = (i: number): object => ({
    type: 'object',
    description: description.repeat(2),
    properties: {
      [`name${i}`]: { type: 'string', description, maxLength: 63 },
      [`value${i}`]: { type: 'integer', description, minimum: 0 },
    },
  });
  const schema = {
    type: 'object',
    properties: Object.fromEntries(Array.from({ length: 80 }, (_, i) => [`field${i}`, field(i)])),
  };
  const bytes = JSON.stringify(buildCrd('larges', 'Large', schema)).length;
  const before = server.rssBytes();
  for (let i = 0; i < count; i++) {
    const plural = `larges${i}`;
    await post(server, crdPath, buildCrd(plural, `Large${i}`, schema));
    await waitUntilServed(server, plural);
    await post(server, `/apis/${group}/v1/namespaces/default/${plural}`, {
      apiVersion: `${group}/v1`,
      kind: `Large${i}`,
      metadata: { name: 'one' },
      spec: { field1: { name1: 'x' } },
    });
  }
  const each = (server.rssBytes() - before) / count / 1e6;
  return {
    name: `memory (RSS) of a definition of ${Math.round(bytes / 1000)} KB with one object`,
    value: `${each.toFixed(2)} MB (${count} of them)`,
    target: '<= 0.5 MB',
  };
}
