import { readdirSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { validateManifests } from '../../../checkers/index.ts';
import { userCacheDir } from '../../../runtime/files/user-cache-dir.ts';
import { runCli } from '../../cli/in-process.ts';
import { startBackend } from '../../support/mock-servers/backend-server.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { useFiles } from '../../support/use-files.ts';

const objectOf = (kind, fields = {}) => ({
  apiVersion: 'example.com/v1',
  kind,
  metadata: { name: 'a' },
  spec: { size: 0 },
  ...fields,
});
const spec = {
  type: 'object',
  properties: { size: { type: 'integer' } },
  'x-kubernetes-validations': [{ rule: 'self.size > 0' }],
};
const schema = { type: 'object', properties: { spec } };
const crdWith = (specFields, metadata = {}) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com', ...metadata },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }],
    ...specFields,
  },
});
const manifests = { 'a/1.json': objectOf('Widget'), 'a/2.json': objectOf('Gadget') };
/** Widget has a schema and breaks its rule. Gadget has none. */
const checked = { codes: ['cel-rule', 'missing-schema'], errors: [], warnings: [] };
const unchecked = { ...checked, codes: ['missing-schema', 'missing-schema'] };

async function check(options) {
  const report = await validateManifests({ paths: 'a', ...options });
  const { diagnostics, errors, warnings = [] } = report;
  return { codes: diagnostics.map(({ code }) => code), errors, warnings };
}

async function startCatalog() {
  const server = await startBackend();
  const files = { '/example.com/widget_v1.json': schema, '/crd.json': crdWith({}) };
  server.handle = ({ url }, response) =>
    response.writeHead(url in files ? 200 : 404).end(JSON.stringify(files[url]));
  return Object.assign(server, { url: `http://127.0.0.1:${server.port}` });
}

const sendPage = (_, response) => response.end('<html>');

function expireCache() {
  const directory = join(userCacheDir(), 'frontdesk', 'schemas');
  for (const name of readdirSync(directory)) utimesSync(join(directory, name), 0, 0);
}

describe('a catalog at a URL', () => {
  it('is not asked again for a schema or after a 404', async () => {
    useFiles(manifests);
    const { url, requests } = await startCatalog();
    expect(await check({ schemaLocation: url })).toEqual(checked);
    requests.length = 0;
    expect(await check({ schemaLocation: url })).toEqual(checked);
    expect(requests).toEqual([]);
  });

  it('is asked again once the cache has expired', async () => {
    useFiles(manifests);
    const catalog = await startCatalog();
    await check({ schemaLocation: catalog.url });
    expireCache();
    catalog.handle = (_, response) => response.writeHead(404).end();
    expect(await check({ schemaLocation: catalog.url })).toEqual(unchecked);
  });

  it.each([
    ['schemaLocation', ''],
    ['crds', '/crd.json'],
  ])('that is down is replaced by the expired cache, for %s', async (option, path) => {
    useFiles(manifests);
    const { url, stop } = await startCatalog();
    await check({ [option]: url + path });
    expireCache();
    stop();
    expect(await check({ [option]: url + path })).toEqual({
      ...checked,
      warnings: [expect.stringContaining(`using expired downloads from ${url}: connect ECONN`)],
    });
  });

  it('that is down and not cached is one error, without the token of its URL', async () => {
    useFiles(manifests);
    const { url, stop } = await startCatalog();
    stop();
    const { errors } = await check({ schemaLocation: `${url}/{{.ResourceKind}}.json?token=t` });
    expect(errors).toEqual([
      expect.stringMatching(/^cannot read the schema \S+get\.json: connect ECONNREFUSED/),
    ]);
  });

  it('that sends a page is passed over with a warning, also when it is down later', async () => {
    useFiles(manifests);
    const [site, catalog] = await Promise.all([startCatalog(), startCatalog()]);
    site.handle = sendPage;
    const schemaLocation = [site.url, catalog.url];
    expect(await check({ schemaLocation })).toEqual({
      ...checked,
      warnings: [`ignoring a response of ${site.url}: it is not JSON`],
    });
    site.stop();
    expect(await check({ schemaLocation })).toMatchObject({ codes: checked.codes, errors: [] });
  });

  it('behind a login page is not cached as empty, and keeps its cached schemas', async () => {
    useFiles(manifests);
    const catalog = await startCatalog();
    const codesWith = async (handle) => {
      catalog.handle = handle;
      return (await check({ schemaLocation: catalog.url })).codes;
    };
    const sendFile = catalog.handle;
    expect(await codesWith(sendPage)).toEqual(unchecked.codes);
    expect(await codesWith(sendFile)).toEqual(checked.codes);
    expireCache();
    expect(await codesWith(sendPage)).toEqual(checked.codes);
  });
});

describe('--schema-location ecosystem', () => {
  async function startMirror() {
    const mirror = await startCatalog();
    process.env.FRONTDESK_ECOSYSTEM_URL = `${mirror.url}/`;
    onTestFinished(() => delete process.env.FRONTDESK_ECOSYSTEM_URL);
    return mirror;
  }

  it('makes one request for each kind, and applies the CEL rules', async () => {
    useFiles({ ...manifests, 'ecosystem/README.md': '' });
    const { requests } = await startMirror();
    expect(await check({ schemaLocation: 'ecosystem' })).toEqual(checked);
    expect(requests).toHaveLength(2);
  });

  it('means a local catalog of that name if there is one', async () => {
    useFiles({ ...manifests, 'ecosystem/example.com/widget_v1.json': schema });
    const { requests } = await startMirror();
    expect(await check({ schemaLocation: 'ecosystem' })).toEqual(checked);
    expect(requests).toEqual([]);
  });

  it('is suggested, but not used, if a kind has no schema', async () => {
    useFiles(manifests);
    const { requests } = await startMirror();
    expect((await runCli(['validate', 'a'])).stdout).toContain('use --schema-location ecosystem');
    expect(requests).toEqual([]);
  });
});

it.each([
  ['s', 's/v1.32.4-standalone-strict/widget-example-v1.json'],
  ['s', 's/v1.32.0-standalone-strict/widget-example-v1.json'],
  ['s/{{.Group}}', 's/example.com/master-standalone-strict/widget-example-v1.json'],
  ['s/{{.ResourceKind}}', 's/widget'],
  ['s/{{.ResourceKind}}', 's/widget/master-standalone-strict/widget-example-v1.json'],
])('the location %s finds %s for the release 1.32.4', async (schemaLocation, file) => {
  useFiles({ ...manifests, [file]: schema });
  expect(await check({ schemaLocation, kubernetesVersion: '1.32.4' })).toEqual(checked);
});

it.each([
  [{ status: { ready: true } }, []],
  [{}, ['missing-field']],
])('a schema that requires a status judges %j as %j', async (fields, codes) => {
  const status = { type: 'object', properties: { ready: { type: 'boolean' } } };
  useFiles({
    'a/1.json': objectOf('Widget', { spec: { size: 1 }, ...fields }),
    'widget.json': { type: 'object', properties: { spec, status }, required: ['status'] },
  });
  expect(await check({ schemaLocation: 'widget.json' })).toMatchObject({ codes, errors: [] });
});

describe('--crds', () => {
  const webhook = { conversionReviewVersions: ['v1'], clientConfig: { service: { path: '/a' } } };

  it.each([
    ['a conversion Service without a name', { conversion: { strategy: 'Webhook', webhook } }, {}],
    ['a placeholder in a label', {}, { labels: { version: '$(VERSION)' } }],
  ])('uses a CRD with %s', async (_, specFields, metadata) => {
    useFiles({ ...manifests, 'crd.json': crdWith(specFields, metadata) });
    expect(await check({ crds: 'crd.json' })).toEqual(checked);
  });

  it('refuses a CRD with a mistake in its schema', async () => {
    const crd = JSON.stringify(crdWith({})).replace('"integer"', '"int"');
    useFiles({ ...manifests, 'crd.json': crd });
    expect(await check({ crds: 'crd.json' })).toEqual({
      ...unchecked,
      errors: [expect.stringMatching(/^cannot read the CRDs of crd\.json: .*type/)],
    });
  });
});
