// Knows all kustomizations of a repository, and which of them no other includes.
import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { append, getOrCompute, uniqueBy } from '../../../runtime/collections/collections.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { listEntries } from '../files/find-files.ts';
import { isInside, leadsOut, resolveInside, type Repository } from '../files/root.ts';
import { readText, SourceFiles, type SourceField } from '../files/source-files.ts';
import { findBase, toKustomization, type Kustomization } from './kustomization.ts';
import { hasKustomization } from './program.ts';
import { hasOnlyFields, readTree, type Tree } from './tree.ts';

export class KustomizationIndex {
  readonly repository: Repository;
  readonly sources: SourceFiles;
  /** The kustomizations that the search has found. Others are read when one of these includes them. */
  readonly #found: readonly Kustomization[];
  readonly #directories: ReadonlySet<string>;
  readonly #byFile = new Map<string, Kustomization>();
  #treesByFile: Map<string, Tree[]> | undefined;
  #trees: Tree[] | undefined;
  #fluxFiles: readonly string[] | undefined;

  /** @param files The files that have the name of a kustomization. */
  constructor(repository: Repository, files: readonly string[], sources = new SourceFiles()) {
    this.sources = sources;
    this.repository = repository;
    this.#directories = new Set(files.map((file) => realpathSync.native(dirname(file))));
    this.#found = [...this.#directories]
      .map((directory) => findBase(directory, repository))
      .flatMap((base) => (base.type === 'kustomization' ? this.read(base.file) : []))
      .filter(({ file }) => !this.sources.documentsOf(file).some(isFluxKustomization));
  }

  read(file: string): Kustomization {
    return getOrCompute(this.#byFile, file, () => {
      // Kustomize reads only the first document.
      const [content = emptyContent(file)] = this.sources.documentsOf(file);
      return toKustomization(content, this.repository);
    });
  }

  /** Returns nothing if a directory, which is a real path, has no kustomization that may be read. */
  findTree(directory: string): Tree | undefined {
    const base = findBase(directory, this.repository);
    return base.type === 'kustomization' ? readTree(this.read(base.file), this) : undefined;
  }

  /** Returns the tree of each root, and of each Component that nothing includes. */
  listTrees(): Tree[] {
    return (this.#trees ??= this.#readTrees());
  }

  /** The trees that reach each file. */
  get treesByFile(): ReadonlyMap<string, readonly Tree[]> {
    if (this.#treesByFile !== undefined) return this.#treesByFile;
    const treesByFile = new Map<string, Tree[]>();
    for (const tree of this.listTrees())
      for (const file of tree.roles.keys()) append(treesByFile, file, tree);
    return (this.#treesByFile = treesByFile);
  }

  #readTrees(): Tree[] {
    const included = new Set(
      this.#found
        .flatMap(({ references }) => references)
        .flatMap(({ target }) => (target.type === 'kustomization' ? target.file : [])),
    );
    const trees = this.#found
      .filter(({ file }) => !included.has(file))
      .map((top) => readTree(top, this));
    // Each kustomization of a cycle is included by another, so none of them has a tree yet.
    const reached = new Set(trees.flatMap(({ roles }) => [...roles.keys()]));
    for (const kustomization of this.#found) {
      if (reached.has(kustomization.file)) continue;
      const tree = readTree(kustomization, this);
      trees.push(tree);
      for (const file of tree.roles.keys()) reached.add(file);
    }
    return uniqueBy(
      trees.flatMap((tree) => this.#split(tree)),
      ({ top }) => top,
    );
  }

  /**
   * A root that only collects other kustomizations applies them as they are. So if one of them
   * cannot be built, each becomes a root of its own, and the others are still built.
   */
  #split(tree: Tree): Tree[] {
    const { top, buildBlockers, mistakes } = tree;
    const isCollection = !top.isComponent && hasOnlyFields(top, 'keepsObjects');
    if (buildBlockers.length === 0 || mistakes.length > 0 || !isCollection) return [tree];
    const parts = top.references.flatMap(({ target }) =>
      target.type === 'kustomization' ? this.#split(readTree(this.read(target.file), this)) : [],
    );
    const references = top.references.filter(({ target }) => target.type !== 'kustomization');
    // The rest keeps all build blockers, so that it is never built.
    return [{ ...readTree({ ...top, references }, this), top, buildBlockers }, ...parts];
  }

  /** Returns the real paths of the files that a comment names, as in `#- path: patches/ca.yaml`. */
  listCommentedFiles(): Set<string> {
    const files = this.#found.flatMap(({ directory, content }) =>
      [...content.document.text.matchAll(commentedEntry)].flatMap(([, name = '']) =>
        fallBackOnError([], () => [realpathSync.native(resolve(directory, name))]),
      ),
    );
    return new Set(files);
  }

  /** Whether a kustomization lists one of Flux, which builds without the load restrictor. */
  get usesFlux(): boolean {
    return this.#listFluxFiles().length > 0;
  }

  /** Whether the path of a Kustomization of Flux is the directory, or is above it. */
  isBelowFluxPath(directory: string): boolean {
    return this.#listFluxFiles()
      .flatMap((file) => this.#readFluxKustomizations(file))
      .some((it) => isInside(it.directory, directory));
  }

  /** Whether a Kustomization of Flux applies a directory with a `targetNamespace`. */
  hasTargetNamespace(directory: string): boolean {
    return this.#listFluxFiles()
      .flatMap((file) => this.#readFluxKustomizations(file))
      .some((it) => it.directory === directory && it.targetNamespace !== '');
  }

  #readFluxKustomizations(file: string): { directory: string; targetNamespace: string }[] {
    return this.sources
      .objectsOf(file)
      .filter(isFluxKustomization)
      .map(({ value }) => ({
        directory: resolve(this.repository.root, `./${getString(value, 'spec', 'path')}`),
        targetNamespace: getString(value, 'spec', 'targetNamespace'),
      }));
  }

  /** Returns the Flux files that a kustomization lists, and those that Flux reaches from them. */
  #listFluxFiles(): readonly string[] {
    if (this.#fluxFiles !== undefined) return this.#fluxFiles;
    const listed = this.#found
      .flatMap(({ references }) => references)
      .flatMap(({ role, target }) =>
        role === 'resource' && target.type === 'file' ? target.file : [],
      );
    const files = new Set(listed.filter(mentionsFlux));
    const searched = new Set<string>();
    // The loop also visits the files that it adds.
    for (const file of files) {
      for (const { directory } of this.#readFluxKustomizations(file)) {
        if (searched.has(directory)) continue;
        searched.add(directory);
        const resources = listImplicitResources(directory, this.repository);
        for (const resource of resources.filter(mentionsFlux)) files.add(resource);
      }
    }
    this.#fluxFiles = [...files];
    return this.#fluxFiles;
  }

  /** Returns the nearest directory above a path that has a kustomization. */
  findDirectoryAround(path: string): string | undefined {
    const parent = dirname(path);
    if (this.#directories.has(parent)) return parent;
    return parent === path ? undefined : this.findDirectoryAround(parent);
  }
}

/** Returns the absolute paths that a kustomization names, itself or in the configuration of a plugin. */
export function listNamedFiles(directory: string): string[] {
  const root = realpathSync.native(directory);
  const tree = new KustomizationIndex({ root, trustsBases: true }, []).findTree(root);
  return (tree?.layers.at(-1)?.references ?? []).map(({ name }) => resolve(directory, name));
}

const commentedEntry =
  /^[ \t]*#[ \t#]*(?:-[ \t]*|(?=path:))(?:path:[ \t]*)?["']?([^\s"']+\.(?:ya?ml|json))/gm;

const fluxGroup = 'kustomize.toolkit.fluxcd.io/';

/** Most files are not in the trees that are checked, so they are not parsed. */
const mentionsFlux = (file: string): boolean => readText(file).includes(fluxGroup);

/** Flux applies all YAML files below its `spec.path`, except in directories with a kustomization. */
function listImplicitResources(path: string, repository: Repository): string[] {
  return fallBackOnError([], () => {
    const directory = resolveInside(repository.root, path);
    const entries = directory === undefined ? [] : listEntries(directory, hasKustomization);
    return entries.filter((it) => /\.ya?ml$/.test(it) && !leadsOut(repository.root, it));
  });
}

/** Flux's Kustomization is an ordinary object, whose file often has the same name. */
const isFluxKustomization = ({ value }: SourceField): boolean =>
  getString(value, 'apiVersion').startsWith(fluxGroup);

export function emptyContent(file: string): SourceField {
  const document = parseDocument({ text: '\n', format: 'yaml', firstLine: 1, firstColumn: 1 });
  return { file, document, path: [], value: null };
}
