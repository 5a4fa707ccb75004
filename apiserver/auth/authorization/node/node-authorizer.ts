// The Node authorizer (--authorization-mode=Node,RBAC). A kubelet may access its own Node, Pods and
// Lease, the objects that its Pods reference, and the resources that every node needs. The
// NodeRestriction admission plugin checks the content of its writes.
import { emptyResolvedRules } from '../always-allow-deny.ts';
import { type AuthorizerInformerDeps, watchResource } from '../rbac/rbac-authorizer.ts';
import { ruleAllows } from '../rbac/policy-rule.ts';
import {
  type Attributes,
  type Authorizer,
  type Decision,
  type ResolvedRules,
  type PolicyRule,
  type RuleResolver,
  allowed,
  noOpinion,
} from '../authorizer.ts';
import { quote, qualifiedName } from '../../../apimachinery/api-error.ts';
import { ownValue } from '../../../apimachinery/json/json.ts';
import type { UserInfo } from '../../../apimachinery/user-info.ts';
import { nodeNameOfUser } from './identity.ts';
import { NodeGraph, readPodMembers } from './node-graph.ts';
import { limitPodCertificateRequests, nodeRulesByResource, type NodeRequest } from './rules.ts';
import type { InformerEvent } from '../../../storage/informer.ts';

export class NodeAuthorizer implements Authorizer, RuleResolver {
  readonly #graph = new NodeGraph();
  /** The rules that apply to all nodes, regardless of their Pods. */
  readonly #staticRules: readonly PolicyRule[];
  /** Pending until the graph has synced, and undefined afterwards. */
  #syncing: Promise<void> | undefined;

  /** @param staticRules The rules of the system:node ClusterRole. */
  constructor(staticRules: readonly PolicyRule[]) {
    this.#staticRules = staticRules;
  }

  start(deps: AuthorizerInformerDeps): void {
    this.#syncing = populateNodeGraph(this.#graph, deps).then(() => {
      this.#syncing = undefined;
    });
  }

  authorize(attributes: Attributes): Decision | Promise<Decision> {
    const node = nodeNameOfUser(attributes.user);
    if (node === undefined) return noOpinion;
    return (
      this.#syncing?.then(() => this.#decide(node, attributes)) ?? this.#decide(node, attributes)
    );
  }

  #decide(node: string, attributes: Attributes): Decision {
    const { user, verb, resource } = attributes;
    if (node === '') return { allowed: false, reason: `unknown node for user ${quote(user.name)}` };
    const rule = resource && ownValue(nodeRulesByResource, qualifiedName(resource));
    if (rule === undefined && !this.#staticRules.some((rule) => ruleAllows(rule, attributes)))
      return noOpinion;
    if (resource === undefined) return allowed;
    const request: NodeRequest = { ...resource, node, verb, graph: this.#graph };
    const reason = (rule ?? limitPodCertificateRequests)(request);
    return reason === undefined ? allowed : { allowed: false, reason };
  }

  rulesOf(user: UserInfo): ResolvedRules {
    if (nodeNameOfUser(user) === undefined) return emptyResolvedRules;
    const missing = 'node authorizer does not support user rule resolution';
    return { rules: [], missing, hasMore: true };
  }
}

// Populates the node authorizer's graph from the watch caches and keeps it up to date.

type GraphUpdater = (graph: NodeGraph, change: InformerEvent) => void;

/** Returns the handler for a resource that names its node in `spec.nodeName`. */
const nodeNameUpdater =
  (plural: string): GraphUpdater =>
  (graph, { path, after }) => {
    graph.setNodeScopedObject(`${plural}/${path}`, after?.read());
  };

const updaters: Readonly<Record<string, GraphUpdater>> = {
  pods: (graph, { path, after }) => {
    graph.setPod(path, after?.readMembers(readPodMembers));
  },
  persistentvolumes: (graph, { path, after }) => {
    graph.setVolume(path, after?.read());
  },
  'volumeattachments.storage.k8s.io': nodeNameUpdater('volumeattachments'),
  'resourceslices.resource.k8s.io': nodeNameUpdater('resourceslices'),
};

/** Starts the informers and resolves when they have synced. */
async function populateNodeGraph(graph: NodeGraph, deps: AuthorizerInformerDeps): Promise<void> {
  const syncs = Object.entries(updaters).map(([kind, update]) => {
    const [plural = '', ...group] = kind.split('.');
    return watchResource(deps, group.join('.'), plural, (change) => {
      update(graph, change);
    });
  });
  await Promise.all(syncs);
}
