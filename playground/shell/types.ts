// The interfaces between the shell and the page's cluster, terminals and editor.
import type { Fix } from '../../client/diagnostics/diagnostic.ts';
import type { HttpRequest, HttpResponse } from '../../client/transport/transport.ts';
import type { ControlCommand } from '../../console/events.ts';
import type {
  EtcdCall,
  EtcdMethod,
  EtcdResponse,
  RestoreOptions,
} from '../cluster/etcd-protocol.ts';

export type { Fix } from '../../client/diagnostics/diagnostic.ts';
export type { HttpRequest, HttpResponse } from '../../client/transport/transport.ts';

/** The cluster that the shell's commands act on. Each method rejects with a message for the user. */
export interface ShellHost {
  /** Sends a request to a running member, as the administrator. */
  request(request: HttpRequest): Promise<HttpResponse>;
  /** Executes a console command other than `restore` and `link`, and resolves to its confirmation. */
  control(command: ControlCommand): Promise<string>;
  /** Sends a call to a member's store, and yields its responses. Rejects when the signal aborts. */
  callEtcd<Method extends EtcdMethod>(
    call: EtcdCall<Method>,
    signal: AbortSignal,
  ): AsyncIterable<EtcdResponse<Method>>;
  areControllersRunning(): Promise<boolean>;
  /** Resolves to a confirmation when the members serve reads again. */
  restoreSnapshot(
    snapshot: Uint8Array,
    fileName: string,
    options?: RestoreOptions,
  ): Promise<string>;
}

/**
 * Shows a text in the page's editor, and resolves to the text that the user saves. If the user
 * cancels, that is the unchanged text. Rejects when the signal aborts.
 */
export type EditText = (text: string, title: string, signal: AbortSignal) => Promise<string>;

/** Saves a file on the user's computer. */
export type DownloadFile = (name: string, content: Blob) => void;

/** A terminal emulator, such as xterm.js. */
export interface Terminal {
  /** The text has escape sequences, and its lines end with CRLF. */
  write(text: string): void;
  readonly columns: number;
  /** Receives the commands and their output as plain text, without the line editing. */
  onTranscript?(text: string): void;
  onCommandEnd?(line: string, exitCode: number): void;
  onBusyChange?(isBusy: boolean): void;
}

/** The shell of one terminal. It has its own variables and history, and does the line editing. */
export interface Session {
  readonly isBusy: boolean;
  /** True if Tab would complete a word. Otherwise the page lets it move the focus. */
  readonly canComplete: boolean;
  /** Receives keys and pasted text. */
  input(data: string): void;
  /** Runs a line as if it were typed, after any running command. Resolves to its exit code. */
  run(line: string): Promise<number>;
  /** Saves the text as manifest.yaml, and runs `frontdesk apply -f manifest.yaml`. */
  apply(text: string): Promise<ApplyResult>;
  /** Does what Ctrl-C does. */
  interrupt(): void;
  close(): void;
}

export interface ApplyResult {
  readonly exitCode: number;
  /** One line for each object that was applied, such as `pod/web created`. */
  readonly output: string;
  readonly problems: readonly Problem[];
}

export interface Problem {
  readonly severity: 'error' | 'warning';
  readonly message: string;
  /** The line of the text, from 1. */
  readonly line: number | undefined;
  /** The part of the line, from 1 and without its end. The default is the whole line. */
  readonly column?: number;
  readonly endColumn?: number;
  readonly fixes?: readonly Fix[] | undefined;
}

export const maxManifestBytes = 2 ** 20;
