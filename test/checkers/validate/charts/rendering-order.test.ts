import { chmodSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { findProgram } from '../../../support/programs/kubectl.js';
import { useFiles } from '../../../support/use-files.js';
import { putProgramsOnPath } from '../../try/programs-on-path.js';
import { application, validate } from '../check.js';

putProgramsOnPath();

const object = (kind: string, name: string) =>
  `apiVersion: v1\nkind: ${kind}\nmetadata:\n  name: ${name}\n`;

/** Helm prints a ServiceAccount before a ConfigMap, which is not the order of these file names. */
const chartIn = (directory: string, name: string) => ({
  [`${directory}/Chart.yaml`]: `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`,
  [`${directory}/values.yaml`]: '{}',
  [`${directory}/templates/config.yaml`]: object('ConfigMap', name),
  [`${directory}/templates/user.yaml`]: object('ServiceAccount', name),
});

const templatesOf = (directory: string) => [
  `${directory}/templates/user.yaml`,
  `${directory}/templates/config.yaml`,
];

/** Returns the report's `files`, from a run in which Helm is slow to print the object `slowName`. */
async function listFiles(files: Record<string, string>, slowName: string) {
  const helm = `#!/bin/sh
output=$('${await findProgram('helm')}' "$@") || exit
case $output in *'name: ${slowName}'*) sleep 0.5 ;; esac
printf '%s\\n' "$output"`;
  useFiles({ ...files, 'bin/helm': helm });
  chmodSync('bin/helm', 0o755);
  const { PATH = '' } = process.env;
  process.env.PATH = resolve('bin') + delimiter + PATH;
  try {
    return (await validate()).files;
  } finally {
    process.env.PATH = PATH;
  }
}

describe.each(['api', 'web'])('if Helm renders %s last, the files of a report', (slowName) => {
  const charts = { ...chartIn('api', 'api'), ...chartIn('web', 'web') };

  it("are sorted by chart, and then in Helm's order", async () => {
    expect(await listFiles({ ...charts, 'z.yaml': object('Secret', 'z') }, slowName)).toEqual([
      'z.yaml',
      ...templatesOf('api'),
      ...templatesOf('web'),
    ]);
  });

  it('have the charts of Applications before the other charts', async () => {
    const apps = `${application('api', 'path: api')}---\n${application('web', 'path: web')}`;
    const files = { ...charts, ...chartIn('admin', 'admin'), 'apps.yaml': apps };
    expect(await listFiles(files, slowName)).toEqual([
      'apps.yaml',
      ...templatesOf('api'),
      ...templatesOf('web'),
      ...templatesOf('admin'),
    ]);
  });

  it('have the roots with helmCharts sorted by path', async () => {
    const root = (name: string) => ({
      ...chartIn(`${name}/charts/${name}`, name),
      [`${name}/secret.yaml`]: object('Secret', name),
      [`${name}/kustomization.yaml`]: `resources: [secret.yaml]\nhelmCharts: [{name: ${name}}]`,
    });
    expect(await listFiles({ ...root('api'), ...root('web') }, slowName)).toEqual([
      'api/secret.yaml',
      'web/secret.yaml',
      ...templatesOf('api/charts/api'),
      ...templatesOf('web/charts/web'),
    ]);
  });
});
