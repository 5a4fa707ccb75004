// Decides whether the source of a Flux or Argo CD object is the user's own Git repository, and
// resolves its paths without leaving that repository. For example, `https://github.com/acme/infra`
// matches a checkout with the remote `git@github.com:acme/infra.git`. Any other source throws
// `NotRendered`, because nothing is downloaded.
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { fallBackOnError } from '../../command.js';
import { correctTypo } from '../checks/suggest.js';
import { findRepositoryRoot, isInside, portablePath } from '../repository-root.js';
import { NotRendered } from './not-rendered.js';

/** A Git repository, as a GitOps object names it. */
export interface GitSource {
  /** Empty if it is not known. */
  readonly url: string;
  /** Whether `flux bootstrap` has set up the source, which then holds the cluster's manifests. */
  readonly isBootstrap?: boolean;
  /** Whether the source names a tag or a commit, whose paths may differ from those of the work tree. */
  readonly isPinned: boolean;
}

export interface Location {
  /** The real path. */
  readonly path: string;
  /** The source's URL, if it is assumed to be this repository although no remote matches it. */
  readonly assumedUrl: string | undefined;
}

export const withoutCredentials = (url: string): string => url.replace(/\/\/[^/]*@/, '//');

/** Returns the owner and the name, which are the same over HTTPS and SSH. */
const ownerAndName = (url: string): string =>
  url
    .toLowerCase()
    .replace(/(\.git)?\/*$/, '')
    .split(/[/:]/)
    .slice(-2)
    .join('/');

/** Returns the owner and the name of each remote that is not a local path. */
function readRemotes(root: string): string[] {
  const read = (file: string): string =>
    fallBackOnError('', () => readFileSync(file, 'utf8').trim());
  // In a linked work tree or a submodule, .git is a file: https://git-scm.com/docs/gitrepository-layout
  const gitDirectory = resolve(root, /^gitdir: (.*)/.exec(read(join(root, '.git')))?.[1] ?? '.git');
  const config = read(resolve(gitDirectory, read(join(gitDirectory, 'commondir')), 'config'));
  return [...config.matchAll(/^\s*\[remote [^[]*?^\s*url\s*=\s*(\S+)/gm)]
    .map(([, url = '']) => url)
    .filter((url) => /^(?!file:)[\w@.+-]{2,}:/.test(url))
    .map(ownerAndName);
}

/** Outside git, the working directory is the root if it has the project. */
function findRoot(project: string): string {
  const directory = statSync(project).isDirectory() ? project : dirname(project);
  const root = findRepositoryRoot(project) ?? (isInside('.', project) ? '.' : directory);
  return realpathSync.native(root);
}

export class SourceResolver {
  readonly root: string;
  readonly #remotes: readonly string[];

  /** A copy of an old version has no remotes, so those of the `current` project count. */
  constructor(project: string, current = project) {
    this.root = findRoot(project);
    this.#remotes = readRemotes(findRoot(current));
  }

  /** Names a path in a message. */
  describe(path: string): string {
    return portablePath(this.root, path) || '.';
  }

  /** Returns the real path, which may not exist. @throws NotRendered if it is outside. */
  confine(path: string): string {
    const realPath = fallBackOnError(resolve(path), () => realpathSync.native(path));
    if (isInside(this.root, realPath)) return realPath;
    throw new NotRendered(`${this.describe(path)} leads out of the repository`);
  }

  /** Helm follows the symbolic links of a chart. @throws NotRendered if one leads outside. */
  confineTree(directory: string, visited = new Set<string>()): void {
    const path = this.confine(directory);
    if (visited.has(path) || statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true)
      return;
    visited.add(path);
    for (const entry of readdirSync(path, { withFileTypes: true }))
      if (!entry.isFile() && entry.name !== '.git')
        this.confineTree(join(path, entry.name), visited);
  }

  /** @throws NotRendered if the source is another repository, or does not have the path. */
  locate(source: GitSource, relativePath: string): Location {
    const url = withoutCredentials(source.url);
    const remoteError = new NotRendered(`its source ${url} is remote`);
    const identity = ownerAndName(url);
    const isConfirmed = this.#remotes.includes(identity);
    // A fork has the same name.
    const isLikely =
      isConfirmed ||
      source.isBootstrap === true ||
      this.#remotes.some((it) => basename(it) === basename(identity));
    // Without remotes, the only evidence is that the path exists. That proves nothing for `.`.
    const isPossible = this.#remotes.length === 0 && /[^./]/.test(relativePath);
    if (!isLikely && !isPossible) throw remoteError;

    const path = this.confine(join(this.root, relativePath));
    if (existsSync(path)) return { path, assumedUrl: isConfirmed || url === '' ? undefined : url };
    const intended = this.#correctPath(path);
    const message = `the repository has no ${this.describe(path)}`;
    // A missing path is a finding only if it looks like a typo, or if the source is certainly this
    // work tree.
    if (intended === undefined && (!isConfirmed || source.isPinned))
      throw isLikely ? new NotRendered(message) : remoteError;
    const advice = intended === undefined ? '' : `; did you mean "${this.describe(intended)}"?`;
    throw new NotRendered(message, { rule: 'missing-path', message, advice });
  }

  /** Returns the existing path that a missing one misspells. */
  #correctPath(path: string): string | undefined {
    if (existsSync(path)) return path;
    const parent = this.#correctPath(dirname(path));
    if (parent === undefined) return undefined;
    const names = fallBackOnError<string[]>([], () => readdirSync(this.confine(parent)));
    const name = names.includes(basename(path))
      ? basename(path)
      : correctTypo(basename(path), names);
    return name === undefined ? undefined : join(parent, name);
  }
}
