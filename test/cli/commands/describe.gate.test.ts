// The layout of describe is frontdesk's own, so it is not compared with kubectl's.
import { until } from '../../support/until.ts';
import { useCli } from '../in-process.ts';

const cli = useCli({ simulatedNodes: 1 });
const run = (line: string) => cli.run(...line.split(' '));

it('shows the fields, the conditions, the dependents and the Events of a Deployment', async () => {
  await run('create deployment web --image=nginx');
  await run('rollout status deploy/web');
  const { stdout, stderr } = await run('describe deployments');
  expect(stderr).toBe('');
  expect(stdout).toMatch(/^Name: +web\nNamespace: +default\nKind: +Deployment \(apps\/v1\)\n/);
  expect(stdout).toMatch(
    /^Spec:\n[^]*^ +- name: nginx\n +image: nginx$[^]*^Status:\n {2}availableReplicas: 1$/m,
  );
  expect(stdout).toMatch(/^ {2}Available +True +\d+s +MinimumReplicasAvailable +Deployment has/m);
  expect(stdout).toMatch(/^Owns:\n {2}ReplicaSet\/web-\w+\n {4}Pod\/web-\w+-\w+\nEvents:/m);
  expect(stdout).toMatch(/^ {2}Normal +ScalingReplicaSet +\d+s +deployment-controller +Scaled up/m);
  expect(stdout).not.toMatch(/managedFields|resources: {}|conditions:/);
  expect((await run('describe pod web-')).stdout).toMatch(/^Owned By: +ReplicaSet\/web-/m);
  for (const text of [stdout, (await run('describe pods')).stdout])
    expect(text).toContain('\nContainers:\n  nginx:\n    Image: nginx\n');
  expect((await run('describe pod/web-')).stderr).toContain('pods "web-" not found');
});

it('shows a custom resource in the same layout, and escapes control characters', async () => {
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  await cli.apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'cakes.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'cakes', kind: 'Cake' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  await run('wait --for=condition=Established crd/cakes.example.com');
  const created = await cli.apply(
    {
      apiVersion: 'example.com/v1',
      kind: 'Cake',
      metadata: { name: 'a', annotations: { note: '\u001b[2J' } },
      spec: { candles: 0, icing: {} },
      size: 3,
      status: { conditions: [{ type: 'Baked', status: 'False', message: 'two\nlines' }] },
    },
    '-o=jsonpath={.metadata.uid}',
  );
  const owner = { apiVersion: 'example.com/v1', kind: 'Cake', name: 'a', uid: created.stdout };
  const metadata = { name: 'recipe', ownerReferences: [owner] };
  await cli.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  expect((await run('describe cake a')).stdout.replace(/^Created:.*\n/m, '')).toBe(`\
Name:         a
Kind:         Cake (example.com/v1)
Labels:       <none>
Annotations:  note: ^[[2J
Size:         3
Spec:
  candles: 0
  icing: {}
Conditions:
  TYPE    STATUS   AGE         REASON   MESSAGE
  Baked   False    <unknown>            two lines
Owns:
  ConfigMap/recipe in default
Events:       <none>
`);
});

it('says what a user may not list, and still describes the object', async () => {
  const rbac = 'rbac.authorization.k8s.io';
  const metadata = { name: 'read' };
  const rules = [{ apiGroups: [''], resources: ['serviceaccounts'], verbs: ['get'] }];
  await cli.apply({ apiVersion: `${rbac}/v1`, kind: 'Role', metadata, rules });
  await cli.apply({
    apiVersion: `${rbac}/v1`,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: rbac, kind: 'Role', name: 'read' },
    subjects: [{ kind: 'User', name: 'ann' }],
  });
  await run('create sa robot');
  expect(await run('describe sa robot --as ann')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/<could not list configmaps, .* more>\nEvents:\n.*Forbidden/),
  });
});

it("describe and diff print no value of a Secret, not even from an annotation's copy", async () => {
  const secret = (password: string, namespace = 'default') => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'login', namespace, annotations: { 'example.com/original': password } },
    stringData: { password },
  });
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'new' } };
  const diff = async (...objects: object[]) =>
    cli.run('diff', '-f', await cli.write('secret.yaml', ...objects));
  const created = await diff(secret('hunter2'));
  await cli.apply(secret('hunter2'));
  const [described, changed] = [await run('describe secret login'), await diff(secret('hunter3'))];
  const results = [
    created,
    described,
    changed,
    await diff(namespace, secret('hunter3', 'new')),
    await diff({ ...secret('hunter3'), data: { password: 'hunter4!' } }),
    await diff({ ...secret('hunter3'), stringData: { password: ['hunter4'] } }),
    await diff({ ...secret('hunter3'), stringData: 'hunter4' }),
    await diff({ ...secret('hunter3'), stringdata: {} }),
    await diff({ ...secret('hunter3'), type: 'example.com/other' }),
  ];
  expect(results.map(({ code }) => code)).toEqual([1, 0, 1, 1, 2, 2, 2, 2, 2]);
  expect(JSON.stringify(results)).not.toMatch(/hunter|aHVudGVy/);
  expect(described.stdout).toContain('password: 7 bytes');
  expect(changed.stdout).toContain('-  password: "*** (before)"\n+  password: "*** (after)"\n');
});

it.each(['describe', 'diff'])(
  '%s hides a password that YAML reads as an alias',
  async (command) => {
    const text = 'apiVersion: v1\nkind: Secret\nmetadata: { name: a }\nstringData:\n  a: *hunter2';
    const { stderr } = await cli.run(command, '-f', await cli.write('alias.yaml', text));
    expect(stderr).toMatch(/document 1, line 5: unknown anchor '\*\*\*' referenced\n$/);
  },
);

it("shows a Service's endpoints and a Node's Pods", async () => {
  await run('create deployment shop --image=nginx');
  await run('rollout status deploy/shop');
  await run('expose deployment shop --port=80 --target-port=8080');
  await run('wait --for=create endpointslices -l kubernetes.io/service-name=shop');
  expect((await run('describe service shop')).stdout).toMatch(
    /^Endpoints:\n {2}ADDRESS +PORTS +READY +TARGET\n {2}[\d.]+ +8080\/TCP +true +Pod\/shop-/m,
  );
  expect((await run('describe nodes')).stdout).toMatch(
    /^Non-terminated Pods:\n[^]*^ {2}default +shop-\S+ +Running$/m,
  );
  await cli.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'empty' },
    spec: { ports: [{ port: 80 }] },
  });
  expect((await run('describe service empty')).stdout).toMatch(/^Endpoints: +<none>$/m);
});

it('shows the endpoints of each backend of an Ingress, or why it has none', async () => {
  await run('create deployment web --image=nginx');
  await run('expose deployment web --port=80 --target-port=8080');
  await run('rollout status deploy/web');
  const pathTo = (name: string, number: number) => ({
    path: `/${number}`,
    pathType: 'Prefix',
    backend: { service: { name, port: { number } } },
  });
  await cli.apply({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web' },
    spec: {
      defaultBackend: pathTo('absent', 80).backend,
      rules: [{ host: 'a.example', http: { paths: [pathTo('web', 80), pathTo('web', 81)] } }],
    },
  });
  const describeIngress = async () => (await run('describe ingress web')).stdout;
  await until(async () =>
    /^ {2}a\.example +\/80 +web:80 +[\d.]+:8080$/m.test(await describeIngress()),
  );
  const stdout = await describeIngress();
  expect(stdout).toMatch(/ web:81 +<error: the Service has no port 81>$/m);
  expect(stdout).toMatch(/^ {2}\* +<default> +absent:80 +<error: services "absent" not found>$/m);
});
