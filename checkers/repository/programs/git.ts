// Reads commits and changes from the user's git repository, for `--changed-since` and
// `--upgrade-from-ref`. It writes nothing, not even the index, and lets git run no hook, filter or
// download.
import { execFile } from 'node:child_process';
import { devNull } from 'node:os';
import { basename, dirname, resolve } from 'node:path';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { findProgram } from '../../../runtime/process/programs.ts';

export interface TreeEntry {
  readonly type: 'file' | 'symlink' | 'submodule';
  /** The hash of the content. */
  readonly id: string;
  /** The absolute path that the entry would have in the work tree. */
  readonly path: string;
}

export interface Change {
  /** An absolute path. */
  readonly path: string;
  readonly isUntracked: boolean;
}

const typesByMode: Readonly<Record<string, TreeEntry['type']>> = {
  '120000': 'symlink',
  '160000': 'submodule',
};

export const partialCloneAdvice = 'in a partial clone, run: git fetch --refetch --no-filter';

interface GitOptions {
  readonly input?: string;
  /** Overrides keys of the git configuration. */
  readonly config?: Readonly<Record<string, string>>;
}

/** git has run, and has exited with a code other than 0. */
export class GitFailure extends Error {}

function environmentFor(config: GitOptions['config']): NodeJS.ProcessEnv {
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    GIT_OPTIONAL_LOCKS: '0',
    // No protocol is allowed, because a partial clone would download the objects that it lacks.
    GIT_ALLOW_PROTOCOL: '',
  };
  // A git hook that runs frontdesk sets these, relative to its own working directory.
  delete env['GIT_DIR'];
  delete env['GIT_INDEX_FILE'];
  // The overrides go into GIT_CONFIG_KEY_n and GIT_CONFIG_VALUE_n, after any that the user has set.
  // Unlike `git -c KEY=VALUE`, these variables can hold any key.
  let count = Number(env['GIT_CONFIG_COUNT'] ?? 0);
  const overrides = { 'core.hooksPath': devNull, 'core.fsmonitor': '', ...config };
  for (const [key, value] of Object.entries(overrides)) {
    env[`GIT_CONFIG_KEY_${count}`] = key;
    env[`GIT_CONFIG_VALUE_${count}`] = value;
    count += 1;
  }
  return { ...env, GIT_CONFIG_COUNT: String(count) };
}

/** Runs git. It does not use `Command` (../command.ts), which lacks stdin and binary output. */
const runGit = (cwd: string, args: readonly string[], options: GitOptions = {}): Promise<Buffer> =>
  new Promise((onOutput, onFailure) => {
    const env = environmentFor(options.config);
    const execOptions = { cwd, env, encoding: 'buffer', maxBuffer: Infinity } as const;
    // Given only a name, Windows would prefer a git.exe in the repository.
    const git = findProgram('git') ?? 'git';
    const child = execFile(git, args, execOptions, (error, stdout, stderr) => {
      if (error === null) onOutput(stdout);
      else if (error.code === 'ENOENT') onFailure(new Error('git is not on PATH'));
      else onFailure(new GitFailure(`git ${args[0] ?? ''} failed: ${stderr.toString().trim()}`));
    });
    // If git exits before it has read its input, its exit code reports the failure.
    child.stdin?.on('error', () => undefined).end(options.input);
  });

const splitAtNul = (output: Buffer): string[] => output.toString().split('\0').filter(Boolean);

/**
 * Resolves to the absolute paths of the untracked files and directories that git ignores. There are
 * none without git or a repository.
 */
export async function listIgnoredPaths(root: string): Promise<Set<string>> {
  const args = ['ls-files', '-z', '--others', '--ignored', '--exclude-standard', '--directory'];
  const paths = await runGit(root, args).then(splitAtNul, () => []);
  return new Set(paths.map((path) => resolve(root, path)));
}

/**
 * Resolves to the paths, relative to `directory`, of the files that git tracks although a pattern
 * ignores them. There are none without git or a repository.
 */
export const listTrackedIgnoredFiles = (directory: string): Promise<string[]> =>
  runGit(directory, ['ls-files', '-z', '--cached', '--ignored', '--exclude-standard']).then(
    splitAtNul,
    () => [],
  );

/**
 * Resolves to the contents of those `paths` that existed at the last commit that changed `file`.
 * There are none without git, a repository or such a commit. A content is undefined if git lacks it,
 * as in a partial clone.
 */
export async function readAtLastChange(
  file: string,
  paths: ReadonlySet<string>,
): Promise<Map<string, Buffer | undefined>> {
  const directory = dirname(file);
  try {
    const repository = await GitRepository.open(directory);
    const commit = await runGit(directory, ['rev-list', '-1', 'HEAD', '--', basename(file)]);
    const tree = await repository.listTree(String(commit).trim());
    const entries = tree.filter(({ type, path }) => type === 'file' && paths.has(path));
    const read = (some: TreeEntry[]) => repository.readContents(some).catch(() => undefined);
    const all = await read(entries);
    const contents = new Map<string, Buffer | undefined>();
    // One missing file fails the whole batch, so each file is then read separately.
    for (const entry of entries)
      contents.set(entry.path, (all ?? (await read([entry])))?.get(entry));
    return contents;
  } catch {
    return new Map();
  }
}

export class GitRepository {
  /** The real path of the work tree. */
  readonly root: string;

  private constructor(root: string) {
    this.root = root;
  }

  /** Opens the repository that contains the directory. */
  static async open(directory: string): Promise<GitRepository> {
    const output = await runGit(directory, ['rev-parse', '--show-toplevel']);
    return new GitRepository(resolve(output.toString().replace(/\n$/, '')));
  }

  /** Resolves to the first line of the output, or to undefined if git exits with an error. */
  async #query(...args: string[]): Promise<string | undefined> {
    try {
      return (await runGit(this.root, args)).toString().split('\n')[0];
    } catch (error) {
      if (error instanceof GitFailure) return undefined;
      throw error;
    }
  }

  /** Resolves to the hash of a commit. Only that hash is passed to other commands. */
  async resolveCommit(ref: string): Promise<string> {
    // git would read a leading `-` as an option, and a leading `^` as an exclusion.
    const hasSpecialPrefix = /^[-^]/.test(ref);
    const hasControlCharacter = /\p{Cc}/u.test(ref);
    if (ref === '' || hasSpecialPrefix || hasControlCharacter)
      throw new UsageError(`${JSON.stringify(ref)} is not a git commit, branch or tag`);
    const commit = await this.#query('rev-parse', '--verify', '--quiet', `${ref}^{commit}`);
    if (commit !== undefined) return commit;
    const isShallow = (await this.#query('rev-parse', '--is-shallow-repository')) === 'true';
    const remote = (await this.#query('remote')) || 'origin';
    const clone = isShallow ? 'this shallow clone' : 'this git repository';
    throw new UsageError(`${clone} has no ${ref}${adviseFetch(ref, remote, isShallow)}`);
  }

  /**
   * Resolves to the merge base of HEAD and `commit`, or to `commit` itself if there is none, as may
   * happen in a shallow clone.
   */
  async findMergeBase(commit: string): Promise<string> {
    return (await this.#query('merge-base', commit, 'HEAD')) ?? commit;
  }

  async listTree(commit: string): Promise<TreeEntry[]> {
    const output = await runGit(this.root, ['ls-tree', '-r', '-z', commit]);
    return splitAtNul(output).map((record) => {
      // A record is `MODE TYPE ID`, a tab, and the path.
      const [, mode = '', id = '', path = ''] = /^(\d+) \w+ (\w+)\t(.*)$/s.exec(record) ?? [];
      return { type: typesByMode[mode] ?? 'file', id, path: resolve(this.root, path) };
    });
  }

  /** Resolves to the stored contents. `git archive` and `git checkout` would run filters. */
  async readContents(entries: readonly TreeEntry[]): Promise<Map<TreeEntry, Buffer>> {
    const input = entries.map(({ id }) => `${id}\n`).join('');
    const output = await runGit(this.root, ['cat-file', '--batch'], { input }).catch(
      (cause: unknown) => {
        throw new Error(`${errorMessage(cause)}; ${partialCloneAdvice}`, { cause });
      },
    );
    const contents = new Map<TreeEntry, Buffer>();
    let offset = 0;
    for (const entry of entries) {
      // Each object is a line `ID TYPE SIZE`, its content and a line break.
      const start = output.indexOf('\n', offset) + 1;
      const size = Number(output.toString('latin1', offset, start).split(' ')[2]);
      if (Number.isNaN(size))
        throw new Error(`git lacks the old ${entry.path}; ${partialCloneAdvice}`);
      contents.set(entry, output.subarray(start, start + size));
      offset = start + size + 1;
    }
    return contents;
  }

  /** Resolves to the paths that differ from a commit, including uncommitted changes. */
  async listChanges(commit: string): Promise<Change[]> {
    const format = ['-z', '--no-renames'];
    const diff = ['diff-tree', '-r', '--name-only', ...format, commit, 'HEAD', '--'];
    const committed = splitAtNul(await runGit(this.root, diff));
    // Uncommitted changes come from `git status`, because `git diff` would write the index. The
    // work trees of submodules are skipped, because reading them would run their own filters.
    const scope = ['--untracked-files=all', '--ignore-submodules=dirty'];
    const status = await runGit(this.root, ['status', '--porcelain', ...format, ...scope], {
      config: await this.#configWithoutFilters(),
    });
    // A record is two status letters, a space, and the path.
    const uncommitted = splitAtNul(status).map((record) => ({
      path: resolve(this.root, record.slice('XY '.length)),
      isUntracked: record.startsWith('??'),
    }));
    return [
      ...committed.map((path) => ({ path: resolve(this.root, path), isUntracked: false })),
      ...uncommitted,
    ];
  }

  /** git has no switch for all filters, so each one that is configured gets empty commands. */
  async #configWithoutFilters(): Promise<Record<string, string>> {
    const keys = splitAtNul(await runGit(this.root, ['config', '--list', '--name-only', '-z']));
    return Object.fromEntries(keys.filter((it) => it.startsWith('filter.')).map((it) => [it, '']));
  }
}

/** Returns a message suffix with the command that makes `ref` available. */
function adviseFetch(ref: string, remote: string, isShallow: boolean): string {
  // An expression such as `HEAD~3` cannot be fetched by name.
  if (/[~^@:]/.test(ref)) return isShallow ? '; run: git fetch --unshallow' : '';
  const fetch = `git fetch ${isShallow ? '--depth=1 ' : ''}${quoteArgument(remote)}`;
  const isCommitHash = /^[\da-f]{40,}$/.test(ref);
  if (isCommitHash) return `; run: ${fetch} ${ref}`;
  if (ref.startsWith(`${remote}/`)) {
    const branch = ref.slice(remote.length + 1);
    return `; run: ${fetch} ${quoteArgument(`${branch}:refs/remotes/${ref}`)}`;
  }
  return `; run: ${fetch} ${quoteArgument(`${ref}:${ref}`)}, or for a tag: ${fetch} tag ${quoteArgument(ref)}`;
}
