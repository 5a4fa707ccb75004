// Tests FRONTDESK_KEEP_ON_FAILURE and FRONTDESK_REPORT_DIR with each runner, as a process.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Viewer } from '../console/viewer.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { readReport } from '../support/read-report.ts';
import { program } from '../support/program.ts';
import { inputs, root } from '../checkers/test-controller/sweep.ts';

const timeoutMs = 200_000;
const directory = mkdtempSync(join(tmpdir(), 'frontdesk-keep-'));
afterAll(() => rmSync(directory, { recursive: true }));

function start(args, keep, cwd = directory, reports = '') {
  const env = {
    PATH: process.env.PATH,
    FRONTDESK_KEEP_ON_FAILURE: keep,
    FRONTDESK_REPORT_DIR: reports,
  };
  const child = spawn(process.execPath, args, { cwd, env });
  onTestFinished(() => void child.kill());
  let output = '';
  const ended = once(child, 'close').then(([code]) => ({ code, output }));
  const link = new Promise((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (bytes) => {
        output += bytes;
        const found = /(http:\S+token=\S+)[\s#]+export KUBECONFIG=/.exec(output);
        if (found) resolve(found[1]);
      });
  });
  async function login() {
    const early = ended.then(() => Promise.reject(new Error(`no link in: ${output}`)));
    return Viewer.login(await Promise.race([link, early]));
  }
  return { child, ended, login };
}

const tests = `
  test('passes', () => {});
  test('breaks', async () => {
    await cluster.client().create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'evidence' } });
    throw new Error('expected failure');
  });`;
const testing = JSON.stringify(join(root, 'dist/bundle/commonjs/testing.js'));

const frameworks = [
  ['node:test', ['--test'], `const test = require('node:test');`, 'test'],
  ['jest', [join(root, 'node_modules/jest/bin/jest.js'), '--config={"transform":{}}'], '', ''],
];

it.each(frameworks)(
  'testCluster writes a report for each failed test in %s',
  async (_, args, head, framework) => {
    const setUp = `${head} const cluster = require(${testing}).testCluster({}, ${framework});`;
    const unused = `test('injects', () => void cluster.inject({ action: { type: 'watch-close' } }));`;
    writeFileSync(join(directory, 'b.test.js'), setUp + tests + unused);
    const { code, output } = await start([...args, 'b.test.js'], '', directory, 'new/reports')
      .ended;
    const paths = [...output.matchAll(/wrote the report (\S+)/g)].map(([, path]) => path);
    const [broken, unmatched] = paths.map((path) => readReport(readFileSync(path, 'utf8')));
    expect([code, paths.length, broken.title, unmatched.title]).toEqual([
      1,
      2,
      'breaks',
      'injects',
    ]);
    expect(broken.sections[0].text).toMatch(/^expected failure\n.*b\.test\.js/);
    expect(broken.runs[0].rows).toMatchObject([{ name: 'evidence' }]);
    expect(unmatched.sections[0].text).toContain('these rules never matched');
  },
  timeoutMs,
);

it(
  'testCluster warns of a report that cannot be written, and shows the failure',
  async () => {
    const setUp = `const test = require('node:test'); const cluster = require(${testing}).testCluster({}, test);`;
    writeFileSync(join(directory, 'c.test.js'), setUp + tests);
    expect(await start(['c.test.js'], '', directory, 'c.test.js').ended).toEqual({
      code: 1,
      output: expect.stringMatching(/warning: cannot write the report[^]*expected failure/),
    });
  },
  timeoutMs,
);

it.each(frameworks)(
  'testCluster keeps the objects of a failed test in %s',
  async (_, args, head, framework) => {
    const setUp = `${head} const cluster = require(${testing}).testCluster({}, ${framework});`;
    writeFileSync(join(directory, 'a.test.js'), setUp + tests);
    // The time exceeds jest's default timeout for hooks.
    const { ended, login } = start([...args, 'a.test.js'], '6s');
    const { text } = await (await login()).get('/key?key=/registry/configmaps/default/evidence');
    expect(text).toContain('name: evidence');
    const { code, output } = await ended;
    expect(code).toBe(1);
    expect(output.match(/frontdesk: .*/g)).toEqual([
      'frontdesk: "breaks" failed. Its cluster stays open for 6 s, or until Ctrl-C.',
    ]);
    expect(output).not.toContain('Exceeded timeout');
  },
  timeoutMs,
);

it(
  'frontdesk try keeps its requests until Ctrl-C, and still exits with 1',
  async () => {
    writeFileSync(
      join(directory, 'bad.yaml'),
      '{apiVersion: v1, kind: Pod, metadata: {name: bad}}',
    );
    const { child, ended, login } = start([program, 'try', '-f', 'bad.yaml'], '5m');
    const { rows } = await (await login()).json('/requests?status=422');
    expect(rows).toMatchObject([{ resource: 'pods', name: 'bad' }]);
    child.kill('SIGINT');
    expect((await ended).code).toBe(1);
  },
  timeoutMs,
);

it(
  'frontdesk try --report shows its phases, findings and requests, without Secret values',
  async () => {
    const manifests = [
      '{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: not-for-reports}}',
      '{apiVersion: v1, kind: Pod, metadata: {name: bad}}',
    ];
    writeFileSync(join(directory, 'app.yaml'), manifests.join('\n---\n'));
    const { code } = await start([program, 'try', 'app.yaml', '--report=try.html'], '').ended;
    const html = readFileSync(join(directory, 'try.html'), 'utf8');
    const { verdict, grid, findings, runs } = readReport(html);
    expect([code, verdict.label]).toEqual([1, 'Failed']);
    expect(grid.rows[0]).toMatchObject({ title: 'install', cells: [[{ label: 'failed' }]] });
    expect(findings[0]).toMatchObject({ outcome: 'error', text: expect.stringContaining('"bad"') });
    expect(runs[0].rows.find(({ id }) => id === runs[0].focusId).code).toBe(422);
    expect(html).toContain('[Secret db/password]');
    expect(html).not.toMatch(new RegExp(`not-for-reports|${btoa('not-for-reports')}`));
  },
  timeoutMs,
);

it(
  'frontdesk try --report shows the output of a command that failed',
  async () => {
    const command = ['--', 'sh', '-c', 'echo out-$?; echo err-$? >&2; exit 3'];
    await start([program, 'try', '--report=command.html', ...command], '').ended;
    const [{ text }] = readReport(readFileSync(join(directory, 'command.html'), 'utf8')).findings;
    for (const part of ['exited with code 3', 'out-0', 'err-0']) expect(text).toContain(part);
  },
  timeoutMs,
);

it(
  'frontdesk try does not wait after a success, and rejects a value without a unit',
  async () => {
    const manifest = '{apiVersion: v1, kind: ConfigMap, metadata: {name: good}}';
    writeFileSync(join(directory, 'good.yaml'), manifest);
    const args = [program, 'try', '-f', 'good.yaml'];
    expect((await start(args, '1h').ended).code).toBe(0);
    expect(await start(args, '5').ended).toEqual({
      code: 2,
      output: expect.stringContaining('invalid FRONTDESK_KEEP_ON_FAILURE "5": expected a duration'),
    });
  },
  timeoutMs,
);

it(
  'frontdesk test-controller keeps the failed run with its injected fault, and reports it',
  async () => {
    const flags = ['-f', 'crd.yaml', '--sample=small.yaml', '--quiet-period=300ms', '--timeout=1s'];
    const controller = [process.execPath, 'widget-controller.js', 'trusts-cache'];
    const args = [
      program,
      'test-controller',
      ...flags,
      '--replay=1/kind-lag/configmaps',
      `--report=${directory}/sweep.html`,
      '--',
      ...controller,
    ];
    const { child, ended, login } = start(args, '5m', inputs);
    const { rows } = await (await login()).json('/requests?status=fault');
    expect(rows[0]).toMatchObject({ user: 'controller', fault: { type: 'watch-stall' } });
    child.kill('SIGINT');
    expect(await ended).toEqual({
      code: 1,
      output: expect.stringMatching(/FINDING[^]*the run 1\/kind-lag\/configmaps failed/),
    });
    const { grid, findings, runs } = readReport(readFileSync(`${directory}/sweep.html`, 'utf8'));
    expect(grid).toMatchObject({
      columns: ['kind-lag'],
      legend: [{ label: '✗', tooltip: 'failed' }],
      rows: [{ title: 'Step 1: configmaps', cells: [[{ label: '✗', finding: 0 }]] }],
    });
    expect(findings[0].replay).toContain('--replay 1/kind-lag/configmaps');
    expect(findings[0].text).not.toContain('--replay');
    expect(findings[0].runs).toEqual(['Run 1/kind-lag/configmaps', 'Clean run']);
    const withFault = runs.map((run) => [run.title, run.rows.some(({ fault }) => fault)]);
    expect(withFault).toEqual([
      ['Clean run', false],
      ['Run 1/kind-lag/configmaps', true],
    ]);
  },
  timeoutMs,
);
