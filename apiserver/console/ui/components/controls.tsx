// Controls: what the viewer asks of the members: to hold a write, to let it go, to fail and to come back. Refusals are told in the
// server's words.
import { signal } from '@preact/signals';
import type { Gate, Order } from '../../events.js';

export class Controls {
  readonly complaint = signal('');
  readonly armed = signal<ReadonlySet<Gate>>(new Set());
  /** Whose next write is held: the beginning of its User-Agent. */
  readonly client = signal('kubectl');

  async give(order: Order): Promise<void> {
    const headers = { 'Content-Type': 'application/json' };
    const sent = { method: 'POST', headers, body: JSON.stringify(order) };
    const answer = await fetch('orders', sent).catch(() => undefined);
    if (answer?.ok === true) this.complaint.value = '';
    else if (answer === undefined) this.complaint.value = 'The server does not answer.';
    // The server says it in words for people.
    else this.complaint.value = ((await answer.json()) as { message: string }).message;
  }

  /** Holds the next write there; a second time changes one's mind. What is so, the server tells all viewers. */
  toggle(gate: Gate): Promise<void> {
    const isArmed = this.armed.value.has(gate);
    return this.give(
      isArmed ? { type: 'unhold', gate } : { type: 'hold', gate, client: this.client.value },
    );
  }

  /** The same gates for somebody else's writes. */
  async choose(client: string): Promise<void> {
    this.client.value = client;
    for (const gate of this.armed.value) await this.give({ type: 'hold', gate, client });
  }

  hear({ gates, client }: { readonly gates: readonly Gate[]; readonly client?: string }): void {
    this.armed.value = new Set(gates);
    if (client !== undefined && client !== '') this.client.value = client;
  }
}
