// Runs `frontdesk learn`, and runs commands in a shell that is set up as its output instructs.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { findProgram } from '../programs/kubectl.ts';
import { program } from '../program.ts';

export class LearnProcess {
  /** A single-use login link for the console. */
  readonly link: string;
  /** The working directory of the commands. */
  readonly workDir: string;
  readonly #child: ChildProcess;
  readonly #home: string;
  /** The export and alias lines that the command printed. */
  readonly #setup: string;
  readonly #shells = new Set<ChildProcess>();

  private constructor(child: ChildProcess, output: string, home: string) {
    this.#child = child;
    this.#home = home;
    this.workDir = join(home, 'work');
    this.link = /http:\S+token=\S+/.exec(output)?.[0] ?? '';
    this.#setup = output.match(/^ {2}(?:export|alias) .*/gm).join('\n');
  }

  static async start(flags: readonly string[] = []): Promise<LearnProcess> {
    const home = await mkdtemp(join(tmpdir(), 'frontdesk-lessons-'));
    await mkdir(join(home, 'work'));
    const child = spawn(process.execPath, [program, 'learn', ...flags], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let output = '';
    for await (const chunk of child.stdout) {
      output += String(chunk);
      if (output.includes('Ctrl-C')) return new LearnProcess(child, output, home);
    }
    throw new Error(`frontdesk learn ended: ${output}`);
  }

  /** Resolves to the command's output. The lessons' variables persist, as in one terminal. */
  async run(command: string): Promise<string> {
    const script = [
      'shopt -s expand_aliases',
      this.#setup,
      '[ -f ~/variables ] && . ~/variables',
      'before="$rv $uid $owner $url $KUBECONFIG"',
      command,
      '[ "$before" = "$rv $uid $owner $url $KUBECONFIG" ] || declare -p rv uid owner url KUBECONFIG > ~/variables 2> /dev/null',
    ];
    // kubectl's directory may also have another version of Node.js.
    const directories = [process.execPath, await findProgram('kubectl')].map(dirname);
    const PATH = [...directories, process.env['PATH']].join(delimiter);
    const env = { ...process.env, HOME: this.#home, PATH };
    const shell = spawn('bash', ['-s'], { cwd: this.workDir, env, detached: true });
    this.#shells.add(shell);
    let text = '';
    for (const output of [shell.stdout, shell.stderr])
      output.on('data', (bytes) => (text += String(bytes)));
    shell.stdin.end(`${script.join('\n')}\n`);
    await once(shell, 'close');
    this.#shells.delete(shell);
    return text;
  }

  /** Stops the commands that are still running. */
  interrupt(): void {
    for (const { pid } of this.#shells) {
      try {
        process.kill(-pid, 'SIGTERM');
      } catch {
        // All processes of the group have already exited.
      }
    }
  }

  async stop(): Promise<void> {
    this.interrupt();
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGINT');
    await ended;
    await rm(this.#home, { recursive: true, force: true });
  }
}
