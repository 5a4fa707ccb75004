// Runs the real `frontdesk learn` with three members, runs commands in a shell set up as it
// instructs, and subscribes to its console events.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, delimiter, join } from 'node:path';
import type { ConsoleEvent } from '../../../../apiserver/console/events.js';
import { findProgram } from '../../../support/kubectl.js';
import { program } from '../../../support/program.js';

export class LearnProcess {
  readonly #process: ChildProcess;
  readonly #home: string;
  /** The export and alias lines that the command prints. */
  readonly #lines: string;
  readonly #events: AbortController;
  readonly #kubectl: string;
  #terminals: ChildProcess[] = [];
  #listener: (event: ConsoleEvent) => void = () => undefined;
  /** The timestamp of the latest event. */
  latest = 0;

  private constructor(
    running: ChildProcess,
    places: { home: string; lines: string; kubectl: string },
    events: AbortController,
  ) {
    this.#process = running;
    this.#home = places.home;
    this.#lines = places.lines;
    this.#kubectl = places.kubectl;
    this.#events = events;
  }

  static async start(): Promise<LearnProcess> {
    const home = await mkdtemp(join(tmpdir(), 'frontdesk-lessons-'));
    const running = spawn(process.execPath, [program, 'learn'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    // The command prints everything in one write once the cluster is ready.
    // Safe because a pipe without an encoding emits Buffers.
    const [stdoutChunk] = (await once(running.stdout, 'data')) as [Buffer];
    const text = stdoutChunk.toString();
    const [link = ''] = /http:\S+token=\S+/.exec(text) ?? [];
    const lines = text.split('\n').filter((line) => /^ {2}(?:export|alias) /.test(line));
    const places = { home, lines: lines.join('\n'), kubectl: await findProgram('kubectl') };
    const events = new AbortController();
    const learn = new LearnProcess(running, places, events);
    await learn.#listen(link);
    return learn;
  }

  /** Sets the event listener, replacing the previous one. */
  onEvent(listener: (event: ConsoleEvent) => void): void {
    this.#listener = listener;
  }

  /**
   * Runs a command in a shell and resolves with its output when it exits. Background processes keep
   * running.
   */
  async run(command: string): Promise<string> {
    const script = `shopt -s expand_aliases\n${this.#lines}\n${command}\n`;
    const path = `${dirname(this.#kubectl)}${delimiter}${process.env['PATH'] ?? ''}`;
    const env = { ...process.env, HOME: this.#home, PATH: path };
    const options = { cwd: this.#home, env, detached: true } as const;
    const terminal = spawn('bash', ['-s'], { ...options, stdio: ['pipe', 'pipe', 'pipe'] });
    this.#terminals.push(terminal);
    let text = '';
    for (const output of [terminal.stdout, terminal.stderr])
      output.on('data', (bytes: Buffer) => (text += bytes.toString()));
    terminal.stdin.end(script);
    await once(terminal, command.endsWith('&') ? 'exit' : 'close');
    return text;
  }

  async stop(): Promise<void> {
    this.#events.abort();
    for (const { pid = 0 } of this.#terminals) killProcessGroup(pid);
    const ended = once(this.#process, 'close');
    this.#process.kill('SIGTERM');
    await ended;
    await rm(this.#home, { recursive: true, force: true });
  }

  async #listen(link: string): Promise<void> {
    const entered = await fetch(link, { redirect: 'manual' });
    const [cookie = ''] = entered.headers.getSetCookie()[0]?.split(';') ?? [];
    const { signal } = this.#events;
    const stream = await fetch(new URL('/events', link), { headers: { cookie }, signal });
    void this.#read(stream).catch(() => undefined);
  }

  async #read({ body }: Response): Promise<void> {
    let rest = '';
    const decoder = new TextDecoder();
    for await (const bytes of body ?? []) {
      // Safe because a response body yields bytes.
      const events = (rest + decoder.decode(bytes as Uint8Array, { stream: true })).split('\n\n');
      rest = events.pop() ?? '';
      for (const event of events) {
        const [name, data = ''] = event.split('\ndata: ');
        if (name !== 'event: events') continue;
        // Safe because the server sends this type.
        for (const event of JSON.parse(data) as ConsoleEvent[]) {
          this.latest = Math.max(this.latest, event.at);
          this.#listener(event);
        }
      }
    }
  }
}

/** Terminates a shell's process group, which includes its background processes. */
function killProcessGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGTERM');
  } catch {
    // All processes of the group have already exited.
  }
}
