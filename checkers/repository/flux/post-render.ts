// Applies the `postRenderers` and the `commonMetadata` of a HelmRelease to Helm's output. Flux's
// post-renderers are kustomize patches, so no program of the repository runs.
// https://fluxcd.io/flux/components/helm/helmreleases/#post-renderers
import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import type { TemplateOutput } from '../helm/helm-output.ts';
import { renderKustomization } from '../kustomize/program.ts';
import { withCommonMetadata, type FluxRelease, type RenderContext } from '../model/delivery.ts';
import type { RenderedManifest, Rendering } from '../model/rendering.ts';

export async function postRender(
  { manifests, directoryCrds }: Pick<TemplateOutput, 'manifests' | 'directoryCrds'>,
  release: FluxRelease,
  context: RenderContext,
): Promise<Rendering> {
  const { overlays = [], spec = {}, includesHooks = false } = release.postRender ?? {};
  const isLeftAlone = ({ object }: RenderedManifest): boolean =>
    directoryCrds.includes(object) ||
    (!includesHooks && isSet(object, 'metadata', 'annotations', 'helm.sh/hook'));
  let changed = manifests.filter((it) => !isLeftAlone(it));
  try {
    for (const overlay of overlays) changed = await applyOverlay(changed, overlay, context);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const message = `postRenderers failed: ${error.message.replace(/^.*? failed: /, '')}`;
    return { manifests: [], errors: [{ type: 'unspecific', message }] };
  }
  const withCommon = changed.map((it) => withCommonMetadata(it, spec));
  return { manifests: [...manifests.filter(isLeftAlone), ...withCommon], errors: [] };
}

/** @throws UsageError with kustomize's message. */
async function applyOverlay(
  manifests: readonly RenderedManifest[],
  overlay: JsonObject,
  { signal, directory: parent }: RenderContext,
): Promise<RenderedManifest[]> {
  const directory = await mkdtemp(join(parent, 'post-render-'));
  const documents = manifests.map(({ object }) => stringifyYaml(object));
  await writeFile(join(directory, 'objects.yaml'), documents.join('---\n'));
  const kustomization = { ...overlay, resources: ['objects.yaml'] };
  await writeFile(join(directory, 'kustomization.yaml'), stringifyJson(kustomization));
  return (await renderKustomization(directory, signal, { isOffline: true })).map(({ object }) => {
    const original = manifests.find(
      (it) => it.object.kind === object.kind && it.object.metadata.name === object.metadata.name,
    );
    return { source: object.kind, ...original, object };
  });
}
