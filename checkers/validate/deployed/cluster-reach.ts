// Decides, without a build, whether a cluster can deliver a selected file. If not, a run on a few
// files skips that cluster. It follows each path that the cluster's deliveries and patches name,
// with each value of their variables. An uncertain case counts as delivered.
import { dirname, join, posix } from 'node:path';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  stringOrEmpty,
  type Json,
} from '../../../apiserver/apimachinery/kube-object.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { listEntries } from '../../repository/files/find-files.js';
import { withinSource } from '../../repository/flux/flux-sources.js';
import { withValueAt } from '../../repository/helm/set-values.js';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import { isKustomizationFile } from '../../repository/kustomize/program.js';
import { leadsOut, resolveInside } from '../../repository/files/root.js';
import { parseFields, readText } from '../../repository/files/source-files.js';
import { realPathOf, type SurveyedRepository } from '../survey.js';
import type { Entrypoint } from './entrypoints.js';
import type { SelectedFiles } from './selected-files.js';

/** The paths, components and variables that the deliveries and patches of one file set. */
interface Mentions {
  readonly paths: string[];
  /**
   * A component is relative to its delivery's path. A patch may change that, so all paths are
   * tried.
   */
  readonly components: string[];
  readonly variables: (readonly [name: string, value: string])[];
  /** Whether a variable may have a value that is not among `variables`. */
  hasOtherVariables: boolean;
  /** Whether the file may lead to a path that is not among `paths`, as through a replacement. */
  hasOtherPaths: boolean;
}

/** If a path has more expansions than this, its remaining variables are treated as unknown. */
const maxExpansions = 100;

export class ClusterReach {
  readonly #survey: SurveyedRepository;
  readonly #selected: SelectedFiles;
  readonly #index: KustomizationIndex;
  readonly #mentionsByFile = new Map<string, Mentions>();
  readonly #filesByPath = new Map<string, readonly string[]>();
  /** The files that a kustomization uses as anything but a resource, such as patches. */
  readonly #edits = new Set<string>();
  #searchedFiles: ReadonlySet<string> | undefined;

  constructor(survey: SurveyedRepository, selected: SelectedFiles, index: KustomizationIndex) {
    this.#survey = survey;
    this.#selected = selected;
    this.#index = index;
  }

  mayReachSelection(entrypoint: Entrypoint): boolean {
    if (this.#selected.hasAll || entrypoint.type === 'chart') return true;
    const files = new Set(entrypoint.files);
    // This repeats until no file is added. A new file may define a variable of an earlier path, so
    // each round expands all paths again.
    for (let count = 0; count < files.size;) {
      count = files.size;
      if ([...files].some((file) => this.#selected.has(file))) return true;
      const mentions = [...files].map((file) => this.#mentionsOf(file));
      if (mentions.some((it) => it.hasOtherPaths)) return true;
      for (const path of listDirectories(mentions))
        for (const file of this.#listFiles(path)) files.add(file);
    }
    return false;
  }

  /** Returns the files below a path of the repository, and all that its kustomizations include. */
  #listFiles(path: string): readonly string[] {
    return getOrCompute(this.#filesByPath, path, () =>
      this.#survey.gitOps.sourceRoots.flatMap((it) =>
        this.#readDirectory(join(it, withinSource(path))),
      ),
    );
  }

  /**
   * Lists a directory from the disk, because a delivery also applies the files that --exclude
   * hides.
   */
  #readDirectory(path: string): string[] {
    const { root } = this.#survey.repository;
    const directory = resolveInside(root, path);
    if (directory === undefined) return [];
    // The directory has a selected file, so returning it is enough to end the search.
    if (this.#selected.has(directory)) return [directory];
    return fallBackOnError([], () => listEntries(directory, () => false))
      .filter((file) => isKustomizationFile(file) || /\.(?:ya?ml|json)$/.test(file))
      .flatMap((file) => {
        if (leadsOut(root, file)) return [];
        const tree = isKustomizationFile(file) ? this.#index.findTree(dirname(file)) : undefined;
        for (const [input, role] of tree?.roles ?? [])
          if (role !== 'resource') this.#addEdit(input);
        return [realPathOf(file), ...(tree?.roles.keys() ?? [])];
      });
  }

  #addEdit(file: string): void {
    // `#mentionsOf` may have skipped the file before it was known to be a patch.
    if (!this.#edits.has(file)) this.#mentionsByFile.delete(file);
    this.#edits.add(file);
  }

  #mentionsOf(file: string): Mentions {
    let mentions = this.#mentionsByFile.get(file);
    if (mentions === undefined) {
      const { charts, gitOps, index } = this.#survey;
      const roles = (index?.treesByFile.get(file) ?? []).map((tree) => tree.roles.get(file));
      const isPatch = roles.length > 0 && !roles.includes('resource');
      this.#searchedFiles ??= new Set(this.#survey.files.map(realPathOf));
      // For speed, a file is not read if the survey shows that it has only ordinary resources.
      const isRelevant =
        !this.#searchedFiles.has(file) ||
        this.#edits.has(file) ||
        roles.some((it) => it !== 'resource') ||
        [gitOps.deliveries, gitOps.releases, gitOps.sources].some((it) => it.has(file));
      // CRDs are left out. Those of Flux name all its fields, and so would match each pattern
      // below.
      const text = (isRelevant ? readText(file) : '')
        .split(/^(?=---)/m)
        .filter((it) => !/^kind: CustomResourceDefinition$/m.test(it))
        .join('');
      mentions = {
        paths: [],
        components: [],
        variables: [],
        hasOtherVariables: /substituteFrom|spec\.postBuild/.test(text),
        hasOtherPaths:
          computedPath.test(text) ||
          replacedSpec.test(text) ||
          transformsPath(text) ||
          (charts.length > 0 && chartUser.test(text)),
      };
      for (const { value, document } of pathSetting.test(text) ? parseFields(file, text) : []) {
        mentions.hasOtherPaths ||= document.error !== undefined;
        addMentions(value, mentions, { isPatch });
      }
      this.#mentionsByFile.set(file, mentions);
    }
    return mentions;
  }
}

/** Each setting of interest is below `spec`, so a text without that word is not parsed. */
const pathSetting = /spec\b/;
/**
 * Matches a replacement of a path, such as `spec.path`, and an ExternalArtifact, whose paths differ
 * from those of the repository.
 */
const computedPath = /\bspec\.(?:path|components|sources?)\b|\bExternalArtifact\b/;
/** Matches a replacement of a whole `spec`. */
const replacedSpec = /\bfieldPaths\b[^:]*:[^:]*\bspec\b(?![.:])/;
/**
 * Whether a transformer's configuration names a field such as `spec/path`, and so computes its
 * value.
 */
const transformsPath = (text: string): boolean =>
  /\b(?:fieldSpecs|namePrefix|nameSuffix|targets)\b/.test(text) &&
  /\bspec\/(?:path|components|sources?|postBuild)\b/.test(text);
/** Matches an object that may use a local chart, which can yield any further delivery. */
const chartUser = /\b(?:HelmRelease|Application|helmCharts)\b/;

/**
 * Adds the paths, components and variables at any depth of a value, including its inline patches.
 */
function addMentions(
  value: Json | undefined,
  mentions: Mentions,
  { isPatch }: { isPatch: boolean },
): void {
  if (typeof value === 'string' && pathSetting.test(value))
    for (const inline of parseFields('', value))
      if (typeof inline.value === 'object') addMentions(inline.value, mentions, { isPatch: true });
  if (Array.isArray(value)) for (const item of value) addMentions(item, mentions, { isPatch });
  if (!isJsonObject(value)) return;
  if (isSet(value, 'op')) {
    const keys = getString(value, 'path').split('/').slice(1);
    const path = keys.map((key) => (/^(?:-|\d+)$/.test(key) ? 0 : key));
    // The operations `copy`, `move` and `remove` have no value, so their result is unknown.
    mentions.hasOtherPaths ||= !('value' in value) && computedPath.test(keys.join('.'));
    mentions.hasOtherVariables ||= !('value' in value) && keys.includes('postBuild');
    addMentions(withValueAt({}, path, value['value'] ?? null), mentions, { isPatch: true });
    return;
  }
  const spec = getObject(value, 'spec');
  const isWhole = !isPatch && spec !== undefined && value['kind'] === 'Kustomization';
  for (const source of [spec, getObject(spec, 'source'), ...getObjects(spec, 'sources')]) {
    // A delivery without a path delivers the repository root.
    const hasRoot = isWhole ? source === spec : isSet(source, 'repoURL') && !isSet(source, 'chart');
    if (source?.['path'] !== undefined || hasRoot) mentions.paths.push(getString(source, 'path'));
    // In Argo CD, `ref` lets another source read values from any file of this repository.
    if (isSet(source, 'repoURL') && isSet(source, 'ref')) mentions.paths.push('');
    mentions.components.push(
      ...getStrings(source, 'components'),
      ...getStrings(source, 'kustomize', 'components'),
    );
  }
  for (const [name, text] of Object.entries(getObject(spec, 'postBuild', 'substitute') ?? {}))
    mentions.variables.push([name, stringOrEmpty(text).replaceAll(/["']/g, '')]);
  for (const member of Object.values(value)) addMentions(member, mentions, { isPatch });
}

/**
 * Returns the mentioned directories, with their variables expanded. A path with an unknown variable
 * is cut before it, so `apps/${ENV}/web` becomes `apps/`.
 */
function listDirectories(mentions: readonly Mentions[]): string[] {
  const variables = mentions.some((it) => it.hasOtherVariables)
    ? []
    : mentions.flatMap((it) => it.variables);
  const expand = (written: string): string[] => {
    let paths = [written];
    for (const [use, name] of written.matchAll(/\$\{(\w+)\}/g)) {
      // A definition such as `ENV: ${ENV}` only passes the variable on, and adds no value.
      const values = new Set(
        variables.flatMap(([key, it]) => (key === name && it !== use ? it : [])),
      );
      if (values.size === 0 || paths.length * values.size > maxExpansions) break;
      paths = paths.flatMap((path) => [...values].map((it) => path.replace(use, () => it)));
    }
    return paths;
  };
  const paths = [...new Set(mentions.flatMap((it) => it.paths))].flatMap(expand);
  const components = [...new Set(mentions.flatMap((it) => it.components))].flatMap(expand);
  return [...paths, ...paths.flatMap((path) => components.map((it) => posix.join(path, it)))].map(
    (path) => path.replace(/[^/]*[${].*/s, ''),
  );
}
