import { once } from 'node:events';
import { createServer } from 'node:http';
import { delimiter, dirname } from 'node:path';
import { Readable } from 'node:stream';
import { createLocalHost } from '../../../cli/client/local-host.ts';
import { apply } from '../../../cli/commands/apply.ts';
import { HttpEndpoint } from '../../../client/object-endpoint.ts';
import { widgets } from '../../support/servers/cluster-in-process.ts';
import { findProgram, Kubectl } from '../../support/programs/kubectl.ts';
import { useCli } from '../in-process.ts';
import { configMap, namespace } from '../../support/objects/objects.ts';

const cli = useCli();
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';
const created = (...names: string[]): string =>
  names.map((name) => `configmap/${name} created\n`).join('');
const dataOf = async (name: string) => (await cli.client().get(configMap(name)))['data'];

const deployment = (container: object, podSpec: object = {}, spec: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'c', image: 'i', ...container }], ...podSpec },
    },
    ...spec,
  },
});
const env = (...pairs: string[]) =>
  pairs.map((pair) => ({ name: pair.split('=')[0], value: pair.split('=')[1] }));
const containerOf = async () =>
  (await cli.client().get(deployment({})))['spec'].template.spec.containers[0];
const widget = (spec: object, metadata: object = {}) => ({
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name: 'w', ...metadata },
  spec,
});

it('keeps an item that another client adds while apply replaces a list with repeated keys', async () => {
  const apply = async (...pairs) =>
    cli.run('apply', '-f', await cli.write('web', deployment({ env: env(...pairs) })));
  await apply('A=1', 'A=2');
  const { get } = HttpEndpoint.prototype;
  const spy = jest.spyOn(HttpEndpoint.prototype, 'get').mockImplementationOnce(async function () {
    const stale = await get.call(this);
    await cli.client().change(deployment({}), (live) => {
      live.spec.template.spec.containers[0].env.push(...env('B=other'));
    });
    return stale;
  });
  try {
    expect((await apply('A=1', 'A=3')).stdout).toBe('deployment.apps/web configured\n');
  } finally {
    spy.mockRestore();
  }
  expect((await containerOf()).env).toEqual(env('A=1', 'A=3', 'B=other'));
});

describe('apply -f', () => {
  it('reads repeated and comma-separated paths, and a file with a comma in its name', async () => {
    const [a, b, c] = await Promise.all(
      ['a', 'b', 'c'].map((name) => cli.write(name, configMap(name))),
    );
    expect((await cli.run('apply', '-f', a, '-f', `${b},${c}`)).stdout).toBe(
      created('a', 'b', 'c'),
    );
    expect((await cli.run('apply', '-f', await cli.write('d,e', configMap('d')))).stdout).toBe(
      created('d'),
    );
  });

  it('reads subdirectories only with -R', async () => {
    const directory = dirname(await cli.write('tree/a.yml', configMap('a')));
    await cli.write('tree/notes.txt', 'not a manifest');
    await cli.write('tree/sub.yaml/b.json', configMap('b'));
    expect((await cli.run('apply', '-f', directory)).stdout).toBe(created('a'));
    expect((await cli.run('apply', '-Rf', directory)).stdout).toBe(
      `configmap/a unchanged\n${created('b')}`,
    );
  });

  it('reads a URL', async () => {
    const server = createServer((request, response) => {
      response.writeHead(request.url === '/a' ? 200 : 404, { connection: 'close' });
      response.end(JSON.stringify(configMap('a')));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = `http://127.0.0.1:${server.address().port}`;
    const found = await cli.run('apply', '-f', `${url}/a`);
    const missing = await cli.run('apply', '-f', `${url}/b`);
    server.close();
    expect(found.stdout).toBe(created('a'));
    expect(missing.stderr).toContain('the server returned 404');
  });

  it('skips an invalid file whole and applies the others', async () => {
    const invalid = await cli.write('invalid.yaml', configMap('a'), 'replicas: 3');
    expect(
      await cli.run('apply', '-f', invalid, '-f', await cli.write('b', configMap('b'))),
    ).toEqual({
      code: 1,
      stdout: created('b'),
      stderr: expect.stringContaining('invalid.yaml, document 2, line 3: apiVersion not set'),
    });
  });

  it('says how to apply a kustomization', async () => {
    const result = await cli.apply({
      apiVersion: 'kustomize.config.k8s.io/v1beta1',
      kind: 'Kustomization',
    });
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('kubectl kustomize') });
  });

  it('flattens lists, and gives items the kind of a typed list', async () => {
    const typed = { apiVersion: 'v1', kind: 'ConfigMapList', items: [{ metadata: { name: 'a' } }] };
    const file = await cli.write('lists.yaml', typed, {
      apiVersion: 'v1',
      kind: 'List',
      items: [configMap('b')],
    });
    expect((await cli.run('apply', '-f', file)).stdout).toBe(created('a', 'b'));
  });

  it.each([null, ''])('uses the namespace of -n for the namespace %j', async (value) => {
    await cli.apply(configMap('a', {}, { namespace: value }), '-n', 'kube-public');
    expect((await cli.run('get', 'cm/a', '-n', 'kube-public')).code).toBe(0);
  });

  it('rejects unknown fields unless --validate says otherwise', async () => {
    const typo = { ...configMap('a'), dat: {} };
    const stderr = expect.stringContaining('unknown field "dat"');
    expect(await cli.apply(typo)).toEqual({ code: 1, stdout: '', stderr });
    expect(await cli.apply(typo, '--validate=warn')).toEqual({
      code: 0,
      stdout: created('a'),
      stderr,
    });
  });
});

describe('a set with its own Namespace and CRD', () => {
  const pod = {
    ...deployment({}).spec.template,
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', namespace: 'team' },
  };
  const write = () =>
    cli.write('set.yaml', pod, widget({}, { namespace: 'team' }), widgets, namespace('team'));

  it('is applied and deleted in any order', async () => {
    expect(await cli.run('apply', '-f', await write())).toEqual({
      code: 0,
      stdout:
        'namespace/team created\n' +
        'customresourcedefinition.apiextensions.k8s.io/widgets.example.com created\n' +
        'pod/p created\nwidget.example.com/w created\n',
      stderr: '',
    });
    expect(await cli.run('delete', '-f', await write())).toMatchObject({ code: 0, stderr: '' });
  });

  it('passes a server dry run, with a warning for each object that was not validated', async () => {
    expect(await cli.run('apply', '-f', await write(), '--dry-run=server')).toMatchObject({
      code: 0,
      stderr:
        'Warning: pod/p was not validated: its namespace does not exist yet\n' +
        'Warning: widget.example.com/w was not validated: its CRD does not exist yet\n',
    });
    expect((await cli.run('get', 'ns', 'team')).stderr).toContain('NotFound');
  });

  it.each(['apply --dry-run=server', 'diff'])(
    '%s rejects an invalid object in the new namespace',
    async (command) => {
      const invalid = { ...pod, spec: { containers: [{ name: 'Web', image: 'a' }] } };
      const file = await cli.write('set.yaml', namespace('team'), invalid);
      expect(await cli.run(...command.split(' '), '-f', file)).toMatchObject({
        code: command === 'diff' ? 2 : 1,
        stderr: expect.stringMatching(
          /^frontdesk: \S*set\.yaml.*: containers\[0\]\.name of Pod p is not a valid name/,
        ),
      });
    },
  );

  it('only warns in a dry run if a mutating webhook can complete the object', async () => {
    const incomplete = { ...pod, spec: { containers: [{ name: 'web' }] } };
    const file = await cli.write('set.yaml', namespace('team'), incomplete);
    const dryRunWithWebhookFor = async (resource) => {
      const webhook = {
        name: 'images.example.com',
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        clientConfig: { service: { namespace: 'default', name: 'images' } },
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'team' } },
        rules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] },
        ],
      };
      await cli.apply({
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind: 'MutatingWebhookConfiguration',
        metadata: { name: 'images' },
        webhooks: [webhook],
      });
      return cli.run('apply', '-f', file, '--dry-run=server');
    };
    expect((await dryRunWithWebhookFor('secrets')).code).toBe(1);
    expect(await dryRunWithWebhookFor('pods')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^Warning: .*image.*the server may accept it/),
    });
    await cli.write('set.yaml', namespace('team'), { ...pod, spec: { containers: 'web' } });
    expect((await dryRunWithWebhookFor('pods')).code).toBe(1);
  });

  it('only warns in a dry run if a LimitRange completes the object', async () => {
    const gpu = { 'example.com/gpu': '1' };
    const containers = [{ name: 'web', image: 'a', resources: { requests: gpu } }];
    const limitRange = (namespace) => ({
      apiVersion: 'v1',
      kind: 'LimitRange',
      metadata: { name: 'gpu', namespace },
      spec: { limits: [{ type: 'Container', default: gpu }] },
    });
    const dryRun = async (...others) => {
      const objects = [namespace('team'), ...others, { ...pod, spec: { containers } }];
      const file = await cli.write('set.yaml', ...objects);
      return (await cli.run('apply', '-f', file, '--dry-run=server')).code;
    };
    expect(await dryRun()).toBe(1);
    expect(await dryRun(limitRange('team'))).toBe(0);
    // This stands for any reason for which the server accepts what the offline rules reject.
    await cli.apply(limitRange('default'));
    expect(await dryRun()).toBe(0);
  });

  it('checks a custom resource in a dry run, whether its CRD is new or installed', async () => {
    const schema = {
      type: 'object',
      properties: {
        spec: { type: 'object', required: ['size'], properties: { size: { type: 'integer' } } },
      },
    };
    const versions = [
      { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } },
    ];
    const strict = { ...widgets, spec: { ...widgets.spec, versions } };
    const dryRun = async (spec: object, others: object[], ...flags: string[]) => {
      const object = { ...widget({}, { namespace: 'team' }), spec };
      const file = await cli.write('set.yaml', namespace('team'), object, ...others);
      return (await cli.run('apply', '-f', file, '--dry-run=server', ...flags)).code;
    };
    expect(await dryRun({ size: 1 }, [strict])).toBe(0);
    expect(await dryRun({}, [strict])).toBe(1);
    await cli.apply(strict);
    await cli.run('wait', '--for=condition=Established', 'crd/widgets.example.com');
    expect(await dryRun({ size: 1 }, [])).toBe(0);
    expect(await dryRun({ size: 'big' }, [])).toBe(1);
    expect(await dryRun({ size: 1, typo: 1 }, [])).toBe(1);
    expect(await dryRun({ size: 1, typo: 1 }, [], '--validate=ignore')).toBe(0);
  });

  it('can add a field to the CRD and use it', async () => {
    const withSchema = (spec: object) => {
      const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } };
      return {
        ...widgets,
        spec: { ...widgets.spec, versions: [{ ...widgets.spec.versions[0], schema }] },
      };
    };
    await cli.run(
      'apply',
      '-f',
      await cli.write('v1.yaml', withSchema({ type: 'object' }), widget({})),
    );
    const sized = withSchema({ type: 'object', properties: { size: { type: 'integer' } } });
    const result = await cli.run(
      'apply',
      '-f',
      await cli.write('v2.yaml', widget({ size: 1 }), sized),
    );
    expect(result).toMatchObject({ code: 0, stderr: '' });
  });
});

describe('client-side apply', () => {
  it('reports created, unchanged and configured, and removes only its own fields', async () => {
    const manifest = configMap('a', { x: '<1>', y: '2' });
    expect((await cli.apply(manifest)).stdout).toBe(created('a'));
    expect((await cli.client().get(manifest)).metadata.annotations).toEqual({
      [lastApplied]:
        '{"apiVersion":"v1","data":{"x":"\\u003c1\\u003e","y":"2"},"kind":"ConfigMap",' +
        '"metadata":{"annotations":{},"name":"a","namespace":"default"}}\n',
    });
    await cli.client().patch(manifest, { data: { other: '3' } });
    expect((await cli.apply(manifest)).stdout).toBe('configmap/a unchanged\n');
    expect((await cli.apply(configMap('a', { y: '4' }))).stdout).toBe('configmap/a configured\n');
    expect(await dataOf('a')).toEqual({ y: '4', other: '3' });
  });

  it.each(['client', 'server'])('changes nothing with --dry-run=%s', async (mode) => {
    await cli.apply(configMap('a', { x: '1' }));
    const file = await cli.write('two.yaml', configMap('a', { x: '2' }), configMap('b'));
    const { stdout } = await cli.run('apply', '-f', file, `--dry-run=${mode}`);
    expect(stdout).toMatch(/^configmap\/a configured \(.*dry run\)\nconfigmap\/b created \(/);
    expect(await dataOf('a')).toEqual({ x: '1' });
    await expect(dataOf('b')).rejects.toThrow('not found');
  });

  it('stores what kubectl stores, also when the two take turns', async () => {
    const versions = [
      deployment({ env: env('A=1', 'B=2', 'C=3'), args: ['x'] }, { volumes: [{ name: 'v' }] }),
      deployment(
        { env: env('C=3', 'D=4', 'A=5') },
        { volumes: [{ name: 'v', configMap: { name: 'm' } }] },
        { strategy: { type: 'Recreate' } },
      ),
      deployment({ env: [], ports: [{ containerPort: 80 }] }),
    ];
    const files = await Promise.all(
      versions.map((manifest, index) => cli.write(`${index}.yaml`, manifest)),
    );
    const kubectl = await Kubectl.find(cli.kubeconfigPath(), dirname(files[0]));
    const history = async (usesKubectl: (index: number) => boolean) => {
      const states = [];
      for (const [index, file] of files.entries()) {
        const { stdout } = await (usesKubectl(index)
          ? kubectl.run(['apply', '-f', file])
          : cli.run('apply', '-f', file));
        const { metadata, spec } = await cli.client().get(versions[0]);
        states.push({ stdout, spec, annotation: metadata.annotations[lastApplied] });
      }
      await cli.client().delete(versions[0]);
      return states;
    };
    const expected = await history(() => true);
    expect(await history((index) => index === 0)).toEqual(expected);
    expect(await history((index) => index === 2)).toEqual(expected);
  });

  it('keeps repeated env names, and changes or removes the right one', async () => {
    await cli.apply(deployment({ env: env('A=1', 'B=2', 'A=3') }));
    for (const pairs of [
      ['A=1', 'B=2', 'A=4'],
      ['A=1', 'B=2'],
      ['A=1', 'A=5'],
    ]) {
      await cli.apply(deployment({ env: env(...pairs) }));
      expect((await containerOf()).env).toEqual(env(...pairs));
      expect((await cli.apply(deployment({ env: env(...pairs) }))).stdout).toContain('unchanged');
    }
  });

  it('adds and removes a port that differs only in its protocol', async () => {
    const service = (...protocols: string[]) => ({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'dns' },
      spec: {
        ports: protocols.map((protocol) => ({ name: protocol.toLowerCase(), port: 53, protocol })),
      },
    });
    for (const manifest of [service('TCP'), service('TCP', 'UDP'), service('UDP')]) {
      expect((await cli.apply(manifest)).stderr).toBe('');
      expect(await cli.client().get(manifest)).toMatchObject(manifest);
    }
  });

  it('merges finalizers, and replaces the lists of a custom resource', async () => {
    await cli.run(
      'apply',
      '-f',
      await cli.write('crd.yaml', widgets, widget({ a: 1, list: [1, 2] })),
    );
    await cli.apply(widget({ list: [2] }));
    expect((await cli.client().get(widget({})))['spec']).toEqual({ list: [2] });
    await cli.apply(configMap('a', {}, { finalizers: ['x.test/a'] }));
    await cli
      .client()
      .patch(configMap('a'), { metadata: { finalizers: ['x.test/a', 'x.test/other'] } });
    await cli.apply(configMap('a', {}, { finalizers: ['x.test/b'] }));
    expect((await cli.client().get(configMap('a'))).metadata.finalizers).toEqual([
      'x.test/b',
      'x.test/other',
    ]);
  });

  it('applies a plain manifest after an export from another cluster', async () => {
    const exported = widget({ a: 1 }, { resourceVersion: '4711', uid: 'foreign' });
    await cli.run('apply', '-f', await cli.write('export.yaml', widgets, exported));
    expect((await cli.apply(widget({ b: 2 }))).stderr).toBe('');
    expect((await cli.client().get(widget({})))['spec']).toEqual({ b: 2 });
  });

  it('applies an object that is too large for the annotation', async () => {
    const large = 'x'.repeat(300_000);
    await cli.apply(configMap('a', { small: '1' }));
    expect((await cli.apply(configMap('a', { large }))).stdout).toBe('configmap/a configured\n');
    expect((await cli.apply(configMap('a', { large }))).stdout).toBe('configmap/a unchanged\n');
    expect(Object.keys(await dataOf('a'))).toEqual(['large']);
    await cli.apply(configMap('a', { small: '2' }));
    expect(await dataOf('a')).toEqual({ small: '2' });
  });
});

describe('server-side apply', () => {
  it('is implied by --field-manager and --force-conflicts', async () => {
    await cli.apply(configMap('a', { x: '1', y: '1' }));
    const other = [configMap('a', { x: '2' }), '--field-manager=other'] as const;
    expect(await cli.apply(...other)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('conflict with "frontdesk"'),
    });
    expect((await cli.apply(...other, '--force-conflicts')).code).toBe(0);
    expect(await dataOf('a')).toEqual({ x: '2', y: '1' });
  });

  it('removes dropped fields across changes of mode', async () => {
    const modes = [[], ['--server-side'], [], ['--force-conflicts'], ['--server-side'], [], []];
    for (const [index, flags] of modes.entries()) {
      const data = { [`only${index}`]: 'x', always: String(index) };
      expect((await cli.apply(configMap('a', data), ...flags)).stderr).toBe('');
      expect(await dataOf('a')).toEqual(data);
    }
  });

  // Each step is a tool and its flags. A key that a step drops must be gone after it.
  it.each([
    ['kubectl', 'frontdesk --server-side', 'kubectl'],
    ['kubectl', 'frontdesk --server-side', 'frontdesk --server-side', 'kubectl'],
    ['frontdesk', 'frontdesk --server-side', 'kubectl'],
    ['kubectl --server-side', 'frontdesk --field-manager=kubectl', 'kubectl --server-side'],
    ['kubectl', 'frontdesk --field-manager=kubectl', 'kubectl --server-side', 'kubectl'],
  ])('shares an object with kubectl: %s, then %s, then %s', async (...steps) => {
    for (const [index, step] of steps.entries()) {
      const data = { [`only${index}`]: 'x', always: String(index) };
      const file = await cli.write('shared.yaml', configMap('a', data));
      const kubectl = await Kubectl.find(cli.kubeconfigPath(), dirname(file));
      const [tool, ...flags] = step.split(' ');
      const args = ['apply', '-f', file, ...flags];
      const { stderr } = await (tool === 'kubectl' ? kubectl.run(args) : cli.run(...args));
      expect([step, stderr, await dataOf('a')]).toEqual([step, '', data]);
    }
  });

  it('keeps the annotation current that kubectl apply --server-side has preserved', async () => {
    const file = await cli.write('shared.yaml', configMap('a', { x: '1' }));
    const kubectl = await Kubectl.find(cli.kubeconfigPath(), dirname(file));
    await kubectl.run(['apply', '-f', file]);
    await kubectl.run(['apply', '-f', file, '--server-side']);
    await cli.apply(configMap('a', { x: '1', added: '1' }), '--server-side');
    await kubectl.run(['apply', '-f', file]);
    expect(await dataOf('a')).toEqual({ x: '1' });
  });

  it('leaves the annotation alone for another manager, and adds none to a new object', async () => {
    const annotationsOf = async (name) =>
      (await cli.client().get(configMap(name))).metadata.annotations;
    await cli.apply(configMap('a', { x: '1' }));
    const before = await annotationsOf('a');
    await cli.apply(configMap('a', { y: '1' }), '--field-manager=other');
    expect(await annotationsOf('a')).toEqual(before);
    for (const x of ['1', '2']) await cli.apply(configMap('b', { x }), '--server-side');
    expect(await annotationsOf('b')).toBeUndefined();
  });

  it('accepts an edited export across changes of mode, unless it is stale', async () => {
    await cli.apply(configMap('a', { x: '0' }), '--server-side');
    for (const [index, flags] of [[], ['--server-side']].entries()) {
      const exported = JSON.parse((await cli.run('get', 'cm/a', '-o', 'json')).stdout);
      const data = { x: `edit ${index}` };
      expect((await cli.apply({ ...exported, data }, ...flags)).stderr).toBe('');
      expect((await cli.apply({ ...exported, data: {} }, ...flags)).stderr).toContain('Conflict');
      expect(await dataOf('a')).toEqual(data);
    }
  });

  it('is recognized when another client made it after a client-side apply', async () => {
    await cli.apply(configMap('a', { first: '1' }));
    await cli.client().change(configMap('a'), ({ metadata }) => {
      // Entries have a resolution of one second. A write that changes only a time is ignored.
      metadata.managedFields[0].time = '2020-01-01T00:00:00Z';
      metadata.labels = { backdated: 'true' };
    });
    await cli.client().apply(configMap('a', { second: '2' }), { fieldManager: 'frontdesk' });
    await cli.apply(configMap('a', { third: '3' }));
    expect(await dataOf('a')).toEqual({ third: '3' });
  });

  it('is followed by a plain apply that removes only the fields of the manager frontdesk', async () => {
    const first = deployment({ env: env('A=1', 'B=2'), args: ['x'] });
    await cli
      .client()
      .apply(
        { ...first, metadata: { name: 'web', labels: { own: 'x' } } },
        { fieldManager: 'frontdesk' },
      );
    await cli
      .client()
      .patch(first, { metadata: { labels: { other: 'y' } } }, { fieldManager: 'other' });
    const second = deployment({ env: env('B=3', 'B=4') });
    expect(await cli.apply(second)).toMatchObject({
      code: 0,
      stdout: 'deployment.apps/web configured\n',
    });
    expect((await cli.client().get(first)).metadata.labels).toEqual({ other: 'y' });
    expect(await containerOf()).not.toHaveProperty('args');
    expect((await containerOf()).env).toEqual(env('B=3', 'B=4'));
    expect((await cli.apply(second)).stdout).toContain('unchanged');
  });
});

it('apply with an expanded glob suggests a command that includes every file', async () => {
  const { code, stderr } = await cli.run('apply', '-f', 'a.yaml', 'b.yaml');
  expect(code).toBe(2);
  expect(stderr).toContain('apply -f a.yaml -f b.yaml');
});

it.each([
  ['CR', '\r'],
  ['CRLF', '\r\n'],
  ['doubled CRLF', '\r\r\n'],
])('apply reads every document of a file with %s line ends', async (_title, end) => {
  const document = (name: string) =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n`;
  const text = `${document('one')}---\n${document('two')}`.replaceAll('\n', end);
  expect((await cli.run('apply', '-f', await cli.write('line-ends.yaml', text))).stdout).toBe(
    'configmap/one created\nconfigmap/two created\n',
  );
});

it.each([
  'resources: [a.yaml]',
  'apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization',
])('apply of a Kustomize directory points to kubectl kustomize: %j', async (text) => {
  const directory = dirname(await cli.write('overlay/kustomization.yaml', text));
  expect(await cli.run('apply', '-f', directory)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`kubectl kustomize ${directory}`),
  });
});

it('apply of a chart points to helm template', async () => {
  const directory = dirname(await cli.write('chart/Chart.yaml', 'apiVersion: v2\nname: web'));
  expect(await cli.run('apply', '-f', directory)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(
      `kind not set; if this is a Helm chart, render it with \`helm template ${directory}\``,
    ),
  });
});

it.each(['...\n', '\u0085---\u0085', '\u2028---\u2028'])(
  'apply rejects a file instead of dropping the document after %j',
  async (separator) => {
    const document = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n';
    const file = await cli.write('ended.yaml', document + separator + document);
    expect(await cli.run('apply', '-f', file)).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining('line 4: content follows the end of the document'),
    });
    const ended = await cli.write('ended.yaml', `${document}${separator}# The end.\n`);
    expect((await cli.run('apply', '-f', ended)).stdout).toBe('configmap/a created\n');
  },
);

it('summarizes a partly failed apply, but only on a terminal', async () => {
  const file = await cli.write('set.yaml', configMap('a'), configMap('b'), configMap('Bad_Name'));
  const stderrOf = async (isTerminal: boolean): Promise<string> => {
    let text = '';
    await apply(['-f', file, '--kubeconfig', cli.kubeconfigPath()], {
      ...createLocalHost(),
      stdout: () => undefined,
      stderr: (more) => (text += more),
      errorScreen: { isTerminal, columns: 80, hasColors: false },
    });
    return text;
  };
  expect(await stderrOf(true)).toMatch(/\n2 objects applied, 1 object failed\n$/);
  expect((await stderrOf(false)).trimEnd().split('\n')).toHaveLength(1);
});

it('applies and compares what a kustomization builds', async () => {
  await cli.write('base/a.yaml', configMap('a'));
  const kustomization = { namePrefix: 'dev-', resources: ['a.yaml'] };
  const directory = dirname(await cli.write('base/kustomization.yaml', kustomization));
  process.env['PATH'] =
    `${dirname(await findProgram('kubectl'))}${delimiter}${process.env['PATH']}`;
  expect(await cli.run('apply', '-k', directory)).toEqual({
    code: 0,
    stdout: created('dev-a'),
    stderr: '',
  });
  expect(await cli.run('diff', '-k', directory)).toEqual({ code: 0, stdout: '', stderr: '' });
  expect(await cli.run('apply', '-k', directory, '-f', directory)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('-k cannot be used with -f'),
  });
});

describe('apply to an object that create has made', () => {
  const service = (port: number) =>
    `apiVersion: v1\nkind: Service\nmetadata:\n  name: web\nspec:\n  ports:\n    - port: ${port}\n`;
  const probe = (livenessProbe: object) => deployment({ livenessProbe });
  const createThenApply = async (before, after, ...flags: string[]) => {
    await cli.run('create', '-f', await cli.write('before.yaml', before));
    return cli.apply(after, ...flags);
  };

  it('warns of the missing annotation once', async () => {
    expect(await createThenApply(service(80), service(80))).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`Warning: Service "web" is missing the ${lastApplied}`),
    });
    expect((await cli.apply(service(80))).stderr).toBe('');
  });

  it.each([
    ['a port', service(8080), service(80), []],
    ['a port, server-side', service(8080), service(80), ['--server-side']],
    ['a handler', probe({ httpGet: { port: 80 } }), probe({ tcpSocket: { port: 80 } }), []],
  ])('blames the live object if it keeps %s', async (_title, before, after, flags) => {
    const { code, stderr } = await createThenApply(before, after, ...flags);
    expect(code).toBe(1);
    expect(stderr).toContain('invalid only after the merge with the live object');
    expect(stderr).not.toContain('line 7');
  });

  it.each([
    ['an invalid value', '      targetPort: 70000'],
    ['an immutable field', '  clusterIP: None'],
  ])('blames the line of the manifest that has %s', async (_title, line) => {
    const { stderr } = await createThenApply(service(80), service(80) + line);
    expect(stderr).toMatch(/line [58]: error from server/);
    expect(stderr).not.toContain('live object');
  });
});

it.each([true, false])('apply -f - says that it waits only on a terminal: %s', async (isTTY) => {
  const stdin = Object.assign(Readable.from([Buffer.from(JSON.stringify(configMap('a')))]), {
    isTTY,
  });
  const spy = jest.spyOn(process, 'stdin', 'get').mockReturnValue(stdin);
  const { stdout, stderr } = await cli.run('apply', '-f', '-');
  spy.mockRestore();
  expect(stdout).toBe(created('a'));
  expect(stderr.includes('reading manifests from the terminal')).toBe(isTTY);
});
