// Emits trace events as log entries are appended, persisted and committed.
import type { Tracer } from '../trace.ts';
import type { Proposals } from './proposals.ts';
import type { Entry, MemberId, Message } from './raft/message.ts';

export class EntryTracer {
  readonly #trace: Tracer;
  readonly #self: MemberId;
  readonly #proposals: Pick<Proposals, 'getRequestIds'>;

  constructor(trace: Tracer, self: MemberId, proposals: Pick<Proposals, 'getRequestIds'>) {
    this.#trace = trace;
    this.#self = self;
    this.#proposals = proposals;
  }

  appended(entries: readonly Entry[]): void {
    const { mark } = this.#trace;
    if (mark === undefined) return;
    for (const { index, term, type, data } of entries) {
      const ids = type === 'normal' && data.length > 0 ? this.#proposals.getRequestIds(data) : [];
      mark('entryAppended', { index, term, bytes: data.length, ids });
    }
  }

  saved(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last) this.#trace.mark?.('entrySynced', { index: last.index, member: this.#self });
  }

  /** Records that a follower has persisted entries, based on its append response. */
  onMessage(message: Message): void {
    if (message.type !== 'append-reply' || message.rejected) return;
    this.#trace.mark?.('entrySynced', { index: message.index, member: message.from });
  }

  committed(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last) this.#trace.mark?.('committed', { index: last.index });
  }
}
