// The Node authorizer's rules for node-related resources. The first rule that matches the verb and
// subresource decides, based on its conditions. If no rule matches, the request is not allowed.
// Resources that are not listed here fall under the static rules for all nodes.
import { selects, type ReadSelection } from '../request-selectors.js';
import type { NodeGraph } from './node-graph.js';

/** A resource request from the kubelet of `node`. */
export interface Question {
  readonly node: string;
  readonly verb: string;
  /** The resource name without its API group. */
  readonly plural: string;
  readonly subresource: string;
  /** The namespace and the name are empty if the request has none. */
  readonly namespace: string;
  readonly name: string;
  readonly selection?: ReadSelection | undefined;
  readonly graph: NodeGraph;
}

/**
 * Returns undefined if the condition holds, and otherwise the denial reason, which may be empty.
 */
type Condition = (question: Question) => string | undefined;

/**
 * Space-separated verbs, a subresource and conditions. An empty subresource means the object
 * itself, and `any` matches everything.
 */
type Line = readonly [verbs: string, subresource: string, ...conditions: readonly Condition[]];

const any = '*';
const read = 'get list watch';
const change = 'get update patch delete';

const never = (why: string) => () => why;

const placed: Condition = ({ namespace }) =>
  namespace === '' ? 'can only read namespaced object of this type' : undefined;

/** Requires the object to be related to the node in the graph. */
const own: Condition = ({ graph, node, plural, namespace, name }) => {
  if (name === '') return 'No Object name found';
  const path = namespace === '' ? name : `${namespace}/${name}`;
  return graph.isRelated(node, plural, path)
    ? undefined
    : `no relationship found between node '${node}' and this object`;
};

/** Requires the object to have the same name as the node. */
const namesake =
  (kind: string): Condition =>
  ({ node, name }) =>
    name === node ? undefined : `can only access ${kind} with the same name as the requesting node`;

const itself: Condition = ({ node, name }) => {
  if (name === node) return undefined;
  const what = name === '' ? 'all nodes' : `'${name}'`;
  return `node '${node}' cannot read ${what}, only its own Node object`;
};

const isOnNode = ({ selection, node }: Question) => selects(selection, 'spec.nodeName', node);

const podsOnNode: Condition = (question) => {
  if (isOnNode(question)) return undefined;
  return question.name === ''
    ? 'can only list/watch pods with spec.nodeName field selector'
    : own(question);
};

const slicesOnNode: Condition = (question) =>
  isOnNode(question)
    ? undefined
    : 'can only list/watch/deletecollection resourceslices with nodeName field selector';

const sliceVerbs =
  'only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection';

const amongNodeLeases: Condition = ({ namespace }) =>
  namespace === 'kube-node-lease'
    ? undefined
    : 'can only access leases in the "kube-node-lease" system namespace';

const single = 'can only create tokens for individual service accounts';
const forSomebody: Condition = ({ name }) => (name === '' ? single : undefined);

const ofPod: readonly Line[] = [
  [read, '', placed, own],
  [read, any, never('cannot read subresource')],
  [any, any, never('can only read resources of this type')],
];

const ofVolume: readonly Line[] = [
  ['get', '', own],
  ['get', any, never('cannot get subresource')],
  [any, any, never('can only get individual resources of this type')],
];

/**
 * Keyed by `resource.group`. The NodeRestriction admission plugin, which sees the object, checks
 * that a written object belongs to the node.
 */
const lines: Readonly<Record<string, readonly Line[]>> = {
  secrets: ofPod,
  configmaps: ofPod,
  persistentvolumes: ofVolume,
  'resourceclaims.resource.k8s.io': ofVolume,
  'volumeattachments.storage.k8s.io': ofVolume,
  persistentvolumeclaims: [
    ['update patch', 'status', own],
    [any, 'status', never('can only get/update/patch this type')],
    ...ofVolume,
  ],
  serviceaccounts: [
    ['get', '', placed, own],
    ['create', 'token', forSomebody, own],
    ['create', any, forSomebody, never('can only create token subresource of serviceaccount')],
    [any, any, never(single)],
  ],
  nodes: [
    ['create update patch', ''],
    ['update patch', 'status'],
    [read, '', itself],
  ],
  pods: [
    ['create delete', ''],
    ['create', 'eviction'],
    ['update patch', 'status'],
    ['get', '', own],
    ['list watch', '', podsOnNode],
  ],
  'leases.coordination.k8s.io': [
    ['create', any, amongNodeLeases],
    [change, any, amongNodeLeases, namesake('node lease')],
    [any, any, never('can only get, create, update, patch, or delete a node lease')],
  ],
  'csinodes.storage.k8s.io': [
    ['create', ''],
    [change, '', namesake('CSINode')],
    [`create ${change}`, any, never('cannot authorize CSINode subresources')],
    [any, any, never('can only get, create, update, patch, or delete a CSINode')],
  ],
  'resourceslices.resource.k8s.io': [
    ['create', ''],
    [change, '', own],
    ['list watch deletecollection', '', slicesOnNode],
    [any, '', never(sliceVerbs)],
    [any, any, never('cannot authorize ResourceSlice subresources')],
  ],
};

function ruleOf(ofKind: readonly Line[]): Condition {
  const split = ofKind.map(([verbs, subresource, ...conditions]) => ({
    ...{ verbs: verbs.split(' '), subresource, conditions },
  }));
  return (question) => {
    const line = split.find(
      ({ verbs, subresource }) =>
        (subresource === any || subresource === question.subresource) &&
        (verbs[0] === any || verbs.includes(question.verb)),
    );
    if (line === undefined) return '';
    for (const condition of line.conditions) {
      const why = condition(question);
      if (why !== undefined) return why;
    }
    return undefined;
  };
}

/** The compiled rules, keyed by `resource.group`, such as `leases.coordination.k8s.io`. */
export const rules: Readonly<Record<string, Condition>> = Object.fromEntries(
  Object.entries(lines).map(([kind, ofKind]) => [kind, ruleOf(ofKind)]),
);
