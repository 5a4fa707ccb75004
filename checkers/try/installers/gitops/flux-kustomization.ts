// Renders the manifests that Flux would apply for a Kustomization, which are its `Delivery`. For
// example, `path: ./apps` gives the manifests of that directory, with the object's patches and
// `postBuild` variables applied. What cannot be reproduced here throws `NotRendered`, and the
// report lists it as not checked.
// https://fluxcd.io/flux/components/kustomize/kustomizations/
import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import {
  getBool,
  getObject,
  getString,
  getStringMap,
  isSet,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import {
  ManifestError,
  type SourceManifest,
} from '../../../../apiserver/apimachinery/manifest-reader.js';
import type { ManifestSet } from '../../../../cluster/client/manifests.js';
import { inApplyOrder } from '../../../../cluster/server/initial-objects/apply-order.js';
import { findKustomization, findKustomizationFile } from '../../../kustomize.js';
import { missingPathRule } from '../../rules/installation/inputs.js';
import { problemOf } from '../../rules/rule.js';
import {
  withAnnotations,
  withMetadata,
  type Delivery,
  type GitOpsContext,
  type GitOpsKind,
  type Rendering,
} from './delivery.js';
import { listEntries, readFiles, renderOverlay, type RenderContext } from './directories.js';
import { isExcluded } from './flux-exclusions.js';
import { locateInSource } from './flux-sources.js';
import { readVariables, substitute } from './flux-variables.js';
import { NotRendered } from './not-rendered.js';

/**
 * Renders the directory's kustomization. If it has none, Flux takes the YAML files and the
 * kustomizations at every depth.
 * @param ignore The `spec.ignore` of the directory's GitRepository.
 * @param fields Fields of a kustomization.yaml to apply on top, such as `patches`.
 */
async function renderDirectory(
  path: string,
  context: RenderContext,
  ignore: string,
  fields: JsonObject = {},
): Promise<Rendering> {
  const isIncluded = (file: string | undefined): boolean =>
    file !== undefined && !isExcluded(file, context.repository.root, ignore);
  const isKustomization = (directory: string): boolean =>
    findKustomization(directory) === directory && isIncluded(findKustomizationFile(directory));
  const candidates = listEntries(path, isKustomization).filter(
    (it) => isKustomization(it) || /\.ya?ml$/.test(it),
  );
  const entries = candidates.filter((it) => isKustomization(it) || isIncluded(it));
  if (entries.length === 0 && candidates.length > 0) throw describeExclusion(path, context);
  const onNeededFile = (file: string): void => {
    if (!isIncluded(file)) throw describeExclusion(file, context);
  };
  const { manifests, errors } = await renderOverlay(
    { path, entries, fields, onNeededFile },
    context,
  );
  return { manifests: manifests.map(withoutEncryption), errors };
}

/** Returns the error for a path that is needed, but that Flux would not find. */
function describeExclusion(path: string, { repository }: RenderContext): NotRendered {
  const message = `.sourceignore or spec.ignore excludes ${repository.describe(path)}`;
  return new NotRendered(message, problemOf(missingPathRule, { message }));
}

/**
 * Reads a directory as Flux does, if `flux bootstrap` has set it up. Otherwise returns undefined.
 */
export async function readClusterDirectory(
  path: string,
  context: RenderContext,
): Promise<ManifestSet | undefined> {
  const syncFile = join(path, 'flux-system', 'gotk-sync.yaml');
  if (!existsSync(syncFile)) return undefined;
  try {
    const sync = await readFiles([syncFile], context.repository);
    const source = sync.manifests.find(({ object }) => object.kind === 'GitRepository');
    const ignore = getString(source?.object, 'spec', 'ignore');
    const { manifests, errors } = await renderDirectory(await realpath(path), context, ignore);
    return {
      manifests: inApplyOrder(manifests),
      errors: errors.map(({ message }) => new ManifestError(message)),
    };
  } catch (error) {
    if (!(error instanceof NotRendered)) throw error;
    if (error.problem !== undefined)
      return { manifests: [], errors: [new ManifestError(error.message)] };
    // The caller then reads the directory as plain manifests, and a finding names what that omits.
    return undefined;
  }
}

/** @throws NotRendered for a Kustomization or a HelmRelease that does not act on this cluster. */
export function requireActive(object: KubeObject): void {
  if (getBool(object, 'spec', 'suspend')) throw new NotRendered('it is suspended');
  if (isSet(object, 'spec', 'kubeConfig')) throw new NotRendered('it is meant for another cluster');
}

/** The fields of `spec` that have the same form in a kustomization.yaml. */
const overlayFields = ['namePrefix', 'nameSuffix', 'patches', 'images', 'components'];

async function load(object: KubeObject, context: GitOpsContext): Promise<Delivery> {
  requireActive(object);
  const spec = getObject(object, 'spec') ?? {};
  const location = locateInSource(
    getObject(spec, 'sourceRef'),
    getString(spec, 'path'),
    object,
    context,
  );
  const variables = readVariables(object, context);
  const fields: JsonObject = { namespace: getString(spec, 'targetNamespace') };
  for (const field of overlayFields) fields[field] = spec[field];
  const renderContext = { ...context, signal: context.trial.settings.signal };
  const { manifests, errors } = await renderDirectory(
    location.path,
    renderContext,
    location.ignore,
    fields,
  );
  const substituted = manifests.map((manifest) => substitute(manifest, variables));
  return {
    locations: [location],
    manifests: substituted.flatMap((it) => it.manifests).map((it) => withCommonMetadata(it, spec)),
    errors: [...errors, ...substituted.flatMap((it) => it.errors)],
    problems: substituted.flatMap((it) => it.problems),
  };
}

/** The placeholder for an encrypted value. It is JSON, because an image pull Secret needs that. */
const placeholderValue = Buffer.from('{"value":"ENC[]"}').toString('base64');

/**
 * Removes the SOPS metadata. A Secret keeps its keys, so that references to them can be checked.
 */
function withoutEncryption(manifest: SourceManifest): SourceManifest {
  if (!isSet(manifest.object, 'sops')) return manifest;
  const object = { ...manifest.object };
  delete object['sops'];
  if (object.kind === 'Secret') {
    const keys = Object.keys({ ...getObject(object, 'data'), ...getObject(object, 'stringData') });
    delete object['stringData'];
    object['data'] = Object.fromEntries(keys.map((key) => [key, placeholderValue]));
  }
  return { ...manifest, object };
}

function withCommonMetadata(manifest: SourceManifest, spec: JsonObject): SourceManifest {
  const labels = {
    ...manifest.object.metadata.labels,
    ...getStringMap(spec, 'commonMetadata', 'labels'),
  };
  return withAnnotations(withMetadata(manifest, { labels }), {
    ...getStringMap(spec, 'commonMetadata', 'annotations'),
    // The annotation is equivalent to `force`. It tells `immutable-field` that Flux replaces the
    // object if an immutable field changes.
    ...(getBool(spec, 'force') && { 'kustomize.toolkit.fluxcd.io/force': 'enabled' }),
  });
}

export const fluxKustomization: GitOpsKind = {
  group: 'kustomize.toolkit.fluxcd.io',
  kind: 'Kustomization',
  load,
  targetNamespaceOf: (object) => getString(object, 'spec', 'targetNamespace'),
  // The report lists any other field of `spec` as not checked.
  knownFields: [
    ...overlayFields,
    'sourceRef',
    'path',
    'targetNamespace',
    'postBuild',
    'commonMetadata',
    'force',
    'suspend',
    'dependsOn',
    'interval',
    'retryInterval',
  ],
};
