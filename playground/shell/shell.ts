// The playground's shell: the files and commands that its terminals and its editor share.
import { ManifestError } from '../../apiserver/apimachinery/manifest-reader.ts';
import { plainScreen, type Screen } from '../../cli/output/screen.ts';
import { ServerError } from '../../client/api-client.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { DiagnosedError, diagnosticsOf } from '../../client/manifests/diagnosed-error.ts';
import { UnknownKindError } from '../../client/rest-mapper.ts';
import { toProblem } from './find-mistakes.ts';
import { wrap } from '../../cluster/flags/parser/help.ts';
import { systemClock, type Clock } from '../../runtime/time/clock.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { ClientProgram } from './client.ts';
import { completeLine } from './completion.ts';
import { addKubeadmFiles } from './etcd-pod.ts';
import { Etcdctl } from './etcdctl/etcdctl.ts';
import { downloadProgram, editorNames, editorProgram } from './file-programs.ts';
import { Files, homeDirectory } from './files.ts';
import { builtinNames, Interpreter } from './interpreter.ts';
import type { Program } from './program.ts';
import { applyLine, manifestFile, TerminalSession, type TerminalContext } from './session.ts';
import {
  maxManifestBytes,
  type ApplyResult,
  type DownloadFile,
  type EditText,
  type Problem,
  type Session,
  type ShellHost,
  type Terminal,
} from './types.ts';
import { utilities } from './utilities/utilities.ts';

const utilityNames = [...utilities.keys(), ...builtinNames, ...editorNames, 'download'].sort();
const programNames = ['frontdesk', 'kubectl', 'etcdctl', 'etcdutl', 'help', ...utilityNames];
const helpLines = [
  'kubectl, k or frontdesk: apply, get, describe and more (kubectl help)',
  'etcdctl, etcdutl: get, put, watch, snapshot and more (etcdctl help)',
  `Utilities: ${utilityNames.join(' ')}`,
  'Syntax: for "…" | > >> < << && || ; & $X $(…) {a,b} {1..5}, and Tab',
];

/** Breaks the lines between words. The terminal would break them inside words. */
const wrapLines = (lines: readonly string[], { columns }: Screen): string =>
  `${lines.map((line) => wrap(line, columns - 2).join('\n  ')).join('\n')}\n`;

/** The responses with which the server refuses an object. Others, such as a timeout, are its own. */
const rejectionCodes = [400, 403, 404, 409, 413, 422];

const isRejection = (error: unknown): boolean =>
  error instanceof UnknownKindError ||
  (error instanceof ServerError && rejectionCodes.includes(error.code));

/** The client adds the object's position to any error, but only a mistake in the text has a line. */
function describeUndiagnosed(problem: unknown): Pick<Problem, 'message' | 'line'> {
  const cause = problem instanceof DiagnosedError ? problem.cause : undefined;
  const error = cause === undefined || isRejection(cause) ? problem : cause;
  const line = error instanceof ManifestError ? error.line : undefined;
  return { message: describeFailure(error).line, line };
}

export class Shell {
  readonly #files = new Files();
  readonly #etcdctl: Etcdctl;
  readonly #client: ClientProgram;
  readonly #editor: Program;
  readonly #download: Program;
  readonly #interpreter = new Interpreter((name) => this.#findProgram(name));

  constructor(host: ShellHost, editText: EditText, downloadFile: DownloadFile) {
    this.#editor = editorProgram(editText);
    this.#download = downloadProgram(downloadFile);
    this.#etcdctl = new Etcdctl(host, (name, args, context) =>
      this.#findProgram(name)(args, context),
    );
    addKubeadmFiles(this.#files);
    this.#client = new ClientProgram(host, editText);
  }

  /** Prints a prompt in the terminal. The clock limits the time of a completion. */
  openSession(terminal: Terminal, clock: Clock = systemClock): Session {
    return new TerminalSession(terminal, {
      clock,
      run: (line, context) => this.#run(line, context),
      apply: (text, context) => this.#apply(text, context),
      complete: (line, context) => this.#complete(line, context),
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

  #complete(line: string, terminal: TerminalContext): Promise<readonly string[]> {
    const context = { ...terminal, stdin: undefined, files: this.#filesOf(terminal) };
    return completeLine(line, {
      programNames,
      files: context.files,
      completeClient: (words) => this.#client.complete(words.join(' '), context),
      completeEtcdctl: (words) => this.#etcdctl.complete(words, context),
    });
  }

  #filesOf({ variables }: TerminalContext): Files {
    return this.#files.from(variables.get('PWD') ?? homeDirectory);
  }

  async #apply(text: string, context: TerminalContext): Promise<ApplyResult> {
    const problems: Problem[] = [];
    const onProblem = (severity: Problem['severity'], problem: unknown): void => {
      const diagnostics = diagnosticsOf(problem);
      if (diagnostics.length > 0) problems.push(...diagnostics.map(toProblem));
      else problems.push({ severity, ...describeUndiagnosed(problem) });
    };
    try {
      if (Buffer.byteLength(text) > maxManifestBytes)
        throw new Error(`a manifest may have at most ${maxManifestBytes / 2 ** 20} MiB here`);
      this.#filesOf(context).write(manifestFile, text);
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
    if (name === 'k') return this.#findProgram('kubectl');
    if (name === 'etcdctl' || name === 'etcdutl')
      return (args, context) => this.#etcdctl.run(name, args, context);
    if (editorNames.includes(name)) return this.#editor;
    if (name === 'download') return this.#download;
    if (name === 'help')
      return (_args, { stdout, screen }) => {
        stdout(wrapLines(helpLines, screen));
        return 0;
      };
    return utilities.get(name) ?? unknownProgram(name);
  }
}

const advise = (names: string, advice: string): [string, string][] =>
  names.split(' ').map((name) => [name, advice]);

/** The advice for each program that tutorials use and the page lacks. */
const alternatives = new Map<string, string>([
  ['curl', 'needs a network and real containers. To read the API, type: kubectl get --raw /api'],
  ...advise(
    'systemctl service crictl docker journalctl',
    'skip this step. The members are no services here, and a restore restarts them. To stop and start one, type: frontdesk learn kill member-1, and frontdesk learn heal',
  ),
  ...advise('chown chmod', 'skip this step, because files have no owner or mode here'),
  ...advise('ssh exit', 'skip this step, because this terminal already reaches every member'),
  ...advise(
    'apt apt-get yum brew wget',
    'skip this step, because etcdctl and etcdutl are installed',
  ),
  ...advise(
    'python python3',
    "not available. To format JSON, type: jq, and for one field: jq '.PATH'",
  ),
  ...advise('auger protoc', 'not needed, because values are stored as JSON here. Leave it out'),
  [
    'etcd',
    'skip this step, because the members already run. For their version, type: etcdctl version',
  ],
  ['ps', "not available. For a real cluster's flags, see /etc/kubernetes/manifests"],
  ['watch', 'not available. Leave it out and repeat the command, or use kubectl get --watch'],
  ...advise('less more', 'not available. Leave it out and scroll, or use head'),
  [
    'minikube',
    'not needed, because this page already runs a cluster. To see its Node, type: kubectl get nodes',
  ],
]);

/** The message is short, so that its first line stays visible in a terminal of eight rows. */
const unknownProgram =
  (name: string): Program =>
  (_args, { stderr, screen }) => {
    const reason =
      alternatives.get(name) ??
      `not supported in the playground${didYouMean(name, programNames) || '.'}`;
    stderr(wrapLines([`${name}: ${reason}`, 'For all commands, type: help'], screen));
    return 127;
  };
