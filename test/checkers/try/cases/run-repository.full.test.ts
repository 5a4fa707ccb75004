// Several cases from the command line and the library, in real child processes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fallBackOnError } from '../../../../checkers/fall-back-on-error.ts';
import { tryRepository } from '../../../../checkers/index.ts';
import { runCli } from '../../../cli/in-process.ts';
import { until } from '../../../support/until.ts';
import { claim } from '../../../support/objects/workloads.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { chart, commit, configMap, enterRepository, writeFiles } from './test-repository.ts';

putProgramsOnPath();

const frozen = (value: string) => configMap('settings', { value }, { immutable: true });

describe('frontdesk try with several cases', () => {
  it('checks each changed project from its old version, and prints one summary', async () => {
    enterRepository({
      'apps/changed/app.yaml': frozen('old'),
      'apps/repaired/app.yaml': configMap('Invalid'),
      'apps/same/app.yaml': frozen('old'),
      '.frontdesk.yaml': {
        projects: [{ path: 'apps/*', phases: ['upgrade'] }],
        ignore: ['data-lost'],
      },
    });
    commit({
      'apps/changed/app.yaml': frozen('new'),
      'apps/new/app.yaml': frozen('new'),
      'apps/repaired/app.yaml': configMap('valid'),
    });
    const refs = ['--upgrade-from-ref', 'main', '--changed-since', 'main'];
    const { code, stdout, stderr } = await runCli(['try', ...refs, '--report', '../report.html']);
    expect(code).toBe(1);
    expect(stdout).toMatch(/^apps\/changed:\n {2}Findings:\n.*settings\n.*\[immutable-field\]/);
    expect(stdout).toMatch(
      /the upgrade from main, because that version cannot be installed: .*"Invalid".*\[apps\/repaired\]/,
    );
    expect(stdout).toContain('the upgrade from main, because main has no apps/new [apps/new]');
    expect(stdout).not.toContain('frontdesk-try-');
    expect(stdout.slice(stdout.indexOf('Cases:'))).toBe(`Cases:
  skip  apps/same      Skipped: unchanged since main.
  FAIL  apps/changed   Failed in upgrade: 1 error.
  ok    apps/new       Passed, with no workloads. 1 note.
  FAIL  apps/repaired  Failed in install: 1 warning.

Failed: 2 of 3 cases. Skipped 1 project. No container ran: the Pods were simulated.
`);
    expect(stderr).toMatch(/^frontdesk: apps\/changed failed \(\d of 3\)$/m);
    expect(readFileSync('../report.html', 'utf8')).toMatch(/^<!doctype html>/i);
  });

  it('keeps the report of one PATH, whose new project is a note', async () => {
    enterRepository();
    writeFiles({ 'app.yaml': configMap('app') });
    const args = ['app.yaml', '--upgrade-from-ref=main', '--phases=upgrade', '--fail-on-note'];
    const { code, stdout } = await runCli(['try', ...args, '-o', 'json']);
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({
      findings: [],
      notes: [{ assumption: 'new-project', message: expect.stringContaining('main has no app') }],
    });
  });

  it('checks the kustomization of -k, and not the projects of the file', async () => {
    enterRepository({
      'prod/kustomization.yaml': { resources: ['app.yaml'], namePrefix: 'prod-' },
      'prod/app.yaml': configMap('app'),
      '.frontdesk.yaml': { projects: [{ path: 'missing' }] },
    });
    const { code, stdout } = await runCli(['try', '-k', 'prod', '--phases=install', '-o', 'json']);
    expect(code).toBe(0);
    expect(JSON.parse(stdout).objects).toMatchObject([{ name: 'prod-app' }]);
  });

  it('names no temporary file as the source of an object that the upgrade has deleted', async () => {
    enterRepository({ ...chart('web'), 'web/templates/claim.yaml': claim('data') });
    rmSync('web/templates/claim.yaml');
    const args = ['web', '--upgrade-from-ref=main', '--phases=upgrade', '-o', 'json'];
    const { stdout } = await runCli(['try', ...args]);
    expect(stdout).not.toContain('frontdesk-try-');
    const { findings, coverage } = JSON.parse(stdout);
    expect(findings).toMatchObject([{ rule: 'data-lost', source: { file: 'web/Chart.yaml' } }]);
    expect(coverage.checked).toContain('install: that main:web installs and becomes ready');
  });

  it("names the work tree's template for an object that only the old version renders", async () => {
    enterRepository({ ...chart('web'), 'web/templates/claim.yaml': claim('data') });
    writeFiles({ 'web/templates/claim.yaml': '' });
    const args = ['web', '--upgrade-from-ref=main', '--phases=upgrade', '-o', 'json'];
    const { findings } = JSON.parse((await runCli(['try', ...args])).stdout);
    expect(findings).toMatchObject([{ source: { file: 'web/templates/claim.yaml' } }]);
  });

  it('names no unrelated manifest as the source of an object that only the old version has', async () => {
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } };
    enterRepository({ 'app/a.yaml': configMap('a'), 'app/widget.yaml': widget });
    rmSync('app/widget.yaml');
    const args = ['app', '--upgrade-from-ref=main', '--phases=upgrade', '-o', 'json'];
    const { notes } = JSON.parse((await runCli(['try', ...args])).stdout);
    expect(notes).toMatchObject([{ assumption: 'crd-is-installed' }]);
    expect(notes[0]).not.toHaveProperty('source');
  });

  it('says in its last line that nothing was checked', async () => {
    enterRepository({ 'a.yaml': configMap('a'), 'b.yaml': configMap('b') });
    const line = 'Nothing was checked: each project is unchanged since main.';
    for (const paths of [['a.yaml'], ['a.yaml', 'b.yaml']]) {
      const { code, stdout } = await runCli(['try', ...paths, '--changed-since=main']);
      expect([code, stdout.split('\n').at(-2)]).toEqual([0, line]);
    }
    const { stdout } = await runCli(['try', 'a.yaml', '--changed-since=main', '-o', 'json']);
    expect(JSON.parse(stdout)).toMatchObject({ ok: true, note: line, errors: [], phases: [] });
  });

  it.each([
    ['json', '"errors": [\n    ".frontdesk.yaml, line 1: unknown field'],
    ['junit', '<failure message=".frontdesk.yaml, line 1: unknown field'],
    ['sarif', '"ruleId": "run-failed"'],
    ['github', '::error title=frontdesk try%3A run-failed::.frontdesk.yaml, line 1: unknown'],
  ])('reports a bad configuration file as %s, with code 2', async (format, expected) => {
    enterRepository({ '.frontdesk.yaml': 'project: []' });
    const { code, stdout, stderr } = await runCli(['try', '-o', format]);
    expect(code).toBe(2);
    expect(stdout).toContain(expected);
    expect(stderr).toMatch(/^frontdesk: .frontdesk.yaml, line 1: unknown field "project"/);
  });
});

/** Returns the environment of a run whose `helm` writes its ID and its chart, and then acts. */
function withFakeHelm(action: string): NodeJS.ProcessEnv {
  writeFiles({ '../bin/helm': `#!/bin/sh\necho $$ "$3" >> ${resolve('../calls')}\n${action}` });
  chmodSync('../bin/helm', 0o755);
  mkdirSync('../tmp');
  const PATH = `${resolve('../bin')}${delimiter}${process.env['PATH']}`;
  return { ...process.env, PATH, TMPDIR: resolve('../tmp') };
}

function readHelmCalls(): { pid: number; chartPath: string }[] {
  const lines = existsSync('../calls') ? readFileSync('../calls', 'utf8').split('\n') : [];
  return lines.slice(0, -1).map((line) => {
    const [pid, ...words] = line.split(' ');
    return { pid: Number(pid), chartPath: words.join(' ') };
  });
}

describe('an interruption of several cases', () => {
  const main = fileURLToPath(new URL('../../../../cli/main.ts', import.meta.url));

  it.each([
    ['Ctrl-C', (pid: number) => process.kill(-pid, 'SIGINT'), 130],
    ['SIGKILL', (pid: number) => process.kill(pid, 'SIGKILL'), null],
  ])('by %s ends Helm, and leaves no files', async (_, interrupt, exitCode) => {
    enterRepository({ ...chart('a'), ...chart('b') });
    const env = withFakeHelm('exec sleep 100');
    const args = [main, 'try', 'a', 'b', '--parallel=1'];
    const child = spawn(process.execPath, args, { env, detached: true, stdio: 'ignore' });
    await until(() => readHelmCalls().length > 0, 60_000);
    interrupt(child.pid!);
    expect((await once(child, 'exit'))[0]).toBe(exitCode);
    await until(() => readdirSync('../tmp').length === 0, 60_000);
    // The second installation of the first case may have started its own Helm by then.
    for (const { pid, chartPath } of readHelmCalls()) {
      expect(chartPath).toBe(resolve('a'));
      // A killed process keeps its ID until its parent, or init, has collected its exit status.
      await until(() => !fallBackOnError(false, () => process.kill(pid, 0)));
    }
  });
});

describe('tryRepository', () => {
  it('returns a report for each values file, in order', async () => {
    enterRepository({
      ...chart('web'),
      'web/ci/a.yaml': { name: 'Invalid' },
      'web/ci/b.yaml': { name: 'b' },
    });
    const lines: string[] = [];
    const { ok, cases } = await tryRepository({
      paths: 'web',
      eachValues: 'ci/*',
      phases: [],
      parallel: 1,
      ignore: ['data-lost'],
      onProgress: (line) => lines.push(line),
    });
    expect(ok).toBe(false);
    expect(cases).toMatchObject([
      { name: 'web (ci/a.yaml)', path: 'web', valuesFile: 'web/ci/a.yaml', report: { ok: false } },
      { report: { ok: true, phases: [{ name: 'install' }] } },
    ]);
    expect(cases[1].report.objects.map(({ name }) => name)).toContain('b');
    expect(lines.at(-1)).toBe('frontdesk: --ignore data-lost matches no finding');
  });

  it('goes on after the process of a case has died', async () => {
    enterRepository({ ...chart('a'), 'b.yaml': configMap('b') });
    const { PATH, TMPDIR } = process.env;
    Object.assign(process.env, withFakeHelm('kill -9 $PPID'));
    // The Helm of a second installation could start as an orphan, with another $PPID.
    const oneInstallation = { releaseName: 'a', namespace: 'default' };
    const options = { paths: ['a', 'b.yaml'], phases: [], parallel: 1, ...oneInstallation };
    const { cases } = await tryRepository(options);
    Object.assign(process.env, { PATH, TMPDIR: TMPDIR ?? '' });
    expect(cases.map(({ report }) => report.errors)).toEqual([
      ['the process of this case was ended by SIGKILL'],
      [],
    ]);
  });

  it.each([
    [{ path: 'a' }, 'did you mean paths?'],
    [{ paths: 3 }, 'invalid value 3 for paths'],
    [{ paths: '.', parallel: 0 }, 'expected an integer of at least 1'],
    [{ paths: '.', eachValue: 'a' }, 'unknown option: eachValue'],
    [null, 'expects an options object'],
  ])('rejects %j', async (options, message) => {
    await expect(tryRepository(options as never)).rejects.toMatchObject({
      name: 'ClusterError',
      message: expect.stringContaining(message),
    });
  });
});
