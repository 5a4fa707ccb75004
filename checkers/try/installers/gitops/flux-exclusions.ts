// Decides which files of a repository Flux never reads. A `.sourceignore` file in any directory and
// the GitRepository's `spec.ignore` list them, in the format of `.gitignore`.
// https://fluxcd.io/flux/components/source/gitrepositories/#excluding-files
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ignore from 'ignore';
import { fallBackOnError } from '../../../command.js';
import { isInside, portablePath } from '../../input/repository-root.js';

/** One line, such as `*.bak` or `!/apps/`. */
interface Rule {
  /** Whether the line starts with `!`, which includes the matching files again. */
  readonly isNegated: boolean;
  readonly matches: (file: string) => boolean;
}

/** @param directory The directory to which the patterns are relative. */
function parseRules(text: string, directory: string): Rule[] {
  const lines = text.split('\n').map((line) => line.trimEnd());
  return lines.map((line) => {
    const isNegated = line.startsWith('!');
    // A comment or an empty line matches nothing.
    const pattern = ignore({ ignorecase: false }).add(isNegated ? line.slice(1) : line);
    return { isNegated, matches: (file) => pattern.ignores(portablePath(directory, file)) };
  });
}

/** Reads each `.sourceignore` on the way from `root` down to `directory`, in that order. */
function readRules(directory: string, root: string): Rule[] {
  const parent = dirname(directory);
  const hasParent = parent !== directory && isInside(root, parent);
  const inherited = hasParent ? readRules(parent, root) : [];
  const text = fallBackOnError('', () => readFileSync(join(directory, '.sourceignore'), 'utf8'));
  return [...inherited, ...parseRules(text, directory)];
}

/**
 * The last rule that matches the file decides. So unlike in Git, `/*` followed by `!/apps/web/`
 * keeps the files of `apps/web`, although the first rule excludes `apps`.
 * @param file An absolute path.
 * @param root The root of the repository.
 * @param sourcePatterns The text of `spec.ignore`, whose rules come last.
 */
export function isExcluded(file: string, root: string, sourcePatterns: string): boolean {
  // A symbolic link can lead out of the repository. The caller's rendering reports that.
  if (!isInside(root, file)) return false;
  const rules = [...readRules(dirname(file), root), ...parseRules(sourcePatterns, root)];
  const decisive = rules.findLast((rule) => rule.matches(file));
  return decisive !== undefined && !decisive.isNegated;
}
