// Sends the same writes to the two versions of a custom resource on frontdesk and on a real
// kube-apiserver, and compares the responses and the managers. It also compares printer columns.
import { existsSync } from 'node:fs';
import { createGenerator, dependsOnMapOrder, spec } from '../cli/output/json-path-cases.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { Random } from '../store-simulation/random.ts';
import { until } from '../support/until.ts';
import { startWebhook } from '../support/mock-servers/webhook-server.ts';
import { realBinary, withOurServer, withRealServer } from './fields/servers.ts';
import { itNeeding } from '../support/needing.ts';
import { seed } from '../support/seeds.ts';

const sequenceCount = Number(process.env['VERSION_CASES'] ?? 40);
const columnCount = Number(process.env['JSONPATH_CASES'] ?? 300);
const itWithServer = itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(realBinary));

async function onBothServers(run) {
  const results = {};
  await withRealServer(async (api, release) => {
    results.real = await run(api);
    await withOurServer(release, async (ourApi) => (results.ours = await run(ourApi)));
  });
  return results;
}

async function createCrd(api, kind, versions, conversion?) {
  const plural = `${kind.toLowerCase()}s`;
  const { text, code } = await api.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.example.com` },
    spec: { group: 'example.com', scope: 'Cluster', names: { plural, kind }, versions, conversion },
  });
  expect([code, text]).toEqual([201, expect.any(String)]);
  await until(async () => (await api.get(`/apis/example.com/v1/${plural}`)).code === 200);
}

const lampVersion = (name, properties) => ({
  name,
  served: true,
  storage: name === 'v2',
  subresources: { status: {} },
  schema: {
    openAPIV3Schema: {
      type: 'object',
      properties: {
        spec: { type: 'object', properties: { watts: { type: 'integer' }, ...properties } },
        status: { type: 'object', properties: { hours: { type: 'integer' } } },
      },
    },
  },
});

/** Only v2 has `colour`. If `renames` is set, the webhook calls it `color` in v1. */
function convert({ apiVersion, request: { uid, desiredAPIVersion, objects } }, renames: boolean) {
  const name = renames && desiredAPIVersion.endsWith('/v1') ? 'color' : 'colour';
  const convertedObjects = objects.map((object) => ({
    ...object,
    apiVersion: desiredAPIVersion,
    spec: object.spec && {
      watts: object.spec.watts,
      [name]: object.spec.colour ?? object.spec.color,
    },
  }));
  const response = { uid, result: { status: 'Success' }, convertedObjects };
  return JSON.stringify({ apiVersion, kind: 'ConversionReview', response });
}

async function startConversion(renames: boolean) {
  const webhook = await startWebhook((review) => convert(review, renames));
  onTestFinished(() => webhook.close());
  const clientConfig = { url: webhook.url, caBundle: webhook.caBundle };
  return { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } };
}

function generateWrites(random) {
  return Array.from({ length: 5 }, (_, index) => {
    const version = random.pick(['v1', 'v2']);
    const verb =
      index === 0 ? 'apply' : random.pick(['apply', 'apply', 'force', 'merge', 'label', 'status']);
    const colour =
      version === 'v2' && random.chance(0.4) ? random.pick(['red', 'blue']) : undefined;
    return {
      version,
      verb,
      manager: random.pick(['a', 'b']),
      watts: random.pick([40, 60]),
      colour,
    };
  });
}

/**
 * Ends a sequence where a manager applies in another version than before, with a field that the
 * webhook renames. docs/reference/compatibility.md lists that difference.
 */
function untilListedDifference(steps) {
  const isApply = ({ verb }) => verb === 'apply' || verb === 'force';
  const end = steps.findIndex(
    ({ kind, step }, index) =>
      kind === 'Renamed' &&
      isApply(step) &&
      steps
        .slice(0, index)
        .some(
          ({ step: it }) =>
            isApply(it) && it.manager === step.manager && it.version !== step.version,
        ),
  );
  return end < 0 ? steps : steps.slice(0, end);
}

/**
 * Returns the number of steps up to a write in v1 that changes nothing there, while `colour` may be
 * stored. kube-apiserver then drops that field, and frontdesk keeps it, as the same page says.
 */
function countUntilLossyNoOp(steps): number {
  const end = steps.findIndex(({ kind, step, resourceVersion }, index) => {
    const earlier = steps.slice(0, index).filter((it) => it.resourceVersion !== undefined);
    const isNoOp = resourceVersion === earlier.at(-1)?.resourceVersion;
    const mayLoseField = kind !== 'Renamed' && earlier.some((it) => it.step.colour !== undefined);
    return step.version === 'v1' && isNoOp && mayLoseField;
  });
  return end < 0 ? steps.length : end + 1;
}

async function write(api, kind, name, { version, verb, manager, watts, colour }) {
  const path = `/apis/example.com/${version}/${kind.toLowerCase()}s/${name}`;
  const query = `?fieldManager=${manager}`;
  const head = { apiVersion: `example.com/${version}`, kind, metadata: { name } };
  const content = { spec: { watts, colour } };
  const { code, json } = await {
    apply: () => api.patch(path + query, 'apply', { ...head, ...content }),
    force: () => api.patch(`${path}${query}&force=true`, 'apply', { ...head, ...content }),
    merge: () => api.patch(path + query, 'merge', content),
    label: () => api.patch(path + query, 'merge', { metadata: { labels: { watts: `${watts}` } } }),
    status: () =>
      api.patch(`${path}/status${query}`, 'apply', { ...head, status: { hours: watts } }),
  }[verb]();
  if (code === 409) return { code };
  if (code >= 400) return { code, message: json.message };
  // On kube-apiserver, this manager also gets the labels, which /status ignores.
  const managers = (json.metadata.managedFields ?? [])
    .filter((entry) => entry.manager !== 'before-first-apply' || entry.subresource === undefined)
    .map((entry) =>
      [entry.manager, entry.operation, entry.apiVersion, entry.subresource].join(' '),
    );
  return {
    code,
    spec: json.spec,
    managers: managers.sort(),
    resourceVersion: json.metadata.resourceVersion,
  };
}

itWithServer(
  "writes meet the schema of each manager's version as on kube-apiserver",
  async () => {
    const colour = { type: 'string' };
    const defaulted = { ...colour, default: 'white' };
    const kinds = {
      Plain: [{}, { colour }],
      Defaulted: [{}, { colour: defaulted }],
      Renamed: [{ color: colour }, { colour }, await startConversion(true)],
      Copied: [{}, { colour: defaulted }, await startConversion(false)],
    };
    const { real, ours } = await onBothServers(async (api) => {
      const random = new Random(seed);
      const sequences = [];
      for (const [kind, [v1, v2, conversion]] of Object.entries(kinds)) {
        await createCrd(api, kind, [lampVersion('v1', v1), lampVersion('v2', v2)], conversion);
        for (let index = 0; index < sequenceCount; index++) {
          const steps = [];
          for (const step of generateWrites(random)) {
            const { resourceVersion, ...result } = await write(api, kind, `lamp-${index}`, step);
            steps.push({ kind, step, result, resourceVersion });
          }
          sequences.push(steps);
        }
      }
      return sequences;
    });
    expect(real.flat().map(({ result }) => result.code)).toEqual(
      expect.arrayContaining([200, 409, 500]),
    );
    const comparable = (steps, index) =>
      untilListedDifference(steps)
        .slice(0, countUntilLossyNoOp(ours[index]))
        .map(({ kind, step, result }) => ({ kind, step, result }));
    expect(ours.map(comparable)).toEqual(real.map(comparable));
  },
  600_000,
);

itWithServer(
  'generated printer columns have the cells of kube-apiserver',
  async () => {
    const random = new Random(seed);
    const generator = createGenerator(seed);
    const columns = Array.from({ length: columnCount }, () => ({
      name: 'Value',
      type: random.pick(['string', 'string', 'string', 'integer', 'number', 'boolean']),
      jsonPath: generator.path(),
    })).filter(({ jsonPath }) => !dependsOnMapOrder(jsonPath));
    const schema = {
      openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    };
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    const { real, ours } = await onBothServers(async (api) => {
      const cells = [];
      // An invalid path also removes the later columns, so each column has a version of its own.
      for (let start = 0; start < columns.length; start += 50) {
        const versions = columns.slice(start, start + 50).map((column, index) => ({
          name: `v${index + 1}`,
          served: true,
          storage: index === 0,
          schema,
          additionalPrinterColumns: [column, { name: 'Kind', type: 'string', jsonPath: '.kind' }],
        }));
        const [kind, plural] = [`Batch${start}`, `batch${start}s`];
        await createCrd(api, kind, versions);
        const object = { apiVersion: 'example.com/v1', kind, metadata: { name: 'a' }, spec };
        await api.post(`/apis/example.com/v1/${plural}`, object);
        for (const {
          name,
          additionalPrinterColumns: [column],
        } of versions) {
          const { json } = await api.get(`/apis/example.com/${name}/${plural}/a`, {
            headers: { accept },
          });
          cells.push(`${column.type} ${column.jsonPath} ${JSON.stringify(json.rows[0].cells)}`);
        }
      }
      return cells;
    });
    expect(ours).toEqual(real);
  },
  600_000,
);
