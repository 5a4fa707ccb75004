// Follows a kustomization to all that kustomize would read for it, without running kustomize.
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { ManifestError, readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { maxDocumentLength } from '../../../client/diagnostics/check-file.ts';
import { quote } from '../../../client/diagnostics/wording.ts';
import { inflect } from '../../../runtime/text/pluralize.ts';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import { isInside, type Repository } from '../files/root.ts';
import {
  fieldNameOf,
  membersOf,
  parseFields,
  readText,
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../files/source-files.ts';
import { portableNameOf } from '../files/working-directory.ts';
import { builtInPluginPaths, findKustomizationField, mayBeDirectory } from './fields.ts';
import {
  findIntendedPath,
  listReferences,
  type KustomizeProblem,
  type Kustomization,
  type Reference,
} from './kustomization.ts';

/** Bases that each include the next one twice would otherwise take exponential time. */
const maxLayers = 10_000;

/** From the strictest to the most lenient. */
const treeRoles = [
  'kustomization',
  'resource',
  'plugin',
  'patch',
  'configuration',
  'data',
] as const;
export type TreeRole = (typeof treeRoles)[number];

/** One use of a kustomization. A base that two overlays include is two layers. */
export interface Layer {
  readonly kustomization: Kustomization;
  /** The configurations of its generators, transformers and validators. */
  readonly plugins: readonly SourceField[];
  /** The paths of the kustomization and of its plugins. */
  readonly references: readonly Reference[];
  /** The files whose objects it can change. A generated object is that of its kustomization. */
  readonly scope: ReadonlySet<string>;
}

/** The reason why kustomize does not run by default, such as a remote base. */
export interface BuildBlocker {
  readonly at: SourceField;
  readonly reason: string;
  /** The better reason for a caller that runs Helm itself, if Helm alone would not do. */
  readonly downloadReason?: string | undefined;
  /** Whether `kubectl apply -k` fails for the same reason. */
  readonly failsPlainBuild?: boolean;
  /** The path that the entry probably means, if it looks like a mistake. */
  readonly intended?: string | undefined;
}

export interface Tree {
  readonly top: Kustomization;
  /** In the order in which kustomize applies them, so `top` is last. */
  readonly layers: readonly Layer[];
  /** The strictest role of each file, by its real path. */
  readonly roles: ReadonlyMap<string, TreeRole>;
  /** A file that is included twice is listed twice. */
  readonly resources: readonly string[];
  /** The paths of all layers, and of the kustomizations that provide plugins. */
  readonly references: readonly Reference[];
  /** Each of these fails the build. */
  readonly mistakes: readonly KustomizeProblem[];
  readonly buildBlockers: readonly BuildBlocker[];
  /** The files outside the directory of their kustomization, which the load restrictor refuses. */
  readonly restricted: readonly Reference[];
}

interface TreeDeps {
  readonly repository: Repository;
  readonly sources: SourceFiles;
  read(file: string): Kustomization;
}

export const readTree = (top: Kustomization, deps: TreeDeps): Tree =>
  new TreeReader(deps).read(top);

/** Whether each field that a kustomization sets has one of the properties. */
export const hasOnlyFields = (
  { content }: Kustomization,
  ...properties: readonly ('needsNoBuild' | 'keepsObjects')[]
): boolean =>
  membersOf(content).every((field) => {
    const known = findKustomizationField(fieldNameOf(field));
    return field.value === null || properties.some((property) => known?.[property] === true);
  });

export const listEnvFiles = (
  { references }: Layer,
  generator: 'configMapGenerator' | 'secretGenerator',
): string[] =>
  references.flatMap(({ at: { path }, target }) =>
    path[0] === generator && (path[2] === 'envs' || path[2] === 'env') && target.type === 'file'
      ? target.file
      : [],
  );

/**
 * Kustomize accepts some files that are not valid YAML, such as one with a broken second document.
 * The paths in such a file cannot be checked, so it must not reach kustomize.
 * @throws ManifestError
 */
export function requireReadable({ roles }: Tree, sources: SourceFiles): void {
  for (const [file, role] of roles) {
    if (role !== 'kustomization') continue;
    const name = portableNameOf(file);
    if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) > maxDocumentLength)
      throw new ManifestError(`${name} is larger than ${maxDocumentLength >> 20} MiB`);
    if (sources.documentsOf(file).every((it) => isJsonObject(it.value))) continue;
    const value = readDocuments(Buffer.from(readText(file)), name)[0]?.value ?? {};
    if (!isJsonObject(value)) throw new ManifestError(`${name} is not a map`);
  }
}

class TreeReader {
  readonly #deps: TreeDeps;
  readonly #layers: Layer[] = [];
  readonly #roles = new Map<string, TreeRole>();
  readonly #resources: string[] = [];
  readonly #references: Reference[] = [];
  readonly #mistakes: KustomizeProblem[] = [];
  readonly #buildBlockers: BuildBlocker[] = [];
  readonly #restricted: Reference[] = [];
  /** The kustomizations that lead to the current one. */
  readonly #ancestors = new Set<Kustomization>();
  #visitCount = 0;

  constructor(deps: TreeDeps) {
    this.#deps = deps;
  }

  read(top: Kustomization): Tree {
    this.#addLayer(top, new Set());
    return {
      top,
      layers: this.#layers,
      roles: this.#roles,
      resources: this.#resources,
      references: this.#references,
      mistakes: this.#mistakes,
      buildBlockers: this.#buildBlockers,
      restricted: this.#restricted,
    };
  }

  /** @param scope Receives the layer's files. For a Component, it already has those of its parent. */
  #addLayer(kustomization: Kustomization, scope: Set<string>): void {
    this.#enter(kustomization);
    scope.add(kustomization.file);
    const plugins: SourceField[] = [];
    for (const reference of kustomization.references) {
      if (reference.role === 'plugin') plugins.push(...this.#readPlugins(reference, kustomization));
      else this.#follow(reference, kustomization, scope);
    }
    const pluginReferences = plugins.flatMap((it) => this.#checkPlugin(it, kustomization));
    for (const reference of pluginReferences) this.#follow(reference, kustomization, scope);
    for (const { file } of plugins) scope.add(file);
    const references = [...kustomization.references, ...pluginReferences];
    this.#layers.push({ kustomization, plugins, references, scope: new Set(scope) });
    this.#ancestors.delete(kustomization);
  }

  #enter(kustomization: Kustomization): void {
    this.#visitCount++;
    this.#ancestors.add(kustomization);
    this.#addRole(kustomization.file, 'kustomization');
    this.#mistakes.push(...kustomization.mistakes);
    for (const at of membersOf(kustomization.content))
      if (findKustomizationField(fieldNameOf(at))?.needsHelm === true && membersOf(at).length > 0)
        this.#buildBlockers.push({
          at,
          reason: `${fieldNameOf(at)} needs Helm`,
          downloadReason: describeRemoteCharts(kustomization),
          failsPlainBuild: true,
        });
  }

  #follow(reference: Reference, owner: Kustomization, scope: Set<string>): void {
    const { role, target } = reference;
    this.#checkTarget(reference, owner);
    if (target.type === 'file') {
      this.#addRole(target.file, role === 'component' ? 'resource' : role);
      scope.add(target.file);
      if (role === 'resource') this.#resources.push(target.file);
    }
    const included = this.#readIncluded(reference);
    if (included === undefined) return;
    const includedScope = role === 'component' ? scope : new Set<string>();
    this.#addLayer(included, includedScope);
    for (const file of includedScope) scope.add(file);
  }

  #checkTarget(reference: Reference, owner: Kustomization): void {
    const { at, name, target } = reference;
    this.#references.push(reference);
    if (target.type === 'file' && !isInside(owner.directory, target.file))
      this.#restricted.push(reference);
    if (target.type === 'remote')
      this.#buildBlockers.push({ at, reason: `${hideUrlSecrets(name)} is remote` });
    if (target.type === 'outside')
      this.#buildBlockers.push({
        at,
        reason: `${quote(name)} leads out of the repository`,
        intended: findIntendedPath(name, {
          directory: owner.directory,
          repository: this.#deps.repository,
        }),
      });
    if (target.type === 'ignored')
      this.#buildBlockers.push({
        at,
        reason: `${quote(name)} does not exist, and git ignores it`,
        failsPlainBuild: true,
      });
    if (target.type === 'missing')
      this.#mistakes.push({ at, code: 'missing-file', message: `${quote(name)} ${target.reason}` });
  }

  /** Returns the kustomization that a reference leads to, if it may be visited. */
  #readIncluded({ at, name, role, target }: Reference): Kustomization | undefined {
    if (target.type !== 'kustomization') return undefined;
    const included = this.#deps.read(target.file);
    const fail = (reason: string, hint?: string): void => {
      this.#mistakes.push({ at, code: 'build-failed', message: `${quote(name)} ${reason}`, hint });
    };
    if (this.#ancestors.has(included)) {
      fail('includes this kustomization again, which is a cycle');
      return undefined;
    }
    if ([...this.#ancestors].some(({ directory }) => isInside(included.directory, directory))) {
      fail(
        'contains a kustomization that includes it, which kustomize takes for a cycle',
        'move the base into a directory of its own',
      );
      return undefined;
    }
    if (this.#visitCount >= maxLayers) {
      fail(`is beyond the limit of ${maxLayers} included kustomizations`);
      return undefined;
    }
    // A mistake in the kustomization itself may be the reason for a wrong kind.
    const isSound = included.mistakes.length === 0 && !included.content.document.error;
    if (isSound && included.isComponent && role !== 'component')
      fail('is a Component', 'list it under components');
    if (isSound && !included.isComponent && role === 'component')
      fail('is not a Component', 'list it under resources, or give it "kind: Component"');
    return included;
  }

  /** Returns the configurations in a file, in the entry itself, or in a kustomization's resources. */
  #readPlugins(reference: Reference, owner: Kustomization): SourceField[] {
    const { at, name, target } = reference;
    this.#checkTarget(reference, owner);
    if (target.type === 'inline') {
      // The lines of the entry are not those of the file, so each field is placed at the entry.
      return parseFields(at.file, name).map(({ value }) => ({ ...at, value }));
    }
    if (target.type === 'file') {
      this.#addRole(target.file, 'plugin');
      return this.#deps.sources.objectsOf(target.file);
    }
    const included = this.#readIncluded(reference);
    if (included === undefined) return [];
    // A patch could give a configuration any path or URL, which only the build would show.
    if (!hasOnlyFields(included, 'needsNoBuild', 'keepsObjects'))
      this.#buildBlockers.push({
        at,
        reason: `${quote(name)} changes the configuration of plugins`,
      });
    this.#enter(included);
    const plugins: SourceField[] = [];
    for (const each of included.references) {
      if (mayBeDirectory(each.role)) plugins.push(...this.#readPlugins(each, included));
      else if (each.target.type === 'file') this.#addRole(each.target.file, 'configuration');
    }
    this.#ancestors.delete(included);
    return plugins;
  }

  /** Returns the plugin's paths, which are relative to the kustomization that uses it. */
  #checkPlugin(at: SourceField, { directory }: Kustomization): Reference[] {
    const kind = selectString(at, 'kind');
    const isBuiltIn = getString(at.value, 'apiVersion') === 'builtin';
    if (kind === 'HelmChartInflationGenerator')
      this.#buildBlockers.push({ at, reason: `${kind} needs Helm`, failsPlainBuild: true });
    else if (!isBuiltIn)
      this.#buildBlockers.push({
        at,
        reason: `${quote(kind)} is an external plugin`,
        failsPlainBuild: true,
      });
    const context = { directory, repository: this.#deps.repository };
    return isBuiltIn ? listReferences(at, builtInPluginPaths, context) : [];
  }

  #addRole(file: string, role: TreeRole): void {
    this.#roles.set(file, strictestRole(role, this.#roles.get(file) ?? role));
  }
}

const strictestRole = (a: TreeRole, b: TreeRole): TreeRole =>
  treeRoles.indexOf(a) <= treeRoles.indexOf(b) ? a : b;

/** Kustomize pulls a chart with a `repo`, unless `chartHome` has it as `NAME` or `NAME-VERSION`. */
function describeRemoteCharts({ content, directory }: Kustomization): string | undefined {
  const home = resolve(directory, selectString(content, 'helmGlobals.chartHome') || 'charts');
  const names = selectFields(content, 'helmCharts').flatMap((entry) => {
    const name = selectString(entry, 'name');
    const isLocal = [name, `${name}-${selectString(entry, 'version')}`].some((it) =>
      existsSync(resolve(home, it)),
    );
    return isLocal || selectString(entry, 'repo') === '' ? [] : name;
  });
  if (names.length === 0) return undefined;
  return `the ${inflect(names.length, 'chart')} ${names.join(', ')} ${inflect(names.length, 'is', 'are')} remote`;
}
