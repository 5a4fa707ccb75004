// Fetches the details of the selected key or key prefix, and fetches them again when the selection
// or revision changes.
import { signal, useSignalEffect } from '@preact/signals';
import type { AppState } from './app-state.js';
import type { KeyResponse, TableResponse } from '../../api-types.js';
import type { SelectedItem } from '../captions/selection.js';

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

async function fetchDetails(
  subject: string,
  path: string,
  query: Record<string, string>,
): Promise<void> {
  const url = `${path}?${new URLSearchParams(query).toString()}`;
  latestUrl = url;
  const response = await fetch(url).catch(() => undefined);
  // Safe because the server shares these types.
  const body = (await response?.json()) as
    (FetchedDetails['body'] & Partial<FetchError>) | undefined;
  // Ignore a stale response. The viewer can step through changes faster than responses arrive.
  if (latestUrl !== url) return;
  const isOk = response?.ok === true && body !== undefined;
  const { message = 'The server is not responding.', oldest } = body ?? {};
  detailsError.value = isOk ? undefined : { message, ...(oldest !== undefined && { oldest }) };
  details.value = isOk ? { subject, body } : undefined;
}

function fetchSelection(
  selection: SelectedItem,
  revision: number,
  at: number,
  reveal: boolean,
): void {
  const minRevision = selection.type === 'key' ? (selection.minRevision ?? 0) : 0;
  const params = {
    revision: String(Math.max(revision, minRevision)),
    ...(reveal && { reveal: '1' }),
  };
  if (selection.type === 'table')
    void fetchDetails(selection.prefix, 'table', {
      ...params,
      folder: selection.prefix,
      at: at.toFixed(0),
    });
  else if (selection.type === 'change')
    void fetchDetails(selection.key, 'key', {
      key: selection.key,
      revision: String(selection.revision),
    });
  else if (selection.type === 'key')
    void fetchDetails(selection.key, 'key', { ...params, key: selection.key });
}

export function useKeyDetails(app: AppState): void {
  useSignalEffect(() => {
    const selection = app.selection.value;
    const revision = app.revision.value;
    detailsError.value = undefined;
    if (selection) fetchSelection(selection, revision, app.frame.peek().realTime, false);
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

/** Fetches a Secret's value, which the server returns only on explicit request. */
export function reveal(app: AppState, key: string): void {
  const { realTime } = app.frame.peek();
  const selected = app.selection.peek();
  const selection: SelectedItem = selected?.type === 'key' ? selected : { type: 'key', key };
  fetchSelection(selection, app.revision.peek(), realTime, true);
}
