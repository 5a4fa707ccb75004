// Which files, settings and CRDs a verdict depends on.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { program } from '../../support/program.ts';
import { useFiles } from '../../support/use-files.ts';
import { putProgramsOnPath } from '../try/programs-on-path.ts';
import { check, validate } from './check.ts';

putProgramsOnPath();

const configMap = (rest = '') => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n${rest}`;

describe('a link out of the repository', () => {
  it.each([
    ['../outside', 'shared'],
    ['../outside/a.yaml', 'shared.yaml'],
    ['.git/a.yaml', 'shared.yaml'],
  ])('to %s is followed only if the user names it', async (target, link) => {
    useFiles({
      'inside/.git/HEAD': '',
      'inside/.git/a.yaml': configMap('private: text'),
      'inside/own.yaml': configMap(),
      'outside/a.yaml': configMap('private: text'),
    });
    process.chdir('inside');
    symlinkSync(target, link);
    expect(await validate()).toMatchObject({
      diagnostics: [],
      warnings: [expect.stringContaining(`the link ${link} leads out`)],
    });
    expect(await check({ paths: link })).toEqual([expect.stringContaining('unknown-field')]);
  });
});

describe('settings in a subdirectory', () => {
  const files = {
    'k8s/.frontdesk.yaml': 'validate: {ignore: [unknown-field]}',
    'k8s/map.yaml': configMap('note: old'),
    'compose.yaml': 'services: {}',
    'other.yaml': configMap('note: old'),
  };

  it.each([
    [['k8s/map.yaml'], []],
    [['compose.yaml', 'k8s/map.yaml'], []],
    [['k8s/map.yaml', 'other.yaml'], ['other.yaml:4 unknown-field']],
    [['.'], ['other.yaml:4 unknown-field']],
  ])('apply to its files, and to no others, for %j', async (paths, expected) => {
    useFiles(files);
    expect(await check({ paths })).toEqual(expected);
  });

  it('do not let an empty directory pass', async () => {
    useFiles({ ...files, 'rendered/notes.txt': '' });
    expect(await check({ paths: ['compose.yaml', 'k8s', 'rendered'] })).toEqual([
      'no Kubernetes objects in rendered',
    ]);
  });

  it('let a directory pass whose objects are all left out with `skip`', async () => {
    useFiles(files);
    expect(await check({ paths: ['compose.yaml', 'k8s'], skip: 'ConfigMap' })).toEqual([]);
  });

  it('yield to those of the working directory', async () => {
    useFiles({ ...files, '.frontdesk.yaml': 'validate: {}' });
    expect(await check({ paths: 'k8s/map.yaml' })).toEqual(['k8s/map.yaml:4 unknown-field']);
  });
});

describe('equally near copies of a CRD', () => {
  const crd = (properties) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'backups.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Backup', plural: 'backups' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties } },
        },
      ],
    },
  });
  const withField = (field) => ({
    'archive/crd.json': crd({}),
    'config/crd.json': crd({ method: { type: 'string' } }),
    'samples/a.yaml': `apiVersion: example.com/v1\nkind: Backup\nmetadata: {name: a}\n${field}: a`,
  });

  it('are decided by --crds', async () => {
    useFiles(withField('method'));
    expect(await check({ crds: 'config' })).toEqual([]);
    expect(await check({ crds: 'archive' })).toEqual(['samples/a.yaml:4 unknown-field']);
  });

  it('are decided by what a root deploys', async () => {
    useFiles({ ...withField('method'), 'config/kustomization.yaml': 'resources: [crd.json]' });
    expect(await check()).toEqual([]);
  });

  it('are named by their own file, also if a root builds them', async () => {
    useFiles({
      ...withField('mehtod'),
      'config/kustomization.yaml': 'resources: [crd.json]\nlabels: []',
    });
    expect((await validate()).diagnostics[0].message).toContain('by the CRD of config/crd.json');
  });

  it('give a warning that names both if they disagree', async () => {
    useFiles(withField('method'));
    expect((await validate()).diagnostics).toMatchObject([
      {
        severity: 'warning',
        message: expect.stringContaining('archive/crd.json'),
        hint: expect.stringContaining('config/crd.json'),
      },
    ]);
  });

  it('report by the one with the fewest errors', async () => {
    useFiles(withField('method: a\nmore'));
    expect(await check()).toEqual(['samples/a.yaml:5 unknown-field']);
  });

  it('reach a file that has settings of its own', async () => {
    useFiles({ ...withField('mehtod'), 'samples/.frontdesk.yaml': 'validate: {}' });
    expect(await check({ paths: ['config/crd.json', 'samples/a.yaml'] })).toEqual([
      'samples/a.yaml:4 unknown-field',
    ]);
  });

  it('give an error if all reject the object', async () => {
    useFiles(withField('mehtod'));
    expect(await check()).toEqual(['samples/a.yaml:4 unknown-field']);
  });
});

it('reads a named pipe only once', async () => {
  useFiles({ 'source.txt': configMap('note: old') });
  execFileSync('mkfifo', ['pipe.yaml']);
  spawn('cp', ['source.txt', 'pipe.yaml']);
  expect(await check({ paths: 'pipe.yaml' })).toEqual(['pipe.yaml:4 unknown-field']);
});

it('validate refuses a document that would exhaust a small heap', () => {
  useFiles({
    'kustomization.yaml': 'resources: [a.yaml]',
    'a.yaml': configMap(`x: [${'{a: []},'.repeat(1_000_000)}]\n`),
  });
  const args = ['--max-old-space-size=200', program, 'validate', '.'];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(stdout).toContain('a.yaml:1:1: error: the document is too large for the heap limit');
  expect(stdout).toContain('error: not built, because of a.yaml: the file is too large');
  expect(status).toBe(1);
}, 120_000);
