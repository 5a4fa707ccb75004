// Records client requests and responses with unique logical timestamps.
import type { KvResponse, KvOperation, KvRequest } from './checkers/kv-history.ts';
import type { ModelRequest } from './checkers/kv-model.ts';
import { requestTag, type LoggedResult, type Reference } from './checkers/reference.ts';

interface OperationRecord {
  readonly client: string;
  readonly request: KvRequest;
  answer: KvResponse | undefined;
  readonly calledAt: number;
  returnedAt: number;
}

export interface OpenCall {
  readonly answered: (answer: KvResponse) => void;
  /** Discards a request that never reached a member and so cannot have taken effect. */
  readonly notSent: () => void;
}

export class History {
  #recorded: OperationRecord[] = [];
  #clock = 0;

  get answered(): number {
    return this.#recorded.filter(({ answer }) => answer !== undefined).length;
  }

  call(client: string, request: KvRequest): OpenCall {
    const calledAt = this.#clock++;
    const record: OperationRecord = {
      client,
      request,
      answer: undefined,
      calledAt,
      returnedAt: Infinity,
    };
    this.#recorded.push(record);
    return {
      answered: (answer) => {
        record.answer = answer;
        record.returnedAt = this.#clock++;
      },
      notSent: () => {
        this.#recorded = this.#recorded.filter((each) => each !== record);
      },
    };
  }

  /**
   * Returns the operations for the linearizability search. Requests without a response are looked
   * up in the committed log: absent ones never took effect, and the others did so in log order, at
   * any time after their call. Otherwise the search would have to try them at every position. Only
   * successful compactions are included, because their responses report the revision.
   */
  operations(reference: Reference): readonly KvOperation[] {
    const operations: KvOperation[] = [];
    const found: LoggedRequest[] = [];
    const revoked = new Set<bigint>();
    for (const record of this.#recorded) {
      const { request, answer } = record;
      if (request.type === 'compact' && answer?.type !== 'done') continue;
      if (request.type === 'lease-revoke' && answer?.type === 'done') revoked.add(request.id);
      if (answer !== undefined) operations.push(record);
      else if (
        request.type !== 'range' &&
        request.type !== 'logged' &&
        request.type !== 'compact'
      ) {
        const tag = requestTag(request);
        const logged = tag === undefined ? undefined : reference.findResult(tag);
        if (logged) found.push({ ...record, request, logged });
      }
    }
    for (const { client, request, calledAt } of this.#recorded) {
      if (request.type !== 'lease-grant' || revoked.has(request.id)) continue;
      // No client saw a revocation: the lease expired, or the revoke request got no response.
      const logged = reference.findRevocation(request.id);
      const end = { type: 'lease-revoke', id: request.id } as const;
      // Just after the grant. All other timestamps are integers.
      if (logged) found.push({ client, request: end, calledAt: calledAt + 0.5, logged });
    }
    return [...operations, ...inLogOrder(found)];
  }
}

interface LoggedRequest {
  readonly client: string;
  readonly request: ModelRequest;
  readonly calledAt: number;
  readonly logged: LoggedResult;
}

function inLogOrder(found: readonly LoggedRequest[]): readonly KvOperation[] {
  const sorted = found.toSorted((a, b) => a.logged.sequence - b.logged.sequence);
  return sorted.map(({ client, request, calledAt, logged }, rank) => {
    const { answer, atRevision } = logged;
    const inLog = { type: 'logged', request, atRevision, rank } as const;
    return { client, request: inLog, answer, calledAt, returnedAt: Infinity };
  });
}
