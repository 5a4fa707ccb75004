// Turns the selected trees into inputs: the objects of each build, the files of each tree that was
// not built, and the findings about the kustomizations themselves.
import { dirname, sep } from 'node:path';
import { contentLineOf } from '../../../apiserver/apimachinery/document-stream.js';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import {
  checkDocument,
  checkText,
  type FileOptions,
} from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { FileResult } from '../../../client/diagnostics/file-result.js';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.js';
import type { Completeness } from '../../../client/diagnostics/root-causes.js';
import { append } from '../../../runtime/collections.js';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.js';
import { describeMissingProgram } from '../../repository/kustomize/program.js';
import { listEnvFiles, type Layer, type TreeRole } from '../../repository/kustomize/tree.js';
import { selectString } from '../../repository/files/source-files.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import { checkEnvFile, findStaleReferences } from '../effects/generators.js';
import { listMergePatches, patchFieldsInput } from '../effects/patch-fields.js';
import { withPlaceholderFact } from '../findings/placeholders.js';
import {
  fileInput,
  findingInput,
  resultOf,
  skippedInput,
  unrenderedDeliveryReason,
  type Input,
} from '../input.js';
import { displayNameOf } from '../survey.js';
import { writtenNameOf, type BuiltObject } from './built-object.js';
import { placeProblem, Placement } from './placement.js';
import { applyingOf, listTops, type SelectedTree } from './select-trees.js';
import { toCandidate } from './target.js';
import { addsNoFields, type TreeOutcome } from './tree-outcome.js';
import { listBuildProblems, listRestrictions } from './tree-problems.js';

interface CheckedTree extends SelectedTree {
  readonly outcome: TreeOutcome;
  readonly placement: Placement;
  /** The directory of its top kustomization, as the report names it. */
  readonly name: string;
}

/** The role of a file in one tree. */
interface Use {
  readonly role: TreeRole;
  readonly checked: CheckedTree;
}

export class TreeInputs {
  readonly inputs: Input[] = [];
  /** Why an argument of `-k` could not be checked. */
  readonly errors: string[] = [];
  readonly rootCount: number;
  readonly lacksProgram: boolean;
  readonly #givenNames: ReadonlyMap<string, string>;
  readonly #usesByFile = new Map<string, Use[]>();
  readonly #inputsByTree = new Map<SelectedTree['tree'], Input[]>();
  readonly #visited = new Set<string>();
  /**
   * Caches the results of valid built-in objects by their text, because many roots share a base.
   */
  readonly #validObjects = new Map<string, FileResult>();

  /** @param givenNames The name of each file that the user has selected, by its real path. */
  constructor(
    outcomes: ReadonlyMap<SelectedTree, TreeOutcome>,
    givenNames: ReadonlyMap<string, string>,
  ) {
    this.#givenNames = givenNames;
    this.lacksProgram = [...outcomes.values()].some(({ type }) => type === 'no-program');
    const covered = [...outcomes].filter(([, outcome]) => isBuiltOrListed(outcome));
    this.rootCount = new Set(covered.map(([{ tree }]) => tree.top.file)).size;
    for (const [selected, outcome] of outcomes) this.#addTree(selected, outcome);
    for (const [file, uses] of this.#usesByFile) this.#addFile(file, uses);
  }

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

  /** Returns the names of the files in the trees that were selected as a whole. */
  listFilesOfSelectedRoots(): string[] {
    const isSelected = ({ checked }: Use): boolean =>
      checked.requestedAs !== undefined || this.#givenNames.has(checked.tree.top.file);
    return [...this.#usesByFile].flatMap(([file, uses]) => {
      const use = uses.find(isSelected);
      return use === undefined ? [] : this.#nameOf(file, use.checked);
    });
  }

  #nameOf(file: string, { index }: SelectedTree): string {
    return this.#givenNames.get(file) ?? displayNameOf(file, index.repository);
  }

  #add(given: Input, trees: readonly CheckedTree[]): void {
    const input = { deployedAs: listTops(trees), ...given };
    this.inputs.push(input);
    for (const { tree } of trees) append(this.#inputsByTree, tree, input);
  }

  #addTree(selected: SelectedTree, outcome: TreeOutcome): void {
    const { tree } = selected;
    const nameOf = (file: string): string => this.#nameOf(file, selected);
    const name = dirname(nameOf(tree.top.file)).split(sep).join('/');
    const placement = new Placement(selected, nameOf);
    const checked: CheckedTree = { ...selected, outcome, placement, name };
    for (const [file, role] of tree.roles) append(this.#usesByFile, file, { role, checked });
    if (outcome.type === 'built') this.#addBuild(outcome.objects, checked);
    this.#addEnvFiles(checked);
    this.#addArgumentErrors(checked);
    this.#addTreeProblems(checked);
  }

  /** A tree that cannot be built usually gets a warning. For an argument of `-k`, it fails the run. */
  #addArgumentErrors({ requestedAs, tree, outcome }: CheckedTree): void {
    if (requestedAs === undefined) return;
    if (outcome.type === 'no-program') this.errors.push(describeMissingProgram(requestedAs));
    const blocker = tree.buildBlockers.find(({ failsPlainBuild }) => failsPlainBuild === true);
    if (blocker !== undefined)
      this.errors.push(`cannot build ${requestedAs}, because ${blocker.reason}`);
  }

  #addTreeProblems(checked: CheckedTree): void {
    const { tree, outcome, name } = checked;
    const nameOf = (file: string): string => this.#nameOf(file, checked);
    const explainedBy = new Set([...tree.roles.keys()].map(nameOf));
    for (const problem of listBuildProblems(checked, outcome)) {
      const diagnostic = placeProblem(problem, nameOf);
      const input = findingInput(diagnostic, name);
      this.#add(outcome.type === 'failed' ? { ...input, explainedBy } : input, [checked]);
    }
    for (const problem of listRestrictions(checked))
      this.#add(findingInput(placeProblem(problem, nameOf), name), [checked]);
  }

  #addBuild(objects: readonly BuiltObject[], checked: CheckedTree): void {
    const { tree, index, placement, name } = checked;
    for (const object of objects) this.#add(this.#builtInput(object, checked), [checked]);
    for (const [object, problem] of findStaleReferences(objects)) {
      const diagnostic = placement.atBuiltField(problem, [], object);
      this.#add(findingInput(diagnostic, name), [checked]);
    }
    for (const layer of tree.layers.filter((it) => this.#isFirstVisit('patches', it)))
      for (const patch of listMergePatches(layer, index.sources))
        this.#add(patchFieldsInput(patch, this.#nameOf(patch.file, checked)), [checked]);
  }

  #addEnvFiles(checked: CheckedTree): void {
    const files = checked.tree.layers
      .filter((layer) => this.#isFirstVisit('envs', layer))
      .flatMap((it) => [
        ...listEnvFiles(it, 'configMapGenerator'),
        ...listEnvFiles(it, 'secretGenerator'),
      ]);
    for (const file of files)
      for (const diagnostic of checkEnvFile(file, this.#nameOf(file, checked)))
        this.#add(findingInput(diagnostic, checked.name), [checked]);
  }

  /**
   * Returns true once for each check and kustomization, so that a shared base is checked only once.
   */
  #isFirstVisit(check: 'patches' | 'envs', { kustomization }: Layer): boolean {
    const key = `${check} ${kustomization.file}`;
    const isFirst = !this.#visited.has(key);
    this.#visited.add(key);
    return isFirst;
  }

  /** Adds a problem that belongs to all the trees that include its file. */
  addSharedProblem(problem: KustomizeProblem): void {
    const trees = (this.#usesByFile.get(problem.at.file) ?? []).map(({ checked }) => checked);
    const [first] = trees;
    if (first === undefined) return;
    const diagnostic = placeProblem(problem, (file) => this.#nameOf(file, first));
    this.#add(findingInput(diagnostic, undefined), trees);
  }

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
    const name = this.#nameOf(origin.file, checked);
    return {
      name,
      role: mayBeCompleted ? 'incomplete' : 'complete',
      ...(mayBeCompleted && { completingDelivery, incompleteReason: unrenderedDeliveryReason }),
      root: checked.name,
      objectId: isExternal
        ? document.text
        : [contentLineOf(origin.document), ...origin.path].join(),
      isExternal,
      writtenName: writtenNameOf(built),
      check: (catalog, options) => {
        const known = this.#validObjects.get(cacheKey);
        if (known !== undefined) return known;
        // If a CRD has several copies, the catalog uses the one nearest to the checked file. Passing
        // the root's kustomization as that file selects the root's own copy.
        const top = this.#nameOf(checked.tree.top.file, checked);
        const result = checkDocument(top, document, catalog, {
          ...options,
          ...applying,
          completeness: mayBeCompleted ? 'partial' : 'complete',
          isListed: true,
          writtenIn: name,
          isLiteral: delivery?.isLiteral === true,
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

  /**
   * Adds the input for a file of the trees. If any of them was not built, the file's objects are
   * checked as they are written. Otherwise the builds cover them, and only the file's text is
   * checked.
   */
  #addFile(file: string, uses: readonly Use[]): void {
    const [first] = uses;
    if (first === undefined) return;
    const name = this.#nameOf(file, first.checked);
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
        listBuiltNames: (written) =>
          trees.flatMap((it) =>
            isPostponed(it) ? it.placement.listBuiltNames(written, file) : written,
          ),
      };
      this.#add(input, trees);
    } else if (uses.every(({ role }) => role === 'data')) {
      this.#add(skippedInput(name, 'other'), trees);
    } else {
      const isUnbuilt = unbuilt.some(({ role }) => role !== 'data');
      this.#add(textInput(name, file, first, isUnbuilt), trees);
    }
  }
}

const isBuiltOrListed = ({ type }: TreeOutcome): boolean => type === 'built' || type === 'listed';

/** CRDs, variables and the namespaces of a binding's subjects may differ between roots. */
function isValidInEveryRoot({ object }: BuiltObject, result: FileResult): boolean {
  const isBuiltIn = !result.hasCustomResources && result.unknownKinds.length === 0;
  const dependsOnRoot = 'subjects' in object || result.unknownValues > 0;
  return isBuiltIn && !dependsOnRoot && result.invalidObjects === 0;
}

function isUnbuiltUse({ role, checked: { outcome, delivery, tree } }: Use): boolean {
  if (outcome.type !== 'built') return true;
  // A delivery is built without its remote bases. A patch for such a base was then never applied,
  // so it counts as unbuilt too.
  return role === 'patch' && delivery !== undefined && tree.buildBlockers.length > 0;
}

/** A check of a file as it is written, in place of the builds of some trees. */
interface StandaloneCheck {
  readonly completeness: Completeness;
  readonly trees: readonly CheckedTree[];
}

/** Returns the strictest check that any use calls for. Only resources and patches get one. */
function chooseStandaloneCheck(file: string, unbuilt: readonly Use[]): StandaloneCheck | undefined {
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

function standaloneOptions(file: string, { completeness, trees }: StandaloneCheck): FileOptions {
  const isOverridden: FileOptions['isOverridden'] = (problem, object) =>
    trees.every(
      (checked) =>
        checked.placement.mayBeOverridden(problem, object, file) ||
        (isPostponedWithKnownEdits(checked) &&
          checked.placement.mayBeSuppliedByLabels(problem, object, file)) ||
        isCompletedByFlux(problem, object, checked),
    );
  const isComplete: FileOptions['isComplete'] = (object) =>
    completeness === 'partial' &&
    trees.some(
      (it) =>
        isCompleteObject(it, object, file) ||
        (isPostponedWithKnownEdits(it) && !it.placement.mayComplete(object, file)),
    );
  const applying = completeness === 'complete' && applyingOf(trees);
  return { completeness, isComplete, isListed: true, isOverridden, ...applying };
}

function findFirstCompletingDelivery(
  file: string,
  { completeness, trees }: StandaloneCheck,
): string | undefined {
  if (completeness !== 'partial') return undefined;
  return trees.flatMap((it) => listCompletingDeliveries(it, file))[0];
}

/** Returns the unrendered deliveries whose patches may add fields to the objects of a file. */
const listCompletingDeliveries = (
  { index, tree, findCompletingDelivery }: CheckedTree,
  file: string,
): string[] =>
  index.sources
    .objectsOf(file)
    .flatMap(({ value }) =>
      isJsonObject(value)
        ? (findCompletingDelivery?.(toCandidate(value, { file, value }, tree)) ?? [])
        : [],
    );

const isCompleteFile = (checked: CheckedTree, file: string): boolean =>
  hasCompleteFiles(checked) && listCompletingDeliveries(checked, file).length === 0;

const isCompleteObject = (checked: CheckedTree, object: JsonObject, file: string): boolean =>
  hasCompleteFiles(checked) &&
  checked.findCompletingDelivery?.(toCandidate(object, { file, value: object }, checked.tree)) ===
    undefined;

/**
 * Whether no edit adds fields to a tree's objects, so that each file must be valid as it is
 * written.
 */
const hasCompleteFiles = ({ tree, outcome, deliveryEdits }: CheckedTree): boolean =>
  !tree.top.isComponent &&
  (deliveryEdits?.edits.length ?? 0) === 0 &&
  outcome.type !== 'undelivered' &&
  addsNoFields(tree);

function explainIncomplete({ outcome: { type }, tree }: CheckedTree): string {
  if (type === 'unused-component') return 'no kustomization includes this component';
  if (type === 'listed') return unrenderedDeliveryReason;
  return `${portableNameOf(tree.top.file)} ${type === 'built' ? 'was built only in part' : 'was not built'}`;
}

/** Whether an editor has not yet built the tree, or not yet rendered its deliveries. */
const isPostponed = ({ outcome: { type }, deliveryEdits }: CheckedTree): boolean =>
  type === 'postponed' ||
  type === 'untrusted' ||
  (type === 'listed' && deliveryEdits !== undefined);

/** Whether an editor has postponed a root whose edits are all known. */
const isPostponedWithKnownEdits = (checked: CheckedTree): boolean =>
  isPostponed(checked) &&
  !checked.tree.top.isComponent &&
  checked.deliveryEdits?.hasUnknownEdits !== true;

/**
 * Whether the problem is a binding's subject without a namespace, which Flux's `targetNamespace`
 * will fill in. Flux does so if the subject is `default` or a ServiceAccount of the same build.
 */
function isCompletedByFlux(
  { code, path }: Problem,
  object: JsonObject,
  { tree, index, outcome, delivery }: CheckedTree,
): boolean {
  if (delivery !== undefined) return false;
  if (code !== 'missing-field' || path[0] !== 'subjects' || path.at(-1) !== 'namespace')
    return false;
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
 * Whether a subject has kept its name although the root has a prefix or a suffix. Kustomize has
 * then not linked it to a ServiceAccount, and will not give it a namespace either.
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
 * Returns an input that checks only a file's syntax and repeated keys, because a build covers its
 * objects. A repeated key is a warning. A syntax error is reported only if no build has accepted
 * the file.
 */
function textInput(name: string, file: string, { role, checked }: Use, isUnbuilt: boolean): Input {
  // Kustomize uses the first value in a strategic merge patch, so the hint must not name the last.
  const keptValue = role === 'patch' ? 'one' : 'the last';
  return {
    name,
    role: 'findings-only',
    check: () => {
      const documents = checked.index.sources.documentsOf(file).map(({ document }) => document);
      const diagnostics = checkText(name, documents, keptValue).flatMap(
        (diagnostic): Diagnostic[] => {
          if (diagnostic.code === 'repeated-key') return [{ ...diagnostic, severity: 'warning' }];
          return isUnbuilt ? [diagnostic] : [];
        },
      );
      return resultOf(diagnostics);
    },
  };
}
