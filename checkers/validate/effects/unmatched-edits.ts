// Warns of the patches, replacements and `images` entries that match nothing, such as a patch with
// `target: {name: shopp}` for the Deployment `shop`. Kustomize ignores such an edit without an
// error.
//
// 1. selectors.ts estimates whether each edit's selector (its `target`, `select` or image `name`)
//    matches an object. A selector that seems to match nothing is a suspect.
// 2. Each tree (a kustomization with all that it includes) that has suspects is built again, with
//    those edits disabled. If the output changes, the edit does have an effect, so its selector
//    is cleared of suspicion.
// 3. The remaining suspects are reported.
//
// Several trees may share a selector, as through a base. It is cleared for all of them if one tree
// matches it or cannot judge it. Most runs have no suspects, and so need no further build.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.ts';
import { setTo } from '../../../client/diagnostics/problem.ts';
import { append, uniqueBy } from '../../../runtime/collections/collections.ts';
import { inParallel } from '../../../runtime/concurrency/in-parallel.ts';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.ts';
import type { BuildContext } from '../../repository/overlay/build-tree.ts';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.ts';
import { fieldNameOf } from '../../repository/files/source-files.ts';
import { correctTypo, suggest } from '../../suggest-name.ts';
import type { SelectedTree } from '../kustomize/select-trees.ts';
import type { RunContext, TreeOutcome } from '../kustomize/tree-outcome.ts';
import { buildWithout, stringifyObjects } from './build-without.ts';
import { listSelectors, listUses, type Selector, type SelectorUse } from './selectors.ts';

/** How much of the repository a run covers, which decides the edits that it can judge. */
interface Scope {
  /** Whether a file is at or below one of the command's path arguments. */
  readonly isNamed: (file: string) => boolean;
  /** Whether the run has no `--exclude`, and so has built every tree that includes a named file. */
  readonly hasAllUsers: boolean;
}

type Outcomes = ReadonlyMap<SelectedTree, TreeOutcome>;

export async function findUnmatchedEdits(
  outcomes: Outcomes,
  scope: Scope,
  context: RunContext,
): Promise<KustomizeProblem[]> {
  const suspects = findSuspects(outcomes, scope);
  if (suspects.list().length === 0) return [];
  await clearEffectiveSuspects(suspects, outcomes, context);
  return suspects.list().map(toProblem);
}

/** The selectors that seem to match nothing. */
class Suspects {
  /** The suspects of each tree, including those that have been cleared since. */
  readonly usesByTree = new Map<SelectedTree, SelectorUse[]>();
  /** The IDs of the selectors that are never reported: they match somewhere, or cannot be judged. */
  readonly #clearedIds = new Set<string>();

  clear(selector: Selector): void {
    this.#clearedIds.add(idOf(selector));
  }

  isCleared(selector: Selector): boolean {
    return this.#clearedIds.has(idOf(selector));
  }

  /**
   * Returns the uses that are still suspects, with one use for each selector.
   * @param uses The uses to filter. The default is those of all trees.
   */
  list(uses: readonly SelectorUse[] = [...this.usesByTree.values()].flat()): SelectorUse[] {
    return uniqueBy(uses, idOf).filter((use) => !this.isCleared(use));
  }
}

/** Identifies a selector by where it is written, so that its ID is the same in all trees. */
const idOf = ({ at }: Selector): string => [at.file, at.document.firstLine, ...at.path].join('\n');

function findSuspects(outcomes: Outcomes, scope: Scope): Suspects {
  const suspects = new Suspects();
  for (const [selected, outcome] of outcomes) {
    const { tree, index } = selected;
    // If some objects of a tree are unknown, as those of a remote base are, any selector may match.
    if (outcome.type !== 'built' || hasUnknownObjects(selected)) {
      for (const layer of tree.layers)
        for (const selector of listSelectors(layer, index.sources)) suspects.clear(selector);
      continue;
    }
    for (const use of listUses(tree, outcome.objects, index.sources)) {
      if (suspects.isCleared(use)) continue;
      const isSuspect = canJudge(use, selected, scope) && !use.seemsToMatch();
      if (isSuspect) append(suspects.usesByTree, selected, use);
      else suspects.clear(use);
    }
  }
  return suspects;
}

const hasUnknownObjects = (selected: SelectedTree): boolean =>
  selected.tree.buildBlockers.length > 0 ||
  awaitsBootstrap(selected) ||
  selected.findDeliveryWithComponents?.() !== undefined;

/**
 * Whether the tree's gotk-components.yaml is still empty. Flux's guide has users commit patches for
 * that file before `flux bootstrap` fills it, so those patches cannot match yet.
 */
const awaitsBootstrap = ({ tree, index }: SelectedTree): boolean =>
  tree.resources.some(
    (file) =>
      basename(file) === 'gotk-components.yaml' && index.sources.objectsOf(file).length === 0,
  );

/** Whether the run has built enough trees to tell that a selector matches nothing. */
function canJudge(
  { at, layer: { kustomization } }: Selector,
  { requestedAs }: SelectedTree,
  { isNamed, hasAllUsers }: Scope,
): boolean {
  // An edit in a Component or in a separate file may be meant for only one of the trees that use
  // it, so it can be judged only if all of those trees were built.
  const isShared = kustomization.isComponent || at.file !== kustomization.file;
  if (isShared) return hasAllUsers && isNamed(at.file);
  // Any other edit is judged if the user has asked for its kustomization. An unselected base, for
  // example, is not judged, because only some of its overlays may have been built.
  const isArgumentOfK = requestedAs !== undefined;
  return isArgumentOfK || isNamed(kustomization.file);
}

/** Builds each tree without its suspects, and clears the suspects that turn out to have an effect. */
async function clearEffectiveSuspects(
  suspects: Suspects,
  outcomes: Outcomes,
  runContext: RunContext,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-validate-'));
  const context = { ...runContext, directory };
  const testTree = async ([selected, uses]: [SelectedTree, SelectorUse[]]): Promise<void> => {
    const outcome = outcomes.get(selected);
    const effective = await findEffective(suspects.list(uses), selected, outcome, context);
    for (const selector of effective) suspects.clear(selector);
  };
  try {
    await inParallel([...suspects.usesByTree], testTree, maxParallelRenderers);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/**
 * Returns the selectors without which the tree builds differently. If even an unchanged copy of the
 * tree cannot be built, nothing is proven, and all the selectors are returned.
 */
async function findEffective(
  selectors: readonly Selector[],
  selected: SelectedTree,
  outcome: TreeOutcome | undefined,
  context: Omit<BuildContext, 'index'>,
): Promise<readonly Selector[]> {
  if (selectors.length === 0) return [];
  const outputWithoutAll = await buildWithout(selectors, selected, context);
  // Usually no suspect has an effect, and the run's own output confirms that without a second
  // build. A delivery's output cannot be compared, because the copy lacks the delivery's patches.
  const isPlainBuild = outcome?.type === 'built' && selected.delivery === undefined;
  if (isPlainBuild && outputWithoutAll === stringifyObjects(outcome.objects)) return [];
  const fullOutput = await buildWithout([], selected, context);
  if (fullOutput === undefined) return selectors;
  // If disabling a group of selectors changes the output, each half of the group is tested in turn.
  const bisect = async (group: readonly Selector[]): Promise<readonly Selector[]> => {
    const output =
      group === selectors ? outputWithoutAll : await buildWithout(group, selected, context);
    if (output === fullOutput) return [];
    if (group.length === 1) return group;
    const middle = Math.floor(group.length / 2);
    return [...(await bisect(group.slice(0, middle))), ...(await bisect(group.slice(middle)))];
  };
  return bisect(selectors);
}

const messages: Readonly<Record<Selector['type'], string>> = {
  patch: 'the target of the patch matches no object',
  replacement: 'the target of the replacement matches no object',
  image: 'the images entry matches no container',
};

function toProblem(use: SelectorUse): KustomizeProblem {
  const { at, choices } = use.explain();
  const written = stringOrEmpty(at.value);
  const intended = correctTypo(written, choices);
  return {
    at,
    severity: 'warning',
    code: 'no-effect',
    message: `${messages[use.type]}, so it has no effect`,
    hint: advise(use.type, fieldNameOf(at), written, choices),
    changes: intended === undefined ? [] : [setTo(intended)],
  };
}

/**
 * Returns the hint for a selector whose field `key`, such as `name`, has the value `written`.
 * @param choices The values that the objects have for that field.
 */
function advise(
  type: Selector['type'],
  key: string,
  written: string,
  choices: readonly string[],
): string | undefined {
  // Kustomize applies patches before the `namespace` of their own kustomization. So an object may
  // have the written value, such as `prod`, but get it too late. `name` is exempt, because its
  // choices have no prefix or suffix.
  if (type === 'patch' && key !== 'name' && choices.includes(written))
    return `the patch is applied before this kustomization sets the ${key}`;
  // The entry has a wrong registry or none, such as `shop` for `example.com/shop`.
  const lastSegment = (image: string): string => image.slice(image.lastIndexOf('/') + 1);
  const inOtherRegistry = choices.find(
    (it) => type === 'image' && lastSegment(it) === lastSegment(written),
  );
  if (inOtherRegistry !== undefined) return `did you mean "${inOtherRegistry}"?`;
  // If no choice is similar, the hint lists the choices, as in "the name could be shop, db".
  // Without `listIntro`, it lists none, which is the case for images and kinds.
  const listIntro = type === 'image' || key === 'kind' ? undefined : `the ${key} could be`;
  // `suggest` returns the end of a message, such as `; did you mean "shop"?`, or an empty string.
  return suggest(written, choices, listIntro).replace(/^; /, '') || undefined;
}
