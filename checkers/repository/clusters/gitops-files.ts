// Finds the files with Flux and Argo CD objects, and the directories that those objects name, from
// their text alone. Only a rendering shows what is delivered, so this decides where to start, and
// what a run on a few files can leave out.
import { closeSync, openSync, readSync } from 'node:fs';
import { basename, posix } from 'node:path';
import { append } from '../../append.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { bootstrapFileName, listGitOpsTypes } from '../model/project-format.js';
import { listGeneratedPaths } from './generated-paths.js';
import { portablePath, resolveInside } from '../files/root.js';
import { parseFields, readText } from '../files/source-files.js';

/** The same buffer serves all files, because most of them are read only for this search. */
const buffer = Buffer.allocUnsafeSlow(1 << 16);

function mayHaveGitOpsObject(file: string): boolean {
  const descriptor = openSync(file, 'r');
  try {
    const bytes = buffer.subarray(0, readSync(descriptor, buffer, 0, buffer.length, 0));
    const isUtf16 = bytes[0] === 0xff || bytes[0] === 0xfe;
    const isWhole = bytes.length < buffer.length;
    return !isWhole || isUtf16 || bytes.includes('fluxcd.') || bytes.includes('argoproj.io/');
  } finally {
    closeSync(descriptor);
  }
}

/** Matches a variable of Flux, or an expression in the template of an ApplicationSet. */
export const variable = /\$\{[^}]*\}|\{\{.*?\}\}/;
/** Captures the value of each `path`. That of a JSON patch does no harm, because no file has it. */
const pathField = /\bpath["']?\s*:\s*["']?((?:\$\{[^}]*\}|\{\{.*?\}\}|[^\s"',}])+)/g;

/** A delivery with none of these fields adds no field to an object, apart from a namespace. */
export const completingField = /\b(?:patches|components)["']?\s*:/;

/** Whether a path has the parts, with some text between each two. A regular expression would backtrack. */
function matchesParts(path: string, [first = '', ...rest]: readonly string[]): boolean {
  if (!path.startsWith(first)) return false;
  const last = rest.pop() ?? '';
  let end = first.length;
  for (const part of rest) {
    const start = path.indexOf(part, end + 1);
    if (start < 0) return false;
    end = start + part.length;
  }
  return path.endsWith(last) && path.length - last.length > end;
}

/** All paths are real ones. */
export class GitOpsFiles {
  readonly deliveries = new Set<string>();
  readonly releases = new Set<string>();
  readonly sources = new Set<string>();
  readonly #root: string;
  /** The files that name each path, which is relative to the root. */
  readonly #filesByPath = new Map<string, string[]>();
  /** The paths with a variable or a template, which matches any name. */
  readonly #patterns: { readonly file: string; readonly parts: readonly string[] }[] = [];
  #mayAddFields = false;

  constructor(root: string, files: readonly string[], unsavedTexts: ReadonlyMap<string, string>) {
    this.#root = root;
    for (const name of files) {
      if (!fallBackOnError(false, () => mayHaveGitOpsObject(name))) continue;
      const file = resolveInside(root, name);
      if (file !== undefined) this.#add(file, unsavedTexts.get(file) ?? readText(file));
    }
  }

  #add(file: string, text: string): void {
    for (const type of listGitOpsTypes(text)) this[type].add(file);
    if (!this.deliveries.has(file)) return;
    this.#mayAddFields ||= completingField.test(text);
    const sets = text.includes('ApplicationSet') ? parseFields(file, text) : [];
    for (const [, written = ''] of text.matchAll(pathField))
      for (const path of listGeneratedPaths(written, sets)) this.#addPath(file, path);
  }

  #addPath(file: string, written: string): void {
    const path = posix.normalize(`/${written}/`).slice(1, -1);
    const parts = path.split(variable);
    if (parts.length === 1) append(this.#filesByPath, path, file);
    else this.#patterns.push({ file, parts });
  }

  /** Returns the files that name a path or a directory above it. */
  listFilesNaming(path: string, { includesRoot = true } = {}): string[] {
    const names = portablePath(this.#root, path).split('/');
    const paths = names.map((_, index) => names.slice(0, index + 1).join('/'));
    if (includesRoot) paths.push('');
    return paths.flatMap((each) => [
      ...(this.#filesByPath.get(each) ?? []),
      ...this.#patterns.filter(({ parts }) => matchesParts(each, parts)).map(({ file }) => file),
    ]);
  }

  /** Whether `flux bootstrap` has written the start of a cluster here, from which all else is delivered. */
  get isBootstrapped(): boolean {
    return [...this.deliveries].some((file) => basename(file) === bootstrapFileName);
  }

  /** Whether any delivery has patches or components. */
  get mayAddFields(): boolean {
    return this.#mayAddFields;
  }
}
