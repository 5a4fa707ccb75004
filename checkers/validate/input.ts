// An input is one thing that `validate` checks: a file, a stream, or an object of a build.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import {
  decodeText,
  findEncodingError,
  hasUtf8Bom,
} from '../../apiserver/apimachinery/text-encoding.js';
import { checkFile, type FileOptions } from '../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../client/diagnostics/diagnostic.js';
import { emptyResult, type FileResult } from '../../client/diagnostics/file-result.js';
import type { KindCatalog, KindName } from '../../client/diagnostics/kind-catalog.js';
import { isError } from '../../client/diagnostics/problem.js';
import { maxFileBytes } from '../repository/files/source-files.js';
import type { FoundDiagnostic, WithFacts } from './findings/facts.js';

export const stdinName = '<stdin>';

/** The options that come from the run, and not from the role of an input. */
export type RunOptions = Pick<
  FileOptions,
  'skipsKind' | 'cache' | 'checkWithoutSchema' | 'mayBeFilledIn' | 'locate'
>;

export type ObjectName = NonNullable<Diagnostic['object']>;

/** Its `facts` hold for all its findings. */
export interface Input extends WithFacts {
  /** The file, as the report names it. */
  readonly name: string;
  /**
   * How the report counts it. The objects of an `incomplete` one may lack fields. A `kustomize`
   * input has only findings about a kustomization or a chart, its build, or the text of its files.
   */
  readonly role: 'complete' | 'incomplete' | 'kustomize' | 'chart-template' | 'other';
  /** The kustomization in whose build the input was found. */
  readonly root?: string;
  /** The values file or the object with which a chart was rendered. */
  readonly chartCase?: string | undefined;
  /** Whether Helm has rendered the input. */
  readonly isChartOutput?: boolean;
  /** The name of a built object in its own file, or in the entry that generates it. */
  readonly writtenName?: string | undefined;
  /** Identifies an object in its file, so that it counts once however many roots build it. */
  readonly objectId?: string;
  /** Whether the object is written outside the repository, so that no position identifies it. */
  readonly isExternal?: boolean;
  /** A failed build is not reported if one of these files has an error that makes builds fail. */
  readonly explainedBy?: ReadonlySet<string>;
  /** It runs again if a schema is loaded later. @throws Error if the file cannot be read. */
  readonly check: (catalog: KindCatalog, options: RunOptions) => FileResult;
  /** Whether the check of an `incomplete` file has found that nothing can complete its objects. */
  readonly hasOnlyCompleteObjects?: () => boolean;
  /** Why it is `incomplete`. The text follows "because". */
  readonly incompleteReason?: string;
  /** The unrendered delivery whose edits may complete its objects. */
  readonly completingDelivery?: string | undefined;
  /** The real paths of the roots or the file, of which a cluster must deploy one to get it. */
  readonly deployedAs?: readonly string[];
  /** Whether the check has left out the error of a value that a build may replace. */
  readonly hasOverriddenErrors?: () => boolean;
  /** Returns an object's name in each root or delivery. For a postponed build, it is an estimate. */
  readonly listBuiltNames?: (written: ObjectName) => ObjectName[];
  /** Finds the positions of the last check's mistakes, if that needs further renderings. */
  readonly place?: (result: FileResult, catalog: KindCatalog) => Promise<FileResult>;
  /** Checks a built object as its own file has it. */
  readonly checkOrigin?: Input['check'];
}

export const qualifiedKindOf = ({ apiVersion, kind }: KindName): string => `${apiVersion}/${kind}`;

export type Results = ReadonlyMap<Input, FileResult>;

export const unrenderedDeliveryReason = 'a delivery that is not rendered may patch this file';

type Content = Uint8Array | 'too-large';

export const skippedInput = (name: string, role: 'chart-template' | 'other'): Input => ({
  name,
  role,
  check: emptyResult,
});

/** @param unsavedText Stands in for the file's content. */
export function fileInput(name: string, own: FileOptions, unsavedText: string | undefined): Input {
  // A pipe cannot be read twice. Files are not kept, to bound the memory.
  let piped: Content | undefined;
  let hasOnlyCompleteObjects = true;
  const isComplete: FileOptions['isComplete'] = (object) => {
    const isWhole = own.isComplete?.(object) === true;
    hasOnlyCompleteObjects &&= isWhole;
    return isWhole;
  };
  let hasOverriddenErrors = false;
  const isOverridden: FileOptions['isOverridden'] = (problem, object) => {
    const isLeftOut = own.isOverridden?.(problem, object) === true;
    hasOverriddenErrors ||= isLeftOut && isError(problem) && problem.code !== 'missing-field';
    return isLeftOut;
  };
  return {
    name,
    role: (own.completeness ?? 'complete') === 'complete' ? 'complete' : 'incomplete',
    check: (catalog, options) => {
      const content =
        unsavedText === undefined
          ? (piped ?? readFile(name, (once) => (piped = once)))
          : toContent(unsavedText);
      return checkContent(name, content, catalog, { ...options, ...own, isComplete, isOverridden });
    },
    hasOnlyCompleteObjects: () => hasOnlyCompleteObjects,
    hasOverriddenErrors: () => hasOverriddenErrors,
  };
}

export async function stdinInput(): Promise<Input> {
  const content = await readStdin();
  return {
    name: stdinName,
    role: 'complete',
    check: (catalog, options) => checkContent(stdinName, content, catalog, options),
  };
}

/** A placeholder alone changes no severity, but a rule may soften an error with any other fact. */
const isPlainError = (diagnostic: FoundDiagnostic): boolean =>
  isError(diagnostic) && (diagnostic.facts ?? []).every((it) => it === 'from-placeholder' || it === 'refers-to-key');

/** The subject of the diagnostics counts as one invalid object if it has a plain error. */
export function resultOf(diagnostics: FoundDiagnostic[]): FileResult {
  const count = Number(diagnostics.some(isPlainError));
  return { ...emptyResult(), diagnostics, objects: count, invalidObjects: count };
}

/** Returns an input for a mistake that has been found already. */
export const findingInput = (diagnostic: Diagnostic, root: string | undefined): Input => ({
  name: diagnostic.file,
  role: 'kustomize',
  ...(root !== undefined && { root }),
  objectId: 'kustomization',
  check: () => resultOf([diagnostic]),
});

const toContent = (text: string): Content =>
  Buffer.byteLength(text) > maxFileBytes ? 'too-large' : Buffer.from(text);

async function readStdin(): Promise<Content> {
  const stdin: AsyncIterable<Buffer> = process.stdin;
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stdin) {
    size += chunk.length;
    if (size > maxFileBytes) return 'too-large';
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function readFile(name: string, onPipeRead: (content: Content) => void): Content {
  const file = openSync(name, 'r');
  try {
    const stats = fstatSync(file);
    if (stats.size > maxFileBytes) return 'too-large';
    // A pipe has no size. The pages of the buffer that are never written take no memory.
    const bytes = Buffer.allocUnsafe(stats.isFile() ? stats.size : maxFileBytes + 1);
    let size = 0;
    while (size < bytes.length) {
      const count = readSync(file, bytes, size, bytes.length - size, null);
      if (count === 0) break;
      size += count;
    }
    const content = size > maxFileBytes ? 'too-large' : bytes.subarray(0, size);
    if (!stats.isFile()) onPipeRead(content);
    return content;
  } finally {
    closeSync(file);
  }
}

function checkContent(
  file: string,
  bytes: Content,
  catalog: KindCatalog,
  options: FileOptions,
): FileResult {
  if (bytes === 'too-large')
    return resultOf([
      {
        file,
        range: { line: 1, column: 1, endColumn: 2 },
        severity: 'error',
        code: 'too-large',
        message: `the file is larger than ${maxFileBytes >> 20} MiB`,
        hint: 'split it, or leave it out with --exclude',
      },
    ]);
  const text = decodeText(bytes);
  const result = checkFile(file, text, catalog, options);
  const invalid = result.objects > 0 ? findEncodingError(bytes, text) : undefined;
  if (invalid === undefined) return result;
  // kubectl replaces invalid bytes unless a BOM declares the file to be UTF-8.
  const severity = hasUtf8Bom(bytes) ? 'error' : 'warning';
  const range = { line: invalid.line, column: 1, endColumn: 2 };
  result.diagnostics.unshift({ file, range, severity, code: 'encoding', message: invalid.reason });
  if (severity === 'error') result.invalidObjects ||= 1;
  return result;
}
