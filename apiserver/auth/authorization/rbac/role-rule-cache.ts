// A size-limited cache of parsed role rules, filled on first use. Parsed rules take ten times the
// memory of their JSON, and a user who can write roles could create gigabytes of them. Evicted
// roles are parsed again when needed.
import type { KubeObject } from '../../../apimachinery/kube-object.ts';
import {
  largeObjectBytes,
  yieldIfOverBudget,
  yieldToEventLoop,
} from '../../../../runtime/scheduler/yield.ts';
import type { PolicyRule } from '../authorizer.ts';
import { readRules } from './policy-rule.ts';

/** The cache capacity, counted in strings. A single role can have up to 400,000. */
const defaultMaxSize = 2_000_000;
/** The assumed size of a short string. Roles with long strings are charged by their stored size. */
const bytesPerString = 40;
/** The fixed overhead of a rule, counted in strings. */
const ruleOverhead = 6;

/**
 * A stored role. `read` throws if the value is not an object, which can happen after a direct write
 * to the store.
 */
export interface StoredRole {
  readonly sizeBytes: number;
  read(): KubeObject;
}

interface CachedRules {
  readonly rules: readonly PolicyRule[];
  readonly size: number;
}

export class RoleRuleCache {
  readonly #stored = new Map<string, StoredRole>();
  /** In insertion order, so the oldest entry is evicted first. */
  readonly #cache = new Map<string, CachedRules>();
  readonly #maxSize: number;
  #size = 0;
  /** Large roles that wait to be parsed, which takes up to 100 ms each. */
  readonly #queued = new Map<string, Promise<void>>();

  constructor(max = defaultMaxSize) {
    this.#maxSize = max;
  }

  /**
   * Updates the role at `path`, which is `name` or `namespace/name`. `role` is undefined if it was
   * deleted.
   */
  set(path: string, role: StoredRole | undefined): void {
    this.#evict(path);
    if (role === undefined) this.#stored.delete(path);
    else this.#stored.set(path, role);
  }

  /**
   * Must be called before `get`. Returns undefined if `get` can run now, and otherwise a promise to
   * await first, because parsing would exceed this event-loop iteration's budget. A large role is
   * parsed once for all waiting callers.
   */
  prepare(path: string): Promise<void> | undefined {
    if (this.#cache.has(path)) return undefined;
    const stored = this.#stored.get(path);
    if (stored === undefined) return undefined;
    if (stored.sizeBytes <= largeObjectBytes) return yieldIfOverBudget(stored.sizeBytes);
    const parsing =
      this.#queued.get(path) ??
      yieldToEventLoop().then(() => {
        this.#queued.delete(path);
        this.get(path);
      });
    this.#queued.set(path, parsing);
    return parsing;
  }

  /** Returns undefined if the role does not exist. */
  get(path: string): readonly PolicyRule[] | undefined {
    const cached = this.#cache.get(path);
    if (cached !== undefined) return cached.rules;
    const stored = this.#stored.get(path);
    if (stored === undefined) return undefined;
    const rules = parseRulesOrEmpty(stored);
    this.#insert(path, {
      rules,
      size: Math.max(estimateRulesSize(rules), stored.sizeBytes / bytesPerString),
    });
    return rules;
  }

  #insert(path: string, { rules, size }: CachedRules): void {
    this.#cache.set(path, { rules, size });
    this.#size += size;
    for (const oldest of this.#cache.keys()) {
      if (this.#size <= this.#maxSize || oldest === path) return;
      this.#evict(oldest);
    }
  }

  #evict(path: string): void {
    this.#size -= this.#cache.get(path)?.size ?? 0;
    this.#cache.delete(path);
  }
}

function parseRulesOrEmpty(stored: StoredRole): readonly PolicyRule[] {
  try {
    return readRules(stored.read());
  } catch {
    return [];
  }
}

export function estimateRulesSize(rules: readonly PolicyRule[]): number {
  let size = 0;
  for (const { verbs, apiGroups, resources, resourceNames, nonResourceURLs } of rules) {
    size += ruleOverhead + verbs.length + apiGroups.length + resources.length;
    size += resourceNames.length + nonResourceURLs.length;
  }
  return size;
}
