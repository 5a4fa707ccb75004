import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { resolve } from 'node:path';
import { tryInstall } from '../../../../checkers/index.ts';
import { runCli } from '../../../cli/in-process.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { kustomization, source } from '../gitops/flux-objects.ts';
import { app, object } from '../objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { runTry, write } from '../run-try.ts';
import { chart, configMap, enterRepository, writeFiles } from './test-repository.ts';

putProgramsOnPath();

const run = (path: string, ...flags: string[]) =>
  runCli(['try', path, '--phases=install', ...flags]);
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

describe('the confinement of try', () => {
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

  it.each([
    ['in a repository', 'web'],
    ['without git', 'web'],
    ['without git, from another directory', '../repository/web'],
  ])("refuses a chart's link %s, also in the library", async (where, path) => {
    enterRepository({ ...chart('web'), 'web/templates/x.yaml': '{{ fail (.Files.Get "f") }}' });
    writeFiles({ '../outside': 'canary', '../other/file': '' });
    symlinkSync(resolve('../outside'), 'web/f');
    if (where.startsWith('without git')) rmSync('.git', { recursive: true });
    if (path !== 'web') process.chdir('../other');
    await expectRefusal(path, 'set --confine-to-repository=false');
    await expect(tryInstall({ path })).rejects.toThrow('web/f leads out of the repository');
  });

  it('reads a dependency and a values file elsewhere if the user names or allows them', async () => {
    enterRepository(chart('web', dependingOn('../../other')));
    writeFiles({ ...chart('../other', { type: 'library' }), '../values.yaml': { name: 'given' } });
    const values = '--values=../values.yaml';
    await expectRefusal('web', '../other leads out of the repository');
    expect((await run('web', '../other', values)).stdout).toContain('Passed: 1 case.');
    expect((await run('web', '--confine-to-repository=false', values)).stdout).toContain(
      'default/given',
    );
  });

  it('follows a dependency of a chart outside any git repository', async () => {
    enterRepository({
      ...chart('web', dependingOn('../other')),
      ...chart('other', { type: 'library' }),
    });
    rmSync('.git', { recursive: true });
    process.chdir('web');
    expect(await run('.')).toMatchObject({ code: 0 });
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

describe('the connections of try', () => {
  /** Starts a server that answers each request with `body`, and records the paths. */
  async function startRecorder(body: object) {
    const paths: string[] = [];
    const server = createServer((request, response) => {
      paths.push(request.url ?? '');
      response.end(JSON.stringify(body));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    return { paths, url: `http://127.0.0.1:${server.address().port}` };
  }

  it("include a schema's URL only with --download", async () => {
    const { paths, url } = await startRecorder({ required: ['absent'] });
    enterRepository({ ...chart('web'), 'web/values.schema.json': { $ref: `${url}/a.json` } });
    const { code, stdout } = await run('web', '--phases=upgrade');
    expect({ code, paths }).toEqual({ code: 0, paths: [] });
    expect(stdout).toContain('the values of web for which its schema refers to a URL');
    expect(stdout).toMatch(/\nPassed.* Skipped the remote parts of 1 values schema\..*\n$/);
    expect((await run('web', '--download')).stdout).toContain("missing property 'absent'");
  });

  it("do not include a packed subchart's URL, and the rest of its schema applies", async () => {
    const { paths, url } = await startRecorder({});
    const properties = { replicas: { type: 'integer' }, probe: { $ref: `${url}/a.json` } };
    enterRepository({ ...chart('web'), ...chart('db'), 'db/values.schema.json': { properties } });
    mkdirSync('web/charts');
    execFileSync('tar', ['-czf', 'web/charts/db-1.0.0.tgz', 'db']);
    const { code, stdout } = await run('web', '--phases=install', '--set=db.replicas=many');
    expect(stdout).toContain('got string, want integer');
    expect({ code, paths }).toEqual({ code: 1, paths: [] });
  });

  it('include a remote base only if a flag covers its URL', async () => {
    const { paths, url } = await startRecorder(configMap('remote'));
    enterRepository({
      'web/kustomization.yaml': { resources: [`${url}/base/a.yaml`, 'web.yaml'] },
      'web/web.yaml': app('web'),
    });
    const { code, stdout } = await run('web');
    expect(stdout).toMatch(/\nPassed: 1 workload ready. .*a.yaml was not rendered.*\n$/);
    expect(code).toBe(0);
    expect(await run('web', '--fail-on-warning')).toMatchObject({ code: 1 });
    expect(await run('web', `--download-from=${url}/other`)).toMatchObject({ code: 1 });
    expect(paths).toEqual([]);
    expect((await run('web', `--download-from=${url}/base`)).stdout).toContain('default/remote');
  });

  it("do not include a remote patch, or a URL that a patch gives a plugin's configuration", async () => {
    const { paths, url } = await startRecorder({});
    const patch = JSON.stringify([{ op: 'add', path: '/path', value: `${url}/b.yaml` }]);
    enterRepository({
      'patched/kustomization.yaml': { patches: [{ path: `${url}/a.yaml` }] },
      'hidden/kustomization.yaml': { transformers: ['plugin'] },
      'hidden/plugin/kustomization.yaml': {
        resources: ['a.yaml'],
        patches: [{ patch, target: { name: 'a' } }],
      },
      'hidden/plugin/a.yaml': {
        apiVersion: 'builtin',
        kind: 'PatchTransformer',
        metadata: { name: 'a' },
      },
    });
    await expectRefusal('patched', 'pass --download');
    await expectRefusal('hidden', 'pass --download');
    expect(paths).toEqual([]);
  });

  it('do not include the URL of a webhook in the manifests of -f', async () => {
    const webhook = {
      name: 'a.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { url: (await startRecorder({})).url.replace('http:', 'https:') },
      rules: [
        { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['*'] },
      ],
    };
    const configuration = object(
      'admissionregistration.k8s.io/v1',
      'ValidatingWebhookConfiguration',
    );
    const file = write(configuration('a', { webhooks: [webhook] }), configMap('a'));
    // A call would fail, because the recorder has no TLS.
    expect(await runTry('-f', file)).toMatchObject({
      code: 0,
      notes: [{ assumption: 'webhook-admits' }],
    });
  });
});
