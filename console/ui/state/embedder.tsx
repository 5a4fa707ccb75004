// The link to a page that embeds the console next to terminals, as the playground does.
import { signal } from '@preact/signals';

export interface Embedder {
  /**
   * Shows a terminal and runs the command there, until it ends. The second terminal is for commands
   * that keep running.
   */
  runCommand(command: string, terminal: 'first' | 'second'): Promise<unknown>;
  /** Scrolls to the console, if the page is too small to show it beside the lesson. */
  showConsole(): void;
  /** Presses Ctrl-C in a terminal. */
  interrupt(terminal: 'first' | 'second'): void;
  /** Replaces the cluster with a new one of this size. */
  restartWith(memberCount: 3 | 5): void;
}

/** While this is set, each lesson step has a Run button. */
export const embedder = signal<Embedder | undefined>(undefined);

export interface EndedCommand {
  readonly line: string;
  readonly exitCode: number;
}

/** The embedding page sets this to each command that has ended in one of its terminals. */
export const endedCommand = signal<EndedCommand | undefined>(undefined);
