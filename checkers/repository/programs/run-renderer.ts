// Runs kustomize or `helm template`, within the limits that all renderings of a process share.
import { availableParallelism } from 'node:os';
import { ConcurrencyLimiter } from '../../../runtime/concurrency/concurrency-limiter.ts';
import { Command, type CommandEnd } from '../../command.ts';
import { workingDirectory } from '../files/working-directory.ts';

/** A rendering needs about one core and up to several hundred MiB. */
export const maxParallelRenderers = Math.min(availableParallelism(), 8);

/** A template can loop for ever. */
const defaultTimeoutMs = 120_000;

const limiter = new ConcurrencyLimiter({ maxActive: maxParallelRenderers, maxQueued: 1_000_000 });

/** By default, these brief Go programs spend a third of their CPU time on garbage and idle threads. */
const goSettings = { GOGC: '400', GOMAXPROCS: '1' };

export interface RendererOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal | undefined;
  /** It counts from the program's start, and not from the call. */
  readonly timeoutMs?: number | undefined;
}

export type RendererEnd = CommandEnd | { readonly type: 'timed-out'; readonly description: string };

/** @throws The signal's reason if it is aborted. */
export function runRenderer(
  command: readonly string[],
  { env, signal, timeoutMs = defaultTimeoutMs }: RendererOptions,
): Promise<RendererEnd> {
  const cwd = workingDirectory();
  return limiter.run(async () => {
    signal?.throwIfAborted();
    const timeout = AbortSignal.timeout(timeoutMs);
    const end = await new Command(command, {
      env: { ...goSettings, ...env },
      cwd,
      signal: signal ? AbortSignal.any([timeout, signal]) : timeout,
      output: { type: 'capture' },
    }).ended;
    signal?.throwIfAborted();
    if (!timeout.aborted) return end;
    return { type: 'timed-out', description: `did not end within ${timeoutMs / 1000} s` };
  });
}
