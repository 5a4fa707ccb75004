// An RBAC rule names a resource in the wrong group, such as `deployments` in the core group, or
// misspells it. The server accepts any name, because the resource may be added later.
// https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources
import { getObjects, getStrings } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../../../../apiserver/kinds/resource.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { correctTypo } from '../../../suggest-name.ts';

interface Facts {
  /** Whether the RBAC rule was right in an old release of Kubernetes. */
  readonly isLeftover: boolean;
}

export const ruleGrantsNothingRule: Rule<Facts> = {
  name: 'rule-grants-nothing',
  severity: 'warning',
  summary: 'An RBAC rule names a resource that its API group lacks.',
  example: 'A role has `deployments` in the group `""`.',
  fix: 'Use the group `apps`.',
  checks: { object: checkRoleRules },
  assumptions: [
    {
      name: 'deprecated-but-harmless',
      summary: 'Nothing depends on a permission in the former group `extensions`.',
      explain: ({ isLeftover }) => isLeftover && 'nothing depends on it',
    },
  ],
};

/** The resources that the group `extensions` served until Kubernetes 1.16 or 1.22. */
const formerExtensions = [
  'daemonsets',
  'deployments',
  'horizontalpodautoscalers',
  'ingresses',
  'jobs',
  'networkpolicies',
  'replicasets',
  'replicationcontrollers',
];

/** The group of a CRD is a domain name with at least one dot. */
const domainName = /^[\w-]+(\.[\w-]+)+$/;

/** Whether the group may have resources in the user's cluster that this cluster does not serve. */
function mayHaveUnknownResources(group: string, served: readonly Resource[]): boolean {
  const isBuiltIn = served.some((it) => it.group === group && it.isCustom !== true);
  return group === '*' || (domainName.test(group) && !isBuiltIn);
}

/** Returns `pods` for both `pods` and `pods/log`. */
const resourcesOf = (rule: JsonObject): string[] =>
  getStrings(rule, 'resources').map((name) => name.replace(/\/.*/s, ''));

/** Whether one of the user's roles has a rule for the resource in its right group. */
function isGranted(
  { group, plural }: Resource,
  { snapshot, entry: roleUnderTest }: Subject,
): boolean {
  // The role under test counts even if it has been deleted since, as that of a Helm hook may be.
  return [...snapshot.list('Role'), ...snapshot.list('ClusterRole')]
    .filter((role) => role.isUserCreated && (!role.isGone || role === roleUnderTest))
    .flatMap(({ object }) => getObjects(object, 'rules'))
    .some(
      (rule) =>
        getStrings(rule, 'apiGroups').some((it) => it === group || it === '*') &&
        resourcesOf(rule).some((it) => it === plural || it === '*'),
    );
}

/** Returns the resources of that name in other groups, or else those that the name misspells. */
function findIntended(name: string, groups: readonly string[], served: readonly Resource[]) {
  const inOtherGroups = served.filter(({ plural }) => plural === name);
  if (inOtherGroups.length > 0) return inOtherGroups;
  return served
    .filter(({ group }) => groups.includes(group))
    .filter(
      ({ plural, singular }) =>
        name.toLowerCase() === singular || correctTypo(name, [plural]) !== undefined,
    );
}

function* checkRoleRules(
  subject: Subject,
  { resources: served }: RunContext,
): Iterable<Problem<Facts>> {
  if (subject.entry.type !== 'Role' && subject.entry.type !== 'ClusterRole') return;
  for (const rule of getObjects(subject.object, 'rules')) {
    const groups = getStrings(rule, 'apiGroups');
    if (groups.some((group) => mayHaveUnknownResources(group, served))) continue;
    for (const name of resourcesOf(rule)) yield* checkResource(subject, name, groups, served);
  }
}

/** Checks one name in the `resources` of an RBAC rule whose `apiGroups` are `groups`. */
function* checkResource(
  subject: Subject,
  name: string,
  groups: readonly string[],
  served: readonly Resource[],
): Iterable<Problem<Facts>> {
  const isServed = served.some(({ group, plural }) => groups.includes(group) && plural === name);
  if (isServed) return;
  const intended = findIntended(name, groups, served);
  const [suggestion] = intended;
  // A name that resembles no resource may exist only for authorization, as `users` and `signers` do.
  if (suggestion === undefined) return;
  // A chart that supports several releases lists a resource in its old and in its new group.
  if (intended.some((resource) => isGranted(resource, subject))) return;
  const quotedGroups = groups.map((group) => `"${group}"`).join(' or ');

  const isLeftover = groups.includes('extensions') && formerExtensions.includes(name);
  yield {
    message: `the group ${quotedGroups} has no resource ${name}, and no other rule grants it`,
    advice: `; did you mean ${suggestion.plural} in the group "${suggestion.group}"?`,
    isLeftover,
  };
}
