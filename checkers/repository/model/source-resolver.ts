// Decides whether the source of a Flux or Argo CD object is the user's own Git repository, and
// resolves its paths without leaving that repository. For example, `https://github.com/acme/infra`
// matches a checkout with the remote `git@github.com:acme/infra.git`. Any other source throws
// `NotRendered`, because no Git repository is cloned.
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { hideUrlSecrets } from '../../../runtime/sanitize.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { isIgnoredByGit } from '../files/find-files.js';
import { KustomizationIndex } from '../kustomize/kustomization-index.js';
import { findRepositoryRoot, isInside } from '../files/root.js';
import { reportReading, type Reading } from '../files/readings.js';
import { correctTypo } from '../../suggest-name.js';
import type { SourceFiles } from '../files/source-files.js';
import type { PulledChart } from './chart.js';
import { NotRendered, RemoteSource } from './not-rendered.js';
import { RepositoryReader } from './reader.js';

/** A Git repository, as a GitOps object names it. */
export interface GitSource {
  /** Empty if it is not known. */
  readonly url: string;
  /** Whether `flux bootstrap` has set up the source, which then holds the cluster's manifests. */
  readonly isBootstrap?: boolean;
  /** The path of the Kustomization `flux-system`. It is empty if the project has no such object. */
  readonly clusterPath?: string;
  /** Whether --source has mapped it to this directory. */
  readonly isMapped?: boolean;
  /** Whether the source names a tag or a commit, whose paths may differ from those of the work tree. */
  readonly isPinned: boolean;
  /** The source's branch. It is empty if the source is known to track the one that deploys the cluster. */
  readonly branch: string;
  /** Whether another branch is known to deploy the cluster. The work tree stands for that one. */
  readonly isOtherBranch: boolean;
}

type SourceIdentity = Pick<GitSource, 'url' | 'isBootstrap' | 'isMapped'>;

export interface Location {
  /** The real path. */
  readonly path: string;
  /** The source's URL, if it is assumed to be this repository although no remote matches it. */
  readonly assumedUrl: string | undefined;
  /** Set if `path` is the archive of a remote chart, which is outside the repository. */
  readonly pulled?: PulledChart;
  /** With --base or --source, the URL and the ref of the source that it stands for. */
  readonly revision?: string | undefined;
}

/** Returns a text such as `acme/infra`, which is the same over HTTPS and SSH. */
export const ownerAndName = (url: string): string =>
  url
    .toLowerCase()
    .replace(/(\.git)?\/*$/, '')
    .split(/[/:]/)
    .slice(-2)
    .join('/');

export const isSameUrl = (a: string, b: string): boolean => ownerAndName(a) === ownerAndName(b);

/**
 * In a linked work tree or a submodule, `.git` is a file that names the git directory, in which
 * `commondir` may name the one with the configuration: https://git-scm.com/docs/gitrepository-layout
 */
function readGitFile(root: string, name: string): string {
  const readOrEmpty = (file: string): string =>
    fallBackOnError('', () => readFileSync(file, 'utf8').trim());
  const linkedDirectory = /^gitdir: (.*)/.exec(readOrEmpty(join(root, '.git')))?.[1];
  const gitDirectory = resolve(root, linkedDirectory ?? '.git');
  const commonDirectory = resolve(gitDirectory, readOrEmpty(join(gitDirectory, 'commondir')));
  return readOrEmpty(join(commonDirectory, name));
}

/** Captures the `url` of a section such as `[remote "origin"]`. */
const remoteSection = /^\s*\[remote [^[]*?^\s*url\s*=\s*(\S+)/gm;
/** Matches `https://…` and `git@host:…`, but not `file://…` or a Windows drive such as `C:`. */
const networkUrl = /^(?!file:)[\w@.+-]{2,}:/;

/** Returns the owner and the name of each remote that is not a local path. */
function readRemotes(root: string): string[] {
  const urls = [...readGitFile(root, 'config').matchAll(remoteSection)].map(([, url = '']) => url);
  return urls.filter((url) => networkUrl.test(url)).map(ownerAndName);
}

/** How sure it is that a source is the user's own repository. */
type Confidence =
  /** A remote has the same owner and name. */
  | 'certain'
  /** A remote has the same name, as a fork does, or `flux bootstrap` has set up the source. */
  | 'likely'
  /** There is no remote to compare with. */
  | 'possible'
  | 'none';

/** Whether a path names more than the root, which every repository has. */
export const hasNamedSegment = (path: string): boolean => /[^./]/.test(path);

/** Outside git, the working directory is the root if it has the project. */
export function findSourceRoot(project: string): string {
  const directory = statSync(project).isDirectory() ? project : dirname(project);
  const root = findRepositoryRoot(project) ?? (isInside('.', project) ? '.' : directory);
  return realpathSync.native(root);
}

interface ResolverOptions {
  /** The user's checkout, from which the remotes are read. The copy of an old version has none. */
  readonly workTree: string;
  readonly onRead?: ((reading: Reading) => void) | undefined;
  readonly onWarning?: (text: string) => void;
  /** The files that the caller has already parsed. */
  readonly sources?: SourceFiles;
}

export class SourceResolver extends RepositoryReader {
  readonly #options: ResolverOptions;
  readonly kustomizations: KustomizationIndex;
  readonly #remotes: readonly string[];
  readonly #defaultBranches: readonly string[];

  /** `root` is a real path. */
  constructor(root: string, options: ResolverOptions) {
    super(root);
    this.kustomizations = new KustomizationIndex({ root, trustsBases: false }, [], options.sources);
    this.#options = options;
    this.#remotes = readRemotes(options.workTree);
    const remoteHead = readGitFile(options.workTree, 'refs/remotes/origin/HEAD');
    const branch = /^ref: refs\/remotes\/origin\/(.+)/.exec(remoteHead)?.[1];
    // A checkout in CI often lacks that file.
    this.#defaultBranches = branch === undefined ? ['main', 'master'] : [branch];
  }

  /** Reports a mistake in a file that does not keep it from being read. */
  warn(text: string): void {
    this.#options.onWarning?.(text);
  }

  get tracksReadings(): boolean {
    return this.#options.onRead !== undefined;
  }

  markRead(paths: Iterable<string>, type: Reading['type'] = 'file'): void {
    for (const path of paths) reportReading({ type, path }, this.#options.onRead);
  }

  /**
   * Opens a directory of --source. One that belongs to the repository has an old version too.
   * @throws NotRendered if that one is a link out of the repository.
   */
  openLocalSource(directory: string): SourceResolver {
    const { workTree } = this.#options;
    if (!isInside(workTree, directory))
      return new SourceResolver(realpathSync.native(directory), this.#options);
    // A directory that git does not track, such as a second checkout, is only in the work tree.
    const path = relative(workTree, directory);
    const owner = existsSync(join(this.root, path))
      ? this
      : new SourceResolver(workTree, this.#options);
    return new SourceResolver(owner.confine(join(owner.root, path)), this.#options);
  }

  /** An empty name stands for the default branch. */
  isDefaultBranch(branch: string): boolean {
    return branch === '' || this.#defaultBranches.includes(branch);
  }

  /** @throws NotRendered if the source is another repository, or does not have the path. */
  locate(source: GitSource, relativePath: string): Location {
    const url = hideUrlSecrets(source.url);
    const remoteError = new RemoteSource(`its source ${url} is remote`);
    const confidence = this.#confidenceIn(source, relativePath);
    if (confidence === 'none') throw remoteError;
    const branchError = new NotRendered(`its source is on another branch, ${source.branch}`);
    if (source.isOtherBranch) throw branchError;

    const path = this.confine(join(this.root, relativePath));
    const isAssumed = confidence !== 'certain' && url !== '';
    if (existsSync(path)) return { path, assumedUrl: isAssumed ? url : undefined };

    if (!this.isDefaultBranch(source.branch)) throw branchError;
    const intended = this.#correctPath(path);
    const message = `the repository has no ${this.describe(path)}`;
    const isThisWorkTree =
      !source.isPinned && (confidence === 'certain' || this.#isBootstrappedHere(source, path));
    // A missing path is a finding only if it looks like a typo, or if this work tree must have it.
    const isMistake = intended !== undefined || isThisWorkTree;
    if (isMistake) {
      const advice = intended === undefined ? '' : `; did you mean "${this.describe(intended)}"?`;
      const isCertain = isThisWorkTree && !isIgnoredByGit(path);
      throw new NotRendered(message, { type: 'missing-path', message, advice, isCertain });
    }
    // With neither a remote nor the path, nothing suggests that the source is this repository.
    throw confidence === 'possible' ? remoteError : new NotRendered(message);
  }

  /** Whether `locate` would look for a path of the source in this repository. */
  mayBeLocal(source: SourceIdentity, relativePath: string): boolean {
    return this.#confidenceIn(source, relativePath) !== 'none';
  }

  #confidenceIn({ url, isBootstrap, isMapped }: SourceIdentity, relativePath: string): Confidence {
    if (isMapped === true) return 'certain';
    const repository = ownerAndName(hideUrlSecrets(url));
    if (this.#remotes.includes(repository)) return 'certain';
    const mayBeFork = this.#remotes.some((remote) => basename(remote) === basename(repository));
    if (mayBeFork || isBootstrap === true) return 'likely';
    // Without remotes, the only evidence is that the path exists. That proves nothing for `./`.
    return this.#remotes.length === 0 && hasNamedSegment(relativePath) ? 'possible' : 'none';
  }

  /**
   * Whether the layout of the work tree confirms that it is the source of `flux bootstrap`. The name
   * alone does not: an application's repository may refer to the `flux-system` of another one.
   */
  #isBootstrappedHere({ url, isBootstrap, clusterPath = '' }: GitSource, path: string): boolean {
    if (isBootstrap !== true) return false;
    if (hasNamedSegment(clusterPath)) return existsSync(join(this.root, clusterPath));
    const hasOtherUrl = url !== '' && this.#remotes.length > 0;
    const parent = dirname(path);
    return !hasOtherUrl && parent !== this.root && existsSync(parent);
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
