// The union authorizer for --authorization-mode. It calls the authorizers in order until one allows
// or denies the request. Members of system:masters are always allowed, so that an administrator can
// repair broken rules.
import { mastersGroup, type UserInfo } from '../../apimachinery/user-info.js';
import type { MetricFamily } from '../../../store/index.js';
import type { Attributes, Decision, HeldRules } from './authorizer.js';
import type { Mode } from './always-allow-deny.js';

/** An authorizer with its configured type and name, which also label its metrics. */
export interface NamedMode {
  readonly type: string;
  readonly name: string;
  readonly mode: Mode;
}

interface Counted extends NamedMode {
  readonly decisions: { allowed: number; denied: number };
}

/** The reasons and errors collected from authorizers that had no opinion. */
interface Said {
  readonly reasons: readonly string[];
  readonly errors: readonly string[];
}

const nothingSaid: Said = { reasons: [], errors: [] };

const allowed: Decision = { allowed: true, reason: '' };

export class Authorizers implements Mode {
  #inOrder: readonly Counted[] = [];
  /**
   * Decision counters by type and name. They continue if an authorizer is removed and added again.
   */
  readonly #counted = new Map<string, Counted['decisions']>();

  constructor(inOrder: readonly NamedMode[]) {
    this.replace(inOrder);
  }

  /** Replaces the chain. Decisions that are in progress finish with the previous chain. */
  replace(inOrder: readonly NamedMode[]): void {
    this.#inOrder = inOrder.map((each) => {
      const id = `${each.type} ${each.name}`;
      const decisions = this.#counted.get(id) ?? { allowed: 0, denied: 0 };
      this.#counted.set(id, decisions);
      return { ...each, decisions };
    });
  }

  authorize(attributes: Attributes): Decision | Promise<Decision> {
    if (attributes.user.groups.includes(mastersGroup)) return allowed;
    return ask(this.#inOrder, attributes);
  }

  /**
   * As in kube-apiserver, the implicit permissions of system:masters are not listed, because no
   * rule grants them.
   */
  async rulesOf(user: UserInfo, namespace: string): Promise<HeldRules> {
    const held: HeldRules[] = [];
    for (const { mode } of this.#inOrder) held.push(await mode.rulesOf(user, namespace));
    return {
      rules: held.flatMap(({ rules }) => rules),
      missing: [...new Set(held.map(({ missing }) => missing).filter((text) => text !== ''))].join(
        ', ',
      ),
      hasMore: held.some(({ hasMore }) => hasMore === true),
    };
  }

  families(): MetricFamily[] {
    const lines = [...this.#counted].flatMap(([id, decisions]) => {
      const [type = '', name = ''] = id.split(' ');
      return Object.entries(decisions)
        .filter(([, count]) => count > 0)
        .map(([decision, value]) => ({
          ...{ suffix: '' as const, value },
          labels: { type, name, decision },
        }));
    });
    const help = 'Number of allow and deny decisions, by authorizer type and name.';
    return [{ name: 'apiserver_authorization_decisions_total', type: 'counter', help, lines }];
  }
}

/**
 * Calls the authorizers from `index` on. Stays synchronous as long as they do, which is the common
 * case.
 */
function ask(
  inOrder: readonly Counted[],
  attributes: Attributes,
  at = 0,
  said = nothingSaid,
): Decision | Promise<Decision> {
  const asked = inOrder[at];
  if (asked === undefined) return refusalOf(said);
  const goOn = (decision: Decision): Decision | Promise<Decision> =>
    decides(asked, decision)
      ? decision
      : ask(inOrder, attributes, at + 1, withMore(said, decision));
  const decision = asked.mode.authorize(attributes);
  return decision instanceof Promise ? decision.then(goOn) : goOn(decision);
}

function decides({ decisions }: Counted, { allowed, isFinal = false }: Decision): boolean {
  if (allowed) decisions.allowed++;
  else if (isFinal) decisions.denied++;
  return allowed || isFinal;
}

const withMore = (said: Said, { reason, error }: Decision): Said =>
  reason === '' && error === undefined
    ? said
    : {
        reasons: reason === '' ? said.reasons : [...said.reasons, reason],
        errors: error === undefined ? said.errors : [...said.errors, error],
      };

const refused: Decision = { allowed: false, reason: '' };

function refusalOf(said: Said): Decision {
  if (said === nothingSaid) return refused;
  const { reasons, errors } = said;
  const error = errors.length > 1 ? `[${errors.join(', ')}]` : errors[0];
  return { allowed: false, reason: reasons.join('\n'), error };
}
