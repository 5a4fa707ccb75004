// Modules that no client asks for at once: pages like /metrics and OpenAPI. They are loaded soon after the start, while
// there are file descriptors: Node keeps an import that failed, and the page would answer 500 until a restart. For a server that
// has the process to itself; a cluster in somebody's test loads them when they are asked for.
import { pause, type Clock } from '../../../store/index.js';
import { loadApp } from '../../http/endpoints/core-routes.js';
import { loadDocuments } from './openapi-documents.js';

/** The start and the first requests are over by then. */
const delayMs = 2_000;

/** Resolves when they are there, or with the signal. `parts`: one after the other, each in a turn of its own. */
export async function loadLateModules(
  clock: Clock,
  signal: AbortSignal,
  parts: readonly (() => Promise<unknown>)[] = [loadApp, loadDocuments],
): Promise<void> {
  await pause(clock, delayMs, signal);
  for (const load of parts) {
    if (signal.aborted) return;
    // Whoever asks for the page is told why it cannot be had.
    await load().catch(() => undefined);
  }
}
