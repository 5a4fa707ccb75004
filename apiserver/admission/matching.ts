// Matches requests against the rules, objectSelector and namespaceSelector of a webhook or policy.
// With `matchPolicy: Equivalent`, a rule for one version of a resource also matches its other
// versions.
import { labelSelectorFrom, type LabelSelector } from '../apimachinery/selectors/label-selector.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../apimachinery/kube-object.js';
import type { Resource } from '../kinds/resource.js';
import { children, text, texts } from '../kinds/validation/field-accessors.js';
import type { AdmissionRequest } from './chain.js';

interface MatchRule {
  readonly operations: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
  readonly versions: ReadonlySet<string>;
  readonly resources: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
  readonly scope: string;
}

export interface Matching {
  readonly rules: readonly MatchRule[];
  readonly excluded: readonly MatchRule[];
  readonly isExact: boolean;
  readonly namespaces: LabelSelector;
  readonly objects: LabelSelector;
}

const ruleOf = (rule: JsonObject): MatchRule => ({
  operations: new Set(texts(rule, 'operations')),
  groups: new Set(texts(rule, 'apiGroups')),
  versions: new Set(texts(rule, 'apiVersions')),
  resources: new Set(texts(rule, 'resources')),
  names: new Set(texts(rule, 'resourceNames')),
  scope: text(rule, 'scope') || '*',
});

const selectorOf = (value: Json | undefined): LabelSelector => labelSelectorFrom(value ?? {});

/** `rules` is the name of the field that holds the rules. */
export const readMatching = (from: JsonObject, rules: string): Matching => ({
  rules: children(from, rules).map(ruleOf),
  excluded: children(from, 'excludeResourceRules').map(ruleOf),
  isExact: text(from, 'matchPolicy') === 'Exact',
  namespaces: selectorOf(from['namespaceSelector']),
  objects: selectorOf(from['objectSelector']),
});

const has = (names: ReadonlySet<string>, name: string): boolean =>
  names.has('*') || names.has(name);

/**
 * Webhook configurations and policies are exempt from webhooks and policies. Otherwise one that
 * rejected its own removal could never be fixed.
 */
export const isAboutAdmission = ({ group }: Resource): boolean =>
  group === 'admissionregistration.k8s.io';

const isNamespaces = ({ group, plural }: Resource): boolean =>
  group === '' && plural === 'namespaces';

function fits(
  rule: MatchRule,
  resource: Resource,
  { operation, subresource, name }: AdmissionRequest,
): boolean {
  if (!has(rule.operations, operation)) return false;
  if (!has(rule.groups, resource.group) || !has(rule.versions, resource.version)) return false;
  if (rule.names.size > 0 && !rule.names.has(name)) return false;
  if (rule.scope !== '*' && (rule.scope === 'Namespaced') !== (resource.scope === 'Namespaced'))
    return false;
  return hasResource(rule.resources, resource.plural, subresource);
}

/**
 * Matches `resource` and `resource/subresource` patterns, in which either part may be `*`. A lone
 * `*` does not match subresources.
 */
function hasResource(
  names: ReadonlySet<string>,
  plural: string,
  subresource: string | undefined,
): boolean {
  if (names.has('*/*')) return true;
  if (subresource === undefined) return names.has('*') || names.has(plural);
  return (
    names.has(`${plural}/${subresource}`) ||
    names.has(`${plural}/*`) ||
    names.has(`*/${subresource}`)
  );
}

/** Returns the resource in the version that a rule matches, or undefined if no rule matches. */
export function matchedResource(
  { rules, excluded, isExact }: Matching,
  request: AdmissionRequest,
  equivalents: (resource: Resource) => readonly Resource[],
): Resource | undefined {
  const { resource } = request;
  if (excluded.some((rule) => fits(rule, resource, request))) return undefined;
  if (rules.some((rule) => fits(rule, resource, request))) return resource;
  if (isExact) return undefined;
  const { subresource } = request;
  const others = equivalents(resource).filter(
    ({ subresources }) => subresource === undefined || subresources[subresource] !== undefined,
  );
  if (others.some((other) => excluded.some((rule) => fits(rule, other, request)))) return undefined;
  return others.find((other) => rules.some((rule) => fits(rule, other, request)));
}

const labelsOf = (object: KubeObject | undefined) => object?.metadata.labels;

export function hasLabels(
  { objects }: Matching,
  { operation, object, oldObject }: AdmissionRequest,
): boolean {
  if (objects.empty) return true;
  // The options object of a CONNECT request cannot have labels.
  if (operation === 'CONNECT') return false;
  return [object, oldObject].some((each) => each !== undefined && objects.matches(labelsOf(each)));
}

/**
 * Evaluates the namespaceSelector. A Namespace is matched by its own labels, and other
 * cluster-scoped objects always match. Writes to a Namespace's subresources use the stored labels,
 * because the client may not be authorized to change labels.
 */
export async function isInNamespaces(
  { namespaces }: Matching,
  request: AdmissionRequest,
  labelsOfNamespace: (name: string) => Promise<Readonly<Record<string, string>> | undefined>,
): Promise<boolean> {
  if (namespaces.empty) return true;
  const { resource, subresource, object, oldObject, namespace } = request;
  if (isNamespaces(resource)) {
    const judged = subresource === undefined ? (object ?? oldObject) : (oldObject ?? object);
    return namespaces.matches(labelsOf(judged));
  }
  if (namespace === undefined || namespace === '') return true;
  return namespaces.matches(await labelsOfNamespace(namespace));
}

export const isObject = (value: Json | undefined): value is JsonObject => isJsonObject(value);
