// Matches requests against the rules, objectSelector and namespaceSelector of a webhook or policy.
// With `matchPolicy: Equivalent`, a rule for one version of a resource also matches its other
// versions.
import { isNamespaces } from '../apimachinery/api-error.ts';
import { labelSelectorFrom, type LabelSelector } from '../apimachinery/selectors/label-selector.ts';
import type { Json, JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import type { Resource } from '../kinds/resource.ts';
import { getObjects, getString, getStrings } from '../apimachinery/field-accessors.ts';
import type { AdmissionRequest } from './chain.ts';

interface MatchRule {
  readonly operations: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
  readonly versions: ReadonlySet<string>;
  readonly resources: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
  readonly scope: string;
}

export interface MatchCriteria {
  readonly rules: readonly MatchRule[];
  readonly excluded: readonly MatchRule[];
  readonly isExact: boolean;
  readonly namespaceSelector: LabelSelector;
  readonly objectSelector: LabelSelector;
}

const parseRule = (rule: JsonObject): MatchRule => ({
  operations: new Set(getStrings(rule, 'operations')),
  groups: new Set(getStrings(rule, 'apiGroups')),
  versions: new Set(getStrings(rule, 'apiVersions')),
  resources: new Set(getStrings(rule, 'resources')),
  names: new Set(getStrings(rule, 'resourceNames')),
  scope: getString(rule, 'scope') || '*',
});

const parseSelector = (value: Json | undefined): LabelSelector => labelSelectorFrom(value ?? {});

/** `rulesField` names the field that holds the rules. */
export const parseMatchCriteria = (parent: JsonObject, rulesField: string): MatchCriteria => ({
  rules: getObjects(parent, rulesField).map(parseRule),
  excluded: getObjects(parent, 'excludeResourceRules').map(parseRule),
  isExact: getString(parent, 'matchPolicy') === 'Exact',
  namespaceSelector: parseSelector(parent['namespaceSelector']),
  objectSelector: parseSelector(parent['objectSelector']),
});

const matchesName = (names: ReadonlySet<string>, name: string): boolean =>
  names.has('*') || names.has(name);

/**
 * Webhook configurations and policies are exempt from webhooks. Otherwise a webhook that
 * rejected its own removal could never be fixed.
 */
export const isAdmissionConfigResource = ({ group }: Resource): boolean =>
  group === 'admissionregistration.k8s.io';

type MatchedRequest = Pick<AdmissionRequest, 'resource' | 'operation' | 'subresource' | 'name'>;

function matchesRule(
  rule: MatchRule,
  resource: Resource,
  { operation, subresource, name }: MatchedRequest,
): boolean {
  if (!matchesName(rule.operations, operation)) return false;
  if (!matchesName(rule.groups, resource.group) || !matchesName(rule.versions, resource.version))
    return false;
  if (rule.names.size > 0 && !rule.names.has(name)) return false;
  if (rule.scope !== '*' && (rule.scope === 'Namespaced') !== (resource.scope === 'Namespaced'))
    return false;
  return matchesResource(rule.resources, resource.plural, subresource);
}

/**
 * Matches `resource` and `resource/subresource` patterns, in which either part may be `*`. A lone
 * `*` does not match subresources, but `pods/*` also matches `pods` itself, as in kube-apiserver.
 */
function matchesResource(
  names: ReadonlySet<string>,
  plural: string,
  subresource: string | undefined,
): boolean {
  if (names.has('*/*') || names.has(`${plural}/*`)) return true;
  if (subresource === undefined) return names.has('*') || names.has(plural);
  return names.has(`${plural}/${subresource}`) || names.has(`*/${subresource}`);
}

/** Returns the resource in the version that a rule matches, or undefined if no rule matches. */
export function matchedResource(
  { rules, excluded, isExact }: MatchCriteria,
  request: MatchedRequest,
  equivalents: (resource: Resource) => readonly Resource[],
): Resource | undefined {
  const { resource, subresource } = request;
  const findMatch = (candidates: readonly MatchRule[]): Resource | undefined => {
    if (candidates.some((rule) => matchesRule(rule, resource, request))) return resource;
    if (isExact || candidates.length === 0) return undefined;
    const others = equivalents(resource).filter(
      ({ subresources }) => subresource === undefined || subresources[subresource] !== undefined,
    );
    return candidates.flatMap((rule) => others.filter((it) => matchesRule(rule, it, request)))[0];
  };
  return findMatch(excluded) === undefined ? findMatch(rules) : undefined;
}

const labelsOf = (object: KubeObject | undefined) => object?.metadata.labels;

export function matchesObjectSelector(
  { objectSelector }: MatchCriteria,
  { operation, object, oldObject }: AdmissionRequest,
): boolean {
  if (objectSelector.empty) return true;
  // The options object of a CONNECT request cannot have labels.
  if (operation === 'CONNECT') return false;
  return [object, oldObject].some(
    (candidate) => candidate !== undefined && objectSelector.matches(labelsOf(candidate)),
  );
}

/**
 * Evaluates the namespaceSelector. A Namespace is matched by its own labels, and other
 * cluster-scoped objects always match. Writes to a Namespace's subresources use the stored labels,
 * because the client may not be authorized to change labels.
 */
export async function matchesNamespaceSelector(
  { namespaceSelector }: MatchCriteria,
  request: AdmissionRequest,
  labelsOfNamespace: (name: string) => Promise<Readonly<Record<string, string>> | undefined>,
): Promise<boolean> {
  if (namespaceSelector.empty) return true;
  const { resource, subresource, object, oldObject, namespace } = request;
  if (isNamespaces(resource)) {
    const labelSource = subresource === undefined ? (object ?? oldObject) : (oldObject ?? object);
    return namespaceSelector.matches(labelsOf(labelSource));
  }
  if (namespace === undefined || namespace === '') return true;
  return namespaceSelector.matches(await labelsOfNamespace(namespace));
}
