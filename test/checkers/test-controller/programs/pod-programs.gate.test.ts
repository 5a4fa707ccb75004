// The tests share one run, and each builds on the state that those before it have left.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Command } from '../../../../checkers/command.ts';
import { openEnvironment } from '../../../../checkers/test-controller/run/environment.ts';
import { loadSources } from '../../../../cluster/server/initial-objects/manifests.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { describeWithPodNetwork } from '../../../support/programs/describe-with-pod-network.ts';
import { findProgram } from '../../../support/programs/kubectl.ts';
import { until } from '../../../support/until.ts';
import { root } from '../sweep.ts';

const here = `${root}test/checkers/test-controller/programs`;
const podRef = (name) => ({ apiVersion: 'v1', kind: 'Pod', namespace: 'default', name });

describeWithPodNetwork('PodPrograms', () => {
  let directory;
  let run;

  const open = async (files) =>
    openEnvironment({
      command: [process.execPath, `${here}/client.mjs`],
      setup: await loadSources(files),
      scenario: {
        steps: [],
        exec: [],
        disableControllers: [],
        podPrograms: [
          { match: { image: '*/db:*' }, program: './server.mjs', directory: here },
          {
            match: { container: 'crash' },
            command: ['sh', '-c', 'echo no space; exit 3'],
            directory: here,
          },
          {
            match: { container: 'script' },
            command: ['sh', `${directory}/scripts/stand-in.sh`],
            directory: here,
          },
          { match: { container: 'hung' }, command: ['sleep', '600'], directory: here },
        ],
      },
      namespace: 'default',
      simulatedNodes: 2,
      clock: systemClock,
      directory,
    });

  /** Starts the controller, which fetches the URLs. */
  async function fetchAll(urls, { command, controllerEnv } = run) {
    const env = { ...controllerEnv, NODE_OPTIONS: '', URLS: urls.join(' ') };
    const { stdout, stderr } = await new Command(command, { env, output: { type: 'capture' } })
      .ended;
    return (stdout + stderr).trimEnd().split('\n');
  }
  const ask = (pod, ...requests) => fetchAll(requests.map((it) => `http://${pod}.db/${it}`));
  const statusOf = async (name) =>
    (await run.client.get(podRef(name)).catch(() => undefined))?.status;
  const containerOf = async (name) => (await statusOf(name))?.containerStatuses?.[0];

  async function untilContainer(name, condition) {
    await until(async () => condition((await containerOf(name)) ?? { state: {} }), 60_000);
    await run.cluster.idle({ timeoutMs: 60_000 });
    await until(() => !run.programs.isSyncing);
  }
  const createPod = (name, container, volumes = []) =>
    run.client.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default' },
      spec: {
        restartPolicy: 'Never',
        volumes,
        containers: [{ name, image: 'other', ...container }],
      },
    });
  const kubectl = async (...args) =>
    promisify(execFile)(await findProgram('kubectl'), [
      `--kubeconfig=${run.kubeconfigPath}`,
      `--cache-dir=${directory}`,
      ...args,
    ]);

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'frontdesk-test-'));
    run = await open([`${here}/objects.yaml`]);
    for (const name of ['db-0', 'db-1']) await untilContainer(name, ({ ready }) => ready);
  }, 120_000);

  afterAll(async () => {
    await run?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('resolves Pods and Services, and sends a cluster IP to each ready endpoint', async () => {
    const { podIP } = await statusOf('db-1');
    const hosts = [
      podIP,
      'db-0.db.default.svc.cluster.local',
      `${podIP.replaceAll('.', '-')}.default.pod`,
    ];
    const failing = ['empty', 'missing'];
    const urls = [...hosts, ...failing, 'front:8080', 'front.default:8080'].map(
      (host) => `http://${host}/hostname`,
    );
    const answers = await fetchAll([...urls, 'http://db-0.db/fetch?http://db-1.db/hostname']);
    expect(answers.splice(5, 2).sort()).toEqual(['db-0', 'db-1']);
    expect(answers).toEqual(['db-1', 'db-0', 'db-1', 'ECONNREFUSED', 'ENOTFOUND', 'db-1']);
  });

  it('lets a program reach the API server at its Service', async () => {
    // The program does not trust the cluster's CA, so the error shows that the handshake took place.
    const [answer] = await ask('db-0', 'fetch?https://kubernetes.default/version');
    expect(answer).toMatch(/SELF_SIGNED|UNABLE_TO_VERIFY/);
  });

  it('gives a program its arguments and volumes, and keeps the host read-only', async () => {
    const { podIP } = await statusOf('db-0');
    const writes = [
      '/claim/a',
      '/var/lib/scratch/a',
      '/var/lib/a',
      '/tmp/a',
      '/etc/db/a',
      `${here}/a`,
    ];
    expect(
      await ask(
        'db-0',
        'args',
        'env?FRONT_SERVICE_PORT',
        'read?/etc/db/level',
        ...writes.map((it) => `write?${it}`),
      ),
    ).toEqual([
      `--listen=${podIP}`,
      '8080',
      'info',
      'done',
      'done',
      'done',
      'done',
      'EROFS',
      'EROFS',
    ]);
    expect(['/claim', '/var/lib/a', `${here}/a`].filter(existsSync)).toEqual([]);
    const settings = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      namespace: 'default',
      name: 'settings',
    };
    await run.client.patch(settings, { data: { level: 'debug' } });
    await until(() => !run.programs.isSyncing);
    expect(await ask('db-0', 'read?/etc/db/level')).toEqual(['debug']);
    expect([...run.programs.limits]).toEqual([
      'the init container migrate is simulated, so it writes no files',
      'container db: its exec livenessProbe does not run, and counts as passed',
    ]);
  });

  it("reaches neither the host's loopback interface nor another run", async () => {
    const server = createServer((_, response) => response.end('host')).listen(0, '127.0.0.1');
    onTestFinished(() => server.close());
    await once(server, 'listening');
    const hostUrl = `http://127.0.0.1:${server.address().port}/`;
    expect(await (await fetch(hostUrl)).text()).toBe('host');
    expect(await fetchAll([hostUrl, `http://db-0.db/fetch?${hostUrl}`])).toEqual([
      'ECONNREFUSED',
      'ECONNREFUSED',
    ]);
    const other = await open([]);
    onTestFinished(other.close);
    const { podIP } = await statusOf('db-0');
    const urls = [`http://${podIP}/hostname`, 'http://front:8080/hostname', run.cluster.url];
    expect(await fetchAll(urls, other)).toEqual(['EHOSTUNREACH', 'ENOTFOUND', 'ECONNREFUSED']);
  });

  it('restarts a program that exits, keeps its emptyDir, and serves the log of each run', async () => {
    const following = kubectl('logs', '-f', 'db-0', '-c', 'db');
    await until(() =>
      run.cluster.recorder.requests.some(({ subresource }) => subresource === 'log'),
    );
    await ask('db-0', 'log?goodbye', 'exit?7');
    expect((await following).stdout).toBe('listening\ngoodbye\n');
    await untilContainer('db-0', ({ ready, restartCount }) => ready && restartCount === 1);
    expect((await containerOf('db-0')).lastState.terminated.exitCode).toBe(7);
    expect(await ask('db-0', 'read?/var/lib/scratch/a', 'read?/var/lib/a')).toEqual([
      'db-0',
      'ENOENT',
    ]);
    expect((await kubectl('logs', '--previous', '--tail=1', 'db-0', '-c', 'db')).stdout).toBe(
      'goodbye\n',
    );
  });

  it("sends SIGTERM at a deletion, and keeps only the claim's files for the next Pod", async () => {
    await run.client.delete(podRef('db-0'));
    await untilContainer('db-0', ({ ready, restartCount }) => ready && restartCount === 0);
    expect(
      await ask('db-0', 'read?/claim/a', 'read?/claim/signal', 'read?/var/lib/scratch/a'),
    ).toEqual(['db-0', 'SIGTERM', 'ENOENT']);
  });

  it('takes a Pod whose readiness probe fails out of its Service', async () => {
    await ask('db-0', 'fail');
    await untilContainer('db-0', ({ ready }) => !ready);
    const urls = ['front:8080', 'front.default:8080', 'db-0.db'].map(
      (it) => `http://${it}/hostname`,
    );
    expect(await fetchAll(urls)).toEqual(['db-1', 'db-1', 'ENOTFOUND']);
    expect(run.programs.excerptLogs()).toContain(
      '(Readiness probe failed: HTTP probe failed with statuscode: 503)',
    );
  });

  it('holds a container until its Secret exists, and reports its crash', async () => {
    await createPod('crash', { envFrom: [{ secretRef: { name: 'late' } }] });
    await untilContainer(
      'crash',
      ({ state }) => state.waiting?.reason === 'CreateContainerConfigError',
    );
    await run.client.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'late', namespace: 'default' },
    });
    await untilContainer('crash', ({ state }) => state.terminated?.exitCode === 3);
    expect(run.programs.listFailures()).toContainEqual({
      description: 'the program of Pod default/crash exited with code 3',
      pod: 'default/crash',
      state: 'exited',
      log: ['no space'],
    });
    expect(run.programs.describeUnusedRules()).toEqual([
      expect.stringContaining('{"container":"script"}'),
      `no container matches {"container":"hung"}; the Pods' images are example.com/db:1, other`,
    ]);
  });

  it("runs a rule's own script, although a volume is mounted at its path", async () => {
    const script = join(directory, 'scripts/stand-in.sh');
    mkdirSync(join(directory, 'scripts'));
    writeFileSync(script, 'exit 5');
    const metadata = { name: 'script', namespace: 'default' };
    await run.client.create({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      data: { text: 'exit 6' },
    });
    await createPod(
      'script',
      { volumeMounts: [{ name: 'script', subPath: 'text', mountPath: script }] },
      [{ name: 'script', configMap: { name: 'script' } }],
    );
    await untilContainer('script', ({ state }) => state.terminated !== undefined);
    expect((await containerOf('script')).state.terminated.exitCode).toBe(5);
  });

  it('ends a program whose liveness probe fails', async () => {
    const livenessProbe = { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 1 };
    await createPod('hung', { livenessProbe });
    await untilContainer('hung', ({ state }) => state.terminated !== undefined);
    expect(await statusOf('hung')).toMatchObject({
      phase: 'Failed',
      containerStatuses: [{ state: { terminated: { exitCode: 143 } } }],
    });
  });
});
