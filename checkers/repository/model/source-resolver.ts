// Resolves the paths of a Flux or Argo CD source in the user's own repository. Any other source throws
// `NotRendered`, because no Git repository is cloned.
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { isIgnoredByGit } from '../files/find-files.ts';
import { KustomizationIndex } from '../kustomize/kustomization-index.ts';
import { isInside } from '../files/root.ts';
import { reportReading, type Reading } from '../files/readings.ts';
import { correctTypo } from '../../suggest-name.ts';
import type { SourceFiles } from '../files/source-files.ts';
import type { PulledChart } from './chart.ts';
import { Checkout, hasNamedSegment, type SourceIdentity } from './checkout.ts';
import { NotRendered, RemoteSource } from './not-rendered.ts';
import { RepositoryReader } from './reader.ts';

/** A Git repository, as a GitOps object names it. */
export interface GitSource extends SourceIdentity {
  /** The path of the Kustomization `flux-system`. It is empty if the project has no such object. */
  readonly clusterPath?: string;
  /** Whether the source names a tag or a commit, whose paths may differ from those of the work tree. */
  readonly isPinned: boolean;
  /** That tag or commit. It is empty for a range of versions. */
  readonly pinnedTo?: string;
  /** The source's branch. It is empty if the source is known to track the one that deploys the cluster. */
  readonly branch: string;
  /** Whether another branch is known to deploy the cluster. The work tree stands for that one. */
  readonly isOtherBranch: boolean;
}

export interface Location {
  /** The real path. */
  readonly path: string;
  /** The source's URL, if it is assumed to be this repository although no remote matches it. */
  readonly assumedUrl: string | undefined;
  readonly isPinned?: boolean;
  readonly pinnedTo?: string | undefined;
  /** Set if `path` is the copy of a pinned chart. */
  readonly pathInWorkTree?: string;
  /** Set if `path` is the archive of a remote chart, which is outside the repository. */
  readonly pulled?: PulledChart;
  /** With --base or --source, the URL and the ref of the source that it stands for. */
  readonly revision?: string | undefined;
}

interface ResolverOptions {
  /** The user's checkout, from which the remotes are read. The copy of an old version has none. */
  readonly workTree: string;
  readonly onRead?: ((reading: Reading) => void) | undefined;
  readonly onWarning?: (text: string) => void;
  /** Whether a plain file in which one object overwrites another is an error of its rendering. */
  readonly rejectsMergedObjects?: boolean;
  /** The files that the caller has already parsed. */
  readonly sources?: SourceFiles;
}

export class SourceResolver extends RepositoryReader {
  readonly #options: ResolverOptions;
  readonly kustomizations: KustomizationIndex;
  readonly checkout: Checkout;

  /** `root` is a real path. */
  constructor(root: string, options: ResolverOptions) {
    super(root);
    this.kustomizations = new KustomizationIndex({ root, trustsBases: false }, [], options.sources);
    this.#options = options;
    this.checkout = new Checkout(options.workTree);
  }

  /** Reports a mistake in a file that does not keep it from being read. */
  warn(text: string): void {
    this.#options.onWarning?.(text);
  }

  get rejectsMergedObjects(): boolean {
    return this.#options.rejectsMergedObjects === true;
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

  /** @throws NotRendered if the source is another repository, or does not have the path. */
  locate(source: GitSource, relativePath: string): Location {
    const url = hideUrlSecrets(source.url);
    const remoteError = (): Error => new RemoteSource(`its source ${url} is remote`);
    const confidence = this.checkout.confidenceIn(source, relativePath);
    if (confidence === 'none') throw remoteError();
    const branchError = (): Error =>
      new NotRendered(`its source is on another branch, ${source.branch}`);
    if (source.isOtherBranch) throw branchError();

    const path = this.confine(join(this.root, relativePath));
    const isAssumed = confidence !== 'certain' && url !== '';
    if (existsSync(path))
      return {
        path,
        assumedUrl: isAssumed ? url : undefined,
        ...(source.isPinned && { isPinned: true, pinnedTo: source.pinnedTo }),
      };

    if (!this.checkout.isDefaultBranch(source.branch)) throw branchError();
    const intended = this.#correctPath(path);
    const owner = source.isMapped === true ? 'the directory of --source' : 'the repository';
    const message = `${owner} has no ${this.describe(path)}`;
    const isThisWorkTree =
      !source.isPinned && (confidence === 'certain' || this.#isBootstrappedHere(source, path));
    // A missing path is a finding only if it looks like a typo, or if this work tree must have it.
    const isMistake = intended !== undefined || isThisWorkTree;
    if (isMistake) {
      const advice = intended === undefined ? '' : `; did you mean "${this.describe(intended)}"?`;
      const isCertain = isThisWorkTree && !isIgnoredByGit(path);
      throw new NotRendered(message, {
        type: 'missing-path',
        message,
        advice,
        isCertain,
        path: relativePath,
      });
    }
    // With neither a remote nor the path, nothing suggests that the source is this repository.
    throw confidence === 'possible' ? remoteError() : new NotRendered(message);
  }

  /**
   * Whether the layout of the work tree confirms that it is the source of `flux bootstrap`. The name
   * alone does not: an application's repository may refer to the `flux-system` of another one.
   */
  #isBootstrappedHere({ url, isBootstrap, clusterPath = '' }: GitSource, path: string): boolean {
    if (isBootstrap !== true) return false;
    if (hasNamedSegment(clusterPath)) return existsSync(join(this.root, clusterPath));
    const hasOtherUrl = url !== '' && this.checkout.remotes.length > 0;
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
