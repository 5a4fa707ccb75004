// Builds a project's own directory as Flux does, if it is the one from which Flux starts a cluster.
// Flux reads subdirectories, and lets a kustomization name any file of the repository.
import { existsSync, statSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { join, relative } from 'node:path';
import {
  getObject,
  getString,
  getStringMap,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { readManifests } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { groupKindOf, isKind } from '../../group-kind.ts';
import { readText } from '../files/source-files.ts';
import type { RenderedManifest, Rendering } from '../model/rendering.ts';
import { bootstrapFileName, formatOf } from '../model/project-format.ts';
import { locationOf } from '../helm/project-inputs.ts';
import { isInside } from '../files/root.ts';
import type { RenderContext } from '../model/delivery.ts';
import { withoutEncryption } from '../model/encryption.ts';
import { NotRendered } from '../model/not-rendered.ts';
import type { SourceResolver } from '../model/source-resolver.ts';
import { listLocalFiles } from '../overlay/build-inputs.ts';
import { fluxKustomization, renderDirectory } from './flux-kustomization.ts';
import { substituteVariables } from './flux-variables.ts';

/** Returns the path that a Kustomization or a FluxInstance reconciles. */
function syncedPathOf(object: KubeObject): string | undefined {
  if (isKind(fluxKustomization, groupKindOf(object))) return getString(object, 'spec', 'path');
  return object.kind === 'FluxInstance' && isSet(object, 'spec', 'sync')
    ? getString(object, 'spec', 'sync', 'path')
    : undefined;
}

/** Reads the files with Flux objects as they are. The build reports one that is invalid. */
const readFluxObjects = (directory: string, repository: SourceResolver): KubeObject[] =>
  fallBackOnError([], () => listLocalFiles(directory, repository))
    .filter((file) => readText(file).includes('fluxcd.'))
    .flatMap((file) => fallBackOnError([], () => readManifests(repository.read(file), file)))
    .map(({ object }) => object);

/**
 * Resolves to undefined if the project is to be read as an ordinary kustomization or as manifests.
 * @param hasBase With --base, Flux Kustomizations for other directories suffice as evidence.
 */
export async function readEntryDirectory(
  project: string,
  hasBase: boolean,
  context: RenderContext,
): Promise<Rendering | undefined> {
  const { repository } = context;
  if (!statSync(locationOf(project)).isDirectory()) return undefined;
  const directory = await realpath(locationOf(project));
  const objects = readFluxObjects(directory, repository);
  const paths = objects.flatMap((it) => syncedPathOf(it) ?? []);
  const syncsItself =
    objects.some((it) => syncedPathOf(it) !== '' && syncs(it, directory, context)) ||
    existsSync(join(directory, 'flux-system', bootstrapFileName));
  const syncsOthers =
    paths.length > 0 && !paths.some((it) => isInside(directory, join(repository.root, it)));
  if (!syncsItself && !(syncsOthers && (hasBase || formatOf(project) === 'kustomization')))
    return undefined;
  try {
    const source = objects.find(
      ({ kind, metadata }) => kind === 'GitRepository' && metadata.name === 'flux-system',
    );
    const built = await renderEntrypoint(directory, context, getString(source, 'spec', 'ignore'));
    // Only the directory's own Kustomization would report that a remote base is missing.
    if (built.remoteBases !== undefined && findOwn(built, directory, context) === undefined)
      return undefined;
    return built;
  } catch (error) {
    if (!(error instanceof NotRendered)) throw error;
    if (error.mistake !== undefined && syncsItself)
      return { manifests: [], errors: [{ type: 'unspecific', message: error.message }] };
    // The caller then reads the directory in the ordinary way, and a finding names what that omits.
    return undefined;
  }
}

function syncs(object: KubeObject, directory: string, { repository }: RenderContext): boolean {
  const path = syncedPathOf(object);
  return path !== undefined && relative(directory, join(repository.root, path)) === '';
}

const findOwn = (
  { manifests }: Rendering,
  directory: string,
  context: RenderContext,
): KubeObject | undefined =>
  manifests
    .map(({ object }) => object)
    .find((it) => it.kind === 'Kustomization' && syncs(it, directory, context));

/** Renders the directory from which a cluster starts. @throws NotRendered */
export async function renderEntrypoint(
  directory: string,
  context: RenderContext,
  ignore = '',
): Promise<Rendering> {
  const built = await renderDirectory(directory, context, ignore);
  const own = findOwn(built, directory, context);
  return { ...built, manifests: withInlineVariables(built.manifests.map(withoutEncryption), own) };
}

/** The directory's own Kustomization applies it again, and then reports the mistakes in its variables. */
function withInlineVariables(
  manifests: readonly RenderedManifest[],
  own: KubeObject | undefined,
): readonly RenderedManifest[] {
  const postBuild = getObject(own, 'spec', 'postBuild');
  if (isSet(postBuild, 'substituteFrom')) return manifests;
  const values = new Map(Object.entries(getStringMap(postBuild, 'substitute')));
  const substituted = substituteVariables(manifests, {
    values,
    absentSources: [],
    isStrict: false,
    isAlways: false,
  });
  return substituted.errors.length === 0 ? substituted.manifests : manifests;
}
