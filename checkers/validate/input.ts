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

/** The options of a check that are the same for all inputs of a run. */
export type RunOptions = Pick<
  FileOptions,
  'skipsKind' | 'cache' | 'checkWithoutSchema' | 'mayBeFilledIn' | 'locate'
>;

export type ObjectName = NonNullable<Diagnostic['object']>;

/** The `facts` of an input apply to each of its findings. */
export interface Input extends WithFacts {
  /** The file, as the report names it. */
  readonly name: string;
  /**
   * How the report counts the input.
   * - `complete`: its objects must have all required fields.
   * - `incomplete`: its objects may lack fields, as those of a patch do.
   * - `findings-only`: it has no objects, only findings such as a failed build.
   * - `chart-template` and `other`: it is not checked.
   */
  readonly role: 'complete' | 'incomplete' | 'findings-only' | 'chart-template' | 'other';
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
  /** Whether the object comes from outside the repository, as from a remote base. */
  readonly isExternal?: boolean;
  /**
   * For a failed build, the files that it reads. If one of them has an error such as broken YAML,
   * the report shows that error instead of the failed build.
   */
  readonly explainedBy?: ReadonlySet<string>;
  /**
   * Checks the input. It is called again if the schema of one of its kinds is loaded later.
   * @throws Error if the file cannot be read.
   */
  readonly check: (catalog: KindCatalog, options: RunOptions) => FileResult;
  /** After `check`, whether no edit targets any object of this `incomplete` file after all. */
  readonly hasOnlyCompleteObjects?: () => boolean;
  /** Why the input is `incomplete`, as a clause that can follow "because". */
  readonly incompleteReason?: string;
  /** The delivery that was not rendered, and whose patches may add the missing fields. */
  readonly completingDelivery?: string | undefined;
  /**
   * The real paths of the input's roots, or of its own file. The input is deployed if a cluster
   * deploys any of them.
   */
  readonly deployedAs?: readonly string[];
  /**
   * After `check`, whether it has left out an error because a patch may replace the faulty value.
   */
  readonly hasOverriddenErrors?: () => boolean;
  /**
   * Returns the names that an object gets in the builds, with their prefixes and namespaces. They
   * are estimates while an editor has postponed a build.
   */
  readonly listBuiltNames?: (written: ObjectName) => ObjectName[];
  /**
   * For a chart's output, moves the diagnostics of `check` to the template or value that causes
   * them.
   */
  readonly place?: (result: FileResult, catalog: KindCatalog) => Promise<FileResult>;
  /** Checks a built object as it is written in its own file, without the patches. */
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

/**
 * Returns the input for a whole file.
 * @param own The options that are specific to this file.
 * @param unsavedText An editor's text, which is checked instead of the file on the disk.
 */
export function fileInput(name: string, own: FileOptions, unsavedText: string | undefined): Input {
  // The content of a pipe is kept for a second check, because it cannot be read twice. A regular
  // file is read again, which bounds the memory.
  let piped: Content | undefined;
  // The two callbacks are wrapped to record their answers, so that an editor can say what was
  // skipped.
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

/** Whether a diagnostic is an error without any fact for which a filter may make it a warning. */
const isPlainError = (diagnostic: FoundDiagnostic): boolean =>
  isError(diagnostic) &&
  (diagnostic.facts ?? []).every((it) => it === 'from-placeholder' || it === 'refers-to-key');

/**
 * Wraps diagnostics that belong to no checked object, such as a failed build. If they include an
 * error, they count as one invalid object, so that no report says "1 error in 0 objects".
 */
export function resultOf(diagnostics: FoundDiagnostic[]): FileResult {
  const count = Number(diagnostics.some(isPlainError));
  return { ...emptyResult(), diagnostics, objects: count, invalidObjects: count };
}

/** Returns an input for a mistake that has been found already. */
export const findingInput = (diagnostic: Diagnostic, root: string | undefined): Input => ({
  name: diagnostic.file,
  role: 'findings-only',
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
