// Gives `helm template` the `.Capabilities.APIVersions` of `helm install`. Without a cluster, Helm
// claims each version that its client library knows, even a removed one, and no flag takes one away.
// With --validate it asks a server, but prints nothing if that server lacks a kind of the output.
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { ProjectContext } from '../model/delivery.js';
import { isArchive } from '../model/project-format.js';
import { readText } from '../files/source-files.js';
import { unpackChart } from './chart-files.js';
import { copyChart } from './dependencies.js';
import { listChartFiles } from './prepare-release.js';

/** Helm appends --api-versions to its own list. This first entry marks where that list ends. */
export const startOfServedApis = 'frontdesk.invalid/v0';

/** Helm renders the deepest template first, and the templates of a chart share their `$`. */
const firstDirectory = join('templates', 'z/'.repeat(16));

/** The member of the map that keeps Helm's own `.Capabilities`. */
const originalKey = 'FrontdeskOriginal';

/** Matches a use for which a map differs from Helm's type: a bare `KubeVersion`, or an unknown member. */
const typedUse =
  /\.Capabilities(?<!\.Values[\w.]*)\.(?!(?:APIVersions|HelmVersion|KubeVersion\.(?:Version|GitVersion|String|Major|Minor))\b)/g;

/** Makes an error of Helm quote the template as it is written. */
export const withoutOriginalKey = (error: string): string =>
  error.replaceAll(`.${originalKey}`, '');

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
    {{- $served := dict "APIVersions" $apis "KubeVersion" $version "HelmVersion" $all.HelmVersion "${originalKey}" $all }}
    {{- template "frontdesk.setCapabilities" (dict "scope" $ "served" $served) }}
  {{- end }}
{{- end }}`;

/** The copy has one more template, without output. The chart's own files keep their line numbers. */
export function copyWithOnlyServedApis(
  chart: string,
  { directory, cache }: Pick<ProjectContext, 'directory' | 'cache'>,
): Promise<string> {
  return cache.chartCopies.get(chart, async () => {
    const copy = await mkdtemp(join(directory, 'chart-'));
    await copyChart(isArchive(chart) ? await unpackChart(chart, directory) : chart, copy);
    await redirectTypedUses(copy, directory);
    await mkdir(join(copy, firstDirectory), { recursive: true });
    await writeFile(join(copy, firstDirectory, 'capabilities.yaml'), firstTemplate);
    return copy;
  });
}

/** Resolves to whether the copy was changed. A packed subchart that needs a change is unpacked. */
async function redirectTypedUses(copy: string, temporaryDirectory: string): Promise<boolean> {
  let isChanged = false;
  for (const file of listChartFiles(copy).map((name) => join(copy, name))) {
    if (isArchive(file) && basename(dirname(file)) === 'charts') {
      // Helm reports an archive that cannot be read.
      const subchart = await unpackChart(file, temporaryDirectory).catch(() => undefined);
      if (subchart === undefined || !(await redirectTypedUses(subchart, temporaryDirectory)))
        continue;
      await rm(file);
      await rename(subchart, `${file}.unpacked`);
    } else {
      const text = readText(file);
      const redirected = text.replaceAll(typedUse, `$&${originalKey}.`);
      if (redirected === text) continue;
      // The file may be read-only.
      await rm(file);
      await writeFile(file, redirected);
    }
    isChanged = true;
  }
  return isChanged;
}
