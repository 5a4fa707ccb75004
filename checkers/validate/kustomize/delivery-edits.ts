// Estimates what deliveries (Flux Kustomizations, Argo CD Applications and their templates) change
// in the manifests that they apply, without rendering them. For example, apps/web.yaml may lack its
// image without being wrong if this Flux Kustomization exists:
//
//   spec:
//     path: ./apps
//     patches: [{target: {name: web}, patch: …}]
//
// Usually `validate` renders the delivery and checks the result. The estimate is used instead while
// a file is unsaved in an editor (`findDeliveryEdits`), and for a delivery that was not rendered
// (`createCompletingDeliveryFinder`). A patch that may apply counts as applied, to avoid false
// errors.
import { join, resolve } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { FileOptions } from '../../../client/diagnostics/check-file.ts';
import { closureOf, getOrCompute } from '../../../runtime/collections/collections.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import { namespacedReferences } from '../../repository/kustomize/fields.ts';
import { hasKustomization } from '../../repository/kustomize/program.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import {
  selectFields,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import type { ClusterCoverage } from '../deployed/cluster-coverage.ts';
import type { Survey } from '../host.ts';
import type { ObjectName } from '../input.ts';
import { realPathOf } from '../survey.ts';
import {
  findSettings,
  hasTemplatedEdits,
  isOperationOn,
  listMaps,
  listPaths,
  namespaceOf,
  namespaceSettings,
} from './delivery-settings.ts';
import { hasOpaquePlugin, listEdits, listPatchEdits, setsSelectors, type Edit } from './edits.ts';
import { OwnerFinder } from './owner-finder.ts';
import { mayBeSelected, toCandidate, withVariablesAsWildcards, type Candidate } from './target.ts';
import { mayOverride } from './trace-field.ts';

export interface DeliveryEdits {
  readonly edits: readonly Edit[];
  /**
   * Whether the deliveries also make changes that `edits` does not list, as through a remote
   * component. Any object may then get any field.
   */
  readonly hasUnknownEdits: boolean;
  /** Whether a delivery, or a patch of one, sets the namespace of the objects. */
  readonly setsNamespace: boolean;
  /** The namespace that each delivery sets. The string is empty for a delivery that sets none. */
  readonly namespaces: readonly string[];
}

/**
 * One `EditFinder` is cached for each survey, because an editor needs the results at each keystroke.
 * The key, `gitOps`, is the list of Flux and Argo CD files that the survey has found.
 */
const findersBySurvey = new WeakMap<Survey['gitOps'], EditFinder>();

/**
 * Returns the combined edits of all deliveries that apply a path, or undefined if there is none.
 * @param path The real path of a kustomization's directory, or of a file that no kustomization
 *   lists.
 */
export function findDeliveryEdits(
  path: string,
  survey: Survey,
  sources: SourceFiles,
): DeliveryEdits | undefined {
  // As a shortcut, nothing is parsed if no Flux or Argo CD file has a `path:` that covers `path`.
  if (survey.gitOps.listFilesNaming(path).length === 0) return undefined;
  const all = finderOf(survey, sources).find(path);
  if (all.length === 0) return undefined;
  return {
    edits: all.flatMap(({ edits }) => edits),
    hasUnknownEdits: all.some((it) => it.hasUnknownEdits),
    setsNamespace: all.some((it) => it.setsNamespace),
    namespaces: all.flatMap(({ namespaces }) => namespaces),
  };
}

const finderOf = (survey: Survey, sources: SourceFiles): EditFinder =>
  getOrCompute(findersBySurvey, survey.gitOps, () => new EditFinder(survey, sources));

/**
 * Returns the name of an unrendered delivery that may add fields to an object. That delivery may
 * complete the object, so a missing field is not certain to be a mistake.
 */
export type CompletingDeliveryFinder = (candidate: Candidate) => string | undefined;

/**
 * Returns the `CompletingDeliveryFinder` for the objects of a directory or a file. The result is
 * undefined if the run has rendered every delivery that names the path, and so knows their output.
 * @param deployed For each repository, the deliveries that the run has rendered.
 */
export function createCompletingDeliveryFinder(
  path: string,
  survey: Survey,
  sources: SourceFiles,
  deployed: readonly { readonly coverage: ClusterCoverage }[],
): CompletingDeliveryFinder | undefined {
  const isRendered = (file: string): boolean =>
    deployed.some((it) => it.coverage.hasRenderedDeliveriesOf(file));
  // `listFilesNaming` returns the Flux and Argo CD files with a `path:` that covers `path`. Those
  // with `path: ./` are left out, because that usually means the root of another repository.
  if (survey.gitOps.listFilesNaming(path, { includesRoot: false }).every(isRendered))
    return undefined;
  return (candidate) => {
    const completing = finderOf(survey, sources)
      .find(path)
      .find((it) => !isRendered(it.owner.file) && mayComplete(it, candidate, path));
    return completing && describeOwner(completing.owner);
  };
}

/** Returns the name of a delivery that adds components, and so objects, to a kustomization. */
export function findDeliveryWithComponents(
  directory: string,
  survey: Survey,
  sources: SourceFiles,
): string | undefined {
  if (survey.gitOps.listFilesNaming(directory).length === 0) return undefined;
  // The owners also include the deliveries of a parent directory, whose components go there.
  const namesDirectory = (path: string): boolean =>
    path.includes('{') ||
    survey.gitOps.sourceRoots.some((root) => join(root, path, '.') === directory);
  const delivery = finderOf(survey, sources)
    .find(directory)
    .find(({ owner, addsComponents }) => addsComponents && listPaths(owner).some(namesDirectory));
  return delivery && describeOwner(delivery.owner);
}

/** Whether a delivery of `path` may add a required field to an object. */
function mayComplete(delivery: OwnerEdits, candidate: Candidate, path: string): boolean {
  const { owner, edits, hasUnknownEdits, setsNamespace } = delivery;
  if (hasUnknownEdits) return true;
  // A delivery's namespace can be a required field too. `namespacedReferences` has the kinds in
  // which kustomize writes it into a reference, such as that from a webhook to its Service.
  const kind = getString(candidate.object, 'kind');
  if (setsNamespace && kind in namespacedReferences) {
    // In a ClusterRoleBinding, Flux's `targetNamespace` can fill in only `subjects[].namespace`.
    // `isCompletedByFlux` in tree-inputs.ts already suppresses that error. The binding therefore
    // counts as complete, and its other missing fields are still reported.
    const isBindingWithTargetNamespace =
      kind === 'ClusterRoleBinding' &&
      hasKustomization(path) &&
      getString(owner.value, 'spec', 'targetNamespace') !== '';
    if (!isBindingWithTargetNamespace) return true;
  }
  return edits.some(({ target }) => mayBeSelected(candidate, target));
}

/**
 * Returns a name such as `Kustomization apps`. A Helm template that is not valid YAML has no
 * readable kind or name, so it is named by its file.
 */
const describeOwner = ({ value, file }: SourceField): string =>
  isJsonObject(value)
    ? `${getString(value, 'kind')} ${getString(value, 'metadata', 'name')}`
    : `the template ${portableNameOf(file)}`;

/**
 * Returns the options for checking a file that a delivery applies directly, without a
 * kustomization. An object must be complete unless an edit targets it, and a problem is left out if
 * an edit may correct its field.
 */
export function toFileOptions(
  { edits, hasUnknownEdits, setsNamespace }: DeliveryEdits,
  file: string,
): FileOptions {
  const candidateOf = (object: JsonObject): Candidate =>
    toCandidate(object, { file, value: object });
  return {
    // With `partial`, missing fields are reported only for the objects that `isComplete` accepts.
    completeness: 'partial',
    isComplete: (object) =>
      !hasUnknownEdits && !edits.some(({ target }) => mayBeSelected(candidateOf(object), target)),
    isOverridden: ({ code, path }, object) =>
      (setsNamespace && code === 'missing-field' && path.at(-1) === 'namespace') ||
      edits.some((edit) => mayOverride(edit, { ...candidateOf(object), path })),
  };
}

/** Returns an object's name once for each delivery, in the namespace that the delivery sets. */
export function listDeliveredNames(object: ObjectName, edits?: DeliveryEdits): ObjectName[] {
  if (edits === undefined || edits.namespaces.length === 0) return [object];
  return edits.namespaces.map((it) => ({ ...object, namespace: it || object.namespace }));
}

/** The edits of one delivery. `owner` is its Flux or Argo CD object. */
interface OwnerEdits extends DeliveryEdits {
  readonly owner: SourceField;
  readonly addsComponents: boolean;
}

/** The kustomize settings that are written in a delivery, or in a patch that changes a delivery. */
interface Settings {
  readonly patches: readonly Edit[];
  readonly setsComponents: boolean;
  readonly setsLabels: boolean;
  readonly setsNamespace: boolean;
}

/**
 * Collects the edits of each delivery from three places: its own `patches`, its `components`, and
 * the patches that change the delivery itself. For example, the Flux Kustomization of a cluster
 * often patches all the Kustomizations that it applies, and may give them further `patches`.
 */
class EditFinder {
  readonly #survey: Survey;
  readonly #sources: SourceFiles;
  readonly #owners: OwnerFinder;
  readonly #editsByOwner = new WeakMap<SourceField, OwnerEdits>();
  readonly #settingsCache = new WeakMap<SourceField, Settings>();
  readonly #patchesByTree = new Map<Tree, Edit[]>();

  constructor(survey: Survey, sources: SourceFiles) {
    this.#survey = survey;
    this.#sources = sources;
    this.#owners = new OwnerFinder(survey, sources);
  }

  /** Returns the edits of each delivery that may apply a file or a directory. */
  find(path: string): OwnerEdits[] {
    return this.#owners
      .find(path)
      .map((it) => getOrCompute(this.#editsByOwner, it, () => this.#readEdits(it)));
  }

  #readEdits(owner: SourceField): OwnerEdits {
    const components = this.#readComponents(owner);
    const fromPatchesOfOwner = this.#listPatchesOf(owner).map((it) => this.#settingsOf(it));
    const allSettings = [this.#settingsOf(owner), ...fromPatchesOfOwner];
    return {
      owner,
      addsComponents: components.length > 0,
      edits: [
        ...allSettings.flatMap((it) => it.patches),
        ...components.flatMap((it) => (it === 'unknown' ? [] : listEdits(it, this.#sources))),
      ],
      hasUnknownEdits:
        components.some((it) => it === 'unknown' || hasUnknownEffects(it)) ||
        hasTemplatedEdits(owner) ||
        // Only the owner's own components are read, and not those that a patch gives it.
        fromPatchesOfOwner.some((it) => it.setsComponents) ||
        // `commonLabels` can add a missing selector to any workload.
        allSettings.some((it) => it.setsLabels),
      setsNamespace: allSettings.some((it) => it.setsNamespace),
      namespaces: [namespaceOf(owner)],
    };
  }

  /**
   * Returns the patches that may change a delivery's own manifest, whatever their targets are. They
   * come from its ancestors, and from the kustomizations that include it or an ancestor.
   */
  #listPatchesOf(owner: SourceField): SourceField[] {
    const ancestors = this.#listAncestors(owner);
    const trees = new Set([owner, ...ancestors].flatMap((it) => this.#listTreesIncluding(it)));
    const ofAncestors = ancestors.flatMap((it) => this.#settingsOf(it).patches);
    const ofKustomizations = [...trees].flatMap((tree) =>
      getOrCompute(this.#patchesByTree, tree, () => listEdits(tree, this.#sources)),
    );
    // A patch may add `patches` to a delivery, and those may change a further delivery in turn.
    const withNestedPatches = ({ at: patch }: Edit): SourceField[] => [
      patch,
      ...this.#settingsOf(patch).patches.flatMap(withNestedPatches),
    ];
    return [...ofAncestors, ...ofKustomizations].flatMap(withNestedPatches);
  }

  /** Returns the deliveries that apply a delivery's own manifest, directly or indirectly. */
  #listAncestors(owner: SourceField): SourceField[] {
    const listParents = (child: SourceField): SourceField[] => {
      const directories = this.#listTreesIncluding(child).map(({ top }) => top.directory);
      return [child.file, ...directories].flatMap((path) => this.#owners.find(path));
    };
    return [...closureOf(listParents(owner), listParents)];
  }

  #listTreesIncluding({ file }: SourceField): readonly Tree[] {
    return this.#survey.index?.treesByFile.get(file) ?? [];
  }

  /** The result is cached, because many deliveries share the patches of their ancestors. */
  #settingsOf(deliveryOrPatch: SourceField): Settings {
    return getOrCompute(this.#settingsCache, deliveryOrPatch, () => {
      const maps = listMaps(deliveryOrPatch);
      // An item of `patches` is recognized at any depth by its key `patch`. It is always inline, so
      // there are no file references to resolve.
      const patchEntries = maps.filter(({ value }) => getString(value, 'patch') !== '');
      const noFiles = { references: [] };
      const isSet = (name: string): boolean =>
        maps.some((it) => selectFields(it, name).length > 0) ||
        isOperationOn(deliveryOrPatch, name);
      return {
        patches: listPatchEdits(patchEntries, noFiles, this.#sources, withVariablesAsWildcards),
        setsComponents: isSet('components'),
        setsLabels: isSet('commonLabels'),
        setsNamespace: namespaceSettings.some(isSet),
      };
    });
  }

  /** Reads a delivery's `components`. One outside the repository, such as a URL, is unknown. */
  #readComponents(owner: SourceField): (Tree | 'unknown')[] {
    const { index, repository } = this.#survey;
    // The path of a component is relative to the directory that the delivery applies.
    const directory = join(repository.root, listPaths(owner)[0] ?? '');
    return findSettings(owner, 'components').map(
      ({ value }) =>
        index?.findTree(realPathOf(resolve(directory, stringOrEmpty(value)))) ?? 'unknown',
    );
  }
}

/**
 * Whether a component may add fields in a way that its list of edits does not show: through a
 * remote base, a plugin, or labels that it also writes into selectors.
 */
const hasUnknownEffects = ({ buildBlockers, layers }: Tree): boolean =>
  buildBlockers.length > 0 || layers.some((it) => hasOpaquePlugin(it) || setsSelectors(it));
