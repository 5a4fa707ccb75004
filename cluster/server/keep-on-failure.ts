// FRONTDESK_KEEP_ON_FAILURE, which keeps the cluster of a failed run open for inspection.
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestFailure } from '../../apiserver/apimachinery/test-control-types.ts';
import { withUsageError } from '../../runtime/options/flag-parser.ts';
import { durationIn } from '../flags/parser/value-parsers.ts';
import { terminalShell } from '../../runtime/shell/terminal-shell.ts';

const variableName = 'FRONTDESK_KEEP_ON_FAILURE';
const maxMs = 24 * 3600_000;

/**
 * Returns how long to keep a failed run's cluster, or 0 to stop it at once. Call it before the run,
 * so that a mistake in the value does not show only after a failure.
 * @throws UsageError if the value is not a duration.
 */
export function readKeepOnFailureMs(env = process.env): number {
  const text = env[variableName] ?? '';
  const source = `invalid ${variableName} ${JSON.stringify(text)}`;
  return text === '' ? 0 : withUsageError(source, () => durationIn(0, maxMs)(text));
}

export interface KeptCluster {
  readonly consoleLink: (failure: TestFailure) => Promise<string>;
  readonly kubeconfigPath: string;
}

interface KeepOptions {
  /** What has failed, such as the name of a test. */
  readonly subject: string;
  /** What the console opens on. */
  readonly failure?: TestFailure;
  readonly keepMs: number;
  readonly signal?: AbortSignal;
}

/**
 * Prints how to reach the cluster, and resolves after `keepMs` or when `signal` aborts. It writes to
 * stderr itself, because test frameworks hold back `console` output until a test has ended.
 */
export async function keepOnFailure(
  cluster: KeptCluster,
  { subject, failure = { title: subject }, keepMs, signal }: KeepOptions,
): Promise<void> {
  if (keepMs === 0 || signal?.aborted === true) return;
  process.stderr.write(
    `frontdesk: ${subject} failed. Its cluster stays open for ${keepMs / 1000} s, or until Ctrl-C.\n` +
      `  ${await cluster.consoleLink(failure)}\n` +
      `  ${terminalShell(process.stderr).setVariables({ KUBECONFIG: cluster.kubeconfigPath })}\n`,
  );
  // Only an abort rejects the wait.
  await sleep(keepMs, undefined, { signal }).catch(() => undefined);
}
