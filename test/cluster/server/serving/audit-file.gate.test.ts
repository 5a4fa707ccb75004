import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { expect, it } from '@jest/globals';
import { onTestFinished } from '../../../support/cleanup.js';
import { configMap } from '../../../support/objects/objects.js';
import { configmaps, TestServer } from '../../../support/servers/running-server.js';
import { until } from '../../../support/until.js';
import { useFiles } from '../../../support/use-files.js';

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
  while (readCount < 400 && (await read()).code === 200) readCount++;
  const whileStalled = [await remove(), await server.request('/readyz')];
  const metrics = await server.request('/metrics');

  let text = '';
  const reader = new Socket({ fd, writable: false }).on('data', (chunk) => (text += chunk));
  onTestFinished(async () => {
    await server.stop();
    reader.destroy();
  });
  expect(whileStalled.map(({ code }) => code)).toEqual([429, 200]);
  expect(metrics.text).toMatch(/^apiserver_audit_requests_rejected_total [1-9]/m);
  expect(logged).toContain('requests are refused because the audit log is stalled');
  await until(async () => (await remove()).code === 200);
  await until(() => text.includes('"verb":"delete"'));
  expect(text.match(/evidence\?pad=/g)).toHaveLength(readCount);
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
    // A pipe holds at most 1 MiB.
    for (let count = 0; count < 30; count++)
      await server.request(`${configmaps}?pad=${'0'.repeat(50_000)}`);
    await server.stop();
    expect(lost).toHaveLength(1);
    expect(lost[0]).toBeGreaterThanOrEqual(9);
  },
);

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
