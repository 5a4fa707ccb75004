// The patterns of --ignore, which accept the diagnostics of a code: all of them, those of an
// object, or those in a file or a directory.
import { diagnosticCodes, type Diagnostic } from '../../client/diagnostics/diagnostic.js';
import { didYouMean } from '../../runtime/suggest.js';
import {
  compileWildcards,
  isObjectPath,
  pathsOf,
  splitIgnorePattern,
  withDirectories,
} from '../ignore-pattern.js';
import { isInside, portablePath } from '../repository/files/root.js';

export interface IgnoreContext {
  /** The directory to which the path of a pattern is relative. */
  readonly directory: string;
  readonly aliasesOf: (kind: string) => string[];
  /** Whether a word is a built-in kind, or one of kubectl's names for it. */
  readonly isKind: (word: string) => boolean;
}

export interface IgnorePattern {
  /** The pattern as the user has written it. */
  readonly text: string;
  matches(diagnostic: Diagnostic, context: IgnoreContext): boolean;
}

/** These diagnostics have no object, so a pattern always names their file or a directory above it. */
const codesWithPath: ReadonlySet<string> = new Set([
  'not-built',
  'build-failed',
  'missing-file',
  'load-restriction',
  'no-effect',
  'literal-env-value',
  'undefined-variable',
]);

/** @throws Error with the reason. */
export function parseIgnorePattern(text: string): IgnorePattern {
  const { name, path } = splitIgnorePattern(text);
  const codes = Object.keys(diagnosticCodes);
  if (!codes.includes(name)) {
    const advice = didYouMean(name, codes) || `; the codes are ${codes.join(', ')}`;
    throw new Error(`unknown code ${JSON.stringify(name)}${advice}`);
  }
  if (path === undefined) return { text, matches: ({ code }) => code === name };
  if (path === '')
    throw new Error('expected CODE, CODE:PATH, CODE:KIND/NAME or CODE:KIND/NAMESPACE/NAME');
  if (path === '.' || path === './')
    return {
      text,
      matches: ({ code, file }, { directory }) => code === name && isInside(directory, file),
    };
  const pattern = compileWildcards(path);
  const listPaths = ({ file, object }: Diagnostic, context: IgnoreContext): string[] => {
    const files = withDirectories(portablePath(context.directory, file));
    if (codesWithPath.has(name)) return files;
    const objects = object === undefined ? [] : pathsOf(object, context.aliasesOf(object.kind));
    return namesObject(path, context) ? objects : [...objects, ...files];
  };
  return {
    text,
    matches: (diagnostic, context) =>
      diagnostic.code === name && listPaths(diagnostic, context).some((it) => pattern.test(it)),
  };
}

/** `deploy/*` means Deployments, and must not also accept a directory. `./deploy/*` means that. */
function namesObject(path: string, { isKind }: IgnoreContext): boolean {
  const [kind = ''] = path.split('/');
  return (
    isObjectPath(path) && !/\.(?:ya?ml|json)$/i.test(path) && (kind.includes('*') || isKind(kind))
  );
}
