// Tests -l, --prune and --force. test/differential/apply.gate.test.ts compares them with kubectl.
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { widgets } from '../../support/servers/cluster-in-process.ts';
import { namespace } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';
import { useCli } from '../in-process.ts';

const cli = useCli();

const settings = (name: string, metadata: object = {}, content: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, labels: { app: 'shop' }, ...metadata },
  ...content,
});
const run = async (verb: string, objects: (object | string)[], ...flags: string[]) =>
  cli.run(verb, '-f', await cli.write('set.yaml', ...objects), ...flags);
const apply = (objects: (object | string)[], ...flags: string[]) => run('apply', objects, ...flags);
const stored = async () =>
  (await cli.run('get', 'cm', '-A', '-lapp', '-o=jsonpath={.items[*].metadata.name}')).stdout;

describe('apply -l', () => {
  it('applies only the manifests that match, and fails if none does', async () => {
    const objects = [settings('a'), settings('b', { labels: { app: 'blog' } })];
    expect((await apply(objects, '-l', 'app in (blog)')).stdout).toBe('configmap/b created\n');
    expect(await apply(objects, '-lapp=none')).toEqual({
      code: 2,
      stdout: '',
      stderr: 'frontdesk: no objects match the selector "app=none"\n',
    });
  });
});

describe('apply --prune', () => {
  it('keeps an object whose label has lost its quotes', async () => {
    await apply([settings('a'), settings('b')]);
    const unquoted = settings('b', { labels: { app: 1.1 } });
    expect((await apply([settings('a'), unquoted], '--prune', '-lapp=shop')).code).toBe(1);
    expect(await stored()).toBe('a b');
  });

  it('keeps an object that another client has created again since the list', async () => {
    await apply([settings('a'), settings('b'), settings('c')]);
    const deletionOfB = cli.inject({
      match: { verb: 'delete', name: 'b' },
      action: { type: 'hold', at: 'before-commit' },
    });
    const pruning = apply([settings('a')], '--prune', '-lapp=shop');
    await deletionOfB.applied();
    await cli.client().delete(settings('c'));
    await cli.client().create(settings('c'));
    deletionOfB.release();
    expect((await pruning).stdout).toBe('configmap/a unchanged\nconfigmap/b pruned\n');
    expect(await stored()).toBe('a c');
  });

  it("deletes what was applied with the selector's labels in the manifests' namespaces", async () => {
    const other = settings('other', { labels: { app: 'blog' } });
    const elsewhere = settings('elsewhere', { namespace: 'kube-public' });
    await apply([settings('a'), settings('b'), other, elsewhere]);
    await cli.client().create(settings('manual'));
    expect(await apply([settings('a')], '--prune', '-lapp=shop')).toEqual({
      code: 0,
      stdout: 'configmap/a unchanged\nconfigmap/b pruned\n',
      stderr: '',
    });
    expect(await stored()).toBe('a manual other elsewhere');
    expect((await apply([settings('a')], '--prune', '--all', '-oname')).stdout).toBe(
      'configmap/a\nconfigmap/other\n',
    );
    expect(await stored()).toBe('a manual elsewhere');
  });

  it.each([
    ['client', '(dry run)'],
    ['server', '(server dry run)'],
  ])('--dry-run=%s lists the objects and keeps them', async (mode, suffix) => {
    await apply([settings('a')]);
    expect((await apply([settings('b')], '--prune', '--all', `--dry-run=${mode}`)).stdout).toBe(
      `configmap/b created ${suffix}\nconfigmap/a pruned ${suffix}\n`,
    );
    expect(await stored()).toBe('a');
  });

  it('a dry run also looks in the namespace of an object whose CRD is new', async () => {
    await apply([settings('a')]);
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w' } };
    const { stdout } = await apply([widgets, widget], '--prune', '--all', '--dry-run=client');
    expect(stdout).toContain('configmap/a pruned (dry run)\n');
  });

  it('also looks in the namespace of -n, although no manifest is in it', async () => {
    await apply([settings('a')], '-n', 'kube-public');
    const flags = ['--prune', '-lapp=shop', '-n', 'kube-public'];
    const { stdout } = await apply([{ ...settings('shop'), kind: 'Namespace' }], ...flags);
    expect(stdout).toBe('namespace/shop created\nconfigmap/a pruned\n');
  });

  it('prunes only the kinds of --prune-allowlist', async () => {
    const account = { ...settings('robot'), kind: 'ServiceAccount' };
    await apply([settings('a'), account]);
    const flags = ['--prune', '--all', '--prune-allowlist=core/v1/ServiceAccount'];
    expect((await apply([settings('b')], ...flags)).stdout).toBe(
      'configmap/b created\nserviceaccount/robot pruned\n',
    );
  });

  it('keeps an object that was applied through another API group', async () => {
    const involvedObject = { kind: 'Pod', name: 'web', namespace: 'default' };
    const event = { ...settings('started'), kind: 'Event', involvedObject };
    const flags = ['--prune', '--all', '--prune-allowlist=events.k8s.io/v1/Event'];
    expect(await apply([event], ...flags)).toMatchObject({
      code: 0,
      stdout: 'event/started created\n',
    });
  });

  it('keeps a Namespace unless --prune-allowlist names that kind', async () => {
    await apply([namespace('old')]);
    const stderr = expect.stringMatching(/namespace\/old is not pruned.*=core\/v1\/Namespace\n/);
    expect(await apply([settings('a')], '--prune', '--all')).toEqual({
      code: 0,
      stdout: 'configmap/a created\n',
      stderr,
    });
    expect(await run('diff', [settings('a')], '--prune')).toEqual({ code: 0, stdout: '', stderr });
  });

  it('keeps the Namespace of an object that it has just applied', async () => {
    await apply([namespace('shop')]);
    const flags = ['--prune', '--all', '--prune-allowlist=core/v1/Namespace'];
    expect(await apply([settings('a', { namespace: 'shop' })], ...flags)).toEqual({
      code: 0,
      stdout: 'configmap/a created\n',
      stderr: 'Warning: namespace/shop is not pruned, because the manifests have objects in it\n',
    });
  });

  it('warns that -n does not limit cluster-scoped kinds', async () => {
    await apply([namespace('old')]);
    const flags = ['--prune', '--all', '--prune-allowlist=core/v1/Namespace'];
    expect(await apply([settings('a')], ...flags, '-n', 'default')).toMatchObject({
      stdout: 'configmap/a created\nnamespace/old pruned\n',
      stderr: 'Warning: pruning cluster-scoped resources, not scoped to the provided namespace\n',
    });
  });

  it.each([
    ['an object is rejected', [settings('b'), settings('B')], '1 object failed'],
    [
      'a label is a number',
      [settings('b'), settings('a', { labels: { app: 'shop', v: 1 } })],
      '1 object failed',
    ],
    [
      'the labels are a list',
      [settings('b'), settings('a', { labels: ['app'] })],
      '1 object failed',
    ],
    ['a file is invalid', [settings('b'), 'a: ['], '1 file could not be read'],
    ['the file is empty', [''], 'no objects were applied'],
    ['no object matches', [settings('b', { labels: {} })], 'no objects were applied'],
  ])('prunes nothing if %s', async (_case, objects, reason) => {
    await apply([settings('a')]);
    const { code, stderr } = await apply(objects, '--prune', '-lapp=shop');
    expect(code).not.toBe(0);
    expect(stderr).toContain(`frontdesk: nothing was pruned, because ${reason}\n`);
    expect(await stored()).toMatch(/^a/);
  });

  it('prunes nothing if a kind cannot be listed', async () => {
    const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'settings' } };
    await apply([
      settings('a'),
      {
        ...rbac,
        kind: 'Role',
        rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['*'] }],
      },
      {
        ...rbac,
        kind: 'RoleBinding',
        roleRef: { kind: 'Role', name: 'settings' },
        subjects: [{ kind: 'User', name: 'ann' }],
      },
    ]);
    const { code, stderr } = await apply([settings('b')], '--prune', '--all', '--as=ann');
    expect([code, await stored()]).toEqual([1, 'a b']);
    expect(stderr).toContain('nothing was pruned, because a kind could not be listed');
  });

  it.each([
    ['--prune', '--prune needs a selector'],
    ['--prune|-l| ', '--selector may not be empty'],
    ['--prune|-l|a in', '--selector: '],
    ['--prune|--all|-lapp', 'cannot set --all and --selector'],
    ['--prune|--all|--server-side', '--prune cannot be used with --server-side'],
    ['--prune|--all|--force', '--force cannot be used with --prune'],
    ['--prune|--all|--prune-allowlist=ConfigMap', 'expected GROUP/VERSION/KIND'],
    ['--prune|--all|--prune-allowlist=core/v1/ConfigMop', 'did you mean ConfigMap?'],
    ['--force|--server-side', '--force cannot be used with --server-side'],
    ['--force|--force-conflicts', '--force-conflicts only works with --server-side'],
    ['--force|--dry-run=server', '--dry-run=server cannot be used with --force'],
  ])('%s is rejected before anything is applied', async (flags, message) => {
    const { code, stderr } = await apply([settings('a')], ...flags.split('|'));
    expect([code, stderr, await stored()]).toEqual([2, expect.stringContaining(message), '']);
  });
});

describe('--prune with input that may be incomplete', () => {
  const yaml = (name: string) =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}, labels: {app: shop}}\n`;
  const list = 'apiVersion: v1\nkind: List\nitems:\n';
  const item = (text: string) => `- ${text.trim().replaceAll('\n', '\n  ')}\n`;

  it.each([
    ['a "---" is missing', yaml('a') + yaml('b')],
    ['a "-" is missing in a List', list + item(yaml('a') + yaml('b'))],
    ['two Lists are joined', list + item(yaml('a')) + list + item(yaml('b'))],
  ])('neither applies nor prunes if %s', async (_case, text) => {
    await apply([settings('c')]);
    const stderr = expect.stringContaining('one object overwrites another');
    expect(await run('diff', [text])).toMatchObject({ code: 2, stderr });
    for (const flags of [[], ['--prune', '-lapp']])
      expect(await apply([text], ...flags)).toMatchObject({ code: 1, stderr });
    expect(await stored()).toBe('c');
  });

  it.each([
    ['an object follows a List', list + item(yaml('b')) + yaml('a')],
    ['-l leaves out the joined document', `${yaml('b')}---\n${yaml('a')}metadata: {name: c}`],
    [
      'JSON repeats the metadata',
      `{"metadata":{"name":"a"},${JSON.stringify(settings('b')).slice(1)}`,
    ],
  ])('prunes nothing if %s', async (_case, text) => {
    await apply([settings('a'), settings('b')]);
    const stderr = expect.stringContaining('pruned, because a repeated key may hide an object in ');
    expect(await run('diff', [text], '--prune', '-lapp')).toMatchObject({ code: 2, stderr });
    expect(await apply([text], '--prune', '-lapp')).toMatchObject({ code: 1, stderr });
    expect(await stored()).toBe('a b');
  });

  it('prunes despite a repeated label', async () => {
    await apply([settings('a')]);
    const text = yaml('b').replace('app: shop', 'app: shop, app: shop');
    expect([(await apply([text], '--prune', '-lapp')).code, await stored()]).toEqual([0, 'b']);
  });

  let treeCount = 0;
  /** Stores a, b and c. Then prunes with a in prod/web, `content` in `file`, and the links. */
  async function pruneTree(args: string, file: string, content = yaml('b'), links = {}) {
    await apply([settings('a'), settings('b'), settings('c')]);
    const tree = `tree-${treeCount++}`;
    await cli.write(`${tree}/${file}`, content);
    const root = join(await cli.write(`${tree}/prod/web/app.yaml`, yaml('a')), '../../..');
    const allLinks = { 'prod/linked': '../common', 'prod/web/cycle': '..', ...links };
    for (const [path, target] of Object.entries(allLinks)) await symlink(target, join(root, path));
    const words = args.split(' ').map((word) => (word.startsWith('-') ? word : join(root, word)));
    return cli.run('apply', '--prune', '-lapp', ...words);
  }

  it.each(['prod/*/*.yaml', 'prod/*/app.yaml'])('reads a linked directory for %s', async (glob) => {
    const { code } = await pruneTree(`-f ${glob}`, 'common/app.yaml');
    expect([code, await stored()]).toEqual([0, 'a b']);
  });

  it('prunes nothing if a glob matches a broken link', async () => {
    const links = { 'common/app.yaml': 'old.yaml' };
    const { stderr } = await pruneTree('-f prod/*/app.yaml', 'common/new.yaml', yaml('b'), links);
    expect([stderr, await stored()]).toEqual([expect.stringContaining('app.yaml'), 'a b c']);
  });

  it.each([
    ['-R -f prod', 'prod/node_modules/x/node_modules/y/b.yaml', yaml('b')],
    ['-R -f prod', 'prod/node_modules/invalid/b.yaml', `${yaml('b')}data: [`],
    ['-R -f prod', 'prod/.git/b.yaml', yaml('b')],
    ['-R -f prod', 'common/b.yaml', yaml('b')],
    ['-f prod/**/*.yaml', 'common/b.yaml', yaml('b')],
    ['-f prod/**/*.yaml', 'common/b.yaml', yaml('b') + yaml('next')],
    ['-f prod/*/*.yaml', 'prod/node_modules/b.yaml', yaml('b')],
    ['-f base -f prod/web', 'base/nested/b.yaml', yaml('b')],
  ])('prunes nothing if %s skips %s', async (args, file, content) => {
    const { code, stderr } = await pruneTree(args, file, content);
    expect(stderr).toMatch(
      /nothing was pruned, because configmap\/b is in .*b\.yaml, which was skipped/,
    );
    expect([code, await stored()]).toEqual([1, 'a b c']);
  });

  it.each([
    ['another name', yaml('bc')],
    ['another namespace', yaml('b, namespace: blog')],
    ['another name and a repeated key', `${yaml('bc')}data: {a: x, a: y}`],
    ['no manifest', '{"name": "b"}'],
  ])('prunes if a skipped file has %s', async (_case, content) => {
    const { code } = await pruneTree('-R -f prod', 'prod/node_modules/b.yaml', content);
    expect([code, await stored()]).toEqual([0, 'a']);
  });
});

describe('diff --prune', () => {
  it('shows the removal of a Secret without its values', async () => {
    await apply([settings('a'), { ...settings('b'), kind: 'Secret', data: { key: 'czNjcmV0' } }]);
    const { code, stdout } = await run('diff', [settings('a')], '--prune', '-lapp');
    expect(code).toBe(1);
    expect(stdout).toMatch(
      /^diff -u -N LIVE\/v1.Secret.default.b [^]* \+0,0 @@\n-apiVersion: v1\n/,
    );
    expect(stdout).not.toContain('czNjcmV0');
  });

  it('shows no removal after an error', async () => {
    await apply([settings('a')]);
    expect(await run('diff', [settings('B')], '--prune')).toEqual({
      code: 2,
      stdout: '',
      stderr: expect.stringContaining('nothing would be pruned'),
    });
  });
});

describe('apply --force', () => {
  const frozen = (data: object) => settings('a', {}, { immutable: true, data });
  const read = () => cli.client().get(settings('a'));

  it('replaces an object only if the server refuses the update', async () => {
    await apply([settings('a')]);
    const { uid } = (await read()).metadata;
    await apply([frozen({ size: 'small' })], '--force');
    expect((await read()).metadata.uid).toBe(uid);
    expect((await apply([frozen({ size: 'large' })])).code).toBe(1);
    expect(await apply([frozen({ size: 'large' })], '--force')).toEqual({
      code: 0,
      stdout: 'configmap/a configured\n',
      stderr: '',
    });
    expect((await read())['data']).toEqual({ size: 'large' });
    expect((await apply([frozen({ size: 'large' })])).stdout).toBe('configmap/a unchanged\n');
  });

  it('deletes nothing if the manifest is invalid', async () => {
    await apply([frozen({ size: 'small' })]);
    const before = await read();
    const { code, stderr } = await apply([frozen({ 'not a key': 'x' })], '--force');
    expect([code, stderr]).toEqual([1, expect.stringContaining('not a key')]);
    expect(await read()).toEqual(before);
  });

  it("deletes nothing if the update conflicts with another client's write", async () => {
    await apply([settings('a')]);
    const before = await read();
    cli.inject({ match: { verb: 'patch' }, action: { type: 'error', code: 409 } });
    const { code, stderr } = await apply([frozen({ size: 'large' })], '--force');
    expect(await read()).toEqual(before);
    expect([code, stderr]).toEqual([1, expect.stringContaining('the object has been modified')]);
  });

  it('deletes nothing if the update fails with a server error', async () => {
    await apply([settings('a')]);
    const before = await read();
    cli.inject({ match: { verb: 'patch' }, action: { type: 'error', code: 500 } });
    const { code } = await apply([frozen({ size: 'large' })], '--force');
    expect([code, await read()]).toEqual([1, before]);
  });

  it('keeps an object that another client has created again since the refusal', async () => {
    await apply([frozen({ size: 'small' })]);
    const dryRun = cli.inject({
      match: { verb: 'create' },
      action: { type: 'hold', at: 'before-commit' },
      times: 1,
    });
    const forcing = apply([frozen({ size: 'large' })], '--force');
    await dryRun.applied();
    await cli.client().delete(settings('a'));
    const created = await cli.client().create(settings('a'));
    dryRun.release();
    expect([(await forcing).code, await read()]).toEqual([1, created]);
  });

  it('deletes nothing if the dry run has a conflict other than the name', async () => {
    await apply([frozen({ size: 'small' })]);
    const before = await read();
    cli.inject({
      match: { verb: 'create' },
      action: { type: 'error', code: 409, reason: 'Conflict' },
    });
    const { code } = await apply([frozen({ size: 'large' })], '--force');
    expect([code, await read()]).toEqual([1, before]);
  });

  const holdNext = (verb: string) =>
    cli.inject({
      match: { verb, resource: 'configmaps' },
      action: { type: 'hold', at: 'before-commit' },
      times: 1,
    });

  it('restores the object if its replacement cannot be created', async () => {
    await apply([frozen({ size: 'small' })]);
    const deletion = holdNext('delete');
    const forcing = apply([frozen({ size: 'large' })], '--force');
    await deletion.applied();
    cli.inject({ match: { verb: 'create' }, action: { type: 'error', code: 500 }, times: 1 });
    deletion.release();
    const { code, stderr } = await forcing;
    expect(stderr).toContain('configmap/a was deleted, and was created again');
    expect([code, (await read())['data']]).toEqual([1, { size: 'small' }]);
  });

  async function addQuota(name: string, hard: object) {
    const quota = await cli.client().create(withSpec('ResourceQuota', { hard }, name));
    await until(async () => (await cli.client().get(quota))['status']?.used !== undefined);
    return quota;
  }

  it('retries the creation while a quota is still exceeded after the deletion', async () => {
    await apply([frozen({ size: 'small' })]);
    const deletion = holdNext('delete');
    const forcing = apply([frozen({ size: 'large' })], '--force');
    await deletion.applied();
    const quota = await addQuota('counts', { configmaps: '0' });
    const first = holdNext('create');
    deletion.release();
    await first.applied();
    const second = holdNext('create');
    first.release();
    await second.applied();
    await cli.client().delete(quota);
    second.release();
    expect([(await forcing).code, (await read())['data']]).toEqual([0, { size: 'large' }]);
  });

  const withSpec = (kind: string, spec: object, name = 'a') => settings(name, {}, { kind, spec });
  const claim = (storage: string, storageClassName?: string) =>
    withSpec('PersistentVolumeClaim', {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage } },
      storageClassName,
    });

  async function force(manifest) {
    const before = await cli.client().get(manifest);
    const { code, stderr } = await apply([manifest], '--force');
    const { metadata, spec } = await cli.client().get(manifest);
    return { code, stderr, spec, isReplaced: metadata.uid !== before.metadata.uid };
  }

  it('changes the strategy and drops a field in place after a server-side apply', async () => {
    const labels = { app: 'shop' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } };
    const deployment = (spec: object) => ({
      ...withSpec('Deployment', { selector: { matchLabels: labels }, template, ...spec }),
      apiVersion: 'apps/v1',
    });
    await apply([deployment({ minReadySeconds: 5 })], '--server-side');
    const changed = deployment({ strategy: { type: 'Recreate' } });
    expect((await run('diff', [changed])).stdout).toContain('+    type: Recreate');
    const { spec, ...result } = await force(changed);
    expect(result).toEqual({ code: 0, stderr: '', isReplaced: false });
    expect([spec.strategy, spec.minReadySeconds]).toEqual([{ type: 'Recreate' }, undefined]);
    expect((await apply([changed])).stdout).toBe('deployment.apps/a unchanged\n');
  });

  it('keeps a claim whose manifest drops an immutable field of a server-side apply', async () => {
    await apply([claim('1Gi', 'fast')], '--server-side');
    expect(await force(claim('1Gi'))).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('the fields of an earlier server-side apply were kept'),
      spec: { storageClassName: 'fast' },
      isReplaced: false,
    });
  });

  it.each([
    ['2Gi', { code: 0, isReplaced: true }],
    ['3Gi', { code: 1, isReplaced: false, stderr: expect.stringContaining('exceeded quota') }],
  ])('replaces a claim by one of %s only if it fits every quota', async (size, result) => {
    await apply([claim('1Gi', 'slow')]);
    await addQuota('counts', { persistentvolumeclaims: '1' });
    await addQuota('sizes', { 'requests.storage': '2Gi' });
    expect(await force(claim(size, 'fast'))).toMatchObject(result);
  });

  describe('with a Service that holds a fixed address and node ports', () => {
    const http = { name: 'http', port: 80, nodePort: 30080 };
    const service = (spec: object) =>
      withSpec('Service', {
        type: 'LoadBalancer',
        loadBalancerClass: 'example.com/new',
        clusterIP: '10.0.0.50',
        externalTrafficPolicy: 'Local',
        healthCheckNodePort: 30081,
        ports: [http, { ...http, name: 'quic', protocol: 'UDP' }],
        ...spec,
      });
    const other = {
      type: 'NodePort',
      clusterIP: '10.0.0.51',
      ports: [{ port: 1, nodePort: 30001 }],
    };
    const live = [
      service({ loadBalancerClass: 'example.com/old' }),
      withSpec('Service', other, 'b'),
    ];

    it('replaces it to change an immutable field', async () => {
      await apply(live);
      const manifest = service({});
      expect(await force(manifest)).toMatchObject({
        code: 0,
        isReplaced: true,
        spec: manifest.spec,
      });
    });

    it.each([
      ['a port without a name', { ports: [http, { port: 443 }] }, 'ports[1].name: Required'],
      ['a repeated node port', { ports: [http, { ...http, name: 'b', port: 81 }] }, '[1].nodePort'],
      ["another Service's node port", { ports: other.ports }, '30001'],
      ["another Service's address", { clusterIP: other.clusterIP }, '10.0.0.51'],
      ['a health check on a node port', { healthCheckNodePort: 30080 }, '30080'],
      ['an unused health check port', { externalTrafficPolicy: 'Cluster' }, 'healthCheckNodePort'],
      [
        'node ports on a ClusterIP',
        { type: 'ClusterIP', ports: [{ nodePort: 30080 }] },
        'nodePort: Forbidden',
      ],
    ])('deletes nothing for %s', async (_case, spec, message) => {
      await apply(live);
      const stderr = expect.stringContaining(message);
      expect(await force(service(spec))).toMatchObject({ code: 1, stderr, isReplaced: false });
    });
  });
});

it('delete, apply and --prune say that a finalizer keeps an object', async () => {
  const held = settings('held', { finalizers: ['example.com/hold'] });
  const warning =
    'Warning: configmap/held still exists until its finalizer is removed: example.com/hold\n';
  await apply([held]);
  expect((await run('delete', [held], '--dry-run=server')).stderr).toBe('');
  expect(await run('delete', [held], '--wait=false')).toEqual({
    code: 0,
    stdout: 'configmap/held deleted\n',
    stderr: warning,
  });
  const stderr = expect.stringContaining(
    'is being deleted, so the applied object would disappear; run `frontdesk wait --for=delete configmap/held -n default`',
  );
  const changed = { ...held, data: { a: 'b' } };
  for (const flags of [[], ['--server-side'], ['--force'], ['--dry-run=server']])
    expect(await apply([changed], ...flags)).toEqual({ code: 1, stdout: '', stderr });
  expect(await run('diff', [changed])).toEqual({ code: 2, stdout: '', stderr });
  expect(await cli.client().get(held)).not.toHaveProperty('data');
  expect((await apply([settings('a')], '--prune', '--all')).stderr).toBe(warning);
});

describe('apply --force with an object that holds data', () => {
  const claim = (accessMode: string) => ({
    ...settings('data'),
    kind: 'PersistentVolumeClaim',
    spec: {
      accessModes: [accessMode],
      volumeName: 'disk',
      resources: { requests: { storage: 1 } },
    },
  });
  const statefulSet = (whenDeleted: string, accessMode: string) => ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: {
      selector: { matchLabels: { app: 'db' } },
      template: {
        metadata: { labels: { app: 'db' } },
        spec: { containers: [{ name: 'db', image: 'db' }] },
      },
      persistentVolumeClaimRetentionPolicy: { whenDeleted },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim(accessMode).spec }],
    },
  });
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w' } };
  const clusterWidgets = { ...widgets, spec: { ...widgets.spec, scope: 'Cluster' } };

  it.each([
    ['a bound claim', [claim('ReadWriteOnce')], claim('ReadWriteMany')],
    [
      'a StatefulSet that deletes its claims',
      [statefulSet('Delete', 'ReadWriteOnce')],
      statefulSet('Delete', 'ReadWriteMany'),
    ],
    ['a Namespace', [namespace('shop')], namespace('shop', { resourceVersion: '1' })],
    ['a CRD with objects', [widgets, widget], clusterWidgets],
  ])('does not delete %s', async (_case, objects, changed) => {
    await apply(objects);
    const before = await cli.client().get(changed);
    expect(await apply([changed], '--force')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/--force does not replace .* run `frontdesk delete /),
    });
    const { uid, deletionTimestamp } = (await cli.client().get(changed)).metadata;
    expect([uid, deletionTimestamp]).toEqual([before.metadata.uid, undefined]);
  });

  it('replaces a StatefulSet that retains its claims', async () => {
    await apply([statefulSet('Retain', 'ReadWriteOnce')]);
    const changed = statefulSet('Retain', 'ReadWriteMany');
    expect((await apply([changed], '--force')).code).toBe(0);
    const [template] = (await cli.client().get(changed)).spec.volumeClaimTemplates;
    expect(template.spec.accessModes).toEqual(['ReadWriteMany']);
  });

  it('replaces a CRD without objects', async () => {
    await apply([widgets, widget]);
    await cli.client().delete(widget);
    expect((await apply([clusterWidgets], '--force')).code).toBe(0);
    expect((await cli.client().get(widgets)).spec.scope).toBe('Cluster');
  });
});
