// Reads the manifests that -f names, and determines which API object each one addresses.
import { basename, dirname } from 'node:path';
import { checkName, type ServedResource } from '../rest-mapper.js';
import { inApplyOrder } from '../apply/apply-order.js';
import { UsageError } from '../../runtime/flag-parser.js';
import type { Json, KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import {
  decodeText,
  describeSource,
  ManifestError,
  readDocuments,
  toManifests,
  type SourceDocument,
  type SourceManifest,
} from '../../apiserver/apimachinery/manifest-reader.js';
import { valueAt } from '../../apiserver/apimachinery/field-accessors.js';
import { findFieldLine } from '../../apiserver/apimachinery/yaml/field-line.js';
import { quoteArgument } from '../../runtime/shell/terminal-shell.js';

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

/** Where the files come from. local-manifests.ts reads those of this machine. */
export interface ManifestInputs {
  readonly exists: (path: string) => boolean;
  /** Yields the files that one argument of -f names. Throws if it names none. */
  readonly read: (
    argument: string,
    recursive: boolean,
  ) => AsyncIterable<[name: string, bytes: Uint8Array]>;
  readonly onWarning: (text: string) => void;
}

/** Throws if a path does not exist, or if the files are valid but hold no objects. */
export async function readManifestSet(
  { filename, recursive = false }: ManifestLocations,
  inputs: ManifestInputs,
): Promise<ManifestSet> {
  if (filename === undefined) throw new UsageError('name the manifests with -f FILE, DIR or -');
  const files: SourceManifest[][] = [];
  const errors: ManifestError[] = [];
  // The name of an existing file may contain a comma.
  for (const argument of inputs.exists(filename) ? [filename] : filename.split(',')) {
    if (argument === '') throw new UsageError('a file name given with -f may not be empty');
    for await (const [name, bytes] of inputs.read(argument, recursive)) {
      try {
        files.push(readManifestFile(bytes, name, inputs));
      } catch (error) {
        if (!(error instanceof ManifestError)) throw error;
        error.file = name;
        errors.push(error);
      }
    }
  }
  const manifests = inApplyOrder(files.flat());
  if (manifests.length + errors.length === 0) throw new UsageError(`no objects in ${filename}`);
  return { manifests, errors };
}

function readManifestFile(
  bytes: Uint8Array,
  name: string,
  { onWarning }: ManifestInputs,
): SourceManifest[] {
  const directory = quoteArgument(dirname(name));
  const advice = `${name}: a kustomization is not a manifest; render it with \`kubectl kustomize ${directory}\` and pipe the output to -f -`;
  let manifests: SourceManifest[];
  try {
    const documents = readDocuments(bytes, name, onWarning);
    manifests = documents.flatMap((document, index) =>
      locateManifests(document, bytes, name, documents[index + 1]?.line),
    );
  } catch (cause) {
    if (cause instanceof ManifestError && basename(name) === 'Chart.yaml') {
      throw new ManifestError(
        `${cause.message}; if this is a Helm chart, render it with \`helm template ${directory}\` and pipe the output to -f -`,
        { cause, line: cause.line },
      );
    }
    // A kustomization does not need to state its apiVersion and kind.
    if (!/^kustomization(?:\.ya?ml)?$/i.test(basename(name))) throw cause;
    throw new ManifestError(advice, { cause });
  }
  if (manifests.some(({ object }) => object.apiVersion.startsWith('kustomize.config.k8s.io/')))
    throw new ManifestError(advice);
  return manifests;
}

/** Returns the objects of the document that ends before `endLine`. */
function locateManifests(
  { value, document, line }: SourceDocument,
  bytes: Uint8Array,
  name: string,
  endLine = Infinity,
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
    locate: (path) => {
      if (path.length === 0) return { source: manifest.source, line };
      const lines = decodeText(bytes).split(/\r{0,2}\n|\r/);
      const text = `${lines.slice(line - 1, endLine - 1).join('\n')}\n`;
      const found = findFieldLine(
        text,
        line,
        items === undefined ? path : ['items', index, ...path],
      );
      if (found === undefined) return { source: manifest.source, line };
      return { source: describeSource(name, { document, line: found }), line: found };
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
  resource: ServedResource,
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
