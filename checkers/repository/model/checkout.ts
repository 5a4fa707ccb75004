// Decides from git's own files whether a URL is that of the user's repository. For example,
// `https://github.com/acme/infra` matches a checkout with the remote `git@github.com:acme/infra.git`.
import { basename, join, resolve } from 'node:path';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import { readText } from '../files/source-files.ts';

export interface SourceIdentity {
  /** Empty if it is not known. */
  readonly url: string;
  /** Whether `flux bootstrap` has set up the source, which then holds the cluster's manifests. */
  readonly isBootstrap?: boolean;
  /** Whether --source has mapped it to this directory. */
  readonly isMapped?: boolean;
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
  const readOrEmpty = (file: string): string => readText(file).trim();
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

export class Checkout {
  readonly remotes: readonly string[];
  readonly #defaultBranches: readonly string[];
  readonly #workTree: string;
  #packedRefs: string | undefined;

  constructor(workTree: string) {
    this.#workTree = workTree;
    this.remotes = readRemotes(workTree);
    const remoteHead = readGitFile(workTree, 'refs/remotes/origin/HEAD');
    const branch = /^ref: refs\/remotes\/origin\/(.+)/.exec(remoteHead)?.[1];
    // A checkout in CI often lacks that file.
    this.#defaultBranches = branch === undefined ? ['main', 'master'] : [branch];
  }

  /** An empty name stands for the default branch. */
  isDefaultBranch(branch: string): boolean {
    return branch === '' || this.#defaultBranches.includes(branch);
  }

  /** Whether git knows the branch. A shallow checkout in CI knows at most its own. */
  hasBranch(name: string): boolean {
    if (name.includes('..')) return false;
    const packedRefs = (this.#packedRefs ??= `${readGitFile(this.#workTree, 'packed-refs')}\n`);
    return [`refs/heads/${name}`, `refs/remotes/origin/${name}`].some(
      (ref) => packedRefs.includes(` ${ref}\n`) || readGitFile(this.#workTree, ref) !== '',
    );
  }

  confidenceIn({ url, isBootstrap, isMapped }: SourceIdentity, relativePath: string): Confidence {
    if (isMapped === true) return 'certain';
    const repository = ownerAndName(hideUrlSecrets(url));
    if (this.remotes.includes(repository)) return 'certain';
    const mayBeFork = this.remotes.some((remote) => basename(remote) === basename(repository));
    if (mayBeFork || isBootstrap === true) return 'likely';
    // Without remotes, the only evidence is that the path exists. That proves nothing for `./`.
    return this.remotes.length === 0 && hasNamedSegment(relativePath) ? 'possible' : 'none';
  }
}
