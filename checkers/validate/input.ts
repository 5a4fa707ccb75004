// An input is one thing that `validate` checks: a file, standard input, or one object that
// kustomize or Helm outputs. Its `check` returns the diagnostics, and its other fields tell the
// report where the input comes from. This file defines the type, and creates the inputs that need
// no build.
//
// A "root" is a kustomization that no other includes. A "delivery" is a Flux or Argo CD object that
// applies manifests. An object is "written" in its own file, and "built" in kustomize's output.
import { statSync } from 'node:fs';
import {
  decodeText,
  findEncodingError,
  hasUtf8Bom,
} from '../../apiserver/apimachinery/text-encoding.ts';
import { checkFile, type FileOptions } from '../../client/diagnostics/check-file.ts';
import type { Diagnostic } from '../../client/diagnostics/diagnostic.ts';
import { emptyResult, type FileResult } from '../../client/diagnostics/file-result.ts';
import type { KindCatalog, KindName } from '../../client/diagnostics/kind-catalog.ts';
import { isError } from '../../client/diagnostics/problem.ts';
import {
  InputTooLargeError,
  maxInputBytes,
  readInputFile,
  readInputStream,
} from '../../runtime/files/read-input.ts';
import type { Fact, FoundDiagnostic, WithFacts } from './findings/facts.ts';

export const stdinName = '<stdin>';

/** The options of a check that are the same for all inputs of a run. */
export type RunOptions = Pick<
  FileOptions,
  'skipsKind' | 'cache' | 'checkWithoutSchema' | 'mayBeFilledIn' | 'locate'
>;

export type ObjectName = NonNullable<Diagnostic['object']>;

/**
 * The `facts` of an input are tags such as `installed-by-helm`, which each of its findings gets.
 */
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
  /**
   * Checks the input against the schemas in `catalog`. It is called again if the schema of one of
   * its kinds is loaded later.
   * @throws Error if the file cannot be read.
   */
  readonly check: (catalog: KindCatalog, options: RunOptions) => FileResult;
  /**
   * The files that tell whether a cluster deploys the input, as real paths: the kustomization files
   * of its roots, or else its own file. The input is undeployed if all of these files are. Without
   * any such file, it never counts as undeployed.
   */
  readonly deployedAs?: readonly string[];

  // The following fields are for the result of a build.

  /**
   * The directory of the kustomization whose build has yielded the input, such as `overlays/prod`.
   */
  readonly root?: string;
  /** The object's name before a prefix or suffix is added: `web` for the built `prod-web`. */
  readonly writtenName?: string | undefined;
  /** Identifies an object in its file, so that it counts once however many roots build it. */
  readonly objectId?: string;
  /** Whether the object comes from outside the repository, as from a remote base. */
  readonly isExternal?: boolean;
  /**
   * The files that a failed build reads. If one of them has an error such as broken YAML, the
   * report shows that error instead of the failed build. Other inputs lack this field.
   */
  readonly explainedBy?: ReadonlySet<string>;
  /** Checks a built object as it is written in its own file, without the patches. */
  readonly checkOrigin?: Input['check'];

  // The following fields are for the output of a chart.

  /** Whether Helm has rendered the input. */
  readonly isChartOutput?: boolean;
  /** The source of the values, such as `web/values-prod.yaml` or `HelmRelease shop/web`. */
  readonly chartCase?: string | undefined;
  /**
   * Moves the diagnostics of `check` from Helm's output to the template or value that causes them.
   */
  readonly place?: (result: FileResult, catalog: KindCatalog) => Promise<FileResult>;

  // The following fields are for a file that is checked as written, although patches may change it.

  /** Why the input is `incomplete`, as a clause that can follow "because". */
  readonly incompleteReason?: string;
  /** The delivery that was not rendered, and whose patches may add the missing fields. */
  readonly completingDelivery?: string | undefined;
  /**
   * Whether all required fields were checked although the input is `incomplete`. That is so if
   * `check` has found no object that a patch targets.
   */
  readonly hasOnlyCompleteObjects?: () => boolean;
  /**
   * Whether `check` has left out an error about a value, because a patch may replace that value.
   */
  readonly hasOverriddenErrors?: () => boolean;
  /**
   * Returns the names that an object gets in the builds, with their prefixes and namespaces. They
   * are estimates while an editor has postponed a build.
   */
  readonly listBuiltNames?: (written: ObjectName) => ObjectName[];
}

export const qualifiedKindOf = ({ apiVersion, kind }: KindName): string => `${apiVersion}/${kind}`;

export type Results = ReadonlyMap<Input, FileResult>;

export const unrenderedDeliveryReason = 'a delivery that is not rendered may patch this file';

type Content = Uint8Array | 'too-large';

/** Returns an input for a file that is only counted, such as a template of an unrendered chart. */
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
  // file is read again, so that the run does not hold all files in memory.
  let pipedContent: Content | undefined;
  const readContent = (): Content => {
    if (unsavedText !== undefined) return toContent(unsavedText);
    if (pipedContent !== undefined) return pipedContent;
    const content = readFile(name);
    if (!statSync(name).isFile()) pipedContent = content;
    return content;
  };
  // Two callbacks are wrapped to record their answers, so that an editor can say what was skipped.
  // `isComplete` tells whether an object must have all required fields. `isOverridden` tells
  // whether to leave out a problem that a patch may fix.
  let hasOnlyCompleteObjects = true;
  const isComplete: FileOptions['isComplete'] = (object) => {
    const isWhole = own.isComplete?.(object) === true;
    hasOnlyCompleteObjects &&= isWhole;
    return isWhole;
  };
  let hasOverriddenErrors = false;
  const isOverridden: FileOptions['isOverridden'] = (problem, object) => {
    const isLeftOut = own.isOverridden?.(problem, object) === true;
    // Missing fields do not count, because an editor has a separate message for skipping them.
    const isWrongValue = isError(problem) && problem.code !== 'missing-field';
    hasOverriddenErrors ||= isLeftOut && isWrongValue;
    return isLeftOut;
  };
  return {
    name,
    role: (own.completeness ?? 'complete') === 'complete' ? 'complete' : 'incomplete',
    check: (catalog, options) =>
      checkContent(name, readContent(), catalog, { ...options, ...own, isComplete, isOverridden }),
    hasOnlyCompleteObjects: () => hasOnlyCompleteObjects,
    hasOverriddenErrors: () => hasOverriddenErrors,
  };
}

export async function stdinInput(): Promise<Input> {
  const content = await readInputStream(process.stdin, stdinName).catch(markTooLarge);
  return {
    name: stdinName,
    role: 'complete',
    check: (catalog, options) => checkContent(stdinName, content, catalog, options),
  };
}

/**
 * The facts that leave an error's severity alone. Many others, such as `may-be-supplied`, make
 * findings/filters.ts turn the error into a warning.
 */
const factsThatKeepSeverity: readonly Fact[] = ['from-placeholder', 'refers-to-key'];

/** Whether a diagnostic is an error, and has no fact that could turn it into a warning. */
const isCertainError = (diagnostic: FoundDiagnostic): boolean =>
  isError(diagnostic) && (diagnostic.facts ?? []).every((it) => factsThatKeepSeverity.includes(it));

/**
 * Wraps diagnostics that belong to no checked object, such as a failed build. The result counts one
 * invalid object if `isCertainError` holds for any of them. This keeps a report from saying "1
 * error in 0 objects".
 */
export function resultOf(diagnostics: FoundDiagnostic[]): FileResult {
  const count = Number(diagnostics.some(isCertainError));
  return { ...emptyResult(), diagnostics, objects: count, invalidObjects: count };
}

/**
 * The `objectId` of every `findingInput`. The summary counts each ID once per file, so three
 * errors in one kustomization.yaml or Chart.yaml count as one invalid object. Any text would do.
 */
const sharedFindingId = 'kustomization';

/**
 * Returns an input for a mistake that has been found already, such as a missing resource file.
 * @param root The directory of the kustomization whose build has the mistake, if any.
 */
export const findingInput = (diagnostic: Diagnostic, root: string | undefined): Input => ({
  name: diagnostic.file,
  role: 'findings-only',
  ...(root !== undefined && { root }),
  objectId: sharedFindingId,
  check: () => resultOf([diagnostic]),
});

const toContent = (text: string): Content =>
  Buffer.byteLength(text) > maxInputBytes ? 'too-large' : Buffer.from(text);

function markTooLarge(error: unknown): Content {
  if (error instanceof InputTooLargeError) return 'too-large';
  throw error;
}

function readFile(name: string): Content {
  try {
    return readInputFile(name);
  } catch (error) {
    return markTooLarge(error);
  }
}

/** Checks the size and the encoding of a file, and the objects in its text. */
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
        message: `the file is larger than ${maxInputBytes >> 20} MiB`,
        hint: 'split it, or leave it out with --exclude',
      },
    ]);
  const text = decodeText(bytes);
  const result = checkFile(file, text, catalog, options);
  // The encoding matters only in a file that has Kubernetes objects.
  const invalid = result.objects > 0 ? findEncodingError(bytes, text) : undefined;
  if (invalid === undefined) return result;
  // kubectl replaces invalid bytes, so they get only a warning. If a BOM declares the file to be
  // UTF-8, kubectl rejects them.
  const severity = hasUtf8Bom(bytes) ? 'error' : 'warning';
  const range = { line: invalid.line, column: 1, endColumn: 2 };
  result.diagnostics.unshift({ file, range, severity, code: 'encoding', message: invalid.reason });
  if (severity === 'error') result.invalidObjects ||= 1;
  return result;
}
