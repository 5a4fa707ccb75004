// A project often uses custom resources whose CRDs it does not ship, such as a cert-manager
// Certificate, and expects the user's cluster to have them. The test cluster would reject those
// objects. This file finds such kinds, and makes up a "stand-in" CRD for each, which accepts any
// object, so that a check can go on.
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { listBuiltInKinds } from '../../apiserver/kinds/built-in-resources.ts';
import { isCrd } from '../../client/apply/apply-order.ts';
import { adviseOnRemovedKind } from '../../client/diagnostics/removed-kinds.ts';
import { closestTo } from '../../runtime/text/suggest.ts';
import { groupKindOf, type GroupKind } from '../group-kind.ts';
import { knownProjects } from './known-projects.ts';

export interface UnknownKind extends GroupKind {
  readonly versions: readonly string[];
  /** Whether one of its manifests names a namespace. */
  readonly hasNamespace?: boolean | undefined;
}

/** Marks the objects that frontdesk has made up, such as these CRDs. */
export const standInAnnotation = 'frontdesk.test/stand-in';

/**
 * Returns the kinds whose group is neither served nor defined by a CRD among the objects. An unknown
 * kind in a known group, a removed kind and a misspelled built-in group are mistakes, and are left out.
 */
export function findUnknownKinds(
  objects: readonly KubeObject[],
  served: readonly GroupKind[] = listBuiltInKinds(),
): UnknownKind[] {
  const knownGroups = new Set([
    ...served.map(({ group }) => group),
    ...objects.filter(isCrd).map((crd) => getString(crd, 'spec', 'group')),
  ]);
  const found = new Map<string, UnknownKind>();
  for (const object of objects) {
    const { group, kind } = groupKindOf(object);
    if (knownGroups.has(group) || hasMisspelledGroup({ group, kind }, served)) continue;
    if (adviseOnRemovedKind(group, kind) !== undefined) continue;
    const key = `${group}/${kind}`;
    const version = object.apiVersion.slice(group.length + 1);
    const earlier = found.get(key);
    const versions = [...new Set([...(earlier?.versions ?? []), version])];
    const hasNamespace = object.metadata.namespace ? true : earlier?.hasNamespace;
    found.set(key, { group, kind, versions, hasNamespace });
  }
  return [...found.values()];
}

/** `rbac.k8s.io` for a Role is a mistake, but `serving.knative.dev` for a Service is not. */
function hasMisspelledGroup({ group, kind }: GroupKind, served: readonly GroupKind[]): boolean {
  // The group of a CRD must contain a dot.
  if (!group.includes('.')) return true;
  return served.some((other) => {
    if (other.kind !== kind) return false;
    if (closestTo(group, [other.group]) !== undefined) return true;
    // A group is probably a wrong guess at the right one if each of its parts resembles a part of
    // that group or a usual suffix, as in `apps.k8s.io` for `apps`.
    const plausibleParts = [...other.group.split('.'), 'core', 'k8s', 'kubernetes', 'io'];
    return group.split('.').every((part) => closestTo(part, plausibleParts) !== undefined);
  });
}

function scopeOf({ group, kind, hasNamespace }: UnknownKind): 'Cluster' | 'Namespaced' {
  // The scope of a well-known kind counts for more than a namespace in its manifest, because
  // kustomize adds one to every custom resource, even to a cluster-scoped one.
  const [known] = knownProjects.flatMap(({ scopes }) => scopes?.[`${kind}.${group}`] ?? []);
  if (known !== undefined) return known;
  if (hasNamespace === true) return 'Namespaced';
  // Kinds such as ClusterIssuer and GatewayClass are cluster-scoped by convention.
  return /^Cluster[A-Z]|Class$/.test(kind) ? 'Cluster' : 'Namespaced';
}

/** Returns a CRD that accepts any object of the kind. The plural and the scope are guesses. */
export function standInCrd(unknown: UnknownKind): KubeObject {
  const { group, kind, versions } = unknown;
  const plural = pluralOf(kind.toLowerCase());
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${group}`,
      // A group under k8s.io needs this annotation.
      annotations: { [standInAnnotation]: '', 'api-approved.kubernetes.io': 'unapproved' },
    },
    spec: {
      group,
      scope: scopeOf(unknown),
      names: { kind, plural },
      versions: versions.map((name, index) => ({
        name,
        served: true,
        storage: index === 0,
        schema,
        subresources: { status: {} },
      })),
    },
  };
}

function pluralOf(singular: string): string {
  if (/[^aeiou]y$/.test(singular)) return `${singular.slice(0, -1)}ies`;
  return /(?:s|x|ch|sh)$/.test(singular) ? `${singular}es` : `${singular}s`;
}
