// Sends seeded histories of writes of a custom resource to frontdesk and to kube-apiserver, and
// compares the bytes of `spec` and `status` in each response, each read and each webhook's request.
import { existsSync } from 'node:fs';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { skipValue } from '../../../apiserver/apimachinery/json/metadata-offsets.ts';
import { Random } from '../../store-simulation/random.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { startWebhook } from '../../support/mock-servers/webhook-server.ts';
import { crd } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';
import { realBinary, withOurServer, withRealServer } from '../fields/servers.ts';
import { itNeeding } from '../../support/needing.ts';
import { seed } from '../../support/seeds.ts';

const historyCount = 15;
const writesPerHistory = 6;

const keys = ['b', 'a', 'A', 'a b', '9', '10', '-1', '<', '=', '"', 'é', '\uffff', '😀', '\u2028'];
const scalars = ['', 'a && b > c', '\u2029\b\f\\', true, 0, 1.5, 1e-7, 1e21, 2n ** 63n - 1n];

function generateMap(random, depth = 2) {
  const generateValue = () => {
    if (depth === 0 || random.chance(0.5)) return random.pick(scalars);
    return random.chance(0.3) ? [generateMap(random, depth - 1)] : generateMap(random, depth - 1);
  };
  const length = random.between(1, 5);
  return Object.fromEntries(Array.from({ length }, () => [random.pick(keys), generateValue()]));
}

/** Returns the text of each `spec` and `status` in a document. */
function extractMembers(text) {
  const bytes = Buffer.from(text);
  return [...bytes.toString('latin1').matchAll(/"(?:spec|status)":/g)].map((match) =>
    bytes.toString('utf8', match.index, skipValue(bytes, match.index + match[0].length)),
  );
}

const pathOf = (version) => `/apis/example.com/${version}/namespaces/default/pools`;
const asJson = { headers: { 'Content-Type': 'application/json' } };
const pool = (version, metadata, spec) =>
  stringifyJson({ apiVersion: `example.com/${version}`, kind: 'Pool', metadata, spec });

async function install(api, { url, caBundle, bodies }) {
  const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const spec = { ...open, properties: { Z: { type: 'string', default: '<default>' } } };
  const definition = crd('pools', 'Pool');
  definition.spec.versions = ['v1', 'v2'].map((name) => ({
    name,
    served: true,
    storage: name === 'v1',
    subresources: { status: {} },
    schema: { openAPIV3Schema: { type: 'object', properties: { spec, status: open } } },
  }));
  await api.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);
  const rule = {
    operations: ['*'],
    apiGroups: ['example.com'],
    apiVersions: ['*'],
    resources: ['*/*'],
  };
  await api.post('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
    metadata: { name: 'record' },
    webhooks: [
      {
        name: 'record.example.com',
        clientConfig: { url, caBundle },
        rules: [rule],
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      },
    ],
  });
  await until(async () => {
    await api.post(`${pathOf('v1')}?dryRun=All`, pool('v1', { name: 'probe' }, {}), asJson);
    return bodies.length > 0;
  });
}

async function runHistories(api) {
  const webhook = await startWebhook(() => ({ allowed: true }));
  onTestFinished(() => webhook.close());
  await install(api, webhook);
  const random = new Random(seed);
  const results = [];
  for (let history = 0; history < historyCount; history++) {
    const name = `pool-${history}`;
    let resourceVersion;
    for (let step = 0; step < writesPerHistory; step++) {
      const version = random.pick(['v1', 'v2']);
      const path = `${pathOf(version)}/${name}`;
      const value = generateMap(random);
      const body = pool(version, { name, resourceVersion }, value);
      const updates = {
        replace: () => api.put(path, body, asJson),
        dryRun: () => api.put(`${path}?dryRun=All`, body, asJson),
        merge: () => api.patch(path, 'merge', stringifyJson({ spec: value })),
        status: () => api.patch(`${path}/status`, 'merge', stringifyJson({ status: value })),
        label: () => api.patch(path, 'merge', { metadata: { labels: { step: String(step) } } }),
      };
      const write = step === 0 ? 'create' : random.pick(Object.keys(updates));
      const response = await (updates[write]?.() ?? api.post(pathOf(version), body, asJson));
      expect(response.json).toMatchObject({ kind: 'Pool' });
      ({ resourceVersion } = response.json.metadata);
      const read = await api.get(`${pathOf(random.pick(['v1', 'v2']))}/${name}`);
      const texts = [response.text, read.text, webhook.bodies.at(-1)];
      results.push({ name, write, members: texts.map(extractMembers) });
    }
  }
  return [...results, extractMembers((await api.get(pathOf('v2'))).text)];
}

const itWithServer = itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(realBinary));

itWithServer(`a custom resource has the same bytes as on kube-apiserver (seed ${seed})`, () =>
  withRealServer((realApi, release) =>
    withOurServer(release, async (api) => {
      const [ours, reference] = await Promise.all([api, realApi].map(runHistories));
      expect(ours).toEqual(reference);
    }),
  ),
);
