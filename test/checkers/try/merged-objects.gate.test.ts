import { runCli } from '../../cli/in-process.ts';
import { useFiles } from '../../support/use-files.ts';
import { putProgramsOnPath } from './programs-on-path.ts';

putProgramsOnPath();

const configMap = (name) => `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n`;
const layouts = {
  manifests: (text) => ({ 'web/a.yaml': text }),
  chart: (text) => ({
    'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
    'web/templates/a.yaml': text,
  }),
};
const tryWeb = () => runCli(['try', 'web', '--phases', 'install']);

it.each(Object.keys(layouts))(
  'try fails if a missing "---" hides an object in %s',
  async (name) => {
    useFiles(layouts[name](configMap('a') + configMap('b')));
    const { code, stdout, stderr } = await tryWeb();
    expect(stdout + stderr).toMatch(/a\.yaml.*one object overwrites another/);
    expect(code).toBe(1);
  },
);

it.each(Object.keys(layouts))('try passes a repeated label in %s', async (name) => {
  useFiles(layouts[name](`${configMap('a')}  labels:\n    app: a\n    app: a\n`));
  expect(await tryWeb()).toMatchObject({ code: 0 });
});

it.each(Object.keys(layouts))('try passes the upgrade that adds the "---" to %s', async (name) => {
  const old = Object.entries(layouts[name](configMap('a') + configMap('b')));
  useFiles({
    ...Object.fromEntries(old.map(([file, text]) => [`old/${file}`, text])),
    ...layouts[name](`${configMap('a')}---\n${configMap('b')}`),
  });
  const args = ['try', 'web', '--upgrade-from', 'old/web', '--phases', 'upgrade'];
  expect(await runCli(args)).toMatchObject({ code: 0 });
});

it('try fails if a missing "---" hides an object in the directory of an Application', async () => {
  const spec = {
    project: 'default',
    source: { repoURL: 'https://example.com/a.git', path: 'objects' },
    destination: { server: 'https://kubernetes.default.svc', namespace: 'default' },
  };
  const metadata = { name: 'a', namespace: 'argocd' };
  useFiles({
    'web/app.yaml': { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application', metadata, spec },
    'objects/a.yaml': configMap('a') + configMap('b'),
  });
  const { code, stdout, stderr } = await tryWeb();
  expect(stdout + stderr).toContain('one object overwrites another');
  expect(code).toBe(1);
});
