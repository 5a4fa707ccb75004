// Runs kubectl against a frontdesk process, with one server per test file and one namespace per
// test, so that tests can run in any order. Commands are template literals such as ok`get pod
// ${name} -o json`. An interpolated value is never split into several arguments.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { EtcdProcess } from '../support/programs/etcd-process.ts';
import { Kubectl, type Output, type RunOptions } from '../support/programs/kubectl.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

export type Command<T> = (text: TemplateStringsArray, ...values: readonly string[]) => Promise<T>;

export interface Shell {
  readonly namespace: string;
  /** Runs a command that must succeed and returns its stdout. */
  readonly ok: Command<string>;
  /** Runs a command that must fail and returns its stderr. */
  readonly fails: Command<string>;
  /** Runs a command and returns its exit code and output. */
  readonly run: Command<Output>;
  /** Supplies stdin to a command, as in feed(manifest).ok`apply -f -`. */
  readonly feed: (input: string) => Pick<Shell, 'ok' | 'fails' | 'run'>;
  /** Uses a sed script as the editor for commands such as `kubectl edit`. */
  readonly editing: (script: string) => Pick<Shell, 'ok' | 'fails' | 'run'>;
  /** Starts a long-running command. */
  readonly follow: (text: TemplateStringsArray, ...values: readonly string[]) => RunningCommand;
  /** Writes a file to the test's directory and returns its path. */
  readonly file: (name: string, content: string) => Promise<string>;
}

export interface RunningCommand {
  /** Resolves with the next line that matches. Rejects if the output ends first. */
  until(pattern: RegExp): Promise<string>;
  /** Resolves with the exit code once the command exits on its own. */
  end(): Promise<unknown>;
  stop(): Promise<void>;
}

export class KubectlFixture {
  readonly kubectl: Kubectl;
  readonly server: ServerProcess;
  readonly #dir: string;
  readonly #etcd: EtcdProcess | undefined;
  #count = 0;

  private constructor(
    server: ServerProcess,
    kubectl: Kubectl,
    dir: string,
    etcd: EtcdProcess | undefined,
  ) {
    this.server = server;
    this.kubectl = kubectl;
    this.#dir = dir;
    this.#etcd = etcd;
  }

  /** Starts the server. With FRONTDESK_TEST_ENGINE=etcd, it stores objects in a real etcd. */
  static async open(
    which: 'newest' | 'installed' = 'newest',
    persists: 'nothing' | 'data' = 'nothing',
  ): Promise<KubectlFixture> {
    const dir = await mkdtemp(join(tmpdir(), 'frontdesk-kubectl-'));
    const etcd =
      process.env['FRONTDESK_TEST_ENGINE'] === 'etcd' ? await EtcdProcess.start() : undefined;
    const flags = [
      ...(persists === 'nothing' ? ['--in-memory'] : []),
      ...(etcd === undefined ? [] : [`--etcd-servers=${etcd.endpoint}`]),
    ];
    const server = await ServerProcess.start(flags);
    const { kubeconfigPath } = server;
    const kubectl =
      which === 'newest'
        ? await Kubectl.newest(kubeconfigPath, dir)
        : await Kubectl.find(kubeconfigPath, dir);
    return new KubectlFixture(server, kubectl, dir, etcd);
  }

  /** A shell that passes no --namespace flag. */
  get cluster(): Shell {
    return this.#shell('');
  }

  async namespace(): Promise<Shell> {
    const name = `test-${++this.#count}`;
    await this.cluster.ok`create namespace ${name}`;
    return this.#shell(name);
  }

  async close(): Promise<void> {
    await this.server.stop();
    await this.#etcd?.stop();
    await rm(this.#dir, { recursive: true, force: true });
  }

  #shell(namespace: string): Shell {
    const namespaceArgs = namespace === '' ? [] : ['--namespace', namespace];
    const commands = (input: string, options: RunOptions): Pick<Shell, 'ok' | 'fails' | 'run'> => {
      const run: Command<Output> = (text, ...values) =>
        this.kubectl.run(withNamespace(splitTemplate(text, values), namespaceArgs), input, options);
      return {
        run,
        ok: async (text, ...values) => {
          const output = await run(text, ...values);
          if (output.code !== 0) throw new Error(describeExit(splitTemplate(text, values), output));
          return output.stdout;
        },
        fails: async (text, ...values) => {
          const output = await run(text, ...values);
          if (output.code === 0) throw new Error(describeExit(splitTemplate(text, values), output));
          return output.stderr;
        },
      };
    };
    return {
      namespace,
      ...commands('', {}),
      feed: (input) => commands(input, {}),
      editing: (script) => commands('', { environment: { KUBE_EDITOR: `sed -i -e '${script}'` } }),
      follow: (text, ...values) =>
        this.#follow(withNamespace(splitTemplate(text, values), namespaceArgs)),
      file: async (name, content) => {
        const path = join(this.#dir, `${namespace}-${name}`);
        await writeFile(path, content);
        return path;
      },
    };
  }

  #follow(args: readonly string[]): RunningCommand {
    const child = this.kubectl.start(args);
    const ended = new Promise<unknown>((resolve) => child.once('close', resolve));
    if (child.stdout === null || child.stderr === null) throw new Error('kubectl has no output');
    const errors: string[] = [];
    child.stderr.on('data', (chunk: Buffer) => errors.push(chunk.toString()));
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    return {
      until: async (pattern) => {
        for (;;) {
          const line = await lines.next();
          if (line.done === true) throw new Error(`no ${String(pattern)} came: ${errors.join('')}`);
          if (pattern.test(line.value)) return line.value;
        }
      },
      end: () => ended,
      stop: async () => {
        child.kill();
        await ended;
      },
    };
  }
}

/** Inserts the namespace flag before any `--` separator. */
function withNamespace(
  args: readonly string[],
  namespaceArgs: readonly string[],
): readonly string[] {
  const dashes = args.indexOf('--');
  const end = dashes < 0 ? args.length : dashes;
  return [...args.slice(0, end), ...namespaceArgs, ...args.slice(end)];
}

/** Splits a template at whitespace. A value is joined to adjacent text and is never split. */
export function splitTemplate(
  text: readonly string[],
  values: readonly string[],
): readonly string[] {
  const result: string[] = [];
  let word: string | undefined;
  text.forEach((part, index) => {
    part.split(/\s+/).forEach((piece, position) => {
      if (position > 0 && word !== undefined) {
        result.push(word);
        word = undefined;
      }
      if (piece !== '') word = (word ?? '') + piece;
    });
    const value = values[index];
    if (value !== undefined) word = (word ?? '') + value;
  });
  if (word !== undefined) result.push(word);
  return result;
}

const describeExit = (args: readonly string[], { code, stdout, stderr }: Output): string =>
  `kubectl ${args.join(' ')} ended with ${code}\n${stderr}${stdout}`;
