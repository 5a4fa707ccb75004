// Quota scopes, which restrict a ResourceQuota to certain Pods or PVCs. Objects of other kinds
// match no scope.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../../apimachinery/selectors/label-selector.ts';
import { computeQosClass } from '../../../kinds/core/pod/pod-resources.ts';
import {
  getObject,
  getObjects,
  isSet,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import { isTerminating } from './pod-usage.ts';

/** One of a quota's `scopes`, or a requirement of its scopeSelector. */
export interface QuotaScope {
  readonly name: string;
  readonly operator: string;
  readonly values: readonly string[];
}

export const parseQuotaScopes = (spec: JsonObject | undefined): readonly QuotaScope[] => [
  ...getStrings(spec, 'scopes').map((name) => ({ name, operator: 'Exists', values: [] })),
  ...parseScopeRequirements(getObject(spec, 'scopeSelector'), 'matchExpressions'),
];

export const parseScopeRequirements = (
  parent: JsonObject | undefined,
  list: string,
): readonly QuotaScope[] =>
  getObjects(parent, list).map((expression) => ({
    name: getString(expression, 'scopeName'),
    operator: getString(expression, 'operator'),
    values: getStrings(expression, 'values'),
  }));

export const matchesScopes = (object: KubeObject, scopes: readonly QuotaScope[]): boolean =>
  scopes.every((scope) => {
    const matcher = matchers[object.kind]?.[scope.name];
    return matcher?.(object, scope) === true;
  });

type ScopeMatcher = (object: KubeObject, scope: QuotaScope) => boolean;

const isBestEffort = (pod: KubeObject): boolean =>
  computeQosClass(getObject(pod, 'spec') ?? {}) === 'BestEffort';

const matchers: Readonly<Record<string, Readonly<Record<string, ScopeMatcher>>>> = {
  Pod: {
    Terminating: isTerminating,
    NotTerminating: (pod) => !isTerminating(pod),
    BestEffort: isBestEffort,
    NotBestEffort: (pod) => !isBestEffort(pod),
    CrossNamespacePodAffinity: hasCrossNamespaceAffinity,
    PriorityClass: (pod, scope) =>
      matchesClassSelector(scope, [getString(pod, 'spec', 'priorityClassName')]),
  },
  PersistentVolumeClaim: {
    VolumeAttributesClass: (pvc, scope) =>
      matchesClassSelector(scope, [
        getString(pvc, 'spec', 'volumeAttributesClassName'),
        getString(pvc, 'status', 'currentVolumeAttributesClassName'),
        getString(pvc, 'status', 'modifyVolumeStatus', 'targetVolumeAttributesClassName'),
      ]),
  },
};

/** Returns true if any of the object's class names matches the selector. '' means no class. */
function matchesClassSelector(
  { name: key, operator, values }: QuotaScope,
  classes: readonly string[],
): boolean {
  const names = classes.filter((name) => name !== '');
  if (operator === 'Exists') return names.length > 0;
  const selector = labelSelectorFrom({
    matchExpressions: [{ key, operator, values: [...values] }],
  });
  if (names.length === 0) return selector.matches({});
  return names.some((name) => selector.matches({ [key]: name }));
}

/** Returns true if a Pod affinity or anti-affinity term selects other namespaces. */
function hasCrossNamespaceAffinity(pod: KubeObject): boolean {
  const affinity = getObject(pod, 'spec', 'affinity');
  return ['podAffinity', 'podAntiAffinity'].some((kind) => {
    const rules = getObject(affinity, kind);
    const terms = [
      ...getObjects(rules, 'requiredDuringSchedulingIgnoredDuringExecution'),
      ...getObjects(rules, 'preferredDuringSchedulingIgnoredDuringExecution').map(
        (weighted) => getObject(weighted, 'podAffinityTerm') ?? {},
      ),
    ];
    return terms.some(
      (term) => getStrings(term, 'namespaces').length > 0 || isSet(term, 'namespaceSelector'),
    );
  });
}
