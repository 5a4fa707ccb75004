// Compares create, run, scale, label, patch, replace and get --raw with the real kubectl.
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { useCli } from '../in-process.ts';
import { useKubectlComparison } from '../kubectl-comparison.ts';

const cli = useCli();
const compare = useKubectlComparison(cli);
const timeoutMs = 120_000;

const preview = '--dry-run=client -o yaml';

it(
  'create configmap and create namespace do what kubectl does',
  async () => {
    const text = await cli.write('files/notes.txt', 'ü\n');
    const directory = dirname(text);
    await writeFile(join(directory, 'binary'), Buffer.from([0xff, 0]));
    await compare([
      `create cm a --from-literal=x=1,y=2 --from-literal z= --from-file=${directory},k=${text}`,
      `create configmap b --from-literal=x=1 ${preview}`,
      'create cm b --dry-run=server',
      'create cm b -o name',
      'create cm c -o jsonpath={.metadata.name}',
      `create ns shop ${preview}`,
      ['create ns ours', 'namespaces "ours" already exists'],
      ['create cm a', 'configmaps "a" already exists'],
      ['create cm A_', 'a lowercase RFC 1123 subdomain'],
      ['create cm d e', 'exactly one NAME is required, got 2'],
      ['create cm d --from-literal=x', 'invalid literal source x, expected key=value'],
      ['create cm d --from-literal=x=1 --from-literal=x=2', 'cannot add key "x"'],
      ['create cm d --from-literal=a/b=1', 'a valid config key must consist of'],
      [`create cm d --from-file=k=${directory}`, 'cannot give a key name for a directory path'],
      ['create cm d --from-file=missing.txt', 'missing.txt'],
    ]);
  },
  timeoutMs,
);

it.each(['client', 'server'])('scale --dry-run=%s -o prints the new count', async (mode) => {
  await cli.run('create', 'deploy', 'a', '--image=a');
  const output = '-o=jsonpath={.spec.replicas}';
  const preview = await cli.run('scale', 'deploy/a', '--replicas=3', `--dry-run=${mode}`, output);
  expect([preview.stdout, (await cli.run('get', 'deploy/a', output)).stdout]).toEqual(['3', '1']);
});

it(
  'create deployment, run and scale do what kubectl does',
  async () => {
    await compare([
      `create deploy a --image=example.com:5000/a/web:1 --image=redis --port=80 ${preview}`,
      'create deployment a --image=busybox -r 2 -- sleep 1',
      ['create deploy b', '"image" not set'],
      ['create deploy b --image=a,b -- x', 'cannot specify multiple --image options and command'],
      `run p --image=nginx --port=80 --env=A=1,2 --env B= -l a=b,c=d --restart=Never ${preview} -- a b`,
      'run p --image=nginx --command -- sleep 1',
      ['run p --image=nginx', '(AlreadyExists): pods "p" already exists'],
      ['run q --image=nginx --env=x', 'invalid env: x'],
      'scale deploy a --replicas=3',
      'scale deploy/a --replicas=0 --current-replicas=3',
      'scale deploy --all --replicas=4 -o name',
      'scale deploy -l app=a --replicas=5 --dry-run=server',
      ['scale deploy/a --replicas=3 --current-replicas=1', 'Expected replicas to be 1, was 4'],
      ['scale deploy/a', '"replicas" not set'],
      ['scale deploy -l a=b --replicas=1', 'no objects passed to scale'],
      ['scale deploy b --replicas=1', '(NotFound): deployments.apps "b" not found'],
      ['scale pod p --replicas=1', 'the server could not find the requested resource'],
    ]);
  },
  timeoutMs,
);

it(
  'label and patch do what kubectl does',
  async () => {
    const patchFile = await cli.write('patch.yaml', 'data:\n  c: "3"');
    await compare([
      'create cm a',
      'run p --image=nginx',
      'label pod p a=b',
      'label pod p a=b',
      ['label pod p a=c', "'a' already has a value (b), and --overwrite is false"],
      'label pod p a=c --overwrite',
      'label pod/p cm/a x=y run-',
      'label pods --all z=1 --dry-run=client',
      'label pods -l x=y a- -o jsonpath={.metadata.labels}',
      ['label pod p', 'at least one label update is required'],
      ['label pod p a=b a-', 'can not both modify and remove a label'],
      ['label pod p b=+', 'a valid label must be an empty string or consist of'],
      ['label pod p q c=d', 'pods "q" not found'],
      'patch cm a -p {"data":{"a":"1"}}',
      'patch cm/a --type=merge -p {"data":{"a":"1"}}',
      'patch cm a --type=json -p [{"op":"move","from":"/data/a","path":"/data/b"}]',
      `patch cm a --patch-file ${patchFile}`,
      'patch pod p --subresource=status -p {"status":{"reason":"A"}} -o jsonpath={.status.reason}',
      ['patch cm a -p {"data":{"a":1}}', 'cannot convert int64 to string'],
      ['patch cm a', 'must specify --patch or --patch-file'],
      ['patch cm b -p {}', '(NotFound): configmaps "b" not found'],
    ]);
  },
  timeoutMs,
);

it(
  'create -f, replace and get --raw do what kubectl does',
  async () => {
    const write = (file: string, metadata: object, rest: object) =>
      cli.write(file, { apiVersion: 'v1', kind: 'ConfigMap', metadata, ...rest });
    const first = await write('first.json', { name: 'a' }, { data: { a: '1' } });
    const second = await write('second.json', { name: 'a' }, { data: { b: '2' } });
    const stale = await write('stale.json', { name: 'a', resourceVersion: '1' }, {});
    const misspelled = await write('misspelled.json', { name: 'a' }, { date: {} });
    await compare([
      [`replace -f ${first}`, 'configmaps "a" not found'],
      `create -f ${first}`,
      [`create -f ${first}`, 'configmaps "a" already exists'],
      `replace -f ${second}`,
      `replace -f ${first} --dry-run=server`,
      [`replace -f ${stale}`, 'the object has been modified'],
      [`replace -f ${misspelled}`, 'unknown field "date"'],
      'get --raw /readyz',
      'get --raw /api/v1/namespaces/default',
      ['get --raw /api/v1/namespaces/none', '(NotFound): namespaces "none" not found'],
      ['get --raw api', '--raw must be a valid URL path'],
      ['get pods --raw /api', 'arguments may not be passed when --raw is specified'],
    ]);
  },
  timeoutMs,
);

it('create -f accepts generateName', async () => {
  const manifest = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'a-' } };
  const { stdout } = await cli.run('create', '-f', await cli.write('a.json', manifest));
  expect(stdout).toMatch(/^configmap\/a-\w{5} created\n$/);
});

it('an invalid -o template is reported before the object is created', async () => {
  expect((await cli.run('create', 'cm', 'a', '-o', 'jsonpath={')).code).toBe(2);
  expect((await cli.run('get', 'cm', 'a')).stderr).toContain('not found');
});

it('create with a file name but no -f points to -f', async () => {
  expect(await cli.run('create', 'app.yaml')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('create -f FILE'),
  });
});

it('a JSON patch without --type=json points to that flag', async () => {
  expect(await cli.run('patch', 'cm', 'a', '-p', '[{"op":"remove","path":"/data"}]')).toMatchObject(
    {
      code: 2,
      stderr: expect.stringContaining(
        '--patch holds a list of operations, which needs --type=json',
      ),
    },
  );
});

it.each([
  ['UTF-16', Buffer.from('\ufeffA=ü\r\nB=2\r\n', 'utf16le'), '{"A":"ü","B":"2"}'],
  ['CR line ends', Buffer.from('A=ü\rB=2\r'), '{"A":"ü","B":"2"}'],
  ['Latin-1', Buffer.from('B=2\nA=ü\n', 'latin1'), 'a.env, line 2: '],
  ['shell syntax', Buffer.from('export A=1'), 'a.env, line 1: expected KEY=VALUE'],
])('--from-env-file reads or rejects a file with %s', async (_name, bytes, expected) => {
  const path = await cli.write('a.env');
  await writeFile(path, bytes);
  const flags = [`--from-env-file=${path}`, '-o=jsonpath={.data}'];
  const { stdout, stderr } = await cli.run('create', 'cm', 'a', ...flags);
  expect(stdout + stderr).toContain(expected);
});
