// Parses the patterns of --ignore, and matches them against findings. A finding that matches is
// accepted, so it does not fail the run.
//
//   unknown-field                every finding with that code
//   unknown-field:deploy/web     those of the Deployment `web`
//   unknown-field:apps/legacy    those in that file or directory
//
// The text after the colon is the pattern's "path", whether it names an object or a file.
//
// Instead of a code, a pattern may start with a rule of the command `try`, such as
// `image-not-matched`. One list of patterns thus serves both commands.
import { diagnosticCodes } from '../../client/diagnostics/codes.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import {
  compileWildcards,
  isObjectPath,
  pathsOf,
  splitIgnorePattern,
  withDirectories,
} from '../ignore-pattern.ts';
import { isInside, portablePath } from '../repository/files/root.ts';
import { isKustomizationFile } from '../repository/kustomize/program.ts';
import { sharedMistakes, type SharedRuleName } from '../shared-mistakes.ts';
import { isDeliveryKind } from './deployed/misspellings.ts';
import type { Finding } from './findings/finding.ts';
import type { Diagnostic } from './types.ts';

export interface IgnoreContext {
  /** The directory to which the path of a pattern is relative. */
  readonly directory: string;
  /** Returns kubectl's other names for a kind, such as `deploy` for Deployment. */
  readonly aliasesOf: (kind: string) => string[];
  /** Whether a word is a built-in kind, or one of kubectl's names for it. */
  readonly isKind: (word: string) => boolean;
}

export interface IgnorePattern {
  /** The pattern as the user has written it. */
  readonly text: string;
  matches(finding: Finding, context: IgnoreContext): boolean;
}

/**
 * These codes are about files and builds. In a pattern that starts with one, such as
 * `not-built:deploy/web`, the path names a file or a directory even if it looks like an object.
 */
const codesAboutFiles: ReadonlySet<string> = new Set([
  'not-built',
  'build-failed',
  'missing-file',
  'load-restriction',
  'no-effect',
  'literal-env-value',
  'undefined-variable',
]);

type FindingTest = (finding: Finding) => boolean;

/**
 * Narrows the findings of a code to those that a rule of `try` means. For example, the code
 * `no-effect` covers any useless edit, but the rule `image-not-matched` covers only a field such as
 * `images[0].name`. `() => true` says that the rule and the code mean the same.
 */
const isSharedMistake: Readonly<Record<SharedRuleName, FindingTest>> = {
  'image-not-matched': ({ diagnostic: { file, field = '' } }) =>
    isKustomizationFile(file) && /^images\[/i.test(field),
  'too-large-for-apply': () => true,
  'kubernetes-version': () => true,
  // The rule means the warning about a typo in a Flux or Argo CD object whose CRD is unknown. If
  // the CRD is known, the typo is an error, which `misspelled-field` accepts in neither command.
  'misspelled-field': ({ diagnostic: { object, severity } }) =>
    severity === 'warning' && object !== undefined && isDeliveryKind(object),
  'variable-not-expanded': () => true,
  // The rule is about the `path` of a Flux or Argo CD object. A file that is missing from a
  // kustomization has the same code, but no object.
  'missing-path': ({ diagnostic }) => diagnostic.object !== undefined,
  'missing-configmap': ({ facts }) => facts.includes('refers-to-configmap'),
  'missing-secret': ({ facts }) => facts.includes('refers-to-secret'),
  'missing-key': ({ facts }) => facts.includes('refers-to-key'),
};

/**
 * Parses `CODE`, `CODE:PATH`, `CODE:KIND/NAME` or `CODE:KIND/NAMESPACE/NAME`.
 * @throws Error with the reason.
 */
export function parseIgnorePattern(text: string): IgnorePattern {
  const { name, path } = splitIgnorePattern(text);
  const matchesCode = parseCodeOrRule(name);
  if (path === undefined) return { text, matches: matchesCode };
  if (path === '')
    throw new Error('expected CODE, CODE:PATH, CODE:KIND/NAME or CODE:KIND/NAMESPACE/NAME');
  // `CODE:.` covers the whole directory. It needs a case of its own, because `listTargets` yields
  // `apps` and `apps/web.yaml`, but never `.`.
  if (path === '.' || path === './')
    return {
      text,
      matches: (finding, { directory }) =>
        matchesCode(finding) && isInside(directory, finding.diagnostic.file),
    };
  const wildcards = compileWildcards(path);
  return {
    text,
    matches: (finding, context) =>
      matchesCode(finding) &&
      listTargets(finding.diagnostic, { name, path }, context).some((it) => wildcards.test(it)),
  };
}

/**
 * Returns the texts that a pattern's path may match. Object paths look like `deploy/web`. File
 * paths are the diagnostic's file and its parent directories, such as `apps/web.yaml` and `apps`.
 */
function listTargets(
  { code, file, object }: Diagnostic,
  pattern: { readonly name: string; readonly path: string },
  context: IgnoreContext,
): string[] {
  const filePaths = withDirectories(portablePath(context.directory, file));
  // The caller has matched `pattern.name`, so it is either the code or a rule of `try`. After a
  // rule, the path may name an object as it does in `try`, even for one of `codesAboutFiles`.
  const startsWithCode = pattern.name === code;
  if (codesAboutFiles.has(code) && (startsWithCode || object === undefined)) return filePaths;
  const objectPaths = object === undefined ? [] : pathsOf(object, context.aliasesOf(object.kind));
  return namesObject(pattern.path, context) ? objectPaths : [...objectPaths, ...filePaths];
}

function parseCodeOrRule(name: string): FindingTest {
  const codes = Object.keys(diagnosticCodes);
  if (codes.includes(name)) return ({ diagnostic }) => diagnostic.code === name;
  const shared = sharedMistakes.find(({ rule }) => rule === name);
  if (shared !== undefined)
    return (it) => it.diagnostic.code === shared.code && isSharedMistake[shared.rule](it);
  const advice = didYouMean(name, codes) || `; the codes are ${codes.join(', ')}`;
  throw new Error(`unknown code ${JSON.stringify(name)}${advice}`);
}

/**
 * Whether a pattern's path can only mean objects. `deploy/*` means all Deployments, and must not
 * also accept a directory named `deploy`. The paths `./deploy/*` and `deploy/web.yaml` mean files.
 */
function namesObject(path: string, { isKind }: IgnoreContext): boolean {
  const [kind = ''] = path.split('/');
  const isFileName = /\.(?:ya?ml|json)$/i.test(path);
  return isObjectPath(path) && !isFileName && (kind.includes('*') || isKind(kind));
}
