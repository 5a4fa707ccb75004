import { spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Command } from '../../../../checkers/command.ts';
import { openEnvironment } from '../../../../checkers/test-controller/run/environment.ts';
import { probeSandbox } from '../../../../checkers/test-controller/pod/sandbox.ts';
import { loadSetup } from '../../../../checkers/test-controller/input/setup.ts';
import { writeFiles } from '../../../support/mock-servers/backend-server.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { findProgram } from '../../../support/programs/kubectl.ts';
import { program } from '../../../support/program.ts';
import { until } from '../../../support/until.ts';
import { root } from '../sweep.ts';
import { itNeeding } from '../../../support/needing.ts';

const project = `${root}test/checkers/test-controller/pod/project`;
const sandbox = await probeSandbox();
const itInSandbox = itNeeding('a working bwrap', sandbox.isAvailable);
const PATH = `${dirname(await findProgram('kubectl'))}:${process.env.PATH}`;

async function open(command, file = `${project}/config/default/operator.yaml`) {
  const { manifests, pod, notes } = await loadSetup({
    files: [file],
    asPod: true,
    namespace: 'default',
    command,
  });
  const environment = await openEnvironment({
    command,
    setup: manifests,
    pod,
    serviceAccount: { namespace: pod.namespace, name: pod.serviceAccount },
    scenario: { steps: [], exec: [], podPrograms: [], ignore: [], disableControllers: [] },
    namespace: 'default',
    simulatedNodes: 1,
    directory: (await writeFiles({}))(''),
  });
  onTestFinished(environment.close);
  return { environment, notes: notes.map(({ message }) => message) };
}

itInSandbox('the command gets the token, volumes, arguments and webhooks of the Pod', async () => {
  const userKubeconfig = (await writeFiles({ config: 'production' }))('config');
  Object.assign(process.env, { KUBECONFIG: userKubeconfig, USER_KUBECONFIG: userKubeconfig });
  const { environment, notes } = await open([process.execPath, `${project}/operator.mjs`]);
  const { command, controllerEnv: env, client } = environment;
  const lines = [];
  const output = { type: 'lines', onLine: (line) => lines.push(line) };
  const operator = new Command(command, { env, output });
  onTestFinished(() => operator.kill());
  await until(() => lines.length > 0, 30_000);
  expect(lines).toEqual(['watch: 200']);
  const seen = () =>
    client
      .create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'forbidden' } })
      .catch(({ message }) => JSON.parse(message.slice(message.indexOf('{'))));
  expect(await seen()).toEqual({
    args: ['--leader-elect', '--certs=/frontdesk-test/certs', '--namespace=system'],
    namespace: 'system',
    variable: 'info',
    file: 'info',
    subPath: 'info',
    interfaces: ['lo'],
    userKubeconfig: '',
  });
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'system', name: 'settings' };
  await client.patch(settings, { data: { level: 'debug' } });
  await until(async () => (await seen()).file === 'debug');
  expect(await seen()).toMatchObject({ variable: 'info', subPath: 'info' });
  expect(['/frontdesk-test', '/etc/frontdesk-test'].filter(existsSync)).toEqual([]);
  expect(notes).toEqual([
    'container kube-rbac-proxy does not run; the command stands in for operator',
    'the variable NODE_OPTIONS is never taken from a manifest',
    "/usr/bin is not mounted, because it would hide the system's own files",
  ]);
});

itInSandbox(
  'the command gets the modes, mounts, variables and certificates of the Pod',
  async () => {
    const details = `${project}/../details`;
    const probe = [process.execPath, `${details}/probe.mjs`];
    const { environment, notes } = await open(probe, `${details}/deploy.yaml`);
    const { command, controllerEnv: env, client } = environment;
    const { stdout, stderr } = await new Command(command, { env, output: { type: 'capture' } })
      .ended;
    expect(stderr).toBe('');
    const { clusterIP } = (await client.get({ apiVersion: 'v1', kind: 'Service', name: 'db' }))
      .spec;
    const clientAuth = '1.3.6.1.5.5.7.3.2';
    expect(JSON.parse(stdout)).toEqual({
      args: [
        '--id=$(HOSTNAME)',
        '--api=127.0.0.1',
        `--db=${clusterIP}`,
        '--esc=$(X)',
        '--home=/data/x',
      ],
      env: {
        SIDE_MEM: String(2 ** 30),
        EPH: String(100 * 2 ** 30),
        DB_SERVICE_HOST: clusterIP,
        DB_PORT_5432_TCP_PORT: '5432',
      },
      modes: ['755', '400', '644'],
      subPathExpr: 'B',
      writes: ['EROFS', 'EROFS', 'written'],
      sharedVolume: ['file'],
      certificates: [
        { keyType: 'rsa', isCa: false, usages: [clientAuth] },
        { keyType: 'rsa', isCa: true },
        { keyType: 'rsa', isCa: false },
      ],
    });
    expect(notes).toEqual([
      'container side does not run; the command stands in for manager',
      'the variable HOME is never taken from a manifest',
      'the command starts in your working directory, and not in /data',
    ]);
  },
);

it('without bubblewrap, arguments name copies of the volumes, and a note says what is missing', async () => {
  process.env.PATH = '/nonexistent';
  const { environment, notes } = await open([process.execPath]);
  const [, certs, ...rest] = environment.command;
  expect(rest).toEqual(['--namespace=system']);
  expect(readFileSync(`${certs.replace('--certs=', '')}/tls.crt`, 'utf8')).toContain('CERTIFICATE');
  expect(existsSync('/frontdesk-test')).toBe(false);
  expect(notes[0]).toContain('has no ServiceAccount token, mounts or private network');
});

describe('frontdesk test-controller', () => {
  const options = {
    cwd: project,
    env: { ...process.env, PATH, NODE_OPTIONS: '' },
    encoding: 'utf8',
  };
  const argsOf = (line) => [program, 'test-controller', ...line.split(' ')];
  const run = (line) => spawnSync(process.execPath, argsOf(line), options);
  const asPod = '-k config/default --as-pod --sample config/samples --quiet-period 300ms';

  itInSandbox('runs a project with one command', () => {
    // This operator only serves a webhook, so it does not react to the samples.
    const flags = '--faults restart --accept clean-runs-stuck';
    const { status, stdout } = run(`${asPod} ${flags} -- node operator.mjs`);
    expect(stdout).toContain('Passed');
    expect(status).toBe(0);
  });

  it.each([
    ['--sample config/samples -- node operator.mjs', 'add --as-pod'],
    ['-- node operator.mjs', 'test-controller -k config/default --as-pod --sample config/samples'],
    [`${asPod} -- ./bin/manager`, '"./bin/manager" not found; build it first'],
    [`${asPod} -- ./PROJECT`, 'is not an executable file'],
    [`${asPod} --service-account a -- node`, 'cannot be combined'],
    ['-k config --sample config/samples -- node', 'config has no kustomization.yaml'],
  ])('exits with code 2 and names the fix for %s', (line, fix) => {
    const { status, stdout, stderr } = run(line);
    expect(stdout + stderr).toContain(fix);
    expect(status).toBe(2);
  });

  for (const signal of ['SIGINT', 'SIGKILL'])
    itInSandbox(`leaves no sandboxed process behind after ${signal}`, async () => {
      const marker = `--marker=${randomUUID()}`;
      const commandOf = (pid) => {
        try {
          return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
        } catch {
          return '';
        }
      };
      const commands = () =>
        readdirSync('/proc')
          .map(commandOf)
          .filter((it) => it.includes(marker));
      const env = { ...options.env, TMPDIR: (await writeFiles({}))('') };
      const args = argsOf(`${asPod} -- node operator.mjs ${marker}`);
      const sweep = spawn(process.execPath, args, { cwd: project, env, stdio: 'ignore' });
      await until(() => commands().some((it) => it.startsWith('node\0operator.mjs')), 60_000);
      sweep.kill(signal);
      await once(sweep, 'exit');
      await until(() => commands().length === 0);
      expect(commands()).toEqual([]);
    });
});
