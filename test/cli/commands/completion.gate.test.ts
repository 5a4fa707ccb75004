import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { createLocalHost } from '../../../cli/client/local-host.ts';
import { commands } from '../../../cli/command-table.ts';
import { completeArgument, completeSyntax } from '../../../cli/commands/complete-argument.ts';
import { startCluster } from '../../../cluster/index.ts';
import { program } from '../../support/program.ts';

const role = (name, namespace = 'default') => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'Role',
  metadata: { name, namespace },
});

let cluster;
beforeAll(async () => {
  const objects = [
    role('reader'),
    role('team:writer'),
    role('r$(id)'),
    role('remote', 'kube-node-lease'),
  ];
  cluster = await startCluster({ objects });
  process.env['KUBECONFIG'] = cluster.kubeconfigPath;
});
afterAll(() => cluster.stop());

it.each([
  ['get depl', ['deployments']],
  ['get -o yaml -A event', ['events', 'events.events.k8s.io']],
  ['describe role ', ['reader', 'team:writer']],
  ['delete roles reader ', ['team:writer']],
  ['get -n kube-node-lease role r', ['remote']],
  ['edit --namespace=kube-node-lease role/', ['role/remote']],
  ['apply -n kube-p', ['kube-public']],
  ['rollout status depl', ['deployments']],
  ['blame depl', ['deployments/']],
  ['-n "kube-node-lease" get role r', ['remote']],
  ['-n kube-p', ['kube-public']],
  ['get pods,sec', ['pods,secrets']],
  ['inspect ', ['/registry/']],
  ['inspect /registry/role', ['/registry/rolebindings/', '/registry/roles/']],
  ['inspect --history /registry/roles/default/r', ['/registry/roles/default/reader']],
  ['inspect role/r', ['role/reader']],
  ['inspect --history role r', ['reader']],
  ['inspect role/reader --history -n kube-p', ['kube-public']],
  ['inspect role/reader --history ', []],
  ['inspect role reader ', []],
  ['inspect -n default ', expect.arrayContaining(['roles'])],
  ['inspect --limit ', []],
  ['rollout ', []],
  ['delete -f ', []],
  ['explain roles ', []],
  ['serve ', []],
])('completes %j with %j', async (line, expected) => {
  expect(await completeArgument(commands, `frontdesk ${line}`, createLocalHost())).toEqual(
    expected,
  );
});

it.each([
  ['-n default g', ['get']],
  ['-n default get pods --outp', ['--output=', '--output-watch-events']],
  ['-n default rollout und', ['undo']],
  ['get pods -o ', ['table', 'wide', 'yaml', 'json', 'name', 'jsonpath=', 'custom-columns=']],
  ['get pods -oy', ['-oyaml']],
  ['inspect --output=', ['--output=yaml', '--output=json', '--output=pretty']],
  ['apply --dry-run ', ['none', 'client', 'server']],
  ['--in-memory --data-d', ['--data-dir=']],
  ['get -n ', []],
  ['-n ', []],
  ['apply -f ', []],
])('completes %j without a server with %j', async (line, expected) => {
  expect(await completeSyntax(commands, `frontdesk ${line}`)).toEqual(expected);
});

// bash splits words at `:` and `=`, and replaces only the last part.
it.each([
  ['get role team:w', 'get role team : w', 'writer'],
  ['get --namespace=kube-p', 'get --namespace = kube-p', 'kube-public'],
  ['-n default get pods --no-h', '-n default get pods --no-h', '--no-headers'],
  ['get pods --output=y', 'get pods --output = y', 'yaml'],
  ['get --kubeconfig missing po', 'get --kubeconfig missing po', ''],
])('the bash script completes %j', async (line, words, expected) => {
  const script = `frontdesk() { "$NODE" "$PROGRAM" "$@"; }
    source <(frontdesk completion bash)
    COMP_LINE='frontdesk ${line}' COMP_WORDS=(frontdesk ${words})
    COMP_POINT=\${#COMP_LINE} COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
    _frontdesk; echo "\${COMPREPLY[*]}"`;
  const env = { ...process.env, NODE: process.execPath, PROGRAM: program };
  const output = await promisify(execFile)('bash', ['-c', script], { env });
  expect(output).toEqual({ stdout: `${expected}\n`, stderr: '' });
});
