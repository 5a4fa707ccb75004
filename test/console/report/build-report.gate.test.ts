// Tests the content of failure reports, on a running cluster.
import { configMaps, controlledCluster } from '../../support/servers/controlled-cluster.ts';
import { startWebhook } from '../../support/mock-servers/webhook-server.ts';
import { readReport } from '../../support/read-report.ts';
import { unpackReport } from '../../../console/report/packed-report.ts';
import { Viewer } from '../viewer.ts';

const state = controlledCluster({ enableTestControls: true });
const secrets = '/api/v1/namespaces/default/secrets';
const html = (error = '') => state.cluster.failureReport({ title: 'a test', error });

it('puts each change under its request, and gives in-process writes rows of their own', async () => {
  const { api, cluster } = state;
  const data = { a: '1', b: '1', c: '1', d: '1', e: '1' };
  await cluster
    .client()
    .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data });
  cluster.inject({ match: { verb: 'patch' }, times: 1, action: { type: 'lost-response' } });
  await api.patch(`${configMaps}/a`, 'merge', { data: { e: '2' } });
  await api.patch(`${configMaps}/a`, 'merge', { data: { e: '2' } });
  await api.delete(`${configMaps}/a`);
  const report = readReport(await html('it broke'));
  const [{ rows, focusId, omissions }] = report.runs;
  expect(rows).toMatchObject([
    { userAgent: 'in-process', verb: 'create', kind: 'ConfigMap', changes: [{ type: 'created' }] },
    { id: focusId, code: 504, changes: [{ key: '/registry/configmaps/default/a' }] },
    { changed: false, changes: undefined },
    { verb: 'delete', changes: [{ type: 'deleted' }] },
  ]);
  expect(rows[1].changes[0].diff.split('\n')).toEqual([
    ' data:',
    '@…',
    '   c: "1"',
    '   d: "1"',
    '-  e: "1"',
    '+  e: "2"',
    ' kind: ConfigMap',
    ' metadata:',
  ]);
  expect(omissions).toEqual([]);
  expect(report.sections).toEqual([
    { title: 'Error', text: 'it broke' },
    { title: 'Diagnosis', text: expect.stringContaining('1 x patch ConfigMap') },
  ]);
});

it('has no value that a Secret has or once had, in any place', async () => {
  const { api } = state;
  const [old, current] = ['the-old-value', 'the-new-value'];
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': `{"a":"${old}"}` };
  await api.post(configMaps, { metadata: { name: 'early' }, data: { url: `db?x=${current}` } });
  await api.post(secrets, { metadata: { name: 's', annotations }, stringData: { a: old } });
  await api.patch(`${secrets}/s`, 'merge', { stringData: { a: current } });
  await api.post(configMaps, { metadata: { name: 'b', labels: { a: `${old}!` } } });
  await api.delete(`${secrets}/s`);
  const page = await html(`expected ${btoa(old)} to be ${current}`);
  for (const value of [old, current, btoa(old), btoa(current)]) expect(page).not.toContain(value);
  const { sections, runs } = readReport(page);
  expect(sections[0].text).toBe('expected [Secret s/a] to be [Secret s/a #2]');
  expect(runs[0].rows[2].changes[0].diff).toMatch(/- {2}a: .*s\/a].*\n\+ {2}a: .*s\/a #2]/);
});

it.each(['Made-Up_Password', 'a1b2c3d4e5f6a1b2c3d4e5f6a1b2c3d4', 'made-up-password'])(
  'hides the value %s if a client has sent it as a name or a path',
  async (value) => {
    const { api } = state;
    await api.post(secrets, { metadata: { name: 's' }, stringData: { a: value } });
    await api.get(`${configMaps}/${value}`);
    await api.get(`/hooks/${value}`);
    await api.post(`/api/v1/namespaces/${value}/configmaps`, { metadata: { name: 'a' } });
    await api.post(configMaps, { metadata: { generateName: `${value}_` } });
    const page = await html(`cannot log in with ${value}`);
    expect(page).not.toContain(value);
    expect(readReport(page).runs[0].rows[1]).toMatchObject({ name: '[Secret s/a]', code: 404 });
  },
);

it('hides a value in the message of a webhook, whatever its reason', async () => {
  const status = { code: 409, reason: 'AlreadyExists', message: 'made-up-value is in use' };
  const hook = await startWebhook(() => ({ allowed: false, status }));
  try {
    const { api } = state;
    await api.post(secrets, { metadata: { name: 's' }, stringData: { a: 'made-up-value' } });
    const rule = { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'] };
    const webhook = {
      name: 'unique.example.com',
      clientConfig: { url: hook.url, caBundle: hook.caBundle },
      rules: [{ ...rule, resources: ['configmaps'] }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    };
    await api.post('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata: { name: 'unique' },
      webhooks: [webhook],
    });
    await api.post(configMaps, { metadata: { name: 'a' } });
    expect(readReport(await html()).runs[0].rows.at(-1)).toMatchObject({
      reason: 'AlreadyExists',
      message: expect.stringContaining('[Secret s/a] is in use'),
    });
  } finally {
    await hook.close();
  }
});

it('numbers the values of a Secret that still exists from the oldest', async () => {
  await state.api.post(secrets, { metadata: { name: 's' }, stringData: { a: 'first-value' } });
  await state.api.patch(`${secrets}/s`, 'merge', { stringData: { a: 'second-value' } });
  const { sections } = readReport(await html('first-value, second-value'));
  expect(sections[0].text).toBe('[Secret s/a], [Secret s/a #2]');
});

it('redacts a value that appears only when the diff decodes an annotation', async () => {
  await state.api.post(secrets, { metadata: { name: 's' }, stringData: { a: 'made-up/value' } });
  const annotations = { applied: String.raw`{"login":"made-up\/\u0076alue"}` };
  await state.api.post(configMaps, { metadata: { name: 'app', annotations } });
  expect(readReport(await html()).runs[0].rows[1].changes[0].diff).toContain(
    '"login": "[Secret s/a]"',
  );
});

it('says why a Deployment has no Pods, and does not repeat what the error says', async () => {
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'nginx' }] } };
  const spec = { selector: { matchLabels: labels }, template };
  const client = state.cluster.client();
  const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec };
  await client.create(web);
  const cause = 'Deployment default/web has no Pods: the cluster has no simulated nodes';
  expect(readReport(await html()).sections).toEqual([{ title: 'Diagnosis', text: cause }]);
  const error = `timed out\n  ${cause}`;
  expect(readReport(await html(error)).sections).toEqual([{ title: 'Error', text: error }]);
});

it('keeps the console on a failure until the next reset', async () => {
  const { api, cluster } = state;
  await api.get(`${configMaps}/before`);
  const viewer = await Viewer.login(await cluster.consoleLink({ title: 'a test' }));
  await api.get(`${configMaps}/after`);
  const read = async (isLive: boolean) => {
    const { title, runs } = unpackReport(await viewer.json(`/report?live=${isLive}`));
    return [title, ...runs[0].rows.map(({ name }) => name)];
  };
  expect(await read(false)).toEqual(['a test', 'before']);
  expect(await read(true)).toEqual(['a test', 'before', 'after']);
  await cluster.reset();
  expect(await read(false)).toEqual(['Requests']);
});

it('is served as a test control, and rejects a failure without a title', async () => {
  const post = (body) => state.api.post('/test-controls/v1/failure-report', body);
  expect(readReport((await post({ title: '</script>' })).json.html).title).toBe('</script>');
  expect((await post({ error: 'a' })).code).toBe(400);
  await expect(state.cluster.failureReport('a test')).rejects.toThrow('{ title, error }');
});

/** Sends the same requests for any value, and returns the rows without what differs between runs. */
async function rowsWithSecret(value: string, readRows: () => Promise<readonly object[]>) {
  await state.cluster.reset();
  await state.api.post(configMaps, { metadata: { name: 'copy' }, data: { color: 'yellow' } });
  await state.api.post(secrets, {
    metadata: { name: 's' },
    stringData: { a: 'first', b: value },
  });
  await state.api.patch(`${secrets}/s`, 'merge', { stringData: { a: value } });
  await state.api.get(`${configMaps}/missing?pretty=true`);
  await state.api.post(configMaps, { metadata: { name: 'copy' } });
  await state.api.post(configMaps, { metadata: { name: 'Invalid' } });
  const isVolatile = /^(?:id|time|durationMs|revision)$/;
  const text = JSON.stringify(await readRows(), (key, it) => (isVolatile.test(key) ? 0 : it));
  return JSON.parse(text.replace(/(uid|creationTimestamp): .*?(?=\\n|"[,}])/g, '$1'));
}

const identifiers = [
  'default',
  'configmaps',
  'ConfigMap',
  'registry',
  'already exists',
  'not found',
  '/api/v1/namespaces',
];

it('the Requests tab is the same for any value of a Secret', async () => {
  const viewer = await Viewer.login(await state.cluster.consoleLink());
  const readRows = async () => unpackReport(await viewer.json('/report')).runs[0].rows;
  const expected = await rowsWithSecret('a-value-that-is-nowhere-else', readRows);
  expect(expected).toHaveLength(6);
  expect(JSON.stringify(expected)).not.toMatch(/nowhere|YS12YWx1/);
  for (const value of [...identifiers, 'missing', 'yellow', 'lowercase', 'pretty', 'Requests', 'x'])
    expect([value, await rowsWithSecret(value, readRows)]).toEqual([value, expected]);
});

it("the Requests tab shows no Secret's value in an annotation or in the server's errors", async () => {
  const { api, cluster } = state;
  const viewer = await Viewer.login(await cluster.consoleLink());
  const value = 'made-up-value';
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': `{"a":"${value}"}` };
  await api.post(secrets, { metadata: { name: 's', annotations }, stringData: { a: value } });
  await api.patch(`${secrets}/s`, 'merge', { data: { a: value } });
  await api.patch(`${secrets}/s`, 'merge', { stringData: { a: [value] } });
  await api.post(secrets, { metadata: { name: 't' }, data: { a: value } });
  await api.post(secrets, {
    metadata: { name: 't' },
    type: 'kubernetes.io/dockerconfigjson',
    stringData: { '.dockerconfigjson': value },
  });
  const { rows } = unpackReport(await viewer.json('/report')).runs[0];
  expect(rows.map(({ code }) => code >= 400)).toEqual([false, true, true, true, true]);
  expect(JSON.stringify(rows)).not.toMatch(new RegExp(`${value}|${btoa(value)}`));
});

it('a failure report keeps an identifier that is also the value of a Secret', async () => {
  const readRows = async () =>
    readReport(await state.cluster.failureReport({ title: 'a test' })).runs[0].rows;
  const expected = await rowsWithSecret('a-value-that-is-nowhere-else', readRows);
  for (const value of identifiers)
    expect([value, await rowsWithSecret(value, readRows)]).toEqual([value, expected]);
});
