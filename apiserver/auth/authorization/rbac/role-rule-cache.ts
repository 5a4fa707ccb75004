// A size-limited cache of parsed role rules, filled on first use. Parsed rules take ten times the
// memory of their JSON, and a user who can write roles could create gigabytes of them. Evicted
// roles are parsed again when needed.
import type { Clock } from '../../../../store/index.js';
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { namespaceOf } from '../../../storage/cache/entry.js';
import { largeBytes, shareTurn } from '../../../../runtime/scheduler/yield.js';
import { RestingLine } from '../../../../runtime/scheduler/throttled-queue.js';
import type { PolicyRule } from '../authorizer.js';
import { readRules } from './policy-rule.js';

/** The cache capacity, counted in strings. A single role can have up to 400,000. */
const wordsMax = 2_000_000;
/** The assumed size of a short string. Roles with long strings are charged by their stored size. */
const wordBytes = 40;
/** The fixed overhead of a rule, counted in strings. */
const ruleWords = 6;

/**
 * A stored role. `read` throws if the value is not an object, which can happen after a direct write
 * to the store.
 */
export interface Readable {
  readonly sizeBytes: number;
  read(): KubeObject;
}

interface Kept {
  readonly rules: readonly PolicyRule[];
  readonly words: number;
}

export class ReadRoles {
  readonly #written = new Map<string, Readable>();
  /** In insertion order, so the oldest entry is evicted first. */
  readonly #kept = new Map<string, Kept>();
  readonly #wordsMax: number;
  #words = 0;
  /** Throttles the parsing of large roles, which takes about 100 ms each. */
  readonly #line: RestingLine;
  readonly #inLine = new Map<string, Promise<void>>();

  constructor(clock: Clock, max = wordsMax) {
    this.#line = new RestingLine(clock);
    this.#wordsMax = max;
  }

  /**
   * Updates the role at `path`, which is `name` or `namespace/name`. `role` is undefined if it was
   * deleted.
   */
  set(path: string, role: Readable | undefined): void {
    this.#forget(path);
    if (role === undefined) this.#written.delete(path);
    else this.#written.set(path, role);
  }

  /**
   * Must be called before `get`. Returns undefined if `get` can run now, and otherwise a promise to
   * await first, because parsing would exceed this event-loop iteration's budget. A large role is
   * parsed once for all waiting callers.
   */
  turnFor(path: string): Promise<void> | undefined {
    if (this.#kept.has(path)) return undefined;
    const written = this.#written.get(path);
    if (written === undefined) return undefined;
    if (written.sizeBytes <= largeBytes) return shareTurn(written.sizeBytes);
    const reading =
      this.#inLine.get(path) ??
      this.#line.run(namespaceOf(path), () => {
        this.#inLine.delete(path);
        this.get(path);
      });
    this.#inLine.set(path, reading);
    return reading;
  }

  /** Returns undefined if the role does not exist. */
  get(path: string): readonly PolicyRule[] | undefined {
    const kept = this.#kept.get(path);
    if (kept !== undefined) return kept.rules;
    const written = this.#written.get(path);
    if (written === undefined) return undefined;
    const rules = rulesIn(written);
    this.#keep(path, { rules, words: Math.max(wordsOf(rules), written.sizeBytes / wordBytes) });
    return rules;
  }

  #keep(path: string, { rules, words }: Kept): void {
    this.#kept.set(path, { rules, words });
    this.#words += words;
    for (const oldest of this.#kept.keys()) {
      if (this.#words <= this.#wordsMax || oldest === path) return;
      this.#forget(oldest);
    }
  }

  #forget(path: string): void {
    this.#words -= this.#kept.get(path)?.words ?? 0;
    this.#kept.delete(path);
  }
}

function rulesIn(written: Readable): readonly PolicyRule[] {
  try {
    return readRules(written.read());
  } catch {
    return [];
  }
}

export function wordsOf(rules: readonly PolicyRule[]): number {
  let words = 0;
  for (const { verbs, apiGroups, resources, resourceNames, nonResourceURLs } of rules) {
    words += ruleWords + verbs.length + apiGroups.length + resources.length;
    words += resourceNames.length + nonResourceURLs.length;
  }
  return words;
}
