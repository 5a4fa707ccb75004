// Decides without a build whether a cluster can deliver a selected file. It follows every path that
// the cluster's deliveries and patches name, with every value that the cluster gives its variables.
// In doubt, a cluster counts as reaching the file.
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
  /** A patch may change a path, so each of these may be relative to any of `paths`. */
  readonly components: string[];
  readonly variables: (readonly [name: string, value: string])[];
  /** Whether a variable may have a value that is not among `variables`. */
  hasOtherVariables: boolean;
  /** Whether only a rendering can tell a path. */
  hasOtherPaths: boolean;
}

/** More combinations of variables than this stand for any directory. */
const maxExpansions = 100;

export class ClusterReach {
  readonly #survey: SurveyedRepository;
  readonly #selected: SelectedFiles;
  readonly #index: KustomizationIndex;
  readonly #mentionsByFile = new Map<string, Mentions>();
  readonly #filesByPath = new Map<string, readonly string[]>();
  /** The patches and other inputs of the kustomizations found so far, even of excluded ones. */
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
    // A new file can give an earlier path a new variable, so all paths are expanded again.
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

  /** This reads the disk, because a delivery also applies the files that the search has excluded. */
  #readDirectory(path: string): string[] {
    const { root } = this.#survey.repository;
    const directory = resolveInside(root, path);
    if (directory === undefined) return [];
    // The directory stands for the selected files in it.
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
    // The file may have been taken for irrelevant.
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
      const isRelevant =
        !this.#searchedFiles.has(file) ||
        this.#edits.has(file) ||
        roles.some((it) => it !== 'resource') ||
        [gitOps.deliveries, gitOps.releases, gitOps.sources].some((it) => it.has(file));
      // The CRDs of Flux are large, and have the names of all its fields.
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

const pathSetting = /spec\b/;
/** Matches the target of a replacement, and a source whose root is not that of the repository. */
const computedPath = /\bspec\.(?:path|components|sources?)\b|\bExternalArtifact\b/;
/** Matches a replacement of a whole `spec`. */
const replacedSpec = /\bfieldPaths\b[^:]*:[^:]*\bspec\b(?![.:])/;
/** The field specs of a transformer name a field as a JSON patch does, but have no value for it. */
const transformsPath = (text: string): boolean =>
  /\b(?:fieldSpecs|namePrefix|nameSuffix|targets)\b/.test(text) &&
  /\bspec\/(?:path|components|sources?|postBuild)\b/.test(text);
/** A local chart can read values anywhere, and can yield further deliveries. */
const chartUser = /\b(?:HelmRelease|Application|helmCharts)\b/;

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
    // The result of `copy`, `move` and `remove` is not written anywhere.
    mentions.hasOtherPaths ||= !('value' in value) && computedPath.test(keys.join('.'));
    mentions.hasOtherVariables ||= !('value' in value) && keys.includes('postBuild');
    addMentions(withValueAt({}, path, value['value'] ?? null), mentions, { isPatch: true });
    return;
  }
  const spec = getObject(value, 'spec');
  const isWhole = !isPatch && spec !== undefined && value['kind'] === 'Kustomization';
  for (const source of [spec, getObject(spec, 'source'), ...getObjects(spec, 'sources')]) {
    // A delivery without a path has the root of its repository.
    const hasRoot = isWhole ? source === spec : isSet(source, 'repoURL') && !isSet(source, 'chart');
    if (source?.['path'] !== undefined || hasRoot) mentions.paths.push(getString(source, 'path'));
    // Another source may take its values from any file of this one.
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

/** A path with an unknown variable is cut to the directory before that variable. */
function listDirectories(mentions: readonly Mentions[]): string[] {
  const variables = mentions.some((it) => it.hasOtherVariables)
    ? []
    : mentions.flatMap((it) => it.variables);
  const expand = (written: string): string[] => {
    let paths = [written];
    for (const [use, name] of written.matchAll(/\$\{(\w+)\}/g)) {
      // A delivery often passes a variable on, as in `ENV: ${ENV}`.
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
