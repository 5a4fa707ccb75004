// Tests how `changedSince` and `upgradeFromRef` read from git, without running any case.
import { execSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { listSubcharts } from '../../../../checkers/repository/helm/chart-dependencies.ts';
import { withSchedule } from '../../../../checkers/try/cases/run-repository.ts';
import { selectCases } from '../../../../checkers/try/cases/select-cases.ts';
import {
  chart,
  commit,
  configMap,
  enterRepository,
  git,
  writeFiles,
} from '../../try/cases/test-repository.ts';

/** `inspect` runs while the old versions exist. */
const schedule = async (request, inspect = (it) => it) =>
  withSchedule(await selectCases(request, (option) => option), (it) => inspect(it));

const selectedOf = async (request) => (await schedule(request)).cases.map(({ name }) => name);

const files = {
  ...chart('charts/web', { dependencies: [{ name: 'common', repository: 'file://../../common' }] }),
  ...chart('common'),
  ...chart('charts/db'),
  'overlay/kustomization.yaml': { resources: ['../base'] },
  'base/kustomization.yaml': { components: ['../component'] },
  'component/kustomization.yaml': {},
  'cluster/a.yaml': configMap('a'),
  'cluster/b.yaml': configMap('b'),
  'db.yaml': { name: 'db' },
  'shared.txt': '',
  '.frontdesk.yaml': {
    cluster: { manifests: 'cluster/*.yaml' },
    projects: [
      { path: 'charts/web' },
      { path: 'charts/db', values: 'db.yaml' },
      { path: 'overlay' },
    ],
  },
};
const all = ['charts/web', 'charts/db', 'overlay'];

describe('changedSince', () => {
  const changed = () => selectedOf({ changedSince: 'main' });

  it.each([
    ['README.md', []],
    ['charts/db-tools/a.txt', []],
    ['charts/db/templates/new.yaml', ['charts/db']],
    ['db.yaml', ['charts/db']],
    ['shared.txt', ['charts/db']],
    ['common/values.yaml', ['charts/web']],
    ['component/patch.yaml', ['overlay']],
    ['cluster/a.yaml', all],
  ])('selects for a change of %s the projects %j, committed or not', async (file, expected) => {
    enterRepository(files);
    symlinkSync('../../shared.txt', 'charts/db/linked.txt');
    commit();
    git('branch', '--force', 'main');
    writeFiles({ [file]: '# Changed' });
    expect(await changed()).toEqual(expected);
    commit();
    expect(await changed()).toEqual(expected);
  });

  it('selects all projects if the configuration changes, or a manifest is deleted', async () => {
    enterRepository(files);
    writeFiles({ '.frontdesk.yaml': { ...files['.frontdesk.yaml'], timeout: '2m' } });
    expect(await changed()).toEqual(all);
    git('restore', '.');
    rmSync('cluster/b.yaml');
    expect(await changed()).toEqual(all);
  });

  it('selects a project if a values file that its glob had matched is deleted', async () => {
    const projects = [{ path: 'charts/db', values: 'values/*.yaml' }, { path: 'overlay' }];
    const values = { 'values/a.yaml': {}, 'values/b.yaml': {} };
    enterRepository({ ...files, ...values, '.frontdesk.yaml': { projects } });
    expect(await changed()).toEqual([]);
    rmSync('values/b.yaml');
    expect(await changed()).toEqual(['charts/db']);
  });

  it('compares the outer repository if the first project lies in a submodule', async () => {
    enterRepository(chart('web'));
    writeFiles(chart('vendor/db'));
    git('-C', 'vendor', 'init', '--quiet', '--initial-branch=other');
    git('-C', 'vendor', 'add', '--all');
    git('-C', 'vendor', 'commit', '--quiet', '--message=add');
    commit();
    expect(await selectedOf({ paths: ['vendor/db', 'web'], changedSince: 'main' })).toEqual([
      'vendor/db',
    ]);
  });

  it('leaves out what has changed only on the other branch', async () => {
    enterRepository(files);
    git('switch', 'main');
    commit({ 'db.yaml': '# Changed' });
    git('switch', 'change');
    expect(await changed()).toEqual([]);
  });

  it('selects a project that git ignores, and one with a Flux object after any change', async () => {
    const flux = { apiVersion: 'kustomize.toolkit.fluxcd.io/v1', kind: 'Kustomization' };
    enterRepository({ '.gitignore': 'rendered', 'rendered/a.yaml': {}, 'flux/apps.yaml': flux });
    const request = { paths: ['rendered', 'flux'], changedSince: 'main' };
    expect(await selectedOf(request)).toEqual(['rendered']);
    commit({ 'apps/a.yaml': {} });
    expect(await selectedOf(request)).toEqual(['rendered', 'flux']);
  });
});

describe('upgradeFromRef', () => {
  const oldOf = (request, inspect = (old) => old) =>
    schedule({ upgradeFromRef: 'main', ...request }, ({ cases }) =>
      cases.map(({ old }) => inspect(old)),
    );

  it('copies the old files with their bases and links, and removes them afterwards', async () => {
    const binary = Buffer.from([0, 255, 10, 13, 10]);
    enterRepository({ ...files, 'data.bin': binary, '.gitattributes': 'base export-ignore' });
    symlinkSync('../data.bin', 'component/linked');
    commit();
    git('branch', '--force', 'main');
    commit({ 'data.bin': 'new' });
    const [root] = await oldOf({ paths: 'overlay' }, (old) => {
      expect(readdirSync(old.root)).toEqual(['.git', 'base', 'component', 'data.bin', 'overlay']);
      expect(readFileSync(join(old.root, 'component/linked'))).toEqual(binary);
      return old.root;
    });
    expect(existsSync(root)).toBe(false);
  });

  it('takes the old values file, and has no old version of a new file or project', async () => {
    enterRepository({ ...chart('charts/db'), 'charts/db/ci/a.yaml': 'old' });
    commit({ ...chart('charts/new'), 'charts/db/ci/a.yaml': 'new', 'charts/db/ci/b.yaml': '' });
    const read = (old) => (old.type === 'new' ? old.missing : readFileSync(old.values[0], 'utf8'));
    expect(await oldOf({ paths: 'charts/*', eachValues: 'ci/*' }, read)).toEqual([
      'old',
      'charts/db/ci/b.yaml',
      'charts/new',
    ]);
  });

  it('copies the old files of a local dependency', async () => {
    enterRepository(files);
    commit({ 'common/values.yaml': 'new' });
    const read = (old) => readFileSync(join(old.path, '../../common/values.yaml'), 'utf8');
    expect(await oldOf({ paths: 'charts/web' }, read)).toEqual(['{"name":"default"}']);
  });

  it.each([
    ['the same lock', '1.x', '1.0.0', ['redis-1.0.0.tgz']],
    ['an exact version and no lock', '1.0.0', undefined, ['redis-1.0.0.tgz']],
    ['a range and no lock', '1.x', undefined, ['redis-1.0.0.tgz']],
    ['another version in its lock', '1.x', '1.1.0', []],
    ['another exact version', '0.9.0', undefined, []],
  ])("reuses the work tree's archive if it fits: %s", async (_, version, locked, expected) => {
    const redis = { name: 'redis', repository: 'oci://example.com', version };
    enterRepository({
      ...chart('web', { dependencies: [redis] }),
      ...(locked && { 'web/Chart.lock': { dependencies: [{ ...redis, version: locked }] } }),
      'web/charts/redis-1.0.0.tgz': '',
      'web/charts/redis-exporter-1.0.0.tgz': '',
      '.gitignore': '*.tgz',
    });
    const read = ({ path }) => listSubcharts(path).map((it) => basename(it.path));
    expect(await oldOf({ paths: 'web' }, read)).toEqual([expected]);
  });

  it('has an old version of a Flux project if an unrelated link leaves the repository', async () => {
    const flux = { apiVersion: 'kustomize.toolkit.fluxcd.io/v1', kind: 'Kustomization' };
    enterRepository({ 'flux/apps.yaml': flux, 'apps/a.yaml': {} });
    symlinkSync('../outside', 'linked');
    commit();
    const list = (old) => readdirSync(old.root);
    expect(await oldOf({ paths: 'flux', upgradeFromRef: 'HEAD' }, list)).toEqual([
      ['.git', 'apps', 'flux'],
    ]);
  });

  it('does not follow an old link out of the repository', async () => {
    enterRepository(chart('web'));
    symlinkSync('../../outside', 'web/linked');
    commit();
    expect(await oldOf({ paths: 'web', upgradeFromRef: 'HEAD' })).toMatchObject([
      { type: 'unavailable', reason: 'the link web/linked leaves the repository' },
    ]);
  });
});

describe('git', () => {
  const both = (ref: string) => ({ changedSince: ref, upgradeFromRef: ref });

  it('runs no filter or hook, and leaves the index as it is', async () => {
    enterRepository({ ...files, '.gitattributes': '* filter=mark' });
    const marker = join(process.cwd(), '../ran');
    const hook = join(process.cwd(), '.git/hooks/post-index-change');
    writeFiles({ [hook]: `#!/bin/sh\ntouch ${marker}; cat`, 'db.yaml': { name: 'bd' } });
    chmodSync(hook, 0o755);
    for (const key of ['filter.mark.clean', 'filter.mark.smudge', 'core.fsmonitor'])
      git('config', key, hook);
    git('config', 'filter.mark.required', 'true');
    // git must read a file whose time has changed, and would then refresh the index.
    utimesSync('common/values.yaml', 1, 1);
    const index = readFileSync('.git/index');
    expect(await selectedOf(both('main'))).toEqual(['charts/db']);
    expect(existsSync(marker)).toBe(false);
    expect(readFileSync('.git/index')).toEqual(index);
  });

  it('never reads the ref as an option', async () => {
    enterRepository(files);
    await expect(schedule(both('--output=a'))).rejects.toThrow('is not a git commit');
  });

  it('names the fetch that a shallow clone needs, which is then enough', async () => {
    enterRepository(files);
    commit({ 'db.yaml': '# Changed' });
    git('clone', '--depth=1', pathToFileURL('.').href, '../clone');
    process.chdir('../clone');
    const fetch = 'git fetch --depth=1 origin main:refs/remotes/origin/main';
    await expect(schedule(both('origin/main'))).rejects.toThrow(
      `this shallow clone has no origin/main; run: ${fetch}`,
    );
    execSync(fetch, { stdio: 'pipe' });
    expect(await selectedOf(both('origin/main'))).toEqual(['charts/db']);
  });

  it('downloads nothing into a partial clone', async () => {
    enterRepository(files);
    commit({ 'db.yaml': '# Changed' });
    git('config', 'uploadpack.allowFilter', 'true');
    git('clone', '--filter=blob:none', pathToFileURL('.').href, '../clone');
    process.chdir('../clone');
    const packs = readdirSync('.git/objects/pack');
    await expect(schedule(both('origin/main'))).rejects.toThrow('git fetch --refetch --no-filter');
    expect(readdirSync('.git/objects/pack')).toEqual(packs);
  });
});
