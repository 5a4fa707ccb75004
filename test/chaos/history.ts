// Records client requests and responses, and checks that each key behaves as a linearizable
// register. Unique values identify every write, and the reported revisions must match the order.
import {
  checkLinearizability,
  type Operation,
} from '../store-simulation/checkers/linearizability.ts';

/** An empty string stands for a missing key. */
export type Request =
  | { readonly type: 'put'; readonly value: string }
  | { readonly type: 'get' }
  | { readonly type: 'delete' }
  | { readonly type: 'swap'; readonly expected: string; readonly value: string };

export type Reply = {
  /** The revision of a write, or for a get the key's mod revision (0 if the key is missing). */
  readonly revision: number;
  readonly value: string;
  readonly succeeded: boolean;
};

interface Register {
  readonly value: string;
  /** 0 if unknown, because the write got no response. */
  readonly revision: number;
}

export interface AcknowledgedWrite {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

export class History {
  readonly #byKey = new Map<string, Operation<Request, Reply>[]>();
  #clock = 0;
  #answered = 0;
  #unknown = 0;

  /**
   * Records `send` as one operation. After an error it may have taken effect, or may do so later.
   */
  async record(key: string, request: Request, send: () => Promise<Reply>): Promise<boolean> {
    const calledAt = this.#clock++;
    let answer: Reply | undefined;
    try {
      answer = await send();
      this.#answered++;
    } catch {
      this.#unknown++;
    }
    // A get without a response constrains nothing.
    if (answer === undefined && request.type === 'get') return false;
    const operations = this.#byKey.get(key) ?? [];
    this.#byKey.set(key, operations);
    operations.push({ request, answer, calledAt, returnedAt: this.#clock++ });
    return answer !== undefined;
  }

  get counts(): { readonly answered: number; readonly unknown: number } {
    return { answered: this.#answered, unknown: this.#unknown };
  }

  acknowledgedPuts(): AcknowledgedWrite[] {
    return [...this.#byKey].flatMap(([key, operations]) =>
      operations.flatMap(({ request, answer }) =>
        answer?.succeeded === true && (request.type === 'put' || request.type === 'swap')
          ? [{ key, value: request.value, revision: answer.revision }]
          : [],
      ),
    );
  }

  /** Returns one line for each key whose history is not linearizable. */
  violations(): string[] {
    const lines: string[] = [];
    for (const [key, operations] of this.#byKey) {
      const verdict = checkLinearizability(register, operations);
      if (verdict.outcome === 'linearizable') continue;
      const at = verdict.outcome === 'not-linearizable' ? operations[verdict.stuckAt] : undefined;
      lines.push(`${key}: ${verdict.outcome} ${JSON.stringify(at)}`);
    }
    return lines;
  }
}

const register = {
  initial: { value: '', revision: 0 } as Register,
  isEqual: (a: Register, b: Register): boolean => a.value === b.value && a.revision === b.revision,
  step(state: Register, request: Request, answer: Reply | undefined): Register | undefined {
    const revision = answer?.revision ?? 0;
    // A write must have a higher revision than the value that it replaces.
    const isOlder = revision !== 0 && revision <= state.revision;
    switch (request.type) {
      case 'put':
        return isOlder ? undefined : { value: request.value, revision };
      case 'delete': {
        if (state.value === '') return answer?.succeeded === true ? undefined : state;
        if (answer?.succeeded === false || isOlder) return undefined;
        return { value: '', revision: 0 };
      }
      case 'swap': {
        const matches = state.value === request.expected;
        if (answer === undefined) return matches ? { value: request.value, revision: 0 } : state;
        if (answer.succeeded !== matches) return undefined;
        if (!matches) return state;
        return isOlder ? undefined : { value: request.value, revision };
      }
      case 'get': {
        if (answer?.value !== state.value) return undefined;
        const agrees = state.revision === 0 || state.value === '' || revision === state.revision;
        return agrees ? { value: state.value, revision: revision || state.revision } : undefined;
      }
    }
  },
};
