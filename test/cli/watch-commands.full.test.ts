// Tests the commands that watch a server. Each prints one line per change, in stable columns.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { program } from '../support/program.ts';
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';
import { until } from '../support/until.ts';

let server: ServerProcess;
const watchers: ChildProcess[] = [];
const nothingYet = Promise.resolve('');

beforeAll(async () => {
  server = await ServerProcess.start(['--in-memory']);
});
afterEach(async () => {
  for (const watcher of watchers.splice(0)) {
    watcher.kill('SIGKILL');
    await once(watcher, 'close');
  }
});
afterAll(() => server.stop());

const kubeconfig = (): string[] => ['--kubeconfig', server.kubeconfigPath];

/** Starts a watching command and returns a function that reads its next line. */
function startWatch(...args: string[]): () => Promise<string> {
  const child = spawn(process.execPath, [program, ...args, ...kubeconfig()]);
  watchers.push(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  // Safe because the output does not end until the test kills the process.
  return async () => ((await lines.next()) as { value: string }).value;
}

async function apply(name: string, data: Readonly<Record<string, string>>): Promise<void> {
  const manifest = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data };
  const child = spawn(process.execPath, [program, 'apply', '-f', '-', ...kubeconfig()]);
  child.stdin.end(JSON.stringify(manifest));
  await once(child, 'close');
}

it('get -w prints existing objects and then changes', async () => {
  await apply('first', { a: '1' });
  const next = startWatch('get', 'configmaps', '-w');
  expect(await next()).toMatch(/^NAME {4,}DATA {4,}AGE$/);
  expect(await next()).toMatch(/^first {4,}1 {4,}/);
  await apply('first', { a: '1', b: '2' });
  let line = await next();
  while (!line.startsWith('first')) line = await next();
  expect(line).toMatch(/^first {4,}2 {4,}/);
});

it('watch says on stderr that the server has stopped, and exits with 0', async () => {
  const stopping = await ServerProcess.start(['--in-memory']);
  const args = ['watch', 'namespaces', '--kubeconfig', stopping.kubeconfigPath];
  const child = spawn(process.execPath, [program, ...args]);
  const result = Promise.all([text(child.stderr), once(child, 'close')]);
  // An event shows that the watch is open, which the initial list does not.
  let output = '';
  child.stdout.on('data', (bytes) => (output += String(bytes)));
  await until(() => output.includes('default'));
  await runCommand(['create', 'namespace', 'later', '--kubeconfig', stopping.kubeconfigPath]);
  await until(() => output.includes('later'));
  await stopping.stop();
  expect(await result).toEqual([
    'frontdesk: the server ended the watch; it may have stopped\n',
    [0, null],
  ]);
});

it('watch prints events in aligned columns', async () => {
  const next = startWatch('watch', 'configmaps');
  const heading = await next();
  await apply('a-name-that-is-longer', { a: '1' });
  let line = await next();
  while (!line.includes('longer')) line = await next();
  expect(line.indexOf('a-name')).toBe(heading.indexOf('NAME'));
  expect(line.indexOf('1')).toBe(heading.indexOf('DATA'));
});

it('inspect --watch prints the old and new values of changed fields in one line', async () => {
  const next = startWatch('inspect', '--watch', '/registry/configmaps/');
  // The watch is known to be established once it reports a change.
  const first = next().then(() => 'follows');
  for (let value = 0; (await Promise.race([first, nothingYet])) !== 'follows'; value++)
    await apply('probe', { value: String(value) });
  await apply('told', { a: '1' });
  await apply('told', { a: '2' });
  await runCommand(['delete', 'configmap', 'told', ...kubeconfig()]);
  const key = '/registry/configmaps/default/told';
  let line = await next();
  while (!line.includes(key)) line = await next();
  expect(line).toMatch(/^\d\d:\d\d:\d\d +\d+ {2}create {2}\/registry\/configmaps\/default\/told$/);
  expect((await next()).split(key)).toEqual([expect.any(String), '  data.a: "1" → "2"']);
  expect(await next()).toContain(`delete  ${key}`);
});

it('inspect --history prints only the latest changes with --limit', async () => {
  for (const a of ['1', '2', '3']) await apply('changing', { a });
  const history = ['inspect', '--history', '/registry/configmaps/default/changing'];
  const inspect = async (...args) =>
    (await runCommand([...history, ...args, ...kubeconfig()])).stdout;
  const { events } = JSON.parse(await inspect('--limit=2', '-o', 'json'));
  expect(events.map(({ kv }) => kv.value.data.a)).toEqual(['2', '3']);
  expect(await inspect('--limit=1')).toMatch(
    /^# .*; last 1 of 3 changes\nput at revision \d+\n.*\n.*\n$/,
  );
});

it('inspect --watch exits after --limit changes', async () => {
  const args = ['inspect', '--watch', '--limit=1', '/registry/configmaps/default/counted'];
  let result;
  void runCommand([...args, ...kubeconfig()]).then((finished) => (result = finished));
  // The command prints nothing when its watch starts, so write until it has exited.
  for (let count = 0; result === undefined; count++) await apply('counted', { a: `${count}` });
  expect(result).toMatchObject({ code: 0, stdout: expect.stringMatching(/^.*counted.*\n$/) });
});

it('inspect omits managedFields by default, and values with --keys-only', async () => {
  await apply('quiet', { a: '1' });
  const inspect = async (...args: string[]): Promise<string> =>
    (await runCommand(['inspect', '/registry/configmaps/default/quiet', ...args, ...kubeconfig()]))
      .stdout;
  expect(await inspect()).not.toContain('managedFields');
  expect(await inspect('--show-managed-fields')).toContain('managedFields');
  expect(await inspect('--keys-only')).not.toContain('"data"');
  expect(await inspect('-o', 'yaml')).toContain('\n    data:\n      a: "1"\n');
  expect(JSON.parse(await inspect('-o', 'json'))).toMatchObject({ count: 1 });
});

it('snapshot save reports an unreachable endpoint', async () => {
  const { code, stderr } = await runCommand([
    'snapshot',
    'save',
    join(tmpdir(), `unreachable-${process.pid}.db`),
    '--endpoints=127.0.0.1:1',
  ]);
  expect(stderr).toContain('no etcd answers at 127.0.0.1:1');
  expect(code).toBe(1);
});

it('get and inspect print 64-bit integers exactly', async () => {
  const seconds = '1234567890123456789';
  const child = spawn(process.execPath, [program, 'apply', '-f', '-', ...kubeconfig()]);
  child.stdin.end(`apiVersion: v1
kind: PodTemplate
metadata: {name: exact}
template: {spec: {terminationGracePeriodSeconds: ${seconds}, containers: [{name: c, image: i}]}}`);
  await once(child, 'close');
  const output = async (...args: string[]): Promise<string> =>
    (await runCommand([...args, ...kubeconfig()])).stdout;
  const outputs = await Promise.all([
    output('get', 'podtemplate', 'exact', '-o', 'yaml'),
    output('get', 'podtemplates', '-o', 'json'),
    output('inspect', '/registry/podtemplates/'),
  ]);
  for (const text of outputs) expect(text).toContain(seconds);
});

it('watch shows resourceVersions, and resumes after one', async () => {
  const path = '/api/v1/namespaces/default/configmaps';
  const created = (await server.api.post(path, { metadata: { name: 'resumed' } })).json;
  await apply('resumed', { a: '1' });
  const versions = [created, (await server.api.get(`${path}/resumed`)).json].map(
    ({ metadata }) => metadata.resourceVersion,
  );
  const flags = ['--show-resource-version', '--resource-version', versions[0]];
  const next = startWatch('watch', 'cm', 'resumed', ...flags);
  expect(await next()).toMatch(/^EVENT +NAME +DATA +AGE +RESOURCEVERSION$/);
  expect(await next()).toMatch(new RegExp(`^MODIFIED +resumed +1 +\\S+ +${versions[1]}$`));
});

it('watch names the current revision if the resourceVersion is in the future', async () => {
  const { resourceVersion } = (await server.api.get('/api/v1/configmaps')).json.metadata;
  startWatch('watch', 'cm', '--resource-version=999999');
  const [hint] = await once(createInterface({ input: watchers[0].stderr }), 'line');
  const current = /999999 is in the future: the current revision is (\d+),/.exec(hint)?.[1];
  expect(Number(current)).toBeGreaterThanOrEqual(Number(resourceVersion));
  expect(Number(current)).toBeLessThan(999999);
});

it('watch resumes without a hint, even for a user who may not list', async () => {
  const { resourceVersion } = (await server.api.get('/api/v1/configmaps')).json.metadata;
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  const metadata = { name: 'watcher' };
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['watch'] }];
  await server.api.post(`${rbac}/clusterroles`, { metadata, rules });
  await server.api.post(`${rbac}/clusterrolebindings`, {
    metadata,
    roleRef: { kind: 'ClusterRole', name: 'watcher' },
    subjects: [{ kind: 'User', name: 'watcher' }],
  });
  await server.api.post('/api/v1/namespaces/default/configmaps', { metadata });
  const args = ['watch', 'cm', 'watcher', '-o', 'name', '--resource-version', resourceVersion];
  for (const next of [startWatch(...args), startWatch(...args, '--as=watcher')])
    expect(await next()).toBe('configmap/watcher');
  expect(watchers.map(({ stderr }) => stderr.read())).toEqual([null, null]);
});

it('get --resource-version names the command that has this flag', async () => {
  const result = await runCommand(['get', 'cm', '-w', '--resource-version=9', ...kubeconfig()]);
  expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('use frontdesk watch') });
});

it.each([
  [['--resource-version', 'latest'], 'invalid value "latest" for --resource-version'],
  [
    ['--show-resource-version', '-o', 'name'],
    '--show-resource-version cannot be used with -o name',
  ],
])('watch rejects %j', async (flags, message) => {
  const result = await runCommand(['watch', 'cm', ...flags, ...kubeconfig()]);
  expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
});

it('inspect -o pretty prints each value as indented YAML', async () => {
  const key = '/registry/namespaces/default';
  for (const args of [[key], ['--history', key]]) {
    const { stdout } = await runCommand(['inspect', ...args, '-o', 'pretty', ...kubeconfig()]);
    expect(stdout).toMatch(/version 1\n {2}kind: Namespace\n[^]*\n {4}name: default\n/);
  }
});
