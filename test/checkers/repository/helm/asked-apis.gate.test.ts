// Tests which APIs are found in the text of a chart.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findAskedApis } from '../../../../checkers/repository/helm/asked-apis.ts';
import { unpackWithSubcharts } from '../../../../checkers/repository/helm/chart-files.ts';
import { writeFiles } from '../../try/run-try.ts';

async function apisOf(files: Record<string, string>): Promise<readonly string[]> {
  const chart = writeFiles({});
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(chart, name)), { recursive: true });
    writeFileSync(join(chart, name), text);
  }
  return findAskedApis(await unpackWithSubcharts(chart, chart)).names;
}

describe('findAskedApis', () => {
  const api = 'keda.sh/v1alpha1/ScaledObject';

  it.each([
    `{{ if and .Values.a\n ($.Capabilities.APIVersions.Has "${api}") }}`,
    `{{ if has \`${api}\` .Capabilities.APIVersions }}`,
    `{{ $apis := .Capabilities.APIVersions }}{{ if "${api}" | $apis.Has }}`,
    `{{ range list "${api}" }}{{ if $.Capabilities.APIVersions.Has . }}`,
  ])('reads %s in the helper of a subchart', async (text) => {
    const files = { 'charts/db/Chart.yaml': '', 'charts/db/templates/a/_helpers.tpl': text };
    expect(await apisOf(files)).toEqual([api]);
  });

  it('reads a name that comes from a default value', async () => {
    const text = '{{ if .Capabilities.APIVersions.Has .Values.api }}';
    expect(await apisOf({ 'templates/a.yaml': text, 'values.yaml': `api: ${api}` })).toEqual([api]);
  });

  it('reads only the helpers that a template includes, directly or not', async () => {
    const helper = (name: string, body: string) => `{{- define "${name}" -}}${body}{{- end -}}`;
    const library = [
      helper('has', '{{ if .Capabilities.APIVersions.Has .api }}true{{ end }}'),
      helper('scales', `{{ include "has" (dict "api" "${api}") }}`),
      helper('unused', '{{ if .a }}{{ end }}{{ print "example.com/v1" }}'),
      helper('format', '{{ print "apiserver.config.k8s.io/v1" }}'),
    ];
    const files = { 'charts/lib/Chart.yaml': '', 'charts/lib/templates/_a.tpl': library.join('') };
    const using = (text: string) => apisOf({ ...files, 'templates/a.yaml': text });
    expect(await using('')).toEqual([]);
    expect(await using('{{ include "scales" . }}{{ template "format" }}')).toEqual([api]);
    expect(await using('{{ include $name . }}')).toEqual(['example.com/v1', api]);
  });

  it('leaves out comments, built-in groups, and APIs that are only used', async () => {
    const text = `{{/* .Capabilities.APIVersions.Has "${api}" */}}
      {{ if .Capabilities.APIVersions.Has "networking.k8s.io/v1beta1" }}{{ end }}
      apiVersion: {{ default "cert-manager.io/v1" .Values.api }}`;
    expect(await apisOf({ 'templates/a.yaml': text })).toEqual([]);
  });
});
