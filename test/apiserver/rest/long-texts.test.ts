// Texts whose reading took as long as the square of their length: with these sizes, minutes each.
import { afterAll, beforeAll, beforeEach, expect, it } from '@jest/globals';
import { compile } from '../../../apiserver/cel/environment.js';
import { GoPattern, MatchSteps } from '../../../apiserver/schema/regex/re2.js';
import { testCluster } from '../../../apiserver/testing/index.js';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const marked = `https://a${'\u0301\u0316'.repeat(250_000)}/`;

/** Makes a custom resource with one text, which its schema judges. */
async function create(schema: object, text: string): Promise<unknown> {
  const openAPIV3Schema = { type: 'object', properties: { text: { type: 'string', ...schema } } };
  const definition = {
    ...{ apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' },
    metadata: { name: 'tests.example.com' },
    spec: {
      ...{ group: 'example.com', scope: 'Namespaced', names: { plural: 'tests', kind: 'Test' } },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
  await cluster.client().create(definition);
  await cluster.until(definition, (found) =>
    JSON.stringify(found).includes('"reason":"InitialNamesAccepted"'),
  );
  const object = { apiVersion: 'example.com/v1', kind: 'Test', metadata: { name: 'a' } };
  return cluster.client().create({ ...object, text });
}

const ruled = (rule: string) => ({ 'x-kubernetes-validations': [{ rule }] });

it('blanks in the middle of what is trimmed', async () => {
  await create(ruled('self.trim().size() == 1000002'), ` \u0085x${' '.repeat(1e6)}\ufeff\n`);
});

it('digits that turn out to be no number', async () => {
  const made = create(ruled('double(self) > 0.0'), `${'1'.repeat(500_000)}!`);
  await expect(made).rejects.toMatchObject({ code: 422 });
});

it('the host of a URI', async () => {
  await create({ format: 'uri' }, marked);
});

it('the host of a webhook', async () => {
  const made = cluster.client().create({
    ...{ apiVersion: 'admissionregistration.k8s.io/v1', kind: 'ValidatingWebhookConfiguration' },
    metadata: { name: 'a' },
    webhooks: [
      {
        ...{ name: 'a.example.com', sideEffects: 'None', admissionReviewVersions: ['v1'] },
        clientConfig: { url: marked },
      },
    ],
  });
  await expect(made).rejects.toThrow('url must be a valid URL');
});

it('a faulty key that looks like the place of a violation', async () => {
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  await cluster.client().create(map);
  const data = { [`${'.resources.s[hugepages-'.repeat(40_000)}]x`]: '' };
  await expect(cluster.client().patch(map, { data })).rejects.toMatchObject({ code: 422 });
});

it('texts in an expression that never end', () => {
  expect(() => compile('\\"""\n'.repeat(19_000), { variables: {} })).toThrow('Syntax error');
});

it('a pattern of thousands of different characters costs what it takes', () => {
  const text = String.fromCodePoint(...Array.from({ length: 9_000 }, (_, at) => 0x4e00 + at));
  expect(new GoPattern(text).matches(text, new MatchSteps())).toBeUndefined();
});
