// Regression tests for string handling that used to take quadratic time, which is minutes at these
// sizes.
import { compile } from '../../../apiserver/cel/environment.ts';
import { GoPattern, MatchBudget } from '../../../apiserver/schema/regex/re2.ts';
import { testCluster } from '../../../cluster/testing/index.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const marked = `https://a${'\u0301\u0316'.repeat(250_000)}/`;

/** Creates a custom resource with one string field that is validated by `schema`. */
async function create(schema: object, text: string): Promise<unknown> {
  const openAPIV3Schema = { type: 'object', properties: { text: { type: 'string', ...schema } } };
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'tests.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'tests', kind: 'Test' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
  await cluster.client().create(crd);
  await cluster.until(crd, (found) =>
    JSON.stringify(found).includes('"reason":"InitialNamesAccepted"'),
  );
  const object = { apiVersion: 'example.com/v1', kind: 'Test', metadata: { name: 'a' } };
  return cluster.client().create({ ...object, text });
}

const withRule = (rule: string) => ({ 'x-kubernetes-validations': [{ rule }] });

it('CEL trim() handles a long run of inner whitespace', async () => {
  const text = ` \u0085x${' '.repeat(1e6)}\ufeff\n`;
  expect(await create(withRule('self.trim().size() == 1000002'), text)).toMatchObject({ text });
});

it('CEL double() rejects a long digit string with an invalid suffix', async () => {
  const created = create(withRule('double(self) > 0.0'), `${'1'.repeat(500_000)}!`);
  await expect(created).rejects.toMatchObject({ code: 422 });
});

it('the uri format handles a host with many combining marks', async () => {
  expect(await create({ format: 'uri' }, marked)).toMatchObject({ text: marked });
});

it('rejects a webhook URL whose host has many combining marks', async () => {
  const created = cluster.client().create({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'a' },
    webhooks: [
      {
        name: 'a.example.com',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        clientConfig: { url: marked },
      },
    ],
  });
  await expect(created).rejects.toThrow('url must be a valid URL');
});

it('rejects a long invalid key that resembles a field path', async () => {
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  await cluster.client().create(map);
  const data = { [`${'.resources.s[hugepages-'.repeat(40_000)}]x`]: '' };
  await expect(cluster.client().patch(map, { data })).rejects.toMatchObject({ code: 422 });
});

it('the CEL parser rejects many unterminated string literals', () => {
  expect(() => compile('\\"""\n'.repeat(19_000), { variables: {} })).toThrow('Syntax error');
});

it('a pattern with thousands of distinct characters exhausts the match budget', () => {
  const text = String.fromCodePoint(...Array.from({ length: 9_000 }, (_, at) => 0x4e00 + at));
  expect(new GoPattern(text).matches(text, new MatchBudget())).toBeUndefined();
});
