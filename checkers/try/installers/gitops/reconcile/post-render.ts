// Deploys a release whose objects must be changed after Helm has rendered them. Helm 3 and 4 run
// post-renderers in different ways, so this writes the changed objects into a temporary chart.
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../../../apiserver/apimachinery/yaml/writer.ts';
import { postRender } from '../../../../repository/flux/post-render.ts';
import { provideDeclaredApis, provideStandIns } from '../../../prerequisites/stand-ins.ts';
import { withoutUnservedApis } from '../../../prerequisites/unserved-apis.ts';
import { listCapabilities, type HelmOperation } from '../../helm.ts';
import type { StepResult } from '../../step.ts';
import type { FluxRelease } from '../../../../repository/model/delivery.ts';
import { helmOf, type GitOpsContext } from '../trial-context.ts';

/** `ownApis` are those of the chart's CRDs, which an installation finds in its capabilities. */
export async function deployPostRendered(
  release: FluxRelease,
  operation: HelmOperation,
  ownApis: readonly string[],
  context: GitOpsContext,
): Promise<StepResult> {
  const { trial } = context;
  const { name, namespace } = release;
  const helm = helmOf(release, trial);
  const { verb, flags = [], deployFlags = [] } = operation;
  const capabilities = new Set([...listCapabilities(trial), ...ownApis]);
  // Only a dry run on the server lets `lookup` find objects, but it fails for a kind without a CRD.
  const onServer = { ...operation, digest: undefined, flags: [...flags, '--dry-run=server'] };
  let rendering = await helm.template(trial, onServer, capabilities);
  if (rendering.errors.length > 0) rendering = await helm.template(trial, operation, capabilities);
  const { manifests, directoryCrds, errors } = rendering;
  if (errors.length > 0) return { ok: false, errors };

  const postRendered = await postRender({ manifests, directoryCrds }, release, context);
  if (postRendered.errors.length > 0) return { ok: false, errors: postRendered.errors };
  const all = postRendered.manifests;
  for (const { object, position } of all) trial.origins.add(object, position, namespace);
  const objects = withoutUnservedApis(all, trial).map(({ object }) => object);
  context.secrets.addObjects(objects);
  await provideStandIns(trial, objects);
  await provideDeclaredApis(trial, objects);
  const chart = await writeChart(objects, directoryCrds, context);
  return helm.run(trial, [verb, name, chart, ...flags, ...deployFlags]);
}

/** Each template only includes a file, so that Helm does not evaluate a `{{` in an object. */
async function writeChart(
  objects: readonly KubeObject[],
  crds: readonly KubeObject[],
  { directory }: GitOpsContext,
): Promise<string> {
  const chart = await mkdtemp(join(directory, 'chart-'));
  const metadata = { apiVersion: 'v2', name: 'post-rendered', version: '0.0.0' };
  await writeFile(join(chart, 'Chart.yaml'), stringifyYaml(metadata));
  for (const name of ['crds', 'objects', 'templates']) await mkdir(join(chart, name));
  for (const [index, object] of objects.entries()) {
    const file = `${String(index).padStart(6, '0')}.yaml`;
    const isCrd = crds.includes(object);
    await writeFile(join(chart, isCrd ? 'crds' : 'objects', file), stringifyYaml(object));
    if (!isCrd)
      await writeFile(join(chart, 'templates', file), `{{ .Files.Get "objects/${file}" }}`);
  }
  return chart;
}
