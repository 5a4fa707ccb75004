// Sends control commands to the server: pausing and releasing writes, and injecting and healing
// faults. The server's error messages are displayed unchanged.
import { signal } from '@preact/signals';
import type { Gate, Order } from '../../events.js';

export class Controls {
  readonly complaint = signal('');
  readonly armed = signal<ReadonlySet<Gate>>(new Set());
  /** The User-Agent prefix of the client whose next write is paused. */
  readonly client = signal('kubectl');

  async give(order: Order): Promise<void> {
    const headers = { 'Content-Type': 'application/json' };
    const sent = { method: 'POST', headers, body: JSON.stringify(order) };
    const answer = await fetch('orders', sent).catch(() => undefined);
    if (answer?.ok === true) this.complaint.value = '';
    else if (answer === undefined) this.complaint.value = 'The server does not answer.';
    // Safe because the server's errors have a human-readable `message`.
    else this.complaint.value = ((await answer.json()) as { message: string }).message;
  }

  /** Sets or clears a breakpoint. The server then broadcasts the new state to all viewers. */
  toggle(gate: Gate): Promise<void> {
    const isArmed = this.armed.value.has(gate);
    return this.give(
      isArmed ? { type: 'unhold', gate } : { type: 'hold', gate, client: this.client.value },
    );
  }

  /** Applies the current breakpoints to another client. */
  async choose(client: string): Promise<void> {
    this.client.value = client;
    for (const gate of this.armed.value) await this.give({ type: 'hold', gate, client });
  }

  hear({ gates, client }: { readonly gates: readonly Gate[]; readonly client?: string }): void {
    this.armed.value = new Set(gates);
    if (client !== undefined && client !== '') this.client.value = client;
  }
}
