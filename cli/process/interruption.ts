// Turns the signals that end a command into an AbortSignal, so that the command can clean up.
import { exitCodeFor, Interruption } from '../../checkers/command.ts';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;

/**
 * Resolves to the exit code of `run`, or to that of the signal if `run` then rejects. The reason of
 * the AbortSignal is an Interruption. A second signal exits at once.
 */
export async function runInterruptibly(
  run: (interrupted: AbortSignal) => Promise<number>,
): Promise<number> {
  const controller = new AbortController();
  let received: NodeJS.Signals | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (received !== undefined) process.exit(exitCodeFor(signal));
    received = signal;
    controller.abort(new Interruption(signal));
  };
  for (const signal of signals) process.on(signal, onSignal);
  try {
    return await run(controller.signal);
  } catch (error) {
    if (received === undefined) throw error;
    return exitCodeFor(received);
  } finally {
    for (const signal of signals) process.off(signal, onSignal);
  }
}
