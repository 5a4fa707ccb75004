import { execFileSync } from 'node:child_process';
import { closeSync, constants, globSync, openSync, readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { onTestFinished } from '../../../support/cleanup.ts';
import { configMap } from '../../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';
import { ServerProcess } from '../../../support/servers/server-process.ts';
import { until } from '../../../support/until.ts';
import { useFiles } from '../../../support/use-files.ts';

const itOnPosix = process.platform === 'win32' ? it.skip : it;

itOnPosix('refuses audited requests while the reader of the log stalls', async () => {
  useFiles({});
  execFileSync('mkfifo', ['audit.pipe']);
  const fd = openSync('audit.pipe', constants.O_RDONLY | constants.O_NONBLOCK);
  const logged = [];
  const server = await TestServer.start(['--audit-log-path=audit.pipe', '--audit-log-maxsize=1'], {
    log: (message) => logged.push(message),
  });
  await server.post(configmaps, configMap('evidence'));
  const read = () => server.request(`${configmaps}/evidence?pad=${'0'.repeat(50_000)}`);
  const remove = () => server.request(`${configmaps}/evidence`, { method: 'DELETE' });
  let readCount = 0;
  let last;
  while (readCount < 400 && (last = await read()).code === 200) readCount++;
  const whileStalled = [await remove(), await server.request('/readyz')];
  const metrics = await server.request('/metrics');

  let text = '';
  const reader = new Socket({ fd, writable: false }).on('data', (chunk) => (text += chunk));
  onTestFinished(async () => {
    await server.stop();
    reader.destroy();
  });
  expect([last, ...whileStalled].map(({ code }) => code)).toEqual([504, 429, 200]);
  expect(last.json.message).toContain(
    'the audit log is stalled; the request may have taken effect',
  );
  expect(metrics.text).toMatch(/^apiserver_audit_requests_rejected_total [1-9]/m);
  expect(logged).toContain('requests are refused because the audit log is stalled');
  await until(async () => (await remove()).code === 200);
  await until(() => text.includes('"verb":"delete"'));
  expect(text.match(/evidence\?pad=/g)).toHaveLength(readCount + 1);
  expect(text).toContain('"requestURI":"/readyz"');
});

itOnPosix(
  'stops while the reader of the log stalls, and reports the lost events once',
  async () => {
    useFiles({});
    execFileSync('mkfifo', ['audit.pipe']);
    const fd = openSync('audit.pipe', constants.O_RDONLY | constants.O_NONBLOCK);
    onTestFinished(() => closeSync(fd));
    const lost = [];
    const server = await TestServer.start(['--audit-log-path=audit.pipe'], {
      log: (message, fields) => {
        if (message === 'audit events were lost at shutdown') lost.push(Number(fields.events));
      },
    });
    // A pipe holds at most 1 MiB. The events of health checks are queued, and no response waits.
    for (let count = 0; count < 30; count++)
      await server.request(`/livez?pad=${'0'.repeat(50_000)}`);
    await server.stop();
    expect(lost).toHaveLength(1);
    expect(lost[0]).toBeGreaterThanOrEqual(9);
  },
);

it.each([
  ['the default policy', []],
  ['a policy with every stage', ['--audit-policy-file=policy.yaml']],
])('with %s, a crash loses the outcome of no request that got a response', async (_, flags) => {
  const policy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata' }] };
  useFiles({ 'policy.yaml': policy });
  // The log is rotated several times during the writes.
  const rotation = ['--audit-log-path=audit.log', '--audit-log-maxsize=1'];
  const server = await ServerProcess.start([...rotation, ...flags]);
  onTestFinished(() => server.kill());
  const acknowledged = [];
  async function write(client) {
    for (let count = 0; ; count++) {
      const name = `${client}-${count}`;
      const url = `${configmaps}?pad=${'0'.repeat(20_000)}`;
      const response = await server.api.post(url, configMap(name)).catch(() => undefined);
      if (response?.code !== 201) return;
      if (acknowledged.push(name) === 200) server.child.kill('SIGKILL');
    }
  }
  await Promise.all([...'abcdefgh'].map(write));

  const logged = globSync('audit*.log')
    // The crash may have cut the last line.
    .flatMap((path) => readFileSync(path, 'utf8').split('\n').slice(0, -1))
    .map((line) => JSON.parse(line))
    .filter(({ stage }) => stage === 'ResponseComplete')
    .map(({ objectRef }) => objectRef?.name);
  expect(acknowledged.length).toBeGreaterThanOrEqual(200);
  expect(acknowledged.filter((name) => !logged.includes(name))).toEqual([]);
});

itOnPosix('logs that it waits for the reader of a FIFO, and starts once there is one', async () => {
  useFiles({});
  execFileSync('mkfifo', ['audit.pipe']);
  const logged = [];
  const starting = TestServer.start(['--audit-log-path=audit.pipe'], {
    log: (message) => logged.push(message),
  });
  await until(() => logged.includes('waiting for a reader of the audit log'));
  const fd = openSync('audit.pipe', constants.O_RDONLY | constants.O_NONBLOCK);
  onTestFinished(() => closeSync(fd));
  const server = await starting;
  expect((await server.request(configmaps)).code).toBe(200);
  await server.stop();
});
