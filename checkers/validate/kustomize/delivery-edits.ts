// Estimates what Flux and Argo CD objects change in a directory, without rendering them. For
// example, a Deployment may lack its image if a patch in its Flux Kustomization targets it. The
// estimate is needed for an unsaved file in an editor, and for a delivery that cannot be rendered.
// If it is unclear whether a patch applies, it counts as applied.
import { join, resolve } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import type { FileOptions } from '../../../client/diagnostics/check-file.js';
import { closureOf, getOrCompute } from '../../../runtime/collections.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import { namespacedReferences } from '../../repository/kustomize/fields.js';
import { hasKustomization } from '../../repository/kustomize/program.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import {
  selectFields,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.js';
import type { ClusterCoverage } from '../deployed/cluster-coverage.js';
import type { Survey } from '../host.js';
import type { ObjectName } from '../input.js';
import { realPathOf } from '../survey.js';
import {
  findSettings,
  hasTemplatedEdits,
  isOperationOn,
  listMaps,
  listPaths,
  namespaceOf,
  namespaceSettings,
} from './delivery-settings.js';
import { hasOpaquePlugin, listEdits, listPatchEdits, setsSelectors, type Edit } from './edits.js';
import { OwnerFinder } from './owner-finder.js';
import { mayBeSelected, toCandidate, withVariablesAsWildcards, type Candidate } from './target.js';
import { mayOverride } from './trace-field.js';

export interface DeliveryEdits {
  readonly edits: readonly Edit[];
  /** Whether something that cannot be followed, such as a remote component, may add any field. */
  readonly hasUnknownEdits: boolean;
  readonly setsNamespace: boolean;
  /** The namespace that each delivery sets. It is empty for one that sets none. */
  readonly namespaces: readonly string[];
}

/** One finder is cached for each survey, because an editor needs its results at each keystroke. */
const findersBySurvey = new WeakMap<Survey['gitOps'], EditFinder>();

/**
 * Returns the combined edits of all deliveries that apply a path, or undefined if there is none.
 * @param path The real path of a root's directory, or of a file that no kustomization lists.
 */
export function findDeliveryEdits(
  path: string,
  survey: Survey,
  sources: SourceFiles,
): DeliveryEdits | undefined {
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

/** Returns the name of an unrendered delivery that may add fields to an object. */
export type CompletingDeliveryFinder = (candidate: Candidate) => string | undefined;

/**
 * Returns undefined if every delivery that names the path was rendered, so nothing needs
 * estimating.
 */
export function createCompletingDeliveryFinder(
  path: string,
  survey: Survey,
  sources: SourceFiles,
  deployed: readonly { readonly coverage: ClusterCoverage }[],
): CompletingDeliveryFinder | undefined {
  const isRendered = (file: string): boolean =>
    deployed.some((it) => it.coverage.hasRenderedDeliveriesOf(file));
  // A delivery with `path: ./` is left out, because it usually means another repository.
  if (survey.gitOps.listFilesNaming(path, { includesRoot: false }).every(isRendered))
    return undefined;
  return (candidate) => {
    const kind = getString(candidate.object, 'kind');
    // `isCompletedByFlux` in tree-inputs.ts handles this case more exactly: it knows which subjects
    // of a binding get Flux's `targetNamespace`.
    const isBindingInFluxRoot = ({ value }: SourceField): boolean =>
      kind === 'ClusterRoleBinding' &&
      hasKustomization(path) &&
      getString(value, 'spec', 'targetNamespace') !== '';
    const mayComplete = ({ owner, edits, hasUnknownEdits, setsNamespace }: OwnerEdits): boolean =>
      hasUnknownEdits ||
      (setsNamespace && kind in namespacedReferences && !isBindingInFluxRoot(owner)) ||
      edits.some(({ target }) => mayBeSelected(candidate, target));
    const found = finderOf(survey, sources)
      .find(path)
      .find((it) => !isRendered(it.owner.file) && mayComplete(it));
    return found && describeOwner(found.owner);
  };
}

const describeOwner = ({ value, file }: SourceField): string =>
  isJsonObject(value)
    ? `${getString(value, 'kind')} ${getString(value, 'metadata', 'name')}`
    : `the template ${portableNameOf(file)}`;

/** Returns how to check a delivered file that no kustomization lists. */
export function toFileOptions(
  { edits, hasUnknownEdits, setsNamespace }: DeliveryEdits,
  file: string,
): FileOptions {
  const candidateOf = (object: JsonObject): Candidate =>
    toCandidate(object, { file, value: object });
  return {
    completeness: 'partial',
    isComplete: (object) =>
      !hasUnknownEdits && !edits.some(({ target }) => mayBeSelected(candidateOf(object), target)),
    isOverridden: ({ code, path }, object) =>
      (setsNamespace && code === 'missing-field' && path.at(-1) === 'namespace') ||
      edits.some((edit) => mayOverride(edit, { ...candidateOf(object), path })),
  };
}

/** Returns an object's name in each of its deliveries. */
export function listDeliveredNames(object: ObjectName, edits?: DeliveryEdits): ObjectName[] {
  if (edits === undefined || edits.namespaces.length === 0) return [object];
  return edits.namespaces.map((it) => ({ ...object, namespace: it || object.namespace }));
}

/** The edits of one delivery. `owner` is its Flux or Argo CD object. */
interface OwnerEdits extends DeliveryEdits {
  readonly owner: SourceField;
}

/** The kustomize settings in one "holder", which is a delivery or a patch of a delivery. */
interface Settings {
  readonly patches: readonly Edit[];
  readonly setsComponents: boolean;
  readonly setsLabels: boolean;
  readonly setsNamespace: boolean;
}

class EditFinder {
  readonly #survey: Survey;
  readonly #sources: SourceFiles;
  readonly #owners: OwnerFinder;
  readonly #editsByOwner = new WeakMap<SourceField, OwnerEdits>();
  readonly #settingsByHolder = new WeakMap<SourceField, Settings>();
  readonly #patchesByTree = new Map<Tree, Edit[]>();

  constructor(survey: Survey, sources: SourceFiles) {
    this.#survey = survey;
    this.#sources = sources;
    this.#owners = new OwnerFinder(survey, sources);
  }

  find(path: string): OwnerEdits[] {
    return this.#owners
      .find(path)
      .map((it) => getOrCompute(this.#editsByOwner, it, () => this.#readEdits(it)));
  }

  #readEdits(owner: SourceField): OwnerEdits {
    const components = this.#readComponents(owner);
    const patches = this.#listPatchesOf(owner).map((it) => this.#settingsOf(it));
    const holders = [this.#settingsOf(owner), ...patches];
    return {
      owner,
      edits: [
        ...holders.flatMap((it) => it.patches),
        ...components.flatMap((it) => (it === 'unknown' ? [] : listEdits(it, this.#sources))),
      ],
      hasUnknownEdits:
        components.some((it) => it === 'unknown' || hasUnknownEffects(it)) ||
        hasTemplatedEdits(owner) ||
        patches.some((it) => it.setsComponents) ||
        holders.some((it) => it.setsLabels),
      setsNamespace: holders.some((it) => it.setsNamespace),
      namespaces: [namespaceOf(owner)],
    };
  }

  /**
   * Returns the patches that may change the delivery itself: those of the deliveries above it, and
   * of the kustomizations that include any of them. All count, whatever their targets.
   */
  #listPatchesOf(owner: SourceField): SourceField[] {
    const treesOf = ({ file }: SourceField): readonly Tree[] =>
      this.#survey.index?.treesByFile.get(file) ?? [];
    const parentsOf = (child: SourceField): SourceField[] =>
      [child.file, ...treesOf(child).map(({ top }) => top.directory)].flatMap((it) =>
        this.#owners.find(it),
      );
    const ancestors = [...closureOf(parentsOf(owner), parentsOf)];
    const ofOverlays = [...new Set([owner, ...ancestors].flatMap(treesOf))].flatMap((tree) =>
      getOrCompute(this.#patchesByTree, tree, () => listEdits(tree, this.#sources)),
    );
    // A patch of a delivery may itself add `patches` to it.
    const withNested = ({ at }: Edit): SourceField[] => [
      at,
      ...this.#settingsOf(at).patches.flatMap(withNested),
    ];
    return [...ancestors.flatMap((it) => this.#settingsOf(it).patches), ...ofOverlays].flatMap(
      withNested,
    );
  }

  /** The result is cached, because many deliveries share the patches above them. */
  #settingsOf(holder: SourceField): Settings {
    return getOrCompute(this.#settingsByHolder, holder, () => {
      const maps = listMaps(holder);
      const entries = maps.filter(({ value }) => getString(value, 'patch') !== '');
      const isSet = (name: string): boolean =>
        maps.some((it) => selectFields(it, name).length > 0) || isOperationOn(holder, name);
      return {
        patches: listPatchEdits(
          entries,
          { references: [] },
          this.#sources,
          withVariablesAsWildcards,
        ),
        setsComponents: isSet('components'),
        setsLabels: isSet('commonLabels'),
        setsNamespace: namespaceSettings.some(isSet),
      };
    });
  }

  #readComponents(owner: SourceField): (Tree | 'unknown')[] {
    const { index, repository } = this.#survey;
    const directory = join(repository.root, listPaths(owner)[0] ?? '');
    return findSettings(owner, 'components').map(
      ({ value }) =>
        index?.findTree(realPathOf(resolve(directory, stringOrEmpty(value)))) ?? 'unknown',
    );
  }
}

const hasUnknownEffects = ({ buildBlockers, layers }: Tree): boolean =>
  buildBlockers.length > 0 || layers.some((it) => hasOpaquePlugin(it) || setsSelectors(it));
