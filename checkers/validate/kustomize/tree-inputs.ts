// Turns the outcomes of kustomize's builds into inputs, which are the things that `validate`
// checks. A tree is a kustomization, such as overlays/prod, with all that it includes. It gives
// three kinds of input:
//
// 1. If the tree was built, each object of the output is an input. Its problems are reported in the
//    resource file or the patch that causes them.
// 2. Each file of the tree is an input. A resource or a patch that a build does not cover gets a
//    "standalone check" of its objects as they are written. Problems that an edit may cure are left
//    out: a base may lack an image if a patch adds one. Data files are skipped. Of any other file,
//    only the YAML text is checked.
// 3. Each finding about the kustomizations themselves, such as a missing file, is an input.
//
// A "completing delivery" is a Flux or Argo CD object that was not rendered, and whose patches may
// add the fields that an object lacks.
import { dirname, sep } from 'node:path';
import { contentLineOf } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import {
  checkDocument,
  checkText,
  type FileOptions,
} from '../../../client/diagnostics/check-file.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { FileResult } from '../../../client/diagnostics/file-result.ts';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.ts';
import type { Completeness } from '../../../client/diagnostics/root-causes.ts';
import { append } from '../../../runtime/collections/collections.ts';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.ts';
import { listEnvFiles, type Layer, type TreeRole } from '../../repository/kustomize/tree.ts';
import { selectString } from '../../repository/files/source-files.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import { checkEnvFile, findStaleReferences } from '../effects/generators.ts';
import { listMergePatches, patchFieldsInput } from '../effects/patch-fields.ts';
import { withPlaceholderFact } from '../findings/placeholders.ts';
import {
  fileInput,
  findingInput,
  resultOf,
  skippedInput,
  unrenderedDeliveryReason,
  type Input,
} from '../input.ts';
import type { MissingRenderer } from '../missing-programs.ts';
import { displayNameOf } from '../survey.ts';
import { writtenNameOf, type BuiltObject } from './built-object.ts';
import { placeProblem, Placement } from './placement.ts';
import { applyingOf, listTops, type SelectedTree } from './select-trees.ts';
import { toCandidate } from './target.ts';
import { addsNoFields, type TreeOutcome } from './tree-outcome.ts';
import { listBuildProblems, listRestrictions } from './tree-problems.ts';

interface CheckedTree extends SelectedTree {
  /** The tree's built objects, or the reason why it has none. */
  readonly outcome: TreeOutcome;
  /** Knows the tree's edits, and finds the line at which to report a problem. */
  readonly placement: Placement;
  /** The directory of its top kustomization, as the report names it. */
  readonly rootName: string;
}

/**
 * One tree's use of a file, as a resource or a patch, for example. A file in a shared base has one
 * use for each overlay.
 */
interface FileUse {
  readonly role: TreeRole;
  readonly checked: CheckedTree;
}

export class TreeInputs {
  readonly inputs: Input[] = [];
  /** Why an argument of `-k` could not be checked. */
  readonly errors: string[] = [];
  /** The number of kustomizations that were built, or that needed no build. */
  readonly rootCount: number;
  /** The number of kustomizations that were not built, although they have no known mistake. */
  readonly unbuiltRootCount: number;
  readonly missingPrograms: MissingRenderer[] = [];
  readonly #givenNames: ReadonlyMap<string, string>;
  readonly #usesByFile = new Map<string, FileUse[]>();
  readonly #inputsByTree = new Map<SelectedTree['tree'], Input[]>();
  /** The pairs of a check and a kustomization for which `#isFirstVisit` has returned true. */
  readonly #finishedChecks = new Set<string>();
  /**
   * Caches the results of valid built-in objects by their text. Overlays that share a base output
   * many equal objects, which are then checked only once.
   */
  readonly #validObjects = new Map<string, FileResult>();

  /** @param givenNames The name of each file that the user has selected, by its real path. */
  constructor(
    outcomes: ReadonlyMap<SelectedTree, TreeOutcome>,
    givenNames: ReadonlyMap<string, string>,
  ) {
    this.#givenNames = givenNames;
    this.unbuiltRootCount = [...outcomes].filter(
      ([{ tree }, { type }]) =>
        type === 'no-program' || (type === 'unbuildable' && tree.buildBlockers.length > 0),
    ).length;
    const covered = [...outcomes].filter(([, outcome]) => isBuiltOrListed(outcome));
    this.rootCount = new Set(covered.map(([{ tree }]) => tree.top.file)).size;
    for (const [selected, outcome] of outcomes) this.#addTree(selected, outcome);
    for (const [file, uses] of this.#usesByFile) this.#addFile(file, uses);
  }

  /** Whether any tree includes the file with this real path. */
  has(file: string): boolean {
    return this.#usesByFile.has(file);
  }

  isInUnbuiltTree(file: string): boolean {
    const uses = this.#usesByFile.get(file) ?? [];
    return uses.some(({ checked }) => !isBuiltOrListed(checked.outcome));
  }

  /** Returns the roles of a file in the trees that an editor has not built yet. */
  listPostponedRoles(file: string): TreeRole[] {
    const uses = this.#usesByFile.get(file) ?? [];
    return uses.filter(({ checked }) => isPostponed(checked)).map(({ role }) => role);
  }

  /** Returns the inputs of the trees that include any of these real paths. */
  inputsFor(files: readonly string[]): Input[] {
    const uses = files.flatMap((file) => this.#usesByFile.get(file) ?? []);
    const trees = new Set(uses.map(({ checked }) => checked.tree));
    return [...trees].flatMap((tree) => this.#inputsByTree.get(tree) ?? []);
  }

  /**
   * Returns the names of all files of the trees that the user has selected as a whole: with `-k`,
   * or through a path that covers the top kustomization.
   */
  listFilesOfSelectedRoots(): string[] {
    const isSelected = ({ checked }: FileUse): boolean =>
      checked.requestedAs !== undefined || this.#givenNames.has(checked.tree.top.file);
    return [...this.#usesByFile].flatMap(([file, uses]) => {
      const use = uses.find(isSelected);
      return use === undefined ? [] : this.#fileNameOf(file, use.checked);
    });
  }

  #fileNameOf(file: string, { index }: SelectedTree): string {
    return this.#givenNames.get(file) ?? displayNameOf(file, index.repository);
  }

  /** Adds an input of these trees. `deployedAs` lets the run tell whether a cluster deploys it. */
  #add(original: Input, trees: readonly CheckedTree[]): void {
    const input = { deployedAs: listTops(trees), ...original };
    this.inputs.push(input);
    for (const { tree } of trees) append(this.#inputsByTree, tree, input);
  }

  #addTree(selected: SelectedTree, outcome: TreeOutcome): void {
    const { tree } = selected;
    const nameOf = (file: string): string => this.#fileNameOf(file, selected);
    const rootName = dirname(nameOf(tree.top.file)).split(sep).join('/');
    const placement = new Placement(selected, nameOf);
    const checked: CheckedTree = { ...selected, outcome, placement, rootName };
    for (const [file, role] of tree.roles) append(this.#usesByFile, file, { role, checked });
    if (outcome.type === 'built') this.#addBuild(outcome.objects, checked);
    if (outcome.type === 'no-program')
      this.missingPrograms.push({ program: 'kubectl or kustomize', subject: rootName });
    this.#addEnvFiles(checked);
    this.#addArgumentErrors(checked);
    this.#addTreeProblems(checked);
  }

  /** Fails the run if an argument of `-k` cannot be built by kubectl. */
  #addArgumentErrors({ requestedAs, tree }: CheckedTree): void {
    if (requestedAs === undefined) return;
    // A remote base does not count, because `kubectl apply -k` fetches it. `helmCharts` does.
    const blocker = tree.buildBlockers.find(({ failsPlainBuild }) => failsPlainBuild === true);
    if (blocker !== undefined)
      this.errors.push(`cannot build ${requestedAs}, because ${blocker.reason}`);
  }

  #addTreeProblems(checked: CheckedTree): void {
    const { tree, outcome, rootName } = checked;
    const nameOf = (file: string): string => this.#fileNameOf(file, checked);
    // If one of the tree's files has an error such as broken YAML, the report shows that error
    // instead of the failed build.
    const explainedBy = new Set([...tree.roles.keys()].map(nameOf));
    for (const problem of listBuildProblems(checked, outcome)) {
      const diagnostic = placeProblem(problem, nameOf);
      const input = findingInput(diagnostic, rootName);
      this.#add(outcome.type === 'failed' ? { ...input, explainedBy } : input, [checked]);
    }
    for (const problem of listRestrictions(checked))
      this.#add(findingInput(placeProblem(problem, nameOf), rootName), [checked]);
  }

  /**
   * Adds the objects of a build. It also checks for two mistakes that leave those objects valid: a
   * reference to a generated ConfigMap or Secret without the hash in its name, and a misspelled
   * merge key in a patch.
   */
  #addBuild(objects: readonly BuiltObject[], checked: CheckedTree): void {
    const { tree, index, placement, rootName } = checked;
    for (const object of objects) this.#add(this.#builtInput(object, checked), [checked]);
    for (const { referrer, problem } of findStaleReferences(objects)) {
      const diagnostic = placement.atBuiltField(problem, [], referrer);
      this.#add(findingInput(diagnostic, rootName), [checked]);
    }
    for (const layer of tree.layers.filter((it) => this.#isFirstVisit('patches', it)))
      for (const patch of listMergePatches(layer, index.sources))
        this.#add(patchFieldsInput(patch, this.#fileNameOf(patch.file, checked)), [checked]);
  }

  /** Adds the warnings about quotes and comments in the env files of a tree's generators. */
  #addEnvFiles(checked: CheckedTree): void {
    const files = checked.tree.layers
      .filter((layer) => this.#isFirstVisit('envs', layer))
      .flatMap((it) => [
        ...listEnvFiles(it, 'configMapGenerator'),
        ...listEnvFiles(it, 'secretGenerator'),
      ]);
    for (const file of files)
      for (const diagnostic of checkEnvFile(file, this.#fileNameOf(file, checked)))
        this.#add(findingInput(diagnostic, checked.rootName), [checked]);
  }

  /** Returns true once for each check and kustomization, so a shared base is checked only once. */
  #isFirstVisit(check: 'patches' | 'envs', { kustomization }: Layer): boolean {
    const key = `${check} ${kustomization.file}`;
    const isFirst = !this.#finishedChecks.has(key);
    this.#finishedChecks.add(key);
    return isFirst;
  }

  /**
   * Adds a problem that belongs to all the trees that include its file, such as a patch that
   * matches nothing in any of them.
   */
  addSharedProblem(problem: KustomizeProblem): void {
    const trees = (this.#usesByFile.get(problem.at.file) ?? []).map(({ checked }) => checked);
    const [first] = trees;
    if (first === undefined) return;
    const diagnostic = placeProblem(problem, (file) => this.#fileNameOf(file, first));
    this.#add(findingInput(diagnostic, undefined), trees);
  }

  /**
   * Returns the input for one object of a build. The object may lack required fields only if a
   * delivery that could not be rendered may patch it.
   */
  #builtInput(built: BuiltObject, checked: CheckedTree): Input {
    const { origin, document, isExternal } = built;
    const { placement, delivery, tree } = checked;
    const completingDelivery = checked.findCompletingDelivery?.(
      toCandidate(built.object, origin, tree),
    );
    const mayBeCompleted = completingDelivery !== undefined;
    const applying = applyingOf([checked]);
    const cacheKey = [applying.isServerSide, applying.needsNamespace, document.text].join();
    const locate: FileOptions['locate'] = (problem, { fixes = [] }) =>
      withPlaceholderFact(problem, placement.atBuiltField(problem, fixes, built));
    const name = this.#fileNameOf(origin.file, checked);
    return {
      name,
      role: mayBeCompleted ? 'incomplete' : 'complete',
      ...(mayBeCompleted && { completingDelivery, incompleteReason: unrenderedDeliveryReason }),
      root: checked.rootName,
      // An object from a remote base has no position in the repository, so its text identifies it.
      objectId: isExternal
        ? document.text
        : [contentLineOf(origin.document), ...origin.path].join(),
      isExternal,
      writtenName: writtenNameOf(built),
      check: (catalog, options) => {
        const known = this.#validObjects.get(cacheKey);
        if (known !== undefined) return known;
        // The top kustomization is passed as the checked file, to select this tree's copy of a CRD.
        // The catalog uses the copy that is nearest to the checked file.
        const top = this.#fileNameOf(tree.top.file, checked);
        const result = checkDocument(top, document, catalog, {
          ...options,
          ...applying,
          completeness: mayBeCompleted ? 'partial' : 'complete',
          isListed: true,
          writtenIn: name,
          isLiteral: delivery?.isLiteral === true,
          // A problem is left out only if Flux will cure it, by adding a namespace to a subject of
          // a role binding. All other edits are already in the output.
          isOverridden: (problem, object) =>
            isCompletedByFlux(problem, object, checked) &&
            !isUnresolvedSubject(problem, built, checked),
          locate,
        });
        if (!mayBeCompleted && isValidInEveryRoot(built, result))
          this.#validObjects.set(cacheKey, result);
        return result;
      },
      checkOrigin: (catalog, options) => checkDocument(name, origin.document, catalog, options),
    };
  }

  /** Adds the input for a file: a standalone check, a skipped data file or a check of the text. */
  #addFile(file: string, uses: readonly FileUse[]): void {
    const [first] = uses;
    if (first === undefined) return;
    const name = this.#fileNameOf(file, first.checked);
    const trees = uses.map(({ checked }) => checked);
    const unbuilt = uses.filter(isUnbuiltUse);
    const check = chooseStandaloneCheck(file, unbuilt);
    if (check !== undefined) {
      const unsavedText = first.checked.index.sources.unsavedTexts.get(file);
      const input: Input = {
        ...fileInput(name, standaloneOptions(file, check), unsavedText),
        deployedAs: listTops(check.trees),
        completingDelivery: findFirstCompletingDelivery(file, check),
        incompleteReason: explainIncomplete(check.trees[0] ?? first.checked),
        // An editor that has postponed the build estimates the objects' final names.
        listBuiltNames: (written) =>
          trees.flatMap((it) =>
            isPostponed(it) ? it.placement.listBuiltNames(written, file) : written,
          ),
      };
      this.#add(input, trees);
    } else if (uses.every(({ role }) => role === 'data')) {
      // A data file, such as one in the `files` of a configMapGenerator, may have any content.
      this.#add(skippedInput(name, 'other'), trees);
    } else {
      // A tree that uses the file as data does not count, because it accepts any content.
      const isInUnbuiltTree = unbuilt.some(({ role }) => role !== 'data');
      this.#add(textInput(name, file, first, { isInUnbuiltTree }), trees);
    }
  }
}

/** Whether a tree is fully checked: kustomize has built it, or it only lists files. */
const isBuiltOrListed = ({ type }: TreeOutcome): boolean => type === 'built' || type === 'listed';

/**
 * Whether an object is valid, and an equal object of another tree would be valid too. Custom
 * resources, objects with variables and role bindings never qualify. Trees may differ in their
 * CRDs, their variables and the namespace that they give a binding's subjects.
 */
function isValidInEveryRoot({ object }: BuiltObject, result: FileResult): boolean {
  const isBuiltIn = !result.hasCustomResources && result.unknownKinds.length === 0;
  const dependsOnRoot = 'subjects' in object || result.unknownValues > 0;
  return isBuiltIn && !dependsOnRoot && result.invalidObjects === 0;
}

/** Whether the content of a file has not reached the output of a tree's build. */
function isUnbuiltUse({ role, checked: { outcome, delivery, tree } }: FileUse): boolean {
  if (outcome.type !== 'built') return true;
  // A delivery's tree is built even if it has remote bases: the build leaves them out. A patch of
  // such a tree may be meant for one of those bases, and so may never have been applied.
  return role === 'patch' && delivery !== undefined && tree.buildBlockers.length > 0;
}

/** A check of a file as it is written, in place of the builds of some trees. */
interface StandaloneCheck {
  /**
   * - `complete`: the file is a resource to which nothing adds fields, so it must have all of them.
   * - `partial`: the file is a resource, and an edit may add the fields that it lacks.
   * - `patch`: the file is a patch, which has only some fields of an object.
   */
  readonly completeness: Completeness;
  /** The trees that use the file in that way. */
  readonly trees: readonly CheckedTree[];
}

/**
 * Returns the strictest check that any use of a file calls for. It returns undefined if no unbuilt
 * tree uses the file as a resource or a patch.
 */
function chooseStandaloneCheck(
  file: string,
  unbuilt: readonly FileUse[],
): StandaloneCheck | undefined {
  const treesWith = (role: TreeRole): CheckedTree[] =>
    unbuilt.filter((use) => use.role === role).map(({ checked }) => checked);
  const asResource = treesWith('resource');
  const checks: StandaloneCheck[] = [
    { completeness: 'complete', trees: asResource.filter((it) => isCompleteFile(it, file)) },
    { completeness: 'partial', trees: asResource },
    { completeness: 'patch', trees: treesWith('patch') },
  ];
  return checks.find(({ trees }) => trees.length > 0);
}

/** Leaves out a problem only if every tree may cure it, because the file must be valid in each. */
function standaloneOptions(file: string, { completeness, trees }: StandaloneCheck): FileOptions {
  const isOverridden: FileOptions['isOverridden'] = (problem, object) =>
    trees.every((checked) => mayBeCured(problem, object, file, checked));
  const isComplete: FileOptions['isComplete'] = (object) =>
    completeness === 'partial' && trees.some((checked) => isCompleteObject(checked, object, file));
  // Only a complete file must meet a delivery's demands, such as Flux's for a namespace.
  const applying = completeness === 'complete' && applyingOf(trees);
  return { completeness, isComplete, isListed: true, isOverridden, ...applying };
}

/** Whether a problem of a written object may be gone once the tree is built and applied. */
function mayBeCured(
  problem: Problem,
  object: JsonObject,
  file: string,
  checked: CheckedTree,
): boolean {
  const { placement } = checked;
  return (
    placement.mayBeOverridden(problem, object, file) ||
    (isPostponedWithKnownEdits(checked) &&
      placement.mayBeSuppliedByLabels(problem, object, file)) ||
    isCompletedByFlux(problem, object, checked)
  );
}

/** Whether nothing adds fields to one object of a file, so that it must have all required fields. */
function isCompleteObject(checked: CheckedTree, object: JsonObject, file: string): boolean {
  if (hasCompleteFiles(checked) && findCompletingDeliveryOf(object, file, checked) === undefined)
    return true;
  // If an editor has postponed the build, an object is also complete if no edit targets it.
  return isPostponedWithKnownEdits(checked) && !checked.placement.mayComplete(object, file);
}

function findFirstCompletingDelivery(
  file: string,
  { completeness, trees }: StandaloneCheck,
): string | undefined {
  if (completeness !== 'partial') return undefined;
  return trees.flatMap((it) => listCompletingDeliveries(it, file))[0];
}

/** Returns the unrendered deliveries whose patches may add fields to the objects of a file. */
const listCompletingDeliveries = (checked: CheckedTree, file: string): string[] =>
  checked.index.sources
    .objectsOf(file)
    .map(({ value }) => value)
    .filter(isJsonObject)
    .flatMap((object) => findCompletingDeliveryOf(object, file, checked) ?? []);

const findCompletingDeliveryOf = (
  object: JsonObject,
  file: string,
  { tree, findCompletingDelivery }: CheckedTree,
): string | undefined =>
  findCompletingDelivery?.(toCandidate(object, { file, value: object }, tree));

const isCompleteFile = (checked: CheckedTree, file: string): boolean =>
  hasCompleteFiles(checked) && listCompletingDeliveries(checked, file).length === 0;

/**
 * Whether no known edit adds fields to a tree's objects. A Component never qualifies, because the
 * including kustomization may patch it. Nor does a tree whose delivery has failed to build.
 */
const hasCompleteFiles = ({ tree, outcome, deliveryEdits }: CheckedTree): boolean =>
  !tree.top.isComponent &&
  (deliveryEdits?.edits.length ?? 0) === 0 &&
  outcome.type !== 'undelivered' &&
  addsNoFields(tree);

/** Says why missing fields are not reported for a file, as a clause that can follow "because". */
function explainIncomplete({ outcome: { type }, tree }: CheckedTree): string {
  if (type === 'unused-component') return 'no kustomization includes this component';
  // A tree that only lists files adds no fields itself, so only a delivery can add any.
  if (type === 'listed') return unrenderedDeliveryReason;
  // The type `built` occurs here for a patch whose tree was built without its remote bases.
  return `${portableNameOf(tree.top.file)} ${type === 'built' ? 'was built only in part' : 'was not built'}`;
}

/**
 * Whether an editor has not yet built the tree, or not yet rendered its deliveries. That happens
 * while a file is unsaved, and in a workspace that is not trusted. A `listed` tree needs no build,
 * but it has `deliveryEdits` if an editor has estimated its deliveries instead of rendering them.
 */
const isPostponed = ({ outcome: { type }, deliveryEdits }: CheckedTree): boolean =>
  type === 'postponed' ||
  type === 'untrusted' ||
  (type === 'listed' && deliveryEdits !== undefined);

/**
 * Whether an editor has postponed a tree, and all edits of its objects can be read from files. That
 * is not so for a Component, because the kustomization that will include it is unknown.
 */
const isPostponedWithKnownEdits = (checked: CheckedTree): boolean =>
  isPostponed(checked) &&
  !checked.tree.top.isComponent &&
  checked.deliveryEdits?.hasUnknownEdits !== true;

/**
 * Whether Flux's `targetNamespace` will fill in the missing namespace of a binding's subject. Flux
 * does so if the subject is named `default`, or is a ServiceAccount of the same build.
 */
function isCompletedByFlux(
  { code, path }: Problem,
  object: JsonObject,
  { tree, index, outcome, delivery }: CheckedTree,
): boolean {
  // If the tree was built for a delivery, the build has already applied `targetNamespace`.
  if (delivery !== undefined) return false;
  const lacksSubjectNamespace =
    code === 'missing-field' && path[0] === 'subjects' && path.at(-1) === 'namespace';
  if (!lacksSubjectNamespace) return false;
  const objects =
    outcome.type === 'built'
      ? outcome.objects.map((built) => built.object)
      : tree.resources.flatMap((file) => index.sources.objectsOf(file)).map(({ value }) => value);
  const accounts = objects
    .filter((each) => getString(each, 'kind') === 'ServiceAccount')
    .map((account) => getString(account, 'metadata', 'name'));
  const name = getString(memberAt(object, path.slice(0, -1)), 'name');
  return ['default', ...accounts].includes(name) && index.hasTargetNamespace(tree.top.directory);
}

/**
 * Whether kustomize has evidently not linked a binding's subject to a ServiceAccount of the build.
 * Such a subject gets no namespace, unless it is named `default`. The evidence is an unchanged
 * name: with `namePrefix: prod-`, a linked subject `web` would have become `prod-web`.
 */
function isUnresolvedSubject(
  { path }: Problem,
  { object, origin }: BuiltObject,
  { tree }: SelectedTree,
): boolean {
  const namePath = [...path.slice(0, -1), 'name'];
  const name = stringOrEmpty(memberAt(object, namePath));
  const renames = ['namePrefix', 'nameSuffix'].some(
    (field) => selectString(tree.top.content, field) !== '',
  );
  return renames && name !== 'default' && name === stringOrEmpty(memberAt(origin.value, namePath));
}

/**
 * Returns an input that checks only a file's YAML text. A repeated key is a warning. A syntax error
 * is reported only if `isInUnbuiltTree`, because otherwise kustomize has accepted the file.
 */
function textInput(
  name: string,
  file: string,
  { role, checked }: FileUse,
  { isInUnbuiltTree }: { isInUnbuiltTree: boolean },
): Input {
  // The hint for a repeated key reads "only the last value counts". In a strategic merge patch,
  // kustomize keeps the first value, so the hint for a patch reads "only one value counts".
  const keptValue = role === 'patch' ? 'one' : 'the last';
  return {
    name,
    role: 'findings-only',
    check: () => {
      const documents = checked.index.sources.documentsOf(file).map(({ document }) => document);
      const diagnostics = checkText(name, documents, keptValue).flatMap(
        (diagnostic): Diagnostic[] => {
          if (diagnostic.code === 'repeated-key') return [{ ...diagnostic, severity: 'warning' }];
          return isInUnbuiltTree ? [diagnostic] : [];
        },
      );
      return resultOf(diagnostics);
    },
  };
}
