// A Flux or Argo CD object can have kustomize settings of its own, such as `namePrefix` or `patches`,
// which are its `Overlay`. Both tools write them into the kustomization of the object's directory.
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getObjects, isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { findKustomizationField } from '../kustomize/fields.ts';
import { emptyContent } from '../kustomize/kustomization-index.ts';
import { toKustomization } from '../kustomize/kustomization.ts';
import { findKustomizationFile } from '../kustomize/program.ts';
import { readTree, type Tree } from '../kustomize/tree.ts';
import type { Capabilities } from '../model/chart.ts';
import type { SourceResolver } from '../model/source-resolver.ts';
import { portablePath } from '../files/root.ts';
import type { SourceField } from '../files/source-files.ts';

export interface Overlay {
  /** The directory that the GitOps object names. */
  readonly path: string;
  /** Either that directory, if it is a kustomization, or the kustomizations and files below it. */
  readonly entries: readonly string[];
  /** Fields of a kustomization. `components` are relative to `path`. */
  readonly fields: JsonObject;
  /** Flux reads the top kustomization leniently, and lets each name any file of the repository. */
  readonly isFlux?: boolean;
  /**
   * Whether it is built without a controller, which could give kustomize further flags. An object of a
   * chart that has no namespace then gets that of its release.
   */
  readonly isProject?: boolean;
  /** If set, `helmCharts` are rendered. Flux does not render them. */
  readonly helm?: Capabilities;
  /** Is called with each file of the repository that a kustomization names. It may throw. */
  readonly onNeededFile?: (file: string) => void;
}

export interface OverlayTree {
  readonly tree: Tree;
  readonly kustomization: JsonObject;
}

/** Lists are appended, maps are merged, and an entry of `images` or `replicas` replaces its namesake. */
function mergeField(name: string, own: JsonObject, added: Json | undefined): Json | undefined {
  const current = own[name];
  if (isJsonObject(current) && isJsonObject(added)) return { ...current, ...added };
  if (!Array.isArray(current) || !Array.isArray(added)) return added;
  if (name !== 'images' && name !== 'replicas') return [...current, ...added];
  const addedNames = added.filter(isJsonObject).map((it) => it['name']);
  return [...getObjects(own, name).filter((it) => !addedNames.includes(it['name'])), ...added];
}

/** Flux drops an unknown field, and accepts an unquoted tag such as 1.2, which kustomize rejects. */
function asFluxReads(kustomization: JsonObject): JsonObject {
  const known = Object.entries(kustomization).filter(
    ([name]) => findKustomizationField(name) !== undefined,
  );
  const images = getObjects(kustomization, 'images').map((image) =>
    typeof image['newTag'] === 'number' ? { ...image, newTag: String(image['newTag']) } : image,
  );
  return { ...Object.fromEntries(known), ...(images.length > 0 && { images }) };
}

/**
 * Returns the directory's kustomization with the overlay's fields, and its tree. The tree's top has
 * the paths of both, but only the content that is written in the file.
 * @throws NotRendered if the kustomization is a link out of the repository.
 */
export function readOverlay(
  { path, entries, fields, isFlux = false }: Overlay,
  repository: SourceResolver,
): OverlayTree {
  const { kustomizations: index } = repository;
  const directory = statSync(path).isDirectory() ? path : dirname(path);
  const file = entries.includes(directory) ? findKustomizationFile(directory) : undefined;
  if (file !== undefined) repository.confine(file);
  const content: SourceField =
    file === undefined
      ? {
          ...emptyContent(
            findKustomizationFile(directory) ?? join(directory, 'kustomization.yaml'),
          ),
          value: { resources: entries.map((it) => `./${portablePath(directory, it)}`) },
        }
      : index.read(file).content;
  const written = isJsonObject(content.value) ? content.value : {};
  const own = isFlux ? asFluxReads(written) : written;
  const added = Object.entries({ ...fields, buildMetadata: ['originAnnotations'] })
    .filter(([, value]) => !isEmpty(value))
    .map(([name, value]) => [name, mergeField(name, own, value)] as const);
  const kustomization = { ...own, ...Object.fromEntries(added) };
  const resolved = file === undefined ? [] : index.read(file).references;
  const top = toKustomization({ ...content, value: kustomization }, index.repository, resolved);
  return { tree: readTree({ ...top, content }, index), kustomization };
}
