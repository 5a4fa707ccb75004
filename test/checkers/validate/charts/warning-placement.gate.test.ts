import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { application, chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const [values, helpers, pod] = [
  'web/values.yaml',
  'web/templates/_helpers.tpl',
  'web/templates/pod.yaml',
];
const container = (name, memory) => `    - name: ${name}
      image: a
      resources:
        requests:
          memory: ${memory}
`;
/** Appends to the Pod from line 18 on, to the values from line 10, and to the helpers from line 8. */
const extend = (template, value = '', helper = '') => ({
  ...chart,
  'app.yaml': application('a'),
  [pod]: chart[pod] + template,
  [values]: chart[values] + value,
  [helpers]: chart[helpers] + helper,
});
const inValues = edit(chart, values, 'limits:\n    memory: 1Gi', 'requests:\n    memory: 1.2Gi');

it.each([
  ['a value that toYaml copies', inValues, `${values}:9`],
  [
    'the value of one of two containers',
    extend(
      container('a', '{{ .Values.a }}') + container('b', '{{ .Values.b }}'),
      'a: 1Gi\nb: 1.2Gi',
    ),
    `${values}:11`,
  ],
  [
    'a literal that equals an unused value',
    extend(container('a', '1Gi') + container('b', '1.2Gi'), 'memory: 1.2Gi'),
    `${pod}:27`,
  ],
  [
    'the second item of a range',
    extend(
      `{{- range .Values.more }}\n${container('{{ .name }}', '{{ .size }}')}{{- end }}`,
      'more:\n- {name: a, size: 1Gi}\n- {name: b, size: 1.2Gi}',
    ),
    `${values}:12`,
  ],
  [
    'a line in a range, once',
    extend(`{{- range list "a" "b" }}\n${container('{{ . }}', '1.2Gi')}{{- end }}`),
    `${pod}:23`,
  ],
  [
    'a helper',
    extend(
      '{{- include "more" . | nindent 0 }}',
      '',
      `{{ define "more" }}\n${container('a', '1.2Gi')}{{ end }}`,
    ),
    `${helpers}:13`,
  ],
  [
    'a deprecated key, whatever its value',
    extend('  nodeSelector:\n    beta.kubernetes.io/os: {{ .Values.os }}', 'os: linux'),
    `${pod}:19`,
  ],
  [
    'a value that repeats a variable of the template',
    edit(
      extend('', 'env:\n- {name: A, value: a}\n- {name: PORT, value: a}'),
      pod,
      'quote }}',
      'quote }}\n        {{- toYaml .Values.env | nindent 8 }}',
    ),
    `${values}:12`,
  ],
])('a warning points at %s', async (_case, files, place) => {
  useFiles(files);
  expect(await check()).toEqual([`${place} server-warning warning`]);
});

it('a warning at a value is also selected, ignored and excluded through its template', async () => {
  useFiles(inValues);
  expect(await check({ paths: pod })).toEqual([`${values}:9 server-warning warning`]);
  expect(await check({ ignore: `server-warning:${pod}` })).toEqual([]);
  expect(await check({ exclude: pod })).toEqual([]);
});

it('a warning points at the value that an app of apps passes on', async () => {
  const app = (name) => `- {name: ${name}, values: {resources: {requests: {memory: 0.2Gi}}}}\n`;
  const source = 'path: web\n    helm: {valuesObject: {{ toJson .values }} }';
  useFiles({
    ...chart,
    'apps/Chart.yaml': 'apiVersion: v2\nname: apps\nversion: 1.0.0\n',
    'apps/values.yaml': `apps:\n${app('a')}${app('b')}`,
    'apps/templates/a.yaml': `{{ range .Values.apps }}\n---\n${application('{{ .name }}', source)}{{ end }}`,
  });
  expect(await check()).toEqual(
    [2, 3].map((line) => `apps/values.yaml:${line} server-warning warning`),
  );
});

it('a warning points at the item of a given list, and not at that of the replaced default', async () => {
  const files = extend('', 'env:\n- {name: A, value: a}\n- {name: PORT, value: a}');
  useFiles({
    ...edit(files, pod, 'quote }}', 'quote }}\n        {{- toYaml .Values.env | nindent 8 }}'),
    'web/prod.yaml': 'env:\n- {name: PORT, value: a}\n',
    'app.yaml': application('a', 'path: web\n    helm: {valueFiles: [prod.yaml]}'),
  });
  expect(await check()).toContain('web/prod.yaml:2 server-warning warning');
});

it('a warning points at the parameter that overrides an inline value', async () => {
  const source = `path: web
    helm:
      valuesObject: {resources: {requests: {memory: 1Gi}}}
      parameters: [{name: resources.requests.memory, value: 0.2Gi}]`;
  const text = application('a', source);
  useFiles({ ...chart, 'app.yaml': text });
  const line = text.split('\n').findIndex((it) => it.includes('parameters')) + 1;
  expect(await check()).toEqual([`app.yaml:${line} server-warning warning`]);
});

it('a repeated key is reported at its second line, without a line number of the output', async () => {
  useFiles(extend('  hostname: a\n  hostname: b\n'));
  expect((await validate()).diagnostics).toMatchObject([
    { range: { line: 19 }, message: 'repeated key: the template prints spec.hostname twice' },
  ]);
});

it('a missing "---" is an error, while another repeated key is a warning', async () => {
  useFiles(extend('apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n'));
  expect((await validate()).diagnostics).toMatchObject([
    { severity: 'error', code: 'repeated-key', file: pod, range: { line: 18 } },
  ]);
  useFiles(extend('  hostname: a\n  hostname: b\n'));
  expect((await validate()).diagnostics).toMatchObject([{ severity: 'warning' }]);
});
