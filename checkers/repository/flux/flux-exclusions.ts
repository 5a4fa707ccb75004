// Decides which files of a repository Flux never reads. A `.sourceignore` file in any directory and
// the GitRepository's `spec.ignore` list them, in the format of `.gitignore`.
// https://fluxcd.io/flux/components/source/gitrepositories/#excluding-files
import { existsSync, lstatSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { isInside, leadsOut, portablePath, resolveInside } from '../files/root.ts';
import { readText } from '../files/source-files.ts';
import { NotRendered } from '../model/not-rendered.ts';
import type { SourceResolver } from '../model/source-resolver.ts';
import ignore from 'ignore';

/** One line, such as `*.bak` or `!/apps/`. */
interface Pattern {
  /** Whether the line starts with `!`, which includes the matching files again. */
  readonly isNegated: boolean;
  readonly matches: (file: string) => boolean;
}

/** @param directory The directory to which the patterns are relative. */
function parsePatterns(text: string, directory: string): Pattern[] {
  const lines = text.split('\n').map((line) => line.trimEnd());
  return lines
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const isNegated = line.startsWith('!');
      const pattern = ignore({ ignorecase: false }).add(isNegated ? line.slice(1) : line);
      return { isNegated, matches: (file) => pattern.ignores(portablePath(directory, file)) };
    });
}

/** Reads each `.sourceignore` on the way from `root` down to `directory`, in that order. */
function readPatterns(directory: string, root: string): Pattern[] {
  const parent = dirname(directory);
  const hasParent = parent !== directory && isInside(root, parent);
  const inherited = hasParent ? readPatterns(parent, root) : [];
  const file = join(directory, '.sourceignore');
  // Flux's artifacts have no symbolic links.
  const isRegular = existsSync(file) && lstatSync(file).isFile() && !leadsOut(root, file);
  const text = isRegular ? readText(file) : '';
  return [...inherited, ...parsePatterns(text, directory)];
}

/** https://fluxcd.io/flux/components/source/gitrepositories/#default-exclusions */
const defaultPatterns = `.git/ .gitignore .gitmodules .gitattributes
  *.jpg *.jpeg *.gif *.png *.wmv *.flv *.tar.gz *.zip
  .github/ .circleci/ .travis.yml .gitlab-ci.yml appveyor.yml .drone.yml cloudbuild.yaml
  codeship-services.yml codeship-steps.yml .goreleaser.yml .sops.yaml .flux.yaml`;
const defaultExclusions = ignore({ ignorecase: false }).add(defaultPatterns.split(/\s+/));

/** Whether Flux leaves a file out of a source that has no patterns of its own. */
export const isExcludedByDefault = (file: string, root: string): boolean =>
  file !== root && isInside(root, file) && defaultExclusions.ignores(portablePath(root, file));

/** Flux's artifacts have no symbolic links. One that leaves the repository is refused elsewhere. */
export function isBehindLink(path: string, root: string): boolean {
  return relative(path, resolveInside(root, path) ?? path) !== '';
}

/**
 * The last pattern that matches the file decides. So unlike in Git, `/*` followed by `!/apps/web/`
 * keeps the files of `apps/web`, although the first pattern excludes `apps`.
 * @param file An absolute path.
 * @param root The root of the repository.
 * @param sourcePatterns The text of `spec.ignore`, whose patterns come last.
 */
export function isExcluded(file: string, root: string, sourcePatterns: string): boolean {
  // A symbolic link can lead out of the repository. The caller's rendering reports that.
  if (!isInside(root, file)) return false;
  if (isBehindLink(file, root)) return true;
  const patterns = [...readPatterns(dirname(file), root), ...parsePatterns(sourcePatterns, root)];
  if (patterns.length === 0) return isExcludedByDefault(file, root);
  const decisive = patterns.findLast((it) => it.matches(file));
  return decisive !== undefined && !decisive.isNegated;
}

/** Returns the error for a path that is needed, but that Flux would not find. */
export function describeExclusion(path: string, repository: SourceResolver): NotRendered {
  if (isBehindLink(path, repository.root)) {
    const message = `Flux does not find ${repository.describe(path)}, because its artifacts have no symbolic links`;
    return new NotRendered(message, { type: 'missing-path', message, severity: 'error' });
  }
  const cause = isExcludedByDefault(path, repository.root)
    ? "Flux's default list"
    : '.sourceignore or spec.ignore';
  const message = `${cause} excludes ${repository.describe(path)}`;
  return new NotRendered(message, { type: 'missing-path', message });
}
