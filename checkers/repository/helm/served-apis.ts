// Gives `helm template` the `.Capabilities.APIVersions` of `helm install`. Without a cluster, Helm
// claims each version that its client library knows, even a removed one, and no flag takes one away.
// With --validate it asks a server, but prints nothing if that server lacks a kind of the output.
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ProjectContext } from '../model/delivery.js';
import { isArchive } from '../project-format.js';
import { unpackChart } from './chart-files.js';
import { copyChart } from './dependencies.js';

/** Helm appends --api-versions to its own list. This first entry marks where that list ends. */
export const startOfServedApis = 'frontdesk.invalid/v0';

/** Helm renders the deepest template first, and the templates of a chart share their `$`. */
const firstDirectory = join('templates', 'z/'.repeat(16));

/** A template cannot create Helm's own types, so maps with the same members take their place. */
const firstTemplate = `
{{- define "frontdesk.setCapabilities" }}
  {{- $_ := set .scope "Capabilities" .served }}
  {{- range .scope.Subcharts }}
    {{- template "frontdesk.setCapabilities" (dict "scope" . "served" $.served) }}
  {{- end }}
{{- end }}
{{- $all := .Capabilities }}
{{- $kube := $all.KubeVersion }}
{{- $version := dict "Version" $kube.Version "GitVersion" $kube.Version "String" $kube.Version "Major" $kube.Major "Minor" $kube.Minor }}
{{- range $index, $api := $all.APIVersions }}
  {{- if eq $api "${startOfServedApis}" }}
    {{- $apis := slice $all.APIVersions (add1 $index) }}
    {{- $served := dict "APIVersions" $apis "KubeVersion" $version "HelmVersion" $all.HelmVersion }}
    {{- template "frontdesk.setCapabilities" (dict "scope" $ "served" $served) }}
  {{- end }}
{{- end }}`;

/** The copy has one more template, without output. The chart's own files and archives are unchanged. */
export function copyWithOnlyServedApis(
  chart: string,
  { directory, cache }: Pick<ProjectContext, 'directory' | 'cache'>,
): Promise<string> {
  return cache.chartCopies.get(chart, async () => {
    const copy = await mkdtemp(join(directory, 'chart-'));
    await copyChart(isArchive(chart) ? await unpackChart(chart, directory) : chart, copy);
    await mkdir(join(copy, firstDirectory), { recursive: true });
    await writeFile(join(copy, firstDirectory, 'capabilities.yaml'), firstTemplate);
    return copy;
  });
}
