// The union authorizer for --authorization-mode. It calls the authorizers in order until one allows
// or denies the request. Members of system:masters are always allowed, so that an administrator can
// repair broken rules.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import { mastersGroup, type UserInfo } from '../../apimachinery/user-info.ts';
import type { MetricFamily } from '../../../runtime/metrics/metrics.ts';
import { type Attributes, type Decision, type ResolvedRules, allowed } from './authorizer.ts';
import { defaultRelease, type Release } from '../../releases/release.ts';
import type { Mode } from './always-allow-deny.ts';

/** An authorizer with its configured type and name, which also label its metrics. */
export interface NamedAuthorizer {
  readonly type: string;
  readonly name: string;
  readonly mode: Mode;
}

interface CountedAuthorizer extends NamedAuthorizer {
  readonly decisions: { allowed: number; denied: number };
  /** Precedes the authorizer's reason if it has no opinion. */
  readonly reasonPrefix: string;
}

/** The reasons and errors collected from authorizers that had no opinion. */
interface NoOpinions {
  readonly reasons: readonly string[];
  readonly errors: readonly string[];
}

const emptyNoOpinions: NoOpinions = { reasons: [], errors: [] };

export class UnionAuthorizer implements Mode {
  #chain: readonly CountedAuthorizer[] = [];
  /**
   * Decision counters by type and name. They continue if an authorizer is removed and added again.
   */
  readonly #decisionCounts = new Map<string, CountedAuthorizer['decisions']>();
  readonly #release: Release;

  constructor(chain: readonly NamedAuthorizer[], release = defaultRelease) {
    this.#release = release;
    this.replace(chain);
  }

  /** Replaces the chain. Decisions that are in progress finish with the previous chain. */
  replace(chain: readonly NamedAuthorizer[]): void {
    this.#chain = chain.map((authorizer) => {
      const id = `${authorizer.type} ${authorizer.name}`;
      const decisions = this.#decisionCounts.get(id) ?? { allowed: 0, denied: 0 };
      this.#decisionCounts.set(id, decisions);
      const reasonPrefix = this.#release.hasRule(37) ? `${authorizer.name}: ` : '';
      return { ...authorizer, decisions, reasonPrefix };
    });
  }

  authorize(attributes: Attributes): Decision | Promise<Decision> {
    if (attributes.user.groups.includes(mastersGroup)) return allowed;
    return authorizeChain(this.#chain, attributes);
  }

  /**
   * As in kube-apiserver, the implicit permissions of system:masters are not listed, because no
   * rule grants them.
   */
  async rulesOf(user: UserInfo, namespace: string): Promise<ResolvedRules> {
    const resolved: ResolvedRules[] = [];
    for (const { mode } of this.#chain) resolved.push(await mode.rulesOf(user, namespace));
    return {
      rules: resolved.flatMap(({ rules }) => rules),
      missing: [
        ...new Set(resolved.map(({ missing }) => missing).filter((text) => text !== '')),
      ].join(', '),
      hasMore: resolved.some(({ hasMore }) => hasMore === true),
    };
  }

  families(): MetricFamily[] {
    const lines = [...this.#decisionCounts].flatMap(([id, decisions]) => {
      const [type = '', name = ''] = id.split(' ');
      return Object.entries(decisions)
        .filter(([, count]) => count > 0)
        .map(([decision, value]) => ({ value, labels: { type, name, decision } }));
    });
    const help = 'Number of allow and deny decisions, by authorizer type and name.';
    return [{ name: 'apiserver_authorization_decisions_total', type: 'counter', help, lines }];
  }
}

/**
 * Calls the authorizers from `index` on. Stays synchronous as long as they do, which is the common
 * case.
 */
function authorizeChain(
  chain: readonly CountedAuthorizer[],
  attributes: Attributes,
  index = 0,
  noOpinions = emptyNoOpinions,
): Decision | Promise<Decision> {
  const current = chain[index];
  if (current === undefined) return combineNoOpinions(noOpinions);
  const onDecision = (decision: Decision): Decision | Promise<Decision> =>
    recordIfConclusive(current, decision)
      ? decision
      : authorizeChain(chain, attributes, index + 1, addNoOpinion(noOpinions, current, decision));
  const decision = current.mode.authorize(attributes);
  return andThen(decision, onDecision);
}

/** Counts an allow or an explicit denial and returns true. Returns false for no opinion. */
function recordIfConclusive(
  { decisions }: CountedAuthorizer,
  { allowed, isFinal = false }: Decision,
): boolean {
  if (allowed) decisions.allowed++;
  else if (isFinal) decisions.denied++;
  return allowed || isFinal;
}

const addNoOpinion = (
  noOpinions: NoOpinions,
  { reasonPrefix }: CountedAuthorizer,
  { reason, error }: Decision,
): NoOpinions =>
  reason === '' && error === undefined
    ? noOpinions
    : {
        reasons:
          reason === '' ? noOpinions.reasons : [...noOpinions.reasons, reasonPrefix + reason],
        errors: error === undefined ? noOpinions.errors : [...noOpinions.errors, error],
      };

const noOpinion: Decision = { allowed: false, reason: '' };

function combineNoOpinions(noOpinions: NoOpinions): Decision {
  if (noOpinions === emptyNoOpinions) return noOpinion;
  const { reasons, errors } = noOpinions;
  const error = errors.length > 1 ? `[${errors.join(', ')}]` : errors[0];
  return { allowed: false, reason: reasons.join('\n'), error };
}
