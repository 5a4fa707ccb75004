// The playground's shell: the files and commands that its terminals and its editor share.
import { ManifestError } from '../../apiserver/apimachinery/manifest-reader.js';
import { plainScreen } from '../../cli/output/screen.js';
import { describeFailure } from '../../cluster/describe-failure.js';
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

const helpText = `These commands work here:
  frontdesk or kubectl: ${clientCommandNames.join(', ')}
  utilities: ${[...utilities.keys(), ...builtinNames].sort().join(', ')}
  syntax: quotes, | > >> < && || ; & $NAME $(…) {a,b} {1..5}, for loops
For the flags of a command, type: frontdesk help COMMAND
`;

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
      return (_args, { stdout }) => {
        stdout(helpText);
        return 0;
      };
    return utilities.get(name) ?? unknownProgram(name);
  }
}

const unknownProgram =
  (name: string): Program =>
  (_args, { stderr }) => {
    const reason = /^(?:etcdctl|etcdutl)$/.test(name)
      ? 'needs a local cluster, because the playground has no etcd API; `frontdesk learn` starts one'
      : 'not supported in the playground';
    stderr(`${name}: ${reason}. ${helpText}`);
    return 127;
  };
