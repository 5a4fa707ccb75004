// Finds the kustomizations through which the selected files are checked.
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { describeFailure } from '../../../client/describe-failure.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { findKustomizationFiles } from '../../repository/find-files.js';
import { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import { findBase } from '../../repository/kustomize/kustomization.js';
import {
  findKustomizationFile,
  isKustomizationFile,
  requireKustomization,
} from '../../repository/kustomize/program.js';
import { readTree, type Tree } from '../../repository/kustomize/tree.js';
import { findRepositoryRoot, isInside, type Repository } from '../../repository/root.js';
import { stringAt, type SourceField } from '../../repository/source-files.js';
import type { FileRoles } from '../file-roles.js';
import type { Host } from '../host.js';

/** The files that one of the user's paths has led to. */
export interface Search {
  readonly files: readonly string[];
  /** The path, if it is a directory, and not a file or a glob. */
  readonly directory: string | undefined;
}

export interface SelectedTree {
  readonly tree: Tree;
  readonly index: KustomizationIndex;
  /** The argument of `-k`, if that has selected the tree. */
  readonly requestedAs?: string;
}

export interface Selection {
  readonly trees: readonly SelectedTree[];
  /** The real paths of the selected files that no kustomization lists, but that are patches. */
  readonly unlistedPatches: ReadonlySet<string>;
  /** The roots of the repositories that have a selected tree, but were not searched as a whole. */
  readonly partlyCheckedRoots: ReadonlySet<string>;
}

/** A kustomization is known by its directory, because several may link to one file. */
export const realPathOf = (path: string): string =>
  isKustomizationFile(path)
    ? join(realPathOf(dirname(path)), basename(path))
    : fallBackOnError(resolve(path), () => realpathSync.native(path));

/** Returns the trees that reach a file of the searches. */
export async function selectTrees(
  searches: readonly Search[],
  isExcluded: (path: string) => boolean,
  roles: FileRoles,
  host: Host,
): Promise<Selection> {
  const trees: SelectedTree[] = [];
  const unlistedPatches = new Set<string>();
  const partlyCheckedRoots = new Set<string>();
  for (const group of groupByRepository(searches)) {
    const index = await findIndex(group, isExcluded, roles, host);
    if (index === undefined) continue;
    const files = new Set(group.files.map(realPathOf));
    const all = index.listTrees();
    const listed = new Set(all.flatMap((tree) => [...tree.roles.keys()]));
    // After a file is renamed, a hook gets only the new name, which nothing lists.
    const nearUnlisted = new Set(
      [...files].filter((file) => !listed.has(file)).map((file) => index.findDirectoryAround(file)),
    );
    const isReached = (tree: Tree): boolean =>
      [...tree.roles.keys()].some((file) => files.has(file)) ||
      listBrokenDirectories(tree).some((directory) => nearUnlisted.has(directory));
    const reached = all.filter(isReached);
    for (const tree of reached) trees.push({ tree, index });
    if (reached.length > 0 && !group.isSearched) partlyCheckedRoots.add(group.repository.root);
    const commented = index.listCommentedFiles();
    for (const file of files)
      if (!listed.has(file) && (commented.has(file) || isPlainlyPatch(file, index, all)))
        unlistedPatches.add(file);
  }
  return { trees, unlistedPatches, partlyCheckedRoots };
}

/** Returns the tree of an argument of `-k`, or the reason why it has none. */
export function selectRequestedTree(path: string): SelectedTree | { readonly error: string } {
  try {
    const directory = realpathSync.native(requireKustomization(path));
    const root = findGitRoot(requireKustomization(path));
    const repository = { root: root ?? directory, trustsBases: root === undefined };
    const base = findBase(directory, repository);
    if (base.type !== 'kustomization') return { error: `${path} leads out of the repository` };
    const index = new KustomizationIndex(repository, []);
    return { tree: readTree(index.read(base.file), index), index, requestedAs: path };
  } catch (error) {
    return { error: describeFailure(error).line };
  }
}

interface RepositoryFiles {
  readonly repository: Repository;
  readonly files: string[];
  /** Whether a search has covered the root, so that `files` has all kustomizations. */
  readonly isSearched: boolean;
}

function groupByRepository(searches: readonly Search[]): RepositoryFiles[] {
  const searched = new Set(searches.flatMap(({ directory }) => directory ?? []).map(realPathOf));
  const groups = new Map<string, RepositoryFiles>();
  for (const { files, directory } of searches) {
    if (files.length === 0) continue;
    const repository = findRepository(directory ?? commonDirectory(files));
    const { root } = repository;
    const group = groups.get(root) ?? { repository, files: [], isSearched: searched.has(root) };
    for (const file of files) group.files.push(file);
    groups.set(root, group);
  }
  return [...groups.values()];
}

function commonDirectory(files: readonly string[]): string {
  let directory = dirname(resolve(files[0] ?? '.'));
  for (const file of files)
    while (!isInside(directory, file) && dirname(directory) !== directory)
      directory = dirname(directory);
  return directory;
}

/** The working directory's repository comes first, because a path in it may link to another one. */
function findGitRoot(directory: string): string | undefined {
  const workingRoot = findRepositoryRoot('.');
  const isInWorkingRoot = workingRoot !== undefined && isInside(workingRoot, directory);
  const root = isInWorkingRoot ? workingRoot : findRepositoryRoot(directory);
  return root === undefined ? undefined : realPathOf(root);
}

/**
 * Without git, the working directory is taken for the repository. A path that the user has named
 * outside it is trusted, as in `try`. A kustomization further up extends either.
 */
function findRepository(directory: string): Repository {
  const gitRoot = findGitRoot(directory);
  if (gitRoot !== undefined) return { root: gitRoot, trustsBases: false };
  const isInWorkingDirectory = isInside('.', directory);
  const start = realPathOf(isInWorkingDirectory ? '.' : directory);
  return {
    root: findKustomizationsAbove(start).at(-1) ?? start,
    trustsBases: !isInWorkingDirectory,
  };
}

/** Returns the directories at or above `start` that have a kustomization, the nearest first. */
function findKustomizationsAbove(start: string): string[] {
  const own = findKustomizationFile(start) === undefined ? [] : [start];
  return dirname(start) === start ? own : [...own, ...findKustomizationsAbove(dirname(start))];
}

/** Resolves to undefined if the repository has no kustomization. */
async function findIndex(
  { repository, files, isSearched }: RepositoryFiles,
  isExcluded: (path: string) => boolean,
  roles: FileRoles,
  { sources, indexes, mayRunGit }: Host,
): Promise<KustomizationIndex | undefined> {
  const { root } = repository;
  const selected = files.filter((file) => isKustomizationFile(file) && existsSync(file));
  // Without git, the root may be a home directory, which is searched only for a good reason.
  const isWorthSearching = (): boolean =>
    selected.length > 0 ||
    existsSync(join(root, '.git')) ||
    [...new Set(files.map((file) => dirname(resolve(file))))].some(
      (directory) => findKustomizationsAbove(directory).length > 0,
    );
  const needsSearch = !isSearched && isWorthSearching();
  const key = [root, needsSearch, ...selected].join('\0');
  if (indexes.has(key)) return indexes.get(key);
  // In an absolute path, --exclude would also match the directories above the repository.
  const start = relative('.', root) || '.';
  const found = needsSearch ? await findKustomizationFiles(start, isExcluded, mayRunGit) : [];
  const all = [...found, ...selected].filter((file) => roles.of(file) !== 'chart-template');
  const index = all.length > 0 ? new KustomizationIndex(repository, all, sources) : undefined;
  indexes.set(key, index);
  return index;
}

/** A kustomization with a mistake may be meant to list more files than it does. */
const listBrokenDirectories = ({ mistakes, layers }: Tree): string[] => [
  ...mistakes.map(({ at }) => dirname(at.file)),
  ...layers
    .filter(({ kustomization }) => kustomization.content.document.error !== undefined)
    .map(({ kustomization }) => kustomization.directory),
];

const patchesDirectory = /(?:^|[\\/])patches[\\/]/i;
/** Matches `patch-a.yaml` or `a_patch.yaml` beside the kustomization. */
const patchFileName = /^patch(?:es)?[._-][^\\/]*$|^[^\\/]*[._-]patch(?:es)?\.\w+$/i;
const patchDirective = /^[ \t-]*\$patch:/m;

/** Operator scaffolds have patches that are not used yet, such as `patches/webhook_in_jobs.yaml`. */
function isPlainlyPatch(file: string, index: KustomizationIndex, trees: readonly Tree[]): boolean {
  const { sources } = index;
  const directory = index.findDirectoryAround(file);
  if (directory === undefined) return false;
  const path = relative(directory, file);
  if (patchesDirectory.test(path)) return true;
  const documents = sources.documentsOf(file);
  if (documents.some(({ document }) => patchDirective.test(document.text))) return true;

  const hasPatchName = patchFileName.test(path);
  const isJsonPatch = documents.every(({ value }) => Array.isArray(value));
  if (hasPatchName && (isJsonPatch || hasUnknownObjects(directory, trees))) return true;

  // Otherwise, a name such as `os-patch.yaml` counts only if there is an object to patch.
  const mayBePatch =
    hasPatchName ||
    /(?:^|[\\/])patch[\\/]|[._-]patch(?:es)?[._-]/i.test(path) ||
    trees.flatMap(listBrokenDirectories).includes(directory);
  if (!mayBePatch) return false;
  const ids = new Set(documents.map(kindAndNameOf));
  return trees
    .flatMap(({ resources }) => resources)
    .some((resource) => sources.objectsOf(resource).some((it) => ids.has(kindAndNameOf(it))));
}

/** Whether the kustomization of a directory includes what cannot be read, such as a remote base. */
const hasUnknownObjects = (directory: string, trees: readonly Tree[]): boolean =>
  trees.some(({ layers, obstacles }) =>
    layers
      .filter(({ kustomization }) => kustomization.directory === directory)
      .some(({ scope }) => obstacles.some(({ at }) => scope.has(at.file))),
  );

const kindAndNameOf = ({ value }: SourceField): string =>
  `${stringAt(value, 'kind')}/${stringAt(value, 'metadata', 'name')}`;
