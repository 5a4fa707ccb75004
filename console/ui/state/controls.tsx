// Sends control commands to the server: pausing and releasing writes, and injecting and healing
// faults. The server's error messages are displayed unchanged.
import { signal } from '@preact/signals';
import type { Breakpoint, ControlCommand } from '../../events.ts';
import type { RequestRecord } from './records.ts';
import { server } from './server-connection.tsx';
import { switchSetting } from './setting.tsx';

export class Controls {
  readonly errorMessage = signal('');
  readonly armed = signal<ReadonlySet<Breakpoint>>(new Set());
  /** The User-Agent prefix of the client whose next write is paused. */
  readonly client = signal('kubectl');

  /** The kinds of control that a lesson has introduced. */
  readonly introduced = signal<ReadonlySet<string>>(new Set());
  readonly showsAll = switchSetting('all-controls');

  /** Identifies the hold that this page has released last. */
  #releasedHold = '';

  isVisible(kind: 'hold' | 'fault'): boolean {
    return this.showsAll.value || this.introduced.value.has(kind);
  }

  async send(command: ControlCommand): Promise<void> {
    const headers = { 'Content-Type': 'application/json' };
    const init = { method: 'POST', headers, body: JSON.stringify(command) };
    const response = await server.fetch('commands', init).catch(() => undefined);
    if (response?.ok === true) this.errorMessage.value = '';
    else if (response === undefined) this.errorMessage.value = 'The server is not responding.';
    // Safe because the server's errors have a human-readable `message`.
    else this.errorMessage.value = ((await response.json()) as { message: string }).message;
  }

  /** Releases a hold once, although playback shows it for a while after its release. */
  async release({ id, holds }: RequestRecord): Promise<void> {
    const hold = `${id} ${holds.length}`;
    if (hold === this.#releasedHold) return;
    this.#releasedHold = hold;
    await this.send({ type: 'release', id });
    if (this.errorMessage.value !== '') this.#releasedHold = '';
  }

  /** Sets or clears a breakpoint. The server then broadcasts the new state to all viewers. */
  toggle(breakpoint: Breakpoint): Promise<void> {
    const isArmed = this.armed.value.has(breakpoint);
    return this.send(
      isArmed
        ? { type: 'unhold', breakpoint }
        : { type: 'hold', breakpoint, client: this.client.value },
    );
  }

  /** Applies the current breakpoints to another client. */
  async setClient(client: string): Promise<void> {
    this.client.value = client;
    for (const breakpoint of this.armed.value)
      await this.send({ type: 'hold', breakpoint, client });
  }

  setArmed(breakpoints: readonly Breakpoint[], client = ''): void {
    this.armed.value = new Set(breakpoints);
    if (client !== '') this.client.value = client;
  }
}
