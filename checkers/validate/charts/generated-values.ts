// Generates the values with which --all-templates enables more of a chart, such as
// `ingress.enabled=true`. Round 1 sets well-known keys, and round 2 most other switches and names.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, jsonKind, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { isSamePath, isWithin, parentOf } from '../../../client/diagnostics/problem.js';
import { uniqueBy } from '../../../runtime/collections.js';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.js';
import type { CaseValues } from './case-values.js';
import { listValuePaths, type TemplateText } from './template-text.js';

export interface ValueEdit {
  readonly path: readonly string[];
  readonly value: Json;
}

export const rounds = [1, 2] as const;
type Round = (typeof rounds)[number];

interface Sample {
  readonly round: Round;
  readonly key: RegExp;
  /** The sample. It replaces only a default of the same type that is false, zero or empty. */
  readonly value: Json;
  /**
   * Whether to set the key only if a template copies it with `toYaml`. Otherwise its format is
   * unknown.
   */
  readonly needsCopy?: boolean;
}

export const sampleText = 'sample';
const name = sampleText;
/** A map gets two entries, because a wrong indentation often shows only in the second line. */
const twoEntries = { 'sample-a': 'a', 'sample-b': 'b' };
const nodeSelectorTerms = [{ matchExpressions: [{ key: name, operator: 'Exists' }] }];

/** The first sample that fits applies. */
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
  // Keys such as `existingSecret: false` are left alone, because they expect a name and not `true`.
  { round: 2, key: /^(?!existing|.*(name|class)$)/i, value: true },
  { round: 2, key: /./, value: 1 },
  { round: 2, key: /(name|secret)$/i, value: name },
];

function replaces({ value }: Sample, written: Json): boolean {
  if (typeof value === 'boolean') return written === false;
  if (typeof value === 'number') return written === 0;
  return written === null || (jsonKind(written) === jsonKind(value) && isEmpty(written));
}

/** Matches `toYaml .Values.a`, and a `with .Values.a` whose next action is `toYaml .`. */
const copiedValue =
  /toYaml \$?\.Values\.[\w.]+|with \$?\.Values\.[\w.]+(?= *-?\}\}[^{]*\{\{[^}]*toYaml \.[ )])/g;

/**
 * Returns the edits of one round, booleans first. It changes only defaults, and none of a
 * dependency.
 */
export function listValueEdits(
  round: Round,
  chart: string,
  values: CaseValues,
  templates: readonly TemplateText[],
): ValueEdit[] {
  const foreign = [
    ...listSubcharts(chart).map((it) => it.name),
    ...dependenciesOf(chart).flatMap((it) => [
      it.alias || it.name,
      ...it.condition.split(','),
      'tags',
    ]),
  ].map((it) => it.trim().split('.'));
  const copied = listValuePaths(
    templates.flatMap(({ text }) => text.match(copiedValue) ?? []).join(' '),
  );
  // A template may copy an optional key that values.yaml has only in a comment.
  const absent = uniqueBy(copied, String)
    .filter(
      (path) => values.find(path) === undefined && isJsonObject(values.find(parentOf(path))?.value),
    )
    .map((path) => ({ path, value: null, isDefault: true }));
  const edits = [...values.list(), ...(round === 1 ? absent : [])].flatMap(
    ({ path, value, isDefault }): ValueEdit[] => {
      if (!isDefault || !path.every(isPlainKey) || foreign.some((it) => isWithin(path, it)))
        return [];
      const sample = samples.find((it) => replaces(it, value) && it.key.test(path.at(-1) ?? ''));
      if (sample?.round !== round) return [];
      if (sample.needsCopy === true && !copied.some((it) => isSamePath(it, path))) return [];
      return [{ path, value: sample.value }];
    },
  );
  return edits.sort((a, b) => Number(b.value === true) - Number(a.value === true));
}

const isPlainKey = (key: string | number): key is string =>
  typeof key === 'string' && /^\w[\w./-]*$/.test(key);

/** Unlike --set, --set-json gives a number the type that it has in a values file. */
export function toSetFlag({ path, value }: ValueEdit): [flag: string, assignment: string] {
  const key = path.map((it) => it.replaceAll('.', '\\.')).join('.');
  if (typeof value === 'string' || value === true) return ['--set', `${key}=${String(value)}`];
  return ['--set-json', `${key}=${stringifyJson(value)}`];
}
