// Runs etcdctl against one server. Long-running commands (watch, lock, elect) run in the
// background.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import type { Script } from './scripts.ts';

export interface EtcdctlResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export class EtcdctlFixture {
  readonly endpoint: string;
  readonly #flags: readonly string[];
  readonly #running = new Set<BackgroundCommand>();

  /** `flags` are passed to every command, for example certificates or a user. */
  constructor(endpoint: string, flags: readonly string[] = []) {
    this.endpoint = endpoint;
    this.#flags = flags;
  }

  async run(args: readonly string[], input = ''): Promise<EtcdctlResult> {
    const child = this.#spawn(args);
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk));
    child.stdin.on('error', () => undefined); // The command may exit without reading stdin.
    child.stdin.end(input);
    // Safe because Node's `close` event carries the exit code.
    const [code] = (await once(child, 'close')) as [number | null];
    return {
      code: code ?? -1,
      stdout: Buffer.concat(stdout).toString(),
      stderr: Buffer.concat(stderr).toString(),
    };
  }

  /** Runs a command and returns its stdout. Throws if the command fails. */
  async expect(...args: readonly string[]): Promise<string> {
    const printed = await this.run(args);
    if (printed.code !== 0) {
      throw new Error(`etcdctl ${args.join(' ')} failed: ${printed.stderr}${printed.stdout}`);
    }
    return printed.stdout;
  }

  background(...args: readonly string[]): BackgroundCommand {
    const background = new BackgroundCommand(this.#spawn(args), () =>
      this.#running.delete(background),
    );
    this.#running.add(background);
    return background;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running].map((background) => background.stop()));
  }

  /** Runs a script and returns the normalized output of each step. */
  async runScript(script: Script): Promise<readonly string[]> {
    const known = new Map<string, string>();
    const outputs: string[] = [];
    for (const { args, input, capture } of script.steps) {
      const filled = args.map((word) =>
        word.replace(/\$(\w+)/g, (whole, name: string) => known.get(name) ?? whole),
      );
      const printed = await this.run(filled, input);
      if (capture) {
        const found = capture.pattern.exec(printed.stdout)?.[1];
        if (found === undefined) {
          throw new Error(`${args.join(' ')} printed no ${capture.name}: ${printed.stderr}`);
        }
        known.set(capture.name, found);
      }
      const output = this.#normalize(printed);
      outputs.push(
        `etcdctl ${args.join(' ')}\n${args[0] === 'member' ? sortMembers(output) : output}`,
      );
    }
    return outputs;
  }

  #spawn(args: readonly string[]): ChildProcessWithoutNullStreams {
    return spawn('etcdctl', [`--endpoints=${this.endpoint}`, ...this.#flags, ...args], {
      env: { PATH: process.env['PATH'] ?? '' },
    });
  }

  /**
   * Masks the values that differ between servers: IDs, which derive from URLs and clocks, and
   * durations.
   */
  #normalize({ code, stdout, stderr }: EtcdctlResult): string {
    const errors = stderr.split('\n').filter((line) => /^Error/.test(line));
    return [`exit ${code}`, ...errors, stdout]
      .join('\n')
      .replaceAll(this.endpoint, '<endpoint>')
      .replace(/http:\/\/127\.0\.0\.1:\d{4,5}/g, '<url>')
      .replace(/"(cluster_id|member_id|ID|id|lease)" ?: ?-?\d{12,20}/g, '"$1":<id>')
      .replace(/"(ClusterID|MemberID|Lease|ID)" : -?\d{12,20}/g, '"$1" : <id>')
      .replace(/\b[0-9a-f]{13,16}\b/g, '<id>')
      .replace(/remaining\(\d+s\)/g, 'remaining(<s>)')
      .replace(/"ttl":\d+/g, '"ttl":<s>')
      .replace(/took (= )?[\d.]+m?s/g, 'took = <time>')
      .replace(/^(\+[-+]+\+|[┌├└]─.*)$/gm, '+-+')
      .replace(/attached keys\(\[(.*)\]\)/g, (_, list: string) => list.split(' ').sort().join(' '))
      // A member ID depends on the second of its creation, so adding a member twice gives either
      // error.
      .replace(/member ID already exist|Peer URLs already exists/, '<already there>')
      .replace(/ {2,}/g, ' ');
  }
}

/** Sorts a member list, which is ordered by IDs that differ between servers. */
const sortMembers = (output: string): string =>
  output
    .split('\n')
    .map((line) =>
      line.replace(
        /(INITIAL_CLUSTER=)"(.*)"/,
        (_, name: string, list: string) => name + list.split(',').sort().join(','),
      ),
    )
    .sort()
    .join('\n');

/** A command that runs until it is stopped. */
export class BackgroundCommand {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown>;
  #output = '';
  #wake: () => void = () => undefined;

  constructor(child: ChildProcessWithoutNullStreams, onEnd: () => void) {
    this.#child = child;
    this.#closed = once(child, 'close').then(onEnd);
    child.stdin.on('error', () => undefined);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
        this.#wake();
      });
    }
  }

  write(text: string): void {
    this.#child.stdin.write(text);
  }

  /** Resolves with the output so far once it matches `pattern`. */
  async printed(pattern: RegExp): Promise<string> {
    while (!pattern.test(this.#output)) {
      const more = new Promise<void>((resolve) => (this.#wake = resolve));
      const ended = await Promise.race([more.then(() => false), this.#closed.then(() => true)]);
      if (ended && !pattern.test(this.#output)) {
        throw new Error(`etcdctl exited before printing ${String(pattern)}: ${this.#output}`);
      }
    }
    return this.#output;
  }

  /** Sends SIGINT and returns the output. */
  async stop(): Promise<string> {
    this.#child.kill('SIGINT');
    await this.#closed;
    return this.#output;
  }
}
