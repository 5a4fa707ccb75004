import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { writeFiles } from '../../support/mock-servers/backend-server.ts';
import { until } from '../../support/until.ts';
import { startSweep, sweepReport } from './sweep.ts';

const sample = ['-f', 'crd.yaml', '--sample=small.yaml'];

it('the first Ctrl-C ends a sweep while -k renders', async () => {
  const kubectl = '#!/bin/sh\ntouch "$0.started"; sleep 600';
  const path = await writeFiles({ kubectl, 'kustomization.yaml': '' });
  chmodSync(path('kubectl'), 0o755);
  const env = { PATH: `${path('')}:${process.env.PATH}` };
  const { child, result } = startSweep([...sample, '-k', path(''), '--', 'true'], env);
  await until(() => existsSync(path('kubectl.started')), 60_000);
  child.kill('SIGINT');
  expect(await result).toMatchObject({ code: 130, stdout: '' });
});

it.each([
  ['text', /^$/],
  ['json', /^{\n {2}"result": "inconclusive",[^]*could not be started: \\"missing\\" not found"/],
  ['junit', /<error message="the controller could not be started: &#34;missing&#34; not found"/],
])('a missing program is a usage error, and -o %s prints %s', async (format, report) => {
  expect(await startSweep([...sample, '-o', format, '--', 'missing']).result).toEqual({
    code: 2,
    stdout: expect.stringMatching(report),
    stderr: expect.stringMatching(/^frontdesk.*: "missing" not found\n/),
  });
});

it('a run in which the controller loses its lease is repeated, and then inconclusive', async () => {
  const command = ['sh', '-c', 'echo failed to renew lease system/lock; exit 1'];
  const { code, stdout, stderr } = await startSweep([...sample, '--', ...command]).result;
  expect(stderr).toContain('Repeating a run, because the machine was too slow for a clean run');
  expect(stdout).toMatch(/^INCONCLUSIVE: the machine was too slow .*; lower --parallel$/m);
  expect(code).toBe(2);
});

it('a leader lock in a ConfigMap is no finding after a restart', async () => {
  const args = [...sample, '--parallel=3', '--quiet-period=300ms', '--replay=1/restart'];
  const command = [process.execPath, 'widget-controller.js', 'configmap-lock'];
  const report = await sweepReport([...args, '--', ...command]);
  expect(report).toMatchObject({ code: 0, runs: [{ result: 'passed' }], warnings: [] });
});

it('a controller that is still making progress at the timeout needs a longer one', async () => {
  const args = ['--sample=polling/source.yaml', '--quiet-period=500ms', '--timeout=1s'];
  const { diagnosis } = await sweepReport([
    ...args,
    '--',
    process.execPath,
    'polling/fanout.mjs',
    '100000',
  ]);
  expect(diagnosis.message).toMatch(/the controller was still making progress after 1 s$/);
  expect(diagnosis.details).toContain('Raise --timeout, or use a smaller sample.');
});

it("the controller's home directory has the user's files, but not ~/.kube", async () => {
  const path = await writeFiles({ '.toolrc': 'settings' });
  mkdirSync(path('.kube'));
  writeFileSync(path('.kube/config'), 'production');
  const command = ['sh', '-c', 'cat ~/.toolrc; cat ~/.kube/config; exit 1'];
  const { diagnosis } = await sweepReport([...sample, '--', ...command], { HOME: path('') });
  expect(diagnosis.log.join()).toContain('settings');
  expect(diagnosis.log.join()).not.toContain('production');
  expect(existsSync(path('.toolrc'))).toBe(true);
});
