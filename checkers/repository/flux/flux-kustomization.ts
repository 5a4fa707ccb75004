// Renders the manifests that Flux would apply for a Kustomization, and reads how it applies them. For
// example, `path: ./apps` gives the manifests of that directory, with the object's patches and
// `postBuild` variables applied. What cannot be reproduced here throws `NotRendered`, and the
// report lists it as not checked.
// https://fluxcd.io/flux/components/kustomize/kustomizations/
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { listEntries } from '../files/find-files.ts';
import { findKustomization, findKustomizationFile } from '../kustomize/program.ts';
import { readYamlOrEmpty } from '../helm/chart-dependencies.ts';
import { fluxKustomizationFields } from '../model/delivery-fields.ts';
import {
  toSource,
  type RenderedManifest,
  type RenderError,
  type Rendering,
} from '../model/rendering.ts';
import { portablePath } from '../files/root.ts';
import {
  withCommonMetadata,
  type ApplyOptions,
  type DeliveryContent,
  type DeliveryContext,
  type GitOpsKind,
  type SyncPolicy,
  type RenderContext,
} from '../model/delivery.ts';
import { withoutEncryption } from '../model/encryption.ts';
import { NotRendered, Suspended } from '../model/not-rendered.ts';
import type { SourceResolver } from '../model/source-resolver.ts';
import { readOverlay, type Overlay, type OverlayTree } from '../overlay/overlay.ts';
import { hasManifests, renderOverlay } from '../overlay/render-overlay.ts';
import { dependenciesOf, targetOf } from './flux-references.ts';
import { describeSource, locateInSource, withinSource } from './flux-sources.ts';
import {
  describeExclusion,
  isBehindLink,
  isExcluded,
  isExcludedByDefault,
} from './flux-exclusions.ts';
import { readVariables, substituteVariables } from './flux-variables.ts';

/**
 * Each cluster and each retry asks again for a directory that was not built. A resolver does not
 * outlast its run, so an editor reads the directory again for each check.
 */
const overlaysByResolver = new WeakMap<
  SourceResolver,
  Map<string, { overlay: Overlay; tree: OverlayTree }>
>();

/**
 * Renders the directory's kustomization. If it has none, Flux takes the kustomizations and the YAML
 * files at every depth, and fails for a file that is not a manifest.
 * @param ignore The `spec.ignore` of the directory's GitRepository.
 * @param fields Fields to add to the kustomization, such as `patches`.
 */
export async function renderDirectory(
  path: string,
  context: RenderContext,
  ignore: string,
  fields: JsonObject = {},
): Promise<Rendering> {
  const { repository } = context;
  const known = getOrCompute(overlaysByResolver, repository, () => new Map());
  const read = getOrCompute(known, stringifyJson([path, ignore, fields]), () => {
    const overlay = toOverlay(path, context, ignore, fields);
    return { overlay, tree: readOverlay(overlay, repository) };
  });
  return renderOverlay(read.overlay, context, read.tree);
}

function toOverlay(
  path: string,
  context: RenderContext,
  ignore: string,
  fields: JsonObject,
): Overlay {
  const { repository } = context;
  const isIncluded = (file: string | undefined): boolean =>
    file !== undefined && !isExcluded(file, repository.root, ignore);
  const isKustomization = (directory: string): boolean =>
    findKustomization(directory) === directory && isIncluded(findKustomizationFile(directory));
  // The work tree may have hidden files that git ignores, such as those of an editor.
  const isToolsFile = (file: string): boolean =>
    isExcludedByDefault(file, repository.root) ||
    context.isLocalOnly?.(file) === true ||
    (/(^|\/)\./.test(portablePath(path, file)) && !hasManifests(file, repository));
  const search = (): string[] => {
    const candidates = listEntries(path, isKustomization).filter(
      (it) => isKustomization(it) || (/\.ya?ml$/.test(it) && !isToolsFile(it)),
    );
    const included = candidates.filter((it) => isKustomization(it) || isIncluded(it));
    if (included.length === 0 && candidates.length > 0) throw describeExclusion(path, repository);
    return included;
  };
  const entries = isKustomization(path) ? [path] : search();
  const onNeededFile = (file: string): void => {
    if (!isIncluded(file)) throw describeExclusion(file, repository);
  };
  return { path, entries, fields, isFlux: true, onNeededFile };
}

/** @throws NotRendered for a Kustomization or a HelmRelease that does not act on this cluster. */
export function requireActive(object: KubeObject): void {
  if (getBool(object, 'spec', 'suspend')) throw new Suspended();
  if (isSet(object, 'spec', 'kubeConfig')) throw new NotRendered('it is meant for another cluster');
}

/** Returns the fields of `spec` that Flux writes into the kustomization at `path`. */
function overlayFieldsOf(
  spec: JsonObject,
  path: string,
  { flux, repository }: DeliveryContext,
): JsonObject {
  const { namePrefix, nameSuffix, patches, targetNamespace: namespace } = spec;
  const file = flux.mergesImages && isSet(spec, 'images') ? findKustomizationFile(path) : undefined;
  const ownImages =
    file === undefined ? [] : getObjects(readYamlOrEmpty(repository.confine(file)), 'images');
  const images = getObjects(spec, 'images').map((image) => ({
    ...ownImages.find(({ name }) => name === image['name']),
    ...image,
  }));
  const isOptional = getBool(spec, 'ignoreMissingComponents');
  const components = getStrings(spec, 'components').filter(
    (it) => !isOptional || existsSync(join(path, it)),
  );
  return { namespace, namePrefix, nameSuffix, patches, images, components };
}

const describeUndecrypted = (manifest: RenderedManifest): RenderError => ({
  type: 'unspecific',
  manifest,
  message: `${manifest.source}: the Secret is encrypted with SOPS, but the Kustomization has no spec.decryption`,
  source: toSource(manifest.position),
});

async function load(object: KubeObject, context: DeliveryContext): Promise<DeliveryContent> {
  requireActive(object);
  const spec = getObject(object, 'spec') ?? {};
  const reference = getObject(spec, 'sourceRef');
  const location = locateInSource(reference, getString(spec, 'path'), object, context);
  const { path, ignore, repository } = location;
  const namedPath = join(repository.root, location.prefix, withinSource(getString(spec, 'path')));
  if (isBehindLink(namedPath, repository.root)) throw describeExclusion(namedPath, repository);
  const variables = readVariables(object, context);
  const renderContext = { ...context, repository };
  const fields = overlayFieldsOf(spec, path, renderContext);
  const built = await context.cache.directories.get(
    stringifyJson([repository.root, path, ignore, fields]),
    () => renderDirectory(path, renderContext, ignore, fields),
  );
  const undecrypted = isSet(spec, 'decryption')
    ? []
    : built.manifests.filter((it) => it.object.kind === 'Secret' && isSet(it.object, 'sops'));
  const substituted = substituteVariables(built.manifests.map(withoutEncryption), variables);
  return {
    locations: [location],
    manifests: substituted.manifests.map((it) => withCommonMetadata(it, spec)),
    errors: [...built.errors, ...undecrypted.map(describeUndecrypted), ...substituted.errors],
    mistakes: substituted.mistakes,
    trees: built.trees ?? [],
    remoteBases: built.remoteBases,
    variables: substituted.variables,
  };
}

/** Returns the value of a label or an annotation such as `kustomize.toolkit.fluxcd.io/prune`. */
function settingOf({ metadata }: KubeObject, name: string): string {
  const key = `kustomize.toolkit.fluxcd.io/${name}`;
  const value = getString(metadata, 'annotations', key) || getString(metadata, 'labels', key);
  return value.toLowerCase();
}

const isIgnored = (object: KubeObject): boolean =>
  settingOf(object, 'ssa') === 'ignore' || settingOf(object, 'reconcile') === 'disabled';

function modeOf(object: KubeObject): ApplyOptions['mode'] {
  if (isIgnored(object)) return 'skip';
  return settingOf(object, 'ssa') === 'ifnotpresent' ? 'create-only' : 'server-side';
}

function policyOf(object: KubeObject): SyncPolicy {
  const spec = getObject(object, 'spec');
  const prunes = getBool(spec, 'prune');
  const deletionPolicy = getString(spec, 'deletionPolicy') || 'MirrorPrune';
  const deletes = deletionPolicy === 'MirrorPrune' ? prunes : deletionPolicy !== 'Orphan';
  const isPrunable = (it: KubeObject): boolean =>
    !isIgnored(it) && settingOf(it, 'prune') !== 'disabled';
  const healthChecks = getObjects(spec, 'healthChecks').map((it) => targetOf(it, object));
  return {
    tool: 'Flux',
    dependencies: dependenciesOf(object),
    awaited: getBool(spec, 'wait') ? 'all' : healthChecks,
    applyOptionsOf: (it) => ({
      mode: modeOf(it),
      recreates:
        getBool(spec, 'force') || settingOf(it, 'force') === 'enabled' ? 'if-immutable' : 'never',
    }),
    prunes: (it) => prunes && isPrunable(it),
    deletes: (it) => deletes && isPrunable(it),
  };
}

export const fluxKustomization: GitOpsKind = {
  group: 'kustomize.toolkit.fluxcd.io',
  kind: 'Kustomization',
  load,
  policyOf,
  targetNamespaceOf: (object) => getString(object, 'spec', 'targetNamespace'),
  describeKnownInputs: (object, context) =>
    describeSource(
      getObject(object, 'spec', 'sourceRef'),
      getString(object, 'spec', 'path'),
      object,
      context,
    ),
  fields: fluxKustomizationFields,
};
