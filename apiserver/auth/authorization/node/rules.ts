// The Node authorizer's rules for node-related resources. The first rule that matches the verb and
// subresource decides, based on its conditions. If no rule matches, the request is not allowed.
// Resources that are not listed here fall under the static rules for all nodes.
import type { ResourceAttributes } from '../authorizer.ts';
import { requiresFieldValue } from '../request-selectors.ts';
import type { NodeGraph } from './node-graph.ts';

/** A resource request from the kubelet of `node`. */
export interface NodeRequest extends ResourceAttributes {
  readonly node: string;
  readonly verb: string;
  readonly graph: NodeGraph;
}

/**
 * Returns undefined if the condition holds, and otherwise the denial reason, which may be empty.
 */
type NodeCheck = (request: NodeRequest) => string | undefined;

/**
 * Space-separated verbs, a subresource and conditions. An empty subresource means the object
 * itself, and `any` matches everything.
 */
type NodeRule = readonly [verbs: string, subresource: string, ...conditions: readonly NodeCheck[]];

const any = '*';
const readVerbs = 'get list watch';
const objectVerbs = 'get update patch delete';

const deny = (reason: string) => () => reason;

const requireNamespace: NodeCheck = ({ namespace }) =>
  namespace === '' ? 'can only read namespaced object of this type' : undefined;

/** Requires the object to be related to the node in the graph. */
const requireRelated: NodeCheck = ({ graph, node, plural, namespace, name }) => {
  if (name === '') return 'No Object name found';
  const path = namespace === '' ? name : `${namespace}/${name}`;
  return graph.isRelated(node, plural, path)
    ? undefined
    : `no relationship found between node '${node}' and this object`;
};

const requireNodeName =
  (kind: string): NodeCheck =>
  ({ node, name }) =>
    name === node ? undefined : `can only access ${kind} with the same name as the requesting node`;

const requireOwnNode: NodeCheck = ({ node, name }) => {
  if (name === node) return undefined;
  const target = name === '' ? 'all nodes' : `'${name}'`;
  return `node '${node}' cannot read ${target}, only its own Node object`;
};

const isOnNode = ({ selection, node }: NodeRequest) =>
  requiresFieldValue(selection, 'spec.nodeName', node);

const podsOnNode: NodeCheck = (request) => {
  if (isOnNode(request)) return undefined;
  return request.name === ''
    ? 'can only list/watch pods with spec.nodeName field selector'
    : requireRelated(request);
};

const slicesOnNode: NodeCheck = (request) =>
  isOnNode(request)
    ? undefined
    : 'can only list/watch/deletecollection resourceslices with nodeName field selector';

/**
 * The role system:node decides whether nodes have PodCertificateRequests at all. Of those, a node
 * may only read its own, which a kubelet does with a list and a watch.
 */
export function limitPodCertificateRequests(request: NodeRequest): string | undefined {
  if (request.plural !== 'podcertificaterequests' || request.verb === 'create') return undefined;
  return isOnNode(request)
    ? undefined
    : 'can only list/watch podcertificaterequests with nodeName field selector';
}

const sliceVerbs =
  'only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection';

const requireLeaseNamespace: NodeCheck = ({ namespace }) =>
  namespace === 'kube-node-lease'
    ? undefined
    : 'can only access leases in the "kube-node-lease" system namespace';

const tokenOnlyReason = 'can only create tokens for individual service accounts';
const requireServiceAccountName: NodeCheck = ({ name }) =>
  name === '' ? tokenOnlyReason : undefined;

const podReferenceRules: readonly NodeRule[] = [
  [readVerbs, '', requireNamespace, requireRelated],
  [readVerbs, any, deny('cannot read subresource')],
  [any, any, deny('can only read resources of this type')],
];

const getOnlyRules: readonly NodeRule[] = [
  ['get', '', requireRelated],
  ['get', any, deny('cannot get subresource')],
  [any, any, deny('can only get individual resources of this type')],
];

/**
 * Keyed by `resource.group`. The NodeRestriction admission plugin, which sees the object, checks
 * that a written object belongs to the node.
 */
const ruleTable: Readonly<Record<string, readonly NodeRule[]>> = {
  secrets: podReferenceRules,
  configmaps: podReferenceRules,
  persistentvolumes: getOnlyRules,
  'resourceclaims.resource.k8s.io': getOnlyRules,
  'volumeattachments.storage.k8s.io': getOnlyRules,
  persistentvolumeclaims: [
    ['update patch', 'status', requireRelated],
    [any, 'status', deny('can only get/update/patch this type')],
    ...getOnlyRules,
  ],
  serviceaccounts: [
    ['get', '', requireNamespace, requireRelated],
    ['create', 'token', requireServiceAccountName, requireRelated],
    [
      'create',
      any,
      requireServiceAccountName,
      deny('can only create token subresource of serviceaccount'),
    ],
    [any, any, deny(tokenOnlyReason)],
  ],
  nodes: [
    ['create update patch', ''],
    ['update patch', 'status'],
    [readVerbs, '', requireOwnNode],
  ],
  pods: [
    ['create delete', ''],
    ['create', 'eviction'],
    ['update patch', 'status'],
    ['get', '', requireRelated],
    ['list watch', '', podsOnNode],
  ],
  'leases.coordination.k8s.io': [
    ['create', any, requireLeaseNamespace],
    [objectVerbs, any, requireLeaseNamespace, requireNodeName('node lease')],
    [any, any, deny('can only get, create, update, patch, or delete a node lease')],
  ],
  'csinodes.storage.k8s.io': [
    ['create', ''],
    [objectVerbs, '', requireNodeName('CSINode')],
    [`create ${objectVerbs}`, any, deny('cannot authorize CSINode subresources')],
    [any, any, deny('can only get, create, update, patch, or delete a CSINode')],
  ],
  'resourceslices.resource.k8s.io': [
    ['create', ''],
    [objectVerbs, '', requireRelated],
    ['list watch deletecollection', '', slicesOnNode],
    [any, '', deny(sliceVerbs)],
    [any, any, deny('cannot authorize ResourceSlice subresources')],
  ],
};

function compileRules(resourceRules: readonly NodeRule[]): NodeCheck {
  const rules = resourceRules.map(([verbs, subresource, ...conditions]) => ({
    verbs: verbs.split(' '),
    subresource,
    conditions,
  }));
  return (request) => {
    const rule = rules.find(
      ({ verbs, subresource }) =>
        (subresource === any || subresource === request.subresource) &&
        (verbs[0] === any || verbs.includes(request.verb)),
    );
    if (rule === undefined) return '';
    for (const condition of rule.conditions) {
      const reason = condition(request);
      if (reason !== undefined) return reason;
    }
    return undefined;
  };
}

/** The compiled rules, keyed by `resource.group`, such as `leases.coordination.k8s.io`. */
export const nodeRulesByResource: Readonly<Record<string, NodeCheck>> = Object.fromEntries(
  Object.entries(ruleTable).map(([kind, resourceRules]) => [kind, compileRules(resourceRules)]),
);
