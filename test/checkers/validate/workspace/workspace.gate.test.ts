import { chmodSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { Workspace } from '../../../../checkers/validate/workspace/workspace.ts';
import { findProgram } from '../../../support/programs/kubectl.ts';
import { useFiles } from '../../../support/use-files.ts';
import { chart } from '../check.ts';

it('Workspace builds only the delivery of a saved file again, and not its cluster', async () => {
  useFiles({
    'bin/kubectl': `#!/bin/sh\necho "$*" >>calls\nexec '${await findProgram('kubectl')}' "$@"`,
    'bin/kustomize': '#!/bin/sh\nexit 1',
    'cluster/kustomization.yaml': 'resources: [web.yaml]',
    'cluster/web.yaml': `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: web}
spec: {path: web, targetNamespace: shop, sourceRef: {kind: GitRepository, name: flux-system}}`,
    'web/map.yaml': '',
  });
  for (const program of ['bin/kubectl', 'bin/kustomize']) chmodSync(program, 0o755);
  process.env.PATH = resolve('bin') + delimiter + process.env.PATH;
  const workspace = new Workspace({ isTrusted: true }, () => undefined);
  const save = async (name: string): Promise<string[]> => {
    const open = {
      file: realpathSync('web/map.yaml'),
      text: `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}`,
    };
    writeFileSync(open.file, open.text);
    workspace.update(open);
    const { diagnostics } = await workspace.checkRoots(open, new AbortController().signal);
    return diagnostics.map(({ code }) => code);
  };
  expect(await save('right')).toEqual([]);
  expect(await save('Wrong')).toEqual(['invalid-value']);
  expect(readFileSync('calls', 'utf8').match(/\w+$/gm)).toEqual(['cluster', 'web', 'web']);
});

it('Workspace does not keep a build during which a file has changed', async () => {
  const mapNamed = (name: string): string =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}`;
  useFiles({
    'bin/kubectl': `#!/bin/sh\n[ -f next ] && mv next web/map.yaml\nexec '${await findProgram('kubectl')}' "$@"`,
    'bin/kustomize': '#!/bin/sh\nexit 1',
    'web/kustomization.yaml': 'resources: [map.yaml]\nnamePrefix: a-',
    'web/map.yaml': '',
    next: mapNamed('right'),
  });
  for (const program of ['bin/kubectl', 'bin/kustomize']) chmodSync(program, 0o755);
  process.env.PATH = resolve('bin') + delimiter + process.env.PATH;
  const workspace = new Workspace({ isTrusted: true }, () => undefined);
  const open = { file: realpathSync('web/map.yaml'), text: mapNamed('Wrong') };
  const save = () => {
    writeFileSync(open.file, open.text);
    workspace.update(open);
    return workspace.checkRoots(open, new AbortController().signal);
  };
  await save();
  expect((await save()).diagnostics).toMatchObject([{ code: 'invalid-value' }]);
});

it('Workspace renders a chart again only if it has changed, even while Helm ran', async () => {
  useFiles({
    ...chart,
    'bin/helm': `#!/bin/sh\necho run >>calls\n[ -f next ] && mv next web/values.yaml\nexec '${await findProgram('helm')}' "$@"`,
    next: `${chart['web/values.yaml']}# changed`,
  });
  chmodSync('bin/helm', 0o755);
  process.env.PATH = resolve('bin') + delimiter + process.env.PATH;
  const workspace = new Workspace({ isTrusted: true }, () => undefined);
  const open = { file: realpathSync('web/values.yaml'), text: chart['web/values.yaml'] };
  const countRuns = async () => {
    workspace.update(open);
    await workspace.checkRoots(open, new AbortController().signal);
    return readFileSync('calls', 'utf8').match(/run/g)?.length;
  };
  expect(await countRuns()).toBe(1);
  writeFileSync(open.file, open.text);
  expect([await countRuns(), await countRuns()]).toEqual([2, 2]);
});

it.each(['checkAlone', 'checkRoots'] as const)(
  'Workspace.%s accepts a moved object, but not a copy of it',
  async (method) => {
    const text = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web}\ndate: {}';
    useFiles({
      '.frontdesk-baseline.yaml': `accepted:
- {file: old/web.yaml, code: unknown-field, severity: error, object: ConfigMap/web, field: date, count: 1}`,
      'new/web.yaml': text,
      'copy.yaml': text,
    });
    const workspace = new Workspace({ isTrusted: true }, () => undefined);
    const listAccepted = async (name: string): Promise<boolean[]> => {
      const open = { file: realpathSync(name), text };
      workspace.update(open);
      const { diagnostics } = await workspace[method](open, new AbortController().signal);
      return diagnostics.map(({ isAccepted = false }) => isAccepted);
    };
    expect(await listAccepted('new/web.yaml')).toEqual([true]);
    expect(await listAccepted('copy.yaml')).toEqual([false]);
  },
);
