import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { ChartUsage, isAuxiliary } from '../../../../checkers/try/cases/chart-usage.ts';
import { chartFile, enterRepository } from '../repository-files.ts';

const files = {
  'Chart.yaml': chartFile('web'),
  'values.yaml': { budget: { enabled: false }, replicas: 1 },
  'templates/config.yaml':
    'kind: ConfigMap\n{{ include "web.labels" . }}{{ .Files.Get "files/web.conf" }}',
  'templates/budget.yaml':
    '{{- /* Optional. */}}\n{{- if and .Values.budget.enabled .Values.ha -}}\nkind: PodDisruptionBudget\n{{ include "web.budget" . }}{{ end }}',
  'templates/dashboards.yaml':
    '{{ if not .Values.plain }}\nkind: ConfigMap\n{{ .Files.Glob "dashboards/*.json" }}{{ end }}',
  'templates/worker.yaml':
    '{{ if .Values.worker }}{{ include "lib.job" (required "a" .Values.a) }}{{ end }}{{ define "web.worker" }}{{ end }}',
  'templates/validate.yaml': '{{ if .Values.old }}{{ fail "old was removed" }}{{ end }}',
  'templates/checks.yaml': '{{ include "web.validateValues" . }}',
  'templates/webhook.yaml': '{{ if .Values.hook }}{{ include "web.validatingWebhook" . }}{{ end }}',
  'templates/extra.yaml': '{{ range .Values.extra }}{{ required "a" .body | toYaml }}{{ end }}',
  'templates/_labels.tpl': '{{ define "web.labels" }}{{ include "web.name" . }}{{ end }}',
  'templates/_name.tpl': '{{ define "web.name" }}web{{ end }}',
  'templates/_budget.tpl': '{{ define "web.budget" }}{{ end }}',
  'files/web.conf': 'listen 80',
  'dashboards/web.json': '{}',
  'hack/sync.py': 'print()',
  'ci/ha.yaml': { ha: true },
  'production.yaml': { replicas: 3 },
  'env/staging.yaml': { replicas: 2, budgte: {} },
  'charts/db/Chart.yaml': chartFile('db'),
  'charts/db/values.yaml': { size: 1 },
  'charts/db/templates/db.yaml': '{{ if .Values.size }}kind: StatefulSet{{ end }}',
  'charts/common/Chart.yaml': chartFile('common', { type: 'library' }),
  'charts/common/values.yaml': { global: {} },
};

function explainUnchecked(name: string, chart = '.') {
  const root = enterRepository(files);
  const usage = new ChartUsage();
  usage.add({ type: 'chart', path: root });
  usage.add({ type: 'template', path: resolve('templates/config.yaml') });
  const path = resolve(chart, name);
  const gap = usage.explainUnchecked({
    path,
    chart: resolve(chart),
    text: readFileSync(path, 'utf8'),
  });
  return gap && `${gap.reason}; ${gap.advice}`;
}

describe('ChartUsage', () => {
  it.each([
    ['Chart.yaml', '.'],
    ['values.yaml', '.'],
    ['templates/config.yaml', '.'],
    ['templates/validate.yaml', '.'],
    ['templates/checks.yaml', '.'],
    ['templates/_name.tpl', '.'],
    ['files/web.conf', '.'],
    ['hack/sync.py', '.'],
    ['values.yaml', 'charts/common'],
  ])('finds no gap for %s of the chart in %s', (name, chart) => {
    expect(explainUnchecked(name, chart)).toBeUndefined();
  });

  it.each([
    ['templates/budget.yaml', '.', /an object from it; .* sets budget.enabled and ha to/],
    ['templates/dashboards.yaml', '.', /an object from it; .* that enables it to/],
    ['templates/worker.yaml', '.', /an object from it; .* sets worker/],
    ['templates/_budget.tpl', '.', /templates\/budget.yaml, which uses it; .* sets budget/],
    ['dashboards/web.json', '.', /templates\/dashboards.yaml, which uses it/],
    ['templates/webhook.yaml', '.', /an object from it; .* sets hook/],
    ['templates/extra.yaml', '.', /an object from it; .* sets extra/],
    ['env/staging.yaml', '.', /no case uses these values/],
    ['ci/ha.yaml', '.', /no case uses these values; .* eachValues/],
    ['production.yaml', '.', /no case uses these values/],
    ['templates/db.yaml', 'charts/db', /sets size for the subchart db/],
    ['values.yaml', 'charts/db', /no case enables its subchart/],
  ])('explains why %s of the chart in %s is unchecked', (name, chart, expected) => {
    expect(explainUnchecked(name, chart)).toMatch(expected);
  });
});

describe('isAuxiliary', () => {
  it.each([
    ['README.md.gotmpl', '', true],
    ['Chart.lock', '', true],
    ['templates/NOTES.txt', '', true],
    ['unittests/values/ha.yaml', '', true],
    ['templates/check.yaml', 'kind: Pod\n    "helm.sh/hook": test\n', true],
    ['templates/migrate.yaml', 'kind: Job\n    "helm.sh/hook": pre-upgrade\n', false],
    ['values-test.yaml', '', false],
  ])('judges %s', (name, text, expected) => {
    expect(isAuxiliary({ chart: resolve('web'), path: resolve('web', name), text })).toBe(expected);
  });
});
