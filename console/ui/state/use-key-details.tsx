// Fetches the details of the selected key or key prefix, and fetches them again when the selection
// or revision changes.
import { signal, useSignalEffect } from '@preact/signals';
import type { AppState } from './app-state.tsx';
import type { KeyResponse, TableResponse } from '../../api-types.ts';
import type { SelectedItem } from '../captions/selection.ts';
import { server } from './server-connection.tsx';

interface FetchedDetails {
  /** The key or key prefix. */
  readonly subject: string;
  readonly body: KeyResponse | TableResponse;
}

interface FetchError {
  readonly message: string;
  readonly oldest?: number;
}

const details = signal<FetchedDetails | undefined>(undefined);
/** The error of the last fetch. For a compacted revision, it includes the oldest available one. */
export const detailsError = signal<FetchError | undefined>(undefined);
let latestUrl = '';

function queryOf(app: AppState, selection: SelectedItem | undefined): Record<string, string> {
  const revision = app.revision.peek();
  if (selection?.type === 'table') {
    const at = app.frame.peek().realTime.toFixed(0);
    return { folder: selection.prefix, revision: String(revision), at };
  }
  if (selection?.type === 'change')
    return { key: selection.key, revision: String(selection.revision) };
  if (selection?.type !== 'key') return {};
  return { key: selection.key, revision: String(Math.max(revision, selection.minRevision ?? 0)) };
}

/** @param revealsSecret Asks for a Secret's value, which the server otherwise hides. */
export async function fetchSelection(app: AppState, revealsSecret = false): Promise<void> {
  const query = queryOf(app, app.selection.peek());
  const subject = query['key'] ?? query['folder'];
  if (subject === undefined) return;
  const search = new URLSearchParams({ ...query, ...(revealsSecret && { reveal: '1' }) });
  const url = `${'key' in query ? 'key' : 'table'}?${search.toString()}`;
  latestUrl = url;
  const response = await server.fetch(url).catch(() => undefined);
  // Safe because the server shares these types.
  const body = (await response?.json()) as (FetchedDetails['body'] & FetchError) | undefined;
  // Ignore a stale response. The viewer can step through changes faster than responses arrive.
  if (latestUrl !== url) return;
  const isOk = response?.ok === true && body !== undefined;
  detailsError.value = isOk ? undefined : (body ?? { message: 'The server is not responding.' });
  details.value = isOk ? { subject, body } : undefined;
}

export function useKeyDetails(app: AppState): void {
  useSignalEffect(() => {
    detailsError.value = undefined;
    // Reading the signals subscribes to them.
    app.revision.valueOf();
    if (app.selection.value) void fetchSelection(app);
  });
}

export function getKeyDetails(key: string): KeyResponse | undefined {
  const current = details.value;
  return current?.subject === key && 'key' in current.body ? current.body : undefined;
}

export function getTable(prefix: string): TableResponse | undefined {
  const current = details.value;
  return current?.subject === prefix && 'rows' in current.body ? current.body : undefined;
}
