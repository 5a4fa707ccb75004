// Fetches the details of the selected key or key prefix, and fetches them again when the selection
// or revision changes.
import { signal, useSignalEffect } from '@preact/signals';
import type { AppState } from './app-state.tsx';
import type { KeyResponse, TableResponse } from '../../api-types.ts';
import type { SelectedItem } from '../captions/selection.ts';
import { server } from './server-connection.tsx';

interface FetchError {
  readonly message: string;
  /** The oldest available revision, if the requested one has been compacted. */
  readonly oldest?: number;
}

interface FetchedDetails {
  readonly selection: SelectedItem;
  /** The revision that was requested. */
  readonly revision: number;
  readonly key?: KeyResponse;
  readonly table?: TableResponse;
  readonly error?: FetchError;
}

interface DetailsQuery {
  readonly route: 'key' | 'table';
  readonly revision: number;
  readonly parameters: Readonly<Record<string, string>>;
}

const details = signal<FetchedDetails | undefined>(undefined);
let lastFetchId = 0;

function queryOf(app: AppState, selection: SelectedItem): DetailsQuery | undefined {
  if (selection.type === 'change') {
    const { key, revision, isWhole } = selection;
    return { route: 'key', revision, parameters: { key, ...(isWhole && { whole: '1' }) } };
  }
  if (selection.type !== 'key' && selection.type !== 'table') return undefined;
  const { storeRevision, realTime } = app.frame.peek();
  const revision = Math.max(storeRevision, selection.minRevision ?? 0);
  if (selection.type === 'key')
    return { route: 'key', revision, parameters: { key: selection.key } };
  const parameters = { folder: selection.prefix, at: realTime.toFixed(0) };
  return { route: 'table', revision, parameters };
}

/** @param revealsSecret Asks for a Secret's value, which the server otherwise hides. */
export async function fetchSelection(app: AppState, revealsSecret = false): Promise<void> {
  const fetchId = ++lastFetchId;
  const selection = app.selection.peek();
  const query = selection && queryOf(app, selection);
  if (selection === undefined || query === undefined) {
    details.value = undefined;
    return;
  }
  const { route, revision, parameters } = query;
  const search = new URLSearchParams({ ...parameters, revision: String(revision) });
  if (revealsSecret) search.set('reveal', '1');
  const response = await server.fetch(`${route}?${search.toString()}`).catch(() => undefined);
  // Safe because the server shares these types.
  const body = (await response?.json()) as (KeyResponse & TableResponse & FetchError) | undefined;
  // Ignore a stale response. The viewer can step through changes faster than responses arrive.
  if (fetchId !== lastFetchId) return;
  if (response?.ok === true && body !== undefined)
    details.value = { selection, revision, [route]: body };
  else {
    const error = body ?? { message: 'The server is not responding.' };
    details.value = { selection, revision, error };
  }
}

export function useKeyDetails(app: AppState): void {
  useSignalEffect(() => {
    // Reading the signals subscribes to them. The store's own revision is left out, because each
    // Lease renewal advances it.
    app.revision.valueOf();
    app.selection.valueOf();
    void fetchSelection(app);
  });
}

/** A response belongs to one selection, so a Secret that is opened again starts out hidden. */
export function getDetails(app: AppState): FetchedDetails | undefined {
  const current = details.value;
  return current?.selection === app.selection.value ? current : undefined;
}
