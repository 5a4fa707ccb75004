// Finds the patches, replacements and images that match nothing, in two steps. First, selectors.ts
// estimates which edits are suspects. Then each tree with suspects is built again without them, and
// an edit is reported only if no output changes. Most runs have no suspects, and need no more
// builds.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.js';
import { setTo } from '../../../client/diagnostics/problem.js';
import { append, uniqueBy } from '../../../runtime/collections.js';
import { inParallel } from '../../../runtime/in-parallel.js';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.js';
import type { BuildContext } from '../../repository/overlay/build-tree.js';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.js';
import { fieldNameOf } from '../../repository/files/source-files.js';
import { correctTypo, suggest } from '../../suggest-name.js';
import type { SelectedTree } from '../kustomize/select-trees.js';
import type { RunContext, TreeOutcome } from '../kustomize/tree-outcome.js';
import { buildWithout, stringifyObjects } from './build-without.js';
import { listSelectors, listUses, type Selector, type SelectorUse } from './selectors.js';

/** Identifies a selector in all trees. */
const idOf = ({ at }: Selector): string => [at.file, at.document.firstLine, ...at.path].join('\n');

/**
 * Whether gotk-components.yaml is still empty. Flux's guide has users commit patches for it before
 * `flux bootstrap` fills it, so they cannot match yet.
 */
const awaitsBootstrap = ({ tree, index }: SelectedTree): boolean =>
  tree.resources.some(
    (file) =>
      basename(file) === 'gotk-components.yaml' && index.sources.objectsOf(file).length === 0,
  );

interface Scope {
  /** Whether the user has named a file. */
  readonly isNamed: (file: string) => boolean;
  /** Whether no tree is excluded, so that the run has built every tree that uses a named file. */
  readonly hasAllUsers: boolean;
}

export async function findUnmatchedEdits(
  outcomes: ReadonlyMap<SelectedTree, TreeOutcome>,
  { isNamed, hasAllUsers }: Scope,
  context: RunContext,
): Promise<KustomizeProblem[]> {
  /**
   * The IDs of the selectors that are not reported: they match in some tree, or cannot be judged.
   */
  const cleared = new Set<string>();
  const suspects = new Map<SelectedTree, SelectorUse[]>();
  for (const [selected, outcome] of outcomes) {
    const { tree, index, requestedAs } = selected;
    if (outcome.type !== 'built' || tree.buildBlockers.length > 0 || awaitsBootstrap(selected)) {
      for (const layer of tree.layers)
        for (const selector of listSelectors(layer, index.sources)) cleared.add(idOf(selector));
      continue;
    }
    for (const use of listUses(tree, outcome.objects, index.sources)) {
      const { file, isComponent } = use.layer.kustomization;
      // An edit in a Component or in a separate file may be meant for only one of the trees that
      // use it, so it can be judged only if all of them were built.
      const isShared = isComponent || use.at.file !== file;
      const canJudge = isShared
        ? hasAllUsers && isNamed(use.at.file)
        : requestedAs !== undefined || isNamed(file);
      if (cleared.has(idOf(use))) continue;
      if (canJudge && !use.seemsToMatch()) append(suspects, selected, use);
      else cleared.add(idOf(use));
    }
  }
  const listOpen = (uses: readonly SelectorUse[]): SelectorUse[] =>
    uniqueBy(uses, idOf).filter((use) => !cleared.has(idOf(use)));
  if (listOpen([...suspects.values()].flat()).length === 0) return [];

  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-validate-'));
  const ask = async ([selected, uses]: [SelectedTree, SelectorUse[]]): Promise<void> => {
    const outcome = outcomes.get(selected);
    const effective = await findEffective(listOpen(uses), selected, outcome, {
      ...context,
      directory,
    });
    for (const use of effective) cleared.add(idOf(use));
  };
  try {
    await inParallel([...suspects], ask, maxParallelRenderers);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
  return listOpen([...suspects.values()].flat()).map(toProblem);
}

/**
 * Returns the selectors whose removal changes the build, or all of them if the copy cannot be
 * built.
 */
async function findEffective(
  selectors: readonly Selector[],
  selected: SelectedTree,
  outcome: TreeOutcome | undefined,
  context: Omit<BuildContext, 'index'>,
): Promise<readonly Selector[]> {
  if (selectors.length === 0) return [];
  const withoutAll = await buildWithout(selectors, selected, context);
  // For a root, the result is compared with the build that the run already has. A delivery needs a
  // new build, because its own settings could hide the effect of an edit.
  const isRoot = outcome?.type === 'built' && selected.delivery === undefined;
  if (isRoot && withoutAll === stringifyObjects(outcome.objects)) return [];
  const whole = await buildWithout([], selected, context);
  if (whole === undefined) return selectors;
  const bisect = async (part: readonly Selector[]): Promise<readonly Selector[]> => {
    const without = part === selectors ? withoutAll : await buildWithout(part, selected, context);
    if (without === whole) return [];
    if (part.length === 1) return part;
    const middle = part.length >> 1;
    return [...(await bisect(part.slice(0, middle))), ...(await bisect(part.slice(middle)))];
  };
  return bisect(selectors);
}

const messages: Readonly<Record<Selector['type'], string>> = {
  patch: 'the target of the patch matches no object',
  replacement: 'the target of the replacement matches no object',
  image: 'the images entry matches no container',
};

function advise(
  type: Selector['type'],
  key: string,
  written: string,
  choices: readonly string[],
): string | undefined {
  // Kustomize applies patches before the prefix and the namespace of their own kustomization.
  if (type === 'patch' && key !== 'name' && choices.includes(written))
    return `the patch is applied before this kustomization sets the ${key}`;
  const lastSegment = (image: string): string => image.slice(image.lastIndexOf('/') + 1);
  const sameImage = choices.find(
    (it) => type === 'image' && lastSegment(it) === lastSegment(written),
  );
  if (sameImage !== undefined) return `did you mean "${sameImage}"?`;
  const intro = type === 'image' || key === 'kind' ? undefined : `the ${key} could be`;
  return suggest(written, choices, intro).replace(/^; /, '') || undefined;
}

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
