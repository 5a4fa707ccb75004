// Tests which APIs are found in the text of a chart.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { findAskedApis } from '../../../../checkers/try/input/asked-apis.js';
import { writeFiles } from '../run-try.js';

async function apisOf(files: Record<string, string>): Promise<readonly string[]> {
  const chart = writeFiles({});
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(chart, name)), { recursive: true });
    writeFileSync(join(chart, name), text);
  }
  return (await findAskedApis(chart, chart)).names;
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

  it('leaves out comments, built-in groups, and APIs that are only used', async () => {
    const text = `{{/* .Capabilities.APIVersions.Has "${api}" */}}
      {{ if .Capabilities.APIVersions.Has "networking.k8s.io/v1beta1" }}{{ end }}
      apiVersion: {{ default "cert-manager.io/v1" .Values.api }}`;
    expect(await apisOf({ 'templates/a.yaml': text })).toEqual([]);
  });
});
