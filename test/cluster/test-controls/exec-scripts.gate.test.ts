import { existsSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { Exec, KubeConfig } from '@kubernetes/client-node';
import { start } from '../../support/servers/cluster-in-process.ts';
import { controlledCluster } from '../../support/servers/controlled-cluster.ts';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { pod } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';

const t = controlledCluster({ simulatedNodes: 1, enableTestControls: true });
const execPath = '/api/v1/namespaces/default/pods/db/exec?stdout=true&command=ls';

beforeEach(async () => {
  await t.cluster.client().create(pod('db'));
  await t.cluster.advanceTime(0);
});

describe.each([
  ['WebSocket', 'true', 'get'],
  ['SPDY', 'false', 'create'],
])('kubectl exec over %s', (_, usesWebSocket, verb) => {
  async function kubectl(args: string[], input?: string) {
    const { path } = await Kubectl.newest('', '');
    const env = { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: usesWebSocket };
    return t.cluster.exec(path, ['exec', 'db', ...args], { env, input });
  }

  it('gets the output and exit code of the first rule that matches', async () => {
    t.cluster.scriptExec({ match: { pod: 'web' } });
    t.cluster.scriptExec({ match: { command: 'psql *' }, stdout: 'o', stderr: 'e\n', exitCode: 3 });
    t.cluster.scriptExec({});
    await expect(kubectl(['--', 'psql', '-c', 'select 1'])).rejects.toMatchObject({
      exitCode: 3,
      stdout: 'o',
      stderr: 'e\ncommand terminated with exit code 3\n',
    });
    expect(t.cluster.requests({ subresource: 'exec' })).toMatchObject([
      { verb, code: 101, command: ['psql', '-c', 'select 1'] },
    ]);
  });

  it('passes a long input to a function, and gets its result', async () => {
    t.cluster.scriptExec(async ({ stdin }) => ({ stdout: (await stdin()).toUpperCase() }));
    const { stdout } = await kubectl(['-i', '--', 'upper'], 'é'.repeat(200_000));
    expect(stdout).toBe('É'.repeat(200_000));
  });
});

describe('scripted exec', () => {
  it('answers the JavaScript client from a rule of the JSON route', async () => {
    await t.api.post('/test-controls/v1/exec-rules', { stdout: 'hello' });
    const config = new KubeConfig();
    config.loadFromString(t.cluster.kubeconfig);
    const stdout = new PassThrough();
    const status = await new Promise((resolve, reject) => {
      new Exec(config)
        .exec('default', 'db', '', ['ls'], stdout, null, null, false, resolve)
        .catch(reject);
    });
    expect([status, String(stdout.read())]).toEqual([{ metadata: {}, status: 'Success' }, 'hello']);
  });

  it('looks up the command that mutating admission has set', async () => {
    const create = (kind, spec) =>
      t.cluster.client().create({
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind,
        metadata: { name: 'p' },
        spec,
      });
    const rule = {
      operations: ['CONNECT'],
      apiGroups: [''],
      apiVersions: ['v1'],
      resources: ['pods/exec'],
    };
    const expression = "[JSONPatch{op: 'replace', path: '/command/0', value: 'pwd'}]";
    await create('MutatingAdmissionPolicy', {
      matchConstraints: { resourceRules: [rule] },
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
      reinvocationPolicy: 'Never',
    });
    await create('MutatingAdmissionPolicyBinding', { policyName: 'p' });
    expect((await t.api.post(execPath, '')).json['message']).toContain(
      'no exec rule matches "pwd"',
    );
  });

  it('rejects a command without a script, also after a reset', async () => {
    t.cluster.scriptExec({});
    expect((await t.api.post(execPath, '')).json['message']).toBe('Upgrade request required');
    await t.cluster.reset();
    await t.cluster.client().create(pod('db'));
    await t.cluster.advanceTime(0);
    t.cluster.scriptExec(() => undefined);
    expect((await t.api.post(execPath, '')).json['message']).toContain('no exec rule matches "ls"');
  });

  it('reports a rule that has answered no command, until it is removed', async () => {
    const script = t.cluster.scriptExec({ match: { command: 'pg_isready' } });
    t.cluster.scriptExec(() => undefined);
    expect(await t.cluster.diagnose()).toEqual([
      expect.stringMatching(/^exec rule never matched: .*pg_isready/),
    ]);
    script.remove();
    expect(await t.cluster.diagnose()).toEqual([]);
  });

  it('rejects a command in a container that is not running', async () => {
    t.cluster.scriptExec({});
    await t.cluster.failPod('db');
    expect((await t.api.post(execPath, '')).json['message']).toContain('container not found');
  });

  it('names the mistake in a rule, or in the result of a function', async () => {
    expect(() => t.cluster.scriptExec({ exitCode: 256 })).toThrow('invalid exitCode 256');
    t.cluster.scriptExec(() => ({ output: '' }) as never);
    expect((await t.api.post(execPath, '')).json['message']).toContain('unknown field "output"');
  });
});

describe('cluster.exec()', () => {
  it('removes the variables that would select another cluster', async () => {
    process.env.KUBECONFIG = 'x';
    const env = {
      KUBECONFIG: 'x',
      KUBERNETES_SERVICE_HOST: 'x',
      HELM_KUBEAPISERVER: 'x',
      KEPT: 'x',
    };
    const { stdout } = await t.cluster.exec(
      process.execPath,
      ['-p', 'JSON.stringify(process.env)'],
      { env },
    );
    const seen = JSON.parse(stdout);
    expect(Object.keys(env).filter((name) => seen[name] === 'x')).toEqual(['KEPT']);
    expect(seen.KUBECONFIG).toBe(t.cluster.kubeconfigPath);
  });

  it("rejects a KUBECONFIG other than the administrator's", async () => {
    const run = (KUBECONFIG) =>
      t.cluster.exec(process.execPath, ['-p', '1'], { env: { KUBECONFIG } });
    await expect(run('alice.kubeconfig')).rejects.toThrow('env cannot change KUBECONFIG');
    expect((await run(t.cluster.kubeconfigPath)).stdout).toBe('1\n');
  });

  it('says why a program did not finish', async () => {
    await expect(t.cluster.exec('./no-such-program')).rejects.toThrow(/could not be run.*ENOENT/);
    const endless = t.cluster.exec(process.execPath, ['-e', 'setInterval(Date, 1e3)'], {
      timeoutMs: 20,
    });
    await expect(endless).rejects.toThrow('was killed after 0.02 s');
  });

  it('kills a program at its timeout under fake timers', async () => {
    jest.useFakeTimers();
    try {
      const endless = t.cluster.exec('sleep', ['60'], { timeoutMs: 20 });
      await expect(endless).rejects.toThrow('was killed after 0.02 s');
    } finally {
      jest.useRealTimers();
    }
  });

  it('rejects at stop() even if a child of the program holds its output open', async () => {
    const cluster = await start();
    const marker = `${cluster.kubeconfigPath}.started`;
    // The subshell runs until it can no longer write.
    const script = '(touch "$0"; while echo; do sleep 0.1; done) & wait';
    const outcome = cluster.exec('sh', ['-c', script, marker]).catch(String);
    await until(() => existsSync(marker));
    await cluster.stop();
    expect(await outcome).toContain('was killed, because the cluster was stopped');
  });
});
