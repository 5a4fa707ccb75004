import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const service = (metadata = 'name: web', port = 'port: 80') =>
  `apiVersion: v1\nkind: Service\nmetadata:\n  ${metadata}\nspec:\n  ports:\n    - ${port}\n`;
const template = service('{{ if .A }}\n  name: a\n  {{ else }}\n  name: b\n  {{ end }}');
const preprocessed = '**';

describe('preprocessed', () => {
  it.each([
    ['template', template],
    ['template', `{{ if .A }}\n---\n${service()}{{ end }}\n`],
    ['template', service('name: {{ name }}')],
    ['template', service('name: {{ .A }}-web')],
    ['template', service('{% if a %}\n  name: a\n  {% endif %}')],
    ['template', service('name: a\n  <% if a %>\n  namespace: a\n  <% end %>')],
    ['template', service('name: a\n  ${LABELS}\n  namespace: a')],
    ['template', service('name: a\n{{- include "a"\n  (dict "a" 1) }}')],
    ...['a-<zone>', 'a-$ZONE', '__NAME__', 'a-$(name)', 'a#{name}', 'CHANGE_ME', 'a-{{ .A }}'].map(
      (it) => ['placeholder', service(`name: ${it}`)],
    ),
    ['placeholder', service('name: a\n  labels: __LABELS__')],
    ['placeholder', service(undefined, 'port: $PORT')],
    ['placeholder', service('name: a\n  labels: {__KEY__: a}')],
    [
      'placeholder',
      '{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {volumes: [{name: $V}], containers: [{name: a, image: a, volumeMounts: [{name: v, mountPath: /a}]}]}}',
    ],
  ])('leaves the %s in %j unchecked, and is advised elsewhere', async (cause, text) => {
    useFiles({
      'a/a.yaml': text,
      'b/a.yaml': text,
      '.frontdesk.yaml': 'validate: {preprocessed: [a/]}',
    });
    const { diagnostics, uncheckedFiles } = await validate();
    expect(uncheckedFiles).toEqual([{ file: 'a/a.yaml', cause }]);
    expect(diagnostics[0]).toMatchObject({
      file: 'b/a.yaml',
      severity: 'error',
      hint: expect.stringContaining('"preprocessed"'),
    });
  });

  it.each([
    ['a word that contains a dummy', service('name: exchange-metrics_v2'), '4 invalid-value'],
    ['a string in place of a list', service('name: a\n  finalizers: a.io/$NAME'), '5 wrong-type'],
    ['another value', service('name: $NAME', 'port: 80000'), '7 invalid-value'],
    ["a placeholder's key", service(undefined, 'prot: $PORT'), '7 unknown-field'],
    [
      'another document',
      `${template}---\n${service(undefined, 'port: 80000')}`,
      '19 invalid-value',
    ],
    [
      'syntax that no template breaks',
      service('name: "{{ .A }}"', 'port: 80\n     name: a'),
      '8 syntax',
    ],
  ])('still checks %s', async (_case, text, expected) => {
    useFiles({ 'a.yaml': text });
    expect(await check({ preprocessed })).toEqual([`a.yaml:${expected}`]);
  });

  it('applies to a built object, and to the values of a chart', async () => {
    useFiles({
      ...chart,
      'web/ci/a-values.yaml': 'type: __TYPE__',
      'a/a.yaml': service('name: __A__'),
      'a/kustomization.yaml': 'resources: [a.yaml]\nnamePrefix: a-',
    });
    expect(await check()).toHaveLength(2);
    expect(await check({ preprocessed })).toEqual([]);
  });

  it('names a root that a template breaks, which fails only with failOnUnchecked', async () => {
    useFiles({ 'a/a.yaml': template, 'a/kustomization.yaml': 'resources: [a.yaml]' });
    expect(await validate({ preprocessed: 'a.yaml' })).toMatchObject({
      ok: true,
      counts: { objects: 0 },
      uncheckedFiles: [{ file: 'a' }, { file: 'a/a.yaml' }],
    });
    expect(await check({ preprocessed, failOnUnchecked: true })).toEqual([
      expect.stringMatching(/build-failed$/),
    ]);
  });

  it("does not blame a failed build on a generator's template", async () => {
    useFiles({
      'a.conf': template,
      'kustomization.yaml':
        'configMapGenerator: [{name: a, files: [a.conf]}]\nreplicas: [{name: b, count: 1}]',
    });
    expect(await check({ preprocessed })).toEqual([expect.stringMatching(/build-failed$/)]);
  });

  it("does not hide a mistake in a chart's template", async () => {
    useFiles(edit(chart, 'web/templates/service.yaml', '  ports', '   ports'));
    expect(await check({ preprocessed })).toEqual([
      expect.stringMatching(/service.yaml:\d syntax$/),
    ]);
  });
});
