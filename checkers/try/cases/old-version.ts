// Copies the old version of each project from a git commit into a temporary directory, for
// `--upgrade-from-ref`. The directory has the layout of the repository, so that a base such as
// `../base` is found there too.
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { cp, mkdir, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { append } from '../../../runtime/collections/collections.ts';
import { isWindows } from '../../../runtime/process/programs.ts';
import { provides } from '../../repository/helm/dependencies.ts';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.ts';
import { formatOf, isUrl } from '../../repository/model/project-format.ts';
import { listInputs, locationOf, overlaps } from '../../repository/helm/project-inputs.ts';
import { isInside, resolveLinks } from '../../repository/files/root.ts';
import { valuesFilesOf } from '../input/values-files.ts';
import type { TryOptions } from '../types.ts';
import { GitFailure, GitRepository, type TreeEntry } from '../../repository/programs/git.ts';

/**
 * The old version of one case, which is a project with one values file. `ref` is the commit as the
 * user has named it.
 */
export type OldVersion = { readonly ref: string } & (
  | {
      readonly type: 'found';
      /** The directory that stands for the root of the repository. */
      readonly root: string;
      /** The root of the work tree. */
      readonly workTree: string;
      /** The old project, below `root`. */
      readonly path: string;
      /** The values files to install it with. */
      readonly values: readonly string[];
    }
  /** `missing` is the project or the values file that the commit does not have. */
  | { readonly type: 'new'; readonly missing: string }
  | { readonly type: 'unavailable'; readonly reason: string }
);

/** The commit lacks a part of a project. The message completes "not checked, because". */
class IncompleteVersion extends Error {}

/** A partial copy of one commit, whose files are extracted when a project needs them. */
export class OldTree {
  readonly #git: GitRepository;
  readonly #ref: string;
  /** The temporary directory that stands for the root of the repository. */
  readonly #root: string;
  /** The entries of the commit that have not been extracted yet, with the repository that has each. */
  readonly #unextracted = new Map<TreeEntry, GitRepository>();

  private constructor(git: GitRepository, ref: string, root: string, entries: TreeEntry[]) {
    this.#git = git;
    this.#ref = ref;
    this.#root = root;
    this.#addEntries(git, entries);
  }

  #addEntries(git: GitRepository, entries: readonly TreeEntry[]): void {
    for (const entry of entries)
      if (isInside(git.root, entry.path)) this.#unextracted.set(entry, git);
  }

  /** `ref` names `commit` in messages. `directory` is for temporary files. */
  static async open(
    git: GitRepository,
    ref: string,
    directory: string,
    commit = ref,
  ): Promise<OldTree> {
    const entries = await git.listTree(await git.resolveCommit(commit));
    const root = join(realpathSync.native(directory), 'old');
    // This marks the root of the repository, against which Flux and Argo CD paths are resolved.
    await mkdir(join(root, '.git'), { recursive: true });
    return new OldTree(git, ref, root, entries);
  }

  /**
   * Extracts the old version of a case. `values` are all of its values files. `caseValuesFile` is the
   * one among them that --each-values has matched: if the commit lacks it, the case is new. Any other
   * file that the commit lacks is used as it is now.
   */
  async find(
    project: string,
    values: TryOptions['values'],
    caseValuesFile: string | undefined,
  ): Promise<OldVersion> {
    const ref = this.#ref;
    try {
      const path = await this.#extractWithInputs(locationOf(project));
      if (path === undefined) return { ref, type: 'new', missing: project };
      if ((formatOf(path) === 'chart') !== (formatOf(project) === 'chart'))
        throw new IncompleteVersion('only one of the two versions is a chart');
      // The old chart may reject new values, so it gets the files as they were.
      const oldValues: string[] = [];
      for (const file of valuesFilesOf(values)) {
        const copy = isUrl(file) ? undefined : await this.#extractWithInputs(file);
        const isNew = copy === undefined && file === caseValuesFile && this.#isInRepository(file);
        if (isNew) return { ref, type: 'new', missing: file };
        oldValues.push(copy ?? file);
      }
      await this.#reuseSubcharts(path);
      return {
        ref,
        type: 'found',
        root: this.#root,
        workTree: this.#git.root,
        path,
        values: oldValues,
      };
    } catch (error) {
      if (!(error instanceof IncompleteVersion)) throw error;
      return { ref, type: 'unavailable', reason: error.message };
    }
  }

  readonly #pathInCopy = (path: string): string => join(this.#root, relative(this.#git.root, path));

  readonly #pathInWorkTree = (copy: string): string =>
    join(this.#git.root, relative(this.#root, copy));

  #isInRepository(path: string): boolean {
    return isInside(this.#git.root, resolveLinks(path));
  }

  /**
   * Extracts the old version of a path of the work tree, and its inputs, such as the bases of a
   * kustomization. Resolves to its path in the copy, or to undefined if the commit lacks it.
   */
  async #extractWithInputs(path: string): Promise<string | undefined> {
    if (!this.#isInRepository(path)) return undefined;
    const copy = this.#pathInCopy(resolveLinks(path));
    const beforeRead = (input: string): Promise<void> =>
      // Flux and Argo CD objects need the whole repository, and never follow a link out of it.
      this.#extract(input, { isWholeRepository: input === this.#root && input !== copy });
    await listInputs([copy], this.#root, { beforeRead });
    return existsSync(copy) ? copy : undefined;
  }

  /**
   * Writes the commit's file or directory at a path of the copy. It also writes a parent of the path
   * that is a link, and the target of each link.
   */
  async #extract(copy: string, { isWholeRepository = false } = {}): Promise<void> {
    if (!isInside(this.#root, copy))
      throw new IncompleteVersion('that version needs files outside the repository');
    const wanted = this.#pathInWorkTree(copy);
    const entriesByRepository = new Map<GitRepository, TreeEntry[]>();
    // The loop also visits the entries of the submodules that it opens.
    for (const [entry, git] of this.#unextracted) {
      if (!overlaps(wanted, entry.path)) continue;
      if (entry.type !== 'submodule') append(entriesByRepository, git, entry);
      else if (await this.#openSubmodule(entry)) this.#unextracted.delete(entry);
      // A delivery that needs the submodule's files gets a finding of its own.
      else if (!isWholeRepository)
        throw new IncompleteVersion(
          `the git submodule ${relative('.', entry.path)} does not have its old commit in this checkout`,
        );
    }
    const contents: [TreeEntry, Buffer][] = [];
    for (const [git, entries] of entriesByRepository)
      for (const content of await git.readContents(entries)) contents.push(content);
    const linkTargets: string[] = [];
    for (const [entry, content] of contents) {
      const file = this.#pathInCopy(entry.path);
      const leadsOutside =
        entry.type === 'symlink' &&
        !isInside(this.#root, resolve(dirname(file), content.toString()));
      if (leadsOutside && isWholeRepository) continue;
      if (leadsOutside)
        throw new IncompleteVersion(`the link ${relative('.', entry.path)} leaves the repository`);
      await mkdir(dirname(file), { recursive: true });
      if (entry.type === 'file') await writeFile(file, content);
      else linkTargets.push(await this.#writeLink(entry, content.toString()));
      this.#unextracted.delete(entry);
    }
    for (const target of linkTargets) await this.#extract(target);
  }

  /**
   * Adds the entries of a submodule's old commit. One that is not checked out is an empty directory,
   * as in the work tree. Resolves to false if its clone lacks the commit.
   */
  async #openSubmodule({ path, id }: TreeEntry): Promise<boolean> {
    if (existsSync(join(path, '.git'))) {
      try {
        const git = await GitRepository.open(path);
        this.#addEntries(git, await git.listTree(id));
      } catch (error) {
        if (!(error instanceof GitFailure)) throw error;
        return false;
      }
    } else if (!existsSync(path) || readdirSync(path).length > 0) {
      // The change has removed the submodule, or has replaced it with ordinary files.
      return false;
    }
    await mkdir(this.#pathInCopy(path), { recursive: true });
    return true;
  }

  /** Creates a symbolic link in the copy, and resolves to its absolute target. */
  async #writeLink({ path }: TreeEntry, storedTarget: string): Promise<string> {
    const link = this.#pathInCopy(path);
    // The link gets an absolute target without `..`, so no chain of links can leave the copy.
    const target = resolve(dirname(link), storedTarget);
    await symlink(target, link).catch((error: unknown) => {
      if (!isWindows) throw error;
      throw new IncompleteVersion('it has a link, which Windows lets only administrators create');
    });
    return target;
  }

  /**
   * Copies each subchart that `helm dependency build` has left in the work tree, if the old version
   * asks for the same one. The run takes the others from the cache, or pulls them.
   */
  async #reuseSubcharts(chart: string, visited = new Set<string>()): Promise<void> {
    if (visited.has(chart)) return;
    visited.add(chart);
    const current = this.#pathInWorkTree(chart);
    for (const dependency of dependenciesOf(chart)) {
      const { name, repository, directory } = dependency;
      // A local dependency can change without a new version, so the work tree's archive will not do.
      if (directory !== undefined && existsSync(directory)) {
        await this.#reuseSubcharts(directory, visited);
        continue;
      }
      const isInGit = listSubcharts(chart).some((it) => provides(it, dependency));
      const hasSameSource = dependenciesOf(current).some(
        (it) => it.name === name && it.repository === repository,
      );
      const path = listSubcharts(current).find((it) => provides(it, dependency))?.path;
      if (!isInGit && hasSameSource && path !== undefined)
        await cp(path, join(chart, 'charts', basename(path)), { recursive: true });
    }
  }
}
