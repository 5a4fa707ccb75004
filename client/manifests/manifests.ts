// Reads the manifests that -f names, and determines which API object each one addresses.
import { basename, dirname } from 'node:path';
import { checkName, type ServedResource } from '../rest-mapper.ts';
import { inApplyOrder } from '../apply/apply-order.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import type { Json, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { ManifestBudget } from '../../apiserver/apimachinery/manifest-budget.ts';
import {
  decodeText,
  describeSource,
  ManifestError,
  readDocumentsWithText,
  toManifests,
  type DocumentWithText,
  type SourceManifest,
} from '../../apiserver/apimachinery/manifest-reader.ts';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import { findEncodingError } from '../../apiserver/apimachinery/text-encoding.ts';
import { valueAt } from '../../apiserver/apimachinery/field-accessors.ts';
import type { Diagnostic } from '../diagnostics/diagnostic.ts';
import { describeDiagnostic } from '../diagnostics/render.ts';
import { quoteArgument } from '../../runtime/shell/terminal-shell.ts';

export interface ManifestSet {
  /** The objects of all valid files, in the order in which to apply them. */
  readonly manifests: readonly SourceManifest[];
  /** One error for each invalid file. Such a file contributes no objects. */
  readonly errors: readonly ManifestError[];
}

export interface ManifestLocations {
  /** Files, directories or URLs, separated by commas, or `-` for standard input. */
  readonly filename?: string | undefined;
  readonly recursive?: boolean | undefined;
}

type NamedBytes = [name: string, bytes: Uint8Array];

/** Where the files come from. local-manifests.ts reads those of this machine. */
export interface ManifestInputs {
  readonly exists: (path: string) => boolean;
  /** Yields the files that one argument of -f names. Throws if it names none. */
  readonly read: (
    argument: string,
    recursive: boolean,
  ) => AsyncIterable<NamedBytes> | Iterable<NamedBytes>;
  /** Yields the files in the directories that `read` does not enter, such as node_modules. */
  readonly readSkipped?: ManifestInputs['read'];
  readonly onWarning: (text: string, diagnostic?: Diagnostic) => void;
  /**
   * Rejects a file of which kubectl silently loses a part: an object before a missing `---`, or the
   * characters of a value that is not UTF-8.
   */
  readonly rejectsLostContent?: boolean;
  /** Rejects a file that has lost an object. Default: `rejectsLostContent`. */
  readonly rejectsMergedObjects?: boolean;
  /** Receives the location of each document in which one object may have overwritten another. */
  readonly onMergedDocument?: (source: string) => void;
}

/** Returns the arguments of -f. The name of an existing file may contain a comma. */
export const splitFilename = (filename: string, inputs: ManifestInputs): string[] =>
  inputs.exists(filename) ? [filename] : filename.split(',');

/** Throws if a path does not exist, or if the files are valid but hold no objects. */
export async function readManifestSet(
  { filename, recursive = false }: ManifestLocations,
  inputs: ManifestInputs,
): Promise<ManifestSet> {
  if (filename === undefined) throw new UsageError('name the manifests with -f FILE, DIR or -');
  // All files are measured before the first is parsed, so that too many are refused at once.
  const budget = new ManifestBudget();
  const contents: NamedBytes[] = [];
  for (const argument of splitFilename(filename, inputs)) {
    if (argument === '') throw new UsageError('a file name given with -f may not be empty');
    for await (const [name, bytes] of inputs.read(argument, recursive)) {
      budget.addFile(name, bytes);
      contents.push([name, bytes]);
    }
  }
  const files: SourceManifest[][] = [];
  const errors: ManifestError[] = [];
  for (const [name, bytes] of contents) {
    try {
      files.push(await readManifestFile([name, bytes], inputs, budget));
    } catch (error) {
      if (!(error instanceof ManifestError)) throw error;
      error.file = name;
      errors.push(error);
    }
  }
  const manifests = inApplyOrder(files.flat());
  if (manifests.length + errors.length === 0) throw new UsageError(`no objects in ${filename}`);
  return { manifests, errors };
}

async function readManifestFile(
  [name, bytes]: NamedBytes,
  inputs: ManifestInputs,
  budget: ManifestBudget,
): Promise<SourceManifest[]> {
  const directory = quoteArgument(dirname(name));
  const advice = `${name}: a kustomization is not a manifest; render it with \`kubectl kustomize ${directory}\` and pipe the output to -f -`;
  let manifests: SourceManifest[];
  try {
    const warnings: string[] = [];
    const documents = readDocumentsWithText(bytes, name, (it) => warnings.push(it), budget);
    if (warnings.length > 0 && inputs.rejectsLostContent === true)
      rejectReplacedCharacters([name, bytes], documents);
    for (const warning of warnings) inputs.onWarning(warning);
    manifests = documents.flatMap((document) => locateManifests(document, name));
    for (const document of documents)
      if (document.parsed.overwritesKeys) await warnOfRepeatedKeys(document, name, inputs);
  } catch (cause) {
    if (cause instanceof ManifestError && basename(name) === 'Chart.yaml') {
      throw new ManifestError(
        `${cause.message}; if this is a Helm chart, render it with \`helm template ${directory}\` and pipe the output to -f -`,
        { cause, line: cause.line },
      );
    }
    // A kustomization does not need to state its apiVersion and kind.
    if (/^kustomization(?:\.ya?ml)?$/i.test(basename(name)))
      throw new ManifestError(advice, { cause });
    if (!(cause instanceof ManifestError)) throw cause;
    throw (await import('./manifest-errors.ts')).describeReadError(cause, name, decodeText(bytes));
  }
  if (manifests.some(({ object }) => object.apiVersion.startsWith('kustomize.config.k8s.io/')))
    throw new ManifestError(advice);
  return manifests;
}

/** Invalid bytes in a comment are harmless. */
function rejectReplacedCharacters(
  [name, bytes]: NamedBytes,
  documents: readonly DocumentWithText[],
): void {
  const invalid = findEncodingError(bytes, decodeText(bytes));
  if (invalid === undefined) return;
  if (!documents.some(({ value }) => stringifyJson(value).includes('\ufffd'))) return;
  throw new ManifestError(`${name}, line ${invalid.line}: ${invalid.reason}`, {
    line: invalid.line,
  });
}

/** As in kubectl, the last value of a repeated key counts. */
async function warnOfRepeatedKeys(
  { parsed, document, line }: DocumentWithText,
  name: string,
  {
    onWarning,
    onMergedDocument,
    rejectsLostContent,
    rejectsMergedObjects = rejectsLostContent,
  }: ManifestInputs,
): Promise<void> {
  const { Locator } = await import('../diagnostics/locator.ts');
  const locator = new Locator(name, parsed);
  if (rejectsMergedObjects === true && locator.mergesObjects) {
    throw new ManifestError(
      `${describeSource(name, { document, line })}: one object overwrites another; separate documents with "---", and start each item of a List with "-"`,
      { line },
    );
  }
  if (locator.mayMergeObjects) onMergedDocument?.(describeSource(name, { document, line }));
  for (const diagnostic of locator.findRepeatedKeys().diagnostics) {
    const source = describeSource(name, {
      document,
      line: diagnostic.range?.line ?? parsed.firstLine,
    });
    onWarning(`${source}: ${describeDiagnostic(diagnostic)}`, {
      ...diagnostic,
      severity: 'warning',
    });
  }
}

function locateManifests(
  { value, document, line, parsed }: DocumentWithText,
  name: string,
): SourceManifest[] {
  let manifests: SourceManifest[];
  try {
    manifests = toManifests(value, describeSource(name, { document, line }));
  } catch (cause) {
    throw cause instanceof ManifestError
      ? new ManifestError(cause.message, { cause, line })
      : cause;
  }
  const items = valueAt(value, ['items']);
  const position = { file: name, line: items === undefined ? line : undefined };
  manifests = manifests.map((manifest) => ({ ...manifest, position }));
  // In nested lists, the index of an object is not that of an item.
  if (Array.isArray(items) && items.length !== manifests.length) return manifests;
  return manifests.map((manifest, index) => ({
    ...manifest,
    origin: {
      file: name,
      document,
      line,
      parsed,
      path: items === undefined ? [] : ['items', index],
    },
  }));
}

/** Returns the object's name. Throws if it is missing or cannot be part of a URL path. */
export function nameOf({ metadata }: KubeObject): string {
  const name = stringField(metadata.name, 'name');
  checkName(name);
  return name;
}

/**
 * Returns the namespace to use for an object, or undefined for a cluster-scoped one. Throws if the
 * manifest contradicts -n.
 */
export function namespaceOf(
  { metadata }: KubeObject,
  resource: Pick<ServedResource, 'namespaced'>,
  namespaces: { readonly flag: string | undefined; readonly context: string },
): string | undefined {
  const declared = stringField(metadata.namespace, 'namespace');
  if (!resource.namespaced) return undefined;
  const { flag, context } = namespaces;
  if (declared === '') return flag ?? context;
  if (flag !== undefined && flag !== declared) {
    throw new UsageError(
      `the namespace from the provided object "${declared}" does not match the namespace "${flag}". ` +
        `You must pass '--namespace=${declared}' to perform this operation.`,
    );
  }
  return declared;
}

function stringField(value: Json | undefined, field: string): string {
  if (value === undefined || value === null) return '';
  if (typeof value !== 'string') throw new UsageError(`metadata.${field} must be a string`);
  return value;
}

/** The suffix of a result line in each --dry-run mode, as kubectl prints it. */
export const dryRunSuffixes = { none: '', client: ' (dry run)', server: ' (server dry run)' };
