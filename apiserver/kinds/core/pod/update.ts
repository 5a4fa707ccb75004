// Validates Pod updates. `mutableFields` lists the fields that may change, and all other changes
// are reported in one final error. Fields that may change in only one direction, such as a deadline
// that may only decrease, have their own checks before that.
import { ownValue } from '../../../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.js';
import { difference, type Free } from '../../validation/diff.js';
import { facts, given, list, required, type Rule } from '../../validation/validators.js';
import {
  child,
  children,
  integer,
  isSet,
  optionalInteger,
  sameMeaning,
  text,
  textMap,
} from '../../validation/field-accessors.js';
import { inSteps } from '../../validation/short-circuit.js';
import { between } from '../../validation/value-validators.js';
import { appArmorPrefix, mirrorAnnotation } from './annotations.js';
import { trimmed } from './containers.js';
import { toleration } from './scheduling.js';

const always = (): boolean => true;

const free: Free = {
  containers: { image: always },
  initContainers: { image: always },
  activeDeadlineSeconds: always,
  tolerations: always,
  schedulingGates: always,
  // Negative values used to be accepted and mean 1.
  terminationGracePeriodSeconds: (before, after) => Number(before) < 0 && after === 1,
};
/**
 * The scheduler ignores a Pod until its last scheduling gate is removed, so more fields may change
 * until then (KEP-3838).
 */
const freeWhileGated: Free = {
  ...free,
  nodeSelector: always,
  affinity: { nodeAffinity: always },
};

const refusal =
  'pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)';

/** Validates the new spec. The old spec is the scope. */
type SpecRule = Rule<JsonObject>;

const isGated = (spec: JsonObject): boolean => children(spec, 'schedulingGates').length > 0;

const sameCount =
  (field: string): SpecRule =>
  (spec, at) => {
    if (children(spec, field).length !== children(at.scope, field).length)
      at.forbidden(field, 'pod updates may not add or remove containers');
  };

const images = facts({ image: required(trimmed) });

const deadline = 'activeDeadlineSeconds';
const comesCloser: SpecRule = (spec, at) => {
  const before = optionalInteger(at.scope, deadline);
  if (before !== undefined && integer(spec, deadline) > before)
    at.invalid(deadline, spec[deadline], 'must be less than or equal to previous value');
};
const staysSet: SpecRule = (spec, at) => {
  if (isSet(at.scope, deadline) && !isSet(spec, deadline))
    at.invalid(deadline, null, 'must not update from a positive integer to nil value');
};

/**
 * Returns a key that covers every field except `tolerationSeconds`. The length prefixes keep the
 * concatenation unambiguous. It must be cheap, because a list can have half a million tolerations.
 */
function tolerated(item: JsonObject): string {
  const [key, operator, value] = [text(item, 'key'), text(item, 'operator'), text(item, 'value')];
  return `${key.length} ${operator.length} ${value.length} ${key}${operator}${value}${text(item, 'effect')}`;
}

const tolerations = list(toleration);

const keepsTolerations: SpecRule = (spec, at) => {
  const kept = new Set(children(spec, 'tolerations').map(tolerated));
  if (!children(at.scope, 'tolerations').every((item) => kept.has(tolerated(item))))
    at.forbidden(
      'tolerations',
      'existing toleration can not be modified except its tolerationSeconds',
    );
  else at.check('tolerations', spec['tolerations'], tolerations);
};

const gatesOnlyGo: SpecRule = (spec, at) => {
  const before = new Set(children(at.scope, 'schedulingGates').map((gate) => text(gate, 'name')));
  at.each('schedulingGates', children(spec, 'schedulingGates'), (gate) => {
    const name = text(gate, 'name');
    if (!before.has(name))
      at.forbidden('name', `only deletion is allowed, but found new scheduling gate '${name}'`);
  });
};

const selectorOnlyGrows: SpecRule = (spec, at) => {
  const next = textMap(spec, 'nodeSelector');
  const before = Object.entries(textMap(at.scope, 'nodeSelector'));
  if (isGated(at.scope) && before.some(([key, value]) => ownValue(next, key) !== value))
    at.invalid(
      'nodeSelector',
      spec['nodeSelector'] ?? null,
      'only additions to spec.nodeSelector are allowed (no mutations or deletions)',
    );
};

const needed = ['nodeAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'] as const;
const termsOf = (spec: JsonObject): readonly JsonObject[] =>
  children(spec, 'affinity', ...needed, 'nodeSelectorTerms');

/**
 * Terms are ORed and their requirements are ANDed, so adding requirements can only match fewer
 * nodes.
 */
const termsOnlyNarrow: SpecRule = (spec, at) => {
  const before = termsOf(at.scope);
  if (before.length === 0 || !isGated(at.scope)) return;
  const next = termsOf(spec);
  const field = `affinity.${needed.join('.')}.nodeSelectorTerms`;
  if (next.length !== before.length)
    at.invalid(
      field,
      next.length === 0 ? null : next.map(shownTerm),
      'no additions/deletions to non-empty NodeSelectorTerms list are allowed',
    );
  else
    at.each(field, next, (term, _at, index) => {
      if (!isNarrower(term, before[index] ?? {}))
        at.invalid('', shownTerm(term), 'only additions are allowed (no mutations or deletions)');
    });
};

const requirementLists = ['matchExpressions', 'matchFields'] as const;

/** An empty term matches no nodes, so adding requirements to it would widen it. */
const isNarrower = (term: JsonObject, before: JsonObject): boolean =>
  requirementLists.some((field) => children(before, field).length > 0)
    ? requirementLists.every((field) => {
        const kept = children(term, field);
        return children(before, field).every((item, index) => sameMeaning(item, kept[index]));
      })
    : sameMeaning(term, before);

/** Formats a term as kube-apiserver's errors do: with Go field names and including unset fields. */
const shownTerm = (term: JsonObject): JsonObject => ({
  MatchExpressions: shownRequirements(term['matchExpressions']),
  MatchFields: shownRequirements(term['matchFields']),
});

const shownRequirements = (value: Json | undefined): Json =>
  !Array.isArray(value)
    ? null
    : value.filter(isJsonObject).map((item) => ({
        Key: item['key'] ?? '',
        Operator: item['operator'] ?? '',
        Values: item['values'] ?? null,
      }));

const nothingElse: SpecRule = (spec, at) => {
  const lines = difference(at.scope, spec, isGated(at.scope) ? freeWhileGated : free);
  if (lines !== '') at.forbidden('', `${refusal}\n${lines}`);
};

const checkSpec = inSteps<JsonObject>(
  { rule: sameCount('containers'), isDecisive: true },
  { rule: sameCount('initContainers'), isDecisive: true },
  { rule: facts({ containers: list(images), initContainers: list(images) }) },
  { rule: facts({ [deadline]: given(between(0, 2_147_483_647)) }), isDecisive: true },
  { rule: comesCloser, isDecisive: true },
  { rule: staysSet },
  { rule: keepsTolerations },
  { rule: gatesOnlyGo },
  { rule: selectorOnlyGrows },
  { rule: termsOnlyNarrow },
  { rule: nothingElse },
);

/** Validates changes to the spec. Metadata is validated generically for all kinds. */
export const checkPodUpdate: Rule<KubeObject> = (pod, at) => {
  at.with(child(at.scope, 'spec') ?? {}).check('spec', child(pod, 'spec') ?? {}, checkSpec);
};

/** These annotations are immutable, because the kubelet reads them only once. */
const fixedAnnotations = [
  { what: 'AppArmor annotations', has: (key: string) => key.startsWith(appArmorPrefix) },
  { what: 'mirror pod annotation', has: (key: string) => key === mirrorAnnotation },
];

/** Applies to every update of a Pod, including status updates. */
export const checkAnnotationsUpdate: Rule<KubeObject> = (pod, at) => {
  const before = textMap(at.scope, 'metadata', 'annotations');
  const next = textMap(pod, 'metadata', 'annotations');
  for (const key of new Set([...Object.keys(before), ...Object.keys(next)])) {
    const fixed = fixedAnnotations.find(({ has }) => has(key));
    const old = ownValue(before, key);
    if (fixed === undefined || old === ownValue(next, key)) continue;
    const change = old === undefined ? 'add' : 'remove or update';
    at.forbidden(`metadata.annotations[${key}]`, `may not ${change} ${fixed.what}`);
  }
};
