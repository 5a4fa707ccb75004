// The playground's shell: the files and commands that its terminals and its editor share.
import { ManifestError } from '../../apiserver/apimachinery/manifest-reader.js';
import { plainScreen, type Screen } from '../../cli/output/screen.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { wrap } from '../../cluster/flags/parser/help.js';
import { didYouMean } from '../../runtime/suggest.js';
import { clientCommandNames, ClientProgram } from './client.js';
import { Files } from './files.js';
import { builtinNames, Interpreter } from './interpreter.js';
import type { Program } from './program.js';
import { applyLine, manifestFile, TerminalSession, type TerminalContext } from './session.js';
import {
  maxManifestBytes,
  type ApplyResult,
  type Problem,
  type Session,
  type ShellHost,
  type Terminal,
} from './types.js';
import { utilities } from './utilities.js';

const utilityNames = [...utilities.keys(), ...builtinNames].sort();
const clientHelp = `frontdesk or kubectl: ${clientCommandNames.join(', ')}`;
const helpLines = [
  clientHelp,
  `Utilities: ${utilityNames.join(', ')}`,
  'Syntax: for "…" | > >> < && || ; & $X $(…) {a,b} {1..5}',
  'For the flags of a command, type: frontdesk help COMMAND',
];

/** Breaks the lines between words. The terminal would break them inside words. */
const wrapLines = (lines: readonly string[], { columns }: Screen): string =>
  `${lines.map((line) => wrap(line, columns - 2).join('\n  ')).join('\n')}\n`;

export class Shell {
  readonly #files = new Files();
  readonly #client: ClientProgram;
  readonly #interpreter = new Interpreter((name) => this.#findProgram(name));

  constructor(host: ShellHost) {
    this.#client = new ClientProgram(host);
  }

  /** Prints a prompt in the terminal. */
  openSession(terminal: Terminal): Session {
    return new TerminalSession(terminal, {
      run: (line, context) => this.#run(line, context),
      apply: (text, context) => this.#apply(text, context),
    });
  }

  /** Does what `Session.apply` does, without a terminal. */
  apply(text: string): Promise<ApplyResult> {
    return this.#apply(text, {
      stdout: () => undefined,
      stderr: () => undefined,
      screen: plainScreen,
      signal: new AbortController().signal,
      variables: new Map(),
    });
  }

  #run(line: string, context: TerminalContext): Promise<number> {
    return this.#interpreter.run(line, { ...context, stdin: undefined, files: this.#files });
  }

  async #apply(text: string, context: TerminalContext): Promise<ApplyResult> {
    const problems: Problem[] = [];
    const onProblem = (severity: Problem['severity'], problem: unknown): void => {
      const line = problem instanceof ManifestError ? problem.line : undefined;
      problems.push({ severity, message: describeFailure(problem).line, line });
    };
    try {
      if (Buffer.byteLength(text) > maxManifestBytes)
        throw new Error(`a manifest may have at most ${maxManifestBytes / 2 ** 20} MiB here`);
      this.#files.write(manifestFile, text);
    } catch (error) {
      onProblem('error', error);
      context.stderr(`frontdesk: ${describeFailure(error).line}\n`);
      return { exitCode: 1, output: '', problems };
    }
    let output = '';
    const stdout = (printed: string): void => {
      output += printed;
      context.stdout(printed);
    };
    const exitCode = await this.#run(applyLine, { ...context, stdout, onProblem });
    return { exitCode, output, problems };
  }

  #findProgram(name: string): Program {
    if (name === 'frontdesk' || name === 'kubectl')
      return (args, context) => this.#client.run(name, args, context);
    if (name === 'help')
      return (_args, { stdout, screen }) => {
        stdout(wrapLines(helpLines, screen));
        return 0;
      };
    return utilities.get(name) ?? unknownProgram(name);
  }
}

/** The message is short, so that its first line stays visible in a terminal of eight rows. */
const unknownProgram =
  (name: string): Program =>
  (_args, { stderr, screen }) => {
    const suggestion = didYouMean(name, ['frontdesk', 'kubectl', 'help', ...utilityNames]);
    const reason = /^(?:etcdctl|etcdutl)$/.test(name)
      ? 'needs a local cluster, because the playground has no etcd API. To see the keys, type: frontdesk inspect'
      : `not supported in the playground${suggestion || '.'}`;
    stderr(wrapLines([`${name}: ${reason}`, clientHelp, 'For all commands, type: help'], screen));
    return 127;
  };
