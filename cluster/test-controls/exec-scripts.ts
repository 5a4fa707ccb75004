// Decides the output of commands in simulated Pods. Nothing is executed.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { internalError } from '../../apiserver/apimachinery/api-error.ts';
import type { CommandOutput, ScriptedCommand } from '../../apiserver/rest/rest-request.ts';
import type { ExecScriptSource, ExecTarget } from '../../simulation/kubelet/connect.ts';
import { matchesAny } from './match.ts';
import { validateInput } from '../../apiserver/schema/validate-input.ts';
import type {
  ExecFunction,
  ExecResult,
  ExecRule,
  ExecScriptHandle,
} from '../../apiserver/apimachinery/test-control-types.ts';

const matchKeys = ['namespace', 'pod', 'container', 'command'] as const;

function readOutput(result: unknown): CommandOutput {
  const output = validateInput<ExecResult>('test-rules#execResult', result);
  const { stdout = '', stderr = '', exitCode = 0 } = output;
  return { stdout, stderr, exitCode };
}

const asFunction =
  ({ match = {}, ...output }: ExecRule): ExecFunction =>
  (call) => {
    const texts = { ...call, command: call.command.join(' ') };
    return matchKeys.every((key) => matchesAny(match[key], texts[key])) ? output : undefined;
  };

interface Script {
  readonly id: number;
  readonly source: ExecRule | ExecFunction;
  readonly run: ExecFunction;
  count: number;
}

export class ExecScripts implements ExecScriptSource {
  readonly #scripts = new Set<Script>();
  /** The rules of the file, which apply if no other does. */
  readonly #fallbacks: readonly Script[];

  constructor(fallbacks: readonly ExecRule[]) {
    this.#fallbacks = fallbacks.map((rule) => ({
      id: 0,
      source: rule,
      run: asFunction(rule),
      count: 0,
    }));
  }

  add(id: number, source: ExecRule | ExecFunction): ExecScriptHandle {
    const script = {
      id,
      source,
      run: typeof source === 'function' ? source : asFunction(source),
      count: 0,
    };
    this.#scripts.add(script);
    return {
      id,
      get count() {
        return script.count;
      },
      remove: () => void this.remove(id),
    };
  }

  /** Returns false if there is no such script. */
  remove(id: number): boolean {
    const script = [...this.#scripts].find((candidate) => candidate.id === id);
    return script !== undefined && this.#scripts.delete(script);
  }

  clear(): void {
    this.#scripts.clear();
  }

  /** A function is never reported, because it may be there only to observe commands. */
  unusedRules(scope: 'added' | 'all'): ExecRule[] {
    return [...this.#scripts, ...(scope === 'all' ? this.#fallbacks : [])].flatMap(
      ({ source, count }) => (count === 0 && typeof source !== 'function' ? [source] : []),
    );
  }

  get isEmpty(): boolean {
    return this.#scripts.size + this.#fallbacks.length === 0;
  }

  async find(target: ExecTarget): Promise<ScriptedCommand | undefined> {
    for (const script of [...this.#scripts, ...this.#fallbacks]) {
      const command = await offerCommand(script.run, target);
      if (command === undefined) continue;
      script.count += 1;
      return command;
    }
    return undefined;
  }
}

const describeFailure = (error: unknown): string =>
  `the exec function failed: ${errorMessage(error)}`;

/**
 * Resolves to undefined if `run` declines the command. The client sends its input only after the
 * upgrade, so `run` accepts the command either by returning a result or by asking for the input.
 */
function offerCommand(run: ExecFunction, target: ExecTarget): Promise<ScriptedCommand | undefined> {
  return new Promise((resolve, reject) => {
    // The first call of `stdin` accepts the command, and waits until the server runs the command.
    let input: Promise<string> | undefined;
    const stdin = (): Promise<string> =>
      (input ??= new Promise<Uint8Array>((provideInput) => {
        resolve((bytes) => {
          provideInput(bytes);
          return output.then(
            (result) => result ?? { stdout: '', stderr: '', exitCode: 0 },
            (error: unknown) => ({
              stdout: '',
              stderr: `${describeFailure(error)}\n`,
              exitCode: 1,
            }),
          );
        });
      }).then((bytes) => Buffer.from(bytes).toString()));
    const output = (async () => {
      const result = await run({ ...target, stdin });
      return result === undefined ? result : readOutput(result);
    })();
    output.then(
      (result) => {
        // This has no effect if `stdin` has already resolved the promise.
        resolve(result && (() => Promise.resolve(result)));
      },
      (error: unknown) => {
        reject(internalError(describeFailure(error)));
      },
    );
  });
}
