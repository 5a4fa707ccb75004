// Chooses the made-up values with which --all-templates renders a chart. They reach the templates
// that print nothing by default, such as one inside `{{ if .Values.ingress.enabled }}`. Each key
// whose default is false, zero, empty or absent is looked up in a table of samples. The result is a
// list of edits, such as `ingress.enabled=true`.
//
// There are two rounds, so that the safer edits are tried first. Round 1 sets well-known keys such
// as `enabled` and `tolerations`. Round 2 sets most other booleans, numbers and names.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, jsonKind, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  isSamePath,
  isWithin,
  parentOf,
  type FieldPath,
} from '../../../client/diagnostics/problem.ts';
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.ts';
import type { CaseValues, ChartValue } from './case-values.ts';
import { listValuePaths, type TemplateText } from './template-text.ts';

/** One value to set, by its path below `.Values`. */
export interface ValueEdit {
  readonly path: readonly string[];
  readonly value: Json;
}

export const rounds = [1, 2] as const;
type Round = (typeof rounds)[number];

interface Sample {
  readonly round: Round;
  /** Matches the last key of the paths to which the sample applies. */
  readonly key: RegExp;
  /** The value to set. `canReplace` decides which defaults it may replace. */
  readonly value: Json;
  /**
   * Whether to set the key only if a template copies it with `toYaml`. Otherwise the chart may
   * expect another format than Kubernetes does, such as a map for `env`.
   */
  readonly needsCopy?: boolean;
}

export const sampleText = 'sample';
const name = sampleText;
/** A map gets two entries, because a wrong indentation often shows only in the second line. */
const twoEntries = { 'sample-a': 'a', 'sample-b': 'b' };
const nodeSelectorTerms = [{ matchExpressions: [{ key: name, operator: 'Exists' }] }];

/** The first row that fits both the key and the default applies. */
const samples: readonly Sample[] = [
  { round: 1, key: /^(enabled?|create)$/, value: true },
  { round: 1, key: /(annotations|nodeSelector)$/i, value: twoEntries },
  // Prometheus's `honorLabels`, `targetLabels` and `sourceLabels` are not maps of labels.
  { round: 1, key: /^labels$|(?<![hH]onor|[tT]arget|[sS]ource)Labels$/, value: twoEntries },
  { round: 1, key: /^resources$/, value: { limits: { cpu: '1' }, requests: { cpu: '1' } } },
  { round: 1, key: /securityContext$/i, value: { runAsNonRoot: true, runAsUser: 1000 } },
  {
    round: 1,
    key: /^affinity$/,
    value: {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
    },
  },
  { round: 1, key: /^podDisruptionBudget$/, value: { maxUnavailable: 1 } },
  { round: 1, key: /^tolerations$/, value: [{ key: name, operator: 'Exists' }] },
  {
    round: 1,
    key: /^topologySpreadConstraints$/,
    value: [{ maxSkew: 1, topologyKey: name, whenUnsatisfiable: 'ScheduleAnyway' }],
  },
  { round: 1, key: /^(extra)?env(s|Vars)?$/i, value: [{ name, value: name }], needsCopy: true },
  { round: 1, key: /^(extra)?volumes$/i, value: [{ name, emptyDir: {} }], needsCopy: true },
  { round: 1, key: /^(extra)?volumeMounts$/i, value: [{ name, mountPath: '/a' }], needsCopy: true },
  { round: 1, key: /(extra|init)Containers$/i, value: [{ name, image: name }], needsCopy: true },
  // Matches `debug`, but not `existingSecret` or `storageClass`, which expect a name and not
  // `true`.
  { round: 2, key: /^(?!existing|.*(name|class)$)/i, value: true },
  { round: 2, key: /./, value: 1 },
  { round: 2, key: /(name|secret)$/i, value: name },
];

/** Whether a default is the unset form of a sample's type: false, 0, or else null or empty. */
function canReplace({ value: sample }: Sample, defaultValue: Json): boolean {
  if (typeof sample === 'boolean') return defaultValue === false;
  if (typeof sample === 'number') return defaultValue === 0;
  if (defaultValue === null) return true;
  return jsonKind(defaultValue) === jsonKind(sample) && isEmpty(defaultValue);
}

/** Matches `toYaml .Values.a`, and a `with .Values.a` whose next action is `toYaml .`. */
const copiedValue =
  /toYaml \$?\.Values\.[\w.]+|with \$?\.Values\.[\w.]+(?= *-?\}\}[^{]*\{\{[^}]*toYaml \.[ )])/g;

/**
 * Returns the edits of one round, booleans first. No edit changes a value that the user has given,
 * or a value of a dependency.
 */
export function listValueEdits(
  round: Round,
  chart: string,
  values: CaseValues,
  templates: readonly TemplateText[],
): ValueEdit[] {
  const dependencyPaths = listDependencyPaths(chart);
  const isOfDependency = (path: FieldPath): boolean =>
    dependencyPaths.some((it) => isWithin(path, it));
  const copiedPaths = listValuePaths(
    templates.flatMap(({ text }) => text.match(copiedValue) ?? []).join(' '),
  );
  const isCopied = (path: FieldPath): boolean => copiedPaths.some((it) => isSamePath(it, path));
  // A value that `toYaml` copies is a map or a list, and only round 1 has samples of those types.
  const candidates = [...values.list(), ...(round === 1 ? listAbsent(copiedPaths, values) : [])];
  const edits = candidates.flatMap(({ path, value, isDefault }): ValueEdit[] => {
    if (!isDefault || !path.every(isPlainKey) || isOfDependency(path)) return [];
    const sample = samples.find((it) => canReplace(it, value) && it.key.test(path.at(-1) ?? ''));
    if (sample?.round !== round) return [];
    if (sample.needsCopy === true && !isCopied(path)) return [];
    return [{ path, value: sample.value }];
  });
  return edits.sort((a, b) => Number(b.value === true) - Number(a.value === true));
}

/** Returns the paths that configure or enable a dependency, such as `redis` and `tags`. */
function listDependencyPaths(chart: string): FieldPath[] {
  const subchartKeys = listSubcharts(chart).map((it) => it.name);
  const dependencyKeys = dependenciesOf(chart).flatMap((it) => [
    it.alias || it.name,
    ...it.condition.split(','),
    'tags',
  ]);
  return [...subchartKeys, ...dependencyKeys].map((dotted) => dotted.trim().split('.'));
}

/**
 * Makes up a null default for each optional key, such as one that values.yaml has only in a
 * comment. A path counts as optional if it has no value, but its parent is a map.
 */
function listAbsent(paths: readonly FieldPath[], values: CaseValues): Omit<ChartValue, 'locate'>[] {
  return uniqueBy(paths, String)
    .filter((path) => values.find(path) === undefined)
    .filter((path) => isJsonObject(values.find(parentOf(path))?.value))
    .map((path) => ({ path, value: null, isDefault: true }));
}

/** Whether --set can address a key: true for `example.com/a`, false for `a,b` and a list index. */
const isPlainKey = (key: string | number): key is string =>
  typeof key === 'string' && /^\w[\w./-]*$/.test(key);

/**
 * Returns the two arguments that pass an edit to Helm, such as `--set` and `ingress.enabled=true`.
 * A number needs --set-json, which gives it the type that it would have in a values file.
 */
export function toSetFlag({ path, value }: ValueEdit): [flag: string, assignment: string] {
  const key = path.map((it) => it.replaceAll('.', '\\.')).join('.');
  if (typeof value === 'string' || value === true) return ['--set', `${key}=${String(value)}`];
  return ['--set-json', `${key}=${stringifyJson(value)}`];
}
