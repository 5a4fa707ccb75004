// The Node authorizer (--authorization-mode=Node,RBAC). A kubelet may access its own Node, Pods and
// Lease, the objects that its Pods reference, and the resources that every node needs. The
// NodeRestriction admission plugin checks the content of its writes.
import { nothing } from '../always-allow-deny.js';
import type { Followed } from '../rbac/rbac-authorizer.js';
import { allows } from '../rbac/policy-rule.js';
import type {
  Attributes,
  Authorizer,
  Decision,
  HeldRules,
  PolicyRule,
  RuleResolver,
} from '../authorizer.js';
import { quote, qualifiedName } from '../../../apimachinery/api-error.js';
import { ownValue } from '../../../apimachinery/json/json.js';
import type { UserInfo } from '../../../apimachinery/user-info.js';
import { followNodes } from './graph-populator.js';
import { nodeOf } from './identity.js';
import { NodeGraph } from './node-graph.js';
import { rules, type Question } from './rules.js';

const allowed: Decision = { allowed: true, reason: '' };
const noOpinion: Decision = { allowed: false, reason: '' };

export class NodeAuthorizer implements Authorizer, RuleResolver {
  readonly #graph = new NodeGraph();
  /** The rules that apply to all nodes, regardless of their Pods. */
  readonly #shared: readonly PolicyRule[];
  /** Pending until the graph has synced, and undefined afterwards. */
  #starting: Promise<void> | undefined;

  /** @param staticRules The rules of the system:node ClusterRole. */
  constructor(shared: readonly PolicyRule[]) {
    this.#shared = shared;
  }

  follow(followed: Followed): void {
    this.#starting = followNodes(this.#graph, followed).then(() => {
      this.#starting = undefined;
    });
  }

  authorize(attributes: Attributes): Decision | Promise<Decision> {
    const node = nodeOf(attributes.user);
    if (node === undefined) return noOpinion;
    return (
      this.#starting?.then(() => this.#decide(node, attributes)) ?? this.#decide(node, attributes)
    );
  }

  #decide(node: string, attributes: Attributes): Decision {
    const { user, verb, resource } = attributes;
    if (node === '') return { allowed: false, reason: `unknown node for user ${quote(user.name)}` };
    const rule = resource && ownValue(rules, qualifiedName(resource));
    if (resource === undefined || rule === undefined)
      return this.#shared.some((rule) => allows(rule, attributes)) ? allowed : noOpinion;
    const question: Question = { ...resource, node, verb, graph: this.#graph };
    const reason = rule(question);
    return reason === undefined ? allowed : { allowed: false, reason };
  }

  rulesOf(user: UserInfo): HeldRules {
    const isNode = nodeOf(user) !== undefined;
    return isNode
      ? {
          ...nothing,
          missing: 'node authorizer does not support user rule resolution',
          hasMore: true,
        }
      : nothing;
  }
}
