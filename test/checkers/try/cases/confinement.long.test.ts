import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { runCli } from '../../../cli/in-process.js';
import { kustomization, source } from '../gitops/flux-objects.js';
import { putProgramsOnPath } from '../programs-on-path.js';
import { chart, configMap, enterRepository, writeFiles } from './test-repository.js';

putProgramsOnPath();

const run = (path: string) => runCli(['try', path, '--phases=install', '--confine-to-repository']);
const dependingOn = (path: string) => ({
  dependencies: [{ name: 'other', version: '1.0.0', repository: `file://${path}` }],
});
const brokenDocument = '\n---\na: [\n';

async function expectRefusal(path: string, reason: string) {
  const { code, stdout, stderr } = await run(path);
  expect(stdout + stderr).toContain(reason);
  expect(stdout + stderr).not.toContain('canary');
  expect(code).not.toBe(0);
}

describe('try --confine-to-repository', () => {
  it.each(['../outside', '.git/token'])("refuses a chart's link to %s", async (target) => {
    enterRepository({ ...chart('web'), 'web/templates/x.yaml': '{{ fail (.Files.Get "f") }}' });
    writeFiles({ [target]: 'canary' });
    symlinkSync(resolve(target), 'web/f');
    await expectRefusal('web', 'web/f leads out of the repository');
  });

  it('refuses a dependency that is outside only from the link to its chart', async () => {
    enterRepository({ ...chart('a/b/web', dependingOn('../../other')), ...chart('../other') });
    symlinkSync('a/b/web', 'web');
    await expectRefusal('web', '../other leads out of the repository');
  });

  it('refuses the file:// dependency of an archive', async () => {
    enterRepository(chart('../other'));
    writeFiles(chart('web', dependingOn(resolve('../other'))));
    execFileSync('tar', ['czf', 'web.tgz', 'web']);
    await expectRefusal('web.tgz', 'leads out of the archive');
  });

  it.each([
    ['Resources: [../../other]', 'leads out of the repository'],
    [`resources: [../../other]${brokenDocument}`, 'web/kustomization.yaml'],
  ])('refuses the kustomization %j', async (text, reason) => {
    enterRepository({
      'web/kustomization.yaml': text,
      '../other/kustomization.yaml': { resources: ['a.yaml'] },
      '../other/a.yaml': configMap('canary'),
    });
    await expectRefusal('web', reason);
  });

  it('refuses an unreadable base whose name looks like a URL', async () => {
    enterRepository({
      'web/kustomization.yaml': { resources: ['base@v1'] },
      'web/base@v1/kustomization.yaml': `resources: [../../../other]${brokenDocument}`,
      '../other/kustomization.yaml': { resources: ['a.yaml'] },
      '../other/a.yaml': configMap('canary'),
    });
    await expectRefusal('web', 'base@v1/kustomization.yaml');
  });

  it('refuses a kustomization that is too large to be checked', async () => {
    enterRepository({ '.git/token': 'canary x=1' });
    writeFiles({
      'kustomization.yaml': `configMapGenerator: [{name: a, envs: [.git/token]}]\n#${'a'.repeat(16 << 20)}`,
    });
    await expectRefusal('.', 'kustomization.yaml is larger than 16 MiB');
  });

  it("does not build a Flux Kustomization whose base's paths cannot be read", async () => {
    enterRepository({ '../a.yaml': configMap('canary') });
    writeFiles({
      'cluster/source.yaml': source,
      'cluster/app.yaml': kustomization('app'),
      'app/kustomization.yaml': { resources: ['../base'] },
      'base/kustomization.yaml': `resources: [${resolve('../a.yaml')}]${brokenDocument}`,
    });
    await expectRefusal('cluster', 'base/kustomization.yaml');
  });

  it("does not pass .git to a chart at the repository's root", async () => {
    enterRepository({
      ...chart('.', { name: 'web' }),
      'templates/x.yaml': '{{ fail (print "<" (.Files.Get ".git/token") ">") }}',
      '.git/token': 'canary',
    });
    await expectRefusal('.', '<>');
  });

  it("does not pass .git to a kustomization at the repository's root", async () => {
    enterRepository({
      'kustomization.yaml': { configMapGenerator: [{ name: 'a', envs: ['.git/token'] }] },
      '.git/token': 'canary x=1',
    });
    await expectRefusal('.', '.git/token leads out of the repository');
  });

  it("does not pass a subchart's schema that refers to a file", async () => {
    enterRepository({
      ...chart('web'),
      ...chart('web/charts/db'),
      '../a.json': { const: 'canary' },
    });
    writeFiles({ 'web/charts/db/values.schema.json': { $ref: `file://${resolve('../a.json')}` } });
    await expectRefusal('web', 'values.schema.json leads out of the repository');
  });

  it('follows a link and a dependency inside the repository', async () => {
    enterRepository({
      ...chart('web', dependingOn('../other')),
      ...chart('other'),
      'other/values.yaml': { name: 'dependency' },
      'shared.yaml': configMap('linked'),
    });
    symlinkSync('../../shared.yaml', 'web/templates/shared.yaml');
    const { code, stdout } = await run('web');
    expect(code).toBe(0);
    // Helm creates the objects of one kind in no fixed order.
    expect(stdout).toContain('default/linked');
    expect(stdout).toContain('default/dependency');
  });
});
