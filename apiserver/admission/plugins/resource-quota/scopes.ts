// Quota scopes, which restrict a ResourceQuota to certain Pods or PVCs. Objects of other kinds
// match no scope.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { labelSelectorFrom } from '../../../apimachinery/selectors/label-selector.js';
import { qosClassOf } from '../../../kinds/core/pod/pod-resources.js';
import { child, children, isSet, text, texts } from '../../../kinds/validation/field-accessors.js';
import { isTerminating } from './pod-usage.js';

/** One of a quota's `scopes`, or a requirement of its scopeSelector. */
export interface Scope {
  readonly name: string;
  readonly operator: string;
  readonly values: readonly string[];
}

export const scopesOf = (spec: JsonObject | undefined): readonly Scope[] => [
  ...texts(spec, 'scopes').map((name) => ({ name, operator: 'Exists', values: [] })),
  ...scopesIn(child(spec, 'scopeSelector'), 'matchExpressions'),
];

export const scopesIn = (parent: JsonObject | undefined, list: string): readonly Scope[] =>
  children(parent, list).map((expression) => ({
    name: text(expression, 'scopeName'),
    operator: text(expression, 'operator'),
    values: texts(expression, 'values'),
  }));

export const isWithin = (object: KubeObject, scopes: readonly Scope[]): boolean =>
  scopes.every((scope) => {
    const isOf = tests[object.kind]?.[scope.name];
    return isOf?.(object, scope) === true;
  });

type Test = (object: KubeObject, scope: Scope) => boolean;

const isBestEffort = (pod: KubeObject): boolean =>
  qosClassOf(child(pod, 'spec') ?? {}) === 'BestEffort';

const tests: Readonly<Record<string, Readonly<Record<string, Test>>>> = {
  Pod: {
    Terminating: isTerminating,
    NotTerminating: (pod) => !isTerminating(pod),
    BestEffort: isBestEffort,
    NotBestEffort: (pod) => !isBestEffort(pod),
    CrossNamespacePodAffinity: looksElsewhere,
    PriorityClass: (pod, scope) => isChosen(scope, [text(pod, 'spec', 'priorityClassName')]),
  },
  PersistentVolumeClaim: {
    VolumeAttributesClass: (claim, scope) =>
      isChosen(scope, [
        text(claim, 'spec', 'volumeAttributesClassName'),
        text(claim, 'status', 'currentVolumeAttributesClassName'),
        text(claim, 'status', 'modifyVolumeStatus', 'targetVolumeAttributesClassName'),
      ]),
  },
};

/** Returns true if any of the object's class names matches the selector. '' means no class. */
function isChosen({ name: key, operator, values }: Scope, classes: readonly string[]): boolean {
  const names = classes.filter((name) => name !== '');
  if (operator === 'Exists') return names.length > 0;
  const selector = labelSelectorFrom({
    matchExpressions: [{ key, operator, values: [...values] }],
  });
  if (names.length === 0) return selector.matches({});
  return names.some((name) => selector.matches({ [key]: name }));
}

/** Returns true if a Pod affinity or anti-affinity term selects other namespaces. */
function looksElsewhere(pod: KubeObject): boolean {
  const affinity = child(pod, 'spec', 'affinity');
  return ['podAffinity', 'podAntiAffinity'].some((kind) => {
    const rules = child(affinity, kind);
    const terms = [
      ...children(rules, 'requiredDuringSchedulingIgnoredDuringExecution'),
      ...children(rules, 'preferredDuringSchedulingIgnoredDuringExecution').map(
        (weighted) => child(weighted, 'podAffinityTerm') ?? {},
      ),
    ];
    return terms.some(
      (term) => texts(term, 'namespaces').length > 0 || isSet(term, 'namespaceSelector'),
    );
  });
}
