import { execFile } from 'node:child_process';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { optionRows } from '../../cluster/flags/library-options.ts';
import { flags } from '../../cluster/flags/server-flags.ts';
import { Kubectl } from '../support/programs/kubectl.ts';
import { blocksOf, handwrittenPages, readPage, root } from './pages.ts';
import { createProject } from './run-page.ts';

const programs = handwrittenPages
  .flatMap(blocksOf)
  .filter(({ language, marker }) => language === 'js' && marker === '')
  .map(({ code }) => code);

let cwd = '';
let env = process.env;
beforeAll(async () => {
  cwd = await createProject();
  const { path } = await Kubectl.newest('', '');
  env = { ...env, PATH: `${dirname(path)}${delimiter}${env['PATH']}` };
});
afterAll(() => rm(cwd, { recursive: true }));

const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd, env });

it.each(programs)('JavaScript example %# prints what its comments show', async (program) => {
  await writeFile(join(cwd, 'program.mjs'), program);
  const comments = [...program.matchAll(/^console\.log\(.*\); \/\/ (.*\n)/gm)];
  expect((await node('program.mjs')).stdout).toBe(comments.map(([, line]) => line).join(''));
});

/** The last part compiled when results had only JSON fields, and must keep compiling. */
const typedClient = `import { startCluster, type AppsV1, type CoreV1, type KubeObject } from 'frontdesk';
const client = (await startCluster()).client();
const ref = { apiVersion: 'v1', kind: 'Pod', name: 'web' };
console.log((await client.get(ref)).spec.containers[0].image);

const pod: CoreV1.Pod = { apiVersion: 'v1', kind: 'Pod', spec: { containers: [{ name: 'app' }] } };
const names: string[] = (await client.get(pod)).spec.containers.map(({ name }) => name);
// @ts-expect-error -- A typed argument gives a typed result.
console.log((await client.get(await client.create(pod))).spec.contaners, names);
// @ts-expect-error -- So does a type argument.
(await client.list<AppsV1.Deployment>(ref)).items[0].spec.replicas = '3';
await client.change(pod, ({ spec }) => spec.containers.forEach((each) => (each.image = 'app:2')));
const scale = await client.get<{ spec: { replicas: number } }>(pod, { subresource: 'scale' });

let object = await client.get({ apiVersion: 'v1', kind: 'Pod', name: 'web' });
object = await client.get({ apiVersion: 'v1', kind: 'Service', name: 'web' });
object = await client.get<KubeObject>(ref);
object.spec = { replicas: scale.spec.replicas };
delete object.status;
const all: KubeObject[] = [object, ...(await client.list(ref)).items];
console.log(all, (object['status'] as { phase: string }).phase);`;

const typedKinds = `import { connect, kinds, type AppsV1, type Client, type CoreV1 } from 'frontdesk/client';
const client = await connect();
const pod = { ...kinds.Pod, name: 'web' };
const metadata = { name: 'web' };
// @ts-expect-error -- The field is containers.
await client.create({ ...kinds.Pod, metadata, spec: { contianers: [] } });
// @ts-expect-error -- The field is nodeName.
console.log((await client.get(pod)).spec.nodName);
// @ts-expect-error -- The field is labels.
console.log((await client.get(pod)).metadata.lables);
// @ts-expect-error -- The field is activeDeadlineSeconds.
await client.patch<CoreV1.Pod>(pod, { spec: { activeDeadlineSecs: 1 } });
// @ts-expect-error -- A Secret is not a Pod.
await client.get<CoreV1.Pod>({ ...kinds.Secret, name: 'web' });
await client.apply<AppsV1.Deployment>({ ...kinds.Deployment, metadata, spec: { replicas: 2 } });
await client.update(await client.patch(pod, { metadata: { labels: { a: null } } }));
await client.subresource({ ...kinds.ServiceAccount, name: 'a' }, 'token').create({ ...kinds.TokenRequest, spec: { audiences: [] } });

// Plain kinds stay untyped.
const plain = { apiVersion: 'v1', kind: 'Pod', name: 'web' };
console.log((await client.get(plain)).spec.any, (await client.get(JSON.parse(''))).spec.any);
console.log((await client.create({ ...plain, metadata, any: 1 })).any, (await client.create(JSON.parse(''))).any);
await client.change(await client.get(plain), (object) => (object.spec.any = 1));
let wrapped = client;
const wrapper: Client = { ...client, get: (ref, options) => client.get(ref, options) };
wrapped = wrapper;`;

/** This compiled when `reconcile` had no context, and must keep compiling. */
const plainController = `import { connect, runController, type ControllerOptions, type Stored } from 'frontdesk/client';
interface Site { spec: { html: string } }
const client = await connect();
const kind = { apiVersion: 'example.com/v1', kind: 'Site' };
const options: ControllerOptions<Site> = { for: kind, owns: [kind], reconcile: ({ spec }) => console.log(spec.html) };
await options.reconcile(await client.get<Site>({ ...kind, name: 'a' }));
await runController(client, options);
await runController(client, { ...options, reconcile: (site) => options.reconcile(site) });
const reconcile = (site: Stored<Site>, attempt = 0) => console.log(site, attempt + 1);
await runController(client, { for: kind, reconcile });
await runController<Site>(client, { for: kind, reconcile });
const wrap = <T,>(given: ControllerOptions<T>) => runController(client, given);
await wrap(options);`;

/** This compiled when the cache had no indexes, and must keep compiling. */
const mockedContext = `import { connect, kinds, runController, type ControllerContext, type MappedKind, type RunControllerOptions } from 'frontdesk/client';
const client = await connect();
const cache = { get: () => undefined, list: () => [] };
const context: ControllerContext = { cache, enqueue() {}, recordEvent() {}, signal: AbortSignal.abort() };
const pods: MappedKind = { ...kinds.Pod, map: (pod) => [pod] };
const options: RunControllerOptions<{ spec: object }> = { for: kinds.Pod, watches: [pods], reconcile() {} };
await options.reconcile(await client.get<{ spec: object }>({ apiVersion: 'v1', kind: 'Pod', name: 'a' }), context);
pods.map(await client.get({ apiVersion: 'v1', kind: 'Pod', name: 'a' }), { cache });
await runController(client, options);`;

const severalControllers = `import { connect, defineController, kinds, runController, runControllers } from 'frontdesk/client';
const client = await connect();
const pods = defineController({
  for: kinds.Pod,
  // @ts-expect-error -- The field is nodeName.
  indexes: { byNode: ({ spec }) => [spec?.nodName] },
  watches: [{ ...kinds.Node, map: (node, { cache }) => cache.byIndex('byNode', node.metadata.name).filter((pod) => pod.spec?.hostPID) }],
  onGone: (key, { lastState }) => console.log(key.length, lastState.spec?.containers),
  reconcile() {},
});
const plain = { apiVersion: 'v1', kind: 'Secret' };
await runControllers(client, { controllers: [pods, { for: plain, reconcile: (secret) => console.log(secret.any) }] });
await runController(client, { ...pods, healthPort: 8081 });
await runController(client, { for: plain, reconcile: (_, { cache }) => console.log(cache.byIndex('a', 'b')[0].any) });`;

it("the JavaScript examples, `await using` and a typed client compile with the package's types", async () => {
  const disposal = `import { startCluster } from 'frontdesk';
import { startStore } from 'frontdesk/store';
await using cluster = await startCluster();
await using store = await startStore();
console.log(cluster.url, store.url);`;
  const webApp = await readFile(
    join(root, 'docs/examples/webapp-controller/controller.ts'),
    'utf8',
  );
  const files = [];
  for (const [index, program] of [
    ...programs,
    disposal,
    typedClient,
    typedKinds,
    plainController,
    mockedContext,
    severalControllers,
    webApp,
  ].entries()) {
    files.push(`program-${index}.mts`);
    await writeFile(join(cwd, `program-${index}.mts`), program);
  }
  const options = '--noEmit --strict --skipLibCheck --target es2023 --module nodenext --types node';
  const result = await node(
    join(root, 'node_modules/typescript/bin/tsc'),
    ...options.split(' '),
    ...['--typeRoots', join(root, 'node_modules/@types')],
    ...files,
  ).catch((error: unknown) => error);
  expect(result).toMatchObject({ stdout: '' });
}, 120_000);

it('the library reference names each flag without an option, and each different default', () => {
  const page = readPage('docs/reference/library.md');
  const options = [...optionRows];
  for (const [name, flag] of Object.entries(flags)) {
    const [option, row] = options.find(([, candidate]) => candidate.flag === name) ?? [];
    if (row === undefined) {
      if (!/^accepted and not/i.test(flag.help)) expect(page).toContain(`\`--${name}\``);
    } else if (row.default !== flag.default) expect(page).toContain(`| \`${String(option)}\``);
  }
});
