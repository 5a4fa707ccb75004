import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { application, chart, edit, validate } from '../check.ts';

putProgramsOnPath();

const withRequiredTag = edit(
  chart,
  'web/templates/pod.yaml',
  '.Values.image.tag',
  'required "a tag" .Values.image.tag',
);
const appOfApps = (source) => ({
  ...withRequiredTag,
  '.git/config': '[remote "origin"]\n\turl = https://example.com/acme/platform.git\n',
  'apps/Chart.yaml': 'apiVersion: v2\nname: apps\nversion: 1.0.0\n',
  'apps/values.yaml': 'environment:\n',
  'apps/templates/web.yaml': `{{ $name := .Values.environment }}\n${application('web', source)}`,
});
const helm = (fields) => `path: web\n    helm: {${fields}}`;
const valuesFile = (name) => helm(`valueFiles: ['values-${name}.yaml']`);

it.each([
  valuesFile('{{ .Values.environment }}'),
  valuesFile('{{ $name }}'),
  'path: web-{{ $name }}',
  helm(`values: 'image: {tag: "{{ $name }}"}'`),
  helm(`valuesObject: {type: 'Node{{ $name }}'}`),
  helm(`parameters: [{name: image.tag, value: '{{ $name }}'}]`),
])('an Application is not checked if an empty default breaks %j', async (source) => {
  useFiles(appOfApps(source));
  expect(await validate()).toMatchObject({
    diagnostics: [],
    notRendered: [{ type: 'delivery', file: 'apps/templates/web.yaml' }],
  });
});

it.each([
  ['a literal name', valuesFile('prod'), {}, 'missing-file'],
  ['a fallback', valuesFile('{{ $name | default "prod" }}'), {}, 'missing-file'],
  ['a misspelled value', valuesFile('{{ .Values.enviroment }}'), {}, 'missing-file'],
  ['a complete case', valuesFile('{{ $name }}'), { 'apps/ci/a-values.yaml': '' }, 'missing-file'],
  [
    'another value',
    helm(`valuesObject: {type: Node, password: '{{ $name }}'}`),
    {},
    'invalid-value',
  ],
])('an empty default hides no error from %s', async (_case, source, files, code) => {
  useFiles({ ...appOfApps(source), ...files });
  expect((await validate()).diagnostics).toMatchObject([{ code, severity: 'error' }]);
});

it('an empty default is followed through a chart that passes on all its values', async () => {
  useFiles({
    ...appOfApps(`path: middle\n    helm: {valuesObject: {image: {tag: '{{ $name }}'}}}`),
    'middle/Chart.yaml': 'apiVersion: v2\nname: middle\nversion: 1.0.0\n',
    'middle/templates/a.yaml': application('a', helm('valuesObject: {{ toJson .Values }} ')),
  });
  expect(await validate()).toMatchObject({
    diagnostics: [],
    notRendered: [{ file: 'middle/templates/a.yaml' }],
  });
});

const withHosts = (fields) => ({
  ...appOfApps(helm(fields)),
  'web/templates/pod.yaml': `${chart['web/templates/pod.yaml']}{{- range .Values.hosts }}
  hostname: {{ . }}
{{- end }}`,
});

it.each([
  `valuesObject: {hosts: ['web-{{ $name }}']}`,
  `parameters: [{name: 'hosts[0]', value: 'web-{{ $name }}'}]`,
])('an empty default is followed into a range from %j', async (fields) => {
  useFiles(withHosts(fields));
  expect(await validate()).toMatchObject({
    diagnostics: [],
    notRendered: [{ file: 'apps/templates/web.yaml' }],
  });
});

it('an empty default hides no error from a literal item of a range', async () => {
  useFiles(withHosts(`valuesObject: {hosts: [web-], other: 'db-{{ $name }}'}`));
  expect((await validate()).diagnostics).toMatchObject([{ code: 'invalid-value' }]);
});

it.each(['web/templates/pod.yaml', 'web/values.yaml', 'apps/values.yaml'])(
  'an empty default causes no error if only %s is named',
  async (paths) => {
    useFiles(appOfApps(helm(`values: 'image: {tag: "{{ $name }}"}'`)));
    expect((await validate({ paths })).diagnostics).toEqual([]);
  },
);
