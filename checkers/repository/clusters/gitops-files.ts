// Finds the files with Flux and Argo CD objects, and the directories that those objects name, from
// their text alone. Only a rendering shows what is delivered, so this decides where to start, and
// what a run on a few files can leave out.
import { closeSync, openSync, readSync } from 'node:fs';
import { posix } from 'node:path';
import { append } from '../../../runtime/collections/collections.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { listGitOpsTypes } from '../model/project-format.ts';
import { findBootstrap, type Bootstrap } from './bootstrap.ts';
import { listGeneratedPaths } from './generated-paths.ts';
import { portablePath, resolveInside } from '../files/root.ts';
import { parseFields, readText } from '../files/source-files.ts';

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

/** Whether a path has the parts, with some text between each two. A regular expression would backtrack. */
export function matchesParts(path: string, [first = '', ...rest]: readonly string[]): boolean {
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
  readonly #files: readonly string[];
  /** The files that name each path, which is relative to the root. */
  readonly #filesByPath = new Map<string, string[]>();
  /** The paths with a variable or a template, which matches any name. */
  readonly #patterns: { readonly file: string; readonly parts: readonly string[] }[] = [];
  #bootstrap: Bootstrap | undefined;

  constructor(root: string, files: readonly string[], unsavedTexts: ReadonlyMap<string, string>) {
    this.#root = root;
    this.#files = files;
    for (const name of files) {
      if (!fallBackOnError(false, () => mayHaveGitOpsObject(name))) continue;
      const file = resolveInside(root, name);
      if (file !== undefined) this.#add(file, unsavedTexts.get(file) ?? readText(file));
    }
  }

  #add(file: string, text: string): void {
    for (const type of listGitOpsTypes(text)) this[type].add(file);
    if (!this.deliveries.has(file)) return;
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
    if (this.deliveries.size === 0) return [];
    const paths = this.sourceRoots.flatMap((root) => {
      const names = portablePath(root, path).split('/');
      return names.map((_, index) => names.slice(0, index + 1).join('/'));
    });
    if (includesRoot) paths.push('');
    return paths.flatMap((each) => [
      ...(this.#filesByPath.get(each) ?? []),
      ...this.#patterns.filter(({ parts }) => matchesParts(each, parts)).map(({ file }) => file),
    ]);
  }

  get bootstrap(): Bootstrap {
    return (this.#bootstrap ??= findBootstrap(this.#root, this.#files, this));
  }

  /** The directories to which the path of a delivery may be relative. */
  get sourceRoots(): string[] {
    return [...new Set([this.#root, this.bootstrap.publishedDirectory ?? this.#root])];
  }
}
