// The patterns of --ignore, which accept the diagnostics of a code: all of them, those of an
// object, or those in a file or a directory.
import { diagnosticCodes } from '../../client/diagnostics/codes.js';
import { didYouMean } from '../../runtime/suggest.js';
import {
  compileWildcards,
  isObjectPath,
  pathsOf,
  splitIgnorePattern,
  withDirectories,
} from '../ignore-pattern.js';
import { isInside, portablePath } from '../repository/files/root.js';
import { isKustomizationFile } from '../repository/kustomize/program.js';
import { sharedMistakes, type SharedRuleName } from '../shared-mistakes.js';
import { isDeliveryKind } from './deployed/misspellings.js';
import type { Finding } from './findings/finding.js';
import type { Diagnostic } from './types.js';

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

/** After one of these codes, the text behind the colon is always a path, and never an object. */
const codesWithPath: ReadonlySet<string> = new Set([
  'not-built',
  'build-failed',
  'missing-file',
  'load-restriction',
  'no-effect',
  'literal-env-value',
  'undefined-variable',
]);

type FindingTest = (finding: Finding) => boolean;

/** A code may cover more mistakes than its rule in `try`. Each test picks the one that they share. */
const isSharedMistake: Readonly<Record<SharedRuleName, FindingTest>> = {
  'image-not-matched': ({ diagnostic: { file, field = '' } }) =>
    isKustomizationFile(file) && /^images\[/i.test(field),
  'too-large-for-apply': () => true,
  'kubernetes-version': () => true,
  // If the delivery's CRD is known, the same field is an error, and `try` does not accept it either.
  'misspelled-field': ({ diagnostic: { object, severity } }) =>
    severity === 'warning' && object !== undefined && isDeliveryKind(object),
  'variable-not-expanded': () => true,
  // A file that a kustomization lacks is reported without an object.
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
  const hasName = parseName(name);
  if (path === undefined) return { text, matches: hasName };
  if (path === '')
    throw new Error('expected CODE, CODE:PATH, CODE:KIND/NAME or CODE:KIND/NAMESPACE/NAME');
  if (path === '.' || path === './')
    return {
      text,
      matches: (finding, { directory }) =>
        hasName(finding) && isInside(directory, finding.diagnostic.file),
    };
  const pattern = compileWildcards(path);
  const listPaths = ({ code, file, object }: Diagnostic, context: IgnoreContext): string[] => {
    const files = withDirectories(portablePath(context.directory, file));
    // A pattern with the name from `try` may name the object, as it does there.
    const mayNameObject = name !== code && object !== undefined;
    if (codesWithPath.has(code) && !mayNameObject) return files;
    const objects = object === undefined ? [] : pathsOf(object, context.aliasesOf(object.kind));
    return namesObject(path, context) ? objects : [...objects, ...files];
  };
  return {
    text,
    matches: (finding, context) =>
      hasName(finding) && listPaths(finding.diagnostic, context).some((it) => pattern.test(it)),
  };
}

/** Parses a code, or the name that `try` has for the same mistake. */
function parseName(name: string): FindingTest {
  const codes = Object.keys(diagnosticCodes);
  if (codes.includes(name)) return ({ diagnostic }) => diagnostic.code === name;
  const shared = sharedMistakes.find(({ rule }) => rule === name);
  if (shared !== undefined)
    return (it) => it.diagnostic.code === shared.code && isSharedMistake[shared.rule](it);
  const advice = didYouMean(name, codes) || `; the codes are ${codes.join(', ')}`;
  throw new Error(`unknown code ${JSON.stringify(name)}${advice}`);
}

/**
 * Whether the text behind the colon starts with a kind. `deploy/*` means all Deployments, and must
 * not also accept a directory named `deploy`. The user writes `./deploy/*` for that directory.
 */
function namesObject(path: string, { isKind }: IgnoreContext): boolean {
  const [kind = ''] = path.split('/');
  return (
    isObjectPath(path) && !/\.(?:ya?ml|json)$/i.test(path) && (kind.includes('*') || isKind(kind))
  );
}
