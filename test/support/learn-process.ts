// Runs `frontdesk learn` and reads the console link and kubeconfig path from its output.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { program } from './program.js';

export class LearnProcess {
  /** A single-use login link for the console. */
  readonly link: string;
  readonly kubeconfig: string;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, link: string, kubeconfig: string) {
    this.#child = child;
    this.link = link;
    this.kubeconfig = kubeconfig;
  }

  static async start(args: readonly string[] = []): Promise<LearnProcess> {
    const child = spawn(process.execPath, [program, 'learn', ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let text = '';
    for await (const chunk of child.stdout) {
      text += String(chunk);
      const link = /http:\S+token=\S+/.exec(text)?.[0];
      const kubeconfig = /KUBECONFIG=(\S+)/.exec(text)?.[1];
      if (link !== undefined && kubeconfig !== undefined && text.includes('Ctrl-C'))
        return new LearnProcess(child, link, kubeconfig);
    }
    throw new Error(`frontdesk learn ended: ${text}`);
  }

  async stop(): Promise<void> {
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGINT');
    await ended;
  }
}
