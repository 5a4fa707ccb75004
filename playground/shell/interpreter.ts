// Runs parsed command lines for one terminal.
import { setTimeout as delay } from 'node:timers/promises';
import { plainScreen } from '../../cli/output/screen.ts';
import { shellQuote } from '../../runtime/shell/shell-quote.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { commandInEtcdPod, etcdPodNote, opensShell } from './etcd-pod.ts';
import { expandText, expandWords, type ExpansionDeps } from './expansion.ts';
import { homeDirectory, type Files } from './files.ts';
import { Pipe, readAll } from './pipe.ts';
import { requireStdin, type Program, type ProgramContext } from './program.ts';
import {
  parseLine,
  ShellError,
  type Chain,
  type Command,
  type ForLoop,
  type List,
  type Redirection,
  type SimpleCommand,
} from './syntax.ts';

const jobsNote =
  'shell: there is no job control, so this terminal waits. Use the other one, or press Ctrl-C.\n';

/** The exit code after Ctrl-C: 128 plus the number of SIGINT. */
export const interruptedCode = 130;

export const builtinNames = ['alias', 'eval', 'export', 'sh', 'sudo', 'unset', 'wait', 'xargs'];

/** Limits the recursion of `eval`, which would otherwise freeze the page. */
const maxEvalDepth = 50;
const iterationsPerPause = 20;

interface Context extends ProgramContext {
  /** The jobs that `&` has started and that still run. */
  readonly jobs: Set<Promise<unknown>>;
  readonly evalDepth: number;
  /** The aliases that are being expanded. An alias may name the command that it replaces. */
  readonly activeAliases: readonly string[];
}

export class Interpreter {
  readonly #findProgram: (name: string) => Program;
  readonly #aliases = new Map<string, string>();

  constructor(findProgram: (name: string) => Program) {
    this.#findProgram = findProgram;
  }

  /**
   * Resolves to the exit code, and never rejects. There is no job control, so the line also waits
   * for the jobs that it has started, and Ctrl-C ends them.
   */
  async run(line: string, programContext: ProgramContext): Promise<number> {
    const context: Context = {
      ...programContext,
      jobs: new Set(),
      evalDepth: 0,
      activeAliases: [],
    };
    const code = await guard('shell', context, () => this.#list(parseLine(line), context));
    if (context.jobs.size > 0 && !context.signal.aborted) context.stderr(jobsNote);
    await waitForJobs(context);
    const result = context.signal.aborted ? interruptedCode : code;
    context.variables.set('?', String(result));
    return result;
  }

  async #list(list: List, context: Context): Promise<number> {
    let code = 0;
    for (const chain of list) {
      if (chain.isBackground) {
        const job = this.#chain(chain, subshell(context, { stdin: [] })).finally(() =>
          context.jobs.delete(job),
        );
        context.jobs.add(job);
      }
      code = chain.isBackground ? 0 : await this.#chain(chain, context);
    }
    return code;
  }

  async #chain({ links }: Chain, context: Context): Promise<number> {
    let code = 0;
    for (const { condition, pipeline } of links) {
      if (context.signal.aborted) return interruptedCode;
      if (condition === (code === 0 ? '||' : '&&')) continue;
      code = await this.#pipeline(pipeline, context);
      context.variables.set('?', String(code));
    }
    return code;
  }

  /** The commands run at the same time. When one ends, those before it are stopped, as by SIGPIPE. */
  async #pipeline(commands: readonly Command[], context: Context): Promise<number> {
    const [first, ...rest] = commands;
    if (first === undefined) return 0;
    if (rest.length === 0) return this.#command(first, context);
    const pipe = new Pipe();
    const readerEnded = new AbortController();
    const signal = AbortSignal.any([context.signal, readerEnded.signal]);
    const writer = subshell(context, { stdout: pipe.write, screen: plainScreen, signal });
    const writing = this.#command(first, writer).finally(() => {
      pipe.close();
    });
    const code = await this.#pipeline(rest, subshell(context, { stdin: pipe }));
    readerEnded.abort();
    await writing;
    return code;
  }

  #command(command: Command, context: Context): Promise<number> {
    return guard('shell', context, () =>
      command.type === 'for' ? this.#forLoop(command, context) : this.#simple(command, context),
    );
  }

  async #forLoop({ variable, values, body }: ForLoop, context: Context): Promise<number> {
    let code = 0;
    for (const [index, value] of (await expandWords(values, this.#expansion(context))).entries()) {
      // A loop that never waits would keep the page from drawing and from receiving Ctrl-C.
      if (index % iterationsPerPause === 0) await delay(0);
      context.signal.throwIfAborted();
      context.variables.set(variable, value);
      code = await this.#list(body, context);
    }
    return code;
  }

  async #simple(command: SimpleCommand, outer: Context): Promise<number> {
    let substitutionCode = 0;
    const deps = this.#expansion(outer, (code) => (substitutionCode = code));
    const [name, ...args] = await expandWords(command.words, deps);
    // An assignment before a command lasts only for that command.
    const isTemporary = name !== undefined && command.assignments.length > 0;
    let context = isTemporary ? subshell(outer, {}) : outer;
    for (const [variable, word] of command.assignments)
      context.variables.set(variable, await expandText(word, deps));
    // An interrupted $(…) gave only a part of its output.
    context.signal.throwIfAborted();
    context = { ...context, files: filesOf(context) };
    for (const redirection of command.redirections)
      context = await redirect(redirection, context, deps);
    if (name === undefined) return substitutionCode;
    return guard(name, context, () => this.#execute(name, args, context));
  }

  async #execute(name: string, args: readonly string[], context: Context): Promise<number> {
    const alias = context.activeAliases.includes(name) ? undefined : this.#aliases.get(name);
    if (alias !== undefined) {
      const activeAliases = [...context.activeAliases, name];
      return this.#evaluate([alias, ...args.map((word) => shellQuote(word) || "''")].join(' '), {
        ...context,
        activeAliases,
      });
    }
    switch (name) {
      case 'alias':
        if (args.length === 0)
          for (const [each, text] of this.#aliases)
            context.stdout(`alias ${each}=${shellQuote(text)}\n`);
        for (const [each = '', text] of args.map((word) => word.split(/=(.*)/s))) {
          if (text === undefined) throw new ShellError('expected NAME=COMMAND');
          this.#aliases.set(each, text);
        }
        return 0;
      case 'eval':
        return this.#evaluate(args.join(' '), context);
      case 'export':
        setVariables(args, context);
        return 0;
      case 'sh':
      case 'bash':
      case '/bin/sh':
      case '/bin/bash':
        if (args[0] !== '-c' || args.length !== 2)
          throw new ShellError(`this shell supports only: ${name} -c COMMAND`);
        return this.#runInSubshell(args[1] ?? '', context);
      case 'sudo':
      case 'env':
        return this.#runWithVariables(args, context);
      case 'unset':
        for (const variable of args) context.variables.delete(variable);
        return 0;
      case 'wait':
        await waitForJobs(context);
        return 0;
      case 'xargs':
        return this.#xargs(args, context);
      case 'kubectl':
      case 'k': {
        const command = commandInEtcdPod(args);
        if (command === undefined) break;
        context.stderr(etcdPodNote);
        return opensShell(command) ? 0 : this.#runWithVariables(command, context);
      }
    }
    return this.#findProgram(name)(args, context);
  }

  #evaluate(line: string, context: Context): Promise<number> {
    if (context.evalDepth === maxEvalDepth) throw new ShellError('nested too deeply');
    return this.#list(parseLine(line), { ...context, evalDepth: context.evalDepth + 1 });
  }

  async #runInSubshell(line: string, outer: Context): Promise<number> {
    const context = subshell(outer, {});
    const code = await this.#evaluate(line, context);
    await waitForJobs(context);
    return code;
  }

  /** Runs `[NAME=VALUE...] COMMAND`. Every user is root here, and keeps the variables. */
  #runWithVariables(args: readonly string[], outer: Context): Promise<number> {
    const words = args[0] === '-E' ? args.slice(1) : args;
    const start = words.findIndex((word) => !/^\w+=/.test(word));
    const [name = '-', ...rest] = start < 0 ? [] : words.slice(start);
    if (name.startsWith('-') || name === 'su')
      throw new ShellError(
        'you are root already; this shell supports only: [NAME=VALUE...] COMMAND',
      );
    const context = subshell(outer, {});
    setVariables(words.slice(0, start), context);
    return guard(name, context, () => this.#execute(name, rest, context));
  }

  async #xargs(args: readonly string[], context: Context): Promise<number> {
    if (args[0]?.startsWith('-') === true)
      throw new ShellError('this shell supports only: xargs COMMAND; or use a for loop');
    const [name = 'echo', ...rest] = args;
    const words = (await readAll(requireStdin(context))).match(/\S+/g) ?? [];
    return this.#execute(name, [...rest, ...words], subshell(context, { stdin: [] }));
  }

  #expansion(context: Context, onExit?: (code: number) => void): ExpansionDeps {
    return {
      valueOf: (variable) => context.variables.get(variable) ?? '',
      expandPattern: (pattern) => filesOf(context).expand(pattern),
      outputOf: async (list) => {
        const pipe = new Pipe();
        const inner = subshell(context, { stdout: pipe.write, screen: plainScreen });
        const code = await this.#list(list, inner);
        await waitForJobs(inner);
        onExit?.(code);
        pipe.close();
        return readAll(pipe);
      },
    };
  }
}

const filesOf = ({ files, variables }: Context): Files =>
  files.from(variables.get('PWD') ?? homeDirectory);

/** A subshell has its own variables and jobs. */
const subshell = (context: Context, changes: Partial<ProgramContext>): Context => ({
  ...context,
  variables: new Map(context.variables),
  jobs: new Set(),
  ...changes,
});

function setVariables(words: readonly string[], { variables }: Context): void {
  for (const [variable = '', value] of words.map((word) => word.split(/=(.*)/s))) {
    if (!/^[A-Za-z_]\w*$/.test(variable)) throw new ShellError('expected NAME=VALUE');
    if (value !== undefined) variables.set(variable, value);
  }
}

async function waitForJobs({ jobs }: Context): Promise<void> {
  await Promise.all(jobs);
}

/** Prints the error of an action, unless it was interrupted, and turns it into an exit code. */
async function guard(
  name: string,
  context: Context,
  action: () => Promise<number>,
): Promise<number> {
  try {
    return await action();
  } catch (error) {
    if (context.signal.aborted) return interruptedCode;
    context.stderr(`${name}: ${errorMessage(error)}\n`);
    return 2;
  }
}

async function redirect(
  redirection: Redirection,
  context: Context,
  deps: ExpansionDeps,
): Promise<Context> {
  const { operator } = redirection;
  if (operator === '2>&1') return { ...context, stderr: context.stdout };
  if (operator === '>&2') return { ...context, stdout: context.stderr };
  if (operator === '<<') return { ...context, stdin: [await expandText(redirection.text, deps)] };
  const path = await expandText(redirection.file, deps);
  if (operator === '<') return { ...context, stdin: [context.files.read(path).toString()] };
  const write = context.files.open(path, { appends: operator === '>>' });
  return operator === '2>'
    ? { ...context, stderr: write }
    : { ...context, stdout: write, screen: plainScreen };
}
